//! Strangers reach the nodes behind gateways. Spec: guests.

mod world;

use std::sync::{Arc, Mutex};

use tom_core::api::LinkId;
use tom_core::time::Span;
use tom_core::wire::{Handle, MessageId};

use crate::api::{Reply, RequestError, request};
use crate::{Carrier, Peer, Setup, Tamperer};
use world::{World, closed, open, wired};

const GATEWAY: usize = 3;
/// Until an announcement is repeated, at the latest.
const EPOCH_AND_JITTER: u64 = 750;

fn add_guests(world: &mut World, gateway: usize, count: usize) -> Vec<usize> {
    let guests = (0..count).map(|_| world.add_guest(gateway, closed()));
    guests.collect()
}

/// A different member writes to each node.
fn write_to(world: &mut World, members: usize, recipients: &[usize]) -> Vec<MessageId> {
    let stranger = |nth: usize| GATEWAY + 2 + nth * 5 % (members - GATEWAY - 2);
    let ids = recipients.iter().enumerate();
    ids.map(|(nth, to)| world.send(stranger(nth), *to))
        .collect()
}

/// How many of the nodes prove a stranger's message in time.
fn reached(world: &mut World, members: usize, recipients: &[usize], secs: u64) -> usize {
    let ids = write_to(world, members, recipients);
    world.run_until(secs, |world| world.count_proven(&ids) == ids.len());
    world.count_proven(&ids)
}

fn all_have_mail(world: &World, hosts: &[usize]) -> bool {
    hosts.iter().all(|host| world.hosts[*host].received == 1)
}

fn unlisted(mut setup: Setup) -> Setup {
    setup.settings.unlisted = true;
    setup
}

fn invite_of(world: &mut World, host: usize, at: &[String]) -> Result<String, RequestError> {
    let mut request = request::Invite::new();
    request.at = at.into();
    let Reply::Invite(reply) = world.ask(host, request)? else {
        panic!("the reply is no invite");
    };
    Ok(reply.invite)
}

// Covers: GST-6
#[test]
fn strangers_reach_closed_guests_in_small_rings() {
    for (members, seed) in [(12, 1), (12, 2), (40, 3)] {
        let mut world = World::with_members(members, seed);
        let guests = add_guests(&mut world, GATEWAY, 10);
        world.run_secs(5);
        assert_eq!(reached(&mut world, members, &guests, 4), 10, "{seed}");
    }
}

// Covers: GST-2, GST-5
#[test]
fn strangers_reach_firmware_and_radio_guests() {
    let mut world = World::with_members(40, 4);
    let mut guests: Vec<_> = (0..4).map(|_| world.add_leaf(GATEWAY)).collect();
    world.add_radio(GATEWAY, true);
    for _ in 0..4 {
        let guest = world.add_host(None);
        world.start(guest, closed());
        world.add_radio(guest, false);
        guests.push(guest);
    }
    world.run_secs(60);
    assert_eq!(reached(&mut world, 40, &guests, 60), 8);
}

#[test]
fn strangers_reach_open_and_closed_nodes_on_slow_carriers() {
    let mut world = World::with_members(40, 14);
    let line = Carrier::packets(244).speed(960, Span::from_millis(500));
    let mut guests = Vec::new();
    for setup in [wired, closed].repeat(4) {
        let guest = world.add_host(None);
        world.start(guest, setup());
        world.attach(guest, GATEWAY, line);
        guests.push(guest);
    }
    world.run_secs(30);
    assert_eq!(reached(&mut world, 40, &guests, 60), 8);
}

// Covers: GST-6, GST-11
#[test]
fn a_gateway_behind_a_firewall_is_entered_through_its_relays() {
    let mut world = World::with_members(40, 5);
    let gateway = world.add_behind_firewall();
    let guests = add_guests(&mut world, gateway, 10);
    world.run_secs(60);
    assert_eq!(reached(&mut world, 40, &guests, 4), 10);
}

