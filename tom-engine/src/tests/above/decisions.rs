//! Spec: driver, "Decisions"; services, "Doubt".

use super::groups::Party;
use super::*;
use crate::output::MAX_WAITING;
use crate::store_key::Kind;
use crate::testing::unclocked_engine;

const DAY: u64 = 86_400;

impl Net {
    /// Node 3 gives a grant for a week.
    fn give(&mut self, holder: u8) -> Hex {
        let grant = request::Grant::new(address(holder), "echo".into()).life_s(Some(7 * DAY));
        reply_of!(Granted, self.call(3, grant)).grant
    }

    fn is_admitted(&mut self, holder: u8, grant: &Hex) -> bool {
        let connect = connect().grant(Some(grant.clone()));
        self.call(holder, connect).is_ok()
    }

    /// What a driver makes of a node's records when it restores a backup.
    pub(in crate::tests) fn back_up(&mut self, number: u8) -> Disk {
        let mut disk = self.host(number).disk.clone();
        disk.retain(|key, _| key.is_decision());
        for (key, (_, _, record)) in &mut disk {
            *record = key.for_backup(record).to_vec();
        }
        disk.insert(StoreKey::DOUBT, (0, 1, Vec::new()));
        disk
    }

    pub(super) fn start_from(&mut self, number: u8, disk: Disk) {
        self.stop(number);
        self.disks.insert(number, disk);
        self.start_end(number);
    }

    fn start_without_mail(&mut self, number: u8) {
        let config = Config {
            stores_decisions: true,
            ..Config::default()
        };
        self.start(number, Settings::default(), config);
        self.keep(number, RELAY);
    }

    fn set_clock_ahead(&mut self, number: u8, secs: u64) {
        let now = self.now;
        let unix_ms = 1_800_000_000_000 + now.as_millis() + 1_000 * secs;
        self.host(number).engine.clock(now, unix_ms);
    }

    fn count_records(&mut self, number: u8, kind: Kind) -> usize {
        let keys = self.host(number).disk.keys();
        keys.filter(|key| Kind::of(**key) == Some(kind)).count()
    }
}

impl Host {
    /// The new engine is first told the time that the old one used. Spec DRV-31.
    fn restart_under_its_clock(&mut self, number: u8) {
        let (now, time) = (self.engine.messenger.base.now, self.engine.time());
        let settings = Settings::default().durable(true);
        let config = Config {
            spool: Some(crate::SpoolLimits::default()),
            files: true,
            ..Config::default()
        };
        self.engine = unclocked_engine(number, settings, Capacities::phone(), config, now);
        self.engine.clock(now, 1_000 * time.as_secs());
        let is_the_engines = |key: &StoreKey| key.is_above() || key.is_spooled();
        for (key, (_, version, bytes)) in self.disk.iter().filter(|(key, _)| is_the_engines(key)) {
            let restored = self.engine.restore(now, *key, *version, bytes, Span::ZERO);
            restored.unwrap();
        }
    }
}

// Covers: SRV-18
#[test]
fn after_a_restore_earlier_grants_are_shut_until_they_are_confirmed() {
    let mut net = star([1, 3, 4, 5]);
    let [kept, revoked] = [1, 4].map(|holder| net.give(holder));
    let backup = net.back_up(3);
    let unlisted = net.give(5);
    for grant in [&revoked, &unlisted] {
        net.ok(3, request::Revoke::new(grant.clone()));
    }
    net.run(5);
    net.start_from(3, backup);
    net.serve(&[], false);
    assert!(net.host(3).engine.doubts_grants());
    let listed = reply_of!(Grants, net.call(3, request::Grants::new()));
    assert!(listed.len() == 2 && listed.iter().all(|grant| grant.shut));
    net.refuses(1, connect().grant(Some(kept.clone())), "revoked");
    let new = net.give(1);
    assert!(net.is_admitted(1, &new));

    net.ok(3, request::Revoke::new(revoked.clone()));
    net.ok(3, request::ConfirmGrants::new());
    net.start_end(3);
    net.serve(&[], false);
    assert!(!net.host(3).engine.doubts_grants());
    let all = [(1, &kept), (1, &new), (4, &revoked), (5, &unlisted)];
    let admitted = all.map(|(holder, grant)| net.is_admitted(holder, grant));
    assert_eq!(admitted, [true, true, false, false]);
}

