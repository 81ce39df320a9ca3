//! What a driver tells the engine of sockets, links and radios.

use core::net::{IpAddr, SocketAddr};

use tom_core::api::ports::Admission;
use tom_core::api::{self as core_api, Check, Input, LinkId, SocketId, Verdict};
use tom_core::error::Refusal;
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};
use tom_core::wire::punch::is_check;
use tom_core::wire::{MessageId, Reference};

use super::Engine;
use crate::api::Event;
use crate::guard::Guard;
use crate::links::{is_noise, report_lost};
use crate::messenger::Messenger;
use crate::noise::fragments::Received;
use crate::noise::{Batch, DialError, Path};
use crate::rooms::Doorman;
use crate::{Link, LinkEvent, Output, Peer, Transmit};

impl<K: Keys> Engine<K> {
    /// The live links, except those over a radio.
    pub fn links(&self) -> impl Iterator<Item = (LinkId, &Link)> + Clone {
        self.messenger.network.links()
    }

    /// The link with this id, if it is among the live [`links`](Self::links).
    #[must_use]
    pub fn link(&self, id: LinkId) -> Option<&Link> {
        self.messenger.network.link(id)
    }

    /// A counter that increases whenever a link comes up, goes down or changes its address.
    #[must_use]
    pub const fn link_changes(&self) -> u64 {
        self.messenger.network.links.changes
    }

    /// Sets this machine's addresses at startup. Leave out loopback and link-local addresses.
    pub fn set_interfaces(&mut self, addrs: &[IpAddr]) {
        self.messenger.network.links.interfaces = addrs.to_vec();
    }

    /// Reports that this machine's addresses have changed or are gone, or that it has resumed from sleep.
    pub fn network_changed(&mut self, now: Instant, addrs: &[IpAddr]) {
        self.start(now);
        self.messenger
            .network
            .network_changed(&mut self.messenger.base, addrs);
    }

    /// Reports what has happened to a link that the driver runs. The driver numbers its links, below 2^31, and uses no
    /// number twice.
    pub fn link_event(&mut self, now: Instant, event: LinkEvent) {
        self.start(now);
        if let LinkEvent::Up(id, link) | LinkEvent::Early(id, link) = &event
            && is_noise(*id)
        {
            let outputs = &mut self.messenger.base.outputs;
            outputs.push(Output::Close(*id));
            outputs.emit(Event::Unreachable {
                peer: link.peer.into(),
                reason: "the driver's number for the link is too high; it must be below 2^31"
                    .into(),
            });
            return;
        }
        self.messenger.link_event(event);
    }

    /// Takes a datagram from a link that the driver runs, and decrypts it in place. An empty one is ignored.
    pub fn datagram(&mut self, now: Instant, link: LinkId, bytes: &mut [u8]) {
        self.start(now);
        match self
            .messenger
            .network
            .tamper_with(&mut self.messenger.base, link, bytes)
        {
            Some(mut edited) => self.take_datagram(link, &mut edited),
            None => self.take_datagram(link, bytes),
        }
    }

    fn take_datagram(&mut self, link: LinkId, bytes: &mut [u8]) {
        let network = &self.messenger.network;
        if bytes.is_empty() || network.is_paused {
            return;
        }
        if network.link(link).is_some() {
            self.feed_guarded(Input::Datagram { link, bytes });
        } else if let Some(bytes) = &mut network.links.early_envelopes(link, bytes) {
            self.feed_guarded(Input::Datagram { link, bytes });
        }
    }

    /// Feeds an input that may bring messages. The core asks the guard about each before it proves it.
    fn feed_guarded(&mut self, input: Input<'_>) -> Verdict {
        let Self {
            messenger, rooms, ..
        } = self;
        let guard = Guard {
            own: messenger.base.address(),
            time: messenger.base.time(),
            contacts: &messenger.contacts,
            ports: &rooms.ports,
            services: &rooms.services,
        };
        let doorman = Doorman {
            guard,
            shares: messenger.shares,
            spool: &messenger.spool,
            stranger_limit: messenger.stranger_limit,
            now: messenger.base.now,
            pacing: (&mut messenger.pacing).into(),
            arrivals: (&mut messenger.arrivals).into(),
            is_kept: &|peer| messenger.network.is_kept(peer),
            rooms,
        };
        let admission = messenger.has_ports.then_some::<&dyn Admission>(&doorman);
        messenger.base.feed_with(input, admission)
    }

    /// Hands back a datagram for which its link has no room. It is output again after [`LinkEvent::Writable`].
    pub fn blocked(&mut self, transmit: Transmit) {
        self.messenger
            .network
            .blocked(&mut self.messenger.base, transmit);
    }

    /// Reports that a datagram cannot be sent, so that its contents take another route.
    pub fn lost(&mut self, transmit: &Transmit) {
        report_lost(&mut self.messenger.base, transmit.ticket);
    }

