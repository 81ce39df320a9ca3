//! Sends ROUTE and REPLY, and remembers the way back. Spec: ring, "Requests".

use super::Aim;
use crate::bounded::{BLOCK, Chain, Entry};
use crate::context::Context;
use crate::egress::{Egress, Encoded, LinkRef, OverlayJob, Queue};
use crate::open::overlay::Tables;
use crate::time::{Instant, Span};
use crate::wire::Handle;
use crate::wire::open::{ROUTE_HEAD_LEN, ROUTE_HOPS, RingFrame, RingFrameType};

/// How long a request waits for replies, and a frame for its link. Spec RNG-25.
const LIFE: Span = Span::from_secs(5);
/// The most replies to one request. Spec RNG-25.
const REPLIES: u8 = 16;

/// Who wants the replies to a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// The node that the request came from.
    Link(LinkRef),
    /// This node, which looks for members.
    Near,
    /// This node, for the long link in this slot.
    Long(u8),
    /// This node, which wants a peer record and will dial so many of its relays.
    Find(Handle, u8),
    /// A node of release 0.1, which sent FIND with this nonce and handle.
    Bridge(LinkRef, u32, Handle),
    /// Custody.
    Mail,
    /// Nobody: the request has no reply.
    Notice,
}

/// How a frame came, and so how it is answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Via {
    Link(LinkRef),
    /// In a ROUTE with this nonce and hop.
    Route(LinkRef, u32, u8),
    /// In a REPLY from this node.
    Reply(LinkRef, Handle),
}

impl Via {
    pub(crate) const fn link(self) -> LinkRef {
        match self {
            Self::Link(at) | Self::Route(at, ..) | Self::Reply(at, _) => at,
        }
    }
}

/// The way back for the replies to a request.
#[derive(Clone, Debug)]
pub(crate) struct Trail {
    nonce: u32,
    origin: Origin,
    to: LinkRef,
    at: Instant,
    replies: u8,
}

/// A finished frame that waits for its link.
#[derive(Clone, Debug)]
pub(crate) struct Parcel {
    serial: u32,
    bytes: Chain,
    at: Instant,
}

impl Entry for Trail {
    type Key = u32;
    fn key(&self) -> u32 {
        self.nonce
    }
}

impl Entry for Parcel {
    type Key = u32;
    fn key(&self) -> u32 {
        self.serial
    }
}

