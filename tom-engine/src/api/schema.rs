//! The vocabulary as JSON Schema.

use alloc::format;
use alloc::string::String;

use schemars::generate::SchemaSettings;
use serde_json::{Map, Value, json};

use super::{Event, reply, request};

/// The definitions of the vocabulary in JSON Schema 2020-12, for the key `$defs`. A request has `NAME_request` and
/// `NAME_answer`. The others are named after their types, in snake case, among them `event` and `error`.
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
    allow_unknown_events(&mut definitions["Event"]);
    definitions.values_mut().for_each(rename_references);
    definitions
        .into_iter()
        .map(|(name, schema)| (snake_case(&name), schema))
        .collect()
}

fn allow_unknown_events(event: &mut Value) {
    let mut known = event["oneOf"].as_array().cloned().unwrap_or_default();
    let names: Value = known
        .iter()
        .map(|variant| variant["properties"]["event"]["const"].clone())
        .collect();
    known.push(json!({
        "description": "An event of a later version.",
        "type": "object",
        "required": ["event"],
        "properties": { "event": { "type": "string", "not": { "enum": names }, "examples": [] } },
    }));
    event["oneOf"] = known.into();
}

fn rename_references(schema: &mut Value) {
    if let Some(Value::String(reference)) = schema.get_mut("$ref") {
        *reference = snake_case(reference);
    }
    schema
        .as_object_mut()
        .into_iter()
        .flat_map(Map::values_mut)
        .for_each(rename_references);
    schema
        .as_array_mut()
        .into_iter()
        .flatten()
        .for_each(rename_references);
}

fn snake_case(name: &str) -> String {
    let mut snake = String::new();
    for c in name.chars() {
        if c.is_uppercase() && snake.ends_with(char::is_lowercase) {
            snake.push('_');
        }
        snake.push(c.to_ascii_lowercase());
    }
    snake
}
