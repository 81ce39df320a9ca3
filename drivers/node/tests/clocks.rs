//! What the user of a machine with a wrong clock sees.
#![cfg(target_os = "linux")]

use std::fs::File;
use std::os::unix::fs::FileExt;
use std::time::Instant;

use serde_json::Value;

use crate::common::clock::clock_shim;
use crate::common::{Dir, LOCAL, Node, SOMEBODY, assert_soon, status, tom, wait_for};

#[test]
fn a_wrong_clock_is_corrected_and_named_until_it_is_set() {
    let [tools, right, wrong] = ["clock", "clock-right", "clock-wrong"].map(Dir::new);
    let Some(shim) = clock_shim(&tools) else {
        return;
    };
    let path = tools.path().join("offset");
    let file = File::create(&path).unwrap();
    let set = |ahead: i64| file.write_all_at(&ahead.to_ne_bytes(), 0).unwrap();
    set(-2 * 86_400);
    let env = [("LD_PRELOAD", &shim), ("CLOCK", &path)];
    let env = env
        .into_iter()
        .map(|(name, path)| (name, path.to_str().unwrap()));
    let ann = Node::start(&right, &LOCAL);
    let ben = Node::start_with(env, &wrong, &[&LOCAL[..], &["--seed", &ann.peer]].concat());
    wait_for("it is noticed", || status(&wrong)["clock_ahead_s"] != 0);
    let (_, told, _) = wrong.run(&["status"]);
    assert!(
        told.contains("behind the neighbours'; check which"),
        "{told}"
    );
    let (code, _, err) = wrong.run(&["send", SOMEBODY, "hi", "--wait", "0"]);
    assert!(code == 3 && err.contains("behind the neighbours'"), "{err}");

    assert_eq!(
        right.run(&["send", "--wait", "60", ben.address(), "hi"]).0,
        0
    );
    let (_, heard, _) = wrong.run(&["--json", "listen", "--count", "1"]);
    let heard: Value = serde_json::from_str(&heard).unwrap();
    let time: jiff::Timestamp = heard["time"].as_str().unwrap().parse().unwrap();
    let off = jiff::Timestamp::now().duration_since(time).as_secs();
    assert!(off.abs() < 60, "written {off} s ago");

    set(0);
    let begin = Instant::now();
    wait_for("it is right", || status(&wrong)["clock_ahead_s"] == 0);
    assert_soon("the clock is right", begin.elapsed());
    assert_eq!(wrong.run(&["outbox"]).1.lines().count(), 1);
}

#[test]
fn setting_the_clock_does_not_age_a_stored_message() {
    let [tools, dir] = ["age-clock", "age"].map(Dir::new);
    let Some(shim) = clock_shim(&tools) else {
        return;
    };
    let send = ["send", SOMEBODY, "hi", "--no-wait", LOCAL[0], LOCAL[1]];
    let mut behind = tom();
    behind.env("LD_PRELOAD", shim).env("CLOCK_AHEAD", "-172800");
    let sent = behind.args(["--data", dir.text()]).args(send).output();
    assert!(sent.unwrap().status.success());
    assert_eq!(dir.run(&send).0, 0);
    let (_, outbox, _) = dir.run(&["--json", "outbox"]);
    assert_eq!(outbox.lines().count(), 2);
    for line in outbox.lines() {
        let message: Value = serde_json::from_str(line).unwrap();
        assert!(message["age_s"].as_u64().unwrap() < 3_600, "{message}");
    }
}