    /// Takes a UDP packet that has reached this socket, and decrypts it in place. Its contents never cause an error.
    ///
    /// # Errors
    /// [`Refusal::Backpressure`]: poll, and call again or let the packet be lost.
    pub fn packet(
        &mut self,
        now: Instant,
        socket: SocketId,
        path: Path,
        bytes: &mut [u8],
    ) -> Result<(), Refusal> {
        self.start(now);
        self.messenger.base.outputs.check_room()?;
        watched!(self.watch => packet(bytes));
        let remote = path.remote;
        if is_check(bytes) {
            if self.messenger.rendezvous.expects_check(bytes) {
                let path = crate::rendezvous::Path { socket, remote };
                let Messenger {
                    rendezvous,
                    base,
                    network,
                    ..
                } = &mut self.messenger;
                rendezvous.on_check(base, network, path, bytes);
                return Ok(());
            }
            let check = Check {
                socket,
                remote,
                bytes,
            };
            self.messenger.base.feed(Input::Check(check));
            return Ok(());
        }
        let now = self.messenger.base.now;
        let decrypted = self.messenger.network.decrypt_packet(now, path, bytes);
        // Its link may have come up with it.
        self.messenger.take_noise_events();
        let Some((link, bytes)) = decrypted else {
            return Ok(());
        };
        self.messenger.link_moved(link, remote);
        match self.messenger.network.reassemble(now, link, bytes) {
            Received::AsItCame => self.datagram(now, link, bytes),
            Received::Datagram(mut whole) => self.datagram(now, link, &mut whole),
            Received::Closed | Received::Nothing => {}
        }
        Ok(())
    }

    /// Call this before each batch of packets, to say whether more are waiting. Established links then come first.
    pub fn hurry(&mut self, more: bool) {
        if let Some(noise) = &mut self.messenger.network.noise {
            noise.endpoint.hurry(more);
        }
    }

    /// The next packets to send. Each of [`Batch::packets`] is a UDP packet of its own. Once the socket has taken them, call
    /// [`packets_sent`](Self::packets_sent).
    #[must_use]
    pub fn packets(&self) -> Option<&Batch> {
        let batch = self.messenger.network.noise.as_ref()?.endpoint.outgoing()?;
        watched!(self.watch => batch(batch));
        Some(batch)
    }

    /// Reports that the [`packets`](Self::packets) have been sent. That may unblock a link, so poll again before you
    /// sleep.
    pub fn packets_sent(&mut self) {
        if let Some(noise) = &mut self.messenger.network.noise {
            noise.endpoint.sent();
        }
    }

    /// Tells the peers on Noise links and carriers that this node stops, so that they need not find out by its silence.
    /// Call it after the last poll, send the [`packets`](Self::packets) and the carriers' output, and drop the engine.
    pub fn announce_stop(&mut self, now: Instant) {
        self.advance(now);
        if !self.messenger.network.carriers.is_unused() {
            self.messenger.network.carriers.announce_stop();
        }
        if let Some(noise) = &mut self.messenger.network.noise {
            noise.announce_stop(self.messenger.base.now);
        }
    }

    /// Sets the maximum number of packets in a batch. Some paths support fewer than the system first reported.
    pub fn set_segments(&mut self, segments: usize) {
        if let Some(noise) = &mut self.messenger.network.noise {
            noise.endpoint.takes(segments);
        }
    }

    /// The number of peers that have a Noise link or are in a Noise handshake.
    #[must_use]
    pub fn noise_peers(&self) -> usize {
        let noise = self.messenger.network.noise.as_ref();
        noise.map_or(0, |noise| noise.endpoint.peers())
    }

    /// Takes an input from a radio [mesh](tom_core::radio). Poll after each call: the mesh's links get
    /// [`Output::Transmit`](crate::Output::Transmit) and [`Output::Close`](crate::Output::Close) like any other.
    #[doc(hidden)]
    pub fn radio_input(&mut self, now: Instant, input: Input<'_>) {
        self.start(now);
        if let Input::Link(core_api::LinkEvent::Up { link, peer, .. }) = input {
            return self.messenger.network.mesh_link_up(
                &mut self.messenger.base,
                link,
                peer,
                input,
            );
        }
        if let Input::Link(core_api::LinkEvent::Down { link }) = input {
            self.messenger.network.mesh_link_down(link);
        }
        self.feed_guarded(input);
    }

    /// How long a message has to wait for the radio. `unsent` returns the wait for a number of bytes that the mesh does
    /// not have yet, and `queued` the wait for an envelope that the mesh has queued.
    pub fn mesh_wait(
        &mut self,
        id: MessageId,
        unsent: impl FnOnce(usize) -> Span,
        queued: impl FnOnce(Reference) -> Option<Span>,
    ) -> Option<Span> {
        let node = &mut self.messenger.base.node;
        let path = node.message_path(id)?;
        let message = node.unsettled_message(id)?;
        // A long message waits in the core for its session.
        if path.sends == 0 && self.messenger.network.goes_by_air(&message.to) {
            Some(unsent(message.len as usize))
        } else {
            queued(path.reference)
        }
    }

    /// Stays linked with a peer from now on. The addresses are the caller's choice, and are not filtered. They
    /// replace earlier ones.
    ///
    /// # Errors
    /// No more peers can be kept, or a node without a transport is given its own key or no address.
    pub fn keep(
        &mut self,
        now: Instant,
        key: PublicKey,
        addrs: &[SocketAddr],
    ) -> Result<(), DialError> {
        self.advance(now);
        self.messenger.network.keep_at(
            &mut self.messenger.base,
            Peer::at(key, addrs),
            addrs.to_vec(),
        )?;
        self.start(now);
        Ok(())
    }

    /// Whether the node was told to stay linked with this peer.
    #[must_use]
    pub fn is_kept(&self, peer: &PublicKey) -> bool {
        self.messenger.network.is_kept(peer)
    }

    /// Answers an [`Output::Resolve`](crate::Output::Resolve). Pass no addresses if none of the names resolves.
    pub fn resolved(&mut self, now: Instant, peer: &Peer, addrs: &[SocketAddr]) {
        self.start(now);
        watched!(self.watch => resolved(peer));
        self.messenger
            .network
            .resolved(&mut self.messenger.base, peer, addrs);
    }
}
