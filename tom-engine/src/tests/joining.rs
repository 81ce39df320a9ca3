use super::*;
use crate::Peer;
use crate::api::request;

fn invite(net: &mut Net, number: u8) -> String {
    let Ok(Reply::Invite(made)) = net.call(number, request::Invite::new()) else {
        panic!("no invite")
    };
    made.invite
}

/// Node 2 has joined node 1 by its invite.
fn friends() -> Net {
    let mut net = Net::new();
    (1..=2).for_each(|number| net.start(number, open().durable(true), remembering()));
    let invite = invite(&mut net, 1);
    net.call(2, request::Join::new(invite)).unwrap();
    net.run_until(1, |net| net.is_linked(1, 2));
    net.run(2);
    net
}

#[test]
fn a_friend_that_has_moved_finds_the_other_from_its_memory() {
    for (moves, stays) in [(1, 2), (2, 1)] {
        let mut net = friends();
        net.start_at(moves, addr(9), open().durable(true), remembering());
        let id = net.send(stays, moves, b"where are you?");
        net.run_until(90, |net| net.is_proven(stays, id));
    }
}

#[test]
fn the_maker_of_an_invite_is_reported_once_and_found_hours_later() {
    let mut net = Net::new();
    net.start(2, open(), remembering());
    net.call(2, request::Join::new(format!("tom://{}", peer(1))))
        .unwrap();
    net.run(3 * 3_600);
    let reasons = net.hosts[&2].unreachable();
    assert!(
        matches!(reasons[..], [reason] if reason.contains("no answer")),
        "{reasons:?}"
    );
    net.start(1, open(), remembering());
    net.run_until(60, |net| net.is_linked(2, 1));
}

#[test]
fn a_message_that_was_confirmed_before_a_restart_is_proven_but_not_delivered_again() {
    let mut net = friends();
    for _ in 0..2 {
        let id = net.send(1, 2, b"to start a session");
        net.run_until(5, |net| net.is_proven(1, id));
    }
    let id = net.send(1, 2, b"once");
    net.run_until(1, |net| net.hosts[&2].received.len() == 3);
    net.packets.clear();
    // Sessions are not kept, so the sender has to seal the message again.
    net.host(2)
        .disk
        .retain(|StoreKey([kind, ..]), _| matches!(kind, 0 | 0xfe));
    net.start(2, open().durable(true), remembering());
    net.run_until(600, |net| net.is_proven(1, id));
    assert_eq!(net.host(2).received.len(), 0);
}

#[test]
fn a_host_name_is_resolved_by_the_driver_and_again_each_minute() {
    let mut net = Net::new();
    net.start(1, Settings::default(), Config::default());
    net.start(
        2,
        Settings::default(),
        Config {
            resolver: true,
            ..Config::default()
        },
    );
    let keep = request::Keep::new(format!("{}@relay.example:4433", key(1)));
    net.host(2)
        .engine
        .request(Instant::ZERO, keep.into())
        .unwrap();
    for addrs in [&[][..], &[addr(1)]] {
        net.run_until(61, |net| !net.hosts[&2].others.is_empty());
        let (now, host) = (net.now, net.host(2));
        let Some(Output::Resolve(peer)) = host.others.pop() else {
            panic!("nothing to resolve")
        };
        assert!(peer.hosts().eq([("relay.example", 4433)]));
        host.engine.resolved(now, &peer, addrs);
    }
    net.run_until(1, |net| net.is_linked(2, 1));
    assert_eq!(
        net.host(2).unreachable(),
        ["no host name in `relay.example:4433` resolves"]
    );
}

#[test]
fn the_local_network_is_searched_once_a_seed_has_been_silent() {
    let (mut net, mut config) = (Net::new(), Config::default());
    (config.join.seeds, config.join.lan_when_alone) = (vec![peer(9)], true);
    net.start(1, open(), config);
    net.start(2, open(), Config::default());
    net.run_until(10, |net| {
        matches!(net.hosts[&1].others[..], [Output::SearchLan])
    });
    let now = net.now;
    assert_eq!(now.as_millis(), 3_000);
    net.host(1).engine.found_nearby(now, peer(2));
    net.run_until(1, |net| net.is_linked(1, 2));
}

