//! Copies of a node, and relays that forge what is not authenticated. Spec: hardening.

mod downgrades;
mod proofs;
mod unbound;

use tom_core::config::Settings;
use tom_core::time::Span;
use tom_core::wire::{Body, Envelope, Head};

use crate::common::wire::{carries, framed, lose_envelopes};
use crate::common::{Village, Wire};

const ANN: usize = 0;
const BEN: usize = 1;
const SECOND: Span = Span::from_secs(1);

/// Ann and Ben have a link, and a session in which a message has been proven.
fn pair(ann: Settings, ben: Settings) -> Village {
    let mut village = Village::new(1);
    village.keep_sent = true;
    village.add(ann);
    village.add(ben);
    village.link(ANN, BEN, Wire::default());
    deliver(&mut village, b"hello");
    deliver(&mut village, b"in session");
    village
}

#[track_caller]
fn durable() -> Settings {
    Settings::default().durable(true)
}

fn deliver(village: &mut Village, payload: &[u8]) {
    let id = village.send(ANN, BEN, payload);
    village.run(SECOND);
    assert!(village.is_delivered(ANN, id));
    assert_eq!(village.times(BEN, payload), 1);
}

fn restart(village: &mut Village, house: usize, keep: bool) {
    village.restart(house, keep);
    village.link(ANN, BEN, Wire::default());
    village.run(SECOND);
}

/// From now on, none of Ann's messages arrives.
fn swallow(village: &mut Village) {
    village.meddler = Some(Box::new(|from, _, bytes| {
        lose_envelopes(bytes, |envelope| from == ANN && carries(envelope));
    }));
}

fn last_carried(village: &Village) -> Vec<u8> {
    village.carried(ANN).pop().expect("a message")
}

/// Gives Ann an answer to one of her envelopes, as a relay on its way could.
fn forge(village: &mut Village, answered: &[u8], body: Body<'_>) {
    let expiry = Envelope::parse(answered).expect("an envelope").head.expiry;
    let head = Head::answer(body.kind(), expiry);
    let mut bytes = [0; 64];
    let len = Envelope { head, body }.emit(&mut bytes).expect("room");
    inject(village, &bytes[..len]);
}

/// Gives Ann an envelope over each of her links.
fn inject(village: &mut Village, envelope: &[u8]) {
    for neighbour in 0..village.houses.len() {
        for link in village.links(ANN, neighbour) {
            village.inject(ANN, link, &framed(envelope));
        }
    }
}
