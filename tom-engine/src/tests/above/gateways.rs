//! Default engines behind a gateway among thirty members. With `--nocapture` the tests print their figures.
//! Spec: gateways.

use tom_core::entropy::Seed;

use super::*;
use crate::api::Id;
use crate::kinds::Promise;
use crate::tests::wires::{Model, Wire};
use crate::{Carrier, Setup};

const MEMBERS: Range<u8> = 10..40;
const FEW_MEMBERS: Range<u8> = 10..22;
const GATEWAY: u8 = 12;
const FRIEND: u8 = 13;
const GUEST: u8 = 50;
const SITE: u8 = 51;
const HOUR: u64 = 3_600;
const THREE_DAYS: i64 = 3 * 86_400;

/// `TOM_GATEWAY_SEEDS=10` runs so many for each kind of guest. The step `ignored` does.
fn seeds() -> Range<u8> {
    let count = std::env::var("TOM_GATEWAY_SEEDS").map_or(1, |it| it.parse().unwrap());
    0..count
}

/// Only then do all members run, and for all the hours.
fn is_long_run() -> bool {
    std::env::var_os("TOM_GATEWAY_SEEDS").is_some()
}

fn serial() -> Model {
    Model::new(Carrier::bytes(), 64, 960, Span::from_millis(100))
}

fn rs485() -> Model {
    Model::new(Carrier::bus(250), 250, 11_520, Span::ZERO)
}

fn satellite() -> Model {
    let carrier = Carrier::packets(340).metered();
    Model::new(carrier, 340, 300, Span::from_secs(30))
}

#[derive(Clone, Copy, Debug)]
enum Way {
    Line,
    Bus,
    Metered,
    BusBehindLine,
}

const WAYS: [Way; 4] = [Way::Line, Way::Bus, Way::Metered, Way::BusBehindLine];

impl Way {
    /// A minute and three round trips, in seconds.
    const fn limit(self) -> u64 {
        match self {
            Self::Line | Self::Bus | Self::BusBehindLine => 60,
            Self::Metered => 150,
        }
    }
}

fn each_way() -> impl Iterator<Item = (Way, u8)> {
    WAYS.into_iter()
        .flat_map(|way| seeds().map(move |seed| (way, seed)))
}

struct Town(Net);

impl Town {
    fn of(seed: u8, members: Range<u8>) -> Self {
        let mut net = Net::new();
        net.rng = Drbg::new(&Seed::new([seed; 32]), "town");
        // An engine's seed follows from the time of its start.
        net.now = Instant::from_millis(seed.into());
        let mut town = Self(net);
        members.for_each(|member| town.start(member));
        town.0.run(120);
        town
    }

    fn with_guest(way: Way, seed: u8) -> Self {
        let members = if is_long_run() { MEMBERS } else { FEW_MEMBERS };
        let mut town = Self::of(seed, members);
        town.add_guest(way);
        town.0.run(300);
        town
    }

    fn add_guest(&mut self, way: Way) {
        self.start(GUEST);
        match way {
            Way::Line => self.connect(serial(), GATEWAY, [GUEST]),
            Way::Bus => self.connect(rs485(), GATEWAY, [GUEST]),
            Way::Metered => self.connect(satellite(), GATEWAY, [GUEST]),
            Way::BusBehindLine => {
                self.start(SITE);
                self.connect(serial(), GATEWAY, [SITE]);
                self.connect(rs485(), SITE, [GUEST]);
            }
        }
    }

    fn connect(&mut self, model: Model, gateway: u8, guests: impl IntoIterator<Item = u8>) {
        let as_gateway = Some(model.carrier.gateway()).filter(|it| it.check().is_ok());
        let first = (gateway, as_gateway.unwrap_or(model.carrier));
        let others = guests.into_iter().map(|guest| (guest, model.carrier));
        let ends = [first].into_iter().chain(others);
        self.0.wires.push(Wire::new(model, ends));
    }

