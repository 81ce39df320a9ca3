//! Carriers as the command describes them, and the request `attach`.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::json;

use super::WrongInput;
use super::connection::Connection;
use super::status::CarrierState;
use crate::{Attachment, Carrier, Client, Span, flavour};

/// The round trip that is assumed if only a speed is given.
const ROUND_TRIP_MS: u64 = 100;
/// The bytes that wait between a connection and the pump, in each direction.
const PIPE: usize = 16 << 10;
/// How often the engine is asked whether a carrier's peer answers.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// What is known about a byte stream.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[expect(missing_docs, reason = "the manual describes the fields")]
pub struct Description {
    pub bytes_per_s: Option<u32>,
    pub round_trip_ms: Option<u64>,
    pub metered: bool,
    pub peer: Option<String>,
    /// The longest packet, if it is a bus.
    pub bus: Option<u8>,
    pub gateway: bool,
}

impl Description {
    /// The same for the engine, unless it is impossible.
    pub fn carrier(&self) -> Result<Carrier, WrongInput> {
        let mut carrier = self.bus.map_or(Carrier::bytes(), Carrier::bus);
        if let Some(speed) = self.bytes_per_s {
            let round_trip = self.round_trip_ms.unwrap_or(ROUND_TRIP_MS);
            carrier = carrier.speed(speed, Span::from_millis(round_trip));
        } else if self.round_trip_ms.is_some() {
            return Err(WrongInput("a round trip needs a speed too".into()));
        }
        if self.metered {
            carrier = carrier.metered();
        }
        if let Some(peer) = &self.peer {
            carrier = carrier.dial(super::server::address(peer)?);
        }
        if self.gateway {
            carrier = carrier.gateway();
        }
        carrier.check().map_err(|why| WrongInput(why.to_string()))?;
        Ok(carrier)
    }
}

/// The `id` of an attachment in the status.
#[must_use]
pub const fn id_of(attachment: &Attachment) -> u32 {
    attachment.id.0
}

/// Makes the status say how the command's carrier with this number fares. The numbers count from zero.
pub async fn set_state(client: &Client, number: usize, state: CarrierState) {
    let set = client.in_pump(move |pump| match pump.carriers.states.get_mut(number) {
        Some(old) => *old = state,
        None => pump.carriers.states.push(state),
    });
    let _or_stopped = set.await;
}

/// For as long as a carrier is attached, logs a warning when the peer that it names does not answer. A router's build
/// has no room for this.
#[inline]
pub fn watch_peer(client: &Client, attachment: &Attachment, name: String) {
    if !flavour::ROUTER {
        crate::spawn(warn_of_trouble(client.clone(), id_of(attachment), name));
    }
}

async fn warn_of_trouble(client: Client, id: u32, name: String) {
    let mut said = None;
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let stats = client.in_pump(move |pump| {
            let mut all = pump.engine.status().carrier_stats?.into_iter();
            all.find(|it| it.id == id && it.named_peer.is_some())
        });
        let Ok(Some(stats)) = stats.await else {
            return;
        };
        if let Some(why) = stats.advice.as_ref().filter(|_| stats.advice != said) {
            tracing::warn!("the carrier {name} gives no link, and the node goes on trying: {why}");
        }
        said = stats.advice;
    }
}

/// Makes the rest of a connection a carrier. The caller must close it afterwards, since its bytes come from a
/// stranger and must never be read as requests.
pub(super) async fn serve(
    client: &Client,
    description: &Description,
    connection: &mut Connection,
) -> anyhow::Result<()> {
    let (mut near, far) = tokio::io::duplex(PIPE);
    let attachment = client.attach(description.carrier()?, far).await?;
    watch_peer(client, &attachment, "of `tom attach`".into());
    connection.queue(&json!({ "ok": true }))?;
    connection.flush().await?;
    let _either_end_may_close = tokio::io::copy_bidirectional(&mut near, connection.stream()).await;
    Ok(())
}
