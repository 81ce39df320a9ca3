//! Links of the open network: they come up, greet, fall idle and go. Spec: overlay, "Neighbours".

use super::concern::Host;
use super::dials::DIAL_LIFE;
use super::publish::{SETTLE, changed, sign};
use super::{Chore, Tables};
use crate::api::LinkId;
use crate::context::Context;
use crate::egress::{Link, LinkJob, LinkRef, OverlayJob, Queue};
use crate::error::DropReason;
use crate::time::Span;
use crate::wire::{Handle, Hello, Ping};

/// The bits of HELLO's features that say: this node takes part, routes over the ring, and has roles.
/// Spec OVL-1, RNG-1, ACC-1.
const TAKES_PART: u32 = 1;
const ROUTES: u32 = 8;
const ROLES: u32 = 16;
pub(crate) const FEATURES: u32 = TAKES_PART | ROUTES | ROLES;
/// A member whose link went down is not chosen for this long. Spec RNG-13.
const LOST: Span = Span::from_secs(30);
/// The idle timeout of a temporary link. It is longer if the link has carried an envelope. Spec
/// OVL-15.
const IDLE: Span = Span::from_secs(15);
const IDLE_USED: Span = Span::from_secs(300);
/// A HELLO that may be lost is repeated this often. Spec OVL-1.
const GREET_AGAIN: Span = Span::from_secs(2);
/// Enough time to exchange HELLO and peer records.
const GREETED: Span = Span::from_secs(1);
/// The most requests answered per neighbour and minute. Spec OVL-8.
const REQUESTS_PER_MINUTE: u32 = 120;
/// The most peer records handled per neighbour and minute. Each new one costs a signature check.
const RECORDS_PER_MINUTE: u32 = 240;

/// A link has come up. With `introduced`, both ends dialled at once, which shows nothing about NATs.
pub(crate) fn link_up<'a>(host: &mut impl Host<'a>, at: LinkRef, handle: Handle, introduced: bool) {
    let Some((mut overlay, cx, _)) = host.overlay() else {
        return;
    };
    overlay.note_link(cx, at, introduced);
    let Some(dial) = overlay.forget_dial(handle) else {
        return;
    };
    overlay.ask_dialled(cx, at, handle);
    for dst in dial.reach.into_iter().filter(|dst| *dst != handle) {
        host.route_found(dst, at);
    }
}

/// A link is gone. A `successor` to the same peer takes over its role.
pub(crate) fn link_down<'a>(host: &mut impl Host<'a>, gone: &Link, successor: Option<LinkRef>) {
    let Some((mut overlay, cx, _)) = host.overlay() else {
        return;
    };
    overlay.meet(gone.handle, cx.now);
    let neighbour = overlay.forget_neighbour(cx, gone.id);
    match (neighbour, successor) {
        (Some(old), Some(at)) => {
            overlay.activate(cx, at);
            if let Some(new) = overlay.neighbour_mut(at) {
                (new.keeps, new.urgent) = (true, old.urgent);
            }
        }
        (Some(old), None) => {
            overlay.avoid(cx, gone.handle, LOST);
            overlay.note_loss(cx);
            if old.position.is_some() {
                host.member_lost();
            }
            return changed(host);
        }
        (None, None) if overlay.needs(gone.handle) => overlay.avoid(cx, gone.handle, LOST),
        (None, _) => {}
    }
    host.neighbours_changed();
}

/// A neighbour has said HELLO, for the first time or again. Spec OVL-1.
pub(crate) fn on_hello<'a>(host: &mut impl Host<'a>, at: LinkRef, hello: &Hello, first: bool) {
    let Some((mut overlay, cx, _)) = host.overlay() else {
        return;
    };
    overlay.review_soon(cx);
    if overlay.neighbours.is_empty() {
        overlay.soon(Chore::Review, cx.now);
    }
    if hello.features & TAKES_PART == 0 {
        return;
    }
    overlay.greeted(cx, at, hello, first);
    if !first {
        return;
    }
    if overlay.state.own.is_empty() {
        // The first neighbour gets this node's peer record at once.
        sign(host);
    }
    let Some((mut overlay, cx, _)) = host.overlay() else {
        return;
    };
    overlay.welcome(cx, at);
}

