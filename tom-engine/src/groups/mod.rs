//! Posts to several people, with a proof from each. Spec: groups.

mod admins;
mod carry;
mod files;
mod held;
mod invitations;
mod membership;
mod posts;
mod receipts;
mod record;
mod replies;
mod requests;
mod sync;
mod wanted;

use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::{format, vec::Vec};

use tom_core::entropy::Drbg;
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::port::PortHeader;

use crate::api::{Event, GroupState as State, Hex, RequestError, RequestId};
use crate::ports::{Port, live_payload};
use crate::sorted::SortedMap;
use crate::wire::group::Frame;
use crate::wire::prefix;
use crate::wire::roster::{
    COMPUTER, Change, Charter, Entry, Member, ON_RADIO, PHONE, Roster, SERVER, ShortId,
};
use crate::{Engine, Output};
use held::Posts;
use invitations::Invitation;

const MAX_GROUPS: usize = 64;
const DAY: Span = Span::from_secs(24 * 3_600);
const HOUR: Span = Span::from_secs(3_600);
/// So many rosters at other views are remembered.
const MAX_VIEWS: usize = 4;

/// The members at one view.
#[derive(Debug)]
struct Addressees {
    members: Vec<Member>,
    /// Their numbers, in the order of rank.
    ranking: Vec<usize>,
}

impl Addressees {
    fn number_of(&self, key: &PublicKey) -> Option<usize> {
        self.members
            .binary_search_by_key(key, |member| member.key)
            .ok()
    }

    fn get(&self, key: &PublicKey) -> Option<&Member> {
        self.members.get(self.number_of(key)?)
    }

    fn has_radio(&self) -> bool {
        self.members.iter().any(|member| member.class == ON_RADIO)
    }
}

/// What lasts of this node's part in a group.
#[derive(Clone, Copy, Debug)]
struct Part {
    /// The stay that the user has accepted, or 0 after leaving.
    consent: u32,
    inviter: PublicKey,
    has_joined: bool,
    /// That of its last post.
    number: u32,
    /// When it last accepted, left or was removed.
    since: UnixTime,
}

#[derive(Debug)]
struct Group {
    id: ShortId,
    roster: Roster,
    part: Part,
    /// The members at the roster's heads. They are stale while `is_changed`.
    current: Arc<Addressees>,
    is_changed: bool,
    state: State,
    views: VecDeque<(Vec<ShortId>, Arc<Addressees>)>,
    /// Whom this node has invited, with which stay and until when.
    invited: SortedMap<PublicKey, (u32, UnixTime)>,
    duties: membership::Duties,
    catching_up: sync::CatchingUp,
    posts: Posts,
    peers: SortedMap<PublicKey, carry::Peer>,
    outgoing: receipts::Receipts,
    /// The requests that wait for a post, each with the last place that it has had.
    readers: Vec<(RequestId, u64)>,
    wake_at: Instant,
}

impl Group {
    fn new(charter: Charter, part: Part) -> Self {
        let roster = Roster::new(charter);
        Self {
            id: prefix(&roster.hash),
            roster,
            part,
            current: Arc::new(Addressees {
                members: Vec::new(),
                ranking: Vec::new(),
            }),
            is_changed: true,
            state: State::Joining,
            views: VecDeque::new(),
            invited: SortedMap::new(),
            duties: membership::Duties::default(),
            catching_up: sync::CatchingUp::default(),
            posts: Posts::default(),
            peers: SortedMap::new(),
            outgoing: receipts::Receipts::default(),
            readers: Vec::new(),
            wake_at: Instant::ZERO,
        }
    }

    fn wake(&mut self, at: Instant) {
        self.wake_at = self.wake_at.min(at);
    }

    /// Whether a timer has run out. If not, the group is woken for it.
    fn is_due(&mut self, now: Instant, at: Option<Instant>) -> bool {
        at.filter(|at| *at > now)
            .into_iter()
            .for_each(|at| self.wake(at));
        at.is_some_and(|at| at <= now)
    }

    fn is_member(&self, key: &PublicKey) -> bool {
        self.current.number_of(key).is_some()
    }

