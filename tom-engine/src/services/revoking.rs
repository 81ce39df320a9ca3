//! The revocations and retirements that somebody has not proven yet. A message lives for a day, a grant for up to a
//! month and a retirement for ever, so the notice is sent again and again. Spec SRV-24, RET-8.

use alloc::{format, vec::Vec};

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::MessageId;
use tom_core::wire::port::PortHeader;

use super::grants::{Issued, MAX_LIFE};
use super::probes::Probes;
use crate::Port;
use crate::api::{Code, RequestError};
use crate::context::Context;
use crate::ports::Ports;
use crate::sorted::{SortedMap, SortedSet};
use crate::store_key::{BadRecord, Kind};
use crate::wire::retirement::Statement;
use crate::wire::{Hash, Reader};

/// The most providers that are still to be told, of all revocations together.
const MAX_NOTICES: usize = 4_096;
/// The same for all retirements. There is room for a full list of contacts and a full address book.
const MAX_RETIREMENT_NOTICES: usize = 16_384;
/// The most peers that are probed in a round, with two messages each.
const MAX_PROBES: usize = 16;
/// A notice that has found no room, or has left the outbox unnoticed, is sent again within this time.
const CHECK_EVERY: Span = Span::from_secs(60);
/// Stands for a notice that has not been sent yet.
const UNSENT: MessageId = MessageId([0; 16]);

/// What is taken back.
#[derive(Debug)]
enum Subject {
    Grant(Issued),
    Key(Statement),
}

impl Subject {
    fn id(&self) -> Hash {
        match self {
            Self::Grant(issued) => issued.grant.last().id,
            Self::Key(statement) => *statement.key().as_bytes(),
        }
    }

    const fn is_key(&self) -> bool {
        matches!(self, Self::Key(_))
    }

    fn has_expired(&self, now: UnixTime) -> bool {
        matches!(self, Self::Grant(issued) if issued.has_expired(now))
    }

    fn send(&self, cx: &mut dyn Context, to: PublicKey) -> Option<MessageId> {
        match self {
            Self::Grant(issued) => cx.send_notice(to, Port::REVOCATIONS, issued.grant.as_bytes()),
            Self::Key(statement) => {
                let header = PortHeader::new(Port::REVOCATIONS.0, PortHeader::QUIET);
                cx.send_message(to, header, &statement.to_bytes())
            }
        }
        .ok()
    }
}

#[derive(Debug)]
struct Revocation {
    subject: Subject,
    /// The last notice to each peer that has proven none.
    notices: SortedMap<PublicKey, MessageId>,
}

impl Revocation {
    fn to_record(&self) -> Vec<u8> {
        let mut record = (self.notices.len() as u32).to_le_bytes().to_vec();
        for (peer, notice) in self.notices.iter() {
            record.extend(peer.as_bytes());
            record.extend(notice.0);
        }
        record.extend(match &self.subject {
            Subject::Grant(issued) => issued.to_record(),
            Subject::Key(statement) => statement.to_bytes(),
        });
        record
    }

    fn from_record(record: &[u8]) -> Option<Self> {
        let mut reader = Reader(record);
        let mut notices = SortedMap::new();
        for _ in 0..reader.u32()? {
            notices.insert(reader.key()?, MessageId(reader.array()?));
        }
        let rest = reader.rest();
        let subject = match Statement::parse(rest) {
            Some(statement) => Subject::Key(statement),
            None => Subject::Grant(Issued::from_record(rest)?),
        };
        Some(Self { subject, notices })
    }

    fn save(&self, cx: &mut dyn Context) {
        let key = Kind::Revoking.key(&self.subject.id());
        if self.notices.is_empty() {
            cx.unstore(key);
        } else {
            cx.store(key, self.to_record());
        }
    }

    /// Ends the notices to these peers.
    fn give_up(&mut self, cx: &mut dyn Context, is_chosen: &dyn Fn(&PublicKey) -> bool) {
        let ended = self.notices.take_if(|peer, _| is_chosen(peer));
        for (_, notice) in &ended {
            cx.news().awaited.remove(notice);
            cx.recall_message(notice.reference());
        }
        if !ended.is_empty() {
            self.save(cx);
        }
    }

