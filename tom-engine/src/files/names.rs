//! Names that some disks cannot hold, and names to use instead. Spec: files, "Names".

use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::{format, vec::Vec};

use crate::wire::manifest::{Entry, MAX_COMPONENT};

/// Windows, FAT and exFAT bar these.
const BARRED: [char; 7] = ['<', '>', ':', '"', '|', '?', '*'];
/// Windows drops these from the end of a name.
const BARRED_AT_END: [char; 2] = ['.', ' '];
/// Windows takes these for devices, whatever their extension. So it does `com` and `lpt` with a digit.
const DEVICES: [&str; 6] = ["con", "prn", "aux", "nul", "conin$", "conout$"];
const STAND_IN: &str = "_";
/// A longer end of a name is not kept apart as its extension.
const MAX_EXTENSION: usize = 16;

/// Why some disk may refuse a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Flaw {
    Has(char),
    EndsIn(char),
    IsDevice,
}

impl Flaw {
    fn of(name: &str) -> Option<Self> {
        if let Some(barred) = name.chars().find(|letter| BARRED.contains(letter)) {
            return Some(Self::Has(barred));
        }
        let last = name.chars().next_back()?;
        if BARRED_AT_END.contains(&last) {
            return Some(Self::EndsIn(last));
        }
        is_device(name).then_some(Self::IsDevice)
    }
}

fn is_device(name: &str) -> bool {
    let stem = name.split('.').next().unwrap_or_default();
    let stem = stem.trim_end().to_lowercase();
    match stem.as_bytes() {
        [b'c', b'o', b'm', digit] | [b'l', b'p', b't', digit] => digit.is_ascii_digit(),
        _ => DEVICES.contains(&stem.as_str()),
    }
}

pub(super) fn last_component(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or_default()
}

/// An entry whose name has to be tried on the disk.
#[derive(Debug)]
pub(super) struct Doubt {
    pub(super) path: String,
    /// A later entry whose path differs only in case.
    pub(super) twin: Option<String>,
}

/// One entry for each kind of flaw, and the first twins. A disk that takes those takes the others too.
pub(super) fn doubts(entries: &[Entry]) -> Vec<Doubt> {
    let mut doubts = Vec::new();
    let mut flaws = Vec::new();
    for entry in entries {
        if let Some(flaw) = Flaw::of(last_component(&entry.path))
            && !flaws.contains(&flaw)
        {
            flaws.push(flaw);
            doubts.push(Doubt {
                path: entry.path.clone(),
                twin: None,
            });
        }
    }
    doubts.extend(first_twins(entries));
    doubts
}

fn first_twins(entries: &[Entry]) -> Option<Doubt> {
    let mut seen = BTreeSet::new();
    let later = entries
        .iter()
        .find(|entry| !seen.insert(entry.path.to_lowercase()))?;
    let folded = later.path.to_lowercase();
    let earlier = entries
        .iter()
        .find(|entry| entry.path.to_lowercase() == folded)?;
    Some(Doubt {
        path: earlier.path.clone(),
        twin: Some(later.path.clone()),
    })
}

/// The name without its flaws.
fn portable(name: &str) -> String {
    let mut name = name.replace(BARRED, STAND_IN);
    if name.ends_with(BARRED_AT_END) {
        name.pop();
        name.push_str(STAND_IN);
    }
    if is_device(&name) {
        name.insert_str(0, STAND_IN);
    }
    name
}

/// A name that any disk can hold: `a_b.pdf` for `a:b.pdf`, and `a_b (2).pdf` if `copy` is 2.
pub(super) fn substitute(name: &str, copy: u32) -> String {
    let name = portable(name);
    if copy == 0 {
        return name;
    }
    let dot = name
        .rfind('.')
        .filter(|dot| *dot > 0 && name.len() - dot <= MAX_EXTENSION);
    let (stem, extension) = name.split_at(dot.unwrap_or(name.len()));
    let end = format!(" ({copy}){extension}");
    let stem = &stem[..stem.floor_char_boundary(MAX_COMPONENT - end.len())];
    format!("{stem}{end}")
}

/// Gives the entries of a manifest paths that any disk can hold and tell apart. A restart chooses the same again.
pub(super) fn make_portable(entries: &mut [Entry]) {
    let mut taken = BTreeSet::new();
    let mut paths: Vec<String> = Vec::new();
    // One count for all entries, so that many twins cost no more than as many others.
    let mut copies = 0;
    for entry in entries.iter() {
        let (parent, name) = entry.path.rsplit_once('/').unwrap_or(("", &entry.path));
        let folder = match entries.binary_search_by(|other| other.path.as_str().cmp(parent)) {
            Ok(parent_at) => format!("{}/", paths[parent_at]),
            Err(_is_top) => String::new(),
        };
        let mut path = format!("{folder}{}", substitute(name, 0));
        while !taken.insert(path.to_lowercase()) {
            copies += 1;
            path = format!("{folder}{}", substitute(name, copies));
        }
        paths.push(path);
    }
    for (entry, path) in entries.iter_mut().zip(paths) {
        entry.path = path;
    }
}

#[test]
fn a_substitute_has_no_flaw_and_keeps_its_extension() {
    for (name, copy, expected) in [
        ("scan.pdf", 1, "scan (1).pdf"),
        (".profile", 2, ".profile (2)"),
        ("10:30?.txt", 0, "10_30_.txt"),
        ("etc.", 0, "etc_"),
        ("Com1.tar.gz", 0, "_Com1.tar.gz"),
    ] {
        assert_eq!(substitute(name, copy), expected);
        assert_eq!(Flaw::of(expected), None);
    }
    assert!(substitute(&"é".repeat(127), 1_000).len() <= MAX_COMPONENT);
}
