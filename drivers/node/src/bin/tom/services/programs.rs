//! The processes of a service that starts one for each connection.

use std::cell::RefCell;
use std::ffi::OsString;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, bail};
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::{ChildStdin, ChildStdout};
use tokio::sync::{Mutex, OwnedMutexGuard};
use tokio::task::JoinHandle;
use tokio::time::timeout;

use super::offer::Caller;
use crate::shared::system::process::Process;

const MAX_PROGRAMS: usize = 16;
/// Processes are few, so one caller must not have them all.
const MAX_PROGRAMS_EACH: usize = 4;
/// More streams than programs are accepted, so that a caller who finds no room is told so.
pub(crate) const MAX_STREAMS: usize = 2 * MAX_PROGRAMS;
/// A program that fails within this time, without any output, counts as down.
const STARTUP: Duration = Duration::from_millis(500);
/// A program has this long to end with its input, and then this long after SIGTERM.
const UNTIL_TERMINATE: Duration = Duration::from_secs(2);
const UNTIL_KILL: Duration = Duration::from_secs(5);

pub(crate) struct Program {
    /// Taking and dropping it ends the program's input.
    pub(crate) stdin: Option<ChildStdin>,
    pub(crate) stdout: BufReader<ChildStdout>,
    pub(super) process: Process,
}

impl Program {
    fn start(command: &[OsString], caller: &Caller) -> anyhow::Result<Self> {
        let mut process = Process::start(command, &[("TOM_CALLER", &caller.address)])?;
        let stdout = process.0.stdout.take().context("the server has no pipes")?;
        Ok(Self {
            stdin: process.0.stdin.take(),
            stdout: BufReader::new(stdout),
            process,
        })
    }

    /// Returns with its first output, or with its end.
    async fn check_start(&mut self) -> anyhow::Result<()> {
        if self.stdout.fill_buf().await?.is_empty() {
            let status = self.process.reap().await?;
            if !status.success() {
                bail!("the server has failed at its start ({status})");
            }
        }
        Ok(())
    }

    /// Takes the steps that MCP prescribes: the end of input, and SIGTERM. Dropping it adds SIGKILL.
    async fn end(&mut self) {
        self.stdin = None;
        if timeout(UNTIL_TERMINATE, self.ended()).await.is_err() {
            self.process.terminate();
            let _or_killed = timeout(UNTIL_KILL, self.ended()).await;
        }
    }

    /// A launcher may end before its child, which has the same stdout.
    async fn ended(&mut self) {
        let _unread = tokio::io::copy_buf(&mut self.stdout, &mut tokio::io::sink()).await;
        let _status = self.process.reap().await;
    }
}

struct Running {
    caller: String,
    /// It ends the program once the connection has let go of it.
    ending: JoinHandle<()>,
}

pub(crate) struct Programs<'a> {
    command: &'a [OsString],
    running: RefCell<Vec<Running>>,
}

impl<'a> Programs<'a> {
    pub(crate) fn new(command: &'a [OsString]) -> Self {
        Self {
            command,
            running: RefCell::default(),
        }
    }

    pub(crate) fn has_room_for(&self, caller: &Caller) -> bool {
        let mut running = self.running.borrow_mut();
        running.retain(|program| !program.ending.is_finished());
        let own = running
            .iter()
            .filter(|other| other.caller == caller.address);
        own.count() < MAX_PROGRAMS_EACH && running.len() < MAX_PROGRAMS
    }

    /// Starts one, which is ended when the result is dropped.
    pub(crate) async fn start(&self, caller: &Caller) -> anyhow::Result<OwnedMutexGuard<Program>> {
        let shared = Arc::new(Mutex::new(Program::start(self.command, caller)?));
        let mut program = shared.clone().try_lock_owned()?;
        let ending = tokio::spawn(async move { shared.lock().await.end().await });
        self.running.borrow_mut().push(Running {
            caller: caller.address.clone(),
            ending,
        });
        // Most programs say nothing until they are asked.
        if let Ok(checked) = timeout(STARTUP, program.check_start()).await {
            checked?;
        }
        Ok(program)
    }

    /// Waits until all have ended.
    pub(crate) async fn finish(self) {
        for program in self.running.into_inner() {
            let _or_panicked = program.ending.await;
        }
    }
}
