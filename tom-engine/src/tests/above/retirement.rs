//! Spec: retirement. Node 1 has the stolen key, and goes on running as the thief. Node 4 is its person's new one.

use tom_core::api::MessageState;
use tom_core::identity::{Keys, PublicKey, SoftKeys};

use super::groups::Party;
use super::*;
use crate::Port;
use crate::api::TransferState;
use crate::contacts::MAX_RETIRED;
use crate::store_key::Kind;
use crate::wire::retirement::Statement;

const STOLEN: u8 = 1;
const FRIEND: u8 = 3;
const NEW: u8 = 4;

fn statement(number: u8) -> Statement {
    Statement::sign(&SoftKeys::from_seed([number; 32]))
}

pub(super) fn retire(number: u8, tell: &[u8]) -> request::Retire {
    let tell = tell.iter().copied().map(address).collect();
    request::Retire::new(statement(number).to_text()).tell(tell)
}

fn submit(to: u8) -> request::Submit {
    request::Submit::new(address(to), Hex(b"hello".into()))
}

impl Net {
    fn retirements(&mut self, number: u8) -> Vec<reply::Retirement> {
        reply_of!(Retirements, self.call(number, request::Retirements::new()))
    }

    fn times_told(&self, number: u8) -> usize {
        self.hosts[&number].count_events(|event| matches!(event, Event::Retired { .. }))
    }

    fn untold(&mut self) -> Vec<Address> {
        self.retirements(NEW).remove(0).untold
    }

    #[track_caller]
    fn assert_shut_out(&mut self) {
        let from_thief = self.send(STOLEN, FRIEND, b"it is me");
        self.run(20);
        assert!(!self.is_proven(STOLEN, from_thief));
        self.fails(FRIEND, submit(STOLEN), Code::Retired, "retired");
        let lift = request::Unblock::new(address(STOLEN));
        self.fails(FRIEND, lift, Code::Retired, "for good");
        let people = request::People::new().also(vec![address(STOLEN)]);
        assert!(!reply_of!(People, self.call(FRIEND, people))[0].verified);
    }
}

/// The friend has written to the stolen key.
fn friends() -> Net {
    let mut net = star([STOLEN, FRIEND, NEW]);
    net.send(FRIEND, STOLEN, b"hello");
    net.run(2);
    net
}

// Covers: RET-4
#[test]
fn a_retired_key_stays_shut_out_through_a_block_a_restart_and_a_backup() {
    let mut net = friends();
    net.ok(FRIEND, request::SetVerified::new(address(STOLEN), true));
    (net.host(FRIEND).engine).admit_only_contacts(Some(Vec::new()));
    for _ in 0..2 {
        net.ok(NEW, retire(STOLEN, &[FRIEND]));
        net.run(2);
        assert_eq!((net.times_told(FRIEND), net.untold()), (1, vec![]));
    }
    net.assert_shut_out();
    net.ok(FRIEND, request::Block::new(address(STOLEN)));
    assert!(reply_of!(Blocked, net.call(FRIEND, request::Blocked::new())).is_empty());
    net.start_end(FRIEND);
    net.assert_shut_out();
    let backup = net.back_up(FRIEND);
    net.start_from(FRIEND, backup);
    net.assert_shut_out();
    assert_eq!(net.times_told(FRIEND), 0);
}

#[test]
fn a_retirement_outlasts_the_record_of_a_block() {
    let mut net = friends();
    net.ok(FRIEND, request::Block::new(address(STOLEN)));
    net.ok(FRIEND, retire(STOLEN, &[]));
    net.stop(FRIEND);
    let block = Kind::Blocked.key(key(STOLEN).as_bytes());
    assert!(net.disks.get_mut(&FRIEND).unwrap().remove(&block).is_some());
    net.start_end(FRIEND);
    net.assert_shut_out();
}

