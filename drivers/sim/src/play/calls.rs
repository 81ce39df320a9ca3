//! Services, their callers and their grants. Every call that runs, and every outcome, is checked.

use std::collections::BTreeMap;

use tom_engine::api::{Hex, Outcome, reply, request};

use super::samples::{Sample, Samples, for_ever};
use super::scene::{Scene, scene};
use super::served::{QUICK_REPLY, Subject};
use super::{Asked, recovery};
use crate::check::Invariant;
use crate::play::{Done, Player};
use crate::scenario::Action;
use crate::sim::{Check, Restore};
use crate::time::{Span, Time};

/// The time that a revocation gets to reach a provider.
const REVOCATION_TRAVELS: Span = Span::from_secs(5);
/// A grant that expires within this time may have expired by its provider's clock.
const CLOCKS_DIFFER: Span = Span::from_secs(600);

#[derive(Clone, Copy)]
struct Service {
    is_public: bool,
    takes: Span,
}

struct Call {
    caller: u32,
    /// `None` if the directory names it.
    provider: Option<u32>,
    begun: Time,
    is_idempotent: bool,
    /// The grant that it needs.
    grant: Option<usize>,
    runs: u32,
    outcome: Option<Outcome>,
    /// Its time, and whether it has run, was replied to, and was refused.
    samples: [Sample; 4],
}

/// What a grant truly allows.
#[derive(Default)]
struct Grant {
    holder: u32,
    service: u32,
    parent: Option<usize>,
    issuer: u32,
    rights: u32,
    until: Time,
    /// From when its issuer has to refuse it.
    revoked: Option<Time>,
    /// Whether the copy of its issuer's disk has the revocation.
    is_revoked_in_backup: bool,
    /// Its issuer has lost the revocation, and refuses it only until its user confirms it.
    is_in_doubt: bool,
    /// Its issuer may refuse it for good: somebody has tried to revoke it, its signer has dated it wrongly, or the
    /// record of its root is lost.
    may_be_void: bool,
    is_in_backup: bool,
    /// Its issuer has been restored, and has not confirmed it since.
    is_shut: bool,
    was_confirmed: bool,
    bytes: Option<Hex>,
}

/// A revocation on its way to the grant's issuer.
pub(super) struct Revocation {
    pub(super) grant: usize,
    pub(super) from: u32,
    pub(super) to: u32,
    pub(super) at: Time,
}

#[derive(Default)]
pub(super) struct Calls {
    /// By node and number.
    services: BTreeMap<(u32, u32), Service>,
    all: Vec<Call>,
    grants: Vec<Grant>,
    pub(super) revocations_under_way: Vec<Revocation>,
    /// How long a grant may outlive its expiry, because clocks are wrong.
    grace: Span,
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

    pub(super) fn is_grant(&self, number: usize, bytes: &Hex) -> bool {
        self.grants[number].bytes.as_ref() == Some(bytes)
    }

    pub(super) fn end_grant(&mut self, number: usize, at: Time) {
        self.grants[number].revoked.get_or_insert(at);
    }

    fn issued_by(&mut self, node: u32) -> impl Iterator<Item = &mut Grant> {
        let all = self.grants.iter_mut();
        all.filter(move |grant| grant.issuer == node)
    }

    pub(super) fn back_up(&mut self, node: u32) {
        for grant in self.issued_by(node) {
            grant.is_revoked_in_backup = grant.revoked.is_some() && !grant.is_in_doubt;
            grant.is_in_backup = grant.bytes.is_some();
        }
    }

    /// Spec DRV-36.
    pub(super) fn restore(&mut self, node: u32, with: Restore) {
        for grant in self.issued_by(node) {
            grant.is_in_doubt = !grant.is_revoked_in_backup;
            grant.may_be_void |= !grant.is_in_backup || grant.was_confirmed;
            grant.is_shut |= with != Restore::Image;
        }
        if with == Restore::Image {
            self.confirm(node);
        }
    }

    pub(super) fn confirm(&mut self, node: u32) {
        for grant in self.issued_by(node) {
            if std::mem::take(&mut grant.is_in_doubt) {
                grant.revoked = None;
            }
        }
    }

    pub(super) fn wipe(&mut self, node: u32) {
        for grant in self.issued_by(node) {
            grant.may_be_void = true;
        }
    }

    /// The user has confirmed the grants that the node has given itself. Spec SRV-19.
    pub(super) fn reopen(&mut self, node: u32) {
        for grant in self.issued_by(node).filter(|it| it.parent.is_none()) {
            grant.was_confirmed |= std::mem::take(&mut grant.is_shut);
        }
    }

