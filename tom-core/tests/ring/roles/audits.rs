//! The host orders audits, and carries them out. Spec: audits.

use tom_core::crypto::{Suite, Tom1};
use tom_core::wire::open::Order;

use super::*;

fn order_in(request: &Request) -> Order<'_> {
    match role::parse(&request.inner) {
        Some(RoleFrame::Audit(order)) => order,
        other => panic!("{other:?}"),
    }
}

/// Waits for the next order against a leaf. Returns its point, and the minutes until it came.
fn next_order(stage: &mut Stage, leaf: Who) -> (u64, u64) {
    let start = stage.now;
    while stage.now < start + 2 * DAY {
        stage.clear();
        stage.skip(MINUTE.max((stage.now - start) / 10));
        let mut orders = stage.requests(AUDIT).into_iter();
        if let Some(it) = orders.find(|it| order_in(it).member == *key(leaf).as_bytes()) {
            return (it.target, (it.at - start) / MINUTE);
        }
    }
    panic!("no order");
}

/// Whether a wait fits an interval, given the host's jitter and the steps of [`next_order`].
fn is_about(wait: u64, interval: u64) -> bool {
    (interval * 7 / 10..=interval * 14 / 10).contains(&wait)
}

fn judge(stage: &mut Stage, point: u64, passed: bool) -> Verdict {
    let back = stage.position(0) ^ 1;
    stage.serial += 1;
    stage.tell(
        CLIENT,
        &route(
            stage.serial,
            9,
            back,
            &bytes(RoleFrame::Audited { point, passed }),
        ),
    )
}

/// The next audit of a leaf gets this verdict. Returns the minutes until it was ordered.
fn audit(stage: &mut Stage, leaf: Who, passed: bool) -> u64 {
    let (point, minutes) = next_order(stage, leaf);
    assert_eq!(judge(stage, point, passed), USED);
    minutes
}

/// Whether the host lists a leaf as a member. MEMBERS has to agree.
fn is_named(stage: &mut Stage, leaf: Who) -> bool {
    let listed = stage.listed()[&leaf];
    let target = stage.position(leaf);
    stage.tell(CLIENT, &route(0, 0, target, &RingFrame::NEAR));
    assert_eq!(privacy::names(stage.answer(), &key(leaf)), listed);
    listed
}

/// AUD-1, AUD-2.
// Covers: AUD-1, AUD-2
#[test]
fn each_leaf_is_audited_by_a_signed_order_that_avoids_it() {
    let mut stage = alone(computer());
    // With no other neighbours, the first hop is always a leaf.
    for who in LEAVES {
        stage.join(who, &[who - 2, who - 1, who + 1, who + 2]);
    }
    stage.run(61 * MINUTE);
    let (orders, back) = (stage.requests(AUDIT), stage.position(0) ^ 1);
    for request in &orders {
        let order = order_in(request);
        assert!(request.at >= 20 * MINUTE && order.is_signed::<Tom1>());
        assert_eq!((order.observer, order.back), (*key(0).as_bytes(), back));
        assert_eq!(
            request.target.to_be_bytes(),
            Tom1::sha256(&[&order.signature])[..8]
        );
        assert_ne!(order.member, *key(request.to).as_bytes());
    }
    let audited = sorted(orders.iter().map(|it| order_in(it).member));
    assert_eq!(audited, sorted(LEAVES.map(|it| *key(it).as_bytes())));
}

/// AUD-2, AUD-8.
// Covers: AUD-2, AUD-8
#[test]
fn neither_a_small_ring_nor_a_client_audits() {
    let mut tiny = alone(computer());
    tiny.join(1, &[]);
    tiny.join(40, &[]);
    for mut stage in [tiny, alone(client()).in_ring()] {
        stage.hours(3);
        assert!(stage.requests(AUDIT).is_empty());
        assert_eq!(order(&mut stage, 70), USED);
        assert!(stage.dials.is_empty() && stage.node.role() < Role::Validator);
    }
}

