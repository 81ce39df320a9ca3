//! Spec: ports, "Who may".

use super::groups::Party;
use super::*;
use crate::store_key::Kind;
use crate::{Invite, Port};

/// The node whose doors are tried.
const HOME: u8 = 3;
/// The owner of a group that it is in.
const OWNER: u8 = 1;

/// What the user of `HOME` has decided about somebody. Each is a node with that number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Rule {
    Stranger = 10,
    Contact,
    /// It would pass by every other rule.
    Blocked,
    FellowMember,
    /// The port and the service that are not public list it.
    Listed,
    Granted,
    Revoked,
    PassedOn,
    PassedOnByBlocked,
    PassedOnByRevoked,
}
use Rule::*;

const RULES: [Rule; 10] = [
    Stranger,
    Contact,
    Blocked,
    FellowMember,
    Listed,
    Granted,
    Revoked,
    PassedOn,
    PassedOnByBlocked,
    PassedOnByRevoked,
];

#[derive(Clone, Copy, Debug)]
enum Door {
    Handshake,
    Message,
    PublicPort,
    ListedPort,
    Offer,
    Invitation,
    Post,
    Stream,
    Call,
    PublicService,
    OpenTopic,
    OwnedTopic,
}

/// Messages come again, since no other door may have made a contact. Handshakes come last, since they restart a node.
const DOORS: [Door; 13] = [
    Door::Message,
    Door::PublicPort,
    Door::ListedPort,
    Door::Offer,
    Door::Invitation,
    Door::Post,
    Door::Stream,
    Door::Call,
    Door::PublicService,
    Door::OpenTopic,
    Door::OwnedTopic,
    Door::Message,
    Door::Handshake,
];

/// The table of PRT-12.
fn should_pass(door: Door, rule: Rule, takes_only_contacts: bool) -> bool {
    match door {
        _ if rule == Blocked => false,
        Door::Handshake | Door::PublicService | Door::OpenTopic => true,
        Door::Message | Door::PublicPort | Door::Offer | Door::Invitation => {
            rule == Contact || !takes_only_contacts
        }
        Door::ListedPort => rule == Listed,
        Door::Post => rule == FellowMember,
        Door::Stream | Door::Call => [Listed, Granted, PassedOn].contains(&rule),
        Door::OwnedTopic => [Granted, PassedOn].contains(&rule),
    }
}

fn grant(holder: u8) -> request::Grant {
    request::Grant::new(address(holder), "echo".into())
}

fn sign(net: &mut Net, signer: u8, grant: request::Grant) -> Hex {
    reply_of!(Granted, net.call(signer, grant)).grant
}

/// Topics need a directory, so the relay gets ports.
fn start_directory(net: &mut Net) {
    net.start(RELAY, Settings::default(), Config::default());
    net.run(60);
}

/// `HOME` subscribes too. Returns the topic's id.
fn subscribe(net: &mut Net, name: &str, others: &[u8]) -> Hex {
    let mut id = Hex(Vec::new());
    for &number in [HOME].iter().chain(others) {
        let subscribed = net.call(number, request::Subscribe::new(name.into()));
        id = reply_of!(Subscription, subscribed).topic;
        net.run(20);
    }
    id
}

fn owned_topic() -> String {
    format!("echo@{}", address(HOME))
}

fn is_published(net: &mut Net, from: u8, topic: &Hex, grant: Option<Hex>) -> bool {
    let publish = request::Publish::new(topic.clone(), Hex(b"news".into()));
    let _its_own_node_may_refuse = net.call(from, publish.grant(grant));
    net.run(5);
    let heard = net.call(HOME, request::Publications::new(topic.clone()));
    let heard = reply_of!(Publications, heard);
    heard.iter().any(|item| item.publisher == address(from))
}

