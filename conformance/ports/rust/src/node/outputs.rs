//! The outputs of a node, as JSON. Spec: conformance, "step".

use serde_json::{Value, json};
use tom_core::api::{Event, Output};
use tom_core::wire::Candidates;

use super::Seat;
use crate::ask::{hex, unclear};
use crate::{Not, fields};

impl Seat {
    #[expect(clippy::wildcard_enum_match_arm, reason = "the book defines no others")]
    pub(super) fn drain(&mut self) -> Result<Vec<Value>, Not> {
        let mut out = Vec::new();
        let mut buffer = vec![0; self.node.max_output()];
        loop {
            let polled = self.node.poll_output(&mut buffer);
            let polled = polled.map_err(|_| unclear("poll", "wants a longer buffer"))?;
            let Some(output) = polled else {
                return Ok(out);
            };
            match output {
                Output::Transmit(transmit) => {
                    let ticket = transmit.ticket;
                    self.tickets.insert((ticket.link.0, ticket.number), ticket);
                    out.push(json!({
                        "is": "transmit", "link": transmit.link.0, "ticket": ticket.number,
                        "bytes": hex(transmit.bytes),
                    }));
                }
                Output::Dial { peer, candidates } => {
                    let list = Candidates::parse(candidates);
                    let list = list.map_err(|_| unclear("dial", "has no list"))?;
                    out.push(json!({
                        "is": "dial", "pk": hex(peer.as_bytes()), "candidates": fields::candidates(list),
                    }));
                }
                Output::Close(link) => out.push(json!({ "is": "close", "link": link.0 })),
                Output::Deliver(delivery) => out.push(json!({
                    "is": "deliver", "from": hex(delivery.from.as_bytes()),
                    "message": hex(&delivery.id.reference.0), "payload": hex(delivery.payload),
                    "session": delivery.in_session,
                })),
                Output::Notify(Event::Message { id, state }) => out.push(json!({
                    "is": "state", "message": hex(&id.0), "state": state.name(),
                })),
                Output::Persist(record) => {
                    let key = (record.key.kind.code(), record.key.id);
                    let bytes = record.bytes.to_vec();
                    self.offered.insert(key, (record.version, bytes));
                    out.push(json!({
                        "is": "persist", "kind": record.key.kind.code(),
                        "key": hex(&record.key.id), "version": record.version,
                    }));
                }
                Output::Forget(key) => {
                    self.offered.remove(&(key.kind.code(), key.id));
                    self.disk.retain(|(known, _, _)| *known != key);
                    out.push(json!({
                        "is": "forget", "kind": key.kind.code(), "key": hex(&key.id),
                    }));
                }
                _ => {}
            }
        }
    }
}
