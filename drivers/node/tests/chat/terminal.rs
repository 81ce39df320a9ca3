//! A real terminal, with somebody who types and looks: tmux.

use std::process::{Command, Output};
use std::sync::atomic::{AtomicU32, Ordering};

use crate::common::{Dir, skip, wait_for};

/// A terminal in which one command runs. It goes with the test.
pub(crate) struct Terminal {
    socket: String,
}

impl Terminal {
    /// Starts the command in a terminal of so many columns. `None`, and a word about the reason, where there
    /// is no tmux.
    pub(crate) fn open(dir: &Dir, columns: u16, args: &[&str]) -> Option<Self> {
        // An earlier server may still be ending.
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let number = COUNT.fetch_add(1, Ordering::Relaxed);
        let terminal = Self {
            socket: format!("{}/tmux-{number}", dir.text()),
        };
        let columns = columns.to_string();
        let new = ["new-session", "-d", "-x", &columns, "-y", "24"];
        // The shell stays, so that what the command leaves on the screen can be seen.
        let shell = ["sh", "-c", "\"$@\"; echo \"exit code $?\"; read end", "-"];
        let command = [env!("CARGO_BIN_EXE_tom"), "--data", dir.text()];
        match terminal.tmux(&[&new[..], &shell, &command, args].concat()) {
            Ok(_) => Some(terminal),
            Err(why) => {
                skip(&format!("needs tmux: {why}"));
                None
            }
        }
    }

    fn tmux(&self, args: &[&str]) -> Result<String, String> {
        let Output {
            status,
            stdout,
            stderr,
        } = Command::new("tmux")
            .env("LC_ALL", "C.UTF-8")
            .env_remove("TMUX")
            .env_remove("TOM_DATA")
            .args(["-S", &self.socket, "-f", "/dev/null"])
            .args(args)
            .output()
            .map_err(|error| error.to_string())?;
        if status.success() {
            return Ok(String::from_utf8(stdout).unwrap());
        }
        Err(String::from_utf8_lossy(&stderr).into_owned())
    }

    /// Types text as it is.
    pub(crate) fn types(&self, text: &str) {
        self.tmux(&["send-keys", "-l", text]).unwrap();
    }

    /// Presses a key, by tmux's name for it.
    pub(crate) fn press(&self, key: &str) {
        self.tmux(&["send-keys", key]).unwrap();
    }

    /// Pastes text, marked as such for programs that ask for that, or as if it were typed.
    pub(crate) fn pastes(&self, text: &str, marked: bool) {
        self.tmux(&["set-buffer", text]).unwrap();
        let paste = if marked { "-dp" } else { "-d" };
        self.tmux(&["paste-buffer", paste]).unwrap();
    }

    pub(crate) fn resize(&self, columns: u16) {
        let columns = columns.to_string();
        self.tmux(&["resize-window", "-x", &columns, "-y", "24"])
            .unwrap();
    }

    /// The value of one of tmux's formats, such as `#{pane_title}`.
    pub(crate) fn property(&self, format: &str) -> String {
        let value = self.tmux(&["display-message", "-p", format]).unwrap();
        value.trim_end().to_owned()
    }

    /// The screen as a selection would copy it: what the terminal has wrapped is one line.
    pub(crate) fn copied(&self) -> String {
        self.tmux(&["capture-pane", "-p", "-J"]).unwrap()
    }

    /// The rows that are not empty.
    pub(crate) fn rows(&self) -> Vec<String> {
        let screen = self.tmux(&["capture-pane", "-p", "-S", "-"]).unwrap();
        let rows = screen.lines().map(str::trim_end);
        rows.filter(|row| !row.is_empty())
            .map(str::to_owned)
            .collect()
    }

    /// Waits until the last row is this: what is being typed.
    pub(crate) fn wait_for_typing(&self, row: &str) {
        self.wait(row, |rows| rows.last().is_some_and(|last| last == row));
    }

    /// Waits for a screen like that, and gives it.
    pub(crate) fn wait(&self, what: &str, like: impl Fn(&[String]) -> bool) -> Vec<String> {
        let mut rows = Vec::new();
        wait_for(what, || {
            rows = self.rows();
            like(&rows)
        });
        rows
    }

    /// The exit code, once the command has ended and left the row it was in.
    pub(crate) fn code(&self) -> String {
        let rows = self.wait("the command ends", |rows| {
            rows.last().is_some_and(|row| row.starts_with("exit code"))
        });
        rows.last().unwrap().clone()
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        let _ = self.tmux(&["kill-server"]);
    }
}
