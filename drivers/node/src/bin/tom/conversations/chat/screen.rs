//! A chat's user interface: a terminal with a line editor, or plain input and output.

use std::borrow::Cow;
use std::io::{self, IsTerminal};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::Context;
use jiff::Timestamp;
use reedline::{
    ExternalOutput, Prompt, PromptEditMode, PromptHistorySearch, Reedline, RepaintSignal, Signal,
};
use tokio::sync::{mpsc, oneshot};

use super::typed::{self, Meant};
use super::{Who, say};
use crate::conversations::conversation::Entry;
use crate::shared::output::reader::Reader;
use crate::shared::output::text;

/// How often the editor polls for output.
const LOOK: Duration = Duration::from_millis(10);
/// The capacity of the queue of typed lines. The editor blocks when it is full.
const AHEAD: usize = 1_000;
/// How long the editor may take to give the terminal back.
const CLOSING: Duration = Duration::from_secs(3);
/// The characters of an address that stand for somebody without a name.
const SHORT_ADDRESS: usize = 12;

/// Typed lines with their times. They are bytes, since input from a file need not be text.
pub(super) type Typed = mpsc::Receiver<io::Result<(Timestamp, Vec<u8>)>>;

pub(super) enum Screen {
    Plain(Reader),
    Edited(Editor),
}

impl Screen {
    /// Uses the terminal if it supports editing, or else plain stdin and stdout.
    pub(super) fn open(json: bool) -> anyhow::Result<(Self, Typed)> {
        let seen =
            io::stdin().is_terminal() && io::stdout().is_terminal() && io::stderr().is_terminal();
        let able = std::env::var("TERM").is_ok_and(|term| !term.is_empty() && term != "dumb");
        if json || !seen || !able {
            return Ok((Self::Plain(Reader::open()?), typed::lines()));
        }
        let (editor, typed) = Editor::start();
        let desk = editor.desk.clone();
        say::print_notes_with(move |note| lock(&desk).print(note, None));
        Ok((Self::Edited(editor), typed))
    }

    /// Prints lines, above the one that is being typed.
    pub(super) fn print(&self, lines: impl ToString) {
        match self {
            Self::Plain(_) => say::line(lines.to_string()),
            Self::Edited(editor) => lock(&editor.desk).print(lines.to_string(), None),
        }
    }

    /// Prints lines and waits until they are visible to the reader.
    pub(super) async fn show(&self, lines: String) -> anyhow::Result<()> {
        match self {
            Self::Plain(reader) => reader.read(lines).await,
            Self::Edited(editor) => {
                let (tell, shown) = oneshot::channel();
                lock(&editor.desk).print(lines, Some(tell));
                shown.await.context("the terminal is gone")
            }
        }
    }

    /// How many messages may be shown at once.
    pub(super) const fn window(&self) -> usize {
        match self {
            Self::Plain(reader) => reader.window(),
            Self::Edited(_) => 1,
        }
    }

    pub(super) fn greet(&self, json: bool, who: &str) {
        match self {
            Self::Edited(_) => self.print(format_args!(
                "chat with {who}; ✓ delivered, ✓✓ read; end with Ctrl-D"
            )),
            Self::Plain(_) if !json && io::stdin().is_terminal() => {
                say::aside(format_args!("chat with {who}; end with Ctrl-D"));
            }
            Self::Plain(_) => {}
        }
    }

    #[cfg(feature = "cli")]
    pub(super) fn greet_group(&self, json: bool, name: &str) {
        match self {
            Self::Edited(_) => self.print(format_args!(
                "chat in the group {name}; ✓ proven by every member; end with Ctrl-D"
            )),
            Self::Plain(_) => self.greet(json, &format!("the group {name}")),
        }
    }

    pub(super) fn error(&self, error: &anyhow::Error) {
        match self {
            Self::Plain(_) => say::error(error),
            Self::Edited(_) => self.print(format_args!("tom: {error:#}")),
        }
    }

