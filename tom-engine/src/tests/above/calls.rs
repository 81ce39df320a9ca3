//! Spec: services, "Calls", "Directory"; streams, "Tokens", "Opening".

use super::*;
use crate::streams::MAX_CHUNK;

impl Net {
    fn outcome(&mut self, from: u8, id: RequestId) -> Outcome {
        reply_of!(Called, self.finish(from, id)).outcome
    }

    fn echo(&mut self, from: u8, call: request::Call) -> reply::Called {
        let (id, accepted) = (self.begin(from, call), self.accept());
        self.ok(
            3,
            request::ReplyTo::new(accepted.stream, accepted.request.unwrap()),
        );
        reply_of!(Called, self.finish(from, id))
    }

    /// Whether node 3 gets a call within a minute.
    fn is_called(&mut self) -> bool {
        let id = self.begin(3, request::Accept::new("echo".into()));
        self.run(60);
        self.host(3).engine.cancel(id);
        self.has_reply(3, id)
    }
}

fn served() -> Net {
    let mut net = star([1, 3, 4]);
    net.serve(&[1], false);
    net.echo(1, call(b"first"));
    net.run(1);
    net
}

#[test]
fn a_call_in_a_session_takes_one_round_trip() {
    let mut net = served();
    let began = net.now;
    assert_eq!(net.echo(1, call(&noise(1_000))).outcome, Outcome::Replied);
    assert_eq!(net.now.since(began), DELAY.times(4));
}

// Covers: SRV-2
#[test]
fn the_longest_request_is_handed_over_whole_despite_loss_and_a_node_can_call_itself() {
    let (mut net, bytes) = (served(), noise(MAX_CHUNK));
    net.loss_percent = 5;
    for from in [1, 3] {
        assert!(net.echo(from, call(&bytes).deadline_ms(Some(60_000))).hex.0 == bytes);
    }
    net.refuses(1, call(&noise(MAX_CHUNK + 1)), "connect a stream");
}

// Covers: SRV-1, STR-8
#[test]
fn a_closed_service_and_a_missing_one_are_refused_alike() {
    let mut net = served();
    let missing = request::Call::new("none".into(), Hex(vec![])).to(vec![address(3)]);
    let [closed, missing] = [call(b""), missing].map(|call| reply_of!(Called, net.call(4, call)));
    assert_eq!(
        (closed.outcome, closed.reason),
        (Outcome::Refused, missing.reason)
    );
    assert!(!net.is_called());
}

// Covers: STR-9
#[test]
fn a_call_that_nobody_takes_in_time_never_runs() {
    let mut net = served();
    let id = net.begin(1, call(b"late").deadline_ms(Some(1_000)));
    assert_ne!(net.outcome(1, id), Outcome::Replied);
    net.run(1);
    assert!(!net.is_called());
}

// Covers: SRV-3, SRV-4, STR-7
#[test]
fn a_call_that_has_run_is_unknown_after_a_restart_and_runs_again_only_if_idempotent() {
    for idempotent in [false, true] {
        let mut net = served();
        let id = net.begin(
            1,
            call(b"pay")
                .idempotent(idempotent)
                .deadline_ms(Some(100_000)),
        );
        net.accept();
        // Its proofs are lost with it.
        net.packets.clear();
        net.start_end(3);
        net.serve(&[1], false);
        assert_eq!(net.is_called(), idempotent);
        assert_eq!(net.outcome(1, id), Outcome::Unknown);
    }
}

// Covers: STR-3, STR-4, STR-5, STR-6
#[test]
fn a_call_after_the_providers_restart_gets_a_new_token_and_runs_once() {
    let mut net = served();
    net.start_end(3);
    net.serve(&[1], false);
    net.run(30);
    assert_eq!(net.echo(1, call(b"again")).outcome, Outcome::Replied);
    assert!(!net.is_called());
}

// Covers: STR-10
#[test]
fn calls_run_once_each_although_their_frames_are_lost_and_overtaken() {
    let mut net = served();
    net.echo(1, call(b"first"));
    // With other losses, one call in a hundred ends as unknown: the RESET for its overtaken OPEN never arrives.
    net.loss_percent = 15;
    for number in 0..60 {
        let called = net.echo(1, call(&numbered(number, 3_000)).deadline_ms(Some(100_000)));
        assert_eq!(called.hex.0, numbered(number, 3_000));
    }
    assert!(!net.is_called());
}

