//! Neighbours exchange peer records. Spec OVL-6, OVL-8, OVL-12.

use super::concern::Host;
use super::{Neighbour, Tables, head, may_send_record};
use crate::api::Role;
use crate::context::{Context, Step};
use crate::egress::{LinkRef, OverlayJob, Queue};
use crate::error::DropReason;
use crate::time::Span;
use crate::wire::Handle;
use crate::wire::open::{Beat, Beats};

/// A node with fewer peer records than this asks for more whenever it can.
const FEW: u32 = 16;
/// A neighbour is a newcomer for this long. Spec ACC-15.
const NEWCOMER: Span = Span::from_secs(60);

/// Stores a peer record that came over a link. `None`: it is known, ours or of no use. Spec OVL-6.
pub(super) fn learn<'a, H: Host<'a>>(
    host: &mut H,
    at: LinkRef,
    record: &Beat<'_>,
) -> Result<Option<Handle>, DropReason> {
    let (mut overlay, cx, _) = host.overlay().ok_or(DropReason::UnknownFrame)?;
    let (now, me, skew) = (cx.now, cx.me, cx.config.skew);
    let Some(unix) = cx.unix() else {
        return Ok(None);
    };
    may_send_record(cx, at)?;
    let from = cx.out.link(at).ok_or(DropReason::UnknownLink)?.handle;
    let known = overlay.time_of(crate::identity::handle_of(&record.key));
    let learnt = overlay.put(record, (me, unix, skew), |record| {
        record.verify::<H::Suite>()
    })?;
    if let Some(handle) = learnt {
        let newer = overlay.time_of(handle) > known;
        if handle == from && overlay.needs(handle) {
            overlay.soon(super::Chore::Sign, now.plus(super::publish::SETTLE));
        }
        host.learnt(handle, record);
        if newer && !record.routes {
            super::bridge::on_old_record(host, handle, from);
        }
    }
    Ok(learnt)
}

/// Tries every peer record, and returns the first fault. Spec LNK-3.
pub(super) fn learn_all<'a>(
    host: &mut impl Host<'a>,
    at: LinkRef,
    records: Beats<'_>,
) -> Result<(), DropReason> {
    let mut first = Ok(());
    for record in records {
        if let Err(reason) = learn(host, at, &record) {
            first = first.and(Err(reason));
        }
    }
    first
}

pub(super) fn on_peers<'a>(
    host: &mut impl Host<'a>,
    at: LinkRef,
    wanted: bool,
    records: Beats<'_>,
) -> Step {
    let learnt = learn_all(host, at, records);
    let (mut overlay, cx, _) = host.overlay().ok_or(DropReason::UnknownFrame)?;
    if wanted {
        overlay.tell_peers(cx, at, false);
    }
    overlay.review_soon(cx);
    learnt?;
    Ok(None)
}

/// A node wants a stranger to dial it. Spec OVL-12.
pub(super) fn on_meet<'a>(
    host: &mut impl Host<'a>,
    at: LinkRef,
    by: Handle,
    record: &Beat<'_>,
) -> Step {
    let Some(who) = learn(host, at, record)? else {
        return Ok(None);
    };
    let (mut overlay, cx, routing) = host.overlay().ok_or(DropReason::UnknownFrame)?;
    if by == cx.me {
        overlay.visit(cx, routing, who, None);
        return Ok(None);
    }
    let from = cx.out.link(at).map(|link| link.handle);
    if !by.is_none() || from != Some(who) {
        // MEET is forwarded only once, and only for the neighbour that sent it.
        return Err(DropReason::WrongLink.into());
    }
    // A member pays for the dial if there is one, since other neighbours may be phones.
    let large = !overlay.is_small();
    if let Some((to, by)) = overlay.any_neighbour(|it| {
        it.handle != who && it.names(who).is_none() && (!large || it.position.is_some())
    }) {
        cx.out
            .push(to, Queue::Control, OverlayJob::Meet { by, who });
    }
    if overlay.neighbour(at).is_some_and(|it| it.urgent)
        && cx
            .out
            .link(at)
            .is_some_and(|it| cx.now.since(it.open.since) < NEWCOMER)
    {
        host.acted_as(Role::Guardian);
    }
    Ok(None)
}

impl Tables<'_> {
    /// Queues PEERS. `wanted` asks for a sample in return.
    pub(super) fn tell_peers(&mut self, cx: &mut Context<'_>, at: LinkRef, wanted: bool) {
        let salt = self.state.rng.next_u64() as u32;
        cx.out
            .push(at, Queue::Control, OverlayJob::Peers { wanted, salt });
    }

    /// Exchanges peer records with one neighbour.
    pub(super) fn shuffle(&mut self, cx: &mut Context<'_>) {
        if let Some((at, _)) = self
            .any_neighbour(|it| !it.urgent)
            .or_else(|| self.any_neighbour(|_| true))
        {
            self.tell_peers(cx, at, true);
        }
    }

    pub(super) fn knows_few(&self) -> bool {
        self.peers.len() < FEW
    }

    /// Asks a neighbour for the records of nodes that it has listed, so that a small network knows itself.
    pub(super) fn ask_about(&mut self, cx: &mut Context<'_>, at: LinkRef, heads: &[u32]) {
        let known = |it: &u32| {
            *it == head(cx.me) || self.peers.iter().any(|(_, peer)| head(peer.handle) == *it)
        };
        if self.knows_few() && self.state.ring.size < FEW.into() && !heads.iter().all(known) {
            self.tell_peers(cx, at, true);
        }
    }

    /// A random active neighbour among those that `which` selects.
    pub(super) fn any_neighbour(
        &mut self,
        which: impl Fn(&Neighbour) -> bool,
    ) -> Option<(LinkRef, Handle)> {
        let mut all = self.neighbours.iter().filter(|(_, it)| which(it));
        let turn = self.state.rng.below(all.clone().count() as u64) as usize;
        all.nth(turn).map(|(_, it)| (it.at, it.handle))
    }
}
