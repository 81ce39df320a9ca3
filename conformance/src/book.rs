//! The rules of the book, and its terms. Spec: conventions, "Rules".

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context, Result};

use crate::files;

/// Words in the names of layouts and in the comments of vectors, each with the book's term.
const TERMS: [(&str, &str); 4] = [
    ("beat", "peer record"),
    ("beats", "peer records"),
    ("one-shot", "0-RTT message"),
    ("one-shots", "0-RTT messages"),
];

/// A rule as the book has it.
pub(crate) struct Clause {
    /// The name of its page's file.
    pub(crate) page: String,
    /// `wire`, `safety`, `duty` or `tuning`.
    pub(crate) class: String,
    /// All its lines, from its id on.
    pub(crate) text: String,
}

/// The rules of all pages, by their ids.
pub(crate) fn clauses(book: &Path) -> Result<BTreeMap<String, Clause>> {
    let mut clauses = BTreeMap::new();
    for path in files::list(book, "md").with_context(|| book.display().to_string())? {
        let page = format!("{}.md", files::stem(&path));
        for item in files::read(&path)?.split("\n- **").skip(1) {
            clauses.extend(clause(&page, item));
        }
    }
    Ok(clauses)
}

/// Reads a list item that begins with an id, as in `DLV-1** *(safety)* A message`.
fn clause(page: &str, item: &str) -> Option<(String, Clause)> {
    let (id, rest) = item.split_once("** *(")?;
    let (class, _) = rest.split_once([';', ')'])?;
    let mut lines = item.lines();
    let first = lines.next()?.replacen("*(", "(", 1).replacen(")*", ")", 1);
    let further = lines.take_while(|line| line.is_empty() || line.starts_with(' '));
    let text = further.fold(first, |text, line| text + "\n" + line);
    let clause = Clause {
        page: page.to_owned(),
        class: class.to_owned(),
        text: text.trim_end().replace("**", ""),
    };
    (!id.contains(char::is_whitespace)).then(|| (id.to_owned(), clause))
}

/// Whether the book in this checkout classes a rule as tuning.
pub(crate) fn is_tuning(rule: &str) -> bool {
    let clauses = clauses(&files::home("../spec/src")).unwrap_or_default();
    clauses.get(rule).is_some_and(|it| it.class == "tuning")
}

/// The comment of a vector or the name of a transcript, as a report shows it.
pub(crate) fn in_its_terms(text: &str) -> String {
    let is_end = |char: char| !char.is_alphanumeric() && char != '-';
    let with_term = |piece: &str| {
        let word = piece.trim_end_matches(is_end);
        let found = TERMS.iter().find(|(old, _)| *old == word);
        found.map_or_else(|| piece.to_owned(), |(old, term)| piece.replace(old, term))
    };
    text.split_inclusive(is_end).map(with_term).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_words_are_replaced() {
        assert_eq!(
            in_its_terms("a beat's end, beaten"),
            "a peer record's end, beaten"
        );
        assert_eq!(in_its_terms("two one-shots"), "two 0-RTT messages");
    }

    #[test]
    fn a_rule_on_a_tuning_page_has_its_class() {
        assert!(is_tuning("FLW-11"));
        assert!(!is_tuning("DLV-1"));
    }
}
