//! A neighbour that takes part in the open network, but does not route. Spec RNG-1.

use super::helpers::{beat, few, guest, handle, hello, host, keys, made, neighbour, told};
use crate::common::Village;
use tom_core::api::{LinkId, Outgoing};
use tom_core::identity::Keys;
use tom_core::time::Span;
use tom_core::wire::open::{CustodyFrame, OpenFrame, RingFrame, RingFrameType};

const FIND: u8 = 14;
const KEEP: u8 = 16;
const CHECK: u8 = 21;
const LINKS: u8 = 24;
const ROUTE: u8 = 25;
/// The features in the HELLO of a node that routes.
const ROUTES: u32 = 9;
/// A node to which the host has no link.
const FAR: u8 = 9;

/// A host that is no member, and its link to such a neighbour.
fn host_beside_it() -> (Village, LinkId) {
    let mut village = host(few().service(0));
    let link = neighbour(&mut village, 1);
    (village, link)
}

fn nonce_of(body: &[u8]) -> u32 {
    u32::from_le_bytes(*body.first_chunk().expect("a nonce"))
}

/// The nonces of the host's ROUTEs that carry a frame of this type to a node's handle.
fn routed(village: &Village, link: LinkId, ftype: u8, n: u8) -> Vec<u32> {
    let routes = told(village, link, ROUTE);
    let wanted = routes
        .iter()
        .filter(|it| it[5..13] == handle(n).0 && it[13] == ftype);
    wanted.map(|it| nonce_of(it)).collect()
}

fn reply(village: &mut Village, link: LinkId, nonce: u32, from: u8, frame: &[u8]) {
    let head = RingFrame::wrapper(RingFrameType::Reply, nonce, 1, handle(from).0, frame.len());
    village.inject(0, link, &[&head.expect("short"), frame].concat());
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

/// RNG-1.
#[test]
fn it_gets_no_frame_of_the_ring_and_nothing_is_published_for_it() {
    let (mut village, other) = host_beside_it();
    let ring = guest(&mut village, 2, ROUTES);
    village.inject(0, other, &made(|out| OpenFrame::keep(out, &beat(1))));
    village.send_to(0, Outgoing::new(*keys(FAR).public(), b"hello"));
    village.run(Span::from_secs(60));
    assert_eq!(village.houses[0].node.network_status().peers, 1);
    assert!(routed(&village, ring, KEEP, 1).is_empty());
    for ftype in [FIND, LINKS, ROUTE] {
        assert!(told(&village, other, ftype).is_empty(), "{ftype}");
    }
}

/// CUS-4, CUS-9.
#[test]
fn its_mail_is_offered_to_a_ring_that_does_not_answer_four_times() {
    let (mut village, other) = host_beside_it();
    let ring = guest(&mut village, 2, ROUTES);
    store(&mut village, other, &letter());
    for _ in 0..30 {
        village.run(Span::from_secs(2));
        village.inject(0, ring, &hello(ROUTES));
    }
    assert_eq!(routed(&village, ring, CHECK, FAR).len(), 4);
}

/// CUS-7.
#[test]
fn mail_is_handed_over_if_the_nearest_member_is_its_recipient() {
    let (mut village, other) = host_beside_it();
    let (ring, letter) = (guest(&mut village, 2, ROUTES), letter());
    store(&mut village, other, &letter);
    village.run(Span::from_secs(1));
    assert!(village.carried(0).is_empty());
    let reference = crate::common::wire::reference(&letter);
    let lacks = made(|out| CustodyFrame::stored(out, 0, reference, [0; 8]));
    let nonce = routed(&village, ring, CHECK, FAR)[0];
    reply(&mut village, ring, nonce, FAR, &lacks);
    assert_eq!(village.envelopes(0), [(ring, letter)]);
}
