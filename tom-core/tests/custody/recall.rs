//! A recall reaches every copy. Spec: custody, "Taking it back".

use super::*;

const SENDER: usize = 3;
const TEXT: &[u8] = b"forget it";

/// Holders have a message for the one who is away.
fn with_held_message(seed: u64) -> (Village, MessageId) {
    let mut village = without_one(seed);
    let id = village.send(SENDER, AWAY, TEXT);
    village.run(Span::from_secs(20));
    assert!(kept(&mut village) >= 3);
    (village, id)
}

fn recall(village: &mut Village, id: MessageId) {
    let recall = Input::Command(Command::Recall(id));
    assert_eq!(village.input(SENDER, recall), Verdict::Accepted(None));
}

fn assert_never_arrives(village: &mut Village, id: MessageId) {
    back(village, AWAY);
    village.run(Span::from_secs(600));
    assert_eq!(village.times(AWAY, TEXT), 0);
    assert!(!village.is_delivered(SENDER, id));
}

/// CUS-13.
#[test]
fn the_first_half_of_an_id_recalls_every_copy() {
    let (mut village, id) = with_held_message(21);
    let mut half = id;
    half.0[8..].fill(0);
    recall(&mut village, half);
    village.run(Span::from_secs(30));
    assert_eq!(kept(&mut village), 0);
    assert_never_arrives(&mut village, id);
}

/// CUS-21, CUS-22.
// Covers: CUS-21, CUS-22
#[test]
fn a_recall_without_a_link_goes_on_after_a_restart() {
    let (mut village, id) = with_held_message(22);
    village.stop(SENDER);
    village.restart(SENDER, true);
    recall(&mut village, id);
    village.stop(SENDER);
    village.run(Span::from_secs(60));
    assert!(kept(&mut village) >= 3);
    back(&mut village, SENDER);
    village.run(Span::from_secs(60));
    assert_eq!(kept(&mut village), 0);
    assert_never_arrives(&mut village, id);
}

/// CUS-23.
// Covers: CUS-23
#[test]
fn a_sender_that_is_put_back_to_before_its_recall_takes_no_holders_word_for_a_proof() {
    let (mut village, id) = with_held_message(23);
    let image = village.houses[SENDER].store.clone();
    recall(&mut village, id);
    village.run(Span::from_secs(30));
    village.stop(SENDER);
    village.houses[SENDER].store = image;
    back(&mut village, SENDER);
    village.run(Span::from_secs(1_200));
    assert!(!village.is_delivered(SENDER, id));
    back(&mut village, AWAY);
    village.run(Span::from_secs(60));
    assert_eq!(village.times(AWAY, TEXT), 1);
    assert!(village.is_delivered(SENDER, id));
}

/// CUS-21.
#[test]
fn recalls_beyond_their_room_push_out_the_oldest() {
    let mut village = crowd(5, 24);
    let network = NetworkSettings::default().custody(64);
    village.houses[SENDER].config = open().open(Some(network));
    back(&mut village, SENDER);
    village.stop(4);
    village.run(Span::from_secs(60));
    for _ in 0..100 {
        let id = village.send(SENDER, 4, TEXT);
        village.run(Span::from_secs(8));
        recall(&mut village, id);
    }
    village.run(Span::from_secs(30));
    let records = village.houses[SENDER].store.keys();
    let count = records.filter(|it| is_of_envelope(it)).count();
    assert!((32..=64).contains(&count), "{count}");
    assert_eq!(kept(&mut village), 0);
}
