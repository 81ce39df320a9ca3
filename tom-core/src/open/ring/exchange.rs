//! How peer records travel: between neighbours, and along the ring. Spec OVL-8.

use super::{Aim, Requester, Ring, point};
use crate::api::LinkId;
use crate::context::Context;
use crate::egress::{LinkRef, OverlayJob};
use crate::open::neighbours::{Neighbour, head, seen_at};
use crate::open::peers::FEW;
use crate::wire::open::{Beat, MAX_BEAT, OpenFrame};
use crate::wire::{Candidates, FRAME_HEAD_LEN, Handle};

impl Ring<'_> {
    /// Queues PEERS. `wanted` asks for a sample in return.
    pub(crate) fn send_peers(&mut self, cx: &mut Context<'_>, at: LinkRef, wanted: bool) {
        let salt = self.rng.next_u64() as u32;
        cx.out.push_control(at, OverlayJob::Peers { wanted, salt });
    }

    /// Exchanges peer records with one neighbour.
    pub(crate) fn shuffle(&mut self, cx: &mut Context<'_>) {
        if let Some((at, _)) = self
            .any_neighbour(|neighbour| !neighbour.urgent)
            .or_else(|| self.any_neighbour(|_| true))
        {
            self.send_peers(cx, at, true);
        }
    }

    /// Asks a neighbour for the records of nodes that it has listed, so that a small network knows itself.
    pub(super) fn ask_about(&mut self, cx: &mut Context<'_>, at: LinkRef, heads: &[u32]) {
        let known = |listed: &u32| {
            *listed == head(cx.me) || self.peers.values().any(|peer| head(peer.handle) == *listed)
        };
        if self.is_among_few() && !heads.iter().all(known) {
            self.send_peers(cx, at, true);
        }
    }

    fn is_among_few(&self) -> bool {
        self.peers.knows_few() && self.state.place.size < FEW.into()
    }

    /// Whether a record that is about to be stored puts a member of a small network elsewhere. Spec OVL-44.
    pub(crate) fn has_member_moved(&self, who: Handle, new: &Beat<'_>) -> bool {
        let Some(stored) = self.peers.get(who).filter(|_| self.is_among_few()) else {
            return false;
        };
        let old = stored.peer_record().and_then(|it| it.addresses);
        let is_old = |address| old.is_some_and(|mut old| old.any(|it| it == address));
        let is_elsewhere = |mut new: Candidates<'_>| new.count() > 0 && !new.any(is_old);
        (stored.serves || self.members.values().any(|it| it.handle == who))
            && new.addresses.is_some_and(is_elsewhere)
    }

    /// Takes a member's new addresses from its verified record, and passes that on. Spec OVL-44.
    pub(crate) fn note_move(
        &mut self,
        cx: &mut Context<'_>,
        who: Handle,
        record: &Beat<'_>,
        from: Handle,
    ) {
        // A neighbour says in LINKS where it is.
        if let Some(addresses) = record.addresses.filter(|_| !self.neighbours.contains(who)) {
            self.members.note_move(who, addresses);
        }
        if !self.peers.admit_move(who, cx.now) {
            return;
        }
        for neighbour in self.neighbours.values() {
            let uses_ip = cx.out.link(neighbour.at).and_then(seen_at).is_some();
            if uses_ip && ![who, from].contains(&neighbour.handle) {
                cx.out.push_control(neighbour.at, OverlayJob::Keep(who));
            }
        }
    }

    /// Sends FIND along the ring once, and returns its link. `None`: there is nobody to ask.
    pub(crate) fn send_find(
        &mut self,
        cx: &mut Context<'_>,
        handle: Handle,
        relays: u8,
        avoid: Option<LinkId>,
    ) -> Option<LinkId> {
        let mut frame = [0; 15];
        OpenFrame::find(&mut frame, 0, handle).ok()?;
        let aim = Aim {
            avoid,
            anywhere: relays == 0,
            ..Aim::at_node(handle, 0)
        };
        let to = self.sight().first_hop(cx, aim)?;
        let origin = Requester::Find(handle, relays);
        self.request_over(cx, to, aim.target, origin, &frame)
            .then_some(to.id)
    }

    /// Sends this node's peer record to the member nearest to its handle. Spec OVL-21.
    pub(crate) fn place_peer_record(&mut self, cx: &mut Context<'_>) {
        let mut frame = [0; FRAME_HEAD_LEN + MAX_BEAT];
        let len = self
            .peers
            .peer_record_of(cx.me, cx.me)
            .and_then(|peer_record| OpenFrame::keep(&mut frame, peer_record).ok());
        if let Some(frame) = len.and_then(|len| frame.get(..len)) {
            self.request(cx, Aim::at(point(cx.me), 0), Requester::Notice, frame);
        }
    }

    /// A random active neighbour among those that `which` selects.
    pub(crate) fn any_neighbour(
        &mut self,
        which: impl Fn(&Neighbour) -> bool,
    ) -> Option<(LinkRef, Handle)> {
        let mut all = self.neighbours.filter(&which);
        let turn = self.rng.below(all.clone().count() as u64) as usize;
        all.nth(turn)
            .map(|neighbour| (neighbour.at, neighbour.handle))
    }
}
