//! Checks a driver's inputs and their timing against the rules. Spec: driver, "What a driver owes".

use std::vec::Vec;

use super::history::{ANSWER, History, LinkState, Offer, print};
use crate::api::{Command, Deadline, Input, LinkEvent, SendResult, Verdict};
use crate::error::{DropReason, Refusal};
use crate::identity::PublicKey;
use crate::time::{Instant, Span};

impl History {
    /// Audits an input. Returns a verdict if the kit answers instead of the node.
    pub(super) fn enter(
        &mut self,
        who: &PublicKey,
        now: Instant,
        input: &Input<'_>,
    ) -> Option<Verdict> {
        let offer = offer(input);
        let waits = {
            let life = &mut self.nodes.get_mut(who)?.life;
            life.calls += 1;
            life.offer = offer;
            life.waits.is_some()
        };
        self.time(who, now, offer);
        self.debts(who, Span::ZERO);
        self.facts(who, input);
        if waits && self.refuses(offer) {
            self.provoked.refused += 1;
            let verdict = if matches!(offer, Offer::Datagram(_)) {
                Verdict::Dropped(DropReason::Backpressure)
            } else {
                Verdict::Refused(Refusal::Backpressure)
            };
            self.answered(who, verdict);
            return Some(verdict);
        }
        if matches!(input, Input::Sent { .. }) && self.draw(100) < u64::from(self.plan.swallow) {
            self.provoked.swallowed += 1;
            return Some(Verdict::Accepted(None));
        }
        None
    }

    /// Whether to refuse this input. Only inputs that a full node would refuse qualify, and Down,
    /// which the contract also allows.
    fn refuses(&mut self, offer: Offer) -> bool {
        match offer {
            Offer::Up(_)
            | Offer::Down(_)
            | Offer::Taken(_)
            | Offer::Restored(_)
            | Offer::Send(_)
            | Offer::Read
            | Offer::Datagram(_) => self.draw(100) < u64::from(self.plan.refuse),
            Offer::Persisted(..) | Offer::Tick | Offer::Other => false,
        }
    }

    /// Checks that time is monotonic and that ticks are on time. Spec DRV-11, DRV-21.
    fn time(&mut self, who: &PublicKey, now: Instant, offer: Offer) {
        let tolerance = self.plan.tolerance;
        let Some(node) = self.nodes.get_mut(who) else {
            return;
        };
        let life = &mut node.life;
        let back = now < life.last;
        life.last = life.last.max(now);
        if life.still.is_some_and(|past| now >= past) {
            life.stood_still();
        }
        let mut late = false;
        if let Some(due) = life.due.filter(|due| *due < now) {
            if offer == Offer::Tick {
                life.overdue = None;
                late = now.since(due) > tolerance;
            } else {
                let since = *life.overdue.get_or_insert(now);
                late = now.since(since) > tolerance;
            }
        }
        if back {
            self.breach(who, 11, "time went backwards");
        }
        if late {
            self.breach(who, 21, "Tick comes long after the deadline, or not at all");
        }
    }

    /// Reports what the driver should have done by `more` after the last input.
    pub(super) fn debts(&mut self, who: &PublicKey, more: Span) {
        let plan = self.plan;
        let Some(node) = self.nodes.get_mut(who) else {
            return;
        };
        let life = &mut node.life;
        let now = life.last.plus(more);
        let old = |at: &Instant| now.since(*at) > plan.tolerance;
        let (waits, short) = (life.waits.as_ref().is_some_and(old), life.short);
        life.short = false;
        let owed = life.owed.values().any(old);
        life.owed.retain(|_, at| !old(at));
        let dial = life.dials.values().any(|at| now.since(*at) > ANSWER);
        life.dials.retain(|_, at| now.since(*at) <= ANSWER);
        let storing = life.storing.values().any(|s| now.since(s.at) > ANSWER);
        let blind = plan.wall && life.begun && !life.clock && old(&life.started);
        if waits {
            self.breach(
                who,
                20,
                "outputs wait and the driver does not take them out",
            );
        }
        if short {
            self.breach(
                who,
                20,
                "the buffer was too short, and no longer one was given",
            );
        }
        if owed {
            self.breach(
                who,
                22,
                "an input refused with Backpressure was not offered again",
            );
        }
        if dial {
            self.breach(who, 24, "a Dial was not answered");
        }
        if storing {
            self.breach(who, 28, "a Persist was not answered");
        }
        if blind {
            self.breach(who, 26, "wall time is known and was not fed");
        }
    }

