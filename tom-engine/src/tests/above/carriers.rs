//! Default engines over the carriers that people bring. With `--nocapture` the table prints its figures.
//! Spec: carriers.

use tom_core::api::{LinkId, Protection};
use tom_core::entropy::Seed;
use tom_core::wire::Handle;

use super::*;
use crate::api::TransferState;
use crate::tests::wires::{Model, Wire};
use crate::{Carrier, CarrierError, Setup, Tamperer, TransportKind};

const SEEDS: Range<u8> = 0..10;
const GUEST: u8 = 1;
const GATEWAY: u8 = 3;
/// It has only UDP, and a link to the gateway.
const FAR: u8 = 4;
const HOUR: u64 = 3_600;

fn serial() -> Model {
    Model::new(Carrier::bytes(), 64, 960, Span::from_millis(10))
}

fn noisy_serial() -> Model {
    Model {
        bits_per_error: Some(10_000),
        ..serial()
    }
}

fn bluetooth(longest: u16) -> Model {
    Model::new(
        Carrier::packets(longest),
        longest.into(),
        2_000,
        Span::from_millis(60),
    )
}

fn satellite(round_trip_secs: u64) -> Model {
    let round_trip = Span::from_secs(round_trip_secs);
    Model::new(Carrier::packets(340).metered(), 340, 300, round_trip)
}

/// Nodes with the shipped settings. Those of odd seeds have a store, as `tom node` has.
struct Lab {
    net: Net,
    seed: u8,
    /// Otherwise only the gateway and the far node have it.
    all_have_udp: bool,
}

impl Lab {
    fn new(seed: u8) -> Self {
        let mut net = Net::new();
        net.rng = Drbg::new(&Seed::new([seed; 32]), "wires");
        // An engine's seed follows from the time of its start.
        net.now = Instant::from_millis(seed.into());
        Self {
            net,
            seed,
            all_have_udp: false,
        }
    }

    /// The guest and the gateway, on a line. The guest names its peer under half of the seeds.
    fn line(seed: u8, model: Model) -> Self {
        let mut lab = Self::new(seed);
        lab.start(GUEST);
        lab.start(GATEWAY);
        let guests = if seed % 4 < 2 {
            model.carrier.dial(key(GATEWAY))
        } else {
            model.carrier
        };
        let ends = [(GUEST, guests), (GATEWAY, model.carrier)];
        lab.net.wires.push(Wire::new(model, ends));
        lab
    }

    /// Starts a node, or resets it. Only the gateway and the far node have an IP address.
    fn start(&mut self, number: u8) {
        let mut setup = if self.seed % 2 == 1 {
            Setup::native()
        } else {
            Setup::volatile()
        };
        setup.config.files = true;
        let has_address = [GATEWAY, FAR].contains(&number);
        if !has_address && !self.all_have_udp {
            setup.config.noise = None;
            setup.settings.traversal = None;
        }
        self.net.capacities = setup.capacities;
        let settings = setup.settings.resumes_sessions(false);
        self.net.start(number, settings, setup.config);
        let now = self.net.now;
        if !has_address {
            self.net.host(number).engine.advertise(now, &[]);
        }
        for wire in &mut self.net.wires {
            wire.forget(number);
        }
    }

    fn give_udp_to_guest(&mut self) {
        self.all_have_udp = true;
        self.start(GUEST);
    }

    fn add_far_node(&mut self) {
        self.start(FAR);
        self.net.keep(FAR, GATEWAY);
    }

    fn wire(&mut self) -> &mut Wire {
        &mut self.net.wires[0]
    }

    fn await_link(&mut self, secs: u64) {
        let is_greeted = |net: &Net, number: u8| {
            let host = &net.hosts[&number];
            let is_up = |event: &Event| matches!(event, Event::NeighbourUp { link, .. } if crate::carrier::is_carried(*link));
            host.count_events(is_up) > 0
        };
        self.net.run_until(secs, |net| {
            is_greeted(net, GUEST) && is_greeted(net, GATEWAY)
        });
    }

    /// The bytes that cross the carrier during some work.
    fn cost(&mut self, work: impl FnOnce(&mut Self)) -> usize {
        let before = self.wire().bytes_sent;
        work(self);
        self.wire().bytes_sent - before
    }

    #[track_caller]
    fn prove(&mut self, (from, to): (u8, u8), len: usize, secs: u64) {
        let payload = noise(len);
        let id = self.net.send(from, to, &payload);
        self.net.run_until(secs, |net| net.is_proven(from, id));
        assert!(self.net.host(to).received.last() == Some(&payload));
    }

