//! Starts a node.

use std::collections::{BTreeMap, VecDeque};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};

use async_io::{Async, Timer};
use tom_core::Node;
use tom_core::api::{Command, Input, SocketId};
use tom_core::config::{CARRIED_BY_ALL, TraversalSettings};
use tom_core::entropy::Seed;
use tom_core::storage::Heap;
use tom_core::time::{Span, UnixTime};
use tom_host::{Identity, candidate_list, clock, random, source_address};
use tom_udp::{Extras, can_bind};

use super::nat64::Nat64;
use super::{Driver, LOOK_AGAIN, ORDERS};
use crate::client::Client;
use crate::endpoint::{self, Endpoint};
use crate::error::Error;
use crate::options::Options;
use crate::socket::{Intake, Socket};

/// A frame's header and a full trace, in bytes.
const FRAMING: usize = 55;

impl Driver {
    /// Opens the socket of a node. Nothing happens before the driver runs.
    ///
    /// # Errors
    /// The socket cannot be bound, or a setting cannot work.
    pub fn bind(identity: Identity, options: Options) -> Result<(Client, Self), Error> {
        let now = clock::now();
        let refused = |error| Error::Bind(options.listen, error);
        let socket = Socket::bind(options.listen).map_err(refused)?;
        let config = endpoint::Config {
            segments: socket.segments(),
            // Whoever has no place in the engine takes none here.
            peers: options.links.peers.min(options.limits.links as usize),
            ..options.links
        };
        // Nothing longer than a packet leaves here, so nobody is asked to send such.
        let longest = config.max_frame().saturating_sub(FRAMING);
        let longest = u32::try_from(longest)
            .unwrap_or(u32::MAX)
            .max(CARRIED_BY_ALL);
        let engine = options
            .engine
            .max_envelope(options.engine.max_envelope.min(longest))
            .traversal(traversal(&options, socket.local()))
            .durable(false);
        let limits = options.limits.scratch(options.limits.scratch.min(longest));
        let heap = Heap::with_capacities(limits);
        let seed = || random().map(Seed::new);
        let engine = Node::with_settings(heap, identity.clone(), engine, seed()?, now)
            .map_err(Error::Config)?;
        let (orders, orders_in) = async_channel::bounded(ORDERS);
        // Both hold no more than the engine's inbox, which refuses messages while it is full.
        let (taken, taken_in) = async_channel::unbounded();
        let (messages, messages_out) = async_channel::unbounded();
        let client = Client {
            address: identity.address(),
            local: socket.local(),
            orders,
            taken,
            messages: messages_out,
        };
        let mut driver = Self {
            buf: vec![0; engine.max_output()],
            engine,
            links: Endpoint::new(identity, config, &seed()?, now),
            peers: BTreeMap::new(),
            told: options.advertise.unwrap_or_else(|| found(socket.local())),
            extras: Extras::new(socket.local()),
            sweep_due: None,
            nat64: Nat64::default(),
            socket: Async::new(socket).map_err(refused)?,
            intake: Intake::new(),
            stuck: false,
            orders: Box::pin(orders_in),
            taken: Box::pin(taken_in),
            messages,
            held: VecDeque::new(),
            watched: BTreeMap::new(),
            now,
            clock_due: now,
            timer: Timer::never(),
            alarm: None,
        };
        driver.tell_time();
        driver.refresh_nat64();
        driver.tell_addresses();
        for (peer, addresses) in options.peers {
            driver
                .links
                .keep(now, &peer, &addresses)
                .map_err(Error::Peer)?;
        }
        Ok((client, driver))
    }

    /// Spec DRV-26.
    pub(super) fn tell_time(&mut self) {
        let unix_ms = clock::unix_ms();
        self.clock_due = self.now.plus(LOOK_AGAIN);
        self.links.clock(self.now, unix_ms);
        let clock = Input::Clock {
            unix: UnixTime::from_secs(unix_ms / 1_000),
            error: Span::from_secs(1),
        };
        self.engine.handle_input(self.now, clock);
    }

    pub(super) fn refresh_nat64(&mut self) {
        let local = self.socket.get_ref().local();
        if local.ip() == Ipv6Addr::UNSPECIFIED {
            self.nat64.refresh(&found(local));
        }
    }

    fn tell_addresses(&mut self) {
        let list = candidate_list(&self.told);
        self.engine
            .handle_input(self.now, Input::Command(Command::Candidates(&list)));
    }
}

/// An offer reveals the outside address, so a node that is to hide it punches only if its settings ask for that.
fn traversal(options: &Options, local: SocketAddr) -> Option<TraversalSettings> {
    let by_default = options.advertise.is_none() && options.engine.tell_seen;
    let default = || TraversalSettings::default().low_ports(can_bind(local, SocketId::LOW_PORTS));
    options
        .engine
        .traversal
        .or_else(|| by_default.then(default))
}

/// The addresses at which a socket may be reached. For a wildcard socket, these are the source addresses from
/// the routing table. Nothing is sent.
fn found(local: SocketAddr) -> Vec<SocketAddr> {
    if !local.ip().is_unspecified() {
        return vec![local];
    }
    let v4 = (Ipv4Addr::new(192, 0, 2, 1), 9).into();
    let v6 = (Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, 1), 9).into();
    let ips = [v6, v4].into_iter().filter_map(source_address);
    ips.filter(|ip| local.is_ipv6() || ip.is_ipv4())
        .map(|ip| SocketAddr::new(ip, local.port()))
        .collect()
}