// Covers: SRV-18
#[test]
fn a_confirmation_opens_nothing_that_was_passed_on() {
    let mut net = star([1, 3, 4]);
    let grant = |holder| request::Grant::new(address(holder), "echo".into());
    let given = reply_of!(Granted, net.call(3, grant(1).depth(1))).grant;
    let passed_on = grant(4).parent(Some(given.clone()));
    let passed_on = reply_of!(Granted, net.call(1, passed_on)).grant;
    let backup = net.back_up(3);
    net.start_from(3, backup);
    net.serve(&[], false);

    net.ok(3, request::ConfirmGrants::new());
    assert!(net.is_admitted(1, &given) && !net.is_admitted(4, &passed_on));
    let by_name = request::ConfirmGrants::new().grants(vec![passed_on.clone()]);
    net.ok(3, by_name);
    assert!(net.is_admitted(4, &passed_on));
}

#[test]
fn the_grants_of_a_services_owner_are_shut_too_unless_they_must_be_newer() {
    let mut net = star([1, 3, 4]);
    let of_owner = |net: &mut Net, days: u64| {
        let grant = request::Grant::new(address(1), "echo".into()).life_s(Some(days * DAY));
        reply_of!(Granted, net.call(4, grant)).grant
    };
    let earlier = of_owner(&mut net, 30);
    let backup = net.back_up(3);
    net.start_from(3, backup);
    net.ok(3, request::Serve::new(format!("echo@{}", address(4))));
    net.run(3_600);
    net.set_clock_ahead(3, 0);
    net.run(3_600);
    let later = of_owner(&mut net, 30);
    assert!(!net.is_admitted(1, &earlier) && net.is_admitted(1, &later));
    net.ok(3, request::ConfirmGrants::new().issuers(vec![address(4)]));
    assert!(net.is_admitted(1, &earlier));
}

// Covers: SRV-19
#[test]
fn a_node_without_stored_mail_keeps_its_decisions_and_shuts_what_it_has_forgotten() {
    let mut net = star([1, 4]);
    net.start_without_mail(3);
    let [kept, revoked] = [1, 4].map(|holder| net.give(holder));
    net.ok(3, request::Revoke::new(revoked.clone()));
    net.ok(3, request::Block::new(address(5)));
    net.ok(3, request::Submit::new(address(6), Hex(vec![1])));
    assert!(net.host(3).disk.keys().all(|key| key.is_decision()));
    net.start_without_mail(3);
    net.serve(&[], false);
    assert!(net.is_admitted(1, &kept) && !net.is_admitted(4, &revoked));
    let blocked = reply_of!(Blocked, net.call(3, request::Blocked::new()));
    assert_eq!(blocked, [address(5)]);

    net.host(3).disk.clear();
    net.start_without_mail(3);
    net.serve(&[], false);
    net.refuses(4, connect().grant(Some(revoked)), "revoked");
}

/// DRV-44.
// Covers: DRV-44
#[test]
fn a_node_without_stored_mail_proves_a_revocation_only_once_it_has_stored_it() {
    let mut net = star([1, 4]);
    net.start_without_mail(3);
    net.ok(3, request::Serve::new(format!("echo@{}", address(4))));
    let grant = request::Grant::new(address(1), "echo".into());
    let grant = reply_of!(Granted, net.call(4, grant)).grant;
    net.host(3).disk_hangs = true;
    net.ok(4, request::Revoke::new(grant).providers(vec![address(3)]));
    let under_way = |net: &mut Net| {
        net.run(10);
        reply_of!(Grants, net.call(4, request::Grants::new().revoking(true))).len()
    };
    assert_eq!(under_way(&mut net), 1);
    let now = net.now;
    net.host(3).resume_disk(now);
    assert_eq!(under_way(&mut net), 0);
}