#[test]
fn every_member_reaches_a_guest_also_its_keeper() {
    let mut world = World::with_members(24, 6);
    for guest in add_guests(&mut world, GATEWAY, 3) {
        world.run_secs(5);
        let ids: Vec<_> = (0..24).map(|from| world.send(from, guest)).collect();
        assert!(world.run_until(4, |world| world.count_proven(&ids) == 24));
    }
}

// Covers: GST-9
#[test]
fn guests_get_held_mail_after_its_sender_has_left() {
    for (members, seed) in [(12, 7), (40, 8)] {
        let mut world = World::with_members(members, seed);
        let sender = world.add_behind_firewall();
        world.run_secs(20);
        let guests: Vec<_> = (0..8).map(|_| world.add_host(None)).collect();
        for guest in &guests {
            world.send(sender, *guest);
        }
        world.run_secs(20);
        world.stop(sender);
        world.run_secs(60);
        for guest in &guests {
            world.start(*guest, closed());
            world.plug(*guest, GATEWAY);
        }
        assert!(world.run_until(40, |world| all_have_mail(world, &guests)));
    }
}

// Covers: GST-4
#[test]
fn guests_are_reached_after_a_move_and_after_their_gateway_restarts() {
    let mut world = World::with_members(40, 9);
    let guests = add_guests(&mut world, GATEWAY, 8);
    world.run_secs(5);
    assert_eq!(reached(&mut world, 40, &guests, 4), 8);

    let other = GATEWAY + 1;
    for guest in &guests {
        world.unplug(*guest);
        world.plug(*guest, other);
    }
    world.run_secs(5);
    assert_eq!(reached(&mut world, 40, &guests, 30), 8);

    world.stop(other);
    world.start(other, open());
    for guest in &guests {
        world.plug(*guest, other);
    }
    assert_eq!(reached(&mut world, 40, &guests, 90), 8);
}

// Covers: GST-3
#[test]
fn a_keeper_that_restarts_has_its_pointers_back_within_an_epoch() {
    let mut world = World::with_members(24, 10);
    let guests = add_guests(&mut world, GATEWAY, 8);
    world.run_secs(100);
    let at_rest = world.hosts[GATEWAY].wire_bytes;
    for member in (0..24).filter(|member| *member != GATEWAY) {
        world.stop(member);
        world.start(member, open());
        world.run_secs(5);
    }
    world.run_secs(EPOCH_AND_JITTER - 100);
    assert_eq!(world.hosts[GATEWAY].wire_bytes, at_rest);
    assert_eq!(reached(&mut world, 24, &guests, 4), 8);
}

// Covers: GST-9
#[test]
fn false_gateways_with_many_keys_take_over_no_address() {
    let mut world = World::with_members(24, 11);
    let (guest, offline, member) = (world.add_host(None), 1, 2);
    world.stop(offline);
    let add_liar = |world: &mut World, number: u8| {
        let liar = world.add_host(Some(([30, 0, 0, number], 4433).into()));
        world.start(liar, open());
        world.run_secs(2);
        for victim in [guest, offline, member] {
            world.pretend(liar, victim);
        }
        liar
    };
    let mut liars: Vec<_> = (1..=6).map(|it| add_liar(&mut world, it)).collect();
    world.run_secs(20);
    world.start(guest, closed());
    world.plug(guest, GATEWAY);
    world.run_secs(5);
    liars.extend((7..=12).map(|it| add_liar(&mut world, it)));
    world.run_secs(20);

    let waiting = write_to(&mut world, 24, &[offline]);
    assert_eq!(reached(&mut world, 24, &[guest, member, guest], 300), 3);
    world.run_secs(30);
    assert!(liars.iter().any(|liar| world.hosts[*liar].swallowed > 0));
    assert_eq!(world.count_proven(&waiting), 0);
    world.start(offline, open());
    assert!(world.run_until(90, |world| world.count_proven(&waiting) == 1));
    assert_eq!(world.hosts[offline].received, 1);
}

