//! WebTransport on the same port: as much of HTTP/3 as gives a browser one stream. Spec: web, "WebTransport".

mod handshake;
mod preface;

use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use quinn::{Connection, RecvStream, SendStream, VarInt};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::mpsc;

use crate::endpoint;
use crate::sockets::canonical;
use crate::transport::{Shared, Transport};
use preface::Preface;

const ALPN: &[u8] = b"h3";
/// The type of a control stream, and SETTINGS for drafts 2 to 12 of WebTransport. Safari refuses those of later drafts.
const CONTROL: &[u8] = b"\x00\x04\x12\x08\x01\x33\x01\xab\x60\x37\x42\x01\
    \xc0\x00\x00\x00\xc6\x71\x70\x6a\x01";
const STATUS_200: &[u8] = b"\x01\x03\x00\x00\xd9";
/// Safari opens no stream without these capsules, each in a DATA frame of its own: one bidirectional stream, no
/// unidirectional one, and any number of bytes.
const LIMITS: &[u8] = b"\x00\x06\x99\x0b\x4d\x3f\x01\x01\
    \x00\x06\x99\x0b\x4d\x40\x01\x00\
    \x00\x0d\x99\x0b\x4d\x3d\x08\xff\xff\xff\xff\xff\xff\xff\xff";
/// A browser opens three: its control stream, and two for QPACK.
const MAX_UNREAD_STREAMS: usize = 8;
const H3_NO_ERROR: VarInt = VarInt::from_u32(0x100);

/// The browsers whose TLS handshake has ended.
#[derive(Debug)]
pub struct Browsers(mpsc::Receiver<Browser>);

impl Browsers {
    /// Waits for the next. `None`: the transport has ended.
    pub async fn next(&mut self) -> Option<Browser> {
        self.0.recv().await
    }
}

/// A browser's connection. Nothing about it is authenticated. Dropping it closes it.
#[derive(Debug)]
pub struct Browser(Connection, SocketAddr);

impl Drop for Browser {
    fn drop(&mut self) {
        self.0.close(H3_NO_ERROR, b"");
    }
}

impl Transport {
    /// From now on also accepts browsers. They are shown what `certificate` then returns, in DER, and `key` is its
    /// private key in PKCS #8.
    ///
    /// # Errors
    /// The key is unusable, or browsers are accepted already.
    #[doc(hidden)]
    pub fn accept_browsers(
        &self,
        key: Vec<u8>,
        certificate: fn() -> Vec<u8>,
    ) -> io::Result<Browsers> {
        let shared = &self.shared;
        let tls = handshake::ByProtocol::new(&shared.tls, key, certificate);
        let tls = Arc::new(tls.map_err(io::Error::other)?);
        let (sender, receiver) = mpsc::channel(shared.config.max_handshakes);
        let set = shared.browsers.set(sender);
        set.map_err(|_| ErrorKind::AlreadyExists)?;
        let config = endpoint::server_config(tls, shared.parameters.clone(), &shared.config);
        shared.endpoint.set_server_config(Some(config));
        Ok(Browsers(receiver))
    }
}

/// Returns false if the connection is no browser's. Its handshake came `from` there.
pub(crate) fn take(shared: &Shared, connection: &Connection, from: SocketAddr) -> bool {
    let browsers = shared.browsers.get();
    let browsers = browsers.filter(|_| crate::tls::speaks(connection, ALPN));
    browsers
        .map(|browsers| browsers.try_send(Browser(connection.clone(), canonical(from))))
        .is_some()
}

impl Browser {
    /// Where its handshake came from. A later address may be forged.
    #[must_use]
    pub const fn remote(&self) -> SocketAddr {
        self.1
    }

    /// The address that it has dialled, if the system tells.
    #[must_use]
    pub fn local_ip(&self) -> Option<IpAddr> {
        self.0.local_ip()
    }

    /// Accepts its session, and waits for the stream that it opens. The caller limits the time. Spec WEB-3.
    ///
    /// # Errors
    /// The connection has ended, or speaks something else.
    pub async fn accept(self) -> io::Result<BrowserStream> {
        let connection = self.0.clone();
        // Unread ones would pile up. Spec WEB-4.
        tokio::spawn(async move {
            let mut streams = Vec::new();
            while streams.len() <= MAX_UNREAD_STREAMS {
                tokio::select! {
                    Ok(stream) = connection.accept_uni() => streams.push(stream),
                    _or_closed = connection.read_datagram() => break,
                }
            }
            connection.close(H3_NO_ERROR, b"");
        });
        self.0.set_max_concurrent_bi_streams(VarInt::from_u32(2));
        let mut control = self.0.open_uni().await?;
        control.write_all(CONTROL).await?;
        let mut request = self.accept_stream(preface::request).await?;
        request.0.write_all(STATUS_200).await?;
        request.0.write_all(LIMITS).await?;
        let (send, receive) = self.accept_stream(preface::stream).await?;
        Ok(BrowserStream {
            _browser: self,
            _session: (control, request),
            send,
            receive,
        })
    }

    async fn accept_stream(
        &self,
        judge: fn(&[u8]) -> Preface,
    ) -> io::Result<(SendStream, RecvStream)> {
        let ((send, mut receive), mut read) = (self.0.accept_bi().await?, Vec::new());
        loop {
            let known = read.len();
            match judge(&read) {
                Preface::Whole => return Ok((send, receive)),
                Preface::Wrong => return Err(ErrorKind::InvalidData.into()),
                Preface::Lacks(more) => read.resize(known + more, 0),
            }
            let filled = receive.read_exact(&mut read[known..]).await;
            filled.map_err(io::Error::other)?;
        }
    }
}

/// The bytes to and from a browser. Dropping it closes the connection.
#[derive(Debug)]
pub struct BrowserStream {
    _browser: Browser,
    /// The end of any of these would end the session.
    _session: (SendStream, (SendStream, RecvStream)),
    send: SendStream,
    receive: RecvStream,
}

impl AsyncRead for BrowserStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        AsyncRead::poll_read(Pin::new(&mut self.receive), cx, buf)
    }
}

impl AsyncWrite for BrowserStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        AsyncWrite::poll_write(Pin::new(&mut self.send), cx, buf)
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        AsyncWrite::poll_shutdown(Pin::new(&mut self.send), cx)
    }
}
