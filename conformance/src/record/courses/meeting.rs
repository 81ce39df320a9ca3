//! Introductions: two nodes that talk through a relay try to connect directly.

use anyhow::{Result, ensure};

use super::{ALL, Course, ENDS, Seats, chain, pair, two_ways};
use crate::profile::Profile::Full;
use crate::record::village::Village;

pub(super) const COURSES: &[Course] = &[
    ("introduction", introduction),
    ("seen-at-an-address", seen_at_an_address),
    ("dial-fails", dial_fails),
    ("back-over-the-relay", back_over_the_relay),
    ("two-links-one-stays", two_links),
    ("two-nodes-with-one-key", twins),
];

/// A leaf, a relay, another leaf; the ends know where they can be dialled.
fn addressed(village: &mut Village, dials: bool) -> Result<()> {
    village.dials(dials);
    chain(village)?;
    village.knows_its_address(0)?;
    village.knows_its_address(2)
}

fn introduction(village: &mut Village) -> Result<Seats> {
    village.cites(
        "routing.md#introduction",
        &["RTE-26", "RTE-27", "RTE-29", "RTE-32"],
    );
    addressed(village, true)?;
    village.deliver(0, 2, b"over the relay", 5_000)?;
    ensure!(
        village.saw(0, "dial") + village.saw(2, "dial") > 0,
        "nobody dialled"
    );
    ensure!(village.joined(0, 2) == 1, "{}", village.joined(0, 2));
    let more = village.deliver(0, 2, b"and now directly", 1_000)?;
    ensure!(
        !village.states(0, &more).contains(&"relayed"),
        "went over the relay"
    );
    Ok(ALL)
}

/// Two neighbours see a node at the same address, so it offers that address as a candidate.
fn seen_at_an_address(village: &mut Village) -> Result<Seats> {
    village.cites("link.md#candidates", &["LNK-28", "RTE-26"]);
    village.dials(true);
    two_ways(village)?;
    village.deliver(0, 2, b"where am I?", 5_000)?;
    ensure!(village.joined(0, 2) == 1, "{}", village.joined(0, 2));
    Ok(&[
        (0, "sender"),
        (1, "relay"),
        (2, "recipient"),
        (3, "other relay"),
    ])
}

/// Every dial fails. Dials are retried with growing delays as long as messages flow.
fn dial_fails(village: &mut Village) -> Result<Seats> {
    village.cites("routing.md#introduction", &["RTE-28", "RTE-31"]);
    addressed(village, false)?;
    for _ in 0..12 {
        village.deliver(0, 2, b"over the relay", 5_000)?;
    }
    let dials = village.saw(0, "dial");
    ensure!((2..8).contains(&dials), "{dials} dials in a minute");
    village.run(600_000)?;
    ensure!(village.saw(0, "dial") == dials, "dials without messages");
    Ok(ALL)
}

/// The direct link goes down. Unproven messages leave through the relay at once.
fn back_over_the_relay(village: &mut Village) -> Result<Seats> {
    village.cites("routing.md#direct-and-back", &["RTE-33", "DLV-11"]);
    addressed(village, true)?;
    village.deliver(0, 2, b"over the relay", 5_000)?;
    ensure!(village.joined(0, 2) == 1);
    village.dials(false);
    village.lose(|from, to, _| (from, to) == (0, 2));
    let direct = village.send(0, 2, b"directly, and lost")?;
    village.run(100)?;
    village.part(0, 2)?;
    village.run(3_000)?;
    village.ends_in(0, &direct, "delivered")?;
    let states = village.states(0, &direct);
    ensure!(states.contains(&"relayed") || states.contains(&"passed"));
    Ok(ALL)
}

/// Both ends dial at once. The link dialled by the lower key stays, and the other end closes its own.
fn two_links(village: &mut Village) -> Result<Seats> {
    village.cites("routing.md#introduction", &["RTE-29"]);
    pair(village)?;
    village.join(1, 0)?;
    village.run(1_000)?;
    ensure!(village.joined(0, 1) == 1 && village.joined(1, 0) == 1);
    ensure!(village.saw(0, "close") + village.saw(1, "close") == 1);
    village.deliver(0, 1, b"over what is left", 2_000)?;
    Ok(ENDS)
}

/// Two nodes with one key dial the same neighbour. Both are warned, and no message is lost.
fn twins(village: &mut Village) -> Result<Seats> {
    village.cites("link.md#twins", &["LNK-33", "LNK-34"]);
    let (middle, one, other) = (0, 1, 2);
    village.add(&[Full, Full])?;
    village.join(one, middle)?;
    let first = village.send(one, middle, b"alone")?;
    village.run(7_000)?;
    village.twin(one)?;
    village.join(other, middle)?;
    ensure!(village.saw(one, "twin") == 0, "told before there is one");
    village.run(10_000)?;
    for twin in [one, other] {
        ensure!(
            village.saw(twin, "twin") == 1,
            "node {twin} was not told once"
        );
    }
    village.ends_in(one, &first, "delivered")?;
    for (from, to) in [(one, middle), (other, middle), (middle, one)] {
        village.deliver(from, to, b"from two", 70_000)?;
    }
    ensure!(village.delivered(middle) == 3, "both are heard");
    ensure!(
        village.delivered(one) + village.delivered(other) == 1,
        "one of them hears"
    );
    Ok(&[(0, "neighbour"), (1, "first"), (2, "second")])
}