    /// Whether a grant has to admit its holder until then.
    fn is_sure(&self, grant: &Grant, until: Time) -> bool {
        let is_passed_on_surely =
            |parent: &Grant| !parent.was_confirmed && self.is_sure(parent, until);
        let is_open = !grant.may_be_void && !grant.is_shut && grant.bytes.is_some();
        is_open
            && until < grant.until
            && grant
                .parent
                .is_none_or(|it| is_passed_on_surely(&self.grants[it]))
    }

    /// Whether the grant of a call has become doubtful since the call began.
    pub(super) fn may_be_refused(&self, number: usize) -> bool {
        let grant = self.all[number].grant;
        grant.is_some_and(|grant| !self.is_sure(&self.grants[grant], Time::ZERO))
    }

    pub(super) fn requests_behind(&self, number: usize) -> Vec<&'static str> {
        let mut requests = vec!["call", "reply"];
        if let Some(grant) = self.all[number].grant {
            requests.push("grant");
            requests.extend(self.grants[grant].was_confirmed.then_some("confirm_grants"));
        }
        requests
    }

    /// The time, the caller and the named provider of each call that has had its reply.
    pub(super) fn replies(&self) -> impl Iterator<Item = (Time, u32, u32)> {
        let all = self.all.iter();
        let replied = all.filter(|call| call.outcome == Some(Outcome::Replied));
        replied.filter_map(|call| Some((call.begun, call.caller, call.provider?)))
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

    fn provider_of(&self, service: u32) -> Option<u32> {
        let mut served = self.services.keys();
        served.find_map(|(node, number)| (*number == service).then_some(*node))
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
        now < grant.until.plus(self.grace)
            && grant.revoked.is_none_or(|revoked| now < revoked)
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

impl Player {
    fn serve(&mut self, node: u32, number: u32, is_public: bool) -> Done {
        let serve = request::Serve::new(name(number)).public(is_public);
        self.query(node, serve.list(true))?;
        self.ask(
            node,
            request::Accept::new(name(number)),
            Asked::Accept(number),
        )
    }

    /// A node's applications start with it.
    pub(super) fn serve_again(&mut self, node: u32) -> Done {
        let services = self.calls.services.range((node, 0)..=(node, u32::MAX));
        let numbers: Vec<_> = services
            .map(|((_, number), service)| (*number, service.is_public))
            .collect();
        numbers
            .into_iter()
            .try_for_each(|(number, is_public)| self.serve(node, number, is_public))
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the other parts have taken theirs"
    )]
    pub(super) fn act_on_calls(&mut self, action: Action) -> Done {
        let (now, calls) = (self.sim.now(), &mut self.calls);
        match action {
            Action::Serve {
                node,
                service,
                public,
                takes,
            } => {
                let (is_public, takes) = (public, takes.unwrap_or_default());
                self.serve(node, service, is_public)?;
                let served = Service { is_public, takes };
                self.calls.services.insert((node, service), served);
                self.faults.note_change(self.sim.now(), node);
                Ok(())
            }
            Action::Call {
                from,
                service,
                to,
                idempotent,
                grant_of,
            } => {
                let presented = calls.last_grant(grant_of.unwrap_or(from), service);
                let grant = calls.bytes_of(presented);
                self.ensure_runs(from)?;
                if let Some(to) = to
                    && grant.is_none()
                    && self.calls.is_open_to_all(to, service)
                {
                    self.promise(Subject::Call(self.calls.all.len()), from, to);
                }
                if let Some(provider) = to.or_else(|| self.calls.provider_of(service))
                    && self.calls.is_open_to_all(provider, service)
                {
                    let subject = match to {
                        Some(_) => recovery::Subject::Call(self.calls.all.len()),
                        None => recovery::Subject::Lookup(self.calls.all.len()),
                    };
                    self.expect(subject, from, provider);
                }
                let needed =
                    presented.filter(|grant| self.calls.must_admit(scene!(self), *grant, from, to));
                if let Some(provider) = to.filter(|_| needed.is_some()) {
                    self.expect(
                        recovery::Subject::Call(self.calls.all.len()),
                        from,
                        provider,
                    );
                }
                let providers = to.map(|node| self.address(node)).into_iter().collect();
                self.call(
                    from,
                    to,
                    needed,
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
                if parent.is_some() && calls.bytes_of(parent).is_none() {
                    return Err("its own grant was never signed".into());
                }
                let issuer = parent.map_or(node, |parent| calls.grants[parent].issuer);
                calls.grants.push(Grant {
                    holder,
                    service,
                    parent,
                    issuer,
                    rights,
                    until: now.plus(life),
                    may_be_void: self.faults.runs.is_misdated(node, now),
                    ..Grant::default()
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
            _ => Err("this needs a run of cores".into()),
        }
    }

    fn call(
        &mut self,
        caller: u32,
        provider: Option<u32>,
        grant: Option<usize>,
        mut call: request::Call,
    ) -> Done {
        let samples = [
            ("call_time", for_ever(self.scenario())),
            ("call_ran", 0.0),
            ("call_replied", 0.0),
            ("call_refused", 0.0),
        ];
        let samples =
            samples.map(|(series, value)| self.samples.begin(series, self.sim.now(), value));
        let number = self.calls.all.len();
        self.calls.all.push(Call {
            caller,
            provider,
            begun: self.sim.now(),
            is_idempotent: call.idempotent,
            grant,
            runs: 0,
            outcome: None,
            samples,
        });
        call.hex = payload(number);
        self.ask(caller, call, Asked::Call(number))
    }

    fn revoke(&mut self, node: u32, holder: u32, service: u32) -> Done {
        let number = self.calls.last_grant(holder, service);
        let signed = number.zip(self.calls.bytes_of(number));
        let (number, bytes) = signed.ok_or("there is no such grant")?;
        self.calls.grants[number].may_be_void = true;
        self.ask(node, request::Revoke::new(bytes), Asked::Revoke(number))
    }

    pub(super) fn on_call(&mut self, node: u32, service: u32, call: &reply::Accepted) -> Done {
        let request = call.request.clone().unwrap_or(Hex(Vec::new()));
        let number = request
            .0
            .first_chunk()
            .map(|head| usize::from_le_bytes(*head));
        let is_genuine = |number: &usize| {
            self.calls.all.get(*number).is_some_and(|made| {
                self.address(made.caller) == call.from && payload(*number) == request
            })
        };
        let number = number
            .filter(is_genuine)
            .ok_or("a call has come that nobody made")?;
        self.calls.grace = Span(self.sim.ledger.clock_error.0.saturating_mul(2));
        let result = self
            .calls
            .run(self.sim.now(), (node, service), number, call.rights);
        scene!(self).check(node, result);
        *self.samples.value(self.calls.all[number].samples[1]) = 1.0;
        let (takes, reply) = (
            self.calls.services[&(node, service)].takes,
            request::ReplyTo::new(call.stream, request),
        );
        self.ask_later(takes, node, reply);
        self.ask(
            node,
            request::Accept::new(name(service)),
            Asked::Accept(service),
        )
    }
}

impl Calls {
    /// Whether a provider has to run a call with this grant.
    fn must_admit(
        &self,
        scene: &Scene<'_>,
        grant: usize,
        caller: u32,
        provider: Option<u32>,
    ) -> bool {
        let grant = &self.grants[grant];
        let service = self.services.get(&(grant.issuer, grant.service));
        let is_willing = service.is_some_and(|it| !it.is_public && it.takes <= QUICK_REPLY);
        (grant.holder, Some(grant.issuer)) == (caller, provider)
            && is_willing
            // Any signer may be blocked.
            && !scene.doors.is_in_a_block(grant.issuer)
            && self.is_sure(grant, scene.now().plus(CLOCKS_DIFFER))
    }

    /// The user has been told that it is revoked.
    pub(super) fn on_revoked(&mut self, scene: &mut Scene<'_>, node: u32, grant: usize) {
        let (at, issuer) = (scene.now(), self.grants[grant].issuer);
        if node == issuer {
            self.end_grant(grant, at);
        } else if !scene.is_hunt() && scene.sim.runs(issuer) {
            self.end_grant(grant, at.plus(REVOCATION_TRAVELS));
        } else {
            scene.count_promise("revocation");
            self.revocations_under_way.push(Revocation {
                grant,
                from: node,
                to: issuer,
                at,
            });
        }
    }

    pub(super) fn on_outcome(
        &mut self,
        scene: &mut Scene<'_>,
        samples: &mut Samples,
        node: u32,
        number: usize,
        called: &reply::Called,
    ) {
        let result = self.end(number, called.outcome, &called.hex);
        scene.check(node, result);
        let [time, _, replied, refused] = self.all[number].samples;
        samples.stop(time, scene.sim.now());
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
        let sample = super::super::samples::Samples::default().begin("call_time", now, 0.0);
        let call = |caller| Call {
            begun: now,
            caller,
            is_idempotent: false,
            grant: None,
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
            ..Grant::default()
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
            ..Calls::default()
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
