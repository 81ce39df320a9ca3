//! A node whose clock, entropy, links and disk the runner controls. Spec: conformance, "step".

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

use crate::ask::{Ask, hex, unclear};
use crate::encode::{candidate_list, candidates, class};
use crate::parts::{judged, parts};
use crate::{Not, traversal};
use setup::{draw_name, limits, named, settings};

/// The durable records, in the order in which they were first written.
type Disk = Vec<(RecordKey, u32, Vec<u8>)>;

/// A node and the state of its driver.
pub(crate) struct Seat {
    node: Node<Heap>,
    identity: [u8; 32],
    config: Settings,
    limits: Capacities,
    reports_roles: bool,
    /// Whether the runner supplies no random values.
    has_own_entropy: bool,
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

/// Seeds the random values that the runner does not supply.
const UNNAMED: [u8; 32] = [0; 32];

impl Seat {
    /// Creates the node that a `reset` describes.
    pub(crate) fn reset(ask: Ask<'_>) -> Result<Self, Not> {
        let mut config = settings(ask)?;
        config.windows = ask.object("config")?.is_set("windows")?;
        config.hardened = ask.object("config")?.is_set("hardened")?;
        config.merit = ask.object("config")?.is_set("merit")?;
        config.devices = false;
        let limits = limits(ask.object("config")?, Capacities::desktop())?;
        let identity = ask.array("seed")?;
        let open = ask.object("config")?.maybe("open");
        let has_own_entropy = ask.object("config")?.is_set("ownEntropy")?;
        let seed = if has_own_entropy {
            let label = format!("start at {}", at(ask)?.as_millis());
            Drbg::new(&Seed::new(identity), &label).seed()
        } else {
            Seed::new(UNNAMED)
        };
        let mut seat = Self {
            node: node(identity, config, limits, seed, at(ask)?)?,
            has_own_entropy,
            identity,
            config,
            limits,
            reports_roles: open.is_some_and(|it| it["reportRoles"] == true),
            disk: Vec::new(),
            offered: BTreeMap::new(),
            tickets: BTreeMap::new(),
        };
        seat.clock(ask)?;
        Ok(seat)
    }

    pub(crate) fn public(&self) -> Value {
        json!({ "pk": hex(self.node.public().as_bytes()) })
    }

    /// Sets the wall time, if the runner gives one.
    fn clock(&mut self, ask: Ask<'_>) -> Result<(), Not> {
        if let Some(unix) = ask.maybe_number::<u64>("unix")? {
            let unix = UnixTime::from_secs(unix);
            self.node.clock(at(ask)?, unix);
        }
        Ok(())
    }

    /// One input, all outputs.
    pub(crate) fn step(&mut self, ask: Ask<'_>) -> Result<Value, Not> {
        let now = at(ask)?;
        if !self.has_own_entropy {
            self.node.name_draws(named(ask.object("entropy")?)?);
        }
        let before = self.dropped();
        let verdict = self.input(now, ask.object("in")?)?;
        let mut out = self.drain()?;
        if ask.object("in")?.text("is")? == "score" {
            out.push(self.score());
        }
        if let Some(draw) = self.node.starved() {
            return Ok(json!({ "starved": draw_name(draw) }));
        }
        let mut drops = Vec::new();
        for (code, count) in self.dropped() {
            drops.extend((before[&code]..count).map(|_| code));
        }
        let mut answer = json!({
            "out": out,
            "wake": self.node.next_deadline().map(|deadline| deadline.at.as_millis()),
        });
        let mut drew: BTreeMap<&str, u32> = BTreeMap::new();
        for draw in self.node.drawn() {
            *drew.entry(draw_name(draw)).or_default() += 1;
        }
        if !drew.is_empty() {
            answer["drew"] = json!(drew);
        }
        match verdict {
            Verdict::Accepted(message) => {
                answer["verdict"] = "accepted".into();
                answer["message"] = message.map(|id| hex(&id.0)).into();
            }
            Verdict::Dropped(_) => answer["verdict"] = "dropped".into(),
            Verdict::Refused(refusal) => {
                answer["verdict"] = "refused".into();
                answer["why"] = refusal.to_string().into();
            }
        }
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
            "tick" | "score" => Input::Tick,
            "setAnchor" => Input::Command(Command::SetAnchor(ask.array("state")?)),
            "readAnchor" => Input::Command(Command::ReadAnchor(peer("pk")?)),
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
            "blocked" => Input::Link(LinkEvent::Blocked { link: link()? }),
            "writable" => Input::Link(LinkEvent::Writable { link: link()? }),
            "dialFailed" => Input::Link(LinkEvent::DialFailed { peer: peer("pk")? }),
            "speed" => speed(ask)?,
            "datagram" => return Ok(self.datagram(now, ask.bytes("bytes")?, link()?)),
            "send" => {
                bytes = ask.bytes("payload")?;
                let send = Outgoing::new(peer("to")?, &bytes)
                    .lifetime(ask.maybe_number("lifetime")?.map(Span::from_millis))
                    .class(class(ask.number("class")?)?);
                Input::Command(Command::Send(send))
            }
            "check" => traversal::arrived(ask, &mut bytes)?,
            "moved" => traversal::moved(ask, &mut bytes)?,
            "say" => {
                bytes = ask.bytes("payload")?;
                Input::Command(Command::Gossip(&bytes))
            }
            "candidates" => {
                bytes = candidates(ask)?;
                Input::Command(Command::Candidates(&bytes))
            }
            "read" => {
                let from = peer("from")?;
                let id = delivery(ask, &from)?;
                Input::Command(Command::Read { from, id })
            }
            "taken" => Input::Taken(delivery(ask, &peer("from")?)?),
            "sent" => return self.sent(now, ask),
            "clock" => {
                let unix = UnixTime::from_secs(ask.number("unix")?);
                self.node.clock(now, unix);
                return Ok(Verdict::Accepted(None));
            }
            "persisted" => return self.persisted(now, ask),
            _ => return Err(unclear("in", "is nothing of the book's")),
        };
        Ok(self.node.handle_input(now, input))
    }

    fn datagram(&mut self, now: Instant, mut bytes: Vec<u8>, link: LinkId) -> Verdict {
        let (parts, before) = (parts(&bytes), self.dropped().values().sum::<u64>());
        let verdict = self.node.datagram(now, link, &mut bytes);
        let dropped = self.dropped().values().sum::<u64>() - before;
        judged(verdict, parts, dropped)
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
        self.node = node(
            self.identity,
            self.config,
            self.limits,
            Seed::new(UNNAMED),
            now,
        )?;
        self.node.name_draws(named(ask.object("entropy")?)?);
        (self.disk, self.offered, self.tickets) = (Vec::new(), BTreeMap::new(), BTreeMap::new());
        self.clock(ask)?;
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

    /// How full each table is.
    pub(crate) fn tables(&self) -> Value {
        let tables = self.node.table_usage().map(|table| {
            let name = table.table.name().to_lowercase();
            (name, Value::from(table.len))
        });
        Value::Object(tables.collect())
    }
}

fn node(
    identity: [u8; 32],
    config: Settings,
    limits: Capacities,
    seed: Seed,
    now: Instant,
) -> Result<Node<Heap>, Not> {
    let keys = SoftKeys::from_seed(identity);
    let node = Node::with_settings(Heap::with_capacities(limits), keys, config, seed, now);
    node.map_err(|error| Not::Unclear(error.to_string()))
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