/// Answers a repeated HELLO: the neighbour has not received this node's. False: it is too soon. Spec OVL-26.
pub(crate) fn greet_again(cx: &mut Context<'_>, at: LinkRef) -> bool {
    let now = cx.now.as_millis() as u32;
    if let Some(link) = cx.out.link_mut(at)
        && u64::from(now.wrapping_sub(link.open.greeted_again)) >= GREET_AGAIN.as_millis()
    {
        link.open.greeted_again = now;
        return cx.out.push(at, Queue::Control, LinkJob::Hello);
    }
    false
}

/// Closes idle links, repeats HELLO where none came, and forgets what has expired. Spec OVL-15.
pub(super) fn tidy<'a>(host: &mut impl Host<'a>) {
    let Some((_, cx, _)) = host.overlay() else {
        return;
    };
    let crowded = cx.out.links.len() > cx.out.links.capacity() / 4 * 3;
    let mut soon = Span::from_secs(10);
    let mut next = cx.out.links.oldest();
    while let Some(idx) = next {
        let Some((_, cx, routing)) = host.overlay() else {
            return;
        };
        next = cx.out.links.after(idx);
        let Some(link) = cx.out.links.get(idx) else {
            continue;
        };
        let at = LinkRef { idx, id: link.id };
        if !link.greeted {
            soon = GREET_AGAIN;
            cx.out.push(at, Queue::Control, LinkJob::Hello);
        } else if is_spent(cx, link, crowded) {
            let keeps_standby = cx.config.punches() && !crowded;
            if !(keeps_standby && routing.is_standby(&cx.out, at.id)) {
                host.close_link(at.id);
            }
        }
    }
    host.tidy();
    let Some((mut overlay, cx, _)) = host.overlay() else {
        return;
    };
    overlay.soon(Chore::Tidy, cx.now.plus(soon));
    overlay.purge_expired(cx);
    overlay.purge_requests(cx);
}

