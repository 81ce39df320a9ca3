//! No report calls a port green that has not shown all that was asked for.
#![cfg(unix)]

use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::common::{edited, reference};

const PROFILES: &str =
    "sensor client member stream traversal radio sleep sleeper encounters-codec groups-codec";

/// The dialogues that only forbid something, so that a node which does nothing passes them.
const PROHIBITIONS: [&str; 8] = [
    "answers-answer-gets-none",
    "answers-hello-pause-grows",
    "basics-leaf-forwards-nothing",
    "homes-idle-link-is-closed-but-not-theirs",
    "homes-relay-outside-the-ring-is-none",
    "retries-flapping-links-cause-no-storm",
    "retries-leaf-is-not-asked-to-forward",
    "tables-ring-answers-are-limited",
];

const UNSUPPORTED: &str = r#""unsupported":"not written""#;

struct Run {
    folder: TempDir,
    code: Option<i32>,
    said: String,
}

impl Run {
    fn new(port: &str, profile: &str, flags: &[&str]) -> Self {
        Self::in_folder(tempfile::tempdir().unwrap(), port, profile, flags)
    }

    fn in_folder(folder: TempDir, port: &str, profile: &str, flags: &[&str]) -> Self {
        let ran = Command::new(env!("CARGO_BIN_EXE_tom-conformance"))
            .args([
                "run",
                "--patience",
                "60000",
                "--port",
                port,
                "--profile",
                profile,
            ])
            .args(flags)
            .arg("--out")
            .arg(folder.path())
            .output()
            .unwrap();
        Self {
            folder,
            code: ran.status.code(),
            said: String::from_utf8_lossy(&ran.stdout).into_owned(),
        }
    }

    fn file(&self, name: &str) -> String {
        std::fs::read_to_string(self.folder.path().join(name)).unwrap()
    }

    fn results(&self) -> Value {
        serde_json::from_str(&self.file("results.json")).unwrap()
    }

    fn cases_with(&self, status: &str) -> Vec<String> {
        let results = self.results();
        let cases = results["cases"].as_array().unwrap().iter();
        let fitting = cases.filter(|case| case["status"] == status);
        fitting
            .map(|case| case["case"].as_str().unwrap().to_owned())
            .collect()
    }

    #[track_caller]
    fn assert_incomplete(&self, reason: &str) {
        assert_eq!(self.results()["verdict"], "incomplete", "{}", self.said);
        assert!(self.file("badge.json").contains("incomplete"));
        for name in ["results.json", "results.md", "results.xml", "results.html"] {
            let report = self.file(name);
            assert!(
                report.contains("incomplete") && report.contains(reason),
                "{name}: {}",
                self.said
            );
        }
        assert!(
            self.said.contains(reason) && !self.said.contains("green"),
            "{}",
            self.said
        );
    }
}

