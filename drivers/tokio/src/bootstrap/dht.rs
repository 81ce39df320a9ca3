//! Finds strangers and friends through signed records in the BitTorrent mainline DHT (BEP 44). Spec: rationale, "Joining".
//!
//! Each record is the text of a [`Peer`]. A node's own is signed with its identity, so friends find it by its address.
//! Nodes that strangers can dial also take turns in a few slots whose key everybody knows. Whatever is found is only a
//! hint, since a dialled node must prove its identity.

use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4, ToSocketAddrs};
use std::time::Duration;

use futures_util::future::join_all;
use mainline::async_dht::AsyncDht;
use mainline::{
    DEFAULT_BOOTSTRAP_NODES, Dht, MutableItem, RequestFilter, RequestSpecific, ServerSettings,
    SigningKey,
};
use tokio::sync::mpsc::WeakSender;
use tokio::time::{Instant, sleep};
use tom_core::identity::{Keys, PublicKey};
use tom_host::{AddressKind, Identity, clock, may_be_dialled};

use super::{Bootstrap, Sources};
use crate::Peer;
use crate::pump::{Command, Pump};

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
/// The time between two lookups. libtorrent bans an address that sends it 50 packets in 10 s.
const SPACING: Duration = Duration::from_millis(400);
/// The most places that are taken from a record.
const MAX_PLACES: usize = 8;

impl Bootstrap {
    pub(crate) fn with_dht(
        mut self,
        sources: &Sources,
        identity: &Identity,
        pump: WeakSender<Command>,
    ) -> Self {
        if sources.public {
            let (routers, identity) = (sources.dht_routers.clone(), identity.clone());
            self.dht.spawn(async move {
                let _node_ended = Directory::enter(routers, identity, pump).await.run().await;
            });
        }
        self
    }
}

struct Directory {
    dht: AsyncDht,
    /// The DHT is one of a private network, so private addresses are of use.
    private: bool,
    identity: Identity,
    pump: WeakSender<Command>,
    /// Where the next search among the missing friends begins.
    turn: usize,
}

/// Once its port has been reachable for a while, the library would store and serve BitTorrent's records for anybody.
#[derive(Clone, Debug)]
struct ServesNobody;

impl RequestFilter for ServesNobody {
    fn allow_request(&self, _request: &RequestSpecific, _from: SocketAddrV4) -> bool {
        false
    }
}

/// What a search asks the DHT for.
enum Lookup {
    Friend(PublicKey),
    /// By its salt.
    Slot(String),
}

/// Blocks while names are resolved.
fn open(routers: &[String]) -> std::io::Result<(AsyncDht, bool)> {
    let found = routers
        .iter()
        .filter_map(|router| router.to_socket_addrs().ok());
    let addrs: Vec<SocketAddr> = found.flatten().filter(SocketAddr::is_ipv4).collect();
    let mut builder = Dht::builder();
    builder.port(0).bootstrap(&addrs);
    builder.server_settings(ServerSettings {
        filter: Box::new(ServesNobody),
        ..ServerSettings::default()
    });
    if addrs.iter().all(|addr| addr.ip().is_loopback()) {
        builder.bind_address(Ipv4Addr::LOCALHOST);
    }
    let private = !addrs
        .iter()
        .any(|addr| AddressKind::of(addr.ip()).is_public());
    Ok((builder.build()?.as_async(), private))
}

fn slot_salt(period: u64, slot: u8) -> String {
    format!("tom {period} {slot}")
}

impl Directory {
    /// Waits for as long as there is no network.
    async fn enter(
        mut routers: Vec<String>,
        identity: Identity,
        pump: WeakSender<Command>,
    ) -> Self {
        if routers.is_empty() {
            routers = DEFAULT_BOOTSTRAP_NODES.map(Into::into).into();
        }
        let mut pause = PAUSES[0];
        loop {
            let names = routers.clone();
            if let Ok(Ok((dht, private))) = tokio::task::spawn_blocking(move || open(&names)).await
                && dht.bootstrapped().await
            {
                return Self {
                    dht,
                    private,
                    identity,
                    pump,
                    turn: 0,
                };
            }
            if pause == PAUSES[0] {
                tracing::warn!(
                    "the DHT does not answer at {}; the node goes on trying",
                    routers.join(", ")
                );
            }
            sleep(pause).await;
            pause = PAUSES[1].min(2 * pause);
        }
    }

