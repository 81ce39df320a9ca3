//! Probes and keep-alives. Both ends and the proxy share one thread, so a busy machine stalls them together.
#![expect(clippy::unwrap_used, reason = "helpers of a test fail by panicking")]

use std::time::Duration;

use crate::common::proxy::{Proxy, eventually};
use crate::common::{Side, impatient, loopback, queued};
use tom_quinn::{Config, DownReason, Event, LinkId, Options};

/// Longer than any test waits.
const NEVER: Duration = Duration::from_secs(300);
const OFTEN: Duration = Duration::from_millis(200);

fn side(seed: u8, keep_alive: Duration, rest: Option<Duration>) -> Side {
    let mut options = Options::default();
    (options.probe, options.probe_local, options.rest) = (true, true, rest);
    let config = Config {
        keep_alive,
        idle_timeout: NEVER * 2,
        ..Config::default()
    };
    Side::with(seed, loopback(0), config, options)
}

async fn link(a: &mut Side, b: &mut Side) -> (LinkId, LinkId, Proxy) {
    let proxy = Proxy::to(b.addr()).await;
    a.transport.dial(b.identity, vec![proxy.addr]).unwrap();
    let links = (a.up().await.link, b.up().await.link);
    // The search for the MTU would pass for a sign of life.
    tokio::time::sleep(Duration::from_millis(500)).await;
    (links.0, links.1, proxy)
}

async fn times_out(side: &mut Side, link: LinkId) {
    eventually("the link ends", async || {
        side.transport.remote(link).is_none()
    })
    .await;
    assert_eq!(side.down().await, (link, DownReason::TimedOut));
}

fn is_down(event: &Event) -> bool {
    matches!(event, Event::Down { .. })
}

// Covers: QLK-5
#[tokio::test]
async fn unanswered_data_ends_a_link_before_the_idle_timeout_and_the_peer_learns_why() {
    let (mut a, mut b) = (side(1, NEVER, None), side(2, NEVER, None));
    let (there, back, proxy) = link(&mut a, &mut b).await;
    proxy.path().hold = true;
    queued(a.transport.send(there, b"anybody?"));
    times_out(&mut a, there).await;
    times_out(&mut b, back).await;
}

#[tokio::test]
async fn both_ends_of_an_idle_link_notice_a_cut() {
    let (mut a, mut b) = (side(1, OFTEN, None), side(2, OFTEN, None));
    let (there, back, proxy) = link(&mut a, &mut b).await;
    proxy.path().cut = true;
    times_out(&mut a, there).await;
    times_out(&mut b, back).await;
}

// Covers: QLK-5
#[tokio::test]
async fn neither_loss_nor_a_stalled_process_ends_a_link() {
    let (mut a, mut b) = (side(1, OFTEN, None), side(2, OFTEN, None));
    let (there, _, proxy) = link(&mut a, &mut b).await;
    proxy.path().lose_every = 5;
    a.never(Duration::from_secs(4), is_down).await;
    queued(a.transport.send(there, b"before the stall"));
    tokio::task::yield_now().await;
    std::thread::sleep(Duration::from_secs(4));
    a.never(Duration::from_secs(1), is_down).await;
}

#[tokio::test]
async fn a_link_survives_a_new_mapping_until_the_next_keep_alive_migrates_it() {
    let (mut a, mut b) = (side(1, Duration::from_secs(5), None), side(2, NEVER, None));
    let (_, back, proxy) = link(&mut a, &mut b).await;
    let before = b.transport.remote(back);
    proxy.path().remapped = true;
    eventually("the link migrates", async || {
        queued(b.transport.send(back, b"there?"));
        b.transport.remote(back) != before
    })
    .await;
    assert_eq!(a.message().await, b"there?");
}