    /// `None`: a head is not known.
    fn at_view(&mut self, view: &[ShortId]) -> Option<Arc<Addressees>> {
        if let Some((_, known)) = self.views.iter().find(|(known, _)| known == view) {
            return Some(known.clone());
        }
        let members = self.roster.members(view)?;
        let addressees = Arc::new(Addressees {
            ranking: self.roster.ranking(&members),
            members,
        });
        self.views.truncate(MAX_VIEWS - 1);
        self.views.push_front((view.into(), addressees.clone()));
        Some(addressees)
    }
}

#[derive(Debug)]
pub(crate) struct Groups {
    /// Boxed, since a group is taken out and put back for each frame.
    all: SortedMap<ShortId, Box<Group>>,
    /// Oldest first.
    invitations: Vec<Invitation>,
    files: files::Files,
    /// The bytes that all posts may take.
    budget: usize,
    has_links: bool,
    rng: Drbg,
}

impl Groups {
    pub(crate) fn new(rng: Drbg, budget: usize) -> Self {
        Self {
            all: SortedMap::new(),
            invitations: Vec::new(),
            files: files::Files::default(),
            budget,
            has_links: false,
            rng,
        }
    }

    #[cfg(test)]
    pub(crate) fn roster(&self, id: &ShortId) -> &Roster {
        &self.all.get(id).unwrap().roster
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        self.all
            .values()
            .map(|group| group.wake_at)
            .chain(self.files.deadline())
            .min()
    }

    /// An invitation is for those who may write to this node, and any other frame for a group that it has.
    pub(crate) fn admits(&self, bytes: &[u8], is_welcome: bool) -> bool {
        let is_known = || {
            bytes
                .get(1..)
                .and_then(<[u8]>::first_chunk)
                .is_some_and(|id| self.all.contains_key(id))
        };
        if bytes.first() == Some(&1) {
            is_welcome
        } else {
            is_known()
        }
    }

    /// Whether a group or an invitation names this key, also as a former member.
    pub(crate) fn has_heard_of(&self, peer: &PublicKey) -> bool {
        let adds = |entry: &Entry| matches!(entry.change, Change::Add { key, .. } if key == *peer);
        let is_in_group = self.all.values().any(|group| {
            let roster = &group.roster;
            [roster.charter.owner, group.part.inviter].contains(peer)
                || roster.entries.iter().any(adds)
        });
        is_in_group || self.invitations.iter().any(|old| old.inviter == *peer)
    }

    pub(crate) fn cancel(&mut self, request: RequestId) {
        self.all
            .values_mut()
            .for_each(|group| group.readers.retain(|(id, _)| *id != request));
        self.files.cancel(request);
    }
}

fn short_id(Hex(bytes): &Hex) -> Result<ShortId, RequestError> {
    bytes[..]
        .try_into()
        .map_err(|_| RequestError::input("an id has 16 hexadecimal digits"))
}

impl<K: Keys> Engine<K> {
    /// Lends a group out of its table.
    fn with_group<T>(
        &mut self,
        id: &ShortId,
        work: impl FnOnce(&mut Self, &mut Group) -> T,
    ) -> Option<T> {
        let mut group = self.groups.all.remove(id)?;
        self.refresh(&mut group);
        let result = work(self, &mut group);
        group.wake(self.now);
        self.groups.all.insert(*id, group);
        self.live.is_due = true;
        Some(result)
    }

    fn with_named_group<T>(
        &mut self,
        id: &Hex,
        work: impl FnOnce(&mut Self, &mut Group) -> Result<T, RequestError>,
    ) -> Result<T, RequestError> {
        self.with_group(&short_id(id)?, work).unwrap_or_else(|| {
            Err(RequestError::input(format!(
                "this node is in no group {id}"
            )))
        })
    }

    /// The class of this node's device.
    pub(crate) fn class(&self) -> u8 {
        let is_on_radio = self.links.has_radio() && self.links().next().is_none();
        match self.node.settings().open.map(|network| network.service) {
            _ if is_on_radio => ON_RADIO,
            Some(..=2) => PHONE,
            Some(3) | None => COMPUTER,
            Some(4..) => SERVER,
        }
    }

