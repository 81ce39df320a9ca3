mod absence;
mod browser;

use core::ops::Range;

use tom_core::wire::port::PortHeader;

use super::*;
use crate::Port;
use crate::TransportKind;
use crate::api::{Reply, request};
use crate::context::live_payload;
use crate::testing::{addr, key, peer};
use crate::wire::web::signal::Signal;
use browser::{NATIVE, Web};

impl Web {
    fn with_tabs(tabs: Range<u8>, direct: bool) -> Self {
        let mut web = Self::new();
        tabs.for_each(|number| web.join(number, direct));
        web
    }

    fn join(&mut self, number: u8, direct: bool) {
        self.open_tab(number, direct);
        self.call(
            number,
            request::Join::new(format!("tom://{}", peer(NATIVE))),
        );
        self.run_until(1, |web| web.is_linked(number, NATIVE));
    }

    fn is_linked(&mut self, from: u8, to: u8) -> bool {
        self.engine(from).messenger.network.links.has(&key(to))
    }

    fn channels(&mut self, number: u8) -> usize {
        let links = self.engine(number).links();
        links
            .filter(|(_, link)| link.transport == TransportKind::DataChannel)
            .count()
    }

    #[track_caller]
    fn proves(&mut self, secs: u64, from: u8, to: u8) -> tom_core::wire::MessageId {
        let id = self.send(from, to, b"");
        self.run_until(secs, |web| web.is_proven(from, id));
        id
    }

    fn stop_native(&mut self) {
        self.cut_off.extend(self.tabs.keys());
        self.cut(NATIVE, None);
    }

    fn dialled(&self, number: u8) -> Vec<&str> {
        let own = self
            .opened
            .iter()
            .filter(|(tab, _, url)| *tab == number && url.contains("://"));
        own.map(|(.., url)| url.as_str()).collect()
    }
}

// Covers: WEB-1
#[test]
fn a_tab_joins_by_an_invite_and_proves_long_messages_both_ways() {
    let mut web = Web::with_tabs(2..3, true);
    for (from, to) in [(2, NATIVE), (NATIVE, 2)] {
        let id = web.send(from, to, &vec![7; 60_000]);
        web.run_until(1, |web| web.is_proven(from, id));
    }
    web.run(600);
    assert_eq!((web.opened.len(), web.is_linked(2, NATIVE)), (1, true));
}

// Covers: WEB-11
#[test]
fn fifteen_tabs_know_each_other_within_three_seconds_and_talk_on_without_the_native_node() {
    let mut web = Web::new();
    (2..17).for_each(|number| web.open_tab(number, true));
    let invite = format!("tom://{}", peer(NATIVE));
    for number in 2..17 {
        let (now, join) = (web.now, request::Join::new(invite.clone()));
        web.engine(number).request(now, join.into()).unwrap();
    }
    web.run_until(3, |web| {
        (2..17).all(|number| web.engine(number).core().known_peers().len() == 15)
    });
    web.run(60);
    assert!((2..17).all(|number| web.channels(number) >= 3));
    assert!((2..17).all(|number| !web.engine(number).status().network.serves));
    web.stop_native();
    for number in 2..17 {
        web.proves(10, number, 2 + (number + 5) % 15);
    }
}

#[test]
fn a_tab_that_has_just_joined_makes_channels_to_friends_first() {
    let mut web = Web::with_tabs(2..5, true);
    web.send(2, 3, b"hello");
    web.run(2);
    assert!(web.is_linked(2, 3));
    assert_eq!(web.channels(4), 0);
    web.run_until(4, |web| web.channels(4) == 2);
}

#[test]
fn a_tab_relays_for_one_that_has_lost_its_native_node() {
    let mut web = Web::with_tabs(2..4, true);
    web.run_until(6, |web| web.is_linked(2, 3) && web.is_linked(3, 2));
    assert_eq!(web.opened[2].2, format!("stun:{}", addr(NATIVE)));
    web.cut_off.push(2);
    web.cut(2, Some(NATIVE));
    web.run(1);
    for (from, to) in [(2, NATIVE), (NATIVE, 2)] {
        let id = web.proves(2, from, to);
        web.run(2);
        let path = web.engine(from).core().message_path(id).unwrap();
        let relays: Vec<u8> = path.relays().flat_map(|relay| relay.handle).collect();
        assert_eq!(relays, key(3).handle().0[..4]);
    }
}

