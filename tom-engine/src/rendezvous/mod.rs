//! Two nodes behind NATs meet through sealed records on a public board. Spec: rendezvous.
//!
//! This decides what to read and write, and when. The driver has the board, and is trusted with nothing but that.

mod invitees;
mod invites;
mod meeting;
mod node;
mod punch;
mod record;
mod status;
mod task;
pub(crate) mod tickets;
mod whereabouts;

use alloc::vec::Vec;
use core::net::{SocketAddr, SocketAddrV4};

use tom_core::config::TraversalSettings;
use tom_core::entropy::Drbg;
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::punch::CHECK_LEN;

use crate::Peer;
use crate::contacts::ContactList;
use crate::groups::Groups;
use crate::join::Seeker;
use crate::links::Links;
use crate::output::Outputs;
use crate::ports::Ports;
use crate::store_key::{BadRecord, Kind};
use meeting::Meeting;
use punch::Budgets;
pub(crate) use punch::Path;
pub use record::Slot;
use task::Task;
pub(crate) use tickets::without_invites;
use tickets::{Tickets, push_bounded};
use whereabouts::Whereabouts;

pub(crate) const NO_BOARD: &str = "from another network the invite needs the DHT, which this build lacks; attach to a \
                                   running `tom node --meet`, or join a node that both can reach";
/// Beside those who have knocked lately.
const MAX_SOUGHT: usize = 64;
const MAX_WRITTEN_TO: usize = 8;
/// The most reads and writes that the driver has at a time, and the pause between two that begin.
const MAX_RUNNING: usize = 4;
const TASK_SPACING: Span = Span::from_millis(250);

/// What has come of a read or a write.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum BoardAnswer {
    /// The slot holds this.
    Record(Vec<u8>),
    /// The slot holds nothing.
    Empty,
    /// The record was written.
    Stored,
    /// The board has not answered.
    Silent,
}

impl BoardAnswer {
    fn record(&self) -> Option<&[u8]> {
        match self {
            Self::Record(record) => Some(record),
            Self::Empty | Self::Stored | Self::Silent => None,
        }
    }
}

/// How the search for a peer stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Progress {
    /// Its invite needs the board, which this node does not use.
    NoBoard,
    BoardIsSilent,
    Looking,
    Away,
    /// The peer has answered, and no check has got through.
    NoPath,
}

#[derive(Debug)]
pub(crate) enum Action {
    Read(Slot),
    Write(Slot, Vec<u8>),
    Check(Path, [u8; CHECK_LEN]),
    Connect(PublicKey, Path),
}

/// What a rendezvous needs to know of its node.
pub(crate) struct Surroundings<'a> {
    pub(crate) now: Instant,
    pub(crate) time: UnixTime,
    pub(crate) keys: &'a dyn Keys,
    pub(crate) traversal: Option<TraversalSettings>,
    pub(crate) addresses: &'a [SocketAddr],
    pub(crate) links: &'a Links,
    pub(crate) seeker: &'a Seeker,
    pub(crate) contacts: &'a ContactList,
    pub(crate) ports: &'a Ports,
    pub(crate) groups: &'a Groups,
}

impl Surroundings<'_> {
    fn may_seek(&self, peer: &PublicKey) -> bool {
        let is_welcome = !self.contacts.is_exclusive() || self.contacts.has(peer);
        is_welcome && peer != self.keys.public() && !self.ports.is_blocked(peer)
    }
}

#[derive(Debug)]
pub(crate) struct Rendezvous {
    is_on: bool,
    is_public: bool,
    is_board_silent: bool,
    tickets: Tickets,
    meetings: Vec<Meeting>,
    /// The absent friends to whom the user has written last. They are sought even among too many.
    written_to: Vec<PublicKey>,
    /// The makers of the last invites that need the board, until there is a link.
    needs_board: Vec<PublicKey>,
    whereabouts: Whereabouts,
    budgets: Budgets,
    next_task: Instant,
    rng: Drbg,
}

impl Rendezvous {
    pub(crate) fn new(rng: Drbg) -> Self {
        Self {
            is_on: false,
            is_public: false,
            is_board_silent: false,
            tickets: Tickets::default(),
            meetings: Vec::new(),
            written_to: Vec::new(),
            needs_board: Vec::new(),
            whereabouts: Whereabouts::default(),
            budgets: Budgets::default(),
            next_task: Instant::ZERO,
            rng,
        }
    }