/// AUD-2, AUD-3.
// Covers: AUD-2, AUD-3
#[test]
fn failures_are_audited_again_within_six_epochs_and_a_pass_after_a_day() {
    let mut stage = ring();
    audit(&mut stage, 1, false);
    for (n, interval) in [10, 10, 20, 40, 60, 60, 1_440].into_iter().enumerate() {
        let wait = audit(&mut stage, 1, n >= 5);
        assert!(is_about(wait, interval), "{wait} for {interval}");
    }
}

/// AUD-3.
// Covers: AUD-3
#[test]
fn orders_without_a_verdict_slow_down_and_harm_nobody() {
    let mut stage = ring();
    next_order(&mut stage, 1);
    for interval in [10, 10, 20, 40, 80, 160, 320, 640, 1_280, 1_440, 1_440] {
        let (_, wait) = next_order(&mut stage, 1);
        assert!(is_about(wait, interval), "{wait} for {interval}");
    }
    assert!(is_named(&mut stage, 1));
}

/// AUD-4.
// Covers: AUD-4
#[test]
fn only_the_first_verdict_on_the_latest_order_counts() {
    let mut stage = ring();
    let [old, new] = [(); 2].map(|()| next_order(&mut stage, 1).0);
    let unknown = Verdict::Dropped(DropReason::ReachUnknown);
    let verdicts = [old, new ^ 1, new, new].map(|point| judge(&mut stage, point, false));
    assert_eq!(verdicts, [unknown, unknown, USED, unknown]);
    assert!(stage.told(REPLY).is_empty() && is_named(&mut stage, 1));
}

/// AUD-4.
// Covers: AUD-4
#[test]
fn a_leaf_cannot_bring_its_own_pass() {
    let mut stage = ring();
    let (point, _) = next_order(&mut stage, 1);
    let pass = route(
        1,
        0,
        0,
        &bytes(RoleFrame::Audited {
            point,
            passed: true,
        }),
    );
    assert_eq!(
        [1, 2].map(|from| stage.tell(from, &pass)),
        [Verdict::Dropped(DropReason::ReachUnknown), USED]
    );
}

/// AUD-5.
#[test]
fn after_three_failures_in_a_row_a_leaf_is_not_named_until_it_passes() {
    let mut stage = ring();
    for (n, passed) in [false, true, false, false, false, true]
        .into_iter()
        .enumerate()
    {
        audit(&mut stage, 1, passed);
        assert_eq!(is_named(&mut stage, 1), n != 4, "audit {n}");
        assert!(is_named(&mut stage, 2));
    }
}

/// AUD-6.
// Covers: AUD-6
#[test]
fn a_new_key_inherits_the_failures_of_its_sector_for_a_day() {
    for (away, named) in [(23 * HOUR, false), (25 * HOUR, true)] {
        let mut stage = messages::nearest_to_one();
        let between_leaves = stage.position(0)..stage.position(10);
        let mut blocks = 0..;
        while [90, 91]
            .iter()
            .any(|it| !between_leaves.contains(&stage.position(*it)))
        {
            let block = blocks.next().unwrap();
            for who in [90, 91] {
                stage.seen_in(who, block);
                stage.peer(who).addresses = stage.peer(who).seen.clone();
            }
        }
        stage.join(90, &[10]);
        for _ in 0..3 {
            audit(&mut stage, 90, false);
        }
        stage.cut(90);
        stage.skip(away);
        stage.join(91, &[10]);
        stage.run(5_000);
        assert_eq!(is_named(&mut stage, 91), named);
        assert!(stage.requests(AUDITED).is_empty());
    }
}

/// AUD-6.
// Covers: AUD-6
#[test]
fn more_leaves_than_are_remembered_do_not_clear_one_that_stays() {
    let mut stage = messages::nearest_to_one();
    for _ in 0..3 {
        audit(&mut stage, -10, false);
    }
    for who in (2..20).filter(|it| *it != 10) {
        stage.join(who, &[10]);
        stage.run(2_000);
        stage.cut(who);
    }
    assert!(!is_named(&mut stage, -10));
}

