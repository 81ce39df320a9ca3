use serde_json::json;
use tom::local_api::answers::{Contact, Delivery};
use tom::local_api::status::{
    Bus, BusStatus, DriverStatus, DropCount, Link, Mapping, Nat, Network, Radio, Reachability,
    Source,
};

use super::*;

/// Whether some object in a schema has all these keys.
fn has_object_with(schema: &Value, keys: &[&str]) -> bool {
    if keys
        .iter()
        .all(|key| schema["properties"].get(key).is_some())
    {
        return true;
    }
    match schema {
        Value::Object(parts) => parts.values().any(|part| has_object_with(part, keys)),
        Value::Array(parts) => parts.iter().any(|part| has_object_with(part, keys)),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => false,
    }
}

/// A missing key reads as empty, so nothing else would notice a misspelt one.
#[test]
fn every_key_that_the_command_reads_is_in_the_schema() {
    let schema = serde_json::from_str(include_str!("../../../../../api/schema.json")).unwrap();
    for keys in [
        DriverStatus::KEYS,
        Admitted::KEYS,
        Version::KEYS,
        Listening::KEYS,
        Delivery::KEYS,
        Contact::KEYS,
        Message::KEYS,
        Status::KEYS,
        Link::KEYS,
        Network::KEYS,
        DropCount::KEYS,
        Reachability::KEYS,
        Nat::KEYS,
        Mapping::KEYS,
        Source::KEYS,
        Radio::KEYS,
        BusStatus::KEYS,
        Bus::KEYS,
    ] {
        assert!(has_object_with(&schema, keys), "{keys:?}");
    }
    assert!(!has_object_with(&schema, &["delivered", "holder"]));
}

#[test]
fn an_answer_is_printed_with_the_fields_that_it_came_with() {
    let list = json!([{ "id": "ab", "of_a_later_release": 1 }]);
    let answer = Answer::<Vec<Delivery>>::read(list.clone()).unwrap();
    let items = answer.into_items();
    assert_eq!(items[0].id, "ab");
    assert_eq!(items[0].to_string(), list[0].to_string());
}
