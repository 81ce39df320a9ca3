//! The event `ask`: any request of the engine, with arguments from the node's earlier replies.
//!
//! These use services, groups and topics of their own, so the truth about the other applications stays true. A
//! decision about a node goes into that truth instead.

use std::collections::{BTreeMap, BTreeSet};

use tom_core::identity::{Keys, SoftKeys};
use tom_core::wire::Reference;
use tom_engine::api::{self, Address, GroupState, Hex, Id, Reply, Request, request as r};
use tom_engine::wire::retirement::Statement;

use super::files::INBOX;
use super::{Asked, Done, Player};
use crate::draw::Stream;
use crate::play::scene::{Scene, scene};
use crate::scenario::{Action, RequestName};
use crate::sim::{Event, Sim};
use crate::time::Time;

/// The port that the messages of a hunt use too.
const PORT: u32 = 1;
const FILE_SIZE: u64 = 3_000;
/// A message to an address that nobody has is soon over, as if its user had given up.
const SHORT_LIFE_S: u64 = 5;
/// These keep the address and the name of the request before them.
const UNDOING: [&str; 3] = ["unblock", "close_port", "unserve"];

/// The last thing of each kind that a node has told its application.
#[derive(Clone, Default)]
pub(super) struct Notes {
    /// What the last request's arguments were made from.
    number: u64,
    pub(super) sent: [u8; 8],
    received: [u8; 8],
    stream: u64,
    grant: Vec<u8>,
    transfer: Vec<u8>,
    group: Vec<u8>,
    post: Vec<u8>,
    topic: Vec<u8>,
    /// The last invitation's inviter and group.
    pub(super) invitation: Option<(u32, Hex)>,
    /// The node's plain streams of this run, each with the node at its other end.
    pub(super) streams: Vec<(u32, u64)>,
    /// How many streams and calls it has ever begun, by provider.
    pub(super) opened: BTreeMap<u32, u32>,
    /// The groups of which it has told its application.
    pub(super) groups: BTreeSet<Vec<u8>>,
    /// Each invitation that it has shown: the group, and the inviter.
    pub(super) inviters: BTreeSet<(Vec<u8>, u32)>,
    /// The broadcasts that it has heard.
    pub(super) heard: BTreeSet<Vec<u8>>,
    /// When it has last reported the end of a link, by the peer.
    pub(super) unlinked: BTreeMap<u32, Time>,
}

