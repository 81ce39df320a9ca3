//! A core whose clock, links and disk the runner controls. Spec: conformance, "step".

mod outputs;
pub(crate) mod setup;

use std::collections::BTreeMap;

use serde_json::{Value, json};
use tom_core::Node;
use tom_core::api::{
    Command, DeliveryId, Input, LinkEvent, LinkId, Outgoing, Record, RecordKey, RecordKind,
    SendResult, Ticket, Verdict,
};
use tom_core::config::Settings;
use tom_core::entropy::{Drbg, Seed};
use tom_core::error::DropReason;
use tom_core::identity::{PublicKey, SoftKeys};
use tom_core::storage::{Capacities, Heap};
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::Reference;

use crate::Not;
use crate::ask::{Ask, hex, unclear};
use crate::encode::{candidate_list, class};

/// The durable records, in the order in which they were first written.
type Disk = Vec<(RecordKey, u32, Vec<u8>)>;

/// A node and the state of its driver.
pub(crate) struct Seat {
    node: Node<Heap>,
    identity: [u8; 32],
    config: Settings,
    disk: Disk,
    /// Records that were output and are not durable yet.
    offered: BTreeMap<(u8, [u8; 16]), (u32, Vec<u8>)>,
    tickets: BTreeMap<(u32, u32), Ticket>,
}

impl std::fmt::Debug for Seat {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Seat").finish_non_exhaustive()
    }
}

pub(crate) fn at(ask: Ask<'_>) -> Result<Instant, Not> {
    Ok(Instant::from_millis(ask.number("now")?))
}

impl Seat {
    /// Creates the node that a `reset` describes.
    pub(crate) fn reset(ask: Ask<'_>, config: Settings) -> Result<Self, Not> {
        let identity = ask.array("seed")?;
        Ok(Self {
            node: start(identity, config, ask)?,
            identity,
            config,
            disk: Vec::new(),
            offered: BTreeMap::new(),
            tickets: BTreeMap::new(),
        })
    }

    pub(crate) fn public(&self) -> Value {
        json!({ "pk": hex(self.node.public().as_bytes()) })
    }

    /// One input, all outputs.
    pub(crate) fn step(&mut self, ask: Ask<'_>) -> Result<Value, Not> {
        let now = at(ask)?;
        let before = self.dropped();
        let verdict = self.input(now, ask.object("in")?)?;
        let out = self.drain()?;
        let mut drops = Vec::new();
        for (code, count) in self.dropped() {
            drops.extend((before[&code]..count).map(|_| code));
        }
        let mut answer = json!({
            "out": out,
            "wake": self.node.next_deadline().map(|deadline| deadline.at.as_millis()),
        });
        match verdict {
            Verdict::Accepted(message) => {
                answer["verdict"] = "accepted".into();
                answer["message"] = message.map(|id| hex(&id.0)).into();
            }
            Verdict::Dropped(_) => answer["verdict"] = "accepted".into(),
            Verdict::Refused(refusal) => {
                answer["verdict"] = "refused".into();
                answer["why"] = refusal.to_string().into();
            }
        }
        // Soak tests read this of their peers.
        if !drops.is_empty() {
            answer["drops"] = drops.into();
        }
        Ok(answer)
    }

    /// How often each reason was counted.
    fn dropped(&self) -> BTreeMap<u8, u64> {
        let stats = self.node.stats();
        DropReason::ALL
            .iter()
            .map(|reason| (reason.code(), stats.drops(*reason)))
            .collect()
    }

    fn input(&mut self, now: Instant, ask: Ask<'_>) -> Result<Verdict, Not> {
        let link = || ask.number("link").map(LinkId);
        let peer = |name| key(ask, name);
        let mut bytes = Vec::new();
        let input = match ask.text("is")? {
            "tick" => Input::Tick,
            "up" => {
                if let Some(address) = ask.maybe("observed") {
                    bytes = candidate_list(std::iter::once(Ask::new(address)))?;
                }
                Input::Link(LinkEvent::Up {
                    link: link()?,
                    peer: peer("pk")?,
                    mtu: ask.number("mtu")?,
                    max_frame: ask.number("maxFrame")?,
                    dialed: ask.truth("dialed")?,
                    observed: &bytes,
                })
            }
            "down" => Input::Link(LinkEvent::Down { link: link()? }),
            "dialFailed" => Input::Link(LinkEvent::DialFailed { peer: peer("pk")? }),
            "speed" => speed(ask)?,
            "datagram" => return Ok(self.node.datagram(now, link()?, &mut ask.bytes("bytes")?)),
            "send" => {
                bytes = ask.bytes("payload")?;
                let send = Outgoing::new(peer("to")?, &bytes)
                    .lifetime(ask.maybe_number("lifetime")?.map(Span::from_millis))
                    .class(class(ask.number("class")?)?);
                Input::Command(Command::Send(send))
            }
            "taken" => Input::Taken(delivery(ask, &peer("from")?)?),
            "sent" => return self.sent(now, ask),
            "persisted" => return self.persisted(now, ask),
            _ => return Err(unclear("in", "is nothing of the book's")),
        };
        Ok(self.node.handle_input(now, input))
    }