    /// Members who are no friends learn no addresses.
    fn quiet_flag(&self, to: &PublicKey) -> u8 {
        if self.seeker.is_friend(to) {
            0
        } else {
            PortHeader::QUIET
        }
    }

    /// Sends a frame that may be lost.
    fn tell_live(&mut self, group: &ShortId, to: PublicKey, frame: &Frame<'_>) {
        let mut payload = live_payload(Port::GROUPS_LIVE, self.quiet_flag(&to), 0);
        frame.write(group, &mut payload);
        self.send_loose(to, &payload);
    }

    /// Sends a frame that is stored, repeated and put into custody.
    fn tell(
        &mut self,
        group: &ShortId,
        to: PublicKey,
        frame: &Frame<'_>,
    ) -> Result<(), RequestError> {
        let mut bytes = Vec::new();
        frame.write(group, &mut bytes);
        let header = PortHeader::new(Port::GROUPS.0, self.quiet_flag(&to));
        Ok(self
            .accept_message(header, tom_core::api::Outgoing::new(to, &bytes))
            .map(drop)?)
    }

    fn emit(&mut self, event: Event) {
        self.outputs.push_back(Output::Event(event));
    }

    pub(crate) fn on_group_frame(
        &mut self,
        from: PublicKey,
        bytes: &[u8],
        is_live: bool,
    ) -> Option<()> {
        let (id, frame) = Frame::parse(bytes)?;
        if let Frame::Invite { stay, charter } = frame {
            return self.on_invitation(from, stay, charter);
        }
        self.with_group(&id, |engine, group| {
            let now = engine.now;
            group
                .peers
                .get_mut(&from)
                .into_iter()
                .for_each(|peer| peer.note_heard(now));
            match frame {
                Frame::Accept { stay, class } => engine.on_acceptance(group, from, stay, class),
                Frame::Decline(stay) => engine.on_refusal(group, from, stay),
                Frame::Leave(stay) => engine.on_leave(group, from, stay),
                Frame::Sync {
                    from: place,
                    most,
                    ids,
                } => engine.answer_sync(group, from, (place, most), ids),
                Frame::Entries { next, entries } => {
                    engine.on_entries_of(group, from, next, entries)
                }
                Frame::Here { sums, view } => engine.on_here(group, from, &sums, view),
                Frame::Post {
                    role,
                    signature,
                    post,
                } => engine.on_post(
                    group,
                    posts::Copy {
                        from,
                        is_live,
                        role,
                        signature,
                    },
                    &post,
                ),
                Frame::Receipts(receipts) => engine.on_receipts(group, from, receipts),
                _ if group.state != State::Member || !group.is_member(&from) => None,
                Frame::Owed { post, bits } => group.posts.on_owed(&post, bits),
                Frame::Have { prove, ids } => engine.on_have(group, from, prove, ids),
                Frame::Want(ids) => group.on_want(from, ids),
                Frame::Fetch(post) => engine.on_fetch(group, from, &post),
                Frame::Invite { .. } => None,
            }
        })?
    }

    pub(crate) fn continue_groups(&mut self) {
        let (now, has_links) = (
            self.now,
            self.links.has_radio() || self.links().next().is_some(),
        );
        let is_back = has_links && !self.groups.has_links;
        self.groups.has_links = has_links;
        let has_room = core::mem::take(&mut self.live.has_more_room);
        let due =
            self.groups.all.values().filter(|group| {
                is_back || group.wake_at <= now || has_room && group.posts.has_queue()
            });
        for id in due.map(|group| group.id).collect::<Vec<_>>() {
            let Some(mut group) = self.groups.all.remove(&id) else {
                continue;
            };
            group.wake_at = now.plus(HOUR);
            if is_back {
                group.catching_up.begin(now);
            }
            self.refresh(&mut group);
            self.purge_posts(&mut group);
            if self.do_duties(&mut group) {
                self.catch_up(&mut group);
                self.take_held_back(&mut group);
                self.carry(&mut group);
                self.answer_readers(&mut group);
                self.groups.all.insert(id, group);
            } else {
                self.forget_group(*group);
            }
        }
        self.continue_group_files();
    }
}
