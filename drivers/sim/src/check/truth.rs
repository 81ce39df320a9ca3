//! The ground truth about every message, and what nodes reported about it.

mod restarts;
mod way;

use std::collections::{BTreeMap, BTreeSet};

use tom_core::api::{DeliveryId, MessageState};
use tom_core::wire::{MessageId, Reference};

use super::{END_TOLD_WITHIN, Invariant};
use crate::time::{Span, Time};

/// What is true of one message, and what its sender was told.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Told {
    /// The message's number in the run, from 1.
    pub number: u32,
    /// The sender.
    pub from: u32,
    /// The recipient.
    pub to: u32,
    /// The id that the sender gave the message.
    pub id: MessageId,
    /// Bytes of payload.
    pub len: u32,
    /// The index of the first `traffic` entry of the message's class.
    pub traffic: u16,
    /// When the sending node accepted the message.
    pub accepted: Time,
    /// When the message expires.
    pub ends: Time,
    /// The last state reported to the sender.
    pub state: MessageState,
    /// When the recipient's application first received the message.
    pub delivered: Option<Time>,
    /// Whether the message arrived over a direct link.
    pub direct: bool,
    pub(crate) way: way::Way,
    /// Whether the message was sent again before it was delivered.
    pub again: bool,
    /// How many times an application received the message.
    pub deliveries: u32,
    /// The recipient's start at which it was delivered last.
    in_start: u16,
    /// When the recipient's application confirmed the message, or its inbox record became durable.
    pub safe: Option<Time>,
    /// Whether the recipient's application confirmed the message.
    pub taken: bool,
    /// Its application confirmed it, and the recipient's disk shows that: it never comes again.
    over: bool,
    /// Its sender was restored from a backup in which it is not settled.
    revived: bool,
    /// When the sender was told that the message was delivered.
    pub proven: Option<Time>,
    /// When the sender last received a valid proof.
    pub proof_came: Option<Time>,
    /// Whether the sender lost its state while the message was under way.
    pub orphaned: bool,
}

/// What became of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Fate {
    /// Delivered, and its sender knows.
    Proven,
    /// Delivered, and its sender does not know (yet).
    Unproven,
    /// Expired without being delivered.
    Lost,
    /// Not delivered yet.
    UnderWay,
}

impl Told {
    /// Creates the entry for a message that has just been accepted.
    #[must_use]
    pub(crate) const fn new(number: u32, from: u32, to: u32, id: MessageId) -> Self {
        Self {
            number,
            from,
            to,
            id,
            len: 0,
            traffic: 0,
            accepted: Time::ZERO,
            ends: Time::NEVER,
            state: MessageState::Pending,
            delivered: None,
            direct: false,
            way: way::Way::NONE,
            again: false,
            deliveries: 0,
            in_start: 0,
            safe: None,
            taken: false,
            over: false,
            revived: false,
            proven: None,
            proof_came: None,
            orphaned: false,
        }
    }

    /// What had become of the message by `now`.
    #[must_use]
    pub(crate) fn fate(&self, now: Time) -> Fate {
        match (self.delivered, self.proven) {
            (_, Some(_)) => Fate::Proven,
            (Some(_), None) => Fate::Unproven,
            (None, None) if self.ends <= now => Fate::Lost,
            (None, None) => Fate::UnderWay,
        }
    }
}

/// All messages, found by number, by the sender's id, and by the recipient's.
#[derive(Clone, Debug, Default)]
pub(crate) struct Truth {
    told: Vec<Option<Told>>,
    /// By sender and the first half of its id.
    by_id: BTreeMap<(u32, Reference), u32>,
    by_delivery: BTreeMap<(u32, DeliveryId), u32>,
    pub(crate) copies: Copies,
    /// Not settled, by sender.
    open: BTreeSet<(u32, u32)>,
    /// Not proven and not expired, in the order they were accepted.
    waiting: BTreeSet<u32>,
    /// The same, ordered by expiry.
    ending: BTreeSet<(Time, u32)>,
    /// By recipient: unconfirmed messages that a restore erased and that have not become safe again.
    replaced: BTreeSet<(u32, u32)>,
    /// Each node's periods of uptime.
    lives: Vec<Vec<(Time, Time)>>,
    /// When each node last woke, or will.
    woke: Vec<Time>,
    calm_since: Option<Time>,
    /// When the last message accepted before the end of faults was proven.
    converged: Option<Time>,
}

/// Each copy that has not arrived, by reference and attempt.
pub(crate) type Copies = BTreeMap<(Reference, u8), way::CopyUnderWay>;

