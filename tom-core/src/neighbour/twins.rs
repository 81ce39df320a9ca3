//! Two nodes with one key, as when a data folder was copied. A neighbour that both have dialled notices
//! that both answer, and tells them. Spec: link, "Twins".

use super::TWIN;
use crate::api::Event;
use crate::concern::Inputs;
use crate::config::Profile;
use crate::context::Context;
use crate::egress::{LinkJob, LinkRef, Queue};
use crate::identity::PublicKey;
use crate::open::Node;
use crate::time::{Instant, Span};
use crate::wire::{Hello, Ping};

/// After this long, a restarted node's old link is dead, and a duplicate link is closed.
const SETTLE: Span = Span::from_secs(5);
/// How long to wait for both links to answer.
const ANSWER: Span = Span::from_secs(3);

/// The progress of checking whether two links with one key lead to two nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Twin {
    /// No check is running.
    #[default]
    None,
    /// A PING is due.
    Due,
    /// A PING was sent.
    Asked,
    /// The PING was answered.
    Here,
    /// The twin was reported.
    Told,
}

pub(crate) struct Twins;

impl<'a, H: Node<'a>> Inputs<H> for Twins {
    fn on_second_link(host: &mut H, peer: &PublicKey) {
        let cx = host.context();
        if cx.config.profile != Profile::Full {
            return;
        }
        cx.out.links.for_each_mut(|link| {
            if link.peer == *peer && link.open.twin != Twin::Told && !link.is_spare() {
                link.open.twin = Twin::Due;
            }
        });
        check_in(cx, SETTLE);
    }

    /// The reply to any PING shows that the peer is alive on this link.
    fn on_pong(host: &mut H, at: LinkRef, _: Ping) {
        if let Some(link) = host.context().out.link_mut(at)
            && link.open.twin == Twin::Asked
        {
            link.open.twin = Twin::Here;
        }
    }

    fn tick(host: &mut H) {
        check_links(host.context());
    }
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

/// Whether the peer has another link whose state satisfies `is`.
fn has_other(cx: &Context<'_>, at: LinkRef, peer: &PublicKey, is: impl Fn(Twin) -> bool) -> bool {
    let mut links = cx.out.links.iter();
    links.any(|(idx, link)| idx != at.idx && link.peer == *peer && is(link.open.twin))
}

/// Pings all suspect links. Later, warns each peer that answered on two.
fn check_links(cx: &mut Context<'_>) {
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
                cx.out.push_ping(at, nonce);
                check_in(cx, ANSWER);
                Twin::Asked
            }
            Twin::Here if has_other(cx, at, &peer, |other| other >= Twin::Here) => {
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
