//! Keeps other people's text from controlling a terminal.
//!
//! It is public only for the command, which is hardly optimised, and may change in any release.

/// Whether it is a control character, or changes the direction of the text.
pub fn steers_terminal(c: char) -> bool {
    (c.is_control() && c != '\t') || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Sanitises untrusted text, so that it cannot control the terminal.
pub fn printable(text: &str) -> String {
    text.chars()
        .map(|c| {
            if steers_terminal(c) && c != '\n' {
                '\u{fffd}'
            } else {
                c
            }
        })
        .collect()
}

/// Replaces control and text-direction characters with a marker, and all white space with spaces.
pub fn harmless(c: char) -> char {
    if steers_terminal(c) {
        char::REPLACEMENT_CHARACTER
    } else if c.is_whitespace() && c != '\t' {
        ' '
    } else {
        c
    }
}

/// Applies [`harmless`] to each character.
pub fn harmless_line(text: &str) -> String {
    text.chars().map(harmless).collect()
}

/// An excerpt that identifies a line.
pub fn short(text: &str) -> String {
    const SHOWN: usize = 40;
    let text = text.chars().map(harmless);
    if text.clone().count() <= SHOWN {
        return text.collect();
    }
    text.take(SHOWN - 1).chain(['…']).collect()
}
