//! The vocabulary as JSON Schema.

use alloc::format;
use alloc::string::String;

use schemars::generate::SchemaSettings;
use serde_json::{Map, Value, json};

use super::{Event, reply, request};

/// The definitions of the vocabulary in JSON Schema 2020-12, for the key `$defs`. A request has `NAME_request` and
/// `NAME_answer`. The others are named after their types, among them `Event` and `Error`.
#[must_use]
pub fn schema() -> Map<String, Value> {
    let mut requests = SchemaSettings::draft2020_12()
        .for_deserialize()
        .into_generator();
    let mut replies = SchemaSettings::draft2020_12()
        .for_serialize()
        .into_generator();
    let mut definitions = Map::new();
    for (name, fields, reply) in request::schemas(&mut requests, &mut replies) {
        let mut request = fields.to_value();
        request["properties"]["do"] = json!({ "const": name });
        let fields = request["required"]
            .as_array()
            .into_iter()
            .flatten()
            .cloned();
        request["required"] = ["do".into()].into_iter().chain(fields).collect();
        definitions.insert(format!("{name}_request"), request);
        definitions.insert(format!("{name}_answer"), reply.to_value());
    }
    replies.subschema_for::<Event>();
    replies.subschema_for::<reply::Error>();
    definitions.append(&mut requests.take_definitions(true));
    definitions.append(&mut replies.take_definitions(true));
    definitions
}