    /// Starts a node, or resets it. Only members have an IP address.
    fn start(&mut self, number: u8) {
        let (net, mut setup) = (&mut self.0, Setup::native());
        let is_member = MEMBERS.contains(&number);
        if !is_member {
            setup.config.noise = None;
            setup.settings.traversal = None;
        }
        net.capacities = setup.capacities;
        net.start(number, setup.settings.resumes_sessions(false), setup.config);
        let now = net.now;
        if !is_member {
            net.host(number).engine.advertise(now, &[]);
        } else if number != MEMBERS.start {
            net.keep(number, MEMBERS.start);
        }
        for wire in &mut net.wires {
            wire.forget(number);
        }
    }

    fn start_with_clock(&mut self, number: u8, error_s: i64) {
        self.0.clock_error_s = error_s;
        self.start(number);
        self.0.clock_error_s = 0;
    }

    /// Returns the seconds that it took.
    #[track_caller]
    fn prove(&mut self, from: u8, to: u8, secs: u64) -> u64 {
        let (began, id) = (self.0.now, self.0.send(from, to, b"hello"));
        self.0.run_until(secs, |net| net.is_proven(from, id));
        self.0.now.since(began).as_secs()
    }

    #[track_caller]
    fn await_mail(&mut self, to: u8, payload: &[u8], secs: u64) -> u64 {
        let began = self.0.now;
        let has_come = |net: &Net| net.hosts[&to].received.iter().any(|it| it == payload);
        self.0.run_until(secs, has_come);
        self.0.now.since(began).as_secs()
    }

    #[track_caller]
    fn deposit(&mut self, node: u8) {
        let asked = self.0.begin(node, request::Deposit::new());
        assert!(reply_of!(Done, self.0.finish(node, asked)).ok);
    }

    fn status(&mut self, node: u8) -> reply::Status {
        self.0.host(node).engine.status()
    }

    fn carried_bytes(&self) -> usize {
        self.0.wires.iter().map(|wire| wire.bytes_sent).sum()
    }

    /// One hour stands for them in the gate. Pointers and attempt numbers are gone by then too.
    fn pass_hours(&mut self, hours: u64) {
        let hours = if is_long_run() { hours } else { 1 };
        // One run has a bound on its steps, which thirty members at rest reach after ten hours.
        (0..hours).for_each(|_| self.0.run(HOUR));
    }
}

// Covers: GWY-8
#[test]
fn a_guest_gets_its_mail_soon_after_twelve_hours_away() {
    for (way, seed) in each_way() {
        let mut town = Town::with_guest(way, seed);
        town.prove(FRIEND, GUEST, 300);
        town.0.stop(GUEST);
        town.0.run(300);
        town.0.send(FRIEND, GUEST, b"short");
        town.0.send(FRIEND, GUEST, &noise(2_000));
        town.0.run(120);
        town.deposit(FRIEND);
        town.0.stop(FRIEND);
        town.pass_hours(12);
        town.start(GUEST);
        let took = town.await_mail(GUEST, &noise(2_000), way.limit());
        town.await_mail(GUEST, b"short", 0);
        println!("{way:?}, seed {seed}: all mail has come after {took} s");
    }
}

// Covers: GWY-4, GWY-7
#[test]
fn a_friend_gets_the_mail_of_a_guest_that_has_switched_off() {
    for (way, seed) in each_way() {
        let mut town = Town::with_guest(way, seed);
        town.prove(GUEST, FRIEND, 300);
        town.0.stop(FRIEND);
        town.0.run(60);
        let id = town.0.send(GUEST, FRIEND, b"later");
        // It is switched off without notice.
        town.0.run(way.limit());
        town.0.stop(GUEST);
        town.0.run(600);
        town.start(FRIEND);
        town.await_mail(FRIEND, b"later", 60);
        town.0.run(600);
        town.start(GUEST);
        town.0
            .run_until(2 * way.limit(), |net| net.is_proven(GUEST, id));
    }
}

// Covers: GWY-7
#[test]
fn a_guest_hears_at_once_that_its_mail_was_unreadable() {
    for way in [Way::Line, Way::BusBehindLine] {
        let mut town = Town::with_guest(way, 0);
        town.prove(GUEST, FRIEND, 300);
        town.0.stop(FRIEND);
        town.0.disks.remove(&FRIEND);
        let id = town.0.send(GUEST, FRIEND, b"later");
        // The pause between the guest's rounds has grown by then.
        town.0.run(900);
        town.start(FRIEND);
        town.0.run_until(20, |net| net.is_proven(GUEST, id));
    }
}

