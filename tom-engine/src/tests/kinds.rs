//! Closed nodes, leaves and runs with other settings keep the promises about mail. Spec CUS-24 to CUS-26, DRV-43, DRV-46.

use tom_core::api::RecordKind;
use tom_core::config::{CARRIED_BY_ALL, Profile};
use tom_core::identity::SoftKeys;

use super::*;
use crate::Setup;
use crate::api::{Hex, Id, request};
use crate::wire::retirement::Statement;

const SEED: u8 = 1;
const ANN: u8 = 101;
const BEN: u8 = 102;

fn closed() -> Setup {
    let mut setup = Setup::durable();
    setup.settings.open = None;
    setup
}

fn leaf() -> Setup {
    let mut setup = Setup::durable();
    let network = NetworkSettings::default().custody(0).service(0);
    setup.settings = setup.settings.profile(Profile::Leaf).open(Some(network));
    setup
}

/// What an engine of the bindings is without the option `member`.
fn no_member() -> Setup {
    let mut setup = closed();
    setup.settings = setup.settings.hybrid(None).traversal(None);
    setup.settings.max_envelope = CARRIED_BY_ALL;
    setup
}

fn start(net: &mut Net, number: u8, setup: Setup) {
    let is_closed = setup.settings.open.is_none();
    net.start(number, setup.settings.deposits(true), setup.config);
    if is_closed {
        net.keep(number, SEED);
    } else if number != SEED {
        net.host(number).engine.join(peer(SEED)).unwrap();
    }
}

/// Members, and Ann and Ben, who have written to each other. Ben has left.
fn town(members: u8, ann: Setup, ben: Setup) -> Net {
    let mut net = Net::new();
    for number in 1..=members {
        start(&mut net, number, Setup::durable());
        net.run(1);
    }
    start(&mut net, ANN, ann);
    start(&mut net, BEN, ben);
    net.run(60);
    for (from, to) in [(BEN, ANN), (ANN, BEN)] {
        let id = net.send(from, to, b"hi");
        net.run_until(30, |net| net.is_proven(from, id));
    }
    net.stop(BEN);
    net.run(60);
    net
}

/// Ann leaves, and Ben comes for a minute.
fn take_turns(net: &mut Net, ben: Setup) {
    net.stop(ANN);
    net.run(60);
    start(net, BEN, ben);
    net.run(60);
}

fn recall(net: &mut Net, id: MessageId) {
    net.call(ANN, request::Recall::new(Id::from(id))).unwrap();
}

fn recalling_at(net: &mut Net, id: MessageId) -> u32 {
    let path = net.host(ANN).engine.messenger.path(id.reference());
    path.unwrap().recalling_at.unwrap()
}

fn declined(net: &mut Net, number: u8) -> Vec<String> {
    let declines = net.host(number).engine.status().declines;
    declines.into_iter().map(|it| it.promise).collect()
}

fn is_list(key: &StoreKey) -> bool {
    key.0[0] == RecordKind::Custody.code() && key.0[9] == 1
}

/// The nodes whose disk has an envelope of another node, also those that are off.
fn holders(net: &Net) -> Vec<u8> {
    let running = net.hosts.iter().map(|(number, host)| (number, &host.disk));
    let holds = |disk: &Disk| {
        let mut records = disk.iter();
        records.any(|(key, (.., bytes))| key.0[0] == RecordKind::Custody.code() && bytes[1] == 0)
    };
    let all = running.chain(&net.disks);
    all.filter(|(_, disk)| holds(disk))
        .map(|(number, _)| *number)
        .collect()
}

/// Runs until Ann says that her recall is complete, and checks that it is.
fn await_true_confirmation(net: &mut Net, id: MessageId) {
    for _ in 0..6_000 {
        if recalling_at(net, id) == 0 {
            return assert_eq!(holders(net), [0; 0]);
        }
        net.run_while(DELAY, |_| true);
    }
    panic!("{} have not confirmed", recalling_at(net, id));
}

