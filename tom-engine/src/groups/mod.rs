//! Posts to several people, with a proof from each. Spec: groups.
//!
//! This room holds the groups that this node is in, the invitations that its user has not answered, and the files that
//! are being posted or fetched. These must stay true:
//!
//! - The node acts as a member only while its user consents, whatever the roster says.
//! - A post goes only to those who were members at its view, and still are.
//! - A receipt leaves only once its post is durable, and an author believes nothing but receipts.
//! - A proven post stays until a program has handled it, but goes to no other member after its day.
//! - The posts of all groups share two budgets: one for those within their day, and one for the unread ones. So a
//!   node whose program reads nothing still serves its groups.
//! - The work for a post does not grow with the number of posts held.
//!
//! | files | what they do |
//! |---|---|
//! | `requests`, `replies`, `frames` | take what the application and other nodes ask, and answer them |
//! | `table`, `group`, `record` | keep the groups, in memory and in the store |
//! | `invitations`, `inviting`, `membership`, `admins`, `owners`, `duties`, `addressees`, `retired` | say who is in a group |
//! | `sync`, `here`, `wanted` | catch up with other members |
//! | `writing`, `taking`, `carry`, `receipts`, `peers` | bring a post to each member, and its receipts back |
//! | `posts`, `held_posts`, `held`, `bits`, `budget`, `keeping` | hold the posts, and the outcomes of own ones |
//! | `agenda`, `serials` | find the posts that need work |
//! | `files/` | post a file, serve it, and get one |

mod addressees;
mod admins;
mod agenda;
mod bits;
mod budget;
mod carry;
mod duties;
mod files;
mod frames;
mod group;
mod held;
mod held_posts;
mod here;
mod invitations;
mod inviting;
mod keeping;
mod membership;
mod owners;
mod peers;
mod posts;
mod receipts;
mod record;
mod replies;
mod requests;
mod retired;
mod serials;
mod sync;
mod table;
mod taking;
#[cfg(test)]
mod tests;
mod wanted;
mod writing;

use alloc::vec::Vec;

use tom_core::entropy::Drbg;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use crate::StoreKey;
use crate::api::{GroupState, Hex, RequestError, RequestId};
use crate::context::{Context, Reach};
use crate::files::Transfers;
use crate::ports::Ports;
use crate::services::Services;
use crate::store_key::Kind;
use crate::wire::roster::ShortId;
use files::Files;
use group::Fate;
use invitations::Invitations;
use record::RecordId;
use table::Table;

const HOUR: Span = Span::from_secs(3_600);
const DAY: Span = HOUR.times(24);

/// The rooms that groups use.
pub(crate) struct Below<'a> {
    pub(crate) ports: &'a Ports,
    pub(crate) services: &'a Services,
    pub(crate) transfers: &'a mut Transfers,
}

#[derive(Debug)]
pub(crate) struct Groups {
    table: Table,
    invitations: Invitations,
    files: Files,
    /// Whether the node had a link in the last round.
    has_links: bool,
    /// In this round, it has a link again after it had none.
    is_back: bool,
    /// In this round, there is new room for loose frames.
    has_more_room: bool,
    rng: Drbg,
}

impl Groups {
    /// The posts within their day may take `budget` bytes, and so may the unread ones.
    pub(crate) fn new(rng: Drbg, budget: usize) -> Self {
        Self {
            table: Table::new(budget),
            invitations: Invitations::default(),
            files: Files::default(),
            has_links: false,
            is_back: false,
            has_more_room: false,
            rng,
        }
    }

    #[cfg(test)]
    pub(crate) fn roster(&self, id: &ShortId) -> &crate::wire::roster::Roster {
        &self.table.all.get(id).unwrap().roster
    }

    /// Invitations need no timer: those that have expired are dropped whenever the list is used.
    pub(crate) const fn is_idle(&self) -> bool {
        self.table.all.is_empty() && self.files.is_idle()
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        let alarms = self.table.all.values().map(|group| group.alarm.at);
        alarms.chain(self.files.deadline()).min()
    }

    /// Those who get each post from its author, and so need a way to each other. Spec GRP-12, RDV-3.
    pub(crate) fn members_of_small_groups(&self) -> impl Iterator<Item = PublicKey> {
        let groups = self.table.all.values();
        let small = groups.filter(|it| it.state == GroupState::Member && !it.current.are_many());
        small.flat_map(|group| group.current.keys_by_rank())
    }

    /// The groups catch up, as they do after the node's first link.
    pub(crate) const fn on_return(&mut self) {
        self.has_links = false;
    }

    /// Notes what concerns all groups in this round. An idle room does so too, or a first group would take it for news.
    pub(crate) fn note_links_and_room(&mut self, cx: &mut dyn Context) {
        let has_links = cx.reach() != Reach::Nobody;
        self.is_back = has_links && !self.has_links;
        self.has_links = has_links;
        self.has_more_room = core::mem::take(&mut cx.news().has_more_room);
    }

    /// Runs each group that has something to do, and then goes on with the files.
    pub(crate) fn run(&mut self, cx: &mut dyn Context, below: &mut Below<'_>) {
        let now = cx.now();
        for id in self.due_groups(now) {
            let Some(group) = self.table.get_with_allowance(&id) else {
                continue;
            };
            if self.is_back {
                group.catching_up.begin(now);
                group.peers.offer_again(now);
            }
            if group.run(cx, below, &mut self.rng) == Fate::Forget {
                self.table.forget(cx, &id);
            }
        }
        self.files.run(cx, &mut self.table, below.transfers);
    }

    fn due_groups(&self, now: Instant) -> Vec<ShortId> {
        let mut due = Vec::new();
        for group in self.table.all.values() {
            let can_send_more = self.has_more_room && group.posts.agenda.has_copies();
            if self.is_back || group.alarm.at <= now || can_send_more {
                due.push(group.id);
            }
        }
        due
    }

    /// Takes the store's answer for any of the engine's own records. Only posts wait for one.
    pub(crate) fn on_stored(&mut self, cx: &mut dyn Context, key: StoreKey, ok: bool) {
        if Kind::of(key) != Some(Kind::Post) {
            return;
        }
        let id = RecordId::of(key);
        if let Some(group) = self.table.open(cx, &id.group) {
            group.on_post_stored(cx, &id.name, ok);
        }
    }

    /// Whether this node has asked a member for the file that its notice offers.
    pub(crate) fn expects_offer(&self, member: &PublicKey, notice: &[u8]) -> bool {
        self.files.expects_offer(member, notice)
    }

    /// Whether a group or an invitation names this key, also as a former member.
    pub(crate) fn has_heard_of(&self, peer: &PublicKey) -> bool {
        let mut groups = self.table.all.values();
        groups.any(|group| group.has_heard_of(peer)) || self.invitations.has_one_from(peer)
    }

    pub(crate) fn forget_invitations_from(&mut self, cx: &mut dyn Context, inviter: &PublicKey) {
        self.invitations
            .take(cx, &|invitation| invitation.inviter == *inviter);
    }

    /// Nobody waits for this reply any more.
    pub(crate) fn cancel(&mut self, request: RequestId) {
        for group in self.table.all.values_mut() {
            group.readers.cancel(request);
        }
        self.files.cancel(request);
    }
}

/// Reads the id of a group or a post, as a request gives it.
fn short_id(Hex(bytes): &Hex) -> Result<ShortId, RequestError> {
    ShortId::try_from(&bytes[..])
        .map_err(|_| RequestError::input("an id has 16 hexadecimal digits"))
}
