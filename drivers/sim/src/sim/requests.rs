//! What an application asks of its nodes.

use tom_core::api::Outgoing;
use tom_core::time as core_time;
use tom_core::wire::MessageId;
use tom_engine::Port;
use tom_engine::api::{Reply, Request, RequestError, RequestId, TypedRequest, request};

use super::ledger::Draft;
use super::{Error, Event, Sim};
use crate::check::Told;
use crate::scenario::model::Nat;
use crate::time::{Span, Time};
use crate::trace::Fact;

/// How long [`Sim::ask`] waits.
const PATIENCE: Span = Span::from_secs(600);

/// A request that has no reply yet.
pub(crate) struct Pending {
    /// Unlike the engine's id, it is not used again after a restart.
    id: RequestId,
    pub(crate) name: &'static str,
    pub(crate) since: Time,
    pub(super) is_scripts: bool,
}

impl Sim {
    /// Starts a request. An [`Event::Reply`] with the id follows.
    ///
    /// # Errors
    /// The node does not run, or is too busy.
    pub fn request(&mut self, node: u32, request: impl Into<Request>) -> Result<RequestId, Error> {
        self.begin_request(node, request.into())
    }

    fn begin_request(&mut self, node: u32, request: Request) -> Result<RequestId, Error> {
        self.ensure_exists(node)?;
        self.last_request += 1;
        let id = RequestId(self.last_request);
        let pending = Pending {
            id,
            name: request.name(),
            since: self.now,
            is_scripts: self.stage.is_scripts_turn,
        };
        let accepted = self.drive(node, |driver| {
            driver.call(|engine, now| engine.request(now, request.clone()))
        })?;
        let own_id = accepted.map_err(RequestError::from)?;
        self.host_mut(node).requests.insert(own_id, pending);
        if let Request::Submit(submit) = &request {
            let lifetime = submit.life_s.map(core_time::Span::from_secs);
            let message = Outgoing::new(submit.to.0, &submit.hex.0).lifetime(lifetime);
            let mut draft = self.draft(node, &message);
            draft.requires_hybrid = submit.require_hybrid;
            self.ledger.drafts.insert(id, draft);
        }
        self.drain(node);
        Ok(id)
    }

    pub(super) fn reply(
        &mut self,
        node: u32,
        own_id: RequestId,
        result: Result<Reply, RequestError>,
    ) {
        // The driver's own requests have no entry.
        let Some(Pending {
            id,
            name,
            is_scripts,
            ..
        }) = self.host_mut(node).requests.remove(&own_id)
        else {
            return;
        };
        if let Some(draft) = self.ledger.drafts.remove(&id)
            && let Ok(Reply::Submitted(submitted)) = &result
        {
            self.enter_message(draft, submitted.id.into());
            self.drive(node, |driver| driver.watch_key_waits());
        }
        if let Ok(Reply::Joining(joining)) = &result
            && let Some(inviter) = self.node_at(joining.address)
        {
            self.ledger.note_met(node, inviter);
        }
        if result.is_ok() {
            self.tap.count("request", name, 1);
        }
        self.emit_reply(node, Event::Reply(id, result), is_scripts);
    }

    /// Makes a request, and lets time pass until its reply. Other events wait for [`next_event`](Self::next_event).
    ///
    /// # Errors
    /// The node does not run, or the request fails or has no reply for ten minutes.
    pub fn ask<R: TypedRequest>(&mut self, node: u32, request: R) -> Result<R::Reply, Error> {
        let id = self.request(node, request)?;
        typed::<R>(self.wait_for(id)?)
    }

    /// Lets time pass until the reply to a [request](Self::request), as [`ask`](Self::ask) does.
    ///
    /// # Errors
    /// The request fails, or has no reply for ten minutes.
    pub fn wait_for(&mut self, id: RequestId) -> Result<Reply, Error> {
        let until = self.now.plus(PATIENCE);
        let mut step = |sim: &mut Self| sim.violations.is_empty() && sim.advance(until);
        let reply = self.take_reply(id, &mut step);
        match self.violations.pop_front() {
            Some(violation) => Err(Error::Violation(violation)),
            None => reply,
        }
    }

    /// Like [`ask`](Self::ask), but no time passes, so many nodes can act at one moment. The disk finishes at once.
    ///
    /// # Errors
    /// The node does not run, or the request fails or has to wait for the network. In that case it goes on.
    pub fn ask_at_once<R: TypedRequest>(
        &mut self,
        node: u32,
        request: R,
    ) -> Result<R::Reply, Error> {
        typed::<R>(self.ask_any_at_once(node, request.into())?)
    }