// Covers: WEB-7, WEB-8
#[test]
fn a_reloaded_tab_gets_a_new_channel_although_its_old_one_seems_up() {
    let mut web = Web::with_tabs(2..4, true);
    web.run(10);
    web.wires.retain(|from, to| from.0 != 2 && to.0 != 2);
    web.join(2, true);
    web.run_until(6, |web| web.is_linked(2, 3));
    web.proves(1, 3, 2);
    assert_eq!(web.channels(3), 1);
}

// Covers: WEB-10
#[test]
fn a_tab_that_hides_its_address_makes_no_channel_and_still_talks() {
    let mut web = Web::with_tabs(2..3, false);
    web.join(3, true);
    web.proves(1, 2, 3);
    web.proves(1, 3, 2);
    web.run(60);
    assert_eq!(web.opened.len(), 2);
}

// Covers: TOP-3, TOP-4
#[test]
fn tabs_meet_in_a_topic_that_no_computer_has_subscribed_to() {
    for direct in [true, false] {
        let mut web = Web::with_tabs(2..4, direct);
        for number in 2..4 {
            web.call(number, request::Subscribe::new("news".into()));
        }
        web.run_until(30, |web| {
            let reply = web.call(2, request::Subscriptions::new());
            matches!(reply, Some(Reply::Subscriptions(topics)) if topics[0].peers == 1)
        });
    }
}

#[test]
fn a_tab_joins_by_the_invite_of_a_tab() {
    let mut web = Web::with_tabs(2..3, true);
    let Some(Reply::Invite(made)) = web.call(2, request::Invite::new()) else {
        panic!("no invite");
    };
    assert_eq!(made.relays, [peer(NATIVE).to_string()]);
    assert_eq!(crate::Peer::parse(&made.invite).unwrap().hosts().count(), 0);
    web.open_tab(3, true);
    web.call(3, request::Join::new(made.invite));
    web.run_until(3, |web| web.is_linked(3, 2));
    assert_eq!(web.dialled(3), [format!("https://{}/tom", addr(NATIVE))]);
}

#[test]
fn the_unknown_address_of_a_data_channel_is_never_dialled() {
    let mut web = Web::with_tabs(2..3, true);
    web.run(10);
    web.tabs.get_mut(&2).unwrap().dial(key(NATIVE), &[UNKNOWN]);
    web.run(1);
    assert_eq!(web.dialled(2).len(), 1);
}

#[test]
fn a_full_carrier_gets_no_packet_until_it_has_room_again() {
    let mut web = Web::with_tabs(2..3, true);
    web.run(10);
    let (now, tab) = (web.now, web.tabs.get_mut(&2).unwrap());
    let sends = |tab: &mut Tab<_>| {
        let is_send = |it: &Polled| matches!(it, Polled::Order(_, Order::Send(_)));
        core::iter::from_fn(|| tab.poll()).filter(is_send).count()
    };
    tab.report(now, LinkId(1), Report::Full);
    let later = now.plus(Span::from_secs(12));
    tab.tick(later);
    assert_eq!(sends(tab), 0);
    tab.report(later, LinkId(1), Report::Writable);
    assert!(sends(tab) > 0);
}

#[test]
fn a_host_name_is_tried_over_websocket_when_webtransport_fails() {
    let mut web = Web::new();
    web.open_tab(2, true);
    web.call(
        2,
        request::Keep::new(format!("{}@node.example:4433", key(NATIVE))),
    );
    web.proves(1, 2, NATIVE);
    assert_eq!(
        web.dialled(2),
        ["https://node.example:4433/tom", "wss://node.example/tom"]
    );
}

// Covers: WEB-5
#[test]
fn after_five_failures_a_tab_dials_twice_a_minute_and_still_comes_back() {
    let mut web = Web::with_tabs(2..3, true);
    web.run(20);
    web.stop_native();
    web.run(300);
    let failed = web.dialled(2).len() - 1;
    assert!((10..=15).contains(&failed), "{failed}");
    web.cut_off.clear();
    web.run_until(60, |web| web.is_linked(2, NATIVE));
}

