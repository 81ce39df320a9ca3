//! Nodes that come and go as their `[[sessions]]` say.

use tom_engine::api::request;

use super::faults::SESSIONS;
use super::{Asked, Done, Player, Task};
use crate::draw::{Stream, happens};
use crate::scenario::{Deed, Plan, Scenario, SessionsEntry};
use crate::sim::Fault;
use crate::time::{Span, Time};

/// `tom node` hands its waiting messages to holders before it stops, and gets this long for that.
const DEPOSITING: Span = Span::from_secs(2);
/// So that a distribution of zeros ends.
const SHORTEST: Span = Span::from_secs(1);

/// What one node does next.
pub(super) struct Session {
    entry: usize,
    draws: Stream,
    next: Turn,
}

impl Session {
    fn entry<'a>(&self, plan: &'a Plan) -> &'a SessionsEntry {
        &plan.sessions[self.entry]
    }
}

#[derive(Clone, Copy)]
enum Turn {
    Leave,
    Stop,
    Return,
}

impl Player {
    /// The first session of each node begins with the end of the warm-up. Seed nodes stay.
    pub(super) fn begin_sessions(&mut self) {
        for node in self.scenario().seeds()..self.sim.node_count() {
            let class = &self.sim.host(node).machine.class;
            let mut entries = self.run.plan.sessions.iter();
            if let Some(entry) = entries.position(|entry| entry.classes.contains(class)) {
                let draws = Stream::new(self.run.setup.seed, &format!("sessions of node {node}"));
                let next = Turn::Leave;
                self.stay(node, Box::new(Session { entry, draws, next }));
            }
        }
    }

    fn go_on(&mut self, wait: Span, node: u32, mut session: Box<Session>, next: Turn) {
        session.next = next;
        self.later(wait, node, Task::Session(session));
    }

    fn stay(&mut self, node: u32, mut session: Box<Session>) {
        let up = session
            .entry(&self.run.plan)
            .up_s
            .sample_span(&mut session.draws)
            .max(SHORTEST);
        if self.now().plus(up).plus(DEPOSITING) < end_of_faults(self.scenario()) {
            self.go_on(up, node, session, Turn::Leave);
        }
    }

    pub(super) fn follow_session(&mut self, node: u32, mut session: Box<Session>) -> Done {
        match session.next {
            Turn::Leave if happens(session.draws.bits(), session.entry(&self.run.plan).sleeps) => {
                self.go_away(node, session, true)
            }
            Turn::Leave => {
                let _may_be_down = self.ask(node, request::Deposit::new(), Asked::Perhaps);
                self.go_on(DEPOSITING, node, session, Turn::Stop);
                Ok(())
            }
            Turn::Stop => self.go_away(node, session, false),
            Turn::Return => {
                self.stay(node, session);
                let start = Deed::Start {
                    node,
                    forget: false,
                };
                let _may_have_only_slept = self.befall(SESSIONS, start);
                Ok(())
            }
        }
    }

    fn go_away(&mut self, node: u32, mut session: Box<Session>, sleeps: bool) -> Done {
        let entry = session.entry(&self.run.plan);
        let lasts = entry.down_s.sample_span(&mut session.draws).max(SHORTEST);
        let lasts = lasts.min(end_of_faults(self.scenario()).since(self.now()));
        let moves = happens(session.draws.bits(), entry.moves);
        self.go_on(lasts, node, session, Turn::Return);
        self.faults.overlaps.resolve(SESSIONS, Deed::Crash { node });
        if sleeps {
            self.strike("suspend", Some(node), Fault::Suspend(node, lasts))?;
        } else if self.state(node).is_up {
            self.stop(node, true)?;
        }
        if moves {
            self.strike("move", Some(node), Fault::Move(node))?;
        }
        Ok(())
    }
}

/// Nobody leaves after this, and everybody is back by then if it comes before the end.
fn end_of_faults(scenario: &Scenario) -> Time {
    let until = scenario.scenario.faults_until;
    until.map_or(Time::NEVER, |until| Time(until.0))
}
