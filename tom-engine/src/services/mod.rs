//! What a node offers to callers, and what it asks of providers. Spec: services.
//!
//! This room holds this node's services, the streams that callers have opened to them ([`visits`]), this node's own
//! calls and connections ([`attempts`]), and the grants that it has issued or revoked.
//!
//! What must stay true:
//! - A call runs at most once, unless its caller has said that it may be repeated. It is called *refused* only if no
//!   provider can have run it.
//! - A revocation holds for as long as its grant could, and is repeated until each provider has it ([`revoking`]). Where
//!   one may have been lost, the grant stays shut ([`doubt`]).

mod attempts;
mod doubt;
mod grants;
mod issuing;
mod probes;
mod requests;
mod revoking;
mod visits;

use alloc::collections::VecDeque;
use alloc::string::String;
use alloc::{format, vec::Vec};

use tom_core::error::Refusal;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use crate::api::{Code, RequestError, RequestId, reply, request};
use crate::context::Context;
use crate::directory::{Directory, Name};
use crate::ports::Access;
use crate::sorted::SortedMap;
use crate::streams::Streams;
use crate::wire::name::ServiceId;
use attempts::Attempts;
pub(crate) use attempts::{ConnectOutcome, Owner};
use doubt::Doubt;
use grants::Grants;
pub use issuing::grant_in_record;
use revoking::Revoking;
use visits::Visits;

const MAX_SERVICES: usize = 64;
/// The most requests that wait for a stream of one service.
const MAX_ACCEPTING: usize = 256;
/// The most bytes in a tool's description and its schema together.
const MAX_DESCRIPTION: usize = 16 << 10;

#[derive(Debug)]
struct Service {
    name: Name,
    access: Access,
    about: reply::Served,
    /// Its application may still refuse a stream that it has been handed. Spec SRV-22.
    is_deferred: bool,
    refuses_calls: bool,
    /// The requests `accept` that wait, oldest first.
    accepting: VecDeque<RequestId>,
}

#[derive(Debug)]
pub(crate) struct Services {
    own: PublicKey,
    /// How far an issuer's clock may be ahead.
    skew: Span,
    all: SortedMap<ServiceId, Service>,
    visits: Visits,
    attempts: Attempts,
    pub(crate) grants: Grants,
    pub(crate) revoking: Revoking,
    doubt: Doubt,
    /// It would have a record of each grant that it has issued, unless its records are lost.
    remembers_grants: bool,
}

impl Services {
    pub(crate) fn new(own: PublicKey, skew: Span, outbox: u32, remembers_grants: bool) -> Self {
        Self {
            own,
            skew,
            all: SortedMap::new(),
            visits: Visits::default(),
            attempts: Attempts::default(),
            grants: Grants::default(),
            revoking: Revoking::new(skew, outbox),
            doubt: Doubt::default(),
            remembers_grants,
        }
    }

    pub(crate) const fn is_idle(&self) -> bool {
        self.attempts.is_empty() && self.visits.is_empty()
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        let deadlines = [
            self.attempts.deadline(),
            self.visits.deadline(),
            self.revoking.deadline(),
        ];
        deadlines.into_iter().flatten().min()
    }

    /// Whether a key owns the name of a service here, is on its list, or holds a grant of this node.
    pub(crate) fn names(&self, key: &PublicKey) -> bool {
        let names_it = |it: &Service| it.name.owner == Some(*key) || it.access.listed.contains(key);
        self.all.values().any(names_it) || self.holders().any(|holder| holder == *key)
    }

    pub(crate) fn serve(
        &mut self,
        cx: &dyn Context,
        directory: &mut Directory,
        request: request::Serve,
    ) -> Result<(), RequestError> {
        let name = Name::parse(&request.service)?;
        let access = Access::new(&request.allow, request.public)?;
        if self.all.contains_key(&name.service) {
            return Err(RequestError::PortTaken(request.service));
        }
        if self.all.len() >= MAX_SERVICES {
            return Err(RequestError::coded(
                Code::Limit,
                format!("{MAX_SERVICES} services run here; end one"),
            ));
        }
        check_description(&request)?;
        if request.list {
            directory.list(cx, name, &request.tags, request.grant.as_ref())?;
        }
        let about = reply::Served {
            service: request.service,
            allow: access.addresses(),
            public: access.public,
            listed: request.list,
            tags: request.tags,
            description: request.description,
            input_schema: request.input_schema,
        };
        let service = Service {
            name,
            access,
            about,
            is_deferred: request.deferred,
            refuses_calls: request.no_calls,
            accepting: VecDeque::new(),
        };
        self.all.insert(name.service, service);
        Ok(())
    }

