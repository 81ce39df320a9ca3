//! How two nodes come to seek each other: tickets, knocks and invitees. Spec: rendezvous, "Who is sought".

use alloc::vec::Vec;

use tom_core::entropy::Drbg;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span, UnixTime};

use super::invitees::{Invitee, Invitees, TicketName};
use super::record::{Knock, Secret};
use super::task::{Task, pause};
use super::{Action, BoardAnswer, Slot, Surroundings};
use crate::store_key::BadRecord;
use crate::wire::Reader;

const WEEK: Span = Span::from_secs(7 * 86_400);
/// The tickets of invites. Each costs reads of the board.
pub(super) const MAX_INVITES: usize = 16;
/// A public node's own key is a ticket too.
const MAX_ISSUED: usize = MAX_INVITES + 1;
/// For each ticket.
const MAX_USERS: usize = 32;
const MAX_HELD: usize = 8;
/// For each ticket.
const MAX_CALLERS: usize = 8;
const CALLER_LIFE: Span = Span::from_secs(600);
/// That is enough to meet, so until then a caller makes no room for another.
const CALLER_GRACE: Span = Span::from_secs(60);
/// The holders of one ticket overwrite each other's knocks, so each repeats its own. A maker at rest may need 20 s to
/// notice the first, and so the pause grows only by a quarter each time.
const FIRST_KNOCK_PAUSE: Span = Span::from_secs(2);
/// With a link, a knock only makes an invitee, and outlasts the pause of a maker at rest.
const LINKED_KNOCK_PAUSE: Span = Span::from_secs(20);
const LONGEST_KNOCK_PAUSE: Span = Span::from_secs(600);
const SILENT_PAUSE: Span = Span::from_secs(5);
const KNOCKS_WHILE_LINKED: u8 = 2;
/// The first byte of each entry in the record. 3 is taken by `upgrade`.
pub(crate) const ISSUED: u8 = 1;
pub(crate) const HELD: u8 = 2;
pub(crate) const INVITEE: u8 = 4;
pub(crate) const USER: u8 = 5;
/// Such an entry has its first byte, the ticket and the expiry.
const ISSUED_LEN: usize = 1 + 32 + 8;

/// A ticket of this node, whose slot it reads.
#[derive(Debug)]
pub(super) struct Issued {
    pub(super) ticket: PublicKey,
    /// `None` for a public node's own key.
    pub(super) expiry: Option<UnixTime>,
    /// Those who have ever knocked with it.
    pub(super) users: Vec<PublicKey>,
    pub(super) read: Task,
    last_news: Instant,
    last_knock: Option<Knock>,
    /// The oldest comes first.
    callers: Vec<Caller>,
}

impl Issued {
    pub(super) fn name(&self) -> TicketName {
        name_of(&self.ticket)
    }

    /// Whether it is the ticket of an invite that still works.
    pub(super) fn is_open(&self, time: UnixTime) -> bool {
        self.expiry.is_some_and(|expiry| time < expiry)
    }

    fn note_user(&mut self, peer: PublicKey) {
        if self.expiry.is_some() && !self.may_be_known_to(&peer) {
            self.users.push(peer);
        }
    }

    /// A full list may lack anybody. Spec RDV-20.
    pub(super) fn may_be_known_to(&self, peer: &PublicKey) -> bool {
        self.users.len() == MAX_USERS || self.users.contains(peer)
    }

    /// The last to knock may have found the list full.
    fn has_blocked_user(&self, around: &Surroundings<'_>) -> bool {
        let last = self.last_knock.as_ref().map(|knock| &knock.writer);
        let mut users = self.users.iter().chain(last);
        users.any(|user| around.ports.is_blocked(user))
    }

    /// Spec RDV-18.
    fn note_caller(&mut self, peer: PublicKey, now: Instant) {
        self.callers.retain(|other| other.peer != peer);
        let has_had_its_turn = |oldest: &Caller| now.since(oldest.since) >= CALLER_GRACE;
        if self.callers.len() < MAX_CALLERS || self.callers.first().is_some_and(has_had_its_turn) {
            push_bounded(&mut self.callers, MAX_CALLERS, Caller { peer, since: now });
        }
    }

    pub(super) fn start_read(&mut self, around: &Surroundings<'_>) -> Action {
        let slot = Secret::of_ticket(&self.ticket).slot(around.keys.public(), around.time);
        self.read.start(slot, around.now);
        Action::Read(slot)
    }
}

/// Another node's ticket, with which this one knocks.
#[derive(Debug)]
pub(super) struct Held {
    pub(super) maker: PublicKey,
    ticket: PublicKey,
    /// `None` until the node knows the time.
    expiry: Option<UnixTime>,
    pub(super) write: Task,
    knocks: u8,
    is_linked: bool,
    pause: Span,
}

