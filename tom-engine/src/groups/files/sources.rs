//! The members that may have a file, and what is known of each. Spec GRP-28, GRP-29.

use alloc::vec::Vec;

use tom_core::entropy::Drbg;
use tom_core::identity::PublicKey;

use super::{Answer, Ask};
use crate::wire::roster::COMPUTER;

/// So many members are asked before the author is asked again.
const OTHERS_PER_ROUND: usize = 3;
/// A source is worth a change if it is this many times as fast.
const FASTER: u64 = 2;
/// Until so many sources have been measured, a fetch cannot tell what is slow.
const SAMPLES: usize = 3;

/// What has come of asking a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Finding {
    Unasked,
    Silent,
    Lacks,
    Has,
    /// It has found its copy changed. To ask again would only make it hash that again.
    Lost,
}

#[derive(Debug)]
struct Source {
    key: PublicKey,
    /// It runs on a battery, and is not the author.
    is_spared: bool,
    finding: Finding,
    /// Its last TRY has no answer, so it gets FETCH before it is ruled out.
    has_open_try: bool,
    /// It has been found away or without the file, since any member was last found to have it.
    is_ruled_out: bool,
    /// The bytes that it last sent within a review's period.
    speed: Option<u64>,
}

impl Source {
    const fn lacks_it(&self) -> bool {
        matches!(self.finding, Finding::Lacks | Finding::Lost)
    }
}

#[derive(Debug)]
pub(super) struct Sources {
    /// In an order of their own, so that the members of a crowd ask different ones.
    all: Vec<Source>,
    author: PublicKey,
    /// The author has been found away or without the file.
    is_author_missed: bool,
    /// Where the next round begins.
    next: usize,
}

impl Sources {
    /// Takes each member with the class of its device.
    pub(super) fn new(
        author: PublicKey,
        members: impl Iterator<Item = (PublicKey, u8)>,
        rng: &mut Drbg,
    ) -> Self {
        let mut all = Vec::new();
        for (key, class) in members {
            let last = all.len();
            all.push(Source {
                key,
                is_spared: class < COMPUTER && key != author,
                finding: Finding::Unasked,
                has_open_try: false,
                is_ruled_out: false,
                speed: None,
            });
            all.swap(last, rng.below(last as u64 + 1) as usize);
        }
        Self {
            all,
            author,
            is_author_missed: false,
            next: 0,
        }
    }

    pub(super) const fn count(&self) -> usize {
        self.all.len()
    }

    fn get(&self, key: &PublicKey) -> Option<&Source> {
        self.all.iter().find(|source| source.key == *key)
    }

    fn get_mut(&mut self, key: &PublicKey) -> Option<&mut Source> {
        self.all.iter_mut().find(|source| source.key == *key)
    }

    pub(super) fn has_asked(&self, key: &PublicKey) -> bool {
        self.get(key)
            .is_some_and(|source| source.finding != Finding::Unasked)
    }

    /// One that has lost its copy is no longer heard, or BUSY and GONE in turn would keep a search going for ever.
    pub(super) fn may_answer(&self, key: &PublicKey) -> bool {
        self.get(key)
            .is_some_and(|source| !matches!(source.finding, Finding::Unasked | Finding::Lost))
    }

    /// The author, unless it has left the group or is this node.
    pub(super) fn author(&self) -> Option<PublicKey> {
        self.get(&self.author).map(|source| source.key)
    }

    pub(super) fn has_author_lost_it(&self) -> bool {
        self.get(&self.author).is_some_and(Source::lacks_it)
    }

    pub(super) fn does_any_have_it(&self) -> bool {
        self.all.iter().any(|source| source.finding == Finding::Has)
    }

    pub(super) fn are_all_ruled_out(&self) -> bool {
        self.all.iter().all(|source| source.is_ruled_out)
    }

