//! How the ring plugs into the node. `overlay` runs its tasks.

use super::admission::on_neighbour;
use super::lists::on_links;
use super::trust::note_proof;
use super::{Ring, Store, Upkeep};
use crate::api::LinkId;
use crate::concern::{Inputs, UNKNOWN_FRAME};
use crate::context::{Context, Step};
use crate::egress::LinkRef;
use crate::error::DropReason;
use crate::identity::PublicKey;
use crate::open::Node;
use crate::open::neighbours::may_send_peer_record;
use crate::open::peers::{SETTLE, TRY_AGAIN};
use crate::open::tasks::PeriodicTask;
use crate::routing;
use crate::wire::open::{OpenFrame, OpenFrameType, RingFrame, RingFrameType};
use crate::wire::{Handle, Ping, Proof, Reference};

/// The ring's tables, with those of the concerns below it.
pub(crate) type Borrowed<'t, 'a> = (Ring<'t>, &'t mut Context<'a>, &'t mut routing::Router<'a>);

/// The node around the ring. These calls may come back into the ring, so its tables are borrowed again after each.
pub(crate) trait Host<'a>: Node<'a> {
    /// `None`: the node takes no part in the open network.
    fn ring(&mut self) -> Option<Borrowed<'_, 'a>>;
    /// The same, with the searches for links.
    fn upkeep(&mut self) -> Option<(&mut Upkeep, Borrowed<'_, 'a>)>;
    /// The active neighbours may have changed.
    fn neighbours_changed(&mut self);
    /// The neighbour on this link relays to `dst`.
    fn route_found(&mut self, dst: Handle, at: LinkRef);
    /// The same, if only the peer record of `dst` says so. That outlasts a node that has left.
    fn route_on_record(&mut self, dst: Handle, at: LinkRef);
    /// This neighbour's list has new entries, with these heads of handles.
    fn listed(&mut self, at: LinkRef, heads: &[u32]);
    /// Sends an empty message over a link, and returns the proof that it is to bring.
    fn send_relay_probe(&mut self, at: LinkRef, to: &PublicKey) -> Option<Proof>;
    fn close_link(&mut self, id: LinkId);
}

impl<'a, H: Host<'a>> Inputs<H> for Store {
    const FRAMES: &'static [u8] = &[
        OpenFrameType::Neighbour.code(),
        RingFrameType::Links.code(),
        RingFrameType::Near.code(),
        RingFrameType::Members.code(),
    ];

    fn frame(host: &mut H, at: LinkRef, ftype: u8, body: &[u8]) -> Step {
        let Some(kind) = RingFrameType::from_code(ftype) else {
            let OpenFrame::Neighbour(what) = OpenFrame::parse(ftype, body)? else {
                return UNKNOWN_FRAME;
            };
            return on_neighbour(host, at, what);
        };
        let (_, cx, _) = host.ring().ok_or(DropReason::UnknownFrame)?;
        // NEAR and MEMBERS travel only inside ROUTE and REPLY.
        let RingFrame::Links(head, slots) = RingFrame::parse(kind, body)? else {
            return Err(DropReason::WrongLink.into());
        };
        may_send_peer_record(cx, at)?;
        on_links(host, at, &head, slots)
    }

    #[inline]
    fn on_datagram(host: &mut H, at: LinkRef) {
        let cx = host.context();
        if cx.config.open.is_some()
            && let Some(link) = cx.out.link_mut(at)
        {
            link.open.ring.silence = 0;
        }
    }

    /// Spec RNG-13.
    fn on_dial_failed(host: &mut H, peer: &PublicKey) {
        if let Some((mut ring, cx, _)) = host.ring() {
            let handle = peer.handle();
            ring.peers.note_dial_failed(handle, cx.now);
            ring.members.note_unreachable(cx, handle);
            ring.avoid(cx, handle, TRY_AGAIN);
        }
    }

    /// Measures the link's round trip. Spec LNK-30.
    fn on_pong(host: &mut H, at: LinkRef, ping: Ping) {
        if let Some((mut ring, cx, _)) = host.ring()
            && let Some(link) = cx.out.link_mut(at)
            && link.open.neighbours.ping_nonce == ping.nonce
            && let Some(sent) = link.open.neighbours.pinged.take()
        {
            link.saw_rtt(cx.now.since(sent));
            ring.review_soon(cx);
        }
    }

    #[inline]
    fn on_proof(host: &mut H, at: LinkRef, reference: Reference) {
        if let Some((mut ring, cx, _)) = host.ring() {
            note_proof(&mut ring, cx, reference, at);
        }
    }
}

/// The active neighbours, the addresses or the prekey have changed, so the peer record may be outdated.
pub(crate) fn note_change<'a>(host: &mut impl Host<'a>) {
    let Some((ring, cx, _)) = host.ring() else {
        return;
    };
    ring.tasks.schedule(PeriodicTask::Sign, cx.now.plus(SETTLE));
    host.neighbours_changed();
}