// Covers: CUS-24
#[test]
fn the_mail_of_every_kind_of_node_outlasts_its_turn() {
    let without_store = |setup: Setup| setup.with_store(false);
    for ann in [closed(), leaf(), no_member(), without_store(closed())] {
        let mut net = town(12, ann, Setup::durable());
        net.offer((ANN, BEN), 0..3, 100);
        net.run(10);
        let is_not_kept = |event: &Event| matches!(event, Event::NotKept { .. });
        assert_eq!(net.host(ANN).count_events(is_not_kept), 0);
        take_turns(&mut net, Setup::durable());
        assert_in_order(net.host(BEN), 3);
    }
}

// Covers: CUS-24
#[test]
fn a_closed_node_links_only_to_its_peer() {
    let mut net = town(12, closed(), Setup::durable());
    let id = net.send(ANN, BEN, b"regret");
    net.run(30);
    recall(&mut net, id);
    net.run(120);
    let peers: Vec<_> = net
        .host(ANN)
        .engine
        .links()
        .map(|(_, it)| it.peer)
        .collect();
    assert_eq!(peers, [key(SEED)]);
}

#[test]
fn among_closed_nodes_a_message_is_reported_as_not_kept_and_stored_once() {
    let mut net = Net::new();
    net.start(SEED, closed().settings, closed().config);
    start(&mut net, ANN, no_member());
    net.send(ANN, BEN, b"hello");
    net.run(30);
    assert_eq!(
        declined(&mut net, ANN),
        ["mail_for_it", "mail_from_it", "healing", "topics"]
    );
    let submit = request::Submit::new(key(SEED).into(), Hex(vec![1]));
    let reply = net.call(ANN, submit);
    assert!(matches!(reply, Ok(Reply::Submitted(it)) if it.given_up.is_some()));
    let ann = net.host(ANN);
    assert_eq!(
        ann.count_events(|it| matches!(it, Event::NotKept { .. })),
        1
    );
    assert!(
        ann.disk
            .keys()
            .all(|it| it.0[0] != RecordKind::Custody.code())
    );
}

// Covers: DEV-23
#[test]
fn holders_keep_all_messages_for_a_leaf_with_short_envelopes() {
    let mut ben = no_member();
    ben.settings.profile = Profile::Leaf;
    let mut net = town(1, Setup::durable(), ben.clone());
    net.offer((ANN, BEN), 0..3, 100);
    net.run(30);
    take_turns(&mut net, ben);
    assert_in_order(net.host(BEN), 3);
}

// Covers: CUS-25, CUS-26
#[test]
fn a_recall_is_called_complete_only_when_no_holder_is_left() {
    let kinds = [Setup::durable as fn() -> Setup, closed, leaf];
    for (members, kind) in [8, 25]
        .into_iter()
        .flat_map(|it| kinds.map(|kind| (it, kind)))
    {
        for restarts in [false, true] {
            // A second message would come with a skip notice, which the holders keep. Spec ORD-12.
            let mut net = town(members, kind(), Setup::durable());
            let id = net.send(ANN, BEN, b"regret");
            net.run(20);
            assert!(holders(&net).len() > 1);
            if restarts {
                start(&mut net, ANN, kind());
                net.run(30);
            }
            recall(&mut net, id);
            await_true_confirmation(&mut net, id);
        }
    }
}

// Covers: CUS-25, CUS-26
#[test]
fn any_holder_that_is_off_keeps_a_recall_open_until_it_is_back() {
    for turn in 0..4 {
        let mut net = town(16, closed(), Setup::durable());
        let id = net.send(ANN, BEN, b"regret");
        net.run(20);
        let beyond_her_peer: Vec<_> = holders(&net).into_iter().filter(|it| *it != SEED).collect();
        let holder = beyond_her_peer[turn % beyond_her_peer.len()];
        net.stop(holder);
        recall(&mut net, id);
        net.run(20);
        assert!(recalling_at(&mut net, id) > 0);
        start(&mut net, holder, Setup::durable());
        net.run(120);
        await_true_confirmation(&mut net, id);
    }
}

