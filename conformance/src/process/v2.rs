//! Cases are written in the requests of version 0.1. A port of version 0.2 gets fewer and shorter ones.
//! Spec: conformance, "reset", "step" and "Members".

use serde_json::{Map, Value, json};

use crate::profile::ProfileV2;

/// The inputs that every node of version 0.2 takes.
const INPUTS: [&str; 7] = [
    "tick",
    "up",
    "down",
    "dialFailed",
    "datagram",
    "send",
    "taken",
];

pub(super) enum Translated {
    /// The request that the port gets.
    Request(Map<String, Value>),
    /// The profile has no such request, and this stands for its reply.
    Reply(Value),
}

#[derive(Debug)]
pub(super) struct Translator {
    pub(super) profile: ProfileV2,
    /// From the port's last reply.
    wake: Value,
}

impl Translator {
    pub(super) const fn new(profile: ProfileV2) -> Self {
        Self {
            profile,
            wake: Value::Null,
        }
    }

    pub(super) fn request(&self, mut request: Map<String, Value>) -> Translated {
        request.shift_remove("entropy");
        let is_member = self.profile == ProfileV2::Member;
        match request["do"].as_str() {
            Some("reset") => {
                request["profile"] = self.profile.name().into();
                request["config"] = self.config(&request["config"]);
            }
            // The `reset` between the two restarts a node that keeps nothing.
            Some("snapshot" | "restore") if !is_member => return Translated::Reply(json!({})),
            Some("step") if !self.takes(&request["in"]) => {
                let nothing = json!({ "verdict": "accepted", "out": [], "wake": self.wake });
                return Translated::Reply(nothing);
            }
            _ => {}
        }
        Translated::Request(request)
    }

    /// Notes when the node wakes, and removes what version 0.2 does not judge.
    pub(super) fn note_reply(&mut self, reply: &mut Value) {
        self.wake = reply["wake"].clone();
        if let Some(fields) = reply.as_object_mut() {
            fields.retain(|name, _| name != "drops" && name != "drew");
        }
    }

    fn takes(&self, input: &Value) -> bool {
        match input["is"].as_str().unwrap_or_default() {
            "sent" => !input["ticket"].is_null(),
            is => self.profile == ProfileV2::Member || INPUTS.contains(&is),
        }
    }

    /// No part of a node is switched off. A member has the few settings that its user may choose.
    fn config(&self, asked: &Value) -> Value {
        let mut config = json!({ "hardened": true });
        if self.profile != ProfileV2::Member {
            return config;
        }
        config["durable"] = asked["durable"].clone();
        config["hybrid"] = asked["hybrid"].as_str().unwrap_or("any").into();
        config["limits"] = asked["limits"].clone();
        if asked["open"].is_object() {
            let usual = json!({ "custody": 1_024, "prekeys": true });
            config["open"] = crate::craft::with(usual, asked["open"].clone());
        }
        config
    }
}
