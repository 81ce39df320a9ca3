//! What the applications do later, and what they do with replies and reports.

use tom_engine::api::{self, Code, Reply, Request, RequestError, TypedRequest, request};

use super::faults::SCHEDULE;
use super::files::check_done;
use super::messages::check_admission;
use super::sessions::Session;
use super::{Done, Player, recovery, samples, served};
use crate::play::scene::scene;
use crate::scenario::{Action, Origin};
use crate::sim::{Event, Fault};
use crate::time::{Span, Time};

pub(super) enum Task {
    /// One of the plan's events, by its index.
    Event(usize),
    /// One of the schedule's external events, by its index.
    External(usize),
    /// It may find its node down.
    Act(Action),
    /// A fault ends with this.
    Mend(Origin, Option<Fault>),
    /// A node starts again after the pauses.
    Resume,
    Session(Box<Session>),
    ListSeeds,
    Prepare(u32),
    /// Each with the friend.
    TakeInvite(u32),
    Name(u32),
    EndWarmUp,
    WeighDisks,
    Find(u32),
    /// The mean times up and down, and whether this is the first turn.
    ComeOrGo(Span, Span, bool),
    CheckServed(served::Promise),
    CheckRecovered(recovery::Promise),
    Audit,
    Own(OwnTask),
}

/// It waits while its node sleeps, and is dropped if that stops.
pub(super) enum OwnTask {
    Ask(Box<Request>, Asked),
    Subscribe,
    Take(Box<Event>),
}

/// Why a request was made.
#[derive(Clone, Copy)]
pub(super) enum Asked {
    /// The run fails if it does.
    Surely,
    Perhaps,
    /// For the event `ask`.
    Blindly,
    /// The same, of a message whose fate is judged.
    Submit {
        requires_hybrid: bool,
    },
    Accept(u32),
    Call(usize),
    Grant(usize),
    Revoke(usize),
    Find(u32, samples::Sample),
    /// The offer of a file, or its acceptance.
    Transfer(usize),
    PostFile(usize),
    FetchFile(usize, samples::Sample),
}

impl Player {
    pub(super) fn fill_agenda(&mut self) {
        let run = std::sync::Arc::clone(&self.run);
        let scenario = &run.setup.scenario;
        for (index, external) in run.setup.schedule.externals.iter().enumerate() {
            self.later(Span(external.at.0), 0, Task::External(index));
            if let Some(ahead) = self.options.prepare
                && let Ok(Action::Send { from, to, .. }) = Action::try_from(external.deed.clone())
            {
                let at = Span(external.at.0.saturating_sub(ahead.0));
                self.later(at, from, Task::Prepare(to));
            }
        }
        for (index, event) in run.plan.events.iter().enumerate() {
            self.later(event.at, 0, Task::Event(index));
        }
        self.later(scenario.scenario.warmup, 0, Task::EndWarmUp);
        if scenario.scenario.duration > samples::WEIGH_EVERY {
            self.later(samples::WEIGH_EVERY, 0, Task::WeighDisks);
        }
        if scenario.seeds() == 0 {
            return;
        }
        // The seed nodes join at once, and the others in turn.
        let topology = &scenario.topology;
        for node in 0..topology.nodes {
            let place = (node + 1).saturating_sub(scenario.seeds());
            let wait = spread(topology.dial_within, place, topology.nodes);
            self.later(wait, node, Task::ListSeeds);
        }
    }

    pub(super) fn later(&mut self, wait: Span, node: u32, task: Task) {
        self.tasks_made += 1;
        let key = (self.now().plus(wait), self.tasks_made);
        let start = self.state(node).starts;
        self.agenda.insert(key, (node, start, task));
    }

    pub(super) fn next_task_at(&self) -> Time {
        let first = self.agenda.first_key_value();
        first.map_or(Time::NEVER, |((at, _), _)| *at)
    }

    pub(super) fn ask(&mut self, node: u32, request: impl Into<Request>, why: Asked) -> Done {
        let request = request.into();
        let name = request.name();
        let id = self.sim.request(node, request)?;
        self.judges
            .refusals
            .note_asked(scene!(self), node, id, name);
        self.asked.insert(id, why);
        Ok(())
    }

    /// For a request that may well fail by then.
    pub(super) fn ask_later(&mut self, wait: Span, node: u32, request: impl Into<Request>) {
        let task = OwnTask::Ask(Box::new(request.into()), Asked::Perhaps);
        self.later(wait, node, Task::Own(task));
    }

