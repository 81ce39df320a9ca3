//! A port is tested for what it claims in its reply to `hello`.
#![cfg(unix)]

use std::process::Command;

use serde_json::json;

use crate::common::edited;

/// The reference with these claims.
fn claiming(version: &str, profiles: &[&str]) -> String {
    let profiles = json!(profiles);
    edited(&format!(
        r#"s/"spec":"0.3"/"spec":"{version}"/;s/"profiles":\[[^]]*\]/"profiles":{profiles}/"#
    ))
}

/// The exit code, and all that was printed.
fn suite(command: &str, port: &str, flags: &[&str]) -> (Option<i32>, String) {
    let ran = Command::new(env!("CARGO_BIN_EXE_tom-conformance"))
        .args([command, "--port", port])
        .args(flags)
        .output()
        .unwrap();
    let said = String::from_utf8([ran.stdout, ran.stderr].concat()).unwrap();
    (ran.status.code(), said)
}

#[test]
fn only_the_claimed_profile_runs() {
    let folder = tempfile::tempdir().unwrap();
    let out = format!("--out={}", folder.path().display());
    let port = claiming("0.3", &["client"]);
    let (code, said) = suite("run", &port, &["--only=keys:1", &out]);
    assert_eq!(code, Some(0), "{said}");
    assert_eq!(said.matches(", profile ").count(), 1, "{said}");
    let report = std::fs::read_to_string(folder.path().join("results.md")).unwrap();
    assert!(report.contains("client@0.3"), "{report}");
}

#[test]
fn each_of_several_claims_gets_its_own_reports() {
    let folder = tempfile::tempdir().unwrap();
    let out = format!("--out={}", folder.path().display());
    let claims = ["stream", "sensor", "client"];
    let (code, said) = suite("run", &claiming("0.3", &claims), &["--only=keys:1", &out]);
    assert_eq!(code, Some(0), "{said}");
    let report = |name: &str| folder.path().join(name).join("results.md");
    for (name, profile) in [
        ("sensor", "sensor@0.3"),
        ("client", "client@0.3"),
        ("stream", "stream@0.3"),
    ] {
        let text = std::fs::read_to_string(report(name)).unwrap();
        assert!(text.contains(profile), "{text}");
    }
    assert_eq!(folder.path().read_dir().unwrap().count(), 3);

    assert_eq!(suite("run", "true", &[&out, "--profile=sensor"]).0, Some(3));
    assert!(!report("client").exists(), "an earlier verdict is left");
}

#[test]
fn a_failure_in_one_profile_fails_the_run() {
    // A client is asked to read invites, and runs before the add-on, in which nothing fails.
    let port = edited(
        r#"s/"profiles":\[[^]]*\]/"profiles":["client","stream"]/;s/"places":\[/&"nowhere:1",/"#,
    );
    let (code, said) = suite("run", &port, &["--only=invite"]);
    assert!(said.contains("client@0.3: RED"), "{said}");
    assert_eq!(code, Some(1));
}

#[test]
fn watch_runs_what_is_claimed() {
    let folder = tempfile::tempdir().unwrap();
    let folder = format!("--folder={}", folder.path().display());
    let flags = ["--runs=1", "--only=keys:1", &folder];
    let (code, said) = suite("watch", &claiming("0.3", &["sensor", "client"]), &flags);
    assert_eq!(code, Some(0), "{said}");
    assert!(said.contains("sensor@0.3: ") && said.contains("client@0.3: "));

    let (code, said) = suite("watch", &claiming("0.7", &["client"]), &flags);
    assert_eq!(code, Some(1), "{said}");
    assert!(said.contains(r#"version "0.7""#), "{said}");
}

#[test]
fn an_unknown_version_is_refused_with_the_remedy() {
    let port = claiming("0.7", &["client"]);
    for flag in ["--seed=0", "--profile=client", "--profile=client@0.3"] {
        let (code, said) = suite("run", &port, &[flag, "--only=malformed-"]);
        assert_eq!(code, Some(3), "{flag}: {said}");
        assert!(said.contains(r#"version "0.7""#), "{said}");
        assert!(said.contains(r#""spec":"0.3""#), "{said}");
    }
}

#[test]
fn no_claim_or_an_unknown_one_is_refused_with_the_remedy() {
    for (claims, fault) in [
        (&[][..], "claims no profile"),
        (&["sensor", "clinet"], r#"claims "clinet""#),
    ] {
        let (code, said) = suite("run", &claiming("0.3", claims), &[]);
        assert_eq!(code, Some(3), "{said}");
        assert!(said.contains(fault) && said.contains("--profile"), "{said}");
    }
}
