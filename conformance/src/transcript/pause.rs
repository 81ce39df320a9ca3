//! A step that lasts a while, in which the runner plays the neighbours. See profiles-0.1.md, "Roles".

use std::collections::VecDeque;

use serde_json::{Value, json};

use super::play::{IDLE_TICKS, Seat, Stepped, Stuck, step, too_many_ticks};
use crate::craft::*;

/// Runs the pause after an input. `all` has the outputs of that input, and gains the later ones.
pub(super) fn run<S: Seat>(
    seat: &mut S,
    mut now: u64,
    pause: &Value,
    all: &mut Stepped,
) -> Result<(), Stuck<S::Fault>> {
    let end = now.saturating_add(pause["ms"].as_u64().unwrap_or(0));
    let mut rng = seeded(&format!("pause at {now}"), 0);
    let mut entropy = fresh(&mut rng);
    let mut peers = Neighbours {
        pause,
        inputs: VecDeque::new(),
        shown: Vec::new(),
    };
    peers.hear(&all.raw);
    for _ in 0..IDLE_TICKS {
        let next = peers.inputs.pop_front().or_else(|| {
            now = all.wake.filter(|due| *due <= end)?;
            Some(input::tick())
        });
        let Some(input) = next else {
            all.out.events.retain(|it| it["is"] != "dial");
            all.out.events.extend(peers.shown);
            return Ok(());
        };
        let done = step(seat, now, &entropy, &input)?;
        if done.rest != entropy {
            entropy = fresh(&mut rng);
        }
        peers.hear(&done.raw);
        all.wake = done.wake;
        all.out.join(done.out);
        all.drops.extend(done.drops);
    }
    Err(too_many_ticks(end))
}

fn fresh(rng: &mut impl Draw) -> Value {
    json!({
        "e": rng.hex_list(2, 32), "sid": rng.hex_list(2, 4), "id": rng.hex_list(1, 16),
        "nonce": rng.hex_list(3, 4), "find": rng.hex_list(12, 4),
    })
}

struct Neighbours<'a> {
    pause: &'a Value,
    /// Their answers that the node has yet to get.
    inputs: VecDeque<Value>,
    /// The events that count only once.
    shown: Vec<Value>,
}

impl Neighbours<'_> {
    fn show(&mut self, event: Value) {
        if !self.shown.contains(&event) {
            self.shown.push(event);
        }
    }

    fn hear(&mut self, outputs: &[Value]) {
        for it in outputs {
            if it["is"] == "dial" && it["pk"] == self.pause["dial"] {
                self.show(json!({ "is": "dial", "pk": it["pk"], "candidates": it["candidates"] }));
            } else if it["is"] == "transmit" {
                for (ftype, body) in split_frames(&unhex(&it["bytes"]).unwrap_or_default()) {
                    if let Some(answer) = self.answer(&it["link"], ftype, body) {
                        let input = json!({ "is": "datagram", "link": it["link"] });
                        self.inputs.push_back(with(input, of(&answer)));
                    }
                }
            }
        }
    }

    fn answer(&mut self, link: &Value, ftype: u8, body: &[u8]) -> Option<Vec<u8>> {
        match (ftype, body) {
            (PING, [nonce @ .., 0]) => Some(frame(PING, &cat![nonce, [1]])),
            (ENVELOPE, _) => {
                let peer = Peer::from_seed(self.pause["recipient"].as_str()?.to_owned()).ok()?;
                Some(framed(&peer.decrypt(unframed(body, SEAL)?).ok()?.ack()))
            }
            (REPLY, _) => {
                let said = inspect("openDatagram", &of(body.get(13..)?)).ok()?;
                let mut members = said["frames"][0]["members"].as_array()?.iter();
                let named = members.find(|it| it["pk"] == self.pause["named"])?;
                self.show(json!({ "is": "named", "pk": named["pk"] }));
                None
            }
            (ROUTE, _) => self.routed(link, &hex(body.get(5..13)?), body.get(13..)?),
            _ => None,
        }
    }

    fn routed(&mut self, link: &Value, target: &str, inner: &[u8]) -> Option<Vec<u8>> {
        match split_frames(inner).next()? {
            (AUDIT, order) => {
                let is = inspect("order", &of(order)).ok()?;
                let (back, pk) = (order.get(100..108)?, hex(order.get(108..140)?));
                let valid = is["valid"] == true && is["point"] == target;
                let mut event =
                    json!({ "is": "order", "pk": pk, "back": hex(back), "valid": valid });
                if self.pause["orderLinks"] == true {
                    event["link"] = link.clone();
                }
                self.show(event);
                let passed = u8::from(self.pause["verdicts"][pk].as_bool()?);
                let verdict = frame(AUDITED, &cat![unhex(&is["point"]).ok()?, [passed]]);
                Some(frame(ROUTE, &cat![order.get(..4)?, [9], back, verdict]))
            }
            (AUDITED, [point @ .., passed @ (0 | 1)]) => {
                let fields = json!({ "back": target, "point": hex(point), "passed": *passed == 1 });
                self.show(with(fields, json!({ "is": "verdict" })));
                None
            }
            _ => None,
        }
    }
}