#[test]
fn a_site_deposits_the_mail_of_its_guests_before_it_stops() {
    let mut town = Town::with_guest(Way::BusBehindLine, 0);
    town.prove(GUEST, FRIEND, 300);
    town.0.stop(FRIEND);
    town.0.run(60);
    town.0.send(GUEST, FRIEND, b"later");
    for node in [GUEST, SITE] {
        town.deposit(node);
        town.0.stop(node);
    }
    town.0.run(600);
    town.start(FRIEND);
    town.await_mail(FRIEND, b"later", 60);
}

#[test]
fn the_last_member_is_still_the_gateway_of_a_new_line() {
    let mut town = Town::of(0, MEMBERS.start..GATEWAY + 1);
    (MEMBERS.start..GATEWAY).for_each(|member| town.0.stop(member));
    town.0.run(300);
    town.add_guest(Way::Line);
    town.0.run(60);
    assert_eq!(town.status(GUEST).gateway.unwrap().depth, 2);
    assert!(town.status(GATEWAY).gateway.is_none());
}

// Covers: GWY-5, GWY-6
#[test]
fn long_mail_for_an_absent_friend_crosses_a_satellite_once() {
    for seed in seeds() {
        let mut town = Town::with_guest(Way::Metered, seed);
        town.prove(GUEST, FRIEND, 300);
        town.0.stop(FRIEND);
        town.0.run(300);
        let before = town.carried_bytes();
        let id = town.0.send(GUEST, FRIEND, &noise(20_000));
        town.pass_hours(12);
        town.start(FRIEND);
        town.await_mail(FRIEND, &noise(20_000), 60);
        town.0.run_until(900, |net| net.is_proven(GUEST, id));
        town.0.run(300);
        let cost = town.carried_bytes() - before;
        println!("seed {seed}: 20,000 bytes have cost {cost}");
        assert!(cost <= 25_000);
    }
}

// Covers: GWY-4, GWY-7
#[test]
fn a_recall_reaches_the_gateways_copies() {
    for (way, seed) in each_way() {
        for (from, to) in [(GUEST, FRIEND), (FRIEND, GUEST)] {
            let mut town = Town::with_guest(way, seed);
            town.prove(from, to, 300);
            town.0.stop(to);
            town.0.run(60);
            let id = Id::from(town.0.send(from, to, b"oops"));
            town.deposit(from);
            town.0.run(300);
            town.0.ok(from, request::Recall::new(id));
            town.0.run(900);
            let path = reply_of!(Path, town.0.call(from, request::Path::new(id)));
            assert_eq!(path.unwrap().recalling_at, Some(0), "{way:?} {from}");
            town.start(to);
            town.prove(to, from, 600);
            town.0.run(300);
            assert!(town.0.host(to).received.is_empty(), "{way:?} {from}");
        }
    }
}

// Covers: CUS-19
#[test]
fn a_guest_may_switch_off_once_it_has_deposited_a_recall() {
    for (way, seed) in each_way() {
        let mut town = Town::with_guest(way, seed);
        town.prove(GUEST, FRIEND, 300);
        town.0.stop(FRIEND);
        town.0.run(60);
        let id = Id::from(town.0.send(GUEST, FRIEND, b"oops"));
        town.deposit(GUEST);
        town.0.run(300);
        town.0.ok(GUEST, request::Recall::new(id));
        // The gateway's own replicas may take longer than one request waits.
        let is_deposited = (0..15).any(|attempt| {
            town.0.run(if attempt == 0 { 0 } else { 60 });
            let asked = town.0.begin(GUEST, request::Deposit::new());
            reply_of!(Done, town.0.finish(GUEST, asked)).ok
        });
        assert!(is_deposited, "{way:?}");
        town.0.stop(GUEST);
        town.start(FRIEND);
        town.0.run(300);
        assert!(town.0.host(FRIEND).received.is_empty(), "{way:?}");
    }
}

#[test]
fn a_guest_without_a_gateway_says_that_nobody_holds_its_mail() {
    let declines_mail = |town: &mut Town| {
        let declines = town.status(GUEST).declines;
        let names = Vec::from_iter(declines.into_iter().map(|it| it.promise));
        [Promise::MailForIt, Promise::MailFromIt].map(|it| names.contains(&it.name().into()))
    };
    assert_eq!(
        declines_mail(&mut Town::with_guest(Way::Line, 0)),
        [false; 2]
    );
    // Its only peer holds what it writes, but nobody else can write to it.
    let mut town = pair(serial(), serial().carrier);
    town.0.run(60);
    assert_eq!(declines_mail(&mut town), [true, false]);
}

