//! The regular expressions of the schemas, each as a function.

use serde::Deserialize;

#[derive(Debug, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct Pattern {
    pub(super) source: String,
    test: fn(&str) -> bool,
}

impl Pattern {
    pub(super) fn matches(&self, text: &str) -> bool {
        (self.test)(text)
    }
}

impl TryFrom<String> for Pattern {
    type Error = String;

    fn try_from(source: String) -> Result<Self, String> {
        let test = match source.as_str() {
            "^([0-9a-f]{2})*$" => is_hex,
            "^[0-9a-f]{64}$" => is_key,
            "^[A-Z]{3}-[0-9]+$" => is_rule,
            r"^[a-z-]+\.md#[a-z0-9_-]+$" => is_section,
            _ => return Err(format!("src/schema/pattern.rs lacks the pattern {source}")),
        };
        Ok(Self { source, test })
    }
}

/// Whether the text has at least one character, and only allowed ones.
fn consists_of(text: &str, is_allowed: fn(char) -> bool) -> bool {
    !text.is_empty() && text.chars().all(is_allowed)
}

fn is_hex(text: &str) -> bool {
    let has_only_digits = text.chars().all(|c| matches!(c, '0'..='9' | 'a'..='f'));
    has_only_digits && text.len().is_multiple_of(2)
}

fn is_key(text: &str) -> bool {
    text.len() == 64 && is_hex(text)
}

fn is_rule(text: &str) -> bool {
    let Some((chapter, number)) = text.split_once('-') else {
        return false;
    };
    chapter.len() == 3
        && consists_of(chapter, |c| c.is_ascii_uppercase())
        && consists_of(number, |c| c.is_ascii_digit())
}

fn is_section(text: &str) -> bool {
    let Some((page, anchor)) = text.split_once(".md#") else {
        return false;
    };
    consists_of(page, |c| matches!(c, 'a'..='z' | '-'))
        && consists_of(anchor, |c| matches!(c, 'a'..='z' | '0'..='9' | '_' | '-'))
}
