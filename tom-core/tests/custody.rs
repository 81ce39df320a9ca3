//! Others keep a message until its recipient is back, and forget it then. Spec: custody.

mod helpers;
mod recall;

use crate::common::node::Size;
use crate::common::{Village, Wire, small};
use helpers::*;
use tom_core::Node;
use tom_core::api::{
    Command, Event, Input, LinkEvent, LinkId, MessageState, Outgoing, Output, RecordKey,
    RecordKind, Verdict,
};
use tom_core::config::{NetworkSettings, Settings};
use tom_core::entropy::Seed;
use tom_core::error::{Misuse, Refusal};
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::storage::Heap;
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::open::{CustodyFrame, CustodyFrameType};
use tom_core::wire::{Class, Flags, Frame, Head, Hello, Kind, MessageId, Profile, emit_seal_head};

const HOUR: Span = Span::from_secs(3_600);
/// Who is away in these tests.
const AWAY: usize = 7;

#[test]
fn a_message_outlives_its_sender() {
    let mut village = without_one(1);
    let id = village.send(3, AWAY, b"see you tomorrow");
    village.run(Span::from_secs(20));
    assert!(holders(&village, 3, id) >= Some(3));
    village.stop(3);
    village.run(Span::from_secs(3 * 3_600));
    assert_eq!(village.times(AWAY, b"see you tomorrow"), 0);
    back(&mut village, AWAY);
    village.run(Span::from_secs(60));
    assert_eq!(village.times(AWAY, b"see you tomorrow"), 1);
    village.assert_sound();
}

/// A holder knows only what was sent to it, and keeps only its records.
#[test]
fn holders_get_neither_the_text_nor_its_sender() {
    let mut village = without_one(1);
    village.keep_sent = true;
    let text = b"an unmistakable text, long enough to be found";
    village.send(3, AWAY, text);
    village.run(Span::from_secs(20));
    let has = |hay: &[u8], needle: &[u8]| hay.windows(needle.len()).any(|it| it == needle);
    for (_, datagram) in village.houses.iter().flat_map(|house| &house.sent) {
        assert!(!text.windows(16).any(|piece| has(datagram, piece)));
    }
    let records = village.houses.iter().flat_map(|house| &house.persisted);
    let held: Vec<_> = records
        .filter(|(key, _)| key.kind == RecordKind::Custody)
        .collect();
    assert!(held.len() >= 3);
    let (sender, recipient) = (village.key(3), village.key(AWAY));
    for (_, record) in held {
        // The search works: what routing needs is there.
        assert!(has(record, &recipient.handle().0));
        assert!(!text.windows(16).any(|piece| has(record, piece)));
        assert!(!has(record, sender.as_bytes()) && !has(record, &sender.to_x().0));
    }
}

/// Longer than what relays promise to carry, to a stranger and to somebody with whom there was a session.
// Covers: CUS-14
#[test]
fn a_long_message_outlives_its_sender_too() {
    for friends in [false, true] {
        let mut village = crowd(20, 10);
        if friends {
            let id = village.send(3, AWAY, b"hello");
            let took = village.run_until_delivered(3, id, Span::from_secs(10));
            assert!(took.is_some());
            village.run(Span::from_secs(10));
        }
        village.stop(AWAY);
        village.run(Span::from_secs(60));
        let letter = vec![b'x'; 20_000];
        let id = village.send(3, AWAY, &letter);
        village.run(Span::from_secs(20));
        assert!(holders(&village, 3, id) >= Some(3));
        village.stop(3);
        village.run(HOUR);
        back(&mut village, AWAY);
        village.run(Span::from_secs(60));
        assert_eq!(village.times(AWAY, &letter), 1);
        back(&mut village, 3);
        village.run(Span::from_secs(120));
        assert!(village.is_delivered(3, id), "{:?}", village.states(3, id));
        assert_eq!(village.times(AWAY, &letter), 1);
        assert_eq!(kept(&mut village), 0);
        village.assert_sound();
    }
}

