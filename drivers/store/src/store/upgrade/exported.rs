//! Keeps the simulator's copies of earlier releases' records true. With `TOM_UPDATE=1`, the test writes them.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};
use tom_core::api::RecordKey;
use tom_engine::StoreKey;
use tom_engine::api::Hex;
use tom_host::Identity;

use crate::store::files::{Files, Location};
use crate::store::record::Key;
use crate::store::testing::Place;

/// The store has some records of its own.
fn is_for_the_engine(key: Key) -> bool {
    let is_confirmation = key[0] == 0;
    is_confirmation || RecordKey::from_bytes(key).is_some() || StoreKey(key).is_above()
}

fn export(folder: &Path) -> Value {
    let identity = fs::read_to_string(folder.join("identity")).unwrap();
    let owner = Identity::parse(&identity).unwrap().address();
    let location = Location::with_file(&folder.join("store"), owner);
    let all = Files::open(&location).unwrap().read().unwrap();
    let records: Vec<_> = all
        .into_iter()
        .filter(|(key, _)| is_for_the_engine(*key))
        .map(|(key, kept)| (Hex(key.into()), kept.version, Hex(kept.bytes)))
        .collect();
    json!({ "seed": identity.split_whitespace().last(), "records": records })
}

#[test]
#[ignore = "needs tar and zstd"]
fn the_simulator_has_the_records_of_each_release() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    for release in ["0.1", "0.2", "0.3", "0.4"] {
        let place = Place::new("exported");
        let dir = place.path().parent().unwrap();
        let mut tar = Command::new("tar");
        tar.args(["--zstd", "--no-same-owner", "-xf"]);
        tar.arg(root.join(format!(
            "checks/compat/data/stores/{release}/killed.tar.zst"
        )));
        assert!(tar.current_dir(dir).status().unwrap().success());

        let when = fs::read_to_string(dir.join("when")).unwrap();
        let killed: u64 = when.trim().parse().unwrap();
        let nodes = ["dan", "ann", "ben", "cat"].map(|name| export(&dir.join(name)));
        let exported = json!({ "killed": killed, "nodes": nodes });
        let copy = root.join(format!("drivers/sim/src/sim/releases/{release}.json"));
        if std::env::var_os("TOM_UPDATE").is_some() {
            fs::write(&copy, format!("{exported:#}\n")).unwrap();
        }
        // The order of the keys in the text depends on the features of `serde_json`.
        let copy: Value = serde_json::from_str(&fs::read_to_string(copy).unwrap()).unwrap();
        assert_eq!(copy, exported, "{release}");
    }
}
