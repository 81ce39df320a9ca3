//! Where a passphrase comes from, and the key that it gives.
//!
//! The key is Argon2id of the passphrase in NFC, with 64 MiB, three passes and four lanes (RFC 9106, section 4).

use std::io::{self, BufRead, BufReader, IsTerminal, Read};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::time::Duration;

use anyhow::{Context, anyhow, bail, ensure};
use argon2::{Algorithm, Argon2, Block, Params, Version};
use serde_json::json;
use unicode_normalization::UnicodeNormalization;
use zeroize::Zeroizing;

use crate::shared::output::say;
use crate::shared::{WrongInput, failed};

pub(crate) const VARIABLE: &str = "TOM_PASSPHRASE";
/// Neither a backup nor a locked folder names these, so they can never change.
const ARGON2_KIB: u32 = 64 << 10;
const ARGON2_PASSES: u32 = 3;
const ARGON2_LANES: u32 = 4;
/// After so long, the user is told that a command is being waited for.
const QUIET: Duration = Duration::from_secs(3);
/// A keyring may ask its user first.
const PATIENCE: Duration = Duration::from_secs(120);
const LOOK_AGAIN: Duration = Duration::from_millis(10);
/// No more than this is read of a command's first line.
const MAX_OUTPUT: u64 = 64 << 10;

/// One line, which is not empty.
pub(crate) struct Passphrase(Zeroizing<String>);

impl Passphrase {
    fn first_line_of(text: &str) -> anyhow::Result<Self> {
        // `$(cat FILE)` brings a byte-order mark into a variable too.
        let mut lines = text.trim_start_matches('\u{feff}').lines();
        let line = lines.next().unwrap_or_default();
        ensure!(
            !line.is_empty(),
            WrongInput("the passphrase is empty".into())
        );
        Ok(Self(Zeroizing::new(line.nfc().collect())))
    }

    /// `-` stands for stdin.
    pub(crate) fn from_file(file: &Path) -> anyhow::Result<Self> {
        let text = if file == Path::new("-") {
            read_line(io::stdin())
        } else {
            std::fs::File::open(file).and_then(read_line)
        };
        let text = text.map_err(failed("read", file))?;
        Self::first_line_of(&text)
    }

    pub(crate) fn from_environment() -> Option<anyhow::Result<Self>> {
        let text = Zeroizing::new(std::env::var(VARIABLE).ok()?);
        Some(Self::first_line_of(&text))
    }

    /// Asks at the terminal. `instead` names the other ways to give it.
    pub(crate) fn ask(prompt: &str, twice: bool, instead: &str) -> anyhow::Result<Self> {
        // It would be stopped after its prompt, and the shell would get what the user types.
        ensure!(
            !is_background_job(),
            WrongInput(format!(
                "a background job cannot ask for a passphrase; leave out the `&`, or give {instead}"
            ))
        );
        let ask = |prompt| {
            let typed = rpassword::prompt_password(prompt).map(Zeroizing::new);
            typed.with_context(|| format!("cannot ask for the passphrase; give {instead}"))
        };
        let text = ask(prompt)?;
        ensure!(
            !twice || text == ask("once more: ")?,
            WrongInput("the two passphrases differ".into())
        );
        Self::first_line_of(&text)
    }

    /// Runs a line in the system's shell, and takes what it prints. No message quotes the line, which may be secret.
    pub(crate) fn from_command(line: &str) -> anyhow::Result<Self> {
        let mut command = shell(line);
        command.stdout(Stdio::piped());
        // gpg finds its terminal through stdin. Anything else there is this command's own input.
        if !io::stdin().is_terminal() || is_background_job() {
            command.stdin(Stdio::null());
        }
        let mut child = command.spawn().context("cannot run the unlock command")?;
        let mut stdout = child.stdout.take().context("the command has no stdout")?;
        let (sender, output) = mpsc::channel();
        std::thread::spawn(move || {
            let _or_given_up = sender.send(read_line(stdout.by_ref().take(MAX_OUTPUT)));
            // A closed pipe would make the command fail.
            let _is_of_no_use = io::copy(&mut stdout, &mut io::sink());
        });
        let mut text = None;
        let mut waited = Duration::ZERO;
        while waited < PATIENCE {
            text = text.or_else(|| output.try_recv().ok());
            if let Some(status) = child.try_wait()? {
                ensure!(status.success(), "the unlock command has failed ({status})");
                if let Some(text) = text {
                    let text = text.context("the unlock command has printed no text")?;
                    return Self::first_line_of(&text);
                }
            }
            std::thread::sleep(LOOK_AGAIN);
            waited += LOOK_AGAIN;
            if waited == QUIET {
                let text = "waiting for the unlock command to print the passphrase";
                say::note(json!({ "unlock_command": "waiting" }), text);
            }
        }
        let _or_ended_already = child.kill().and_then(|()| child.wait());
        bail!(
            "the unlock command has not finished in {} s",
            PATIENCE.as_secs()
        )
    }

    /// For a new one, which may have come from a file.
    pub(crate) fn warn_if_untypable(&self) {
        if self.0.contains(char::is_control) {
            let text = "this passphrase has a tab or another control character, so it cannot be typed at the prompt";
            say::note(json!({ "passphrase": "untypable" }), text);
        }
    }

    pub(crate) fn derive_key(&self, salt: &[u8; 16]) -> anyhow::Result<Zeroizing<[u8; 32]>> {
        let mut key = Zeroizing::new([0; 32]);
        // It determines the key, and argon2 would free its own without wiping it.
        let mut memory = Zeroizing::new(vec![Block::default(); ARGON2_KIB as usize]);
        Params::new(ARGON2_KIB, ARGON2_PASSES, ARGON2_LANES, None)
            .map(|params| Argon2::new(Algorithm::Argon2id, Version::V0x13, params))
            .and_then(|argon| {
                argon.hash_password_into_with_memory(
                    self.0.as_bytes(),
                    salt,
                    &mut *key,
                    &mut memory[..],
                )
            })
            .map_err(|error| anyhow!("cannot derive the key: {error}"))?;
        Ok(key)
    }
}

/// What follows that line need not be text.
fn read_line(source: impl Read) -> io::Result<Zeroizing<String>> {
    let mut line = Zeroizing::new(String::new());
    crate::shared::system::input::bounded(source, |source| {
        BufReader::new(tom_host::text::reader(source)).read_line(&mut line)
    })?;
    Ok(line)
}

#[cfg(unix)]
pub(crate) fn is_background_job() -> bool {
    let Ok(terminal) = std::fs::File::open("/dev/tty") else {
        return false;
    };
    rustix::termios::tcgetpgrp(terminal).is_ok_and(|group| group != rustix::process::getpgrp())
}

#[cfg(not(unix))]
pub(crate) const fn is_background_job() -> bool {
    false
}

#[cfg(not(windows))]
fn shell(line: &str) -> Command {
    let mut command = Command::new("sh");
    command.arg("-c").arg(line);
    command
}

#[cfg(windows)]
fn shell(line: &str) -> Command {
    let mut command = Command::new("cmd");
    // `cmd` does not understand the quoting that other programs get.
    std::os::windows::process::CommandExt::raw_arg(command.arg("/C"), line);
    command
}