    /// The label before each of a sender's messages.
    pub(super) fn name(&self, who: &Who) -> String {
        if let Self::Edited(_) = self
            && let Some(suffix) = who.shown.strip_prefix(&who.address.to_string())
        {
            // A terminal has no room for a whole address each time.
            return format!("{:.SHORT_ADDRESS$}…{suffix}", who.shown);
        }
        who.shown.clone()
    }

    /// Identifies a sent line by its time if the screen shows one, or else by its text.
    pub(super) fn label(&self, line: &Entry) -> String {
        match self {
            Self::Plain(_) => text::short(&line.text),
            Self::Edited(_) => format!("your line of {}", text::clock(line.written())),
        }
    }

    /// Shows the progress of earlier lines in the prompt, given how many the node has.
    pub(super) fn mark(&self, mark: &'static str, sent: u64) {
        if let Self::Edited(editor) = self {
            let mut desk = lock(&editor.desk);
            let mark = if desk.typed > sent { "…" } else { mark };
            if std::mem::replace(&mut desk.mark, mark) != mark {
                editor.repaint.request_repaint();
            }
        }
    }

    /// Restores the terminal, and says so if more lines were typed than `sent`.
    pub(super) fn close(&mut self, sent: u64) {
        let Self::Edited(editor) = self else {
            return;
        };
        editor.stop.store(true, Ordering::Relaxed);
        // The editor never returns from a terminal that has hung up.
        let _ended_or_stuck = editor.ended.recv_timeout(CLOSING);
        let mut desk = lock(&editor.desk);
        desk.over = true;
        let left = desk.typed.saturating_sub(sent);
        if left > 0 {
            say::line(format_args!("your last lines were not sent: {left}"));
        }
    }
}

pub(super) struct Editor {
    desk: Arc<Mutex<Desk>>,
    repaint: RepaintSignal,
    stop: Arc<AtomicBool>,
    /// Its other end goes with the editor's thread.
    ended: std::sync::mpsc::Receiver<()>,
}

/// What the editor's thread shares with the chat.
#[derive(Default)]
struct Desk {
    mark: &'static str,
    /// How many lines were typed, and when the last one was.
    typed: u64,
    last: Timestamp,
    waiting: Vec<(String, Option<oneshot::Sender<()>>)>,
    /// Lines passed to the editor. They have been printed by its next poll.
    painted: Vec<Option<oneshot::Sender<()>>>,
    /// The editor has stopped, so lines go to stdout.
    over: bool,
}

fn lock(desk: &Mutex<Desk>) -> MutexGuard<'_, Desk> {
    desk.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Desk {
    fn print(&mut self, lines: String, tell: Option<oneshot::Sender<()>>) {
        self.waiting.push((lines, tell));
        if self.over {
            self.flush();
        }
    }

    /// Prints the pending lines without an editor.
    fn flush(&mut self) {
        for lines in self.next() {
            say::line(lines);
        }
        // This tells those who wait that their lines are printed.
        self.next();
    }

    /// Hands over the waiting lines. Those handed over before are on the screen by now.
    fn next(&mut self) -> Vec<String> {
        for tell in self.painted.drain(..).flatten() {
            let _ = tell.send(());
        }
        let (lines, painted) = self.waiting.drain(..).unzip();
        self.painted = painted;
        lines
    }
}

