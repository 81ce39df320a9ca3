//! Two nodes with one key, as when a data folder was copied. A neighbour that both have dialled notices
//! that both answer, and tells them. Spec: link, "Twins".

use super::TWIN;
use crate::api::Event;
use crate::context::Context;
use crate::egress::{Link, LinkJob, LinkRef, Queue, Twin};
use crate::identity::PublicKey;
use crate::time::{Instant, Span};
use crate::wire::{Hello, Ping};

/// After this long, a restarted node's old link is dead, and a duplicate link is closed.
const SETTLE: Span = Span::from_secs(5);
/// How long to wait for both links to answer.
const ANSWER: Span = Span::from_secs(3);

/// A peer that has dialled this node does so again, and the older link is still up.
pub(crate) fn second_link(cx: &mut Context<'_>, peer: &PublicKey) {
    each_of(cx, peer, |link| {
        if link.open.twin != Twin::Told {
            link.open.twin = Twin::Due;
        }
    });
    check_in(cx, SETTLE);
}

fn check_in(cx: &mut Context<'_>, wait: Span) {
    let due = cx.now.plus(wait).as_secs();
    cx.own.twins = u32::try_from(due).unwrap_or_default();
}

/// When the next step of the check is due.
pub(crate) fn deadline(cx: &Context<'_>) -> Option<Instant> {
    let due = u64::from(cx.own.twins);
    (due > 0).then(|| Instant::ZERO.plus(Span::from_secs(due)))
}

fn each_of(cx: &mut Context<'_>, peer: &PublicKey, mut what: impl FnMut(&mut Link)) {
    let mut next = cx.out.links.oldest();
    while let Some(idx) = next {
        next = cx.out.links.after(idx);
        if let Some(link) = cx.out.links.get_mut(idx).filter(|it| it.peer == *peer) {
            what(link);
        }
    }
}

/// Whether the peer has another link whose state satisfies `is`.
fn has_other(cx: &Context<'_>, at: LinkRef, peer: &PublicKey, is: impl Fn(Twin) -> bool) -> bool {
    let mut links = cx.out.links.iter();
    links.any(|(idx, link)| idx != at.idx && link.peer == *peer && is(link.open.twin))
}

/// Pings all suspect links. Later, warns each peer that answered on two.
pub(crate) fn tick(cx: &mut Context<'_>) {
    if deadline(cx).is_none_or(|due| due > cx.now) || !cx.out.has_room() {
        return;
    }
    cx.own.twins = 0;
    let nonce = cx.now.as_millis() as u32;
    let mut next = cx.out.links.oldest();
    while let Some(idx) = next {
        next = cx.out.links.after(idx);
        let Some(link) = cx.out.links.get(idx) else {
            continue;
        };
        let (at, peer, twin) = (LinkRef { idx, id: link.id }, link.peer, link.open.twin);
        let becomes = match twin {
            Twin::Due if has_other(cx, at, &peer, |_| true) => {
                cx.out.push(
                    at,
                    Queue::Control,
                    LinkJob::Ping(Ping {
                        nonce,
                        reply: false,
                    }),
                );
                check_in(cx, ANSWER);
                Twin::Asked
            }
            Twin::Here if has_other(cx, at, &peer, |it| it >= Twin::Here) => {
                cx.out.push(at, Queue::Control, LinkJob::Twin);
                Twin::Told
            }
            // Links later in this loop still need to see that this one answered.
            Twin::Here | Twin::Told => twin,
            Twin::None | Twin::Due | Twin::Asked => Twin::None,
        };
        if let Some(link) = cx.out.link_mut(at) {
            link.open.twin = becomes;
        }
    }
}

/// Records that the peer is alive on this link. The reply to any PING counts.
pub(crate) fn on_pong(cx: &mut Context<'_>, at: LinkRef) {
    if let Some(link) = cx.out.link_mut(at)
        && link.open.twin == Twin::Asked
    {
        link.open.twin = Twin::Here;
    }
}

/// A neighbour says that another node has this node's key.
pub(crate) fn on_hello(cx: &mut Context<'_>, at: LinkRef, hello: &Hello) {
    if hello.features & TWIN == 0 {
        return;
    }
    if let Some(link) = cx.out.link_mut(at)
        && link.open.twin != Twin::Told
    {
        link.open.twin = Twin::Told;
        let by = link.peer;
        cx.out.notify(Event::Twin { by });
    }
}
