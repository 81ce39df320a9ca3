//! A backup: no change to its bytes opens, and whatever decisions it holds are refused or come back.

#[path = "../../drivers/node/src/bin/tom/own_node/backup/sealed.rs"]
mod sealed;

use sealed::{Files, Sealed, seal};
use tom::store::{Store, export_decisions, import_decisions};

use crate::store_log::{Folder, decision, harm, owner};

/// The bytes are a backup, then changes to one, and then the decisions in one.
pub fn run(bytes: &[u8]) -> u64 {
    // Like the real key, it depends on the whole salt.
    let key = |salt: &[u8; 16]| [*salt; 2].as_flattened().try_into().unwrap();
    let open = |backup: &[u8]| Sealed::parse(backup).and_then(|it| it.open(&key(it.salt)));
    let _forged_under_a_known_key = open(bytes);

    let files = Files::from([("identity".into(), String::from_utf8_lossy(bytes).into())]);
    let whole = seal(&files, &key(&[1; 16]), &[1; 16], &[2; 24]).unwrap();
    let mut harmed = whole.clone();
    for change in bytes.as_chunks().0 {
        harm(&mut harmed, *change);
    }
    assert_eq!(open(&harmed), (harmed == whole).then_some(files));

    let folder = Folder::new();
    if import_decisions(&folder.store(), &owner(), bytes).is_err() {
        return 0;
    }
    let imported = export_decisions(&folder.store(), &owner()).unwrap();
    drop(Store::open(&folder.store(), owner(), || {}).unwrap());
    let stored = export_decisions(&folder.store(), &owner()).unwrap();
    assert_eq!(stored.len(), imported.len());
    1
}

pub fn seeds() -> Vec<(String, Vec<u8>)> {
    let decisions = [decision(0x90, b"block"), decision(0x92, b"revocation")].concat();
    crate::named([("decisions", &decisions), ("head", b"tom-backup-1\n")])
}
