//! How delivery plugs into the node.

use super::RetryCause;
use super::{Messages, record as messages};
use crate::api::RecordKind;
use crate::concern::Concern;
use crate::context::Context;
use crate::egress::{DeliveryJob, Encoded, LinkRef};
use crate::entropy::Drbg;
use crate::timer::{Deadlines, Timer};

impl Concern for Messages<'_> {
    #[inline]
    fn deadlines(&mut self, next: &mut Deadlines) {
        next.add(Timer::Delivery, self.timers.next().map(|(at, _)| at));
    }

    fn streams(&mut self, _: &mut impl FnMut(&mut Drbg)) {}

    fn on_link_down(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        self.retry_sent_over(cx, at.id, RetryCause::LinkDown);
    }

    fn on_clock(&mut self, cx: &Context<'_>) {
        self.reset_timers(cx);
    }

    #[inline]
    fn has_ageing(&mut self) -> bool {
        !self.proofs.is_empty() || !self.decrypted.is_empty()
    }

    fn housekeeping(&mut self, cx: &mut Context<'_>) {
        self.purge_decrypted(cx);
        self.purge_proofs(cx);
    }

    fn record_end(kind: RecordKind, bytes: &[u8]) -> Option<u64> {
        let message = (kind == RecordKind::Outbox).then(|| messages::message_expiry(bytes));
        let decrypted = (kind == RecordKind::Opened).then(|| messages::decrypted_expiry(bytes));
        message.or(decrypted)?.map(u64::from)
    }
}

impl Messages<'_> {
    pub(crate) fn encode(
        &mut self,
        cx: &mut Context<'_>,
        at: LinkRef,
        job: DeliveryJob,
        space: &mut [u8],
    ) -> Encoded {
        self.encode_message(cx, at, job.idx, job.reference, space)
    }
}