// Covers: RET-5
#[test]
fn mail_is_recalled_and_a_late_proof_of_the_thief_counts_for_nothing() {
    for is_retired in [false, true] {
        let mut net = friends();
        net.host(STOLEN).disk_hangs = true;
        net.host(STOLEN).unread = Some(VecDeque::new());
        let [recalled, under_way] = [b"a", b"b"].map(|text| net.send(FRIEND, STOLEN, text));
        net.run(2);
        net.ok(FRIEND, request::Recall::new(recalled.into()));
        if is_retired {
            net.ok(FRIEND, retire(STOLEN, &[]));
            let has_expired = |event: &Event| matches!(event, Event::Message { id, state } if *id == under_way && state.0 == MessageState::Expired);
            assert_eq!(net.host(FRIEND).count_events(has_expired), 1);
        }
        let now = net.now;
        net.host(STOLEN).resume_disk(now);
        net.run(5);
        let proven = [recalled, under_way].map(|id| net.is_proven(FRIEND, id));
        assert_eq!(proven, [!is_retired; 2]);
    }
}

// Covers: RET-5
#[test]
fn mail_that_a_crash_has_left_for_a_retired_key_does_not_leave() {
    let mut net = friends();
    net.stop(STOLEN);
    net.send(FRIEND, STOLEN, b"a secret");
    net.stop(FRIEND);
    let record = Kind::Blocked.key(&statement(STOLEN).to_bytes());
    let disk = net.disks.get_mut(&FRIEND).unwrap();
    disk.insert(record, (0, 1, statement(STOLEN).to_bytes()));
    net.start_end(STOLEN);
    let before = net.host(STOLEN).received.len();
    net.start_end(FRIEND);
    net.run(30);
    assert_eq!(net.host(STOLEN).received.len(), before);
    assert!(net.waits(FRIEND).is_empty());
}

// Covers: RET-6
#[test]
fn grants_streams_and_transfers_end_and_no_request_relies_on_the_key() {
    let mut net = super::files::offered();
    net.serve(&[], false);
    let grant = request::Grant::new(address(STOLEN), "echo".into());
    let given = reply_of!(Granted, net.call(FRIEND, grant.clone())).grant;
    net.ok(STOLEN, connect().grant(Some(given.clone())));
    let stream = net.accept().stream;

    net.ok(FRIEND, retire(STOLEN, &[]));
    assert!(net.call(FRIEND, request::StreamRead::new(stream)).is_err());
    assert!(reply_of!(Grants, net.call(FRIEND, request::Grants::new())).is_empty());
    let offer = net.transfers(FRIEND).remove(0);
    assert_eq!(offer.state, TransferState::Cancelled);
    assert_eq!(offer.code, Some(Code::Retired));
    assert!(net.call(STOLEN, connect().grant(Some(given))).is_err());

    let (thief, owned) = (address(STOLEN), format!("echo@{}", key(STOLEN)));
    let requests: [Request; 7] = [
        grant.into(),
        connect().to(vec![thief]).into(),
        request::Connect::new(owned.clone()).into(),
        request::Subscribe::new(owned).into(),
        request::SendFile::new(thief, "/out/box".into()).into(),
        request::SetVerified::new(thief, true).into(),
        request::Join::new(format!("tom://{}@127.0.0.1:1", key(STOLEN))).into(),
    ];
    for request in requests {
        net.fails(FRIEND, request, Code::Retired, "retired");
    }
}

