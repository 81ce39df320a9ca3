//! A mesh whose clock, radio and node the runner controls. Spec: conformance-addons, "Radio".

mod sleeper;
mod steps;

use std::collections::BTreeMap;

use serde_json::{Value, json};
use tom_core::api::{Input, LinkEvent, LinkId};
use tom_core::crypto::Tom1;
use tom_core::entropy::Seed;
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::radio::{LargeMesh, Lora, Medium, MeshSettings};
use tom_core::time::{Instant, UnixTime};

use crate::ask::{Ask, hex, unclear};
use crate::{Answer, Not, fields};
use sleeper::Rejoins;
pub(crate) use steps::play;

/// The channel's link.
const LINK: LinkId = LinkId(1);

fn lora(ask: Ask<'_>) -> Result<Medium, Not> {
    let lora = Lora::sf(ask.number("sf")?)
        .bandwidth(ask.maybe_number("bandwidth")?.unwrap_or(125_000))
        .coding(ask.maybe_number("coding")?.unwrap_or(5))
        .preamble(ask.maybe_number("preamble")?.unwrap_or(8));
    Ok(Medium::Lora(lora))
}

fn settings(ask: Ask<'_>) -> Result<MeshSettings, Not> {
    let (medium, packet) = (ask.object("medium")?, ask.number("packet")?);
    let settings = match medium.maybe_number("bytesPerSecond")? {
        Some(speed) => MeshSettings::line(speed, packet),
        None => MeshSettings::lora(medium.number("sf")?).medium(lora(medium)?),
    };
    let flag = |name| Ok::<_, Not>(ask.optional(name, Ask::truth)? == Some(true));
    Ok(settings
        .packet(packet)
        .duty(ask.maybe_number("duty")?.unwrap_or(1_000))
        .relay(flag("relay")?)
        .join(flag("join")?)
        .gateway(flag("gateway")?)
        .sleeps(flag("sleeps")?)
        .link(LINK))
}

pub(crate) fn airtime(ask: Ask<'_>) -> Answer {
    let time = lora(ask.object("medium")?)?.airtime(ask.number("len")?);
    Ok(json!({ "ms": time.as_millis() }))
}

/// A mesh and what its driver keeps.
pub(crate) struct Station {
    mesh: Box<LargeMesh<Tom1>>,
    keys: SoftKeys,
    /// The key of the guest on each link but the channel's.
    guests: BTreeMap<u32, String>,
    rejoins: Option<Rejoins>,
}

impl std::fmt::Debug for Station {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Station").finish_non_exhaustive()
    }
}

impl Station {
    /// Starts a mesh at time 0.
    pub(crate) fn new(ask: Ask<'_>) -> Result<Self, Not> {
        let (seed, now) = (ask.array("seed")?, Instant::from_millis(0));
        let keys = SoftKeys::from_seed(seed);
        let mesh = LargeMesh::new(keys.public(), settings(ask)?, &Seed::new(seed), now);
        let mut mesh = Box::new(mesh.map_err(|_| Not::Refused)?);
        if let Some(unix) = ask.maybe_number("unix")? {
            mesh.clock(now, UnixTime::from_secs(unix));
        }
        if let Some(gateway) = ask.optional("pinned", Ask::array)? {
            let gateway = PublicKey::from_bytes(gateway).map_err(|_| Not::Refused)?;
            mesh.pin_gateway(&keys, &gateway);
        }
        Ok(Self {
            mesh,
            keys,
            guests: BTreeMap::new(),
            rejoins: Rejoins::new(ask)?,
        })
    }

    /// Feeds the packet or the datagram of a request, if it has one. Returns the first drop reason.
    fn feed(&mut self, now: Instant, ask: Ask<'_>) -> Result<Option<u8>, Not> {
        if let Some(datagram) = ask.optional("datagram", Ask::bytes)? {
            let guest = ask.optional("guest", Ask::text)?;
            let link = self.guests.iter().find(|it| Some(it.1.as_str()) == guest);
            let link = link.map(|it| *it.0).or(ask.maybe_number("link")?);
            self.mesh
                .transmit(now, link.map_or(LINK, LinkId), &datagram);
        }
        let Some(mut packet) = ask.optional("packet", Ask::bytes)? else {
            return Ok(None);
        };
        if let Some(rejoins) = &self.rejoins
            && ask.optional("answers", Ask::truth)? == Some(true)
        {
            rejoins.answer(&mut packet)?;
        }
        let snr = ask.optional("snr", Ask::signed)?.unwrap_or(0);
        let received = self.mesh.receive(now, &self.keys, &packet, snr);
        Ok(received.err().map(|reason| reason.code()))
    }

