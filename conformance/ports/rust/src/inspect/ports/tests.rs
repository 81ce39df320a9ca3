use tom_engine::wire::manifest::{Entry, FileKind};

use super::manifest;

/// A folder of empty files. Each entry but the first and the last has 128 bytes.
fn manifest_of(len: usize) -> Vec<u8> {
    let (mut bytes, mut kind, mut path) = (Vec::new(), FileKind::Folder, "d".to_owned());
    while bytes.len() < len {
        let size = 0;
        Entry { kind, size, path }.write(&mut bytes);
        let left = len - bytes.len();
        let width = if left < 256 { left } else { 128 }.saturating_sub(13);
        (kind, path) = (
            FileKind::File,
            format!("d/{:x<width$}", bytes.len() + 10_000_000),
        );
    }
    assert_eq!(bytes.len(), len);
    bytes
}

/// These are too large for vectors.
#[test]
fn a_manifest_has_at_most_4_mib() {
    assert!(manifest(&manifest_of(4_194_304)).is_some());
    assert!(manifest(&manifest_of(4_194_305)).is_none());
}
