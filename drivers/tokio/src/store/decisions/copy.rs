//! A copied folder may be older than a revocation. Spec DRV-36.

use tom_engine::{StoreKey, grant_in_record};

use super::{Decisions, doubt_grants};

#[derive(Debug, PartialEq, Eq)]
pub(in crate::store) enum GrantsOfCopy {
    Shut,
    /// The id and the service of each that this node has signed.
    Kept(Vec<String>),
}

impl GrantsOfCopy {
    /// Shuts them, unless an earlier release has written these decisions.
    pub(in crate::store) fn settle(decisions: &mut Decisions) -> Self {
        if decisions.shuts_copies {
            doubt_grants(&mut decisions.records);
            return Self::Shut;
        }
        let now = tom_host::clock::unix().as_secs();
        let records = decisions.records.iter();
        let names = records
            .filter_map(|(key, kept)| grant_in_record(StoreKey(*key), &kept.bytes))
            .filter(|grant| now < grant.expires.into())
            .map(|grant| format!("{} ({})", grant.id, grant.service));
        Self::Kept(names.collect())
    }

    pub(in crate::store) fn warning(&self) -> Option<String> {
        match self {
            Self::Shut => Some("its grants are shut".into()),
            Self::Kept(grants) if grants.is_empty() => None,
            Self::Kept(grants) => Some(format!(
                "revoke again any of these grants that you had revoked: {}",
                grants.join(", ")
            )),
        }
    }
}
