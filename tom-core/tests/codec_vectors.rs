//! Runs the codec's conformance vectors against the core's parsers. The suite itself compares the parsed fields.

#![expect(
    clippy::unwrap_used,
    reason = "a helper of a test that fails is a test that fails"
)]

use serde_json::Value as Json;
use tom_core::error::DropReason;
use tom_core::wire::{
    Content, Envelope, Frame, Frames, RespPayload, SealPayload, TooShort, Value, Visit,
    describe_content, describe_datagram, describe_envelope,
};

/// The valid vectors with a part of an unknown kind, and how they are encoded without it.
const SHORTENED: [(&str, &str); 2] = [
    ("030209036162630406c00002011122", "03010406c00002011122"),
    (
        "023700260013000800d2496bd0d1d2d3d4d5d6d7505152533412030405060708090a0b0c0d0e0f1011121300017a02087071727374757677fe00",
        "023200260013000800d2496bd0d1d2d3d4d5d6d7505152533412030405060708090a0b0c0d0e0f1011121302087071727374757677",
    ),
];

/// The bytes and the whole case, for each vector of this kind.
fn cases(what: &str) -> Vec<(Vec<u8>, Json)> {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../conformance/vectors");
    let mut cases = Vec::new();
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.extension().is_none_or(|it| it != "json") {
            continue;
        }
        let file: Json = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
        let groups = file["testGroups"].as_array().unwrap();
        for group in groups.iter().filter(|group| group["what"] == what) {
            for case in group["tests"].as_array().unwrap() {
                cases.push((unhex(case["ask"]["bytes"].as_str().unwrap()), case.clone()));
            }
        }
    }
    assert!(!cases.is_empty(), "no vector for {what}");
    cases
}

fn unhex(text: &str) -> Vec<u8> {
    (0..text.len())
        .step_by(2)
        .map(|at| u8::from_str_radix(&text[at..at + 2], 16).unwrap())
        .collect()
}

/// What a valid vector is encoded as.
fn canonical(bytes: &[u8]) -> Vec<u8> {
    let shortened = SHORTENED.iter().find(|(long, _)| unhex(long) == bytes);
    shortened.map_or_else(|| bytes.to_vec(), |(_, short)| unhex(short))
}

/// The drop number that a case, or one of its frames, expects.
fn expected_drop(expect: &Json) -> Option<u8> {
    expect["drop"].as_u64().map(|code| code.try_into().unwrap())
}

fn emitted(emit: impl FnOnce(&mut [u8]) -> Result<usize, TooShort>) -> Vec<u8> {
    let mut out = vec![0xEE; 70_000];
    let len = emit(&mut out).unwrap();
    out.truncate(len);
    out
}

/// The drop numbers in a description.
fn described(describe: fn(&[u8], &mut Visit<'_>), bytes: &[u8]) -> Vec<u8> {
    let mut drops = vec![];
    describe(bytes, &mut |_, at, value| {
        assert!(at.start <= at.end && at.end <= bytes.len(), "{at:?}");
        if let Value::Bad(drop) = value {
            drops.push(drop.code());
        }
    });
    drops
}

/// A valid case is encoded as it came, and an invalid one gives its drop number.
fn check(what: &str, encode_again: fn(&[u8]) -> Result<Vec<u8>, DropReason>) {
    for (bytes, case) in cases(what) {
        let outcome = encode_again(&bytes).map_err(DropReason::code);
        let expected = expected_drop(&case["expect"]).map_or_else(|| Ok(canonical(&bytes)), Err);
        assert_eq!(outcome, expected, "{case}");
    }
}

#[test]
fn every_vector_holds() {
    check("envelope", |bytes| {
        Envelope::parse(bytes).map(|envelope| emitted(|out| envelope.emit(out)))
    });
    check("content", |bytes| {
        Content::parse(bytes).map(|content| emitted(|out| content.emit(out)))
    });
    check("sealPayload", |bytes| {
        SealPayload::parse(bytes).map(|payload| emitted(|out| payload.emit(out)))
    });
    check("respPayload", |bytes| {
        RespPayload::parse(bytes).map(|payload| payload.bytes().to_vec())
    });
    for (bytes, case) in cases("datagram") {
        check_datagram(&bytes, &case);
    }
}

fn check_datagram(bytes: &[u8], case: &Json) {
    let frames = case["expect"]["is"]["frames"].as_array().unwrap();
    let expected: Vec<_> = frames.iter().map(expected_drop).collect();
    let drops = Frames::new(bytes).map(|frame| frame.err().map(DropReason::code));
    assert_eq!(drops.collect::<Vec<_>>(), expected, "{case}");
    if expected.iter().all(Option::is_none) {
        let encode = |frame: Frame<'_>| emitted(|out| frame.emit(out));
        let again: Vec<u8> = Frames::new(bytes).flatten().flat_map(encode).collect();
        assert_eq!(again, canonical(bytes), "{case}");
    }
}

#[test]
fn a_description_tells_the_drop_of_each_bad_envelope_and_content() {
    for (bytes, case) in cases("envelope") {
        let expected = Vec::from_iter(expected_drop(&case["expect"]));
        assert_eq!(described(describe_envelope, &bytes), expected, "{case}");
    }
    for (bytes, case) in cases("content") {
        let expected = Vec::from_iter(expected_drop(&case["expect"]));
        assert_eq!(described(describe_content, &bytes), expected, "{case}");
    }
}

#[test]
fn a_description_tells_each_bad_frame_of_the_vectors() {
    for (bytes, case) in cases("datagram") {
        let mut expected = vec![];
        for frame in Frames::new(&bytes) {
            match frame {
                Err(drop) => expected.push(drop.code()),
                // The description also looks into the envelope.
                Ok(Frame::Envelope { bytes, .. }) => {
                    expected.extend(Envelope::parse(bytes).err().map(DropReason::code));
                }
                Ok(_) => {}
            }
        }
        assert_eq!(described(describe_datagram, &bytes), expected, "{case}");
    }
}
