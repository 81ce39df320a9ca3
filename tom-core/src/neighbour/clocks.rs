//! How a node finds out that its wall clock is wrong. Spec: conventions, "A clock that is wrong".

use super::voices;
use crate::clock::Clock;
use crate::context::Context;
use crate::egress::{Egress, Link, LinkJob, LinkRef, Queue, Told};
use crate::time::Span;
use crate::wire::Hello;

/// The bits of `features` that hold how many seconds the sender's clock is ahead of `unix`, without
/// the low byte. Spec CON-17.
const AHEAD: u32 = !0xff;
/// The bit that says that its neighbours' clocks outvote it.
const OUTVOTED: u32 = 2;

/// Clocks that agree seem to differ by fewer seconds, since HELLO rounds them.
const LEAST_LAG: u64 = 2;

/// Over a spare link with more patience than this, the time in a HELLO may be old.
const STALE_HELLO: Span = Span::from_secs(60);

/// Names this check in the list of concerns. A step of the time moves messages, so `dispatch` has its inputs.
pub(crate) struct Clocks;

#[derive(Clone, Debug, Default)]
pub(crate) struct LinkState {
    /// What the peer's own clock shows at our monotonic zero.
    own_clock_base: u32,
    /// Whether the peer may run on this machine.
    pub(crate) may_be_shared: bool,
}

/// What a neighbour's own clock shows at our monotonic zero, if it has told.
fn clock_of(link: &Link) -> Option<u32> {
    (link.told >= Told::Clock).then_some(link.open.clocks.own_clock_base)
}

/// The same, unless that may be this node's own clock. A carrier can lead to another process, but a gateway has
/// compared its clock with those of the network. Spec CON-31.
fn other_clock_of(link: &Link) -> Option<u32> {
    let may_be_shared = link.open.clocks.may_be_shared || link.is_spare() && !link.is_gateway();
    clock_of(link).filter(|_| !may_be_shared)
}

/// What HELLO says of the driver's clock.
pub(crate) const fn clock_bits(clock: &Clock) -> u32 {
    let ahead = (clock.ahead() as u32).wrapping_add(128) & AHEAD;
    if clock.outvoted() {
        ahead | OUTVOTED
    } else {
        ahead
    }
}

/// Notes what a neighbour's own clock shows. A leaf does not count: it often repeats what it heard.
/// Spec CON-15.
pub(crate) fn hear_own_clock(cx: &mut Context<'_>, at: LinkRef, hello: &Hello) {
    let uptime = cx.now.as_secs() as u32;
    let known = [cx.clock.own(cx.now), cx.unix()];
    if let Some(link) = cx.out.link_mut(at)
        && let Some(mut unix) = hello.unix
        && hello.profile.forwards()
    {
        if link.is_spare() && link.patience(0) > STALE_HELLO {
            unix = time_after_delay(link, unix, known);
            link.clock_base = unix.wrapping_sub(uptime);
        }
        let own = unix.wrapping_add(hello.features & AHEAD);
        link.open.clocks.own_clock_base = own.wrapping_sub(uptime);
        link.told = if hello.features & OUTVOTED == 0 {
            Told::Clock
        } else {
            Told::Outvoted
        };
    }
}

/// The time of a HELLO that may have been long on its way. One of this node's `known` times is right if the delay
/// explains the difference. Spec CAR-22.
fn time_after_delay(link: &Link, unix: u32, known: [Option<u64>; 2]) -> u32 {
    let longest_delay = link.patience(0).as_secs();
    let mut known = known.into_iter().flatten().map(|time| time as u32);
    let explained = known.find(|time| u64::from(time.wrapping_sub(unix)) <= longest_delay);
    // The patience for no bytes is three round trips.
    let one_way = link.speed.map_or(0, |it| it.patience(0).as_secs() / 6);
    explained.unwrap_or(unix.wrapping_add(one_way as u32))
}

/// Compares this node's clock with its neighbours'. Returns the seconds by which its time has stepped.
/// Spec CON-15, CON-16.
pub(crate) fn compare_clocks(cx: &mut Context<'_>) -> Option<i64> {
    let now = cx.now;
    let slack = cx.config.skew.as_secs() / 2;
    let uptime = now.as_secs() as u32;
    if let Some(own) = cx.clock.own(now)
        && let own = (own as u32).wrapping_sub(uptime)
        && let Some((clock_base, several)) = checked_clock_base(&cx.out, own, slack as u32)
    {
        let said = u64::from(clock_base.wrapping_add(uptime));
        cx.clock.check(now, said, several, slack);
    }
    cx.clock.stepped(now, slack)
}

