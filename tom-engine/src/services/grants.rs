//! Whether a grant holds, and the table of those that were issued or revoked. Spec: services, "Grants", "Revoking".

use alloc::string::String;
use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::{Span, UnixTime};

use super::Services;
use crate::context::Context;
use crate::directory::Name;
use crate::ports::Ports;
use crate::sorted::SortedMap;
use crate::store_key::{BadRecord, Kind};
use crate::streams::Reason;
use crate::upgrade::EVERY_LINK;
use crate::wire::grant::{Grant, Link, Scope};
use crate::wire::{Hash, Reader, hash, put_counted};

pub(super) const DAY: u64 = 86_400;
/// In seconds. It bounds how long a revocation has to be kept.
pub(super) const MAX_LIFE: u64 = 30 * DAY;
pub(super) const MAX_ISSUED: usize = 1_024;
/// The most revoked links of this node's own grants. All other issuers share as many again.
const MAX_REVOKED: usize = 4_096;
/// The most links below one first link that are revoked one by one.
const MAX_REVOKED_BELOW: usize = 16;

/// Revoking this id revokes every grant of the issuer that expires no later.
fn every_link_of(issuer: &PublicKey) -> Hash {
    hash(&[b"ToM1-every-link", issuer.as_bytes()])
}

#[derive(Clone, Copy, Debug)]
struct Revoked {
    /// The id of the link that the issuer has signed.
    first: Hash,
    expiry: u32,
    /// The issuer, if that is known to be another node.
    owner: Option<PublicKey>,
}

impl Revoked {
    fn to_record(self, id: &Hash) -> Vec<u8> {
        let mut record = [&id[..], &self.first, &self.expiry.to_le_bytes()].concat();
        record.extend(self.owner.iter().flat_map(PublicKey::as_bytes));
        record
    }

    fn from_record(record: &[u8]) -> Option<(Hash, Self)> {
        let mut reader = Reader(record);
        let id = reader.array()?;
        let revoked = Self {
            first: reader.array()?,
            expiry: reader.u32()?,
            owner: reader.key(),
        };
        Some((id, revoked))
    }
}

/// A grant that this node has signed.
#[derive(Debug)]
pub(super) struct Issued {
    pub(super) grant: Grant,
    /// The grant itself has only a hash of this name.
    pub(super) service: String,
}

impl Issued {
    pub(super) fn has_expired(&self, now: UnixTime) -> bool {
        now.as_secs() >= self.grant.last().terms.expiry.into()
    }

    pub(super) fn to_record(&self) -> Vec<u8> {
        let mut record = Vec::new();
        put_counted(&mut record, self.service.as_bytes());
        record.extend(self.grant.as_bytes());
        record
    }

    pub(super) fn from_record(record: &[u8]) -> Option<Self> {
        let mut reader = Reader(record);
        let service = str::from_utf8(reader.counted()?).ok()?.into();
        let grant = Grant::parse(reader.rest())?;
        Some(Self { grant, service })
    }
}

#[derive(Debug, Default)]
pub(crate) struct Grants {
    revoked: SortedMap<Hash, Revoked>,
    /// By the id of the last link.
    pub(super) issued: SortedMap<Hash, Issued>,
}

impl Grants {
    /// Why a grant does not hold any more.
    pub(crate) fn lapse(&self, grant: &Grant, now: UnixTime) -> Option<Reason> {
        if now.as_secs() >= grant.last().terms.expiry.into() {
            Some(Reason::Expired)
        } else if self.is_revoked(grant) {
            Some(Reason::Revoked)
        } else {
            None
        }
    }

    fn is_revoked(&self, grant: &Grant) -> bool {
        let expiry = grant.last().terms.expiry;
        let is_named = |link: &Link| self.revoked.contains_key(&link.id);
        let is_covered_by = |id: &Hash| {
            let every = self.revoked.get(id);
            every.is_some_and(|every| expiry <= every.expiry)
        };
        grant.links().iter().any(is_named)
            || is_covered_by(&every_link_of(&grant.issuer()))
            || is_covered_by(&EVERY_LINK)
    }

    pub(super) fn has_issued(&self, id: &Hash) -> bool {
        self.issued.contains_key(id)
    }

    pub(super) fn issued(&self) -> impl Iterator<Item = &Grant> {
        self.issued.values().map(|issued| &issued.grant)
    }

    pub(super) fn add_issued(&mut self, cx: &mut dyn Context, issued: Issued) {
        let id = issued.grant.last().id;
        cx.store(Kind::Issued.key(&id), issued.to_record());
        self.issued.insert(id, issued);
    }

    pub(super) fn remove_issued(&mut self, cx: &mut dyn Context, id: &Hash) {
        self.issued.remove(id);
        cx.unstore(Kind::Issued.key(id));
    }

    /// Expired grants stay while there is room, since a clock can be wrong from the start. Spec DRV-38.
    pub(super) fn make_room_to_issue(&mut self, cx: &mut dyn Context) {
        if self.issued.len() < MAX_ISSUED {
            return;
        }
        let now = cx.steady_time(Span::from_secs(MAX_LIFE));
        for (id, _) in self.issued.take_if(|_, issued| issued.has_expired(now)) {
            cx.unstore(Kind::Issued.key(&id));
        }
    }