// Covers: SRV-5
#[test]
fn a_silent_or_refusing_provider_is_passed_over_within_a_second() {
    let mut net = served();
    for first in [4, 9] {
        let (began, called) = (
            net.now,
            net.echo(1, call(b"x").to(vec![address(first), address(3)])),
        );
        assert!(called.provider == Some(address(3)) && net.now.since(began) < Span::from_secs(1));
        net.run(5);
    }
}

#[test]
fn calls_and_searches_under_way_have_a_limit() {
    let mut net = served();
    let to_absent = || call(b"").to(vec![address(9)]);
    (0..2_048).for_each(|_| _ = net.begin(1, to_absent()));
    net.fails(1, to_absent(), Code::Busy, "busy");
    assert_eq!(net.echo(1, call(b"x")).outcome, Outcome::Replied);
    (0..256).for_each(|_| _ = net.begin(4, request::Find::new("echo".into())));
    net.refuses(4, request::Find::new("echo".into()), "busy");
    net.run(11);
    assert_eq!(net.echo(1, call(b"x")).outcome, Outcome::Replied);
}

pub(super) fn ring() -> Net {
    let mut net = Net::new();
    for number in 1..=6 {
        net.start(number, open(), Config::default());
        (number > 1).then(|| net.keep(number, number - 1));
    }
    net.run(60);
    net
}

fn find(net: &mut Net, name: &str, tags: &[&str]) -> Vec<Address> {
    net.run(10);
    let find = request::Find::new(name.into()).tags(tags.iter().map(|tag| (*tag).into()).collect());
    let mut found: Vec<_> = reply_of!(Providers, net.call(6, find))
        .iter()
        .map(|provider| provider.address)
        .collect();
    found.sort_by_key(|found| (1..).find(|number| address(*number) == *found));
    found
}

// Covers: SRV-12, SRV-13, SRV-23
#[test]
fn providers_are_found_by_name_and_tags_until_they_withdraw_or_stay_away() {
    let mut net = ring();
    let serve = |tag: &str| {
        request::Serve::new("echo".into())
            .list(true)
            .tags(vec!["all".into(), tag.into()])
    };
    net.ok(1, serve("one"));
    net.ok(3, serve("three"));
    net.ok(4, serve("unlisted").list(false));
    assert_eq!(find(&mut net, "echo", &[]), [1, 3].map(address));
    assert_eq!(find(&mut net, "echo", &["all", "three"]), [address(3)]);
    net.ok(3, request::Unserve::new("echo".into()));
    assert_eq!(find(&mut net, "echo", &[]), [address(1)]);
    net.stop(1);
    net.run(1_800);
    assert_eq!(find(&mut net, "echo", &[]), []);
}

// Covers: SRV-14
#[test]
fn an_owned_name_lists_only_those_whom_its_owner_has_allowed() {
    let (mut net, name) = (ring(), format!("echo@{}", address(1)));
    let serve = || request::Serve::new(name.clone()).list(true);
    let [weak, strong] = [1, 1 << 31].map(|rights| {
        reply_of!(
            Granted,
            net.call(
                1,
                request::Grant::new(address(3), "echo".into()).rights(Some(rights))
            )
        )
        .grant
    });
    net.refuses(3, serve().grant(Some(weak)), "owner's valid grant");
    net.refuses(
        4,
        serve().grant(Some(strong.clone())),
        "owner's valid grant",
    );
    net.ok(3, serve().grant(Some(strong)));
    net.ok(1, serve());
    net.ok(4, request::Serve::new("echo".into()).list(true));
    assert_eq!(find(&mut net, &name, &[]), [1, 3].map(address));
    assert_eq!(find(&mut net, "echo", &[]), [address(4)]);
}

// Covers: SRV-22
#[test]
fn a_stream_that_a_provider_refuses_goes_to_the_next() {
    let mut net = served();
    let serve = request::Serve::new("echo".into()).public(true);
    net.ok(4, serve.deferred(true));
    let begin = |net: &mut Net, providers: &[u8]| {
        let to = providers.iter().copied().map(address).collect();
        let id = net.begin(1, connect().to(to));
        let accepted = reply_of!(Accepted, net.call(4, request::Accept::new("echo".into())));
        net.run(2);
        assert!(!net.has_reply(1, id));
        (id, accepted.stream)
    };

    let (id, stream) = begin(&mut net, &[4, 3]);
    net.ok(4, request::StreamClose::new(stream));
    assert_eq!(reply_of!(Connected, net.finish(1, id)).provider, address(3));

    let (id, stream) = begin(&mut net, &[4]);
    net.ok(4, request::StreamClose::new(stream));
    let error = net.finish(1, id).unwrap_err().to_string();
    assert!(error.contains("its server is down"), "{error}");

    let (id, stream) = begin(&mut net, &[4, 3]);
    net.ok(4, request::StreamWrite::new(stream, Hex(Vec::new())));
    let connected = reply_of!(Connected, net.finish(1, id));
    assert_eq!(connected.provider, address(4));
    net.ok(4, request::StreamClose::new(stream));
    net.refuses(1, request::StreamRead::new(connected.stream), "given up");
}

