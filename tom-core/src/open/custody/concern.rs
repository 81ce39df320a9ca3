//! How custody plugs into the node: its frames, its timers, and what it needs from others.

use super::persist::{reference_of, restore};
use super::reach::lacks_holders;
use super::record::{RECALL_VERSION, write_list};
use super::replicas::listed_place;
use super::timers::run_timers;
use super::{Custody, Reach, Store};
use crate::api::{Command, Record, RecordKey, RecordKind};
use crate::concern::{Concern, Inputs, Lend, UNKNOWN_FRAME};
use crate::context::{Context, Step};
use crate::egress::{CustodyJob, Encoded, HAS_SPARE_LINKS, LinkRef};
use crate::entropy::Drbg;
use crate::open::ring::{self, Via};
use crate::routing;
use crate::timer::{Deadlines, Timer};
use crate::wire::open::CustodyFrameType;
use crate::wire::{Handle, MessageId, Proof, Reference};

/// Custody's tables and those it borrows.
pub(crate) type Borrowed<'t, 'a> = (
    Custody<'t>,
    &'t mut Context<'a>,
    &'t mut routing::Router<'a>,
    Reach<'t>,
);

/// The node around custody.
pub(crate) trait Host<'a>: ring::Host<'a> + Lend<'a, Store> {
    /// `None`: the node holds no envelopes.
    fn custody(&mut self) -> Option<Borrowed<'_, 'a>>;
    /// Gives custody a frame, and lends it the accounts for that.
    fn custody_frame(&mut self, via: Via, kind: CustodyFrameType, body: &[u8]) -> Option<Step>;
    /// Deposits the messages of the outbox that are due, at most `seals`. Returns what is left of `seals`.
    fn deposit_due(&mut self, seals: u32) -> u32;
    /// The link towards a recipient that may be a guest, in its place's turn with this number. Spec GST-9.
    fn gateway_of(&mut self, _dst: Handle, _turn: u32) -> Option<LinkRef> {
        None
    }
    /// A round of a recall has run for this deposited envelope. Spec DEV-8.
    fn on_recall_round(&mut self, id: MessageId, dst: Handle, deposited: Reference);
    /// A deposited envelope was read back, and can prove its message. False: the message is settled.
    fn remember_own(&mut self, id: MessageId, proof: Proof) -> bool;
    /// Whether no copy of this message may leave before the time is confirmed. Spec CON-32.
    fn awaits_second_clock(&self, id: MessageId) -> bool;
}

impl Concern for Custody<'_> {
    fn deadlines(&mut self, next: &mut Deadlines) {
        next.add(Timer::Custody, self.wake());
    }

    fn streams(&mut self, visit: &mut impl FnMut(&mut Drbg)) {
        if !self.state.holds_for_others {
            visit(&mut self.state.rng);
        }
    }

    fn on_clock(&mut self, cx: &Context<'_>) {
        self.reset_ends(cx);
    }

    fn has_ageing(&mut self) -> bool {
        !self.state.refusals.is_empty() || self.state.doubts_until.is_some()
    }

    fn housekeeping(&mut self, cx: &mut Context<'_>) {
        self.state.refusals.purge(cx.unix().unwrap_or(u64::MAX));
        self.state.doubts_until.take_if(|until| *until <= cx.now);
    }

    fn write_record(&mut self, key: RecordKey, buf: &mut [u8]) -> Option<(u32, usize)> {
        if let Some(place) = listed_place(key) {
            let list = self.lists.by_key(&place.0)?;
            return Some((list.version, write_list(list, buf).ok()?));
        }
        (key.kind == RecordKind::Custody).then(|| self.write(reference_of(key), buf))?
    }

    fn record_end(kind: RecordKind, bytes: &[u8]) -> Option<u64> {
        (kind == RecordKind::Custody).then(|| super::custody_end(bytes))?
    }
}

impl<'a, H: Host<'a>> Inputs<H> for Store {
    const FRAMES: &'static [u8] = &[
        CustodyFrameType::Check.code(),
        CustodyFrameType::Store.code(),
        CustodyFrameType::Stored.code(),
    ];

    /// Spec CUS-2.
    fn frame(host: &mut H, at: LinkRef, ftype: u8, body: &[u8]) -> Step {
        let kind = CustodyFrameType::from_code(ftype);
        kind.and_then(|kind| host.custody_frame(Via::Link(at), kind, body))
            .unwrap_or(UNKNOWN_FRAME)
    }

    /// Spec CUS-19.
    fn command(host: &mut H, command: &Command<'_>) -> Option<Step> {
        let (Command::Deposit, (Some(store), cx)) = (command, host.lend()) else {
            return None;
        };
        if lacks_holders(cx) {
            return None;
        }
        store.state.hurried_at = Some(cx.now);
        store.state.deposit_at = Some(cx.now);
        store.view().hurry_mail_of_guests(cx);
        store.view().hurry_recalls(cx.now);
        Some(Ok(None))
    }

    fn on_message_accepted(host: &mut H) {
        if let (Some(store), cx) = host.lend() {
            store.view().deposit_soon(cx);
        }
    }

    fn on_message_settled(host: &mut H, id: MessageId) {
        if let Some((mut custody, cx, _, mut reach)) = host.custody() {
            custody.on_settled(cx, &mut reach, id);
        }
    }

    #[inline]
    fn on_proof(host: &mut H, at: LinkRef, reference: Reference) {
        if let (Some(store), _) = host.lend()
            && HAS_SPARE_LINKS
            && store.state.gateway == Some(at.id)
        {
            store.view().on_gateways_proof(reference);
        }
    }

    fn tick(host: &mut H) {
        run_timers(host);
    }

    fn restored(host: &mut H, record: Record<'_>) -> Option<Step> {
        (record.key.kind == RecordKind::Custody).then(|| restore(host, record))
    }

    fn persisted(host: &mut H, key: RecordKey, version: u32) {
        let (RecordKind::Custody, (Some(store), cx)) = (key.kind, host.lend()) else {
            return;
        };
        if let Some(place) = listed_place(key) {
            store.view().on_list_stored(cx, place, version);
        } else if version == RECALL_VERSION {
            store.view().on_recall_stored(cx, reference_of(key));
        }
    }
}

impl Custody<'_> {
    pub(crate) fn encode(
        &mut self,
        cx: &mut Context<'_>,
        at: LinkRef,
        job: CustodyJob,
        space: &mut [u8],
    ) -> Encoded {
        match job {
            CustodyJob::Check(place) => self.encode_check(cx, at, place, space),
            CustodyJob::Store { nonce, reference } => self.encode_store(nonce, reference, space),
            CustodyJob::Stored { nonce, reference } => self.encode_stored(nonce, reference, space),
            CustodyJob::Confirmed { nonce, reference } => {
                self.encode_confirmed(cx, nonce, reference, space)
            }
            CustodyJob::Recalled(reference) => self.encode_recalled(reference, space),
            CustodyJob::CheckWithdrawn(reference) => self.encode_check_withdrawn(reference, space),
            CustodyJob::HandOver(place) => self.encode_hand_over(cx, at, place, space),
        }
    }
}