    /// Streams that the application has accepted go on.
    pub(crate) fn unserve(
        &mut self,
        cx: &mut dyn Context,
        directory: &mut Directory,
        text: &str,
    ) -> Result<(), RequestError> {
        let id = Name::parse(text)?.service;
        let service = self.all.remove(&id).ok_or_else(|| not_served(text))?;
        directory.withdraw(cx, service.name);
        self.recheck_visits();
        for request in service.accepting {
            let ended =
                RequestError::coded(Code::NotFound, format!("`{text}` is not served any more"));
            cx.reply(request, Err(ended));
        }
        Ok(())
    }

    pub(crate) fn list(&self) -> Vec<reply::Served> {
        let services = self.all.values();
        services.map(|service| service.about.clone()).collect()
    }

    /// A service's name, and who may use it without a grant.
    pub(crate) fn access(&self, id: ServiceId) -> Option<(Name, &Access)> {
        let service = self.all.get(&id)?;
        Some((service.name, &service.access))
    }

    pub(crate) fn is_deferred(&self, id: ServiceId) -> bool {
        self.all.get(&id).is_some_and(|service| service.is_deferred)
    }

    pub(crate) fn refuses_calls(&self, id: ServiceId) -> bool {
        let service = self.all.get(&id);
        service.is_some_and(|service| service.refuses_calls)
    }

    /// The reply comes with the service's next stream or call.
    pub(crate) fn accept(&mut self, request: RequestId, text: &str) -> Result<(), RequestError> {
        let id = Name::parse(text)?.service;
        let service = self.all.get_mut(&id).ok_or_else(|| not_served(text))?;
        if service.accepting.len() >= MAX_ACCEPTING {
            return Err(Refusal::Backpressure.into());
        }
        service.accepting.push_back(request);
        Ok(())
    }

    pub(crate) fn cancel(
        &mut self,
        cx: &mut dyn Context,
        streams: &mut Streams,
        request: RequestId,
    ) {
        for service in self.all.values_mut() {
            service.accepting.retain(|id| *id != request);
        }
        self.cancel_attempt(cx, streams, Owner::Request(request));
    }
}

fn not_served(name: &str) -> RequestError {
    RequestError::coded(Code::NotFound, format!("`{name}` is not served here"))
}

fn check_description(request: &request::Serve) -> Result<(), RequestError> {
    let texts = request.description.iter().chain(&request.input_schema);
    if texts.map(String::len).sum::<usize>() > MAX_DESCRIPTION {
        return Err(RequestError::input(format!(
            "a description and its schema have at most {MAX_DESCRIPTION} bytes"
        )));
    }
    if let Some(schema) = &request.input_schema
        && !is_json_object(schema)
    {
        return Err(RequestError::input(
            "`input_schema` is not the text of a JSON object",
        ));
    }
    Ok(())
}

/// It builds no value, since the code for that would make the WebAssembly module larger.
fn is_json_object(text: &str) -> bool {
    let parsed = serde_json::from_str::<serde::de::IgnoredAny>(text);
    parsed.is_ok() && text.trim_ascii_start().starts_with('{')
}

#[cfg(test)]
mod tests {
    use tom_core::time::Instant;

    use super::*;
    use crate::api::{Hex, Outcome, Reply};
    use crate::context::bench::Bench;
    use crate::streams::Limits;
    use crate::testing::{key, rng};

    #[test]
    fn a_call_whose_provider_never_answers_is_refused_at_its_deadline() {
        let bench = &mut Bench::new(1);
        let mut streams = Streams::new(Limits::PHONE, rng(), Instant::ZERO);
        let mut services = Services::new(key(1), Span::ZERO, 256, false);
        let mut directory = Directory::new(rng());
        let call = request::Call::new("echo".into(), Hex(vec![1]))
            .to(vec![key(2).into()])
            .deadline_ms(Some(3_000));
        services
            .call(bench, &mut directory, RequestId(1), call)
            .unwrap();

        while let Some(deadline) = services.deadline() {
            bench.now = deadline;
            services.run_attempts(bench, &mut streams, &mut directory);
        }
        assert_eq!(bench.now, Instant::from_millis(3_000));
        let asked: Vec<_> = bench.take_sent().iter().map(|sent| sent.to).collect();
        assert_eq!(asked, [key(2); 2], "it asks every two seconds");
        let replies = bench.take_replies();
        assert!(
            matches!(&replies[..], [Ok(Reply::Called(called))] if called.outcome == Outcome::Refused)
        );
    }
}
