//! Giving, checking and revoking grants. Spec: services, "Grants", "Revoking".

use alloc::{format, vec::Vec};

use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Span, UnixTime};

use super::{Services, parse_grant, parse_topic};
use crate::Engine;
use crate::api::{Hex, RequestError, reply, request};
use crate::directory::Topic;
use crate::ports::{Port, kind, record_key};
use crate::sorted::{SortedMap, SortedSet};
use crate::streams::Reason;
use crate::wire::grant::{Grant, Link, PROVIDE, Terms};
use crate::wire::{Hash, Reader, put_counted};

const DAY: u64 = 86_400;
const MAX_LIFE: u64 = 30 * DAY;
const MAX_DEPTH: u8 = 3;
const MAX_ISSUED: usize = 1_024;
const MAX_REVOKED: usize = 4_096;
/// The most links below one first link that are revoked one by one.
const MAX_REVOKED_BELOW: usize = 16;
/// Revoking this id revokes every grant that expires no later.
const EVERY_LINK: Hash = [0; 32];

#[derive(Clone, Copy, Debug)]
struct Revoked {
    first: Hash,
    expiry: u32,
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
        let is_revoked = grant
            .links()
            .iter()
            .any(|link| self.revoked.contains_key(&link.id))
            || self
                .revoked
                .get(&EVERY_LINK)
                .is_some_and(|every| expiry <= every.expiry);
        (now.as_secs() >= expiry.into())
            .then_some(Reason::Expired)
            .or(is_revoked.then_some(Reason::Revoked))
    }

    fn purge(&mut self, now: UnixTime) {
        // A day longer, in case this node's clock is set back.
        self.revoked
            .retain(|_, revoked| now.as_secs() < u64::from(revoked.expiry) + DAY);
        self.issued
            .retain(|_, (grant, _)| now.as_secs() < grant.last().terms.expiry.into());
    }

    /// Returns what it has revoked in the end. Spec SRV-10.
    fn revoke(&mut self, grant: &Grant) -> (Hash, Revoked) {
        let (first, mut link) = (&grant.links()[0], grant.last());
        let below = self
            .revoked
            .values()
            .filter(|revoked| revoked.first == first.id)
            .count();
        if !self.revoked.contains_key(&link.id) && below >= MAX_REVOKED_BELOW {
            link = first;
        }
        let has_room = self.revoked.len() < MAX_REVOKED || self.revoked.contains_key(&link.id);
        let (id, expiry) = (
            if has_room { link.id } else { EVERY_LINK },
            link.terms.expiry,
        );
        let revoked = self.revoked.entry(id).or_insert(Revoked {
            first: first.id,
            expiry,
        });
        revoked.expiry = revoked.expiry.max(expiry);
        (id, *revoked)
    }

    pub(crate) fn restore(&mut self, kind: u8, record: &[u8]) -> Option<()> {
        let mut r = Reader(record);
        if kind == kind::REVOKED {
            self.revoked.insert(
                r.array()?,
                Revoked {
                    first: r.array()?,
                    expiry: r.u32()?,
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
    /// The issuer is looked at first, so that a stranger's bytes cost no signature. Spec SRV-9.
    pub(crate) fn takes_revocation(&self, from: &PublicKey, bytes: &[u8]) -> bool {
        let mut issuers = self
            .all
            .values()
            .filter_map(|service| service.topic.owner)
            .chain([self.own]);
        issuers.any(|issuer| Grant::claimed_issuer(bytes) == Some(issuer.as_bytes()))
            && Grant::parse(bytes).is_some_and(|grant| grant.last().signer == *from)
    }
}

fn describe(grant: &Grant, service: &str) -> reply::Granted {
    let Link { id, terms, .. } = grant.last();
    reply::Granted {
        grant: Hex(grant.as_bytes().into()),
        id: Hex(id[..8].into()),
        holder: terms.holder.into(),
        service: service.into(),
        rights: terms.rights,
        expires: terms.expiry,
    }
}

impl<K: Keys> Engine<K> {
    /// Spec SRV-7.
    pub(super) fn check_grant(
        &self,
        bytes: &[u8],
        topic: Topic,
        caller: &PublicKey,
    ) -> Result<Grant, Reason> {
        let is_trusted = topic
            .owner
            .iter()
            .chain([&self.address()])
            .any(|issuer| Grant::claimed_issuer(bytes) == Some(issuer.as_bytes()));
        let latest = self.time().as_secs() + MAX_LIFE + self.node.settings().skew.as_secs();
        let grant = is_trusted
            .then(|| Grant::parse(bytes))
            .flatten()
            .filter(|grant| {
                let terms = grant.last().terms;
                terms.service == topic.service
                    && terms.holder == *caller
                    && u64::from(grant.links()[0].terms.expiry) <= latest
            });
        let grant = grant.ok_or(Reason::NotAllowed)?;
        self.services
            .grants
            .lapse(&grant, self.time())
            .map_or(Ok(grant), Err)
    }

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
        self.services.grants.purge(now);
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
        let expiry = u32::try_from(now.as_secs() + life).unwrap_or(u32::MAX);
        let terms = Terms {
            holder: request.holder.0,
            service: parse_topic(&request.service)?.service,
            rights: request
                .rights
                .unwrap_or(widest.map_or(u32::MAX, |terms| terms.rights) & !PROVIDE),
            expiry: widest
                .filter(|_| request.life_s.is_none())
                .map_or(expiry, |terms| terms.expiry.min(expiry)),
            depth: request.depth,
        };
        let grant = Grant::sign(self.node.keys(), parent.as_ref(), terms).ok_or_else(|| {
            RequestError::input("a grant can be passed on only by its holder, if its depth allows that, for the same service, and with no more rights, time or depth")
        })?;
        if self.services.grants.lapse(&grant, now).is_some() {
            return Err(RequestError::input(
                "such a grant has expired or was just revoked; try again in a second",
            ));
        }
        let mut record = Vec::new();
        put_counted(&mut record, request.service.as_bytes());
        record.extend(grant.as_bytes());
        self.store(
            record_key(kind::ISSUED, &grant.last().id),
            record,
            Some(UnixTime::from_secs(terms.expiry.into())),
        );
        let granted = describe(&grant, &request.service);
        self.services
            .grants
            .issued
            .insert(grant.last().id, (grant, request.service.clone()));
        Ok(granted)
    }

    pub(crate) fn list_grants(&mut self) -> Vec<reply::Granted> {
        self.services.grants.purge(self.time());
        self.services
            .grants
            .issued
            .values()
            .map(|(grant, service)| describe(grant, service))
            .collect()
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
        self.unstore(record_key(kind::ISSUED, &grant.last().id));
        Ok(())
    }

    pub(crate) fn on_revocation(&mut self, bytes: &[u8]) -> Option<()> {
        self.services.grants.purge(self.time());
        let (id, Revoked { first, expiry }) = self.services.grants.revoke(&Grant::parse(bytes)?);
        let until = UnixTime::from_secs(expiry.into()).plus(Span::from_secs(DAY));
        self.store(
            record_key(kind::REVOKED, &id),
            [&id[..], &first, &expiry.to_le_bytes()].concat(),
            Some(until),
        );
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

    #[test]
    fn a_revocation_without_room_revokes_more() {
        let (mut grants, now) = (Grants::default(), UnixTime::from_secs(0));
        let [first, other, later] = [1_000, 999, 1_001].map(|expiry| signed(1, None, expiry));
        for expiry in 1..=MAX_REVOKED_BELOW as u32 + 1 {
            assert_eq!(grants.lapse(&first, now), None);
            grants.revoke(&signed(2, Some(&first), expiry));
        }
        assert_eq!(
            [&first, &other].map(|grant| grants.lapse(grant, now)),
            [Some(Reason::Revoked), None]
        );
        let filler = |number: usize| {
            (
                crate::wire::hash(&[&number.to_le_bytes()]),
                Revoked {
                    first: [1; 32],
                    expiry: 1,
                },
            )
        };
        for (id, revoked) in (grants.revoked.len()..MAX_REVOKED).map(filler) {
            grants.revoked.insert(id, revoked);
        }
        grants.revoke(&other);
        assert_eq!(
            [&other, &later].map(|grant| grants.lapse(grant, now)),
            [Some(Reason::Revoked), None]
        );
        assert_eq!(grants.revoked.len(), MAX_REVOKED + 1);
    }
}