// Covers: GWY-4, GWY-7
#[test]
fn one_guest_does_not_crowd_out_the_mail_of_another() {
    let mut town = Town::of(0, 10..15);
    let mut setup = Setup::native();
    setup.settings.open.as_mut().unwrap().custody = 64;
    town.0.start(GATEWAY, setup.settings, setup.config);
    town.0.keep(GATEWAY, MEMBERS.start);
    [GUEST, SITE].into_iter().for_each(|it| town.start(it));
    town.connect(rs485(), GATEWAY, [GUEST, SITE]);
    town.0.run(120);
    town.prove(GUEST, FRIEND, 60);
    town.prove(SITE, FRIEND, 60);
    town.0.stop(FRIEND);
    for number in 0..100 {
        town.0.send(SITE, FRIEND, &[number]);
    }
    town.0.run(120);
    assert_eq!(town.status(GATEWAY).network.kept, 64);
    town.0.send(GUEST, FRIEND, b"mine");
    town.deposit(GUEST);
    town.0.run(10);
    town.0.stop(GUEST);
    town.start(FRIEND);
    town.await_mail(FRIEND, b"mine", 120);
}

// Covers: GWY-9
#[test]
fn a_guest_takes_the_time_from_its_gateway() {
    for (way, seed) in each_way() {
        for error_s in [-THREE_DAYS, THREE_DAYS] {
            let mut town = Town::with_guest(way, seed);
            town.start_with_clock(GUEST, error_s);
            town.0.run(way.limit());
            let status = town.status(GUEST);
            assert!(status.gateway.unwrap().gives_time);
            assert!(status.clock_ahead_s.abs_diff(error_s) < 30, "{way:?}");
            town.prove(GUEST, FRIEND, 2 * way.limit());
            town.prove(FRIEND, GUEST, way.limit());
        }
    }
}

// Covers: GWY-9
#[test]
fn guests_have_no_vote_on_their_gateways_clock() {
    let mut town = Town::of(0, 10..15);
    for guest in GUEST..GUEST + 8 {
        town.start_with_clock(guest, -THREE_DAYS);
        town.connect(serial(), GATEWAY, [guest]);
    }
    for _ in 0..60 {
        town.0.run(1);
        assert_eq!(town.status(GATEWAY).clock_ahead_s, 0);
    }
    (GUEST..GUEST + 8).for_each(|guest| _ = town.prove(guest, FRIEND, 60));
}

// Covers: GWY-9
#[test]
fn a_gateways_wrong_time_destroys_no_mail() {
    let mut town = Town::of(0, 10..15);
    town.add_guest(Way::Line);
    town.0.run(60);
    town.prove(GUEST, FRIEND, 60);
    town.0.stop(GATEWAY);
    let id = town.0.send(GUEST, FRIEND, b"kept");
    town.0.run(60);

    // Another network, whose clocks are all three days ahead.
    (10..15).for_each(|member| town.0.stop(member));
    let disks = core::mem::take(&mut town.0.disks);
    town.start_with_clock(MEMBERS.start, THREE_DAYS);
    town.start_with_clock(GATEWAY, THREE_DAYS);
    town.start(GUEST);
    town.0.run(300);
    assert!(town.status(GUEST).clock_ahead_s < -THREE_DAYS / 2);

    (10..15).for_each(|member| town.0.stop(member));
    town.0.disks = disks;
    (10..15).for_each(|member| town.start(member));
    town.await_mail(FRIEND, b"kept", 300);
    town.0.run_until(60, |net| net.is_proven(GUEST, id));
}

