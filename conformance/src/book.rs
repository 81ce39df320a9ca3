//! The rules of the book, and its terms. Spec: conventions, "Rules".

use std::collections::BTreeSet;
use std::path::Path;
use std::str::Lines;
use std::sync::LazyLock;

use anyhow::Result;

use crate::files;

/// The ids of the rules whose class is tuning. They are built in, so that no verdict depends on a checkout's text.
static TUNING: LazyLock<BTreeSet<&str>> = LazyLock::new(|| {
    let lines = include_str!("tuning-rules.txt").lines();
    lines.filter(|line| !line.starts_with('#')).collect()
});

/// Words in the names of layouts and in the comments of vectors, each with the book's term.
const TERMS: [(&str, &str); 4] = [
    ("beat", "peer record"),
    ("beats", "peer records"),
    ("one-shot", "0-RTT message"),
    ("one-shots", "0-RTT messages"),
];

/// A rule as the book has it.
pub(crate) struct Clause {
    pub(crate) id: String,
    /// The name of its page's file.
    pub(crate) page: String,
    /// All its lines, from its id on.
    pub(crate) text: String,
}

/// All rules, in the order of the book.
pub(crate) fn clauses(book: &Path) -> Result<Vec<Clause>> {
    let summary = files::read(&book.join("SUMMARY.md"))?;
    let links = summary.split("](").skip(1);
    let mut clauses = Vec::new();
    for page in links.filter_map(|link| link.split(')').next()) {
        let text = files::read(&book.join(page))?;
        let mut lines = text.lines();
        while let Some(line) = lines.next() {
            clauses.extend(clause(page, line, lines.clone()));
        }
    }
    Ok(clauses)
}

/// Reads a list item that begins with an id, as in `- **DLV-1** *(safety)* A message`.
fn clause(page: &str, line: &str, following: Lines<'_>) -> Option<Clause> {
    let item = line.strip_prefix("- **")?;
    let (id, _) = item.split_once("**").filter(|(id, _)| is_rule_id(id))?;
    let first = item.replacen("*(", "(", 1).replacen(")*", ")", 1);
    let further = following.take_while(|line| line.is_empty() || line.starts_with(' '));
    let text = further.fold(first, |text, line| text + "\n" + line);
    Some(Clause {
        id: id.to_owned(),
        page: page.to_owned(),
        text: text.trim_end().replace("**", ""),
    })
}

/// Other list items begin in bold too.
fn is_rule_id(text: &str) -> bool {
    let Some((prefix, number)) = text.split_once('-') else {
        return false;
    };
    prefix.bytes().all(|byte| byte.is_ascii_uppercase()) && number.parse::<u32>().is_ok()
}

pub(crate) fn is_tuning(rule: &str) -> bool {
    TUNING.contains(rule)
}

/// The comment of a vector, as a report shows it.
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
    fn the_built_in_classes_are_those_of_the_book() {
        let clauses = clauses(&files::home("../spec/src")).unwrap();
        assert!(is_tuning("FLW-11") && !is_tuning("DLV-1"));
        for Clause { id, text, .. } in clauses {
            assert_eq!(
                is_tuning(&id),
                text.starts_with(&format!("{id} (tuning")),
                "{id}"
            );
        }
    }
}
