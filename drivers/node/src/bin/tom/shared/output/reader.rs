//! The reader of stdout. A message is confirmed only after it was read.

use std::fs::File;
use std::io;
use std::os::fd::AsFd;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::sync::Arc;
use std::time::Duration;

use rustix::event::{PollFd, PollFlags};
use rustix::fs::OFlags;
use rustix::io::Errno;
use tokio::sync::watch;

use super::say;

/// The longest interval between polls of a pipe.
const LOOK_AGAIN: Duration = Duration::from_millis(64);
/// The most messages that are printed at once to a file or a terminal.
const WINDOW: usize = 256;

/// The other end of stdout.
#[derive(Debug)]
pub(crate) struct Reader {
    /// `None` if writing to stdout already counts as reading.
    pipe: Option<Pipe>,
    /// Stdout, if it is a regular file.
    file: Option<Arc<File>>,
}

#[derive(Debug)]
struct Pipe {
    stdout: File,
    /// Closed when the reader has gone.
    readers: watch::Receiver<()>,
}

impl Reader {
    /// Fails when stdout is closed.
    pub(crate) fn open() -> anyhow::Result<Self> {
        let stdout = File::from(io::stdout().as_fd().try_clone_to_owned()?);
        let about = stdout.metadata()?;
        anyhow::ensure!(
            !is_stand_in(&stdout, about.rdev())?,
            "nobody can read messages here, since stdout is closed; `> /dev/null` throws them away"
        );
        let file = about.is_file().then(|| stdout.try_clone().map(Arc::new));
        let pipe = about.file_type().is_fifo().then(|| Pipe::watch(stdout));
        Ok(Self {
            pipe: pipe.transpose()?,
            file: file.transpose()?,
        })
    }

    /// How many messages may be printed at once. A pipe's reader may take more than it uses, as `head` does.
    pub(crate) const fn window(&self) -> usize {
        if self.pipe.is_some() { 1 } else { WINDOW }
    }

    /// Prints a line and returns once it has been read: what is still in a pipe is lost with its reader.
    pub(crate) async fn read(&self, line: String) -> anyhow::Result<()> {
        let file = self.file.clone();
        let print = move || {
            say::write(&line)?;
            // The node's forgetting outlasts a power cut, so the file has to as well.
            let synced = file.map_or(Ok(()), |file| tom_host::sync_data(&file));
            synced.map_err(say::Unprinted)
        };
        // A slow reader must not block a node in this process.
        tokio::task::spawn_blocking(print).await??;
        let Some(pipe) = &self.pipe else {
            return Ok(());
        };
        let mut wait = Duration::from_millis(1);
        // Systems without this query report 0.
        while rustix::io::ioctl_fionread(&pipe.stdout)? > 0 {
            tokio::select! {
                () = self.gone() => {
                    // The reader may have read everything just before it closed.
                    if rustix::io::ioctl_fionread(&pipe.stdout)? > 0 {
                        return Err(say::Unprinted(io::ErrorKind::BrokenPipe.into()).into());
                    }
                }
                () = tokio::time::sleep(wait) => wait = LOOK_AGAIN.min(2 * wait),
            }
        }
        Ok(())
    }

    /// Waits until the reader has gone.
    pub(crate) async fn gone(&self) {
        let Some(pipe) = &self.pipe else {
            return std::future::pending().await;
        };
        let mut readers = pipe.readers.clone();
        while readers.changed().await.is_ok() {}
    }
}

impl Pipe {
    fn watch(stdout: File) -> io::Result<Self> {
        let (there, readers) = watch::channel(());
        let end = stdout.try_clone()?;
        // Uses its own thread, since the event loop cannot take a descriptor that may be in blocking mode.
        std::thread::spawn(move || {
            // A poll for no events still reports that the other end is closed.
            let mut end = [PollFd::new(&end, PollFlags::empty())];
            while rustix::event::poll(&mut end, None) == Err(Errno::INTR) {}
            drop(there);
        });
        Ok(Self { stdout, readers })
    }
}

/// If stdout is closed, Rust opens /dev/null read-write instead, whereas `> /dev/null` is write-only. A parent that
/// passes such a stdout looks the same. It is refused too, since messages would be lost.
fn is_stand_in(stdout: &File, device: u64) -> io::Result<bool> {
    let null = std::fs::metadata("/dev/null").map_or(0, |null| null.rdev());
    let both_ways = rustix::fs::fcntl_getfl(stdout)?.contains(OFlags::RDWR);
    Ok(device != 0 && device == null && both_ways)
}