    pub(super) fn do_all_lack_it(&self) -> bool {
        let lacks_it = |source: &Source| source.is_ruled_out && source.lacks_it();
        self.all.iter().all(lacks_it)
    }

    /// Whom to ask next, in order. While a transfer has some speed, only those that may beat it.
    pub(super) fn next_round(&mut self, speed: Option<u64>) -> Vec<PublicKey> {
        self.is_author_missed |= self
            .get(&self.author)
            .is_some_and(|author| author.is_ruled_out);
        // A source that offers the file and sends nothing is no reason to spare the phones.
        let may_serve = |source: &Source| {
            let is_likely = source.key == self.author && !self.is_author_missed;
            let is_source = is_likely || source.finding == Finding::Has;
            is_source && !source.is_spared && source.speed != Some(0)
        };
        let spares_phones = speed.is_some() || self.all.iter().any(may_serve);
        let is_eligible = |source: &Source| {
            let both = source.speed.zip(speed);
            let may_be_faster = both.is_none_or(|(its, now)| its > now.saturating_mul(FASTER));
            let is_spared = spares_phones && source.is_spared;
            may_be_faster && !is_spared && source.finding != Finding::Lost
        };

        let mut round = Vec::new();
        for _ in 0..self.all.len() {
            let source = &self.all[self.next];
            self.next = (self.next + 1) % self.all.len();
            if source.key != self.author && is_eligible(source) {
                round.push(source.key);
            }
            if round.len() == OTHERS_PER_ROUND {
                break;
            }
        }
        // In a large group, the turn of the few that have it would be long in coming.
        let (asked_last, asked_first) = self.all.split_at(self.next);
        let busy = asked_first.iter().chain(asked_last).find(|source| {
            let is_listed = source.key == self.author || round.contains(&source.key);
            source.finding == Finding::Has && is_eligible(source) && !is_listed
        });
        let author = self.get(&self.author).filter(|source| is_eligible(source));
        round.extend(busy.into_iter().chain(author).map(|source| source.key));
        round
    }

    /// Notes that a member is asked, and returns with which frame. Only a node without a source insists.
    pub(super) fn note_ask(&mut self, key: &PublicKey, may_insist: bool) -> Ask {
        let Some(source) = self.get_mut(key) else {
            return Ask::Try;
        };
        let insists = source.has_open_try && may_insist;
        let seems_gone = source.has_open_try && source.finding == Finding::Has;
        if seems_gone || source.finding == Finding::Unasked {
            source.finding = Finding::Silent;
        }
        source.has_open_try = !insists;
        source.is_ruled_out |= insists;
        if insists { Ask::Fetch } else { Ask::Try }
    }

    pub(super) fn note_answer(&mut self, key: &PublicKey, answer: Answer) {
        let Some(source) = self.get_mut(key) else {
            return;
        };
        source.has_open_try = false;
        if answer == Answer::Gone {
            source.finding = match source.finding {
                Finding::Has | Finding::Lost => Finding::Lost,
                Finding::Unasked | Finding::Silent | Finding::Lacks => Finding::Lacks,
            };
            source.is_ruled_out = true;
        } else {
            source.finding = Finding::Has;
            self.reconsider_all();
        }
    }

    /// Any member may have got the file since it was asked.
    pub(super) fn reconsider_all(&mut self) {
        for source in &mut self.all {
            source.is_ruled_out = source.finding == Finding::Lost;
        }
    }

    pub(super) fn note_speed(&mut self, key: &PublicKey, speed: u64) {
        if let Some(source) = self.get_mut(key) {
            source.speed = Some(speed);
        }
    }

    /// Whether another source may be much faster than this.
    pub(super) fn may_beat(&self, speed: u64) -> bool {
        let speeds = self.all.iter().filter_map(|source| source.speed);
        let mut speeds = speeds.filter(|speed| *speed > 0);
        speeds.clone().count() < SAMPLES || speeds.any(|other| other > speed.saturating_mul(FASTER))
    }
}
