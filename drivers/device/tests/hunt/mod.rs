//! The hunt for devices: the real [`Device`](tom_device::Device) beside default engines, in stories drawn from seeds.
//! `TOM_DEVICE_SEEDS=FIRST..LAST` chooses them, and `--nocapture` tells each story.

mod airtime;
mod computer;
mod episodes;
mod firmware;
mod hostile;
mod judge;
mod story;
mod theft;
mod treachery;
mod update;
mod world;

use story::Story;

#[test]
fn devices_keep_their_promises_in_each_story() {
    let seeds = std::env::var("TOM_DEVICE_SEEDS").unwrap_or_else(|_| "1..40".into());
    let (first, last) = seeds.split_once("..").unwrap_or((&seeds, &seeds));
    let seeds = first.parse().unwrap()..=last.parse().unwrap();
    let fails = |seed: &u64| std::panic::catch_unwind(|| Story::tell(*seed)).is_err();
    let failed: Vec<_> = seeds.filter(fails).collect();
    assert!(failed.is_empty(), "these seeds fail: {failed:?}");
}

/// DEV-4.
#[test]
fn a_gateway_passes_a_sleepers_nack_after_a_retry_has_gone_elsewhere() {
    Story::tell(1832);
}

/// SLP-12.
#[test]
fn a_sleeper_gets_its_command_although_another_gateway_has_answered() {
    Story::tell(974);
}

/// DEV-27.
// Covers: DEV-27
#[test]
fn a_gateway_that_a_sleeper_has_left_follows_its_proofs() {
    Story::tell(1438);
}

/// SLP-4.
#[test]
fn a_sensor_whose_memo_has_set_its_clock_back_asks_for_the_time() {
    Story::tell(892);
}

/// DEV-29.
#[test]
fn the_recovery_key_gets_a_new_session_although_all_are_in_use() {
    Story::tell(456);
}

/// SLP-9.
#[test]
fn copies_from_holders_do_not_keep_commands_out_of_a_mailbox() {
    Story::tell(1907);
}
