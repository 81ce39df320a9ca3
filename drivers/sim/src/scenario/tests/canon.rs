use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::scenario::{Deed, Files, expand, explain, parse};

/// The expected failures. All other scenarios pass.
const WAITING: [&str; 1] = ["03-broadcast"];
/// Those that read a data set which the repository does not hold.
const NEED_DATA: [&str; 1] = ["19a-school"];

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("scenarios")
}

fn scenarios() -> Vec<PathBuf> {
    let mut paths: Vec<_> = std::fs::read_dir(folder())
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.extension().is_some_and(|e| e == "toml"))
        .collect();
    paths.sort();
    paths
}

#[test]
fn the_numbered_are_there_and_can_be() {
    let mut numbers = BTreeSet::new();
    for path in scenarios() {
        let stem = path.file_stem().unwrap().to_str().unwrap();
        // Scenarios for finding planted bugs are not numbered.
        let Ok(number) = stem[..2].parse::<u32>() else {
            continue;
        };
        numbers.insert(number);
        if !NEED_DATA.contains(&stem) {
            check(&path);
        }
    }
    assert_eq!(numbers, (1..=21).collect());
}

#[test]
#[ignore = "needs the data sets in TOM_SIM_DATA"]
fn with_data_sets_the_other_numbered_can_be() {
    for stem in NEED_DATA {
        check(&folder().join(format!("{stem}.toml")));
    }
}

fn check(path: &Path) {
    let stem = path.file_stem().unwrap().to_str().unwrap();
    let text = std::fs::read_to_string(path).unwrap();
    let scenario = parse(&text, path.to_str().unwrap()).unwrap_or_else(|error| panic!("{error}"));
    assert_eq!(scenario.scenario.name, stem);
    let waits = WAITING.contains(&stem);
    assert_eq!(scenario.scenario.xfail.is_some(), waits, "{stem}");
    assert!(scenario.assert.len() >= 3, "{stem} asserts too little");
    let files = Files::of(path);
    let schedule = expand(&scenario, 1, &files).unwrap();
    let sends = schedule.externals.iter();
    let sends = sends
        .filter(|e| matches!(e.deed, Deed::Send { .. }))
        .count();
    assert!(
        (10..20_000).contains(&sends),
        "{stem} sends {sends} messages"
    );
    let again = parse(
        &explain(&scenario, 1, &files, false).unwrap(),
        path.to_str().unwrap(),
    );
    assert_eq!(again.unwrap(), scenario, "{stem}");
}