impl Tables<'_> {
    /// The first hop of this node's own request. `None`: it ends here. Spec RNG-24.
    pub(crate) fn first_hop(&self, cx: &Context<'_>, aim: Aim) -> Option<LinkRef> {
        let anywhere = aim.anywhere || self.state.ring.position.is_none();
        self.next_hop(cx, Aim { anywhere, ..aim }).or_else(|| {
            let links = cx
                .out
                .links
                .iter()
                .filter(|(_, link)| anywhere && link.open.routes && link.relays);
            links
                .min_by_key(|(_, link)| {
                    (Some(link.id) == aim.avoid, link.open.silence, !link.dialed)
                })
                .map(|(idx, link)| LinkRef { idx, id: link.id })
        })
    }

    /// Sends a request along the ring. False: it ends here, or there is no room.
    pub(crate) fn request(
        &mut self,
        cx: &mut Context<'_>,
        aim: Aim,
        origin: Origin,
        frame: &[u8],
    ) -> bool {
        let to = self.first_hop(
            cx,
            Aim {
                frame: ROUTE_HEAD_LEN + frame.len(),
                ..aim
            },
        );
        to.is_some_and(|to| self.request_over(cx, to, aim.target, origin, frame))
    }

    pub(super) fn request_over(
        &mut self,
        cx: &mut Context<'_>,
        to: LinkRef,
        target: u64,
        origin: Origin,
        frame: &[u8],
    ) -> bool {
        let nonce = self.nonce();
        if origin != Origin::Notice {
            self.expect_answer(cx, to);
        }
        self.lay_trail(cx.now, nonce, origin, to);
        self.wrap(
            cx,
            to,
            RingFrameType::Route,
            (nonce, ROUTE_HOPS, target),
            frame,
        )
    }

    /// Sends NEAR, over the given link or else the best one.
    pub(super) fn ask_near(
        &mut self,
        cx: &mut Context<'_>,
        target: u64,
        over: Option<LinkRef>,
        origin: Origin,
    ) -> bool {
        let aim = Aim {
            anywhere: true,
            ..Aim::at(target, 0)
        };
        over.or_else(|| self.first_hop(cx, aim))
            .is_some_and(|to| self.request_over(cx, to, target, origin, &RingFrame::NEAR))
    }

    /// Answers a request that came in a ROUTE.
    pub(crate) fn reply(&mut self, cx: &mut Context<'_>, via: Via, frame: &[u8]) {
        if let Via::Route(to, nonce, hop) = via {
            self.wrap(
                cx,
                to,
                RingFrameType::Reply,
                (nonce, hop, super::point(cx.me)),
                frame,
            );
        }
    }

    pub(super) fn wrap(
        &mut self,
        cx: &mut Context<'_>,
        to: LinkRef,
        kind: RingFrameType,
        (nonce, hop, point): (u32, u8, u64),
        frame: &[u8],
    ) -> bool {
        RingFrame::wrapper(kind, nonce, hop, point.to_be_bytes(), frame.len())
            .is_ok_and(|head| self.post(&mut cx.out, cx.now, to, &[&head, frame]))
    }

    /// Remembers where the replies to a request go. The oldest request makes room.
    pub(crate) fn lay_trail(&mut self, at: Instant, nonce: u32, origin: Origin, to: LinkRef) {
        let oldest = self.trails.oldest().filter(|_| self.trails.is_full());
        if let Some(idx) = self.trails.find(&nonce).or(oldest) {
            self.trails.discard(idx);
        }
        let _room = self.trails.insert(Trail {
            nonce,
            origin,
            to,
            at,
            replies: 0,
        });
    }

    /// Counts a reply, and returns who wants it. Spec RNG-25.
    pub(super) fn follow_trail(
        &mut self,
        now: Instant,
        nonce: u32,
        over: LinkRef,
    ) -> Option<Origin> {
        let trail = self.trails.get_mut(self.trails.find(&nonce)?)?;
        let most = if matches!(trail.origin, Origin::Link(_) | Origin::Mail) {
            REPLIES
        } else {
            1
        };
        (trail.to == over && trail.replies < most && now.since(trail.at) < LIFE).then(|| {
            trail.replies += 1;
            trail.origin
        })
    }

    /// Queues a finished frame. A quarter of the pool is left for messages.
    pub(crate) fn post(
        &mut self,
        out: &mut Egress<'_>,
        at: Instant,
        to: LinkRef,
        parts: &[&[u8]],
    ) -> bool {
        let len: usize = parts.iter().map(|it| it.len()).sum();
        let blocked = out.link(to).is_some_and(|link| link.blocked);
        let reserve = out.pool.capacity() as usize / if blocked { 2 } else { 4 } * BLOCK;
        // Blocked links get only half the table and half the pool, so that the application can still send.
        let crowded = self.parcels.len() >= self.parcels.capacity() / 2;
        let takes = out
            .link(to)
            .is_some_and(|link| link.carries(len) && !(blocked && crowded));
        self.state.serial = self.state.serial.wrapping_add(1);
        let serial = self.state.serial;
        takes
            && !self.parcels.is_full()
            && out.pool.room_for(len + reserve)
            && out.push(to, Queue::Normal, OverlayJob::Parcel(serial))
            && out
                .pool
                .store(parts)
                .is_some_and(|bytes| self.parcels.insert(Parcel { serial, bytes, at }).is_ok())
    }

    pub(crate) fn encode_parcel(
        &mut self,
        out: &mut Egress<'_>,
        serial: u32,
        space: &mut [u8],
    ) -> Encoded {
        let idx = self.parcels.find(&serial);
        let Some((idx, bytes)) = idx.and_then(|idx| Some((idx, self.parcels.get(idx)?.bytes)))
        else {
            return Encoded::Gone;
        };
        let Some(len) = out.pool.copy_out(bytes, space) else {
            return Encoded::NoRoom;
        };
        out.pool.free(bytes);
        self.parcels.discard(idx);
        Encoded::Done(len)
    }

    /// Forgets old requests, and frames whose link stayed blocked or went down.
    pub(crate) fn purge_requests(&mut self, cx: &mut Context<'_>) {
        while let Some(idx) = self.trails.oldest()
            && self
                .trails
                .get(idx)
                .is_some_and(|it| cx.now.since(it.at) >= LIFE)
        {
            self.trails.discard(idx);
        }
        while let Some(idx) = self.parcels.oldest()
            && let Some(parcel) = self
                .parcels
                .get(idx)
                .filter(|it| cx.now.since(it.at) >= LIFE)
        {
            cx.out.pool.free(parcel.bytes);
            self.parcels.discard(idx);
        }
    }
}
