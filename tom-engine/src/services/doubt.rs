//! Grants stay shut where their revocation may have been lost, until the user confirms them. Spec: services, "Doubt".

use alloc::{format, vec::Vec};

use tom_core::identity::Keys;
use tom_core::time::{Span, UnixTime};

use super::grants::MAX_LIFE;
use super::{Services, parse_grant};
use crate::api::{RequestError, request};
use crate::sorted::SortedMap;
use crate::wire::grant::Grant;
use crate::wire::{Hash, Reader, hash};
use crate::{Engine, StoreKey};

/// Twice the grants that a node can have issued.
const MAX_CONFIRMED: usize = 2_048;
/// The clock may be wrong at a start, so it is believed only after this long.
const CLOCK_SETTLED: Span = Span::from_secs(3_600);
const FOR_EVER: u32 = u32::MAX;

#[derive(Debug, Default)]
pub(crate) struct Doubt {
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
        let mut r = Reader(record);
        let mut doubt = Self {
            is_answered: r.flag()?,
            horizon: r.u32()?,
            confirmed: SortedMap::new(),
        };
        while !r.is_empty() && doubt.confirmed.len() < MAX_CONFIRMED {
            doubt.confirmed.insert(r.array()?, r.u32()?);
        }
        Some(doubt)
    }

    /// An empty record, or any other that cannot be read, puts every grant in doubt.
    pub(crate) fn from_record(record: &[u8]) -> Self {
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
            return Err(RequestError::input(format!(
                "at most {MAX_CONFIRMED} grants can be confirmed; wait until some have expired"
            )));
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
    pub(super) fn is_in_doubt(&self, grant: &Grant) -> bool {
        let (id, expiry) = given_link(grant);
        let names = [id, last_link(grant).0, *grant.issuer().as_bytes()];
        let confirmed = &self.doubt.confirmed;
        let is_confirmed = names.iter().any(|name| confirmed.contains_key(name));
        let is_forgotten =
            self.remembers_grants && grant.issuer() == self.own && !self.grants.has_issued(&id);
        !is_confirmed && (expiry <= self.doubt.horizon || is_forgotten)
    }

    /// Whether a grant is in doubt, and this node has issued it.
    pub(crate) fn is_shut(&self, grant: &Grant) -> bool {
        grant.issuer() == self.own && self.is_in_doubt(grant)
    }
}

impl<K: Keys> Engine<K> {
    /// Whether grants are shut because a revocation may have been lost, and the user has not
    /// [confirmed](request::ConfirmGrants) any yet.
    #[must_use]
    pub fn doubts_grants(&self) -> bool {
        let doubt = &self.services.doubt;
        !doubt.is_answered && self.time().as_secs() < doubt.horizon.into()
    }

    /// What the user grants after a loss is not in doubt.
    pub(super) fn confirm_new_grant(&mut self, grant: &Grant) -> Result<(), RequestError> {
        let (id, expiry) = given_link(grant);
        let is_passed_on = id != grant.last().id;
        if is_passed_on || expiry > self.services.doubt.horizon {
            return Ok(());
        }
        let now = self.steady_time(Span::from_secs(MAX_LIFE));
        self.services.doubt.confirm([(id, expiry)].into(), now)?;
        self.store_doubt();
        Ok(())
    }

    pub(crate) fn confirm_grants(
        &mut self,
        request: &request::ConfirmGrants,
    ) -> Result<(), RequestError> {
        if request.grants.len() + request.issuers.len() > MAX_CONFIRMED {
            return Err(RequestError::input(format!(
                "name at most {MAX_CONFIRMED} grants and issuers"
            )));
        }
        let mut ids = Vec::new();
        for grant in &request.grants {
            ids.push(last_link(&parse_grant(grant)?));
        }
        for issuer in &request.issuers {
            ids.push((*issuer.0.as_bytes(), FOR_EVER));
        }
        if ids.is_empty() {
            let listed = self.services.grants.issued();
            ids.extend(
                listed
                    .filter(|grant| self.services.is_shut(grant))
                    .map(last_link),
            );
        }
        let now = self.steady_time(Span::from_secs(MAX_LIFE));
        self.services.doubt.confirm(ids, now)?;
        self.services.doubt.is_answered = true;
        self.store_doubt();
        Ok(())
    }

    /// Ends the doubt for grants that expire too late to be older than the loss.
    pub(crate) fn limit_doubt(&mut self) {
        // Neighbours correct a clock that is wrong.
        let is_settled =
            self.now.since(self.started) >= CLOCK_SETTLED && self.links().next().is_some();
        if self.services.doubt.horizon == FOR_EVER && is_settled {
            let horizon = self.time().as_secs() + MAX_LIFE + self.node.settings().skew.as_secs();
            self.services.doubt.horizon = u32::try_from(horizon).unwrap_or(FOR_EVER - 1);
            self.store_doubt();
        }
    }

    fn store_doubt(&mut self) {
        self.store(StoreKey::DOUBT, self.services.doubt.to_record());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::hash;

    #[test]
    fn confirmations_have_a_limit_until_they_expire() {
        let mut doubt = Doubt::from_record(&[]);
        let id = |number: usize| (hash(&[&number.to_le_bytes()]), 100);
        let (before, after) = (UnixTime::from_secs(99), UnixTime::from_secs(100));
        let all = (0..MAX_CONFIRMED).map(id).collect();
        doubt.confirm(all, before).unwrap();
        let mut doubt = Doubt::from_record(&doubt.to_record());
        assert!(doubt.confirm([id(MAX_CONFIRMED)].into(), before).is_err());
        assert!(doubt.confirm([id(MAX_CONFIRMED)].into(), after).is_ok());
    }
}
