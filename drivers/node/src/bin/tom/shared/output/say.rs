//! Output: errors, notes, and what states mean.

use std::io::{self, BufRead, Write};
use std::str::FromStr;
use std::sync::OnceLock;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::mpsc::{self, SyncSender};
use std::time::Duration;

use serde_json::{Value, json};
use tom::MessageState;
use tom::api::{Code, Hex};
pub(crate) use tom::conversation::meaning;
use tom::local_api::Failure;
pub(crate) use tom::terminal::printable;
use tom::terminal::steers_terminal;
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::prelude::*;

use crate::shared::control::add_fields;
use crate::shared::system::input;
use crate::shared::{COULD_NOT, DONE, WRONG_INPUT, WrongInput};

/// What becomes of a message that is not proven delivered when a command ends.
pub(crate) const NODE_TRIES: &str = "the node goes on trying";
/// The same, when the message was written to disk and no node runs.
pub(crate) const NEXT_NODE_TRIES: &str = "it is kept, and `tom node` goes on trying";
/// The same, when the node stopped during the wait.
pub(crate) const NODE_STOPPED: &str = "the node has stopped; start it again with `tom node`";
/// The same, when nothing was written to disk.
pub(crate) const NOBODY_TRIES: &str = "this command has ended and no longer tries";

pub(crate) const OTHER_LISTENER: &str =
    "somebody else listens here too: each message goes to one of you";

/// Writing to stdout failed.
#[derive(Debug, thiserror::Error)]
#[error("cannot write to stdout: {0}")]
pub(crate) struct Unprinted(pub(crate) io::Error);

/// The reader has gone. The command exits silently, as a filter does.
pub(crate) fn is_unread(error: &anyhow::Error) -> bool {
    let unprinted = error.downcast_ref::<Unprinted>();
    unprinted.is_some_and(|Unprinted(error)| error.kind() == io::ErrorKind::BrokenPipe)
}

static IS_STDOUT_TAKEN: AtomicBool = AtomicBool::new(false);

/// From now on stdout is a carrier, and its lines go to stderr.
pub(crate) fn leave_stdout() {
    IS_STDOUT_TAKEN.store(true, Relaxed);
}

/// Prints a line to stdout.
pub(crate) fn write(text: impl std::fmt::Display) -> Result<(), Unprinted> {
    let text = for_output(text);
    if IS_STDOUT_TAKEN.load(Relaxed) {
        return writeln!(io::stderr(), "{text}").map_err(Unprinted);
    }
    let mut out = io::stdout().lock();
    writeln!(out, "{text}")
        .and_then(|()| out.flush())
        .map_err(Unprinted)
}

/// All that is printed passes through here, so no JSON can control a terminal.
fn for_output(text: impl std::fmt::Display) -> String {
    if IS_JSON.load(Relaxed) {
        escaped(text.to_string())
    } else {
        text.to_string()
    }
}

/// Escapes what JSON allows in a string, but a terminal obeys or a program takes for a line's end. It parses as before.
pub(crate) fn escaped(json: String) -> String {
    const DELETE: char = '\x7f';
    if json.is_ascii() && !json.contains(DELETE) {
        return json;
    }
    let mut escaped = String::with_capacity(json.len());
    for c in json.chars() {
        if c >= DELETE && (steers_terminal(c) || matches!(c, '\u{2028}' | '\u{2029}')) {
            escaped += &format!("\\u{:04x}", u32::from(c));
        } else {
            escaped.push(c);
        }
    }
    escaped
}