// Covers: RET-3, RET-9
#[test]
fn a_forged_statement_or_one_about_a_stranger_changes_nothing() {
    let mut net = friends();
    let mut forged = statement(NEW).to_bytes();
    forged[..32].copy_from_slice(key(STOLEN).as_bytes());
    let cx: &mut dyn crate::context::Context = &mut net.host(NEW).engine.messenger;
    cx.send_notice(key(FRIEND), Port::REVOCATIONS, &forged)
        .unwrap();
    let damaged = request::Retire::new(statement(STOLEN).to_text().replace('y', "b"));
    net.fails(FRIEND, damaged, Code::Invalid, "damaged");
    net.ok(NEW, retire(9, &[FRIEND]));
    net.run(30);
    assert!(net.retirements(FRIEND).is_empty());
    assert!(net.retirements(NEW)[0].declining.is_empty());
    net.run(100);
    let retirement = net.retirements(NEW).remove(0);
    assert_eq!(
        [retirement.untold, retirement.declining],
        [[address(FRIEND)]; 2]
    );
    assert!(retirement.outdated.is_empty());

    net.ok(NEW, retire(9, &[]).stop_telling(true));
    assert!(net.untold().is_empty() && net.waits(NEW).len() == 1);
}

// Covers: RET-8
#[test]
fn a_contact_that_was_away_for_a_month_hears_it() {
    let mut net = friends();
    net.stop(FRIEND);
    net.ok(NEW, retire(STOLEN, &[FRIEND]));
    for _ in 0..3 {
        net.now = net.now.plus(Span::from_secs(10 * 86_400));
        net.run(130);
        net.start_end(NEW);
    }
    let retirement = net.retirements(NEW).remove(0);
    assert!(retirement.untold == [address(FRIEND)] && retirement.declining.is_empty());
    net.start_end(FRIEND);
    net.run_until(60, |net| net.times_told(FRIEND) == 1);
    net.run(2);
    assert!(net.untold().is_empty());
}

#[test]
fn a_node_tells_everybody_of_its_own_key_but_those_whom_it_has_blocked() {
    let mut net = friends();
    for peer in [FRIEND, NEW] {
        net.send(STOLEN, peer, b"hello");
    }
    net.ok(STOLEN, request::Block::new(address(NEW)));
    let signed = reply_of!(Retirement, net.call(STOLEN, request::SignRetirement::new()));
    assert_eq!(signed.untold, [address(FRIEND)]);
    net.run(5);
    assert!(net.retirements(STOLEN).is_empty() && net.times_told(FRIEND) == 0);

    for _ in 0..2 {
        net.ok(STOLEN, request::Retire::new(signed.statement.clone()));
        net.run(5);
    }
    assert_eq!([STOLEN, FRIEND].map(|at| net.times_told(at)), [1, 1]);
    assert!(net.retirements(STOLEN)[0].untold.is_empty());
}

// Covers: RET-8
#[test]
fn absent_contacts_leave_half_of_the_outbox_and_hold_up_nobody_for_good() {
    let mut net = friends();
    let absent =
        |number: u32| *SoftKeys::from_seed(crate::wire::hash(&[&number.to_le_bytes()])).public();
    let mut tell: Vec<Address> = (0..520).map(|number| absent(number).into()).collect();
    tell.push(address(FRIEND));
    net.ok(NEW, retire(STOLEN, &[]).tell(tell.clone()));
    let outbox = net
        .host(NEW)
        .engine
        .messenger
        .base
        .capacity(tom_core::error::TableName::Outbox);
    assert_eq!(net.host(NEW).engine.outbox().len(), outbox as usize / 2);
    for _ in 0..4 {
        net.now = net.now.plus(Span::from_secs(90_000));
        net.run(62);
    }
    assert_eq!(net.times_told(FRIEND), 1);

    let crowd: Vec<Address> = (520..16_400).map(|number| absent(number).into()).collect();
    net.fails(
        NEW,
        retire(STOLEN, &[]).tell(crowd),
        Code::Limit,
        "only at this node",
    );
}