/// Whether two clocks show this node's time, its own included. The times that neighbours use do not count, and one
/// clock is not enough: a single wrong one may have set all of those. Spec CON-27.
pub(crate) fn has_witness(cx: &Context<'_>) -> bool {
    let Some(unix) = cx.unix() else {
        return false;
    };
    let slack = cx.config.skew.as_secs() / 2;
    let used_base = unix.wrapping_sub(cx.now.as_secs()) as u32;
    let is_near =
        |base: &u32| u64::from(base.wrapping_sub(used_base).cast_signed().unsigned_abs()) <= slack;
    let others = voices(&cx.out, |link| other_clock_of(link).filter(is_near));
    let own = cx
        .clock
        .own(cx.now)
        .filter(|own| own.abs_diff(unix) <= slack);
    others.len() + usize::from(own.is_some()) >= 2
}

/// Whether its neighbours would all refuse what this node dates. Spec LET-8.
#[cfg(feature = "hybrid")]
pub(crate) fn is_contradicted(cx: &Context<'_>) -> bool {
    let own_base = cx.unix().unwrap_or_default().wrapping_sub(cx.now.as_secs()) as u32;
    let is_far = |base: u32| {
        u64::from(base.wrapping_sub(own_base).cast_signed().unsigned_abs())
            > cx.config.skew.as_secs()
    };
    // A neighbour that has no other may only repeat this node's time.
    let time_of = |link: &Link| match link.told {
        Told::Clock => Some(link.open.clocks.own_clock_base),
        Told::Nothing | Told::Time | Told::Outvoted => link.time(),
    };
    let mut times = cx.out.links.values().filter_map(time_of).peekable();
    times.peek().is_some() && times.all(is_far)
}

/// The seconds by which this node's time is behind that of its fastest relay. Spec CON-25.
pub(crate) fn lag_behind_relays(cx: &Context<'_>, unix: u64) -> u64 {
    let own_base = unix.wrapping_sub(cx.now.as_secs()) as u32;
    let relays = voices(&cx.out, |link| link.time().filter(|_| link.relays));
    let lags = relays
        .iter()
        .map(|(_, base)| u64::from(base.wrapping_sub(own_base)));
    let tolerated = lags.filter(|lag| (LEAST_LAG..=cx.config.skew.as_secs()).contains(lag));
    tolerated.max().unwrap_or(0)
}

pub(crate) fn greet_all(cx: &mut Context<'_>) {
    let mut next = cx.out.links.oldest();
    while let Some(idx) = next {
        next = cx.out.links.after(idx);
        if let Some(id) = cx.out.links.get(idx).map(|link| link.id) {
            cx.out
                .push(LinkRef { idx, id }, Queue::Control, LinkJob::Hello);
        }
    }
}

/// The neighbours' verdict on a node whose clock shows `own`: the time that most clocks, including
/// its own, show within `slack` seconds. A clock that is outvoted at its own node counts half. The
/// times that neighbours use break a tie. A single neighbour is believed only if this node dialled
/// it, or as its gateway. Also returns whether several neighbours took part. Spec CON-15.
fn checked_clock_base(out: &Egress<'_>, own: u32, slack: u32) -> Option<(u32, bool)> {
    // The nodes of one machine must not outvote another. Without one, they still have to agree on a time.
    let knows_other_clock = out.links.any(|link| other_clock_of(link).is_some());
    let voices = voices(out, |link| {
        if knows_other_clock {
            other_clock_of(link)
        } else {
            clock_of(link)
        }
    });
    if let [(only, _)] = voices.as_slice() {
        let mut links = out.links.iter().map(|(_, link)| link);
        let chosen = links.all(|link| link.handle != only.handle || link.dialed);
        return Some((only.time().filter(|_| chosen || only.is_gateway())?, false));
    }
    let votes = |time: u32| {
        let near = |said: u32| (said.wrapping_sub(time) as i32).unsigned_abs() <= slack;
        let (mut clocks, mut goers) = if near(own) { (2, 1) } else { (0, 0) };
        for (link, clock) in &voices {
            clocks += u32::from(near(*clock)) * (2 - u32::from(link.told == Told::Outvoted));
            goers += u32::from(link.time().is_some_and(near));
        }
        (clocks, goers)
    };
    let mut best = (votes(own), own);
    for (_, clock) in &voices {
        let votes = votes(*clock);
        if votes > best.0 {
            best = (votes, *clock);
        }
    }
    Some((best.1, true)).filter(|_| !voices.is_empty())
}