/// RET-5.
// Covers: RET-5
#[test]
fn a_retirement_counts_the_holder_that_may_still_hand_mail_to_the_thief() {
    let mut net = town(1, Setup::durable(), Setup::durable());
    net.send(ANN, BEN, b"a secret");
    net.run(20);
    net.stop(SEED);
    let statement = Statement::sign(&SoftKeys::from_seed([BEN; 32])).to_text();
    let retire = request::Retire::new(statement);
    net.call(ANN, retire.clone()).unwrap();
    let unconfirmed = |net: &mut Net| {
        net.run(120);
        let Ok(Reply::Retirements(all)) = net.call(ANN, request::Retirements::new()) else {
            panic!("no list");
        };
        (all[0].recalling_at, holders(net))
    };
    for _ in 0..2 {
        assert_eq!(unconfirmed(&mut net), (1, vec![SEED]));
        start(&mut net, ANN, Setup::durable());
    }
    let backup = net.back_up(ANN);
    start(&mut net, SEED, Setup::durable());
    assert_eq!(unconfirmed(&mut net), (0, vec![]));

    // Neither of these knows what it has sent before.
    net.stop(ANN);
    net.disks.insert(ANN, backup);
    start(&mut net, ANN, Setup::durable());
    assert_eq!(unconfirmed(&mut net).0, 1);
    net.now = net.now.plus(Span::from_secs(26 * 3_600));
    assert_eq!(unconfirmed(&mut net).0, 0);
    net.stop(ANN);
    net.disks.remove(&ANN);
    start(&mut net, ANN, Setup::volatile());
    net.call(ANN, retire).unwrap();
    assert_eq!(unconfirmed(&mut net).0, 1);
}

#[test]
fn a_recall_stays_open_across_a_restart_and_a_holders_run_without_its_store() {
    let mut net = town(1, Setup::durable(), Setup::durable());
    let id = net.send(ANN, BEN, b"regret");
    net.run(20);
    net.stop(SEED);
    let store = net.disks.remove(&SEED).unwrap();
    start(&mut net, SEED, Setup::volatile());
    recall(&mut net, id);
    for _ in 0..2 {
        net.run(120);
        assert!(net.is_linked(ANN, SEED) && recalling_at(&mut net, id) > 0);
        start(&mut net, ANN, Setup::durable());
    }
    net.stop(SEED);
    net.disks.insert(SEED, store);
    start(&mut net, SEED, Setup::durable());
    net.run(60);
    await_true_confirmation(&mut net, id);
}

#[test]
fn a_sender_of_any_kind_fetches_its_proof_in_a_short_visit() {
    for ann in [Setup::durable(), closed(), leaf()] {
        let mut net = town(3, ann.clone(), Setup::durable());
        let id = net.send(ANN, BEN, b"hello");
        net.run(20);
        take_turns(&mut net, Setup::durable());
        net.stop(BEN);
        start(&mut net, ANN, ann);
        net.run_until(15, |net| net.is_proven(ANN, id));
    }
}

// Covers: CUS-25, CUS-26
#[test]
fn a_recall_stays_open_if_the_store_does_not_say_who_holds_the_message() {
    let mut net = town(3, Setup::durable(), Setup::durable());
    let id = net.send(ANN, BEN, b"regret");
    net.run(20);
    net.stop(ANN);
    // The store has no such list.
    net.disks
        .get_mut(&ANN)
        .unwrap()
        .retain(|key, _| !is_list(key));
    start(&mut net, ANN, Setup::durable());
    net.run(30);
    recall(&mut net, id);
    net.run(60);
    assert_eq!((recalling_at(&mut net, id), holders(&net)), (1, vec![]));
}

/// Ann is closed, so only her peer knows the other holders. One of those is off while that peer loses what it knows.
fn recall_after_a_loss(lose: impl Fn(&mut Disk), pause_s: u64) {
    let mut net = town(8, closed(), Setup::durable());
    let id = net.send(ANN, BEN, b"regret");
    net.run(20);
    let hidden = holders(&net).into_iter().find(|it| *it != SEED).unwrap();
    net.stop(hidden);
    net.stop(SEED);
    lose(net.disks.get_mut(&SEED).unwrap());
    if pause_s == 0 {
        recall(&mut net, id);
    }
    start(&mut net, SEED, Setup::durable());
    if pause_s > 0 {
        net.run(pause_s);
        assert!(holders(&net).contains(&SEED));
        recall(&mut net, id);
    }
    net.run(900);
    assert!(net.is_linked(ANN, SEED) && holders(&net).contains(&hidden));
    assert!(recalling_at(&mut net, id) > 0);
}

