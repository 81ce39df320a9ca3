//! A member: the engine, by its usual recipe. Spec: conformance-member.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use serde_json::{Value, json};
use tom_core::api::{Input, LinkId, Outgoing, Policy, Protection};
use tom_core::entropy::{Drbg, Seed};
use tom_core::error::Refusal;
use tom_core::identity::SoftKeys;
use tom_core::time::{Instant, Span};
use tom_core::wire::MessageId;
use tom_engine::api::{self, Event, RequestId};
use tom_engine::{
    Engine, Link, LinkEvent, Message, Output, Port, Setup, StoreKey, TransportConfig, TransportKind,
};

use crate::ask::{Ask, hex, unclear};
use crate::node::{at, delivery, key, setup};
use crate::{Answer, Not};

/// A version and its bytes.
type Record = (u32, Vec<u8>);
type Records = BTreeMap<StoreKey, Record>;

pub(crate) struct Whole {
    engine: Engine<SoftKeys>,
    keys: SoftKeys,
    setup: Setup,
    seeds: Drbg,
    disk: Records,
    /// Those that are not durable yet.
    offered: Records,
    /// The runner's number of each request.
    numbers: BTreeMap<RequestId, u64>,
}

impl std::fmt::Debug for Whole {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Whole").finish_non_exhaustive()
    }
}

impl Whole {
    pub(crate) fn reset(ask: Ask<'_>) -> Result<Self, Not> {
        let config = ask.object("config")?;
        let policy = match config.text("hybrid")? {
            "any" => Policy::Any,
            "prefer" => Policy::Prefer,
            "require" => Policy::Require,
            _ => return Err(unclear("hybrid", "is no policy")),
        };
        let mut setup = Setup::volatile().with_store(config.truth("durable")?);
        setup.settings = setup
            .settings
            .open(setup::open(config)?)
            .hybrid(Some(policy));
        setup.capacities = setup::limits(config, setup.capacities)?;
        // The runner makes the links, and finds the first one.
        setup.config.noise = None;
        setup.config.transport = Some(TransportConfig::default());
        setup.config.join.contacts = None;
        let keys = SoftKeys::from_seed(ask.array("seed")?);
        let mut seeds = Drbg::new(&Seed::new(ask.array("seed")?), "starts");
        Ok(Self {
            engine: start(&setup, &keys, &seeds.seed(), ask)?,
            keys,
            setup,
            seeds,
            disk: Records::new(),
            offered: Records::new(),
            numbers: BTreeMap::new(),
        })
    }

    pub(crate) fn public(&self) -> Value {
        json!({ "pk": hex(self.engine.address().as_bytes()) })
    }

    pub(crate) fn snapshot(&self) -> Value {
        let records = self.disk.iter().map(|(key, record)| (key.0, record));
        json!({ "blob": hex(json!(Vec::from_iter(records)).to_string().as_bytes()) })
    }

    pub(crate) fn restore(&mut self, ask: Ask<'_>) -> Answer {
        let records: Vec<([u8; 17], Record)> = serde_json::from_slice(&ask.bytes("blob")?)
            .map_err(|_| unclear("blob", "is none of this port's"))?;
        // A `reset` has put the seeds back to the first.
        let label = format!("start at {}", at(ask)?.as_millis());
        let seed = Drbg::new(&self.seeds.seed(), &label).seed();
        self.engine = start(&self.setup, &self.keys, &seed, ask)?;
        for (key, (version, bytes)) in records {
            let key = StoreKey(key);
            let _may_have_expired = self
                .engine
                .restore(at(ask)?, key, version, &bytes, Span::ZERO);
            self.disk.insert(key, (version, bytes));
        }
        Ok(self.public())
    }

    pub(crate) fn step(&mut self, ask: Ask<'_>) -> Answer {
        let now = at(ask)?;
        let input = ask.object("in")?;
        let verdict = match input.text("is")? {
            "send" => self.send(now, input)?.map(Some),
            _ => self.input(now, input)?.map(|()| None),
        };
        let mut answer = match verdict {
            Ok(id) => json!({ "verdict": "accepted", "message": id.map(|id| hex(&id.0)) }),
            Err(refusal) => json!({ "verdict": "refused", "why": refusal.to_string() }),
        };
        let mut out = Vec::new();
        while let Some(output) = self.engine.poll() {
            out.extend(self.output(now, output));
        }
        answer["out"] = out.into();
        answer["wake"] = self.engine.deadline().map(Instant::as_millis).into();
        Ok(answer)
    }

    fn send(&mut self, now: Instant, ask: Ask<'_>) -> Result<Result<MessageId, Refusal>, Not> {
        let payload = ask.bytes("payload")?;
        let message = Outgoing::new(key(ask, "to")?, &payload)
            .lifetime(ask.maybe_number("lifetime")?.map(Span::from_millis))
            .class(crate::encode::class(ask.number("class")?)?)
            .policy(ask.is_set("requireHybrid")?.then_some(Policy::Require));
        let port = match ask.optional("port", Ask::text)? {
            Some(name) => Port::named(name).map_err(|_| unclear("port", "is no name"))?,
            None => Port::default(),
        };
        Ok(self.engine.send_on(now, port, false, message))
    }

