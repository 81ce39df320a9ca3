//! Generates the vectors. Each case is built from the book, together with its expected result, and
//! the reference must agree before the case is written.
//!
//! Most modules make the vector file of the same name. The others are:
//!
//! | module | subject |
//! |---|---|
//! | `sheet` | collects cases and checks them against the reference |
//! | `frames` | cases that all families of frames share |
//! | `stories` | cases that drive a whole node |
//! | `hand` | cases imported from `codec.json` |
//! | `forge` | SEALs with sender keys that no node would use |
//! | `census` | checks that there are enough cases of each kind |

mod census;
mod content;
mod custody;
mod datagram;
mod edges;
mod encounters;
mod envelope;
mod forge;
mod frames;
mod gossip;
mod groups;
mod hand;
mod hardening;
mod hybrid;
mod keys;
mod letters;
mod oneshot;
mod open;
mod ports;
mod prekeys;
mod radio;
mod ring;
mod roles;
mod rules;
mod session;
mod sheet;
mod stories;
mod stream;
mod traversal;

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::Result;
use serde_json::json;

use crate::cases::File;

pub use census::census;

type Generator = fn(&mut sheet::Sheet) -> Result<()>;

/// The name, title and generator of each vector file.
const FILES: &[(&str, &str, Generator)] = &[
    ("envelope", "ToM envelope", envelope::cases),
    ("content", "ToM content", content::cases),
    ("datagram", "ToM link frames", datagram::cases),
    ("keys", "ToM keys", keys::cases),
    ("oneshot", "ToM one-shots and handshakes", oneshot::cases),
    ("session", "ToM sessions", session::cases),
    ("stream", "packets on byte streams", stream::cases),
    ("open", "the open network", open::cases),
    ("gossip", "broadcast", gossip::cases),
    ("custody", "custody", custody::cases),
    ("prekeys", "one-shots to prekeys", prekeys::cases),
    ("stories", "ToM nodes", stories::drops::cases),
    ("shortage", "ToM shortage", stories::tables::cases),
    ("choices", "ToM choices", stories::choices::cases),
    ("mixed", "ToM mixed datagrams", stories::mixed::cases),
    ("edges", "ToM edges", edges::cases),
    ("rules", "ToM rules", rules::cases),
    ("traversal", "NAT traversal", traversal::cases),
    ("ring", "the ring", ring::cases),
    ("roles", "accounts, presence and audits", roles::cases),
    ("radio", "the radio mesh", radio::cases),
    ("encounters", "encounters", encounters::cases),
    ("ports", "ports, streams, services and files", ports::cases),
    ("groups", "groups and topics", groups::cases),
    ("hardening", "hardening", hardening::cases),
    ("hybrid", "hybrid encryption", hybrid::cases),
    ("letters", "letters", letters::cases),
    (
        "sleep",
        "gateways and relays for sleepers",
        radio::sleep::cases,
    ),
    ("sleeper", "sleepers", radio::sleeper::cases),
];

/// Generates all vector files, each with its name.
///
/// # Errors
/// The reference disagrees with a case.
pub fn all() -> Result<Vec<(&'static str, File)>> {
    let notes: BTreeMap<String, BTreeMap<_, _>> = toml::from_str(include_str!("notes.toml"))?;
    let files = FILES.iter().map(|&(name, title, cases)| {
        let tables = [notes.get("common"), notes.get(name)].into_iter().flatten();
        let mut sheet = sheet::Sheet::new(title, tables.flat_map(Clone::clone).collect());
        cases(&mut sheet)?;
        Ok((name, sheet.done()))
    });
    files.collect()
}

/// Returns how many files in `directory` differ from the generated vectors. `bless` rewrites them.
///
/// # Errors
/// The reference does not agree with a case, or a file cannot be written.
pub fn generate(directory: &Path, bless: bool) -> Result<usize> {
    let mut different = 0;
    for (name, file) in all()? {
        let text = text(&file)?;
        let path = directory.join(format!("{name}.json"));
        if std::fs::read_to_string(&path).is_ok_and(|known| known == text) {
            continue;
        }
        different += 1;
        if bless {
            crate::files::write(&path, &text)?;
        }
    }
    Ok(different)
}

/// Formats a file with one line per case, so that diffs are readable.
fn text(file: &File) -> Result<String> {
    let mut groups = Vec::new();
    for group in &file.test_groups {
        let (kind, what, profile) = (json!(group.kind), json!(group.what), json!(group.profile));
        let addon = group.addon.map(|it| format!(" \"addon\": {},", json!(it)));
        let cases = group.tests.iter().map(serde_json::to_string);
        groups.push(format!(
            "{{\"type\": {kind}, \"what\": {what}, \"profile\": {profile},{} \"tests\": [\n{}\n]}}",
            addon.unwrap_or_default(),
            cases.collect::<Result<Vec<_>, _>>()?.join(",\n")
        ));
    }
    Ok(format!(
        "{{\n\"algorithm\": {},\n\"schema\": {},\n\"numberOfTests\": {},\n\"notes\": {},\n\"testGroups\": [\n{}\n]\n}}\n",
        json!(file.algorithm),
        json!(file.schema),
        file.number_of_tests,
        json!(file.notes),
        groups.join(",\n")
    ))
}
