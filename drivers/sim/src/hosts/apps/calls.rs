//! Services, their callers and their grants. Every call that runs, and every outcome, is checked.

use std::collections::BTreeMap;

use tom_engine::api::{Hex, Outcome, reply, request};

use super::samples::Sample;
use super::served::{QUICK_REPLY, Subject};
use super::{Asked, Task};
use crate::check::Invariant;
use crate::hosts::Hosts;
use crate::hosts::ledger::Check;
use crate::scenario::Action;
use crate::time::{Span, Time};

/// The time that a revocation gets to reach a provider.
const REVOCATION_TRAVELS: Span = Span::from_secs(5);

#[derive(Clone, Copy)]
struct Service {
    is_public: bool,
    takes: Span,
}

struct Call {
    caller: u32,
    /// `None` if the directory names it.
    provider: Option<u32>,
    is_idempotent: bool,
    runs: u32,
    outcome: Option<Outcome>,
    /// Its time, and whether it has run, was replied to, and was refused.
    samples: [Sample; 4],
}

/// What a grant truly allows.
struct Grant {
    holder: u32,
    service: u32,
    parent: Option<usize>,
    issuer: u32,
    rights: u32,
    until: Time,
    bytes: Option<Hex>,
}

#[derive(Default)]
pub(super) struct Calls {
    /// By node and number.
    services: BTreeMap<(u32, u32), Service>,
    all: Vec<Call>,
    grants: Vec<Grant>,
}

fn name(service: u32) -> String {
    format!("service-{service}")
}

fn payload(number: usize) -> Hex {
    Hex(number.to_le_bytes().repeat(25))
}

impl Calls {
    pub(super) fn note_signed(&mut self, number: usize, bytes: Hex) {
        self.grants[number].bytes = Some(bytes);
    }

    pub(super) fn was_replied(&self, number: usize) -> bool {
        self.all[number].outcome == Some(Outcome::Replied)
    }

    pub(super) fn has_open_between(&self, one: u32, other: u32) -> bool {
        let mut open = self.all.iter().filter(|call| call.outcome.is_none());
        let goes = |call: &Call, from, to| {
            call.caller == from && call.provider.is_none_or(|provider| provider == to)
        };
        open.any(|call| goes(call, one, other) || goes(call, other, one))
    }

    fn is_open_to_all(&self, provider: u32, service: u32) -> bool {
        let service = self.services.get(&(provider, service));
        service.is_some_and(|service| service.is_public && service.takes <= QUICK_REPLY)
    }

    fn last_grant(&self, holder: u32, service: u32) -> Option<usize> {
        self.grants
            .iter()
            .rposition(|grant| (grant.holder, grant.service) == (holder, service))
    }

    fn bytes_of(&self, grant: Option<usize>) -> Option<Hex> {
        self.grants[grant?].bytes.clone()
    }

    fn holds(&self, now: Time, grant: &Grant, rights: u32) -> bool {
        now < grant.until
            && rights & !grant.rights == 0
            && grant
                .parent
                .is_none_or(|parent| self.holds(now, &self.grants[parent], rights))
    }

    /// Spec SRV-3, SRV-4, SRV-7.
    fn run(&mut self, now: Time, (node, service): (u32, u32), number: usize, rights: u32) -> Check {
        let call = &mut self.all[number];
        call.runs += 1;
        let call = &self.all[number];
        let is_for_it = |grant: &&Grant| {
            (grant.issuer, grant.service, grant.holder) == (node, service, call.caller)
        };
        let is_allowed = self.services[&(node, service)].is_public
            || node == call.caller
            || self
                .grants
                .iter()
                .filter(is_for_it)
                .any(|grant| self.holds(now, grant, rights));
        match call {
            _ if !is_allowed => Err((
                Invariant::NothingForged,
                format!("call {number} runs with rights that it lacks"),
            )),
            Call {
                outcome: Some(Outcome::Refused),
                ..
            } => Err((
                Invariant::NoFalseExpired,
                format!("call {number} runs after its refusal"),
            )),
            Call {
                is_idempotent: false,
                runs: 2..,
                ..
            } => Err((
                Invariant::NoDuplicateDelivery,
                format!("call {number} runs twice"),
            )),
            _ => Ok(()),
        }
    }