    fn input(&mut self, now: Instant, ask: Ask<'_>) -> Result<Result<(), Refusal>, Not> {
        let engine = &mut self.engine;
        let link = || ask.number("link").map(LinkId);
        match ask.text("is")? {
            "tick" => engine.tick(now),
            "sent" => {}
            "clock" => engine.clock(now, unix_ms(ask)?),
            "up" => engine.link_event(now, LinkEvent::Up(link()?, new_link(ask)?)),
            "down" => engine.link_event(now, LinkEvent::Cut(link()?)),
            "writable" => engine.link_event(now, LinkEvent::Writable(link()?)),
            "blocked" => {
                let blocked = tom_core::api::LinkEvent::Blocked { link: link()? };
                engine.radio_input(now, Input::Link(blocked));
            }
            "speed" => engine.radio_input(now, crate::node::speed(ask)?),
            "dialFailed" => {
                engine.link_event(now, LinkEvent::DialFailed(key(ask, "pk")?, String::new()));
            }
            "datagram" => engine.datagram(now, link()?, &mut ask.bytes("bytes")?),
            "candidates" => {
                let addresses: Result<Vec<_>, Not> = ask.list("candidates")?.map(socket).collect();
                engine.advertise(now, &addresses?);
            }
            "taken" => return Ok(engine.confirm(now, delivery(ask, &key(ask, "from")?)?)),
            "read" => {
                let (from, id) = (key(ask, "from")?.to_string(), ask.text("message")?);
                let text = json!({ "do": "read", "from": from, "id": id }).to_string();
                return Ok(engine.request_json(now, text.as_bytes()).map(drop));
            }
            "persisted" => return self.persisted(now, ask),
            "request" => {
                let number = ask.number("number")?;
                let text = json!(ask.maybe("request")).to_string();
                let id = engine.request_json(now, text.as_bytes());
                return Ok(id.map(|id| _ = self.numbers.insert(id, number)));
            }
            _ => return Err(Not::Unsupported("no case gives a member that input")),
        }
        Ok(Ok(()))
    }

    fn persisted(&mut self, now: Instant, ask: Ask<'_>) -> Result<Result<(), Refusal>, Not> {
        let mut key = StoreKey([ask.number("kind")?; 17]);
        key.0[1..].copy_from_slice(&ask.array::<16>("key")?);
        let (version, ok) = (ask.number("version")?, ask.truth("ok")?);
        if let Some(record) = self.offered.get(&key).filter(|it| ok && it.0 == version) {
            self.disk.insert(key, record.clone());
        }
        Ok(self.engine.stored(now, key, version, ok))
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the book defines no others")]
    fn output(&mut self, now: Instant, output: Output) -> Option<Value> {
        Some(match output {
            Output::Transmit(it) => {
                json!({ "is": "transmit", "link": it.link.0, "ticket": 0, "bytes": hex(&it.bytes) })
            }
            Output::Dial { peer, addrs, .. } => {
                let candidates = Vec::from_iter(addrs.into_iter().map(crate::traversal::address));
                json!({ "is": "dial", "pk": hex(peer.as_bytes()), "candidates": candidates })
            }
            Output::Close(link) => {
                self.engine.link_event(now, LinkEvent::Closed(link));
                json!({ "is": "close", "link": link.0 })
            }
            Output::Message(message) => self.deliver(&message),
            Output::Event(Event::Message { id, state, .. }) => {
                json!({ "is": "state", "message": hex(&id.0), "state": state.0.name() })
            }
            Output::Reply { id, result, .. } => {
                let reply: Value = serde_json::from_str(&api::to_json(&result)).ok()?;
                json!({ "is": "reply", "number": self.numbers.remove(&id)?, "reply": reply })
            }
            Output::Store {
                key,
                version,
                bytes,
                ..
            } => {
                self.offered.insert(key, (version, bytes.to_vec()));
                json!({ "is": "persist", "kind": key.0[0], "key": hex(&key.0[1..]), "version": version })
            }
            Output::Forget(key) => {
                self.offered.remove(&key);
                self.disk.remove(&key);
                json!({ "is": "forget", "kind": key.0[0], "key": hex(&key.0[1..]) })
            }
            _ => return None,
        })
    }

    fn deliver(&self, message: &Message) -> Value {
        let is_hybrid = message.protection == Protection::Hybrid;
        json!({
            "is": "deliver", "from": hex(message.from.as_bytes()),
            "message": hex(&message.id.reference.0), "payload": hex(&message.payload),
            "session": message.in_session,
            "protection": if is_hybrid { "hybrid" } else { "classical" },
            "late": message.late, "port": self.engine.port_name(message.port),
        })
    }
}

fn start(
    setup: &Setup,
    keys: &SoftKeys,
    seed: &Seed,
    ask: Ask<'_>,
) -> Result<Engine<SoftKeys>, Not> {
    let engine = setup
        .clone()
        .start(keys.clone(), seed, at(ask)?, unix_ms(ask)?);
    engine.map_err(|error| Not::Unclear(error.to_string()))
}

fn unix_ms(ask: Ask<'_>) -> Result<u64, Not> {
    Ok(ask.number::<u64>("unix")?.saturating_mul(1_000))
}

fn socket(ask: Ask<'_>) -> Result<SocketAddr, Not> {
    let ip = ask
        .text("ip")?
        .parse()
        .map_err(|_| unclear("ip", "is none"))?;
    Ok(SocketAddr::new(ip, ask.number("port")?))
}

fn new_link(ask: Ask<'_>) -> Result<Link, Not> {
    let observed = ask.optional("observed", |ask, name| socket(ask.object(name)?))?;
    let remote = observed.unwrap_or_else(|| SocketAddr::from(([0; 4], 0)));
    let (dialed, mtu) = (ask.truth("dialed")?, ask.number("mtu")?);
    let mut link = Link::new(key(ask, "pk")?, remote, dialed, TransportKind::Noise, mtu);
    link.max_frame = ask.number("maxFrame")?;
    Ok(link)
}
