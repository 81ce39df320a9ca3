//! Noise links, over UDP or a serial line. Spec: link-noise.

#[cfg(feature = "member")]
pub(crate) mod member;
pub(crate) mod uplink;

use core::net::SocketAddr;

use tom_core::api::{Input, LinkEvent, LinkId};
use tom_core::link::packet::{DATA_OVERHEAD, POLL_MAX};
use tom_core::link::{LinkOutput, LinkSid, NoiseLink};
use tom_core::storage::Storage;

use crate::link::Turn;

/// An envelope that every relay carries, with its frame.
const MTU: u32 = 1_280;
/// The longest packet of a Noise link that a device sends or needs to receive.
pub const MAX_PACKET: usize = MTU as usize + DATA_OVERHEAD;

/// A Noise link, and what the node knows of it.
struct Peer {
    noise: NoiseLink,
    id: LinkId,
    /// The session of which the node was told.
    session: Option<LinkSid>,
}

impl Peer {
    const fn new(noise: NoiseLink, id: LinkId) -> Self {
        Self {
            noise,
            id,
            session: None,
        }
    }

    /// Sends the link's own packets that are due, to each of these addresses.
    #[inline(never)]
    fn flush(
        &mut self,
        turn: &mut Turn<'_, impl Storage>,
        addresses: impl Iterator<Item = Option<SocketAddr>> + Clone,
    ) {
        if self.noise.deadline().is_some_and(|at| at <= turn.now) {
            self.noise.tick(turn.now, turn.node.keys());
        }
        while let Some(output) = self.noise.poll(&mut [0; POLL_MAX]) {
            if let LinkOutput::Send(packet) = output {
                addresses
                    .clone()
                    .for_each(|to| turn.app.transmit(packet, to));
            }
        }
    }

    /// Tells the node of one change, and returns whether there was one. Each session is a new link, since the peer
    /// may have restarted.
    fn report(&mut self, turn: &mut Turn<'_, impl Storage>, observed: &[u8]) -> bool {
        let current = self.noise.in_use().zip(self.noise.peer().copied());
        if current.map(|((session, _), _)| session) == self.session {
            return false;
        }
        let link = self.id;
        let Some(((session, dialed), peer)) = current.filter(|_| self.session.is_none()) else {
            let verdict = turn.try_feed(Input::Link(LinkEvent::Down { link }));
            return self.session.take_if(|_| verdict.is_some()).is_some();
        };
        let up = LinkEvent::Up {
            link,
            peer,
            mtu: MTU,
            max_frame: MTU,
            dialed,
            observed,
        };
        match turn.try_feed(Input::Link(up)) {
            Some(true) => self.session = Some(session),
            Some(false) => self.noise.hang_up(),
            None => return false,
        }
        true
    }

    /// The node takes no datagram before it knows the link.
    fn datagram<'p>(&self, bytes: &'p mut [u8]) -> Option<(LinkId, &'p mut [u8])> {
        self.session.map(|_| (self.id, bytes))
    }

    fn transmit(
        &mut self,
        turn: &mut Turn<'_, impl Storage>,
        buf: &mut [u8],
        len: usize,
        to: Option<SocketAddr>,
    ) {
        if let Ok(len) = self.noise.seal(turn.now, buf, len) {
            turn.app.transmit(buf.get(..len).unwrap_or_default(), to);
        }
    }
}