#[test]
fn the_proof_waits_for_a_sender_that_was_away() {
    let mut village = without_one(2);
    let id = village.send(3, AWAY, b"did you get this?");
    village.run(Span::from_secs(20));
    village.stop(3);
    back(&mut village, AWAY);
    village.run(Span::from_secs(60));
    assert_eq!(village.times(AWAY, b"did you get this?"), 1);
    village.stop(AWAY);
    village.run(HOUR);
    assert!(!village.is_delivered(3, id));
    back(&mut village, 3);
    village.run(Span::from_secs(60));
    assert!(village.is_delivered(3, id), "{:?}", village.states(3, id));
    village.assert_sound();
}

// Covers: CUS-9
#[test]
fn a_proof_ends_every_copy_and_none_comes_back() {
    let mut village = without_one(3);
    let id = village.send(3, AWAY, b"once");
    village.run(HOUR);
    assert!(kept(&mut village) >= 3);
    back(&mut village, AWAY);
    village.run(Span::from_secs(30));
    assert!(village.is_delivered(3, id));
    assert_eq!(kept(&mut village), 0);
    village.run(Span::from_secs(2 * 3_600));
    assert_eq!(kept(&mut village), 0);
    assert_eq!(village.times(AWAY, b"once"), 1);
    village.assert_sound();
}

// Covers: CUS-9
#[test]
fn a_holder_that_slept_through_the_proof_does_not_bring_the_message_back() {
    let mut village = without_one(4);
    village.send(3, AWAY, b"while you slept");
    village.run(Span::from_secs(20));
    let asleep: Vec<usize> = (0..20)
        .filter(|at| village.houses[*at].node.network_status().kept > 0)
        .take(1)
        .collect();
    village.stop(asleep[0]);
    back(&mut village, AWAY);
    village.run(Span::from_secs(60));
    assert_eq!(kept(&mut village), 0);
    back(&mut village, asleep[0]);
    assert!(kept(&mut village) > 0, "it was durable there");
    village.run(HOUR);
    assert_eq!(kept(&mut village), 0);
    assert_eq!(village.times(AWAY, b"while you slept"), 1);
    village.assert_sound();
}

// Covers: CUS-13
#[test]
fn a_message_that_was_taken_back_is_nowhere() {
    let mut village = without_one(8);
    let id = village.send(3, AWAY, b"forget it");
    village.run(Span::from_secs(20));
    assert!(kept(&mut village) >= 3);
    let recall = Input::Command(Command::Recall(id));
    assert_eq!(village.input(3, recall), Verdict::Accepted(None));
    assert_eq!(village.state(3, id), Some(MessageState::Expired));
    village.run(Span::from_secs(30));
    assert_eq!(kept(&mut village), 0);
    let again = Input::Command(Command::Recall(id));
    let unknown = Refusal::Misuse(Misuse::UnknownId);
    assert_eq!(village.input(3, again), Verdict::Refused(unknown));
    back(&mut village, AWAY);
    village.run(Span::from_secs(600));
    assert_eq!(village.times(AWAY, b"forget it"), 0);
    village.assert_sound();
}

/// The sender is away when its message is read.
#[test]
fn a_read_receipt_waits_like_any_message() {
    let mut village = without_one(9);
    let id = village.send(3, AWAY, b"read me");
    village.run(Span::from_secs(20));
    village.stop(3);
    back(&mut village, AWAY);
    village.run(Span::from_secs(60));
    let got = &village.houses[AWAY].received[0];
    let read = Command::Read {
        from: got.from,
        id: got.id,
    };
    village.input(AWAY, Input::Command(read));
    village.run(Span::from_secs(30));
    village.stop(AWAY);
    back(&mut village, 3);
    village.run(Span::from_secs(60));
    assert_eq!(village.state(3, id), Some(MessageState::Read));
    village.assert_sound();
}

/// Whether a record has an envelope or its proof, and not the list of a place's replicas.
fn is_of_envelope(key: &RecordKey) -> bool {
    key.kind == RecordKind::Custody && key.id[8..] == [0; 8]
}

