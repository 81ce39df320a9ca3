//! A command that only lists leaves the folder of a stopped node as it is.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use super::*;
use crate::common::SOMEBODY;

/// Each with a word of what it lists. Those without one need a running node, and say so.
const COMMANDS: [(&[&str], Option<&str>); 15] = [
    (&["block"], Some(SOMEBODY)),
    (&["config"], Some("max-waiting")),
    (&["get"], Some("")),
    (&["id"], Some("tom1")),
    (&["names"], Some("Ann")),
    (&["outbox"], Some("Ann")),
    (&["port"], Some("org.example")),
    (&["verify", "Ann"], Some(" ")),
    (&["find", "web"], None),
    (&["grants"], None),
    (&["group", "list"], None),
    (&["group", "members", "club"], None),
    (&["invite"], None),
    (&["peers"], None),
    (&["status"], None),
];

fn files_below(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            files.extend(files_below(&path));
        } else {
            files.insert(path.clone(), fs::read(path).unwrap_or_default());
        }
    }
    files
}

#[test]
fn no_command_that_lists_changes_a_file() {
    let dir = Dir::new("listed");
    let node = Node::start(&dir, &LOCAL);
    ok(&dir, &["name", "Ann", SOMEBODY]);
    dir.run(&["send", "Ann", "it waits", "--wait", "0"]);
    ok(&dir, &["grant", "Ann", "web"]);
    ok(&dir, &["port", "org.example", "--allow", "Ann"]);
    ok(&dir, &["group", "create", "club"]);
    ok(&dir, &["block", "Ann"]);
    ok(&dir, &["stop"]);
    drop(node);

    let before = files_below(dir.path());
    for (command, word) in COMMANDS {
        for format in [&[][..], &["--json"]] {
            let (code, out, err) = dir.run(&[format, command].concat());
            let after = files_below(dir.path());
            let paths = before.keys().chain(after.keys());
            let changed: Vec<_> = paths
                .filter(|it| before.get(*it) != after.get(*it))
                .collect();
            assert!(changed.is_empty(), "{command:?} changes {changed:?}");
            if let Some(word) = word.filter(|_| format.is_empty()) {
                assert!(code == 0 && out.contains(word), "{command:?}: {out}{err}");
            }
        }
    }
}
