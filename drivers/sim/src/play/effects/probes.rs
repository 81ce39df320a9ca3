//! How the other end is asked whether a request has had its effect.
#![expect(
    clippy::wildcard_enum_match_arm,
    reason = "a probe knows only its own requests"
)]

use tom_core::api::{MessageState, Protection};
use tom_engine::api::{
    GroupState, Hex, MemberRole, Outcome, Reply, Request, TransferState, reply, request,
};
use tom_engine::kinds::Kind;

use super::Watch;
use super::undoing::subject_of;
use crate::check::Told;
use crate::play::scene::Scene;
use crate::scenario::model::Nat;

/// Spec: groups, "Limits".
const INVITATIONS_OF_STRANGER: usize = 4;

/// The node at which a request has its effect. `None`: it has none, as things stand.
type OtherEnd = fn(&mut Scene<'_>, &Watch) -> Option<u32>;

#[derive(Clone, Copy)]
pub(in crate::play) enum Probe {
    /// The effect is a state, which holds once it is due. `None`: that cannot be told any more.
    State {
        at: OtherEnd,
        holds: fn(&mut Scene<'_>, &Watch) -> Option<bool>,
    },
    /// The effect is a reply at the other end, to its own request or else to this one.
    Reply {
        at: OtherEnd,
        ask: fn(&mut Scene<'_>, &Watch) -> Option<Request>,
        shows: fn(&Scene<'_>, &Watch, &Reply) -> bool,
    },
}

impl Probe {
    pub(super) fn other_end(self, scene: &mut Scene<'_>, watch: &Watch) -> Option<u32> {
        let (Self::State { at, .. } | Self::Reply { at, .. }) = self;
        at(scene, watch)
    }
}

/// The reply itself says that the request has not had its effect.
const fn is_denied(watch: &Watch) -> bool {
    matches!(&watch.reply, Reply::Done(done) if !done.ok)
}

const THE_PEER: OtherEnd = |_, watch| Some(watch.peer);

/// Broadcasts and anchors exist only in the open network. Spec: gossip, presence.
const AN_OPEN_PEER: OtherEnd =
    |scene, watch| (!scene.is_of(watch.peer, Kind::Closed)).then_some(watch.peer);

/// The request has the peer's own address, which is private behind a NAT.
const A_PUBLIC_PEER: OtherEnd = |scene, watch| {
    let is_public = scene.sim.host(watch.peer).machine.nat == Nat::None;
    (is_public && !is_denied(watch)).then_some(watch.peer)
};

pub(super) const READ: Probe = Probe::State {
    at: |scene, watch| {
        let told = read_message(scene, &watch.request)?;
        // A sender remembers its settled messages only while it runs.
        let is_remembered = scene.state(told.from).started_at <= told.accepted;
        (told.to == watch.node && is_remembered).then_some(told.from)
    },
    holds: |scene, watch| {
        let state = read_message(scene, &watch.request)?.state;
        Some(state == MessageState::Read)
    },
};

pub(super) const PREPARE: Probe = Probe::State {
    at: |scene, watch| {
        let is_hybrid = |node| scene.sim.host(node).machine.setup.settings.hybrid.is_some();
        // Otherwise the node may have a key, or remember a classical peer, and does not ask.
        let is_fresh =
            scene.has_all_keys(watch.peer) && !scene.faults.has_struck("upgrade", &[watch.peer]);
        // No metered link is spent on an exchange. Spec HYB-19.
        let is_metered = |node| scene.was_of(node, Kind::MeteredGuest, crate::time::Time::ZERO);
        let exchanges = |node| is_hybrid(node) && !is_metered(node);
        (exchanges(watch.node) && exchanges(watch.peer) && is_fresh).then_some(watch.peer)
    },
    holds: |scene, watch| {
        let encryption = request::Encryption::new(scene.address(watch.node));
        let encryption = scene.query(watch.peer, encryption).ok()?;
        Some(encryption.protection.0 == Protection::Hybrid)
    },
};

pub(super) const DEPOSIT: Probe = Probe::State {
    at: |scene, watch| {
        let is_durable = |node| scene.sim.host(node).machine.setup.settings.durable;
        let are_all_seen = (0..scene.sim.node_count()).all(is_durable);
        (are_all_seen && !is_denied(watch)).then_some(watch.peer)
    },
    holds: |scene, watch| {
        let truth = &scene.sim.ledger.truth;
        let open = truth.open_of(watch.node).into_iter();
        let mut unsafe_ones = open
            .filter_map(|(number, _)| truth.get(number))
            .filter(|told| {
                // The holders of an older one may have been lost since they have shown it.
                let is_fresh = scene.faults.changed < told.accepted && told.accepted <= watch.begun;
                is_fresh && told.safe.is_none() && scene.has_all_keys(told.to)
            });
        Some(unsafe_ones.all(|told| !scene.sim.holders_of(told.number).is_empty()))
    },
};

pub(super) const BROADCAST: Probe = Probe::State {
    // Spec CAR-20.
    at: |scene, watch| {
        let has_guest = scene.is_guest(watch.node) || scene.is_guest(watch.peer);
        AN_OPEN_PEER(scene, watch).filter(|_| !has_guest)
    },
    holds: |scene, watch| {
        let Request::Broadcast(broadcast) = &watch.request else {
            return None;
        };
        let notes = scene.notes.get(&watch.peer);
        Some(notes.is_some_and(|notes| notes.heard.contains(&broadcast.hex.0)))
    },
};

pub(super) const LINK: Probe = Probe::State {
    at: A_PUBLIC_PEER,
    holds: |scene, watch| Some(scene.is_linked(watch.peer, watch.node)),
};

/// A link that nobody needs may be closed at any time, so this one is seen in the peer's events.
pub(super) const DIAL: Probe = Probe::State {
    at: A_PUBLIC_PEER,
    holds: |scene, watch| {
        let notes = scene.notes.get(&watch.peer);
        let has_ended =
            notes.and_then(|notes| notes.unlinked.get(&watch.node)) >= Some(&watch.begun);
        Some(has_ended || scene.is_linked(watch.peer, watch.node))
    },
};

pub(super) const ANCHOR: Probe = Probe::Reply {
    // A node that has lost its last version signs an older one.
    at: |scene, watch| AN_OPEN_PEER(scene, watch).filter(|_| scene.has_all_keys(watch.node)),
    ask: |scene, watch| {
        AN_OPEN_PEER(scene, watch).filter(|_| !scene.is_of(watch.node, Kind::Closed))?;
        let owner = scene.address(watch.node);
        Some(request::Anchor::new().of(Some(owner)).into())
    },
    shows: |_, watch, reply| match (&watch.request, reply) {
        (Request::SetAnchor(set), Reply::Anchor(read)) => read.state.as_ref() == Some(&set.hex),
        _ => false,
    },
};

pub(super) const UNSERVE: Probe = Probe::Reply {
    at: THE_PEER,
    ask: |scene, watch| {
        let Request::Unserve(unserve) = &watch.request else {
            return None;
        };
        let call = request::Call::new(unserve.service.clone(), Hex(Vec::new()));
        Some(call.to(vec![scene.address(watch.node)]).into())
    },
    shows: |_, _, reply| matches!(reply, Reply::Called(it) if it.outcome == Outcome::Refused),
};

pub(super) const CONNECT: Probe = Probe::Reply {
    // The provider may have accepted it before the caller has heard of that.
    at: |scene, watch| {
        let is_accepted = stream_between(scene, watch.peer, watch.node).is_some();
        let is_first = streams_opened(scene, watch.node, watch.peer) == 1;
        (is_first && !is_accepted).then_some(watch.peer)
    },
    ask: |_, watch| match &watch.request {
        Request::Connect(connect) => Some(request::Accept::new(connect.service.clone()).into()),
        _ => None,
    },
    shows: |scene, watch, reply| matches!(reply, Reply::Accepted(it) if it.from == scene.address(watch.node)),
};

/// The peer, if the request is about the one stream between the two.
const OTHER_END_OF_STREAM: OtherEnd = |scene, watch| {
    let stream = match &watch.request {
        Request::StreamWrite(write) => write.stream,
        Request::StreamClose(close) => close.stream,
        _ => return None,
    };
    stream_between(scene, watch.peer, watch.node)?;
    (stream_between(scene, watch.node, watch.peer)? == stream).then_some(watch.peer)
};

pub(super) const WRITE: Probe = Probe::Reply {
    at: OTHER_END_OF_STREAM,
    ask: |scene, watch| {
        let stream = stream_between(scene, watch.peer, watch.node)?;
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
    holds: |scene, watch| {
        let stream = stream_between(scene, watch.peer, watch.node)?;
        loop {
            match scene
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
    at: |scene, watch| match &watch.reply {
        Reply::Transfer(transfer) => scene.sim.node_at(transfer.peer),
        _ => None,
    },
    holds: |scene, watch| {
        let Reply::Transfer(cancelled) = &watch.reply else {
            return None;
        };
        let all = scene.query(watch.peer, request::Transfers::new()).ok()?;
        let mut same = all.iter().filter(|it| it.name == cancelled.name);
        Some(!same.any(|it| matches!(it.state, TransferState::Offered | TransferState::Moving)))
    },
};

fn group_of(watch: &Watch) -> Option<Hex> {
    Some(subject_of(&watch.request)?.0.clone())
}

/// How a node lists the group of a request, and any invitations to it.
fn states_at(scene: &mut Scene<'_>, node: u32, watch: &Watch) -> Option<Vec<GroupState>> {
    let group = group_of(watch)?;
    let all = scene.query(node, request::Groups::new()).ok()?;
    let same = all.iter().filter(|it| it.group == group);
    Some(same.map(|it| it.state).collect())
}

/// The role that the other end lists for a node. The outer `None`: the other end is no member.
fn role_of(scene: &mut Scene<'_>, node: u32, watch: &Watch) -> Option<Option<MemberRole>> {
    if !states_at(scene, watch.peer, watch)?.contains(&GroupState::Member) {
        return None;
    }
    let members = request::Members::new(group_of(watch)?);
    let members: Vec<reply::Member> = scene.query(watch.peer, members).ok()?;
    let member = members.iter().find(|it| it.address == scene.address(node));
    Some(member.map(|it| it.role))
}

pub(super) const INVITE: Probe = Probe::State {
    at: THE_PEER,
    holds: |scene, watch| {
        let group = group_of(watch)?;
        let was_told = scene
            .notes
            .get(&watch.peer)
            .is_some_and(|it| it.groups.contains(&group.0));
        if was_told || !states_at(scene, watch.peer, watch)?.is_empty() {
            return Some(true);
        }
        let members = scene
            .query(watch.node, request::Members::new(group))
            .unwrap_or_default();
        // Its user is told if the other node has had no room.
        Some(members.iter().any(|it| it.dropped) || has_many_groups(scene, watch.peer))
    },
};

pub(super) const ACCEPT: Probe = Probe::State {
    at: |scene, watch| match &watch.reply {
        // An inviter that has lost the group cannot answer.
        Reply::Group(group) => {
            let inviter = scene.sim.node_at(group.inviter?)?;
            scene.has_all_decisions(inviter).then_some(inviter)
        }
        _ => None,
    },
    holds: |scene, watch| {
        Some(!states_at(scene, watch.node, watch)?.contains(&GroupState::Joining))
    },
};

pub(super) const DECLINE: Probe = Probe::State {
    at: |scene, watch| {
        let (inviter, group) = scene.notes.get(&watch.node)?.invitation.clone()?;
        (group == group_of(watch)?).then_some(inviter)
    },
    holds: |scene, watch| {
        // A further invitation may have been under way, and the user has yet to answer that one.
        let has_another = states_at(scene, watch.node, watch)?.contains(&GroupState::Invited);
        Some(has_another || role_of(scene, watch.node, watch)? != Some(MemberRole::Invited))
    },
};

pub(super) const REMOVE: Probe = Probe::State {
    at: THE_PEER,
    holds: |scene, watch| Some(!states_at(scene, watch.peer, watch)?.contains(&GroupState::Member)),
};

pub(super) const ADMIN: Probe = Probe::State {
    at: THE_PEER,
    holds: |scene, watch| {
        let role = role_of(scene, watch.peer, watch)?;
        Some(matches!(role, Some(MemberRole::Admin | MemberRole::Owner)))
    },
};

pub(super) const LEAVE: Probe = Probe::State {
    at: |scene, watch| Some(owner_for_plain_members(scene, watch).unwrap_or(watch.peer)),
    holds: |scene, watch| {
        let role = role_of(scene, watch.node, watch)?;
        let needs_an_admin = owner_for_plain_members(scene, watch).is_some();
        (!needs_an_admin).then_some(role.is_none_or(|role| role == MemberRole::Invited))
    },
};

/// The owner, if the other end lists both ends as plain members. Only an admin can remove either. Spec GRP-6.
fn owner_for_plain_members(scene: &mut Scene<'_>, watch: &Watch) -> Option<u32> {
    let members = scene
        .query(watch.peer, request::Members::new(group_of(watch)?))
        .ok()?;
    let is_plain = |end: &u32| {
        let mut plain = members.iter().filter(|it| it.role == MemberRole::Member);
        plain.any(|it| it.address == scene.address(*end))
    };
    let owner = members.iter().find(|it| it.role == MemberRole::Owner)?;
    scene
        .sim
        .node_at(owner.address)
        .filter(|_| [watch.node, watch.peer].iter().all(is_plain))
}

pub(super) const UNSUBSCRIBE: Probe = Probe::State {
    at: THE_PEER,
    holds: |scene, watch| {
        let Request::Unsubscribe(unsubscribe) = &watch.request else {
            return None;
        };
        let mut peers = Vec::new();
        for node in 0..scene.sim.node_count() {
            // One that has just gone silent still counts.
            let has_noticed = scene.was_settled(node, watch.peer, watch.begun)
                || scene.have_met(node, watch.peer, watch.begun);
            has_noticed.then_some(())?;
            let all = scene.query(node, request::Subscriptions::new()).ok()?;
            let same = all.iter().filter(|it| it.topic == unsubscribe.topic);
            peers.extend(same.map(|it| it.peers as usize));
        }
        Some(peers.iter().all(|count| *count < peers.len()))
    },
};

/// The message that a request marks as read.
fn read_message<'a>(scene: &'a Scene<'_>, request: &Request) -> Option<&'a Told> {
    let Request::Read(read) = request else {
        return None;
    };
    let number = scene.number_of_sent(scene.sim.node_at(read.from)?, read.id)?;
    scene.sim.ledger.truth.get(number)
}

/// A node's number for its stream with a peer, if they have only ever had one.
fn stream_between(scene: &Scene<'_>, node: u32, peer: u32) -> Option<u64> {
    let mut streams = scene.notes.get(&node)?.streams.iter();
    let (_, stream) = streams.find(|(other, _)| *other == peer)?;
    (streams_opened(scene, node, peer) == 1).then_some(*stream)
}

/// How many streams and calls either of two nodes has begun with the other.
fn streams_opened(scene: &Scene<'_>, one: u32, other: u32) -> u32 {
    let opened = |node, peer| scene.notes.get(&node)?.opened.get(&peer).copied();
    opened(one, other).unwrap_or(0) + opened(other, one).unwrap_or(0)
}

/// Whether so many invitations wait at a node that it may have dropped one.
fn has_many_groups(scene: &mut Scene<'_>, node: u32) -> bool {
    let groups = scene.query(node, request::Groups::new());
    groups.is_ok_and(|groups| groups.len() >= INVITATIONS_OF_STRANGER)
}
