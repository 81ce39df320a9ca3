//! The applications of a run of whole engines. They use what lies above messages, and check it against the truth.

mod calls;
mod files;
mod group;
mod names;
mod samples;
mod served;
mod topic;

use std::collections::{BTreeMap, BTreeSet};

use tom_engine::api::{Address, Event, Reply, Request, RequestError, RequestId, request};
use tom_engine::{Output, Port};

use super::{Due, Hosts};
use crate::check::Invariant;
use crate::draw::mix;
use crate::scenario::Action;
use crate::time::Span;
use samples::Samples;

/// What an application does later. That of a node is dropped if the node restarts before.
pub(super) enum Task {
    Output(Output),
    Ask(Request, Asked),
    /// It may find its node down.
    Act(Action),
    Find(u32),
    Subscribe,
    Check(served::Promise),
    /// The mean times up and down, and whether this is the first turn.
    ComeOrGo(Span, Span, bool),
}

/// Why a request was made.
#[derive(Clone, Copy)]
pub(super) enum Asked {
    /// The run fails if it does.
    Surely,
    Perhaps,
    /// Its answer is taken at once.
    Now,
    Accept(u32),
    Call(usize),
    Grant(usize),
    Find(u32, samples::Sample),
}

#[derive(Default)]
pub(super) struct Apps {
    /// Each with its node, and the number of that node's start.
    tasks: BTreeMap<u32, (u32, u32, Task)>,
    pub(super) asked: BTreeMap<(u32, RequestId), Asked>,
    /// By node and port: the one sender that it is open to, or `None` for all.
    ports: BTreeMap<(u32, Port), Option<u32>>,
    blocked: BTreeSet<(u32, u32)>,
    calls: calls::Calls,
    files: files::Files,
    /// The provider of each name.
    names: Vec<u32>,
    group: group::Group,
    topic: topic::Topic,
    pub(super) answer: Option<Result<Reply, RequestError>>,
    draws: u64,
    samples: Samples,
}

fn port_name(number: u32) -> String {
    format!("port-{number}")
}

pub(super) fn port(number: Option<u32>) -> Port {
    number
        .and_then(|number| Port::named(&port_name(number)).ok())
        .unwrap_or_default()
}

