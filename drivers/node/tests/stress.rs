//! `tom stress`

use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

use crate::common::{Dir, Node, SOMEBODY, fixed_address, status, wait_for, wait_for_link};
use crate::services::{Person, pair};

fn figures(phase: &Value) -> Value {
    json!([phase["sent"], phase["delivered"], phase["direct_share"]])
}

#[test]
fn it_counts_the_proofs_of_a_node_that_runs_no_program() {
    let (ann, ben) = pair();
    let args = ["stress", "ben", "--pings", "3", "--wait", "60"];
    let report = ann.start(&[&args[..], &["--size", "2000"]].concat());
    let report = report.next().unwrap();
    assert_eq!(figures(&report["pings"]), json!([3, 3, 1.0]));
    assert_eq!(figures(&report["burst"]), json!([200, 200, 1.0]));
    assert_eq!(status(&ann.dir)["counters"]["delivered"], 204);
    assert_eq!(status(&ben.dir)["waiting"], 0);

    let table = ann.ok(&[&args[..], &["--burst", "5"]].concat());
    let burst: Vec<_> = table.lines().nth(2).unwrap().split_whitespace().collect();
    assert_eq!(burst[..3], ["burst", "5", "5"], "{table}");
}

#[test]
fn nothing_to_an_absent_node_counts_as_delivered_or_lives_beyond_the_wait() {
    let (ann, _ben) = pair();
    let args = ["--json", "stress", SOMEBODY, "--pings", "2", "--wait", "2"];
    let (code, out, err) = ann.dir.run(&args);
    assert_eq!(code, 3, "{out}{err}");
    let report: Value = serde_json::from_str(out.lines().last().unwrap()).unwrap();
    assert_eq!(figures(&report["pings"]), json!([2, 0, null]));
    assert_eq!(figures(&report["burst"]), json!([0, 0, null]));
    wait_for("their expiry", || {
        ann.ok(&["--json", "outbox"])
            .matches(r#""left_s":0,"#)
            .count()
            == 3
    });
}

#[test]
fn it_ends_although_its_node_is_frozen() {
    let (ann, _ben) = pair();
    let options = ["--pings", "40", "--burst", "0", "--wait", "1"];
    let mut stress = ann.start(&[&["stress", "ben"][..], &options].concat());
    wait_for("a first message", || {
        status(&ann.dir)["counters"]["sent"] != 0
    });
    let node = Pid::from_child(&ann.node.process);
    kill_process(node, Signal::STOP).unwrap();
    while stress.next().is_some() {}
    kill_process(node, Signal::CONT).unwrap();
    // It is 1 if the node froze between a proof and the question about its path.
    assert!(matches!(stress.exit_code(), Some(1 | 3)));
}

#[test]
fn a_restart_of_the_recipient_is_a_reconnection() {
    let (dir, listen) = (Dir::new("ben"), fixed_address().to_string());
    let start = || Node::start(&dir, &["--listen", &listen, "--no-lan"]);
    let ben = start();
    let ann = Person::new("ann", &["--peer", &ben.peer]);
    wait_for_link(&ann.dir);
    let options = ["--pings", "60", "--burst", "0", "--wait", "60"];
    let stress = ann.start(&[&["stress", ben.address()][..], &options].concat());
    wait_for("a first proof", || {
        status(&ann.dir)["counters"]["delivered"] != 0
    });
    assert_eq!(dir.run(&["stop"]).0, 0);
    let _again = start();
    let report = stress.next().unwrap();
    assert_eq!(report["pings"]["delivered"], 60, "{report}");
    assert!(report["reconnections"].as_u64() >= Some(1), "{report}");
}
