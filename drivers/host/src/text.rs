//! Text as people save it. Notepad, spreadsheets and PowerShell may write a byte-order mark, and UTF-16.

use std::io::{self, Read};

/// Bytes that are no text.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line} is not UTF-8; save the file in that encoding")]
pub struct NotText {
    /// The first such line, counted from 1.
    pub line: usize,
}

impl From<NotText> for io::Error {
    fn from(error: NotText) -> Self {
        Self::new(io::ErrorKind::InvalidData, error.to_string())
    }
}

/// Drops a byte-order mark, and turns UTF-16 that has one into UTF-8. Other bytes pass unchanged.
#[cfg(not(tom_router))]
pub fn reader(source: impl Read) -> impl Read {
    encoding_rs_io::DecodeReaderBytesBuilder::new()
        .utf8_passthru(true)
        .strip_bom(true)
        .build(source)
}

/// A router has no room for the decoder, which brings 150 kB of tables.
#[cfg(tom_router)]
pub fn reader(source: impl Read) -> impl Read {
    source
}

fn to_utf8(bytes: &[u8]) -> Vec<u8> {
    if cfg!(tom_router) {
        let mark = "\u{feff}".as_bytes();
        return bytes.strip_prefix(mark).unwrap_or(bytes).into();
    }
    let mut utf8 = Vec::with_capacity(bytes.len());
    let _a_slice_never_fails = reader(bytes).read_to_end(&mut utf8);
    utf8
}

/// The text in a file's bytes.
///
/// # Errors
/// They are in another encoding.
pub fn decode(bytes: &[u8]) -> Result<String, NotText> {
    String::from_utf8(to_utf8(bytes)).map_err(|error| NotText {
        line: line_at(error.as_bytes(), error.utf8_error().valid_up_to()),
    })
}

/// The same, with U+FFFD in place of what is no text.
#[must_use]
pub fn decode_lossy(bytes: &[u8]) -> String {
    String::from_utf8_lossy(&to_utf8(bytes)).into()
}

/// The line, counted from 1, of the byte at this offset.
#[must_use]
pub fn line_at(text: &[u8], offset: usize) -> usize {
    let before = text.iter().take(offset);
    1 + before.filter(|byte| **byte == b'\n').count()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_the_same_however_it_was_saved() {
        // In UTF-16, the last letter has the byte of a line's end.
        let text = "Zoë\r\n\u{1f600} \u{4e0a}\n";
        let marked = format!("\u{feff}{text}");
        let utf16 = |unit: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(unit).collect();
        let forms: [Vec<u8>; 4] = [
            text.into(),
            marked.as_str().into(),
            utf16(u16::to_le_bytes),
            utf16(u16::to_be_bytes),
        ];
        for bytes in forms {
            assert_eq!(decode(&bytes).as_deref(), Ok(text), "{bytes:?}");
        }
    }

    #[test]
    fn another_encoding_is_refused_with_its_line() {
        for bytes in [&b"Ann\nZo\xeb\n"[..], b"\xef\xbb\xbfAnn\nZo\xeb\n"] {
            assert_eq!(decode(bytes), Err(NotText { line: 2 }));
            assert_eq!(decode_lossy(bytes), "Ann\nZo\u{fffd}\n");
        }
    }
}
