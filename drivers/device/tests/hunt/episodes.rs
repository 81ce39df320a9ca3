//! Each episode by itself, for a listener and a sleeper on each link.

use tom_core::api::{Outgoing, Policy};
use tom_device::Change;

use super::computer::Clocks;
use super::firmware::{DEVICE, Model};
use super::story::{NOWHERE, Story};
use super::world::{GATEWAYS, OWNER, World};
use crate::common::{EPOCH, HOUR, MINUTE, address};

pub(super) const fn model(has_radio: bool, sleeps: bool) -> Model {
    Model {
        identity: DEVICE,
        has_radio,
        sleeps,
        powers_off: sleeps,
        has_flash: true,
        has_clock: false,
        only_owner: true,
        flash_sizes: (16, 4_096),
    }
}

fn tell_each(episode: impl Fn(&mut Story)) {
    let kinds = [(false, false), (false, true), (true, false), (true, true)];
    for (seed, (has_radio, sleeps)) in (1..).zip(kinds) {
        println!("radio: {has_radio}, sleeps: {sleeps}");
        let mut story = Story::begin(seed, model(has_radio, sleeps));
        story.world.run(5 * MINUTE);
        episode(&mut story);
        story.calm_down();
        story.judge();
    }
}

/// DEV-1, DEV-2, DEV-3, DEV-4, DEV-17, DEV-18, NLK-26.
// Covers: DEV-1, DEV-2, DEV-3, DEV-4, DEV-17, DEV-18
#[test]
fn commands_from_beyond_the_gateway_come_in_order_at_the_next_wake_up() {
    tell_each(|story| (0..3).for_each(|_| story.burst_at_next_wake_up()));
}

/// DEV-8, DEV-19. It needs a new session first.
// Covers: DEV-19
#[test]
fn an_owner_that_has_restarted_commands_at_the_next_wake_up() {
    tell_each(|story| {
        for _ in 0..6 {
            story.world.computers[OWNER].stop();
            story.world.start(OWNER);
            story.burst_at_next_wake_up();
            story.calm_down();
        }
    });
}

#[test]
fn commands_keep_their_order_when_a_fifth_of_the_packets_is_lost() {
    tell_each(Story::bursts_with_loss);
}

/// DEV-5, DEV-8, DEV-9.
// Covers: DEV-5, DEV-8, DEV-9
#[test]
fn no_command_runs_after_its_expiry_or_its_recall() {
    tell_each(|story| {
        for _ in 0..6 {
            story.expire_and_recall();
            story.calm_down();
        }
    });
}

/// DEV-10.
// Covers: DEV-10, DEV-12
#[test]
fn a_command_that_resets_the_device_runs_twice_and_then_lets_the_others_pass() {
    tell_each(|story| {
        story.poison();
        story.calm_down();
        let runs = &story.world.firmware.witness().runs;
        let fatal = runs.iter().filter(|run| run.payload.ends_with(b"!"));
        let marks: Vec<_> = fatal.map(|run| run.is_repeat).collect();
        assert_eq!(marks, [false, true]);
    });
}

/// DEV-10, DEV-12.
// Covers: DEV-10, DEV-12
#[test]
fn resets_and_outages_lose_no_reading_and_no_command() {
    tell_each(|story| {
        story.resets();
        story.calm_down();
        story.outage();
    });
}

/// DEV-7, DEV-24.
// Covers: DEV-7
#[test]
fn strangers_do_not_lock_the_owner_out() {
    for only_owner in [false, true] {
        let model = Model {
            only_owner,
            ..model(false, false)
        };
        let mut story = Story::begin(1, model);
        (0..4).for_each(|_| story.strangers());
        story.burst_at_next_wake_up();
        story.calm_down();
        story.judge();
    }
}

/// DEV-7.
#[test]
fn mail_from_others_does_not_cost_the_owner_a_wake_up() {
    let mut story = Story::begin(1, model(true, true));
    for gateway in GATEWAYS {
        story.world.send(gateway, b"not from the owner", None);
    }
    story.world.run(MINUTE);
    story.burst_at_next_wake_up();
    story.calm_down();
    story.judge();
}

/// DEV-13, DEV-14, DEV-16, DEV-20.
// Covers: DEV-13, DEV-14, DEV-16, DEV-20
#[test]
fn a_device_keeps_a_new_page_only_if_a_proof_follows() {
    tell_each(|story| {
        for _ in 0..4 {
            story.move_device();
            story.calm_down();
            story.burst_at_next_wake_up();
        }
    });
}

