//! Finds an invite, a peer or an address in what a person has pasted. Spec: invites, "Pasted text".

use alloc::string::String;

use super::peer::after_scheme;
use super::{Invite, percent_decoded};

/// Together these bound the work for any text.
const MAX_CANDIDATES: usize = 8;
const MAX_WORDS: usize = 256;
const MAX_BYTES: usize = 8_192;
/// A shorter word is no line of an invite whose line breaks have become spaces.
const MIN_LINE: usize = 20;

/// The invite in a text, without what surrounds it. A text without one is only [`joined`].
pub(super) fn pasted(text: &str) -> String {
    let text = text.replace(is_invisible, "");
    // Some messengers escape the whole fragment of a link such as `https://example.org/#tom://...`.
    let in_escaped_link = || {
        let mut fragments = text.split('#').skip(1).take(MAX_CANDIDATES);
        fragments.find_map(|fragment| find(&percent_decoded(&unwrapped(fragment))?))
    };
    let found = find(&text).or_else(in_escaped_link);
    found.unwrap_or_else(|| joined(&text))
}

/// Joins pasted lines and removes invisible and leading characters. White space inside a line stays.
pub(super) fn joined(text: &str) -> String {
    let lines = text.lines().map(without_margins);
    let line: String = lines.flat_map(str::chars).collect();
    line.trim_start_matches(|c: char| !c.is_alphanumeric())
        .replace(is_invisible, "")
}

/// The first valid invite. Without one it is the longest attempt, whose error says most.
fn find(text: &str) -> Option<String> {
    let tails = (0..text.len()).filter_map(|at| text.get(at..));
    let starts = tails.filter(|tail| after_scheme(tail).is_some());
    let mut best = String::new();
    for candidate in starts.take(MAX_CANDIDATES).map(unwrapped) {
        let is_better = match (is_invite(&best), is_invite(&candidate)) {
            // A link's label may show only the start of its target.
            (true, true) => candidate.starts_with(&best),
            (false, false) => candidate.len() > best.len(),
            (_, is_valid) => is_valid,
        };
        if is_better {
            best = candidate;
        }
    }
    (!best.is_empty()).then_some(best)
}

fn is_invite(text: &str) -> bool {
    Invite::read(text).is_ok()
}

/// The link at the start of a text, in one piece and without final punctuation.
fn unwrapped(text: &str) -> String {
    let mut link = String::new();
    // The lengths of its last two pieces. Two equal ones are full lines.
    let (mut earlier_len, mut last_len) = (0, 0);
    for word in words(text).take(MAX_WORDS) {
        let mut pieces = word.text.split(ends_link);
        let piece = pieces.next().unwrap_or_default();
        let may_go_on = word.begins_line || last_len >= MIN_LINE;
        let goes_on = || {
            earlier_len == last_len
                || looks_like_more(&link, piece, word.ends_line)
                || !is_whole(&link)
        };
        if !link.is_empty() && (link.len() > MAX_BYTES || !may_go_on || !goes_on()) {
            break;
        }
        link += piece;
        (earlier_len, last_len) = (last_len, piece.len());
        if pieces.next().is_some() {
            break;
        }
    }
    without_markup(&link)
}

struct Word<'a> {
    text: &'a str,
    begins_line: bool,
    ends_line: bool,
}

fn words(text: &str) -> impl Iterator<Item = Word<'_>> {
    text.lines().flat_map(|line| {
        let count = without_margins(line).split_whitespace().count();
        let words = without_margins(line).split_whitespace().enumerate();
        words.map(move |(at, text)| Word {
            text,
            begins_line: at == 0,
            ends_line: at + 1 == count,
        })
    })
}

/// Whether the link is an invite as it stands, plain or escaped.
fn is_whole(link: &str) -> bool {
    let link = without_markup(link);
    is_invite(&link)
        || after_scheme(&link).is_none() && percent_decoded(&link).is_some_and(|it| is_invite(&it))
}

/// Whether a word after a whole invite is more of it, and not a greeting, a signature or another link.
fn looks_like_more(link: &str, word: &str, ends_line: bool) -> bool {
    let has = |marks: &str| word.contains(|c| marks.contains(c));
    let is_digit = |c: char| c.is_ascii_digit();
    let after_digits = word.trim_start_matches(is_digit);
    let has_letters = |text: &str| text.contains(char::is_alphanumeric);
    let is_parameter = has("&=%") && has_letters(word) && !has("/");
    let is_place = has(":") && (link.ends_with(',') || after_digits.starts_with(','));
    let is_rest_of_port = link.ends_with(is_digit)
        && word.starts_with(is_digit)
        && ends_line
        && !has_letters(after_digits);
    is_parameter || is_place && word.ends_with(is_digit) || is_rest_of_port
}

/// Undoes HTML's escape of `&`. Any other entity ends the link, and punctuation that no invite ends with is dropped.
fn without_markup(link: &str) -> String {
    let mut parts = link.split('&');
    let mut plain = String::from(parts.next().unwrap_or_default());
    for part in parts {
        let part = match part.split_once(';') {
            Some(("amp" | "#38" | "#x26", rest)) => rest,
            Some((entity, _)) if !entity.contains('=') => break,
            _ => part,
        };
        plain.push('&');
        plain += part;
    }
    let end = plain.trim_end_matches(|c: char| !c.is_alphanumeric() && !"-._~%=/".contains(c));
    end.into()
}

/// What surrounds a link in prose, Markdown, HTML and chats, and is never in an invite.
fn ends_link(c: char) -> bool {
    "<>\"|`(){}".contains(c) || !c.is_ascii() && !c.is_alphanumeric()
}

/// Quoted lines of an email begin with `>`.
fn without_margins(line: &str) -> &str {
    line.trim_start_matches(|c: char| c.is_whitespace() || c == '>' || is_invisible(c))
        .trim_end_matches(|c: char| c.is_whitespace() || is_invisible(c))
}

/// Line-break and direction marks that phones and web pages insert.
fn is_invisible(c: char) -> bool {
    matches!(c, '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{feff}')
}

#[cfg(test)]
mod tests;