// Covers: CUS-25, CUS-26
#[test]
fn a_holder_that_has_lost_its_disk_does_not_confirm_for_its_replicas() {
    recall_after_a_loss(Disk::clear, 0);
}

#[test]
fn a_holder_that_was_given_the_message_again_does_not_confirm_for_its_earlier_replicas() {
    recall_after_a_loss(Disk::clear, 300);
}

#[test]
fn a_holder_whose_store_has_no_list_does_not_confirm_for_its_replicas() {
    recall_after_a_loss(|disk| disk.retain(|key, _| !is_list(key)), 300);
}

#[test]
fn mail_for_more_recipients_than_a_holder_has_lists_leaves_room_for_its_own() {
    let mut small = Setup::durable();
    small.settings.open = Some(NetworkSettings::default().most(8).custody(64).compact(true));
    let mut net = town(1, small, Setup::durable());
    for stranger in 150..190 {
        net.send(SEED, stranger, b"anybody?");
    }
    net.run(60);
    let ann = net.host(ANN);
    assert!(ann.engine.status().network.kept > 16);
    assert_eq!(ann.disk.keys().filter(|key| is_list(key)).count(), 8);
    let id = net.send(ANN, BEN, b"regret");
    net.run(30);
    recall(&mut net, id);
    net.run(30);
    assert_eq!(recalling_at(&mut net, id), 0);
}

// Covers: DRV-43
#[test]
fn a_run_with_smaller_tables_recalls_nothing_and_erases_nothing() {
    let mut net = town(1, Setup::durable(), Setup::durable());
    assert_eq!(net.offer((ANN, BEN), 0..300, 100), 300);
    net.run(60);
    let mut small = Setup::durable();
    small.settings.open = Some(NetworkSettings::default().custody(128));
    net.may_refuse = true;
    net.capacities = Capacities::phone();
    for number in [SEED, ANN] {
        start(&mut net, number, small.clone());
    }
    net.run(60);
    assert_eq!(declined(&mut net, ANN), ["order"]);
    net.capacities = Capacities::desktop();
    start(&mut net, SEED, Setup::durable());
    take_turns(&mut net, Setup::durable());
    assert_eq!(net.host(BEN).received.len(), 300);
}

// Covers: LET-8
#[test]
fn a_run_without_hybrid_encryption_leaves_mail_with_its_holders() {
    let mut net = town(1, Setup::durable(), Setup::durable());
    net.offer((ANN, BEN), 0..1, 100);
    net.run(30);
    take_turns(&mut net, no_member());
    assert_eq!(net.host(BEN).received.len(), 0);
    take_turns(&mut net, Setup::durable());
    assert_in_order(net.host(BEN), 1);
}

// Covers: PRE-14
#[test]
fn mail_for_a_node_that_has_given_up_its_store_is_readable() {
    let mut classical = Setup::durable();
    classical.settings.hybrid = None;
    let mut net = town(1, classical, Setup::durable());
    net.disks.remove(&BEN);
    start(&mut net, BEN, closed().with_store(false));
    let id = net.send(ANN, BEN, b"again");
    net.run_until(120, |net| net.is_proven(ANN, id));
    net.stop(BEN);
    net.offer((ANN, BEN), 0..1, 100);
    net.run(30);
    take_turns(&mut net, Setup::volatile());
    assert_eq!(net.host(BEN).numbers(), [0]);
}

#[test]
fn mail_for_a_full_inbox_is_not_sealed_again_and_again() {
    let mut net = town(1, Setup::durable(), leaf());
    net.capacities = Capacities::desktop().inbox(16);
    start(&mut net, BEN, leaf());
    net.host(BEN).unread = Some(VecDeque::new());
    net.offer((ANN, BEN), 0..40, 100);
    net.run(3_600);
    // Each new key would add an envelope for each message.
    let kept = net.host(SEED).engine.status().network.kept;
    assert!((1..=2 * 40).contains(&kept), "{kept}");
}

