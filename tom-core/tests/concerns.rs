//! No concern is left out of what all of them get, and each imports only what lies below it.

use std::fs;
use std::path::Path;

use crate::common::{Village, Wire, small};
use tom_core::api::{Input, RecordKind};
use tom_core::config::{NetworkSettings, Settings, TraversalSettings};
use tom_core::entropy::Seed;
use tom_core::error::TableName;
use tom_core::time::Span;

/// Two durable nodes of the open network that have met. The first was reseeded before that.
fn pair(reseed: u8, prekeys: bool) -> Village {
    let mut village = Village::new(1);
    village.keep_sent = true;
    let network = NetworkSettings::default().prekeys(prekeys);
    for _ in 0..2 {
        let settings = Settings::default().open(Some(network)).durable(true);
        village.add_with(
            settings.traversal(Some(TraversalSettings::default())),
            small(),
        );
    }
    let _accepted = village.input(0, Input::Reseed(Seed::new([reseed; 32])));
    village.link(0, 1, Wire::default());
    village.run(Span::from_secs(90));
    village
}

#[test]
fn reseeding_changes_the_next_prekey() {
    let prekey = |reseed| {
        let village = pair(reseed, true);
        let mut records = village.houses[0].persisted.iter();
        let record = records.find(|(key, _)| key.kind == RecordKind::Prekey);
        record.expect("a prekey").1.clone()
    };
    assert_eq!(prekey(1), prekey(1));
    assert_ne!(prekey(1), prekey(2));
}

#[test]
fn reseeding_changes_the_nonces_of_the_overlay() {
    let sent = |reseed| pair(reseed, false).houses[0].sent.clone();
    assert_eq!(sent(1), sent(1));
    assert_ne!(sent(1), sent(2));
}

#[test]
fn a_node_of_the_open_network_reports_every_table() {
    let mut village = pair(1, true);
    let settings = Settings::default()
        .open(Some(NetworkSettings::default().roaming(true)))
        .hybrid(Some(tom_core::api::Policy::Prefer))
        .traversal(Some(TraversalSettings::default()));
    let roaming = village.add(settings);
    let usage = village.houses[roaming].node.table_usage();
    let names: Vec<_> = usage.into_iter().map(|it| it.table).collect();
    assert_eq!(names, TableName::ALL);
    assert_eq!(village.used(0, TableName::Peers), 1);
}

/// The modules that the code in a folder names after `crate::`, tests aside.
fn imports(folder: &Path) -> Vec<String> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).expect("a folder").flatten() {
        if entry.file_name().to_string_lossy().starts_with("test") {
            continue;
        }
        let Ok(code) = fs::read_to_string(entry.path()) else {
            found.extend(imports(&entry.path()));
            continue;
        };
        for path in code
            .replace("crate::open::", "crate::")
            .split("crate::")
            .skip(1)
        {
            let list = path.strip_prefix('{').and_then(|it| it.split('}').next());
            let paths = list.map_or(vec![path], |list| list.split(',').collect());
            let first = |path: &str| {
                path.trim()
                    .chars()
                    .take_while(|letter| letter.is_ascii_alphanumeric() || *letter == '_')
                    .collect()
            };
            found.extend(paths.into_iter().map(first));
        }
    }
    found
}

#[test]
fn no_concern_imports_upwards_and_no_two_import_each_other() {
    let src = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let open = fs::read_dir(src.join("open")).unwrap().flatten();
    let open = open.map(|entry| entry.path());
    let open = open.filter(|folder| folder.join("mod.rs").exists());
    let base = ["session", "routing", "delivery", "neighbour"].map(|name| src.join(name));
    let name = |folder: &Path| folder.file_name().unwrap().to_string_lossy().into_owned();
    let concerns: Vec<_> = open
        .chain(base)
        .map(|it| (name(&it), imports(&it)))
        .collect();
    for (name, used) in &concerns {
        assert!(used.iter().any(|it| it == "context"), "{name}: {used:?}");
        for above in ["dispatch", "node", "storage"] {
            assert!(used.iter().all(|it| it != above), "{name} imports {above}");
        }
        for (other, theirs) in concerns.iter().filter(|(other, _)| other != name) {
            assert!(
                !(used.contains(other) && theirs.contains(name)),
                "{name} and {other}"
            );
        }
    }
}

/// A link carries `open::PerLink` without looking inside.
#[test]
fn what_lies_below_the_concerns_names_none_of_the_open_network() {
    for line in lines_with("egress", "crate::open") {
        assert!(line.contains("crate::open::PerLink"), "{line}");
    }
}

/// The lines of the core's code under a path that hold some text, in any case. Comments do not count.
fn lines_with(path: &str, text: &str) -> Vec<String> {
    let whole = Path::new(env!("CARGO_MANIFEST_DIR")).join("src").join(path);
    let Ok(code) = fs::read_to_string(&whole) else {
        let entries = fs::read_dir(whole).expect("a folder").flatten();
        return entries
            .flat_map(|it| lines_with(&format!("{path}/{}", it.file_name().display()), text))
            .collect();
    };
    let lines = code.lines().filter_map(|it| it.split("//").next());
    lines
        .filter(|it| it.to_lowercase().contains(text))
        .map(|it| format!("{path}: {it}"))
        .collect()
}

/// PRS-1.
// Covers: PRS-1
#[test]
fn no_other_concern_names_presence() {
    let folders = [
        "open",
        "session",
        "routing",
        "delivery",
        "neighbour",
        "egress",
        "context",
    ];
    let lines = folders.map(|it| lines_with(it, "presence")).concat();
    assert!(!lines.is_empty());
    for line in lines {
        assert!(
            line.starts_with("open/presence/") || line.starts_with("open/mod.rs"),
            "{line}"
        );
    }
}

/// ACC-16.
// Covers: ACC-16
#[test]
fn nothing_sets_a_role_and_only_the_application_reads_it() {
    for file in ["config.rs", "api/input.rs"] {
        assert_eq!(lines_with(file, "role"), [""; 0]);
    }
    let readers = lines_with(".", ".role()");
    assert_eq!(
        readers.len(),
        2,
        "`Node::role` and its one step through dispatch: {readers:?}"
    );
}
