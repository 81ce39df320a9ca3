//! How the other end is asked whether a request has had its effect.
#![expect(
    clippy::wildcard_enum_match_arm,
    reason = "a probe knows only its own requests"
)]

use tom_core::api::{MessageState, Protection};
use tom_engine::api::{
    GroupState, Hex, MemberRole, Outcome, Reply, Request, TransferState, reply, request,
};

use super::Watch;
use crate::play::Player;
use crate::scenario::model::Nat;

/// The node at which a request has its effect. `None`: it has none, as things stand.
type OtherEnd = fn(&mut Player, &Watch) -> Option<u32>;

#[derive(Clone, Copy)]
pub(in crate::play) enum Probe {
    /// The effect is a state, which holds once it is due. `None`: that cannot be told any more.
    State {
        at: OtherEnd,
        holds: fn(&mut Player, &Watch) -> Option<bool>,
    },
    /// The effect is a reply at the other end, to its own request or else to this one.
    Reply {
        at: OtherEnd,
        ask: fn(&mut Player, &Watch) -> Option<Request>,
        shows: fn(&Player, &Watch, &Reply) -> bool,
    },
}

impl Probe {
    pub(super) fn other_end(self, player: &mut Player, watch: &Watch) -> Option<u32> {
        let (Self::State { at, .. } | Self::Reply { at, .. }) = self;
        at(player, watch)
    }
}

/// The reply itself says that the request has not had its effect.
const fn is_denied(watch: &Watch) -> bool {
    matches!(&watch.reply, Reply::Done(done) if !done.ok)
}

const THE_PEER: OtherEnd = |_, watch| Some(watch.peer);

/// The request has the peer's own address, which is private behind a NAT.
const A_PUBLIC_PEER: OtherEnd = |player, watch| {
    let is_public = player.sim.host(watch.peer).machine.nat == Nat::None;
    (is_public && !is_denied(watch)).then_some(watch.peer)
};

pub(super) const READ: Probe = Probe::State {
    at: |player, watch| {
        let told = player.read_message(&watch.request)?;
        // A sender remembers its settled messages only while it runs.
        let is_remembered = player.state(told.from).started_at <= told.accepted;
        (told.to == watch.node && is_remembered).then_some(told.from)
    },
    holds: |player, watch| {
        let state = player.read_message(&watch.request)?.state;
        Some(MessageState::from(state) == MessageState::Read)
    },
};

pub(super) const PREPARE: Probe = Probe::State {
    at: |player, watch| {
        let is_hybrid = |node| {
            player
                .sim
                .host(node)
                .machine
                .setup
                .settings
                .hybrid
                .is_some()
        };
        // Otherwise the node may have a key, or remember a classical peer, and does not ask.
        let is_fresh = player.has_all_keys(watch.peer) && !player.has_upgraded(watch.peer);
        (is_hybrid(watch.node) && is_hybrid(watch.peer) && is_fresh).then_some(watch.peer)
    },
    holds: |player, watch| {
        let encryption = request::Encryption::new(player.address(watch.node));
        let encryption = player.query(watch.peer, encryption).ok()?;
        Some(encryption.protection.0 == Protection::Hybrid)
    },
};

pub(super) const DEPOSIT: Probe = Probe::State {
    at: |player, watch| {
        let is_durable = |node| player.sim.host(node).machine.setup.settings.durable;
        let are_all_seen = (0..player.sim.node_count()).all(is_durable);
        (are_all_seen && !is_denied(watch)).then_some(watch.peer)
    },
    holds: |player, watch| {
        let truth = &player.sim.ledger.truth;
        let open = truth.open_of(watch.node).into_iter();
        let mut unsafe_ones = open
            .filter_map(|(number, _)| truth.get(number))
            .filter(|told| {
                // The holders of an older one may have been lost since they have shown it.
                let is_fresh =
                    player.faults.changed < told.accepted && told.accepted <= watch.begun;
                is_fresh && told.safe.is_none() && player.has_all_keys(told.to)
            });
        Some(unsafe_ones.all(|told| !player.sim.holders_of(told.number).is_empty()))
    },
};

pub(super) const BROADCAST: Probe = Probe::State {
    at: THE_PEER,
    holds: |player, watch| {
        let Request::Broadcast(broadcast) = &watch.request else {
            return None;
        };
        let heard = (watch.peer, broadcast.hex.0.clone());
        Some(player.effects.heard.contains(&heard))
    },
};

