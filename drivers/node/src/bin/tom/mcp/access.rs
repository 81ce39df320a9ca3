//! Who may use which tools of a shared server, and which messages therefore pass.
//!
//! The messages are another program's JSON-RPC. They stay untyped, since what is not checked has to pass unchanged.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use crate::services::ALL_RIGHTS;
use crate::services::offer::Caller;

const PARSE_ERROR: i32 = -32700;
const INVALID_REQUEST: i32 = -32600;
const NO_METHOD: i32 = -32601;
const INVALID_PARAMS: i32 = -32602;
/// The first of the codes that JSON-RPC leaves to servers.
pub(super) const REFUSED: i32 = -32000;

/// The one right that stands for no tool: it lets a provider list itself.
const RIGHT_TO_LIST: u8 = 31;

/// What a caller with only some tools may send, besides calls of them.
const METHODS: [&str; 8] = [
    "initialize",
    "server/discover",
    "ping",
    "tools/list",
    "notifications/initialized",
    "notifications/cancelled",
    "notifications/progress",
    "notifications/roots/list_changed",
];
/// The notifications that it gets. Logs and news of resources may be about the rest of the server.
const NOTIFICATIONS: [&str; 3] = [
    "notifications/cancelled",
    "notifications/progress",
    "notifications/tools/list_changed",
];

pub(super) type Tools = BTreeSet<String>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Access {
    Whole,
    Only(Tools),
}

fn tools(text: &str) -> Option<Tools> {
    let is_name = |name: &str| {
        !name.is_empty()
            && name
                .bytes()
                .all(|byte| byte.is_ascii_alphanumeric() || b"_.-".contains(&byte))
    };
    text.split(',')
        .map(|name| is_name(name).then(|| name.to_owned()))
        .collect()
}

/// Splits `WHO[:TOOL,TOOL]`. `None`: what follows the colon is no list of tools, so it is not clear what is meant.
pub(super) fn person(text: &str) -> Option<(&str, Access)> {
    match text.rsplit_once(':') {
        Some((who, rest)) if !is_port(who, rest) => Some((who, Access::Only(tools(rest)?))),
        Some(_) | None => Some((text, Access::Whole)),
    }
}

/// Whether the colon between these is that of `HOST:PORT` in a peer or an invite, which may go on after the port.
fn is_port(before: &str, after: &str) -> bool {
    let field = before.rsplit(['?', '&']).next().unwrap_or(before);
    let is_in_place = before.contains('@') && !field.starts_with("name=");
    let is_number = after.parse::<u16>().is_ok();
    let begins_with_number = after.starts_with(|c: char| c.is_ascii_digit());
    is_in_place && (is_number || begins_with_number && tools(after).is_none())
}

/// Parses `N=TOOL,TOOL`.
pub(super) fn right(text: &str) -> Result<(u8, Tools), &'static str> {
    let parse = |(right, names): (&str, &str)| {
        Some((
            right.parse().ok().filter(|right| *right < RIGHT_TO_LIST)?,
            tools(names)?,
        ))
    };
    text.split_once('=')
        .and_then(parse)
        .ok_or("write N=TOOL,TOOL with N from 0 to 30")
}

#[derive(Debug)]
pub(super) struct Rules {
    pub(super) people: BTreeMap<String, Access>,
    pub(super) rights: Vec<(u8, Tools)>,
}

impl Rules {
    /// `None` for a grant whose rights stand for no tool.
    pub(super) fn access(&self, caller: &Caller) -> Option<Access> {
        // The node gives all rights to everybody who is listed, so the list comes first.
        if let Some(access) = self.people.get(&caller.address) {
            return Some(access.clone());
        }
        if caller.rights & ALL_RIGHTS == ALL_RIGHTS {
            return Some(Access::Whole);
        }
        let held = self
            .rights
            .iter()
            .filter(|(right, _)| caller.rights >> right & 1 == 1);
        let tools: Tools = held.flat_map(|(_, tools)| tools.clone()).collect();
        (!tools.is_empty()).then_some(Access::Only(tools))
    }
}

/// The answer that refuses a message, unless that expects none.
pub(super) fn refusal(message: &Value, code: i32, why: &str) -> Option<Value> {
    message.get("method")?;
    Some(error(message.get("id")?, code, why))
}

