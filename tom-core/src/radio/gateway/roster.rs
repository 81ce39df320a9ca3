//! A gateway's guests, and the links that its node has to some of them. Spec: radio, "Gateways".

use core::mem;

use super::rows::{Blank, Rows};
use crate::api::LinkId;
use crate::config::MAX_LIFE;
use crate::identity::PublicKey;
use crate::radio::CHANNEL;
use crate::radio::links::Offer;
use crate::radio::packet::{Short, join};
use crate::radio::queue::NEVER;
use crate::time::Instant;
use crate::wire::Handle;

const GUESTS_PER_LINK: usize = 32;
/// A stored guest: its key, its next hop and its habit.
const STORED: usize = 35;

/// When a guest's receiver is on. Spec SLP-7.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::radio) enum Habit {
    Listens = 0,
    /// It has sent AWAKE. Anybody could have, so it is still tried now and then.
    MaySleep = 1,
    Sleeps = 2,
}

/// A node that has proved its key to this gateway.
#[derive(Clone, Copy, Debug)]
pub(in crate::radio) struct Guest {
    pub(super) key: PublicKey,
    pub(super) handle: Handle,
    /// It keeps this number between its links, since the node takes an answer only from the link of its envelope.
    pub(super) link: LinkId,
    pub(in crate::radio) habit: Habit,
    pub(in crate::radio) via: Option<Short>,
    /// The time in its latest JOIN or REJOIN.
    pub(super) unix: u32,
    /// It is given up then, unless it is heard before.
    pub(super) until: Instant,
    pub(super) awake_until: Instant,
    /// How many envelopes in a row were sent unasked and not proven, and when the last was.
    pub(super) misses: u8,
    pub(super) missed_at: Instant,
    /// An envelope has come for somebody with the same short name who is no guest.
    pub(super) has_namesake: bool,
}

impl Blank for Guest {
    const BLANK: Self = Self {
        key: CHANNEL,
        handle: Handle::NONE,
        link: LinkId(0),
        habit: Habit::Listens,
        via: None,
        unix: 0,
        until: NEVER,
        awake_until: Instant::ZERO,
        misses: 0,
        missed_at: Instant::ZERO,
        has_namesake: false,
    };
}

/// The node's link to a guest.
#[derive(Clone, Copy, Debug)]
pub(in crate::radio) struct GuestLink {
    pub(in crate::radio) key: PublicKey,
    pub(in crate::radio) offer: Offer,
    /// The node has yet to be told that it is down.
    pub(in crate::radio) leaves: bool,
    always_listens: bool,
}

#[derive(Clone, Debug)]
pub(in crate::radio) struct Roster<const GUESTS: usize> {
    /// The one that was heard longest ago first, as are the links.
    pub(super) guests: Rows<Guest, GUESTS_PER_LINK, GUESTS>,
    pub(in crate::radio) links: heapless::Vec<GuestLink, GUESTS>,
    /// No guest is given up before.
    pub(super) due: Instant,
    pub(in crate::radio) version: u32,
    numbered: u16,
}

impl<const GUESTS: usize> Roster<GUESTS> {
    pub(in crate::radio) const EMPTY: Self = Self {
        guests: Rows::EMPTY,
        links: heapless::Vec::new(),
        due: NEVER,
        version: 0,
        numbered: 0,
    };

    pub(in crate::radio) fn get(&self, handle: Handle) -> Option<&Guest> {
        self.guests.iter().find(|guest| guest.handle == handle)
    }

    pub(in crate::radio) fn get_mut(&mut self, handle: Handle) -> Option<&mut Guest> {
        self.guests.iter_mut().find(|guest| guest.handle == handle)
    }

    pub(in crate::radio) fn keys(&self) -> impl Iterator<Item = &PublicKey> {
        self.guests.iter().map(|guest| &guest.key)
    }

    pub(in crate::radio) fn stored(&self) -> impl Iterator<Item = u8> {
        self.guests.iter().flat_map(|guest| {
            let via = guest.via.unwrap_or(Short::ALL);
            let mut stored = [0; STORED];
            join(
                &mut stored,
                &[guest.key.as_bytes(), &via.0, &[guest.habit as u8]],
            );
            stored
        })
    }

    /// Spec SLP-13.
    pub(in crate::radio) fn restore(&mut self, stored: &[u8], channel: LinkId) {
        for &[key @ .., via0, via1, habit] in stored.as_chunks::<STORED>().0 {
            if let Ok(key) = PublicKey::from_bytes(key)
                && let Some(habit) =
                    [Habit::Listens, Habit::MaySleep, Habit::Sleeps].get(usize::from(habit))
                && let Some(guest) = self.enrol(key, channel)
            {
                guest.habit = *habit;
                guest.via = Some(Short([via0, via1])).filter(|via| *via != Short::ALL);
            }
        }
    }