enum Printed {
    Out(String),
    Err(Vec<u8>),
    /// Its end shows that all before it is printed.
    Mark(#[expect(dead_code, reason = "dropping it is the signal")] mpsc::Sender<()>),
}

static PRINTER: OnceLock<SyncSender<Printed>> = OnceLock::new();

/// From now on a thread prints, and what it cannot print is dropped. No reader can then stop or end a node.
pub(crate) fn never_wait() {
    const BACKLOG: usize = 1_024;
    let (printer, lines) = mpsc::sync_channel(BACKLOG);
    let _once = PRINTER.set(printer);
    std::thread::spawn(move || {
        for line in lines {
            match line {
                Printed::Out(text) => _ = write(text),
                Printed::Err(bytes) => _ = io::stderr().write_all(&bytes),
                Printed::Mark(_) => {}
            }
        }
    });
}

/// Gives that thread a moment to finish.
pub(crate) fn flush() {
    const PATIENCE: Duration = Duration::from_secs(1);
    let (mark, reached) = mpsc::channel();
    if let Some(printer) = PRINTER.get()
        && printer.try_send(Printed::Mark(mark)).is_ok()
    {
        let _or_stuck = reached.recv_timeout(PATIENCE);
    }
}

static IS_MUTED: AtomicBool = AtomicBool::new(false);

/// Drops what goes to stderr while that is a terminal that a window fills.
#[cfg(feature = "cli")]
pub(crate) fn mute(on: bool) {
    IS_MUTED.store(on && io::IsTerminal::is_terminal(&io::stderr()), Relaxed);
}

/// Stderr, on which a failure is no error.
pub(crate) struct Log;

impl Write for Log {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if IS_MUTED.load(Relaxed) {
            return Ok(bytes.len());
        }
        if let Some(printer) = PRINTER.get() {
            let _or_dropped = printer.try_send(Printed::Err(bytes.into()));
        } else {
            let _or_closed = io::stderr().write_all(bytes);
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

static IS_JSON: AtomicBool = AtomicBool::new(false);

/// Whether errors and notes are JSON objects from now on.
pub(crate) fn set_json(is_json: bool) {
    IS_JSON.store(is_json, Relaxed);
}

/// Prints a line for people to stderr. In JSON mode it is a note without further fields.
pub(crate) fn aside(text: impl std::fmt::Display) {
    if IS_JSON.load(Relaxed) {
        note(json!({}), text.to_string().trim_start_matches("tom: "));
    } else {
        to_stderr(text);
    }
}

/// Prints a line to stderr, if that is possible.
pub(crate) fn to_stderr(text: impl std::fmt::Display) {
    let _never_fails = Log.write((for_output(text) + "\n").as_bytes());
}

/// Anything but a yes is a no.
pub(crate) fn ask(question: &str) -> io::Result<bool> {
    to_stderr(question);
    let mut answer = String::new();
    input::bounded(io::stdin().lock(), |stdin| stdin.read_line(&mut answer))?;
    Ok(matches!(answer.trim().to_lowercase().as_str(), "y" | "yes"))
}

/// Prints a line to stdout, or ends the process. A reader that has gone must not end the work or hide its outcome.
pub(crate) fn line(text: impl std::fmt::Display) {
    if let Some(printer) = PRINTER.get() {
        let _or_dropped = printer.try_send(Printed::Out(text.to_string()));
    } else if let Err(unprinted) = write(text)
        && unprinted.0.kind() != io::ErrorKind::BrokenPipe
    {
        let code = failed(&unprinted.into());
        std::process::exit(code.into());
    }
}

/// Prints an error to stderr: what happened, and the chain of reasons.
pub(crate) fn error(error: &anyhow::Error) {
    let failure = Failure::of(error);
    if IS_JSON.load(Relaxed) {
        to_stderr(failure.to_json());
    } else {
        to_stderr(format_args!("tom: {failure}"));
    }
}

/// Prints an error and returns its exit code.
pub(crate) fn failed(cause: &anyhow::Error) -> u8 {
    if is_unread(cause) {
        return DONE;
    }
    error(cause);
    if tom::local_api::is_input(cause) {
        WRONG_INPUT
    } else {
        COULD_NOT
    }
}

/// Adds advice to an error with this code. The node's own texts know no flags.
#[cfg(feature = "cli")]
pub(crate) fn advise(error: anyhow::Error, code: Code, advice: &str) -> anyhow::Error {
    let mut failure = Failure::of(&error);
    if failure.code == code {
        failure.text += advice;
    }
    failure.into()
}

pub(crate) fn node_stopped() -> Failure {
    Failure::new(Code::NodeStopped, NODE_STOPPED)
}

static NOTE_PRINTER: OnceLock<Box<dyn Fn(String) + Send + Sync>> = OnceLock::new();

/// From now on, notes go to a line editor. On stderr they would land in the line being typed.
pub(crate) fn print_notes_with(print: impl Fn(String) + Send + Sync + 'static) {
    let _once = NOTE_PRINTER.set(Box::new(print));
}

/// Prints a note to stderr. In JSON mode it prints the fields together with the text.
pub(crate) fn note(mut fields: Value, text: &str) {
    if IS_JSON.load(Relaxed) {
        add_fields(&mut fields, json!({ "note": text }));
        to_stderr(fields);
    } else if let Some(print) = NOTE_PRINTER.get() {
        print(format!("tom: {text}"));
    } else {
        to_stderr(format_args!("tom: {text}"));
    }
}

/// A span of time for people: its two largest units.
pub(crate) fn span(secs: u64) -> String {
    match secs {
        0..60 => format!("{secs} s"),
        60..3_600 => format!("{} min {} s", secs / 60, secs % 60),
        _ => format!("{} h {} min", secs / 3_600, secs % 3_600 / 60),
    }
}

/// Bytes as hexadecimal digits.
pub(crate) fn hex(bytes: &[u8]) -> String {
    Hex(bytes.into()).to_string()
}

/// Hexadecimal digits as bytes; white space between them does not count.
pub(crate) fn unhex(text: &str) -> Result<Vec<u8>, String> {
    text.parse().map(|Hex(bytes)| bytes)
}

/// Parses a value of a request.
pub(crate) fn parse<T: FromStr<Err = String>>(text: &str) -> Result<T, WrongInput> {
    text.parse().map_err(WrongInput)
}

/// The number of holders as text, or nothing if there are none.
pub(crate) fn kept(holders: u64) -> String {
    match holders {
        0 => String::new(),
        1 => ", kept by 1 other".into(),
        _ => format!(", kept by {holders} others"),
    }
}

/// Marks a message that was written before others that were shown already.
pub(crate) const fn lateness(is_late: bool) -> &'static str {
    if is_late { " (late)" } else { "" }
}

/// A state's name and meaning. A message that roaming nodes have taken along has left, whatever its state.
pub(crate) fn progress(state: &str, carriers: u8, is_kept: bool) -> (&str, &'static str) {
    let known = MessageState::from_name(state);
    if known == Some(MessageState::Pending) && carriers > 0 {
        return ("carried", "given to somebody who may meet the recipient");
    }
    if known == Some(MessageState::Pending) && is_kept {
        return (state, "its recipient has not answered");
    }
    (state, known.map_or("", meaning))
}

pub(crate) fn start_log(log: LevelFilter) {
    // The socket's per-link warnings are only useful for debugging.
    let socket = if log > LevelFilter::WARN {
        log
    } else {
        LevelFilter::OFF
    };
    let layer = tracing_subscriber::fmt::layer()
        .with_writer(|| Log)
        .with_ansi(false);
    tracing_subscriber::registry()
        .with(
            Targets::new()
                .with_default(log)
                .with_target("quinn_udp", socket),
        )
        .with(layer)
        .init();
}
