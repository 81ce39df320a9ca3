//! What a node does for scripted nodes of release 0.1. `checks/compat/mixed` runs the real ones. Spec: bridge.

use super::helpers::{beat, few, guest, handle, hello, host, keys, made, neighbour, told};
use crate::common::{EPOCH, Village};
use tom_core::api::{Command, Input, LinkId, Outgoing, Verdict};
use tom_core::error::DropReason;
use tom_core::identity::Keys;
use tom_core::time::Span;
use tom_core::wire::Handle;
use tom_core::wire::open::{
    CustodyFrame, FoundWriter, OpenFrame, RingFrame, RingFrameType, place_of,
};

const FIND: u8 = 14;
const FOUND: u8 = 15;
const KEEP: u8 = 16;
const CHECK: u8 = 21;
/// The features in the HELLO of a new node.
const NEW: u32 = 9;
const MOMENT: Span = Span::from_millis(10);
/// An old node to which the host has no link.
const FAR: u8 = 9;

/// A host outside the ring, and its link to an old neighbour whose record it has.
fn beside_old_node() -> (Village, LinkId) {
    let mut village = host(few().service(0));
    let old = neighbour(&mut village, 1);
    keep(&mut village, old, 1);
    (village, old)
}

fn keep(village: &mut Village, link: LinkId, n: u8) {
    village.inject(0, link, &made(|out| OpenFrame::keep(out, &beat(n))));
}

fn look_up(village: &mut Village, n: u8) {
    village.input(0, Input::Command(Command::LookUp(handle(n))));
    village.run(MOMENT);
}

fn nonce_of(body: &[u8]) -> u32 {
    u32::from_le_bytes(*body.first_chunk().expect("a nonce"))
}

/// The nonce of the host's latest FIND for a target.
fn asked(village: &Village, link: LinkId, target: Handle) -> Option<u32> {
    let mut finds = told(village, link, FIND).into_iter();
    finds
        .rfind(|it| it.ends_with(&target.0))
        .map(|it| nonce_of(&it))
}

/// The nonces of the host's ROUTEs that carry a frame of this type to a node's handle.
fn routed(village: &Village, link: LinkId, ftype: u8, n: u8) -> Vec<u32> {
    let routes = told(village, link, RingFrameType::Route.code());
    let wanted = routes
        .iter()
        .filter(|it| it[5..13] == handle(n).0 && it[13] == ftype);
    wanted.map(|it| nonce_of(it)).collect()
}

fn found(nonce: u32, record: Option<u8>) -> Vec<u8> {
    made(|out| {
        let mut frame = FoundWriter::start(out, nonce)?;
        assert!(record.is_none_or(|n| frame.push(&beat(n))));
        frame.finish(|_| ())
    })
}

fn reply(village: &mut Village, link: LinkId, nonce: u32, from: u8, frame: &[u8]) {
    let head = RingFrame::wrapper(RingFrameType::Reply, nonce, 1, handle(from).0, frame.len());
    village.inject(0, link, &[&head.expect("short"), frame].concat());
}

fn has_dialled(village: &Village, n: u8) -> bool {
    village.houses[0].dials.contains(keys(n).public())
}

/// Another node's envelope for `FAR`.
fn letter() -> Vec<u8> {
    let mut village = Village::row(2, 77);
    village.keep_sent = true;
    village.send_to(1, Outgoing::new(*keys(FAR).public(), b"hello"));
    village.run(Span::from_secs(1));
    village.carried(1).remove(0)
}

fn store(village: &mut Village, link: LinkId, envelope: &[u8]) {
    let fill = |space: &mut [u8]| {
        space[..envelope.len()].copy_from_slice(envelope);
        Some(envelope.len())
    };
    village.inject(0, link, &made(|out| CustodyFrame::store(out, 1, fill)));
}

/// BRG-1.
#[test]
fn an_old_nodes_own_record_goes_along_the_ring_once() {
    let (mut village, old) = beside_old_node();
    let (ring, owner) = (guest(&mut village, 2, NEW), guest(&mut village, 3, 1));
    keep(&mut village, owner, 3);
    keep(&mut village, owner, 3);
    keep(&mut village, old, FAR);
    assert_eq!(routed(&village, ring, KEEP, 3).len(), 1);
    assert!(routed(&village, ring, KEEP, FAR).is_empty());
}

/// BRG-2.
#[test]
fn an_old_nodes_find_is_answered_from_the_ring() {
    let (mut village, old) = beside_old_node();
    let ring = guest(&mut village, 2, NEW);
    village.inject(0, old, &made(|out| OpenFrame::find(out, 7, handle(FAR))));
    assert!(told(&village, old, FOUND).is_empty());
    let nonce = routed(&village, ring, FIND, FAR)[0];
    reply(&mut village, ring, nonce, 2, &found(0, Some(FAR)));
    assert_eq!(told(&village, old, FOUND), [&found(7, Some(FAR))[3..]]);
}

/// BRG-3.
#[test]
fn a_relay_dials_an_old_destination() {
    let (mut village, old) = beside_old_node();
    keep(&mut village, old, FAR);
    assert!(!has_dialled(&village, FAR));
    village.inject(0, old, &crate::common::wire::framed(&letter()));
    assert!(has_dialled(&village, FAR));
}

