//! A program that runs on behalf of another node.

use std::ffi::OsString;
use std::process::Stdio;

use anyhow::{Context, anyhow};
use tokio::process::{Child, Command};

/// Unless it has been waited for, dropping this kills it, and on Unix its children too.
pub(crate) struct Process(pub(crate) Child);

impl Process {
    /// Starts it without a shell, with one more variable, and with pipes for stdin and stdout.
    pub(crate) fn start(
        words: &[OsString],
        variable: &str,
        value: &str,
        stderr: Stdio,
    ) -> anyhow::Result<Self> {
        let (program, arguments) = words.split_first().context("there is no command")?;
        let mut command = Command::new(program);
        command.args(arguments).env(variable, value);
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        #[cfg(unix)]
        command.process_group(0);
        let child = command.stderr(stderr).kill_on_drop(true).spawn();
        child
            .map(Self)
            .map_err(|error| anyhow!("cannot run {}: {error}", program.display()))
    }
}

/// Scripts, and launchers such as npx, do their work in children. A process has an id only while that is its own.
#[cfg(unix)]
impl Drop for Process {
    fn drop(&mut self) {
        use rustix::process::{Pid, Signal, kill_process_group};
        if let Some(group) = self
            .0
            .id()
            .and_then(|id| Pid::from_raw(id.try_into().ok()?))
        {
            let _or_ended_already = kill_process_group(group, Signal::KILL);
        }
    }
}
