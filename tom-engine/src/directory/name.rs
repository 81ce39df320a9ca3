//! The name under which a service or a topic is listed.

use tom_core::identity::PublicKey;
use tom_core::time::UnixTime;

use crate::api::{Address, RequestError, checked_name};
use crate::wire::directory::Entry;
use crate::wire::grant::{Grant, PROVIDE};
use crate::wire::name::{self, ServiceId};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Name {
    pub(crate) service: ServiceId,
    /// Anybody may list itself under a name that has none.
    pub(crate) owner: Option<PublicKey>,
}

impl Name {
    /// Reads `NAME` or `NAME@OWNER`.
    pub(crate) fn parse(text: &str) -> Result<Self, RequestError> {
        let (service, owner) = match text.split_once('@') {
            Some((service, owner)) => {
                let Address(owner) = owner.parse().map_err(RequestError::input)?;
                (service, Some(owner))
            }
            None => (text, None),
        };
        let service = name::service(checked_name(service)?);
        Ok(Self { service, owner })
    }

    /// The name under which an entry may stand: its grant's issuer is the owner. There is none if the grant does not
    /// let the provider list this service now. Spec SRV-14.
    pub(super) fn of_entry(service: ServiceId, entry: &Entry<'_>, now: UnixTime) -> Option<Self> {
        if entry.grant.is_empty() {
            let owner = None;
            return Some(Self { service, owner });
        }
        let grant = Grant::parse(entry.grant)?;
        let terms = grant.last().terms;
        let holds = terms.service == service
            && terms.holder == entry.provider
            && terms.rights & PROVIDE != 0
            && now.as_secs() < terms.expiry.into();
        let owner = Some(grant.issuer());
        holds.then_some(Self { service, owner })
    }
}
