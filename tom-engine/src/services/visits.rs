//! A visit is a stream that a caller has opened, from its admission until the application has let go. Spec SRV-2, SRV-20.

use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::Instant;

use super::Services;
use crate::api::{Hex, Reply, reply};
use crate::context::Context;
use crate::ports::Ports;
use crate::sorted::SortedMap;
use crate::streams::{Caller, MAX_CHUNK, Reason, Stream, StreamId, Streams};
use crate::wire::grant::{Grant, PROVIDE};
use crate::wire::name::ServiceId;

#[derive(Debug)]
struct Visit {
    service: ServiceId,
    /// What has let the caller in, if it needed one.
    grant: Option<Grant>,
    /// Of a call: what has arrived.
    request: Option<Vec<u8>>,
    /// When its caller stops waiting for the application.
    until: Option<Instant>,
    /// Its place among those that wait for the application, once it has one.
    turn: Option<u64>,
    is_handed_over: bool,
}

/// The application gets the visit with the lowest of these.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    service: ServiceId,
    turn: u64,
    stream: StreamId,
}

#[derive(Debug, Default)]
pub(super) struct Visits {
    /// Those that wait, and those that the application has and a grant has let in.
    all: SortedMap<StreamId, Visit>,
    /// Those that the application can take, each with its caller.
    ready: SortedMap<Place, PublicKey>,
    /// No caller stops waiting before this.
    deadline: Option<Instant>,
    /// Something has changed that may end any of them.
    needs_check: bool,
}

impl Visits {
    pub(super) const fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub(super) const fn deadline(&self) -> Option<Instant> {
        if self.is_empty() { None } else { self.deadline }
    }

    fn ready_for(
        &self,
        service: ServiceId,
    ) -> impl DoubleEndedIterator<Item = (&Place, &PublicKey)> {
        let first = Place {
            service,
            turn: 0,
            stream: 0,
        };
        let last = Place {
            service,
            turn: u64::MAX,
            stream: StreamId::MAX,
        };
        self.ready.range(first..=last)
    }

    /// Callers take turns: a visit comes one turn after its caller's last, or else after the current one.
    fn line_up(&mut self, stream: StreamId, caller: PublicKey) {
        let Some(service) = self.all.get(&stream).map(|visit| visit.service) else {
            return;
        };
        let last_of_caller = self
            .ready_for(service)
            .rfind(|(_, other)| **other == caller);
        let before = last_of_caller.or_else(|| self.ready_for(service).next());
        let turn = before.map_or(0, |(place, _)| place.turn + 1);
        self.ready.insert(
            Place {
                service,
                turn,
                stream,
            },
            caller,
        );
        if let Some(visit) = self.all.get_mut(&stream) {
            visit.turn = Some(turn);
        }
    }

    fn remove(&mut self, stream: StreamId) {
        if let Some(Visit {
            service,
            turn: Some(turn),
            ..
        }) = self.all.remove(&stream)
        {
            self.ready.remove(&Place {
                service,
                turn,
                stream,
            });
        }
    }

    /// Takes the next visit of a service out of the line, and describes it to the application.
    fn hand_over(&mut self, now: Instant, service: ServiceId) -> Option<reply::Accepted> {
        let (&place, &caller) = self.ready_for(service).next()?;
        self.ready.remove(&place);
        let visit = self.all.get_mut(&place.stream)?;
        visit.is_handed_over = true;
        let accepted = visit.describe(now, place.stream, caller);
        if visit.grant.is_none() {
            self.all.remove(&place.stream);
        }
        Some(accepted)
    }
}