    /// Sends at most `room`, and returns how many.
    fn send_missing_notices(
        &mut self,
        cx: &mut dyn Context,
        under_way: &SortedSet<MessageId>,
        room: usize,
    ) -> usize {
        let mut missing = Vec::new();
        for (peer, notice) in self.notices.iter_mut() {
            if !under_way.contains(notice) {
                // After a crash another message may get that id, and its proof must not count.
                let gone = core::mem::replace(notice, UNSENT);
                cx.news().awaited.remove(&gone);
                missing.push(*peer);
            }
        }
        if missing.len() > room {
            rotate(cx, &mut missing);
        }
        let mut sent = 0;
        for peer in missing.into_iter().take(room) {
            if let Some(id) = self.subject.send(cx, peer) {
                cx.news().awaited.insert(id);
                self.notices.insert(peer, id);
                sent += 1;
            }
        }
        if sent > 0 {
            self.save(cx);
        }
        sent
    }
}

/// Lets a list begin at a place that depends on the time, so that everybody gets a turn, also across restarts.
fn rotate(cx: &dyn Context, peers: &mut [PublicKey]) {
    let draw = crate::wire::hash(&[&cx.time().as_secs().to_le_bytes()]);
    let draw = u32::from_le_bytes(crate::wire::prefix(&draw)) as usize;
    peers.rotate_left(draw.checked_rem(peers.len()).unwrap_or(0));
}

#[derive(Debug)]
pub(crate) struct Revoking {
    /// By their subjects' ids. An expired one stays while there is room, since a clock can be wrong. Spec DRV-38.
    all: SortedMap<Hash, Revocation>,
    /// How far a provider's clock may be behind.
    skew: Span,
    /// The most statements in the outbox. Contacts who are gone for good must not fill it.
    max_statements: usize,
    pub(crate) probes: Probes,
    checked_at: Option<Instant>,
    /// Whether the last check has found a subject that has not expired.
    is_waiting: bool,
}

impl Revoking {
    pub(super) fn new(skew: Span, outbox: u32) -> Self {
        Self {
            all: SortedMap::new(),
            skew,
            max_statements: (outbox as usize / 2).max(1),
            probes: Probes::default(),
            checked_at: None,
            is_waiting: false,
        }
    }

    pub(crate) const fn is_idle(&self) -> bool {
        self.all.is_empty()
    }

    pub(super) fn deadline(&self) -> Option<Instant> {
        let checked_at = self.checked_at?;
        (self.is_waiting && !self.is_idle()).then(|| checked_at.plus(CHECK_EVERY))
    }

    /// Each grant, with the providers that may still honour it.
    pub(super) fn list(&self) -> impl Iterator<Item = (&Issued, Vec<PublicKey>)> {
        self.all.values().filter_map(|it| match &it.subject {
            Subject::Grant(issued) => Some((issued, it.notices.keys().copied().collect())),
            Subject::Key(_) => None,
        })
    }

    /// Those who have not proven a key's retirement.
    pub(crate) fn untold(&self, key: &PublicKey) -> impl Iterator<Item = &PublicKey> {
        let retirement = self.all.get(key.as_bytes()).into_iter();
        retirement.flat_map(|it| it.notices.keys())
    }

    /// The notices of all retirements, or of all revocations.
    fn notices(&self, of_keys: bool) -> impl Iterator<Item = (&PublicKey, &MessageId)> {
        let all = self.all.values();
        let chosen = all.filter(move |it| it.subject.is_key() == of_keys);
        chosen.flat_map(|it| it.notices.iter())
    }

    /// Adds all of these providers, or none.
    pub(super) fn add(
        &mut self,
        cx: &mut dyn Context,
        issued: Issued,
        providers: &SortedSet<PublicKey>,
    ) -> Result<(), RequestError> {
        if self.notices(false).count() + providers.len() > MAX_NOTICES {
            let now = cx.steady_time(Span::from_secs(MAX_LIFE));
            for (id, ended) in self.all.take_if(|_, it| it.subject.has_expired(now)) {
                cx.unstore(Kind::Revoking.key(&id));
                for notice in ended.notices.values() {
                    cx.news().awaited.remove(notice);
                }
            }
        }
        if self.notices(false).count() + providers.len() > MAX_NOTICES {
            return Err(RequestError::coded(
                Code::Limit,
                format!(
                    "it is revoked only at this node: at most {MAX_NOTICES} notices can wait for their providers"
                ),
            ));
        }
        self.insert(cx, Subject::Grant(issued), providers);
        Ok(())
    }

