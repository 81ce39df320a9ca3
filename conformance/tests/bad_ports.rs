//! A port that misbehaves is told as what it does, in time, and the other cases still run.
#![cfg(unix)]

use std::path::Path;
use std::process::Command;

use serde_json::Value;

use crate::common::{count, edited, outcomes, vectors};

/// The first so many vectors of a file that fit, as a file of their own.
fn first_vectors(name: &str, most: usize, fits: fn(&Value) -> bool) -> Value {
    let mut file = vectors(name);
    file["testGroups"].as_array_mut().unwrap().truncate(1);
    let tests = file["testGroups"][0]["tests"].as_array_mut().unwrap();
    tests.retain(fits);
    tests.truncate(most);
    for (number, test) in (1..).zip(tests.iter_mut()) {
        test["tcId"] = number.into();
    }
    file["numberOfTests"] = tests.len().into();
    file
}

/// A port whose answer to the second question is `second`, and which says that it can do nothing else.
fn port(directory: &Path, second: &str) -> String {
    let script = format!(
        "n=0\nwhile read -r line; do\n n=$((n + 1))\n id=${{line##*\\\"id\\\":}}; id=${{id%%[!0-9]*}}\n \
         case \"$line\" in\n *hello*) echo \"{{\\\"id\\\":$id,\\\"name\\\":\\\"x\\\",\\\"version\\\":\\\"1\\\",\
         \\\"language\\\":\\\"sh\\\",\\\"spec\\\":\\\"0.3\\\",\\\"profiles\\\":[]}}\";;\n \
         *) if [ $n = 2 ]; then {second}; else \
         echo \"{{\\\"id\\\":$id,\\\"unsupported\\\":\\\"no\\\"}}\"; fi;;\n esac\ndone\n"
    );
    let path = directory.join("port.sh");
    std::fs::write(&path, script).unwrap();
    format!("sh {}", path.display())
}

/// A handful is enough to see whether the others still run.
fn results(command: &str) -> Vec<Value> {
    outcomes(command, &first_vectors("keys", 6, |_| true))
}

fn told(second: &str) -> (String, Vec<Value>) {
    let directory = tempfile::tempdir().unwrap();
    let results = results(&port(directory.path(), second));
    let failed = results.iter().find(|case| case["status"] == "FAIL");
    let got = failed.map(|case| case["diff"]["got"].to_string());
    (got.unwrap_or_default(), results)
}

#[test]
fn a_port_that_hangs_crashes_or_prints_rubbish_fails_where_it_does() {
    for (second, says) in [
        ("exec sleep 60", "did not answer within 3000 ms"),
        ("exit 7", "the port ended (exit status: 7)"),
        ("echo hello", "wrote no answer"),
        ("echo []", "wrote no answer"),
        ("echo '{\\\"id\\\":1}'", "wrote no answer"),
        ("echo '{\\\"id\\\":999,\\\"drop\\\":3}'", "`id` is 999"),
    ] {
        let (got, results) = told(&second.replace("\\\"", "\""));
        assert!(got.contains(says), "{second}: {got}");
        let all = results.len();
        assert!(all > 5, "{all}");
        // Started again, it falls over again at its second question: all others are answered.
        let unsupported = count(&results, "UNSUPPORTED");
        assert!(
            unsupported * 2 >= all - 1,
            "{second}: {unsupported} of {all}"
        );
        assert_eq!(count(&results, "FAIL"), all - unsupported, "{second}");
    }
}

#[test]
fn a_port_that_writes_without_end_is_ended() {
    let (got, results) = told("yes");
    assert!(
        got.contains("wrote no answer") || got.contains("without being asked"),
        "{got}"
    );
    assert!(count(&results, "UNSUPPORTED") > 0);
}

#[test]
fn a_port_that_says_too_much_is_caught_at_the_next_question() {
    let twice = r#"echo "{\"id\":$id,\"unsupported\":\"a\"}"; echo "{\"id\":$id,\"unsupported\":\"b\"}"; sleep 0.3"#;
    let (got, _) = told(twice);
    assert!(
        got.contains("without being asked") || got.contains("`id` is"),
        "{got}"
    );
}