    /// `None`: the node has ended.
    async fn in_pump<T: Send + 'static>(
        &self,
        function: impl FnOnce(&mut Pump) -> T + Send + 'static,
    ) -> Option<T> {
        Command::run(&self.pump.upgrade()?, function).await.ok()
    }

    async fn run(mut self) -> Option<()> {
        let (begin, mut published) = (Instant::now(), None);
        let (mut publish_at, mut search_at, mut pause) = (begin, begin, PAUSES[0]);
        loop {
            let state =
                |pump: &mut Pump| (pump.engine.own_peer(), pump.engine.links().count() == 0);
            let (own, alone) = self.in_pump(state).await?;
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
            Some(Ok(addr)) if self.private => may_be_dialled(addr, true),
            Some(Ok(addr)) => AddressKind::of(addr.ip()).is_public(),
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
        let (key, number) = (*own.address.as_bytes(), clock::unix_ms().cast_signed());
        let places = &own.place;
        let signed = format!(
            "4:salt{}:{SALT}3:seqi{number}e1:v{}:{places}",
            SALT.len(),
            places.len()
        );
        let (signature, salt) = (self.identity.sign(signed.as_bytes()), Some(SALT.as_bytes()));
        let record =
            MutableItem::new_signed_unchecked(key, signature.0, places.as_bytes(), number, salt);
        let mut records = vec![record];
        // A node with relays cannot be dialled itself.
        if let Some(own) = self
            .usable(own, false)
            .filter(|own| own.relays().next().is_none())
        {
            let salt = slot_salt(clock::unix().as_secs() / SLOT_PERIOD, key[0] % SLOTS);
            let (key, text) = (SigningKey::from_bytes(SLOT_KEY), own.to_string());
            records.push(MutableItem::new(
                key,
                text.as_bytes(),
                number,
                Some(salt.as_bytes()),
            ));
        }
        let results = join_all(
            records
                .into_iter()
                .map(|record| self.dht.put_mutable(record, None)),
        );
        results.await.first().is_some_and(Result::is_ok)
    }

    async fn read(&self, key: [u8; 32], salt: String) -> Option<String> {
        let record = self
            .dht
            .get_mutable_most_recent(&key, Some(salt.as_bytes()));
        String::from_utf8(record.await?.value().into()).ok()
    }

    async fn search(&mut self, strangers: bool) -> Option<()> {
        let missing = |pump: &mut Pump| pump.engine.missing_friends().collect::<Vec<_>>();
        let mut missing = self.in_pump(missing).await?;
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
        let this = &*self;
        let lookups = friends.chain(salts.map(Lookup::Slot));
        let turns = lookups.zip(0..).map(|(lookup, turn)| async move {
            sleep(SPACING * turn).await;
            let peer = this.look_up(lookup).await?;
            this.in_pump(move |pump| pump.engine.found_in_directory(clock::now(), &peer))
                .await
        });
        join_all(turns).await;
        Some(())
    }

    async fn look_up(&self, lookup: Lookup) -> Option<Peer> {
        match lookup {
            Lookup::Friend(address) => {
                let places = self.read(*address.as_bytes(), SALT.into()).await?;
                // The record may name relays alone, and a peer begins with a place of its own.
                let peer = Peer::parse(&format!("{address}@0.0.0.0:1,{places}")).ok()?;
                self.usable(&peer, true)
            }
            Lookup::Slot(salt) => {
                let key = SigningKey::from_bytes(SLOT_KEY).verifying_key().to_bytes();
                let peer = Peer::parse(&self.read(key, salt).await?).ok()?;
                self.usable(&peer.direct(), false)
            }
        }
    }
}