    /// Checks that the input is consistent with earlier inputs and outputs.
    fn facts(&mut self, who: &PublicKey, input: &Input<'_>) {
        match input {
            Input::Link(event) => self.link(who, event),
            Input::Datagram { link, bytes } => self.datagram(who, link.0, bytes),
            Input::Sent { ticket, result } => {
                let Some(node) = self.nodes.get_mut(who) else {
                    return;
                };
                let known = ticket.number <= node.life.tickets;
                if *result == SendResult::Failed
                    && let Some(wire) = node.life.links.get_mut(&ticket.link.0)
                {
                    wire.refused.retain(|(refused, _)| refused != ticket);
                    wire.last = wire.last.filter(|(last, _)| last != ticket);
                }
                if !known {
                    self.breach(who, 25, "Sent for a ticket that was never put out");
                }
            }
            Input::Taken(id) => {
                let known = self.nodes.get_mut(who).is_some_and(|node| {
                    let print = node.life.delivered.get(id).copied();
                    node.life.confirmed.extend(print);
                    print.is_some()
                });
                if !known {
                    self.breach(who, 12, "Taken for a message that was not delivered");
                }
            }
            Input::Clock { .. } => {
                if let Some(node) = self.nodes.get_mut(who) {
                    node.life.clock = true;
                }
            }
            Input::Restored(record) => self.restored(who, record),
            Input::Persisted { key, version, ok } => self.persisted(who, *key, *version, *ok),
            Input::Command(Command::Candidates(list)) => {
                if let Some(node) = self.nodes.get_mut(who) {
                    node.candidates = list.to_vec();
                }
            }
            Input::Command(
                Command::Send(_)
                | Command::Read { .. }
                | Command::LookUp(_)
                | Command::Gossip(_)
                | Command::Recall(_)
                | Command::SetAnchor(_)
                | Command::ReadAnchor(_)
                | Command::ReportGap { .. }
                | Command::Near(..)
                | Command::Unpin(_)
                | Command::Pin(_)
                | Command::Prepare(_)
                | Command::Unprepare(_)
                | Command::Distrust(_)
                | Command::Pause(..)
                | Command::ReportSkip(..)
                | Command::Deposit
                | Command::Resume(..)
                | Command::Dialling(_)
                | Command::MayShareClock(_)
                | Command::Spare(_)
                | Command::ExpectPauses(_),
            )
            | Input::Tick
            | Input::Check(_)
            | Input::Moved { .. }
            | Input::Speed { .. }
            | Input::Reseed(_) => {}
        }
        let begins = !matches!(input, Input::Clock { .. } | Input::Restored(_));
        if begins {
            self.begun(who);
        }
    }

    /// Records the verdict on an input, and the node's new deadline.
    pub(super) fn left(
        &mut self,
        who: &PublicKey,
        verdict: Verdict,
        deadline: Option<Deadline>,
        waits: bool,
    ) {
        self.answered(who, verdict);
        let due = self.later(deadline).map(|deadline| deadline.at);
        if let Some(node) = self.nodes.get_mut(who) {
            let life = &mut node.life;
            if due.is_none_or(|due| due > life.last) {
                life.overdue = None;
            }
            life.due = due;
            life.waits = waits.then(|| life.waits.unwrap_or(life.last));
        }
    }

