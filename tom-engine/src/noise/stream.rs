//! The Noise link of one connection, without I/O.

use alloc::collections::VecDeque;
use alloc::{vec, vec::Vec};

use tom_core::entropy::Seed;
use tom_core::identity::{Keys, PublicKey};
use tom_core::link::packet::{DATA_HEAD, DATA_OVERHEAD, POLL_MAX};
use tom_core::link::{Accept, Admit, Heard, LinkOutput, NoiseLink, Reject};
use tom_core::time::{Instant, Span};

/// The initiator sends a keep-alive after this much silence. Spec NLK-26.
const KEEP_ALIVE_AFTER: Span = Span::from_secs(25);
/// The link ends after this much.
pub(crate) const IDLE_TIMEOUT: Span = Span::from_secs(40);
/// After a change of network the peer has this long to answer.
const LIVENESS_TIMEOUT: Span = Span::from_secs(3);
/// The link's own packets are dropped while this many wait, for the peer may never read.
const MAX_UNSENT: usize = 128;

/// Why a connection must end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum StreamError {
    /// The other end speaks another protocol, or wants another node.
    #[error("the other end speaks another protocol, or wants another node")]
    Foreign,
    /// Nothing was heard for too long.
    #[error("nothing was heard in time")]
    TimedOut,
    /// The session is lost, or another peer has taken the connection. Spec NLK-36.
    #[error("the session has ended")]
    Ended,
}

/// The Noise link of one connection. An error from any method ends the connection.
#[derive(Debug)]
pub struct NoiseStream<K> {
    keys: K,
    noise: NoiseLink,
    peer: Option<PublicKey>,
    unsent: VecDeque<Vec<u8>>,
    keep_alive: Option<Instant>,
    expiry: Instant,
    /// The link ends then, unless a packet has come.
    answer_due: Option<Instant>,
}

impl<K: Keys> NoiseStream<K> {
    /// Dials `peer`, or accepts any peer if it is `None`. `seed` must be fresh, and `unix_ms` is wall time.
    ///
    /// # Errors
    /// The handshake cannot start.
    pub fn new(
        keys: K,
        peer: Option<PublicKey>,
        seed: &Seed,
        now: Instant,
        unix_ms: u64,
    ) -> Result<Self, StreamError> {
        let accept = peer.map_or(Accept::Anybody, Accept::Only);
        let mut noise = NoiseLink::new(keys.public(), accept, seed, now);
        noise.clock(now, unix_ms);
        if let Some(peer) = &peer {
            noise.dial(now, peer);
        }
        let mut link = Self {
            keys,
            noise,
            peer: None,
            unsent: VecDeque::new(),
            keep_alive: None,
            expiry: now.plus(IDLE_TIMEOUT),
            answer_due: None,
        };
        link.tick(now)?;
        Ok(link)
    }

    /// The peer, once it is authenticated.
    #[must_use]
    pub const fn peer(&self) -> Option<PublicKey> {
        self.peer
    }

    /// Whether any packets are waiting to be written.
    #[must_use]
    pub fn has_packets(&self) -> bool {
        !self.unsent.is_empty()
    }

    /// The next packet to write.
    pub fn poll_packet(&mut self) -> Option<Vec<u8>> {
        self.unsent.pop_front()
    }