/// DEV-15.
// Covers: DEV-15
#[test]
fn an_absent_owner_does_not_leave_the_device_at_a_dead_gateway() {
    for (has_radio, minutes) in [false, true]
        .into_iter()
        .flat_map(|it| [(it, 50), (it, 70), (it, 100)])
    {
        let mut story = Story::begin(1, model(has_radio, false));
        let page = story.world.page(GATEWAYS[0], Some(GATEWAYS[1]));
        assert_eq!(story.send_page(&page), Change::Kept);
        for number in [GATEWAYS[1], OWNER] {
            story.world.computers[number].stop();
        }
        story.world.run(minutes * MINUTE);
        story.world.start(OWNER);
        let last = story.burst();
        let within = if has_radio { 5 * MINUTE } else { 90_000 };
        assert!(story.await_proof(last, within), "{has_radio}, {minutes}");
    }
}

/// DEV-24, DEV-25.
// Covers: DEV-24, DEV-25
#[test]
fn a_hostile_gateway_makes_no_command_run_late_or_again() {
    tell_each(|story| {
        for _ in 0..3 {
            story.hostile_gateway();
            story.calm_down();
        }
        story.gateway_put_back();
    });
}

/// DEV-2, DEV-24.
// Covers: DEV-24, DEV-25
#[test]
fn an_owner_that_has_forgotten_the_device_keeps_the_order() {
    tell_each(|story| (0..3).for_each(|_| story.forgetful_owner()));
}

/// DEV-2.
#[test]
fn a_copied_owner_sends_no_old_command() {
    tell_each(Story::owner_from_a_copy);
}

/// DEV-28.
// Covers: DEV-28
#[test]
fn a_device_declines_the_old_commands_of_an_owners_snapshot() {
    tell_each(Story::owner_from_a_snapshot);
}

/// DEV-28.
// Covers: DEV-28
#[test]
fn a_device_without_a_flash_declines_them_after_a_reset() {
    for sleeps in [false, true] {
        let model = Model {
            has_flash: false,
            ..model(false, sleeps)
        };
        let mut story = Story::begin(1, model);
        story.owner_from_a_snapshot();
        story.calm_down();
        story.judge();
        assert_eq!(story.world.computers[OWNER].expired.len(), 1);
    }
}

/// DEV-28.
// Covers: DEV-28
#[test]
fn no_old_command_runs_when_the_owners_machine_is_put_back_with_its_memory() {
    for clocks in [
        Clocks::BothJump,
        Clocks::WallClockIsSet,
        Clocks::NeitherMoves,
    ] {
        for (has_flash, sleeps) in [(false, false), (false, true), (true, true)] {
            let model = Model {
                has_flash,
                ..model(false, sleeps)
            };
            let mut story = Story::begin(1, model);
            story.owner_put_back_with_its_memory(clocks);
            story.calm_down();
            story.judge();
            // With a flash it may still know the command, and prove it again.
            assert!(has_flash || story.world.computers[OWNER].expired.len() == 1);
        }
    }
}

/// DEV-28.
// Covers: DEV-28
#[test]
fn a_command_from_before_the_last_is_declined_and_the_next_one_runs() {
    let mut story = Story::begin(1, model(false, false));
    story.owner_with_an_earlier_clock();
    story.calm_down();
    story.judge();
    let early = story.commands.iter().find(|it| it.is_in_doubt).unwrap().id;
    let expired = story.world.computers[OWNER].expired.keys();
    assert_eq!(Vec::from_iter(expired), [&early]);
    let runs = &story.world.firmware.witness().runs;
    assert!(runs.iter().all(|run| run.id != early.reference()));
}

/// DEV-10.
#[test]
fn a_command_whose_handler_was_never_called_is_not_proven() {
    tell_each(Story::brown_outs);
}

/// DEV-26.
// Covers: DEV-26
#[test]
fn a_report_does_not_overtake_one_from_an_outage() {
    tell_each(|story| (0..4).for_each(|_| story.reports_around_an_outage()));
}

/// DEV-15.
// Covers: DEV-15
#[test]
fn a_device_turns_to_its_second_gateway() {
    tell_each(Story::fail_over);
}

#[test]
fn a_reading_with_a_short_lifetime_is_dated_by_its_arrival() {
    let mut story = Story::begin(1, model(false, true));
    story.world.firmware.lifetime = Some(HOUR);
    let from = EPOCH + story.world.now / 1_000;
    story.world.run(30 * MINUTE);
    let written = story.world.computers[OWNER].last_written;
    assert!((from..=from + 1_800).contains(&written));
}

