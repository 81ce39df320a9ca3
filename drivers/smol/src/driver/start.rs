//! Starts a node.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};

use async_io::{Async, Timer};
use tom_core::api::SocketId;
use tom_core::config::{CARRIED_BY_ALL, TraversalSettings};
use tom_core::time::Instant;
use tom_engine::{Engine, Setup};
use tom_host::{Identity, clock, source_address};
use tom_udp::{Extras, can_bind};

use super::nat64::Nat64;
use super::{CLOCK_INTERVAL, COMMANDS_PER_ROUND, Driver};
use crate::client::Client;
use crate::endpoint;
use crate::error::Error;
use crate::options::Options;
use crate::socket::{Intake, Socket};

/// A frame's header and a full trace, in bytes.
const FRAMING: usize = 55;
/// The events, and the broadcasts, that wait for a reader.
const UNREAD: usize = 256;

impl Driver {
    /// Opens the socket of a node. Nothing happens until the driver runs.
    ///
    /// # Errors
    /// The socket cannot be bound, or a setting is invalid.
    pub fn bind(identity: Identity, options: Options) -> Result<(Client, Self), Error> {
        let now = clock::now();
        let refused = |error| Error::Bind(options.listen, error);
        let socket = Socket::bind(options.listen).map_err(refused)?;
        let engine = engine(identity, &options, &socket, now)?;
        let (commands, commands_in) = async_channel::bounded(COMMANDS_PER_ROUND);
        let (events, events_out) = async_channel::bounded(UNREAD);
        let (broadcasts, broadcasts_out) = async_channel::bounded(UNREAD);
        // Both hold no more than the engine's inbox, which refuses messages while it is full.
        let (taken, taken_in) = async_channel::unbounded();
        let (messages, messages_out) = async_channel::unbounded();
        let client = Client {
            address: engine.address(),
            local: socket.local(),
            commands,
            taken,
            messages: messages_out,
            events: events_out,
            broadcasts: broadcasts_out,
        };
        let mut driver = Self {
            engine,
            extras: Extras::new(socket.local()),
            sweep_due: None,
            nat64: Nat64::default(),
            socket: Async::new(socket).map_err(refused)?,
            intake: Intake::new(),
            stuck: false,
            commands: Box::pin(commands_in),
            taken: Box::pin(taken_in),
            messages,
            events,
            broadcasts,
            calls: BTreeMap::new(),
            senders: BTreeMap::new(),
            watched: BTreeMap::new(),
            now,
            clock_due: now,
            timer: Timer::never(),
            alarm: None,
        };
        driver.tell_time();
        driver.refresh_nat64();
        let advertised = options.advertise.unwrap_or_else(|| found(client.local));
        driver.engine.advertise(now, &advertised);
        for (peer, addresses) in options.peers {
            driver
                .engine
                .keep(now, peer, &addresses)
                .map_err(Error::Peer)?;
        }
        Ok((client, driver))
    }

    /// Spec DRV-26.
    pub(super) fn tell_time(&mut self) {
        self.clock_due = self.now.plus(CLOCK_INTERVAL);
        self.engine.clock(self.now, clock::unix_ms());
    }

    pub(super) fn refresh_nat64(&mut self) {
        let local = self.socket.get_ref().local();
        if local.ip() == Ipv6Addr::UNSPECIFIED {
            self.nat64.refresh(&found(local));
        }
    }
}

fn engine(
    identity: Identity,
    options: &Options,
    socket: &Socket,
    now: Instant,
) -> Result<Engine<Identity>, Error> {
    let links = endpoint::Config {
        segments: socket.segments(),
        // Whoever has no place in the core takes none here.
        peers: options.links.peers.min(options.limits.links as usize),
        ..options.links
    };
    // Without fragments nothing longer than a packet leaves here, so nobody is asked to send such.
    let longest = if options.long_messages {
        usize::MAX
    } else {
        links.max_frame().saturating_sub(FRAMING)
    };
    let longest = u32::try_from(longest)
        .unwrap_or(u32::MAX)
        .max(CARRIED_BY_ALL);
    // This driver has no store.
    let mut setup = Setup::volatile();
    // The core's settings and tables are options of this driver.
    setup.settings = options
        .engine
        .max_envelope(options.engine.max_envelope.min(longest))
        .traversal(traversal(options, socket.local()))
        .hybrid(options.engine.hybrid.or(setup.settings.hybrid))
        .guests(true)
        .durable(false);
    setup.settings.unlisted |= options.advertise.as_ref().is_some_and(Vec::is_empty);
    setup.capacities = options.limits.scratch(options.limits.scratch.min(longest));
    setup.config.noise = Some(links);
    setup.config.fragments = options.long_messages;
    // Its programs name the peers to keep, and expect no other dials.
    setup.config.join.contacts = None;
    setup.config.loopback_when_local = false;
    let engine = setup.build(identity, &tom_host::seed()?, now);
    engine.map_err(Error::Config)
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