// Covers: CON-29
#[test]
fn a_gateway_that_corrects_its_guest_prolongs_no_chosen_life() {
    let mut town = Town::of(0, 10..14);
    town.add_guest(Way::Line);
    town.0.run(60);
    town.prove(GUEST, FRIEND, 60);
    town.0.wires[0].is_cut = true;
    let short = Outgoing::new(key(FRIEND), b"short").lifetime(Some(Span::from_secs(200)));
    let now = town.0.now;
    town.0.host(GUEST).engine.send(now, short).unwrap();
    town.0.send(GUEST, FRIEND, b"default");
    town.0.run(1);
    town.0.stop(GUEST);
    town.0.run(900);
    town.0.wires[0].is_cut = false;
    town.start_with_clock(GUEST, -900);
    town.await_mail(FRIEND, b"default", 120);
    town.0.run(60);
    assert_eq!(town.0.host(FRIEND).received, [&b"hello"[..], b"default"]);
}

// Covers: CON-32
#[test]
fn a_guest_gets_no_old_message_from_a_gateway_whose_clock_has_stood_still() {
    let mut town = Town::of(0, 0..0);
    town.start(SITE);
    town.start(GUEST);
    town.connect(serial(), SITE, [GUEST]);
    town.prove(SITE, GUEST, 120);
    town.0.stop(GUEST);
    let short = Outgoing::new(key(GUEST), b"short").lifetime(Some(Span::from_secs(200)));
    let now = town.0.now;
    town.0.host(SITE).engine.send(now, short).unwrap();
    town.0.send(SITE, GUEST, b"default");
    town.0.run(30);
    town.0.stop(SITE);
    town.0.run(900);
    town.start_with_clock(SITE, -900);
    town.start_with_clock(GUEST, -900);
    town.await_mail(GUEST, b"default", 120);
    town.0.run(60);
    assert_eq!(town.0.host(GUEST).received, [b"default"]);
}

// Covers: CON-31
#[test]
fn the_peer_of_a_carrier_confirms_a_clock_only_as_a_gateway() {
    for (members, peer, confirms) in [(0..0, SITE, false), (10..13, GATEWAY, true)] {
        let mut town = Town::of(0, members);
        town.start(SITE);
        town.start(GUEST);
        town.connect(serial(), peer, [GUEST]);
        town.prove(GUEST, peer, 120);
        town.0.stop(GUEST);
        town.0.run(600);
        town.start(GUEST);
        town.prove(GUEST, peer, 120);
        let engine = &town.0.host(GUEST).engine;
        assert_eq!(engine.confirmed_time() == engine.time(), confirms);
    }
}

// Covers: GWY-2, GWY-4
#[test]
fn a_guest_with_a_guest_leaves_mail_at_a_node_that_only_a_closed_one_visits() {
    let start_closed = |town: &mut Town| {
        let setup = Setup::native();
        town.0
            .start(FRIEND, setup.settings.open(None), setup.config);
        town.0.keep(FRIEND, MEMBERS.start);
    };
    let mut town = Town::of(0, 10..11);
    start_closed(&mut town);
    for (gateway, guest) in [(MEMBERS.start, SITE), (SITE, GUEST)] {
        town.start(guest);
        town.connect(serial(), gateway, [guest]);
    }
    town.0.run(60);
    town.0.stop(FRIEND);
    town.0.run(120);
    town.start(SITE);
    town.0.run(60);
    let id = town.0.send(SITE, FRIEND, b"later");
    town.0.send(GUEST, FRIEND, b"from behind");
    town.0.run(180);
    town.deposit(GUEST);
    town.deposit(SITE);
    town.0.stop(SITE);
    start_closed(&mut town);
    town.await_mail(FRIEND, b"later", 180);
    town.await_mail(FRIEND, b"from behind", 180);
    town.0.stop(FRIEND);
    town.start(SITE);
    town.0.run_until(180, |net| net.is_proven(SITE, id));
}

// Covers: GWY-2, GWY-3, GWY-10, GWY-11, GWY-12
#[test]
fn guests_of_guests_are_reached_to_the_stated_depth() {
    let mut town = Town::of(0, MEMBERS);
    let chain = [GATEWAY, 50, 51, 52, 53];
    for (pair, model) in chain
        .windows(2)
        .zip([serial(), rs485(), serial(), serial()])
    {
        town.start(pair[1]);
        town.connect(model, pair[0], [pair[1]]);
    }
    town.0.run(60);
    for depth in 1..=3 {
        let guest = chain[usize::from(depth)];
        assert_eq!(town.status(guest).gateway.unwrap().depth, depth);
        town.prove(20 + depth, guest, 60);
        town.prove(guest, 30 + depth, 60);
    }
    let declines = town.status(53).declines;
    assert!(declines.iter().any(|it| it.promise == "topics"));
}

