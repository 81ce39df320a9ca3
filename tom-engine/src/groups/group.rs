//! One group: all that this node knows of it, and the order in which it does its work.

use alloc::sync::Arc;

use tom_core::entropy::Drbg;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, UnixTime};

use super::addressees::{Addressees, Views};
use super::duties::Duties;
use super::here::CatchingUp;
use super::inviting::Invited;
use super::peers::Peers;
use super::posts::Posts;
use super::receipts::Receipts;
use super::replies::Readers;
use super::sync::Pulls;
use super::wanted::Wanted;
use super::{Below, HOUR};
use crate::api::GroupState;
use crate::context::{Alarm, Context};
use crate::sorted::SortedMap;
use crate::wire::prefix;
use crate::wire::roster::{Change, Charter, Entry, Roster, ShortId};

/// This node's part in a group. It is stored.
#[derive(Clone, Copy, Debug)]
pub(super) struct Part {
    /// The stay that the user has accepted, or [`Self::NO_CONSENT`].
    pub(super) consent: u32,
    pub(super) inviter: PublicKey,
    /// It has been added, or its inviter has said that it cannot add it.
    pub(super) is_answered: bool,
    /// The number of its last post.
    pub(super) last_number: u32,
    /// When it last accepted, left or was removed.
    pub(super) since: UnixTime,
}

impl Part {
    /// The user has left. Stays count from 1.
    pub(super) const NO_CONSENT: u32 = 0;

    pub(super) const fn has_left(&self) -> bool {
        self.consent == Self::NO_CONSENT
    }
}

/// What becomes of a group after a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fate {
    Keep,
    Forget,
}

#[derive(Debug)]
pub(super) struct Group {
    pub(super) id: ShortId,
    pub(super) roster: Roster,
    pub(super) part: Part,
    /// The members at the roster's heads.
    pub(super) current: Arc<Addressees>,
    pub(super) state: GroupState,
    /// The roster or the part has changed, and `current` and `state` wait for a [refresh](Self::refresh).
    pub(super) is_stale: bool,
    pub(super) views: Views,
    /// Whom this node has invited.
    pub(super) invited: SortedMap<PublicKey, Invited>,
    pub(super) duties: Duties,
    pub(super) pulls: Pulls,
    pub(super) catching_up: CatchingUp,
    pub(super) posts: Posts,
    pub(super) wanted: Wanted,
    pub(super) peers: Peers,
    pub(super) receipts: Receipts,
    pub(super) readers: Readers,
    pub(super) alarm: Alarm,
}

impl Group {
    pub(super) fn new(charter: Charter, part: Part) -> Self {
        let roster = Roster::new(charter);
        Self {
            id: prefix(&roster.hash),
            roster,
            part,
            current: Arc::new(Addressees::default()),
            state: GroupState::Joining,
            is_stale: true,
            views: Views::default(),
            invited: SortedMap::new(),
            duties: Duties::default(),
            pulls: Pulls::default(),
            catching_up: CatchingUp::default(),
            posts: Posts::default(),
            wanted: Wanted::default(),
            peers: Peers::default(),
            receipts: Receipts::default(),
            readers: Readers::default(),
            alarm: Alarm { at: Instant::ZERO },
        }
    }

    pub(super) fn is_member(&self, key: &PublicKey) -> bool {
        self.current.number_of(key).is_some()
    }

    /// Whether it has proven posts that are unread. A user who leaves gives those up. Spec GRP-31.
    pub(super) const fn awaits_reader(&self) -> bool {
        self.posts.unread.used > 0 && !self.part.has_left()
    }

    /// Whether this key is the owner or the inviter, or has ever been added.
    pub(super) fn has_heard_of(&self, peer: &PublicKey) -> bool {
        let adds_peer =
            |entry: &Entry| matches!(entry.change, Change::Add { key, .. } if key == *peer);
        *peer == self.roster.charter.owner
            || *peer == self.part.inviter
            || self.roster.entries.iter().any(adds_peer)
    }

    /// Does all that is due. The roster comes first, since it says who gets what.
    pub(super) fn run(&mut self, cx: &mut dyn Context, below: &Below<'_>, rng: &mut Drbg) -> Fate {
        let now = cx.now();
        // Each step below brings it forward if it has to go on sooner.
        self.alarm.at = now.plus(HOUR);

        self.refresh(cx);
        self.posts.purge(cx, &self.id, &mut self.alarm);
        if self.alarm.check(now, self.duties.hourly_at) && self.do_hourly_duties(cx) == Fate::Forget
        {
            return Fate::Forget;
        }
        // The duties may have signed entries.
        self.refresh(cx);
        self.announce_if_due(cx);

        self.pulls.run(cx, &self.id, &self.roster, &mut self.alarm);
        self.say_here_if_due(cx, rng);

        self.take_held_back(cx, below);
        self.carry(cx);
        self.send_receipts(cx);
        self.readers.answer(cx, &self.posts);
        Fate::Keep
    }
}
