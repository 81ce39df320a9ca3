//! The user's requests to give, list and revoke grants. Spec: services, "Grants", "Revoking".

use alloc::{format, vec::Vec};

use tom_core::identity::PublicKey;
use tom_core::time::UnixTime;

use super::Services;
use super::grants::{DAY, Issued, MAX_ISSUED, MAX_LIFE};
use crate::api::{Code, Hex, RequestError, reply, request};
use crate::context::Context;
use crate::directory::Name;
use crate::sorted::SortedSet;
use crate::store_key::Kind;
use crate::wire::grant::{Grant, PROVIDE, PUBLISH, Scope, Terms};
use crate::{HAS_STREAMS, StoreKey};

/// How often a grant may be passed on. Each time adds a signature that every provider has to check.
const MAX_DEPTH: u8 = 3;
/// This many bytes of a link's id tell a user's grants apart.
const SHOWN_ID_LEN: usize = 8;

impl Services {
    pub(crate) fn grant(
        &mut self,
        cx: &mut dyn Context,
        request: &request::Grant,
    ) -> Result<reply::Granted, RequestError> {
        let parent = request.parent.as_ref().map(Hex::to_grant).transpose()?;
        self.grants.make_room_to_issue(cx);
        if !(1..=MAX_LIFE).contains(&life_of(request)) || request.depth > MAX_DEPTH {
            return Err(RequestError::input(format!(
                "a grant lives 1 s to 30 days, and has a depth of at most {MAX_DEPTH}"
            )));
        }
        if self.grants.issued.len() >= MAX_ISSUED {
            return Err(RequestError::coded(
                Code::Limit,
                format!("{MAX_ISSUED} grants of this node are valid; revoke some"),
            ));
        }
        let grant = sign(cx, request, parent.as_ref())?;
        // The same terms in the same second make the same grant.
        if self.grants.lapse(&grant, cx.time()).is_some() {
            return Err(RequestError::coded(
                Code::Busy,
                "such a grant has expired or was just revoked; try again in a second",
            ));
        }
        self.confirm_new_grant(cx, &grant)?;
        let service = request.service.clone();
        let issued = Issued { grant, service };
        let granted = describe(&issued, false);
        self.grants.add_issued(cx, issued);
        Ok(granted)
    }

    pub(crate) fn list_grants(
        &self,
        request: &request::Grants,
        now: UnixTime,
    ) -> Vec<reply::Granted> {
        let valid = self.grants.issued.values();
        let mut all: Vec<_> = valid
            .map(|issued| describe(issued, self.is_shut(&issued.grant)))
            .collect();
        for (issued, providers) in self.revoking.list().filter(|_| request.revoking) {
            all.push(reply::Granted {
                revoking_at: providers.into_iter().map(Into::into).collect(),
                ..describe(issued, false)
            });
        }
        all.retain(|grant| now.as_secs() < grant.expires.into());
        all
    }

    /// Revokes a grant here, and tells its providers.
    pub(crate) fn revoke(
        &mut self,
        cx: &mut dyn Context,
        request: &request::Revoke,
    ) -> Result<(), RequestError> {
        let grant = request.grant.to_grant()?;
        if grant.last().signer != self.own {
            return Err(RequestError::coded(
                Code::NotPermitted,
                "only the node that has signed a grant can revoke it",
            ));
        }
        self.grants.add_revoked(cx, &grant);
        self.recheck_visits();
        // The issuer is told too: it is the provider, unless it owns the name.
        let named = request.providers.iter().map(|address| address.0);
        let all = named.chain([grant.issuer()]);
        let providers: SortedSet<_> = all.filter(|provider| *provider != self.own).collect();
        let id = grant.last().id;
        if !providers.is_empty() {
            let listed = self.grants.issued.get(&id);
            let service = listed.map(|it| it.service.clone()).unwrap_or_default();
            self.revoking
                .add(cx, Issued { grant, service }, &providers)?;
        }
        self.grants.remove_issued(cx, &id);
        Ok(())
    }

