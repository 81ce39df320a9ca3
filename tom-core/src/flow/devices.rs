//! A small device cannot hold messages back, so its sender keeps them in order. Spec: devices, "Commands".

use super::position::Stage;
use super::queue::SendQueue;
use crate::bounded::Idx;
use crate::context::Context;
#[cfg(feature = "open")]
use crate::delivery::Messages;
#[cfg(feature = "open")]
use crate::egress::{Egress, LinkRef};
use crate::session::{ContactRef, Contacts};
use crate::time::Instant;
use crate::wire::{MaxEnvelope, Terms, Window};

/// What the terms of its latest session say of a peer. Spec DEV-1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Size {
    #[default]
    Unknown,
    Small,
    Large,
}

/// `calls_in`: the peer has begun the session, or has named this node as its owner.
#[inline(always)]
pub(crate) fn note_terms(
    contacts: &mut Contacts<'_>,
    at: ContactRef,
    terms: Terms,
    calls_in: bool,
) {
    if let Some(flow) = contacts.get_mut(at).and_then(|it| it.flow.get_mut()) {
        let is_small = terms.window == Window::Narrow && terms.max_envelope == MaxEnvelope::B1200;
        flow.outgoing.size = if is_small { Size::Small } else { Size::Large };
        flow.outgoing.calls_in = is_small && (flow.outgoing.calls_in || calls_in);
    }
}

#[cfg(feature = "heap")]
pub(crate) fn size_of_peer(contacts: &Contacts<'_>, at: ContactRef) -> Size {
    let flow = contacts.get(at).and_then(|contact| contact.flow.get());
    flow.map_or(Size::Unknown, |flow| flow.outgoing.size)
}

/// Whether a contact is a small device that comes for its commands. Spec DEV-1.
#[inline(always)]
pub(crate) fn calls_in(contacts: &Contacts<'_>, at: ContactRef) -> bool {
    let flow = contacts.get(at).and_then(|contact| contact.flow.get());
    flow.is_some_and(|flow| flow.outgoing.calls_in)
}

/// The last two links that have had a copy without bringing its proof. A mailbox behind them may keep it. Spec DEV-8.
///
/// Every contact has this, so it keeps only their slots. A link that takes one over gets a needless WITHDRAW at worst.
#[cfg(feature = "open")]
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Ways([Idx; 2]);

#[cfg(feature = "open")]
impl Ways {
    /// `None`: the peer is no small device.
    pub(crate) fn to<'c>(contacts: &'c mut Contacts<'_>, at: ContactRef) -> Option<&'c mut Self> {
        let flow = contacts.get_mut(at)?.flow.get_mut()?;
        (flow.outgoing.size != Size::Large).then_some(&mut flow.ways)
    }

    pub(crate) fn note(&mut self, link: Option<LinkRef>) {
        if let Some(link) = link.filter(|link| !self.0.contains(&link.idx)) {
            self.0 = [link.idx, self.0[0]];
        }
    }

    /// Remembers where the last copy of a message went, before its retransmission takes another path.
    pub(crate) fn note_last_hop(
        contacts: &mut Contacts<'_>,
        delivery: &Messages<'_>,
        idx: Idx,
    ) -> Option<()> {
        let message = delivery.outbox.get(idx)?;
        Self::to(contacts, message.contact)?.note(message.link());
        Some(())
    }

    /// Those of the links that are up.
    pub(crate) fn other_than(
        self,
        out: &Egress<'_>,
        link: Option<LinkRef>,
    ) -> [Option<LinkRef>; 2] {
        self.0.map(|idx| {
            let id = out.links.get(idx)?.id;
            Some(LinkRef { idx, id }).filter(|way| Some(*way) != link)
        })
    }
}

impl SendQueue<'_, '_> {
    pub(crate) fn is_for_small_device(&self) -> bool {
        self.state.size == Size::Small
    }

    pub(crate) const fn first(&self) -> Option<Idx> {
        self.state.first.some()
    }

    /// The oldest message to which the window applies.
    fn leader(&self) -> Option<Idx> {
        let mut idx = self.state.first;
        loop {
            let (_, position) = self.entry(idx)?;
            if position.stage != Stage::Exempt {
                return Some(idx);
            }
            idx = position.after;
        }
    }

    /// Spec DEV-2.
    #[cold]
    pub(super) fn has_none_under_way(&self) -> bool {
        let leader = self.leader().and_then(|idx| self.entry(idx));
        leader.is_none_or(|(_, position)| position.stage == Stage::Waiting)
    }

    /// Whether a message has to wait for the proof of an earlier one. Spec DEV-2.
    #[cfg(feature = "open")]
    pub(crate) fn is_behind_leader(&self, idx: Idx) -> bool {
        let waits = |(_, position): (_, super::Position)| position.stage == Stage::Waiting;
        self.is_for_small_device()
            && self.entry(idx).is_some_and(waits)
            && self.leader() != Some(idx)
    }

    /// Takes back a message that was released before this node knew that it writes to a device. Returns whether it
    /// was one. Spec DEV-2.
    #[inline]
    pub(crate) fn hold_behind_leader(&mut self, now: Instant, idx: Idx) -> bool {
        let counts = |(_, position): (_, super::Position)| position.stage != Stage::Exempt;
        let is_early = self.is_for_small_device()
            && self.entry(idx).is_some_and(counts)
            && self.leader() != Some(idx);
        if is_early {
            self.set_stage(idx, Stage::Waiting);
            self.wake(now);
        }
        is_early
    }

    pub(crate) fn is_restored(&self, idx: Idx) -> bool {
        self.entry(idx).is_some_and(|(_, it)| it.is_restored)
    }

    /// Lets the others pass the messages that a device would refuse by now. Spec DEV-2.
    #[inline]
    pub(crate) fn pass_expired(&mut self, cx: &Context<'_>) {
        while self.is_for_small_device()
            && let Some(idx) = self.leader()
            && let Some(((message, _), unix)) = self.entry(idx).zip(cx.unix())
            && cx.is_over(unix, message.expiry, false)
        {
            self.exempt(cx.now, idx);
        }
    }
}