impl Hosts<'_> {
    fn address(&self, node: u32) -> Address {
        self.hosts[node as usize].address().into()
    }

    /// What stands for the time of something that never ends.
    fn for_ever(&self) -> f64 {
        self.setup.scenario.scenario.duration.0 as f64 / 1e9
    }

    pub(super) fn later(&mut self, wait: Span, node: u32, task: Task) {
        self.apps.tasks.insert(
            self.sequence,
            (node, self.hosts[node as usize].starts, task),
        );
        self.schedule(self.now.plus(wait), Due::Task(self.sequence));
    }

    pub(super) fn ask(
        &mut self,
        node: u32,
        request: impl Into<Request>,
        why: Asked,
    ) -> Result<(), String> {
        let now = self.instant();
        let id = self.engine(node)?.request(now, request.into());
        let id = id.map_err(|refusal| format!("node {node} refuses: {refusal}"))?;
        self.apps.asked.insert((node, id), why);
        self.drain(node);
        Ok(())
    }

    /// For a request that is answered at once. If its reply waits for the disk, that takes no time.
    fn query(&mut self, node: u32, request: impl Into<Request>) -> Result<Reply, String> {
        self.ask(node, request, Asked::Now)?;
        while self.apps.answer.is_none() && self.hurry_write(node) {}
        self.apps
            .answer
            .take()
            .ok_or("no answer has come")?
            .map_err(|error| error.to_string())
    }

    fn draw(&mut self, bound: u64) -> u64 {
        self.apps.draws += 1;
        mix(mix(self.setup.seed) ^ self.apps.draws) % bound.max(1)
    }

    pub(super) fn do_task(&mut self, number: u32) {
        let Some((node, start, task)) = self.apps.tasks.remove(&number) else {
            return;
        };
        let runs = self.hosts[node as usize].starts == start && self.engine(node).is_ok();
        let result = match task {
            Task::Act(action) => {
                if self.act(action).is_err() {
                    *self.skipped.entry(action.into()).or_default() += 1;
                }
                Ok(())
            }
            Task::Check(promise) => {
                self.check_promise(&promise);
                Ok(())
            }
            Task::Find(name) => self.find(node, name).or(Ok(())),
            Task::ComeOrGo(up, down, is_first) => self.come_or_go(node, up, down, is_first),
            Task::Output(_) | Task::Ask(..) | Task::Subscribe if !runs => Ok(()),
            Task::Subscribe => self.subscribe(node),
            Task::Ask(request, why) => self.ask(node, request, why),
            Task::Output(Output::Reply { id, result, .. }) => self.on_reply(node, id, result),
            Task::Output(Output::File(job)) => self.do_file_job(node, job),
            Task::Output(Output::Event(Event::Transfer { .. })) => {
                self.ask(node, request::Transfers::new(), Asked::Surely)
            }
            Task::Output(Output::Event(event)) => {
                self.on_group_event(node, event);
                Ok(())
            }
            Task::Output(_) => Ok(()),
        };
        if let Err(detail) = result {
            self.fail("request", Some(node), detail);
        }
    }

    fn on_reply(
        &mut self,
        node: u32,
        id: RequestId,
        result: Result<Reply, RequestError>,
    ) -> Result<(), String> {
        match (self.apps.asked.remove(&(node, id)), result) {
            (Some(Asked::Accept(service)), Ok(Reply::Accepted(call))) => {
                self.on_call(node, service, &call)?
            }
            (Some(Asked::Call(number)), Ok(Reply::Called(called))) => {
                self.on_outcome(node, number, &called)
            }
            (Some(Asked::Grant(number)), Ok(Reply::Granted(granted))) => {
                self.apps.calls.note_signed(number, granted.grant)
            }
            (Some(Asked::Find(name, sample)), Ok(Reply::Providers(found))) => {
                self.on_found(name, sample, &found)
            }
            (_, Ok(Reply::Publications(page))) => self.on_publications(node, &page)?,
            (_, Ok(Reply::Transfers(transfers))) => self.on_transfers(node, transfers)?,
            (Some(Asked::Perhaps | Asked::Grant(_)), _) | (_, Ok(_)) => {}
            (_, Err(error)) => return Err(error.to_string()),
        }
        Ok(())
    }

    /// Spec PRT-6.
    pub(super) fn check_admission(&mut self, node: u32, sender: Address, port: Port) {
        let is_sender = |other: u32| self.address(other) == sender;
        let is_open = port == Port::default()
            || self
                .apps
                .ports
                .get(&(node, port))
                .is_some_and(|only| only.is_none_or(is_sender));
        if !is_open
            || self
                .apps
                .blocked
                .range((node, 0)..=(node, u32::MAX))
                .any(|(_, peer)| is_sender(*peer))
        {
            let what = format!(
                "port {} is closed to {sender}, whose message has come",
                port.number()
            );
            self.check(node, Err((Invariant::NoFalseDelivered, what)));
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "`act` has the others")]
    pub(super) fn act_above(&mut self, action: Action) -> Result<(), String> {
        match action {
            Action::OpenPort {
                node,
                port: number,
                only,
            } => {
                self.apps.ports.insert((node, port(Some(number))), only);
                let allow = only
                    .map(|sender| self.address(sender))
                    .into_iter()
                    .collect();
                self.ask(
                    node,
                    request::OpenPort::new(port_name(number))
                        .allow(allow)
                        .public(only.is_none()),
                    Asked::Surely,
                )
            }
            Action::Block { node, peer } => {
                self.apps.blocked.insert((node, peer));
                self.ask(node, request::Block::new(self.address(peer)), Asked::Surely)
            }
            Action::Unblock { node, peer } => {
                self.apps.blocked.remove(&(node, peer));
                self.ask(
                    node,
                    request::Unblock::new(self.address(peer)),
                    Asked::Surely,
                )
            }
            Action::SendFile { from, to, size } => self.send_file(from, to, size),
            Action::OfferNames { count } => self.offer_names(count),
            Action::FindNames { count, over } => self.find_names(count, over),
            Action::Subscribe { people, over } => {
                self.subscribe_all(people, over);
                Ok(())
            }
            Action::Publish { from, size } => self.publish(from, size),
            _ => self.act_on_group(action),
        }
    }
}
