use tom_core::identity::{Keys, SoftKeys};

use super::*;

const STREAM: LinkId = LinkId(1);
const UDP: LinkId = LinkId(2);

fn peer(number: usize) -> PublicKey {
    let mut seed = [0; 32];
    seed[..size_of::<usize>()].copy_from_slice(&number.to_le_bytes());
    *SoftKeys::from_seed(seed).public()
}

fn public() -> SocketAddr {
    ([11, 0, 0, 1], 4433).into()
}

fn ms(ms: u64) -> Instant {
    Instant::from_millis(ms)
}

/// Peer 0, for which TCP has just started.
fn dialling(kept: bool) -> Schedule {
    let mut schedule = Schedule::default();
    schedule.want(ms(0), peer(0), &[public()], kept);
    assert_eq!(schedule.next(ms(499)), None);
    assert_eq!(
        schedule.next(ms(500)),
        Some(Dial::Tcp(peer(0), vec![public()]))
    );
    schedule
}

fn streaming(kept: bool) -> Schedule {
    let mut schedule = dialling(kept);
    assert!(schedule.connected(ms(1_000), &peer(0), STREAM));
    schedule.up(ms(1_000), STREAM, peer(0), None);
    schedule
}

#[test]
fn while_udp_works_only_kept_peers_get_tcp() {
    let mut schedule = Schedule::default();
    schedule.want(ms(0), peer(0), &[public()], false);
    schedule.up(
        ms(1),
        LinkId(9),
        peer(9),
        Some(([192, 168, 1, 2], 1).into()),
    );
    assert_eq!(
        schedule.deadline(),
        Some(ms(500)),
        "a local link proves nothing"
    );
    schedule.up(ms(2), UDP, peer(1), Some(public()));
    schedule.want(ms(3), peer(2), &[public()], false);
    assert_eq!(schedule.deadline(), None);
    schedule.want(ms(4), peer(3), &[public()], true);
    assert_eq!(schedule.deadline(), Some(ms(504)));
    schedule.network_changed(ms(5));
    schedule.want(ms(6), peer(2), &[public()], false);
    assert_eq!(
        schedule.wanted.len(),
        2,
        "nor does a link of the old network"
    );
}

#[test]
fn two_dials_that_wait_together_try_the_addresses_of_both() {
    let mut schedule = Schedule::new(TcpFallback::Public);
    let other = SocketAddr::new(public().ip(), 4_500);
    schedule.want(ms(0), peer(0), &[public()], false);
    schedule.want(ms(1), peer(0), &[other], false);
    let both = Dial::Tcp(peer(0), [other, public()].into());
    assert_eq!(schedule.next(ms(500)), Some(both));
}

#[test]
fn a_stream_that_comes_after_udp_is_not_used() {
    for kept in [false, true] {
        let mut schedule = dialling(kept);
        schedule.up(ms(600), UDP, peer(0), Some(public()));
        assert!(!schedule.connected(ms(601), &peer(0), STREAM));
        schedule.down(ms(9_000), UDP);
        assert_eq!(schedule.deadline(), kept.then_some(ms(9_500)));
    }
}

#[test]
fn a_dial_fails_once_both_transports_have_failed() {
    for kept in [false, true] {
        let mut udp_first = dialling(kept);
        assert!(udp_first.absorbs_failure(&peer(0)));
        assert!(udp_first.failed(ms(600), &peer(0)));
        assert!(!udp_first.absorbs_failure(&peer(0)));
        let mut tcp_first = dialling(kept);
        assert!(!tcp_first.failed(ms(600), &peer(0)));
        assert!(!tcp_first.absorbs_failure(&peer(0)));
        assert!(streaming(kept).absorbs_failure(&peer(0)));
    }
}

#[test]
fn udp_is_retried_less_and_less_often_and_at_once_in_a_new_network() {
    let mut schedule = streaming(false);
    for second in [11, 21, 41, 81, 161, 321, 621, 921] {
        assert_eq!(schedule.deadline(), Some(ms(second * 1_000)));
        assert!(matches!(
            schedule.next(ms(second * 1_000)),
            Some(Dial::Udp(..))
        ));
    }
    schedule.network_changed(ms(930_000));
    assert_eq!(schedule.deadline(), Some(ms(930_000)));
    schedule.down(ms(930_000), STREAM);
    assert!(schedule.wanted.is_empty() && schedule.links.is_empty());
}

#[test]
fn udp_is_retried_when_the_peers_own_link_loses_to_the_stream() {
    let mut schedule = streaming(false);
    schedule.up(ms(2_000), UDP, peer(0), Some(public()));
    schedule.down(ms(2_001), UDP);
    assert!(matches!(schedule.next(ms(2_500)), Some(Dial::Udp(..))));
}

#[test]
fn a_kept_peer_is_redialled_with_back_off() {
    let (mut schedule, mut now) = (streaming(true), 60_000);
    schedule.down(ms(now), STREAM);
    for pause in [500, 1_000, 2_000, 4_000, 8_000, 16_000, 30_000, 30_000] {
        now += pause;
        assert_eq!(schedule.deadline(), Some(ms(now)));
        assert!(schedule.next(ms(now)).is_some());
        schedule.failed(ms(now), &peer(0));
    }
}

#[test]
fn peers_and_dials_are_bounded() {
    let mut schedule = Schedule::default();
    for number in 0..=MAX_PEERS {
        schedule.want(ms(0), peer(number), &[public()], false);
    }
    assert_eq!(schedule.wanted.len(), MAX_PEERS);
    let dials: Vec<_> = std::iter::from_fn(|| schedule.next(ms(500))).collect();
    assert_eq!((dials.len(), schedule.deadline()), (MAX_DIALS, None));
    let (Dial::Tcp(first, _) | Dial::Udp(first, _)) = &dials[0];
    schedule.failed(ms(600), first);
    assert!(schedule.next(ms(600)).is_some());
}