pub(super) const LINK: Probe = Probe::State {
    at: A_PUBLIC_PEER,
    holds: |player, watch| Some(player.expect_link(watch.peer, watch.node).is_ok()),
};

/// A link that nobody needs may be closed at any time, so this one is seen in the peer's events.
pub(super) const DIAL: Probe = Probe::State {
    at: A_PUBLIC_PEER,
    holds: |player, watch| {
        let has_ended = player.unlinked.get(&(watch.peer, watch.node)) >= Some(&watch.begun);
        Some(has_ended || player.expect_link(watch.peer, watch.node).is_ok())
    },
};

pub(super) const ANCHOR: Probe = Probe::Reply {
    // A node that has lost its last version signs an older one.
    at: |player, watch| player.has_all_keys(watch.node).then_some(watch.peer),
    ask: |player, watch| {
        let owner = player.address(watch.node);
        Some(request::Anchor::new().of(Some(owner)).into())
    },
    shows: |_, watch, reply| match (&watch.request, reply) {
        (Request::SetAnchor(set), Reply::Anchor(read)) => read.state.as_ref() == Some(&set.hex),
        _ => false,
    },
};

pub(super) const UNSERVE: Probe = Probe::Reply {
    at: THE_PEER,
    ask: |player, watch| {
        let Request::Unserve(unserve) = &watch.request else {
            return None;
        };
        let call = request::Call::new(unserve.service.clone(), Hex(Vec::new()));
        Some(call.to(vec![player.address(watch.node)]).into())
    },
    shows: |_, _, reply| matches!(reply, Reply::Called(it) if it.outcome == Outcome::Refused),
};

pub(super) const CONNECT: Probe = Probe::Reply {
    // The provider may have accepted it before the caller has heard of that.
    at: |player, watch| {
        let is_accepted = player.stream_between(watch.peer, watch.node).is_some();
        let is_first = player.streams_opened(watch.node, watch.peer) == 1;
        (is_first && !is_accepted).then_some(watch.peer)
    },
    ask: |_, watch| match &watch.request {
        Request::Connect(connect) => Some(request::Accept::new(connect.service.clone()).into()),
        _ => None,
    },
    shows: |player, watch, reply| matches!(reply, Reply::Accepted(it) if it.from == player.address(watch.node)),
};

/// The peer, if the request is about the one stream between the two.
const OTHER_END_OF_STREAM: OtherEnd = |player, watch| {
    let stream = match &watch.request {
        Request::StreamWrite(write) => write.stream,
        Request::StreamClose(close) => close.stream,
        _ => return None,
    };
    player.stream_between(watch.peer, watch.node)?;
    (player.stream_between(watch.node, watch.peer)? == stream).then_some(watch.peer)
};

pub(super) const WRITE: Probe = Probe::Reply {
    at: OTHER_END_OF_STREAM,
    ask: |player, watch| {
        let stream = player.stream_between(watch.peer, watch.node)?;
        Some(request::StreamRead::new(stream).into())
    },
    shows: |_, watch, reply| match (&watch.request, reply) {
        (Request::StreamWrite(write), Reply::Chunk(chunk)) => {
            let mut parts = chunk.hex.0.windows(write.hex.0.len());
            parts.any(|part| part == write.hex.0)
        }
        _ => false,
    },
};

pub(super) const CLOSE: Probe = Probe::State {
    at: OTHER_END_OF_STREAM,
    holds: |player, watch| {
        let stream = player.stream_between(watch.peer, watch.node)?;
        loop {
            match player
                .sim
                .ask_at_once(watch.peer, request::StreamRead::new(stream))
            {
                Ok(chunk) if !chunk.ended => {}
                // The read has to wait, so the stream is still open.
                Err(crate::sim::Error::Impossible(_)) => return Some(false),
                Ok(_) | Err(_) => return Some(true),
            }
        }
    },
};

pub(super) const CANCEL: Probe = Probe::State {
    at: |player, watch| match &watch.reply {
        Reply::Transfer(transfer) => player.sim.node_at(transfer.peer),
        _ => None,
    },
    holds: |player, watch| {
        let Reply::Transfer(cancelled) = &watch.reply else {
            return None;
        };
        let all = player.query(watch.peer, request::Transfers::new()).ok()?;
        let mut same = all.iter().filter(|it| it.name == cancelled.name);
        Some(!same.any(|it| matches!(it.state, TransferState::Offered | TransferState::Moving)))
    },
};

