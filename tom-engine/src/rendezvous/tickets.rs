//! How two nodes come to seek each other: tickets, knocks and invitees. Spec: rendezvous, "Who is sought".

use alloc::vec::Vec;

use tom_core::entropy::Drbg;
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::time::{Instant, Span, UnixTime};

use super::record::{Knock, Secret};
use super::task::{Task, pause};
use super::{Action, BoardAnswer, Slot, Surroundings};
use crate::store_key::BadRecord;
use crate::wire::{Reader, hash};

const WEEK: Span = Span::from_secs(7 * 86_400);
/// Those of this week and the last, and a public node's own key.
const MAX_ISSUED: usize = 3;
const MAX_HELD: usize = 8;
const MAX_CALLERS: usize = 4;
const MAX_INVITEES: usize = 32;
const CALLER_LIFE: Span = Span::from_secs(600);
/// The holders of one ticket overwrite each other's knocks. The first pause outlasts that of a maker at rest.
const FIRST_KNOCK_PAUSE: Span = Span::from_secs(20);
const LONGEST_KNOCK_PAUSE: Span = Span::from_secs(600);
const KNOCKS_WHILE_LINKED: u8 = 2;
/// The first byte of each entry in the record.
const ISSUED: u8 = 1;
const HELD: u8 = 2;
const INVITEE: u8 = 3;

/// A ticket of this node, whose slot it reads.
#[derive(Debug)]
pub(super) struct Issued {
    ticket: PublicKey,
    /// `None` for a public node's own key.
    expiry: Option<UnixTime>,
    pub(super) read: Task,
    last_news: Instant,
    last_knock: Option<Knock>,
}

impl Issued {
    pub(super) fn start_read(&mut self, around: &Surroundings<'_>) -> Action {
        let slot = Secret::of_ticket(&self.ticket).slot(around.keys.public(), around.time);
        self.read.start(slot, around.now);
        Action::Read(slot)
    }
}

/// Another node's ticket, with which this one knocks.
#[derive(Debug)]
pub(super) struct Held {
    maker: PublicKey,
    ticket: PublicKey,
    /// `None` until the node knows the time.
    expiry: Option<UnixTime>,
    pub(super) write: Task,
    knocks: u8,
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
            return self
                .write
                .finish(now, Span::from_millis(self.pause.as_millis() / 4));
        }
        self.knocks = self.knocks.saturating_add(1);
        let least = self.pause.as_millis();
        self.write
            .finish(now, Span::from_millis(least + rng.below(least)));
        self.pause = self.pause.times(2).min(LONGEST_KNOCK_PAUSE);
    }
}

/// Somebody who has knocked.
#[derive(Clone, Copy, Debug)]
struct Caller {
    peer: PublicKey,
    has_invite: bool,
    until: Instant,
}

/// In each list the newest comes last, and the oldest makes room.
#[derive(Debug, Default)]
pub(super) struct Tickets {
    pub(super) issued: Vec<Issued>,
    pub(super) held: Vec<Held>,
    callers: Vec<Caller>,
    pub(super) invitees: Vec<PublicKey>,
    /// The record as it is in the store.
    stored: Vec<u8>,
}

pub(super) fn push_bounded<T>(list: &mut Vec<T>, capacity: usize, item: T) {
    if list.len() >= capacity {
        list.remove(0);
    }
    list.push(item);
}

impl Tickets {
    /// The ticket for an invite that is made now. Spec RDV-5.
    pub(super) fn issue(
        &mut self,
        keys: &dyn Keys,
        now: Instant,
        time: UnixTime,
    ) -> Option<PublicKey> {
        let private = keys.agree(&keys.public().to_x()).ok()?;
        let week = (time.as_secs() / WEEK.as_secs()).to_le_bytes();
        let seed = hash(&[b"ToM1-week", private.as_bytes(), &week]);
        let ticket = *SoftKeys::from_seed(seed).public();
        self.listen(ticket, Some(time.plus(WEEK)), now);
        Some(ticket)
    }

    pub(super) fn listen(&mut self, ticket: PublicKey, expiry: Option<UnixTime>, now: Instant) {
        self.issued.retain(|issued| issued.ticket != ticket);
        let issued = Issued {
            ticket,
            expiry,
            read: Task::at(now),
            last_news: now,
            last_knock: None,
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

    /// Those who are to meet for the first time.
    pub(super) fn newcomers(&self) -> impl Iterator<Item = PublicKey> {
        let makers = self.held.iter().map(|held| held.maker);
        makers.chain(self.callers.iter().map(|caller| caller.peer))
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
        let issued = self
            .issued
            .iter_mut()
            .find(|issued| issued.read.awaits(slot))?;
        issued
            .read
            .finish(now, pause(now.since(issued.last_news), count));
        let BoardAnswer::Record(record) = answer else {
            return None;
        };
        let knock = Knock::open(&slot, record)?;
        if issued.last_knock.replace(knock) == Some(knock) {
            return None;
        }
        let peer = knock.writer;
        let caller = Caller {
            peer,
            has_invite: issued.expiry.is_some(),
            until: now.plus(CALLER_LIFE),
        };
        self.callers.retain(|other| other.peer != peer);
        push_bounded(&mut self.callers, MAX_CALLERS, caller);
        Some(peer)
    }

    /// Drops what has lapsed, is done or is blocked. Spec RDV-3 to RDV-6.
    pub(super) fn review(&mut self, around: &Surroundings<'_>) {
        self.issued
            .retain(|issued| issued.expiry.is_none_or(|expiry| around.time < expiry));
        self.held.retain_mut(|held| {
            let expiry = *held.expiry.get_or_insert(around.time.plus(WEEK));
            let is_done = held.knocks >= KNOCKS_WHILE_LINKED && around.links.has(&held.maker);
            around.time < expiry && !is_done && around.may_seek(&held.maker)
        });
        self.invitees.retain(|peer| !around.ports.is_blocked(peer));
        self.callers
            .retain(|caller| around.now < caller.until && around.may_seek(&caller.peer));
        let has_come = |caller: &mut Caller| caller.has_invite && around.links.has(&caller.peer);
        for Caller { peer, .. } in self.callers.extract_if(.., has_come) {
            self.invitees.retain(|other| *other != peer);
            push_bounded(&mut self.invitees, MAX_INVITEES, peer);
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
        for peer in &self.invitees {
            record.push(INVITEE);
            record.extend(peer.as_bytes());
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
            INVITEE => push_bounded(&mut self.invitees, MAX_INVITEES, key),
            _ => return None,
        }
        Some(())
    }
}