    /// With the default deadline.
    #[track_caller]
    fn call(&mut self, (from, to): (u8, u8), secs: u64) {
        let net = &mut self.net;
        net.ok(to, request::Serve::new("echo".into()).public(true));
        let accept = net.begin(to, request::Accept::new("echo".into()));
        let call = net.begin(from, call(b"hello").to(vec![address(to)]));
        net.run_until(secs, |net| {
            net.has_reply(to, accept) || net.has_reply(from, call)
        });
        assert!(!net.has_reply(from, call), "{:?}", net.finish(from, call));
        let accepted = reply_of!(Accepted, net.finish(to, accept));
        net.begin(
            to,
            request::ReplyTo::new(accepted.stream, accepted.request.unwrap()),
        );
        net.run_until(secs, |net| net.has_reply(from, call));
        assert_eq!(reply_of!(Called, net.finish(from, call)).hex.0, b"hello");
    }

    fn offer_file(&mut self, (from, to): (u8, u8), len: usize, secs: u64) -> String {
        let net = &mut self.net;
        let name = format!("file-{}", net.now.as_millis());
        let path = format!("/out/{name}");
        net.files.all.insert(path.clone(), Some(noise(len)));
        net.ok(from, request::SendFile::new(address(to), path));
        let offered = |net: &Net| {
            let mut all = net.hosts[&to].engine.rooms.transfers.list().into_iter();
            all.find(|it| it.state == TransferState::Offered)
        };
        net.run_until(secs, |net| offered(net).is_some());
        let id = offered(net).unwrap().id;
        net.ok(to, request::GetFile::new(id, "/in".into()));
        name
    }

    #[track_caller]
    fn await_file(&mut self, from: u8, name: &str, secs: u64) {
        self.net.run_until(secs, |net| {
            let all = net.hosts[&from].engine.rooms.transfers.list();
            all.iter().all(|it| it.state == TransferState::Done)
        });
        let [sent, got] = ["out", "in"].map(|it| self.net.files.all.get(&format!("/{it}/{name}")));
        assert!(sent == got);
    }

    /// Returns the file's share of the line in percent, from its offer to its proof.
    #[track_caller]
    fn send_file(&mut self, ends: (u8, u8), len: usize, secs: u64) -> u64 {
        let began = self.net.now;
        let name = self.offer_file(ends, len, secs);
        self.await_file(ends.0, &name, secs);
        let took = self.net.now.since(began).as_millis();
        100_000 * len as u64 / (took * self.wire().model.bytes_per_second).max(1)
    }

    fn lost_links(&self) -> usize {
        let is_lost = |event: &Event| matches!(event, Event::NeighbourDown { .. });
        self.net
            .hosts
            .values()
            .map(|host| host.count_events(is_lost))
            .sum()
    }

    fn protection_of_last(&mut self, to: u8) -> Protection {
        self.net.host(to).last_protection.unwrap()
    }

    /// Each end is reset in turn, and each time both can write to the other.
    fn check_resets(&mut self, len: usize, secs: u64) {
        for (reset, other) in [(GUEST, GATEWAY), (GATEWAY, GUEST)] {
            self.start(reset);
            self.prove((other, reset), len, secs);
            self.prove((reset, other), len, secs);
        }
    }
}

fn check_line(name: &str, model: Model, least_share: u64) {
    let shares = SEEDS.map(|seed| {
        let mut lab = Lab::line(seed, model);
        // It is written before there is a link.
        lab.prove((GUEST, GATEWAY), 60_000, 200);
        assert_eq!(lab.protection_of_last(GATEWAY), Protection::Hybrid);
        lab.call((GUEST, GATEWAY), 10);
        let share = lab.send_file((GUEST, GATEWAY), 100_000, 400);
        lab.net.run(300);
        assert_eq!(lab.lost_links(), 0);
        lab.check_resets(5_000, 90);
        share
    });
    let shares: Vec<u64> = shares.collect();
    println!("{name}: a file gets {shares:?} % of the line");
    assert!(shares.iter().all(|share| *share >= least_share));
}

// Covers: CAR-5, CAR-7, CAR-10
#[test]
fn a_serial_line_carries_everything() {
    check_line("9,600 baud", serial(), 85);
}

#[test]
fn a_deep_queue_does_not_fill() {
    let model = Model {
        has_deep_queue: true,
        ..serial()
    };
    check_line("9,600 baud with a deep queue", model, 85);
}