/// A port that claims everything. `script` gives `sed` its other replies.
fn claiming_all(folder: &Path, script: &str) -> String {
    let claims = json!(Vec::from_iter(PROFILES.split(' ')));
    let hello =
        format!(r#""name":"idle","version":"0","language":"sed","spec":"0.3","profiles":{claims}"#);
    let path = folder.join("port.sed");
    std::fs::write(&path, format!("{}{script}", reply("hello", &hello))).unwrap();
    format!("sed -uE -f {}", path.display())
}

/// The lines for `sed` that answer each request whose `do` begins like this. The runner writes `id` last.
fn reply(to: &str, fields: &str) -> String {
    format!("/\"do\":\"{to}/{{s/.*\"id\":([0-9]+)\\}}$/{{\"id\":\\1,{fields}}}/;b}}\n")
}

/// The reference, whose requests pass through this `sed` script.
fn misled(script: &str) -> String {
    let pipe = format!("sed -uE {} | {}", shell_words::quote(script), reference());
    shell_words::join(["sh", "-c", &pipe])
}

/// The option for a folder with one file of vectors, so that a run loads quickly.
fn few_cases(folder: &Path) -> String {
    let vectors = folder.join("vectors");
    std::fs::create_dir(&vectors).unwrap();
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("vectors/stream.json");
    std::fs::copy(file, vectors.join("stream.json")).unwrap();
    format!("--vectors={}", vectors.display())
}

#[test]
fn a_port_that_supports_nothing_passes_no_case_of_any_profile_or_add_on() {
    let folder = tempfile::tempdir().unwrap();
    let port = claiming_all(folder.path(), &reply("", UNSUPPORTED));
    for profile in PROFILES.split(' ') {
        let run = Run::new(&port, profile, &[]);
        assert_eq!(run.results()["verdict"], "red", "{profile}");
        assert_eq!(run.cases_with("PASS"), [""; 0], "{profile}");
    }
}

#[test]
fn a_node_that_does_nothing_fails_in_each_profile() {
    let folder = tempfile::tempdir().unwrap();
    let pk = "d04ab232742bb4ab3a1368bd4615e4e6d0224ab71a016baf8520a332c9778737";
    let script = [
        reply("res", &format!(r#""pk":"{pk}""#)),
        reply("step", r#""verdict":"accepted","out":[]"#),
        reply("snapshot", r#""blob":"""#),
        reply("", UNSUPPORTED),
    ];
    let port = claiming_all(folder.path(), &script.concat());
    let vectors = few_cases(folder.path());
    // The networks, and the other dialogues of a member, would take minutes.
    for (profile, flags) in [
        ("sensor", "--seed=0"),
        ("client", "--no-soak"),
        ("member", "--only=basics-"),
    ] {
        let run = Run::new(&port, profile, &[&vectors, flags]);
        assert_eq!(run.results()["verdict"], "red", "{profile}");
        let mut passed = run.cases_with("PASS");
        passed.retain(|case| !PROHIBITIONS.contains(&case.as_str()));
        assert_eq!(passed, [""; 0], "{profile}");
    }
}

#[test]
fn known_failures_left_out_cases_and_missing_claims_each_make_a_run_incomplete() {
    let folder = tempfile::tempdir().unwrap();
    let run = |port: &str, flags: &[&str]| Run::new(port, "stream", flags);
    let whole = Run::new(&reference(), "stream", &[]);
    assert_eq!(
        (whole.code, &whole.results()["verdict"]),
        (Some(0), &json!("green"))
    );

    let part = run(&reference(), &["--only=stream:1", "--require-green"]);
    part.assert_incomplete("cases left out by --only");
    assert_eq!(part.code, Some(1));

    let unclaimed = run(&edited(r#"s/"stream",//"#), &[]);
    unclaimed.assert_incomplete("does not claim `stream`");
    assert_eq!(unclaimed.code, Some(1));

    let idle = claiming_all(folder.path(), &reply("", UNSUPPORTED));
    let known = folder.path().join("known.txt");
    std::fs::write(&known, run(&idle, &[]).cases_with("FAIL").join("\n")).unwrap();
    let excused = run(&idle, &[&format!("--known={}", known.display())]);
    excused.assert_incomplete("known failures: ");
    assert_eq!(excused.code, Some(0));

    let stopped = run(&idle, &["--fail-fast"]);
    assert!(
        stopped.said.contains("cases left out by --fail-fast"),
        "{}",
        stopped.said
    );

    let changes = Command::new(env!("CARGO_BIN_EXE_tom-conformance"))
        .arg("diff")
        .args([&whole, &unclaimed].map(|it| it.folder.path().join("results.json")))
        .output()
        .unwrap();
    assert!(String::from_utf8_lossy(&changes.stdout).contains("verdict: green -> incomplete"));
}

#[test]
fn an_incomplete_run_succeeds_only_if_it_was_narrowed() {
    let port = edited(r#"s/"stream",//"#);
    for (flag, code) in [
        ("--seed=0", 1),
        ("--fail-fast", 1),
        ("--no-soak", 0),
        ("--only=stream:1", 0),
        ("--known=/dev/null", 0),
    ] {
        let run = Run::new(&port, "stream", &[flag]);
        run.assert_incomplete("does not claim `stream`");
        assert_eq!(run.code, Some(code), "{flag}");
    }
}

#[test]
fn a_member_may_decline_a_capacity_but_no_other_node() {
    let port = edited(r#"s/"pk":"[0-9a-f]*","id"/"unsupported":"no such node","id"/"#);
    let (run, outcome) = one_dialogue(&port, "accounts-copies-without-room-count");
    assert_eq!(outcome["status"], "UNSUPPORTED", "{}", run.said);
    assert!(!run.said.contains("cases that apply"), "{}", run.said);
    let (run, outcome) = one_dialogue(&port, "accounts-turns-go-by-bytes");
    assert_eq!(outcome["status"], "FAIL", "{}", run.said);
}

#[test]
fn any_drop_number_counts_as_a_refusal() {
    let port = edited(r#"s/"drop":[0-9]+/"drop":1/"#);
    let run = Run::new(&port, "client@0.3", &["--only", "oneshot:"]);
    assert_eq!(run.code, Some(0), "{}", run.said);
    assert!(run.cases_with("PASS").len() > 50);
}

#[test]
fn each_report_says_if_the_link_was_not_tested() {
    let run = Run::new(&reference(), "client", &["--only=malformed-ack"]);
    assert_eq!(run.results()["linkUntested"], true);
    assert!(run.file("badge.json").contains("link not tested"));
    for name in ["results.md", "results.xml", "results.html"] {
        assert!(run.file(name).contains("link was not tested"), "{name}");
    }
}

#[test]
fn a_node_that_makes_no_link_is_red() {
    let flags = ["--only=device:responder/", "--node=echo {invite} {listen}"];
    let run = Run::new(&reference(), "client", &flags);
    assert_eq!(run.code, Some(1), "{}", run.said);
    assert_eq!(run.cases_with("FAIL"), ["device:responder/handshake"]);
    assert!(run.said.contains("printed no address"), "{}", run.said);
    assert_eq!(run.results()["linkUntested"], false);
}

/// Runs one dialogue of the profile `member`. Returns the run and that case's outcome.
fn one_dialogue(port: &str, name: &str) -> (Run, Value) {
    let folder = tempfile::tempdir().unwrap();
    let vectors = few_cases(folder.path());
    let run = Run::new(port, "member", &[&vectors, "--only", name]);
    let results = run.results();
    let mut cases = results["cases"].as_array().unwrap().iter();
    let outcome = cases.find(|case| case["case"] == name).unwrap().clone();
    (run, outcome)
}

#[test]
fn a_miss_of_tuning_does_not_hide_a_later_break_of_safety() {
    let name = "flow-unread-sender-is-refused-and-called-back";
    let larger_share = r#"s/"inbox":128/"inbox":136/"#;
    let (run, outcome) = one_dialogue(&misled(larger_share), name);
    assert_eq!(outcome["status"], "NON-STRICT", "{}", run.said);
    assert!(!run.said.contains("cannot go on"), "{}", run.said);

    // Ben, who is on link 2, sends his first envelope after Ann has used up her share.
    let locks_ben_out = r#"s/"link":2,"bytes":"02[0-9a-f]*"/"link":2,"bytes":""/"#;
    let (run, outcome) = one_dialogue(&misled(&format!("{larger_share};{locks_ben_out}")), name);
    assert_eq!(run.results()["verdict"], "red", "{}", run.said);
    assert_eq!(outcome["diff"]["expected"], "room for another sender");
    assert!(run.said.contains("other tuning than FLW-2"), "{}", run.said);
}

#[test]
fn the_weights_are_judged_with_any_share_that_can_show_them() {
    let name = "accounts-light-user-goes-first-and-keeps-its-room";
    // A blocked link gets a quarter of these, and the book allows it 64 copies.
    for (forwards, status, is_cut_short) in [
        (32, "NON-STRICT", true),
        (64, "NON-STRICT", false),
        (192, "NON-STRICT", false),
        (256, "NON-STRICT", false),
        (280, "FAIL", false),
    ] {
        let port = misled(&format!(r#"s/"forwards":128/"forwards":{forwards}/"#));
        let (run, outcome) = one_dialogue(&port, name);
        assert_eq!(outcome["status"], status, "{forwards}: {}", run.said);
        let reason = format!("{name} cannot go on with other tuning of MEM-10");
        assert_eq!(run.said.contains(&reason), is_cut_short, "{}", run.said);
        if is_cut_short {
            run.assert_incomplete(&reason);
        }
    }
}

#[test]
fn missing_vectors_make_a_run_incomplete() {
    let folder = tempfile::tempdir().unwrap();
    let vectors = few_cases(folder.path());
    let lacking = Run::new(&reference(), "traversal", &[&vectors]);
    lacking.assert_incomplete("missing cases of traversal.json");
    assert_eq!(lacking.code, Some(0));

    let whole = Run::new(&reference(), "stream", &[&vectors]);
    assert_eq!(whole.results()["verdict"], "green", "{}", whole.said);
}

#[test]
fn a_run_that_does_not_finish_leaves_no_earlier_verdict() {
    for (port, profile, flag, code) in [
        ("true", "sensor", "--seed=0", 3),
        (&reference(), "sensor", "--known=nowhere", 2),
        (&reference(), "senser", "--seed=0", 2),
    ] {
        let earlier = Run::new(&reference(), "sensor", &["--only=keys:1"]);
        let count_files = |run: &Run| run.folder.path().read_dir().unwrap().count();
        assert_eq!(count_files(&earlier), 5);
        let later = Run::in_folder(earlier.folder, port, profile, &[flag]);
        assert_eq!(later.code, Some(code));
        assert_eq!(count_files(&later), 0);
    }
}

#[test]
fn only_selects_an_area_and_the_badge_counts_what_it_leaves_out() {
    let total = |run: &Run| {
        let badge: Value = serde_json::from_str(&run.file("badge.json")).unwrap();
        let (_, total) = badge["message"]
            .as_str()
            .unwrap()
            .split_once(" of ")
            .unwrap();
        let total = total.strip_suffix(", link not tested").unwrap();
        total.parse::<usize>().unwrap()
    };
    let area = Run::new(&reference(), "client", &["--only=openData"]);
    let passed = area.cases_with("PASS").len();
    assert!(
        area.said.contains(&format!("| openData | {passed} |")),
        "{}",
        area.said
    );
    assert!(total(&area) > passed);

    let nothing = Run::new(&reference(), "client", &["--only=soak"]);
    nothing.assert_incomplete("--only matches no case or area of client@0.3");
    assert_eq!(nothing.code, Some(2));
    assert_eq!(total(&nothing), total(&area));
}

#[test]
fn a_timeline_shows_what_the_node_was_asked_and_what_it_did() {
    let ignores_pings = misled(r#"s/"bytes":"0802000700"/"bytes":""/"#);
    let run = Run::new(&ignores_pings, "client", &["--only=basics-unknown-parts"]);
    for event in ["peer 2 sends PING", "the node sends peer 2 ", "ACK\n"] {
        assert!(run.said.contains(event), "{event}: {}", run.said);
    }
    let gives_up = edited(r#"s/"state":"expired"/"state":"delivered"/"#);
    let run = Run::new(&gives_up, "sensor", &["--only=basics-message-expires"]);
    assert!(run.said.contains(r#" as "delivered""#), "{}", run.said);
}