// Covers: RET-3
#[test]
fn keys_that_others_have_named_get_half_of_the_table() {
    let mut party = Party::new(10..12, &[FRIEND, NEW]);
    party.net.send(10, FRIEND, b"hello");
    let mut numbers = 0_usize..;
    let mut fill = |net: &mut Net, len: usize| {
        let retired = &mut net.host(11).engine.messenger.contacts.retired;
        let keys = numbers.by_ref().filter_map(|number| {
            PublicKey::from_bytes(crate::wire::hash(&[&number.to_le_bytes()])).ok()
        });
        let any = statement(9);
        for key in keys.take(len - retired.len()) {
            retired.insert(key, any);
        }
    };
    let net = &mut party.net;
    net.send(11, FRIEND, b"hello");
    fill(net, MAX_RETIRED / 2);
    for retired in [10, FRIEND] {
        net.ok(NEW, retire(retired, &[11]));
    }
    net.run(30);
    let contacts = &net.host(11).engine.messenger.contacts;
    assert!(contacts.is_retired(&key(FRIEND)) && !contacts.is_retired(&key(10)));
    net.send(11, NEW, b"hello");
    fill(net, MAX_RETIRED);
    net.ok(10, retire(NEW, &[11]));
    net.run(30);
    let retired = &net.host(11).engine.messenger.contacts.retired;
    assert_eq!(retired.len(), MAX_RETIRED);
    assert_eq!(net.retirements(10)[0].untold, [address(11)]);
    net.fails(11, retire(10, &[]), Code::Limit, "block this one");
}

impl Party {
    fn try_post(&mut self, author: u8) -> Result<Reply, RequestError> {
        let post = request::Post::new(self.id.clone(), Hex(b"secret".into()));
        self.net.call(author, post)
    }
}

// Covers: RET-7
#[test]
fn a_member_tells_the_owner_who_removes_the_key_and_no_post_reaches_it() {
    for members in [10..14, 10..20] {
        let mut party = Party::new(members.clone(), &[]);
        party.net.stop(10);
        party.net.ok(11, retire(12, &[]));
        assert_eq!(party.try_post(11).is_ok(), members.len() <= 8);
        party.net.start_end(10);
        party.net.run(60);
        assert_eq!(party.describe(13).members as usize, members.len() - 1);
        party.try_post(11).unwrap();
        party.net.run(30);
        assert!(party.read(12).is_empty() && !party.read(13).is_empty());
    }
}

// Covers: RET-7
#[test]
fn a_group_pauses_until_a_retired_admin_is_removed() {
    let mut party = Party::new(10..14, &[]);
    let promote = request::SetAdmin::new(party.id.clone(), address(12), true);
    party.net.ok(10, promote);
    party.net.run(5);
    party.net.stop(10);
    party.net.ok(11, retire(12, &[]));
    party.post(13, "meanwhile");
    party.net.run(5);
    assert_eq!(party.try_post(11).unwrap_err().code(), Code::Retired);
    assert_eq!(party.describe(11).retired_admin, Some(address(12)));
    assert!(party.read(11).is_empty());

    party.net.start_end(10);
    party.net.run(1_200);
    assert!(party.roster(11).logs[1].is_sealed);
    assert_eq!(party.read(11), ["meanwhile"]);
    party.try_post(11).unwrap();
}

#[test]
fn an_heir_invites_nobody_to_a_group_whose_founder_is_retired() {
    let mut party = Party::new(10..12, &[NEW]);
    let hand_over = request::SetAdmin::new(party.id.clone(), address(11), true).owner(true);
    party.net.ok(10, hand_over);
    party.net.run(5);
    party.net.ok(11, retire(10, &[]));
    let invite = request::InviteMember::new(party.id.clone(), address(NEW));
    party
        .net
        .fails(11, invite, Code::Retired, "start a new one");
}

// Covers: RET-7
#[test]
fn a_group_ends_with_the_key_of_its_founder() {
    let mut party = Party::new(10..12, &[NEW]);
    party.net.ok(11, retire(10, &[]));
    party.add(10, NEW);
    party.post(NEW, "from the thief's other key");
    party.net.run(30);
    assert!(party.read(11).is_empty());
    let error = party.try_post(11).unwrap_err();
    assert!(error.to_string().ends_with("start a new one"), "{error}");
}