    pub(crate) fn ask_any_at_once(&mut self, node: u32, request: Request) -> Result<Reply, Error> {
        let id = self.request(node, request)?;
        let mut step = |sim: &mut Self| {
            sim.drive(node, |driver| {
                driver.finish_disk_operation(Time::NEVER).is_some()
            })
        };
        self.take_reply(id, &mut step)
    }

    /// Takes steps until the reply is there, or `step` returns false.
    fn take_reply(
        &mut self,
        id: RequestId,
        step: &mut dyn FnMut(&mut Self) -> bool,
    ) -> Result<Reply, Error> {
        let is_reply =
            |(_, event): &(u32, Event)| matches!(event, Event::Reply(to, _) if *to == id);
        let mut searched = 0;
        loop {
            if let Some(at) = self.events.range(searched..).rposition(is_reply)
                && let Some((_, Event::Reply(_, result))) = self.events.remove(searched + at)
            {
                return Ok(result?);
            }
            searched = self.events.len();
            if !step(self) {
                return Err(Error::impossible("no reply has come"));
            }
        }
    }

    /// Lets a node use the invite of another, which may be down.
    ///
    /// # Errors
    /// The node does not run, or refuses the invite.
    pub fn join(&mut self, node: u32, inviter: u32) -> Result<(), Error> {
        self.ensure_exists(inviter)?;
        // Its relays change, and its ticket lapses.
        let machine = &self.host(inviter).machine;
        if machine.nat != Nat::None || machine.uses_board {
            self.renew_invite(inviter);
        }
        let invite = self.host(inviter).invite.clone();
        self.ask_at_once(node, request::Join::new(invite))?;
        Ok(())
    }

    /// For those who join while the node is down. Each invite has a node read the board for a week, which would hide
    /// how it does without, so there only the first is made unasked.
    pub(super) fn keep_invite_ready(&mut self, node: u32) {
        let host = self.host(node);
        if !host.machine.uses_board || host.invite.is_empty() {
            self.renew_invite(node);
        }
    }

    fn renew_invite(&mut self, node: u32) {
        if let Ok(made) = self.ask_at_once(node, request::Invite::new()) {
            self.host_mut(node).invite = made.invite;
        }
    }

    /// Sends a message, whose states come as [reports](Event::Report). The request `Submit` has more options.
    ///
    /// # Errors
    /// The sender does not run, or refuses the message.
    pub fn send(&mut self, from: u32, to: u32, payload: &[u8]) -> Result<MessageId, Error> {
        let message = Outgoing::new(self.address(to)?.0, payload);
        self.send_on(from, Port::default(), message)
    }

    /// Like [`send`](Self::send), with a port and the core's options.
    ///
    /// # Errors
    /// The sender does not run, or refuses the message.
    pub fn send_on(
        &mut self,
        from: u32,
        port: Port,
        message: Outgoing<'_>,
    ) -> Result<MessageId, Error> {
        self.ensure_exists(from)?;
        self.ledger.sender_down += u64::from(!self.runs(from));
        let draft = self.draft(from, &message);
        let sent = self.drive(from, |driver| {
            driver.call(|engine, now| engine.send_on(now, port, false, message))
        })?;
        match sent {
            Ok(id) => self.enter_message(draft, id),
            Err(refusal) => self.ledger.refusals.push((self.now, refusal, draft)),
        }
        // A pool refuses a message before its last block is in use.
        if let Err(tom_core::error::Refusal::Full(full)) = sent {
            self.tap.count("full", full.table.name(), 1);
        }
        self.drain(from);
        Ok(sent.map_err(RequestError::from)?)
    }

    pub(super) fn draft(&self, from: u32, message: &Outgoing<'_>) -> Draft {
        let host = self.host(from);
        let longest = host.machine.setup.settings.max_lifetime();
        let lifetime = Span::from_millis(message.lifetime.unwrap_or(longest).as_millis());
        let sender = (from, host.address().handle());
        Draft::new(sender, self.node_at(message.to), message.payload, lifetime)
    }

    fn enter_message(&mut self, draft: Draft, id: MessageId) {
        let Some(told) = self.ledger.accept(self.now, draft, id) else {
            return;
        };
        let fact = Fact::Sent {
            number: told.number,
            to: told.to,
            reference: id.reference(),
        };
        let Told {
            number, from, to, ..
        } = *told;
        // Nothing here sees it arrive, so its proof is taken on trust.
        if self.world.foreign == Some(to) {
            self.ledger.truth.safe(number, self.now);
        }
        self.host_mut(from)
            .awaiting_key
            .insert(id.reference(), number);
        self.note(from, fact);
    }
}

fn typed<R: TypedRequest>(reply: Reply) -> Result<R::Reply, Error> {
    R::reply_in(reply).ok_or_else(|| Error::impossible("the reply is of another type"))
}
