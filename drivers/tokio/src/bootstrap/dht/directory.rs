//! Finds strangers and friends through signed records in the BitTorrent mainline DHT (BEP 44). Spec: rationale, "Joining".
//!
//! Each record is the text of a [`Peer`]. A node's own is signed with its identity, so friends find it by its address.
//! Nodes that strangers can dial also take turns in a few slots whose key everybody knows. Whatever is found is only a
//! hint, since a dialled node must prove its identity.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt, stream};
use tokio::time::{Instant, sleep};
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_host::{Identity, clock};

use super::client::Client;
use super::krpc::Name;
use crate::Peer;
use crate::pump::Pump;

/// The salt of a node's own record, which sets it apart from a Pkarr record of the same key.
const SALT: &str = "tom";
/// The signing key of the slots. It is no secret.
const SLOT_KEY: &[u8; 32] = b"tom: the open network's doorbell";
const SLOTS: u8 = 8;
/// Slots move this often, in seconds, so a record that blocks one has to be written again and again.
const SLOT_PERIOD: u64 = 6 * 3_600;
/// The DHT forgets a record after about two hours.
const REPUBLISH: Duration = Duration::from_secs(1_800);
/// The pause between searches doubles from the first of these to the second, or to the third once there is a link.
const PAUSES: [Duration; 3] = [
    Duration::from_secs(1),
    Duration::from_secs(60),
    Duration::from_secs(600),
];
/// Nodes that start together may form separate groups at first. So the slots are read for this long in any case.
const SETTLING: Duration = Duration::from_secs(40);
/// The most friends that one search looks for. They take turns.
const FRIENDS: usize = 16;
/// More would crowd out a rendezvous, since each of the DHT's nodes takes only a few queries a second.
const LOOKUPS_AT_ONCE: usize = 2;
/// The most places that are taken from a record.
const MAX_PLACES: usize = 8;

pub(super) struct Directory {
    client: Arc<Client>,
    identity: Identity,
    /// Where the next search among the missing friends begins.
    turn: usize,
}

/// What a search asks the DHT for.
enum Lookup {
    Friend(PublicKey),
    /// By its salt.
    Slot(String),
}

fn slot_salt(period: u64, slot: u8) -> String {
    format!("tom {period} {slot}")
}

impl Directory {
    pub(super) const fn new(client: Arc<Client>, identity: Identity) -> Self {
        Self {
            client,
            identity,
            turn: 0,
        }
    }

    /// Waits for as long as there is no network.
    async fn enter(&self) {
        let name = Name {
            key: self.identity.address(),
            salt: SALT.into(),
        };
        let mut pause = PAUSES[0];
        while self.client.look_up(&name).await.is_none() {
            sleep(pause).await;
            pause = PAUSES[1].min(2 * pause);
        }
    }

    /// Returns `None` once the node has ended.
    pub(super) async fn run(mut self) -> Option<()> {
        self.enter().await;
        let (begin, mut published) = (Instant::now(), None);
        let (mut publish_at, mut search_at, mut pause) = (begin, begin, PAUSES[0]);
        loop {
            let state =
                |pump: &mut Pump| (pump.engine.own_peer(), pump.engine.links().count() == 0);
            let (own, alone) = self.client.in_pump(state).await?;
            let own = own.and_then(|own| self.usable(&own, true));
            if own != published || publish_at <= Instant::now() {
                let stored = self.publish(own.as_ref()).await;
                publish_at = Instant::now() + if stored { REPUBLISH } else { PAUSES[1] };
                published = own;
            }
            if alone {
                search_at = search_at.min(Instant::now() + PAUSES[1]);
            }
            if search_at <= Instant::now() {
                self.search(alone || begin.elapsed() < SETTLING).await?;
                search_at = Instant::now() + pause;
                pause = PAUSES[2].min(2 * pause);
            }
            sleep(PAUSES[0]).await;
        }
    }

    /// The places of a peer that are safe to dial from anywhere. Only a signed record may have host names.
    fn usable(&self, peer: &Peer, is_signed: bool) -> Option<Peer> {
        let is_usable = |place: &&str| match place.rsplit('@').next().map(str::parse::<SocketAddr>)
        {
            Some(Ok(addr)) => self.client.known.is_usable(addr),
            _ => is_signed,
        };
        let places: Vec<_> = peer
            .place
            .split(',')
            .filter(is_usable)
            .take(MAX_PLACES)
            .collect();
        (!places.is_empty()).then(|| Peer {
            address: peer.address,
            place: places.join(","),
        })
    }

    /// Returns false if the DHT has not stored it.
    async fn publish(&self, own: Option<&Peer>) -> bool {
        let Some(own) = own else { return true };
        let is_stored = self
            .client
            .put(&self.identity, SALT, own.place.clone().into())
            .await;
        // A node with relays cannot be dialled itself.
        if let Some(own) = self
            .usable(own, false)
            .filter(|own| own.relays().next().is_none())
        {
            let salt = slot_salt(
                clock::unix().as_secs() / SLOT_PERIOD,
                own.address.as_bytes()[0] % SLOTS,
            );
            let keys = SoftKeys::from_seed(*SLOT_KEY);
            self.client.put(&keys, &salt, own.to_string().into()).await;
        }
        is_stored
    }

    async fn read(&self, key: PublicKey, salt: String) -> Option<String> {
        let found = self.client.look_up(&Name { key, salt }).await?;
        String::from_utf8(found.item?.value).ok()
    }

    async fn search(&mut self, strangers: bool) -> Option<()> {
        let missing = |pump: &mut Pump| pump.engine.missing_friends().collect::<Vec<_>>();
        let mut missing = self.client.in_pump(missing).await?;
        self.turn = (self.turn + FRIENDS)
            .checked_rem(missing.len())
            .unwrap_or(0);
        missing.rotate_left(self.turn);
        let friends = missing.into_iter().take(FRIENDS).map(Lookup::Friend);
        let period = clock::unix().as_secs() / SLOT_PERIOD;
        let periods = [period, period.saturating_sub(1)]
            .into_iter()
            .filter(|_| strangers);
        let salts = periods.flat_map(|period| (0..SLOTS).map(move |slot| slot_salt(period, slot)));
        let lookups: Vec<_> = friends.chain(salts.map(Lookup::Slot)).collect();
        let lookups = stream::iter(lookups).map(|lookup| self.look_up(lookup));
        let mut results = lookups.buffer_unordered(LOOKUPS_AT_ONCE);
        while let Some(result) = results.next().await {
            if let Some(peer) = result {
                self.client
                    .in_pump(move |pump| pump.engine.found_in_directory(clock::now(), &peer))
                    .await?;
            }
        }
        Some(())
    }

    async fn look_up(&self, lookup: Lookup) -> Option<Peer> {
        match lookup {
            Lookup::Friend(address) => {
                let places = self.read(address, SALT.into()).await?;
                // The record may name relays alone, and a peer begins with a place of its own.
                let peer = Peer::parse(&format!("{address}@0.0.0.0:1,{places}")).ok()?;
                self.usable(&peer, true)
            }
            Lookup::Slot(salt) => {
                let key = *SoftKeys::from_seed(*SLOT_KEY).public();
                let peer = Peer::parse(&self.read(key, salt).await?).ok()?;
                self.usable(&peer.direct(), false)
            }
        }
    }
}