/// Sleepers on UDP that keep nothing, with keys above and below those of their gateway and their owner.
fn forgetful_sleepers() -> impl Iterator<Item = Story> {
    (DEVICE..DEVICE + 8).map(|identity| {
        let model = Model {
            identity,
            has_flash: false,
            ..model(false, true)
        };
        Story::begin(1, model)
    })
}

/// DEV-21.
// Covers: DEV-21
#[test]
fn a_sleeper_that_restarts_twice_in_a_row_gets_its_commands_at_once() {
    for mut story in forgetful_sleepers() {
        story.world.run(15_000);
        story.burst();
        let last = story.burst();
        story.world.run(3_000);
        story.world.firmware.wake_early(story.world.now);
        let has_run = |it: &World| !it.firmware.witness().runs.is_empty();
        assert!(story.world.run_until(2_000, has_run));
        story.world.loss_percent = 100;
        story.world.run(1_000);
        story.world.loss_percent = 0;
        story.world.firmware.cut_power(story.world.now);
        story.world.firmware.wake_early(story.world.now);
        assert!(story.await_proof(last, 5_000));
    }
}

/// NLK-20.
#[test]
fn a_sleeper_links_within_two_seconds_while_its_gateway_dials_it() {
    for mut story in forgetful_sleepers() {
        for pause in [25_000, 29_000, 40_000, 60_000] {
            story.world.run(pause);
            let proofs = story.world.firmware.witness().proven.len();
            story.world.firmware.wake_early(story.world.now);
            story.world.run(2_000);
            assert_eq!(story.world.firmware.witness().proven.len(), proofs + 1);
        }
    }
}

/// DEV-2.
#[test]
fn a_command_that_requires_hybrid_encryption_does_not_hold_up_the_others() {
    let mut story = Story::begin(1, model(false, false));
    let stuck = Outgoing::new(story.world.device(), b"never").policy(Some(Policy::Require));
    story.world.submit(OWNER, stuck);
    let last = story.burst();
    assert!(story.await_proof(last, 10_000));
    let runs = &story.world.firmware.witness().runs;
    assert!(runs.iter().all(|run| run.payload != b"never"));
}

/// DEV-14.
#[test]
fn pages_for_an_absent_owner_leave_room_for_an_alarm() {
    let mut story = Story::begin(1, model(false, false));
    let mut page = *story.world.firmware.page();
    page.recipient = address(NOWHERE);
    for _ in 0..2 {
        assert_eq!(story.send_page(&page), Change::Reverted);
    }
    let alarm = b"alarm".to_vec();
    story.world.firmware.request(story.world.now, alarm.clone());
    story.world.run(5_000);
    assert!(story.world.computers[OWNER].received.contains(&alarm));
}

/// DEV-13, DEV-24. The former owner's session is in the way, with a report that waits for its proof.
#[test]
fn a_new_owner_commands_at_the_next_wake_up() {
    let heir = GATEWAYS[1];
    let kinds = [(false, false), (false, true), (true, false), (true, true)];
    for ((has_radio, sleeps), has_flash) in
        kinds.into_iter().flat_map(|it| [(it, false), (it, true)])
    {
        let model = Model {
            has_flash,
            powers_off: sleeps && has_flash,
            ..model(has_radio, sleeps)
        };
        println!("{model:?}");
        let mut story = Story::begin(1, model);
        story.burst_at_next_wake_up();
        let mut page = *story.world.firmware.page();
        page.recipient = address(heir);
        let id = story.world.send(OWNER, page.write(&mut [0; _]), None);
        assert!(story.await_proof(id, 11 * MINUTE));
        story.world.computers[OWNER].stop();
        let report = b"to the former owner".to_vec();
        story
            .world
            .firmware
            .request(story.world.now, report.clone());
        let is_kept = |it: &World| it.firmware.witness().changes.contains(&Change::Kept);
        assert!(story.world.run_until(HOUR, is_kept));

        let id = story.world.send(heir, b"from the heir", None);
        let is_proven = |it: &World| it.computers[heir].proven.contains_key(&id);
        let within = if sleeps { 11 * MINUTE } else { MINUTE };
        assert!(story.world.run_until(within, is_proven));
        let last_run = story
            .world
            .firmware
            .witness()
            .runs
            .last()
            .unwrap()
            .payload
            .clone();
        assert_eq!(last_run, b"from the heir");

        story.world.start(OWNER);
        let has_report = |it: &World| it.computers[OWNER].received.contains(&report);
        assert!(story.world.run_until(3 * HOUR, has_report));
    }
}
