//! A gateway takes a guest whose JOIN or REJOIN is authentic and fresh. Spec: radio, "Gateways"; sleep, "The time".

use subtle::ConstantTimeEq;

use super::Habit;
use crate::error::DropReason;
use crate::identity::{Keys, PublicKey};
use crate::radio::HOUR;
use crate::radio::notice::join_mac;
use crate::radio::packet::tag;
use crate::radio::receive::Step;
use crate::radio::rejoin::{GuestKey, Mac, Rejoin};
use crate::radio::router::Router;
use crate::wire::{Handle, Reference};

/// How many seconds a guest's clock may be ahead in a REJOIN.
const AHEAD: u32 = 300;
/// A clock that is off by so many seconds is not worth scarce airtime.
const NEAR_ENOUGH: u32 = 30;

/// Spec RAD-42.
pub(in crate::radio) fn on_join<const N: usize, const BYTES: usize, const GUESTS: usize>(
    router: &mut Router<N, BYTES, GUESTS>,
    keys: &impl Keys,
    guest: PublicKey,
    unix: u32,
    mac: Mac,
) -> Step {
    let expected = join_mac(keys, &guest, [&guest, &router.own], unix)?;
    if !bool::from(expected.ct_eq(&mac)) {
        return Err(DropReason::BadTag);
    }
    admit(router, guest, unix, Habit::Listens)
}

/// Answers even a REJOIN that is not fresh, since its sender may lack the time. Spec SLP-5.
pub(in crate::radio) fn on_rejoin<const N: usize, const BYTES: usize, const GUESTS: usize>(
    router: &mut Router<N, BYTES, GUESTS>,
    keys: &impl Keys,
    rejoin: &Rejoin,
    reference: Reference,
) -> Step {
    let guest = PublicKey::from_bytes(rejoin.key).map_err(|_| DropReason::WeakKey)?;
    let key = GuestKey::agree(keys, &guest, [&guest, &router.own])?;
    key.check(rejoin)?;
    let habit = if rejoin.sleeps() {
        Habit::Sleeps
    } else {
        Habit::MaySleep
    };
    let is_admitted = admit(router, guest, rejoin.unix, habit).is_ok();
    let has_time = router
        .unix()
        .is_some_and(|unix| unix.abs_diff(rejoin.unix) <= NEAR_ENOUGH);
    if is_admitted && has_time && router.is_thrifty() {
        return Ok(());
    }
    if let Some((unix, trail)) = router.unix().zip(router.trails.find(reference)) {
        let time = key.time(rejoin.mac, unix, router.habit_of(guest.handle()) == habit);
        router.pass_back(trail, tag::TIME, &time, None);
    }
    Ok(())
}

/// Gives up a guest that has another gateway now, and returns its handle. Spec DEV-20.
pub(in crate::radio) fn on_leave<const N: usize, const BYTES: usize, const GUESTS: usize>(
    router: &mut Router<N, BYTES, GUESTS>,
    keys: &impl Keys,
    rejoin: &Rejoin,
) -> Result<Handle, DropReason> {
    let guest = PublicKey::from_bytes(rejoin.key).map_err(|_| DropReason::WeakKey)?;
    GuestKey::agree(keys, &guest, [&guest, &router.own])?.check(rejoin)?;
    let handle = guest.handle();
    let is_recent = router
        .unix()
        .is_some_and(|unix| unix.abs_diff(rejoin.unix) <= AHEAD);
    let roster = &mut router.ways.roster;
    // One that has come back may have done so within the second.
    let is_newest = roster.get(handle).is_some_and(|it| it.unix < rejoin.unix);
    if !is_recent || !is_newest {
        return Err(DropReason::Replay);
    }
    roster.dismiss(handle);
    Ok(handle)
}

/// Takes a guest whose JOIN or REJOIN is authentic, if that is also fresh. Spec RAD-42, SLP-5.
fn admit<const N: usize, const BYTES: usize, const GUESTS: usize>(
    router: &mut Router<N, BYTES, GUESTS>,
    key: PublicKey,
    unix: u32,
    habit: Habit,
) -> Step {
    let now = router.unix().ok_or(DropReason::Replay)?;
    let is_rejoin = habit != Habit::Listens;
    let latest = now.saturating_add(AHEAD);
    let earliest = now.saturating_sub(2 * HOUR.as_secs() as u32);
    let handle = key.handle();
    // A time beyond the latest was taken while this gateway's clock was wrong.
    let previous = router
        .ways
        .roster
        .get(handle)
        .map(|guest| guest.unix)
        .filter(|it| *it <= latest);
    let is_fresh = if is_rejoin {
        (earliest..=latest).contains(&unix) && previous <= Some(unix)
    } else {
        (earliest..=now).contains(&unix) && previous < Some(unix)
    };
    if !is_fresh {
        return Err(DropReason::Replay);
    }
    let guest = router.ways.roster.enrol(key, router.settings().link);
    guest.ok_or(DropReason::ContactsFull)?.unix = unix;
    // A device that loses its RAM joins at every wake-up. Or it has new firmware, and listens.
    let habit = habit.max(router.habit_of(handle).min(Habit::MaySleep));
    router.ways.roster.set_habit(handle, habit);
    router.ways.roster.welcome(handle, router.now());
    Ok(())
}