#[test]
fn strangers_reach_the_guests_of_a_closed_node() {
    const CLOSED: u8 = 45;
    let mut town = Town::of(0, MEMBERS);
    let mut setup = Setup::native();
    setup.settings.open = None;
    town.0.start(CLOSED, setup.settings, setup.config);
    town.0.keep(CLOSED, GATEWAY);
    [SITE, GUEST].into_iter().for_each(|it| town.start(it));
    town.connect(serial(), CLOSED, [SITE]);
    town.connect(rs485(), SITE, [GUEST]);
    town.0.run(60);
    for (sender, guest) in (20..30).zip([SITE, GUEST].into_iter().cycle()) {
        town.prove(sender, guest, 20);
    }

    town.0.stop(GUEST);
    town.0.run(300);
    town.0.send(FRIEND, GUEST, b"held");
    town.0.run(60);
    town.deposit(FRIEND);
    town.0.stop(FRIEND);
    town.0.run(600);
    town.start(GUEST);
    town.await_mail(GUEST, b"held", 60);
}

// Covers: GWY-13
#[test]
fn a_guest_finds_a_service_and_is_found() {
    for (way, seed) in each_way() {
        let mut town = Town::with_guest(way, seed);
        for (provider, name) in [(FRIEND, "printer"), (GUEST, "pump")] {
            let serve = request::Serve::new(name.into()).public(true);
            town.0.ok(provider, serve.list(true));
        }
        town.0.run(2 * way.limit());
        for (asker, name, provider) in [(GUEST, "printer", FRIEND), (20, "pump", GUEST)] {
            let asked = town.0.begin(asker, request::Find::new(name.into()));
            let found = reply_of!(Providers, town.0.finish(asker, asked));
            assert_eq!(found.len(), 1, "{way:?} {name}");
            assert_eq!(found[0].address, address(provider));
        }
    }
}

#[test]
fn a_guest_refuses_a_broadcast() {
    let mut town = Town::with_guest(Way::Line, 0);
    let broadcast = request::Broadcast::new(crate::api::Hex(b"hello".to_vec()));
    town.0.refuses(GUEST, broadcast, "carrier");
}

#[test]
fn a_guest_on_a_bus_names_its_gateway_in_its_invite() {
    let mut town = Town::of(0, 10..15);
    town.add_guest(Way::Bus);
    town.0.run(60);
    let own = town.0.host(GUEST).engine.own_peer().unwrap();
    assert!(own.to_string().contains(&key(GATEWAY).to_string()));
}

// Covers: CAR-31, CAR-32, CAR-34
#[test]
fn a_stream_gets_half_of_a_bus_with_or_without_an_echo() {
    for (has_echo, seed) in [false, true]
        .into_iter()
        .flat_map(|it| (0..10).map(move |seed| (it, seed)))
    {
        let mut town = Town::of(seed, 0..0);
        [3, GUEST].into_iter().for_each(|it| town.start(it));
        town.connect(
            Model {
                has_echo,
                ..rs485()
            },
            3,
            [GUEST],
        );
        town.prove(GUEST, 3, 60);
        town.0.serve(&[], true);
        let (began, net) = (town.0.now, &mut town.0);
        let (near, far) = net.stream(GUEST, connect());
        net.begin(GUEST, streams::write(near, &noise(20_000), true));
        let mut read = Vec::new();
        while read.len() < 20_000 {
            read.extend(net.read(3, far).unwrap().hex.0);
        }
        assert!(read == noise(20_000));
        let share = 100 * 20_000_000 / (net.now.since(began).as_millis() * 11_520);
        println!("echo {has_echo}, seed {seed}: {share} % of the line");
        assert!(share >= 50);
    }
}