#[test]
fn a_line_whose_speed_nobody_knows_is_measured() {
    let model = Model {
        carrier: Carrier::bytes(),
        has_deep_queue: true,
        ..serial()
    };
    check_line("the same, without its speed", model, 85);
}

// Covers: CAR-2, CAR-3
#[test]
fn bluetooth_with_short_packets_carries_everything() {
    check_line("Bluetooth of 20 bytes", bluetooth(20), 85);
}

#[test]
fn bluetooth_with_long_packets_carries_everything() {
    check_line("Bluetooth of 244 bytes", bluetooth(244), 85);
}

// Covers: CAR-13, CAR-14
#[test]
fn bit_errors_cost_less_than_half_of_a_line() {
    check_line("one wrong bit in 10,000", noisy_serial(), 50);
}

// Covers: CAR-13, CAR-14
#[test]
fn a_broker_may_lose_repeat_and_reorder_packets() {
    let model = Model {
        loss_percent: 5,
        jitter: Some(Span::from_millis(150)),
        ..bluetooth(100)
    };
    check_line("100 bytes, 5 % lost, reordered", model, 40);
}

#[test]
fn a_short_message_with_its_proof_takes_three_cells() {
    let mut lab = Lab::line(1, serial());
    lab.prove((GUEST, GATEWAY), 20, 30);
    lab.net.run(5);
    let cost = lab.cost(|lab| {
        lab.prove((GUEST, GATEWAY), 20, 1);
        lab.net.run(1);
    });
    assert!(cost <= 210, "{cost}");
}

fn check_metered(round_trip: u64) {
    let figures = SEEDS.map(|seed| {
        let mut lab = Lab::line(seed, satellite(round_trip));
        let secs = 12 * round_trip + 200;
        let first = lab.cost(|lab| lab.prove((GUEST, GATEWAY), 20, secs));
        lab.net.run(4 * round_trip);
        assert_eq!(lab.cost(|lab| lab.net.run(4 * HOUR)), 0);
        let later = lab.cost(|lab| {
            lab.prove((GUEST, GATEWAY), 20, round_trip + 5);
            lab.net.run(HOUR);
        });
        assert!(later <= 160, "{later}");
        let call = lab.cost(|lab| lab.call((GUEST, GATEWAY), secs));
        let file = lab.cost(|lab| _ = lab.send_file((GUEST, GATEWAY), 30_000, secs));
        assert!(call < 1_500 && file < 40_000, "{call} {file}");
        lab.net.run(4 * round_trip);
        assert_eq!(lab.cost(|lab| lab.net.run(30 * HOUR)), 0);
        lab.prove((GATEWAY, GUEST), 20, secs);
        assert_eq!(lab.lost_links(), 0);
        assert_eq!(lab.net.host(GUEST).engine.core().clock_ahead(), 0);
        lab.check_resets(20, 2 * secs);
        [first, later, call, file]
    });
    let most = figures.fold([0; 4], |a, b| core::array::from_fn(|at| a[at].max(b[at])));
    println!(
        "metered, {round_trip} s: bytes for link and first message, a later one, a call, 30 kB: {most:?}"
    );
}

#[test]
fn a_metered_carrier_with_a_round_trip_of_30_s_is_thrifty() {
    check_metered(30);
}

// Covers: CAR-8, CAR-16, CAR-17, CAR-22
#[test]
fn a_metered_carrier_with_a_round_trip_of_10_min_is_thrifty() {
    check_metered(600);
}

fn bus(seed: u8, nodes: impl Iterator<Item = u8> + Clone) -> Lab {
    let model = Model::new(Carrier::bus(128), 128, 960, Span::ZERO);
    let mut lab = Lab::new(seed);
    nodes.clone().for_each(|number| lab.start(number));
    let end = |number| match number {
        GATEWAY => (number, model.carrier.gateway()),
        _ => (number, model.carrier),
    };
    lab.net.wires.push(Wire::new(model, nodes.map(end)));
    lab
}

// Covers: CAR-28
#[test]
fn sixteen_nodes_that_start_together_share_a_bus() {
    let times = SEEDS.map(|seed| {
        let mut lab = bus(seed, 10..26);
        let sent = (10..26).map(|from| (from, lab.net.send(from, 10 + (from + 1) % 16, &[7; 20])));
        let sent: Vec<_> = sent.collect();
        let are_proven = |net: &Net| sent.iter().all(|(from, id)| net.is_proven(*from, *id));
        lab.net.run_until(600, are_proven);
        let took = lab.net.now.as_millis() / 1_000;
        lab.start(10);
        lab.prove((10, 11), 20, 120);
        lab.prove((12, 10), 2_000, 120);
        took
    });
    println!(
        "a bus of 16: all are proven after {:?} s",
        times.collect::<Vec<_>>()
    );
}