    /// Spec SRV-3.
    fn end(&mut self, number: usize, outcome: Outcome, reply: &Hex) -> Check {
        let call = &mut self.all[number];
        call.outcome = Some(outcome);
        if outcome == Outcome::Refused && call.runs > 0 {
            Err((
                Invariant::NoFalseExpired,
                format!("call {number} has run, and is called refused"),
            ))
        } else if outcome == Outcome::Replied && (call.runs == 0 || *reply != payload(number)) {
            Err((
                Invariant::NoFalseDelivered,
                format!("call {number} has a reply that nobody gave"),
            ))
        } else {
            Ok(())
        }
    }
}

impl Hosts<'_> {
    fn serve(&mut self, node: u32, number: u32) -> Result<(), String> {
        let is_public = self.apps.calls.services[&(node, number)].is_public;
        self.ask(
            node,
            request::Serve::new(name(number))
                .public(is_public)
                .list(true),
            Asked::Surely,
        )?;
        self.ask(
            node,
            request::Accept::new(name(number)),
            Asked::Accept(number),
        )
    }

    /// A node's applications start with it.
    pub(in crate::hosts) fn serve_again(&mut self, node: u32) -> Result<(), String> {
        let services = self.apps.calls.services.range((node, 0)..=(node, u32::MAX));
        let numbers: Vec<_> = services.map(|((_, number), _)| *number).collect();
        numbers
            .into_iter()
            .try_for_each(|number| self.serve(node, number))
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "`act` has the others")]
    pub(super) fn act_on_calls(&mut self, action: Action) -> Result<(), String> {
        let (now, calls) = (self.now, &mut self.apps.calls);
        match action {
            Action::Serve {
                node,
                service,
                public,
                takes,
            } => {
                let (is_public, takes) = (public, takes.unwrap_or_default());
                calls
                    .services
                    .insert((node, service), Service { is_public, takes });
                self.serve(node, service)
            }
            Action::Call {
                from,
                service,
                to,
                idempotent,
                grant_of,
            } => {
                let grant = calls.bytes_of(calls.last_grant(grant_of.unwrap_or(from), service));
                self.engine(from)?;
                if let Some(to) = to
                    && grant.is_none()
                    && self.apps.calls.is_open_to_all(to, service)
                {
                    self.promise(Subject::Call(self.apps.calls.all.len()), from, to);
                }
                let providers = to.map(|node| self.address(node)).into_iter().collect();
                self.call(
                    from,
                    to,
                    request::Call::new(name(service), Hex(Vec::new()))
                        .to(providers)
                        .grant(grant)
                        .idempotent(idempotent),
                )
            }
            Action::Grant {
                node,
                holder,
                service,
                rights,
                life,
            } => {
                let (parent, number) = (calls.last_grant(node, service), calls.grants.len());
                let issuer = parent.map_or(node, |parent| calls.grants[parent].issuer);
                calls.grants.push(Grant {
                    holder,
                    service,
                    parent,
                    issuer,
                    rights,
                    until: now.plus(life),
                    bytes: None,
                });
                let (depth, parent) = (u8::from(parent.is_none()), calls.bytes_of(parent));
                let grant =
                    request::Grant::new(self.address(holder), name(service)).rights(Some(rights));
                self.ask(
                    node,
                    grant
                        .life_s(Some(life.as_secs()))
                        .depth(depth)
                        .parent(parent),
                    Asked::Grant(number),
                )
            }
            Action::Revoke {
                node,
                holder,
                service,
            } => self.revoke(node, holder, service),
            _ => Err("this needs a run of cores".to_owned()),
        }
    }

    fn call(
        &mut self,
        caller: u32,
        provider: Option<u32>,
        mut call: request::Call,
    ) -> Result<(), String> {
        let samples = [
            ("call_time", self.for_ever()),
            ("call_ran", 0.0),
            ("call_replied", 0.0),
            ("call_refused", 0.0),
        ];
        let samples =
            samples.map(|(series, value)| self.apps.samples.begin(series, self.now, value));
        let number = self.apps.calls.all.len();
        self.apps.calls.all.push(Call {
            caller,
            provider,
            is_idempotent: call.idempotent,
            runs: 0,
            outcome: None,
            samples,
        });
        call.hex = payload(number);
        self.ask(caller, call, Asked::Call(number))
    }

    fn revoke(&mut self, node: u32, holder: u32, service: u32) -> Result<(), String> {
        let (now, calls) = (self.now, &mut self.apps.calls);
        let grant = calls
            .last_grant(holder, service)
            .map(|number| &mut calls.grants[number]);
        let (bytes, grant) = grant
            .and_then(|grant| Some((grant.bytes.clone()?, grant)))
            .ok_or("there is no such grant")?;
        grant.until = grant.until.min(if grant.issuer == node {
            now
        } else {
            now.plus(REVOCATION_TRAVELS)
        });
        self.ask(node, request::Revoke::new(bytes), Asked::Surely)
    }

    pub(super) fn on_call(
        &mut self,
        node: u32,
        service: u32,
        call: &reply::Accepted,
    ) -> Result<(), String> {
        let request = call.request.clone().unwrap_or(Hex(Vec::new()));
        let number = request
            .0
            .first_chunk()
            .map(|head| usize::from_le_bytes(*head));
        let is_genuine = |number: &usize| {
            self.apps.calls.all.get(*number).is_some_and(|made| {
                self.address(made.caller) == call.from && payload(*number) == request
            })
        };
        let number = number
            .filter(is_genuine)
            .ok_or("a call has come that nobody made")?;
        let result = self
            .apps
            .calls
            .run(self.now, (node, service), number, call.rights);
        self.check(node, result);
        *self
            .apps
            .samples
            .value(self.apps.calls.all[number].samples[1]) = 1.0;
        let (takes, reply) = (
            self.apps.calls.services[&(node, service)].takes,
            request::ReplyTo::new(call.stream, request),
        );
        self.later(takes, node, Task::Ask(reply.into(), Asked::Perhaps));
        self.ask(
            node,
            request::Accept::new(name(service)),
            Asked::Accept(service),
        )
    }

    pub(super) fn on_outcome(&mut self, node: u32, number: usize, called: &reply::Called) {
        let result = self.apps.calls.end(number, called.outcome, &called.hex);
        self.check(node, result);
        let ([time, _, replied, refused], samples) =
            (self.apps.calls.all[number].samples, &mut self.apps.samples);
        samples.stop(time, self.now);
        *samples.value(replied) = (called.outcome == Outcome::Replied).into();
        *samples.value(refused) = (called.outcome == Outcome::Refused).into();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_wrong_run_or_outcome_violates_its_invariant() {
        let (now, late) = (Time::ZERO, Time(9));
        let sample = super::super::Samples::default().begin("call_time", now, 0.0);
        let call = |caller| Call {
            caller,
            is_idempotent: false,
            runs: 0,
            provider: None,
            outcome: None,
            samples: [sample; 4],
        };
        let grant = |holder, parent, rights, until| Grant {
            holder,
            service: 0,
            parent,
            issuer: 0,
            rights,
            until,
            bytes: None,
        };
        let mut calls = Calls {
            services: [(
                (0, 0),
                Service {
                    is_public: false,
                    takes: Span(0),
                },
            )]
            .into(),
            all: [1, 2, 2, 3, 1, 1].map(call).into(),
            grants: vec![grant(1, None, 1, late), grant(2, Some(0), 3, Time::NEVER)],
        };
        let violated = |check: Check| check.err().map(|(invariant, _)| invariant);
        let runs = [
            (now, 0, 1),
            (now, 0, 1),
            (now, 1, 3),
            (late, 2, 1),
            (now, 3, 0),
        ];
        let (twice, forged) = (
            Some(Invariant::NoDuplicateDelivery),
            Some(Invariant::NothingForged),
        );
        assert_eq!(
            runs.map(|(at, number, rights)| violated(calls.run(at, (0, 0), number, rights))),
            [None, twice, forged, forged, forged]
        );
        assert_eq!(
            violated(calls.end(0, Outcome::Refused, &payload(0))),
            Some(Invariant::NoFalseExpired)
        );
        assert_eq!(
            violated(calls.end(4, Outcome::Replied, &payload(4))),
            Some(Invariant::NoFalseDelivered)
        );
        assert_eq!(calls.end(5, Outcome::Refused, &payload(5)), Ok(()));
        assert_eq!(
            violated(calls.run(now, (0, 0), 5, 1)),
            Some(Invariant::NoFalseExpired)
        );
    }
}
