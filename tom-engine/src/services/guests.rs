//! The streams that callers have opened, from their admission until the application has let go. Spec SRV-2.

use alloc::vec::Vec;

use tom_core::time::Instant;

use super::Services;
use crate::api::{Hex, Reply, reply};
use crate::context::Context;
use crate::ports::Ports;
use crate::streams::{Caller, MAX_CHUNK, Reason, Stream, StreamId, Streams};
use crate::wire::grant::{Grant, PROVIDE};
use crate::wire::name::ServiceId;

#[derive(Debug)]
pub(super) struct Guest {
    service: ServiceId,
    /// What has let the caller in, if it needed one.
    grant: Option<Grant>,
    /// Of a call: what has arrived.
    request: Option<Vec<u8>>,
    /// When its caller stops waiting for the application.
    until: Option<Instant>,
    is_handed_over: bool,
}

impl Guest {
    pub(super) const fn deadline(&self) -> Option<Instant> {
        if self.is_handed_over {
            None
        } else {
            self.until
        }
    }

    /// Returns whether the application can take it: a stream at once, and a call when its request is whole.
    fn read_request(&mut self, stream: &mut Stream) -> bool {
        match &mut self.request {
            Some(request) => stream.incoming.read(usize::MAX, request),
            None => true,
        }
    }

    fn describe(&mut self, now: Instant, id: StreamId, stream: &Stream) -> reply::Accepted {
        let rights = match &self.grant {
            Some(grant) => grant.last().terms.rights,
            None => u32::MAX,
        };
        reply::Accepted {
            stream: id,
            from: stream.peer.into(),
            // That right is for the directory, and means nothing to an application.
            rights: rights & !PROVIDE,
            request: self.request.take().map(Hex),
            deadline_ms: self.until.map(|until| until.since(now).as_millis()),
        }
    }
}

impl Services {
    /// Takes a stream that the guard has let in.
    pub(crate) fn welcome(&mut self, stream: StreamId, caller: &Caller<'_>, grant: Option<Grant>) {
        let guest = Guest {
            service: caller.service,
            grant,
            request: caller.is_call.then(Vec::new),
            until: caller.until,
            is_handed_over: false,
        };
        self.guests.insert(stream, guest);
    }

    /// Hands guests to the requests that wait for them, and ends those that may not stay.
    pub(crate) fn run_guests(
        &mut self,
        cx: &mut dyn Context,
        ports: &Ports,
        streams: &mut Streams,
    ) {
        let mut guests = core::mem::take(&mut self.guests);
        guests.retain(|id, guest| self.run_guest(cx, ports, streams, *id, guest));
        self.guests = guests;
    }

    /// Returns whether it is still there. Spec SRV-8, STR-9.
    fn run_guest(
        &mut self,
        cx: &mut dyn Context,
        ports: &Ports,
        streams: &mut Streams,
        id: StreamId,
        guest: &mut Guest,
    ) -> bool {
        let Some(stream) = streams.get(id) else {
            return false;
        };
        if let Some(grant) = &guest.grant
            && let Err(reason) = self.check_still_holds(grant, ports, cx.time())
        {
            if guest.is_handed_over {
                // The application has the stream, and will let go of it.
                stream.reset(reason);
                return true;
            }
            streams.abort_unseen(id, reason);
            return false;
        }
        if guest.is_handed_over {
            return true;
        }
        let is_ready = guest.read_request(stream);
        if let Err(reason) = self.check_may_wait(cx.now(), ports, guest, stream) {
            streams.abort_unseen(id, reason);
            return false;
        }
        if is_ready
            && let Some(service) = self.all.get_mut(&guest.service)
            && let Some(request) = service.accepting.pop_front()
        {
            let accepted = guest.describe(cx.now(), id, stream);
            guest.is_handed_over = true;
            streams.hand_over(id);
            cx.reply(request, Ok(Reply::Accepted(accepted)));
        }
        true
    }

    /// Whether a guest may go on waiting for the application.
    fn check_may_wait(
        &self,
        now: Instant,
        ports: &Ports,
        guest: &Guest,
        stream: &Stream,
    ) -> Result<(), Reason> {
        // A caller may write all that it has, and let go. Spec STR-14.
        let has_left_bytes = guest.request.is_none()
            && stream.incoming.is_complete()
            && !ports.is_blocked(&stream.peer);
        if let Some(failure) = stream.failure
            && !has_left_bytes
        {
            return Err(failure.reason);
        }
        if !self.all.contains_key(&guest.service) {
            return Err(Reason::NotAllowed);
        }
        if guest.request.as_ref().map_or(0, Vec::len) > MAX_CHUNK {
            return Err(Reason::Violation);
        }
        if guest.until.is_some_and(|until| until <= now) {
            return Err(Reason::Busy);
        }
        Ok(())
    }
}
