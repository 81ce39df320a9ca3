//! Nodes that continue from older backups still get every message that the restore did not erase.

use std::process::Command;

use tom_sim::run::{Outcome, Verdict};

fn run(flags: &[&str]) -> Outcome {
    let output = Command::new(env!("CARGO_BIN_EXE_tom-sim"))
        .args(["run", "scenarios/21-restored-from-a-backup.toml"])
        .args(["--restore", "5min,3min,10%,2min"])
        .args(["--restore", "17min,15min,10%,3min"])
        .arg("--json")
        .args(flags)
        .output()
        .expect("the command runs");
    serde_json::from_slice(&output.stdout).expect("an outcome")
}

#[test]
fn every_message_is_confirmed_despite_restores() {
    for seed in ["1", "2", "3"] {
        let outcome = run(&["--seed", seed]);
        assert_eq!(outcome.hash, run(&["--seed", seed, "--heap"]).hash);
        assert_eq!(outcome.verdict, Verdict::Passed, "{outcome:?}");
        assert_eq!(outcome.metrics["taken_rate"], 1.0, "seed {seed}");
        assert_eq!(outcome.situations["restored"], 78, "seed {seed}");
    }
}
