//! A firewall on loopback, in front of one node and for one client.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use tokio::io::{self, AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::sync::Notify;
use tom::TransportKind;

use super::HERE;

/// Owns one port number for UDP and TCP. It silently drops everything but one framing.
pub(super) struct Firewall {
    pub(super) addr: SocketAddr,
    pub(super) udp_open: AtomicBool,
    /// Ends all connections.
    pub(super) cut: Notify,
}

impl Firewall {
    pub(super) async fn start(
        udp: SocketAddr,
        tcp: SocketAddr,
        admits: TransportKind,
    ) -> Arc<Self> {
        let (socket, listener) = loop {
            let listener = TcpListener::bind(HERE).await.unwrap();
            if let Ok(socket) = UdpSocket::bind(listener.local_addr().unwrap()).await {
                break (socket, listener);
            }
        };
        let firewall = Arc::new(Self {
            addr: socket.local_addr().unwrap(),
            udp_open: AtomicBool::new(false),
            cut: Notify::new(),
        });
        tokio::spawn(firewall.clone().datagrams(socket, udp));
        let shared = firewall.clone();
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(shared.clone().connection(client, tcp, admits));
            }
        });
        firewall
    }

    async fn datagrams(self: Arc<Self>, socket: UdpSocket, node: SocketAddr) {
        let (mut buf, mut client) = ([0; 2_048], node);
        while let Ok((len, from)) = socket.recv_from(&mut buf).await {
            if from != node {
                client = from;
            }
            if self.udp_open.load(Ordering::Relaxed) {
                let to = if from == node { client } else { node };
                let _lost = socket.send_to(&buf[..len], to).await;
            }
        }
    }

    async fn connection(
        self: Arc<Self>,
        mut client: TcpStream,
        node: SocketAddr,
        admits: TransportKind,
    ) -> io::Result<()> {
        let first = client.read_u16().await?;
        let kind = match first {
            0x4745 => TransportKind::WebSocket,
            0x1603 => TransportKind::SecureWebSocket,
            _ => TransportKind::Tcp,
        };
        if kind != admits {
            return io::copy(&mut client, &mut io::sink()).await.map(drop);
        }
        let mut node = TcpStream::connect(node).await?;
        client.set_nodelay(true)?;
        node.set_nodelay(true)?;
        node.write_u16(first).await?;
        tokio::select! {
            ended = io::copy_bidirectional(&mut client, &mut node) => ended.map(drop),
            () = self.cut.notified() => Ok(()),
        }
    }
}