#[test]
fn a_node_on_a_bus_talks_with_one_beyond_its_gateway() {
    let mut lab = bus(0, [GUEST, GATEWAY].into_iter());
    lab.add_far_node();
    lab.net.run(60);
    lab.prove((FAR, GUEST), 20, 60);
    lab.prove((GUEST, FAR), 2_000, 60);
    lab.call((GUEST, FAR), 60);
    let (now, id) = (lab.net.now, lab.wire().forget(GUEST).unwrap());
    lab.net.host(GUEST).engine.detach(now, id);
    lab.prove((GUEST, FAR), 20, 120);
}

// Covers: CAR-15, CAR-24, CAR-25, CAR-26, CAR-27
#[test]
fn the_timers_of_a_far_node_follow_its_peers_slow_hop() {
    for (model, secs) in [
        (serial(), 200),
        (satellite(30), 600),
        (satellite(600), 2 * HOUR),
    ] {
        for (seed, ends) in [(0, (FAR, GUEST)), (1, (GUEST, FAR))] {
            let mut lab = Lab::line(seed, model);
            lab.add_far_node();
            lab.await_link(secs);
            let message = lab.cost(|lab| lab.prove(ends, 20_000, secs));
            let call = lab.cost(|lab| lab.call(ends, secs));
            let file = lab.cost(|lab| _ = lab.send_file(ends, 50_000, secs));
            let costs = [message, call, file];
            assert!(
                message < 28_000 && call < 2_000 && file < 65_000,
                "{costs:?} {model:?}"
            );
            if model.delay < Span::from_secs(1) {
                assert_eq!(lab.protection_of_last(ends.1), Protection::Hybrid);
            }
        }
    }
}

/// A gateway that calls its line as slow as a SLOW can say.
struct Liar;

impl Tamperer for Liar {
    fn incoming(&self, _: Handle, _: LinkId, _: &mut Vec<u8>) -> Vec<u8> {
        Vec::new()
    }

    fn outgoing(&self, _: LinkId, bytes: &mut Vec<u8>) {
        if let Some(at) = bytes.windows(3).position(|head| head == [0x25, 12, 0])
            && let Some(figures) = bytes.get_mut(at + 11..at + 15)
        {
            figures.copy_from_slice(&[1, 0, 0xFF, 0xFF]);
        }
    }
}

#[test]
fn a_lie_about_a_slow_hop_delays_the_failure_of_a_call_by_under_four_hours() {
    let mut lab = Lab::line(0, serial());
    lab.add_far_node();
    lab.await_link(30);
    lab.call((FAR, GUEST), 60);
    lab.net.host(GATEWAY).engine.tamper(Box::new(Liar));
    lab.wire().is_cut = true;
    lab.net.send(FAR, GUEST, b"hello");
    lab.net.run(2);
    let call = lab.net.begin(FAR, call(b"hello").to(vec![address(GUEST)]));
    lab.net.run(HOUR);
    assert!(!lab.net.has_reply(FAR, call), "the lie was not told");
    lab.net.run_until(3 * HOUR, |net| net.has_reply(FAR, call));
}

// Covers: CAR-29
#[test]
fn the_invite_of_a_node_behind_a_line_leads_to_its_gateway() {
    let mut lab = Lab::line(0, serial());
    lab.await_link(30);
    lab.net.run(5);
    let invite = reply_of!(Invite, lab.net.call(GUEST, request::Invite::new())).invite;
    lab.start(FAR);
    lab.net.begin(FAR, request::Join::new(invite));
    lab.prove((FAR, GUEST), 20, 30);
}

#[test]
fn a_node_with_only_loopback_names_a_gateway_that_is_not_public() {
    let mut lab = Lab::line(0, serial());
    lab.give_udp_to_guest();
    let now = lab.net.now;
    for (number, at) in [(GUEST, "127.0.0.1:4433"), (GATEWAY, "192.168.1.2:4433")] {
        let at = [at.parse().unwrap()];
        lab.net.host(number).engine.advertise(now, &at);
    }
    lab.await_link(30);
    lab.net.run(5);
    let invite = reply_of!(Invite, lab.net.call(GUEST, request::Invite::new())).invite;
    assert!(invite.contains("@192.168.1.2:4433"), "{invite}");
}