    /// Adds all of these peers, or none. Unless the user has chosen them, they get only half of the room.
    pub(crate) fn add_retirement(
        &mut self,
        cx: &mut dyn Context,
        statement: Statement,
        peers: &SortedSet<PublicKey>,
        are_chosen: bool,
    ) -> Result<(), RequestError> {
        if peers.is_empty() {
            return Ok(());
        }
        let room = MAX_RETIREMENT_NOTICES / if are_chosen { 1 } else { 2 };
        if self.notices(true).count() + peers.len() > room {
            return Err(RequestError::coded(
                Code::Limit,
                format!(
                    "it is retired only at this node: at most {room} people can wait to be told"
                ),
            ));
        }
        self.insert(cx, Subject::Key(statement), peers);
        self.probes.hasten();
        Ok(())
    }

    fn insert(&mut self, cx: &mut dyn Context, subject: Subject, peers: &SortedSet<PublicKey>) {
        let notices = SortedMap::new();
        let entry = self.all.entry(subject.id());
        let revocation = entry.or_insert(Revocation { subject, notices });
        for peer in peers.iter() {
            revocation.notices.entry(*peer).or_insert(UNSENT);
        }
        revocation.save(cx);
        self.checked_at = None;
        cx.wake();
    }

    /// Tells nobody of this key's retirement any more.
    pub(crate) fn stop_telling(&mut self, cx: &mut dyn Context, key: &PublicKey) {
        if let Some(mut retirement) = self.all.remove(key.as_bytes()) {
            retirement.give_up(cx, &|_| true);
        }
    }

    pub(crate) fn restore(&mut self, cx: &mut dyn Context, record: &[u8]) -> Result<(), BadRecord> {
        let revocation = Revocation::from_record(record).ok_or(BadRecord)?;
        for notice in revocation.notices.values() {
            cx.news().awaited.insert(*notice);
        }
        self.all.insert(revocation.subject.id(), revocation);
        Ok(())
    }

    pub(crate) fn run(&mut self, cx: &mut dyn Context, ports: &Ports) {
        self.take_proofs(cx);
        let now = cx.now();
        if self
            .checked_at
            .is_some_and(|at| now.since(at) < CHECK_EVERY)
        {
            return;
        }
        self.checked_at = Some(now);
        // A statement would show that this node is there. Spec PRT-14.
        for retirement in self.all.values_mut().filter(|it| it.subject.is_key()) {
            retirement.give_up(cx, &|peer| ports.is_blocked(peer));
        }
        self.all.retain(|_, it| !it.notices.is_empty());

        let slowest_clock = cx.time().as_secs().saturating_sub(self.skew.as_secs());
        let is_open = |it: &Revocation| !it.subject.has_expired(UnixTime::from_secs(slowest_clock));
        self.is_waiting = self.all.values().any(is_open);
        if !self.is_waiting {
            return;
        }
        let under_way = cx.awaited_under_way();
        let statements = self.notices(true).filter(|(_, id)| under_way.contains(id));
        let mut room = self.max_statements.saturating_sub(statements.count());
        for revocation in self.all.values_mut().filter(|it| is_open(it)) {
            if revocation.subject.is_key() {
                room -= revocation.send_missing_notices(cx, &under_way, room);
            } else {
                revocation.send_missing_notices(cx, &under_way, usize::MAX);
            }
        }
        self.probe(cx);
    }

    fn probe(&mut self, cx: &mut dyn Context) {
        let sent = self.notices(true).filter(|(_, id)| **id != UNSENT);
        let untold: SortedSet<PublicKey> = sent.map(|(peer, _)| *peer).collect();
        let mut untold: Vec<PublicKey> = untold.iter().copied().collect();
        rotate(cx, &mut untold);
        let most = MAX_PROBES.min(self.max_statements.div_ceil(4));
        self.probes.run(cx, untold, most);
    }

    fn take_proofs(&mut self, cx: &mut dyn Context) {
        let proven: SortedSet<MessageId> =
            core::mem::take(&mut cx.news().proven).into_iter().collect();
        if proven.is_empty() {
            return;
        }
        for id in proven.iter() {
            self.probes.on_proven(id);
        }
        for revocation in self.all.values_mut() {
            let told = revocation.notices.take_if(|_, id| proven.contains(id));
            if told.is_empty() {
                continue;
            }
            revocation.save(cx);
            if revocation.subject.is_key() && revocation.notices.values().any(|id| *id == UNSENT) {
                // There is room for those who have had no turn.
                self.checked_at = None;
            }
        }
        self.all.retain(|_, it| !it.notices.is_empty());
    }
}
