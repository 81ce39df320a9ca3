//! What a node measures and hears, and what follows. Spec: accounts, "Vital signs".

use super::*;

fn say(stage: &mut Stage, who: Who, change: impl FnOnce(&mut Vitals)) {
    let mut vitals = Vitals::default();
    change(&mut vitals);
    assert_eq!(stage.tell(who, &bytes(RoleFrame::Vitals(vitals))), USED);
}

/// A first message whose proof takes so long.
fn sample(stage: &mut Stage, to: Who, takes: u64) {
    stage.clear();
    stage.send(to);
    stage.now += takes;
    stage.prove();
}

/// ACC-17.
// Covers: ACC-17
#[test]
fn neighbours_get_vitals_at_once_and_then_every_epoch() {
    let mut stage = alone(client());
    stage.peer(90).profile = tom_core::wire::Profile::LEAF;
    stage.connect(90, false);
    stage.join(1, &[]);
    assert_eq!(stage.all(VITALS).count(), 1);
    stage.run(HOUR);
    assert_eq!(stage.told(VITALS), [1]);
    let waits = gaps(stage.all(VITALS).skip(1).map(|it| it.at / 1_000));
    assert!(
        waits.len() > 2 && waits.iter().all(|it| (450..=751).contains(it)),
        "{waits:?}"
    );
}

/// ACC-14, ACC-17.
// Covers: ACC-14, ACC-17
#[test]
fn the_standing_is_the_lower_median_with_one_voice_for_each_block() {
    let mut stage = ring();
    stage.connect(80, false);
    say(&mut stage, 80, |it| it.standing = 1);
    assert_eq!(stage.node.score().standing, None);
    for who in 90..95 {
        stage.seen_in(who, 1);
        stage.join_as_client(who);
        say(&mut stage, who, |it| it.standing = 1);
    }
    for (who, standing) in [(1, 60), (2, 70), (40, 80)] {
        say(&mut stage, who, |it| {
            (it.standing, it.probation) = (standing, true)
        });
    }
    let score = stage.node.score();
    assert_eq!((score.standing, score.probation), (Some(60), true));
}

/// ACC-18.
// Covers: ACC-18
#[test]
fn a_sign_needs_four_samples_and_loses_four_an_hour() {
    let mut stage = ring();
    let signs = |it: Vitals| (it.prompt, it.delay);
    for (to, takes) in (70..).zip([160, 320, 4_999, 61_000, 5_000]) {
        assert_eq!(signs(stage.vitals(CLIENT)), (None, None));
        sample(&mut stage, to, takes);
    }
    assert_eq!(signs(stage.vitals(CLIENT)), (Some(12), Some(20)));
    stage.hours(1);
    assert_eq!(signs(stage.vitals(CLIENT)), (None, None));
}

/// ACC-18.
// Covers: ACC-18
#[test]
fn only_the_latest_32_samples_count_and_sessions_say_nothing_of_the_delay() {
    let mut stage = ring();
    sample(&mut stage, 71, 6_000);
    for _ in 0..24 {
        stage.talk(70);
    }
    assert_eq!(stage.vitals(CLIENT).prompt, Some(15));
    for _ in 0..8 {
        stage.talk(70);
    }
    let told = stage.vitals(CLIENT);
    assert_eq!((told.prompt, told.delay), (Some(16), None));
}

/// ACC-18.
// Covers: ACC-18
#[test]
fn lost_members_are_counted_and_lost_clients_are_not() {
    let mut stage = ring();
    for who in [40, 50, CLIENT] {
        stage.cut(who);
    }
    stage
        .run_until(AN_EPOCH, |it| !it.told(VITALS).is_empty())
        .unwrap();
    assert_eq!(stage.vitals(CLIENT).lost, Some(16 * 2 / 7));
}

/// ACC-19.
// Covers: ACC-19
#[test]
fn sixteen_samples_of_its_own_replace_what_a_node_hears() {
    let mut stage = ring();
    say(&mut stage, 1, |it| it.delay = Some(50));
    for to in 70..86 {
        assert_eq!(stage.node.vital_signs().delay, Some(Span::from_millis(800)));
        sample(&mut stage, to, 160);
    }
    assert_eq!(stage.node.vital_signs().delay, Some(Span::from_millis(160)));
}

/// ACC-19.
// Covers: ACC-19
#[test]
fn the_delay_sets_the_first_retry_within_limits() {
    let waits = [0, 6, 25, 63, 254].map(|delay| {
        let mut stage = alone(client()).in_ring();
        say(&mut stage, 1, |it| it.delay = Some(delay));
        stage.skip(AN_EPOCH);
        stage.send_one_way(70);
        stage
            .run_until(MINUTE, |it| it.copies().len() == 2)
            .unwrap()
    });
    let [a, b, c, d, e] = waits;
    assert!(a == b && b < c && c < d && d == e, "{waits:?}");
}

/// ACC-19.
// Covers: ACC-19
#[test]
fn slow_messages_bring_more_probes_and_long_links() {
    let [calm, strained] = [15, 14].map(|prompt| {
        let mut stage = ring();
        say(&mut stage, 1, |it| it.prompt = Some(prompt));
        stage.run(2 * AN_EPOCH);
        let probes = stage.probes.iter().filter(|it| it.to == 50).count();
        stage.clear();
        stage.skip(2 * HOUR);
        (
            probes,
            sorted(stage.requests(NEAR).iter().map(|it| it.target)).len(),
        )
    });
    assert!(calm.0 == 0 && strained.0 >= 2, "{calm:?} {strained:?}");
    assert_eq!(strained.1, calm.1 + 2);
}

/// ACC-19, CUS-4.
// Covers: ACC-19
#[test]
fn losses_bring_more_holders_nearest_first() {
    for (lost, more) in [(3, 0), (4, 1), (6, 2), (8, 3), (16, 3)] {
        let mut stage = messages::nearest_to_one();
        for who in [60, 50, 40, 30] {
            stage.join(who, &[10]);
        }
        say(&mut stage, 10, |it| it.lost = Some(lost));
        stage.skip(AN_EPOCH);
        stage.deposit(CLIENT, 1, 1);
        stage.run(1_000);
        assert_eq!(
            stage.told(CHECK),
            [-20, -10, 10, 20, 30, 40, 50][..4 + more]
        );
    }
}

// Covers: MRT-7
#[test]
fn a_neighbour_hears_within_two_seconds_that_its_standing_has_fallen() {
    let mut stage = ring();
    assert_eq!(stage.vitals(CLIENT).standing, 100);
    stage.clear();
    stage.block(50);
    stage.give(CLIENT, 70, 96);
    stage.run(2_000);
    let told = stage
        .all(VITALS)
        .find(|it| it.to == CLIENT)
        .expect("VITALS");
    let Some(RoleFrame::Vitals(vitals)) = role::parse(&told.frame) else {
        panic!("{told:?}");
    };
    assert!(vitals.standing <= 75, "{vitals:?}");
}

// Covers: MRT-8
#[test]
fn the_standing_at_the_relay_comes_from_the_neighbour_that_gave_most() {
    let mut stage = ring_with(&[(70, 1, 1 << 10), (71, 1, 1 << 12)]);
    say(&mut stage, 70, |it| it.standing = 60);
    assert_eq!(stage.node.score().relay_standing, None);
    say(&mut stage, 71, |it| it.standing = 30);
    assert_eq!(stage.node.score().relay_standing, Some(30));
}
