//! Chooses the offers and invitations to mention. Each sender has a share of the lines, and strangers share a few.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use tokio::time::Instant;

use super::item::{Item, sender};
use crate::shared::people::who::Directory;

/// The lines of one hour. What is left out is mentioned in a later hour, if it still waits.
const LINES_OF_CONTACT: usize = 20;
const LINES_OF_STRANGER: usize = 3;
const LINES_OF_ALL_STRANGERS: usize = 10;
const HOUR: Duration = Duration::from_secs(3_600);

#[derive(Debug)]
pub(crate) enum Announcement {
    Item(Item),
    /// These have used up their lines.
    More(Senders),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Senders {
    Contact(String),
    Strangers,
}

impl Senders {
    pub(crate) fn describe(&self, people: &Directory) -> String {
        let senders = match self {
            Self::Contact(address) => sender(people, address),
            Self::Strangers => "strangers".into(),
        };
        format!("more offers or invitations from {senders} wait")
    }
}

/// The node's limits on offers, invitations and contacts bound its tables.
pub(crate) struct Announcer {
    /// The ids of those that still wait.
    mentioned: BTreeSet<Vec<u8>>,
    hour_began: Instant,
    /// The rest is about this hour.
    left_out: BTreeSet<Vec<u8>>,
    lines_by_sender: BTreeMap<String, usize>,
    lines_of_strangers: usize,
    exhausted: BTreeSet<Senders>,
}

impl Announcer {
    pub(crate) const fn new(now: Instant) -> Self {
        Self {
            mentioned: BTreeSet::new(),
            hour_began: now,
            left_out: BTreeSet::new(),
            lines_by_sender: BTreeMap::new(),
            lines_of_strangers: 0,
            exhausted: BTreeSet::new(),
        }
    }

    /// Takes all that waits, and returns what [`Self::choose`] has to decide on.
    pub(crate) fn unmentioned(&mut self, mut items: Vec<Item>, now: Instant) -> Vec<Item> {
        if now - self.hour_began >= HOUR {
            let mentioned = std::mem::take(&mut self.mentioned);
            *self = Self::new(now);
            self.mentioned = mentioned;
        }
        let waiting: BTreeSet<&Vec<u8>> = items.iter().map(|item| &item.id.0).collect();
        self.mentioned.retain(|id| waiting.contains(id));
        self.left_out.retain(|id| waiting.contains(id));
        items.retain(|item| {
            !self.mentioned.contains(&item.id.0) && !self.left_out.contains(&item.id.0)
        });
        items
    }

    pub(crate) fn choose(
        &mut self,
        items: Vec<Item>,
        is_contact: impl Fn(&str) -> bool,
    ) -> Vec<Announcement> {
        let mut announcements = Vec::new();
        for item in items {
            let senders = if is_contact(&item.from) {
                Senders::Contact(item.from.clone())
            } else {
                Senders::Strangers
            };
            if self.take_line(&item.from, &senders) {
                self.mentioned.insert(item.id.0.clone());
                announcements.push(Announcement::Item(item));
                continue;
            }
            self.left_out.insert(item.id.0);
            if self.exhausted.insert(senders.clone()) {
                announcements.push(Announcement::More(senders));
            }
        }
        announcements
    }

    /// Returns false if the sender has none left.
    fn take_line(&mut self, from: &str, senders: &Senders) -> bool {
        let used = self.lines_by_sender.get(from).copied().unwrap_or(0);
        let has_line = match senders {
            Senders::Contact(_) => used < LINES_OF_CONTACT,
            Senders::Strangers => {
                used < LINES_OF_STRANGER && self.lines_of_strangers < LINES_OF_ALL_STRANGERS
            }
        };
        if has_line {
            self.lines_by_sender.insert(from.into(), used + 1);
            self.lines_of_strangers += usize::from(*senders == Senders::Strangers);
        }
        has_line
    }
}

#[cfg(test)]
mod tests {
    use tom::api::Hex;

    use super::super::item::Kind;
    use super::*;

    fn offer(from: &str, number: u32) -> Item {
        Item {
            kind: Kind::Offer { size: 1 },
            id: Hex(number.to_be_bytes().into()),
            from: from.into(),
            name: String::new(),
        }
    }

    fn lines(announcer: &mut Announcer, items: Vec<Item>, now: Instant) -> usize {
        let items = announcer.unmentioned(items, now);
        announcer.choose(items, |from| from == "ben").len()
    }

    #[test]
    fn a_crowd_of_strangers_gets_a_few_lines_and_silences_no_contact() {
        let now = Instant::now();
        let mut announcer = Announcer::new(now);
        let mut said = 0;
        for number in 0..1_000 {
            let items = vec![offer(&format!("eve {number}"), number)];
            said += lines(&mut announcer, items, now);
        }
        assert_eq!(said, LINES_OF_ALL_STRANGERS + 1);
        assert_eq!(announcer.lines_by_sender.len(), LINES_OF_ALL_STRANGERS);
        assert_eq!(announcer.left_out.len(), 1);
        assert_eq!(lines(&mut announcer, vec![offer("ben", 1_000)], now), 1);
    }

    #[test]
    fn each_is_mentioned_once_and_one_that_was_left_out_comes_in_the_next_hour() {
        let now = Instant::now();
        let mut announcer = Announcer::new(now);
        let items: Vec<Item> = (0..4).map(|number| offer("eve", number)).collect();
        assert_eq!(
            lines(&mut announcer, items.clone(), now),
            LINES_OF_STRANGER + 1
        );
        assert_eq!(lines(&mut announcer, items.clone(), now), 0);
        assert_eq!(lines(&mut announcer, items.clone(), now + HOUR), 1);
        assert_eq!(lines(&mut announcer, items, now + 2 * HOUR), 0);
    }
}
