//! `[[path]]` limits and delays what whole engines send, and `file_share` measures a file against it.

use std::io::Write as _;

use tom_sim::load::Loaded;
use tom_sim::run::{Outcome, QueueKind};
use tom_sim::scenario::Plan;

use crate::command::Folder;

const SCENARIO: &str = r#"
event = [
  { at = "0s", kind = "join", node = 1, inviter = 0 },
  { at = "2s", kind = "send", from = 0, to = 1 },
  { at = "3s", kind = "send-file", from = 0, to = 1, size = "500KB" },
]
scenario = { name = "a", duration = "20s" }
topology = { nodes = 2, latency = "1ms", jitter = "none" }
profile = [{ size = "desktop" }]
engine = { hybrid = false } # The one message is to cross the path only once.
[open]
[[path]]
node = 1
delay = "20ms"
down = "1200kbit/s"
"#;
const CONSTANT: &str = r#""1200kbit/s""#;
const TRACE: &str = r#"{ model = "trace", file = "down" }"#;
const MOBILE: &str = r#"{ model = "mobile", mean = "1Mbit/s" }"#;

fn run(folder: &Folder, text: &str) -> Outcome {
    let loaded = Loaded::of_text(text, "a.toml", Some(&folder.path("")), None);
    let outcome = loaded.expect("a valid scenario").run(1, QueueKind::Wheel);
    outcome.expect("its traces")
}

#[test]
fn a_file_gets_its_share_of_a_speed_or_of_a_trace_that_may_be_packed() {
    let folder = Folder::with(SCENARIO);
    let constant = run(&folder, SCENARIO).metrics;
    assert!((0.021..0.05).contains(&constant["latency_p50"]));

    folder.write("down", "10\n20\n");
    let traced = run(&folder, &SCENARIO.replace(CONSTANT, TRACE));
    for metrics in [&constant, &traced.metrics] {
        let share = metrics["file_share.min"];
        let share_by_proof = metrics["file_speed.min"] / 1_200_000.0;
        assert!((0.5..1.0).contains(&share), "{share}");
        assert!((share - share_by_proof).abs() < 0.05, "{share_by_proof}");
    }

    let file = std::fs::File::create(folder.path("down")).unwrap();
    let mut packer = flate2::write::GzEncoder::new(file, flate2::Compression::default());
    packer.write_all(b"10\n20\n").unwrap();
    packer.finish().unwrap();
    let packed = run(&folder, &SCENARIO.replace(CONSTANT, TRACE));
    assert_eq!(packed.hash, traced.hash);
}

#[test]
fn a_run_over_a_drawn_trace_is_saved_and_replayed() {
    let text = SCENARIO.replace(CONSTANT, MOBILE);
    let plan = Plan::parse(&text, "a.toml").unwrap();
    assert_eq!(Plan::parse(&plan.to_toml(), "a.toml"), Ok(plan));

    let folder = Folder::with(&text);
    folder.expect(0, "run a.toml --set path.delay=5ms --repro a.repro");
    let said = folder.expect(0, "replay a.repro");
    assert!(said.contains("the same again"), "{said}");
}

#[test]
fn a_wrong_path_is_refused_with_its_line() {
    let too_fast = MOBILE.replace("1Mbit", "9Gbit");
    let twice = "[[path]]\nnode = 1\n[[path]]";
    for (old, new, line, problem) in [
        ("\nnode = 1", "\nnode = 2", 13, "there is no node 2"),
        ("delay = \"20ms\"", "queue_packets = 0", 14, "cannot be 0"),
        ("delay =", "dealy =", 14, "did you mean `delay`"),
        (CONSTANT, &too_fast, 15, "cannot be 9000000000"),
        (CONSTANT, TRACE, 15, "there is no file `down`"),
        ("[[path]]", twice, 14, "after its previous one"),
    ] {
        let error = Plan::parse(&SCENARIO.replace(old, new), "a.toml").unwrap_err();
        assert!(error.to_string().contains(problem), "{error}");
        assert_eq!(error.line, line, "{error}");
    }
}

#[test]
fn a_wrong_trace_is_refused_with_its_line() {
    let folder = Folder::with(&SCENARIO.replace(CONSTANT, TRACE));
    for (trace, problem) in [
        ("1\n2.5\n", "down:2: `2.5` is no time"),
        ("5\n\n4\n", "down:3: 4 is earlier"),
        ("0\n0\n", "down:1: this capacity trace has no length"),
        ("", "down:1: this capacity trace has no length"),
    ] {
        folder.write("down", trace);
        let said = folder.expect(2, "run a.toml");
        assert!(said.contains(problem), "{said}");
    }
}
