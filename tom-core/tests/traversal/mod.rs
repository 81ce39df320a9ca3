//! Hole punching, rule by rule. The simulator and the NAT lab carry the checks through NATs.

mod relays;
mod scripted;
mod search;
mod signals;

use std::net::SocketAddr;

use crate::common::{SentCheck, Village, Wire};
use tom_core::api::{Check, Command, Input, SocketId, Verdict};
use tom_core::config::{Settings, TraversalSettings};
use tom_core::error::{DropReason, TableName};
use tom_core::report::NatKind;
use tom_core::time::Span;
use tom_core::wire::CandidateList;

const A: usize = 0;
const B: usize = 1;
const RELAYS: [usize; 2] = [2, 3];
const OUTSIDE_A: &str = "198.51.100.1:4433";
const OUTSIDE_B: &str = "198.51.100.2:4433";

fn addr(text: &str) -> SocketAddr {
    text.parse().expect("an address")
}

fn list(addresses: &[&str]) -> Vec<u8> {
    let mut list = CandidateList::new();
    assert!(addresses.iter().all(|at| list.push(addr(at).into())));
    let mut bytes = [0; 161];
    let len = list.emit(&mut bytes).expect("room");
    bytes[..len].to_vec()
}

fn punching() -> Settings {
    Settings::default().traversal(Some(TraversalSettings::default()))
}

impl Village {
    /// A and B, each linked to both relays. No address has been observed yet.
    fn homes(a: Settings, b: Settings) -> Self {
        let mut village = Self::new(1);
        for settings in [a, b, punching(), punching()] {
            village.add(settings);
        }
        for (home, own) in [(A, "10.1.0.2:4433"), (B, "10.2.0.2:4433")] {
            village.own(home, &[own]);
            for relay in RELAYS {
                village.link(home, relay, Wire::default());
            }
        }
        village.wait(100);
        village
    }

    /// Two homes whose NATs keep ports.
    fn stable_homes() -> Self {
        let mut village = Self::homes(punching(), punching());
        village.see(A, &[OUTSIDE_A]);
        village.see(B, &[OUTSIDE_B]);
        village
    }

    fn wait(&mut self, millis: u64) {
        self.run(Span::from_millis(millis));
    }

    fn own(&mut self, home: usize, addresses: &[&str]) {
        self.input(home, Input::Command(Command::Candidates(&list(addresses))));
    }

    /// The relays, in order, see a home at these addresses.
    fn see(&mut self, home: usize, addresses: &[&str]) {
        for (relay, at) in (RELAYS[0]..).zip(addresses) {
            let (link, observed) = (self.links(relay, home)[0], &list(&[at]));
            self.input(relay, Input::Moved { link, observed });
            self.wait(10);
        }
    }

    /// A writes to B, and both send their first round of checks.
    fn begin(&mut self) {
        self.send(A, B, b"hello");
        let begun = |it: &Self| [A, B].iter().all(|at| !it.houses[*at].checks.is_empty());
        assert!(self.run_until(Span::from_secs(1), begun).is_some());
    }

    fn remotes(&self, home: usize) -> Vec<SocketAddr> {
        self.houses[home]
            .checks
            .iter()
            .map(|it| it.remote)
            .collect()
    }

    /// A home's checks, punch by punch.
    fn tries(&self, home: usize) -> Vec<&[SentCheck]> {
        self.houses[home]
            .checks
            .chunk_by(|a, b| a.bytes == b.bytes)
            .collect()
    }

    /// The last check of `from` reaches socket 7 of `to`.
    fn pass(&mut self, from: usize, to: usize, remote: &str) -> Verdict {
        let bytes = &self.houses[from]
            .checks
            .last()
            .expect("a check")
            .bytes
            .clone();
        let (socket, remote) = (SocketId(7), addr(remote));
        self.input(
            to,
            Input::Check(Check {
                socket,
                remote,
                bytes,
            }),
        )
    }
}

// Covers: NAT-1, NAT-2, NAT-3, NAT-4
#[test]
fn observations_tell_the_kind_of_nat() {
    let (kept, other, third) = (OUTSIDE_A, "198.51.100.1:5000", "198.51.100.1:6000");
    for (seen, kind, outside) in [
        (&[][..], NatKind::Unknown, None),
        (&["10.1.0.2:4433"], NatKind::Unknown, None),
        (&["203.0.113.9:1"], NatKind::None, Some("203.0.113.9:1")),
        (&[kept], NatKind::Stable, Some(kept)),
        (&[other], NatKind::Unknown, Some(other)),
        (&[other, other], NatKind::Stable, Some(other)),
        (&[other, third], NatKind::Varying, Some(third)),
        (&[kept, "100.64.0.1:7"], NatKind::Stable, Some(kept)),
    ] {
        let mut village = Village::homes(punching(), punching());
        village.own(A, &["10.1.0.2:4433", "203.0.113.9:1"]);
        village.see(A, seen);
        let nat = village.houses[A].node.nat();
        assert_eq!(
            (nat.kind, nat.outside),
            (kind, outside.map(addr)),
            "{seen:?}"
        );
        RELAYS.iter().for_each(|relay| village.part(A, *relay));
        assert_eq!(village.houses[A].node.nat().outside, None);
    }
}

// Covers: NAT-1, NAT-2
#[test]
fn eight_observations_are_kept_and_one_liar_is_outvoted() {
    let mut village = Village::homes(punching(), punching());
    for _ in 0..8 {
        let relay = village.add(punching());
        village.link(A, relay, Wire::default());
    }
    village.see(A, &[OUTSIDE_A; 10]);
    village.see(A, &["203.0.113.9:1"]);
    let nat = village.houses[A].node.nat();
    assert_eq!((nat.outside, nat.observers), (Some(addr(OUTSIDE_A)), 7));
}

