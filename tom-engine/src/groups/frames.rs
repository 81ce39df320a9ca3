//! The frames of groups: how they are sent, and who takes each that arrives. Spec: groups, "Frames".

use alloc::vec::Vec;

use tom_core::error::Refusal;
use tom_core::identity::PublicKey;
use tom_core::wire::port::PortHeader;

use super::files::Answer;
use super::taking::Arrival;
use super::{Below, Groups};
use crate::Port;
use crate::api::GroupState;
use crate::context::{Context, live_payload};
use crate::wire::group::Frame;
use crate::wire::roster::ShortId;

/// The first byte of an INVITE.
const INVITE: u8 = 1;

/// The other end of a frame, and whether the frame is live.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Route {
    pub(super) peer: PublicKey,
    pub(super) is_live: bool,
}

/// Members who are no friends learn no addresses.
fn flags_for(cx: &dyn Context, to: &PublicKey) -> u8 {
    if cx.is_friend(to) {
        0
    } else {
        PortHeader::QUIET
    }
}

/// Sends a frame that may be lost.
pub(super) fn tell_live(cx: &mut dyn Context, group: &ShortId, to: PublicKey, frame: &Frame<'_>) {
    let mut payload = live_payload(Port::GROUPS_LIVE, flags_for(cx, &to), 0);
    frame.write(group, &mut payload);
    cx.send_loose(to, &payload);
}

/// Sends a frame that is stored, repeated and put into custody.
pub(super) fn tell_stored(
    cx: &mut dyn Context,
    group: &ShortId,
    to: PublicKey,
    frame: &Frame<'_>,
) -> Result<(), Refusal> {
    let mut bytes = Vec::new();
    frame.write(group, &mut bytes);
    let header = PortHeader::new(Port::GROUPS.0, flags_for(cx, &to));
    cx.send_message(to, header, &bytes)?;
    Ok(())
}

impl Groups {
    /// Whether a frame may arrive: an invitation if its sender may invite, and any other if its group is known.
    pub(crate) fn admits(&self, frame: &[u8], may_invite: bool) -> bool {
        match frame.split_first() {
            Some((&INVITE, _)) => may_invite,
            Some((_, rest)) => rest
                .first_chunk()
                .is_some_and(|id| self.table.all.contains_key(id)),
            None => false,
        }
    }

    pub(crate) fn on_frame(
        &mut self,
        cx: &mut dyn Context,
        below: &mut Below<'_>,
        from: PublicKey,
        bytes: &[u8],
        is_live: bool,
    ) {
        let Some((id, frame)) = Frame::parse(bytes) else {
            // It is malformed, or of a later release. Spec GRP-4.
            return;
        };
        if let Frame::Invite { stay, charter } = frame {
            self.on_invitation(cx, from, stay, charter);
            return;
        }
        let Some(group) = self.table.open(cx, &id) else {
            // The group has been forgotten since the frame was admitted.
            return;
        };
        if let Some(peer) = group.peers.get_mut(&from) {
            peer.note_heard(cx.now());
        }
        let now = cx.now();
        let files = &mut self.files;
        match frame {
            // These may come from a newcomer, a former member, or a member of whom this node has yet to hear.
            Frame::Accept { stay, class } => group.on_accept(cx, from, stay, class),
            Frame::Decline(stay) => group.on_decline(cx, from, stay),
            Frame::Dropped(stay) => group.on_dropped(cx, from, stay),
            Frame::Leave(stay) => group.on_leave(cx, from, stay),
            Frame::Sync {
                from: first,
                most,
                ids,
            } => group.on_sync(cx, from, first, most, ids),
            Frame::Entries { next, entries } => {
                group.take_entries(cx, &from, entries);
                group.pulls.note_answer(cx.now(), &from, next);
            }
            Frame::Here { sums, view } => group.on_here(cx, &mut self.rng, from, &sums, view),
            Frame::Post {
                role,
                signature,
                post,
            } => {
                let route = Route {
                    peer: from,
                    is_live,
                };
                let arrival = Arrival {
                    route,
                    role,
                    signature,
                };
                group.on_post(cx, below, arrival, &post);
            }
            Frame::Receipts(receipts) => group.on_receipts(cx, from, receipts),

            // The others count only between members.
            _ if group.state != GroupState::Member || !group.is_member(&from) => {}
            Frame::Owed { post, bits } => group.posts.on_owed(&post, bits),
            Frame::Have { prove, ids } => group.on_have(cx, from, prove, ids),
            Frame::Want(ids) => group.posts.on_want(&from, ids),
            Frame::Try(post) | Frame::Fetch(post) => {
                files.serving.on_ask(cx, below.transfers, group, from, post);
            }
            Frame::Gone(post) => files.on_answer(now, id, &from, post, Answer::Gone),
            Frame::Busy(post) => files.on_answer(now, id, &from, post, Answer::Busy),
            Frame::Soon(post) => files.on_answer(now, id, &from, post, Answer::Soon),
            // It was taken above, since it needs no group.
            Frame::Invite { .. } => {}
        }
    }
}