type Broken = (Invariant, String);

/// A restarted durable node remembers at least this many of the newest in-session messages from each contact. It may
/// deliver older ones again if they are resealed (DLV-20).
const KNOWN_AGAIN: usize = 4;

/// All that is due comes at once when a node wakes.
const WOKEN_TOLD_WITHIN: Span = Span::from_secs(20);

impl Truth {
    pub(crate) fn new(nodes: u32, messages: usize) -> Self {
        Self {
            told: vec![None; messages],
            by_id: BTreeMap::new(),
            by_delivery: BTreeMap::new(),
            copies: BTreeMap::new(),
            open: BTreeSet::new(),
            waiting: BTreeSet::new(),
            ending: BTreeSet::new(),
            replaced: BTreeSet::new(),
            lives: vec![Vec::new(); nodes as usize],
            woke: vec![Time::ZERO; nodes as usize],
            calm_since: None,
            converged: None,
        }
    }

    pub(crate) const fn last_number(&self) -> u32 {
        self.told.len() as u32
    }

    pub(crate) fn all(&self) -> impl DoubleEndedIterator<Item = &Told> {
        self.told.iter().flatten()
    }

    pub(crate) fn get(&self, number: u32) -> Option<&Told> {
        self.told.get(number.checked_sub(1)? as usize)?.as_ref()
    }

    fn get_mut(&mut self, number: u32) -> Option<&mut Told> {
        self.told.get_mut(number.checked_sub(1)? as usize)?.as_mut()
    }

    /// The message of this sender whose first envelope has this reference.
    pub(crate) fn by_reference(&self, node: u32, reference: Reference) -> Option<u32> {
        self.by_id.get(&(node, reference)).copied()
    }

    pub(crate) fn by_delivery(&self, node: u32, id: DeliveryId) -> Option<(u32, u32)> {
        let number = *self.by_delivery.get(&(node, id))?;
        Some((number, self.get(number)?.from))
    }

    /// The messages of a sender that are not settled.
    pub(crate) fn open_of(&self, node: u32) -> Vec<(u32, MessageId)> {
        self.open
            .range((node, 0)..=(node, u32::MAX))
            .filter_map(|(_, number)| Some((*number, self.get(*number)?.id)))
            .collect()
    }

    pub(crate) fn accepted(&mut self, told: Told) {
        let number = told.number;
        self.by_id.insert((told.from, told.id.reference()), number);
        self.open.insert((told.from, number));
        self.waiting.insert(number);
        self.ending.insert((told.ends, number));
        let at = number.saturating_sub(1) as usize;
        if self.told.len() <= at {
            self.told.resize(at + 1, None);
        }
        if let Some(slot) = self.told.get_mut(at) {
            *slot = Some(told);
        }
    }

    /// Records a delivery. It may happen once per start of the node, and never after confirmation unless the node
    /// lost its state.
    pub(crate) fn delivered(
        &mut self,
        number: u32,
        starts: u16,
        now: Time,
        id: DeliveryId,
        direct: bool,
    ) -> Result<(), Broken> {
        let unknown = self.may_be_unknown(number);
        let Some(told) = self.get_mut(number) else {
            return Ok(());
        };
        let same_life = told.delivered.is_some() && told.in_start == starts;
        let again = same_life || told.over && !unknown;
        told.deliveries += 1;
        told.way.delivered();
        told.in_start = starts;
        told.direct |= direct && told.delivered.is_none();
        told.delivered.get_or_insert(now);
        let to = told.to;
        self.by_delivery.insert((to, id), number);
        if again {
            let what = format!("message {number} is given to its application again");
            return Err((Invariant::NoDuplicateDelivery, what));
        }
        Ok(())
    }

    /// Whether the message was resealed so late that a restarted recipient may have forgotten it.
    fn may_be_unknown(&self, number: u32) -> bool {
        self.get(number).is_some_and(|told| {
            let newer = self.all().filter(|other| {
                (other.from, other.to) == (told.from, told.to) && other.delivered > told.delivered
            });
            told.revived && newer.count() >= KNOWN_AGAIN
        })
    }

    /// A node accepts no input until then.
    pub(crate) fn asleep(&mut self, node: u32, until: Time) {
        if let Some(woke) = self.woke.get_mut(node as usize) {
            *woke = until;
        }
    }

    pub(crate) fn taken(&mut self, node: u32, now: Time, id: DeliveryId) {
        let number = self.by_delivery.get(&(node, id)).copied();
        if let Some(number) = number {
            self.safe(number, now);
            if let Some(told) = self.get_mut(number) {
                told.taken = true;
            }
        }
    }