#[test]
fn nothing_is_kept_past_its_end() {
    let mut village = without_one(5);
    let key = village.key(AWAY);
    let mut send = Outgoing::new(key, b"until noon");
    send.lifetime = Some(HOUR);
    let start = village.unix();
    village.send_to(3, send);
    village.run(Span::from_secs(start + 3_599 - village.unix()));
    assert!(kept(&mut village) >= 3);
    village.run(Span::from_secs(1));
    assert_eq!(kept(&mut village), 0);
    village.run(Span::from_secs(1));
    for house in &village.houses {
        let mut records = house.store.keys();
        assert!(house.frozen || records.all(|key| key.kind != RecordKind::Custody));
    }
    village.assert_sound();
}

/// Eight identities are made to be the nearest to where a recipient's mail is kept, and swallow it. Some of
/// it is kept where nobody could settle beforehand. Spec CUS-4.
#[test]
fn who_owns_the_place_of_a_recipient_does_not_own_its_mail() {
    let mut village = crowd(20, 6);
    // Addresses are private here, so positions follow handles.
    let place = u64::from_be_bytes(village.key(AWAY).handle().0);
    let far = |key: PublicKey| u64::from_be_bytes(key.handle().0).abs_diff(place);
    let distances = village.houses.iter().map(|house| far(house.key));
    let nearest = distances.filter(|it| *it > 0).min();
    let mut tries = 0_u64;
    for _ in 0..8 {
        let identity = loop {
            tries += 1;
            let mut seed = [7; 32];
            seed[..8].copy_from_slice(&tries.to_le_bytes());
            if Some(far(*SoftKeys::from_seed(seed).public())) < nearest {
                break seed;
            }
        };
        let at = village.add_keyed(open(), Size::Heap(small()), identity, true);
        village.houses[at].swallows = true;
        village.link(at, 0, Wire::default());
        village.run(Span::from_secs(5));
    }
    // Among n nodes each takes n tries on average: that is all it costs.
    assert!((8..2_000).contains(&tries), "{tries}");
    village.run(Span::from_secs(600));
    village.stop(AWAY);
    village.run(Span::from_secs(60));
    for n in 0..5 {
        village.send(10 + n, AWAY, &[b"mail", &[b'0' + n as u8][..]].concat());
    }
    village.run(Span::from_secs(30));
    (10..15).for_each(|at| village.stop(at));
    village.run(HOUR);
    back(&mut village, AWAY);
    village.run(Span::from_secs(1_800));
    let got = village.payloads(AWAY).len();
    assert!(got >= 4, "{got} of 5");
}

/// A holder that nobody tells the time: it cannot know when an envelope ends, so it keeps it for a day at
/// most, asks nobody else to keep it, and has it for its recipient alone. Spec CUS-11.
// Covers: CON-13
#[test]
fn a_holder_without_a_clock_keeps_a_day_and_hands_on_to_the_recipient_alone() {
    let start = Instant::from_millis(1_000);
    let keys = |n| SoftKeys::from_seed([n; 32]);
    let storage = Heap::with_capacities(small());
    let mut node: Node<Heap> =
        Node::with_settings(storage, keys(1), open(), Seed::new([3; 32]), start).unwrap();
    let mut buf = vec![0; node.max_output()];
    let mut feed = |now: Instant, inputs: &mut [Input<'_>], node: &mut Node<Heap>| {
        for input in inputs {
            let verdict = node.handle_input(now, core::mem::replace(input, Input::Tick));
            assert_eq!(verdict, Verdict::Accepted(None));
        }
        let mut sent = Vec::new();
        while let Some(output) = node.poll_output(&mut buf).unwrap() {
            if let Output::Transmit(transmit) = output {
                sent.push((transmit.link, transmit.bytes.to_vec()));
            }
        }
        sent
    };
    let mut hello = [0; 32];
    let greeting = Frame::Hello(Hello::new(Profile::FULL, 65_538, None, 0));
    let len = greeting.emit(&mut hello).unwrap();
    for link in [1, 2] {
        let up = LinkEvent::Up {
            link: LinkId(link),
            peer: *keys(link as u8 + 1).public(),
            mtu: 1_200,
            max_frame: 65_538,
            dialed: false,
            observed: &[],
        };
        feed(start, &mut [Input::Link(up)], &mut node);
        let mut greeting = hello;
        let (link, bytes) = (LinkId(link), &mut greeting[..len]);
        feed(start, &mut [Input::Datagram { link, bytes }], &mut node);
    }
    let dst = keys(9).public().handle();
    let envelope = expired_envelope(dst);
    let mut store = [0; 256];
    let len = CustodyFrame::store(&mut store, 5, |space| {
        space[..200].copy_from_slice(&envelope);
        Some(200)
    });
    let (link, bytes) = (LinkId(1), &mut store[..len.unwrap()]);
    feed(start, &mut [Input::Datagram { link, bytes }], &mut node);
    assert_eq!(node.network_status().kept, 1);
    let kinds =
        |sent: &[(LinkId, Vec<u8>)]| sent.iter().map(|(_, bytes)| bytes[0]).collect::<Vec<_>>();
    let day = 24 * 3_600;
    for minute in 0..day / 60 {
        let now = start.plus(Span::from_secs(minute * 60));
        let sent = feed(now, &mut [Input::Tick], &mut node);
        let others = [CustodyFrameType::Check, CustodyFrameType::Store].map(CustodyFrameType::code);
        assert!(kinds(&sent).iter().all(|kind| !others.contains(kind)));
    }
    assert_eq!(node.network_status().kept, 1);
    let end = start.plus(Span::from_secs(day));
    feed(end, &mut [Input::Tick], &mut node);
    assert_eq!(node.network_status().kept, 0);
}

