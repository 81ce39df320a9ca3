//! Spec: ports.

use super::*;
use crate::Port;
use crate::context::live_payload;
use crate::wire::stream::Frame;
use tom_core::identity::{Keys, SoftKeys};
use tom_core::wire::port::PortHeader;

impl Net {
    pub(super) fn send_on(
        &mut self,
        from: u8,
        port: &str,
        payload: &[u8],
    ) -> Result<MessageId, tom_core::error::Refusal> {
        let (now, host) = (self.now, self.host(from));
        host.drain(now);
        host.engine.send_on(
            now,
            Port::named(port).unwrap(),
            false,
            Outgoing::new(key(3), payload),
        )
    }

    fn open_port(&mut self, port: &str) {
        self.ok(3, request::OpenPort::new(port.into()).public(true));
    }

    fn unread_on(&self, port: &str, from: u8) -> usize {
        let unread = self.hosts[&3].unread.iter().flatten();
        unread
            .filter(|message| {
                (message.port, message.from) == (Port::named(port).unwrap(), key(from))
            })
            .count()
    }
}

// Covers: PRT-6
#[test]
fn a_closed_port_gives_no_proof_until_it_is_opened_to_the_sender() {
    let mut net = star([1, 3, 4]);
    let id = net.send_on(1, "chat", b"early").unwrap();
    net.run(30);
    net.ok(
        3,
        request::OpenPort::new("chat".into()).allow(vec![address(4)]),
    );
    net.start_end(3);
    let listed = net.send_on(4, "chat", b"listed").unwrap();
    net.run(120);
    assert_eq!(
        (net.is_proven(1, id), net.is_proven(4, listed)),
        (false, true)
    );
    net.open_port("chat");
    net.run_until(600, |net| net.is_proven(1, id));
    assert_eq!(net.host(3).received, [&b"listed"[..], b"early"]);
}

#[test]
fn a_node_without_ports_never_proves_a_message_for_one() {
    let mut net = star([1]);
    let now = net.now;
    let id = net
        .host(1)
        .engine
        .send_on(
            now,
            Port::named("chat").unwrap(),
            false,
            Outgoing::new(key(RELAY), b"x"),
        )
        .unwrap();
    let plain = net.send(1, RELAY, b"plain");
    net.run(120);
    assert!(!net.is_proven(1, id) && net.is_proven(1, plain));
    assert_eq!(net.host(RELAY).received, [b"plain"]);
}

// Covers: PRT-6
#[test]
fn a_block_lasts_through_a_restart_and_until_it_is_lifted() {
    let mut net = star([1, 3]);
    net.open_port("chat");
    net.serve(&[1], false);
    net.ok(3, request::Block::new(address(1)));
    net.start_end(3);
    let ids = [
        net.send(1, 3, b"plain"),
        net.send_on(1, "chat", b"chat").unwrap(),
    ];
    assert_eq!(
        reply_of!(Called, net.call(1, call(b""))).outcome,
        Outcome::Refused
    );
    net.run(60);
    assert!(!ids.iter().any(|id| net.is_proven(1, *id)) && net.host(3).received.is_empty());
    net.ok(3, request::Unblock::new(address(1)));
    net.run_until(600, |net| ids.iter().all(|id| net.is_proven(1, *id)));
}

#[test]
fn only_those_named_or_written_to_reach_a_node_that_admits_only_contacts() {
    let mut net = star([1, 3, 4, 5]);
    net.host(3).engine.admit_only_contacts(Some(vec![key(4)]));
    net.send(3, 5, b"hi");
    let ids = [1, 4, 5].map(|from| (from, net.send(from, 3, b"x")));
    net.run(60);
    assert_eq!(
        ids.map(|(from, id)| net.is_proven(from, id)),
        [false, true, true]
    );
}

// Covers: PRT-8, PRT-9, PRT-10
#[test]
fn a_backlog_for_a_closed_port_holds_up_no_other_and_arrives_whole() {
    let mut net = star([1, 3]);
    net.open_port("open");
    let count = 2 * net.host(1).engine.messenger.shares.outbox_entries() as usize;
    (0..count).for_each(|number| _ = net.send_on(1, "closed", &numbered(number, 8)).unwrap());
    net.run(30);
    assert_eq!(net.host(1).engine.core().unsettled().len(), count / 2);
    let ids = [net.send(1, 3, b"a"), net.send_on(1, "open", b"b").unwrap()];
    net.run_until(1, |net| ids.iter().all(|id| net.is_proven(1, *id)));
    net.open_port("closed");
    net.run_until(3_600, |net| net.hosts[&3].numbers().len() == count);
    let mut numbers = net.host(3).numbers();
    numbers.sort_unstable();
    assert!(numbers.into_iter().eq(0..count));
}