impl Editor {
    fn start() -> (Self, Typed) {
        let desk = Arc::new(Mutex::new(Desk::default()));
        let stop = Arc::new(AtomicBool::new(false));
        // Its history is in memory alone.
        let mut editor = Reedline::create()
            .with_ansi_colors(false)
            .use_bracketed_paste(true)
            .with_poll_interval(LOOK)
            .with_break_signal(stop.clone())
            .with_external_printer(Printer(desk.clone()))
            .with_transient_prompt(Box::new(Sent(desk.clone())));
        let repaint = editor.repaint_signal();
        let (tell, typed) = mpsc::channel(AHEAD);
        let prompt = Typing(desk.clone());
        let (running, ended) = std::sync::mpsc::channel();
        std::thread::spawn(move || {
            let _running = running;
            let end = edit(&mut editor, &prompt, &tell);
            drop(editor);
            let mut desk = lock(&prompt.0);
            desk.over = true;
            if end.is_err() {
                // These were never shown.
                desk.painted.clear();
            }
            desk.flush();
            drop(desk);
            match end {
                // Matches the terminal's behaviour without an editor.
                Ok(Signal::CtrlC(_)) => crate::shared::system::ending::interrupt(),
                Ok(_) => {}
                Err(error) => drop(tell.blocking_send(Err(error))),
            }
        });
        let editor = Self {
            desk,
            repaint,
            stop,
            ended,
        };
        (editor, typed)
    }
}

/// Forwards lines until something else ends the editing.
fn edit(
    editor: &mut Reedline,
    prompt: &Typing,
    tell: &mpsc::Sender<io::Result<(Timestamp, Vec<u8>)>>,
) -> io::Result<Signal> {
    loop {
        let signal = editor.read_line(prompt)?;
        let Signal::Success(line) = &signal else {
            if let Signal::ExternalBreak(_) = signal {
                // Keep the unfinished line, and continue below it.
                say::to_stderr("");
            }
            return Ok(signal);
        };
        if line.trim_ascii().is_empty() {
            // Nothing is sent, so nothing stays: up one row, and clear it.
            let _never_fails = io::Write::write(&mut say::Log, b"\x1b[A\x1b[K");
            continue;
        }
        // Pasted text often ends with a line break.
        let line = match typed::meaning(line.trim_end_matches('\n').as_bytes()) {
            Meant::Message(line) => line.to_vec(),
            Meant::Quit => return Ok(Signal::CtrlD),
            Meant::Unknown => {
                lock(&prompt.0).print(typed::NOT_SENT.into(), None);
                continue;
            }
        };
        let at = {
            let mut desk = lock(&prompt.0);
            desk.typed += 1;
            desk.mark = "…";
            desk.last
        };
        if tell.blocking_send(Ok((at, line))).is_err() {
            return Ok(Signal::CtrlD);
        }
    }
}

struct Printer(Arc<Mutex<Desk>>);

impl ExternalOutput for Printer {
    fn drain(&mut self) -> io::Result<Vec<String>> {
        Ok(lock(&self.0).next())
    }
}

/// The prompt.
struct Typing(Arc<Mutex<Desk>>);

impl Prompt for Typing {
    fn render_prompt_left(&self) -> Cow<'_, str> {
        // All symbols have the same width, so that the typed text does not move.
        format!("{:<2}", lock(&self.0).mark).into()
    }
    fn render_prompt_right(&self) -> Cow<'_, str> {
        "".into()
    }
    fn render_prompt_indicator(&self, _mode: PromptEditMode) -> Cow<'_, str> {
        "> ".into()
    }
    fn render_prompt_multiline_indicator(&self) -> Cow<'_, str> {
        "    ".into()
    }
    fn render_prompt_history_search_indicator(&self, search: PromptHistorySearch) -> Cow<'_, str> {
        format!("search `{}`: ", search.term).into()
    }
}

/// The prefix of a sent line.
struct Sent(Arc<Mutex<Desk>>);

impl Prompt for Sent {
    fn render_prompt_left(&self) -> Cow<'_, str> {
        let now = Timestamp::now();
        lock(&self.0).last = now;
        format!("{} you", text::clock(now)).into()
    }
    fn render_prompt_right(&self) -> Cow<'_, str> {
        "".into()
    }
    fn render_prompt_indicator(&self, _mode: PromptEditMode) -> Cow<'_, str> {
        ": ".into()
    }
    fn render_prompt_multiline_indicator(&self) -> Cow<'_, str> {
        text::INDENT.into()
    }
    fn render_prompt_history_search_indicator(&self, _search: PromptHistorySearch) -> Cow<'_, str> {
        "".into()
    }
}
