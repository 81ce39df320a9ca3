//! Active neighbours, whose links both ends keep: who is accepted and who has to go.
//! Spec: overlay, "Neighbours".

use super::concern::{COLLECT, Host};
use super::dials::FEEL;
use super::exchange::SHUFFLE;
use super::links::may_request;
use super::publish::{SETTLE, changed};
use super::seek::CHOSEN;
use super::{Chore, Tables};
use crate::context::{Context, Step};
use crate::egress::{Link, LinkRef, OverlayJob, Queue};
use crate::error::DropReason;
use crate::time::{Instant, Span};
use crate::wire::Handle;
use crate::wire::open::Attachment;

/// A NEIGHBOUR frame. Spec OVL-10.
pub(super) fn on_neighbour<'a>(host: &mut impl Host<'a>, at: LinkRef, what: Attachment) -> Step {
    let (mut overlay, cx, _) = host.overlay().ok_or(DropReason::UnknownFrame)?;
    may_request(cx, at)?;
    let most = usize::from(overlay.rules.most);
    let near = count_active(cx, false);
    let link = cx.out.link_mut(at).ok_or(DropReason::UnknownLink)?;
    link.open.member = true;
    match what {
        Attachment::Ask | Attachment::Need if link.open.active => say(cx, at, Attachment::Yes),
        Attachment::Ask if near >= most => {
            say(cx, at, Attachment::No);
            overlay.tell_peers(cx, at, false);
        }
        Attachment::Ask | Attachment::Need => {
            if near >= most
                && let Some(last) = to_evict(cx)
            {
                deactivate(host, last);
            }
            activate(host, at);
            let (_, cx, _) = host.overlay().ok_or(DropReason::UnknownFrame)?;
            say(cx, at, Attachment::Yes);
        }
        Attachment::Yes if link.open.asked.is_some() => {
            let instead = core::mem::take(&mut link.open.instead);
            activate(host, at);
            let (mut overlay, cx, _) = host.overlay().ok_or(DropReason::UnknownFrame)?;
            overlay.tell_peers(cx, at, true);
            if instead && let Some((worst, _)) = overlay.worst_choice(cx) {
                deactivate(host, worst);
            }
        }
        // Nothing was asked: the other end wrongly takes the link for active.
        Attachment::Yes if !link.open.active => say(cx, at, Attachment::Bye),
        Attachment::Yes => {}
        Attachment::No => {
            link.open.asked = None;
            link.open.refused = Some(cx.now);
            overlay.seek_soon(cx);
        }
        Attachment::Bye => {
            link.open.active = false;
            link.open.asked = None;
            link.open.refused = Some(cx.now);
            overlay.seek_soon(cx);
            changed(host);
        }
    }
    Ok(None)
}

/// Admits a frame that only an active neighbour may send. Spec GSP-2.
pub(crate) fn require_active<'a>(host: &mut impl Host<'a>, at: LinkRef) -> Step {
    let (_, cx, _) = host.overlay().ok_or(DropReason::UnknownFrame)?;
    let link = cx.out.link(at).ok_or(DropReason::UnknownLink)?;
    if link.open.asked.is_some() && !link.open.active {
        // Its YES was lost or is late.
        on_neighbour(host, at, Attachment::Yes)?;
    } else if !link.open.active {
        may_request(cx, at)?;
        say(cx, at, Attachment::Bye);
        return Err(DropReason::WrongLink.into());
    }
    Ok(None)
}

fn say(cx: &mut Context<'_>, at: LinkRef, what: Attachment) {
    cx.out.push(at, Queue::Control, OverlayJob::Neighbour(what));
}

fn activate<'a>(host: &mut impl Host<'a>, at: LinkRef) {
    let Some((mut overlay, cx, _)) = host.overlay() else {
        return;
    };
    overlay.mark_active(cx, at);
    changed(host);
}

fn deactivate<'a>(host: &mut impl Host<'a>, at: LinkRef) {
    let Some((_, cx, _)) = host.overlay() else {
        return;
    };
    if let Some(link) = cx.out.link_mut(at) {
        link.open.active = false;
        link.open.visit |= link.dialed && link.open.ours;
        say(cx, at, Attachment::Bye);
        changed(host);
    }
}

impl Tables<'_> {
    /// Makes a link active.
    fn mark_active(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        let now = cx.now;
        if count_active(cx, false) == 0 && self.rules.custody > 0 {
            // Holders may have something for this node. Spec CUS-12.
            self.state.collected = false;
            self.soon(Chore::Collect, now.plus(COLLECT));
        }
        if let Some(link) = cx.out.link_mut(at) {
            link.open.active = true;
            link.open.asked = None;
        }

        self.state.lonely = 0;
        let shuffle = self.about(SHUFFLE);
        self.soon(Chore::Shuffle, now.plus(shuffle));
        let feel = self.about(FEEL);
        self.soon(Chore::Feel, now.plus(feel));
        if self.rules.service > 0 && self.state.reached.is_none() {
            // Nobody has shown yet that this node can be dialled: a neighbour's neighbour tries.
            self.soon(Chore::Feel, now.plus(SETTLE));
        }
    }

    /// The most distant neighbour that this node dialled, excluding those chosen by its secret.
    pub(super) fn worst_choice(&self, cx: &Context<'_>) -> Option<(LinkRef, Span)> {
        let chosen: heapless::Vec<Handle, 2> = (0..CHOSEN)
            .filter_map(|n| {
                let target = self.state.secret.wrapping_add(n);
                nearest_neighbour(cx, Handle(super::scatter(target).to_be_bytes()))
            })
            .collect();
        let own = cx.out.links.iter().filter(|(_, link)| {
            link.open.active && link.open.ours && !chosen.contains(&link.handle)
        });
        let far = own.filter_map(|(idx, link)| Some((LinkRef { idx, id: link.id }, link.rtt?)));
        far.max_by_key(|(at, rtt)| (*rtt, at.id))
    }
}

/// Counts the active neighbours. With `asked`, pending requests count too.
pub(super) fn count_active(cx: &Context<'_>, asked: bool) -> usize {
    let count = |link: &Link| link.open.active || asked && link.open.asked.is_some();
    cx.out.links.iter().filter(|(_, link)| count(link)).count()
}

/// The active neighbour that makes room for a node in need: the one with the longest round trip,
/// except for the two oldest. Spec OVL-10.
fn to_evict(cx: &Context<'_>) -> Option<LinkRef> {
    let mut old: heapless::Vec<(Instant, LinkRef), 64> = heapless::Vec::new();
    for (idx, link) in cx.out.links.iter() {
        if link.open.active {
            let _more_are_not_looked_at = old.push((link.open.since, LinkRef { idx, id: link.id }));
        }
    }
    old.sort_unstable_by_key(|(since, at)| (*since, at.id));
    let trip = |at: LinkRef| cx.out.link(at).and_then(|link| link.rtt);
    old.iter()
        .skip(2)
        .max_by_key(|(since, at)| (trip(*at), *since))
        .map(|(_, at)| *at)
}

fn nearest_neighbour(cx: &Context<'_>, target: Handle) -> Option<Handle> {
    let near = cx.out.links.iter().filter(|(_, link)| link.open.active);
    near.map(|(_, link)| link.handle)
        .min_by_key(|handle| super::distance(target, *handle))
}
