//! Spec: services, "Grants".

use alloc::vec::Vec;

use tom_core::identity::{Keys, PublicKey, Signature};

use super::name::ServiceId;
use super::{Hash, Reader, hash};

const LABEL: &[u8] = b"ToM1-grant";
const ISSUER_LEN: usize = 32;
const TERMS_LEN: usize = 49;
const LINK_LEN: usize = TERMS_LEN + 64;
const MAX_LINKS: usize = 4;

/// The right to be listed as a provider.
pub const PROVIDE: u32 = 1 << 31;
/// The right to publish in the issuer's topic. A service may give it a meaning of its own.
pub const PUBLISH: u32 = 1;

/// A service and a topic of one name have one id. A grant is for both, unless its first link has one of these depths.
/// Spec SRV-16.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    Service = 254,
    Topic = 255,
}

/// What a link says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Terms {
    pub holder: PublicKey,
    pub service: ServiceId,
    pub rights: u32,
    pub expiry: u32,
    pub depth: u8,
}

impl Terms {
    fn to_bytes(self) -> Vec<u8> {
        let (rights, expiry) = (self.rights.to_le_bytes(), self.expiry.to_le_bytes());
        [
            &self.holder.as_bytes()[..],
            &self.service,
            &rights,
            &expiry,
            &[self.depth],
        ]
        .concat()
    }

    fn narrows(&self, before: &Self) -> bool {
        self.service == before.service
            && self.rights & !before.rights == 0
            && self.expiry <= before.expiry
            && self.depth < before.depth
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Link {
    pub id: Hash,
    pub signer: PublicKey,
    pub terms: Terms,
}

/// A well-formed grant. It has at least one link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Grant {
    bytes: Vec<u8>,
    links: Vec<Link>,
}

impl Grant {
    /// Spec SRV-6.
    #[must_use]
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        let mut r = Reader(bytes);
        let issuer = r.key()?;
        let (signed @ [_, ..], []) = r.rest().as_chunks::<LINK_LEN>() else {
            return None;
        };
        let mut links = Vec::<Link>::new();
        for link in Some(signed).filter(|signed| signed.len() <= MAX_LINKS)? {
            let mut r = Reader(link);
            let terms = Terms {
                holder: r.key()?,
                service: r.array()?,
                rights: r.u32()?,
                expiry: r.u32()?,
                depth: r.u8()?,
            };
            let (before, signer) = match links.last() {
                Some(before) => terms
                    .narrows(&before.terms)
                    .then_some((before.id, before.terms.holder))?,
                None => (*issuer.as_bytes(), issuer),
            };
            let id = hash(&[LABEL, &before, &link[..TERMS_LEN]]);
            signer
                .verify(&[LABEL, &id].concat(), &Signature(r.array()?))
                .ok()?;
            links.push(Link { id, signer, terms });
        }
        Some(Self {
            bytes: bytes.to_vec(),
            links,
        })
    }

    /// Adds a link to `parent`, or begins a grant. `None`: the result would be malformed.
    #[must_use]
    pub fn sign(keys: &impl Keys, parent: Option<&Self>, terms: Terms) -> Option<Self> {
        let issuer = keys.public().as_bytes();
        let (start, before) = parent.map_or((&issuer[..], *issuer), |parent| {
            (&parent.bytes, parent.last().id)
        });
        let terms = terms.to_bytes();
        let signature = keys.sign(&[LABEL, &hash(&[LABEL, &before, &terms])].concat());
        Self::parse(&[start, &terms, &signature.0].concat())
    }

    /// Begins a grant that has a scope. Spec SRV-16.
    pub(crate) fn sign_for(keys: &impl Keys, scope: Scope, terms: Terms) -> Option<Self> {
        let scoped = Terms {
            depth: scope as u8,
            ..terms
        };
        // The length of a grant then limits it as its depth would.
        if usize::from(terms.depth) >= MAX_LINKS - 1 {
            return Self::sign(keys, None, scoped);
        }
        let holder = *keys.public();
        let own = Self::sign(keys, None, Terms { holder, ..scoped })?;
        Self::sign(keys, Some(&own), terms)
    }

    /// The issuer that bytes claim. It checks no signature.
    pub(crate) fn claimed_issuer(bytes: &[u8]) -> Option<&[u8; ISSUER_LEN]> {
        bytes.first_chunk()
    }

    #[must_use]
    pub fn as_bytes(&self) -> &[u8] {
        &self.bytes
    }

    #[must_use]
    pub fn links(&self) -> &[Link] {
        &self.links
    }

    #[must_use]
    pub fn issuer(&self) -> PublicKey {
        self.links[0].signer
    }

    /// What alone it is for.
    pub(crate) fn scope(&self) -> Option<Scope> {
        let depth = self.links[0].terms.depth;
        [Scope::Service, Scope::Topic]
            .into_iter()
            .find(|scope| *scope as u8 == depth)
    }

    /// The link by which the issuer gave it away. One before that only holds the scope, and other grants may begin
    /// with it too.
    pub(crate) fn given(&self) -> &Link {
        let is_given = |link: &&Link| link.terms.holder != self.issuer();
        self.links.iter().find(is_given).unwrap_or(self.last())
    }

    #[must_use]
    pub fn last(&self) -> &Link {
        &self.links[self.links.len() - 1]
    }
}