#[test]
fn a_port_that_falls_over_each_time_fails_every_case() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("port.sh");
    let hello = r#"{"id":1,"name":"x","version":"1","language":"sh","spec":"0.3","profiles":[]}"#;
    let flag = directory.path().join("said");
    let script = format!(
        "if [ -e {0} ]; then exit 1; fi\ntouch {0}\nread -r line\necho '{hello}'\n",
        flag.display()
    );
    std::fs::write(&path, script).unwrap();
    let results = results(&format!("sh {}", path.display()));
    assert_eq!(count(&results, "FAIL"), results.len());
}

/// A request longer than a pipe holds, to a port that has stopped reading.
#[test]
fn a_port_that_does_not_read_keeps_nobody_waiting() {
    let is_long = |case: &Value| case["ask"]["bytes"].as_str().unwrap().len() > 100_000;
    let file = first_vectors("envelope", 1, is_long);
    let hello = r#"{"id":1,"name":"x","version":"1","language":"sh","spec":"0.3","profiles":[]}"#;
    let directory = tempfile::tempdir().unwrap();
    let script = directory.path().join("port.sh");
    std::fs::write(
        &script,
        format!("read -r line\necho '{hello}'\nexec sleep 20\n"),
    )
    .unwrap();
    let command = format!("sh {}", script.display());
    let got = outcomes(&command, &file)[0]["diff"]["got"].to_string();
    assert!(got.contains("did not answer"), "{got}");
}

#[test]
fn a_port_that_does_not_start_is_no_result() {
    let ran = Command::new(env!("CARGO_BIN_EXE_tom-conformance"))
        .args(["run", "--port=/there/is/no/such/port"])
        .output()
        .unwrap();
    assert_eq!(ran.status.code(), Some(3));
    assert!(String::from_utf8_lossy(&ran.stderr).contains("does not start"));
}

#[test]
fn each_malformed_reply_fails_one_case_and_names_its_field() {
    let file = vectors("keys");
    let results = outcomes(&edited(r#"s/"refused":true/"refused":"yes"/"#), &file);
    let refusals = file.to_string().matches(r#""refused":true"#).count();
    assert!(refusals > 50, "{refusals}");
    assert_eq!(count(&results, "FAIL"), refusals);
    for failed in results.iter().filter(|case| case["status"] == "FAIL") {
        let got = failed["diff"]["got"].to_string();
        assert!(got.contains("`refused`"), "{got}");
    }
}

#[test]
fn a_broken_vector_file_is_told_with_its_name_and_place() {
    let directory = tempfile::tempdir().unwrap();
    let good = vectors("keys").to_string();
    for (from, to, says) in [
        ("\"numberOfTests\":", "\"numberOfTests\":9", "numberOfTests"),
        ("\"result\":\"valid\"", "\"result\":\"fine\"", "fine"),
        ("\"tcId\":3,", "\"tcId\":4,", "tcId 4 stands in place 3"),
        ("\"algorithm\"", "\"algorhythm\"", "algorithm"),
        ("\"specRef\":\"identity.md#", "\"specRef\":\"", "specRef"),
    ] {
        let path = directory.path().join("broken.json");
        let broken = good.replacen(from, to, 1);
        assert_ne!(broken, good, "{from}");
        std::fs::write(&path, broken).unwrap();
        let command = Command::new(env!("CARGO_BIN_EXE_tom-conformance"))
            .args(["run", "--profile=sensor", "--port", "true", "--vectors"])
            .arg(directory.path())
            .output()
            .unwrap();
        let told = String::from_utf8_lossy(&command.stderr).into_owned();
        assert_eq!(command.status.code(), Some(2), "{told}");
        assert!(told.contains("broken.json"), "{told}");
        assert!(told.contains(says), "{says}: {told}");
    }
}