#[test]
fn a_restored_owner_has_her_group_and_catches_up() {
    let mut party = Party::new(10..13, &[13]);
    let backup = party.net.back_up(10);
    party.add(10, 13);
    let removal = request::RemoveMember::new(party.id.clone(), address(12));
    party.net.ok(10, removal);
    party.net.run(5);
    party.net.stop(10);
    party.post(11, "while she moves");
    party.net.start_from(10, backup);
    party.net.run(120);
    assert_eq!(party.read(10), ["while she moves"]);
    party.post(10, "here again");
    party.net.run(30);
    assert_eq!(party.read(13).len(), 2);
    assert!(!party.read(12).contains(&"here again".into()));
}

// Covers: DRV-38
#[test]
fn a_clock_that_jumps_ahead_erases_nothing_even_across_a_restart() {
    for restarts in [false, true] {
        let mut party = Party::new(3..5, &[1]);
        party.post(4, "hello");
        let net = &mut party.net;
        let [kept, revoked] = [1, 4].map(|holder| net.give(holder));
        net.ok(3, request::Revoke::new(revoked.clone()));
        net.ok(3, request::InviteMember::new(party.id.clone(), address(1)));
        net.files.all.insert("/file".into(), Some(vec![1]));
        net.ok(3, request::SendFile::new(address(4), "/file".into()));
        net.run(5);
        net.stop(RELAY);
        net.run(120);
        let kinds = [
            Kind::Revoked,
            Kind::Issued,
            Kind::Post,
            Kind::Invited,
            Kind::Transfer,
        ];
        let before = kinds.map(|kind| net.count_records(3, kind));
        assert!(!before.contains(&0), "{before:?}");
        net.set_clock_ahead(3, 400 * DAY);
        if restarts {
            net.run(1);
            net.host(3).restart_under_its_clock(3);
        }
        net.ok(3, request::Grants::new());
        net.run(2 * 3_600);
        net.set_clock_ahead(3, 0);
        assert_eq!(kinds.map(|kind| net.count_records(3, kind)), before);
        assert_eq!(party.read(3), ["hello"]);
        let engine = &party.net.host(3).engine;
        let lapses = [kept, revoked].map(|Hex(grant)| {
            let grant = crate::wire::grant::Grant::parse(&grant).unwrap();
            engine.rooms.services.grants.lapse(&grant, engine.time())
        });
        assert_eq!(lapses, [None, Some(crate::streams::Reason::Revoked)]);
    }
}

#[test]
fn a_message_in_the_spool_outlasts_a_restart_under_a_clock_that_has_jumped() {
    let mut net = Net::new();
    net.capacities = Capacities::phone().outbox(8);
    net.start_end(3);
    net.offer((3, 4), 0..20, 8);
    net.run(1);
    let spooled = net
        .host(3)
        .disk
        .keys()
        .filter(|key| key.is_spooled())
        .count();
    net.set_clock_ahead(3, 3 * DAY);
    net.run(1);
    net.host(3).restart_under_its_clock(3);
    net.run(60);
    assert!(spooled > 0);
    assert_eq!(net.host(3).engine.outbox().len(), spooled);
}

#[test]
fn a_jump_that_lasts_delays_erasing_by_no_more_than_a_lifetime() {
    let mut party = Party::new(3..4, &[]);
    party.net.stop(RELAY);
    party.post(3, "hello");
    party.net.set_clock_ahead(3, 3 * DAY);
    party.net.run(DAY - 3_600);
    assert!(party.has_on_disk(3, b"hello"));
    party.net.run(3_600);
    assert!(!party.has_on_disk(3, b"hello"));
}