    /// So do their revocations, and then for a day longer, in case the clock is set back.
    fn make_room_to_revoke(&mut self, cx: &mut dyn Context, grant: &Grant) {
        let is_crowded = self.count_revoked_below(grant.given()) >= MAX_REVOKED_BELOW
            || self.revoked.len() >= MAX_REVOKED / 2;
        if !is_crowded {
            return;
        }
        let now = cx.steady_time(Span::from_secs(MAX_LIFE + DAY)).as_secs();
        let has_ended = |_: &Hash, revoked: &mut Revoked| now >= u64::from(revoked.expiry) + DAY;
        for (id, _) in self.revoked.take_if(has_ended) {
            cx.unstore(Kind::Revoked.key(&id));
        }
    }

    fn count_revoked(&self, which: impl Fn(&Revoked) -> bool) -> usize {
        let revoked = self.revoked.values();
        revoked.filter(|revoked| which(revoked)).count()
    }

    fn count_revoked_below(&self, first: &Link) -> usize {
        self.count_revoked(|revoked| revoked.first == first.id)
    }

    /// An owner gets no more than the owners have left free, so that none fills the table for the others.
    fn has_room_for(&self, owner: Option<PublicKey>) -> bool {
        let share = match owner {
            None => MAX_REVOKED,
            Some(_) => {
                let of_owners = self.count_revoked(|revoked| revoked.owner.is_some());
                MAX_REVOKED.saturating_sub(of_owners)
            }
        };
        self.count_revoked(|revoked| revoked.owner == owner) < share
    }

    /// Revokes a grant's last link, and stores that.
    pub(super) fn add_revoked(&mut self, cx: &mut dyn Context, grant: &Grant) {
        self.make_room_to_revoke(cx, grant);
        let (id, revoked) = self.revoke(grant, &cx.address());
        cx.store(Kind::Revoked.key(&id), revoked.to_record(&id));
    }

    /// A revocation never fails for lack of room. It revokes more instead: the link that the issuer has signed, or all
    /// grants of that issuer. Returns what it has revoked in the end. Spec SRV-10.
    fn revoke(&mut self, grant: &Grant, own: &PublicKey) -> (Hash, Revoked) {
        let owner = Some(grant.issuer()).filter(|issuer| issuer != own);
        let first = grant.given();
        let may_name_last = self.revoked.contains_key(&grant.last().id)
            || self.count_revoked_below(first) < MAX_REVOKED_BELOW;
        let link = if may_name_last { grant.last() } else { first };
        let id = if self.revoked.contains_key(&link.id) || self.has_room_for(owner) {
            link.id
        } else {
            every_link_of(&grant.issuer())
        };
        let expiry = link.terms.expiry;
        let revoked = self.revoked.entry(id).or_insert(Revoked {
            first: first.id,
            expiry,
            owner,
        });
        revoked.expiry = revoked.expiry.max(expiry);
        (id, *revoked)
    }

    pub(crate) fn restore_revoked(&mut self, record: &[u8]) -> Result<(), BadRecord> {
        let (id, revoked) = Revoked::from_record(record).ok_or(BadRecord)?;
        self.revoked.insert(id, revoked);
        Ok(())
    }

    pub(crate) fn restore_issued(&mut self, record: &[u8]) -> Result<(), BadRecord> {
        let issued = Issued::from_record(record).ok_or(BadRecord)?;
        self.issued.insert(issued.grant.last().id, issued);
        Ok(())
    }
}

/// Whether bytes that may be a grant name this issuer. It costs no signature, so a stranger's bytes are tested for it first.
fn names_issuer(bytes: &[u8], issuer: &PublicKey) -> bool {
    Grant::claimed_issuer(bytes) == Some(issuer.as_bytes())
}

impl Services {
    /// The latest expiry that an honest issuer can have written by now, in Unix seconds.
    pub(super) const fn latest_expiry(&self, now: UnixTime) -> u64 {
        now.as_secs() + MAX_LIFE + self.skew.as_secs()
    }

    fn ends_in_time(&self, grant: &Grant, now: UnixTime) -> bool {
        u64::from(grant.links()[0].terms.expiry) <= self.latest_expiry(now)
    }

    /// Whether this is the revocation of a grant that could open one of this node's services or topics, by its signer. Spec SRV-9.
    pub(crate) fn takes_revocation(
        &self,
        from: &PublicKey,
        bytes: &[u8],
        topic_owners: impl Iterator<Item = PublicKey>,
        now: UnixTime,
    ) -> bool {
        let owners = self.all.values().filter_map(|service| service.name.owner);
        let mut issuers = owners.chain(topic_owners).chain([self.own]);
        if !issuers.any(|issuer| names_issuer(bytes, &issuer)) {
            return false;
        }
        let Some(grant) = Grant::parse(bytes) else {
            return false;
        };
        grant.last().signer == *from && self.ends_in_time(&grant, now)
    }

