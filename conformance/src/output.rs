//! All that the program prints. Its reader may leave early, as `head` does; the exit code then still tells the result.

use std::fmt::Display;
use std::io::{ErrorKind, Write, stderr, stdout};
use std::sync::atomic::{AtomicBool, Ordering};

static HAS_READER: AtomicBool = AtomicBool::new(true);

/// A line on standard output.
macro_rules! say {
    ($($format:tt)+) => {
        $crate::output::to_stdout(format_args!("{}\n", format_args!($($format)+)))
    };
}

/// A line on standard error.
macro_rules! remark {
    ($($format:tt)+) => {
        $crate::output::to_stderr(format_args!("{}\n", format_args!($($format)+)))
    };
}

pub(crate) use {remark, say};

pub(crate) fn to_stdout(text: impl Display) {
    match write!(stdout(), "{text}") {
        Ok(()) => {}
        Err(error) if error.kind() == ErrorKind::BrokenPipe => {
            HAS_READER.store(false, Ordering::Relaxed);
        }
        // A report that a full disk has cut off must not look like success.
        Err(error) => {
            remark!("tom-conformance: standard output: {error}");
            std::process::exit(2);
        }
    }
}

pub(crate) fn to_stderr(text: impl Display) {
    // There is nowhere left to report a failure.
    let _ = write!(stderr(), "{text}");
}

/// False once a write has found standard output closed.
pub(crate) fn has_reader() -> bool {
    HAS_READER.load(Ordering::Relaxed)
}
