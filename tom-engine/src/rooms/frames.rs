//! Gives what arrives on the engine's own ports to the room that it is for.
//!
//! The core has proven each message to its sender already, or will. So a frame that cannot be read is dropped without
//! an answer: it is malformed, or of a later release.

use tom_core::identity::PublicKey;
use tom_core::time::UnixTime;
use tom_core::wire::port::PortHeader;

use super::Rooms;
use crate::api::OwnPort;
use crate::context::{Arrived, Context};
use crate::guard::{Door, Guard};
use crate::streams::{Caller, Kind, Reason};
use crate::wire::grant::Grant;
use crate::wire::retirement::Statement;
use crate::wire::web::signal::Signal;
use crate::wire::{directory, name, stream};
use crate::{Port, files};

impl Rooms {
    pub(super) fn take_arrived(&mut self, cx: &mut dyn Context) {
        while let Some(notice) = cx.news().notices.pop_front() {
            let header = PortHeader::new(notice.port.0, 0);
            self.on_frame(cx, notice.from, notice.written, header, &notice.payload);
            // Only now, so that what the room has stored is durable before the message's own record is gone.
            if notice.port == Port::DISCARD {
                cx.confirm_live(notice.id);
            } else if !cx.outputs().hold_notice(notice.id) {
                cx.confirm(notice.id);
            }
        }
        while let Some(Arrived { from, id, payload }) = cx.news().arrived.pop_front() {
            // First, so that its proof can leave together with the answer.
            if let Some(id) = id {
                cx.confirm_live(id);
            }
            if let Some((header, bytes)) = PortHeader::split(&payload) {
                let written = cx.time();
                self.on_frame(cx, from, written, header, bytes);
            }
        }
    }

    fn on_frame(
        &mut self,
        cx: &mut dyn Context,
        from: PublicKey,
        written: UnixTime,
        header: PortHeader,
        bytes: &[u8],
    ) {
        let Some(port) = Port(header.port).own() else {
            return;
        };
        // It was admitted just before the statement.
        if cx.contacts().is_retired(&from) {
            return;
        }
        match port {
            OwnPort::Streams => {
                if let Some(frame) = stream::Frame::parse(bytes)
                    && let Some(caller) = self.streams.on_frame(cx, from, header, frame)
                    && let Err(reason) = self.let_in(cx, &caller)
                {
                    caller.refuse(cx, reason);
                }
            }
            OwnPort::Directory => {
                if let Some(frame) = directory::Frame::parse(bytes) {
                    self.directory.on_frame(cx, from, frame);
                } else if crate::HAS_CARRIERS
                    && let Some(frame) = directory::Location::parse(bytes)
                {
                    self.directory.on_location(cx, from, frame);
                }
            }
            OwnPort::Revocations => {
                if let Some(grant) = Grant::parse(bytes) {
                    self.services.on_revocation(cx, &grant);
                } else if let Some(statement) = Statement::parse(bytes) {
                    self.on_retirement(cx, statement);
                }
            }
            OwnPort::Discard => {}
            OwnPort::Files => self.transfers.on_notice(cx, from, written, bytes),
            OwnPort::Groups | OwnPort::GroupsLive => {
                let (groups, mut below) = self.groups_room();
                groups.on_frame(cx, &mut below, from, bytes, port.is_live());
            }
            OwnPort::Topics => {
                let (topics, mut below) = self.topics_room();
                topics.on_frame(cx, &mut below, from, bytes);
            }
            OwnPort::Channels => {
                if let Some(signals) = &mut self.signals
                    && let Some(signal) = Signal::parse(bytes)
                {
                    signals.push_back((from, signal));
                }
            }
        }
    }

    /// Gives a caller's stream to its service, if the guard agrees and there is room. Spec STR-8, SRV-1.
    fn let_in(&mut self, cx: &mut dyn Context, caller: &Caller<'_>) -> Result<(), Reason> {
        let is_for_files = caller.service == name::service(files::SERVICE);
        let door = if is_for_files {
            let is_offered = self.transfers.is_offered_to(&caller.key);
            Door::Pull { is_offered }
        } else {
            Door::Service {
                id: caller.service,
                grant: caller.grant,
            }
        };
        let pass = Guard::new(cx, &self.ports, &self.services).ask(&caller.key, door)?;
        // Only after the guard, so that nobody else learns of the service.
        if caller.is_call && self.services.refuses_calls(caller.service) {
            return Err(Reason::Aborted);
        }
        let kind = if is_for_files {
            Kind::File
        } else if caller.is_call {
            Kind::Call
        } else {
            Kind::Plain
        };
        let stream = self.streams.admit(cx, caller, kind, pass.is_stranger)?;
        if is_for_files {
            self.transfers.welcome(stream);
        } else {
            if !caller.is_call && self.services.is_deferred(caller.service) {
                self.streams.defer(stream);
            }
            self.services.welcome(stream, caller, pass.grant);
        }
        Ok(())
    }
}