/// The order of 72 to audit a member.
fn signed(member: Who, time: u64) -> Order<'static> {
    role::order(&keys(72), &key(member), time as u32, point(72))
}

fn deliver(stage: &mut Stage, target: u64, order: Order<'_>) -> Verdict {
    stage.clear();
    let verdict = stage.tell(40, &route(1, 0, target, &bytes(RoleFrame::Audit(order))));
    stage.run(500);
    verdict
}

fn order(stage: &mut Stage, member: Who) -> Verdict {
    let order = signed(member, stage.unix());
    deliver(stage, order.point(), order)
}

/// The audited member answers the host's dial, and is asked to be a neighbour.
fn pick_up(stage: &mut Stage, member: Who) {
    assert_eq!(stage.dialled(), [member]);
    stage.peer(member).keep = false;
    stage.visit(member, true);
    stage.run(500);
    assert_eq!(
        (stage.heard(Ask), stage.heard(Need)),
        (vec![member], vec![])
    );
}

/// The audited member agrees. Returns the host's verdict.
fn agree(stage: &mut Stage, member: Who) -> Request {
    stage.say(member, Yes);
    stage.list(member, &[0, 1, 72]);
    stage.run_until(MINUTE, |it| !it.requests(AUDITED).is_empty());
    stage.run(1_000);
    stage.requests(AUDITED).pop().expect("a verdict")
}

/// AUD-1.
// Covers: AUD-1
#[test]
fn orders_and_verdicts_do_not_count_on_a_bare_link() {
    let mut stage = ring();
    for frame in [
        RoleFrame::Audit(signed(70, stage.unix())),
        RoleFrame::Audited {
            point: 1,
            passed: true,
        },
    ] {
        assert_eq!(
            stage.tell(1, &bytes(frame)),
            Verdict::Dropped(DropReason::WrongLink)
        );
        assert_eq!(
            stage.tell(
                1,
                &route(frame.kind().code().into(), 9, point(70), &bytes(frame))
            ),
            USED
        );
        assert_eq!(stage.requests(frame.kind().code())[0].to, 50);
    }
}

/// AUD-7.
#[test]
fn a_stale_misdirected_or_forged_order_is_dropped() {
    let mut stage = ring();
    let good = signed(70, stage.unix());
    for (order, off, reason) in [
        (signed(70, stage.unix() + 361), 0, DropReason::StaleBeat),
        (signed(70, stage.unix() - 361), 0, DropReason::StaleBeat),
        (good, 1, DropReason::WrongLink),
        (Order { back: 1, ..good }, 0, DropReason::BadBeat),
        (
            Order {
                member: *key(71).as_bytes(),
                ..good
            },
            0,
            DropReason::BadBeat,
        ),
        (
            Order {
                observer: [0; 32],
                ..good
            },
            0,
            DropReason::BadBeat,
        ),
    ] {
        assert_eq!(
            deliver(&mut stage, order.point() ^ off, order),
            Verdict::Dropped(reason)
        );
        assert!(stage.dials.is_empty());
    }
    let oldest = signed(70, stage.unix() - 360);
    assert_eq!(deliver(&mut stage, oldest.point(), oldest), USED);
}

/// AUD-8, ACC-15.
// Covers: AUD-8
#[test]
fn a_validator_audits_only_strangers_one_at_a_time_and_four_in_a_burst() {
    let mut stage = ring();
    let limited = Verdict::Dropped(DropReason::RateLimited);
    assert_eq!([0, 50].map(|it| order(&mut stage, it)), [USED; 2]);
    assert_eq!(stage.node.role(), Role::Observer);
    for member in 80..84 {
        assert_eq!(order(&mut stage, member), USED);
        pick_up(&mut stage, member);
        assert_eq!(order(&mut stage, 90), limited);
        agree(&mut stage, member);
    }
    assert_eq!(stage.node.role(), Role::Validator);
    assert_eq!(order(&mut stage, 90), limited);
    stage.run(MINUTE);
    assert_eq!(order(&mut stage, 90), USED);
}

