//! Grants stay shut where their revocation may have been lost, until the user confirms them. Spec: services, "Doubt".

use alloc::{format, vec::Vec};

use tom_core::time::{Span, UnixTime};

use super::Services;
use super::grants::MAX_LIFE;
use crate::StoreKey;
use crate::api::{Code, RequestError, request};
use crate::context::{Context, Reach};
use crate::sorted::SortedMap;
use crate::wire::grant::Grant;
use crate::wire::{Hash, Reader, hash};

/// Twice the grants that a node can have issued.
const MAX_CONFIRMED: usize = 2_048;
/// The clock may be wrong at a start, so it is believed only after this long.
const CLOCK_SETTLED: Span = Span::from_secs(3_600);
const FOR_EVER: u32 = u32::MAX;

#[derive(Debug, Default)]
pub(super) struct Doubt {
    /// A grant that was given until no later than this may be older than the loss. It is 0 if nothing was lost, and
    /// `FOR_EVER` until the clock has settled.
    horizon: u32,
    /// The user has confirmed something, and so knows.
    is_answered: bool,
    /// With their expiries: the keys of issuers, and what [`given_link`] and [`last_link`] return.
    confirmed: SortedMap<Hash, u32>,
}

impl Doubt {
    fn to_record(&self) -> Vec<u8> {
        let mut record = alloc::vec![self.is_answered.into()];
        record.extend(self.horizon.to_le_bytes());
        for (id, expiry) in self.confirmed.iter() {
            record.extend(id);
            record.extend(expiry.to_le_bytes());
        }
        record
    }

    fn parse(record: &[u8]) -> Option<Self> {
        let mut reader = Reader(record);
        let mut doubt = Self {
            is_answered: reader.flag()?,
            horizon: reader.u32()?,
            confirmed: SortedMap::new(),
        };
        while !reader.is_empty() && doubt.confirmed.len() < MAX_CONFIRMED {
            doubt.confirmed.insert(reader.array()?, reader.u32()?);
        }
        Some(doubt)
    }

    /// An empty record, or any other that cannot be read, puts every grant in doubt.
    fn from_record(record: &[u8]) -> Self {
        Self::parse(record).unwrap_or_else(|| Self {
            horizon: FOR_EVER,
            ..Self::default()
        })
    }

    /// Adds all or none.
    fn confirm(&mut self, mut ids: Vec<(Hash, u32)>, now: UnixTime) -> Result<(), RequestError> {
        ids.retain(|(id, _)| !self.confirmed.contains_key(id));
        if self.confirmed.len() + ids.len() > MAX_CONFIRMED {
            self.confirmed
                .retain(|_, expiry| now.as_secs() < u64::from(*expiry));
        }
        if self.confirmed.len() + ids.len() > MAX_CONFIRMED {
            return Err(RequestError::coded(
                Code::Limit,
                format!(
                    "at most {MAX_CONFIRMED} grants can be confirmed; wait until some have expired"
                ),
            ));
        }
        for (id, expiry) in ids {
            self.confirmed.insert(id, expiry);
        }
        Ok(())
    }
}

/// Stands for the grant with all that is passed on from it.
fn given_link(grant: &Grant) -> (Hash, u32) {
    let given = grant.given();
    (given.id, given.terms.expiry)
}

/// Stands for this grant alone. Its holder may have revoked what it had passed on, and the user cannot know.
fn last_link(grant: &Grant) -> (Hash, u32) {
    let last = grant.last();
    (hash(&[b"alone", &last.id]), last.terms.expiry)
}

impl Services {
    /// Spec SRV-18, SRV-19.
    pub(crate) fn is_in_doubt(&self, grant: &Grant) -> bool {
        let (id, expiry) = given_link(grant);
        let names = [id, last_link(grant).0, *grant.issuer().as_bytes()];
        let confirmed = &self.doubt.confirmed;
        let is_confirmed = names.iter().any(|name| confirmed.contains_key(name));
        let is_forgotten =
            self.remembers_grants && grant.issuer() == self.own && !self.grants.has_issued(&id);
        !is_confirmed && (expiry <= self.doubt.horizon || is_forgotten)
    }

    /// Whether a grant is in doubt, and this node has issued it.
    pub(super) fn is_shut(&self, grant: &Grant) -> bool {
        grant.issuer() == self.own && self.is_in_doubt(grant)
    }

    /// Whether grants are shut, and the user has not confirmed any yet.
    pub(crate) fn doubts_grants(&self, now: UnixTime) -> bool {
        !self.doubt.is_answered && now.as_secs() < self.doubt.horizon.into()
    }

    /// Whether records may have been lost since this time.
    pub(crate) fn may_have_lost_records_since(&self, time: UnixTime) -> bool {
        u64::from(self.doubt.horizon) > self.latest_expiry(time)
    }

    pub(crate) fn restore_doubt(&mut self, record: &[u8]) {
        self.doubt = Doubt::from_record(record);
    }

    /// What the user grants after a loss is not in doubt.
    pub(super) fn confirm_new_grant(
        &mut self,
        cx: &mut dyn Context,
        grant: &Grant,
    ) -> Result<(), RequestError> {
        let (id, expiry) = given_link(grant);
        let is_passed_on = id != grant.last().id;
        if is_passed_on || expiry > self.doubt.horizon {
            return Ok(());
        }
        let now = cx.steady_time(Span::from_secs(MAX_LIFE));
        self.doubt.confirm([(id, expiry)].into(), now)?;
        cx.store(StoreKey::DOUBT, self.doubt.to_record());
        Ok(())
    }

    /// Opens the grants that the request names, or else all shut ones that this node has a record of.
    pub(crate) fn confirm_grants(
        &mut self,
        cx: &mut dyn Context,
        request: &request::ConfirmGrants,
    ) -> Result<(), RequestError> {
        if request.grants.len() + request.issuers.len() > MAX_CONFIRMED {
            return Err(RequestError::input(format!(
                "name at most {MAX_CONFIRMED} grants and issuers"
            )));
        }
        let mut ids = Vec::new();
        for grant in &request.grants {
            ids.push(last_link(&grant.to_grant()?));
        }
        for issuer in &request.issuers {
            ids.push((*issuer.0.as_bytes(), FOR_EVER));
        }
        if ids.is_empty() {
            let shut = self.grants.issued().filter(|grant| self.is_shut(grant));
            ids.extend(shut.map(last_link));
        }
        let now = cx.steady_time(Span::from_secs(MAX_LIFE));
        self.doubt.confirm(ids, now)?;
        self.doubt.is_answered = true;
        cx.store(StoreKey::DOUBT, self.doubt.to_record());
        Ok(())
    }

    /// Ends the doubt for grants that expire too late to be older than the loss.
    pub(crate) fn limit_doubt(&mut self, cx: &mut dyn Context) {
        // Neighbours correct a clock that is wrong.
        let is_settled = cx.uptime() >= CLOCK_SETTLED && cx.reach() == Reach::Internet;
        if self.doubt.horizon == FOR_EVER && is_settled {
            let horizon = self.latest_expiry(cx.time());
            self.doubt.horizon = u32::try_from(horizon).unwrap_or(FOR_EVER - 1);
            cx.store(StoreKey::DOUBT, self.doubt.to_record());
        }
    }
}
