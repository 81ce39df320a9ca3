//! The outputs of a node, as JSON. Spec: conformance, "step".

use serde_json::{Value, json};
use tom_core::api::{Event, Output};
use tom_core::identity::PublicKey;
use tom_core::wire::Candidates;

use super::Seat;
use crate::ask::{hex, unclear};
use crate::traversal::address;
use crate::{Not, fields};

impl Seat {
    pub(super) fn score(&mut self) -> Value {
        let it = self.node.score();
        let mut score = json!({
            "is": "score", "given": it.given, "taken": it.taken, "balance": it.balance,
            "standing": it.standing, "probation": it.probation, "role": self.node.role().name(),
        });
        if self.config.merit {
            let health = self.node.vital_signs().health;
            score["relayStanding"] = json!(it.relay_standing);
            score["delivered"] = json!(health.delivered);
            score["passed"] = json!(health.audits_passed);
            score["failed"] = json!(health.audits_failed);
        }
        score
    }

    fn anchor(&mut self, of: &PublicKey) -> Option<Value> {
        let it = self.node.anchor(of)?;
        let first = it.known_since.map_or(0, |since| since.as_secs() / 86_400);
        let mut report = json!({
            "is": "anchorRead", "pk": hex(of.as_bytes()), "version": it.version,
            "state": hex(&it.state), "first": first, "days": it.days,
            "answered": it.answered, "agree": it.agree, "evidence": it.evidence.is_some(),
        });
        if self.config.merit {
            report["confirmed"] = it.confirmed.into();
        }
        Some(report)
    }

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
                Output::Check(check) => out.push(json!({
                    "is": "check", "socket": check.socket.0, "remote": address(check.remote),
                    "bytes": hex(check.bytes),
                })),
                Output::Connect {
                    peer,
                    socket,
                    remote,
                } => out.push(json!({
                    "is": "connect", "pk": hex(peer.as_bytes()), "socket": socket.0,
                    "remote": address(remote),
                })),
                Output::Close(link) => out.push(json!({ "is": "close", "link": link.0 })),
                Output::Deliver(delivery) => out.push(json!({
                    "is": "deliver", "from": hex(delivery.from.as_bytes()),
                    "message": hex(&delivery.id.reference.0), "payload": hex(delivery.payload),
                    "session": delivery.in_session, "direct": delivery.neighbour == delivery.from,
                })),
                Output::Notify(Event::Role { .. }) if !self.reports_roles => {}
                Output::Notify(Event::AnchorRead { peer }) => out.extend(self.anchor(&peer)),
                Output::Notify(event) => out.extend(noticed(event)),
                Output::Heard { payload, neighbour } => out.push(json!({
                    "is": "heard", "from": hex(neighbour.as_bytes()), "payload": hex(payload),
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

/// The output for an event, if the book defines one.
#[expect(clippy::wildcard_enum_match_arm, reason = "the enum is non-exhaustive")]
fn noticed(event: Event) -> Option<Value> {
    match event {
        Event::Message { id, state } => {
            Some(json!({ "is": "state", "message": hex(&id.0), "state": state.name() }))
        }
        Event::Session { peer } => Some(json!({ "is": "session", "pk": hex(peer.as_bytes()) })),
        Event::Bug(bug) => Some(json!({ "is": "bug", "what": format!("{bug:?}") })),
        Event::Kept { id, holders } => {
            Some(json!({ "is": "kept", "message": hex(&id.0), "holders": holders }))
        }
        Event::NoPrekey { peer } => Some(json!({ "is": "noPrekey", "pk": hex(peer.as_bytes()) })),
        Event::Twin { by } => Some(json!({ "is": "twin", "pk": hex(by.as_bytes()) })),
        Event::Role { role } => Some(json!({ "is": "role", "role": role.name() })),
        Event::AnchorSet { version } => Some(json!({ "is": "anchorSet", "version": version })),
        // The runner makes the links itself, so it needs no events about neighbours.
        _ => None,
    }
}
