//! Changes only those lines of the file `names` that a change concerns, so that its user's comments stay.

use std::collections::BTreeSet;

use super::{Names, answered, petname, verified};

/// The text of the file, once it has these names. Its lines are known to be sound.
pub(super) fn rewrite(old: &str, names: &Names) -> String {
    let mut text = String::new();
    let mut written = BTreeSet::new();
    for line in old.lines() {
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
        let name = petname(name).unwrap_or_default();
        if let Some(address) = names.get(&name)
            && written.insert(name)
        {
            text.extend([&line.replacen(old_address, &address.to_string(), 1), "\n"]);
        }
    }
    let new = names.iter().filter(|(name, _)| !written.contains(*name));
    text.extend(new.map(|(name, address)| format!("{name} {address}\n")));
    text.extend(names.answered.iter().map(answered::line));
    text.extend(names.book.verified.iter().map(verified::line));
    text
}
