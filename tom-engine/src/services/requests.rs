//! The application's requests `connect` and `call`, which become attempts.

use alloc::string::String;
use alloc::{format, vec::Vec};

use tom_core::error::Refusal;
use tom_core::time::Span;

use super::Services;
use super::attempts::{Attempt, Call, MAX_PROVIDERS, Owner, Party, Search};
use crate::api::{Address, Code, Hex, RequestError, RequestId, request};
use crate::context::Context;
use crate::directory::{Directory, Name};
use crate::streams::MAX_CHUNK;

const DEFAULT_DEADLINE_MS: u32 = 10_000;

/// The fields that `connect` and `call` share.
struct Target<'a> {
    service: &'a str,
    to: &'a [Address],
    tags: &'a [String],
    grant: Option<&'a Hex>,
    deadline_ms: Option<u32>,
}

impl Services {
    /// The reply comes once a provider has admitted the stream, or none has in time.
    pub(crate) fn connect(
        &mut self,
        cx: &mut dyn Context,
        directory: &mut Directory,
        id: RequestId,
        request: &request::Connect,
    ) -> Result<(), RequestError> {
        let target = Target {
            service: &request.service,
            to: &request.to,
            tags: &request.tags,
            grant: request.grant.as_ref(),
            deadline_ms: request.deadline_ms,
        };
        let attempt = self.new_attempt(cx, directory, id, &target)?;
        self.add_attempt(cx, attempt);
        Ok(())
    }

    /// The reply comes with the call's outcome.
    pub(crate) fn call(
        &mut self,
        cx: &mut dyn Context,
        directory: &mut Directory,
        id: RequestId,
        request: request::Call,
    ) -> Result<(), RequestError> {
        if request.hex.0.len() > MAX_CHUNK {
            return Err(RequestError::coded(
                Code::TooLarge,
                format!("a call has at most {MAX_CHUNK} bytes; connect a stream instead"),
            ));
        }
        let target = Target {
            service: &request.service,
            to: &request.to,
            tags: &request.tags,
            grant: request.grant.as_ref(),
            deadline_ms: request.deadline_ms,
        };
        let mut attempt = self.new_attempt(cx, directory, id, &target)?;
        attempt.call = Some(Call {
            request: request.hex.0,
            reply: Vec::new(),
            is_idempotent: request.idempotent,
        });
        self.add_attempt(cx, attempt);
        Ok(())
    }

    /// If the target names no provider, this also asks the directory for some.
    fn new_attempt(
        &self,
        cx: &dyn Context,
        directory: &mut Directory,
        id: RequestId,
        target: &Target<'_>,
    ) -> Result<Attempt, RequestError> {
        let name = Name::parse(target.service)?;
        let grant = target.grant.map(Hex::to_grant).transpose()?;
        if target.to.len() > MAX_PROVIDERS {
            return Err(RequestError::input(format!(
                "name at most {MAX_PROVIDERS} providers"
            )));
        }
        let party = match target.to.first() {
            Some(provider) => Party::Provider(provider.0),
            None => Party::Service(name.service),
        };
        if !self.attempts.has_room_for(party) {
            return Err(Refusal::Backpressure.into());
        }
        let patience = Span::from_millis(target.deadline_ms.unwrap_or(DEFAULT_DEADLINE_MS).into());
        let mut attempt = Attempt::new(cx.now(), Owner::Request(id), party, name.service, patience);
        if target.deadline_ms.is_some() {
            attempt.slack = None;
        }
        if let Some(grant) = grant {
            attempt.grant = grant.as_bytes().into();
        }
        if target.to.is_empty() {
            attempt.search = Some(Search::begin(cx, directory, name, target.tags)?);
        } else {
            attempt.untried = target.to.iter().map(|address| address.0).collect();
        }
        Ok(attempt)
    }
}
