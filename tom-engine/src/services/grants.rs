//! Giving, checking and revoking grants. Spec: services, "Grants", "Revoking".

use alloc::{format, vec::Vec};

use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Span, UnixTime};

use super::{Services, parse_grant, parse_topic};
use crate::Engine;
use crate::api::{Hex, RequestError, reply, request};
use crate::directory::Topic;
use crate::engine::Kind;
use crate::ports::Port;
use crate::sorted::{SortedMap, SortedSet};
use crate::streams::Reason;
use crate::wire::grant::{Grant, Link, PROVIDE, PUBLISH, Scope, Terms};
use crate::wire::{Hash, Reader, hash, put_counted};

const DAY: u64 = 86_400;
pub(super) const MAX_LIFE: u64 = 30 * DAY;
const MAX_DEPTH: u8 = 3;
const MAX_ISSUED: usize = 1_024;
/// The most revoked links of this node's own grants. All other issuers share as many again.
const MAX_REVOKED: usize = 4_096;
/// The most links below one first link that are revoked one by one.
const MAX_REVOKED_BELOW: usize = 16;
/// Release 0.3 revoked under this id the grants of every issuer that expire no later.
const EVERY_LINK: Hash = [0; 32];

/// Revoking this id revokes every grant of the issuer that expires no later.
fn every_link_of(issuer: &PublicKey) -> Hash {
    hash(&[b"ToM1-every-link", issuer.as_bytes()])
}

#[derive(Clone, Copy, Debug)]
struct Revoked {
    first: Hash,
    expiry: u32,
    /// The issuer, if that is another node. Records of release 0.3 do not say.
    owner: Option<PublicKey>,
}

impl Revoked {
    fn to_record(self, id: &Hash) -> Vec<u8> {
        let mut record = [&id[..], &self.first, &self.expiry.to_le_bytes()].concat();
        record.extend(self.owner.iter().flat_map(PublicKey::as_bytes));
        record
    }
}

#[derive(Debug, Default)]
pub(crate) struct Grants {
    revoked: SortedMap<Hash, Revoked>,
    /// By the id of the last link, each with the name of its service.
    issued: SortedMap<Hash, (Grant, alloc::string::String)>,
}

impl Grants {
    /// Why a grant does not hold any more.
    pub(crate) fn lapse(&self, grant: &Grant, now: UnixTime) -> Option<Reason> {
        let expiry = grant.last().terms.expiry;
        let is_named = |link: &Link| self.revoked.contains_key(&link.id);
        let is_covered = |id: &Hash| {
            let every = self.revoked.get(id);
            every.is_some_and(|every| expiry <= every.expiry)
        };
        let is_revoked = grant.links().iter().any(is_named)
            || is_covered(&every_link_of(&grant.issuer()))
            || is_covered(&EVERY_LINK);
        (now.as_secs() >= expiry.into())
            .then_some(Reason::Expired)
            .or(is_revoked.then_some(Reason::Revoked))
    }

    pub(super) fn has_issued(&self, id: &Hash) -> bool {
        self.issued.contains_key(id)
    }

    pub(super) fn issued(&self) -> impl Iterator<Item = &Grant> {
        self.issued.values().map(|(grant, _)| grant)
    }

    /// Whether expired revocations could take the room of one of this grant.
    fn is_crowded(&self, grant: &Grant) -> bool {
        let below = self.count_revoked(|revoked| revoked.first == grant.given().id);
        below >= MAX_REVOKED_BELOW || self.revoked.len() >= MAX_REVOKED / 2
    }

