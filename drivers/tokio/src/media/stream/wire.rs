//! Packets on one connection: bare, in WebSocket, in WebSocket inside TLS, or in WebTransport.

use std::future::ready;
use std::io::{self, Cursor};
use std::net::SocketAddr;
use std::pin::Pin;

use bytes::{Bytes, BytesMut};
use futures_util::{Sink, SinkExt, Stream, TryStreamExt};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::pki_types::ServerName;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::protocol::WebSocketConfig;
use tokio_tungstenite::{WebSocketStream, accept_async_with_config, client_async_with_config};
use tokio_util::codec::{AnyDelimiterCodec, Decoder, Encoder, Framed, LengthDelimitedCodec};
use tom_core::link::packet::DATA_OVERHEAD;
use tom_framing::{Deframer, Step};

use super::tls;
use crate::media::{MAX_FRAME, TransportKind};

/// The longest packet. Spec NLK-35.
pub(super) const MAX_PACKET: usize = MAX_FRAME as usize + DATA_OVERHEAD;

/// Sends and receives whole packets.
pub(super) trait Packets:
    Stream<Item = io::Result<BytesMut>> + Sink<Bytes, Error = io::Error> + Send
{
}
impl<T: Stream<Item = io::Result<BytesMut>> + Sink<Bytes, Error = io::Error> + Send> Packets for T {}

pub(super) type Wire = Pin<Box<dyn Packets>>;

/// A byte stream. It is boxed, so that TLS and WebSocket are compiled once.
trait Io: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Io for T {}

/// Starts a framing as the dialling end. A reverse proxy chooses its site by `host`.
pub(super) async fn open(
    tcp: TcpStream,
    to: SocketAddr,
    host: Option<&str>,
    kind: TransportKind,
) -> io::Result<Wire> {
    let mut io: Box<dyn Io> = Box::new(tcp);
    if kind == TransportKind::Tcp {
        return Ok(Box::pin(Framed::new(io, Cobs::new())));
    }
    if kind == TransportKind::SecureWebSocket {
        let name = host.and_then(|host| ServerName::try_from(host.to_owned()).ok());
        let name = name.unwrap_or(to.ip().into());
        io = Box::new(tls::connector()?.connect(name, io).await?);
    }
    let url = match host {
        Some(host) => format!("{}://{host}:{}/tom", kind.name(), to.port()),
        // A URL has no place for the scope of an address.
        None => format!(
            "{}://{}/tom",
            kind.name(),
            SocketAddr::new(to.ip(), to.port())
        ),
    };
    let opened = client_async_with_config(url, io, Some(limits())).await;
    Ok(messages(opened.map_err(io::Error::other)?.0))
}

/// Each packet after its length. Spec WEB-3.
pub(super) fn of_browser(stream: tom_quinn::BrowserStream) -> Wire {
    let mut codec = LengthDelimitedCodec::builder();
    codec.little_endian().max_frame_length(MAX_PACKET);
    Box::pin(codec.new_framed(stream))
}

/// Recognises the framing by the first two bytes, and answers in it. Spec NLK-34.
pub(super) async fn accept(tcp: TcpStream, tls: &TlsAcceptor) -> io::Result<(Wire, TransportKind)> {
    let (mut read, write) = tcp.into_split();
    let mut first = [0; 2];
    read.read_exact(&mut first).await?;
    let io: Box<dyn Io> = Box::new(tokio::io::join(Cursor::new(first).chain(read), write));
    let (io, kind): (Box<dyn Io>, _) = match &first {
        b"GE" => (io, TransportKind::WebSocket),
        [0x16, 0x03] => (
            Box::new(tls.accept(io).await?),
            TransportKind::SecureWebSocket,
        ),
        _ => return Ok((Box::pin(Framed::new(io, Cobs::new())), TransportKind::Tcp)),
    };
    let socket = accept_async_with_config(io, Some(limits())).await;
    Ok((messages(socket.map_err(io::Error::other)?), kind))
}

fn limits() -> WebSocketConfig {
    WebSocketConfig::default()
        .read_buffer_size(8 << 10)
        .write_buffer_size(8 << 10)
        .max_write_buffer_size(4 * MAX_PACKET)
        .max_frame_size(Some(MAX_PACKET))
        .max_message_size(Some(MAX_PACKET))
}

/// One binary message per packet. Spec NLK-33.
fn messages(socket: WebSocketStream<Box<dyn Io>>) -> Wire {
    let packet = |message: Message| message.is_binary().then(|| message.into_data().into());
    let wire = socket
        .sink_map_err(io::Error::other)
        .with(|packet| ready(io::Result::Ok(Message::Binary(packet))))
        .map_err(io::Error::other)
        .try_filter_map(move |message| ready(Ok(packet(message))));
    Box::pin(wire)
}

/// The framing of all byte streams. Spec NLK-25.
pub(super) struct Cobs(AnyDelimiterCodec);

impl Cobs {
    pub(super) fn new() -> Self {
        let longest = MAX_PACKET + MAX_PACKET.div_ceil(254);
        Self(AnyDelimiterCodec::new_with_max_length(
            vec![0],
            vec![0],
            longest,
        ))
    }
}

impl Decoder for Cobs {
    type Item = BytesMut;
    type Error = io::Error;

    fn decode(&mut self, from: &mut BytesMut) -> io::Result<Option<BytesMut>> {
        while let Some(frame) = self.0.decode(from).map_err(io::Error::other)? {
            let mut packet = BytesMut::zeroed(frame.len().min(MAX_PACKET));
            let mut deframer = Deframer::new();
            for byte in frame {
                deframer.feed(byte, &mut packet);
            }
            if let Step::Frame(whole) = deframer.feed(0, &mut packet) {
                let len = whole.len();
                packet.truncate(len);
                return Ok(Some(packet));
            }
        }
        Ok(None)
    }
}

impl Encoder<Bytes> for Cobs {
    type Error = io::Error;

    fn encode(&mut self, packet: Bytes, into: &mut BytesMut) -> io::Result<()> {
        into.extend(tom_framing::encoded(&packet));
        Ok(())
    }
}