    /// Processes a packet that has been through the [`Gate`](tom_core::link::Gate), and returns its datagram, if any.
    /// All connections of a node share one gate.
    ///
    /// # Errors
    /// The connection must end.
    pub fn receive<'b>(
        &mut self,
        now: Instant,
        admit: Admit<'b>,
    ) -> Result<Option<&'b mut [u8]>, StreamError> {
        let heard = match admit {
            Admit::Pass(admitted) => self.noise.handle(now, &self.keys, admitted),
            Admit::Drop(reject) => Err(reject),
            Admit::Reply(cookie) => {
                self.control(&cookie);
                return Ok(None);
            }
        };
        let datagram = match heard {
            Ok(Heard::Datagram(bytes)) => Some(bytes),
            Ok(Heard::Nothing) => None,
            Err(Reject::UnknownPacket | Reject::BadLength | Reject::BadMac) => {
                return Err(StreamError::Foreign);
            }
            Err(_) => return Ok(None),
        };
        self.expiry = now.plus(IDLE_TIMEOUT);
        self.answer_due = None;
        self.keep_alive = self.is_initiator().then(|| now.plus(KEEP_ALIVE_AFTER));
        self.settle()?;
        Ok(datagram)
    }

    /// Seals a datagram.
    pub fn send(&mut self, now: Instant, datagram: &[u8]) {
        let mut packet = vec![0; datagram.len() + DATA_OVERHEAD];
        packet[DATA_HEAD..][..datagram.len()].copy_from_slice(datagram);
        // Between two sessions a datagram is lost, as it may be on any link.
        if self.noise.seal(now, &mut packet, datagram.len()).is_ok() {
            self.unsent.push_back(packet);
        }
    }

    /// Checks that the peer can still be reached. Only a responder answers keep-alives.
    pub fn check_liveness(&mut self, now: Instant) {
        self.expect_answer(now, LIVENESS_TIMEOUT);
    }

    pub(crate) fn expect_answer(&mut self, now: Instant, patience: Span) {
        if self.is_initiator() {
            self.send(now, &[]);
            let due = now.plus(patience);
            self.answer_due = Some(self.answer_due.map_or(due, |old| old.min(due)));
        }
    }

    pub(crate) const fn expect_no_answer(&mut self) {
        self.answer_due = None;
    }

    /// When the next [`tick`](Self::tick) is due.
    #[must_use]
    pub fn deadline(&self) -> Instant {
        let timers = [self.noise.deadline(), self.keep_alive, self.answer_due];
        timers.into_iter().flatten().fold(self.expiry, Instant::min)
    }

    /// Runs due timers.
    ///
    /// # Errors
    /// The connection must end.
    pub fn tick(&mut self, now: Instant) -> Result<(), StreamError> {
        if now >= self.expiry || self.answer_due.is_some_and(|due| now >= due) {
            return Err(StreamError::TimedOut);
        }
        if self.keep_alive.take_if(|due| now >= *due).is_some() && self.unsent.len() < MAX_UNSENT {
            self.send(now, &[]);
        }
        self.noise.tick(now, &self.keys);
        self.settle()
    }

    pub(crate) fn is_initiator(&self) -> bool {
        self.noise.in_use().is_some_and(|(_, initiator)| initiator)
    }

    fn settle(&mut self) -> Result<(), StreamError> {
        let mut buf = [0; POLL_MAX];
        while let Some(output) = self.noise.poll(&mut buf) {
            match output {
                LinkOutput::Send(packet) => self.control(packet),
                LinkOutput::Up(peer) => self.peer = Some(peer),
                // This also precedes a change of peer. Spec NLK-36.
                LinkOutput::Down => return Err(StreamError::Ended),
            }
        }
        Ok(())
    }

    fn control(&mut self, packet: &[u8]) {
        if self.unsent.len() < MAX_UNSENT {
            self.unsent.push_back(packet.to_vec());
        }
    }
}

#[cfg(test)]
mod tests {
    use tom_core::identity::SoftKeys;
    use tom_core::link::{Gate, GateConfig};

    use super::*;
    use crate::testing::key;

    type Link = NoiseStream<SoftKeys>;
    const START: Instant = Instant::ZERO;

    fn link(own: u8, peer: Option<u8>) -> Link {
        let (keys, seed) = (SoftKeys::from_seed([own; 32]), Seed::new([own; 32]));
        Link::new(keys, peer.map(key), &seed, START, 1_800_000_000_000).unwrap()
    }

    fn pass(now: Instant, from: &mut Link, to: &mut Link) -> Result<(), StreamError> {
        let (own, seed) = (to.keys.public().to_x(), Seed::new([0; 32]));
        let mut gate: Gate = Gate::new(&own, GateConfig::COMPUTER, &seed, now);
        let mut packets = from.unsent.drain(..);
        packets
            .try_for_each(|mut packet| to.receive(now, gate.admit(now, &[], &mut packet)).map(drop))
    }

    fn exchange(now: Instant, a: &mut Link, b: &mut Link) -> Result<(), StreamError> {
        while !a.unsent.is_empty() {
            pass(now, a, b)?;
            pass(now, b, a)?;
        }
        Ok(())
    }

    fn linked() -> (Link, Link) {
        let (mut client, mut server) = (link(1, Some(2)), link(2, None));
        exchange(START, &mut client, &mut server).unwrap();
        assert!(client.peer.is_some() && server.peer.is_some());
        (client, server)
    }

    // Covers: NLK-36
    #[test]
    fn a_connection_belongs_to_one_pair_of_keys() {
        assert!(exchange(START, &mut link(1, Some(3)), &mut link(2, None)).is_err());
        assert!(exchange(START, &mut link(3, Some(2)), &mut linked().1).is_err());
    }

    #[test]
    fn an_idle_link_outlives_its_session_and_a_silent_one_ends() {
        let ((mut client, mut server), mut now) = (linked(), START);
        while now.as_millis() < 25 * 3_600_000 {
            now = client.deadline().min(server.deadline());
            client.tick(now).unwrap();
            server.tick(now).unwrap();
            exchange(now, &mut client, &mut server).unwrap();
        }
        let later = |ms| Instant::from_millis(now.as_millis() + ms);
        assert!(server.tick(later(40_000)).is_err());
        client.check_liveness(now);
        assert!(client.tick(later(3_000)).is_err());
    }

    #[test]
    fn answers_to_a_peer_that_never_reads_are_bounded() {
        let (mut client, mut server) = linked();
        (0..=MAX_UNSENT).for_each(|_| client.send(START, &[]));
        pass(START, &mut client, &mut server).unwrap();
        assert_eq!(server.unsent.len(), MAX_UNSENT);
    }
}
