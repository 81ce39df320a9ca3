//! A node that still runs from before an upgrade is refused, is not overlooked, and can be stopped.

use std::io::{BufRead, BufReader, Write};
use std::os::unix::net::UnixListener;
use std::sync::mpsc;

use serde_json::{Value, json};

use crate::common::{Dir, LOCAL, SOMEBODY};

/// Stands in for such a node, which takes no lock. It refuses all but the `known` requests, and returns the name of
/// each that comes.
fn old_node(dir: &Dir, known: Value) -> mpsc::Receiver<String> {
    std::fs::create_dir_all(dir.path()).unwrap();
    let listener = UnixListener::bind(dir.path().join("control")).unwrap();
    let (note, names) = mpsc::channel();
    std::thread::spawn(move || {
        for socket in listener.incoming().map(Result::unwrap) {
            let (known, note) = (known.clone(), note.clone());
            std::thread::spawn(move || {
                let refusal = json!({ "error": "not a request", "input": true });
                for line in BufReader::new(&socket).lines().map_while(Result::ok) {
                    let request: Value = serde_json::from_str(&line).unwrap();
                    let name = request["do"].as_str().unwrap();
                    let _may_be_over = note.send(name.to_owned());
                    let answer = known.get(name).unwrap_or(&refusal);
                    let _may_have_gone = writeln!(&socket, "{answer}");
                }
            });
        }
    });
    names
}

fn can_be_stopped() -> Value {
    json!({ "version": { "api": 5 }, "shutdown": { "ok": true } })
}

#[test]
fn it_is_refused_with_the_remedy_and_asked_nothing_else() {
    for known in [can_be_stopped(), json!({})] {
        let dir = Dir::new("too-old");
        let names = old_node(&dir, known);
        for command in [
            &["status"][..],
            &["listen"],
            &["block", SOMEBODY],
            &["send", SOMEBODY, "hi", "--require-hybrid"],
        ] {
            let (code, _, err) = dir.run(&[&["--json"], command].concat());
            assert_eq!(code, 1, "{command:?}: {err}");
            assert!(err.contains(r#""code":"unsupported""#), "{err}");
            assert!(err.contains("end it with `tom stop`"), "{err}");
        }
        assert!(names.try_iter().all(|name| name == "version"));
    }
}

#[test]
fn stop_reaches_it() {
    let dir = Dir::new("old-stopped");
    let names = old_node(&dir, can_be_stopped());
    let (code, _, err) = dir.run(&["stop"]);
    assert_eq!(code, 0, "{err}");
    assert!(names.try_iter().any(|name| name == "shutdown"));

    let dir = Dir::new("old-unstoppable");
    let _names = old_node(&dir, json!({}));
    let (code, _, err) = dir.run(&["stop"]);
    assert!(code == 1 && err.contains("end its process"), "{err}");
}

#[test]
fn no_second_node_starts_beside_it_and_its_folder_is_not_locked() {
    let dir = Dir::new("old-beside");
    let _names = old_node(&dir, json!({}));
    for command in [&["node", LOCAL[0], LOCAL[1], "--no-lan"][..], &["lock"]] {
        let (code, _, err) = dir.run(command);
        assert!(code == 1 && err.contains("`tom stop`"), "{err}");
    }
}
