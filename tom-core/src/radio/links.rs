//! The links that the node sees: one to the channel, and one to each guest. Spec: radio, "The node's side".

use super::Mesh;
use super::divide::div;
use super::packet::{join, tag};
use super::queue::{NEVER, Queue, Stage};
use super::router::{Router, answer_head};
use super::trail::{Back, Trail};
use crate::api::{Input, LinkEvent, LinkId};
use crate::crypto::Suite;
use crate::identity::PublicKey;
use crate::time::{Instant, Span};
#[cfg(feature = "open")]
use crate::wire::open::Withdraw;
use crate::wire::{
    ENVELOPE_AT, Envelope, Frame, Frames, Hello, Profile, TakenWriter, Trailers, wrap_envelope,
};

/// The key that stands for the channel as a neighbour. Nobody has its secret. Spec RAD-34.
pub const CHANNEL: PublicKey = PublicKey::known([
    0x32, 0x16, 0x32, 0xac, 0x0b, 0xe3, 0x38, 0x3d, 0xb7, 0xc2, 0xb2, 0x52, 0x02, 0x76, 0x96, 0x41,
    0x7a, 0x11, 0xae, 0xa8, 0x65, 0xdd, 0x2f, 0x3f, 0xe4, 0xcd, 0xda, 0x38, 0xbe, 0x63, 0x33, 0x92,
]);

/// The bundle of frames that the node hands over at once.
const MTU: u32 = 1_280;
/// A link that the node has closed is offered again after this time.
const OFFER_AGAIN: Span = Span::from_secs(60);

/// What the node is told next about a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Next {
    Up(Instant),
    Speed,
    Hello,
    Nothing,
}

/// A link that the mesh offers to the node.
#[derive(Clone, Copy, Debug)]
pub(super) struct Offer {
    pub(super) link: LinkId,
    next: Next,
}

impl Offer {
    pub(super) const fn new(link: LinkId, at: Instant) -> Self {
        Self {
            link,
            next: Next::Up(at),
        }
    }

    pub(super) fn greet_again(&mut self) {
        if self.next == Next::Nothing {
            self.next = Next::Hello;
        }
    }

    const fn up_at(&self) -> Option<Instant> {
        if let Next::Up(at) = self.next {
            Some(at)
        } else {
            None
        }
    }

    /// Returns what is due, and moves on.
    fn step(&mut self, now: Instant) -> Option<Next> {
        let following = match self.next {
            Next::Up(at) if at <= now => Next::Speed,
            Next::Speed => Next::Hello,
            Next::Hello => Next::Nothing,
            Next::Up(_) | Next::Nothing => return None,
        };
        Some(core::mem::replace(&mut self.next, following))
    }
}

impl<const N: usize, const BYTES: usize, const GUESTS: usize, C: Suite> Mesh<N, BYTES, GUESTS, C> {
    /// Takes a datagram that the node has output for one of the mesh's links. Only its envelopes go on the air.
    #[cfg_attr(not(feature = "heap"), inline(never))]
    pub fn transmit(&mut self, now: Instant, link: LinkId, datagram: &[u8]) {
        self.tick(now);
        for frame in Frames::new(datagram) {
            let Ok(Frame::Envelope { bytes, .. }) = frame else {
                continue;
            };
            match Envelope::parse(bytes) {
                Ok(envelope) if envelope.head.kind.is_answer() => {
                    let _or_repeated =
                        self.router
                            .answer_from_node::<C>(&envelope.head, envelope.body, bytes);
                }
                #[cfg(feature = "open")]
                Ok(envelope)
                    if GUESTS > 0
                        && let Some(named) = Withdraw::named_by(&envelope.body) =>
                {
                    self.withdraw(named);
                }
                Ok(_) if self.send_envelope(link, bytes).is_some() => {}
                Ok(_) | Err(_) => {
                    let stats = &mut self.router.hop.air.stats;
                    stats.refused = stats.refused.wrapping_add(1);
                }
            }
        }
    }

    /// Tells the mesh that the node has closed or refused one of its links. The mesh offers the link again in a minute.
    pub fn close(&mut self, now: Instant, link: LinkId) {
        self.tick(now);
        let again = self.router.now().plus(OFFER_AGAIN);
        let links = &mut self.router.ways.roster.links;
        let guests = links.iter_mut().map(|guest| &mut guest.offer);
        if let Some(offer) = guests
            .chain([&mut self.channel])
            .find(|offer| offer.link == link)
        {
            offer.next = Next::Up(again);
        }
    }

    /// Whether a link belongs to this mesh.
    #[must_use]
    pub const fn owns(&self, link: LinkId) -> bool {
        link.0.wrapping_sub(self.router.settings().link.0)
            <= if GUESTS == 0 { 0 } else { u16::MAX as u32 }
    }