// Covers: CAR-31, CAR-32, CAR-34
#[test]
fn thirty_guests_link_with_the_gateway_of_their_bus() {
    let mut town = Town::of(0, 10..15);
    let guests = GUEST..GUEST + 30;
    guests.clone().for_each(|guest| town.start(guest));
    town.connect(rs485(), GATEWAY, guests.clone());
    for _ in 0..2 {
        town.0.run(60);
        let stats = town.status(GATEWAY).carrier_stats.unwrap().remove(0);
        assert_eq!((stats.peers.len(), stats.guests.len()), (30, 30));
        town.prove(FRIEND, GUEST + 7, 30);
        town.prove(GUEST, GUEST + 29, 30);
        town.0.run(300);
        let before = town.carried_bytes();
        town.0.run(600);
        assert_eq!(town.carried_bytes(), before);
        town.start(GATEWAY);
    }
    // The mesh takes over.
    town.0.stop(GATEWAY);
    town.prove(GUEST, GUEST + 29, 300);
}

#[test]
fn a_guest_keeps_its_four_links_when_a_fifth_gateway_knocks() {
    let mut town = Town::of(0, 10..15);
    town.start(GUEST);
    let ends = (10..15).map(|member| (member, rs485().carrier.gateway()));
    let ends = ends.chain([(GUEST, rs485().carrier)]);
    town.0.wires.push(Wire::new(rs485(), ends));
    let mut peers_after = |secs| {
        town.0.run(secs);
        let mut peers = town.status(GUEST).carrier_stats.unwrap().remove(0).peers;
        peers.sort_by_key(ToString::to_string);
        peers
    };
    let first = peers_after(120);
    assert_eq!(first.len(), 4);
    assert_eq!(peers_after(600), first);
    (10..15).for_each(|member| _ = town.prove(member, GUEST, 60));
}

fn pair(model: Model, at_gateway: Carrier) -> Town {
    let mut town = Town::of(0, 0..0);
    [SITE, GUEST].into_iter().for_each(|it| town.start(it));
    let ends = [(SITE, at_gateway), (GUEST, model.carrier)];
    town.0.wires.push(Wire::new(model, ends));
    town
}

// Covers: CAR-33
#[test]
fn a_message_renews_a_metered_link_whose_other_end_has_restarted() {
    for (from, to) in [(GUEST, SITE), (SITE, GUEST)] {
        let mut town = pair(satellite(), satellite().carrier);
        town.prove(from, to, 600);
        town.0.wires[0].is_cut = true;
        town.start(SITE);
        // Its pauses have grown to an hour, and one has just begun.
        town.0.run(4 * HOUR);
        let before = town.carried_bytes();
        town.0
            .run_until(HOUR, |net| net.wires[0].bytes_sent > before);
        town.0.run(100);
        town.0.wires[0].is_cut = false;
        town.prove(from, to, 300);
    }
}

// Covers: CAR-33
#[test]
fn an_end_remembers_that_its_peer_is_metered() {
    let mut town = pair(
        satellite(),
        Carrier::packets(340).speed(300, Span::from_secs(30)),
    );
    town.prove(GUEST, SITE, 600);
    town.0.run(600);
    town.0.stop(GUEST);
    let sent = |town: &mut Town| town.status(SITE).carrier_stats.unwrap()[0].packets_out;
    let before = sent(&mut town);
    town.0.send(SITE, GUEST, &[0; 300]);
    town.0.run(24 * HOUR);
    assert!(sent(&mut town) - before <= 50);

    town.start(SITE);
    town.0.run(24 * HOUR);
    assert!(sent(&mut town) <= 50);
}

// Covers: CAR-35
#[test]
fn the_status_tells_silence_garbage_and_an_echo_apart() {
    let garbled = Model {
        bits_per_error: Some(64),
        ..serial()
    };
    let echoing = Model {
        has_echo: true,
        ..serial()
    };
    for (model, is_alone, hint) in [
        (serial(), false, None),
        (serial(), true, Some("silence")),
        (garbled, false, Some("garbage")),
        (echoing, true, Some("echo")),
    ] {
        let mut town = pair(model, model.carrier);
        if is_alone {
            town.0.stop(SITE);
        }
        town.0.run(60);
        let stats = town.status(GUEST).carrier_stats.unwrap().remove(0);
        assert_eq!(stats.hint.as_deref(), hint);
        assert_eq!(stats.bytes_in == 0, hint == Some("silence"));
        assert_eq!(stats.damaged > 0, hint == Some("garbage"));
        assert_eq!(stats.bytes_per_s.is_some(), hint.is_none());
    }
}
