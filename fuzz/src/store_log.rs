//! The store's two logs after any damage: a node starts, and has its revocation or doubts its grants.

use std::fs;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};

use tom::store::{Store, export_decisions, import_decisions};
use tom_core::api::{Record, RecordKey, RecordKind};
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_engine::StoreKey;

const HEAD_LEN: usize = 137;
const REVOCATION: &[u8] = b"a revocation";

/// A data folder that is removed on drop.
pub(crate) struct Folder(PathBuf);

impl Folder {
    pub(crate) fn new() -> Self {
        static NUMBER: AtomicU64 = AtomicU64::new(0);
        let number = NUMBER.fetch_add(1, Ordering::Relaxed);
        let name = format!("tom-fuzz-{}-{number}", std::process::id());
        let dir = std::env::temp_dir().join(name);
        tom::private_dir(&dir).unwrap();
        Self(dir)
    }

    pub(crate) fn store(&self) -> PathBuf {
        self.0.join("store")
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _left_to_the_system = fs::remove_dir_all(&self.0);
    }
}

pub(crate) fn owner() -> PublicKey {
    *SoftKeys::from_seed([1; 32]).public()
}

/// A record as a backup has it: its key, the length of the rest, 28 bytes that do not matter here, and its contents.
pub(crate) fn decision(kind: u8, contents: &[u8]) -> Vec<u8> {
    let len = (28 + contents.len() as u32).to_le_bytes();
    [&[kind; 17][..], &len, &[0; 28], contents].concat()
}

/// Flips bits of the byte at an offset, or without any cuts the file there.
pub(crate) fn harm(file: &mut Vec<u8>, [low, high, bits]: [u8; 3]) {
    let Some(at) = usize::from(u16::from_le_bytes([low, high])).checked_rem(file.len()) else {
        return;
    };
    match bits {
        0 => file.truncate(at),
        _ => file[at] ^= bits,
    }
}

/// Each four bytes choose a file, and harm it.
pub fn run(bytes: &[u8]) -> u64 {
    let folder = Folder::new();
    let paths = [folder.store(), folder.0.join("store.decisions")];
    import_decisions(&paths[0], &owner(), &decision(0x92, REVOCATION)).unwrap();
    let (mut store, _) = Store::open(&paths[0], owner(), || {}).unwrap();
    store.forget(StoreKey::DOUBT);
    for id in 0..3 {
        let key = RecordKey {
            kind: RecordKind::Session,
            id: [id; 16],
        };
        // Each fills a block.
        let (version, bytes) = (1, &[id; 9_000]);
        store.put(&Record {
            key,
            version,
            bytes,
        });
    }
    drop(store);

    let whole = paths.each_ref().map(|path| fs::read(path).unwrap());
    let mut files = whole.clone();
    for [which, change @ ..] in bytes.as_chunks::<4>().0 {
        harm(&mut files[usize::from(which % 2)], *change);
    }
    for (path, file) in paths.iter().zip(&files) {
        fs::write(path, file).unwrap();
    }
    let Ok((store, records)) = Store::open(&paths[0], owner(), || {}) else {
        // Only a file whose head is beyond recognition is refused.
        let has_head = |at: usize| files[at].get(..HEAD_LEN) == whole[at].get(..HEAD_LEN);
        assert!(!has_head(0) || !has_head(1));
        return 0;
    };
    drop(store);
    for (key, kept) in records {
        assert_eq!(kept.bytes, [key.id[0]; 9_000]);
    }
    let decisions = export_decisions(&paths[0], &owner()).unwrap();
    let has = |part: &[u8]| decisions.windows(part.len()).any(|it| it == part);
    let is_one_whole = files[0] == whole[0] || files[1] == whole[1];
    assert!(has(REVOCATION) || !is_one_whole && has(&StoreKey::DOUBT.0));
    u64::from(files != whole)
}

pub fn seeds() -> Vec<(String, Vec<u8>)> {
    crate::named([
        ("head", b"\x00\x20\x00\x01"),
        ("block", b"\x00\x00\x30\x80"),
        ("cut", b"\x00\x00\x10\x00"),
        ("second", b"\x01\xa0\x00\x01"),
        ("both", b"\x00\x89\x00\x00\x01\x05\x00\x00"),
    ])
}