#[test]
fn a_closed_node_heals_after_a_move_without_meeting_its_friend() {
    let mut net = town(3, Setup::durable(), closed());
    net.disks.remove(&BEN);
    for number in 0..3 {
        start(&mut net, ANN, Setup::durable());
        net.run(30);
        net.offer((ANN, BEN), number..number + 1, 100);
        net.run(30);
        take_turns(&mut net, closed());
        if net.host(BEN).numbers().contains(&number) {
            return assert!(number > 0, "his keys were not lost");
        }
        net.stop(BEN);
    }
    panic!("he reads nothing");
}

// Covers: DRV-46
#[test]
fn a_node_says_what_its_kind_gives_up() {
    let mut net = Net::new();
    start(&mut net, SEED, Setup::durable());
    start(&mut net, ANN, closed().with_store(false));
    for (node, expected) in [
        (SEED, &[][..]),
        (ANN, &["order", "blocks", "healing", "topics"]),
    ] {
        assert_eq!(declined(&mut net, node), expected);
        let block = net.call(node, request::Block::new(key(BEN).into()));
        let subscribe = net.call(node, request::Subscribe::new("news".into()));
        let (Ok(Reply::Done(block)), Ok(Reply::Subscription(topic))) = (block, subscribe) else {
            panic!("a request has failed");
        };
        let says = [block.given_up.is_some(), topic.given_up.is_some()];
        assert_eq!(says, [node == ANN; 2]);
    }
}

/// The key under which holders store the envelope that a node has deposited.
fn deposit_of(host: &Host) -> StoreKey {
    let is_own =
        |key: &StoreKey, bytes: &[u8]| key.0[0] == RecordKind::Custody.code() && bytes[1] == 1;
    let mut records = host.disk.iter();
    let own = records.find(|(key, (.., bytes))| is_own(key, bytes));
    *own.unwrap().0
}

/// Each sender writes to an absent friend, restarts and recalls. Returns how many were told that no holder is left.
fn recall_after_restarts(net: &mut Net, senders: Range<u8>) -> usize {
    let friend = |sender: u8| sender + senders.len() as u8;
    for sender in senders.clone() {
        start(net, sender, Setup::durable());
        start(net, friend(sender), Setup::durable());
    }
    net.run(15);
    for sender in senders.clone() {
        net.send(sender, friend(sender), b"hello");
    }
    net.run(8);
    senders.clone().for_each(|sender| net.stop(friend(sender)));
    net.run(5);
    let write = |sender| (sender, net.send(sender, friend(sender), b"regret"));
    let messages: Vec<_> = senders.clone().map(write).collect();
    net.run(20);
    let mut open = Vec::new();
    for (sender, id) in messages {
        open.push((sender, id, deposit_of(net.host(sender))));
        net.stop(sender);
    }
    net.run(30);
    senders
        .clone()
        .for_each(|sender| start(net, sender, Setup::durable()));
    net.run(30);
    for (sender, id, _) in &open {
        net.call(*sender, request::Recall::new(Id::from(*id)))
            .unwrap();
    }
    for _ in 0..400 {
        open.retain(|(sender, id, deposit)| {
            let path = net.host(*sender).engine.messenger.path(id.reference());
            let is_open = path.unwrap().recalling_at > Some(0);
            let mut disks = net
                .hosts
                .values()
                .map(|host| &host.disk)
                .chain(net.disks.values());
            let is_held =
                disks.any(|disk| disk.get(deposit).is_some_and(|(.., bytes)| bytes[1] == 0));
            assert!(is_open || !is_held, "the message of {sender} is still held");
            is_open
        });
        net.run_while(Span::from_millis(50), |_| true);
    }
    senders.clone().for_each(|sender| net.stop(sender));
    senders.len() - open.len()
}

#[test]
#[ignore = "takes minutes"]
fn none_of_a_thousand_recalls_after_a_restart_is_called_complete_too_early() {
    let mut complete = 0;
    for town in 0..10 {
        let mut net = Net::new();
        // A node's randomness depends on the time of its start.
        net.run(town);
        for number in 1..=25 {
            start(&mut net, number, Setup::durable());
            net.run(2);
        }
        net.run(240);
        for first in (30..230).step_by(20) {
            complete += recall_after_restarts(&mut net, first..first + 10);
        }
    }
    println!("{complete} of 1,000 were called complete within 20 s");
    assert!(complete >= 500, "{complete}");
}
