//! The sockets under the endpoint. QUIC sees a single one.
//!
//! | file | subject |
//! |---|---|
//! | `mod.rs` | the listener and the extra sockets |
//! | `api.rs` | the transport's methods for hole punching and NAT64 |
//! | `merged.rs` | the socket that QUIC sees |
//! | `bare.rs` | datagrams that are not QUIC |
//! | `translate.rs` | address translation |
//! | `listener.rs`, `udp.rs` | system calls |

mod api;
mod bare;
#[cfg(target_os = "linux")]
mod listener;
mod merged;
mod translate;
mod udp;

use std::io;
use std::net::{SocketAddr, UdpSocket};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use futures_util::task::AtomicWaker;
use quinn::udp::UdpSocketState;
use tom_udp::Extras;

pub use bare::Bare;
pub use translate::Translator;

#[derive(Debug)]
pub(crate) struct Sockets {
    /// A second handle to the listener. It sends bare datagrams, and is cloned for each rebind.
    listener: UdpSocket,
    state: UdpSocketState,
    local: SocketAddr,
    extras: Mutex<Extras<udp::Extra>>,
    /// Whether extra sockets are open and a task sweeps them. If not, packets take no lock.
    has_extras: AtomicBool,
    /// Wakes the endpoint, so that it also waits on a new socket.
    reader: AtomicWaker,
    /// While any [`ReadPause`] lives, datagrams wait in the system's buffers.
    pauses: AtomicUsize,
    diverted: bare::Diverted,
    translator: OnceLock<Box<dyn Translator>>,
}

impl Sockets {
    pub(crate) fn new(listener: UdpSocket) -> io::Result<Arc<Self>> {
        let local = listener.local_addr()?;
        Ok(Arc::new(Self {
            state: UdpSocketState::new((&listener).into())?,
            listener,
            local,
            extras: Mutex::new(Extras::new(local)),
            has_extras: AtomicBool::new(false),
            reader: AtomicWaker::new(),
            pauses: AtomicUsize::new(0),
            diverted: bare::Diverted::default(),
            translator: OnceLock::new(),
        }))
    }

    pub(crate) fn pause_reading(&self) -> ReadPause<'_> {
        self.pauses.fetch_add(1, Ordering::AcqRel);
        ReadPause(self)
    }

    fn extras(&self) -> MutexGuard<'_, Extras<udp::Extra>> {
        self.extras.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn extras_if_any(&self) -> Option<MutexGuard<'_, Extras<udp::Extra>>> {
        self.has_extras
            .load(Ordering::Acquire)
            .then(|| self.extras())
    }
}

/// Keeps the endpoint from reading, until it is dropped.
pub(crate) struct ReadPause<'a>(&'a Sockets);

impl Drop for ReadPause<'_> {
    fn drop(&mut self) {
        self.0.pauses.fetch_sub(1, Ordering::AcqRel);
        self.0.reader.wake();
    }
}

/// Converts an IPv4-mapped address to IPv4. Any other keeps its scope.
pub(crate) fn canonical(mut addr: SocketAddr) -> SocketAddr {
    addr.set_ip(addr.ip().to_canonical());
    addr
}