impl Tables<'_> {
    /// Notes a new link. A dial from a stranger shows that this node can be dialled. Spec OVL-12.
    fn note_link(&mut self, cx: &mut Context<'_>, at: LinkRef, introduced: bool) {
        let now = cx.now;
        let Some(link) = cx.out.link_mut(at) else {
            return;
        };
        link.open.since = now;
        let handle = link.handle;
        let asked = self.dials.find(&handle.0).is_some();
        if link.dialed {
            link.open.ours = asked;
        } else if !asked && !introduced && self.is_stranger(handle, now) {
            link.open.stranger = true;
            let served = self.serves(now);
            self.state.reached = Some(now);
            if !served {
                self.soon(Chore::Review, now);
                self.soon(Chore::Sign, now.plus(SETTLE));
            }
        }
        self.meet(handle, now);
        self.soon(Chore::Tidy, now.plus(GREET_AGAIN));
    }

    /// Notes the HELLO of a member of the open network, and measures the round trip after the first.
    fn greeted(&mut self, cx: &mut Context<'_>, at: LinkRef, hello: &Hello, first: bool) {
        let now = cx.now;
        let Some(link) = cx.out.link_mut(at) else {
            return;
        };
        link.open.takes_part = true;
        link.open.routes = hello.features & ROUTES != 0;
        link.open.has_roles = hello.features & ROLES != 0;
        if !first {
            greet_again(cx, at);
            return;
        }
        let nonce = self.state.rng.next_u64() as u32;
        (link.open.pinged, link.open.ping) = (Some(now), nonce);
        cx.out.push(
            at,
            Queue::Control,
            LinkJob::Ping(Ping {
                nonce,
                reply: false,
            }),
        );
    }

    /// Introduces this node after a link's first HELLO. Spec OVL-21, RNG-17.
    fn welcome(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        let Some(link) = cx.out.link(at) else {
            return;
        };
        let (routes, by_driver) = (link.open.routes, link.dialed && !link.open.ours);
        let stranger = link.dialed && link.relays && !self.needs(link.handle);
        if routes {
            cx.out.push(at, Queue::Control, OverlayJob::Keep);
            if self.state.ring.position.is_some() {
                cx.out
                    .push(at, Queue::Control, OverlayJob::Links { resend: false });
            }
            if stranger {
                self.ask_stranger(cx, at);
            }
        }
        if by_driver && !self.neighbours.is_empty() && (!routes || self.knows_few()) {
            self.tell_peers(cx, at, true);
        }
        if self.state.meets == 0 {
            self.soon(Chore::Meet, cx.now.plus(SETTLE));
        }
    }

    /// Measures a link's round trip. Spec LNK-30.
    pub(crate) fn on_pong(&mut self, cx: &mut Context<'_>, at: LinkRef, ping: Ping) {
        if let Some(link) = cx.out.link_mut(at)
            && let Some(sent) = link.open.pinged.take_if(|_| link.open.ping == ping.nonce)
        {
            link.saw_rtt(cx.now.since(sent));
            self.review_soon(cx);
        }
    }

    /// Forgets peer records and dials that have expired.
    fn purge_expired(&mut self, cx: &Context<'_>) {
        let now = cx.now;
        let (unix, skew) = (cx.unix(), cx.config.skew);
        if let Some(unix) = unix {
            self.purge(unix, skew);
        }
        self.dials.retain(|dial| now.since(dial.at) < DIAL_LIFE);
    }
}

/// Whether a link has served its purpose and is to be closed. Spec OVL-15.
fn is_spent(cx: &Context<'_>, link: &Link, crowded: bool) -> bool {
    let now = cx.now;
    let open = &link.open;
    let idle = match open.used {
        Some(used) => now.since(used) >= IDLE_USED || crowded && now.since(used) >= IDLE,
        None => now.since(open.since) >= IDLE,
    };
    let ends = open.ours || crowded && !link.dialed;
    ends && idle
        && !open.active
        && open.asked.is_none_or(|at| now.since(at) >= IDLE)
        && cx.out.has_room()
}

/// The link to close so that a stranger can come: the one that has been idle longest. Spec OVL-15.
pub(crate) fn idlest(cx: &Context<'_>) -> Option<LinkId> {
    let now = cx.now;
    let links = cx.out.links.iter();
    let idle = links.filter(|(_, link)| {
        let quiet = link.open.used.is_none_or(|used| now.since(used) >= IDLE);
        quiet && !link.open.active && (link.open.released || now.since(link.open.since) >= GREETED)
    });
    idle.min_by_key(|(_, link)| (link.open.used.unwrap_or(link.open.since), link.id))
        .map(|(_, link)| link.id)
}

/// Charges one request to a neighbour's budget. Spec OVL-8.
pub(crate) fn may_request(cx: &mut Context<'_>, at: LinkRef) -> Result<(), DropReason> {
    let now = cx.now;
    let link = cx.out.link_mut(at).ok_or(DropReason::UnknownLink)?;
    if link.open.requests.take(now, REQUESTS_PER_MINUTE) {
        Ok(())
    } else {
        Err(DropReason::RateLimited)
    }
}

/// Charges one peer record to a neighbour's budget. Spec OVL-8.
pub(crate) fn may_send_record(cx: &mut Context<'_>, at: LinkRef) -> Result<(), DropReason> {
    let link = cx.out.link_mut(at).ok_or(DropReason::UnknownLink)?;
    link.open
        .records
        .take(cx.now, RECORDS_PER_MINUTE)
        .then_some(())
        .ok_or(DropReason::RateLimited)
}
