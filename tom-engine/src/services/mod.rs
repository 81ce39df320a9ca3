//! What a node offers to callers, and the streams that they open. Spec: services.

mod attempts;
mod doubt;
mod grants;
mod requests;

use alloc::collections::VecDeque;
use alloc::string::{String, ToString};
use alloc::{format, vec::Vec};

use tom_core::error::Refusal;
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};

use crate::Engine;
use crate::api::{Address, Hex, Reply, RequestError, RequestId, reply, request};
use crate::directory::Topic;
use crate::guard::{Door, Pass};
use crate::ports::{Access, checked_name};
use crate::sorted::SortedMap;
use crate::streams::{MAX_CHUNK, Reason, StreamId};
use crate::wire::grant::{Grant, PROVIDE};
use crate::wire::name::{self, ServiceId};
pub(crate) use attempts::{Attempt, Owner};
pub(crate) use doubt::Doubt;
use grants::Grants;

const MAX_SERVICES: usize = 64;
/// The most requests that wait for a stream of one service.
const MAX_ACCEPTING: usize = 256;
const MAX_DESCRIPTION: usize = 16 << 10;

/// Reads `NAME` or `NAME@OWNER`.
pub(crate) fn parse_topic(text: &str) -> Result<Topic, RequestError> {
    let (name, owner) = text
        .split_once('@')
        .map_or((text, None), |(name, owner)| (name, Some(owner)));
    let owner = owner
        .map(str::parse)
        .transpose()
        .map_err(RequestError::Input)?;
    Ok(Topic {
        service: name::service(checked_name(name)?),
        owner: owner.map(|Address(key)| key),
    })
}

#[derive(Debug)]
struct Service {
    topic: Topic,
    access: Access,
    about: reply::Served,
    accepting: VecDeque<RequestId>,
}

/// A stream that a caller has opened.
#[derive(Debug)]
struct Guest {
    service: ServiceId,
    grant: Option<Grant>,
    /// Of a call: what has arrived.
    request: Option<Vec<u8>>,
    until: Option<Instant>,
    is_handed_over: bool,
}

#[derive(Debug)]
pub(crate) struct Services {
    own: PublicKey,
    /// How far an issuer's clock may be ahead.
    skew: Span,
    all: SortedMap<ServiceId, Service>,
    guests: SortedMap<StreamId, Guest>,
    attempts: Vec<Attempt>,
    pub(crate) grants: Grants,
    pub(crate) doubt: Doubt,
    /// It would have a record of each grant that it has issued, unless its records are lost.
    remembers_grants: bool,
}

impl Services {
    pub(crate) fn new(own: PublicKey, skew: Span) -> Self {
        Self {
            own,
            skew,
            all: SortedMap::new(),
            guests: SortedMap::new(),
            attempts: Vec::new(),
            grants: Grants::default(),
            doubt: Doubt::default(),
            remembers_grants: false,
        }
    }

    pub(crate) fn remembering_grants(self, remembers_grants: bool) -> Self {
        Self {
            remembers_grants,
            ..self
        }
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        let guests = self
            .guests
            .values()
            .filter(|guest| !guest.is_handed_over)
            .filter_map(|guest| guest.until);
        self.attempts
            .iter()
            .map(Attempt::deadline)
            .chain(guests)
            .min()
    }

    pub(crate) fn list(&self) -> Vec<reply::Served> {
        self.all
            .values()
            .map(|service| service.about.clone())
            .collect()
    }

    /// A service's owner, and who may use it without a grant.
    pub(crate) fn access(&self, id: ServiceId) -> Option<(Topic, &Access)> {
        let service = self.all.get(&id)?;
        Some((service.topic, &service.access))
    }

    fn named(&mut self, name: &str) -> Result<&mut Service, RequestError> {
        let id = parse_topic(name)?.service;
        self.all
            .get_mut(&id)
            .ok_or_else(|| RequestError::input(format!("`{name}` is not served here")))
    }

    pub(crate) fn accept(&mut self, request: RequestId, name: &str) -> Result<(), RequestError> {
        let accepting = &mut self.named(name)?.accepting;
        (accepting.len() < MAX_ACCEPTING)
            .then(|| accepting.push_back(request))
            .ok_or(Refusal::Backpressure.into())
    }
}

