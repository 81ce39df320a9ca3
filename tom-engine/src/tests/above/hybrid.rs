//! Ports, backups and posts with hybrid encryption. Spec: hybrid.

use tom_core::api::{Policy, Protection};

use super::groups::Party;
use super::*;

impl Net {
    fn restart_with(&mut self, number: u8, policy: Policy) {
        self.policies.insert(number, policy);
        self.start_end(number);
        self.run(1);
    }

    fn open_hybrid_port(&mut self, number: u8) {
        let open = request::OpenPort::new("vault".into()).public(true);
        self.ok(number, open.require_hybrid(Some(true)));
    }

    fn protection(&mut self, number: u8, id: MessageId) -> Option<Protection> {
        let path = self.host(number).engine.core().message_path(id);
        path.expect("the node knows the message").protection
    }
}

fn two_ends(first: Policy, second: Policy) -> Net {
    let mut net = star([]);
    net.restart_with(1, first);
    net.restart_with(3, second);
    net
}

// Covers: HYB-20
#[test]
fn a_port_that_requires_a_key_proves_nothing_classical_also_after_a_restart() {
    let mut net = star([1]);
    net.restart_with(3, Policy::Prefer);
    net.open_hybrid_port(3);
    net.start_end(3);
    // A program that does not know the field leaves it as it is.
    net.ok(3, request::OpenPort::new("vault".into()).public(true));
    let refused = net.send_on(1, "vault", b"classical").unwrap();
    let plain = net.send(1, 3, b"plain");
    net.run(120);
    assert!(net.is_proven(1, plain) && !net.is_proven(1, refused));
    assert_eq!(net.host(3).received, [b"plain"]);
}

// Covers: HYB-20
#[test]
fn it_asks_its_sender_for_a_key_with_or_without_a_classical_session() {
    for has_session in [false, true] {
        let mut net = two_ends(Policy::Any, Policy::Prefer);
        net.open_hybrid_port(3);
        if has_session {
            net.send(1, 3, b"hello");
            net.run(1);
        }
        net.host(3).unread = Some(VecDeque::new());
        let id = net.send_on(1, "vault", b"secret").unwrap();
        net.run_until(5, |net| net.is_proven(1, id));
        let arrived = net.host(3).unread.iter().flatten();
        let protections: Vec<_> = arrived.map(|message| message.protection).collect();
        // It has come in a hybrid envelope, but a classical one has left before it.
        assert_eq!(protections, [Protection::Classical]);
        assert!(
            net.host(3)
                .engine
                .core()
                .pair_status(&key(1))
                .unwrap()
                .is_pinned
        );
    }
}

/// HYB-20.
#[test]
fn a_node_that_requires_a_key_does_not_ask_a_blocked_sender() {
    let mut net = two_ends(Policy::Any, Policy::Require);
    net.ok(3, request::Block::new(address(1)));
    net.send(1, 3, b"hello");
    net.run(30);
    let pair = net.host(1).engine.core().pair_status(&key(3));
    assert!(pair.is_none());
}

#[test]
fn a_message_to_such_a_port_waits_for_a_key_also_in_the_store() {
    let mut net = star([]);
    net.capacities = Capacities::desktop().outbox(128);
    net.restart_with(1, Policy::Prefer);
    net.open_hybrid_port(1);
    for number in 0..30 {
        net.send_on(1, "vault", &[number]).unwrap();
    }
    net.run(1);
    assert!(net.host(1).disk.keys().any(|key| key.is_spooled()));
    net.ok(1, request::ClosePort::new("vault".into()));
    net.start_end(1);
    net.start_end(3);
    net.ok(3, request::OpenPort::new("vault".into()).public(true));
    net.run(300);
    assert!(net.host(3).received.is_empty());
    net.restart_with(3, Policy::Prefer);
    net.run_until(120, |net| net.hosts[&3].received.len() == 30);
}

#[test]
fn a_classical_node_refuses_to_open_such_a_port() {
    let mut net = star([1]);
    let open = request::OpenPort::new("vault".into()).public(true);
    net.refuses(
        1,
        open.require_hybrid(Some(true)),
        "without hybrid encryption",
    );
}

