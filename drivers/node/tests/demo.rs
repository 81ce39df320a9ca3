//! `tom demo` keeps its promises, and a sabotaged step fails there and nowhere else.

use serde_json::Value;

const STEPS: [&str; 12] = [
    "relayed",
    "acked",
    "read",
    "replied",
    "hops",
    "failover",
    "direct",
    "tamper_refused",
    "offline",
    "purged",
    "group",
    "fairness",
];
/// So many steps come early enough to be sabotaged in every run of the tests.
const EARLY_STEPS: usize = 2;

fn demo(args: &[&str]) -> (i32, Value) {
    let all: Vec<&str> = ["--json", "demo"].iter().chain(args).copied().collect();
    let (code, out, err) = crate::common::run(&all);
    let report = serde_json::from_str(out.trim());
    (
        code,
        report.unwrap_or_else(|_| panic!("not JSON: {out}{err}")),
    )
}

#[test]
#[ignore = "judges the times of the demo, so it needs a quiet machine"]
fn all_promises_hold() {
    let (code, report) = demo(&[]);
    assert_eq!(code, 0, "{report:#}");
    assert_eq!(report["ok"], true);
    assert_eq!(report["steps"].as_object().unwrap().len(), STEPS.len());
    assert!(report["ms"].as_f64().unwrap() < 110_000.0);
    for name in STEPS {
        let step = &report["steps"][name];
        assert_eq!(step["ok"], true, "{name}: {step:#}");
        assert!(step["ms"].as_f64().unwrap() > 0.0, "{name}");
        let limit_ms = if matches!(name, "purged" | "group" | "fairness") {
            20_000.0
        } else {
            4_000.0
        };
        assert!(step["ms"].as_f64().unwrap() < limit_ms, "{name}: {step:#}");
        let ids = step["message_ids"].as_array().unwrap();
        // A post has a shorter id than a message.
        let digits = if name == "group" { 16 } else { 32 };
        assert!(
            !ids.is_empty() && ids.iter().all(|id| id.as_str().unwrap().len() == digits),
            "{name}"
        );
    }
    let steps = &report["steps"];
    assert_eq!(steps["relayed"]["searched"]["canary_found"], 0);
    if cfg!(target_os = "linux") {
        assert!(
            steps["relayed"]["searched"]["own_key_found"]
                .as_u64()
                .unwrap()
                > 0
        );
        assert!(
            steps["relayed"]["searched"]["memory_bytes"]
                .as_u64()
                .unwrap()
                > 1 << 20
        );
    }
    assert_eq!(steps["hops"]["drop"], 22);
    assert_eq!(steps["tamper_refused"]["drop"], 42);
    assert_eq!(steps["offline"]["holders"], 3);
    assert!(steps["offline"]["deleted_ms"].as_u64().unwrap() < 4_000);
    assert_eq!(steps["purged"]["holders"], 3);
    assert_eq!(steps["purged"]["life_s"], 10);
    let purged_ms = steps["purged"]["ms"].as_f64().unwrap();
    assert!((8_000.0..12_000.0).contains(&purged_ms), "{purged_ms}");
    assert_eq!(steps["group"]["proven"], 7);
    assert!(steps["direct"]["back_ms"].as_u64().unwrap() < 4_000);
    let forwarded = &steps["direct"]["forwarded"];
    assert_eq!(forwarded[0], forwarded[1]);
    for loss in ["killed", "stopped", "swallowing"] {
        assert!(
            steps["failover"]["first_delivery_ms"][loss]
                .as_u64()
                .unwrap()
                <= 3_000,
            "{loss}"
        );
    }
}

#[test]
fn a_sabotaged_step_fails_at_that_step() {
    sabotage(0..EARLY_STEPS);
}

#[test]
#[ignore = "runs the demo ten times"]
fn a_sabotaged_later_step_fails_at_that_step() {
    sabotage(EARLY_STEPS..STEPS.len());
}

fn sabotage(steps: std::ops::Range<usize>) {
    for at in steps {
        let name = STEPS[at];
        // The short name is the one people remember.
        let given = if name == "relayed" { "relay" } else { name };
        let (code, report) = demo(&["--break", given]);
        assert_eq!(code, 1, "{name} was broken and the demo says it is well");
        assert_eq!(report["ok"], false);
        for (other, step) in STEPS.into_iter().enumerate() {
            let ok = report["steps"][step]["ok"].as_bool().unwrap();
            assert_eq!(
                ok,
                other < at,
                "broke {name}, looked at {step}: {:#}",
                report["steps"][step]
            );
        }
        let error = report["steps"][name]["error"].as_str().unwrap();
        eprintln!("{name}: {error}");
    }
}

#[test]
fn an_unknown_step_is_wrong_input() {
    assert_eq!(crate::common::run(&["demo", "--break", "everything"]).0, 2);
}
