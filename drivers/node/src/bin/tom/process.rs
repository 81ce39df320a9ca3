//! A program that runs on behalf of another node.

use std::ffi::{OsStr, OsString};
use std::io::Write;
use std::process::Stdio;

use anyhow::{Context, anyhow};
use tokio::io::AsyncReadExt;
use tokio::process::{Child, ChildStderr, Command};

use crate::say;
use crate::services::stream::{as_text, unfinished_len};

/// These are no options, since every user of a machine can read command lines.
pub(crate) const MCP_TOKEN: &str = "TOM_MCP_TOKEN";
pub(crate) const TOPIC_SECRET: &str = "TOM_TOPIC_SECRET";
const SECRETS: [&str; 3] = ["TOM_PASSPHRASE", MCP_TOKEN, TOPIC_SECRET];
/// Stands for a topic's secret that was withheld, so that a child's `tom pub` does not publish to everybody instead.
pub(crate) const TOPICS_ARE_PRIVATE: &str = "TOM_TOPICS_ARE_PRIVATE";
/// The most bytes of a program's log that are read at once.
const LOG_BUFFER: usize = 4 << 10;

/// A command whose environment has none of the user's secrets for `tom`.
pub(crate) fn without_secrets(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    for secret in SECRETS {
        command.env_remove(secret);
    }
    if std::env::var_os(TOPIC_SECRET).is_some() {
        command.env(TOPICS_ARE_PRIVATE, "1");
    }
    command
}

/// Unless it has been waited for, dropping this kills it, and on Unix its children too.
pub(crate) struct Process(pub(crate) Child);

impl Process {
    /// Starts it without a shell, with one more variable, and with pipes for stdin and stdout.
    /// Its stderr goes to ours.
    pub(crate) fn start(words: &[OsString], variable: &str, value: &str) -> anyhow::Result<Self> {
        let (program, arguments) = words.split_first().context("there is no command")?;
        let mut command = without_secrets(program);
        command.args(arguments).env(variable, value);
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        #[cfg(unix)]
        command.process_group(0);
        let child = command.stderr(Stdio::piped()).kill_on_drop(true).spawn();
        let mut child =
            child.map_err(|error| anyhow!("cannot run {}: {error}", program.display()))?;
        if let Some(log) = child.stderr.take() {
            tom::spawn(show_log(log));
        }
        Ok(Self(child))
    }
}

/// The log may quote the other node, which must not control the terminal.
async fn show_log(mut log: ChildStderr) {
    let show = |bytes: &[u8]| _ = say::Log.write(as_text(bytes).as_bytes());
    let mut waiting = Vec::with_capacity(LOG_BUFFER);
    while let Ok(1..) = log.read_buf(&mut waiting).await {
        let whole = waiting.len() - unfinished_len(&waiting);
        show(waiting.drain(..whole).as_slice());
    }
    show(&waiting);
}

/// Scripts, and launchers such as npx, do their work in children. A process has an id only while that is its own.
#[cfg(unix)]
impl Drop for Process {
    fn drop(&mut self) {
        use rustix::process::{Pid, Signal, kill_process_group};
        if let Some(id) = self.0.id()
            && let Ok(id) = i32::try_from(id)
            && let Some(group) = Pid::from_raw(id)
        {
            let _or_ended_already = kill_process_group(group, Signal::KILL);
        }
    }
}