fn group_of(watch: &Watch) -> Option<Hex> {
    let group = match &watch.request {
        Request::InviteMember(request) => &request.group,
        Request::AcceptInvitation(request) => &request.group,
        Request::DeclineInvitation(request) => &request.group,
        Request::RemoveMember(request) => &request.group,
        Request::SetAdmin(request) => &request.group,
        Request::LeaveGroup(request) => &request.group,
        _ => return None,
    };
    Some(group.clone())
}

/// How a node lists the group of a request, and any invitations to it.
fn states_at(player: &mut Player, node: u32, watch: &Watch) -> Option<Vec<GroupState>> {
    let group = group_of(watch)?;
    let all = player.query(node, request::Groups::new()).ok()?;
    let same = all.iter().filter(|it| it.group == group);
    Some(same.map(|it| it.state).collect())
}

/// The role that the other end lists for a node. The outer `None`: the other end is no member.
fn role_of(player: &mut Player, node: u32, watch: &Watch) -> Option<Option<MemberRole>> {
    if !states_at(player, watch.peer, watch)?.contains(&GroupState::Member) {
        return None;
    }
    let members = request::Members::new(group_of(watch)?);
    let members: Vec<reply::Member> = player.query(watch.peer, members).ok()?;
    let member = members.iter().find(|it| it.address == player.address(node));
    Some(member.map(|it| it.role))
}

pub(super) const INVITE: Probe = Probe::State {
    at: THE_PEER,
    holds: |player, watch| {
        let is_known = !states_at(player, watch.peer, watch)?.is_empty();
        let members = request::Members::new(group_of(watch)?);
        let members = player.query(watch.node, members).ok()?;
        // Its user is told if the other node has had no room.
        Some(is_known || members.iter().any(|it| it.dropped) || player.has_many_groups(watch.peer))
    },
};

pub(super) const ACCEPT: Probe = Probe::State {
    at: |player, watch| match &watch.reply {
        // An inviter that has lost the group cannot answer.
        Reply::Group(group) => {
            let inviter = player.sim.node_at(group.inviter?)?;
            player.has_all_decisions(inviter).then_some(inviter)
        }
        _ => None,
    },
    holds: |player, watch| {
        Some(!states_at(player, watch.node, watch)?.contains(&GroupState::Joining))
    },
};

pub(super) const DECLINE: Probe = Probe::State {
    at: |player, watch| {
        let (inviter, group) = player.notes.get(&watch.node)?.invitation.clone()?;
        (group == group_of(watch)?).then_some(inviter)
    },
    holds: |player, watch| Some(role_of(player, watch.node, watch)? != Some(MemberRole::Invited)),
};

pub(super) const REMOVE: Probe = Probe::State {
    at: THE_PEER,
    holds: |player, watch| {
        Some(!states_at(player, watch.peer, watch)?.contains(&GroupState::Member))
    },
};

pub(super) const ADMIN: Probe = Probe::State {
    at: THE_PEER,
    holds: |player, watch| {
        let role = role_of(player, watch.peer, watch)?;
        Some(matches!(role, Some(MemberRole::Admin | MemberRole::Owner)))
    },
};

pub(super) const LEAVE: Probe = Probe::State {
    at: THE_PEER,
    holds: |player, watch| {
        role_of(player, watch.peer, watch)?.filter(|role| *role != MemberRole::Member)?;
        let role = role_of(player, watch.node, watch)?;
        Some(role.is_none_or(|role| role == MemberRole::Invited))
    },
};

pub(super) const UNSUBSCRIBE: Probe = Probe::State {
    at: THE_PEER,
    holds: |player, watch| {
        let Request::Unsubscribe(unsubscribe) = &watch.request else {
            return None;
        };
        let mut peers = Vec::new();
        for node in 0..player.sim.node_count() {
            // One that has just gone silent still counts.
            player
                .was_settled(node, watch.peer, watch.begun)
                .then_some(())?;
            let all = player.query(node, request::Subscriptions::new()).ok()?;
            let same = all.iter().filter(|it| it.topic == unsubscribe.topic);
            peers.extend(same.map(|it| it.peers as usize));
        }
        Some(peers.iter().all(|count| *count < peers.len()))
    },
};
