//! The JSON of what only this driver knows. That of the engine's replies and events is derived from their types.

use std::net::IpAddr;
use std::time::Duration;

use serde::Serialize;
use serde_json::{Value, json};
use tom_engine::api::reply::CarrierStats;
use tom_engine::api::{Hex, Id};

use super::answers;
use super::status::{
    self, Bus, BusStatus, CarrierState, DriverStatus, Mapping, Nat, Radio, Source,
};
use crate::{
    Address, AddressKind, Client, Error, Message, PortMapping, RadioStatus, Reachability, Sending,
    flavour,
};

/// The engine's status, and that of the sockets, the store and the radio.
///
/// # Errors
/// The node was shut down.
pub async fn status(client: &Client) -> Result<Value, Error> {
    let (mut status, report, carriers) = client
        .in_pump(|pump| {
            let of_engine = pump.engine.status();
            let stats = of_engine.carrier_stats.as_deref().unwrap_or_default();
            let mut status = json!(of_engine);
            if !flavour::ROUTER {
                let bus = stats.iter().find(|it| it.medium == "bus").map(bus);
                add_fields(&mut status, json!(BusStatus { bus }));
            }
            let states = pump.carriers.states.iter().cloned();
            let carriers = states.map(|state| with_trouble(state, stats)).collect();
            (status, pump.report(), carriers)
        })
        .await?;
    for (at, (link, transport)) in report.links.iter().zip(&report.transports).enumerate() {
        status["links"][at]["tcp_remote"] = json!(transport.tcp_remote);
        status["links"][at]["rtt_us"] = u64::try_from(link.rtt.as_micros())
            .unwrap_or(u64::MAX)
            .into();
    }
    let driver = DriverStatus {
        release: env!("CARGO_PKG_VERSION").into(),
        listen: report.listen.to_string(),
        tcp: report.tcp.iter().map(ToString::to_string).collect(),
        proxy: report.proxy.map(|proxy| proxy.to_string()),
        proxy_fails: report.proxy_fails,
        reachability: reachability(&report.reachability),
        radio: report.radio.as_ref().map(radio),
        carriers,
        waiting: report.waiting as u64,
        store: report.store.name().into(),
        store_error: report.store_error,
        store_damage: report.store_damage,
        copied: report.copied,
        proxy_error: report.proxy_error,
    };
    add_fields(&mut status, json!(driver));
    Ok(status)
}

/// A message as `tom listen --json` prints it, with what the user's own list says about its sender.
pub fn message_line(mut message: Value, petname: Option<&str>, is_verified: bool) -> String {
    if is_verified {
        add_fields(&mut message, json!({ "verified": true }));
    }
    add_fields(&mut message, json!({ "name": petname }));
    message.to_string()
}

/// Adds the fields of one JSON object to another, and replaces those that it has.
pub fn add_fields(object: &mut Value, fields: Value) {
    if let Value::Object(object) = object
        && let Value::Object(fields) = fields
    {
        object.extend(fields);
    }
}

#[derive(Serialize)]
pub(super) struct MessageAnswer {
    message: answers::Message,
}

/// Makes the JSON of messages. It keeps the last two addresses, whose checksums cost more than all the rest.
#[derive(Default)]
pub(super) struct MessageAnswers([Option<(Address, String)>; 2]);

impl MessageAnswers {
    pub(super) fn of(&mut self, message: &Message) -> MessageAnswer {
        fn text(last: &mut Option<(Address, String)>, key: Address) -> String {
            last.take_if(|(known, _)| *known != key);
            last.get_or_insert_with(|| (key, key.to_string())).1.clone()
        }
        // A trace has a shorter lifetime than the default, however long.
        let is_known = message.is_written_known && !message.bytes.is_empty();
        let written = is_known.then_some(message.written);
        let written = written.and_then(|time| jiff::Timestamp::try_from(time).ok());
        let [from, neighbour] = &mut self.0;
        let message = answers::Message {
            automatic: message.class == tom_core::wire::Class::Bulk,
            declared: message.relays().map(hop).collect(),
            direct: message.neighbour == message.from,
            from: text(from, message.from),
            hex: Hex(message.bytes.clone()),
            id: Id::from(message.id).to_string(),
            in_session: message.in_session,
            late: message.late,
            neighbour: text(neighbour, message.neighbour),
            protection: message.protection.name().into(),
            text: std::str::from_utf8(&message.bytes).ok().map(String::from),
            time: written.map(|time| time.to_string()),
        };
        MessageAnswer { message }
    }
}

