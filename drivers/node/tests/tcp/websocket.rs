//! A WebSocket client written from RFC 6455, which shares no code with the node's.

use std::net::SocketAddr;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

pub(super) struct WebSocket(TcpStream);

impl WebSocket {
    /// Uses the example key of section 1.3.
    pub(super) async fn open(to: SocketAddr) -> Self {
        let mut tcp = TcpStream::connect(to).await.unwrap();
        let request = "GET /chat HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\
                       Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n\r\n";
        tcp.write_all(request.as_bytes()).await.unwrap();
        let mut answer = String::new();
        while !answer.ends_with("\r\n\r\n") {
            answer.push(tcp.read_u8().await.unwrap().into());
        }
        assert!(answer.contains("s3pPLMBiTxaQ9kYGzzhZRbK+xOo="), "{answer}");
        Self(tcp)
    }

    /// Sends a text message, then the packet in two fragments.
    pub(super) async fn send(&mut self, packet: &[u8]) {
        let (head, tail) = packet.split_at(packet.len() / 2);
        for (first, payload) in [(0x81, &b"ignored"[..]), (0x02, head), (0x80, tail)] {
            let mut frame = vec![
                first,
                0x80 | u8::try_from(payload.len()).unwrap(),
                7,
                7,
                7,
                7,
            ];
            frame.extend(payload.iter().map(|byte| byte ^ 7));
            self.0.write_all(&frame).await.unwrap();
        }
    }

    pub(super) async fn receive(&mut self) -> Vec<u8> {
        assert_eq!(self.0.read_u8().await.unwrap(), 0x82, "one binary frame");
        let len = match self.0.read_u8().await.unwrap() {
            126 => self.0.read_u16().await.unwrap(),
            short => short.into(),
        };
        let mut packet = vec![0; len.into()];
        self.0.read_exact(&mut packet).await.unwrap();
        packet
    }
}