impl Notes {
    #[expect(clippy::wildcard_enum_match_arm, reason = "the others bring no stream")]
    pub(super) fn note_reply(&mut self, sim: &Sim, reply: Reply) {
        let stream = match &reply {
            Reply::Accepted(accepted) => Some((accepted.from, accepted.stream)),
            Reply::Connected(connected) => Some((connected.provider, connected.stream)),
            _ => None,
        };
        let stream = stream.and_then(|(peer, stream)| Some((sim.node_at(peer)?, stream)));
        self.streams.extend(stream);
        self.read(reply);
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the others name nothing")]
    fn read(&mut self, reply: Reply) {
        match reply {
            Reply::Submitted(submitted) => self.sent = submitted.id.reference().0,
            Reply::Accepted(accepted) => self.stream = accepted.stream,
            Reply::Connected(connected) => self.stream = connected.stream,
            Reply::Granted(granted) => self.grant = granted.grant.0,
            Reply::Transfer(transfer) => self.transfer = transfer.id.0,
            Reply::Group(group) => self.group = group.group.0,
            Reply::Post(post) => self.post = post.id.0,
            Reply::Subscription(subscription) => self.topic = subscription.topic.0,
            _ => {}
        }
    }
}

/// All that a request may need.
struct Arguments {
    peer: Address,
    /// `ADDRESS@HOST:PORT`.
    place: String,
    /// Of a port, a service, a group or a topic.
    name: String,
    path: String,
    bytes: Hex,
    /// The retirement of a key that no node has.
    statement: String,
    life_s: Option<u64>,
    coin: bool,
    sent: Id,
    received: Reference,
    stream: u64,
    grant: Hex,
    transfer: Hex,
    group: Hex,
    post: Hex,
    topic: Hex,
}

type Maker = fn(Arguments) -> Request;

/// In the order of [`Request::NAMES`]. A new request does not compile until it has its line here.
#[rustfmt::skip]
const MAKERS: [Maker; Request::NAMES.len()] = [
    |a| r::Submit::new(a.peer, a.bytes).life_s(a.life_s).require_hybrid(a.coin).into(),
    |a| r::Read::new(a.peer, a.received.into()).into(),
    |_| r::Outbox::new().into(),
    |a| r::Outcomes::new().seen(a.coin).into(),
    |a| r::Recall::new(a.sent).into(),
    |a| r::Path::new(a.sent).into(),
    |a| r::Encryption::new(a.peer).into(),
    |a| r::Prepare::new(a.peer).into(),
    |_| r::Deposit::new().into(),
    |a| r::Unpin::new(a.peer).into(),
    |a| r::Broadcast::new(a.bytes).into(),
    |_| r::Status::new().into(),
    |_| r::Peers::new().into(),
    |a| r::LookUp::new(Hex(a.peer.0.handle().0.into())).into(),
    |_| r::Invite::new().into(),
    |_| r::Invites::new().into(),
    |a| r::CancelInvite::new(format!("tom://{}", a.place)).into(),
    |a| r::Join::new(format!("tom://{}", a.place)).into(),
    |a| r::Keep::new(a.place).into(),
    |a| r::Dial::new(a.place).retry(a.coin).into(),
    |a| r::Anchor::new().of(Some(a.peer)).into(),
    |a| r::SetAnchor::new(a.bytes).unconfirmed(a.coin).into(),
    |a| r::OpenPort::new(a.name).allow(vec![a.peer]).into(),
    |a| r::ClosePort::new(a.name).into(),
    |_| r::Ports::new().into(),
    |a| r::Block::new(a.peer).into(),
    |a| r::Unblock::new(a.peer).into(),
    |_| r::Blocked::new().into(),
    |a| r::SlowStrangers::new(a.coin).into(),
    |_| r::Contacts::new().into(),
    |a| r::People::new().also(vec![a.peer]).into(),
    |a| r::SetName::new(a.name, a.peer).into(),
    |a| r::RemoveName::new(a.name).into(),
    |a| r::SetVerified::new(a.peer, a.coin).into(),
    |a| r::SafetyNumber::new(a.peer).into(),
    |_| r::SignRetirement::new().into(),
    |a| r::Retire::new(a.statement).into(),
    |_| r::Retirements::new().into(),
    |a| r::Serve::new(a.name).public(true).list(a.coin).into(),
    |a| r::Unserve::new(a.name).into(),
    |_| r::Services::new().into(),
    |a| r::Accept::new(a.name).into(),
    |a| r::ReplyTo::new(a.stream, a.bytes).into(),
    |a| r::Connect::new(a.name).to(vec![a.peer]).into(),
    |a| r::Call::new(a.name, a.bytes).to(vec![a.peer]).idempotent(a.coin).into(),
    |a| r::StreamRead::new(a.stream).into(),
    |a| r::StreamWrite::new(a.stream, a.bytes).end(a.coin).into(),
    |a| r::StreamWait::new(a.stream).into(),
    |a| r::StreamClose::new(a.stream).into(),
    |a| r::Find::new(a.name).into(),
    |a| r::Grant::new(a.peer, a.name).into(),
    |_| r::Grants::new().into(),
    |a| r::Revoke::new(a.grant).providers(vec![a.peer]).into(),
    |_| r::ConfirmGrants::new().into(),
    |a| r::SendFile::new(a.peer, a.path).into(),
    |a| r::GetFile::new(a.transfer, INBOX.into()).into(),
    |a| r::CancelTransfer::new(a.transfer).into(),
    |_| r::Transfers::new().into(),
    |a| r::TransferStatus::new(a.transfer).into(),
    |_| r::Offers::new().into(),
    |a| r::CreateGroup::new(a.name).into(),
    |_| r::Groups::new().into(),
    |a| r::Members::new(a.group).into(),
    |a| r::InviteMember::new(a.group, a.peer).into(),
    |a| r::AcceptInvitation::new(a.group).into(),
    |a| r::DeclineInvitation::new(a.group).into(),
    |a| r::RemoveMember::new(a.group, a.peer).into(),
    |a| r::SetAdmin::new(a.group, a.peer, true).owner(a.coin).into(),
    |a| r::LeaveGroup::new(a.group).force(a.coin).into(),
    |a| r::Post::new(a.group, a.bytes).into(),
    |a| r::Posts::new(a.group).into(),
    |a| r::Proofs::new(a.group, a.post).into(),
    |a| r::PostFile::new(a.group, a.path).into(),
    |a| r::FetchFile::new(a.group, a.post, INBOX.into()).into(),
    |a| r::Subscribe::new(a.name).into(),
    |a| r::Unsubscribe::new(a.topic).into(),
    |_| r::Subscriptions::new().into(),
    |a| r::Publish::new(a.topic, a.bytes).into(),
    |a| r::Publications::new(a.topic).into(),
];

impl Player {
    /// Without a peer, the request has an address and a name that are new each time, so repeating it fills a table.
    pub(super) fn make_request(&mut self, node: u32, name: RequestName, peer: Option<u32>) -> Done {
        self.ensure_runs(node)?;
        match (name.as_str(), peer) {
            ("block", Some(peer)) => return self.act(Action::Block { node, peer }),
            ("unblock", Some(peer)) => return self.act(Action::Unblock { node, peer }),
            ("open_port", Some(peer)) => {
                let (port, only) = (PORT, Some(peer));
                return self.act(Action::OpenPort { node, port, only });
            }
            ("close_port", Some(_)) => return self.close_port(node, PORT),
            ("slow_strangers", _) => {
                let is_on = self.draw(4) == 0;
                return self.slow_strangers(node, is_on);
            }
            ("recall", _) => {
                let sent = self.notes.entry(node).or_default().sent;
                return self.recall(node, Reference(sent).into());
            }
            ("set_name" | "remove_name" | "set_verified", Some(peer)) => {
                return self.change_book(node, name.as_str(), peer);
            }
            ("confirm_grants", _) => {
                self.decide(node, r::ConfirmGrants::new())?;
                self.calls.confirm(node);
                self.calls.reopen(node);
                self.publishers.confirm(node);
                return Ok(());
            }
            ("unpin", Some(_)) => {
                self.note_fault("unpin", Some(node));
                self.faults.of_mut(node).unpinned = Some(self.now());
                self.pins.forget_pins(node);
            }
            ("connect" | "call", Some(peer)) => {
                let opened = &mut self.notes.entry(node).or_default().opened;
                *opened.entry(peer).or_default() += 1;
            }
            (_, None) => self.note_fault("fill", Some(node)),
            (_, Some(_)) => {}
        }
        if !UNDOING.contains(&name.as_str()) {
            self.notes.entry(node).or_default().number = self.draw(u64::MAX);
        }
        let request = MAKERS[name.index()](self.arguments(node, peer)?);
        assert_eq!(request.name(), name.as_str(), "`MAKERS` is out of order");
        let id = self.sim.request(node, request.clone())?;
        let why = match (&request, peer) {
            (Request::Submit(submit), Some(_)) if self.is_hunt() => Asked::Submit {
                requires_hybrid: submit.require_hybrid,
            },
            _ => Asked::Blindly,
        };
        self.asked.insert(id, why);
        self.judges
            .refusals
            .note_asked(scene!(self), node, id, name.as_str());
        self.judges
            .effects
            .note_asked(scene!(self), (node, id), request, peer);
        Ok(())
    }

