//! The nodes of version 0.2, in the settings of version 0.1. Spec: conformance, "Profiles".

use serde_json::{Value, json};

/// Turns a `reset` of version 0.2 into one that names every setting. Any other request stays as it is.
pub(crate) fn spell_out(request: &mut Value) {
    if request["do"] != "reset" {
        return;
    }
    let (profile, settings) = match request["profile"].as_str() {
        Some("sensor") => ("leaf", json!({})),
        Some("client") => {
            let open = json!({ "wanted": 2, "most": 16, "class": 0 });
            ("leaf", json!({ "open": open }))
        }
        Some("member") => ("full", json!({ "order": true, "ports": true })),
        _ => return,
    };
    let usual = json!({ "skew": 300, "durable": false, "ownEntropy": true });
    let layers = [usual, settings, request["config"].take()];
    let fields = layers.iter().filter_map(Value::as_object).flatten();
    request["config"] = fields.map(|(name, it)| (name, it.clone())).collect();
    request["profile"] = profile.into();
}