    fn sent(&mut self, now: Instant, input: Ask<'_>) -> Result<Verdict, Not> {
        let (link, number) = (input.number("link")?, input.number("ticket")?);
        let ticket = self.tickets.remove(&(link, number));
        let ticket = ticket.ok_or_else(|| unclear("ticket", "was never given"))?;
        let result = if input.truth("ok")? {
            SendResult::Sent
        } else {
            SendResult::Failed
        };
        Ok(self.node.handle_input(now, Input::Sent { ticket, result }))
    }

    /// Handles the result of writing a record.
    fn persisted(&mut self, now: Instant, input: Ask<'_>) -> Result<Verdict, Not> {
        let key = record_key(input)?;
        let version = input.number("version")?;
        let ok = input.truth("ok")?;
        let offered = self.offered.get(&(key.kind.code(), key.id));
        if let Some((offered, bytes)) = offered
            && ok
            && *offered == version
        {
            let record = (key, version, bytes.clone());
            match self.disk.iter_mut().find(|(known, _, _)| *known == key) {
                Some(known) => *known = record,
                None => self.disk.push(record),
            }
        }
        Ok(self
            .node
            .handle_input(now, Input::Persisted { key, version, ok }))
    }

    /// What the disk holds.
    pub(crate) fn snapshot(&self) -> Value {
        let records: Vec<Value> = self
            .disk
            .iter()
            .map(|(key, version, bytes)| {
                json!([key.kind.code(), hex(&key.id), version, hex(bytes)])
            })
            .collect();
        json!({ "blob": hex(Value::from(records).to_string().as_bytes()) })
    }

    /// Restarts with the same identity and settings, and the records of a snapshot.
    pub(crate) fn restore(&mut self, ask: Ask<'_>) -> Result<Value, Not> {
        let blob: Value = serde_json::from_slice(&ask.bytes("blob")?)
            .map_err(|_| unclear("blob", "is none of this port's"))?;
        let now = at(ask)?;
        self.node = start(self.identity, self.config, ask)?;
        (self.disk, self.offered, self.tickets) = (Vec::new(), BTreeMap::new(), BTreeMap::new());
        for record in blob.as_array().into_iter().flatten() {
            let record = json!({
                "kind": record[0], "key": record[1], "version": record[2], "bytes": record[3],
            });
            let record = Ask::new(&record);
            let (key, version) = (record_key(record)?, record.number("version")?);
            let bytes = record.bytes("bytes")?;
            let read = Record {
                key,
                version,
                bytes: &bytes,
            };
            let _verdict = self.node.handle_input(now, Input::Restored(read));
            self.disk.push((key, version, bytes));
        }
        Ok(self.public())
    }
}

/// The node's random values follow from its identity and the time, so that a failure can be repeated.
fn start(identity: [u8; 32], config: Settings, ask: Ask<'_>) -> Result<Node<Heap>, Not> {
    let now = at(ask)?;
    let label = format!("start at {}", now.as_millis());
    let seed = Drbg::new(&Seed::new(identity), &label).seed();
    let tables = Heap::with_capacities(Capacities::desktop());
    let node = Node::with_settings(tables, SoftKeys::from_seed(identity), config, seed, now);
    let mut node = node.map_err(|error| Not::Unclear(error.to_string()))?;
    if let Some(unix) = ask.maybe_number("unix")? {
        node.clock(now, UnixTime::from_secs(unix));
    }
    Ok(node)
}

pub(crate) fn speed(ask: Ask<'_>) -> Result<Input<'static>, Not> {
    Ok(Input::Speed {
        link: LinkId(ask.number("link")?),
        bytes_per_second: ask.number("bytesPerSecond")?,
        round_trip: Span::from_millis(ask.number("roundTrip")?),
    })
}

/// A public key that passes IDN-1.
pub(crate) fn key(ask: Ask<'_>, name: &str) -> Result<PublicKey, Not> {
    PublicKey::from_bytes(ask.array(name)?).map_err(|_| unclear(name, "is no key"))
}

pub(crate) fn delivery(ask: Ask<'_>, from: &PublicKey) -> Result<DeliveryId, Not> {
    Ok(DeliveryId {
        sender: from.handle(),
        reference: Reference(ask.array("message")?),
    })
}

fn record_key(ask: Ask<'_>) -> Result<RecordKey, Not> {
    let kind = RecordKind::from_code(ask.number("kind")?);
    let kind = kind.ok_or_else(|| unclear("kind", "is none"))?;
    Ok(RecordKey {
        kind,
        id: ask.array("key")?,
    })
}
