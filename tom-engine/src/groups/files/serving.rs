//! Offering the file of a post to the members that ask for it. Spec GRP-20, GRP-26, GRP-27.

use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::STALLED_AFTER;
use crate::api::{Hex, TransferState as State};
use crate::context::Context;
use crate::files::Transfers;
use crate::groups::frames::tell_live;
use crate::groups::group::Group;
use crate::groups::held::Held;
use crate::wire::group::Frame;
use crate::wire::roster::ShortId;

/// The most transfers that members may have asked for, since each has a file hashed: in all, and for each member.
const MAX_SERVED: usize = 8;
const MAX_SERVED_PER_MEMBER: usize = 2;
/// The fewer transfers share the uplink, the sooner their members are sources too. One alone would leave it idle at times.
const BUSY_WITH: usize = 2;
/// The transfers are measured for this long before one more is tried.
const MEASURED_FOR: Span = Span::from_secs(30);

/// Finds out whether the uplink limits the transfers. If their members do, they must not keep others waiting.
#[derive(Debug, Default)]
struct Uplink {
    /// When the last transfer began, and the bytes that all have sent since.
    since: Instant,
    bytes: u64,
    /// The bytes per second before that transfer, if it was one more.
    rate_before: u64,
}

impl Uplink {
    /// Returns whether one more transfer may begin: yes, unless the last one has brought little.
    fn try_one_more(&mut self, now: Instant) -> bool {
        let measured = now.since(self.since);
        if measured < MEASURED_FOR {
            return false;
        }
        let rate = self.bytes / measured.as_secs();
        let has_grown = rate > self.rate_before + self.rate_before / 4;
        if has_grown {
            self.rate_before = rate;
        }
        has_grown
    }
}

/// A transfer that a member has asked for.
#[derive(Debug)]
struct Served {
    member: PublicKey,
    group: ShortId,
    post: ShortId,
    transfer: Hex,
    state: State,
    done: u64,
    /// When `state` or `done` last changed.
    moved: Instant,
}

impl Served {
    /// Returns whether the transfer is still under way.
    fn watch(&mut self, cx: &mut dyn Context, transfers: &Transfers, uplink: &mut Uplink) -> bool {
        let Some((state, done)) = transfers.progress_of(&self.transfer) else {
            return false;
        };
        if self.state == State::Hashing && state == State::Failed {
            // The copy has been moved or changed.
            tell_live(cx, &self.group, self.member, &Frame::Gone(self.post));
        }
        if self.state == State::Moving {
            uplink.bytes = uplink.bytes.saturating_add(done.saturating_sub(self.done));
        }
        if (state, done) != (self.state, self.done) {
            self.state = state;
            self.done = done;
            self.moved = cx.now();
        }
        matches!(state, State::Hashing | State::Offered | State::Moving)
    }
}

#[derive(Debug, Default)]
pub(in crate::groups) struct Serving {
    /// The one that was asked for longest ago comes first.
    served: Vec<Served>,
    uplink: Uplink,
}

impl Serving {
    pub(in crate::groups) fn on_ask(
        &mut self,
        cx: &mut dyn Context,
        transfers: &mut Transfers,
        group: &Group,
        member: PublicKey,
        post: ShortId,
    ) {
        let held = group.posts.all.get(&post);
        let held = held.filter(|held| !held.is_over && held.is_addressed_to(&member));
        let Some(contents) = held.and_then(Held::contents) else {
            // This node has no such post for that member, or it is about no file.
            return;
        };
        let Some(path) = transfers.path_of(&contents) else {
            // This node has not fetched the file, or its user has withdrawn it.
            tell_live(cx, &group.id, member, &Frame::Gone(post));
            return;
        };
        self.watch(cx, transfers);
        let is_same = |served: &Served| {
            served.member == member && transfers.has_contents(&served.transfer, &contents)
        };
        let answer = if let Some(place) = self.served.iter().position(is_same) {
            // It has asked again, which shows that it still waits.
            let served = self.served.remove(place);
            self.served.push(served);
            Frame::Soon(post)
        } else if !self.admits(cx.now(), &member) {
            Frame::Busy(post)
        } else if self.make_room(transfers, &member)
            && let Ok(transfer) = transfers.offer_posted(cx, member, path, contents)
        {
            self.uplink.since = cx.now();
            self.uplink.bytes = 0;
            self.served.push(Served {
                member,
                group: group.id,
                post,
                transfer,
                state: State::Hashing,
                done: 0,
                moved: cx.now(),
            });
            Frame::Soon(post)
        } else {
            Frame::Busy(post)
        };
        tell_live(cx, &group.id, member, &answer);
    }

    /// Notes which transfers have moved, and forgets those that have ended.
    pub(super) fn watch(&mut self, cx: &mut dyn Context, transfers: &Transfers) {
        let count = self.served.len();
        self.served
            .retain_mut(|served| served.watch(cx, transfers, &mut self.uplink));
        if self.served.len() < count {
            self.uplink.rate_before = 0;
        }
    }

    /// Whether the uplink has room. A stalled transfer does not count, since its member may have gone.
    fn admits(&mut self, now: Instant, member: &PublicKey) -> bool {
        let is_moving = |served: &&Served| now.since(served.moved) < STALLED_AFTER;
        let moving = self.served.iter().filter(is_moving);
        if moving.clone().count() < BUSY_WITH {
            return true;
        }
        let for_member = moving.filter(|served| served.member == *member).count();
        for_member < MAX_SERVED_PER_MEMBER && self.uplink.try_one_more(now)
    }

    /// Cancels a transfer if there are too many: its member may have gone, and will ask again if not. Returns whether
    /// there is room.
    fn make_room(&mut self, transfers: &mut Transfers, member: &PublicKey) -> bool {
        let is_for_member = |served: &Served| served.member == *member;
        let is_unanswered = |served: &Served| served.state == State::Offered;
        let is_broken_off = |served: &Served| {
            served.state == State::Moving && !transfers.is_being_pulled(&served.transfer)
        };
        let for_member = self.served.iter().filter(|served| is_for_member(served));
        let oldest = if for_member.count() >= MAX_SERVED_PER_MEMBER {
            self.served.iter().position(is_for_member)
        } else if self.served.len() >= MAX_SERVED {
            let unanswered = self.served.iter().position(is_unanswered);
            unanswered.or_else(|| self.served.iter().position(is_broken_off))
        } else {
            return true;
        };
        let Some(oldest) = oldest else {
            return false;
        };
        let evicted = self.served.remove(oldest);
        let _it_has_not_ended = transfers.cancel(&evicted.transfer);
        true
    }
}
