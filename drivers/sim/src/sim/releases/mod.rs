//! Starts nodes from the records that earlier releases have written.
//!
//! The JSON files have the contents of `checks/compat/data/stores/RELEASE/killed.tar.zst`: four nodes that were killed
//! with sessions, unread mail, unproven mail and mail in custody. `drivers/store/src/store/upgrade/exported.rs` writes them.

use serde::{Deserialize, Serialize};
use tom_core::api::Outgoing;
use tom_core::identity::SoftKeys;
use tom_engine::StoreKey;
use tom_engine::api::{Hex, RequestId};

use super::Sim;
use super::disk::Record;
use crate::net::clock::DAWN_MS;

/// The run begins so long after the nodes were killed.
const PAUSE_S: u64 = 60;
/// What no application has read yet, with its sender and its recipient.
const MAIL: [(u32, u32, &str); 3] = [
    (1, 2, "not delivered yet"),
    (1, 3, "just now"),
    (2, 1, "not read yet"),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, strum::VariantArray)]
pub(crate) enum Release {
    #[serde(rename = "0.1")]
    First,
    #[serde(rename = "0.2")]
    Second,
    #[serde(rename = "0.3")]
    Third,
    #[serde(rename = "0.4")]
    Fourth,
}

#[derive(Deserialize)]
struct Folders {
    /// In seconds since 1970.
    killed: u64,
    nodes: Vec<Folder>,
}

#[derive(Deserialize)]
struct Folder {
    seed: Hex,
    /// Key, version and contents.
    records: Vec<(Hex, u32, Hex)>,
}

impl Release {
    pub(crate) const NODES: u32 = 4;

    fn folders(self) -> Folders {
        let text = match self {
            Self::First => include_str!("0.1.json"),
            Self::Second => include_str!("0.2.json"),
            Self::Third => include_str!("0.3.json"),
            Self::Fourth => include_str!("0.4.json"),
        };
        serde_json::from_str(text).expect("a test reads each file")
    }
}

fn array<const N: usize>(Hex(bytes): Hex) -> [u8; N] {
    bytes.try_into().expect("a test reads each file")
}

impl Sim {
    /// Gives the first [`Release::NODES`] nodes their identities and records. No node may have started yet.
    pub(crate) fn inherit(&mut self, release: Release) {
        let Folders { killed, nodes } = release.folders();
        self.world.later_ms = (killed + PAUSE_S) * 1_000 - DAWN_MS;
        for (node, folder) in (0..).zip(nodes) {
            self.install_folder(node, folder);
        }
        for (from, to, text) in MAIL {
            let message = Outgoing::new(self.host(to).address(), text.as_bytes());
            let draft = self.draft(from, &message);
            self.last_request += 1;
            let request = RequestId(self.last_request);
            self.ledger.drafts.insert(request, draft);
        }
    }

    fn install_folder(&mut self, node: u32, folder: Folder) {
        let host = &mut self.hosts[node as usize];
        self.numbers.remove(&host.address().handle());
        host.keys = SoftKeys::from_seed(array(folder.seed));
        self.numbers.insert(host.address().handle(), node);
        for (key, version, Hex(bytes)) in folder.records {
            let record = Record {
                version,
                bytes,
                ..Record::default()
            };
            host.disk.records.insert(StoreKey(array(key)), record);
        }
    }
}