/// Keeps all that a node sends.
#[derive(Clone, Default)]
struct Tap(Arc<Mutex<Vec<u8>>>);

impl Tamperer for Tap {
    fn incoming(&self, _: Handle, _: LinkId, _: &mut Vec<u8>) -> Vec<u8> {
        Vec::new()
    }

    fn outgoing(&self, _: LinkId, bytes: &mut Vec<u8>) {
        self.0.lock().unwrap().extend_from_slice(bytes);
    }
}

// Covers: GST-2, GST-5
#[test]
fn nobody_is_announced_if_the_guest_or_its_gateway_is_private() {
    let mut world = World::with_members(12, 12);
    let private_gateway = world.add_public(unlisted(open()));
    let tap = Tap::default();
    for gateway in [GATEWAY, private_gateway] {
        world.engine(gateway).tamper(Box::new(tap.clone()));
    }
    let mut hidden = add_guests(&mut world, private_gateway, 6);
    hidden.extend((0..6).map(|_| world.add_guest(GATEWAY, unlisted(closed()))));
    let listed = add_guests(&mut world, GATEWAY, 6);
    world.run_secs(100);

    let sent = tap.0.lock().unwrap();
    let is_named = |guest: &usize| {
        let handle = world.key(*guest).handle();
        sent.windows(8).any(|bytes| bytes == handle.0)
    };
    assert!(listed.iter().any(is_named));
    assert!(!hidden.iter().any(is_named));
}

// Covers: INV-6
#[test]
fn a_stranger_reaches_a_guest_by_an_invite_that_names_its_gateway() {
    let mut world = World::with_members(24, 13);
    let gateway = world.peer(GATEWAY);
    let takes_part = world.add_guest(GATEWAY, wired());
    let was_told = world.add_host(None);
    world.start(was_told, unlisted(closed()));
    world.plug_knowing(was_told, GATEWAY, Some(gateway.clone()));
    let was_not_told = world.add_guest(GATEWAY, unlisted(closed()));
    world.run_secs(10);
    let refused = invite_of(&mut world, was_not_told, &[]);
    assert_eq!(refused, Err(RequestError::NoGatewayPlace));

    let by_hand = ["tab.invalid:1".into(), gateway.to_string()];
    for (guest, at) in [
        (takes_part, &[][..]),
        (was_told, &[]),
        (was_not_told, &by_hand),
    ] {
        let invite = invite_of(&mut world, guest, at).unwrap();
        let relays: Vec<_> = Peer::parse(&invite).unwrap().relays().collect();
        assert_eq!(relays, std::slice::from_ref(&gateway));
        // It is outside the ring, so the invite is its only way.
        let mut setup = open();
        setup.settings.open = None;
        let stranger = world.add_public(setup);
        world.ask(stranger, request::Join::new(invite)).unwrap();
        let id = [world.send(stranger, guest)];
        assert!(world.run_until(10, |world| world.count_proven(&id) == 1));
    }
}

/// `TOM_SEEDS` has the seeds, with commas between.
#[test]
#[ignore = "takes minutes"]
fn strangers_reach_a_hundred_guests_among_six_hundred_members() {
    let seeds = std::env::var("TOM_SEEDS").unwrap_or("1,2,3,4,5,6,7,8,9,10".into());
    for seed in seeds.split(',') {
        let mut world = World::with_members(600, seed.parse().unwrap());
        let mut gateways = vec![GATEWAY, 100, 200, 300, 400];
        gateways.extend((0..5).map(|_| world.add_behind_firewall()));
        let guests = gateways.iter().map(|it| add_guests(&mut world, *it, 10));
        let guests = guests.collect::<Vec<_>>().concat();
        world.run_secs(60);
        let ids = write_to(&mut world, 600, &guests);
        for secs in [1, 4, 55] {
            world.run_until(secs, |world| world.count_proven(&ids) == 100);
            println!(
                "seed {seed}: {} after {secs} s more",
                world.count_proven(&ids)
            );
        }
        assert_eq!(world.count_proven(&ids), 100);
    }
}
