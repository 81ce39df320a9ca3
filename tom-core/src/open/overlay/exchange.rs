//! Neighbours exchange peer records. Spec OVL-6, OVL-8, OVL-12.

use super::active::count_active;
use super::concern::Host;
use super::{Chore, Tables};
use crate::context::{Context, Step};
use crate::egress::{LinkRef, OverlayJob, Queue};
use crate::error::DropReason;
use crate::time::Span;
use crate::wire::Handle;
use crate::wire::open::{Beat, Beats};

/// Peer records are exchanged this often. Spec OVL-8.
pub(super) const SHUFFLE: Span = Span::from_secs(60);
/// The most peer records handled per neighbour and minute. Each new one costs a signature check.
/// Spec OVL-8.
const RECORDS_PER_MINUTE: u32 = 240;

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
    let link = cx.out.link_mut(at).ok_or(DropReason::UnknownLink)?;
    if !link.open.records.take(now, RECORDS_PER_MINUTE) {
        return Err(DropReason::RateLimited);
    }
    let learnt = overlay.put(record, (me, unix, skew), |record| {
        record.verify::<H::Suite>()
    })?;
    if let Some(handle) = learnt {
        host.learnt(handle, record);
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
    if count_active(cx, true) < usize::from(overlay.rules.wanted) {
        overlay.seek_soon(cx);
    }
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
    if let Some((to, by)) = overlay.any_neighbour(cx, Some(who)) {
        cx.out
            .push(to, Queue::Control, OverlayJob::Meet { by, who });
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

    /// Exchanges peer records with one neighbour. Spec OVL-8.
    pub(super) fn shuffle(&mut self, cx: &mut Context<'_>) {
        let now = cx.now;
        let near = count_active(cx, false);
        if near == 0 {
            return;
        }
        let wait = self.about(SHUFFLE);
        self.soon(Chore::Shuffle, now.plus(wait));
        if let Some((at, _)) = self.any_neighbour(cx, None) {
            self.tell_peers(cx, at, true);
        }
    }

    /// A random active neighbour other than `but`.
    pub(crate) fn any_neighbour(
        &mut self,
        cx: &Context<'_>,
        but: Option<Handle>,
    ) -> Option<(LinkRef, Handle)> {
        let links = cx.out.links.iter();
        let near = links.filter(|(_, link)| link.open.active && Some(link.handle) != but);
        let count = near.clone().count();
        let turn = self.state.rng.below(count as u64) as usize;
        let mut near = near.map(|(idx, link)| (LinkRef { idx, id: link.id }, link.handle));
        near.nth(turn)
    }
}
