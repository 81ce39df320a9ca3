//! How the overlay plugs into the node: its frames, its tasks, and what it needs from others.

use super::exchange::{ask_to_be_dialled, learn, on_meet, on_peers};
use super::links::{link_down, link_up, tidy};
use super::publish::{publish, sign};
use super::requests::{on_reply, on_route};
use super::{Overlay, Store};
use crate::api::{Command, Role};
use crate::concern::{Concern, Inputs, UNKNOWN_FRAME};
use crate::context::{Context, Step};
use crate::crypto::Suite;
use crate::egress::{Link, LinkRef, LocalJob, Prepared};
use crate::entropy::Drbg;
use crate::error::{DropReason, Refusal};
use crate::identity::{Keys, PublicKey};
use crate::open::neighbours::may_request;
use crate::open::peers::SETTLE;
use crate::open::ring::{self, Requester, RouteHead, Via, note_change, point, send_relay_probes};
use crate::open::tasks::PeriodicTask;
use crate::routing;
use crate::time::Span;
use crate::timer::{Deadlines, Timer};
use crate::wire::Handle;
use crate::wire::open::{Beat, OpenFrame, OpenFrameType, Prekey, RingFrame, RingFrameType};

/// The delay before holders are asked for news a second time. Spec CUS-12.
const COLLECT_AGAIN: Span = Span::from_secs(60);

/// The node around the overlay. These calls may come back into the overlay, so its tables are borrowed
/// again after each.
pub(crate) trait Host<'a>: ring::Host<'a> {
    type Keys: Keys + 'a;
    type Suite: Suite;

    /// `None`: the node takes no part in the open network.
    fn overlay(&mut self) -> Option<(Overlay<'_>, &mut Context<'a>, &routing::Router<'a>)>;
    fn keys(&self) -> &'a Self::Keys;
    /// The prekey to name in this node's peer record.
    fn prekey(&mut self) -> Option<Prekey>;
    /// Whether both ends have just agreed to dial each other.
    fn is_introduced(&mut self, peer: &PublicKey) -> bool;
    /// This node has done the work of a role.
    fn acted_as(&mut self, role: Role);
    /// Whether this node is in the ring.
    fn set_member(&mut self, member: bool);
    /// The link to a neighbouring member has gone down.
    fn member_lost(&mut self);
    /// The neighbours are about to get their news of the epoch.
    fn epoch_ended(&mut self);
    /// A peer record has arrived.
    fn learnt(&mut self, handle: Handle, peer_record: &Beat<'_>);
    fn leaf_set_changed(&mut self);
    /// A frame that came along the ring is not the overlay's own.
    fn mail(&mut self, via: Via, frame: &[u8]) -> Step;
    /// The nodes that this node's guests have named as their own guests.
    fn behind_guests(&mut self) -> alloc::vec::Vec<Handle>;
    /// It is time to ask holders for news of this node's messages.
    fn collect(&mut self);
    /// It is time to forget what has expired.
    fn tidy(&mut self);
}

impl Concern for Overlay<'_> {
    fn deadlines(&mut self, next: &mut Deadlines) {
        next.add(Timer::Overlay, self.ring.tasks.next_deadline());
    }

    fn streams(&mut self, visit: &mut impl FnMut(&mut Drbg)) {
        visit(self.ring.rng);
    }

    fn prepare(&mut self, _: &mut Context<'_>, job: LocalJob, buf: &mut [u8]) -> Option<Prepared> {
        let LocalJob::Visit(handle) = job else {
            return None;
        };
        self.ring.peers.prepare_dial(handle, buf)
    }
}

impl<'a, H: Host<'a>> Inputs<H> for Store {
    const FRAMES: &'static [u8] = &[
        OpenFrameType::Peers.code(),
        OpenFrameType::Meet.code(),
        OpenFrameType::Find.code(),
        OpenFrameType::Found.code(),
        OpenFrameType::Keep.code(),
        RingFrameType::Route.code(),
        RingFrameType::Reply.code(),
    ];

    /// Spec OVL-2.
    fn frame(host: &mut H, at: LinkRef, ftype: u8, body: &[u8]) -> Step {
        if let Some(kind) = RingFrameType::from_code(ftype) {
            host.ring().ok_or(DropReason::UnknownFrame)?;
            return match RingFrame::parse(kind, body)? {
                RingFrame::Route {
                    nonce,
                    hop,
                    target,
                    frame,
                } => on_route(host, at, RouteHead::new(nonce, hop, target), frame),
                RingFrame::Reply {
                    nonce,
                    hop,
                    from,
                    frame,
                } => on_reply(host, at, RouteHead::new(nonce, hop, point(from)), frame),
                RingFrame::Links(..) | RingFrame::Near | RingFrame::Members(_) => UNKNOWN_FRAME,
            };
        }
        let frame = OpenFrame::parse(ftype, body)?;
        let (_, cx, _) = host.ring().ok_or(DropReason::UnknownFrame)?;
        may_request(cx, at)?;
        match frame {
            OpenFrame::Peers { wanted, beats } => on_peers(host, at, wanted, beats),
            OpenFrame::Meet { by, beat } => on_meet(host, at, by, &beat),
            OpenFrame::Keep(beat) => Ok(learn(host, at, &beat).map(|_| None)?),
            // These two travel only inside ROUTE and REPLY. Spec OVL-19.
            OpenFrame::Find { .. } => Err(DropReason::WrongLink.into()),
            OpenFrame::Found { .. } => Err(DropReason::ReachUnknown.into()),
            OpenFrame::Neighbour(_) => UNKNOWN_FRAME,
        }
    }

