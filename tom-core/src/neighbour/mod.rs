//! What two neighbours say about themselves and their link: HELLO, PING, addresses and time. Spec: link.
//!
//! All state for this is part of the link's entry, so there are no tables here.

#[cfg(feature = "open")]
pub(crate) mod clocks;
#[cfg(feature = "open")]
pub(crate) mod observed;
#[cfg(feature = "open")]
pub(crate) mod twins;

use crate::api::Event;
use crate::config::Profile;
use crate::context::{Context, Fault, Step};
use crate::egress::{Egress, Encoded, FRAME_FLOOR, Link, LinkJob, LinkRef, Queue, Told, emit};
use crate::error::DropReason;
use crate::radio::CHANNEL;
use crate::time::UnixTime;
use crate::wire::{Candidates, Frame, Hello, Ping, Profile as WireProfile};

/// The bit of HELLO's features that says: another node has your key.
pub(crate) const TWIN: u32 = 4;
/// The most neighbours that vote on the time. Spec CON-14.
const VOICES: usize = 15;

/// Notes what a neighbour says of itself. True: it is the link's first HELLO. Spec LNK-12, LNK-8.
pub(crate) fn on_hello(cx: &mut Context<'_>, at: LinkRef, hello: &Hello) -> Result<bool, Fault> {
    let Some(link) = cx.out.link_mut(at) else {
        return Err(DropReason::UnknownLink.into());
    };
    link.max_frame = link.max_frame.min(hello.max_frame.max(FRAME_FLOOR));
    let did_relay = core::mem::replace(&mut link.relays, hello.profile.forwards());
    let first = !link.greeted;
    link.greeted = true;
    let (id, peer) = (link.id, link.peer);
    if did_relay != link.relays {
        crate::egress::relays::relink(&mut cx.out.links);
    }
    if first {
        cx.out.notify(Event::Neighbour { link: id, peer });
    }
    Ok(first)
}

pub(crate) fn encode_hello(cx: &Context<'_>, features: u32, space: &mut [u8]) -> Encoded {
    let unix = cx.unix().and_then(|unix| u32::try_from(unix).ok());
    let profile = match cx.config.profile {
        Profile::Leaf => WireProfile::LEAF,
        Profile::Relay => WireProfile::RELAY,
        Profile::Full => WireProfile::FULL,
    };
    let hello = Frame::Hello(Hello::new(profile, cx.own.max_frame, unix, features));
    #[cfg(all(feature = "open", not(target_family = "wasm")))]
    if cx.config.unlisted {
        return emit_unlisted(&hello, space);
    }
    emit(&hello, space)
}

/// Writes a HELLO and UNLISTED together, so that the second cannot be lost alone. Spec GST-5.
#[cfg(all(feature = "open", not(target_family = "wasm")))]
fn emit_unlisted(hello: &Frame<'_>, space: &mut [u8]) -> Encoded {
    let Ok(len) = hello.emit(space) else {
        return Encoded::NoRoom;
    };
    let Some(unlisted) = space.get_mut(len..).and_then(<[u8]>::first_chunk_mut) else {
        return Encoded::NoRoom;
    };
    *unlisted = [crate::wire::open::UNLISTED, 0, 0];
    Encoded::Done(len + unlisted.len())
}

/// Tells a neighbour the address it is seen at.
pub(crate) fn encode_observed(cx: &Context<'_>, at: LinkRef, space: &mut [u8]) -> Encoded {
    let Some(link) = cx.out.link(at) else {
        return Encoded::Gone;
    };
    match Candidates::parse(&link.observed) {
        Ok(list) => emit(&Frame::Candidates(list), space),
        Err(_) => Encoded::Gone,
    }
}

/// Answers a PING. Spec LNK-29, ACC-26.
#[cfg_attr(not(feature = "heap"), inline(never))]
pub(crate) fn on_ping(cx: &mut Context<'_>, at: LinkRef, ping: Ping) -> Step {
    let now = cx.now;
    let allowed = cx.out.link_mut(at).is_some_and(|link| {
        // Spec RNG-31.
        #[cfg(feature = "open")]
        if link.routes() {
            return link.pings.take(now, 60);
        }
        link.pings.take(now, 8)
    });
    if !allowed || cx.is_muted(at) {
        return Err(DropReason::RateLimited.into());
    }
    cx.out.push(
        at,
        Queue::Control,
        LinkJob::Ping(Ping {
            reply: true,
            ..ping
        }),
    );
    Ok(None)
}

/// Notes a neighbour's wall time. True: this node has no clock, and follows the median. Spec CON-12, CON-14.
pub(crate) fn hear_time(cx: &mut Context<'_>, at: LinkRef, unix: u32) -> bool {
    let now = cx.now;
    cx.clock.hint(now, UnixTime::from_secs(u64::from(unix)));
    let uptime = now.as_secs() as u32;
    if let Some(link) = cx.out.link_mut(at) {
        link.clock_base = unix.wrapping_sub(uptime);
        link.told = link.told.max(Told::Time);
    }
    if cx.clock.listens()
        && let Some(clock_base) = median_clock_base(&cx.out)
    {
        let unix = u64::from(clock_base.wrapping_add(uptime));
        cx.clock.agree(now, UnixTime::from_secs(unix));
        return true;
    }
    false
}

/// The median time of the oldest neighbours, as wall time at monotonic zero. Needs at least three.
/// With an even number, the earlier middle value is used. Spec CON-14.
fn median_clock_base(out: &Egress<'_>) -> Option<u32> {
    let said = voices(out, Link::time);
    let earlier = |of: u32| {
        said.iter()
            .filter(|(_, clock_base)| *clock_base <= of)
            .count()
    };
    let bases = said.iter().map(|(_, clock_base)| *clock_base);
    let upper = bases.filter(|base| earlier(*base) * 2 >= said.len());
    upper.min().filter(|_| said.len() >= 3)
}

/// A guest has no vote, unless there is nobody else. Spec GWY-9.
fn has_vote(out: &Egress<'_>, link: &Link) -> bool {
    let is_other = |other: &Link| other.handle != link.handle && other.peer != CHANNEL;
    !link.is_spare() || link.is_gateway() || !out.links.any(is_other)
}

/// Collects one vote per neighbour, however many links it has.
fn voices<'o>(
    out: &'o Egress<'_>,
    said: impl Fn(&Link) -> Option<u32>,
) -> heapless::Vec<(&'o Link, u32), VOICES> {
    let mut voices = heapless::Vec::<(&Link, u32), VOICES>::new();
    for (_, link) in out.links.iter() {
        if let Some(clock_base) = said(link)
            && has_vote(out, link)
            && voices.iter().all(|(other, _)| other.handle != link.handle)
            && voices.push((link, clock_base)).is_err()
        {
            break;
        }
    }
    voices
}
