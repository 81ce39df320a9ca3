//! The revocations that some provider has not proven yet. A message lives for a day and a grant for up to a month, so
//! the notice is sent again and again. Spec SRV-24.

use alloc::{format, vec::Vec};

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::MessageId;

use super::grants::{Issued, MAX_LIFE};
use crate::Port;
use crate::api::{Code, RequestError};
use crate::context::Context;
use crate::sorted::{SortedMap, SortedSet};
use crate::store_key::{BadRecord, Kind};
use crate::wire::{Hash, Reader};

/// The most providers that are still to be told, of all revocations together.
const MAX_NOTICES: usize = 4_096;
/// A notice that has found no room, or has left the outbox unnoticed, is sent again within this time.
const CHECK_EVERY: Span = Span::from_secs(60);
/// Stands for a notice that has not been sent yet.
const UNSENT: MessageId = MessageId([0; 16]);

#[derive(Debug)]
struct Revocation {
    issued: Issued,
    /// The last notice to each provider that has proven none.
    notices: SortedMap<PublicKey, MessageId>,
}

impl Revocation {
    fn to_record(&self) -> Vec<u8> {
        let mut record = (self.notices.len() as u32).to_le_bytes().to_vec();
        for (provider, notice) in self.notices.iter() {
            record.extend(provider.as_bytes());
            record.extend(notice.0);
        }
        record.extend(self.issued.to_record());
        record
    }

    fn from_record(record: &[u8]) -> Option<Self> {
        let mut reader = Reader(record);
        let mut notices = SortedMap::new();
        for _ in 0..reader.u32()? {
            notices.insert(reader.key()?, MessageId(reader.array()?));
        }
        let issued = Issued::from_record(reader.rest())?;
        Some(Self { issued, notices })
    }

    fn save(&self, cx: &mut dyn Context) {
        let key = Kind::Revoking.key(&self.issued.grant.last().id);
        if self.notices.is_empty() {
            cx.unstore(key);
        } else {
            cx.store(key, self.to_record());
        }
    }

    fn send_missing_notices(&mut self, cx: &mut dyn Context, under_way: &SortedSet<MessageId>) {
        let mut has_sent = false;
        for (provider, notice) in self.notices.iter_mut() {
            if under_way.contains(notice) {
                continue;
            }
            // After a crash another message may get that id, and its proof must not count.
            let gone = core::mem::replace(notice, UNSENT);
            cx.news().awaited.remove(&gone);
            let bytes = self.issued.grant.as_bytes();
            if let Ok(id) = cx.send_notice(*provider, Port::REVOCATIONS, bytes) {
                cx.news().awaited.insert(id);
                *notice = id;
                has_sent = true;
            }
        }
        if has_sent {
            self.save(cx);
        }
    }
}

#[derive(Debug)]
pub(crate) struct Revoking {
    /// By the id of the revoked link. An expired one stays while there is room, since a clock can be wrong. Spec DRV-38.
    all: SortedMap<Hash, Revocation>,
    /// How far a provider's clock may be behind.
    skew: Span,
    checked_at: Option<Instant>,
    /// Whether the last check has found a grant that has not expired.
    is_waiting: bool,
}

impl Revoking {
    pub(super) const fn new(skew: Span) -> Self {
        Self {
            all: SortedMap::new(),
            skew,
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
        let all = self.all.values();
        all.map(|it| (&it.issued, it.notices.keys().copied().collect()))
    }

    fn count_notices(&self) -> usize {
        self.all.values().map(|it| it.notices.len()).sum()
    }

    /// Adds all of these providers, or none.
    pub(super) fn add(
        &mut self,
        cx: &mut dyn Context,
        issued: Issued,
        providers: &SortedSet<PublicKey>,
    ) -> Result<(), RequestError> {
        if self.count_notices() + providers.len() > MAX_NOTICES {
            let now = cx.steady_time(Span::from_secs(MAX_LIFE));
            for (id, ended) in self.all.take_if(|_, it| it.issued.has_expired(now)) {
                cx.unstore(Kind::Revoking.key(&id));
                for notice in ended.notices.values() {
                    cx.news().awaited.remove(notice);
                }
            }
        }
        if self.count_notices() + providers.len() > MAX_NOTICES {
            return Err(RequestError::coded(
                Code::Limit,
                format!(
                    "it is revoked only at this node: at most {MAX_NOTICES} notices can wait for their providers"
                ),
            ));
        }
        let id = issued.grant.last().id;
        let notices = SortedMap::new();
        let revocation = self.all.entry(id).or_insert(Revocation { issued, notices });
        for provider in providers.iter() {
            revocation.notices.entry(*provider).or_insert(UNSENT);
        }
        revocation.save(cx);
        self.checked_at = None;
        cx.wake();
        Ok(())
    }

    pub(crate) fn restore(&mut self, cx: &mut dyn Context, record: &[u8]) -> Result<(), BadRecord> {
        let revocation = Revocation::from_record(record).ok_or(BadRecord)?;
        for notice in revocation.notices.values() {
            cx.news().awaited.insert(*notice);
        }
        self.all
            .insert(revocation.issued.grant.last().id, revocation);
        Ok(())
    }

    pub(crate) fn run(&mut self, cx: &mut dyn Context) {
        self.take_proofs(cx);
        let now = cx.now();
        if self
            .checked_at
            .is_some_and(|at| now.since(at) < CHECK_EVERY)
        {
            return;
        }
        self.checked_at = Some(now);
        let slowest_clock = cx.time().as_secs().saturating_sub(self.skew.as_secs());
        let is_open = |it: &Revocation| !it.issued.has_expired(UnixTime::from_secs(slowest_clock));
        self.is_waiting = self.all.values().any(is_open);
        if !self.is_waiting {
            return;
        }
        let under_way = cx.awaited_under_way();
        for revocation in self.all.values_mut().filter(|it| is_open(it)) {
            revocation.send_missing_notices(cx, &under_way);
        }
    }

    fn take_proofs(&mut self, cx: &mut dyn Context) {
        for proven in core::mem::take(&mut cx.news().proven) {
            for revocation in self.all.values_mut() {
                let told = revocation.notices.take_if(|_, notice| *notice == proven);
                if !told.is_empty() {
                    revocation.save(cx);
                }
            }
            self.all.retain(|_, it| !it.notices.is_empty());
        }
    }
}