/// Whether the application that offers `service` hears of this request.
fn is_served(net: &mut Net, from: u8, service: &str, request: impl Into<Request>) -> bool {
    let accepting = net.begin(HOME, request::Accept::new(service.into()));
    net.begin(from, request);
    net.run(15);
    net.host(HOME).engine.cancel(accepting);
    net.has_reply(HOME, accepting)
}

fn is_delivered(net: &mut Net, from: u8, port: Port) -> bool {
    let (now, message) = (net.now, Outgoing::new(key(HOME), b"hello"));
    let sender = &mut net.host(from).engine;
    let id = sender.send_on(now, port, false, message).unwrap();
    net.run(15);
    net.is_proven(from, id)
}

/// `from` forgets its sessions first.
fn gets_a_session(net: &mut Net, from: u8) -> bool {
    net.host(from).disk.retain(|key, _| key.is_above());
    net.start_end(from);
    net.run(60);
    net.send(from, HOME, b"hello");
    net.run(15);
    let peer = address(HOME);
    net.host(from).events.contains(&Event::Session { peer })
}

fn offer_of(net: &mut Net, from: u8) -> Option<Hex> {
    net.files.all.insert("/out/note".into(), Some(noise(9)));
    let offer = request::SendFile::new(address(HOME), "/out/note".into());
    net.ok(from, offer);
    net.run(15);
    let transfers = reply_of!(Transfers, net.call(HOME, request::Transfers::new()));
    let mut transfers = transfers.into_iter();
    let offer = transfers.find(|transfer| transfer.peer == address(from));
    offer.map(|offer| offer.id)
}

fn has_group(net: &mut Net, id: &Hex) -> bool {
    let groups = reply_of!(Groups, net.call(HOME, request::Groups::new()));
    groups.iter().any(|group| group.group == *id)
}

fn invitation_of(net: &mut Net, from: u8) -> Option<Hex> {
    let created = net.call(from, request::CreateGroup::new("Mine".into()));
    let id = reply_of!(Group, created).group;
    net.ok(from, request::InviteMember::new(id.clone(), address(HOME)));
    net.run(15);
    has_group(net, &id).then_some(id)
}

/// `HOME` with all its doors, and one node for each rule.
struct House {
    party: Party,
    grants: BTreeMap<u8, Hex>,
    open_topic: Hex,
    owned_topic: Hex,
}

impl House {
    fn new() -> Self {
        let visitors = RULES.map(|rule| rule as u8);
        let mut party = Party::new(OWNER..OWNER + 1, &[&[HOME][..], &visitors].concat());
        for member in [HOME, FellowMember as u8, Blocked as u8] {
            party.add(OWNER, member);
        }
        party.post(FellowMember as u8, "this gets a receipt");

        let net = &mut party.net;
        start_directory(net);
        let open_topic = subscribe(net, "news", &visitors);
        let owned_topic = subscribe(net, &owned_topic(), &visitors);
        let listed = [Listed as u8, Blocked as u8];
        net.serve(&listed, false);
        net.ok(HOME, request::Serve::new("public".into()).public(true));
        net.ok(HOME, request::OpenPort::new("public".into()).public(true));
        let port = request::OpenPort::new("listed".into());
        net.ok(HOME, port.allow(listed.map(address).into()));
        net.send(HOME, Contact as u8, b"hello");
        net.send(HOME, Blocked as u8, b"hello");

        let mut grants = BTreeMap::new();
        let chains = [
            (Granted, PassedOn),
            (Blocked, PassedOnByBlocked),
            (Revoked, PassedOnByRevoked),
        ];
        for (first, second) in chains.map(|(first, second)| (first as u8, second as u8)) {
            let given = sign(net, HOME, grant(first).depth(1));
            let passed_on = sign(net, first, grant(second).parent(Some(given.clone())));
            grants.extend([(first, given), (second, passed_on)]);
        }
        net.run(5);
        net.ok(HOME, request::Revoke::new(grants[&(Revoked as u8)].clone()));
        net.ok(HOME, request::Block::new(address(Blocked as u8)));
        Self {
            party,
            grants,
            open_topic,
            owned_topic,
        }
    }

