//! The manifest of a transfer: what is read is written as the same bytes, and no path leaves its folder.

use std::path::{Component, Path};

use tom_engine::wire::manifest::{Entry, FileKind, Manifest};

pub fn run(bytes: &[u8]) -> u64 {
    let Some(manifest) = Manifest::parse(bytes) else {
        return 0;
    };
    let mut written = Vec::new();
    for entry in &manifest.entries {
        entry.write(&mut written);
        let path = Path::new(&entry.path);
        assert!(path.starts_with(&manifest.entries[0].path), "{entry:?}");
        let is_plain = |part| matches!(part, Component::Normal(_));
        assert!(path.components().all(is_plain), "{entry:?}");
    }
    assert_eq!(written, bytes);
    manifest.entries.len() as u64
}

fn written(entries: &[(FileKind, u64, &str)]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for &(kind, size, path) in entries {
        let path = path.to_owned();
        Entry { kind, size, path }.write(&mut bytes);
    }
    bytes
}

pub fn seeds() -> Vec<(String, Vec<u8>)> {
    use FileKind::{Executable, File, Folder};
    let nested = [
        (Folder, 0, "d"),
        (Folder, 0, "d/a"),
        (Executable, 70_000, "d/a.sh"),
        (File, 1, "d/a/\u{e9}\u{2029}"),
    ];
    crate::named([
        ("largest-file", &written(&[(File, 1 << 44, "a")])),
        ("nested", &written(&nested)),
        (
            "upwards",
            &written(&[(Folder, 0, "d"), (Folder, 0, "d/..")]),
        ),
    ])
}
