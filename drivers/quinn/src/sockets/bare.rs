//! Takes the datagrams that are not QUIC out of what a socket has read.

use std::collections::VecDeque;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

use futures_util::task::AtomicWaker;
use quinn::udp::RecvMeta;
use tokio::sync::Notify;

use super::canonical;

/// Unread datagrams kept. Further ones are dropped.
const MAX_WAITING: usize = 1_024;
/// Longer datagrams are dropped.
const MAX_LEN: usize = 2_048;

/// A datagram that arrived outside QUIC. Nothing about it is authenticated.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Bare {
    /// The socket on which the datagram arrived; 0 is the listener.
    pub socket: u16,
    /// The source address, never in IPv4-mapped form.
    pub remote: SocketAddr,
    /// The local address that the datagram was sent to, if the system reports it.
    pub local: Option<IpAddr>,
    /// The datagram's payload.
    pub bytes: Vec<u8>,
}

#[derive(Debug, Default)]
pub(super) struct Diverted {
    pub(super) filter: OnceLock<fn(&[u8]) -> bool>,
    pub(super) arrived: Notify,
    /// A task that polls, where those of `arrived` wait.
    pub(super) poller: AtomicWaker,
    waiting: Mutex<VecDeque<Bare>>,
}

impl Diverted {
    pub(super) fn waiting(&self) -> MutexGuard<'_, VecDeque<Bare>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Queues a buffer's bare datagrams and closes the gaps. With receive offload, both kinds may share a buffer.
    pub(super) fn sift(&self, socket: u16, buf: &mut [u8], meta: &mut RecvMeta) {
        let Some(is_bare) = self.filter.get() else {
            return;
        };
        let (len, stride) = (meta.len.min(buf.len()), meta.stride.max(1));
        meta.len = 0;
        for start in (0..len).step_by(stride) {
            let end = len.min(start + stride);
            if is_bare(&buf[start..end]) {
                self.push(socket, meta, &buf[start..end]);
                continue;
            }
            if meta.len != start {
                buf.copy_within(start..end, meta.len);
            }
            meta.len += end - start;
        }
    }

    fn push(&self, socket: u16, meta: &RecvMeta, bytes: &[u8]) {
        let mut waiting = self.waiting();
        if waiting.len() < MAX_WAITING && bytes.len() <= MAX_LEN {
            waiting.push_back(Bare {
                socket,
                remote: canonical(meta.addr),
                local: meta.dst_ip,
                bytes: bytes.to_vec(),
            });
            self.arrived.notify_one();
            self.poller.wake();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What is left for QUIC, and what is diverted.
    fn sifted(buf: &[u8], stride: usize) -> (Vec<u8>, Vec<Vec<u8>>) {
        let diverted = Diverted::default();
        diverted.filter.set(|it| it.starts_with(b"!")).unwrap();
        let (mut buf, len) = (buf.to_vec(), buf.len());
        let mut meta = RecvMeta {
            len,
            stride,
            ..RecvMeta::default()
        };
        diverted.sift(0, &mut buf, &mut meta);
        buf.truncate(meta.len);
        let bare = diverted.waiting().drain(..).map(|it| it.bytes).collect();
        (buf, bare)
    }

    #[test]
    fn bare_datagrams_are_found_anywhere_in_a_batch() {
        let (quic, bare) = sifted(b"!11aaa!22bbb!3", 3);
        assert_eq!(quic, b"aaabbb");
        assert_eq!(bare, [&b"!11"[..], b"!22", b"!3"]);
        assert_eq!(sifted(b"aaa!11b", 3).0, b"aaab");
        assert_eq!(sifted(b"", 0), (vec![], vec![]));
    }

    #[test]
    fn unread_datagrams_are_bounded_in_number_and_length() {
        assert_eq!(sifted(&[b'!'; MAX_WAITING + 1], 1).1.len(), MAX_WAITING);
        assert_eq!(sifted(&[b'!'; 2 * MAX_LEN + 1], MAX_LEN + 1).1.len(), 1);
    }
}