    pub(crate) const fn is_on(&self) -> bool {
        crate::HAS_RENDEZVOUS && self.is_on
    }

    const fn has_board(&self) -> bool {
        self.is_on() && !self.is_board_silent
    }

    pub(crate) const fn turn_on(&mut self) {
        self.is_on = true;
    }

    pub(crate) fn make_public(&mut self, own: PublicKey, now: Instant) {
        self.is_public = true;
        self.tickets.listen(own, None, now);
    }

    /// The ticket is kept even while this is off, since the user may turn it on next.
    pub(crate) fn note_invite(&mut self, maker: &Peer, now: Instant) {
        self.note_link(&maker.address);
        if maker.needs_board() {
            push_bounded(&mut self.needs_board, MAX_WRITTEN_TO, maker.address);
        }
        if crate::HAS_RENDEZVOUS
            && let Some(ticket) = maker.ticket()
        {
            self.tickets.hold(maker.address, ticket, now);
        }
    }

    pub(crate) fn note_link(&mut self, peer: &PublicKey) {
        self.needs_board.retain(|other| other != peer);
    }

    /// The user has written to a contact and friend to whom there is no link.
    fn note_written_to(&mut self, peer: PublicKey, now: Instant, time: UnixTime) {
        self.written_to.retain(|other| *other != peer);
        push_bounded(&mut self.written_to, MAX_WRITTEN_TO, peer);
        if let Some(meeting) = self.meeting_with(&peer) {
            meeting.note_interest(now);
        }
        if self.is_public {
            self.tickets.hold_public(peer, now, time);
        }
    }

    pub(crate) fn note_seen(&mut self, by: SocketAddr, at: SocketAddrV4) {
        self.whereabouts.note(by, at);
    }

    fn meeting_with(&mut self, peer: &PublicKey) -> Option<&mut Meeting> {
        self.meetings
            .iter_mut()
            .find(|meeting| meeting.peer == *peer)
    }

    pub(crate) fn take_answer(&mut self, now: Instant, slot: Slot, answer: &BoardAnswer) {
        self.is_board_silent = *answer == BoardAnswer::Silent;
        if let Some(caller) = self.tickets.take_answer(now, slot, answer, &mut self.rng)
            && let Some(meeting) = self.meeting_with(&caller)
        {
            meeting.note_interest(now);
        }
        let sought = self.meetings.len();
        for meeting in &mut self.meetings {
            meeting.take_answer(now, slot, answer, sought, &mut self.rng);
        }
    }

    pub(crate) fn expects_check(&self, bytes: &[u8]) -> bool {
        self.is_on() && self.meetings.iter().any(|meeting| meeting.expects(bytes))
    }

    fn take_check(&mut self, now: Instant, path: Path, bytes: &[u8]) -> Option<Action> {
        let meeting = self
            .meetings
            .iter_mut()
            .find(|meeting| meeting.expects(bytes))?;
        meeting.take_check(now, path, &mut self.budgets)
    }

    fn run(&mut self, around: &Surroundings<'_>) -> Vec<Action> {
        self.tickets.review(around);
        if !self.is_on() {
            return Vec::new();
        }
        let has_moved = self.whereabouts.update(around);
        self.choose_sought(around);
        let mut actions = Vec::new();
        for meeting in &mut self.meetings {
            if has_moved {
                meeting.note_moved(around.now, &mut self.rng);
            }
            let ours = &self.whereabouts.card;
            actions.extend(meeting.run(around.now, ours, &mut self.budgets, &mut self.rng));
        }
        actions.extend(self.start_task(around));
        actions
    }

