//! An endpoint's UDP socket. It batches packets in both directions where the system supports that.
//!
//! It never blocks. To wait for it, wrap it in `async_io::Async` or register [`Socket::handle`] with tokio.

use std::io::{self, ErrorKind, IoSliceMut};
use std::net::{SocketAddr, UdpSocket};

use quinn_udp::{RecvMeta, Transmit, UdpSocketState};
use socket2::{Domain, Protocol, Socket as Raw, Type};

use crate::endpoint::{Batch, Path};

/// Buffers filled in one call; each takes up to 64 packets that came from one address.
const BUFFERS: usize = 8;
/// The longest thing a system hands over at once.
const BUFFER: usize = 1 << 16;
/// Asked of the system for each direction; it may grant less.
const SOCKET_BUFFER: usize = 4 << 20;

/// A UDP socket that does not block.
#[derive(Debug)]
pub struct Socket {
    io: UdpSocket,
    state: UdpSocketState,
    local: SocketAddr,
}

/// The packets from one receive call. The default is a placeholder without a buffer.
#[derive(Debug, Default)]
pub struct Intake {
    bytes: Vec<u8>,
    about: [RecvMeta; BUFFERS],
    filled: usize,
}

impl Intake {
    /// Allocates half a megabyte of receive buffers.
    #[must_use]
    pub fn new() -> Self {
        Self {
            bytes: vec![0; BUFFERS * BUFFER],
            ..Self::default()
        }
    }

    /// Whether all buffers were filled, so that more packets are probably waiting.
    #[must_use]
    pub const fn is_full(&self) -> bool {
        self.filled == BUFFERS
    }

    /// Each packet, and where it came from.
    pub fn packets(&mut self) -> impl Iterator<Item = (Path, &mut [u8])> {
        let buffers = self.bytes.chunks_mut(BUFFER).zip(&self.about);
        buffers.take(self.filled).flat_map(|(bytes, about)| {
            let path = Path {
                remote: plain(about.addr),
                local: about.dst_ip,
            };
            let all = bytes.get_mut(..about.len).unwrap_or_default();
            all.chunks_mut(about.stride.max(1))
                .map(move |packet| (path, packet))
        })
    }
}

impl Socket {
    /// Binds a socket. An IPv6 socket is dual-stack if the system allows it. Without IPv6, a wildcard address
    /// falls back to IPv4.
    ///
    /// # Errors
    /// Any I/O error.
    pub fn bind(addr: SocketAddr) -> io::Result<Self> {
        let any = addr.is_ipv6() && addr.ip().is_unspecified();
        let v4 = SocketAddr::from(([0; 4], addr.port()));
        Self::bind_to(addr).or_else(|error| if any { Self::bind_to(v4) } else { Err(error) })
    }

    pub(crate) fn bind_to(addr: SocketAddr) -> io::Result<Self> {
        let raw = Raw::new(Domain::for_address(addr), Type::DGRAM, Some(Protocol::UDP))?;
        if addr.is_ipv6() {
            let _one_family_then = raw.set_only_v6(false);
        }
        let _with_less = raw.set_recv_buffer_size(SOCKET_BUFFER);
        let _with_less = raw.set_send_buffer_size(SOCKET_BUFFER);
        raw.bind(&addr.into())?;
        let io = UdpSocket::from(raw);
        // This has it not block, too.
        let state = UdpSocketState::new((&io).into())?;
        Ok(Self {
            state,
            local: io.local_addr()?,
            io,
        })
    }

    /// A second handle to the socket, for waiting on it.
    ///
    /// # Errors
    /// Any I/O error.
    pub fn handle(&self) -> io::Result<UdpSocket> {
        self.io.try_clone()
    }

    /// The address that the socket is bound to.
    #[must_use]
    pub const fn local(&self) -> SocketAddr {
        self.local
    }

    /// The number of packets per system call, for [`Config::segments`](crate::endpoint::Config::segments).
    #[must_use]
    pub fn segments(&self) -> usize {
        self.state.max_gso_segments()
    }