    fn change_book(&mut self, node: u32, request: &str, peer: u32) -> Done {
        let (name, address) = (format!("node-{peer}"), self.address(peer));
        if request == "set_verified" {
            self.decide(node, r::SetVerified::new(address, true))?;
            self.pins.note_known(node, peer, "set_verified", true);
        } else if request == "set_name" {
            self.decide(node, r::SetName::new(name, address))?;
            self.pins.note_known(node, peer, "set_name", true);
        } else {
            self.decide(node, r::RemoveName::new(name))?;
            self.pins.note_known(node, peer, "set_name", false);
        }
        Ok(())
    }

    fn arguments(&mut self, node: u32, peer: Option<u32>) -> Done<Arguments> {
        let notes = self.notes.entry(node).or_default().clone();
        let number = notes.number;
        let bytes = Stream::new(number, "arguments").array();
        let (address, place, name) = match peer {
            Some(peer) => {
                let place = self.sim.peer(peer)?.to_string();
                (self.address(peer), place, "asked".to_owned())
            }
            None => {
                let address = Address(*SoftKeys::from_seed(bytes).public());
                let place = format!("{address}@192.0.2.1:4433");
                (address, place, format!("asked-{number}"))
            }
        };
        Ok(Arguments {
            peer: address,
            place,
            name,
            path: self.sim.create_file(node, FILE_SIZE)?,
            bytes: Hex(bytes.into()),
            statement: Statement::sign(&SoftKeys::from_seed(bytes)).to_text(),
            life_s: peer.is_none().then_some(SHORT_LIFE_S),
            coin: number.is_multiple_of(2),
            sent: Reference(notes.sent).into(),
            received: Reference(notes.received),
            stream: notes.stream,
            grant: Hex(notes.grant),
            transfer: Hex(notes.transfer),
            group: Hex(notes.group),
            post: Hex(notes.post),
            topic: Hex(notes.topic),
        })
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the others name nothing")]
    pub(super) fn note_for_requests(&mut self, node: u32, event: &Event) {
        match event {
            Event::Message(message) => {
                self.notes.entry(node).or_default().received = message.id.reference.0;
            }
            Event::Report(api::Event::Group { group, state, .. }) if *group != self.group.id() => {
                let notes = self.notes.entry(node).or_default();
                notes.group.clone_from(&group.0);
                notes.groups.insert(group.0.clone());
                if *state == GroupState::Invited
                    && let Some(inviter) = inviter_of(scene!(self), node, group)
                {
                    let notes = self.notes.entry(node).or_default();
                    notes.invitation = Some((inviter, group.clone()));
                    notes.inviters.insert((group.0.clone(), inviter));
                }
            }
            Event::Report(api::Event::Post { group, id, .. }) if *group != self.group.id() => {
                self.notes.entry(node).or_default().post = id.0.clone();
            }
            _ => {}
        }
    }
}

fn inviter_of(scene: &mut Scene<'_>, node: u32, group: &Hex) -> Option<u32> {
    let groups = scene.query(node, r::Groups::new()).ok()?;
    let is_it = |it: &&api::reply::Group| it.group == *group && it.state == GroupState::Invited;
    scene.sim.node_at(groups.iter().find(is_it)?.inviter?)
}