// Covers: PRT-7
#[test]
fn an_unread_port_has_its_share_of_the_inbox_and_each_sender_half_of_that() {
    let mut net = star([1, 4, 5, 6]);
    net.start(3, Settings::default().durable(true), Config::default());
    net.keep(3, RELAY);
    net.ok(
        3,
        request::OpenPort::new("busy".into())
            .public(true)
            .allow(vec![address(6)]),
    );
    net.open_port("other");
    net.host(3).unread = Some(VecDeque::new());
    let inbox = net
        .host(3)
        .engine
        .core()
        .table_usage()
        .find(|usage| usage.table == tom_core::error::TableName::Inbox)
        .unwrap()
        .capacity as usize;
    for from in [1, 4, 5, 6] {
        (0..inbox / 8).for_each(|_| _ = net.send_on(from, "busy", b"x").unwrap());
        net.run(20);
    }
    assert_eq!(
        [1, 4, 5, 6].map(|from| net.unread_on("busy", from)),
        [inbox / 16, inbox / 32, 0, inbox / 32]
    );
    let ids = [net.send(1, 3, b"a"), net.send_on(1, "other", b"b").unwrap()];
    net.run_until(1, |net| ids.iter().all(|id| net.is_proven(1, *id)));
}

// Covers: PRT-4
#[test]
fn quiet_ends_stay_on_their_relay_until_one_writes_aloud() {
    let mut net = star([1, 3]);
    let now = net.now;
    [1, 3]
        .into_iter()
        .for_each(|number| net.host(number).engine.advertise(now, &[addr(number)]));
    for _ in 0..5 {
        net.ok(
            1,
            request::Submit::new(address(3), Hex(vec![1])).quiet(true),
        );
        net.run(20);
    }
    assert_eq!(
        (net.host(3).received.len(), net.is_linked(1, 3)),
        (5, false)
    );
    net.send(1, 3, b"aloud");
    net.send(3, 1, b"aloud");
    net.run_until(120, |net| net.is_linked(1, 3));
}

// Covers: PRT-3
#[test]
fn a_live_message_is_stored_nowhere_and_admitted_only_on_a_port_for_it() {
    let mut net = star([1, 3]);
    net.open_port("chat");
    net.serve(&[1], false);
    net.send(1, 3, b"hi");
    net.run(5);
    crate::testing::context(&mut net.host(1).engine).send_loose(
        key(3),
        &live_payload(Port::named("chat").unwrap(), PortHeader::SESSION, 0),
    );
    let (secret, id) = (b"only in memory", net.begin(1, call(b"only in memory")));
    let is_stored = |net: &Net| {
        net.hosts
            .values()
            .flat_map(|host| host.disk.values())
            .any(|(.., record)| record.windows(secret.len()).any(|part| part == secret))
    };
    let writes = [1, 3].map(|number| net.host(number).writes);
    let stream = net.accept().stream;
    assert!(!is_stored(&net));
    net.ok(3, request::ReplyTo::new(stream, Hex(secret.into())));
    assert_eq!(reply_of!(Called, net.finish(1, id)).hex.0, secret);
    assert!(
        [1, 3]
            .into_iter()
            .zip(writes)
            .all(|(number, before)| net.host(number).writes <= before + 2)
    );
    assert_eq!(net.host(3).received, [b"hi"]);
}

#[test]
fn ports_blocks_and_services_stop_at_their_limits() {
    let mut net = star([3]);
    let port = |number| request::OpenPort::new(format!("port-{number}")).public(true);
    (0..256).for_each(|number| net.ok(3, port(number)));
    net.refuses(3, port(256), "close one");
    net.refuses(3, port(0).allow(vec![address(1); 1_025]), "at most 1024");
    (0..64).for_each(|number| net.ok(3, request::Serve::new(format!("service-{number}"))));
    net.refuses(3, request::Serve::new("more".into()), "end one");
    (0..256).for_each(|_| _ = net.begin(3, request::Accept::new("service-0".into())));
    net.refuses(3, request::Accept::new("service-0".into()), "busy");
    for number in 0..16_384_u32 {
        let pest = *SoftKeys::from_seed(crate::wire::hash(&[&number.to_le_bytes()])).public();
        let engine = &mut net.host(3).engine;
        engine
            .rooms
            .ports
            .block(&mut engine.messenger.base.outputs, pest, 0)
            .unwrap();
    }
    net.drain();
    net.refuses(3, request::Block::new(address(1)), "unblock some");
}

