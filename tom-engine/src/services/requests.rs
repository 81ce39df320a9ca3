//! The application's requests `connect` and `call`, which become attempts.

use alloc::string::String;
use alloc::{format, vec::Vec};

use tom_core::error::Refusal;
use tom_core::identity::Keys;
use tom_core::time::Span;

use super::attempts::{Attempt, Call, MAX_PROVIDERS, Owner};
use super::{parse_grant, parse_topic};
use crate::Engine;
use crate::api::{Address, Hex, RequestError, RequestId, request};
use crate::streams::MAX_CHUNK;

const MAX_ATTEMPTS: usize = 1_024;
const DEFAULT_DEADLINE_MS: u32 = 10_000;

/// The fields that `connect` and `call` share.
struct Target<'a> {
    service: &'a str,
    to: &'a [Address],
    tags: &'a [String],
    grant: Option<&'a Hex>,
    deadline_ms: Option<u32>,
}

impl<K: Keys> Engine<K> {
    pub(crate) fn connect_to_service(
        &mut self,
        id: RequestId,
        request: &request::Connect,
    ) -> Result<(), RequestError> {
        let request::Connect {
            service,
            to,
            tags,
            grant,
            deadline_ms,
        } = request;
        self.begin_attempt(
            id,
            &Target {
                service,
                to,
                tags,
                grant: grant.as_ref(),
                deadline_ms: *deadline_ms,
            },
            None,
        )
    }

    pub(crate) fn call_service(
        &mut self,
        id: RequestId,
        request: request::Call,
    ) -> Result<(), RequestError> {
        let request::Call {
            service,
            hex: Hex(request),
            to,
            tags,
            grant,
            deadline_ms,
            idempotent,
        } = request;
        if request.len() > MAX_CHUNK {
            return Err(RequestError::input(format!(
                "a call has at most {MAX_CHUNK} bytes; connect a stream instead"
            )));
        }
        let call = Call {
            request,
            reply: Vec::new(),
            is_idempotent: idempotent,
        };
        self.begin_attempt(
            id,
            &Target {
                service: &service,
                to: &to,
                tags: &tags,
                grant: grant.as_ref(),
                deadline_ms,
            },
            Some(call),
        )
    }

    fn begin_attempt(
        &mut self,
        id: RequestId,
        target: &Target<'_>,
        call: Option<Call>,
    ) -> Result<(), RequestError> {
        let topic = parse_topic(target.service)?;
        let grant = target.grant.map(parse_grant).transpose()?;
        if target.to.len() > MAX_PROVIDERS {
            return Err(RequestError::input(format!(
                "name at most {MAX_PROVIDERS} providers"
            )));
        } else if self.services.attempts.len() >= MAX_ATTEMPTS {
            return Err(Refusal::Backpressure.into());
        }
        let patience = Span::from_millis(target.deadline_ms.unwrap_or(DEFAULT_DEADLINE_MS).into());
        let providers = target.to.iter().map(|address| address.0).collect();
        let mut attempt = Attempt::new(
            self.now,
            Owner::Request(id),
            topic.service,
            providers,
            patience,
        );
        (attempt.grant, attempt.call) = (
            grant.map_or(Vec::new(), |grant| grant.as_bytes().into()),
            call,
        );
        if target.to.is_empty() {
            attempt.lookup = Some(self.look_for(topic, target.tags, None)?);
        }
        self.add_attempt(attempt);
        Ok(())
    }
}