    fn passes(&mut self, door: Door, from: u8) -> bool {
        let (net, grant) = (&mut self.party.net, self.grants.get(&from).cloned());
        match door {
            Door::Handshake => gets_a_session(net, from),
            Door::Message => is_delivered(net, from, Port::default()),
            Door::PublicPort => is_delivered(net, from, Port::named("public").unwrap()),
            Door::ListedPort => is_delivered(net, from, Port::named("listed").unwrap()),
            Door::Offer => offer_of(net, from).is_some(),
            Door::Invitation => invitation_of(net, from).is_some(),
            Door::Post => {
                let text = format!("by {from}");
                let post = request::Post::new(self.party.id.clone(), Hex(text.clone().into()));
                let _only_a_member_can = net.call(from, post);
                net.run(15);
                self.party.read(HOME).contains(&text)
            }
            Door::Stream => is_served(net, from, "echo", connect().grant(grant)),
            Door::Call => is_served(net, from, "echo", call(b"hello").grant(grant)),
            Door::PublicService => {
                let connect = request::Connect::new("public".into()).to(vec![address(HOME)]);
                is_served(net, from, "public", connect.grant(grant))
            }
            Door::OpenTopic => is_published(net, from, &self.open_topic, None),
            Door::OwnedTopic => is_published(net, from, &self.owned_topic, grant),
        }
    }
}

fn take_only_contacts(net: &mut Net) {
    net.host(HOME).engine.admit_only_contacts(Some(Vec::new()));
}

