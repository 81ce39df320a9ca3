//! What is known of one identity, and how claims and votes change that. Spec PRS-8 to PRS-10.

use super::HOUR;
use crate::identity::handle_of;
use crate::policy::push_evicting;
use crate::time::Instant;
use crate::wire::Handle;
use crate::wire::open::{Claim, Presence};

/// The days for which a claim counts. Spec PRS-9, PRS-12.
pub(super) const KEPT_DAYS: u16 = 40;

pub(super) const fn is_recent(claim: &Claim, today: u16) -> bool {
    today.saturating_sub(claim.day) <= KEPT_DAYS
}

/// The claims of one identity that matter.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Claims {
    pub(super) current: Option<Claim>,
    pub(super) evidence: Option<[Claim; 2]>,
}

impl Claims {
    /// Adds the claims of a frame, whose signatures are valid. Spec PRS-9.
    pub(super) fn merge(&mut self, told: &Presence, today: u16) {
        let claims = told.claims.iter().flatten();
        let new = claims.filter(|claim| is_recent(claim, today));
        let old = self.current;
        let all = old.iter().chain(new.clone());
        let pairs = all.clone().flat_map(|a| all.clone().map(move |b| [*a, *b]));
        // The oldest pair, so that passing evidence on does not prolong it.
        let conflicts =
            pairs.filter(|[a, b]| a.version > 0 && a.version == b.version && a.state != b.state);
        self.evidence = self
            .evidence
            .or_else(|| conflicts.min_by_key(|[a, b]| a.day.min(b.day)));
        for claim in new {
            if self.current.is_none_or(|current| {
                claim.version > current.version
                    || claim.day > current.day && same_anchor(claim, &current)
            }) {
                self.current = Some(*claim);
            }
        }
    }

    pub(super) fn frame(&self, key: [u8; 32]) -> Presence {
        let [a, b] = self.evidence.map_or([None; 2], |pair| pair.map(Some));
        Presence {
            key,
            first: 0,
            days: 0,
            claims: [self.current, a, b],
        }
    }
}

pub(super) fn same_anchor(a: &Claim, b: &Claim) -> bool {
    (a.version, a.state) == (b.version, b.state)
}

/// What a leaf has said of an identity.
#[derive(Clone, Copy, Debug)]
struct Vote {
    sector: u32,
    first: u16,
    days: u16,
}

/// An observer's entry for one identity.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub(super) key: [u8; 32],
    pub(super) handle: Handle,
    pub(super) claims: Claims,
    pub(super) first: u16,
    pub(super) days: u16,
    /// The last day that `days` includes.
    pub(super) counted: u16,
    votes: heapless::Vec<Vote, 4>,
    made: Instant,
    /// The block that it came from.
    pub(super) source: [u8; 8],
    /// One bit for each leaf that is to be sent it.
    pub(super) unsent: u8,
    /// One bit for each leaf that has it as it is, and need not get it when it first gets all entries.
    pub(super) shared: u8,
    /// The hours for which this member has not observed its handle.
    pub(super) astray: u8,
    /// The version of its stored record, or 0 if it has none.
    pub(super) stored: u32,
}

keyed! { Entry, |entry| -> [u8; 8] { entry.handle.0 } }

impl Entry {
    pub(super) fn new(key: [u8; 32], source: [u8; 8], made: Instant, today: u16) -> Self {
        Self {
            key,
            handle: handle_of(&key),
            claims: Claims::default(),
            first: today,
            days: 0,
            counted: 0,
            votes: heapless::Vec::new(),
            made,
            source,
            unsent: 0,
            shared: 0,
            astray: 0,
            stored: 0,
        }
    }

    pub(super) fn age(&self, now: Instant) -> crate::time::Span {
        now.since(self.made)
    }

    pub(super) fn frame(&self) -> Presence {
        Presence {
            first: self.first,
            days: self.days,
            ..self.claims.frame(self.key)
        }
    }

    /// Adds what a node has told. `leaf` is its sector if it is a leaf. Returns whether the entry changed.
    pub(super) fn update(
        &mut self,
        told: &Presence,
        leaf_sector: Option<u32>,
        now: Instant,
        today: u16,
    ) -> bool {
        let before = self.frame();
        self.claims.merge(told, today);
        if self.counted < today && told.claims.iter().flatten().any(|claim| claim.day == today) {
            (self.counted, self.days) = (today, self.days.saturating_add(1));
        }
        if let Some(sector) = leaf_sector.filter(|_| told.days > 0) {
            self.votes.retain(|vote| vote.sector != sector);
            push_evicting(
                &mut self.votes,
                Vote {
                    sector,
                    first: told.first,
                    days: told.days,
                },
            );
            let vouchers = if self.age(now) < HOUR { 2 } else { 3 };
            let vouched = |by: &dyn Fn(&Vote) -> bool| {
                self.votes.iter().filter(|vote| by(vote)).count() >= vouchers
            };
            let firsts = self.votes.iter().map(|vote| vote.first);
            self.first = firsts
                .filter(|first| vouched(&|vote| vote.first <= *first))
                .fold(self.first, u16::min);
            let most = today.saturating_sub(self.first).saturating_add(1);
            let counts = self.votes.iter().map(|vote| vote.days.min(most));
            self.days = counts
                .filter(|days| vouched(&|vote| vote.days >= *days))
                .fold(self.days, u16::max);
        }
        self.days = self.days.min(
            today
                .max(self.counted)
                .saturating_sub(self.first)
                .saturating_add(1)
                .max(before.days),
        );
        self.frame() != before
    }
}
