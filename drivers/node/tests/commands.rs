//! What the command says, and how it exits.

use crate::common::{Dir, LOCAL, Node, SOMEBODY, run, status, tom, wait_for};
use serde_json::Value;

#[test]
fn wrong_input_exits_with_2_and_says_what_to_do() {
    let dir = Dir::new("wrong");
    let data = ["--data", dir.text()];
    let cases: [(&[&str], &str); 10] = [
        (&[], "Usage"),
        (&["fly"], "unrecognized subcommand"),
        (&["send", "nonsense", "hi"], "copy all of it"),
        (&["send", SOMEBODY], "tom send WHO TEXT"),
        (&["send", SOMEBODY, ""], "the text is empty"),
        (&["node", "--peer", "somebody"], "ADDRESS@HOST:PORT"),
        (&["node", "--listen", "here"], "--listen"),
        (&["decode", "0x01"], "not hexadecimal"),
        (&["decode", "012"], "one is missing"),
        (&["decode", ""], "no bytes"),
    ];
    for (args, says) in cases {
        let all: Vec<&str> = data.iter().chain(args).copied().collect();
        let (code, out, err) = run(if args.is_empty() { &[] } else { &all });
        assert_eq!(code, 2, "{args:?}: {err}");
        assert!(err.contains(says), "{args:?} says: {err}");
        assert_eq!(out, "", "{args:?}");
    }
}

#[test]
fn an_error_in_json_is_an_object() {
    let (code, _, err) = run(&["--json", "decode", "zz"]);
    assert_eq!(code, 2);
    let error: Value = serde_json::from_str(&err).unwrap();
    assert!(error["error"].as_str().unwrap().contains("hexadecimal"));
}

#[test]
fn a_message_to_oneself_is_wrong_input() {
    let dir = Dir::new("self");
    let (_, me, _) = dir.run(&["id"]);
    let (code, _, err) = dir.run(&["send", me.trim(), "hi"]);
    assert_eq!(code, 2);
    assert!(err.contains("this node itself"), "{err}");
}

#[test]
fn an_identity_is_made_once_and_only_its_owner_can_read_it() {
    let dir = Dir::new("id");
    let (code, first, _) = dir.run(&["id"]);
    assert_eq!(code, 0);
    assert_eq!(first.trim().len(), 63);
    let (_, json, _) = dir.run(&["--json", "id"]);
    let json: Value = serde_json::from_str(&json).unwrap();
    assert_eq!(json["address"], first.trim());
    let file = dir.path().join("identity");
    assert_eq!(json["file"], file.to_str().unwrap());
    #[cfg(unix)]
    {
        use std::os::unix::fs::PermissionsExt;
        let mode = |path: &std::path::Path| path.metadata().unwrap().permissions().mode() & 0o777;
        assert_eq!((mode(&file), mode(dir.path())), (0o600, 0o700));
        std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o644)).unwrap();
        let (code, _, err) = dir.run(&["id"]);
        assert_eq!(code, 1);
        assert!(err.contains("chmod 600"), "{err}");
        std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o600)).unwrap();
    }
    std::fs::write(&file, "something else").unwrap();
    let (code, _, err) = dir.run(&["id"]);
    assert_eq!(code, 1);
    assert!(err.contains("restore it"), "{err}");
}

#[test]
fn status_without_a_node_says_how_to_start_one() {
    let dir = Dir::new("status");
    let (code, out, err) = dir.run(&["status"]);
    assert_eq!((code, out.as_str()), (1, ""));
    assert!(err.contains("start one with `tom node`"), "{err}");
}

