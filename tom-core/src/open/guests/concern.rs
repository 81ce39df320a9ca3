//! How guests plug into the node: their frames, their timer, and what they need from others.

use super::announce::{SOON, is_gateway, own_frame};
use super::follow::seen_block;
use super::pointers::{Claim, entrances_of};
use super::{Guests, Store};
use crate::concern::{Concern, Inputs, Lend, UNKNOWN_FRAME};
use crate::context::{Context, Step};
use crate::egress::{Link, LinkRef};
use crate::entropy::Drbg;
use crate::error::DropReason;
use crate::identity::PublicKey;
use crate::open::neighbours::TAKES_PART;
use crate::open::overlay::{self, learn};
use crate::open::ring::{Ring, Via};
use crate::routing::Router;
use crate::time::Span;
use crate::timer::{Deadlines, Timer};
use crate::wire::open::{GUEST, GuestFrame, UNLISTED};
use crate::wire::{Handle, Hello, Reference};

/// How often pointers that have ended are removed.
const PURGE: Span = Span::from_secs(60);

/// The table of pointers and those it borrows.
pub(crate) type Borrowed<'t, 'a> = (
    Guests<'t>,
    &'t mut Context<'a>,
    &'t mut Router<'a>,
    Ring<'t>,
);

/// The node around a gateway or a keeper.
pub(crate) trait Host<'a>: overlay::Host<'a> + Lend<'a, Store> {
    /// `None`: the node is neither.
    fn guests(&mut self) -> Option<Borrowed<'_, 'a>>;
    /// Mail that is held here may have a new way to this guest.
    fn pointer_stored(&mut self, guest: Handle);
    /// Mail that waited for this node to be dialled needs another way.
    fn entrance_failed(&mut self, node: &PublicKey);
}

impl Concern for Guests<'_> {
    fn deadlines(&mut self, next: &mut Deadlines) {
        next.add(Timer::Overlay, self.state.due);
    }

    fn streams(&mut self, _: &mut impl FnMut(&mut Drbg)) {}
}

impl<'a, H: Host<'a>> Inputs<H> for Store {
    const FRAMES: &'static [u8] = &[GUEST, UNLISTED];

    /// Spec GST-1, GST-5.
    fn frame(host: &mut H, at: LinkRef, ftype: u8, body: &[u8]) -> Step {
        let (Some(_), cx) = Lend::<Self>::lend(host) else {
            return UNKNOWN_FRAME;
        };
        if ftype == GUEST {
            GuestFrame::parse(body)?;
            return Err(DropReason::WrongLink.into());
        }
        if !body.is_empty() {
            return Err(DropReason::BadLength.into());
        }
        let link = cx.out.link_mut(at).ok_or(DropReason::UnknownLink)?;
        link.open.guests.is_unlisted = true;
        Ok(None)
    }

    fn tick(host: &mut H) {
        let (Some(store), cx) = Lend::<Self>::lend(host) else {
            return;
        };
        if store.state.due.take_if(|due| *due <= cx.now).is_none() {
            return;
        }
        if cx.config.open.is_none() {
            return store.view().tell_gateways(cx);
        }
        let Some((mut guests, cx, routing, mut ring)) = host.guests() else {
            return;
        };
        guests.tell_gateways(cx);
        guests.announce(cx, routing, &mut ring);
        guests.purge(cx.now);
        if !guests.pointers.is_empty() {
            guests.state.plan(cx.now.plus(PURGE));
        }
    }

    /// Every HELLO passes here, and an UNLISTED may still follow it.
    fn on_clock_heard(host: &mut H, at: LinkRef, hello: &Hello) {
        if let Some((guests, cx, ..)) = host.guests()
            && is_gateway(cx)
            && (hello.features & TAKES_PART == 0 || cx.out.link_is(at, Link::is_spare))
        {
            guests.state.plan(cx.now.plus(SOON));
        }
    }

    #[inline]
    fn on_proof(host: &mut H, at: LinkRef, reference: Reference) {
        if let Some((mut guests, cx, routing, _)) = host.guests()
            && !guests.pointers.is_empty()
            && let Some(copy) = routing.returning_mut(reference)
        {
            guests.on_proof(cx, copy.dst, at);
        }
    }

    fn on_dial_failed(host: &mut H, peer: &PublicKey) {
        host.entrance_failed(peer);
    }
}

/// A GUEST has come along the ring. Spec GST-4, GST-6.
pub(crate) fn on_frame<'a>(host: &mut impl Host<'a>, via: Via, body: &[u8]) -> Step {
    host.guests().ok_or(DropReason::UnknownFrame)?;
    let GuestFrame { guest, peer_record } = GuestFrame::parse(body)?;
    let Some(signer) = learn(host, via.link(), &peer_record)? else {
        return Ok(None);
    };
    if matches!(via, Via::Route(..)) {
        keep(host, via, guest, signer);
    } else if let Some((mut guests, cx, routing, mut ring)) = host.guests()
        && is_gateway(cx)
    {
        guests.on_summons(cx, routing, &mut ring, guest, signer);
    }
    Ok(None)
}

/// Stores a gateway's claim, or asks the gateway to bring it itself. Spec GST-6.
fn keep<'a>(host: &mut impl Host<'a>, via: Via, guest: Handle, gateway: Handle) -> Option<()> {
    let (mut guests, cx, _, mut ring) = host.guests()?;
    // Unless it is new, the peer record in the frame has not been verified.
    let verified = ring.peers.get(gateway)?.peer_record()?;
    let link = cx.out.link(via.link())?;
    let is_direct = link.handle == gateway;
    // It outlasts one lost announcement, whatever their jitter.
    let life = Span::from_millis(ring.rules.epoch.as_millis() * 5 / 2);
    let claim = Claim {
        guest,
        gateway,
        entrances: entrances_of(&verified),
        block: is_direct.then(|| seen_block(link)),
        until: cx.now.plus(life),
    };
    if guests.store(claim) {
        guests.state.plan(cx.now.plus(PURGE));
        host.pointer_stored(guest);
    } else if !is_direct {
        let summons = own_frame(&ring, guest)?;
        ring.reply(cx, via, &summons);
    }
    Some(())
}
