//! From queued jobs to outputs: each job goes to the concern that encodes it. Spec: link, "Frame".

use super::World;
use super::door::{Door, Relaying};
use crate::api::{Output, Transmit};
use crate::concern::Concern;
use crate::crypto::Suite;
use crate::egress::{Encoded, LinkJob, LinkRef, LocalJob, Prepared, Queue, emit};
use crate::identity::Keys;
use crate::invariant::Bug;
use crate::neighbour::{self, TWIN};
use crate::wire::{Frame, Proof};

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// The next output, or `None` when drained.
    pub(crate) fn poll<'b>(&mut self, buf: &'b mut [u8]) -> Option<Output<'b>> {
        while let Some(job) = self.cx.out.pop_local() {
            // A job that yields nothing releases its borrow of `buf`.
            if let Some(made) = self.prepare(job, buf) {
                return made.present(buf);
            }
        }
        while let Some(at) = self.cx.out.pop_ready() {
            let len = self.fill(at, buf);
            self.cx.out.requeue(at);
            if len > 0 {
                self.cx.stats.bytes_out = self.cx.stats.bytes_out.saturating_add(len as u64);
                let ticket = self.cx.out.ticket(at);
                let bytes = buf.get(..len).unwrap_or_default();
                return Some(Output::Transmit(Transmit {
                    link: at.id,
                    ticket,
                    bytes,
                }));
            }
        }
        None
    }

    /// Fills a datagram for a link: at most its MTU, or one frame if that alone is longer.
    fn fill(&mut self, at: LinkRef, buf: &mut [u8]) -> usize {
        let Some(mtu) = self.cx.out.link(at).map(|link| link.mtu as usize) else {
            return 0;
        };
        let mut len = 0;
        while let Some((queue, job)) = self.cx.out.front(at) {
            // The first frame may exceed the MTU. The driver handles such frames.
            let limit = if len == 0 {
                buf.len()
            } else {
                mtu.min(buf.len())
            };
            let Some(space) = buf.get_mut(len..limit) else {
                break;
            };
            match self.encode(at, queue, job, space) {
                Encoded::Done(made) => {
                    self.cx.out.pop(at, queue);
                    len += made;
                }
                Encoded::Part(made) => len += made,
                Encoded::Gone => {
                    self.cx.out.pop(at, queue);
                }
                Encoded::NoRoom if len == 0 => {
                    // It does not fit even an empty buffer, so drop it.
                    self.cx.out.pop(at, queue);
                    self.cx.bug(Bug::Encode);
                }
                Encoded::NoRoom => break,
            }
            if len >= mtu {
                break;
            }
        }
        len
    }

    /// Writes the bytes of an output for the driver or the application. `None`: its subject is gone.
    fn prepare(&mut self, job: LocalJob, buf: &mut [u8]) -> Option<Prepared> {
        match job {
            LocalJob::Notify(event) => Some(Prepared::Notify(event)),
            LocalJob::Close(link) => Some(Prepared::Close(link)),
            LocalJob::Forget(key) => Some(Prepared::Forget(key)),
            LocalJob::State { idx, id } => self.delivery.prepare_state(idx, id),
            LocalJob::Deliver { idx, id } => {
                self.delivery
                    .prepare_delivery(&self.cx, &self.session, idx, id, buf)
            }
            LocalJob::Dial(at) => self.session.prepare_dial(&self.cx, at, buf),
            LocalJob::Visit(_) | LocalJob::Punch | LocalJob::Heard(_) => {
                self.open.prepare(&mut self.cx, job, buf)
            }
            LocalJob::Persist(key) => {
                let (version, len) = self.open.write_record(key, buf)?;
                Some(Prepared::Persist(key, version, len))
            }
            // Without the feature, these jobs are never queued. This arm leaves their code out.
            LocalJob::PersistSession(_)
            | LocalJob::PersistOutbox { .. }
            | LocalJob::PersistInbox { .. }
            | LocalJob::PersistDecrypted { .. }
                if cfg!(not(feature = "records")) =>
            {
                None
            }
            LocalJob::PersistSession(sid) => {
                self.delivery
                    .session_record(&self.cx, &mut self.session, sid, buf)
            }
            LocalJob::PersistOutbox { idx, id } => {
                self.delivery
                    .message_record(&self.cx, &self.session, idx, id, buf)
            }
            LocalJob::PersistInbox { idx, id } => {
                self.delivery
                    .inbox_record(&self.cx, &self.session, idx, id, buf)
            }
            LocalJob::PersistDecrypted { idx, id } => self.delivery.decrypted_record(idx, id, buf),
        }
    }

    /// Encodes the job at the front of a link's queue.
    fn encode(&mut self, at: LinkRef, queue: Queue, job: LinkJob, space: &mut [u8]) -> Encoded {
        match job {
            LinkJob::Hello => neighbour::encode_hello(&self.cx, self.features(at), space),
            LinkJob::Twin => neighbour::encode_hello(&self.cx, self.features(at) | TWIN, space),
            LinkJob::Observed => neighbour::encode_observed(&self.cx, at, space),
            LinkJob::Ping(ping) => emit(&Frame::Ping(ping), space),
            LinkJob::Taken(first) => self.cx.encode_taken(at, queue, first, space),
            LinkJob::Passed(reference) => emit(&Frame::Passed(reference), space),
            #[cfg(feature = "open")]
            LinkJob::Slow(slow) => slow.emit(space).map_or(Encoded::NoRoom, Encoded::Done),
            #[cfg(feature = "open")]
            LinkJob::Withdraw(withdraw) => super::open::withdraw::encode(&self.cx, withdraw, space),
            #[cfg(feature = "open")]
            LinkJob::Gateway => self.encode_services(at, space),
            #[cfg(all(feature = "open", not(target_family = "wasm")))]
            LinkJob::Behind => self.encode_behind(at, space),
            LinkJob::Ack {
                reference,
                secret,
                expiry,
            } => self
                .cx
                .encode_acks(at, queue, Proof { reference, secret }, expiry, space),
            LinkJob::Nack {
                reference,
                code,
                arg,
                expiry,
            } => self.cx.encode_nack(reference, code, arg, expiry, space),
            LinkJob::Request(to) => self.encode_request(to, space),
            LinkJob::Session(job) => self.session.encode(&mut self.cx, at, job, space),
            LinkJob::Delivery(job) => self.delivery.encode(&mut self.cx, at, job, space),
            LinkJob::Routing(job) => self
                .encode_copy(at, queue, job, space)
                .unwrap_or_else(|| self.routing.encode(&mut self.cx, at, job, space)),
            LinkJob::Encounter(job) => self
                .encode_encounter(at, job, space)
                .unwrap_or(Encoded::Gone),
            LinkJob::Open(job) => self.open.encode(&mut self.cx, at, job, space),
        }
    }
}
