//! Every accepted message ends in an outcome that its sender can read. Spec: driver, "Outcomes".

use super::spool::{IN_CORE, nodes, start};
use super::*;
use crate::api::request::{Deposit, Outcomes, Path, Read, Recall};
use crate::api::{Code, Id};

const ANN: u8 = 1;
const BEN: u8 = 2;
const SECRET: &[u8] = b"the content";
const WEEKEND: Span = Span::from_secs(2 * 86_400);

fn outcomes(net: &mut Net, request: Outcomes) -> Vec<(Id, MessageState, Option<Code>)> {
    let Ok(Reply::Outcomes(all)) = net.call(ANN, request) else {
        panic!("no outcomes");
    };
    assert!(all.iter().all(|it| it.to == key(BEN).into()));
    all.iter().map(|it| (it.id, it.state.0, it.code)).collect()
}

fn state_of(net: &mut Net, id: MessageId) -> Option<MessageState> {
    let Ok(Reply::Path(path)) = net.call(ANN, Path::new(id.into())) else {
        panic!("no reply");
    };
    path.map(|it| it.state.0)
}

fn stored_outcomes(net: &mut Net) -> usize {
    let keys = net.host(ANN).disk.keys();
    keys.filter(|key| key.is_outcome()).count()
}

/// Starts Ann's node like a driver that has measured how long it was off.
fn start_after_the_weekend(net: &mut Net) {
    net.now = net.now.plus(WEEKEND);
    net.disks.get_mut(&ANN).unwrap().remove(&StoreKey::TIME);
    start(net, ANN);
    net.run(3);
}

// Covers: DRV-52
#[test]
fn messages_that_expire_while_their_node_is_off_leave_outcomes_until_those_are_seen() {
    for store_erases in [false, true] {
        let mut net = nodes(&[ANN]);
        let count = net.offer((ANN, BEN), 0..IN_CORE + 3, 100);
        net.drain();
        let waiting = net.host(ANN).engine.outbox();
        net.stop(ANN);
        for (key, (.., bytes)) in net.disks.get_mut(&ANN).unwrap() {
            if let Some(remains) = key.remains(bytes).filter(|_| store_erases) {
                *bytes = remains;
            }
        }
        start_after_the_weekend(&mut net);
        let is_expiry = |event: &Event| matches!(event, Event::Message { state, .. } if state.0 == MessageState::Expired);
        assert_eq!(net.host(ANN).count_events(is_expiry), count);

        for _ in 0..2 {
            let engine = &mut net.host(ANN).engine;
            let status = engine.status();
            assert_eq!(status.counters.expired, count as u64);
            assert_eq!(status.unseen_expired as usize, count);
            assert_eq!(engine.outcomes().inherited_events().len(), count);
            assert!(engine.outbox().is_empty());
            start(&mut net, ANN);
        }
        let first = waiting[0].id;
        assert_eq!(state_of(&mut net, first), Some(MessageState::Expired));
        assert_eq!(outcomes(&mut net, Outcomes::new()).len(), count - 1);
        let listed = outcomes(&mut net, Outcomes::new().seen(true));
        for message in &waiting[1..] {
            let outcome = (
                message.id.into(),
                MessageState::Expired,
                Some(Code::Expired),
            );
            assert!(listed.contains(&outcome));
        }
        assert_eq!(state_of(&mut net, first), Some(MessageState::Expired));
        assert_eq!(stored_outcomes(&mut net), 0);
        start(&mut net, ANN);
        assert_eq!(outcomes(&mut net, Outcomes::new()), []);
    }
}

// Covers: DRV-52
#[test]
fn a_recall_leaves_an_outcome_without_content_wherever_its_message_has_waited() {
    let mut net = nodes(&[ANN]);
    let in_core = net.send(ANN, BEN, SECRET);
    net.offer((ANN, BEN), 0..IN_CORE, 100);
    let spooled = net.send(ANN, BEN, SECRET);
    for id in [in_core, spooled] {
        net.call(ANN, Recall::new(id.into())).unwrap();
    }
    let mut records = net.host(ANN).disk.values();
    assert!(!records.any(|(.., bytes)| bytes.windows(SECRET.len()).any(|it| it == SECRET)));
    start(&mut net, ANN);
    let listed = outcomes(&mut net, Outcomes::new());
    assert_eq!(net.host(ANN).engine.status().unseen_expired, 0);
    for id in [in_core, spooled] {
        assert!(listed.contains(&(id.into(), MessageState::Expired, Some(Code::Recalled))));
        assert_eq!(state_of(&mut net, id), Some(MessageState::Expired));
    }
}

// Covers: DRV-52
#[test]
fn a_proof_is_stored_only_if_nobody_could_wait_for_it_or_has_taken_it() {
    let mut net = nodes(&[ANN]);
    let inherited = net.send(ANN, BEN, b"before");
    net.drain();
    start(&mut net, ANN);
    start(&mut net, BEN);
    let [awaited, untaken] = [0; 2].map(|_| net.send(ANN, BEN, b"after"));
    net.run_until(60, |net| {
        net.is_proven(ANN, awaited) && net.is_proven(ANN, untaken)
    });
    net.run(5);
    assert_eq!(stored_outcomes(&mut net), 1);
    net.host(ANN).engine.outcomes().keep_proof(untaken);
    net.drain();
    start(&mut net, ANN);
    let listed = outcomes(&mut net, Outcomes::new());
    assert_eq!(listed.len(), 2);
    for id in [inherited, untaken] {
        assert!(listed.contains(&(id.into(), MessageState::Delivered, None)));
    }
}

// Covers: DRV-52, DRV-43
#[test]
fn a_message_that_a_smaller_node_has_no_room_for_still_ends_in_an_outcome() {
    let mut net = nodes(&[ANN]);
    let count = net.offer((ANN, BEN), 0..20, 100);
    net.drain();
    net.stop(ANN);
    net.now = net.now.plus(WEEKEND);
    net.disks.get_mut(&ANN).unwrap().remove(&StoreKey::TIME);
    net.capacities = Capacities::desktop().outbox(16).proofs(32);
    net.may_refuse = true;
    net.start(ANN, Settings::default().durable(true), Config::default());
    net.run(3);
    assert!(net.host(ANN).refused > 0);
    assert_eq!(outcomes(&mut net, Outcomes::new()).len(), count);
}

// Covers: DRV-53, CNT-8
#[test]
fn a_read_receipt_counts_after_its_senders_restart_but_only_from_the_recipient() {
    const STRANGER: u8 = 3;
    let mut net = nodes(&[ANN, BEN, STRANGER]);
    let id = net.send(ANN, BEN, b"hello");
    net.run_until(10, |net| net.is_proven(ANN, id));
    net.call(ANN, Deposit::new()).unwrap();
    start(&mut net, ANN);
    for (reader, state) in [
        (STRANGER, MessageState::Delivered),
        (BEN, MessageState::Read),
    ] {
        net.keep(ANN, reader);
        net.call(reader, Read::new(key(ANN).into(), id.into()))
            .unwrap();
        net.run(60);
        assert_eq!(state_of(&mut net, id), Some(state));
    }
    let state = MessageState::Read.into();
    assert!(net.host(ANN).events.contains(&Event::Message { id, state }));

    net.stop(ANN);
    start_after_the_weekend(&mut net);
    net.call(ANN, Deposit::new()).unwrap();
    assert_eq!(stored_outcomes(&mut net), 0);
}