/// A node whose records the test answers.
struct SlowDisk {
    engine: TestEngine,
    unanswered: Vec<(StoreKey, u32)>,
}

impl SlowDisk {
    fn new() -> Self {
        let (settings, config) = (Settings::default().durable(true), Config::default());
        Self {
            engine: engine_with(1, settings, Capacities::phone(), config, Instant::ZERO),
            unanswered: Vec::new(),
        }
    }

    fn replies(&mut self) -> Vec<Result<Reply, RequestError>> {
        let mut replies = Vec::new();
        while let Some(output) = self.engine.poll() {
            if let Output::Store { key, version, .. } = output {
                self.unanswered.push((key, version));
            } else if let Output::Reply { result, .. } = output {
                replies.push(result);
            }
        }
        replies
    }

    fn ask(&mut self, request: impl Into<Request>) -> Vec<Result<Reply, RequestError>> {
        self.engine.request(Instant::ZERO, request.into()).unwrap();
        self.replies()
    }

    fn answer(&mut self, succeeds: impl Fn(StoreKey) -> bool) -> Vec<Result<Reply, RequestError>> {
        for (key, version) in std::mem::take(&mut self.unanswered) {
            assert!(self.replies().is_empty(), "before the last is stored");
            let ok = succeeds(key);
            self.engine.stored(Instant::ZERO, key, version, ok).unwrap();
            if !ok && key.is_above() {
                break;
            }
        }
        self.replies()
    }
}

// Covers: DRV-34
#[test]
fn no_reply_leaves_before_its_records_are_stored_or_removed() {
    let mut node = SlowDisk::new();
    let requests: [Request; 8] = [
        request::Block::new(address(2)).into(),
        request::Unblock::new(address(2)).into(),
        request::OpenPort::new("chat".into()).public(true).into(),
        request::ClosePort::new("chat".into()).into(),
        request::Grant::new(address(2), "echo".into()).into(),
        request::ConfirmGrants::new().into(),
        request::CreateGroup::new("club".into()).into(),
        request::Submit::new(address(2), Hex(vec![1])).into(),
    ];
    for request in requests {
        assert!(node.ask(request.clone()).is_empty(), "{request:?}");
        assert_eq!(node.ask(request::Blocked::new()).len(), 1);
        assert!(matches!(node.answer(|_| true)[..], [Ok(_)]), "{request:?}");
    }
}

#[test]
fn a_failed_write_fails_a_decision_and_holds_up_a_message() {
    let mut node = SlowDisk::new();
    node.ask(request::Block::new(address(2)));
    let replies = node.answer(|_| false);
    assert!(matches!(replies[..], [Err(RequestError::NotStored)]));
    assert_eq!(replies[0].as_ref().unwrap_err().code(), Code::NotStored);
    node.ask(request::Submit::new(address(3), Hex(vec![1])));
    assert!(node.answer(StoreKey::is_above).is_empty());
    let mut replies = Vec::new();
    for secs in 1..=60 {
        node.engine.tick(Instant::ZERO.plus(Span::from_secs(secs)));
        replies.extend(node.replies());
        for (key, version) in std::mem::take(&mut node.unanswered) {
            node.engine
                .stored(Instant::ZERO, key, version, true)
                .unwrap();
        }
    }
    assert!(matches!(replies[..], [Ok(Reply::Submitted(_))]));
}

#[test]
fn the_replies_that_wait_for_the_disk_have_a_limit() {
    let mut node = SlowDisk::new();
    let unblock = || Request::from(request::Unblock::new(key(2).into()));
    (0..MAX_WAITING).for_each(|_| assert!(node.ask(unblock()).is_empty()));
    assert!(node.engine.request(Instant::ZERO, unblock()).is_err());
    node.unanswered.drain(..MAX_WAITING - 1);
    assert_eq!(node.answer(|_| true).len(), MAX_WAITING);
}