    /// Spec RDV-3.
    fn choose_sought(&mut self, around: &Surroundings<'_>) {
        let friends = around.seeker.missing_friends();
        let named = around
            .seeker
            .remembered()
            .filter(|peer| around.contacts.people.has_name(peer));
        // Those whom others can choose come last, and callers have places of their own. Spec RDV-18.
        let by_urgency = (self.tickets.held.iter().map(|held| held.maker))
            .chain(self.written_to.iter().copied())
            .chain(friends.filter(|friend| around.contacts.has(friend)))
            .chain(named)
            .chain(self.tickets.invitees.iter().map(|invitee| invitee.peer))
            .chain(around.groups.members_of_small_groups());
        let all = (self.tickets.callers().map(|peer| (peer, true)))
            .chain(by_urgency.map(|peer| (peer, false)));
        let (mut earlier, mut room) = (core::mem::take(&mut self.meetings), MAX_SOUGHT);
        for (peer, is_caller) in all.filter(|it| around.may_seek(&it.0) && !around.links.has(&it.0))
        {
            if self.meetings.len() == room {
                break;
            }
            room += usize::from(is_caller);
            if let Some(at) = earlier.iter().position(|meeting| meeting.peer == peer) {
                self.meetings.push(earlier.swap_remove(at));
            } else if self.meetings.iter().all(|meeting| meeting.peer != peer) {
                self.meetings
                    .extend(Meeting::new(peer, around, &mut self.rng));
            }
        }
        if earlier
            .iter()
            .any(|meeting| around.links.has(&meeting.peer))
        {
            self.whereabouts.confirm();
        }
    }

    fn tasks(&self) -> impl Iterator<Item = Task> {
        let knocks = self.tickets.held.iter().map(|held| held.write);
        knocks
            .chain(self.tickets.issued.iter().map(|issued| issued.read))
            .chain(self.meetings.iter().map(|meeting| meeting.read))
            .chain(self.meetings.iter().filter_map(|meeting| meeting.write))
    }

    /// When the next read or write may begin.
    fn next_task_at(&self, now: Instant) -> Option<Instant> {
        let is_busy = self.tasks().filter(|task| task.is_running(now)).count() >= MAX_RUNNING;
        let awaited = self.tasks().filter(|task| !is_busy || task.is_running(now));
        Some(awaited.map(|task| task.due).min()?.max(self.next_task))
    }

    /// Begins the task that has been due for the longest.
    fn start_task(&mut self, around: &Surroundings<'_>) -> Option<Action> {
        if around.now < self.next_task_at(around.now)? {
            return None;
        }
        self.next_task = around.now.plus(TASK_SPACING);
        let first = self.tasks().map(|task| task.due).min()?;
        if let Some(held) = self
            .tickets
            .held
            .iter_mut()
            .find(|held| held.write.due == first)
        {
            return Some(held.start_write(around, &mut self.rng));
        }
        for meeting in &mut self.meetings {
            if meeting.write.is_some_and(|write| write.due == first) {
                return Some(meeting.start_write(around, self.whereabouts.card.clone()));
            }
            if meeting.read.due == first {
                return Some(meeting.start_read(around));
            }
        }
        let issued = self
            .tickets
            .issued
            .iter_mut()
            .find(|issued| issued.read.due == first)?;
        Some(issued.start_read(around))
    }

    pub(crate) fn deadline(&self, now: Instant) -> Option<Instant> {
        if !self.is_on() {
            return None;
        }
        let meetings = self.meetings.iter().map(Meeting::deadline);
        meetings.chain(self.next_task_at(now)).min()
    }

    const fn outside(&self) -> Option<SocketAddrV4> {
        self.whereabouts.card.signal.outside
    }

    fn sought(&self, now: Instant) -> impl Iterator<Item = (PublicKey, Progress)> {
        self.meetings.iter().map(move |meeting| {
            let progress = if self.is_board_silent {
                Progress::BoardIsSilent
            } else {
                meeting.progress(now)
            };
            (meeting.peer, progress)
        })
    }

    pub(crate) fn store(&mut self, outputs: &mut Outputs) {
        if !crate::HAS_RENDEZVOUS {
            return;
        }
        let key = Kind::Tickets.only_key();
        if let Some(record) = self.tickets.take_changed() {
            outputs.store_unless_empty(key, record);
        }
    }

    pub(crate) fn restore(&mut self, record: &[u8], now: Instant) -> Result<(), BadRecord> {
        if !crate::HAS_RENDEZVOUS {
            return Ok(());
        }
        self.tickets.restore(record, now)
    }
}
