//! Chains of signed links, each of which gives rights to a holder. Spec: services, "Grants".

use alloc::vec::Vec;

use tom_core::identity::{Keys, PublicKey, Signature};

use super::name::ServiceId;
use super::{Hash, KEY_LEN, Reader, SIGNATURE_LEN, hash};

const LABEL: &[u8] = b"ToM1-grant";
const ISSUER_LEN: usize = KEY_LEN;
/// `holder`, `service`, `rights`, `expiry` and `depth`.
const TERMS_LEN: usize = KEY_LEN + 8 + 4 + 4 + 1;
const LINK_LEN: usize = TERMS_LEN + SIGNATURE_LEN;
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
    fn read(reader: &mut Reader<'_>) -> Option<Self> {
        Some(Self {
            holder: reader.key()?,
            service: reader.array()?,
            rights: reader.u32()?,
            expiry: reader.u32()?,
            depth: reader.u8()?,
        })
    }

    fn to_bytes(self) -> Vec<u8> {
        [
            &self.holder.as_bytes()[..],
            &self.service,
            &self.rights.to_le_bytes(),
            &self.expiry.to_le_bytes(),
            &[self.depth],
        ]
        .concat()
    }

    /// Whether it gives no more than the link before it. Spec SRV-6.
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

impl Link {
    /// Reads and verifies the link that follows `before`, or a grant's first. Spec SRV-6.
    fn parse(bytes: &[u8; LINK_LEN], issuer: PublicKey, before: Option<&Self>) -> Option<Self> {
        let mut reader = Reader(bytes);
        let terms = Terms::read(&mut reader)?;
        let signature = Signature(reader.array()?);
        if before.is_some_and(|before| !terms.narrows(&before.terms)) {
            return None;
        }
        let signer = before.map_or(issuer, |before| before.terms.holder);
        let id = link_id(&issuer, before, &bytes[..TERMS_LEN]);
        signer.verify(&[LABEL, &id].concat(), &signature).ok()?;
        Some(Self { id, signer, terms })
    }
}

/// Each id covers the one before it, and the first covers the issuer. So a link fits into no other grant.
fn link_id(issuer: &PublicKey, before: Option<&Link>, terms: &[u8]) -> Hash {
    let id_before = before.map_or(issuer.as_bytes(), |before| &before.id);
    hash(&[LABEL, id_before, terms])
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
        let mut reader = Reader(bytes);
        let issuer = reader.key()?;
        let (whole_links, left_over) = reader.rest().as_chunks::<LINK_LEN>();
        if !left_over.is_empty() || !(1..=MAX_LINKS).contains(&whole_links.len()) {
            return None;
        }
        let mut links = Vec::new();
        for link_bytes in whole_links {
            let link = Link::parse(link_bytes, issuer, links.last())?;
            links.push(link);
        }
        Some(Self {
            bytes: bytes.to_vec(),
            links,
        })
    }

    /// Adds a link to `parent`, or begins a grant. `None`: the result would be malformed.
    #[must_use]
    pub fn sign(keys: &impl Keys, parent: Option<&Self>, terms: Terms) -> Option<Self> {
        let own = keys.public();
        let start = match parent {
            Some(parent) => parent.as_bytes(),
            None => own.as_bytes(),
        };
        let terms = terms.to_bytes();
        let id = link_id(own, parent.map(Self::last), &terms);
        let signature = keys.sign(&[LABEL, &id].concat());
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
        // The first link's depth is taken by the scope, so it goes to the issuer, and the second has the real one.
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

    /// Whether it is only for a service or only for a topic. `None`: it is for both.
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