/// HYB-22.
// Covers: HYB-22
#[test]
fn a_backup_keeps_a_pin_until_the_user_clears_it() {
    for is_cleared in [false, true] {
        let mut net = two_ends(Policy::Prefer, Policy::Prefer);
        net.send(1, 3, b"hello");
        net.run(1);
        if is_cleared {
            net.ok(1, request::Unpin::new(address(3)));
        }
        let backup = net.back_up(1);
        net.stop(3);
        net.start_from(1, backup);
        let id = net.send(1, 3, b"later");
        net.run(60);
        assert_eq!(
            net.protection(1, id),
            is_cleared.then_some(Protection::Classical)
        );
        net.start_end(3);
        net.run_until(120, |net| net.is_proven(1, id));
    }
}

/// HYB-22.
#[test]
fn a_backup_keeps_the_pin_of_somebody_who_is_only_named_or_verified() {
    let acts: [Request; 2] = [
        request::SetName::new("Ann".into(), address(3)).into(),
        request::SetVerified::new(address(3), true).into(),
    ];
    for act in acts {
        let mut net = two_ends(Policy::Prefer, Policy::Prefer);
        net.send(3, 1, b"hello");
        net.run(1);
        net.ok(1, act);
        let backup = net.back_up(1);
        net.stop(3);
        net.start_from(1, backup);
        let id = net.send(1, 3, b"later");
        net.run(60);
        assert_eq!(net.protection(1, id), None);
    }
}

/// HYB-23. Four members get stored copies, and ten get live ones.
// Covers: HYB-23
#[test]
fn no_member_passes_on_the_post_of_an_author_that_requires_a_key() {
    for classical in [13, 19] {
        let mut party = Party::new(10..classical + 1, &[]);
        let (author, _) = party.keepers();
        for member in 10..classical {
            party.net.restart_with(member, Policy::Prefer);
        }
        party.post(author, "open");
        party.net.run(60);
        party.net.restart_with(author, Policy::Require);
        assert_eq!(party.describe(author).keepers, []);
        let post = party.post(author, "secret");
        party.net.run(5);
        assert_eq!(party.unproven(author, &post), [address(classical)]);
        party.net.run(2 * 3_600);
        assert_eq!(party.read(classical), ["open"]);
        assert_eq!(party.read(classical - 1), ["open", "secret"]);
    }
}

/// HYB-24.
#[test]
fn a_newcomer_has_a_key_with_each_member_of_a_small_group_only_once_it_has_joined() {
    let mut party = Party::new(10..17, &[17]);
    for member in 10..=17 {
        party.net.restart_with(member, Policy::Prefer);
    }
    let members_with_key = |party: &mut Party| {
        let has_key = |member: &u8| {
            let pair = party.net.host(*member).engine.core().pair_status(&key(17));
            pair.is_some_and(|pair| pair.protection == Protection::Hybrid)
        };
        Vec::from_iter((10..17).filter(has_key))
    };
    party.invite(10, 17);
    party.net.run(10);
    assert_eq!(members_with_key(&mut party), [10]);
    party.accept(17);
    assert_eq!(members_with_key(&mut party), Vec::from_iter(10..17));
}

/// CUS-27. Mail for a node without a store is classical.
// Covers: CUS-27
#[test]
fn a_phone_makes_no_early_classical_copy_for_a_slow_reader() {
    let mut net = Net::new();
    let hybrid = || open().hybrid(Some(Policy::Prefer));
    let phone = NetworkSettings::default().service(2);
    net.start(1, open(), Config::default());
    net.start(
        2,
        hybrid().open(Some(phone)).durable(true),
        Config::default(),
    );
    net.start(3, hybrid(), Config::default());
    for number in [2, 3] {
        net.host(number).engine.join(peer(1)).unwrap();
    }
    net.run(30);
    net.host(3).unread = Some(VecDeque::new());
    let id = net.send(2, 3, b"secret");
    net.run(4);
    assert_eq!(net.protection(2, id), Some(Protection::Hybrid));
    net.run(2);
    assert_eq!(net.protection(2, id), Some(Protection::Classical));
}
