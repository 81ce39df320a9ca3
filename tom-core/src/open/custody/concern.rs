//! How custody plugs into the node: its frames, its timers, and what it needs from others.

use super::persist::{reference_of, restore};
use super::timers::run_timers;
use super::{Store, Tables};
use crate::api::{Record, RecordKey, RecordKind};
use crate::concern::{Concern, Inputs, Lend};
use crate::context::{Context, Step};
use crate::egress::{CustodyJob, Encoded, LinkRef};
use crate::entropy::Drbg;
use crate::open::overlay;
use crate::routing;
use crate::timer::{Deadlines, Timer};
use crate::wire::open::CustodyFrameType;
use crate::wire::{MessageId, Reference, Secret};

/// Custody's tables and those it borrows.
pub(crate) type Borrowed<'t, 'a> = (
    Tables<'t>,
    &'t mut Context<'a>,
    &'t mut routing::Tables<'a>,
    overlay::Tables<'t>,
);

/// The node around custody.
pub(crate) trait Host<'a>: overlay::Host<'a> + Lend<'a, Store> {
    /// `None`: the node holds no envelopes.
    fn custody(&mut self) -> Option<Borrowed<'_, 'a>>;
    /// Gives custody a frame, and lends it the accounts for that.
    fn custody_frame(
        &mut self,
        via: overlay::Via,
        kind: CustodyFrameType,
        body: &[u8],
    ) -> Option<Step>;
    /// Deposits the messages of the outbox that are due, at most `seals`. Returns what is left of `seals`.
    fn deposit_due(&mut self, seals: u32) -> u32;
    /// A deposited envelope was read back, and can prove its message. False: the message is settled.
    fn remember_own(&mut self, reference: Reference, own: (MessageId, Secret)) -> bool;
}

impl Concern for Tables<'_> {
    type Job = CustodyJob;

    fn encode(
        &mut self,
        cx: &mut Context<'_>,
        at: LinkRef,
        job: CustodyJob,
        space: &mut [u8],
    ) -> Encoded {
        match job {
            CustodyJob::Check { place, from } => self.encode_check(cx, at, (place, from), space),
            CustodyJob::Store { nonce, reference } => self.encode_store(nonce, reference, space),
            CustodyJob::Stored { nonce, reference } => self.encode_stored(nonce, reference, space),
            CustodyJob::HandOver(place) => self.encode_hand_over(cx, at, place, space),
        }
    }

    fn deadlines(&mut self, next: &mut Deadlines) {
        next.add(Timer::Custody, self.wake());
    }

    fn streams(&mut self, _: &mut impl FnMut(&mut Drbg)) {}

    fn on_clock(&mut self, cx: &Context<'_>) {
        self.reset_ends(cx);
    }

    fn write_record(&mut self, key: RecordKey, buf: &mut [u8]) -> Option<(u32, usize)> {
        (key.kind == RecordKind::Custody).then(|| self.write(reference_of(key), buf))?
    }

    fn record_end(kind: RecordKind, bytes: &[u8]) -> Option<u64> {
        (kind == RecordKind::Custody).then(|| super::custody_end(bytes))?
    }
}

impl<'a, H: Host<'a>> Inputs<H> for Store {
    /// Spec CUS-2.
    fn frame(host: &mut H, at: LinkRef, ftype: u8, body: &[u8]) -> Option<Step> {
        let kind = CustodyFrameType::from_code(ftype)?;
        host.custody_frame(overlay::Via::Link(at), kind, body)
    }

    fn tick(host: &mut H) {
        run_timers(host);
    }

    fn restored(host: &mut H, record: Record<'_>) -> Option<Step> {
        (record.key.kind == RecordKind::Custody).then(|| restore(host, record))
    }
}
