//! Which posts need something done, so that a group's run looks at no others.
//!
//! Only a post itself says what it needs. The agenda may list more than that, and drops such an entry when it is met.
//! It never lists less, as long as it is told of each post that gains a plan, a copy to send or a receipt to wait for.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::Instant;

use super::held::{Held, Plan};
use super::held_posts::HeldPosts;
use super::serials::{Serial, SerialsByMember};
use crate::context::Alarm;
use crate::wire::roster::ShortId;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Order {
    OldestFirst,
    NewestFirst,
}

#[derive(Debug, Default)]
pub(super) struct Agenda {
    /// The posts that the next [update](Self::update) looks at, by their places.
    changed: BTreeSet<(u64, ShortId)>,
    ids: BTreeMap<Serial, ShortId>,
    next_serial: Serial,
    /// When each plan takes its next step, in milliseconds.
    plans: BTreeSet<(u64, ShortId)>,
    /// The posts of which a member is to get a copy.
    copies: SerialsByMember,
    /// The posts that a member may be offered.
    offers: SerialsByMember,
}

impl Agenda {
    /// A post is new, or its plan, its queue or its `owed` changes before the next update.
    pub(super) fn note_change(&mut self, held: &Held) {
        self.changed.insert((held.place, held.id()));
    }

    /// Lists what the changed posts need. Restored ones come in any order, so they get their serials only here.
    pub(super) fn update(&mut self, posts: &mut HeldPosts) {
        while let Some((_, id)) = self.changed.pop_first() {
            let Some(held) = posts.get_mut(&id).filter(|held| !held.is_over) else {
                continue;
            };
            let serial = *held.serial.get_or_insert_with(|| self.new_serial(id));
            for number in held.queue.iter() {
                self.copies.insert(held.key_of(number), serial);
            }
            match held.plan {
                Plan::HandOver { until, .. } | Plan::StandBy(until) => {
                    self.plans.insert((until.as_millis(), id));
                }
                Plan::Nothing => {
                    for number in held.owed.iter() {
                        self.offers.insert(held.key_of(number), serial);
                    }
                }
            }
        }
    }

    fn new_serial(&mut self, id: ShortId) -> Serial {
        let serial = self.next_serial;
        self.next_serial += 1;
        self.ids.insert(serial, id);
        serial
    }

    pub(super) fn forget(&mut self, held: &Held) {
        let Some(serial) = held.serial else {
            return;
        };
        self.ids.remove(&serial);
        for member in &held.to.members {
            self.copies.remove(&member.key, serial);
            self.offers.remove(&member.key, serial);
        }
    }

    /// Takes out a post whose plan may be due. If there is none, it sets the alarm for the next.
    pub(super) fn take_due_plan(&mut self, now: Instant, alarm: &mut Alarm) -> Option<ShortId> {
        let (millis, _) = self.plans.first()?;
        if !alarm.check(now, Instant::from_millis(*millis)) {
            return None;
        }
        self.plans.pop_first().map(|(_, id)| id)
    }

    pub(super) const fn has_copies(&self) -> bool {
        !self.copies.is_empty()
    }

    /// The oldest post that is queued for a member that is not busy.
    pub(super) fn next_to_copy(
        &mut self,
        posts: &HeldPosts,
        busy: &[PublicKey],
    ) -> Option<ShortId> {
        loop {
            let (serial, member) = self.copies.lowest_except(busy)?;
            match self.post(posts, serial) {
                Some(held) if held.is_queued_for(&member) => return Some(held.id()),
                Some(_) | None => self.copies.remove(&member, serial),
            }
        }
    }

    pub(super) fn note_copy_sent(&mut self, held: &Held, member: &PublicKey) {
        if let Some(serial) = held.serial {
            self.copies.remove(member, serial);
        }
    }

    /// Up to `most` of the posts that this node may offer a member by now.
    pub(super) fn offers_for(
        &mut self,
        posts: &HeldPosts,
        member: &PublicKey,
        order: Order,
        most: usize,
    ) -> Vec<ShortId> {
        let mut ids = Vec::new();
        let mut outdated = Vec::new();
        let mut serials = self.offers.of(member);
        while ids.len() < most {
            let next = match order {
                Order::OldestFirst => serials.next(),
                Order::NewestFirst => serials.next_back(),
            };
            let Some(serial) = next else { break };
            match self.post(posts, serial) {
                Some(held) if held.plan == Plan::Nothing && held.is_owed_to(member) => {
                    ids.push(held.id());
                }
                Some(_) | None => outdated.push(serial),
            }
        }
        drop(serials);
        for serial in outdated {
            self.offers.remove(member, serial);
        }
        ids
    }

    fn post<'a>(&self, posts: &'a HeldPosts, serial: Serial) -> Option<&'a Held> {
        posts.get(self.ids.get(&serial)?)
    }
}