/// AUD-1, AUD-9, AUD-10.
// Covers: AUD-1, AUD-9, AUD-10
#[test]
fn a_validator_probes_like_any_neighbour_reports_and_leaves() {
    for (conduct, passed) in [(Conduct::Honest, true), (Conduct::Swallows, false)] {
        let mut stage = ring();
        stage.peer(70).conduct = conduct;
        let expected = RoleFrame::Audited {
            point: signed(70, stage.unix()).point(),
            passed,
        };
        order(&mut stage, 70);
        assert!(stage.told(REPLY).is_empty());
        pick_up(&mut stage, 70);
        let verdict = agree(&mut stage, 70);
        assert_eq!(
            (verdict.target, verdict.inner),
            (point(72), bytes(expected))
        );
        assert!(![70, CLIENT].contains(&verdict.to));
        assert_eq!(stage.heard(Bye), [70]);
        assert!(
            stage
                .sent
                .iter()
                .all(|it| it.to != 70 || !privacy::contains(&it.frame, key(72).as_bytes()))
        );
    }
}

/// AUD-9.
// Covers: AUD-9
#[test]
fn a_member_that_refuses_ask_is_asked_with_need() {
    let mut stage = ring();
    order(&mut stage, 70);
    pick_up(&mut stage, 70);
    stage.say(70, No);
    stage
        .run_until(10_000, |it| it.heard(Need) == [70])
        .unwrap();
    assert_eq!(agree(&mut stage, 70).inner.last(), Some(&1));
}

/// AUD-10.
// Covers: AUD-10
#[test]
fn a_member_that_is_or_goes_offline_gets_no_verdict() {
    for links in [false, true] {
        let mut stage = ring();
        order(&mut stage, 70);
        if links {
            pick_up(&mut stage, 70);
            stage.peer(70).conduct = Conduct::Mute;
            stage.say(70, Yes);
            stage.list(70, &[0, 1]);
            stage.run(5_000);
            stage.cut(70);
        }
        stage.run(MINUTE);
        assert!(stage.requests(AUDITED).is_empty(), "{links}");
        assert_eq!(order(&mut stage, 71), USED);
    }
}

/// A ring in which 70 is the only neighbour that is past probation.
fn with_established() -> Stage {
    let mut stage = ring_with(&[(70, 1, 1)]);
    stage.cut(70);
    stage.peer(70).member = true;
    stage.join(70, &[0, 1]);
    stage.run(10_000);
    stage
}

// Covers: MRT-1
#[test]
fn orders_leave_over_an_established_neighbour() {
    let mut stage = with_established();
    stage.run(61 * MINUTE);
    let first_hops: Vec<_> = stage.requests(AUDIT).iter().map(|it| it.to).collect();
    assert!(first_hops.len() >= 4);
    assert_eq!(sorted(first_hops), [70]);
}

// Covers: MRT-2
#[test]
fn a_node_with_an_established_neighbour_forwards_no_order_to_a_newcomer() {
    let next_hop = |mut stage: Stage, near: Who| {
        let order = bytes(RoleFrame::Audit(signed(71, stage.unix())));
        let target = stage.position(near) + 1;
        stage.tell(CLIENT, &route(1, 9, target, &order));
        stage.requests(AUDIT).pop().map(|it| it.to)
    };
    assert_eq!(next_hop(ring(), 40), Some(40));
    assert_eq!(next_hop(with_established(), 40), None);
    assert_eq!(next_hop(with_established(), 70), Some(70));
}

// Covers: MRT-10
#[test]
fn health_reports_the_probes_and_the_verdicts() {
    let mut stage = ring();
    let health = stage.node.vital_signs().health;
    assert_eq!((health.probes, health.delivered), (7, Some(100)));
    assert_eq!(health.delay, Some(Span::from_millis(10)));
    for passed in [false, false, true] {
        audit(&mut stage, 1, passed);
    }
    let health = stage.node.vital_signs().health;
    assert_eq!((health.audits_passed, health.audits_failed), (1, 2));
}
