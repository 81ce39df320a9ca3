//! Those who have come by an invite. Whoever has one can come under any number of keys. Spec RDV-3, RDV-18.

use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::UnixTime;

use super::tickets::week_of;

const CAPACITY: usize = 96;
const SHARE_OF_TICKET: usize = 32;
/// Only one that has had no link for so many weeks makes room.
const STALE_AFTER: u32 = 26;

/// Tells a node's tickets apart.
pub(crate) type TicketName = [u8; 4];

#[derive(Clone, Copy, Debug)]
pub(super) struct Invitee {
    pub(super) peer: PublicKey,
    pub(super) ticket: TicketName,
    /// That of its last link. 0: it is not known, and counts from the next review.
    pub(super) week: u32,
}

/// The oldest comes first.
#[derive(Debug, Default)]
pub(super) struct Invitees(Vec<Invitee>);

impl Invitees {
    pub(super) fn iter(&self) -> impl Iterator<Item = &Invitee> {
        self.0.iter()
    }

    pub(super) fn admit(&mut self, new: Invitee) {
        let siblings = self.0.iter().filter(|it| it.ticket == new.ticket);
        if siblings.count() >= SHARE_OF_TICKET || self.0.iter().any(|it| it.peer == new.peer) {
            return;
        }
        let is_stale = |it: &Invitee| new.week.saturating_sub(it.week) > STALE_AFTER;
        if self.0.len() == CAPACITY
            && let Some(stale) = self.0.iter().position(is_stale)
        {
            self.0.remove(stale);
        }
        if self.0.len() < CAPACITY {
            self.0.push(new);
        }
    }

    /// Forgets those who are blocked, and notes who has a link.
    pub(super) fn review(
        &mut self,
        time: UnixTime,
        is_blocked: impl Fn(&PublicKey) -> bool,
        is_linked: impl Fn(&PublicKey) -> bool,
    ) {
        self.0.retain(|it| !is_blocked(&it.peer));
        for invitee in &mut self.0 {
            if invitee.week == 0 || is_linked(&invitee.peer) {
                invitee.week = week_of(time);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::key;

    fn admit(all: &mut Invitees, numbers: core::ops::Range<u8>, ticket: u8, week: u32) {
        for peer in numbers.map(key) {
            let ticket = [ticket; 4];
            all.admit(Invitee { peer, ticket, week });
        }
    }

    #[test]
    fn newcomers_displace_only_those_who_have_long_stayed_away() {
        let mut all = Invitees::default();
        let has = |all: &Invitees, number| all.iter().any(|it| it.peer == key(number));
        admit(&mut all, 0..5, 1, 100);
        admit(&mut all, 5..100, 1, 100);
        admit(&mut all, 100..200, 2, 101);
        admit(&mut all, 200..250, 3, 102);
        assert_eq!(all.iter().count(), CAPACITY);
        assert!([0, 4, 100, 200].iter().all(|it| has(&all, *it)));
        admit(&mut all, 250..251, 4, 126);
        assert!(!has(&all, 250));
        admit(&mut all, 250..251, 5, 127);
        assert!(has(&all, 250) && !has(&all, 0));
    }
}
