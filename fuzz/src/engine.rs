//! What the engine itself reads: requests in JSON, and its records, whole or as the store gives them back.

use tom_core::entropy::Seed;
use tom_core::identity::{Keys, SoftKeys};
use tom_core::storage::{Capacities, Heap};
use tom_core::time::{Instant, Span};
use tom_core::{Node, Settings, config::NetworkSettings};
use tom_engine::{Config, Engine, Output, SpoolLimits, StoreKey};

use crate::invite::ADDRESS;

/// Each line is a record if it begins with a byte from 0x80, whose kind that byte gives, and otherwise a request.
pub fn run(bytes: &[u8]) -> u64 {
    let (keys, now) = (SoftKeys::from_seed([1; 32]), Instant::ZERO);
    let settings = Settings::default()
        .durable(true)
        .open(Some(NetworkSettings::default()));
    let heap = Heap::on_demand(Capacities::phone());
    let node = Node::with_settings(heap, &keys, settings, Seed::new([2; 32]), now).unwrap();
    let mut config = Config::default();
    (config.noise, config.spool) = (None, Some(SpoolLimits::default()));
    config.files = true;
    let mut engine = Engine::new(node, &keys, config, &Seed::new([3; 32]), now);
    engine.clock(now, 1_800_000_000_000);
    let (mut records, mut understood) = (Vec::new(), 0);
    for (number, line) in (0..16).zip(bytes.split(|byte| *byte == b'\n')) {
        if let [kind @ 0x80..=0xFF, record @ ..] = line {
            let mut key = StoreKey([number; 17]);
            key.0[0] = match *kind {
                0x80 | 0x81 | 0x90..=0x9F | 0xF1.. => *kind,
                // The core's kinds.
                _ => kind & 0x0F,
            };
            understood += u64::from(engine.restore(now, key, 1, record, Span::ZERO).is_ok());
            records.push((key, record));
        } else {
            let request = String::from_utf8_lossy(line).replace('\u{1}', ADDRESS);
            let _answered_below = engine.request_json(now, request.as_bytes());
        }
    }
    for secs in [0, 2, 90_000] {
        let now = now.plus(Span::from_secs(secs));
        engine.tick(now);
        for polls in 0.. {
            assert!(polls < 10_000, "the outputs do not end");
            match engine.poll() {
                Some(Output::Load(key)) => {
                    let record = records.iter().find(|(stored, _)| *stored == key);
                    engine.loaded(now, key, record.map(|(_, bytes)| *bytes));
                }
                Some(Output::Store { key, version, .. }) => {
                    engine.stored(now, key, version, true).unwrap();
                }
                Some(Output::Message(message)) => engine.confirm(now, message.id).unwrap(),
                Some(Output::Reply { result, .. }) => understood += u64::from(result.is_ok()),
                Some(_) => {}
                None => break,
            }
        }
    }
    understood
}

pub fn seeds() -> Vec<(String, Vec<u8>)> {
    let party = *SoftKeys::from_seed([4; 32]).public().as_bytes();
    let head = [
        &[1][..],
        &party,
        &1_800_000_900_u64.to_le_bytes(),
        &[2, 0, 0, 0, 2, 0],
    ]
    .concat();
    let requests = [
        r#"{"do":"submit","to":"\u{1}","hex":"6869","life_s":9,"trace":true}"#,
        r#"{"do":"read","from":"\u{1}","id":"0011223344556677"}"#,
        r#"{"do":"recall","id":"00000000000000000000000000000000"}"#,
        r#"{"do":"invite","at":["[::1]:1"],"name":"a"}"#,
        r#"{"do":"dial","peer":"\u{1}@192.0.2.7:1","retry":true}"#,
        r#"{"do":"outbox"}"#,
        r#"{"do":"status"}"#,
    ];
    let requests = requests.join("\n").replace(r"\u{1}", "\u{1}").into_bytes();
    let spooled = [
        &[0x80][..],
        &head,
        b"hi\n\x81",
        &head,
        &party,
        b"hi\n",
        &requests,
    ]
    .concat();
    let above = [&[0x90][..], &party, b"\n\x91\x00\x04chat", &party].concat();
    vec![
        ("requests".into(), requests),
        ("spooled".into(), spooled),
        ("above".into(), above),
    ]
}
