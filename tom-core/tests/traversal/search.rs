//! Port searches.

use super::*;
use std::collections::BTreeSet;

const VARYING_A: &[&str] = &["198.51.100.1:9000", "198.51.100.1:20000"];
const VARYING_B: &[&str] = &["198.51.100.2:9000", "198.51.100.2:65530"];

fn homes(settings: TraversalSettings, a: &[&str], b: &[&str]) -> Village {
    let settings = Settings::default().traversal(Some(settings));
    let mut village = Village::homes(settings, settings);
    village.see(A, a);
    village.see(B, b);
    village.begin();
    village.wait(7_000);
    village
}

/// The sockets and ports of a try, without the paths of its first round.
fn searched(checks: &[SentCheck]) -> Vec<(u16, u16)> {
    let path = |it: &SentCheck| (it.socket.0, it.remote.port());
    let first: Vec<_> = checks[..3].iter().map(path).collect();
    checks
        .iter()
        .map(path)
        .filter(|it| !first.contains(it))
        .collect()
}

// Covers: NAT-18, NAT-19
#[test]
fn the_stable_end_scans_and_the_varying_end_spreads() {
    let village = homes(TraversalSettings::default(), VARYING_A, &[OUTSIDE_B]);
    assert!(
        searched(village.tries(A)[0])
            .into_iter()
            .eq((1..=256).map(|socket| (socket, 4433)))
    );
    let scan = village.tries(B)[0];
    let ports: BTreeSet<_> = searched(scan).into_iter().collect();
    assert_eq!(ports.len(), 1_024);
    assert!(
        ports
            .iter()
            .all(|(socket, port)| *socket == 0 && *port >= 1_024)
    );
    // So it also finds 256 ports in a row.
    assert!(
        ports
            .iter()
            .zip(ports.iter().skip(1))
            .all(|(a, b)| b.1 - a.1 < 256)
    );
    assert!(
        scan.chunk_by(|a, b| a.at == b.at)
            .all(|round| round.len() <= 34)
    );
    let (_, first_port) = searched(scan)[0];
    let first = scan.iter().find(|it| it.remote.port() == first_port);
    assert_eq!(first.unwrap().at.since(scan[0].at).as_millis(), 15 * 20);
}

/// NAT-18.
#[test]
fn two_varying_ends_predict_and_then_use_low_ports_if_they_can() {
    for (low, checks) in [(false, 128), (true, 128 + 848)] {
        let village = homes(
            TraversalSettings::default().low_ports(low),
            VARYING_A,
            VARYING_B,
        );
        let [a, b] = [A, B].map(|home| searched(village.tries(home)[0]));
        assert_eq!((a.len(), b.len()), (checks, checks));
        assert_eq!(a[4..6], [(0, 65_535), (0, 1_024)]);
        assert_eq!(b[..2], [(0, 20_002), (0, 20_004)]);
        for (socket, port) in &a[128..] {
            assert!(SocketId(*socket).is_low() && SocketId::LOW_PORTS.contains(port));
        }
    }
}

/// NAT-18.
#[test]
fn two_stable_ends_search_only_on_the_second_try() {
    let village = homes(TraversalSettings::default(), &[OUTSIDE_A], &[OUTSIDE_B]);
    let counts = |home| village.tries(home).into_iter().map(|it| searched(it).len());
    assert!(counts(A).eq([0, 256]));
    assert!(counts(B).eq([0, 1_024]));
}

/// NAT-17.
#[test]
fn nobody_searches_a_private_address_its_own_router_or_against_its_settings() {
    for (search, b) in [
        (true, "192.168.0.1:4433"),
        (true, "198.51.100.1:4433"),
        (false, OUTSIDE_B),
    ] {
        let village = homes(TraversalSettings::default().search(search), VARYING_A, &[b]);
        for home in [A, B] {
            assert!(village.houses[home].checks.len() <= 20, "{b}");
        }
    }
}

// Covers: NAT-20
#[test]
fn a_peer_that_keeps_offering_cannot_exceed_the_budget() {
    let mut village = homes(TraversalSettings::default(), VARYING_A, &[OUTSIDE_B]);
    while village.now.as_millis() < 60_000 {
        village.own(A, &["10.1.0.2:4433"]);
        village.send(A, B, b"again");
        village.wait(500);
    }
    assert!(village.tries(B).len() > 10);
    let sent = searched(&village.houses[B].checks).len();
    assert!((4_096..=4_096 + 1_024).contains(&sent), "{sent}");
}