/// Each seal takes a key agreement, so a hundred messages that are due at once take more than one tick.
#[test]
fn one_tick_seals_a_few_messages_for_others_and_the_next_ones_the_rest() {
    let start = Instant::from_millis(1_000);
    let keys = |n| SoftKeys::from_seed([n; 32]);
    let mut node: Node<Heap> = Node::with_settings(
        Heap::with_capacities(small()),
        keys(1),
        open(),
        Seed::new([3; 32]),
        start,
    )
    .unwrap();
    let mut buf = vec![0; node.max_output()];
    let mut feed = |now: Instant, input: Input<'_>| {
        let verdict = node.handle_input(now, input);
        assert!(matches!(verdict, Verdict::Accepted(_)), "{verdict:?}");
        let mut written = Vec::new();
        while let Some(output) = node.poll_output(&mut buf).unwrap() {
            if let Output::Persist(record) = output {
                written.push((record.key, record.version));
            }
        }
        // Nobody else gets a message before it is safe here.
        for (key, version) in &written {
            let (key, version, ok) = (*key, *version, true);
            node.handle_input(now, Input::Persisted { key, version, ok });
            while node.poll_output(&mut buf).unwrap().is_some() {}
        }
        let kept = (written.iter()).filter(|(key, _)| is_of_envelope(key));
        (kept.count(), node.next_deadline())
    };
    let (unix, error) = (UnixTime::from_secs(1_800_000_000), Span::ZERO);
    feed(start, Input::Clock { unix, error });
    for _ in 0..100 {
        let send = Outgoing::new(*keys(2).public(), b"away");
        feed(start, Input::Command(Command::Send(send)));
    }
    let now = start.plus(Span::from_secs(5));
    let mut ticks = Vec::new();
    loop {
        let (kept, deadline) = feed(now, Input::Tick);
        ticks.extend((kept > 0).then_some(kept));
        if deadline.is_none_or(|deadline| deadline.at > now) {
            break;
        }
    }
    assert_eq!(ticks, [64, 36]);
}

/// DRV-43.
// Covers: DRV-43
#[test]
fn a_run_outside_the_open_network_erases_neither_held_mail_nor_prekeys() {
    let mut village = without_one(11);
    village.send(3, AWAY, b"it has waited");
    village.run(Span::from_secs(20));
    village.stop(3);
    let others = || (0..20).filter(|at| *at != 3);
    others().for_each(|at| village.stop(at));
    for at in others() {
        village.houses[at].config = open().open(None);
        village.restart(at, true);
        village.run(Span::from_secs(10));
        village.stop(at);
        village.houses[at].config = open();
    }
    village.restart(0, true);
    others().skip(1).for_each(|at| back(&mut village, at));
    village.run(Span::from_secs(1_200));
    assert_eq!(village.times(AWAY, b"it has waited"), 1);
}