    /// The grant, if it is one for this caller and service that is neither revoked nor in doubt. Spec SRV-7, SRV-16.
    pub(crate) fn check_grant(
        &self,
        bytes: &[u8],
        name: Name,
        caller: &PublicKey,
        now: UnixTime,
    ) -> Result<Grant, Reason> {
        let is_of_owner = name.owner.is_some_and(|owner| names_issuer(bytes, &owner));
        if !is_of_owner && !names_issuer(bytes, &self.own) {
            return Err(Reason::NotAllowed);
        }
        let grant = Grant::parse(bytes).ok_or(Reason::NotAllowed)?;
        let terms = grant.last().terms;
        let is_for_this = terms.service == name.service
            && terms.holder == *caller
            && grant.scope() != Some(Scope::Topic);
        if !is_for_this || !self.ends_in_time(&grant, now) {
            return Err(Reason::NotAllowed);
        }
        if let Some(reason) = self.grants.lapse(&grant, now) {
            return Err(reason);
        }
        if self.is_in_doubt(&grant) {
            return Err(Reason::Revoked);
        }
        Ok(grant)
    }

    /// A grant that was valid ends when it expires, is revoked, or one of its signers is blocked. Spec SRV-8, SRV-17.
    pub(crate) fn check_still_holds(
        &self,
        grant: &Grant,
        ports: &Ports,
        now: UnixTime,
    ) -> Result<(), Reason> {
        if grant
            .links()
            .iter()
            .any(|link| ports.is_blocked(&link.signer))
        {
            return Err(Reason::NotAllowed);
        }
        match self.grants.lapse(grant, now) {
            Some(reason) => Err(reason),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use tom_core::identity::SoftKeys;

    use super::*;
    use crate::testing::key;
    use crate::wire::grant::Terms;

    fn signed(signer: u8, parent: Option<&Grant>, expiry: u32) -> Grant {
        let terms = Terms {
            holder: key(2),
            service: [0; 8],
            rights: 1,
            expiry,
            depth: u8::from(parent.is_none()),
        };
        Grant::sign(&SoftKeys::from_seed([signer; 32]), parent, terms).unwrap()
    }

    /// Revokes links of this owner, or of node 1, while they find room. Returns their number.
    fn fill(grants: &mut Grants, owner: Option<u8>) -> usize {
        let revoked = Revoked {
            first: [1; 32],
            expiry: 1,
            owner: owner.map(key),
        };
        let before = grants.revoked.len();
        while grants.has_room_for(revoked.owner) {
            let id = hash(&[&grants.revoked.len().to_le_bytes()]);
            grants.revoked.insert(id, revoked);
        }
        grants.revoked.len() - before
    }

    // Covers: SRV-10
    #[test]
    fn a_revocation_without_room_revokes_more() {
        let (mut grants, now) = (Grants::default(), UnixTime::from_secs(0));
        let [first, other, earlier, later] =
            [1_000, 999, 998, 1_001].map(|expiry| signed(1, None, expiry));
        for expiry in 1..=MAX_REVOKED_BELOW as u32 + 1 {
            assert_eq!(grants.lapse(&first, now), None);
            grants.revoke(&signed(2, Some(&first), expiry), &key(1));
        }
        assert_eq!(
            [&first, &other].map(|grant| grants.lapse(grant, now)),
            [Some(Reason::Revoked), None]
        );
        fill(&mut grants, None);
        grants.revoke(&other, &key(1));
        assert_eq!(
            [&other, &earlier, &later].map(|grant| grants.lapse(grant, now)),
            [Some(Reason::Revoked), Some(Reason::Revoked), None]
        );
        assert_eq!(grants.revoked.len(), MAX_REVOKED + 1);
    }

    // Covers: SRV-10
    #[test]
    fn an_owner_that_fills_its_share_of_revocations_voids_only_its_own_grants() {
        let (mut grants, now) = (Grants::default(), UnixTime::from_secs(0));
        assert_eq!(fill(&mut grants, Some(3)), MAX_REVOKED / 2);
        let mut restored = Grants::default();
        for issuer in [1, 3, 4] {
            let (id, revoked) = grants.revoke(&signed(issuer, None, 1_000), &key(1));
            restored.restore_revoked(&revoked.to_record(&id)).unwrap();
        }
        for grants in [&grants, &restored] {
            assert_eq!(
                [1, 3, 4].map(|issuer| grants.lapse(&signed(issuer, None, 999), now)),
                [None, Some(Reason::Revoked), None]
            );
        }
    }

    #[test]
    fn a_revocation_that_would_be_kept_for_more_than_a_month_is_not_taken() {
        let (services, now) = (
            Services::new(key(1), Span::ZERO, 256, false),
            UnixTime::from_secs(0),
        );
        let is_taken = |expiry: u64| {
            let grant = signed(1, None, expiry as u32);
            services.takes_revocation(&key(1), grant.as_bytes(), core::iter::empty(), now)
        };
        assert_eq!([MAX_LIFE, MAX_LIFE + 1].map(is_taken), [true, false]);
    }
}
