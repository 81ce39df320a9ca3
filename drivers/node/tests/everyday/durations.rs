//! Every option takes the same spellings of a duration.

use super::*;

/// Each ends where its duration goes.
const OPTIONS: [&str; 16] = [
    "bot --timeout=",
    "call --wait=",
    "chat --wait=",
    "grant --for=",
    "group accept --wait=",
    "group post --wait=",
    "group proofs --wait=",
    "provision --every=",
    "pub --wait=",
    "send --life=",
    "send --wait=",
    "stress --interval=",
    "stress --wait=",
    "trace --wait=",
    "node --carrier=stdio,speed=960,round-trip=",
    "attach speed=960,round-trip=",
];

/// `--help` ends the command once the words before it are read.
fn with_help(dir: &Dir, option: &str, duration: &str) -> (i32, String) {
    let line = format!("{option}{duration} --help");
    let (code, _, err) = dir.run(&line.split(' ').collect::<Vec<_>>());
    (code, err)
}

#[test]
fn every_option_takes_the_same_spellings_and_shows_them_after_a_mistake() {
    let dir = Dir::new("durations");
    for option in OPTIONS {
        for duration in ["5m", "4min60s"] {
            let (code, err) = with_help(&dir, option, duration);
            assert_eq!(code, 0, "{option}{duration}: {err}");
        }
        let (code, err) = with_help(&dir, option, "5sek");
        assert!(code == 2 && err.contains("90s, 5min"), "{option}: {err}");
    }
}