// Covers: PRT-5, STR-2
#[test]
fn a_frame_for_a_session_waits_for_one_and_is_ignored_without_its_flag() {
    let mut net = star([1, 3]);
    net.serve(&[1], false);
    let open = |flags, stream| {
        let (mut payload, service) = (
            live_payload(Port::STREAMS, flags, 0),
            crate::wire::name::service("echo"),
        );
        Frame::Open {
            stream,
            service,
            call: false,
            patience: 0,
            grant: &[],
        }
        .write(&mut payload);
        payload
    };
    let now = net.now;
    let token = net.host(3).engine.rooms.streams.tokens.give(now, key(1), 0);
    let accepting = net.begin(3, request::Accept::new("echo".into()));
    crate::testing::context(&mut net.host(1).engine)
        .send_loose(key(3), &open(PortHeader::SESSION, token));
    // One way over the relay would do for a 0-RTT message.
    net.run_while(DELAY.times(5), |_| true);
    assert!(!net.has_reply(3, accepting));
    net.finish(3, accepting).unwrap();
    let accepting = net.begin(3, request::Accept::new("echo".into()));
    crate::testing::context(&mut net.host(1).engine).send_loose(key(3), &open(0, token + 1));
    net.run(5);
    assert!(!net.has_reply(3, accepting));
}

// Covers: PRT-7, ORD-3
#[test]
fn a_short_restart_under_steady_traffic_keeps_a_ports_order() {
    for away_ms in [2_500, 4_000, 7_000] {
        let mut net = star([1, 3]);
        net.open_port("orders");
        let (back, mut read) = (50 + away_ms / 40, Vec::new());
        for number in 0..400 {
            if number == 50 {
                read = net.host(3).numbers();
                net.stop(3);
            } else if number == back {
                net.start_end(3);
            }
            net.send_on(1, "orders", &numbered(number, 8)).unwrap();
            net.run_while(Span::from_millis(40), |_| true);
        }
        net.run(5);
        read.extend(net.host(3).numbers());
        assert_eq!(read, Vec::from_iter(0..400), "away for {away_ms} ms");
    }
}

// Covers: FLW-40
#[test]
fn a_backlog_leaves_a_lost_session_without_a_nack_for_each_message() {
    const COUNT: usize = 90;
    let mut net = star([1, 3]);
    net.open_port("orders");
    net.send_on(1, "orders", b"hello").unwrap();
    net.run(1);
    net.stop(3);
    for number in 0..COUNT {
        net.send_on(1, "orders", &numbered(number, 8)).unwrap();
        net.run_while(Span::from_millis(40), |_| true);
    }
    let is_session = |key: &StoreKey| key.0[0] == tom_core::api::RecordKind::Session.code();
    let disk = net.disks.get_mut(&3).unwrap();
    disk.retain(|key, _| !is_session(key));
    net.start_end(3);
    net.run(2);
    assert_in_order(net.host(3), COUNT);
}

// Covers: PRT-7
#[test]
fn the_message_that_closes_a_gap_has_room_in_a_full_share() {
    let mut net = star([1, 3]);
    net.open_port("orders");
    net.send_on(1, "orders", b"hello").unwrap();
    net.run(1);
    net.send_on(1, "orders", &numbered(0, 8)).unwrap();
    // Its first copies are lost, while all the later messages get through.
    net.mtu = 400;
    net.send_on(1, "orders", &numbered(1, 800)).unwrap();
    for number in 2..100 {
        net.send_on(1, "orders", &numbered(number, 8)).unwrap();
        net.run_while(Span::from_millis(5), |_| true);
    }
    net.run(1);
    assert_eq!(net.host(3).numbers(), [0]);
    net.mtu = usize::MAX;
    net.run(30);
    assert_in_order(net.host(3), 100);
}
