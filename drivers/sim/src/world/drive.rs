//! The driver loop: feeds inputs, carries out outputs and wakes nodes at their deadlines.

use tom_core::api::{
    Command, DeliveryId, Event, Incoming, Input, LinkEvent, LinkId, Output, SendResult, Ticket,
    Transmit, Verdict,
};

use super::{By, Item, What, World};
use crate::check::{Own, Situation};
use crate::draw::{Chance, Purpose, draw, happens};
use crate::engine::Queue;
use crate::net::sample::sample;
use crate::suite::SimSuite;
use crate::time::{Span, Time};
use crate::trace::Fact;

/// An input that an output asks for: fed as soon as the outputs before it are drained.
#[derive(Clone, Debug)]
pub(super) enum Follow {
    /// A transmission found no link.
    Failed(Ticket),
    /// Nobody is at the addresses to dial.
    DialFailed(tom_core::identity::PublicKey),
    /// The application has confirmed a message.
    Taken(DeliveryId),
    /// The application may say that it was read.
    Read(DeliveryId),
}

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    /// Feeds one input to a node that runs, and carries out its outputs. `None`: it does not run.
    pub(crate) fn feed(&mut self, node: u32, input: Input<'_>) -> Option<Verdict> {
        let verdict = self.handle(node, input)?;
        self.drain(node);
        self.set_wake(node);
        Some(verdict)
    }

    /// Feeds one input and leaves the outputs.
    pub(super) fn handle(&mut self, node: u32, input: Input<'_>) -> Option<Verdict> {
        let member = self.members.get_mut(node as usize)?;
        let local = member.local(self.now);
        let core = member.core.as_mut()?;
        self.events += 1;
        #[cfg(test)]
        if let Some(recorder) = &mut self.recorder {
            recorder.input(node, local, &input);
        }
        let verdict = core.handle_input(local, input);
        self.judge(node, &verdict);
        Some(verdict)
    }

    /// Checks a node's result for an input.
    pub(super) fn judge(&mut self, node: u32, verdict: &Verdict) {
        self.checks.verdict(node, self.now, verdict);
        if let Verdict::Dropped(reason) = verdict {
            self.note(node, Fact::Dropped(*reason));
        }
    }

    /// Drains and carries out all outputs. The inputs that they cause are fed at once.
    pub(super) fn drain(&mut self, node: u32) {
        let mut buf = std::mem::take(&mut self.buf);
        while let Some(core) = self
            .members
            .get_mut(node as usize)
            .and_then(|member| member.core.as_mut())
        {
            let polled = core.poll_output(&mut buf);
            #[cfg(test)]
            if let (Some(recorder), Ok(output)) = (&mut self.recorder, &polled) {
                recorder.polled(node, output.as_ref());
            }
            match polled {
                Ok(Some(output)) => self.output(node, output),
                Ok(None) if self.follow.is_empty() => break,
                Ok(None) => {
                    let follow = self.follow.remove(0);
                    self.follow_up(node, follow);
                }
                Err(short) => buf.resize(short.need, 0),
            }
        }
        self.buf = buf;
    }

    fn follow_up(&mut self, node: u32, follow: Follow) {
        let input = match follow {
            Follow::Failed(ticket) => Input::Sent {
                ticket,
                result: SendResult::Failed,
            },
            Follow::DialFailed(peer) => Input::Link(LinkEvent::DialFailed { peer }),
            Follow::Taken(id) => {
                self.checks.taken(node, self.now, id);
                Input::Taken(id)
            }
            Follow::Read(id) => return self.read(node, id),
        };
        self.handle(node, input);
    }

    fn output(&mut self, node: u32, output: Output<'_>) {
        let over = match &output {
            Output::Transmit(transmit) => self
                .members
                .get(node as usize)
                .and_then(|member| member.end(transmit.link.0))
                .map(|end| end.peer),
            Output::Dial { .. }
            | Output::Check(_)
            | Output::Connect { .. }
            | Output::Close(_)
            | Output::Deliver(_)
            | Output::Heard { .. }
            | Output::Notify(_)
            | Output::Persist(_)
            | Output::Forget(_) => None,
            _ => None,
        };
        if self.checked {
            for own in self.checks.output(node, self.now, &output, over) {
                self.resealed(node, &own);
            }
        }
        match output {
            Output::Transmit(transmit) => self.transmit(node, &transmit),
            Output::Deliver(delivery) => self.deliver(node, &delivery),
            Output::Dial { peer, candidates } => self.dial_candidates(node, peer, candidates),
            Output::Close(LinkId(link)) => self.close(node, link),
            Output::Notify(event) => self.notice(node, event),
            Output::Heard { payload, neighbour } => self.hear(node, payload, &neighbour),
            Output::Persist(record) => self.persist(node, record),
            Output::Check(check) => self.send_check(node, &check),
            Output::Connect {
                peer,
                socket,
                remote,
            } => self.connect(node, &peer, socket, remote),
            Output::Forget(key) => self.forget(node, key),
            _ => {}
        }
    }

    /// A message of this node is about to get NO_KEY.
    pub(super) fn refused(&mut self, node: u32, number: u32) {
        let id = self.checks.truth.get(number).map(|told| told.id);
        let member = self.members.get_mut(node as usize);
        let core = member.and_then(|member| member.core.as_mut());
        let report = core.zip(id).and_then(|(core, id)| core.message_path(id));
        if report.is_some_and(|report| report.in_session) {
            self.checks.refused_in_session(number, self.now);
        }
    }

    /// An unknown envelope of this node is a resealed message or one of the core's internal ones.
    fn resealed(&mut self, node: u32, own: &Own) {
        let open = self.checks.open_of(node);
        let Some(core) = self
            .members
            .get_mut(node as usize)
            .and_then(|member| member.core.as_mut())
        else {
            return;
        };
        let carried = open.into_iter().find_map(|(number, id)| {
            let report = core.message_path(id)?;
            (report.reference == own.reference).then_some((number, report.in_session))
        });
        if let Some((number, in_session)) = carried {
            if !in_session {
                self.checks.leaves_without_session(node, number, self.now);
            }
            self.checks.carries(node, own, number, self.now);
            let reference = own.reference;
            self.note(node, Fact::Resealed { number, reference });
        }
    }

    fn transmit(&mut self, node: u32, transmit: &Transmit<'_>) {
        self.tap(node, transmit.bytes);
        let link = transmit.link;
        if !self.is_up(node, link.0) {
            return self.follow.push(Follow::Failed(transmit.ticket));
        }
        if !self.send_as(node, link.0, transmit.bytes) {
            self.checks.tally.saw(Situation::LinkBlocked, self.now);
            // At once, since another datagram would replace the one that waits.
            self.handle(node, Input::Link(LinkEvent::Blocked { link }));
        }
    }

    /// Delivers a message. The application confirms it at once or after its delay.
    fn deliver(&mut self, node: u32, delivery: &Incoming<'_>) {
        let now = self.now;
        let from = self.phone_book.by_key(&delivery.from);
        let over = self.phone_book.by_key(&delivery.neighbour);
        let over = over.or_else(|| self.heard_last(node));
        let Some(starts) = self.members.get(node as usize).map(|member| member.starts) else {
            return;
        };
        let direct = over == from;
        let number = self
            .checks
            .delivered(node, starts, now, delivery, from, direct);
        #[cfg(test)]
        if self.sabotage.is_some_and(|fault| fault.strikes(number)) {
            self.checks
                .delivered(node, starts, now, delivery, from, direct);
        }
        if let (Some(number), Some(over)) = (number, over) {
            self.note(node, Fact::Delivered { number, over });
            self.converse(number, over);
        }
        let number = u64::from(number.unwrap_or(0));
        let bits = draw(self.seed, node, 0, number, Purpose::Application);
        let wait = self
            .profile(node)
            .map_or(0.0, |profile| sample(profile.takes_after_ms, bits));
        let wait = Span::from_millis(wait.max(0.0) as u64);
        if wait == Span::ZERO {
            self.follow.push(Follow::Taken(delivery.id));
            return self.follow.push(Follow::Read(delivery.id));
        }
        let Some(member) = self.members.get_mut(node as usize) else {
            return;
        };
        let slot = member.next_hand;
        member.next_hand = slot.wrapping_add(1);
        member.hands.push_back((slot, delivery.id));
        self.due(By::Node(node), now.plus(wait), node, What::Take { slot });
    }

    /// The application confirms the message in this slot, if it still has it.
    pub(super) fn take(&mut self, node: u32, slot: u32) {
        let now = self.now;
        let Some(member) = self.members.get_mut(node as usize) else {
            return;
        };
        let Some(at) = member.hands.iter().position(|(s, _)| *s == slot) else {
            return;
        };
        if !member.runs(now) {
            let again = member.still_until.max(now.plus(Span::from_secs(1)));
            return self.due(By::Node(node), again, node, What::Take { slot });
        }
        let Some((_, id)) = member.hands.remove(at) else {
            return;
        };
        self.checks.taken(node, now, id);
        self.feed(node, Input::Taken(id));
        self.read(node, id);
    }

    /// The application may say that a message was read.
    fn read(&mut self, node: u32, id: DeliveryId) {
        let Some((number, from)) = self.checks.reader_of(node, id) else {
            return;
        };
        let reads = self.profile(node).map_or(Chance::NEVER, |p| p.reads);
        let bits = draw(self.seed, node, 1, u64::from(number), Purpose::Application);
        let Some(from) = self.members.get(from as usize).map(|m| m.public) else {
            return;
        };
        if happens(bits, reads) {
            self.feed(node, Input::Command(Command::Read { from, id }));
        }
    }

    fn notice(&mut self, node: u32, event: Event) {
        self.checks.event(node, self.now, event);
        if let (Event::Role { .. }, Some(roles)) = (event, &mut self.script.first_roles) {
            roles.entry(node).or_insert(self.now);
        }
        if let Event::Message { id, state } = event
            && let Some(number) = self.checks.number(node, id)
        {
            if let Some(told) = self
                .checks
                .truth
                .get(number)
                .filter(|told| told.proven.is_some())
            {
                self.served.note_proven(told);
            }
            self.note(node, Fact::Told { number, state });
        }
    }

    /// Schedules the core's deadline, if it is earlier than the one scheduled.
    pub(super) fn set_wake(&mut self, node: u32) {
        let now = self.now;
        let Some(member) = self.members.get_mut(node as usize) else {
            return;
        };
        let Some(deadline) = member.core.as_ref().and_then(|core| core.next_deadline()) else {
            return;
        };
        let at = member.clock.true_time_of(deadline.at.as_millis()).max(now);
        if at < member.wake_at && member.still_until <= now {
            member.wake_at = at;
            self.due(By::Node(node), at, node, What::Wake);
        }
    }

    /// Ticks a node whose deadline has come.
    pub(super) fn wake(&mut self, node: u32) {
        let now = self.now;
        let Some(member) = self.members.get_mut(node as usize) else {
            return;
        };
        // Superseded by an earlier one.
        if member.wake_at != now {
            return;
        }
        member.wake_at = Time::NEVER;
        if !member.runs(now) {
            return;
        }
        let due = member
            .core
            .as_ref()
            .and_then(|core| core.next_deadline())
            .is_some_and(|deadline| deadline.at <= member.local(now));
        if due {
            self.checks.tick(node, now);
            self.feed(node, Input::Tick);
        } else {
            self.set_wake(node);
        }
    }
}
