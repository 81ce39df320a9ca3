//! The lines of a pipe, a file or a terminal without an editor.

use std::io::{self, BufRead, IsTerminal, Read};

use jiff::Timestamp;
use tokio::sync::mpsc;

use super::screen::Typed;

/// More than this is too long for a message in any case; the rest of such a line is skipped.
const LONGEST: u64 = 100_000;
/// The lines that are read before the node takes them.
const AHEAD: usize = 64;

pub(super) const NOT_SENT: &str =
    "not sent: the only command is /quit; write // to begin a message with /";

/// What a person means by a line.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Meant<'a> {
    Message(&'a [u8]),
    Quit,
    Unknown,
}

/// Other chats have commands that begin with a slash, and some of those take a password.
pub(super) fn meaning(line: &[u8]) -> Meant<'_> {
    match line.trim_ascii_start() {
        [b'/', rest @ ..] if rest.starts_with(b"/") => Meant::Message(rest),
        [b'/', rest @ ..] if matches!(rest.trim_ascii(), b"quit" | b"exit" | b"q") => Meant::Quit,
        [b'/', ..] => Meant::Unknown,
        _ => Meant::Message(line),
    }
}

/// Reads lines of arbitrary bytes from stdin, only as fast as they are consumed. It uses its own thread, since the
/// read cannot be cancelled.
pub(super) fn lines() -> Typed {
    let (tell, lines) = mpsc::channel(AHEAD);
    std::thread::spawn(move || {
        let mut input = io::stdin().lock();
        // What comes from a file or a pipe is data.
        let is_typed = input.is_terminal();
        while let Some(mut line) = next(&mut input).transpose() {
            if is_typed && let Ok(line) = &mut line {
                match meaning(line) {
                    Meant::Message(message) => *line = message.to_vec(),
                    Meant::Quit => return,
                    Meant::Unknown => {
                        super::say::aside(NOT_SENT);
                        continue;
                    }
                }
            }
            let failed = line.is_err();
            let line = line.map(|line| (Timestamp::now(), line));
            if tell.blocking_send(line).is_err() || failed {
                return;
            }
        }
    });
    lines
}

/// The next line without its end; `None` after the last.
fn next(input: &mut impl BufRead) -> io::Result<Option<Vec<u8>>> {
    let mut line = Vec::new();
    if input.take(LONGEST).read_until(b'\n', &mut line)? == 0 {
        return Ok(None);
    }
    if line.last() == Some(&b'\n') {
        line.pop();
        if line.last() == Some(&b'\r') {
            line.pop();
        }
    } else if line.len() as u64 == LONGEST {
        input.skip_until(b'\n')?;
    }
    Ok(Some(line))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test may fail loudly")]

    use super::{LONGEST, Meant, meaning, next};

    #[test]
    fn a_line_that_begins_with_one_slash_is_no_message() {
        assert_eq!(meaning(b" /nick ann"), Meant::Unknown);
        assert_eq!(meaning(b"/quit "), Meant::Quit);
        assert_eq!(meaning(b"//etc/hosts"), Meant::Message(b"/etc/hosts"));
        assert_eq!(meaning(b" a/b"), Meant::Message(b" a/b"));
    }

    #[test]
    fn lines_are_the_bytes_between_line_breaks() {
        let long = vec![b'x'; 3 * LONGEST as usize];
        let mut input = b"one\r\n\ncaf\xe9\n\0\n".to_vec();
        input.extend_from_slice(&long);
        input.extend_from_slice(b"\nlast");
        let mut input = &input[..];
        let mut line = || next(&mut input).unwrap();
        let short: [&[u8]; 4] = [b"one", b"", b"caf\xe9", b"\0"];
        for expected in short {
            assert_eq!(line().as_deref(), Some(expected));
        }
        assert_eq!(line().map(|line| line.len() as u64), Some(LONGEST));
        assert_eq!(line().as_deref(), Some(&b"last"[..]));
        assert_eq!(line(), None);
    }
}
