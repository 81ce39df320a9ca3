//! Sends ROUTE and REPLY. Spec: ring, "Requests".

use super::nearest::nearest;
use super::{Aim, Ring, gap, point};
use crate::context::Context;
use crate::egress::LinkRef;
use crate::open::neighbours::Neighbour;
use crate::wire::open::{MAX_MEMBERS, ROUTE_HEAD_LEN, ROUTE_HOPS, RingFrame, RingFrameType};
use crate::wire::{Handle, TooShort};

/// Who wants the replies to a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Requester {
    /// The node that the request came from.
    Link(LinkRef),
    /// This node, which looks for members.
    Near,
    /// This node, for the long link in this slot.
    Long(u8),
    /// This node, which wants a peer record and will dial so many of its relays.
    Find(Handle, u8),
    /// The application, which wants to hear of members under this tag.
    Members(u32),
    /// Custody.
    Mail,
    /// A gateway, whose announcement has a reply only if it is refused.
    #[cfg_attr(
        target_family = "wasm",
        expect(dead_code, reason = "a tab has no guests")
    )]
    Guest,
    /// Nobody: the request has no reply.
    Notice,
}

impl Requester {
    pub(super) const fn link(self) -> Option<LinkRef> {
        match self {
            Self::Link(at) => Some(at),
            Self::Near
            | Self::Long(_)
            | Self::Find(..)
            | Self::Members(_)
            | Self::Mail
            | Self::Guest
            | Self::Notice => None,
        }
    }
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

/// What ROUTE and REPLY put before the frame that they carry.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RouteHead {
    pub(crate) nonce: u32,
    pub(crate) hop: u8,
    /// The target of a ROUTE, or the sender of a REPLY.
    pub(crate) point: u64,
}

impl RouteHead {
    pub(crate) const fn new(nonce: u32, hop: u8, point: u64) -> Self {
        Self { nonce, hop, point }
    }
}

impl Ring<'_> {
    /// Sends a request along the ring. False: it ends here, or there is no room.
    pub(crate) fn request(
        &mut self,
        cx: &mut Context<'_>,
        aim: Aim,
        origin: Requester,
        frame: &[u8],
    ) -> bool {
        let len = ROUTE_HEAD_LEN + frame.len();
        let to = self.sight().first_hop(cx, Aim { frame: len, ..aim });
        to.is_some_and(|to| self.request_over(cx, to, aim.target, origin, frame))
    }

    pub(crate) fn request_over(
        &mut self,
        cx: &mut Context<'_>,
        to: LinkRef,
        target: u64,
        origin: Requester,
        frame: &[u8],
    ) -> bool {
        let nonce = self.draw_nonce();
        if !matches!(origin, Requester::Notice | Requester::Guest) {
            self.expect_answer(cx, to);
        }
        self.requests.note(cx, nonce, origin, to);
        let head = RouteHead::new(nonce, ROUTE_HOPS, target);
        self.send_wrapped(cx, to, RingFrameType::Route, head, frame)
    }

    /// Sends NEAR, over the given link or else the best one.
    pub(crate) fn ask_near(
        &mut self,
        cx: &mut Context<'_>,
        target: u64,
        over: Option<LinkRef>,
        origin: Requester,
    ) -> bool {
        let aim = Aim {
            anywhere: true,
            ..Aim::at(target, 0)
        };
        over.or_else(|| self.sight().first_hop(cx, aim))
            .is_some_and(|to| self.request_over(cx, to, target, origin, &RingFrame::NEAR))
    }

    /// Answers a request that came in a ROUTE.
    pub(crate) fn reply(&mut self, cx: &mut Context<'_>, via: Via, frame: &[u8]) {
        if let Via::Route(to, nonce, hop) = via {
            let head = RouteHead::new(nonce, hop, point(cx.me));
            self.send_wrapped(cx, to, RingFrameType::Reply, head, frame);
        }
    }

    pub(crate) fn send_wrapped(
        &mut self,
        cx: &mut Context<'_>,
        to: LinkRef,
        kind: RingFrameType,
        RouteHead { nonce, hop, point }: RouteHead,
        frame: &[u8],
    ) -> bool {
        RingFrame::wrapper(kind, nonce, hop, point.to_be_bytes(), frame.len()).is_ok_and(|head| {
            self.neighbours
                .queue_frame(&mut cx.out, cx.now, to, &[&head, frame])
        })
    }

    /// Writes MEMBERS with the nearest among this node and the neighbours that it trusts.
    pub(crate) fn members_near(
        &self,
        cx: &Context<'_>,
        target: u64,
        out: &mut [u8],
    ) -> Result<usize, TooShort> {
        let own = self.position();
        let neighbours = self.neighbours.values();
        let all = neighbours
            .filter_map(Neighbour::trusted_position)
            .chain(own);
        let near = nearest::<MAX_MEMBERS>(all, |position| gap(position, target));
        let entries = near
            .iter()
            .filter_map(|position| match self.members.get(*position) {
                Some(member) => Some((member.key, member.locator()?)),
                None => Some((*cx.public.as_bytes(), self.own_locator()?)),
            });
        RingFrame::members(out, entries)
    }
}