    /// An envelope has left for a guest. Spec RAD-43.
    pub(in crate::radio) fn await_proof(&mut self, handle: Handle, now: Instant) {
        let until = now.plus(MAX_LIFE);
        if let Some(guest) = self.get_mut(handle) {
            guest.until = guest.until.min(until);
            self.due = self.due.min(until);
        }
    }

    pub(in crate::radio) fn on_proof(&mut self, handle: Handle) {
        if let Some(guest) = self.get_mut(handle) {
            guest.until = NEVER;
        }
    }

    /// The guests that share a short name, but no more than one packet may wake.
    pub(super) fn named(&self, name: Short) -> heapless::Vec<Handle, 4> {
        let handles = self.guests.iter().map(|guest| guest.handle);
        handles
            .filter(|handle| Short::of(*handle) == name)
            .take(4)
            .collect()
    }

    /// The node has an envelope for `dst`. If that is a forgotten sleeper, a guest with the same short name would keep
    /// it from ever being told so. Spec SLP-12.
    pub(in crate::radio) fn note_recipient(&mut self, dst: Handle) {
        if self.get(dst).is_none()
            && let Some(guest) = self.first_named(Short::of(dst))
        {
            guest.has_namesake = true;
        }
    }

    pub(super) fn take_namesake(&mut self, name: Short) -> bool {
        let mut guests = self.guests.iter_mut();
        guests.any(|guest| Short::of(guest.handle) == name && mem::take(&mut guest.has_namesake))
    }

    fn first_named(&mut self, name: Short) -> Option<&mut Guest> {
        let mut guests = self.guests.iter_mut();
        guests.find(|guest| Short::of(guest.handle) == name)
    }

    /// Finds or adds a guest. Its link gets a number above that of the `channel`.
    pub(super) fn enrol(&mut self, key: PublicKey, channel: LinkId) -> Option<&mut Guest> {
        let handle = key.handle();
        if self.get(handle).is_none() {
            if self.guests.free() == 0 {
                self.give_up(0);
            }
            let link = self.number_link(channel)?;
            self.guests.append(&[Guest {
                key,
                handle,
                link,
                ..Guest::BLANK
            }])?;
            self.note_change();
        }
        self.get_mut(handle).filter(|guest| guest.key == key)
    }

    pub(super) fn set_habit(&mut self, handle: Handle, habit: Habit) {
        if let Some(guest) = self.get_mut(handle).filter(|guest| guest.habit != habit) {
            guest.habit = habit;
            self.note_change();
        }
    }

    const fn note_change(&mut self) {
        self.version = self.version.wrapping_add(1);
    }

    fn number_link(&mut self, channel: LinkId) -> Option<LinkId> {
        for _ in 0..u16::MAX {
            self.numbered = self.numbered.checked_add(1).unwrap_or(1);
            let link = LinkId(channel.0.wrapping_add(self.numbered.into()));
            if self.guests.iter().all(|guest| guest.link != link) {
                return Some(link);
            }
        }
        None
    }

    /// Makes a guest the newest, and offers the node a link to it. Spec SLP-8.
    pub(super) fn welcome(&mut self, handle: Handle, now: Instant) -> Option<()> {
        let at = self
            .guests
            .iter()
            .position(|guest| guest.handle == handle)?;
        self.guests.get_mut(at..)?.rotate_left(1);
        let guest = self.guests.last_mut()?;
        guest.until = NEVER;
        let known = self
            .links
            .iter()
            .position(|link| link.offer.link == guest.link);
        let link = GuestLink {
            key: guest.key,
            offer: known.map_or(Offer::new(guest.link, now), |at| {
                self.links.remove(at).offer
            }),
            leaves: false,
            always_listens: guest.habit == Habit::Listens,
        };
        // The last entry is for the link that comes while another leaves.
        if self.links.len() + 1 >= GUESTS
            && let Some(oldest) = self.links.iter_mut().min_by_key(|link| link.always_listens)
        {
            oldest.leaves = true;
        }
        self.links.push(link).ok()
    }

    pub(in crate::radio) fn dismiss(&mut self, handle: Handle) {
        if let Some(at) = self.guests.iter().position(|guest| guest.handle == handle) {
            self.give_up(at);
        }
    }

    fn give_up(&mut self, at: usize) {
        let Some(guest) = self.guests.get(at) else {
            return;
        };
        for link in &mut self.links {
            link.leaves |= link.offer.link == guest.link;
        }
        self.guests.remove(at..at + 1);
        self.note_change();
    }

    /// Spec RAD-43.
    pub(super) fn give_up_silent(&mut self, now: Instant) {
        if now < self.due {
            return;
        }
        while let Some(at) = self.guests.iter().position(|guest| guest.until <= now) {
            self.give_up(at);
        }
        self.due = self
            .guests
            .iter()
            .map(|guest| guest.until)
            .min()
            .unwrap_or(NEVER);
    }
}