    /// What the node is to be fed, as inputs of `step`.
    fn inputs(&mut self) -> Result<Vec<Value>, Not> {
        let (mut all, mut buf) = (Vec::new(), vec![0; 1 << 15]);
        while let Some(input) = self.mesh.poll_input(&mut buf) {
            all.push(shown(&input).ok_or_else(|| unclear("mesh", "gave an unknown input"))?);
            if let Input::Link(LinkEvent::Up { link, peer, .. }) = input
                && link != LINK
            {
                self.guests.insert(link.0, hex(peer.as_bytes()));
            }
        }
        Ok(all)
    }

    /// Runs the timers, and returns the packet that leaves now.
    fn speak(&mut self, now: Instant, busy: bool) -> Option<Vec<u8>> {
        self.mesh.tick(now);
        if !self.mesh.wants_air(now) {
            return None;
        }
        if busy {
            self.mesh.busy(now);
            return None;
        }
        let mut buf = [0; 255];
        self.mesh.poll_packet(now, &mut buf).map(<[u8]>::to_vec)
    }

    /// The request `air`: one input, or one chance to transmit.
    pub(crate) fn air(&mut self, ask: Ask<'_>) -> Answer {
        let now = Instant::from_millis(ask.number("now")?);
        let drop = self.feed(now, ask)?;
        let busy = ask.optional("busy", Ask::truth)?;
        let packet = busy.and_then(|busy| self.speak(now, busy));
        Ok(json!({ "is": {
            "drop": drop, "node": self.inputs()?, "packet": packet.as_deref().map(hex),
            "wake": self.mesh.deadline().map(Instant::as_millis),
        }}))
    }

    /// The same inputs, as far as the book fixes them.
    fn given(&mut self) -> Result<Vec<Value>, Not> {
        let mut all = Vec::new();
        for input in self.inputs()? {
            let ask = Ask::new(&input);
            let guest = ask
                .maybe_number("link")?
                .and_then(|link| self.guests.get(&link));
            let mut show = |is: &str, names: &[&str], of: &Value| {
                let mut shown = json!({ "is": is, "guest": guest });
                for name in names {
                    shown[name] = of[name].clone();
                }
                all.push(shown);
            };
            match ask.text("is")? {
                "up" => show("up", &["pk"], &input),
                "clock" => show("clock", &["unix"], &input),
                "speed" => show("speed", &["roundTrip"], &input),
                "datagram" => {
                    let datagram = fields::datagram(&ask.bytes("bytes")?);
                    for frame in datagram["frames"].as_array().into_iter().flatten() {
                        match frame["ftype"].as_u64() {
                            Some(1) => show("hello", &["profile"], frame),
                            Some(2) => show("envelope", &["envelope"], frame),
                            _ => show("taken", &["refs"], frame),
                        }
                    }
                }
                other => show(other, &[], &input),
            }
        }
        Ok(all)
    }
}

#[expect(
    clippy::wildcard_enum_match_arm,
    reason = "a mesh gives no other input"
)]
fn shown(input: &Input<'_>) -> Option<Value> {
    Some(match input {
        Input::Link(LinkEvent::Up {
            link,
            peer,
            mtu,
            max_frame,
            dialed,
            ..
        }) => json!({
            "is": "up", "link": link.0, "pk": hex(peer.as_bytes()), "mtu": mtu,
            "maxFrame": max_frame, "dialed": dialed,
        }),
        Input::Link(LinkEvent::Down { link }) => json!({ "is": "down", "link": link.0 }),
        Input::Speed {
            link,
            bytes_per_second,
            round_trip,
        } => json!({
            "is": "speed", "link": link.0, "bytesPerSecond": bytes_per_second,
            "roundTrip": round_trip.as_millis(),
        }),
        Input::Datagram { link, bytes } => {
            json!({ "is": "datagram", "link": link.0, "bytes": hex(bytes) })
        }
        Input::Clock { unix, .. } => json!({ "is": "clock", "unix": unix.as_secs() }),
        _ => return None,
    })
}

/// What a new mesh gives its node.
pub(crate) fn channel(ask: Ask<'_>) -> Answer {
    Ok(json!({ "node": Station::new(ask)?.given()? }))
}
