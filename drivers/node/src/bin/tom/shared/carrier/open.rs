//! Opens the device of a carrier.

use std::io::{self, ErrorKind, IsTerminal};
use std::path::Path;
use std::process::ExitStatus;
use std::time::Duration;

use anyhow::{Context, anyhow};
use serial2_tokio::SerialPort;
use tokio::io::{AsyncRead, AsyncWrite};
use tom::{Attachment, Client};

use super::option::{Choice, Device};
use crate::shared::WrongInput;
use crate::shared::system::process::{self, Process};

/// How long a program may take to end once its pipes are closed.
pub(super) const GRACE: Duration = Duration::from_secs(2);

/// A carrier that the node has now.
pub(super) struct Open {
    pub(super) attachment: Attachment,
    program: Option<Process>,
    _lock: Option<std::fs::File>,
}

impl Open {
    pub(super) async fn attach(client: &Client, choice: &Choice) -> anyhow::Result<Self> {
        let carrier = choice.carrier;
        let mut program = None;
        let mut _lock = None;
        let attachment = match &choice.device {
            Device::Serial { path, baud } => {
                _lock = lock(path).map_err(cannot_open)?;
                let port = SerialPort::open(path, *baud).map_err(cannot_open)?;
                client.attach(carrier, port).await?
            }
            Device::Program(words) => {
                let (name, arguments) = words.split_first().context("there is no command")?;
                let mut command = process::without_secrets(name);
                command.args(arguments);
                let Process(child) = program.insert(Process::spawn(command)?);
                let pipes = child.stdout.take().zip(child.stdin.take());
                let (output, input) = pipes.context("the program has no pipes")?;
                client
                    .attach(carrier, tokio::io::join(output, input))
                    .await?
            }
            Device::Stdio => client.attach(carrier, stdio()).await?,
        };
        Ok(Self {
            attachment,
            program,
            _lock,
        })
    }

    /// Waits until it is lost, and says why.
    pub(super) async fn lost(mut self) -> String {
        let why = self.attachment.ended().await.to_string();
        match self.exit_status().await {
            Some(status) => format!("the program has ended ({status})"),
            None => why,
        }
    }

    async fn exit_status(&mut self) -> Option<ExitStatus> {
        let ended = tokio::time::timeout(GRACE, self.program.as_mut()?.reap());
        ended.await.ok()?.ok()
    }
}

pub(crate) fn stdio() -> impl AsyncRead + AsyncWrite + Send + Unpin + 'static {
    tokio::io::join(tokio::io::stdin(), tokio::io::stdout())
}

/// A terminal would echo and change the bytes.
pub(crate) fn check_stdio() -> Result<(), WrongInput> {
    if io::stdin().is_terminal() || io::stdout().is_terminal() {
        return Err(WrongInput(
            "stdin and stdout must be pipes from another node, as with `tom node --carrier 'exec:ssh -T HOST ...'`".into(),
        ));
    }
    Ok(())
}

fn cannot_open(error: io::Error) -> anyhow::Error {
    let kind = error.kind();
    if kind == ErrorKind::NotFound {
        anyhow!("there is no such device; is it plugged in?")
    } else if kind == ErrorKind::WouldBlock || cfg!(windows) && kind == ErrorKind::PermissionDenied
    {
        anyhow!("another program uses it")
    } else if kind == ErrorKind::PermissionDenied {
        anyhow!("this user may not open it; on Linux, join the group dialout")
    } else {
        anyhow!("it does not open as a serial port at this baud rate: {error}")
    }
}

/// Takes the lock that terminal programs and pyserial use, before any setting of the port changes.
#[cfg(unix)]
fn lock(path: &Path) -> io::Result<Option<std::fs::File>> {
    use rustix::fs::{FlockOperation, Mode, OFlags};

    let flags = OFlags::RDONLY | OFlags::NOCTTY | OFlags::NONBLOCK | OFlags::CLOEXEC;
    let file = rustix::fs::open(path, flags, Mode::empty())?;
    rustix::fs::flock(&file, FlockOperation::NonBlockingLockExclusive)?;
    Ok(Some(file.into()))
}

/// Windows lets only one program open a port.
#[cfg(not(unix))]
fn lock(_path: &Path) -> io::Result<Option<std::fs::File>> {
    Ok(None)
}
