//! The type that holds a node's links and all that finds new ones.

use alloc::boxed::Box;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::panic::{RefUnwindSafe, UnwindSafe};

use tom_core::api::LinkId;
use tom_core::entropy::{Drbg, Seed};
use tom_core::identity::{Handle, Keys};
use tom_core::time::Instant;

use super::Links;
use super::carried::Places;
use super::dial::Dialer;
use super::packets::NoiseLinks;
use super::rest::Rest;
use super::tcp::Schedule;
use crate::Config;
use crate::address::{AddressKind, may_be_dialled};
use crate::base::Base;
use crate::carrier::Carriers;
use crate::invite::OwnPlaces;
use crate::join::{Seeker, Spares};

/// Changes the datagrams between the core and its links, for a node that misbehaves in a demonstration or a simulation.
#[doc(hidden)]
pub trait Tamperer: Send + Sync + UnwindSafe + RefUnwindSafe {
    /// Edits a datagram for the node `me`, and returns an answer to its sender, which may be empty.
    fn incoming(&self, me: Handle, link: LinkId, bytes: &mut Vec<u8>) -> Vec<u8>;
    /// Edits a datagram from the node. An empty one is not sent.
    fn outgoing(&self, link: LinkId, bytes: &mut Vec<u8>);
}

/// Its methods never drain the core, so they may run while one of the core's outputs is carried out.
pub(crate) struct Network<K> {
    pub(crate) links: Links,
    pub(crate) noise: Option<NoiseLinks<K>>,
    pub(crate) carriers: Carriers,
    /// Holds any input from the bus.
    pub(crate) bus_buffer: Vec<u8>,
    pub(super) places: Places,
    pub(super) dialer: Dialer,
    pub(crate) tcp: Schedule,
    pub(super) rest: Rest,
    pub(crate) seeker: Seeker,
    pub(crate) spares: Spares,
    pub(crate) own_places: OwnPlaces,
    /// What contacts are told, once the driver has said it.
    pub(crate) candidates: Option<Vec<SocketAddr>>,
    loopback_when_local: bool,
    pub(crate) is_proxied: bool,
    /// The peers that it remembers are a record like any other.
    pub(crate) stores_peers: bool,
    /// Datagrams are dropped, and so are sent again.
    pub(crate) is_paused: bool,
    pub(crate) tamperer: Option<Box<dyn Tamperer>>,
}

impl<K: Keys> Network<K> {
    pub(crate) fn new(base: &Base<K>, keys: K, config: &Config, seed: &Seed) -> Self {
        let now = base.now;
        let is_open = base.node.settings().open.is_some();
        let noise = config
            .noise
            .map(|links| NoiseLinks::new(keys, links, config.fragments, is_open, seed, now));
        let is_proxied = config.transport.is_some_and(|transport| transport.proxied);
        // Like a tab, such a node is reached only through its relays.
        let hosts = if is_proxied {
            [crate::web::NO_HOST.into()].into()
        } else {
            config.join.hosts.clone()
        };
        Self {
            links: Links::default(),
            noise,
            carriers: Carriers::new(is_proxied, Drbg::new(seed, "carriers")),
            bus_buffer: Vec::new(),
            places: Places::default(),
            dialer: Dialer::new(config),
            tcp: Schedule::new(config.transport.unwrap_or_default().tcp),
            rest: Rest::new(
                config
                    .transport
                    .and_then(|transport| transport.rest_interval),
            ),
            own_places: OwnPlaces::new(hosts, config.join.invites_tabs),
            spares: Spares::new(Drbg::new(seed, "spares"), now),
            seeker: Seeker::new(
                base.address(),
                is_open,
                config.join.clone(),
                Drbg::new(seed, "join"),
                now,
            ),
            candidates: None,
            loopback_when_local: config.loopback_when_local && is_open,
            is_proxied,
            stores_peers: config.stores_peers && base.node.settings().durable,
            is_paused: false,
            tamperer: None,
        }
    }

    pub(crate) fn candidates(&self) -> &[SocketAddr] {
        self.candidates.as_deref().unwrap_or_default()
    }

    /// Whether it has an invite, a seed, a kept peer or a peer of an earlier run.
    pub(crate) fn knows_whom_to_dial(&self) -> bool {
        self.dialer.keeps_any()
            || self.seeker.seeds().next().is_some()
            || self.seeker.remembered().next().is_some()
    }

    /// A link without an IP address does not show that strangers can dial this node's addresses. Spec GST-11.
    pub(crate) fn discount_dial(&self, base: &mut Base<K>, peer: &tom_core::identity::PublicKey) {
        if !cfg!(target_family = "wasm") && !self.candidates().is_empty() {
            super::announce_dial(base, peer);
        }
    }

    /// Whether an address that another node has named is safe to dial.
    pub(crate) fn may_dial(&self, addr: SocketAddr) -> bool {
        if self.is_proxied {
            // Any other address would be in the proxy's own network. Spec NLK-52.
            return may_be_dialled(addr, false) && AddressKind::of(addr.ip()).is_public();
        }
        let advertises_loopback = self.candidates().iter().any(|own| own.ip().is_loopback());
        // A node that tells nobody its addresses still has to find others on this machine.
        let is_local = self.loopback_when_local && self.links.all_on_loopback();
        may_be_dialled(addr, advertises_loopback || is_local)
    }

    /// Runs the timers of the links that it has, or has just lost.
    pub(crate) fn keep_links(&mut self, base: &mut Base<K>) {
        self.redial_cut_off(base);
        self.close_spare_links(base);
        self.pace_links(base);
        if !self.carriers.is_unused() {
            self.tell_places(base);
        }
    }

    #[inline]
    pub(crate) fn carriers_deadline(&self, now: Instant) -> Option<Instant> {
        if self.carriers.is_unused() {
            return None;
        }
        self.carriers.deadline(now)
    }

    /// Runs the timers of dials. The fallback to TCP comes last, since the other two may have asked for it.
    pub(crate) fn keep_dialling(&mut self, base: &mut Base<K>) {
        self.continue_dials(base);
        self.seek_links(base);
        self.continue_tcp_fallback(base);
    }

    /// When those two are next due. The Noise links have [their own](Self::noise_deadline).
    pub(crate) fn deadline(&self) -> Option<Instant> {
        let deadlines = [
            self.links.deadline(),
            self.rest.deadline(),
            self.places.look_at,
            self.dialer.deadline(),
            self.tcp.deadline(),
            self.seeker.deadline(),
        ];
        deadlines.into_iter().flatten().min()
    }
}