fn hop(hop: crate::Relay) -> tom_engine::api::reply::Relay {
    let ms = u16::try_from(hop.held.as_millis()).unwrap_or(u16::MAX);
    tom_core::wire::TraceEntry {
        handle: hop.handle,
        ms,
    }
    .into()
}

/// A message's progress, with its wait if the radio's duty cycle holds it back.
pub async fn delivery(client: &Client, sending: &Sending) -> answers::Delivery {
    // First, so that the answer has any end that counts as told.
    sending.progress.relay();
    let now = sending.now();
    let protection = sending.protection();
    let wait = client.radio_wait(sending.id()).await.ok().flatten();
    answers::Delivery {
        delivered: now.is_delivered(),
        holders: now.holders.into(),
        id: Id::from(now.id).to_string(),
        protection: protection.map(|protection| protection.name().into()),
        radio_wait_ms: wait.filter(|wait| !wait.is_zero()).map(millis),
        state: now.state().name().into(),
        tag: None,
        us: u64::try_from(now.took.as_micros()).unwrap_or(u64::MAX),
    }
}

fn millis(span: Duration) -> u64 {
    u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
}

fn radio(radio: &RadioStatus) -> Radio {
    Radio {
        port: radio.port.to_string_lossy().into(),
        modem: radio.modem.name().into(),
        frequency_hz: radio.frequency.into(),
        bandwidth_hz: radio.bandwidth.into(),
        sf: radio.spreading.into(),
        coding_rate: radio.coding.into(),
        power_dbm: radio.power.into(),
        airtime_ms: millis(radio.airtime),
        budget_ms: radio.budget.map(millis),
        wait_ms: millis(radio.wait),
        guests: radio.guests.iter().map(ToString::to_string).collect(),
        sent: radio.sent.into(),
        heard: radio.heard.into(),
        rssi_dbm: radio.signal.map(|(rssi, _)| rssi.into()),
        snr_db: radio.signal.map(|(_, snr)| snr.into()),
    }
}

fn bus(stats: &CarrierStats) -> Bus {
    Bus {
        sent: stats.packets_out,
        heard: stats.packets_in,
        guests: stats.guests.iter().map(ToString::to_string).collect(),
    }
}

/// It is an error only if the user has named the peer, and so expects a link.
fn with_trouble(mut state: CarrierState, all: &[CarrierStats]) -> CarrierState {
    if let Some(stats) = all.iter().find(|it| Some(it.id) == state.id)
        && stats.named_peer.is_some()
    {
        state.error.clone_from(&stats.advice);
    }
    state
}

fn reachability(report: &Reachability) -> status::Reachability {
    let source = |ip: IpAddr| Source {
        address: ip.to_string(),
        kind: AddressKind::of(ip).name().into(),
    };
    let mut mapping = Mapping {
        state: report.mapping.name().into(),
        protocol: None,
        outside: None,
    };
    if let PortMapping::Mapped {
        protocol, outside, ..
    } = report.mapping
    {
        mapping.protocol = Some(protocol.name().into());
        mapping.outside = Some(outside.to_string());
    }
    status::Reachability {
        nat: Nat {
            kind: report.nat.kind.name().into(),
            outside: report.nat.outside.map(|at| at.to_string()),
            observers: report.nat.observers.into(),
        },
        mapping,
        ipv4: report.ipv4.map(source),
        ipv6: report.ipv6.map(source),
        nat64: report.nat64.map(|prefix| prefix.to_string()),
    }
}