    /// Those who hold a grant of this node.
    pub(crate) fn holders(&self) -> impl Iterator<Item = PublicKey> {
        let issued = self.grants.issued.values();
        issued.map(|it| it.grant.last().terms.holder)
    }

    /// Spec RET-6.
    pub(crate) fn revoke_from_retired(&mut self, cx: &mut dyn Context) {
        let grants = self.grants.issued.values().map(|it| &it.grant);
        let void = grants.filter(|it| cx.contacts().is_retired(&it.last().terms.holder));
        for grant in Vec::from_iter(void.map(|it| Hex(it.as_bytes().into()))) {
            let _is_revoked_here_in_any_case = self.revoke(cx, &request::Revoke::new(grant));
        }
        self.recheck_visits();
    }

    /// Takes a revocation that was [admitted](Self::takes_revocation).
    pub(crate) fn on_revocation(&mut self, cx: &mut dyn Context, grant: &Grant) {
        self.grants.add_revoked(cx, grant);
        self.recheck_visits();
    }
}

/// The grant in a stored record, if that is of one which the node has signed.
#[doc(hidden)]
#[must_use]
pub fn grant_in_record(key: StoreKey, record: &[u8]) -> Option<reply::Granted> {
    if !HAS_STREAMS || Kind::of(key) != Some(Kind::Issued) {
        return None;
    }
    Some(describe(&Issued::from_record(record)?, false))
}

/// In seconds.
fn life_of(request: &request::Grant) -> u64 {
    request.life_s.unwrap_or(DAY)
}

fn scope_of(request: &request::Grant) -> Result<Option<Scope>, RequestError> {
    match (request.only_service, request.only_topic) {
        (false, false) => Ok(None),
        (true, false) if request.parent.is_none() => Ok(Some(Scope::Service)),
        (false, true) if request.parent.is_none() => Ok(Some(Scope::Topic)),
        _ => Err(RequestError::coded(
            Code::NotPermitted,
            "only its issuer can limit a grant, either to the service or to the topic",
        )),
    }
}

/// What the request does not ask for is as wide as the parent allows.
fn sign(
    cx: &dyn Context,
    request: &request::Grant,
    parent: Option<&Grant>,
) -> Result<Grant, RequestError> {
    let scope = scope_of(request)?;
    let of_parent = parent.map(|parent| parent.last().terms);
    let widest_rights = match scope {
        Some(Scope::Topic) => PUBLISH,
        Some(Scope::Service) | None => of_parent.map_or(u32::MAX, |terms| terms.rights),
    };
    let mut expiry = u32::try_from(cx.time().as_secs() + life_of(request)).unwrap_or(u32::MAX);
    if let Some(of_parent) = of_parent
        && request.life_s.is_none()
    {
        expiry = expiry.min(of_parent.expiry);
    }
    let terms = Terms {
        holder: request.holder.0,
        service: Name::parse(&request.service)?.service,
        // Nobody gets the right to list the service by default.
        rights: request.rights.unwrap_or(widest_rights & !PROVIDE),
        expiry,
        depth: request.depth,
    };
    let grant = match scope {
        Some(scope) => Grant::sign_for(&cx.keys(), scope, terms),
        None => Grant::sign(&cx.keys(), parent, terms),
    };
    grant.ok_or_else(|| {
        RequestError::coded(
            Code::NotPermitted,
            "a grant can be passed on only by its holder, if its depth allows that, for the same service, \
             and with no more rights, time or depth",
        )
    })
}

fn describe(issued: &Issued, shut: bool) -> reply::Granted {
    let last = issued.grant.last();
    reply::Granted {
        grant: Hex(issued.grant.as_bytes().into()),
        id: Hex(last.id[..SHOWN_ID_LEN].into()),
        holder: last.terms.holder.into(),
        service: issued.service.clone(),
        rights: last.terms.rights,
        expires: last.terms.expiry,
        shut,
        revoking_at: Vec::new(),
    }
}