    /// For a request that only reads.
    pub(super) fn query<R: TypedRequest>(&mut self, node: u32, request: R) -> Done<R::Reply> {
        scene!(self).query(node, request)
    }

    /// For a request whose effect the truth has to know.
    pub(super) fn decide<R: TypedRequest>(&mut self, node: u32, request: R) -> Done<R::Reply> {
        scene!(self).decide(node, request)
    }

    pub(super) fn do_next_task(&mut self) {
        let Some((_, (node, start, task))) = self.agenda.pop_first() else {
            return;
        };
        if let Err(why) = self.do_task(node, start, task) {
            self.fail("request", Some(node), why.as_ref());
        }
    }

    fn do_task(&mut self, node: u32, start: u32, task: Task) -> Done {
        match task {
            Task::Event(index) => self.begin_event(index),
            Task::External(index) => {
                let deed = self.run.setup.schedule.externals[index].deed.clone();
                let _drawn_without_knowing_who_is_down = self.befall(SCHEDULE, deed);
            }
            Task::Act(action) => self.try_to_act(action),
            Task::Mend(origin, fault) => self.mend(origin, fault)?,
            Task::Resume => self.resume(node),
            Task::Session(session) => self.follow_session(node, session)?,
            Task::ListSeeds => self.sim.list_seeds(node, self.scenario().seeds()),
            Task::Prepare(peer) => {
                let prepare = request::Prepare::new(self.address(peer));
                let _may_be_down = self.ask(node, prepare, Asked::Perhaps);
            }
            Task::TakeInvite(_) | Task::Name(_) if !self.sim.runs(node) => {
                *self.skipped.entry("meet-friends").or_default() += 1;
            }
            Task::TakeInvite(inviter) => self.take_invite(node, inviter)?,
            Task::Name(friend) => self.name(node, friend)?,
            Task::EndWarmUp => {
                self.samples.end_warm_up(&self.sim);
                self.begin_sessions();
            }
            Task::WeighDisks => {
                self.samples.weigh_disks(&self.sim);
                self.later(samples::WEIGH_EVERY, 0, Task::WeighDisks);
            }
            Task::Find(name) => {
                let _may_be_down = self.find(node, name);
            }
            Task::ComeOrGo(up, down, is_first) => self.come_or_go(node, up, down, is_first)?,
            Task::CheckServed(promise) => promise.check(scene!(self), &self.calls, &self.files),
            Task::CheckRecovered(promise) => self.check_deadline(&promise),
            Task::Audit => self.audit(),
            Task::Own(task) => self.do_own_task(node, start, task)?,
        }
        Ok(())
    }

    pub(super) fn try_to_act(&mut self, action: Action) {
        if self.act(action).is_err() {
            *self.skipped.entry(action.into()).or_default() += 1;
        }
    }

    fn begin_event(&mut self, index: usize) {
        let event = self.run.plan.events[index].clone();
        let apart = event.apart.unwrap_or(Span::from_secs(1));
        for time in 1..event.times.unwrap_or(1) {
            let wait = Span(apart.0.saturating_mul(time.into()));
            self.later(wait, 0, Task::Act(event.action));
        }
        if let Err(why) = self.act(event.action) {
            self.fail(event.action.into(), None, why.as_ref());
        }
    }

    fn do_own_task(&mut self, node: u32, start: u32, task: OwnTask) -> Done {
        let state = self.state(node);
        if state.starts != start || !state.is_up {
            return Ok(());
        }
        if !self.sim.runs(node) {
            self.later(state.asleep_until.since(self.now()), node, Task::Own(task));
            return Ok(());
        }
        match task {
            OwnTask::Ask(request, why) => self.ask(node, *request, why),
            OwnTask::Subscribe => self.subscribe(node),
            OwnTask::Take(event) => self.take(node, *event),
        }
    }

    pub(super) fn on_event(&mut self, node: u32, event: Event) {
        let start = self.state(node).starts;
        if let Err(why) = self.do_own_task(node, start, OwnTask::Take(Box::new(event))) {
            self.fail("request", Some(node), why.as_ref());
        }
    }

