use serde_json::json;
use tom::api::reply::{KnownPeer, Path, Unsettled};
use tom::local_api::answers::{Contact, Delivery, Version};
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

/// The first answer of a node of release 0.1 that contains this text.
fn of_first_release<T: FromJson>(text: &str) -> T {
    let answers = include_str!("../../../../../tests/local_api/release-0.1.jsonl");
    let line = answers.lines().find(|line| line.contains(text)).unwrap();
    read(&serde_json::from_str(line).unwrap()).unwrap()
}

#[test]
fn the_answers_of_the_first_release_are_read() {
    let status: Status = of_first_release("uptime_s");
    assert_eq!(status.counters.bytes_in, 624);
    assert_eq!(status.links[0].rtt_us, 16_769);
    assert!(status.role.is_none() && status.network.homes.is_none());
    assert_eq!(of_first_release::<Vec<KnownPeer>>("near")[0].name, "home");
    assert_eq!(of_first_release::<Vec<Unsettled>>("left_s")[0].carriers, 0);
    assert!(of_first_release::<Path>("attempts").declared.is_empty());
    assert!(of_first_release::<Delivery>("holders").delivered);
}

#[test]
fn an_answer_is_printed_with_the_fields_that_it_came_with() {
    let list = json!([{ "id": "ab", "of_a_later_release": 1 }]);
    let answer = Answer::<Vec<Delivery>>::read(list.clone()).unwrap();
    let items = answer.into_items();
    assert_eq!(items[0].id, "ab");
    assert_eq!(items[0].to_string(), list[0].to_string());
}