#[test]
fn a_failure_without_a_code_of_its_own_has_the_general_one() {
    let dir = Dir::new("failed");
    std::fs::create_dir_all(dir.path().join("names")).unwrap();
    let (code, _, err) = dir.run(&["--json", "names"]);
    assert!(code == 1 && err.contains(r#""code":"failed""#), "{err}");
}

#[test]
fn status_tells_of_the_running_node_and_a_second_one_is_refused() {
    let dir = Dir::new("running");
    let node = Node::start(&dir, &["--listen", "127.0.0.1:0"]);
    let (code, out, _) = dir.run(&["--json", "status"]);
    assert_eq!(code, 0);
    let status: Value = serde_json::from_str(&out).unwrap();
    assert_eq!(status["listen"], node.listen);
    assert_eq!(status["counters"]["bugs"], 0);
    let (code, out, _) = dir.run(&["status"]);
    assert_eq!(code, 0);
    assert!(out.contains(node.peer.split('@').next().unwrap()), "{out}");
    let (code, _, err) = dir.run(&["node"]);
    assert_eq!(code, 1);
    assert!(err.contains("already"), "{err}");
}

#[test]
fn a_killed_node_leaves_nothing_that_stops_the_next() {
    let dir = Dir::new("killed");
    drop(Node::start(&dir, &["--listen", "127.0.0.1:0"]));
    assert!(
        dir.path().join("control").exists(),
        "a killed process cannot tidy up"
    );
    let _next = Node::start(&dir, &["--listen", "127.0.0.1:0"]);
    assert_eq!(dir.run(&["status"]).0, 0);
}

/// On a shared disk, the lock of a node on another machine holds, but its socket does not answer.
#[cfg(unix)]
#[test]
fn a_node_on_another_machine_keeps_its_socket() {
    let dir = Dir::new("shared-disk");
    drop(Node::start(&dir, &["--listen", "127.0.0.1:0"]));
    // A node in a read-only folder locks the first.
    for name in ["identity", "identity.lock"] {
        let lock = std::fs::File::open(dir.path().join(name)).unwrap();
        lock.lock().unwrap();
        let (code, _, err) = dir.run(&["node", "--no-store", "--listen", "127.0.0.1:0"]);
        assert!(code == 1 && err.contains("another machine"), "{err}");
        assert!(dir.path().join("control").exists());
        lock.unlock().unwrap();
    }
}

#[test]
fn a_message_nobody_proves_exits_with_3_and_is_never_called_failed() {
    let dir = Dir::new("nobody");
    let (code, out, _) = dir.run(&["send", SOMEBODY, "hi", "--wait", "1"]);
    assert_eq!(code, 3);
    assert!(out.contains("not proven delivered: pending"), "{out}");
    assert!(!out.contains("fail"), "{out}");
}

#[test]
fn completions_are_made_for_every_shell() {
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let (code, out, _) = run(&["completions", shell]);
        assert_eq!(code, 0);
        assert!(out.contains("decode") && out.contains("peer"), "{shell}");
    }
}

#[cfg(feature = "cli")]
#[test]
fn manual_pages_are_made_for_every_command() {
    let dir = Dir::new("man");
    std::fs::create_dir_all(dir.path()).unwrap();
    assert_eq!(run(&["man-pages", dir.text()]).0, 0);
    let page = |name| std::fs::read_to_string(dir.path().join(name)).unwrap();
    assert!(page("tom.1").contains(r"tom\-send(1)"));
    assert!(page("tom-send.1").contains(r"\-\-wait"));
}

#[test]
fn the_log_goes_to_stderr_on_demand_and_leaves_json_intact() {
    let (ann, ben) = (Dir::new("log-a"), Dir::new("log-b"));
    let node = Node::start(&ann, &LOCAL);
    let send = [
        "--json",
        "send",
        "--wait",
        "60",
        node.address(),
        "a private text",
    ];
    let send = [&send[..], &LOCAL, &["--peer", &node.peer]].concat();
    for (level, is_logged) in [("warn", false), ("debug", true)] {
        let (code, out, err) = ben.run(&[&["--log", level], &send[..]].concat());
        assert_eq!(code, 0, "{err}");
        assert_eq!(err.contains("link up"), is_logged, "{err}");
        assert!(!err.contains("private text"), "{err}");
        let lines = out.lines().map(serde_json::from_str::<Value>);
        let lines: Vec<Value> = lines.map(Result::unwrap).collect();
        assert_eq!(lines.last().unwrap()["delivered"], true);
    }
}

#[test]
fn words_reach_somebody_only_where_they_were_given_as_a_name() {
    let (ann, ben, cat) = (Dir::new("word-a"), Dir::new("word-b"), Dir::new("word-c"));
    let node = Node::start(&ann, &LOCAL);
    let words = "amber-river-song";
    assert_eq!(ben.run(&["name", words, node.address()]).0, 0);
    let send = [&["send", words, "hi", "--peer", &node.peer][..], &LOCAL].concat();
    assert_eq!(ben.run(&send).0, 0);
    assert_eq!(cat.run(&send).0, 2);
}

#[test]
fn a_service_runs_the_node_as_it_was_asked_for() {
    let dir = Dir::new("100% a \"service\"");
    let install = ["--data", dir.text(), "service", "install"];
    let invite = format!("tom://{SOMEBODY}@192.0.2.7:1?name=Zo%C3%AB");
    let flags = ["--join", &invite, "--name", "a $HOME", "--lan"];
    let (code, unit, err) = run(&[&install[..], &["--print"], &flags].concat());
    assert_eq!(code, 0, "{err}");
    let data = dir.text().replace('%', "%%").replace('"', "\\\"");
    let line = unit
        .lines()
        .find(|line| line.starts_with("ExecStart="))
        .unwrap();
    assert!(
        line.contains(&format!(r#""--data={data}" "node""#)),
        "{line}"
    );
    for flag in [r#""--name=a $$HOME""#, r#""--lan""#, "?name=Zo%%C3%%AB\""] {
        assert!(line.contains(flag), "{line}");
    }
    assert!(unit.contains("Restart=on-failure") && unit.contains("WantedBy=default.target"));
    // Where systemctl is missing there is no systemd, and another way is told.
    let none = tom()
        .env("PATH", "")
        .args(install)
        .args(flags)
        .output()
        .unwrap();
    let err = String::from_utf8(none.stderr).unwrap();
    assert_eq!(none.status.code(), Some(1));
    assert!(
        err.contains("does not run systemd") && err.contains("@reboot"),
        "{err}"
    );
    assert!(err.contains(r"Zo\%C3\%AB'"), "{err}");
    let (code, _, err) = run(&[&install[..], &["--peer", "nobody@192.0.2.7:1"]].concat());
    assert!(code == 2 && err.contains("`nobody` is no name"), "{err}");
}

#[test]
fn no_character_of_a_path_ends_a_line_of_the_service() {
    let dir = Dir::new("a\r\n\x1b\u{ffff}b");
    let (code, unit, err) = dir.run(&["service", "install", "--print"]);
    assert_eq!(code, 0, "{err}");
    assert!(
        unit.contains(r#"a\x0d\x0a\x1b\xef\xbf\xbfb" "node""#),
        "{unit}"
    );
    let advice = |dir: &Dir| {
        let install = ["--data", dir.text(), "service", "install"];
        let output = tom().env("PATH", "").args(install).output().unwrap();
        String::from_utf8(output.stderr).unwrap()
    };
    assert!(advice(&dir).ends_with("run `tom node`\n"));
    assert!(advice(&Dir::new(r"a\%b")).contains(r"a\''\%b' node"));
}

#[test]
#[cfg(unix)]
fn an_input_without_end_is_refused() {
    let dir = Dir::new("endless");
    for args in [
        &["decode", "-"][..],
        &["sub", "news", "--secret-file", "/dev/zero"],
        &["lock", "--passphrase-file", "/dev/zero"],
        &["lock", "--passphrase-file", "-"],
    ] {
        let mut command = tom();
        command.args(["--data", dir.text()]).args(args);
        command.stdin(std::fs::File::open("/dev/zero").unwrap());
        let err = String::from_utf8(command.output().unwrap().stderr).unwrap();
        assert!(err.contains("more than 1048576 bytes"), "{args:?}: {err}");
    }
}

#[test]
fn json_has_no_character_that_steers_a_terminal() {
    let text = "é\x7f\u{9b}\u{202e}\u{2066}\u{2028}";
    let escaped = r"é\u007f\u009b\u202e\u2066\u2028";
    let (a_dir, b_dir) = (Dir::new("steer-a"), Dir::new("steer-b"));
    let b = Node::start(&b_dir, &["--listen", "127.0.0.1:0"]);
    let _a = Node::start(&a_dir, &["--listen", "127.0.0.1:0", "--peer", &b.peer]);
    assert_eq!(a_dir.run(&["send", "--wait", "60", b.address(), text]).0, 0);
    let (_, out, _) = b_dir.run(&["--json", "listen", "--count", "1"]);
    assert!(out.contains(escaped), "{out}");
    let message: serde_json::Value = serde_json::from_str(&out).unwrap();
    assert_eq!(message["text"], text);
    let (_, _, err) = a_dir.run(&["--json", "send", &format!("{text}x"), "hi"]);
    assert!(err.contains(escaped), "{err}");
}

#[test]
fn people_are_told_no_names_of_the_code() {
    let (a_dir, b_dir) = (Dir::new("words-a"), Dir::new("words-b"));
    let b = Node::start(&b_dir, &["--listen", "127.0.0.1:0"]);
    let _a = Node::start(&a_dir, &["--listen", "127.0.0.1:0", "--peer", &b.peer]);
    // b knows no way to them, and counts that.
    a_dir.run(&["send", SOMEBODY, "hi", "--wait", "1"]);
    wait_for("b refuses", || status(&b_dir)["drops"][0].is_object());
    let (_, told, _) = b_dir.run(&["status"]);
    assert!(told.contains("unused "), "{told}");
    for drop in status(&b_dir)["drops"].as_array().unwrap() {
        assert!(!told.contains(drop["reason"].as_str().unwrap()), "{told}");
    }
}

#[test]
fn send_says_when_its_node_stops() {
    let dir = Dir::new("send-stops");
    let node = Node::start(&dir, &["--listen", "127.0.0.1:0"]);
    std::thread::scope(|scope| {
        let send = scope.spawn(|| dir.run(&["send", SOMEBODY, "hi", "--wait", "60"]));
        wait_for("it is sent", || status(&dir)["counters"]["sent"] == 1);
        // Messages are accepted in order, so after this one the first is too.
        dir.run(&["send", SOMEBODY, "more", "--no-wait"]);
        drop(node);
        let (code, out, err) = send.join().unwrap();
        assert!(code == 3 && out.contains("has stopped"), "{out}{err}");
    });
}