#[test]
fn a_service_without_calls_refuses_them_and_takes_streams() {
    let mut net = served();
    let serve = request::Serve::new("echo".into()).allow(vec![address(1)]);
    net.ok(4, serve.no_calls(true));
    let accept = net.begin(4, request::Accept::new("echo".into()));
    for len in [2, 100_000] {
        let called = reply_of!(Called, net.call(1, call(&noise(len)).to(vec![address(4)])));
        assert_eq!(called.outcome, Outcome::Refused);
        assert!(called.reason.unwrap().contains("takes no calls"));
    }
    let stranger = reply_of!(Called, net.call(3, call(b"hi").to(vec![address(4)])));
    assert_eq!(stranger.code, Some(crate::api::Code::NoService));
    let called = net.echo(1, call(b"hi").to(vec![address(4), address(3)]));
    assert_eq!(called.provider, Some(address(3)));
    assert!(!net.has_reply(4, accept));

    net.begin(1, connect().to(vec![address(4)]));
    assert!(reply_of!(Accepted, net.finish(4, accept)).request.is_none());
}

// Covers: SRV-23
#[test]
fn a_node_that_is_about_to_stop_leaves_the_directory() {
    let mut net = ring();
    let owned = format!("owned@{}", address(3));
    net.ok(1, request::Serve::new("echo".into()).list(true));
    net.ok(3, request::Serve::new("echo".into()).list(true));
    net.ok(3, request::Serve::new(owned.clone()).list(true));
    assert_eq!(find(&mut net, "echo", &[]), [1, 3].map(address));
    assert_eq!(find(&mut net, &owned, &[]), [address(3)]);
    assert!(net.host(3).engine.reset_streams());
    net.drain();
    net.stop(3);
    assert_eq!(find(&mut net, "echo", &[]), [address(1)]);
    assert_eq!(find(&mut net, &owned, &[]), []);
}

/// Each of these nodes lists `echo`.
fn pool(workers: Range<u8>) -> Net {
    let mut net = ring();
    for worker in workers {
        net.ok(
            worker,
            request::Serve::new("echo".into()).public(true).list(true),
        );
    }
    net.run(5);
    net
}

/// Accepts the calls that wait at a worker, and returns their streams.
fn take_calls(net: &mut Net, worker: u8) -> Vec<u64> {
    let mut streams = Vec::new();
    loop {
        let id = net.begin(worker, request::Accept::new("echo".into()));
        if !net.has_reply(worker, id) {
            net.host(worker).engine.cancel(id);
            return streams;
        }
        streams.push(reply_of!(Accepted, net.finish(worker, id)).stream);
    }
}

#[test]
fn the_living_workers_share_the_calls_of_dead_ones_that_are_still_listed() {
    for dead in 3..7 {
        let mut net = pool(2..7);
        net.stop(2);
        net.stop(dead);
        for _ in 0..45 {
            net.begin(1, call(b"job").to(Vec::new()));
        }
        net.run(8);
        let living = (3..7).filter(|worker| *worker != dead);
        let shares: Vec<_> = living
            .map(|worker| take_calls(&mut net, worker).len())
            .collect();
        assert_eq!(shares.iter().sum::<usize>(), 45);
        assert!(shares.iter().all(|share| *share <= 22), "{shares:?}");
    }
}

// Covers: SRV-27
#[test]
fn an_idempotent_call_leaves_a_dead_worker_in_time_and_stays_with_a_slow_one() {
    for dies in [true, false] {
        let mut net = pool(3..5);
        let id = net.begin(
            1,
            call(b"job")
                .to(vec![address(3), address(4)])
                .idempotent(true),
        );
        let first = net.accept().stream;
        net.run(1);
        if dies {
            net.stop(3);
        }
        net.run(7);
        let second = take_calls(&mut net, 4).pop();
        assert_eq!(second.is_some(), dies);
        let (worker, stream) = second.map_or((3, first), |stream| (4, stream));
        net.ok(worker, request::ReplyTo::new(stream, Hex(vec![1])));
        assert_eq!(net.outcome(1, id), Outcome::Replied);
    }
}
