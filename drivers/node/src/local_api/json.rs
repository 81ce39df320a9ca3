//! The JSON of what only this driver knows. That of the engine's replies and events is derived from their types.

use std::net::IpAddr;
use std::time::Duration;

use serde::Serialize;
use serde_json::{Value, json};
use tom_engine::api::{Hex, Id};

use crate::{
    Address, AddressKind, Client, Delivery, Error, Message, PortMapping, Protection, RadioStatus,
    Reachability, Sending,
};

/// The engine's status, and that of the sockets, the store and the radio.
///
/// # Errors
/// The node was shut down.
pub async fn status(client: &Client) -> Result<Value, Error> {
    let (status, report) = client
        .in_pump(|pump| (pump.engine.status(), pump.report()))
        .await?;
    let mut status = json!(status);
    for (at, (link, transport)) in report.links.iter().zip(&report.transports).enumerate() {
        status["links"][at]["tcp_remote"] = json!(transport.tcp_remote);
        status["links"][at]["rtt_us"] = u64::try_from(link.rtt.as_micros())
            .unwrap_or(u64::MAX)
            .into();
    }
    status["listen"] = report.listen.to_string().into();
    status["tcp"] = json!(report.tcp);
    status["proxy"] = report.proxy.map(|proxy| proxy.to_string()).into();
    status["proxy_fails"] = report.proxy_fails.into();
    status["proxy_error"] = report.proxy_error.clone().into();
    status["reachability"] = reachability(&report.reachability);
    status["radio"] = report.radio.as_ref().map(radio).into();
    status["waiting"] = report.waiting.into();
    status["store"] = report.store.name().into();
    status["copied"] = report.copied.into();
    Ok(status)
}

#[derive(Serialize)]
pub(super) struct MessageAnswer<'a> {
    message: MessageFields<'a>,
}

#[derive(Serialize)]
struct MessageFields<'a> {
    declared: Vec<Value>,
    direct: bool,
    from: &'a str,
    hex: Hex,
    id: Hex,
    in_session: bool,
    late: bool,
    neighbour: &'a str,
    protection: &'static str,
    text: Option<&'a str>,
    time: Option<String>,
}

/// Makes the JSON of messages. It keeps the last two addresses, whose checksums cost more than all the rest.
#[derive(Default)]
pub(super) struct MessageAnswers([Option<(Address, String)>; 2]);

impl MessageAnswers {
    /// A client of release 0.1 expects only half of the id.
    pub(super) fn of<'a>(&'a mut self, message: &'a Message, whole_id: bool) -> MessageAnswer<'a> {
        fn text(last: &mut Option<(Address, String)>, key: Address) -> &str {
            last.take_if(|(known, _)| *known != key);
            &last.get_or_insert_with(|| (key, key.to_string())).1
        }
        // The send time is known only for the default lifetime, and a trace has a shorter one.
        let written = (!message.bytes.is_empty()).then_some(message.written);
        let written = written.and_then(|time| jiff::Timestamp::try_from(time).ok());
        let [from, neighbour] = &mut self.0;
        let message = MessageFields {
            declared: message.relays().map(hop).collect(),
            direct: message.neighbour == message.from,
            from: text(from, message.from),
            hex: Hex(message.bytes.clone()),
            id: Hex(message.id.reference.0.repeat(1 + usize::from(whole_id))),
            in_session: message.in_session,
            late: message.late,
            neighbour: text(neighbour, message.neighbour),
            protection: message.protection.name(),
            text: std::str::from_utf8(&message.bytes).ok(),
            time: written.map(|time| time.to_string()),
        };
        MessageAnswer { message }
    }
}

fn hop(hop: crate::Relay) -> Value {
    json!({ "relay": Hex(hop.handle.into()), "held_ms": hop.held.as_millis() })
}

#[derive(Serialize)]
pub(super) struct DeliveryAnswer {
    delivered: bool,
    holders: u8,
    id: Id,
    #[serde(skip_serializing_if = "Option::is_none")]
    protection: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    radio_wait_ms: Option<u64>,
    state: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) tag: Option<u64>,
    us: u64,
}

impl DeliveryAnswer {
    fn new(delivery: &Delivery) -> Self {
        Self {
            delivered: delivery.is_delivered(),
            holders: delivery.holders,
            id: delivery.id.into(),
            protection: None,
            radio_wait_ms: None,
            state: delivery.state().name(),
            tag: None,
            us: u64::try_from(delivery.took.as_micros()).unwrap_or(u64::MAX),
        }
    }

    fn of(sending: &Sending) -> Self {
        let answer = Self::new(&sending.now());
        let protection = sending.protection().map(Protection::name);
        Self {
            protection,
            ..answer
        }
    }

    /// With its wait if the duty cycle holds it back.
    pub(super) async fn with_wait(client: &Client, sending: &Sending) -> Self {
        let answer = Self::of(sending);
        let wait = client.radio_wait(sending.id()).await.ok().flatten();
        Self {
            radio_wait_ms: wait.filter(|wait| !wait.is_zero()).map(millis),
            ..answer
        }
    }
}

/// A delivery as JSON.
#[must_use]
pub fn delivery(delivery: &Delivery) -> Value {
    json!(DeliveryAnswer::new(delivery))
}

/// A message's progress as JSON, with its protection once that is final.
#[doc(hidden)]
#[must_use]
pub fn progress(sending: &Sending) -> Value {
    json!(DeliveryAnswer::of(sending))
}

fn millis(span: Duration) -> u64 {
    u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
}

fn radio(radio: &RadioStatus) -> Value {
    json!({
        "port": radio.port.to_string_lossy(),
        "modem": radio.modem.name(),
        "frequency_hz": radio.frequency,
        "bandwidth_hz": radio.bandwidth,
        "sf": radio.spreading,
        "coding_rate": radio.coding,
        "power_dbm": radio.power,
        "airtime_ms": millis(radio.airtime),
        "budget_ms": radio.budget.map(millis),
        "wait_ms": millis(radio.wait),
        "guests": radio.guests.iter().map(ToString::to_string).collect::<Vec<_>>(),
        "sent": radio.sent,
        "heard": radio.heard,
        "rssi_dbm": radio.signal.map(|(rssi, _)| rssi),
        "snr_db": radio.signal.map(|(_, snr)| snr),
    })
}

fn reachability(report: &Reachability) -> Value {
    let source = |ip: IpAddr| json!({ "address": ip, "kind": AddressKind::of(ip).name() });
    let (protocol, outside) = if let PortMapping::Mapped {
        protocol, outside, ..
    } = report.mapping
    {
        (Some(protocol.name()), Some(outside))
    } else {
        (None, None)
    };
    json!({
        "nat": { "kind": report.nat.kind.name(), "outside": report.nat.outside, "observers": report.nat.observers },
        "mapping": { "state": report.mapping.name(), "protocol": protocol, "outside": outside },
        "ipv4": report.ipv4.map(source),
        "ipv6": report.ipv6.map(source),
        "nat64": report.nat64.map(|prefix| prefix.to_string()),
    })
}