    fn count_revoked(&self, which: impl Fn(&Revoked) -> bool) -> usize {
        let revoked = self.revoked.values();
        revoked.filter(|revoked| which(revoked)).count()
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

    /// Returns what it has revoked in the end. Spec SRV-10.
    fn revoke(&mut self, grant: &Grant, own: &PublicKey) -> (Hash, Revoked) {
        let owner = Some(grant.issuer()).filter(|issuer| issuer != own);
        let (first, mut link) = (grant.given(), grant.last());
        let below = self.count_revoked(|revoked| revoked.first == first.id);
        if !self.revoked.contains_key(&link.id) && below >= MAX_REVOKED_BELOW {
            link = first;
        }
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

    pub(crate) fn restore(&mut self, kind: Kind, record: &[u8]) -> Option<()> {
        let mut r = Reader(record);
        if kind == Kind::Revoked {
            self.revoked.insert(
                r.array()?,
                Revoked {
                    first: r.array()?,
                    expiry: r.u32()?,
                    owner: r.key(),
                },
            );
        } else {
            let (name, grant) = (str::from_utf8(r.counted()?).ok()?, Grant::parse(r.rest())?);
            self.issued.insert(grant.last().id, (grant, name.into()));
        }
        Some(())
    }
}

impl Services {
    /// Whether a grant ends when an honest issuer's would.
    fn ends_in_time(&self, grant: &Grant, now: UnixTime) -> bool {
        let latest = now.as_secs() + MAX_LIFE + self.skew.as_secs();
        u64::from(grant.links()[0].terms.expiry) <= latest
    }

    /// The issuer is looked at first, so that a stranger's bytes cost no signature. Spec SRV-9.
    pub(crate) fn takes_revocation(&self, from: &PublicKey, bytes: &[u8], now: UnixTime) -> bool {
        let mut issuers = self
            .all
            .values()
            .filter_map(|service| service.topic.owner)
            .chain([self.own]);
        issuers.any(|issuer| Grant::claimed_issuer(bytes) == Some(issuer.as_bytes()))
            && Grant::parse(bytes)
                .is_some_and(|grant| grant.last().signer == *from && self.ends_in_time(&grant, now))
    }

    /// The grant, if it is one for this caller and service that still holds. Spec SRV-7, SRV-16.
    pub(crate) fn check_grant(
        &self,
        bytes: &[u8],
        topic: Topic,
        caller: &PublicKey,
        now: UnixTime,
    ) -> Result<Grant, Reason> {
        let is_trusted = topic
            .owner
            .iter()
            .chain([&self.own])
            .any(|issuer| Grant::claimed_issuer(bytes) == Some(issuer.as_bytes()));
        let grant = is_trusted
            .then(|| Grant::parse(bytes))
            .flatten()
            .filter(|grant| {
                let terms = grant.last().terms;
                terms.service == topic.service
                    && terms.holder == *caller
                    && grant.scope() != Some(Scope::Topic)
                    && self.ends_in_time(grant, now)
            });
        let grant = grant.ok_or(Reason::NotAllowed)?;
        let doubt = self.is_in_doubt(&grant).then_some(Reason::Revoked);
        let refusal = self.grants.lapse(&grant, now).or(doubt);
        refusal.map_or(Ok(grant), Err)
    }
}

fn scope_of(request: &request::Grant) -> Result<Option<Scope>, RequestError> {
    match (request.only_service, request.only_topic) {
        (false, false) => Ok(None),
        (true, false) if request.parent.is_none() => Ok(Some(Scope::Service)),
        (false, true) if request.parent.is_none() => Ok(Some(Scope::Topic)),
        _ => Err(RequestError::input(
            "only its issuer can limit a grant, either to the service or to the topic",
        )),
    }
}

fn describe(grant: &Grant, service: &str, shut: bool) -> reply::Granted {
    let Link { id, terms, .. } = grant.last();
    reply::Granted {
        grant: Hex(grant.as_bytes().into()),
        id: Hex(id[..8].into()),
        holder: terms.holder.into(),
        service: service.into(),
        rights: terms.rights,
        expires: terms.expiry,
        shut,
    }
}

impl<K: Keys> Engine<K> {
    /// What lets this node list itself under a name that it owns.
    pub(crate) fn grant_to_provide(&self, topic: Topic) -> Option<Grant> {
        let expiry = u32::try_from(self.time().as_secs() + DAY).ok()?;
        let terms = Terms {
            holder: self.address(),
            service: topic.service,
            rights: PROVIDE,
            expiry,
            depth: 0,
        };
        Grant::sign(self.node.keys(), None, terms)
    }

    pub(crate) fn grant(
        &mut self,
        request: &request::Grant,
    ) -> Result<reply::Granted, RequestError> {
        let (now, life) = (self.time(), request.life_s.unwrap_or(DAY));
        let parent = request.parent.as_ref().map(parse_grant).transpose()?;
        self.make_room_to_issue();
        if !(1..=MAX_LIFE).contains(&life) || request.depth > MAX_DEPTH {
            return Err(RequestError::input(format!(
                "a grant lives 1 s to 30 days, and has a depth of at most {MAX_DEPTH}"
            )));
        } else if self.services.grants.issued.len() >= MAX_ISSUED {
            return Err(RequestError::input(format!(
                "{MAX_ISSUED} grants of this node are valid; revoke some"
            )));
        }
        // What is not asked for is as wide as the parent allows.
        let widest = parent.as_ref().map(|parent| parent.last().terms);
        let scope = scope_of(request)?;
        let widest_rights = match scope {
            Some(Scope::Topic) => PUBLISH,
            Some(Scope::Service) | None => widest.map_or(u32::MAX, |terms| terms.rights),
        };
        let expiry = u32::try_from(now.as_secs() + life).unwrap_or(u32::MAX);
        let terms = Terms {
            holder: request.holder.0,
            service: parse_topic(&request.service)?.service,
            rights: request.rights.unwrap_or(widest_rights & !PROVIDE),
            expiry: widest
                .filter(|_| request.life_s.is_none())
                .map_or(expiry, |terms| terms.expiry.min(expiry)),
            depth: request.depth,
        };
        let grant = match scope {
            Some(scope) => Grant::sign_for(self.node.keys(), scope, terms),
            None => Grant::sign(self.node.keys(), parent.as_ref(), terms),
        };
        let grant = grant.ok_or_else(|| {
            RequestError::input("a grant can be passed on only by its holder, if its depth allows that, for the same service, and with no more rights, time or depth")
        })?;
        if self.services.grants.lapse(&grant, now).is_some() {
            return Err(RequestError::input(
                "such a grant has expired or was just revoked; try again in a second",
            ));
        }
        self.confirm_new_grant(&grant)?;
        let mut record = Vec::new();
        put_counted(&mut record, request.service.as_bytes());
        record.extend(grant.as_bytes());
        self.store(Kind::Issued.key(&grant.last().id), record);
        let granted = describe(&grant, &request.service, false);
        self.services
            .grants
            .issued
            .insert(grant.last().id, (grant, request.service.clone()));
        Ok(granted)
    }

    pub(crate) fn list_grants(&self) -> Vec<reply::Granted> {
        let (services, now) = (&self.services, self.time().as_secs());
        let issued = services.grants.issued.values();
        issued
            .filter(|(grant, _)| now < grant.last().terms.expiry.into())
            .map(|(grant, service)| describe(grant, service, services.is_shut(grant)))
            .collect()
    }

    /// Expired grants stay while there is room, since a clock can be wrong from the start. Spec DRV-38.
    fn make_room_to_issue(&mut self) {
        let now = self.steady_time(Span::from_secs(MAX_LIFE)).as_secs();
        let issued = &mut self.services.grants.issued;
        if issued.len() >= MAX_ISSUED {
            for (id, _) in issued.take_if(|_, (grant, _)| now >= grant.last().terms.expiry.into()) {
                self.unstore(Kind::Issued.key(&id));
            }
        }
    }

    /// So do their revocations, and then for a day longer, in case the clock is set back.
    fn make_room_to_revoke(&mut self, grant: &Grant) {
        let now = self.steady_time(Span::from_secs(MAX_LIFE + DAY)).as_secs();
        let grants = &mut self.services.grants;
        if grants.is_crowded(grant) {
            let has_ended =
                |_: &Hash, revoked: &mut Revoked| now >= u64::from(revoked.expiry) + DAY;
            for (id, _) in grants.revoked.take_if(has_ended) {
                self.unstore(Kind::Revoked.key(&id));
            }
        }
    }

    /// The issuer is told too: it is the provider, unless it owns the name.
    pub(crate) fn revoke(&mut self, request: &request::Revoke) -> Result<(), RequestError> {
        let (grant, own) = (parse_grant(&request.grant)?, self.address());
        if grant.last().signer != own {
            return Err(RequestError::input(
                "only the node that has signed a grant can revoke it",
            ));
        }
        self.on_revocation(grant.as_bytes());
        let providers = request
            .providers
            .iter()
            .map(|address| address.0)
            .chain([grant.issuer()]);
        let others: SortedSet<_> = providers.filter(|provider| *provider != own).collect();
        for provider in others.iter() {
            self.send_notice(*provider, Port::REVOCATIONS, grant.as_bytes())?;
        }
        self.services.grants.issued.remove(&grant.last().id);
        self.unstore(Kind::Issued.key(&grant.last().id));
        Ok(())
    }

    pub(crate) fn on_revocation(&mut self, bytes: &[u8]) -> Option<()> {
        let (grant, own) = (Grant::parse(bytes)?, self.address());
        self.make_room_to_revoke(&grant);
        let (id, revoked) = self.services.grants.revoke(&grant, &own);
        self.store(Kind::Revoked.key(&id), revoked.to_record(&id));
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use tom_core::identity::SoftKeys;

    use super::*;
    use crate::testing::key;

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

    #[test]
    fn an_owner_that_fills_its_share_of_revocations_voids_only_its_own_grants() {
        let (mut grants, now) = (Grants::default(), UnixTime::from_secs(0));
        assert_eq!(fill(&mut grants, Some(3)), MAX_REVOKED / 2);
        let mut restored = Grants::default();
        for issuer in [1, 3, 4] {
            let (id, revoked) = grants.revoke(&signed(issuer, None, 1_000), &key(1));
            restored.restore(Kind::Revoked, &revoked.to_record(&id));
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
        let (services, now) = (Services::new(key(1), Span::ZERO), UnixTime::from_secs(0));
        let is_taken = |expiry: u64| {
            let grant = signed(1, None, expiry as u32);
            services.takes_revocation(&key(1), grant.as_bytes(), now)
        };
        assert_eq!([MAX_LIFE, MAX_LIFE + 1].map(is_taken), [true, false]);
    }
}