fn error(id: &Value, code: i32, why: &str) -> Value {
    json!({ "jsonrpc": "2.0", "id": id, "error": { "code": code, "message": why } })
}

/// Removes all other fields of an object.
fn keep(object: Option<&mut Value>, fields: &[&str]) {
    if let Some(Value::Object(object)) = object {
        object.retain(|name, _| fields.contains(&&**name));
    }
}

impl Access {
    pub(super) fn in_words(&self) -> String {
        match self {
            Self::Whole => "to use the whole server".into(),
            Self::Only(tools) => {
                let tools: Vec<&str> = tools.iter().map(String::as_str).collect();
                format!("to use only {}", tools.join(", "))
            }
        }
    }

    /// What the server gets for a caller's line, or else what the caller gets back.
    pub(super) fn inward(&self, line: &str) -> Result<Value, Option<Value>> {
        let not_json = |_| Some(error(&Value::Null, PARSE_ERROR, "this is not JSON"));
        let mut message: Value = serde_json::from_str(line).map_err(not_json)?;
        let Self::Only(tools) = self else {
            return Ok(message);
        };
        if !message.is_object() {
            return Err(Some(error(
                &Value::Null,
                INVALID_REQUEST,
                "send one message in a line",
            )));
        }
        // Some parsers take `Method` for `method`, so only the fields that were checked go on.
        keep(
            Some(&mut message),
            &["jsonrpc", "id", "method", "params", "result", "error"],
        );
        match message.get("method").map(Value::as_str) {
            None => Ok(message),
            Some(Some(method)) if METHODS.contains(&method) => Ok(message),
            Some(Some("tools/call")) if has(tools, &message["params"]) => {
                let fields = [
                    "name",
                    "arguments",
                    "_meta",
                    "inputResponses",
                    "requestState",
                ];
                keep(message.get_mut("params"), &fields);
                Ok(message)
            }
            Some(Some("tools/call")) => Err(refusal(
                &message,
                INVALID_PARAMS,
                "you may not use this tool",
            )),
            Some(_) => Err(refusal(&message, NO_METHOD, "you may use only tools here")),
        }
    }

    /// What the caller gets for a line of the server.
    pub(super) fn outward(&self, line: &str) -> Option<Value> {
        let mut message: Value = serde_json::from_str(line).ok()?;
        let Self::Only(tools) = self else {
            return Some(message);
        };
        // Every result is filtered, since a caller could hide a request behind the id of another.
        if let Some(Value::Array(listed)) = message.pointer_mut("/result/tools") {
            listed.retain(|tool| has(tools, tool));
        }
        keep(message.pointer_mut("/result/capabilities"), &["tools"]);
        // Newer clients would subscribe to changes, which is not among their methods.
        keep(message.pointer_mut("/result/capabilities/tools"), &[]);
        let is_told = NOTIFICATIONS
            .iter()
            .any(|method| message["method"] == *method);
        (is_told || message.get("id").is_some()).then_some(message)
    }
}

fn has(tools: &Tools, named: &Value) -> bool {
    named["name"]
        .as_str()
        .is_some_and(|name| tools.contains(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    const PEOPLE: [&str; 6] = [
        "Ben",
        "tom1ben",
        "tom1ben@[::1]:4433",
        "tom://tom1ben@host:4433",
        "tom://tom1ben@host:4433?name=Ben",
        "tom://tom1ben@host:4433?at=other:4433&name=Ben",
    ];

    #[test]
    fn only_a_person_without_a_list_gets_the_whole_server() {
        for who in PEOPLE {
            assert_eq!(person(who), Some((who, Access::Whole)));
            let only = Access::Only(["a".into(), "2b".into()].into());
            assert_eq!(person(&format!("{who}:2b,a")), Some((who, only)));
            for wrong in ["", " ", ",", "a,", ",a", "a,,b", "a b", "*"] {
                assert_eq!(person(&format!("{who}:{wrong}")), None, "{who}:{wrong}");
            }
        }
        for who in ["tom1ben", "tom://tom1ben@host:4433?name=Ben"] {
            let only = Access::Only(["1".into()].into());
            assert_eq!(person(&format!("{who}:1")), Some((who, only)));
        }
    }
}
