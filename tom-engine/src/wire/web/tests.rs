use serde_json::Value;
use tom_core::time::UnixTime;

use super::signal::{Candidate, Description, Signal};
use super::{certificate, stun};
use crate::api::Hex;

fn cases(part: &str) -> Vec<Value> {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../conformance/links/web.json");
    let all: Value = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
    all[part].as_array().unwrap().clone()
}

fn bytes(value: &Value) -> Option<Vec<u8>> {
    Some(value.as_str()?.parse::<Hex>().unwrap().0)
}

// Covers: WEB-2
#[test]
fn the_vectors_for_certificates_pass() {
    for case in cases("certificates") {
        let time = UnixTime::from_secs(case["time"].as_u64().unwrap());
        assert_eq!(Some(certificate::at(time)), bytes(&case["der"]));
        let accepted = case["accepted"].as_array().unwrap().iter().map(bytes);
        assert!(accepted.eq(certificate::hashes(time).map(|hash| Some(hash.into()))));
    }
}

// Covers: WEB-6
#[test]
fn the_vectors_for_stun_pass() {
    for case in cases("stun") {
        let source = case["source"].as_str().unwrap().parse().unwrap();
        let answer = stun::answer(&bytes(&case["request"]).unwrap(), source);
        assert_eq!(answer, bytes(&case["answer"]), "{case}");
    }
}

// Covers: WEB-7, WEB-8
#[test]
fn the_vectors_for_data_channels_pass() {
    for case in cases("frames") {
        let frame = bytes(&case["frame"]).unwrap();
        let signal = Signal::parse(&frame);
        assert_eq!(case["valid"], signal.is_some(), "{case}");
        let Some(signal) = signal else { continue };
        let mut written = Vec::new();
        signal.write(&mut written);
        assert_eq!(written, frame);
        if let Signal::Offer(_, description) | Signal::Answer(_, description) = &signal {
            let sdp = description.to_sdp(matches!(signal, Signal::Offer(..)));
            for part in case["sdp"].as_array().into_iter().flatten() {
                assert!(sdp.contains(part.as_str().unwrap()), "{part} in {sdp}");
            }
            assert_eq!(Description::from_sdp(&sdp).as_ref(), Some(description));
        }
    }
}

#[test]
fn of_many_candidates_the_outside_one_stays_and_none_for_tcp() {
    let mut sdp = format!(
        "a=fingerprint:sha-256 {}\r\na=ice-ufrag:abcd\r\na=ice-pwd:{}\r\n",
        ["aB"; 32].join(":"),
        "p".repeat(22)
    );
    sdp += "a=candidate:0 1 TCP 1 10.0.0.99 9 typ host tcptype active\r\n";
    sdp.extend((1..12).map(|at| format!("a=candidate:{at} 1 UDP 1 10.0.0.{at} 5 typ host\r\n")));
    sdp += "a=candidate:12 1 udp 1 203.0.113.7 5 typ srflx raddr 0.0.0.0 rport 0\r\n";
    let local = (1..8).map(|at| [10, 0, 0, at]);
    let expected = local
        .chain([[203, 0, 113, 7]])
        .map(|ip| Candidate::Address((ip, 5).into()));
    assert!(expected.eq(Description::from_sdp(&sdp).unwrap().candidates));
}
