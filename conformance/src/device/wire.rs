//! Packets to and from the device, and nobody else. Spec: link-noise, "On a medium".

use std::io::{self, BufReader, ErrorKind, Read, Write};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpStream, UdpSocket};
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use tom_framing::{Deframer, Step};
use tungstenite::{Message, WebSocket};

/// How long one read waits.
pub(super) const POLL: Duration = Duration::from_millis(50);
/// Spec NLK-35.
pub(super) const LONGEST_PACKET: usize = 65_563;

#[derive(Debug, thiserror::Error)]
#[error("the connection is closed, or nothing listens there")]
pub(super) struct Closed;

pub(super) enum Wire {
    Udp(UdpSocket),
    Tcp(Cobs),
    WebSocket(Box<WebSocket<TcpStream>>),
}

impl Wire {
    pub(super) fn udp(device: SocketAddr) -> Result<Self> {
        let any: IpAddr = match device {
            SocketAddr::V4(_) => Ipv4Addr::UNSPECIFIED.into(),
            SocketAddr::V6(_) => Ipv6Addr::UNSPECIFIED.into(),
        };
        let socket = UdpSocket::bind((any, 0))?;
        socket.connect(device)?;
        socket.set_read_timeout(Some(POLL))?;
        Ok(Self::Udp(socket))
    }

    pub(super) fn tcp(stream: TcpStream) -> Result<Self> {
        stream.set_read_timeout(Some(POLL))?;
        Ok(Self::Tcp(Cobs {
            stream: BufReader::new(stream),
            deframer: Deframer::new(),
            packet: vec![0; LONGEST_PACKET],
        }))
    }

    pub(super) fn web_socket(stream: TcpStream, path: &str) -> Result<Self> {
        let url = format!("ws://{}{path}", stream.peer_addr()?);
        let upgraded = tungstenite::client(url, stream);
        let (socket, _) = upgraded.map_err(|error| anyhow!("no WebSocket: {error}"))?;
        socket.get_ref().set_read_timeout(Some(POLL))?;
        Ok(Self::WebSocket(Box::new(socket)))
    }

    pub(super) fn send(&mut self, packet: &[u8]) -> Result<()> {
        match self {
            Self::Udp(socket) => socket.send(packet).map(drop).context(Closed),
            Self::Tcp(cobs) => cobs.send(packet).context(Closed),
            Self::WebSocket(socket) => socket
                .send(Message::binary(packet.to_vec()))
                .context(Closed),
        }
    }

    /// The next packet, unless none comes within [`POLL`].
    pub(super) fn receive(&mut self) -> Result<Option<Vec<u8>>> {
        let received = match self {
            Self::Udp(socket) => datagram(socket),
            Self::Tcp(cobs) => cobs.receive(),
            Self::WebSocket(socket) => message(socket),
        };
        let quiet = [
            ErrorKind::WouldBlock,
            ErrorKind::TimedOut,
            ErrorKind::Interrupted,
        ];
        match received {
            Ok(packet) => Ok(Some(packet)),
            Err(error) if quiet.contains(&error.kind()) => Ok(None),
            Err(error) => Err(error).context(Closed),
        }
    }
}

fn datagram(socket: &UdpSocket) -> io::Result<Vec<u8>> {
    let mut packet = [0; LONGEST_PACKET];
    let len = socket.recv(&mut packet)?;
    Ok(packet[..len].to_vec())
}

fn message(socket: &mut WebSocket<TcpStream>) -> io::Result<Vec<u8>> {
    match socket.read() {
        Ok(Message::Binary(packet)) => Ok(packet.to_vec()),
        Ok(_) => Err(ErrorKind::WouldBlock.into()),
        Err(tungstenite::Error::Io(error)) => Err(error),
        Err(error) => Err(io::Error::other(error)),
    }
}

pub(super) struct Cobs {
    stream: BufReader<TcpStream>,
    deframer: Deframer,
    packet: Vec<u8>,
}

impl Cobs {
    fn send(&mut self, packet: &[u8]) -> io::Result<()> {
        let bytes = Vec::from_iter(tom_framing::encoded(packet));
        self.stream.get_mut().write_all(&bytes)
    }

    fn receive(&mut self) -> io::Result<Vec<u8>> {
        for _ in 0..LONGEST_PACKET {
            let mut byte = [0];
            self.stream.read_exact(&mut byte)?;
            if let Step::Frame(packet) = self.deframer.feed(byte[0], &mut self.packet) {
                return Ok(packet.to_vec());
            }
        }
        Err(ErrorKind::WouldBlock.into())
    }
}
