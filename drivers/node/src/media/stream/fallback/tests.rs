use tom_host::Identity;

use super::*;

const STREAM: LinkId = LinkId(1);
const UDP: LinkId = LinkId(2);

fn peer(number: usize) -> PublicKey {
    let mut seed = [0; 32];
    seed[..size_of::<usize>()].copy_from_slice(&number.to_le_bytes());
    Identity::from_seed(seed).address()
}

fn public() -> SocketAddr {
    ([11, 0, 0, 1], 4433).into()
}

fn ms(ms: u64) -> Instant {
    Instant::from_millis(ms)
}

/// Peer 0, for which TCP has just started.
fn dialling(kept: bool) -> Fallback {
    let mut fallback = Fallback::default();
    fallback.want(ms(0), peer(0), &[public()], kept);
    assert_eq!(fallback.next(ms(499)), None);
    assert_eq!(
        fallback.next(ms(500)),
        Some(Dial::Tcp(peer(0), vec![public()]))
    );
    fallback
}

fn streaming(kept: bool) -> Fallback {
    let mut fallback = dialling(kept);
    assert!(fallback.connected(ms(1_000), &peer(0), STREAM));
    fallback.up(ms(1_000), STREAM, peer(0), None);
    fallback
}

#[test]
fn while_udp_works_only_kept_peers_get_tcp() {
    let mut fallback = Fallback::default();
    fallback.want(ms(0), peer(0), &[public()], false);
    fallback.up(
        ms(1),
        LinkId(9),
        peer(9),
        Some(([192, 168, 1, 2], 1).into()),
    );
    assert_eq!(
        fallback.deadline(),
        Some(ms(500)),
        "a local link proves nothing"
    );
    fallback.up(ms(2), UDP, peer(1), Some(public()));
    fallback.want(ms(3), peer(2), &[public()], false);
    assert_eq!(fallback.deadline(), None);
    fallback.want(ms(4), peer(3), &[public()], true);
    assert_eq!(fallback.deadline(), Some(ms(504)));
    fallback.network_changed(ms(5));
    fallback.want(ms(6), peer(2), &[public()], false);
    assert_eq!(
        fallback.wanted.len(),
        2,
        "nor does a link of the old network"
    );
}

#[test]
fn a_stream_that_comes_after_udp_is_not_used() {
    for kept in [false, true] {
        let mut fallback = dialling(kept);
        fallback.up(ms(600), UDP, peer(0), Some(public()));
        assert!(!fallback.connected(ms(601), &peer(0), STREAM));
        fallback.down(ms(9_000), UDP);
        assert_eq!(fallback.deadline(), kept.then_some(ms(9_500)));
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
    let mut fallback = streaming(false);
    for second in [11, 21, 41, 81, 161, 321, 621, 921] {
        assert_eq!(fallback.deadline(), Some(ms(second * 1_000)));
        assert!(matches!(
            fallback.next(ms(second * 1_000)),
            Some(Dial::Udp(..))
        ));
    }
    fallback.network_changed(ms(930_000));
    assert_eq!(fallback.deadline(), Some(ms(930_000)));
    fallback.down(ms(930_000), STREAM);
    assert!(fallback.wanted.is_empty() && fallback.links.is_empty());
}

#[test]
fn udp_is_retried_when_the_peers_own_link_loses_to_the_stream() {
    let mut fallback = streaming(false);
    fallback.up(ms(2_000), UDP, peer(0), Some(public()));
    fallback.down(ms(2_001), UDP);
    assert!(matches!(fallback.next(ms(2_500)), Some(Dial::Udp(..))));
}

#[test]
fn a_kept_peer_is_redialled_with_back_off() {
    let (mut fallback, mut now) = (streaming(true), 60_000);
    fallback.down(ms(now), STREAM);
    for pause in [500, 1_000, 2_000, 4_000, 8_000, 16_000, 30_000, 30_000] {
        now += pause;
        assert_eq!(fallback.deadline(), Some(ms(now)));
        assert!(fallback.next(ms(now)).is_some());
        fallback.failed(ms(now), &peer(0));
    }
}

#[test]
fn peers_and_dials_are_bounded() {
    let mut fallback = Fallback::default();
    for number in 0..=MAX_PEERS {
        fallback.want(ms(0), peer(number), &[public()], false);
    }
    assert_eq!(fallback.wanted.len(), MAX_PEERS);
    let dials: Vec<_> = std::iter::from_fn(|| fallback.next(ms(500))).collect();
    assert_eq!((dials.len(), fallback.deadline()), (MAX_DIALS, None));
    let (Dial::Tcp(first, _) | Dial::Udp(first, _)) = &dials[0];
    fallback.failed(ms(600), first);
    assert!(fallback.next(ms(600)).is_some());
}