impl<K: Keys> Engine<K> {
    pub(crate) fn serve(&mut self, request: request::Serve) -> Result<(), RequestError> {
        let (topic, access) = (
            parse_topic(&request.service)?,
            Access::new(&request.allow, request.public)?,
        );
        let texts = request.description.iter().chain(&request.input_schema);
        if self.services.all.contains_key(&topic.service) {
            return Err(RequestError::PortTaken(request.service));
        } else if self.services.all.len() >= MAX_SERVICES {
            return Err(RequestError::input(format!(
                "{MAX_SERVICES} services run here; end one"
            )));
        } else if texts.map(String::len).sum::<usize>() > MAX_DESCRIPTION {
            return Err(RequestError::input(format!(
                "a description and its schema have at most {MAX_DESCRIPTION} bytes"
            )));
        } else if request
            .input_schema
            .as_ref()
            .is_some_and(|text| serde_json::from_str::<serde_json::Map<_, _>>(text).is_err())
        {
            return Err(RequestError::input(
                "`input_schema` is not the text of a JSON object",
            ));
        }
        if request.list {
            self.offer_in_directory(topic, &request.tags, request.grant.as_ref())?;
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
        self.services.all.insert(
            topic.service,
            Service {
                topic,
                access,
                about,
                accepting: VecDeque::new(),
            },
        );
        Ok(())
    }

    /// Streams that the application has accepted go on.
    pub(crate) fn unserve(&mut self, name: &str) -> Result<(), RequestError> {
        let service = self.services.named(name)?;
        let (topic, accepting) = (service.topic, core::mem::take(&mut service.accepting));
        self.services.all.remove(&topic.service);
        self.withdraw_from_directory(topic);
        for request in accepting {
            self.reply(
                request,
                Err(RequestError::input(format!(
                    "`{name}` is not served any more"
                ))),
            );
        }
        Ok(())
    }

    pub(crate) fn cancel_above(&mut self, request: RequestId) {
        self.streams.cancel(request);
        self.directory.cancel(request);
        self.groups.cancel(request);
        self.topics.cancel(request);
        self.services
            .all
            .values_mut()
            .for_each(|service| service.accepting.retain(|id| *id != request));
        self.cancel_attempt(Owner::Request(request));
    }

    pub(crate) fn welcome(
        &mut self,
        stream: StreamId,
        service: ServiceId,
        pass: Pass,
        is_call: bool,
        until: Option<Instant>,
    ) {
        if service == name::service(crate::files::SERVICE) {
            return self.transfers.welcome(stream);
        }
        let guest = Guest {
            service,
            grant: pass.grant,
            request: is_call.then(Vec::new),
            until,
            is_handed_over: false,
        };
        self.services.guests.insert(stream, guest);
    }

    pub(crate) fn continue_guests(&mut self) {
        let mut guests = core::mem::take(&mut self.services.guests);
        guests.retain(|id, guest| self.continue_guest(*id, guest).is_some());
        self.services.guests = guests;
    }

    /// `None`: it has gone. Spec SRV-2, SRV-8, STR-9.
    fn continue_guest(&mut self, id: StreamId, guest: &mut Guest) -> Option<()> {
        let lapsed = guest
            .grant
            .as_ref()
            .and_then(|grant| self.guard().lapse(grant));
        let from = self.streams.get(id)?.peer;
        let is_welcome = self.guard().lets_in(&from, Door::Handshake);
        let stream = self.streams.get(id)?;
        if guest.is_handed_over {
            lapsed
                .into_iter()
                .for_each(|reason| stream.reset(reason, false));
            return Some(());
        }
        let is_whole = guest
            .request
            .as_mut()
            .is_none_or(|request| stream.incoming.read(usize::MAX, request));
        let service = self.services.all.get_mut(&guest.service);
        // A caller may write all that it has, and let go. Spec STR-14.
        let is_readable = guest.request.is_none() && stream.incoming.is_complete() && is_welcome;
        let refusal = lapsed
            .or(stream
                .failure
                .filter(|_| !is_readable)
                .map(|failure| failure.reason))
            .or(service.is_none().then_some(Reason::NotAllowed))
            .or(guest
                .request
                .as_ref()
                .is_some_and(|request| request.len() > MAX_CHUNK)
                .then_some(Reason::Violation))
            .or(guest
                .until
                .is_some_and(|until| until <= self.now)
                .then_some(Reason::Busy));
        if let Some(reason) = refusal {
            self.streams.abort(id, reason, true);
            return None;
        }
        if let Some(request) = service?.accepting.pop_front_if(|_| is_whole) {
            guest.is_handed_over = true;
            self.streams.hand_over(id);
            let accepted = reply::Accepted {
                stream: id,
                from: from.into(),
                rights: guest
                    .grant
                    .as_ref()
                    .map_or(u32::MAX, |grant| grant.last().terms.rights)
                    & !PROVIDE,
                request: guest.request.take().map(Hex),
                deadline_ms: guest.until.map(|until| until.since(self.now).as_millis()),
            };
            self.reply(request, Ok(Reply::Accepted(accepted)));
        }
        Some(())
    }
}

pub(crate) fn parse_grant(Hex(bytes): &Hex) -> Result<Grant, RequestError> {
    Grant::parse(bytes)
        .ok_or_else(|| RequestError::Input("this is no grant; copy all of it".to_string()))
}
