//! An encrypted file is lines of `!tom-sealed-1 HEX`, each with a piece of the contents. So it can be appended to.
//!
//! Any other line stands for itself, but only while the folder is converted.

use std::io;
use std::path::Path;

use tom_core::crypto::Key;
use tom_engine::api::Hex;

use crate::store::cipher::Cipher;

/// No name, option or entry begins like this. Earlier releases refuse the line, where they would drop a comment.
const MAGIC: &str = "!tom-sealed-1 ";

fn lines(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    bytes.split_inclusive(|byte| *byte == b'\n')
}

fn is_sealed_line(line: &[u8]) -> bool {
    line.starts_with(MAGIC.as_bytes())
}

/// Whether nothing in it is encrypted.
pub(super) fn is_plain(bytes: &[u8]) -> bool {
    !lines(bytes).any(is_sealed_line)
}

/// Whether all of it is encrypted.
pub(super) fn is_sealed(bytes: &[u8]) -> bool {
    lines(without_torn_end(bytes)).all(is_sealed_line)
}

/// A crash may leave only the first bytes of an appended line, or zeros in its place.
fn without_torn_end(bytes: &[u8]) -> &[u8] {
    let last = lines(bytes).skip(1).last().unwrap_or_default();
    let is_torn = MAGIC.as_bytes().starts_with(last) || last.starts_with(&[0]);
    if is_torn && is_sealed_line(bytes) {
        &bytes[..bytes.len() - last.len()]
    } else {
        bytes
    }
}

/// A line opens only in the file for which it was written.
fn associated_data(path: &Path) -> &[u8] {
    path.file_name().unwrap_or_default().as_encoded_bytes()
}

/// Encrypts the contents as one line.
pub(super) fn seal(key: &Key, path: &Path, contents: &[u8]) -> io::Result<String> {
    let mut sealed = Vec::new();
    Cipher::new(key.as_bytes()).seal(associated_data(path), contents, &mut sealed)?;
    Ok(format!("{MAGIC}{}\n", Hex(sealed)))
}

pub(super) fn open(key: &Key, path: &Path, bytes: &[u8]) -> io::Result<Vec<u8>> {
    let cipher = Cipher::new(key.as_bytes());
    let open_line = |line: &[u8]| {
        let hex = str::from_utf8(line).ok()?.strip_prefix(MAGIC)?;
        let Hex(sealed) = hex.parse().ok()?;
        cipher.open(associated_data(path), &sealed)
    };
    let mut contents = Vec::new();
    for (number, line) in (1_u64..).zip(lines(without_torn_end(bytes))) {
        // The first line is written atomically, but a crash may cut off one that is appended.
        let may_be_torn = number > 1 && !line.ends_with(b"\n");
        if !is_sealed_line(line) {
            contents.extend_from_slice(line);
        } else if let Some(piece) = open_line(line) {
            contents.extend(piece);
        } else if !may_be_torn {
            let what = format!("its encrypted line {number} is damaged");
            return Err(io::Error::new(io::ErrorKind::InvalidData, what));
        }
    }
    Ok(contents)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key() -> Key {
        Key::new([1; 32])
    }

    fn line(text: &str) -> String {
        seal(&key(), Path::new("history"), text.as_bytes()).unwrap()
    }

    fn opened(text: &str) -> io::Result<Vec<u8>> {
        open(&key(), Path::new("history"), text.as_bytes())
    }

    #[test]
    fn an_append_that_was_cut_off_loses_only_itself() {
        let first = line("one\n");
        let both = first.clone() + &line("two\n");
        assert_eq!(opened(&both).unwrap(), b"one\ntwo\n");
        for len in first.len()..both.len() - 1 {
            assert!(is_sealed(&both.as_bytes()[..len]), "{len}");
            assert_eq!(opened(&both[..len]).unwrap(), b"one\n", "{len}");
        }
    }

    #[test]
    fn a_file_that_is_cut_short_or_renamed_is_damaged_and_not_empty() {
        let whole = line("no-lan = true\n");
        for len in MAGIC.len()..whole.len() - 1 {
            assert!(opened(&whole[..len]).is_err(), "{len}");
        }
        assert!(open(&key(), Path::new("names"), whole.as_bytes()).is_err());
    }

    #[test]
    fn a_line_that_was_added_in_the_clear_shows_and_can_be_imported() {
        let mixed = line("one\n") + "two\n";
        assert!(!is_plain(mixed.as_bytes()));
        assert!(!is_sealed(mixed.as_bytes()));
        assert_eq!(opened(&mixed).unwrap(), b"one\ntwo\n");
    }
}