/// BRG-4.
#[test]
fn a_node_among_old_nodes_asks_for_two_more_homes() {
    let (mut village, _) = beside_old_node();
    let links = [2, 3, 4].map(|n| guest(&mut village, n, 1));
    village.run(Span::from_secs(1));
    let invited = links
        .iter()
        .filter(|it| !told(&village, **it, 11).is_empty());
    assert_eq!(invited.count(), 2);
}

/// BRG-5.
#[test]
fn found_counts_once_and_only_from_a_node_that_was_asked() {
    let (mut village, old) = beside_old_node();
    let other = guest(&mut village, 2, 1);
    look_up(&mut village, FAR);
    let answer = found(asked(&village, old, handle(FAR)).unwrap(), None);
    let dropped = Verdict::Dropped(DropReason::ReachUnknown);
    assert_eq!(village.inject(0, other, &answer), dropped);
    assert_eq!(village.inject(0, old, &answer), Verdict::Accepted(None));
    assert_eq!(village.inject(0, old, &answer), dropped);
}

/// BRG-5.
#[test]
fn at_most_sixteen_lookups_run_at_once() {
    let (mut village, old) = beside_old_node();
    (10..27).for_each(|n| look_up(&mut village, n));
    assert_eq!(told(&village, old, FIND).len(), 16);
    village.run(Span::from_secs(3));
    look_up(&mut village, 26);
    assert!(asked(&village, old, handle(26)).is_some());
}

/// BRG-6, BRG-10.
#[test]
fn an_unknown_destination_is_looked_up_and_dialled() {
    let (mut village, old) = beside_old_node();
    village.send_to(0, Outgoing::new(*keys(FAR).public(), b"hello"));
    village.run(MOMENT);
    assert_eq!(village.carried(0).len(), 1, "the message does not wait");
    let nonce = asked(&village, old, handle(FAR)).unwrap();
    village.inject(0, old, &found(nonce, Some(FAR)));
    assert!(has_dialled(&village, FAR));
}

/// BRG-6.
#[test]
fn the_own_record_goes_to_the_nearest_old_nodes() {
    let (mut village, old) = beside_old_node();
    let me = village.key(0).handle();
    village.run_until(Span::from_secs(60), |it| asked(it, old, me).is_some());
    let before = told(&village, old, KEEP).len();
    village.inject(0, old, &found(asked(&village, old, me).unwrap(), None));
    assert_eq!(told(&village, old, KEEP).len(), before + 1);
}

/// BRG-7.
#[test]
fn mail_is_offered_to_the_old_nodes_at_its_place() {
    let mut village = host(few().service(0));
    for home in 1..=3 {
        neighbour(&mut village, home);
    }
    let holder = guest(&mut village, 4, 1);
    keep(&mut village, holder, 4);
    let message = Outgoing::new(*keys(FAR).public(), b"hello");
    village.send_to(0, message.lifetime(Some(Span::from_secs(600))));
    let place = place_of(handle(FAR), EPOCH as u32 + 600);
    village.run_until(Span::from_secs(60), |it| asked(it, holder, place).is_some());
    assert!(told(&village, holder, CHECK).is_empty());
    let nonce = asked(&village, holder, place).unwrap();
    village.inject(0, holder, &found(nonce, None));
    village.run(MOMENT);
    assert_eq!(told(&village, holder, CHECK).len(), 1);
}

/// BRG-8.
#[test]
fn a_holder_dials_an_old_recipient_that_is_back() {
    let (mut village, old) = beside_old_node();
    store(&mut village, old, &letter());
    keep(&mut village, old, FAR);
    keep(&mut village, old, FAR + 1);
    assert!(has_dialled(&village, FAR) && !has_dialled(&village, FAR + 1));
}

/// BRG-9.
#[test]
fn a_node_that_joins_looks_up_both_its_places() {
    let (mut village, old) = beside_old_node();
    village.run(Span::from_secs(2));
    for expiry in [EPOCH, EPOCH + 86_400] {
        let place = place_of(village.key(0).handle(), expiry as u32);
        assert!(asked(&village, old, place).is_some());
    }
}

/// CUS-4, CUS-9.
#[test]
fn an_old_nodes_mail_is_offered_to_a_ring_that_does_not_answer_four_times() {
    let (mut village, old) = beside_old_node();
    let ring = guest(&mut village, 2, NEW);
    store(&mut village, old, &letter());
    for _ in 0..30 {
        village.run(Span::from_secs(2));
        village.inject(0, ring, &hello(NEW));
    }
    assert_eq!(routed(&village, ring, CHECK, FAR).len(), 4);
}

/// CUS-7.
#[test]
fn mail_is_handed_over_if_the_nearest_member_is_its_recipient() {
    let (mut village, old) = beside_old_node();
    let (ring, letter) = (guest(&mut village, 2, NEW), letter());
    store(&mut village, old, &letter);
    village.run(Span::from_secs(1));
    assert!(village.carried(0).is_empty());
    let reference = crate::common::wire::reference(&letter);
    let lacks = made(|out| CustodyFrame::stored(out, 0, reference, [0; 8]));
    let nonce = routed(&village, ring, CHECK, FAR)[0];
    reply(&mut village, ring, nonce, FAR, &lacks);
    assert_eq!(village.envelopes(0), [(ring, letter)]);
}