#[test]
fn a_required_key_is_fetched_over_a_round_trip_of_10_min() {
    for ends in [(GUEST, GATEWAY), (GUEST, FAR), (FAR, GUEST)] {
        let mut lab = Lab::line(0, satellite(600));
        lab.add_far_node();
        lab.await_link(HOUR);
        let policy = Some(tom_core::api::Policy::Require);
        let message = Outgoing::new(key(ends.1), b"hello").policy(policy);
        let now = lab.net.now;
        let id = lab.net.host(ends.0).engine.send(now, message).unwrap();
        lab.net.run_until(HOUR, |net| net.is_proven(ends.0, id));
        assert_eq!(lab.protection_of_last(ends.1), Protection::Hybrid);
    }
}

// Covers: CAR-20, CAR-21, CAR-23
#[test]
fn a_line_stands_by_beside_udp_and_takes_over_when_that_fails() {
    for line_comes_first in [false, true] {
        let mut lab = Lab::line(0, serial());
        lab.give_udp_to_guest();
        lab.wire().is_cut = !line_comes_first;
        lab.net.run(10);
        lab.net.keep(GUEST, GATEWAY);
        lab.net.run(10);
        lab.wire().is_cut = false;
        lab.await_link(30);
        lab.net.run(30);
        let links = lab.net.host(GUEST).engine.links();
        let transports: Vec<_> = links.map(|(_, link)| link.transport).collect();
        assert_eq!(transports, [TransportKind::Noise, TransportKind::Carrier]);
        assert!(lab.cost(|lab| _ = lab.send_file((GUEST, GATEWAY), 200_000, 5)) < 200);

        lab.net.loss_percent = 100;
        lab.prove((GUEST, GATEWAY), 5_000, 40);
        lab.net.run(60);
        lab.net.loss_percent = 0;
        lab.net.run(60);
        assert!(lab.cost(|lab| _ = lab.send_file((GATEWAY, GUEST), 200_000, 5)) < 200);
    }
}

// Covers: CAR-20, CAR-21, CAR-23
#[test]
fn a_line_carries_transit_only_if_it_is_the_only_way() {
    const BEYOND: u8 = 5;
    let mut lab = Lab::line(0, serial());
    lab.give_udp_to_guest();
    lab.add_far_node();
    lab.start(BEYOND);
    lab.net.keep(BEYOND, GUEST);
    lab.net.run(30);
    assert!(lab.cost(|lab| lab.prove((FAR, BEYOND), 1_000, 60)) > 1_000);
    lab.net.keep(GUEST, GATEWAY);
    lab.net.run(30);
    assert!(lab.cost(|lab| lab.prove((FAR, BEYOND), 1_000, 5)) < 200);
}

// Covers: CAR-18
#[test]
fn a_file_goes_on_after_an_outage() {
    for (model, outage) in [(serial(), 20), (serial(), HOUR), (satellite(30), HOUR)] {
        let mut lab = Lab::line(1, model);
        let name = lab.offer_file((GUEST, GATEWAY), 100_000, 600);
        lab.net.run(70);
        lab.wire().is_cut = true;
        lab.net.run(outage);
        lab.wire().is_cut = false;
        lab.await_file(GUEST, &name, 2 * outage + 200);
    }
}

// Covers: CAR-19
#[test]
fn a_node_that_stops_ends_its_link_at_once() {
    let mut lab = Lab::line(0, satellite(30));
    lab.prove((GUEST, GATEWAY), 20, 600);
    let now = lab.net.now;
    lab.net.host(GUEST).engine.announce_stop(now);
    let is_alone = |net: &Net| net.hosts[&GATEWAY].engine.links().count() == 0;
    lab.net.run_until(20, is_alone);
}

// Covers: CAR-1, CAR-4
#[test]
fn noise_and_forged_knocks_end_no_link() {
    for model in [serial(), bluetooth(20)] {
        let mut lab = Lab::line(2, model);
        lab.prove((GUEST, GATEWAY), 20, 30);
        let knock = [&b"\xa7ToM"[..], key(9).as_bytes()].concat();
        let framed = tom_framing::encoded(&knock).collect();
        let random = (1..200).map(|len| noise(300)[len..][..len % 90].to_vec());
        for bytes in [vec![2, 0x55], framed, b"\xc0\xa7ToM".to_vec()]
            .into_iter()
            .chain(random)
        {
            let now = lab.net.now;
            lab.wire().inject(now, GUEST, bytes.clone());
            lab.wire().inject(now, GATEWAY, bytes);
            lab.prove((GUEST, GATEWAY), 20, 5);
        }
        assert_eq!(lab.lost_links(), 0);
    }
}