    /// The next input for the node. Drain the node's outputs before each call, so that it has room for the input. `buf`
    /// must be as long as the node's [`max_output`](crate::Node::max_output); a longer envelope is dropped.
    #[cfg_attr(not(feature = "heap"), inline(never))]
    pub fn poll_input<'b>(&mut self, buf: &'b mut [u8]) -> Option<Input<'b>> {
        let router = &mut self.router;
        let now = router.now();
        if core::mem::take(&mut self.stay.tell_time) {
            let error = Span::from_millis(router.times().round_trip);
            return router.time(now).map(|unix| Input::Clock { unix, error });
        }
        let links = &mut router.ways.roster.links;
        while let Some(at) = links.iter().position(|guest| guest.leaves) {
            let offer = links.remove(at).offer;
            if offer.up_at().is_none() {
                return Some(Input::Link(LinkEvent::Down { link: offer.link }));
            }
        }
        let guests = links.iter_mut().map(|guest| (&mut guest.offer, guest.key));
        let mut offers = core::iter::once((&mut self.channel, CHANNEL)).chain(guests);
        if let Some((next, link, peer)) =
            offers.find_map(|(offer, peer)| Some((offer.step(now)?, offer.link, peer)))
        {
            return offer(router, next, link, peer, buf);
        }
        let envelope = next_envelope(&mut router.hop.queue, buf);
        let (link, len) =
            envelope.or_else(|| next_receipt(&mut router.trails, self.channel.link, buf))?;
        Some(Input::Datagram {
            link,
            bytes: buf.get_mut(..len)?,
        })
    }

    pub(super) fn offers_at(&self) -> Instant {
        let links = &self.router.ways.roster.links;
        let guests = links.iter().map(|guest| &guest.offer);
        guests
            .chain([&self.channel])
            .filter_map(Offer::up_at)
            .min()
            .unwrap_or(NEVER)
    }
}

/// What the node is told about a link at this step.
fn offer<'b, const N: usize, const BYTES: usize, const GUESTS: usize>(
    router: &Router<N, BYTES, GUESTS>,
    next: Next,
    link: LinkId,
    peer: PublicKey,
    buf: &'b mut [u8],
) -> Option<Input<'b>> {
    let max_frame = (router.hop.longest() + ENVELOPE_AT) as u32;
    Some(match next {
        Next::Up(_) => Input::Link(LinkEvent::Up {
            link,
            peer,
            mtu: MTU,
            max_frame,
            dialed: false,
            observed: &[],
        }),
        Next::Speed => Input::Speed {
            link,
            // Parts are lost, and several hops share the channel.
            bytes_per_second: div(
                router.hop.air.part_size() as u64 * 1_000,
                2 * router.times().packet,
            )
            .max(1) as u32,
            round_trip: Span::from_millis(router.times().round_trip),
        },
        Next::Hello | Next::Nothing => {
            let hello = if peer == CHANNEL {
                // A gateway's node has real neighbours, and this would count as their vote on the time.
                Hello::new(
                    Profile::RELAY,
                    max_frame,
                    router.unix().filter(|_| !router.is_gateway()),
                    0,
                )
            } else {
                Hello::new(Profile::LEAF, max_frame, None, 0)
            };
            let len = Frame::Hello(hello).emit(buf).ok()?;
            Input::Datagram {
                link,
                bytes: buf.get_mut(..len)?,
            }
        }
    })
}

/// Frames the next envelope that waits for the node.
fn next_envelope<const N: usize, const BYTES: usize>(
    queue: &mut Queue<N, BYTES>,
    buf: &mut [u8],
) -> Option<(LinkId, usize)> {
    loop {
        let at = queue.find(|item| item.for_node.is_some())?;
        let (item, bytes) = queue.get(at)?;
        let (link, len) = (item.for_node.take()?, frame(buf, &[bytes]));
        if item.stage == Stage::Idle {
            queue.remove(at);
        }
        if let Some(len) = len {
            return Some((link, len));
        }
    }
}

/// Frames the next TAKEN or ACK that waits for the node.
fn next_receipt(trails: &mut [Trail], channel: LinkId, buf: &mut [u8]) -> Option<(LinkId, usize)> {
    let trail = trails
        .iter_mut()
        .find(|trail| trail.tell_taken || trail.tell_proof)?;
    let link = if let Back::Node(link) = trail.back {
        link
    } else {
        channel
    };
    let len = if core::mem::take(&mut trail.tell_taken) {
        TakenWriter::start(buf, trail.reference).ok()?.finish()
    } else {
        trail.tell_proof = false;
        frame(
            buf,
            &[
                &answer_head(tag::ACK, trail.expiry),
                &[1],
                &trail.reference.0,
                &trail.secret?.0,
            ],
        )?
    };
    Some((link, len))
}

/// Writes an ENVELOPE frame with the envelope made of these pieces, and returns its length.
fn frame(buf: &mut [u8], pieces: &[&[u8]]) -> Option<usize> {
    let len = join(buf.get_mut(ENVELOPE_AT..)?, pieces)?;
    wrap_envelope(buf, len, &Trailers::NONE).ok()
}