    fn answered(&mut self, who: &PublicKey, verdict: Verdict) {
        let Some(node) = self.nodes.get_mut(who) else {
            return;
        };
        let life = &mut node.life;
        let (offer, now) = (life.offer, life.last);
        let refused = verdict == Verdict::Refused(Refusal::Backpressure);
        match offer {
            Offer::Up(_)
            | Offer::Down(_)
            | Offer::Taken(_)
            | Offer::Restored(_)
            | Offer::Persisted(..) => {
                if refused {
                    life.owed.entry(offer).or_insert(now);
                } else {
                    life.owed.remove(&offer);
                }
                if let (Offer::Up(link), Verdict::Refused(why)) = (offer, verdict)
                    && why != Refusal::Backpressure
                    && let Some(wire) = life.links.get_mut(&link)
                    && !matches!(why, Refusal::Misuse(_))
                {
                    // The driver will close the link. Its datagrams do no harm until then.
                    wire.closed = true;
                }
            }
            Offer::Send(hash) => {
                if let Verdict::Accepted(Some(id)) = verdict {
                    node.sent.insert(id, hash);
                }
                if verdict == Verdict::Refused(Refusal::NoClock) && self.plan.wall {
                    self.breach(who, 26, "a message is sent before wall time was fed");
                }
            }
            Offer::Read | Offer::Datagram(_) | Offer::Tick | Offer::Other => {}
        }
    }

    /// Reports what the driver has left undone at the end of the run.
    pub(super) fn settle(&mut self) {
        let all: Vec<PublicKey> = self.nodes.keys().copied().collect();
        for who in all {
            let Some(node) = self.nodes.get(&who) else {
                continue;
            };
            let lost = |w: &LinkState| w.up && !w.closed && !w.blocked && !w.refused.is_empty();
            let lost = self.plan.lossless && node.life.links.values().any(lost);
            let owed = !node.life.owed.is_empty();
            if lost {
                self.breach(&who, 25, "what a link did not take was lost");
            }
            if owed {
                self.breach(
                    &who,
                    22,
                    "an input refused with Backpressure was not offered again",
                );
            }
        }
    }
}

fn offer(input: &Input<'_>) -> Offer {
    match input {
        Input::Tick => Offer::Tick,
        Input::Link(LinkEvent::Up { link, .. }) => Offer::Up(link.0),
        Input::Link(LinkEvent::Down { link }) => Offer::Down(link.0),
        Input::Datagram { link, .. } => Offer::Datagram(link.0),
        Input::Command(Command::Send(send)) => Offer::Send(print(send.payload)),
        Input::Command(Command::Read { .. }) => Offer::Read,
        Input::Taken(id) => Offer::Taken(*id),
        Input::Restored(record) => Offer::Restored(record.key),
        Input::Persisted { key, version, .. } => Offer::Persisted(*key, *version),
        Input::Link(
            LinkEvent::Changed { .. }
            | LinkEvent::Blocked { .. }
            | LinkEvent::Writable { .. }
            | LinkEvent::DialFailed { .. },
        )
        | Input::Command(
            Command::Candidates(_)
            | Command::LookUp(_)
            | Command::Gossip(_)
            | Command::Recall(_)
            | Command::SetAnchor(_)
            | Command::ReadAnchor(_)
            | Command::ReportGap { .. }
            | Command::Near(..)
            | Command::Unpin(_)
            | Command::Pin(_)
            | Command::Prepare(_)
            | Command::Unprepare(_)
            | Command::Distrust(_)
            | Command::Pause(..)
            | Command::ReportSkip(..)
            | Command::Deposit
            | Command::Resume(..)
            | Command::Dialling(_)
            | Command::MayShareClock(_)
            | Command::Spare(_)
            | Command::ExpectPauses(_),
        )
        | Input::Sent { .. }
        | Input::Clock { .. }
        | Input::Check(_)
        | Input::Moved { .. }
        | Input::Speed { .. }
        | Input::Reseed(_) => Offer::Other,
    }
}
