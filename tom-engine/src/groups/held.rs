//! One post that this node holds, and what it still has to do about it.

use alloc::sync::Arc;
use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::Instant;

use super::addressees::Addressees;
use super::bits::Bits;
use super::frames::Route;
use super::serials::Serial;
use crate::wire::group::{BYTES, ENTRIES, Post};
use crate::wire::roster::ShortId;
use crate::wire::{Hash, prefix};

/// What a post costs beyond its bytes. Spec: groups, "Limits".
const OVERHEAD: usize = 512;
/// It also has two bits for each addressee, in `owed` and in `queue`.
const ADDRESSEES_PER_BYTE: usize = 4;

/// What a node has yet to do about a new post.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Plan {
    Nothing,
    /// Its author waits for the receipt of the member with the number `hub`. It has tried this many hubs.
    HandOver {
        hub: usize,
        tries: u8,
        until: Instant,
    },
    /// It leaves the post to others until then, and offers it afterwards.
    StandBy(Instant),
}

/// For how long a post stays, and as what. It is stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Keeping {
    /// For its day, and then for as long as it is unread.
    UntilHandled,
    /// The unread posts have left it no room. It is passed on like any other, but not proven while it is unread.
    ForItsDay,
    /// An own post after its day, with its hash in the place of its body.
    Outcome,
    /// The same, if a receipt is lacking and no program has learnt of that.
    NewOutcome,
}

#[derive(Debug)]
pub(super) struct Held {
    pub(super) bytes: Vec<u8>,
    /// Only a post that goes through a hub has one. Any other is taken only from its author.
    pub(super) signature: Option<[u8; 64]>,
    pub(super) hash: Hash,
    pub(super) kind: u8,
    pub(super) expiry: u32,
    /// Its addressees. All numbers of members here are those at its view.
    pub(super) to: Arc<Addressees>,
    pub(super) author: usize,
    /// This node's number.
    pub(super) own: usize,
    /// Rises with each post that arrives.
    pub(super) place: u64,
    /// The agenda gives it one.
    pub(super) serial: Option<Serial>,
    pub(super) is_durable: bool,
    /// Who gets the receipt once the post is durable.
    pub(super) receipt_for: Option<Route>,
    /// Whose receipts this node lacks, as the author or a keeper.
    pub(super) owed: Bits,
    /// Who is to get a copy.
    pub(super) queue: Bits,
    /// If this node is the hub: its shadow and its candidate.
    pub(super) standbys: Vec<usize>,
    pub(super) plan: Plan,
    pub(super) keeping: Keeping,
    /// Its day is over, so that only this node's application may get it.
    pub(super) is_over: bool,
    /// What it takes of each of the two budgets.
    pub(super) cost: Option<usize>,
    pub(super) unread_cost: Option<usize>,
}

impl Held {
    /// Returns `None` if the author or this node is no addressee.
    pub(super) fn new(
        group: &Hash,
        post: &Post<'_>,
        signature: Option<[u8; 64]>,
        to: Arc<Addressees>,
        own_key: &PublicKey,
    ) -> Option<Self> {
        let count = to.members.len();
        let author = usize::from(post.author);
        if author >= count {
            return None;
        }
        let reads_any =
            [planted!(hub_uses_own_roster), planted!(hub_is_no_addressee)].contains(&true);
        let own = match to.number_of(own_key) {
            Some(own) => own,
            None if reads_any => (author + 1) % count,
            None => return None,
        };
        let owed = if author == own {
            Bits::all_but(count, &[own])
        } else {
            Bits::default()
        };
        Some(Self {
            bytes: post.to_bytes(),
            signature,
            hash: post.hash(group),
            kind: post.kind,
            expiry: post.expiry,
            to,
            author,
            own,
            place: 0,
            serial: None,
            is_durable: false,
            receipt_for: None,
            owed,
            queue: Bits::default(),
            standbys: Vec::new(),
            plan: Plan::Nothing,
            keeping: Keeping::UntilHandled,
            is_over: false,
            cost: None,
            unread_cost: None,
        })
    }

    /// The bytes that it counts for in a budget.
    pub(super) fn size(&self) -> usize {
        OVERHEAD + self.bytes.len() + self.to.members.len() / ADDRESSEES_PER_BYTE
    }

    pub(super) fn id(&self) -> ShortId {
        prefix(&self.hash)
    }

    /// Its bytes were written from a valid post, so this does not fail.
    pub(super) fn post(&self) -> Option<Post<'_>> {
        Post::parse(&self.bytes)
    }

    pub(super) fn key_of(&self, number: usize) -> PublicKey {
        self.to.members[number].key
    }

    pub(super) fn author_key(&self) -> PublicKey {
        self.key_of(self.author)
    }

    pub(super) const fn is_own(&self) -> bool {
        self.author == self.own
    }

    /// The application never sees a post that announces entries.
    pub(super) const fn is_for_application(&self) -> bool {
        self.kind != ENTRIES
    }

    /// Whether it is another's post that the application gets. It gets none with a malformed offer.
    pub(super) fn is_for_reader(&self) -> bool {
        !self.is_own() && (self.kind == BYTES || self.contents().is_some())
    }

    pub(super) const fn is_outcome(&self) -> bool {
        matches!(self.keeping, Keeping::Outcome | Keeping::NewOutcome)
    }

    pub(super) fn is_addressed_to(&self, member: &PublicKey) -> bool {
        self.to.number_of(member).is_some()
    }

    pub(super) fn is_queued_for(&self, member: &PublicKey) -> bool {
        let number = self.to.number_of(member);
        number.is_some_and(|number| self.queue.has(number))
    }

    pub(super) fn is_owed_to(&self, member: &PublicKey) -> bool {
        // Most posts are owed to nobody, which is quicker to see.
        !self.owed.is_empty()
            && self
                .to
                .number_of(member)
                .is_some_and(|number| self.owed.has(number))
    }

    /// Makes this node a keeper, which lacks the receipt of every reader.
    pub(super) fn owe_to_all(&mut self) {
        self.owed = Bits::all_but(self.to.members.len(), &[self.own, self.author]);
    }
}
