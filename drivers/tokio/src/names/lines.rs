//! Changes only those lines of the file `names` that a change concerns, so that its user's comments stay.

use super::unicode::nfc;
use super::{Names, answered, verified};
use crate::Address;

pub(super) fn line(name: &str, address: &Address) -> String {
    format!("{name} {address}\n")
}

/// The text of the file that `old` was read from, once it has the `new` names.
pub(super) fn rewrite(old: &Names, new: &Names) -> String {
    let mut text = String::new();
    for line in old.file.text().lines() {
        if answered::parse(line).is_some() || verified::parse(line).is_some() {
            continue;
        }
        let mut words = line
            .split('#')
            .next()
            .unwrap_or_default()
            .split_whitespace();
        let Some((name, old_address)) = words.next().zip(words.next()) else {
            text.extend([line, "\n"]);
            continue;
        };
        let name = nfc(name);
        match new.book.names.get(&name) {
            None => {}
            address if address == old.book.names.get(&name) => text.extend([line, "\n"]),
            Some(address) => {
                text.extend([&line.replacen(old_address, &address.to_string(), 1), "\n"]);
            }
        }
    }
    let added = new
        .iter()
        .filter(|(name, _)| !old.book.names.contains_key(*name));
    text.extend(added.map(|(name, address)| line(name, address)));
    text.extend(new.answered.iter().map(answered::line));
    text.extend(new.book.verified.iter().map(verified::line));
    text
}