impl Held {
    const fn new(
        maker: PublicKey,
        ticket: PublicKey,
        expiry: Option<UnixTime>,
        now: Instant,
    ) -> Self {
        Self {
            maker,
            ticket,
            expiry,
            write: Task::at(now),
            knocks: 0,
            is_linked: false,
            pause: FIRST_KNOCK_PAUSE,
        }
    }

    pub(super) fn start_write(&mut self, around: &Surroundings<'_>, rng: &mut Drbg) -> Action {
        let slot = Secret::of_ticket(&self.ticket).slot(&self.maker, around.time);
        self.write.start(slot, around.now);
        let knock = Knock {
            writer: *around.keys.public(),
            nonce: rng.array(),
        };
        Action::Write(slot, knock.seal(&slot))
    }

    fn take_answer(&mut self, now: Instant, answer: &BoardAnswer, rng: &mut Drbg) {
        if *answer == BoardAnswer::Silent {
            let pause = Span::from_millis(self.pause.as_millis() / 4);
            return self.write.finish(now, pause.max(SILENT_PAUSE));
        }
        self.knocks = self.knocks.saturating_add(1);
        if self.is_linked {
            self.pause = self.pause.max(LINKED_KNOCK_PAUSE);
        }
        let least = self.pause.as_millis();
        self.write
            .finish(now, Span::from_millis(least + rng.below(least)));
        self.pause = Span::from_millis(least + least / 4).min(LONGEST_KNOCK_PAUSE);
    }
}

/// Somebody who has knocked.
#[derive(Clone, Copy, Debug)]
struct Caller {
    peer: PublicKey,
    /// Its last knock.
    since: Instant,
}

/// In each list the newest comes last, and the oldest makes room.
#[derive(Debug, Default)]
pub(super) struct Tickets {
    pub(super) issued: Vec<Issued>,
    pub(super) held: Vec<Held>,
    pub(super) invitees: Invitees,
    /// The record as it is in the store.
    stored: Vec<u8>,
}

pub(super) fn push_bounded<T>(list: &mut Vec<T>, capacity: usize, item: T) {
    if list.len() >= capacity {
        list.remove(0);
    }
    list.push(item);
}

pub(crate) fn name_of(ticket: &PublicKey) -> TicketName {
    crate::wire::prefix(ticket.as_bytes())
}

pub(super) const fn week_of(time: UnixTime) -> u32 {
    (time.as_secs() / WEEK.as_secs()) as u32
}

/// The record without the tickets of this node's invites, which come first in it. Spec RDV-20.
pub(crate) fn without_invites(mut record: &[u8]) -> &[u8] {
    while let Some(([ISSUED, ..], rest)) = record.split_first_chunk::<ISSUED_LEN>() {
        record = rest;
    }
    record
}

impl Tickets {
    /// An invite with this ticket was made now. Spec RDV-5.
    pub(super) fn issue(&mut self, ticket: PublicKey, now: Instant, time: UnixTime) {
        self.issued
            .retain(|issued| issued.expiry.is_none() || issued.is_open(time));
        self.listen(ticket, Some(time.plus(WEEK)), now);
    }

    pub(super) fn listen(&mut self, ticket: PublicKey, expiry: Option<UnixTime>, now: Instant) {
        let earlier = self.issued.extract_if(.., |it| it.ticket == ticket).next();
        let (users, callers) = earlier.map(|it| (it.users, it.callers)).unwrap_or_default();
        let issued = Issued {
            ticket,
            expiry,
            users,
            read: Task::at(now),
            last_news: now,
            last_knock: None,
            callers,
        };
        push_bounded(&mut self.issued, MAX_ISSUED, issued);
    }

    /// Spec RDV-4.
    pub(super) fn hold(&mut self, maker: PublicKey, ticket: PublicKey, now: Instant) {
        if self
            .held
            .iter()
            .any(|held| held.maker == maker && held.ticket == ticket)
        {
            return;
        }
        self.held.retain(|held| held.maker != maker);
        push_bounded(
            &mut self.held,
            MAX_HELD,
            Held::new(maker, ticket, None, now),
        );
    }

    /// A public node's key is its ticket. That guess displaces no invite.
    pub(super) fn hold_public(&mut self, maker: PublicKey, now: Instant, time: UnixTime) {
        if self.held.len() < MAX_HELD && self.held.iter().all(|held| held.maker != maker) {
            let expiry = Some(time.plus(CALLER_LIFE));
            self.held.insert(0, Held::new(maker, maker, expiry, now));
        }
    }

    /// Those who have knocked lately.
    pub(super) fn callers(&self) -> impl Iterator<Item = PublicKey> {
        let callers = self.issued.iter().flat_map(|issued| &issued.callers);
        callers.map(|caller| caller.peer)
    }