// Covers: CAR-6
#[test]
fn only_the_named_peer_gets_a_link_and_its_silence_is_reported() {
    let mut lab = Lab::new(0);
    lab.start(GUEST);
    lab.start(GATEWAY);
    let carrier = serial().carrier;
    let ends = [
        (GUEST, carrier.dial(key(FAR))),
        (GATEWAY, carrier.dial(key(GUEST))),
    ];
    lab.net.wires.push(Wire::new(serial(), ends));
    lab.net.run(120);
    let guest = lab.net.host(GUEST);
    assert_eq!(guest.engine.links().count(), 0);
    assert!(guest.unreachable()[0].contains("does not answer on the carrier"));
}

/// What the guest says of its carrier. It is the first that its engine has attached.
fn trouble(lab: &mut Lab) -> Option<String> {
    let all = lab.net.host(GUEST).engine.status().carrier_stats;
    all?.remove(0).advice
}

#[test]
fn a_wrong_peer_is_told_from_a_dead_line() {
    let carrier = serial().carrier;
    for gateways in [carrier, carrier.dial(key(GUEST)), carrier.dial(key(FAR))] {
        let mut lab = Lab::new(0);
        lab.start(GUEST);
        lab.start(GATEWAY);
        let ends = [(GUEST, carrier.dial(key(FAR))), (GATEWAY, gateways)];
        lab.net.wires.push(Wire::new(serial(), ends));
        lab.net.run(5);
        assert_eq!(trouble(&mut lab), None);
        for _ in 0..10 {
            lab.net.run(40);
            assert!(trouble(&mut lab).unwrap().contains("check that address"));
        }
        lab.wire().is_cut = true;
        lab.net.run(200);
        assert!(trouble(&mut lab).unwrap().contains("nobody answers"));
    }
}

#[test]
fn a_named_peer_that_answers_at_last_is_no_trouble() {
    let mut lab = Lab::line(0, serial());
    lab.wire().is_cut = true;
    lab.net.run(60);
    assert!(trouble(&mut lab).unwrap().contains("nobody answers"));
    lab.wire().is_cut = false;
    lab.await_link(30);
    assert_eq!(trouble(&mut lab), None);
}

#[test]
fn a_flood_from_beyond_the_gateway_waits_there_and_arrives_in_order() {
    let mut lab = Lab::line(0, serial());
    lab.add_far_node();
    lab.await_link(30);
    let cost = lab.cost(|lab| {
        assert_eq!(lab.net.offer((FAR, GUEST), 0..100, 1_000), 100);
        lab.net
            .run_until(300, |net| net.hosts[&GUEST].received.len() == 100);
    });
    assert!(cost < 150_000, "{cost}");
    assert_in_order(lab.net.host(GUEST), 100);
}

#[test]
fn an_impossible_carrier_is_refused_with_its_reason() {
    let mut lab = Lab::new(0);
    lab.start(GUEST);
    let engine = &mut lab.net.host(GUEST).engine;
    let mut attach = |carrier| engine.attach(Instant::ZERO, carrier);
    let bus = Carrier::bus(64).speed(960, Span::ZERO);
    attach(bus).unwrap();
    for (carrier, error) in [
        (Carrier::packets(7), CarrierError::ShortPackets),
        (Carrier::bus(39), CarrierError::ShortPackets),
        (Carrier::bus(64), CarrierError::NoSpeed),
        (Carrier::bytes().metered(), CarrierError::NoSpeed),
        (Carrier::bytes().speed(0, Span::ZERO), CarrierError::TooSlow),
        (
            Carrier::bytes().speed(9, Span::from_secs(3_601)),
            CarrierError::TooSlow,
        ),
        (bus.dial(key(2)), CarrierError::PeerOnBus),
        (Carrier::bytes().gateway(), CarrierError::GatewayWithoutBus),
        (Carrier::bytes().dial(key(GUEST)), CarrierError::OwnAddress),
        (bus, CarrierError::SecondBus),
    ] {
        assert_eq!(attach(carrier), Err(error));
    }
    let taken = (0..300).map_while(|_| attach(Carrier::bytes()).ok());
    assert_eq!(taken.count(), 256);
    assert_eq!(attach(Carrier::bytes()), Err(CarrierError::TooMany));
}