// Covers: PRT-12, PRT-14
#[test]
fn every_door_lets_in_those_whom_the_rules_name_and_nobody_else() {
    let mut wrong = Vec::new();
    for takes_only_contacts in [false, true] {
        let mut house = House::new();
        if takes_only_contacts {
            take_only_contacts(&mut house.party.net);
        }
        for door in DOORS {
            for rule in RULES {
                let has_passed = house.passes(door, rule as u8);
                if has_passed != should_pass(door, rule, takes_only_contacts) {
                    wrong.push((door, rule, takes_only_contacts, has_passed));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:?}");
}

/// Restarts `HOME`, and gives those that it then takes for contacts.
fn contacts_among(net: &mut Net, numbers: impl IntoIterator<Item = u8>) -> Vec<u8> {
    net.start_end(HOME);
    take_only_contacts(net);
    let numbers = numbers.into_iter();
    numbers
        .filter(|from| is_delivered(net, *from, Port::default()))
        .collect()
}

// Covers: PRT-13
#[test]
fn nothing_that_a_node_sends_by_itself_makes_a_contact() {
    let mut party = Party::new(10..12, &[HOME, 12, 13, 14, 15]);
    party.add(10, HOME);
    let (group, net) = (party.id.clone(), &mut party.net);

    net.files.all.insert("/out/plan".into(), Some(noise(9)));
    let post = request::PostFile::new(group.clone(), "/out/plan".into());
    let post = reply_of!(Post, net.call(11, post)).id;
    net.run(5);
    net.ok(HOME, request::FetchFile::new(group, post, "/in".into()));

    let offer = offer_of(net, 12).unwrap();
    net.ok(HOME, request::CancelTransfer::new(offer));
    let invitation = invitation_of(net, 13).unwrap();
    net.ok(HOME, request::DeclineInvitation::new(invitation));
    let answer = request::Submit::new(address(14), Hex(b"away".into()));
    net.ok(HOME, answer.automatic(true));
    let revoke = request::Revoke::new(sign(net, HOME, grant(15)));
    net.ok(HOME, revoke.providers(vec![address(15)]));
    net.run(15);
    assert_eq!(contacts_among(net, 10..16), [0; 0]);
}

// Covers: PRT-13
#[test]
fn writing_offering_inviting_and_joining_make_contacts_that_outlast_the_sessions() {
    let mut party = Party::new(HOME..HOME + 1, &[10, 11, 12, 13, 14]);
    party.invite(HOME, 10);
    let net = &mut party.net;
    net.send(HOME, 11, b"hello");
    net.files.all.insert("/out/plan".into(), Some(noise(9)));
    net.ok(
        HOME,
        request::SendFile::new(address(12), "/out/plan".into()),
    );
    // Its maker chooses the relays that an invite names.
    let through_relay = format!("{},{}", peer(13), peer(14));
    let invite = Invite::new(through_relay.parse().unwrap(), None);
    net.ok(HOME, request::Join::new(invite.to_string()));
    net.run(15);
    let disk = &mut net.host(HOME).disk;
    disk.retain(|key, _| key.is_above());
    assert_eq!(contacts_among(net, 10..15), [10, 11, 12, 13]);
}

// Covers: PRT-13
#[test]
fn a_store_without_a_list_keeps_the_contacts_that_it_can_tell_from_fellow_members() {
    let mut party = Party::new(10..12, &[HOME, 12, 13, 14]);
    party.add(10, HOME);
    party.post(11, "this gets a receipt");
    let net = &mut party.net;
    net.send(HOME, 12, b"hello");
    net.send(14, HOME, b"never answered");
    net.run(15);
    let mut memory = Contacts::default();
    memory.met(vec![peer(13)], |_| true);
    let memory = memory.take_changed().unwrap().into_bytes();
    let disk = &mut net.host(HOME).disk;
    disk.retain(|key, _| Kind::of(*key) != Some(Kind::Contact));
    disk.insert(StoreKey([0xfe; 17]), (0, 1, memory));
    for _restart in 0..2 {
        assert_eq!(contacts_among(net, 10..15), [12, 13]);
    }
}

// Covers: SRV-17
#[test]
fn a_block_ends_the_streams_of_those_to_whom_the_blocked_has_passed_a_grant() {
    let mut net = star([1, HOME, 4]);
    net.serve(&[], false);
    let given = sign(&mut net, HOME, grant(1).depth(1));
    let passed_on = sign(&mut net, 1, grant(4).parent(Some(given)));
    let (_, stream) = net.stream(4, connect().grant(Some(passed_on)));
    net.ok(HOME, request::Block::new(address(1)));
    assert!(net.call(HOME, request::StreamRead::new(stream)).is_err());
}

#[test]
fn a_block_drops_the_invitations_of_the_blocked() {
    let mut net = star([1, HOME]);
    let group = invitation_of(&mut net, 1).unwrap();
    net.ok(HOME, request::Block::new(address(1)));
    assert!(!has_group(&mut net, &group));
}

// Covers: SRV-16
#[test]
fn a_grant_for_a_topic_opens_no_service_and_one_for_a_service_no_topic() {
    let mut net = star([HOME, 10, 11, 12, 13, 14]);
    start_directory(&mut net);
    net.serve(&[], false);
    let topic = subscribe(&mut net, &owned_topic(), &[10, 11, 12, 13, 14]);
    let for_topic = sign(&mut net, HOME, grant(10).only_topic(true).depth(1));
    let for_service = sign(&mut net, HOME, grant(11).only_service(true).depth(3));
    let passed_on = sign(&mut net, 10, grant(12).parent(Some(for_topic.clone())));
    let last = sign(&mut net, HOME, grant(13).only_service(true));
    net.refuses(13, grant(14).parent(Some(last.clone())), "depth");
    let for_both = sign(&mut net, HOME, grant(14));
    let grants = [for_topic, for_service, passed_on, last, for_both];
    let mut opened = Vec::new();
    for (holder, grant) in (10..).zip(grants.map(Some)) {
        let has_served = is_served(&mut net, holder, "echo", connect().grant(grant.clone()));
        opened.push((has_served, is_published(&mut net, holder, &topic, grant)));
    }
    let (service, topic, both) = ((true, false), (false, true), (true, true));
    assert_eq!(opened, [topic, service, topic, service, both]);
}
