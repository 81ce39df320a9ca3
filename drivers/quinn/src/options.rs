//! Optional behaviour of a transport.

use std::io;
use std::time::Duration;

use crate::config::Config;

/// The longest keep-alive interval that either end can ask for. Spec QLK-4.
pub(crate) const LONGEST_REST: Duration = Duration::from_secs(30);
/// A shorter idle timeout was chosen on purpose, so no peer may stretch it.
const USUAL_IDLE: Duration = Duration::from_secs(15);

/// The optional features that [`Transport::bind_with`](crate::Transport::bind_with) can turn on. All are off by
/// default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Options {
    /// Gives up on a link a few seconds after data on it goes unanswered, and lets one end send the keep-alives.
    /// Probes are empty link datagrams, which the reader must ignore.
    pub probe: bool,
    /// Makes `probe` give up on peers on this machine as quickly as on remote ones. Otherwise they get the whole idle
    /// timeout, because their silence means a busy process and never a broken path.
    pub probe_local: bool,
    /// A longer keep-alive interval for all links, at most 30 s. Peers are asked to respect it. Needs `probe`.
    pub rest: Option<Duration>,
    /// Resumes sessions with known peers, and reports their [`Early`](crate::Early) links.
    pub early_data: bool,
    /// Answers `Blocked` at 4 kB of datagrams once a link's queue has not been empty for 100 ms. For a caller that
    /// has a fair queue of its own.
    pub short_queues: bool,
}

impl Options {
    pub(crate) fn check(&self) -> io::Result<()> {
        if self.rest.is_none_or(|it| self.probe && it <= LONGEST_REST) {
            return Ok(());
        }
        Err(io::Error::new(
            io::ErrorKind::InvalidInput,
            "the transport's settings cannot work: rest needs probe, and must be at most 30 s",
        ))
    }

    /// Whether links may use a longer keep-alive interval than the configured one.
    pub(crate) fn may_rest(&self, config: &Config) -> bool {
        self.probe && (self.rest.is_some() || config.idle_timeout >= USUAL_IDLE)
    }
}
