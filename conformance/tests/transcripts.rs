//! The transcripts stay frozen, and the reference does what they say.

use std::path::{Path, PathBuf};

use tom_conformance::cases::files;
use tom_conformance::judge::Status;
use tom_conformance::record::{all, record};
use tom_conformance::transcript::{Transcript, play, recorded, text};
use tom_port::Port;

const FROZEN: usize = 476;

fn shipped() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("transcripts")
}

#[test]
fn none_is_changed_removed_or_added() {
    assert_eq!(all().unwrap().len(), FROZEN);
    assert_eq!(files(&shipped()).unwrap().len(), FROZEN);
}

#[test]
fn a_changed_or_missing_copy_is_counted_and_restored() {
    let folder = tempfile::tempdir().unwrap();
    let copy = folder.path();
    assert_eq!(record(copy, true).unwrap(), FROZEN);

    let paths = files(copy).unwrap();
    let longer = std::fs::read_to_string(&paths[0]).unwrap() + "\n";
    std::fs::write(&paths[0], longer).unwrap();
    std::fs::remove_file(&paths[1]).unwrap();
    assert_eq!(record(copy, false).unwrap(), 2);
    assert_eq!(record(copy, true).unwrap(), 2);
    assert_eq!(record(copy, false).unwrap(), 0);
}

/// In `clock-is-outvoted.sender` it greets both links when its time steps, and in `clock-goes-back.sender` it keeps each lifetime.
// Covers: CON-20, CON-24
#[test]
fn the_reference_passes_each_without_taking_another_option() {
    for (name, transcript) in all().unwrap() {
        let Ok((status, diff)) = play(&mut Port::default(), &transcript);
        assert_eq!(status, Status::Pass, "{name}: {diff:?}");
    }
}

/// A replay allows a little more, such as a proof that is late by a few milliseconds.
#[test]
fn without_random_timers_the_reference_repeats_each_exactly() {
    for (name, transcript) in all().unwrap() {
        if transcript.watch.is_some() {
            continue;
        }
        let again = Transcript {
            end: transcript.end.clone(),
            ..recorded(&transcript, &transcript.steps).unwrap()
        };
        let is_same = text(&again).unwrap() == text(&transcript).unwrap();
        assert!(is_same, "{name}");
    }
}
