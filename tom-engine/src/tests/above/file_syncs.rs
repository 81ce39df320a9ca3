//! What a recipient asks of its disk. Spec: files, FIL-4, FIL-7.

use super::files::{BIG, offered};
use super::*;
use crate::api::TransferState as State;

/// Node 3 has the offer of a folder with files of these sizes, a thousand to each folder in it.
fn offered_folder(sizes: impl IntoIterator<Item = usize>) -> Net {
    let mut net = star([1, 3]);
    net.files.all.insert("/out/box".into(), None);
    for (number, size) in sizes.into_iter().enumerate() {
        let folder = format!("/out/box/{:02}", number / 1_000);
        let bytes = vec![number as u8; size];
        let path = format!("{folder}/{number:05}");
        net.files.all.insert(path, Some(bytes));
        net.files.all.insert(folder, None);
    }
    net.offer_file(1, "/out/box");
    net.reach(3, State::Offered);
    net
}

#[test]
fn thousands_of_small_and_empty_files_take_a_few_jobs_and_syncs() {
    // The empty ones all belong to one piece, and are too many for one job.
    let mut net = offered_folder([100; 3_000].into_iter().chain([0; 9_000]));
    net.get(State::Offered);
    net.assert_delivered();
    let Files {
        jobs,
        jobs_with_syncs,
        ..
    } = net.files;
    assert!(jobs <= 20, "{jobs}");
    assert!(jobs_with_syncs <= 10, "{jobs_with_syncs}");
}

#[test]
fn a_slow_sync_stops_no_write_but_holds_back_done() {
    let mut net = offered();
    net.files.syncs_wait = true;
    net.get(State::Offered);
    net.run_until(60, |net| net.files.written > BIG + 70_000);
    net.run(60);
    assert_eq!(net.transfers(1)[0].state, State::Moving);
    assert!(net.files.below("/in/box").is_empty());
    net.files.syncs_wait = false;
    net.assert_delivered();
}

#[test]
fn a_power_cut_after_any_job_loses_nothing() {
    // Jobs with the small files sync them themselves, and those with the others do not.
    let sizes = [100; 700].into_iter().chain([30_000; 12]).chain([100; 700]);
    for jobs_before_cut in 1.. {
        let mut net = offered_folder(sizes.clone());
        net.files.jobs = 0;
        net.get(State::Offered);
        net.run_until(60, |net| net.files.jobs >= jobs_before_cut);
        let was_done = net.transfers(3)[0].state == State::Done;
        net.files.cut_power();
        net.start_end(3);
        net.assert_delivered();
        if was_done {
            assert!(jobs_before_cut > 3, "{jobs_before_cut}");
            break;
        }
    }
}

#[test]
fn what_a_failed_sync_has_lost_is_written_again() {
    for sizes in [vec![100; 5_000], vec![BIG]] {
        let mut net = offered_folder(sizes);
        net.get(State::Offered);
        net.run_until(60, |net| net.files.written > 0);
        net.files.syncs_fail = true;
        let error = net.reach(3, State::Failed).error.unwrap();
        assert!(error.contains("broken"), "{error}");
        assert_eq!(net.transfers(1)[0].state, State::Moving);
        net.files.cut_power();
        net.files.syncs_fail = false;
        net.get(State::Failed);
        net.assert_delivered();
    }
}

#[test]
fn progress_moves_in_small_steps_at_both_ends() {
    let mut net = offered();
    net.uplink_bytes_per_ms = Some(1_000);
    net.get(State::Offered);
    let mut shown = [0, 0];
    while net.transfers(1)[0].state != State::Done {
        net.run_while(Span::from_millis(50), |_| true);
        for (number, before) in [1, 3].into_iter().zip(&mut shown) {
            let done = net.transfers(number)[0].done;
            assert!(done <= *before + 500_000, "{before} to {done} at {number}");
            *before = done;
        }
        assert!(net.now < Instant::ZERO.plus(Span::from_secs(600)));
    }
}
