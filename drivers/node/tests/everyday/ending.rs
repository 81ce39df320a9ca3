#![cfg(unix)]

use std::process::Command;

use super::*;

/// Children then ignore the signal, and a node has to stay.
fn is_under_nohup() -> bool {
    let shell = Command::new("sh").args(["-c", "kill -HUP $$"]).status();
    shell.unwrap().success()
}

#[test]
fn every_usual_way_to_end_a_node_is_a_clean_end() {
    for way in ["stop", "-INT", "-TERM", "-QUIT", "-HUP"] {
        let mut node = Window::open(&[]);
        if way == "stop" {
            ok(&node.dir, &["stop"]);
        } else {
            let kill = format!("kill {way} {}", node.process.id());
            assert!(
                Command::new("sh")
                    .args(["-c", &kill])
                    .status()
                    .unwrap()
                    .success()
            );
        }
        if way == "-HUP" && is_under_nohup() {
            ok(&node.dir, &["stop"]);
        }
        assert_eq!(node.process.wait().unwrap().code(), Some(0), "{way}");
        assert!(!node.dir.path().join("control").exists(), "{way}");
    }
}

#[test]
#[cfg(target_os = "linux")]
fn a_node_that_cannot_print_works_all_the_same() {
    let (dir, friend) = (Dir::new("mute"), Dir::new("friend"));
    let full = || File::options().write(true).open("/dev/full").unwrap();
    let mut node = tom();
    node.args(["--data", dir.text(), "--log", "debug", "node"])
        .args(LOCAL);
    let process = node.stdout(full()).stderr(full()).spawn().unwrap();
    let node = Window { process, dir };
    wait_for("it runs", || node.dir.run(&["status"]).0 == 0);
    ok(
        &friend,
        &[
            "send",
            LOCAL[0],
            LOCAL[1],
            &ok(&node.dir, &["invite"]),
            "hi",
        ],
    );
    assert_eq!(status(&node.dir)["waiting"], 1);
}
