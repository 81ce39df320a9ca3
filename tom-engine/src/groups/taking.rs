//! Taking a post that has arrived, and the role that comes with it. Spec GRP-17.

use tom_core::identity::{PublicKey, Signature};
use tom_core::time::Span;

use super::carry::KEEPER_TURN;
use super::frames::Route;
use super::group::Group;
use super::held::{Held, Plan};
use super::posts::Posts;
use super::writing::{NotHeld, signed_bytes};
use super::{Below, record};
use crate::api::GroupState;
use crate::context::Context;
use crate::guard::{Door, Guard};
use crate::wire::group::{CANDIDATE, ENTRIES, HUB, Post, SHADOW};
use crate::wire::prefix;
use crate::wire::roster::ShortId;

/// All that a POST says beside the post, and how it has come.
#[derive(Clone, Copy, Debug)]
pub(super) struct Arrival {
    /// The receipt goes back the same way.
    pub(super) route: Route,
    /// What this node is to be for the post.
    pub(super) role: u8,
    pub(super) signature: Option<[u8; 64]>,
}

impl Arrival {
    pub(super) const fn sender(&self) -> PublicKey {
        self.route.peer
    }

    /// Whether the post is its author's: it is signed, or the author has sent it.
    fn is_genuine(&self, held: &Held) -> bool {
        let author = held.author_key();
        match self.signature {
            Some(signature) => author
                .verify(&signed_bytes(&held.hash), &Signature(signature))
                .is_ok(),
            None => self.sender() == author,
        }
    }
}

/// Why a new post is not taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Rejection {
    /// This node does not know its view yet, or is still joining.
    TooEarly,
    /// This node or the author is no addressee.
    NoAddressee,
    /// This node is a member no more, or neither the author nor the sender is one.
    NoMember,
    Blocked,
    Forged,
    NoRoom,
}

/// Whether a post has yet to expire, and does so no later than one that is written now.
fn is_timely(cx: &dyn Context, post: &Post<'_>) -> bool {
    let time = cx.time().as_secs();
    let expiry = u64::from(post.expiry);
    let settings = cx.settings();
    // Its author's clock may be ahead, and this node's behind.
    let longest = settings.max_lifetime().as_secs() + 2 * settings.skew.as_secs();
    time < expiry && expiry - time <= longest
}

/// Whether a post has the author, the number and the view of one that is held. Only a planted bug asks.
fn has_twin(posts: &Posts, post: &Post<'_>) -> bool {
    let mut others = posts.all.iter().filter_map(Held::post);
    others.any(|other| {
        other.author == post.author && other.number == post.number && other.view == post.view
    })
}

impl Group {
    /// A post that is held already still brings its role, and gets its receipt again.
    pub(super) fn on_post(
        &mut self,
        cx: &mut dyn Context,
        below: &Below<'_>,
        arrival: Arrival,
        post: &Post<'_>,
    ) {
        if !is_timely(cx, post) {
            return;
        }
        let id: ShortId = prefix(&post.hash(&self.roster.hash));
        if !self.posts.all.contains(&id) {
            if planted!(dedups_by_number) && has_twin(&self.posts, post) {
                return;
            }
            if let Err(rejection) = self.take_new_post(cx, below, arrival, post) {
                if rejection == Rejection::TooEarly {
                    if !planted!(holds_nothing_back) {
                        self.posts.hold_back(arrival, post);
                    }
                    self.pull_from(cx.now(), arrival.sender());
                } else if matches!(rejection, Rejection::Blocked | Rejection::NoRoom) {
                    self.wanted.note_refusal(cx.now(), id, arrival.sender());
                }
                return;
            }
        }
        self.take_role(cx, &id, arrival);
        if let Some(held) = self.posts.all.get_mut(&id) {
            self.receipts.prove(cx, held, arrival.route);
        }
    }

    fn take_new_post(
        &mut self,
        cx: &mut dyn Context,
        below: &Below<'_>,
        arrival: Arrival,
        post: &Post<'_>,
    ) -> Result<(), Rejection> {
        let sender = arrival.sender();
        if post.kind == ENTRIES {
            // First, since the post's view includes them. Each has a signature of its own.
            let (entries, _) = post.body.as_chunks();
            self.take_entries(cx, &sender, entries);
        }
        let to = self
            .views
            .at(&self.roster, post.view)
            .ok_or(Rejection::TooEarly)?;
        if self.state == GroupState::Joining {
            return Err(Rejection::TooEarly);
        }
        let held = Held::new(
            &self.roster.hash,
            post,
            arrival.signature,
            to,
            &cx.address(),
        );
        let held = held.ok_or(Rejection::NoAddressee)?;

        // What an author wrote before its removal still counts, if a member brings it.
        let author = held.author_key();
        let has_member_behind_it = self.is_member(&author)
            || (self.is_member(&sender) && !planted!(refuses_removed_authors));
        if self.state != GroupState::Member || !has_member_behind_it {
            return Err(Rejection::NoMember);
        }
        if !Guard::new(cx, below.ports, below.services).lets_in(&author, Door::Post) {
            return Err(Rejection::Blocked);
        }
        if held.is_for_application() && self.retired_admin(cx).is_some() {
            return Err(Rejection::Blocked);
        }
        // Last, since it costs the most.
        if !arrival.is_genuine(&held) {
            return Err(Rejection::Forged);
        }
        self.hold(cx, held).map_err(|NotHeld| Rejection::NoRoom)
    }

    /// Makes this node a keeper of a post, if the sender asks for that and may. Spec GRP-14, GRP-15.
    fn take_role(&mut self, cx: &mut dyn Context, id: &ShortId, arrival: Arrival) {
        let is_from_member = self.is_member(&arrival.sender());
        let Some(held) = self.posts.all.get_mut(id) else {
            return;
        };
        let is_hub_already = !held.standbys.is_empty();
        // Only its author can pass on a post without a signature.
        if held.is_own() || is_hub_already || held.signature.is_none() {
            return;
        }
        let Some(sender) = held.to.number_of(&arrival.sender()) else {
            // Only an addressee hands out roles.
            return;
        };
        match arrival.role {
            HUB if sender == held.author => {
                held.owe_to_all();
                held.become_hub(&self.peers);
                if planted!(hub_uses_own_roster) {
                    held.misdirect(cx, &self.id, &self.current);
                }
            }
            SHADOW | CANDIDATE if is_from_member && held.owed.is_empty() => {
                held.owe_to_all();
                let keepers_ahead = u64::from(arrival.role - HUB);
                held.plan = Plan::StandBy(cx.now().plus(KEEPER_TURN.times(keepers_ahead)));
            }
            // It is only a reader, or has its role already.
            _ => return,
        }
        self.posts.agenda.note_change(held);
        record::store_owed(cx, &self.id, held);
    }

    /// Takes the posts that were held back and whose views are known by now. The others wait until they expire.
    pub(super) fn take_held_back(&mut self, cx: &mut dyn Context, below: &Below<'_>) {
        for waiting in core::mem::take(&mut self.posts.held_back) {
            let Some(post) = Post::parse(&waiting.bytes) else {
                continue;
            };
            let secs_left = u64::from(post.expiry).saturating_sub(cx.time().as_secs());
            if secs_left == 0 {
                continue;
            }
            if self.state != GroupState::Joining && self.roster.knows(post.view) {
                self.on_post(cx, below, waiting.arrival, &post);
            } else {
                self.alarm
                    .ring_by(cx.now().plus(Span::from_secs(secs_left)));
                self.posts.held_back.push_back(waiting);
            }
        }
    }
}