/// The keys decide how soon. If the newcomer finds both its homes in one group, the groups meet only when a member
/// dials a node that it remembers. Spec RNG-15.
#[test]
fn two_groups_become_one_network_when_somebody_knows_both() {
    // At private addresses, positions follow the keys.
    let at = |number| SocketAddr::from(([192, 168, 0, number], 4433));
    let join = |net: &mut Net, number: u8, seeds: &[u8]| {
        let seeds = seeds.iter().map(|&seed| Peer::at(key(seed), &[at(seed)]));
        let mut config = Config::default();
        config.join.seeds = seeds.collect();
        net.start_at(number, at(number), open(), config);
        net.run(1);
    };
    for first in (1..70).step_by(7) {
        let mut net = Net::new();
        let [one, other] = [first..first + 3, first + 3..first + 6];
        for group in [one.clone(), other.clone()] {
            let seed = group.start;
            group.for_each(|number| join(&mut net, number, &[seed]));
        }
        let have_met = |net: &Net| {
            let is_linked = |a| other.clone().any(|b| net.is_linked(a, b));
            one.clone().any(is_linked)
        };
        assert!(!have_met(&net));
        join(&mut net, first + 6, &[one.start, other.start]);
        net.run_until(15 * 60, have_met);
        let id = net.send(one.end - 1, other.end - 1, b"hello");
        net.run_until(30, |net| net.is_proven(one.end - 1, id));
    }
}

fn made(net: &mut Net, number: u8) -> crate::api::reply::Invite {
    let Ok(Reply::Invite(made)) = net.call(number, request::Invite::new()) else {
        panic!("no invite")
    };
    made
}

#[test]
fn an_invite_from_behind_a_nat_warns_until_it_can_name_a_relay() {
    let mut net = Net::new();
    (1..=3).for_each(|number| net.start(number, open().durable(true), remembering()));
    let (now, private) = (net.now, "192.168.1.2:4433".parse().unwrap());
    net.host(2).engine.advertise(now, &[private]);
    let alone = made(&mut net, 2).warnings.concat();
    assert!(alone.contains("nobody outside"), "{alone}");
    let public = made(&mut net, 1);
    assert!(public.warnings.is_empty() && public.relays.is_empty());
    net.call(2, request::Join::new(public.invite)).unwrap();
    net.run(2);
    let home = made(&mut net, 2);
    assert_eq!(home.relays, [peer(1).to_string()]);
    assert_eq!(
        home.warnings,
        ["192.168.1.2:4433 works in this network alone"]
    );
    net.call(3, request::Join::new(home.invite)).unwrap();
    let id = net.send(3, 2, b"hello");
    net.run_until(3, |net| net.is_proven(3, id));
}

#[test]
fn an_invite_warns_unless_its_relay_can_be_dialled_from_outside() {
    let mut net = Net::new();
    net.start(1, open().durable(true), remembering());
    for (place, warning) in [
        ("192.168.1.1:1", Some("nobody outside")),
        ("[2a00:1::1]:1", Some("needs IPv6")),
        ("localhost:1", Some("nobody outside")),
        ("Printer.local.:1", Some("nobody outside")),
        ("nas:1", Some("nobody outside")),
        ("nas.lan:1", Some("nobody outside")),
        ("[fe80::1%eth0]:1", Some("nobody outside")),
        ("relay.example:1", None),
    ] {
        let relay = format!("{}@{place}", peer(2).address);
        let request = request::Invite::new().at(vec!["192.168.1.2:1".into(), relay]);
        let Ok(Reply::Invite(made)) = net.call(1, request) else {
            panic!("no invite")
        };
        let outside = made.warnings.iter().find(|it| it.contains("outside"));
        assert_eq!(outside.is_some(), warning.is_some(), "{outside:?}");
        assert!(
            outside
                .zip(warning)
                .is_none_or(|(it, part)| it.contains(part))
        );
    }
}

#[test]
fn an_invite_names_a_stable_address_in_place_of_a_temporary_one_or_warns() {
    let mut net = Net::new();
    net.start(1, open(), remembering());
    let (now, temporary) = (net.now, "[2001:db8::abcd]:1".parse().unwrap());
    net.host(1).engine.advertise(now, &[temporary]);
    for (stable, place) in [
        ("2001:db8::5", "[2001:db8::5]:1"),
        ("", "[2001:db8::abcd]:1"),
    ] {
        let engine = &mut net.host(1).engine;
        engine.set_temporary_addresses([(temporary.ip(), stable.parse().ok())].into());
        let invite = made(&mut net, 1);
        assert_eq!(invite.places, [place]);
        assert_eq!(
            invite.warnings.concat().contains("temporary"),
            stable.is_empty()
        );
    }
}
