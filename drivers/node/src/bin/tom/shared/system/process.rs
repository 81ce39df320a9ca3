//! A program that runs on behalf of another node.

use std::ffi::OsStr;
use std::io::{self, Write};
use std::path::Path;
use std::process::{ExitStatus, Stdio};

use anyhow::{anyhow, ensure};
use tokio::io::AsyncReadExt;
use tokio::process::{Child, ChildStderr, Command};

use crate::shared::output::say;
use crate::shared::output::text::{as_text, unfinished_len};

/// These are no options, since every user of a machine can read command lines.
pub(crate) const MCP_TOKEN: &str = "TOM_MCP_TOKEN";
pub(crate) const TOPIC_SECRET: &str = "TOM_TOPIC_SECRET";
const SECRETS: [&str; 4] = [
    crate::shared::unlock::passphrase::VARIABLE,
    "TOM_UNLOCK_COMMAND",
    MCP_TOKEN,
    TOPIC_SECRET,
];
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

/// Fails if there is no such program. Windows has rules of its own for finding one, so there it shows only later.
pub(crate) fn check_exists(program: &OsStr) -> anyhow::Result<()> {
    let path = Path::new(program);
    let exists = match std::env::var_os("PATH") {
        _ if cfg!(windows) => true,
        _ if path.components().count() > 1 => path.is_file(),
        Some(folders) => std::env::split_paths(&folders).any(|folder| folder.join(path).is_file()),
        None => true,
    };
    ensure!(
        exists,
        "cannot run {}: there is no such program",
        program.display()
    );
    Ok(())
}

/// Unless it has been waited for, dropping this kills it, and on Unix its children too.
pub(crate) struct Process(pub(crate) Child);

impl Process {
    /// Starts it without a shell, and with these variables.
    #[cfg(feature = "cli")]
    pub(crate) fn start(
        words: &[std::ffi::OsString],
        variables: &[(&str, &str)],
    ) -> anyhow::Result<Self> {
        let (program, arguments) = words
            .split_first()
            .ok_or_else(|| anyhow!("there is no command"))?;
        let mut command = without_secrets(program);
        command.args(arguments).envs(variables.iter().copied());
        Self::spawn(command)
    }

    /// Starts it with pipes for stdin and stdout. Its stderr goes to ours.
    pub(crate) fn spawn(mut command: Command) -> anyhow::Result<Self> {
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        #[cfg(unix)]
        command.process_group(0);
        let child = command.stderr(Stdio::piped()).kill_on_drop(true).spawn();
        let program = command.as_std().get_program();
        let mut child =
            child.map_err(|error| anyhow!("cannot run {}: {error}", program.display()))?;
        if let Some(log) = child.stderr.take() {
            tom::spawn(show_log(log));
        }
        Ok(Self(child))
    }

    /// Asks it and its children to end, where there is a signal for that.
    #[cfg(feature = "cli")]
    pub(crate) fn terminate(&self) {
        signal_group(self.0.id(), Signal::Terminate);
    }

    /// Waits for its end, and kills the children that it has left behind. Safe to cancel.
    pub(crate) async fn reap(&mut self) -> io::Result<ExitStatus> {
        let id = self.0.id();
        let status = self.0.wait().await;
        signal_group(id, Signal::Kill);
        status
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

impl Drop for Process {
    fn drop(&mut self) {
        signal_group(self.0.id(), Signal::Kill);
    }
}

#[derive(Clone, Copy, Debug)]
enum Signal {
    #[cfg(feature = "cli")]
    Terminate,
    Kill,
}

/// Scripts, and launchers such as npx, do their work in children. A process has an id only while that is its own.
#[cfg(unix)]
fn signal_group(leader: Option<u32>, signal: Signal) {
    use rustix::process::{self, Pid};
    let signal = match signal {
        #[cfg(feature = "cli")]
        Signal::Terminate => process::Signal::TERM,
        Signal::Kill => process::Signal::KILL,
    };
    if let Some(id) = leader
        && let Ok(id) = i32::try_from(id)
        && let Some(group) = Pid::from_raw(id)
    {
        let _or_ended_already = process::kill_process_group(group, signal);
    }
}

#[cfg(not(unix))]
const fn signal_group(_leader: Option<u32>, _signal: Signal) {}