// Covers: WEB-5
#[test]
fn hints_never_lead_into_a_private_network_and_spend_only_three_failures() {
    let mut web = Web::with_tabs(2..3, true);
    let crate::messenger::Messenger { base, network, .. } = &mut web.engine(2).messenger;
    network.dial_at(base, key(9), vec![([192, 168, 0, 9], 1).into()]);
    for number in 10..100 {
        network.dial_at(base, key(number), vec![addr(number)]);
    }
    web.run(60);
    assert_eq!(web.dialled(2).len(), 1 + 3);
    assert!(web.dialled(2).iter().all(|url| url.contains("//198.51.")));
    web.call(2, request::Dial::new(format!("{}@192.168.0.9:1", key(9))));
    assert_eq!(web.dialled(2).last(), Some(&"https://192.168.0.9:1/tom"));
}

// Covers: WEB-10
#[test]
fn strangers_get_half_of_the_channels_and_one_peer_an_eighth_of_those_begun() {
    let mut web = Web::with_tabs(2..3, true);
    let ask = |web: &mut Web, from: u8| {
        let before = web.opened.len();
        web.tabs
            .get_mut(&2)
            .unwrap()
            .on_signal(key(from), Signal::Ask([from; 8]));
        web.run(0);
        web.opened.len() - before
    };
    let mut granted = 0;
    for _ in 0..10 {
        granted += ask(&mut web, 9);
        web.run(11);
    }
    assert_eq!(granted, 8);
    assert_eq!((10..60).map(|from| ask(&mut web, from)).sum::<usize>(), 16);
    web.run(11);
    assert_eq!((10..60).map(|from| ask(&mut web, from)).sum::<usize>(), 8);
    web.send(2, 70, b"now a friend");
    assert_eq!(ask(&mut web, 70), 1);
}

// Covers: WEB-7, WEB-8
#[test]
fn an_offer_that_nobody_asked_for_makes_no_connection() {
    let mut web = Web::with_tabs(2..3, true);
    let mut payload = live_payload(Port::CHANNELS, PortHeader::QUIET, 0);
    payload.extend([&[2; 41][..], b"\x04abcd\x16", &[b'p'; 22]].concat());
    assert!(Signal::parse(&payload[PortHeader::LEN..]).is_some());
    web.send(2, 9, b"it asks this one");
    crate::testing::context(&mut web.native).send_loose(key(2), &payload);
    web.run(2);
    let offer = Signal::parse(&payload[PortHeader::LEN..]).unwrap();
    web.tabs.get_mut(&2).unwrap().on_signal(key(9), offer);
    web.run(1);
    assert_eq!(web.opened.len(), 1);
}

// Covers: WEB-9
#[test]
fn a_channel_that_proves_another_key_is_closed() {
    let mut web = Web::with_tabs(2..4, true);
    web.run_until(6, |web| web.opened.len() == 4);
    let offerer = web.opened[2].0;
    let carriers = web.tabs.get_mut(&offerer).unwrap().carriers.values_mut();
    carriers.filter(|it| it.is_channel()).for_each(|it| {
        it.peer = key(9);
        it.stage = Some(channels::Stage::Accepted);
    });
    let ends: Vec<_> = (2..4).map(|number| (number, LinkId(2))).collect();
    web.wires.extend([(ends[0], ends[1]), (ends[1], ends[0])]);
    for (number, id) in ends {
        let now = web.now;
        web.tabs
            .get_mut(&number)
            .unwrap()
            .report(now, id, Report::Opened);
    }
    web.run_until(1, |web| !web.wires.contains_key(&(offerer, LinkId(2))));
    assert_eq!(web.channels(offerer), 0);
}

// Covers: WEB-6
#[test]
fn a_flood_of_stun_requests_gets_32_answers_a_second_and_others_are_still_served() {
    let (mut server, request) = (
        StunServer::new([1; 16]),
        b"\0\x01\0\0\x21\x12\xa4\x42transaction.",
    );
    let mut answers = |ms, source| {
        let answered = |_: &u32| {
            server
                .answer(Instant::from_millis(ms), addr(source), request)
                .is_some()
        };
        (0..1_000).filter(answered).count()
    };
    assert_eq!(
        [
            answers(0, 1),
            answers(999, 1),
            answers(999, 2),
            answers(1_000, 1)
        ],
        [32, 0, 32, 32]
    );
}
