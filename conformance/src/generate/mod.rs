//! Generates the vectors. Each case is built from the book, together with its expected result, and
//! the reference must agree before the case is written.
//!
//! Most modules make the vector file of the same name. The others are:
//!
//! | module | subject |
//! |---|---|
//! | `sheet` | collects cases and checks them against the reference |
//! | `frames` | cases that all families of frames share |
//! | `hand` | the cases of `codec.py` |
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
mod stream;
mod traversal;

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::Result;
use serde_json::json;

use crate::cases::File;
use crate::profile::Profile::{
    self, EncountersCodec, GroupsCodec, Member, Radio, Sleep, Sleeper, Stream, Traversal,
};

pub(crate) use census::census;

type Generator = fn(&mut sheet::Sheet) -> Result<()>;

/// The name, title, profile and generator of each vector file.
const FILES: &[(&str, &str, Profile, Generator)] = &[
    ("envelope", "ToM envelope", Member, envelope::cases),
    ("content", "ToM content", Member, content::cases),
    ("datagram", "ToM link frames", Member, datagram::cases),
    ("keys", "ToM keys", Member, keys::cases),
    (
        "oneshot",
        "ToM one-shots and handshakes",
        Member,
        oneshot::cases,
    ),
    ("session", "ToM sessions", Member, session::cases),
    ("stream", "packets on byte streams", Stream, stream::cases),
    ("open", "the open network", Member, open::cases),
    ("gossip", "broadcast", Member, gossip::cases),
    ("custody", "custody", Member, custody::cases),
    ("prekeys", "one-shots to prekeys", Member, prekeys::cases),
    ("edges", "ToM edges", Member, edges::cases),
    ("rules", "ToM rules", Member, rules::cases),
    ("traversal", "NAT traversal", Traversal, traversal::cases),
    ("ring", "the ring", Member, ring::cases),
    (
        "roles",
        "accounts, presence and audits",
        Member,
        roles::cases,
    ),
    ("radio", "the radio mesh", Radio, radio::cases),
    (
        "encounters",
        "encounters",
        EncountersCodec,
        encounters::cases,
    ),
    (
        "ports",
        "ports, streams, services and files",
        Member,
        ports::cases,
    ),
    ("groups", "groups and topics", GroupsCodec, groups::cases),
    ("hardening", "hardening", Member, hardening::cases),
    ("hybrid", "hybrid encryption", Member, hybrid::cases),
    ("letters", "letters", Member, letters::cases),
    (
        "sleep",
        "gateways and relays for sleepers",
        Sleep,
        radio::sleep::cases,
    ),
    ("sleeper", "sleepers", Sleeper, radio::sleeper::cases),
];

/// Generates all vector files, each with its name.
///
/// # Errors
/// The reference disagrees with a case.
pub(crate) fn all() -> Result<Vec<(&'static str, File)>> {
    let notes: BTreeMap<String, BTreeMap<_, _>> = toml::from_str(include_str!("notes.toml"))?;
    let files = FILES.iter().map(|&(name, title, profile, cases)| {
        let tables = [notes.get("common"), notes.get(name)].into_iter().flatten();
        let mut sheet = sheet::Sheet::new(title, profile, tables.flat_map(Clone::clone).collect());
        cases(&mut sheet)?;
        Ok((name, sheet.done()))
    });
    files.collect()
}

/// Returns how many files in `directory` differ from the generated vectors. `bless` rewrites them.
///
/// # Errors
/// The reference does not agree with a case, or a file cannot be written.
pub(crate) fn generate(directory: &Path, bless: bool) -> Result<usize> {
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
        let (what, profiles) = (json!(group.what), json!(group.profiles));
        let cases = group.tests.iter().map(serde_json::to_string);
        groups.push(format!(
            "{{\"what\": {what}, \"profiles\": {profiles}, \"tests\": [\n{}\n]}}",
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