    /// A message is safe at its recipient: from now on it may be acknowledged.
    pub(crate) fn safe(&mut self, number: u32, now: Time) {
        if let Some(told) = self.get_mut(number) {
            told.safe.get_or_insert(now);
            let place = (told.to, number);
            self.replaced.remove(&place);
        }
    }

    /// A message whose final state is overdue, and its sender. A sender that is down, asleep, or has just started or
    /// woken gets more time.
    pub(crate) fn overdue(&self, now: Time, grace: Span) -> Option<(u32, u32)> {
        let over = |(ends, _): &&(Time, u32)| ends.plus(grace) < now;
        self.ending.iter().take_while(over).find_map(|(_, number)| {
            let told = self.get(*number)?;
            let (up, down) = *self.lives.get(told.from as usize)?.last()?;
            let woke = *self.woke.get(told.from as usize)?;
            let awake = woke == Time::ZERO || woke.plus(WOKEN_TOLD_WITHIN) < now;
            let there = down == Time::NEVER && up.plus(END_TOLD_WITHIN) < now && awake;
            there.then_some((*number, told.from))
        })
    }

    /// The recipient's disk shows that its application has the message.
    pub(crate) fn over(&mut self, number: u32) {
        if let Some(told) = self.get_mut(number) {
            told.over = true;
        }
    }

    /// A valid proof is about to be an input of the sender.
    pub(crate) fn proof_came(&mut self, number: u32, now: Time) {
        if let Some(told) = self.get_mut(number) {
            told.proof_came = Some(now);
        }
    }

    /// A sender is told of a state. `Err` when that is not true.
    pub(crate) fn state(
        &mut self,
        node: u32,
        now: Time,
        id: MessageId,
        state: MessageState,
    ) -> Result<(), (Invariant, String, Option<u32>)> {
        let Some(number) = self.by_reference(node, id.reference()) else {
            // An internal message of the core, such as a handshake's.
            return Ok(());
        };
        let Some(told) = self.get_mut(number) else {
            return Ok(());
        };
        told.state = state;
        match state {
            MessageState::Delivered | MessageState::Read => {
                let first = told.proven.is_none();
                told.proven.get_or_insert(now);
                let safe = told.safe.is_some();
                self.settle(node, number);
                if first && !safe {
                    let what = format!("message {number} is {state:?}, and nobody has it safely");
                    return Err((Invariant::NoFalseDelivered, what, Some(number)));
                }
            }
            MessageState::Expired => {
                // A crash right after a proof undoes it, unless the record's removal was durable. In that case the
                // message does not settle again.
                let proven = told.proof_came;
                let proven = proven.is_some_and(|came| self.ran(node, came));
                self.settle(node, number);
                if proven {
                    let what = format!("message {number} is Expired, and its proof had come");
                    return Err((Invariant::NoFalseExpired, what, Some(number)));
                }
            }
            MessageState::Pending
            | MessageState::Sent
            | MessageState::Relayed
            | MessageState::Passed => {}
            _ => {}
        }
        Ok(())
    }

    fn settle(&mut self, node: u32, number: u32) {
        self.open.remove(&(node, number));
        self.waiting.remove(&number);
        if let Some(ends) = self.get(number).map(|told| told.ends) {
            self.ending.remove(&(ends, number));
        }
    }

    /// Whether a node is the sender or recipient of a message whose payload may be there.
    pub(crate) fn is_end(&self, node: u32) -> bool {
        self.all().any(|told| told.from == node || told.to == node)
    }

    pub(crate) fn calm(&mut self, now: Time) {
        self.calm_since = Some(now);
    }

    /// How long after the last fault everything sent until then was proven or had expired.
    pub(crate) fn converged_after(&self) -> Option<Span> {
        Some(self.converged?.since(self.calm_since?))
    }

    /// The oldest message that should have been proven by now and was not, and its sender.
    pub(crate) fn not_converged(&mut self, now: Time, within: Span) -> Option<(u32, u32)> {
        let calm = self.calm_since?;
        let oldest = self.waiting.first().copied();
        let told = oldest.and_then(|number| self.get(number));
        let before = told.is_some_and(|told| told.accepted <= calm);
        if !before && self.converged.is_none() {
            self.converged = Some(now);
        }
        let told = self.get(oldest?)?;
        let since = told.accepted.max(calm);
        (since.plus(within) < now).then_some((told.number, told.from))
    }
}
