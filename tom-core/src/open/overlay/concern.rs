//! How the overlay plugs into the node: its frames, its timers, and what it needs from others.

use super::active::on_neighbour;
use super::bridge::{advance_lookups, on_found};
use super::exchange::{learn, on_meet, on_peers};
use super::links::{may_request, tidy};
use super::publish::{publish, sign};
use super::{Chore, Store, Tables, Via, ring};
use crate::api::{LinkId, Role};
use crate::concern::{Concern, Inputs};
use crate::context::{Context, Step};
use crate::crypto::Suite;
use crate::egress::{Encoded, LinkRef, OverlayJob};
use crate::entropy::Drbg;
use crate::error::DropReason;
use crate::identity::{Keys, PublicKey};
use crate::routing;
use crate::time::Span;
use crate::timer::{Deadlines, Timer};
use crate::wire::open::{Beat, OpenFrame, Prekey, RingFrameType, RoleFrame};
use crate::wire::{Handle, Proof};

/// The node around the overlay. These calls may come back into the overlay, so its tables are borrowed
/// again after each.
pub(crate) trait Host<'a> {
    type Keys: Keys + 'a;
    type Suite: Suite;

    /// `None`: the node takes no part in the open network.
    fn overlay(&mut self) -> Option<(Tables<'_>, &mut Context<'a>, &routing::Tables<'a>)>;
    fn keys(&self) -> &'a Self::Keys;
    /// The prekey to name in this node's peer record.
    fn prekey(&mut self) -> Option<Prekey>;
    /// This node has done the work of a role.
    fn acted_as(&mut self, role: Role);
    /// Whether this node is in the ring.
    fn set_member(&mut self, member: bool);
    /// The link to a neighbouring member has gone down.
    fn member_lost(&mut self);
    /// The neighbours are about to get their news of the epoch.
    fn epoch_ended(&mut self);
    /// The active neighbours may have changed.
    fn neighbours_changed(&mut self);
    /// A peer record has arrived.
    fn learnt(&mut self, handle: Handle, record: &Beat<'_>);
    /// The neighbour on this link relays to `dst`.
    fn route_found(&mut self, dst: Handle, at: LinkRef);
    /// This neighbour's list has new entries, with these heads of handles.
    fn listed(&mut self, at: LinkRef, heads: &[u32]);
    fn leaf_set_changed(&mut self);
    /// A frame that came along the ring is not the overlay's own.
    fn mail(&mut self, via: Via, frame: &[u8]) -> Step;
    fn holds_mail_for(&mut self, dst: Handle) -> bool;
    /// A lookup has ended at this link's peer. Its target may be a place of custody.
    fn holder_found(&mut self, place: Handle, at: LinkRef);
    /// Sends an empty message over a link, and returns the proof that it is to bring.
    fn send_probe(&mut self, at: LinkRef, to: &PublicKey) -> Option<Proof>;
    /// It is time to ask holders for news of this node's messages.
    fn collect(&mut self);
    /// It is time to forget what has expired.
    fn tidy(&mut self);
    fn close_link(&mut self, id: LinkId);
}

impl Concern for Tables<'_> {
    type Job = OverlayJob;

    fn encode(
        &mut self,
        cx: &mut Context<'_>,
        at: LinkRef,
        job: OverlayJob,
        space: &mut [u8],
    ) -> Encoded {
        self.encode_frame(cx, at, job, space)
    }

    fn deadlines(&mut self, next: &mut Deadlines) {
        next.add(Timer::Overlay, self.wake());
    }

    fn streams(&mut self, visit: &mut impl FnMut(&mut Drbg)) {
        visit(&mut self.state.rng);
    }
}

impl<'a, H: Host<'a>> Inputs<H> for Store {
    fn frame(host: &mut H, at: LinkRef, ftype: u8, body: &[u8]) -> Option<Step> {
        if let Some(kind) = RingFrameType::from_code(ftype) {
            return Some(ring::on_frame(host, at, kind, body));
        }
        if let Some(kind) = ring::audit_type(ftype).filter(|_| host.overlay().is_some()) {
            // Spec AUD-1.
            return Some(Err(RoleFrame::parse(kind, body)
                .err()
                .unwrap_or(DropReason::WrongLink)
                .into()));
        }
        match OpenFrame::parse(ftype, body) {
            Ok(frame) => Some(on_frame(host, at, frame)),
            Err(DropReason::UnknownFrame) => None,
            Err(reason) => Some(Err(reason.into())),
        }
    }

    fn tick(host: &mut H) {
        for _ in Chore::ALL {
            let Some((mut overlay, cx, _)) = host.overlay() else {
                return;
            };
            if !cx.out.has_room() {
                return;
            }
            match overlay.due(cx.now) {
                Some(Chore::Review) => ring::review(host),
                Some(Chore::Watch) => ring::watch(host),
                Some(Chore::LookUp) => advance_lookups(host),
                Some(Chore::Meet) => overlay.ask_to_be_dialled(cx),
                Some(Chore::Sign) => sign(host),
                Some(Chore::Publish) => publish(host),
                Some(Chore::Tidy) => tidy(host),
                Some(Chore::Collect) => collect(host),
                None => break,
            }
        }
    }
}

/// Answers a frame of the overlay. Spec OVL-2.
fn on_frame<'a>(host: &mut impl Host<'a>, at: LinkRef, frame: OpenFrame<'_>) -> Step {
    let (mut overlay, cx, _) = host.overlay().ok_or(DropReason::UnknownFrame)?;
    match frame {
        OpenFrame::Neighbour(what) => on_neighbour(host, at, what),
        OpenFrame::Peers {
            wanted,
            beats: records,
        } => {
            may_request(cx, at)?;
            on_peers(host, at, wanted, records)
        }
        OpenFrame::Meet { by, beat: record } => {
            may_request(cx, at)?;
            on_meet(host, at, by, &record)
        }
        OpenFrame::Find { nonce, handle } => {
            may_request(cx, at)?;
            overlay.on_find(cx, at, nonce, handle);
            Ok(None)
        }
        OpenFrame::Found {
            nonce,
            beats: records,
            contacts,
        } => on_found(host, at, nonce, records, contacts),
        OpenFrame::Keep(record) => {
            may_request(cx, at)?;
            learn(host, at, &record)?;
            Ok(None)
        }
    }
}

/// The delays before the first and second request for news from holders, once a node has a neighbour.
/// Spec CUS-12.
pub(super) const COLLECT: Span = Span::from_secs(1);
const COLLECT_AGAIN: Span = Span::from_secs(60);

fn collect<'a>(host: &mut impl Host<'a>) {
    let Some((mut overlay, cx, routing)) = host.overlay() else {
        return;
    };
    if !core::mem::replace(&mut overlay.state.collected, true) {
        overlay.soon(Chore::Collect, cx.now.plus(COLLECT_AGAIN));
    }
    overlay.visit_old_holders(cx, routing);
    host.collect();
}
