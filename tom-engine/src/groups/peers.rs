//! Which members seem to be present, and when each is next offered the posts that it is owed. Spec GRP-15.

use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::HOUR;
use super::addressees::Addressees;
use crate::sorted::SortedMap;

/// The hub, its shadow and its candidate. Spec GRP-14.
pub(super) const KEEPERS: usize = 3;
/// The first offer comes this long after a copy. The interval then doubles, up to an hour.
const FIRST_OFFER: Span = Span::from_secs(10);
/// This many doublings exceed the hour.
const MAX_DOUBLINGS: u32 = 9;
/// A member that has left this many offers unanswered is taken to be away.
const OFFERS_UNTIL_AWAY: u32 = 2;

/// What a node knows of another member's presence.
#[derive(Debug, Default)]
pub(super) struct Peer {
    /// When it is next offered what it is owed.
    pub(super) offer_at: Option<Instant>,
    /// The offers since it was last heard.
    unanswered: u32,
    /// It has failed to answer, so it is not made a keeper.
    pub(super) is_silent: bool,
    /// The last offer could not name all that it is owed.
    pub(super) is_owed_more: bool,
}

impl Peer {
    pub(super) fn offer_by(&mut self, at: Instant) {
        if self.offer_at.is_none_or(|planned| at < planned) {
            self.offer_at = Some(at);
        }
    }

    /// One that is away keeps its interval, so that new posts cost it no further frames.
    pub(super) fn offer_now_unless_away(&mut self, now: Instant) {
        if self.unanswered < OFFERS_UNTIL_AWAY || self.offer_at.is_none() {
            self.offer_by(now);
        }
    }

    pub(super) const fn note_copy_sent(&mut self, now: Instant) {
        if self.offer_at.is_none() {
            self.offer_at = Some(now.plus(FIRST_OFFER));
        }
    }

    /// Counts an offer, and returns when the next is due.
    pub(super) fn note_offer_sent(&mut self, now: Instant) -> Instant {
        let doublings = self.unanswered.min(MAX_DOUBLINGS);
        let interval = FIRST_OFFER.times(1 << doublings).min(HOUR);
        let next = now.plus(interval);
        self.offer_at = Some(next);
        if self.unanswered > 0 {
            self.is_silent = true;
        }
        self.unanswered += 1;
        next
    }

    pub(super) fn note_heard(&mut self, now: Instant) {
        self.unanswered = 0;
        if self.is_silent {
            self.is_silent = false;
            self.offer_by(now);
        }
    }

    /// It has said HERE, so it may have been away. It is offered at once what it is owed.
    pub(super) fn note_returned(&mut self, now: Instant) {
        *self = Self {
            offer_at: Some(now),
            ..Self::default()
        };
    }
}

/// One for each current member, and for nobody else.
#[derive(Debug, Default)]
pub(super) struct Peers(SortedMap<PublicKey, Peer>);

impl Peers {
    pub(super) fn get_mut(&mut self, member: &PublicKey) -> Option<&mut Peer> {
        self.0.get_mut(member)
    }

    /// Drops those who are members no more, and adds the new ones, with the time of their first offer.
    pub(super) fn match_members(&mut self, current: &Addressees, offer_at: Option<Instant>) {
        self.0.retain(|key, _| current.number_of(key).is_some());
        for member in &current.members {
            self.0.entry(member.key).or_insert(Peer {
                offer_at,
                ..Peer::default()
            });
        }
    }

    /// The numbers of these addressees in the order of rank, without those who have been silent or removed.
    pub(super) fn present<'a>(&'a self, to: &'a Addressees) -> impl Iterator<Item = usize> {
        let is_present = |number: &usize| {
            let peer = self.0.get(&to.members[*number].key);
            peer.is_some_and(|peer| !peer.is_silent)
        };
        to.ranking.iter().copied().filter(is_present)
    }

    /// This node has returned, so those who seemed to be away may only have been out of its reach.
    pub(super) fn offer_again(&mut self, now: Instant) {
        for peer in self.0.values_mut().filter(|peer| peer.offer_at.is_some()) {
            peer.unanswered = peer.unanswered.min(OFFERS_UNTIL_AWAY);
            peer.offer_by(now.plus(FIRST_OFFER));
        }
    }

    /// Each member for whom an offer is planned, with its time.
    pub(super) fn planned_offers(&self) -> Vec<(PublicKey, Instant)> {
        let mut offers = Vec::new();
        for (member, peer) in self.0.iter() {
            if let Some(at) = peer.offer_at {
                offers.push((*member, at));
            }
        }
        offers
    }
}
