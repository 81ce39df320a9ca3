//! A node in a web page, and what other nodes do for it. Spec: web.
//!
//! It is public only for the drivers in this repository, and may change.

mod absence;
mod carriers;
mod channels;
mod dials;
mod failures;
mod named;
mod stun;
#[cfg(test)]
mod tests;

use alloc::collections::VecDeque;
use alloc::string::String;
use alloc::vec::Vec;
use core::net::{Ipv4Addr, SocketAddr};

use tom_core::api::LinkId;
use tom_core::entropy::{Drbg, Seed};
use tom_core::error::ConfigError;
use tom_core::identity::Keys;
use tom_core::link::{Gate, GateConfig};
use tom_core::time::{Instant, Span};

use crate::context::Context;
use crate::guard::Guard;
use crate::sorted::SortedMap;
use crate::{Engine, Output, Setup, TransportConfig};
pub use absence::PageEvent;
use carriers::Carrier;
pub use stun::StunServer;

/// The host in a tab's invite.
pub(crate) const NO_HOST: &str = "tab.invalid:1";
/// Stands for an address that the browser does not reveal.
const UNKNOWN: SocketAddr = SocketAddr::new(core::net::IpAddr::V4(Ipv4Addr::UNSPECIFIED), 0);
/// How often dials and channels are looked at.
const INTERVAL: Span = Span::from_secs(1);

/// What the browser is to do with a carrier.
#[derive(Debug)]
pub enum Order {
    /// Open a WebTransport stream, and accept the certificates with these hashes.
    WebTransport(String, [[u8; 32]; 3]),
    /// Open a WebSocket.
    WebSocket(String),
    /// Make a data channel with these STUN servers, and report its SDP. With the other end's, that is an answer.
    Channel(Vec<String>, Option<String>),
    /// Take the answer to an offer.
    Accept(String),
    /// Send a packet.
    Send(Vec<u8>),
    /// Close it, and report no more.
    Close,
}

/// What the browser reports of a carrier.
#[derive(Debug)]
pub enum Report<'a> {
    /// The SDP of this end, with its candidates.
    Described(&'a str),
    /// It can carry packets.
    Opened,
    /// A packet has come.
    Received(&'a mut [u8]),
    /// It should get no more packets for now.
    Full,
    /// It has room again.
    Writable,
    /// It has failed or ended.
    Closed,
}

/// One thing for the page to do.
#[derive(Debug)]
pub enum Polled {
    /// With a carrier.
    Order(LinkId, Order),
    /// As any driver does.
    Output(Output),
}

/// An engine whose links are the connections of a browser.
#[derive(Debug)]
pub struct Tab<K: Keys> {
    /// For all but [`poll`](Self::poll), [`tick`](Self::tick) and [`deadline`](Self::deadline).
    pub engine: Engine<K>,
    keys: K,
    gate: Gate,
    rng: Drbg,
    carriers: SortedMap<LinkId, Carrier<K>>,
    last_carrier: u32,
    dials: dials::Dials,
    channels: channels::Channels,
    named: named::Named,
    absence: absence::Absence,
    orders: VecDeque<(LinkId, Order)>,
    look_at: Instant,
}

impl<K: Keys> Tab<K> {
    const fn now(&self) -> Instant {
        self.engine.messenger.base.now
    }

    fn context(&mut self) -> &mut dyn Context {
        &mut self.engine.messenger
    }

    fn guard(&self) -> Guard<'_> {
        let rooms = &self.engine.rooms;
        Guard::new(&self.engine.messenger, &rooms.ports, &rooms.services)
    }
}

impl<K: Keys + Clone> Tab<K> {
    /// Like [`Setup::build`]. Without `direct` it has no data channels, so no other tab learns its address.
    pub fn new(
        mut setup: Setup,
        keys: K,
        direct: bool,
        seed: &Seed,
        now: Instant,
    ) -> Result<Self, ConfigError> {
        let config = &mut setup.config;
        config.noise = None;
        config.resolver = true;
        config.transport = Some(TransportConfig::default());
        config.join.hosts = [NO_HOST.into()].into();
        let mut engine = setup.build(keys.clone(), seed, now)?;
        engine.rooms.signals = direct.then(VecDeque::new);
        Ok(Self {
            gate: Gate::new(&keys.public().to_x(), GateConfig::COMPUTER, seed, now),
            engine,
            keys,
            rng: Drbg::new(seed, "tab"),
            carriers: SortedMap::new(),
            last_carrier: 0,
            dials: dials::Dials::default(),
            channels: channels::Channels::default(),
            named: named::Named::default(),
            absence: absence::Absence::default(),
            orders: VecDeque::new(),
            look_at: now,
        })
    }

    /// The next thing to do. Call it until it returns `None`.
    pub fn poll(&mut self) -> Option<Polled> {
        loop {
            if let Some((id, order)) = self.orders.pop_front() {
                return Some(Polled::Order(id, order));
            }
            match self.engine.poll() {
                Some(Output::Transmit(transmit)) => self.transmit(transmit),
                Some(Output::Close(id)) => self.close(id),
                Some(Output::Dial { peer, addrs, .. }) => self.dial(peer, &addrs),
                Some(Output::Keep { peer, .. }) => self.keep(&peer),
                Some(Output::Resolve(peer)) => {
                    let addrs = [peer.literal_addresses(), [UNKNOWN].into()].concat();
                    self.engine.resolved(self.now(), &peer, &addrs);
                }
                Some(output) => return Some(Polled::Output(output)),
                None => {
                    let (from, signal) = self.engine.rooms.signals.as_mut()?.pop_front()?;
                    self.on_signal(from, signal);
                }
            }
        }
    }

    /// Runs due timers.
    pub fn tick(&mut self, now: Instant) {
        self.advance(now);
        self.engine.tick(now);
        self.tick_carriers();
        if self.look_at <= self.now() {
            self.look_at = self.now().plus(INTERVAL);
            self.continue_dials();
            self.named.begin_second();
            self.look_up_named();
            self.ask_for_channels();
        }
    }

    /// When the next [`tick`](Self::tick) is due.
    #[must_use]
    pub fn deadline(&self) -> Instant {
        let links = self.carriers.values().filter_map(Carrier::deadline);
        let deadlines = links.chain(self.engine.deadline());
        deadlines.fold(self.look_at, Instant::min)
    }
}