impl Visit {
    const fn deadline(&self) -> Option<Instant> {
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

    /// Whether it may go on waiting for the application.
    fn check_may_wait(
        &self,
        now: Instant,
        ports: &Ports,
        stream: &Stream,
        is_served: bool,
    ) -> Result<(), Reason> {
        // A caller may write all that it has, and let go. Spec STR-14.
        let has_left_bytes = self.request.is_none()
            && stream.incoming.is_complete()
            && !ports.is_blocked(&stream.peer);
        if let Some(failure) = stream.failure
            && !has_left_bytes
        {
            return Err(failure.reason);
        }
        if !is_served {
            return Err(Reason::NotAllowed);
        }
        if self.request.as_ref().map_or(0, Vec::len) > MAX_CHUNK {
            return Err(Reason::Violation);
        }
        if self.until.is_some_and(|until| until <= now) {
            return Err(Reason::Busy);
        }
        Ok(())
    }

    fn describe(&mut self, now: Instant, id: StreamId, caller: PublicKey) -> reply::Accepted {
        let rights = match &self.grant {
            Some(grant) => grant.last().terms.rights,
            None => u32::MAX,
        };
        reply::Accepted {
            stream: id,
            from: caller.into(),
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
        let visit = Visit {
            service: caller.service,
            grant,
            request: caller.is_call.then(Vec::new),
            until: caller.until,
            turn: None,
            is_handed_over: false,
        };
        let deadlines = [self.visits.deadline(), visit.deadline()];
        self.visits.deadline = deadlines.into_iter().flatten().min();
        self.visits.all.insert(stream, visit);
    }

    /// Call it after a revocation, a block or the end of a service.
    pub(crate) const fn recheck_visits(&mut self) {
        self.visits.needs_check = true;
    }

    /// Hands visits to the requests that wait for them, and ends those that may not stay.
    pub(crate) fn run_visits(
        &mut self,
        cx: &mut dyn Context,
        ports: &Ports,
        streams: &mut Streams,
    ) {
        let now = cx.now();
        // Grants expire by wall time, for which there is no timer. So they are checked with each sweep of the streams.
        let timers = [self.visits.deadline(), streams.deadline()];
        let has_timer = timers.into_iter().flatten().any(|at| at <= now);
        let checks_all = core::mem::take(&mut self.visits.needs_check) || has_timer;
        let ids: Vec<StreamId> = if checks_all {
            self.visits.all.keys().copied().collect()
        } else {
            streams.changed().into()
        };
        for id in ids {
            if let Err(reason) = self.check_visit(cx, ports, streams, id) {
                self.visits.remove(id);
                streams.abort_unseen(id, reason);
            }
        }
        if checks_all {
            self.visits.deadline = self.visits.all.values().filter_map(Visit::deadline).min();
        }
        for (id, service) in self.all.iter_mut() {
            while let Some(&request) = service.accepting.front()
                && let Some(accepted) = self.visits.hand_over(now, *id)
            {
                service.accepting.pop_front();
                streams.hand_over(accepted.stream);
                cx.reply(request, Ok(Reply::Accepted(accepted)));
            }
        }
    }

    /// Lines a visit up once it is ready. An error ends one that the application has not had. Spec SRV-8, STR-9.
    fn check_visit(
        &mut self,
        cx: &dyn Context,
        ports: &Ports,
        streams: &mut Streams,
        id: StreamId,
    ) -> Result<(), Reason> {
        let Some(visit) = self.visits.all.get(&id) else {
            return Ok(());
        };
        let stream = streams.get(id).ok_or(Reason::Gone)?;
        let grant_holds = match &visit.grant {
            Some(grant) => self.check_still_holds(grant, ports, cx.time()),
            None => Ok(()),
        };
        if visit.is_handed_over {
            if let Err(reason) = grant_holds {
                // The application has the stream, and will let go of it.
                stream.reset(reason);
            }
            return Ok(());
        }
        grant_holds?;
        let visit = self.visits.all.get_mut(&id).ok_or(Reason::Gone)?;
        let has_become_ready = visit.read_request(stream) && visit.turn.is_none();
        let is_served = self.all.contains_key(&visit.service);
        visit.check_may_wait(cx.now(), ports, stream, is_served)?;
        if has_become_ready {
            self.visits.line_up(id, stream.peer);
        }
        Ok(())
    }
}