    /// Receives waiting packets. Returns false if there are none.
    pub fn receive(&self, into: &mut Intake) -> bool {
        into.filled = 0;
        let mut buffers = into.bytes.chunks_mut(BUFFER);
        let mut slices: [IoSliceMut<'_>; BUFFERS] =
            std::array::from_fn(|_| IoSliceMut::new(buffers.next().unwrap_or_default()));
        let socket = (&self.io).into();
        match self.state.recv(socket, &mut slices, &mut into.about) {
            Ok(filled) => {
                into.filled = filled;
                true
            }
            // Anything else is about one packet, such as one that found nobody at its address.
            Err(error) => error.kind() != ErrorKind::WouldBlock,
        }
    }

    /// Sends packets. Returns false if the socket would block. Other errors count as packet loss.
    pub fn send(&self, batch: &Batch) -> bool {
        self.send_to(batch.path.remote, batch)
    }

    /// Sends one datagram outside any link. It is lost if the socket would block.
    pub fn send_bare(&self, remote: SocketAddr, bytes: &[u8]) {
        let _lost = self.io.send_to(bytes, self.mapped(remote));
    }

    /// Like [`send`](Self::send), but to an address that stands for the batch's own, as with NAT64.
    pub fn send_to(&self, remote: SocketAddr, batch: &Batch) -> bool {
        let many = batch.bytes.len() > batch.each;
        let whole = Transmit {
            destination: self.mapped(remote),
            ecn: None,
            contents: &batch.bytes,
            segment_size: many.then_some(batch.each),
            src_ip: batch.path.local,
        };
        match self.state.try_send((&self.io).into(), &whole) {
            Ok(()) => true,
            Err(error) if error.kind() == ErrorKind::WouldBlock => false,
            Err(_) => {
                // The way out may be another one now, or the system cuts no packets after all.
                for packet in batch.packets() {
                    let one = Transmit {
                        contents: packet,
                        segment_size: None,
                        src_ip: None,
                        ..whole.clone()
                    };
                    let _lost = self.state.try_send((&self.io).into(), &one);
                }
                true
            }
        }
    }

    /// Converts an address to this socket's family.
    fn mapped(&self, addr: SocketAddr) -> SocketAddr {
        match addr {
            SocketAddr::V4(v4) if self.local.is_ipv6() => {
                SocketAddr::from((v4.ip().to_ipv6_mapped(), v4.port()))
            }
            SocketAddr::V4(_) | SocketAddr::V6(_) => addr,
        }
    }
}

#[cfg(unix)]
impl std::os::fd::AsFd for Socket {
    fn as_fd(&self) -> std::os::fd::BorrowedFd<'_> {
        self.io.as_fd()
    }
}

#[cfg(windows)]
impl std::os::windows::io::AsSocket for Socket {
    fn as_socket(&self) -> std::os::windows::io::BorrowedSocket<'_> {
        self.io.as_socket()
    }
}

/// Converts an IPv4-mapped address to IPv4.
fn plain(addr: SocketAddr) -> SocketAddr {
    match addr {
        SocketAddr::V6(v6) => match v6.ip().to_ipv4_mapped() {
            Some(v4) => SocketAddr::from((v4, v6.port())),
            None => addr,
        },
        SocketAddr::V4(_) => addr,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads until so many packets have come.
    fn packets(socket: &Socket, count: usize) -> Vec<(Path, Vec<u8>)> {
        let (mut intake, mut all) = (Intake::new(), Vec::new());
        while all.len() < count {
            if socket.receive(&mut intake) {
                all.extend(intake.packets().map(|(path, it)| (path, it.to_vec())));
            } else {
                std::thread::sleep(std::time::Duration::from_millis(1));
            }
        }
        all
    }

    #[test]
    fn a_batch_arrives_packet_by_packet_also_at_the_other_family() {
        let all = Socket::bind((std::net::Ipv6Addr::UNSPECIFIED, 0).into()).unwrap();
        let one = Socket::bind(SocketAddr::from(([127, 0, 0, 1], 0))).unwrap();
        let there = SocketAddr::from(([127, 0, 0, 1], all.local().port()));
        let bytes: Vec<u8> = (0..=250).collect();
        let each = 100;
        let there = Path::from(there);
        assert!(one.send(&Batch {
            path: there,
            each,
            bytes: bytes.clone()
        }));
        let came = packets(&all, 3);
        let lengths: Vec<usize> = came.iter().map(|(_, packet)| packet.len()).collect();
        assert_eq!(lengths, [100, 100, 51]);
        let (path, _) = came[0];
        assert_eq!(
            path.remote,
            one.local(),
            "an address of IPv4 looks like one"
        );
        assert!(all.send(&Batch { path, each, bytes }));
        let back = packets(&one, 3);
        assert_eq!(back[0].0.remote, there.remote);
        assert_eq!(back[2].1.len(), 51);
    }
}
