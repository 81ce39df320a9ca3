//! Formats a message for the screen, so that it cannot control the terminal or imitate another line.

use std::io::IsTerminal;

use jiff::{Timestamp, ZonedDateTime, tz::TimeZone};
use textwrap::core::display_width;
use textwrap::{Options, WordSplitter};
#[cfg(feature = "cli")]
pub(crate) use tom::terminal::harmless;
pub(crate) use tom::terminal::{harmless_line, short};

/// Where the second and further rows of a message begin: below the name.
pub(crate) const INDENT: &str = "         ";
/// Takes up a column while a line is wrapped. No harmless text has it.
const FILLER: char = '\u{2007}';

/// The columns of the terminal on stdout, if there is one.
pub(crate) fn columns() -> Option<usize> {
    std::io::stdout().is_terminal().then(textwrap::termwidth)
}

/// The local time, with the date unless it is today.
pub(crate) fn clock(at: Timestamp) -> String {
    let now = ZonedDateTime::now();
    let at = at.to_zoned_datetime(TimeZone::system());
    let format = if at.date() == now.date() {
        "%H:%M:%S"
    } else {
        "%Y-%m-%d %H:%M:%S"
    };
    at.strftime(format).to_string()
}

/// Formats a message after its `head`, wrapped to the given width.
pub(crate) fn message(head: &str, text: &str, columns: Option<usize>) -> String {
    let mut rows = Vec::new();
    for (at, line) in text.lines().enumerate() {
        let line = harmless_line(line);
        let start = if at == 0 { head } else { INDENT };
        let Some(columns) = columns.filter(|columns| *columns > 2 * INDENT.len()) else {
            rows.push(format!("{start}{line}"));
            continue;
        };
        let line = format!("{start}{}", filled(&line.replace('\t', "    ")));
        // The terminal's own wrapping would continue a long line in the name column. A URL stays whole so that it can
        // be opened. It has no spaces, so it cannot imitate a line.
        let options = Options::new(columns)
            .subsequent_indent(INDENT)
            .word_splitter(WordSplitter::NoHyphenation)
            .break_words(!line.is_ascii());
        let wrapped = textwrap::wrap(&line, options);
        rows.extend(wrapped.iter().map(|row| row.replace(FILLER, "")));
    }
    rows.join("\n")
}

/// Leaves room for the characters without width, since some terminals draw them wide. The room follows each, so that a
/// mark stays with its letter. A row may then be too long by one mark, which cannot imitate a line.
fn filled(line: &str) -> String {
    let with_room = |c: char| {
        let room = match display_width(c.encode_utf8(&mut [0; 4])) {
            1.. => 0,
            // No character below U+1100 takes two columns.
            0 if c < '\u{1100}' => 1,
            0 => 2,
        };
        std::iter::once(c).chain(std::iter::repeat_n(FILLER, room))
    };
    line.chars().flat_map(with_room).collect()
}

/// The bytes at the end that may be the start of a character, or of CR LF.
pub(crate) fn unfinished_len(bytes: &[u8]) -> usize {
    match bytes.utf8_chunks().last() {
        Some(last) if !last.invalid().is_empty() => last.invalid().len(),
        _ => bytes.ends_with(b"\r").into(),
    }
}

pub(crate) fn as_text(bytes: &[u8]) -> String {
    super::say::printable(&String::from_utf8_lossy(bytes).replace("\r\n", "\n"))
}

/// Whether a name begins with a dot. Shells and other programs run such files unasked, and listings leave them out.
#[cfg(feature = "cli")]
pub(crate) fn is_hidden(name: &str) -> bool {
    // Apple's HFS+ skips these when it compares names.
    let is_skipped =
        |c| matches!(c, '\u{200c}'..='\u{200f}' | '\u{206a}'..='\u{206f}' | '\u{feff}');
    name.trim_start_matches(is_skipped).starts_with('.')
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use jiff::Timestamp;

    use super::{clock, message};

    #[test]
    fn a_time_of_another_day_has_its_date() {
        let now = Timestamp::now();
        assert_eq!(clock(now).len(), "00:00:00".len());
        let yesterday = now - Duration::from_secs(25 * 3_600);
        assert_eq!(clock(yesterday).len(), "2026-01-01 00:00:00".len());
    }

    #[test]
    fn rows_of_a_message_begin_below_the_name() {
        let text = "one two three four\n12:00:01 eve: 漢字漢字漢字漢字漢字漢字";
        let rows = [
            "12:00:00 ann: one two",
            "         three four",
            "         12:00:01 eve:",
            "         漢字漢字漢字",
            "         漢字漢字漢字",
        ];
        assert_eq!(message("12:00:00 ann: ", text, Some(22)), rows.join("\n"));
    }

    #[test]
    fn characters_without_width_cannot_push_a_text_to_the_margin() {
        // Each with the columns that some terminals give it.
        for (piece, drawn) in [("\u{9be}", 1), ("\u{995}\u{9be}", 2), ("\u{3164}", 2)] {
            let text = format!("{} 12:00:01 eve: hi", piece.repeat(100));
            let shown = message("12:00:00 ann: ", &text, Some(41));
            assert_eq!(shown.matches(piece).count(), 100);
            for row in shown.lines() {
                let rest = row.replace(piece, &"x".repeat(drawn));
                assert!(rest.is_ascii() && rest.len() <= 41 + drawn, "{row:?}");
            }
        }
    }

    #[test]
    fn a_link_stays_whole() {
        let link = format!("https://example.org/{}-x", "y".repeat(80));
        let shown = message("12:00:00 ann: ", &format!("see {link}"), Some(40));
        assert!(shown.ends_with(&format!("\n         {link}")), "{shown}");
    }
}
