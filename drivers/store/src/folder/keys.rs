//! The keys of the locked folders that this process has opened.
//!
//! They belong to the process, since names, peers and stores are opened by their paths alone. A folder's identity file
//! says which keys are its own, so a folder that has been locked anew meanwhile never gets old ones.

use std::collections::BTreeMap;
use std::sync::Mutex;

use tom_core::crypto::{Key, Suite, Tom1};
use tom_host::Identity;

use crate::lock::lock;
use crate::store::cipher::Cipher;

/// Identifies a folder's keys without revealing them.
pub(super) type KeyId = [u8; 32];

static OPENED: Mutex<BTreeMap<KeyId, Keys>> = Mutex::new(BTreeMap::new());

/// What this process can read of one folder.
#[derive(Clone)]
pub(super) struct Keys {
    pub(super) files: Key,
    /// `None` in a command that has its key from the running node.
    pub(super) node: Option<NodeKeys>,
}

/// What only the passphrase gives.
#[derive(Clone)]
pub(super) struct NodeKeys {
    pub(super) store: Key,
    pub(super) identity: Identity,
}

impl Keys {
    pub(super) fn derive(folder_key: &Key, identity: Identity) -> Self {
        let derive = |label: &[u8]| Key::new(Tom1::hmac(folder_key.as_bytes(), &[label]));
        Self {
            files: derive(b"files"),
            node: Some(NodeKeys {
                store: derive(b"store"),
                identity,
            }),
        }
    }

    pub(super) fn id(&self) -> KeyId {
        Cipher::id_of(self.files.as_bytes())
    }

    pub(super) fn find(id: &KeyId) -> Option<Self> {
        lock(&OPENED).get(id).cloned()
    }

    /// Keeps them until the process ends, unless it has more of this folder already.
    pub(super) fn keep(self) {
        let mut opened = lock(&OPENED);
        if self.node.is_some() || !opened.contains_key(&self.id()) {
            opened.insert(self.id(), self);
        }
    }
}
