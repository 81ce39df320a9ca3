//! Reads `conformance/links/carriers.json`, which was written from the book.

use alloc::string::String;
use alloc::vec::Vec;

use serde_json::{Value, json};

use super::bus::packet::{Header, unframe};
use super::framing::{Frames, Framing};
use super::opening::Knock;
use super::record::Record;
use crate::api::Hex;
use crate::wire::directory::Location;

fn bytes(hex: &Value) -> Vec<u8> {
    serde_json::from_value::<Hex>(hex.clone()).unwrap().0
}

fn cells(mut framing: Framing, inputs: &[Value]) -> Value {
    let mut cells = Vec::new();
    for input in inputs.iter().map(bytes) {
        let mut rest = &input[..];
        cells.extend(core::iter::from_fn(|| framing.next_cell(&mut rest)));
    }
    let whole = cells.into_iter().filter(|cell| !cell.is_empty());
    json!(Vec::from_iter(whole.map(Hex)))
}

fn record_names(input: &[u8]) -> Vec<&'static str> {
    let mut rest = input;
    let records = core::iter::from_fn(|| Record::read(&mut rest));
    let name = |record| match record {
        Record::Frames(_) => "frames",
        Record::Piece { .. } => "PIECE",
        Record::Ping => "PING",
        Record::Receipt(_) => "RECEIPT",
        Record::Terms(_) => "TERMS",
        Record::Closed => "CLOSED",
    };
    records.map(name).collect()
}

/// The bytes after the header of a link's packet on a bus.
fn rest_on_bus(input: &[u8]) -> Option<Value> {
    let mut frames = Frames::new(u8::MAX.into());
    let mut bytes = input.iter();
    let frame = bytes.find_map(|byte| frames.feed(*byte).map(<[u8]>::to_vec))?;
    let (_, rest) = Header::parse(unframe(&frame)?.0)?;
    Some(json!(Hex(rest.into())))
}

fn check(case: &Value) {
    let (name, input, reads) = (&case["name"], &case["input"], case.get("reads"));
    let listed = || reads.and_then(Value::as_array).cloned().unwrap_or_default();
    match case["layout"].as_str().unwrap() {
        "stream" => {
            let read = cells(Framing::stream(), core::slice::from_ref(input));
            assert_eq!(read, json!(listed()), "{name}");
        }
        "packets" => {
            let read = cells(Framing::packets(8), input.as_array().unwrap());
            assert_eq!(read, json!(listed()), "{name}");
        }
        "knock" => {
            let written = Knock::parse(&bytes(input)).map(|knock| knock.to_bytes());
            assert_eq!(written, reads.map(|_| bytes(input)), "{name}");
        }
        "records" => {
            let named = Vec::from_iter(listed().iter().map(|it| it["record"].clone()));
            assert_eq!(json!(record_names(&bytes(input))), json!(named), "{name}");
        }
        "bus" => {
            let rest = reads.and_then(|it| it.get("rest"));
            assert_eq!(rest_on_bus(&bytes(input)).as_ref(), rest, "{name}");
        }
        "lookup" => {
            let mut written = Vec::new();
            let frame = Location::parse(&bytes(input)).inspect(|it| it.write(&mut written));
            assert_eq!(
                frame.map(|_| written),
                reads.map(|_| bytes(input)),
                "{name}"
            );
        }
        // The core reads these.
        other => assert!(["guest", "gateway", "behind"].contains(&other), "{name}"),
    }
}

#[test]
fn the_vectors_for_carriers_pass() {
    let path = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../conformance/links/carriers.json"
    );
    let text: String = std::fs::read_to_string(path).unwrap();
    let file: Value = serde_json::from_str(&text).unwrap();
    let cases = file["cases"].as_array().unwrap();
    assert!(cases.len() >= 50);
    cases.iter().for_each(check);
}