    fn command(host: &mut H, command: &Command<'_>) -> Option<Step> {
        if let Command::Near(target, tag) = *command {
            let (mut ring, cx, _) = host.ring()?;
            ring.ask_near(cx, point(target), None, Requester::Members(tag));
            return Some(Ok(None));
        }
        if let Command::Resume(has_served, met) = *command {
            let (mut ring, cx, _) = host.ring()?;
            ring.peers.resume(cx.now, has_served, met);
            return Some(Ok(None));
        }
        if let Command::Dialling(peer) = *command {
            let (mut ring, cx, _) = host.ring()?;
            ring.peers.note_contact(peer, cx.now);
            ring.peers.state.sought = Some(peer);
            return Some(Ok(None));
        }
        if let Command::ExpectPauses(link) = *command {
            let (_, cx, _) = host.ring()?;
            let at = cx.out.find(link)?;
            cx.out.link_mut(at)?.open.ring.may_pause = true;
            return Some(Ok(None));
        }
        let &Command::LookUp(handle) = command else {
            return None;
        };
        let (upkeep, (mut ring, cx, _)) = host.upkeep()?;
        if !cx.out.links.any(Link::takes_part) {
            return Some(Err(Refusal::Backpressure.into()));
        }
        upkeep.finds.start(&mut ring, cx, handle, 0);
        Some(Ok(None))
    }

    fn tick(host: &mut H) {
        for _ in PeriodicTask::ALL {
            let Some((mut ring, cx, _)) = host.ring().filter(|(_, cx, _)| cx.out.has_room()) else {
                return;
            };
            match ring.tasks.take_due(cx.now) {
                Some(PeriodicTask::Review) => review(host),
                Some(PeriodicTask::Watch) => ring::watch(host),
                Some(PeriodicTask::Meet) => ask_to_be_dialled(&mut ring, cx),
                Some(PeriodicTask::Sign) => sign(host),
                Some(PeriodicTask::Publish) => publish(host),
                Some(PeriodicTask::Tidy) => tidy(host),
                Some(PeriodicTask::Collect) => {
                    if !core::mem::replace(&mut ring.state.collected, true) {
                        ring.tasks
                            .schedule(PeriodicTask::Collect, cx.now.plus(COLLECT_AGAIN));
                    }
                    host.collect();
                }
                None => break,
            }
        }
    }

    fn on_link_up(host: &mut H, at: LinkRef) {
        link_up(host, at);
    }

    fn on_link_gone(host: &mut H, gone: &Link, successor: Option<LinkRef>) {
        link_down(host, gone, successor);
    }

    /// Earlier dials say nothing about the new addresses.
    fn on_candidates_set(host: &mut H) {
        if let Some((mut ring, cx, _)) = host.ring()
            && !ring.peers.state.own.is_empty()
        {
            ring.peers.note_new_addresses();
            cx.out
                .links
                .for_each_mut(|link| link.open.peers.by_stranger = false);
            ring.peers.state.meets_sent = 0;
            ring.tasks.schedule(PeriodicTask::Sign, cx.now.plus(SETTLE));
            ring.tasks
                .schedule(PeriodicTask::Meet, cx.now.plus(SETTLE.times(2)));
        }
    }

    fn on_address_noted(host: &mut H) {
        if let Some((ring, cx, _)) = host.ring()
            && let Some(restart) = &mut ring.peers.state.restart
        {
            restart.note_seen(cx.own.is_translated());
        }
        note_change(host);
    }
}

/// Reviews the ring's links and the audits, and tells the neighbours what has changed.
fn review<'a>(host: &mut impl Host<'a>) {
    let keys = host.keys();
    let Some((overlay, cx, routing)) = host.overlay() else {
        return;
    };
    let Overlay {
        mut ring,
        upkeep,
        audits,
        ..
    } = overlay;
    upkeep.review(&mut ring, cx, routing);
    audits.order_audits(&mut ring, cx, keys);
    audits.validate(&mut ring, cx, routing);
    let released = ring::release_unneeded(upkeep, &mut ring, cx);
    let moved = upkeep.leaf_set_changed(&mut ring, cx);
    let member = ring.position().is_some();
    host.set_member(member);
    if released {
        note_change(host);
    }
    if moved {
        host.leaf_set_changed();
    }
    send_relay_probes(host);
    let behind = host.behind_guests();
    if let Some((upkeep, (mut ring, cx, _))) = host.upkeep() {
        ring.neighbours
            .update_list(cx, ring.position().is_some(), &behind);
        ring::send_lists(upkeep, &mut ring, cx);
    }
}