    fn take(&mut self, node: u32, event: Event) -> Done {
        self.note_for_requests(node, &event);
        match event {
            Event::Message(message) => {
                check_admission(scene!(self), node, &message);
                self.judges.order.check(scene!(self), node, &message);
                self.judges
                    .reading
                    .note_handed_over(self.sim.now(), node, message.id);
                super::lives::check(scene!(self), node, &message);
                self.pins.check(scene!(self), &message);
            }
            Event::Reply(id, result) => {
                let code = result.as_ref().err().map(RequestError::code);
                self.judges.refusals.note_answered(scene!(self), id, code);
                let (why, effects) = (self.asked.remove(&id), &mut self.judges.effects);
                if effects.take_probe(id)
                    || matches!(why, Some(Asked::Blindly | Asked::Submit { .. }))
                {
                    effects.note_answered(scene!(self), node, id, &result);
                }
                if let Some(why) = why {
                    self.on_reply(node, why, result)?;
                }
            }
            Event::Report(api::Event::Transfer { .. }) => {
                self.ask(node, request::Transfers::new(), Asked::Surely)?;
            }
            Event::Report(api::Event::NeighbourDown { peer, .. }) => {
                let ended = self.sim.node_at(peer).map(|peer| (peer, self.now()));
                self.notes.entry(node).or_default().unlinked.extend(ended);
            }
            Event::Report(api::Event::Slowed { peer, .. }) if self.doors.is_unslowed(node) => {
                let peer = self.sim.node_at(peer).unwrap_or(node);
                let now = self.now();
                scene!(self).miss_effect("slow_strangers", (node, peer), now);
            }
            Event::Report(api::Event::Kept { id, holders, .. }) if self.is_hunt() => {
                recovery::check_holders(scene!(self), node, id.into(), holders);
            }
            Event::Report(event) => self.on_group_event(node, event),
            Event::Broadcast(payload) if self.is_hunt() => {
                self.notes.entry(node).or_default().heard.insert(payload);
            }
            Event::Broadcast(_) => {}
        }
        Ok(())
    }

    fn on_reply(&mut self, node: u32, why: Asked, result: Result<Reply, RequestError>) -> Done {
        match (why, result) {
            (Asked::Blindly, Ok(reply)) => self
                .notes
                .entry(node)
                .or_default()
                .note_reply(&self.sim, reply),
            (Asked::Submit { requires_hybrid }, Ok(Reply::Submitted(submitted))) => {
                self.expect_submitted(node, submitted.id, requires_hybrid);
                self.notes
                    .entry(node)
                    .or_default()
                    .note_reply(&self.sim, Reply::Submitted(submitted));
            }
            (Asked::Accept(service), Ok(Reply::Accepted(call))) => {
                self.on_call(node, service, &call)?;
            }
            (Asked::Call(number), Ok(Reply::Called(called))) => {
                self.calls
                    .on_outcome(scene!(self), &mut self.samples, node, number, &called);
            }
            (Asked::Grant(number), Ok(Reply::Granted(granted))) => {
                self.calls.note_signed(number, granted.grant);
            }
            (Asked::Revoke(number), Ok(_)) => self.calls.on_revoked(scene!(self), node, number),
            (Asked::Find(name, sample), Ok(Reply::Providers(found))) => {
                self.on_found(name, sample, &found);
            }
            (Asked::PostFile(file), Ok(Reply::Post(post))) => {
                self.files.on_file_posted(file, post.id)
            }
            (Asked::FetchFile(file, time), Ok(_)) => {
                self.samples.stop(time, self.sim.now());
                check_done(scene!(self), node, file, node);
            }
            (Asked::Transfer(file) | Asked::FetchFile(file, _), Err(error))
                if self.is_hunt()
                    && self.faults.has_struck("fill", &[node])
                    && error.code() == Code::Limit =>
            {
                self.files.refused.insert((node, file));
            }
            (_, Ok(Reply::Publications(page))) => self.on_publications(node, &page)?,
            (_, Ok(Reply::Transfers(transfers))) => self.on_transfers(node, transfers),
            (Asked::Perhaps | Asked::Blindly | Asked::Submit { .. } | Asked::Grant(_), _)
            | (_, Ok(_)) => {}
            (_, Err(error)) => return Err(error.into()),
        }
        Ok(())
    }
}

/// The share of a period that has passed when it is the turn of one among so many.
pub(super) const fn spread(over: Span, place: u32, count: u32) -> Span {
    Span(over.0 / count as u64 * place as u64)
}