#[tokio::test]
async fn the_first_sixteen_datagrams_that_went_to_the_old_address_are_repeated() {
    let (mut a, mut b) = (side(1, NEVER, None), side(2, NEVER, None));
    let (there, back, proxy) = link(&mut a, &mut b).await;
    proxy.path().cut = true;
    // Packets in flight would pass for an answer. A stall can use up one wait.
    tokio::time::sleep(OFTEN).await;
    tokio::time::sleep(OFTEN).await;
    (0..20).for_each(|number| queued(b.transport.send(back, &[number])));
    let sent = || b.transport.link_stats(back).unwrap().datagrams_sent;
    eventually("the link is probed", async || sent() > 21).await;
    proxy.path().remapped = true;
    proxy.path().cut = false;
    queued(a.transport.send(there, b"moved"));
    for number in 0..16 {
        assert_eq!(a.message().await, [number]);
    }
    queued(b.transport.send(back, b"end"));
    assert_eq!(a.message().await, b"end");
}

#[tokio::test]
async fn one_silent_link_makes_the_others_migrate_or_end() {
    let [mut a, mut relay, mut friend, mut idle] = [1, 2, 3, 4].map(|it| side(it, NEVER, None));
    let (_, at_relay, to_relay) = link(&mut a, &mut relay).await;
    let (direct, _, to_friend) = link(&mut a, &mut friend).await;
    let (_, _, from_idle) = link(&mut idle, &mut a).await;
    let before = relay.transport.remote(at_relay).unwrap();
    to_relay.path().remapped = true;
    to_friend.path().cut = true;
    from_idle.path().cut = true;
    queued(a.transport.send(direct, b"anybody?"));
    eventually("one link is left", async || a.transport.stats().links == 1).await;
    assert_ne!(relay.transport.remote(at_relay).unwrap(), before);
}

// Covers: QLK-3, QLK-4
#[tokio::test]
async fn a_resting_peer_is_left_alone_but_given_up_when_data_goes_unanswered() {
    let mut phone = side(1, OFTEN, Some(Duration::from_secs(30)));
    let mut b = side(2, OFTEN, None);
    let (_, back, proxy) = link(&mut phone, &mut b).await;
    eventually("ten usual intervals pass in silence", async || {
        proxy.path().recorded.clear();
        tokio::time::sleep(OFTEN * 10).await;
        proxy.path().recorded.is_empty()
    })
    .await;
    proxy.path().cut = true;
    queued(b.transport.send(back, b"anybody?"));
    times_out(&mut b, back).await;
}

// Covers: QLK-3, QLK-4
#[tokio::test]
async fn a_peer_without_options_keeps_its_own_pace_with_a_resting_one() {
    let mut phone = side(1, OFTEN, Some(Duration::from_secs(30)));
    let mut plain = Side::new(
        2,
        Config {
            idle_timeout: NEVER,
            ..impatient()
        },
    );
    let (_, back, proxy) = link(&mut phone, &mut plain).await;
    proxy.path().recorded.clear();
    eventually("pings are answered", async || {
        proxy.path().recorded.len() > 5
    })
    .await;
    queued(plain.transport.send(back, b"hello"));
    assert_eq!(phone.message().await, b"hello");
}

#[tokio::test]
async fn a_link_rests_only_while_both_ends_relax_it() {
    let (mut a, mut b) = (side(1, OFTEN, None), side(2, OFTEN, None));
    let (there, back, proxy) = link(&mut a, &mut b).await;
    a.transport.relax(there, Some(NEVER));
    b.transport.relax(back, Some(NEVER));
    eventually("ten usual intervals pass in silence", async || {
        proxy.path().recorded.clear();
        tokio::time::sleep(OFTEN * 10).await;
        proxy.path().recorded.is_empty()
    })
    .await;
    b.transport.relax(back, None);
    eventually("keep-alives are answered", async || {
        proxy.path().recorded.len() > 5
    })
    .await;
    proxy.path().cut = true;
    queued(a.transport.send(there, b"anybody?"));
    times_out(&mut a, there).await;
}