    /// Returns the writer of a new knock.
    pub(super) fn take_answer(
        &mut self,
        now: Instant,
        slot: Slot,
        answer: &BoardAnswer,
        rng: &mut Drbg,
    ) -> Option<PublicKey> {
        if let Some(held) = self.held.iter_mut().find(|held| held.write.awaits(slot)) {
            held.take_answer(now, answer, rng);
        }
        let count = self.issued.len();
        let mut all = self.issued.iter_mut().enumerate();
        let (index, issued) = all.find(|(_, issued)| issued.read.awaits(slot))?;
        let knock = answer.record().and_then(|it| Knock::open(&slot, it));
        let new = knock.filter(|knock| issued.last_knock.replace(*knock) != Some(*knock));
        if let Some(knock) = new {
            // Others may be knocking too.
            issued.last_news = now;
            issued.note_caller(knock.writer, now);
            issued.note_user(knock.writer);
        }
        // The newest invite is the likeliest to be used, so earlier ones do not slow it.
        let rank = match issued.expiry {
            Some(_) => count - index,
            None => count.min(2),
        };
        let pause = pause(now.since(issued.last_news), rank);
        issued
            .read
            .finish(now, pause.max(Span::from_secs(rank as u64)));
        Some(new?.writer)
    }

    /// Drops what has lapsed, is done or is blocked. Spec RDV-3 to RDV-6, RDV-20.
    pub(super) fn review(&mut self, around: &Surroundings<'_>) {
        self.issued.retain(|issued| {
            let works = || issued.is_open(around.time) && !issued.has_blocked_user(around);
            issued.expiry.is_none() || works()
        });
        self.held.retain_mut(|held| {
            let expiry = *held.expiry.get_or_insert(around.time.plus(WEEK));
            held.is_linked = around.links.has(&held.maker);
            let is_done = held.knocks >= KNOCKS_WHILE_LINKED && held.is_linked;
            around.time < expiry && !is_done && around.may_seek(&held.maker)
        });
        let is_linked = |peer: &PublicKey| around.links.has(peer);
        (self.invitees).review(around.time, |it| around.ports.is_blocked(it), is_linked);
        for issued in &mut self.issued {
            let is_recent = |caller: &Caller| around.now.since(caller.since) < CALLER_LIFE;
            (issued.callers).retain(|caller| is_recent(caller) && around.may_seek(&caller.peer));
            let (ticket, week) = (issued.name(), week_of(around.time));
            let has_come = |caller: &mut Caller| issued.expiry.is_some() && is_linked(&caller.peer);
            for Caller { peer, .. } in issued.callers.extract_if(.., has_come) {
                self.invitees.admit(Invitee { peer, ticket, week });
            }
        }
    }

    /// The record to store, if it has changed.
    pub(super) fn take_changed(&mut self) -> Option<Vec<u8>> {
        let mut record = Vec::new();
        for issued in &self.issued {
            if let Some(expiry) = issued.expiry {
                record.push(ISSUED);
                record.extend(issued.ticket.as_bytes());
                record.extend(expiry.as_secs().to_le_bytes());
            }
        }
        for held in &self.held {
            record.push(HELD);
            record.extend(held.ticket.as_bytes());
            record.extend(held.expiry.map_or(0, UnixTime::as_secs).to_le_bytes());
            record.extend(held.maker.as_bytes());
        }
        for invitee in self.invitees.iter() {
            record.push(INVITEE);
            record.extend(invitee.peer.as_bytes());
            record.extend(invitee.ticket);
            record.extend(invitee.week.to_le_bytes());
        }
        for issued in &self.issued {
            for user in &issued.users {
                record.push(USER);
                record.extend(user.as_bytes());
                record.extend(issued.name());
            }
        }
        if record == self.stored {
            return None;
        }
        self.stored.clone_from(&record);
        Some(record)
    }

    pub(super) fn restore(&mut self, record: &[u8], now: Instant) -> Result<(), BadRecord> {
        let mut reader = Reader(record);
        while !reader.is_empty() {
            self.restore_entry(&mut reader, now).ok_or(BadRecord)?;
        }
        self.stored = record.to_vec();
        Ok(())
    }

    fn restore_entry(&mut self, reader: &mut Reader<'_>, now: Instant) -> Option<()> {
        let kind = reader.u8()?;
        let key = reader.key()?;
        match kind {
            ISSUED => self.listen(key, Some(UnixTime::from_secs(reader.u64()?)), now),
            HELD => {
                let expiry = Some(reader.u64()?)
                    .filter(|secs| *secs != 0)
                    .map(UnixTime::from_secs);
                let maker = reader.key()?;
                // An invite in the settings is newer.
                if self.held.iter().all(|held| held.maker != maker) {
                    push_bounded(&mut self.held, MAX_HELD, Held::new(maker, key, expiry, now));
                }
            }
            INVITEE => self.invitees.admit(Invitee {
                peer: key,
                ticket: reader.array()?,
                week: reader.u32()?,
            }),
            USER => {
                let name: TicketName = reader.array()?;
                for issued in self.issued.iter_mut().filter(|it| it.name() == name) {
                    issued.note_user(key);
                }
            }
            _ => return None,
        }
        Some(())
    }
}