// Covers: NAT-6, NAT-10, NAT-11
#[test]
fn both_ends_check_all_addresses_at_the_same_moment() {
    let mut village = Village::stable_homes();
    village.begin();
    assert_eq!(village.remotes(A), ["10.2.0.2:4433", OUTSIDE_B].map(addr));
    assert_eq!(village.remotes(B), ["10.1.0.2:4433", OUTSIDE_A].map(addr));
    let start = village.houses[A].checks[0].at;
    assert_eq!(village.houses[B].checks[0].at, start);
    village.wait(1_400);
    let rounds = village.houses[A].checks.iter().step_by(2);
    let times: Vec<_> = rounds.map(|it| it.at.since(start).as_millis()).collect();
    assert_eq!(times, [0, 100, 200, 500, 1_000]);
    assert!(village.houses[A].dials.is_empty());
}

// Covers: NAT-12
#[test]
fn the_local_network_and_ipv6_get_a_head_start() {
    let mut village = Village::stable_homes();
    village.see(B, &["198.51.100.1:4434"]);
    village.begin();
    assert_eq!(village.remotes(A), [addr("10.2.0.2:4433")]);

    let mut village = Village::stable_homes();
    village.own(A, &["[2001:db8::1]:1"]);
    village.own(B, &["[2001:db8::2]:1"]);
    village.begin();
    village.wait(100);
    assert_eq!(
        village.remotes(A),
        ["[2001:db8::2]:1", "[2001:db8::2]:1", OUTSIDE_B].map(addr)
    );
}

// Covers: NAT-13, NAT-14, NAT-15, NAT-21
#[test]
fn one_end_dials_over_the_first_path_and_the_link_ends_the_punch() {
    let mut village = Village::stable_homes();
    village.begin();
    let unknown = Verdict::Dropped(DropReason::ReachUnknown);
    assert_eq!(village.pass(A, A, OUTSIDE_B), unknown, "its own check");
    assert_eq!(village.pass(A, RELAYS[0], OUTSIDE_A), unknown);
    village.pass(A, B, "198.51.100.1:9");
    village.pass(B, A, "198.51.100.2:9");
    village.pass(B, A, OUTSIDE_B);
    village.wait(250);
    assert_eq!(
        village.houses[A].connects,
        [(SocketId(7), addr("198.51.100.2:9"))]
    );
    assert!(village.houses[B].connects.is_empty());
    village.link(A, B, Wire::default());
    village.wait(10_000);
    assert_eq!(village.remotes(A).len(), 2);
    assert_eq!(village.remotes(B)[2..], [addr("198.51.100.1:9"); 3]);
    assert_eq!(village.used(A, TableName::Punches), 0);
    assert_eq!(village.pass(A, B, OUTSIDE_A), unknown);
}

// Covers: NAT-4, NAT-16
#[test]
fn a_lost_observation_is_there_for_the_second_try() {
    let mut village = Village::homes(punching(), punching());
    let link = village.links(A, RELAYS[0])[0];
    village.deafen(A, link, true);
    village.see(A, &[OUTSIDE_A]);
    village.deafen(A, link, false);
    village.begin();
    village.wait(2_000);
    let aims = |checks: &[SentCheck]| checks.iter().any(|it| it.remote == addr(OUTSIDE_A));
    assert!(village.tries(B).into_iter().map(aims).eq([false, true]));
}

/// NAT-20.
#[test]
fn a_flood_of_checks_gets_a_bounded_number_of_replies() {
    let mut village = Village::stable_homes();
    village.begin();
    for _ in 0..3_000 {
        village.pass(A, B, OUTSIDE_A);
    }
    assert_eq!(village.houses[B].checks.len(), 1_024);
}

/// DRV-1.
#[test]
fn checks_that_the_driver_does_not_drain_meet_backpressure() {
    let mut village = Village::stable_homes();
    village.begin();
    let SentCheck {
        socket,
        remote,
        ref bytes,
        at,
    } = village.houses[A].checks[0].clone();
    let node = &mut village.houses[B].node;
    let mut verdicts = (0..50).map(|_| {
        node.handle_input(
            at,
            Input::Check(Check {
                socket,
                remote,
                bytes,
            }),
        )
    });
    assert_eq!(
        verdicts.position(|it| it == Verdict::Dropped(DropReason::Backpressure)),
        Some(40)
    );
    village.input(B, Input::Tick);
    assert_eq!(village.houses[B].checks.len(), 2 + 40);
}

/// NAT-4, NAT-31.
// Covers: NAT-31
#[test]
fn an_address_from_before_a_redial_is_not_offered() {
    let mut village = Village::stable_homes();
    village.see(A, &[OUTSIDE_A; 2]);
    RELAYS.iter().for_each(|relay| village.part(A, *relay));
    let plain = village.add(Settings::default());
    village.link(B, plain, Wire::default());
    let (_, link) = village.link(A, plain, Wire::default());
    let observed = &list(&["203.0.113.9:4433"]);
    village.input(plain, Input::Moved { link, observed });
    village.begin();
    assert_eq!(
        village.remotes(B)[..2],
        ["10.1.0.2:4433", "203.0.113.9:4433"].map(addr)
    );
}

/// NAT-32.
// Covers: NAT-32
#[test]
fn a_link_on_an_extra_socket_says_nothing_about_the_nat() {
    let mut village = Village::stable_homes();
    village.begin();
    village.pass(B, A, OUTSIDE_B);
    let (_, link) = village.link(A, B, Wire::default());
    let observed = &list(&["198.51.100.1:50000"]);
    village.input(B, Input::Moved { link, observed });
    village.wait(10);
    assert_eq!(village.houses[A].node.nat().kind, NatKind::Stable);
}
