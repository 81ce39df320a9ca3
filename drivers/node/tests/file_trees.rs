//! Random trees arrive as they were sent, through real disks.

use std::collections::BTreeMap;
use std::fs::{self, File, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;

use crate::common::Dir;
use crate::services::pair;

/// More than a node lists of one sender.
const TREES: usize = 24;
const PIECE: usize = 65_536;
const OWNER_MAY_RUN: u32 = 0o100;
const GROUP_AND_OTHERS: u32 = 0o077;
const NAME: &str = "[a-cA-C0-9 ._'\":?*é語ж😀-]{0,12}[a-c語 ]";

#[derive(Clone, Debug)]
enum Body {
    File { size: usize, first_byte: u8 },
    Folder(BTreeMap<String, Tree>),
}

#[derive(Clone, Debug)]
struct Tree {
    body: Body,
    mode: u32,
    modified: SystemTime,
}

fn with_attributes(body: impl Strategy<Value = Body>) -> impl Strategy<Value = Tree> {
    let nanos_until_2037 = 0..2_100_000_000_000_000_000_u64;
    (body, 0..0o200_u32, nanos_until_2037).prop_map(|(body, bits, nanos)| {
        let owner = if matches!(body, Body::Folder(_)) {
            0o700
        } else {
            0o600
        };
        Tree {
            body,
            mode: owner | bits,
            modified: UNIX_EPOCH + Duration::from_nanos(nanos),
        }
    })
}

fn trees() -> impl Strategy<Value = Tree> {
    let size = prop_oneof![Just(0), 1..200_usize, PIECE - 40..PIECE + 2, 0..2 * PIECE];
    let file = (size, any::<u8>()).prop_map(|(size, first_byte)| Body::File { size, first_byte });
    with_attributes(file).prop_recursive(4, 16, 3, |inner| {
        with_attributes(prop::collection::btree_map(NAME, inner, 0..4).prop_map(Body::Folder))
    })
}

fn bytes_of(size: usize, first_byte: u8) -> Vec<u8> {
    (0..size)
        .map(|at| first_byte.wrapping_add((at % 251) as u8))
        .collect()
}

impl Tree {
    fn write(&self, path: &Path) {
        match &self.body {
            Body::File { size, first_byte } => {
                fs::write(path, bytes_of(*size, *first_byte)).unwrap()
            }
            Body::Folder(children) => {
                fs::create_dir(path).unwrap();
                for (name, child) in children {
                    child.write(&path.join(name));
                }
            }
        }
        fs::set_permissions(path, Permissions::from_mode(self.mode)).unwrap();
        File::open(path)
            .unwrap()
            .set_modified(self.modified)
            .unwrap();
    }

    /// `allowed` has the rights that the umask leaves.
    fn assert_is_at(&self, path: &Path, allowed: u32) {
        let about = fs::metadata(path).unwrap();
        assert_eq!(about.modified().unwrap(), self.modified, "{path:?}");
        let mut mode = self.mode & allowed;
        match &self.body {
            Body::File { size, first_byte } => {
                assert!(
                    fs::read(path).unwrap() == bytes_of(*size, *first_byte),
                    "{path:?}"
                );
                if mode & OWNER_MAY_RUN == 0 {
                    mode &= 0o666;
                }
            }
            Body::Folder(children) => {
                assert_eq!(
                    fs::read_dir(path).unwrap().count(),
                    children.len(),
                    "{path:?}"
                );
                for (name, child) in children {
                    child.assert_is_at(&path.join(name), allowed);
                }
            }
        }
        assert_eq!(about.permissions().mode() & 0o777, mode, "{path:?}");
    }
}

#[test]
fn random_trees_of_one_command_keep_their_names_bytes_times_and_modes() {
    let (ann, ben) = pair();
    let desk = Dir::new("trees");
    let out = desk.path().join("out");
    let into = desk.path().join("not/made/yet");
    fs::create_dir_all(&out).unwrap();
    let allowed = fs::metadata(&out).unwrap().permissions().mode() | !GROUP_AND_OTHERS;

    let mut runner = TestRunner::deterministic();
    let mut sent = BTreeMap::new();
    for number in 0..TREES {
        let tree = trees().new_tree(&mut runner).unwrap().current();
        let name = format!("{number}{}", NAME.new_tree(&mut runner).unwrap().current());
        tree.write(&out.join(&name));
        sent.insert(name, tree);
    }
    let paths: Vec<PathBuf> = sent.keys().map(|name| out.join(name)).collect();
    let mut args = vec!["send", "ben", "--file"];
    args.extend(paths.iter().map(|path| path.to_str().unwrap()));
    let mut send = ann.start(&args);
    // On a busy machine the sender may pause for longer than one command waits.
    while sent.keys().any(|name| !into.join(name).exists()) {
        ben.ok(&["get", "ann", "--into", into.to_str().unwrap()]);
    }
    assert_eq!(send.exit_code(), Some(0));

    assert_eq!(fs::read_dir(&into).unwrap().count(), TREES);
    for (name, tree) in &sent {
        tree.assert_is_at(&into.join(name), allowed);
    }
}
