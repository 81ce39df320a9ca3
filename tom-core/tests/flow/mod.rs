//! Overload slows a node and does not stop it, with tables of the size that computers have. Spec: flow.

mod late_resp;
mod shares;
mod small_recipient;
mod window;

use tom_core::api::{Input, Outgoing, Verdict};
use tom_core::config::Settings;
use tom_core::storage::Capacities;
use tom_core::time::Span;

use crate::common::{Village, Wire};

const MINUTE: Span = Span::from_secs(60);

/// Durable nodes, each linked to the first.
fn star(nodes: usize) -> Village {
    let mut village = Village::new(1);
    for house in 0..nodes {
        village.add_with(Settings::default().durable(true), Capacities::desktop());
        if house > 0 {
            village.link(house, 0, Wire::default());
        }
    }
    village.run(Span::from_millis(100));
    village
}

fn numbered(number: usize, len: usize) -> Vec<u8> {
    let mut payload = number.to_be_bytes().to_vec();
    payload.resize(len, 0);
    payload
}

/// Hands over the messages with these numbers until one is refused. Returns the number of that one.
fn offer(
    village: &mut Village,
    (from, to): (usize, usize),
    mut numbers: std::ops::Range<usize>,
    len: usize,
) -> usize {
    let (key, end) = (village.key(to), numbers.end);
    let refused = |number: &usize| {
        let verdict = village.try_send(from, Outgoing::new(key, &numbered(*number, len)));
        matches!(verdict, Verdict::Refused(_))
    };
    numbers.find(refused).unwrap_or(end)
}

/// The numbers that a node's application got, in their order.
fn numbers(village: &Village, house: usize) -> Vec<usize> {
    let heads = village
        .payloads(house)
        .into_iter()
        .filter_map(<[u8]>::first_chunk);
    heads.map(|head| usize::from_be_bytes(*head)).collect()
}

/// The time until a short message is proven. It fails after a minute.
fn prove(village: &mut Village, from: usize, to: usize) -> Span {
    let id = village.send(from, to, b"hi");
    village
        .run_until_delivered(from, id, MINUTE)
        .expect("a proof")
}

/// Confirms the message at this place in a node's inbox, if it has come.
fn read(village: &mut Village, house: usize, place: usize) -> bool {
    let id = village.houses[house]
        .received
        .get(place)
        .map(|message| message.id);
    id.map(|id| village.input(house, Input::Taken(id)))
        .is_some()
}
