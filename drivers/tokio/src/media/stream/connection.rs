//! Runs one connection: the handshake, then datagrams in both directions.

use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::net::{SocketAddr, UdpSocket};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use futures_util::{SinkExt, StreamExt};
use tokio::net::TcpStream;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::time::{Instant as Moment, timeout};
use tom_core::entropy::Seed;
use tom_core::identity::PublicKey;
use tom_core::link::{Gate, GateConfig};
use tom_core::time::Instant;
use tom_engine::noise::{NoiseStream, StreamError};
use tom_host::{Identity, clock};
use tom_quinn::{DownReason, Event, LinkId, SendOutcome};

use super::wire::Wire;
use super::{Note, Notes};
use crate::lock::lock;
use crate::media::{MAX_FRAME, TransportKind};

/// The time from the first TCP packet to an authenticated peer.
pub(super) const HANDSHAKE: Duration = Duration::from_secs(10);
/// How long a closed link may take to send what is queued.
const LINGER: Duration = Duration::from_secs(2);
/// A link blocks when this many bytes are queued: little more than the longest frame, since the core's queue is fair and this one is not.
pub(super) const QUEUE_BYTES: usize = 72 << 10;
/// Datagrams sealed for one write.
const BATCH: usize = 64;

/// What all connections of a node share: its keys, and one rate limit for handshakes.
#[derive(Debug)]
pub(super) struct Local {
    identity: Identity,
    gate: Mutex<Gate>,
}

impl Local {
    pub(super) fn new(identity: Identity, seed: &Seed, now: Instant) -> Arc<Self> {
        let gate = Gate::new(&identity.address().to_x(), GateConfig::COMPUTER, seed, now).into();
        Arc::new(Self { identity, gate })
    }
}

fn io_error(error: StreamError) -> io::Error {
    let kind = if error == StreamError::TimedOut {
        ErrorKind::TimedOut
    } else {
        ErrorKind::ConnectionAborted
    };
    io::Error::new(kind, error)
}

/// What the pump asks of a connection.
#[derive(Debug)]
pub(super) enum Order {
    /// The permit is the datagram's room in the queue.
    Send(Bytes, OwnedSemaphorePermit),
    /// Report that everything before this has left the queue.
    ReportWritable,
    NetworkChanged,
}

/// The pump's end of a connection. Dropping it closes the connection.
#[derive(Debug)]
pub(super) struct Queue {
    orders: mpsc::UnboundedSender<Order>,
    room: Arc<Semaphore>,
    pub(super) blocked: bool,
}

impl Queue {
    pub(super) fn new() -> (Self, mpsc::UnboundedReceiver<Order>) {
        let (orders, receiver) = mpsc::unbounded_channel();
        let queue = Self {
            orders,
            room: Arc::new(Semaphore::new(QUEUE_BYTES)),
            blocked: false,
        };
        (queue, receiver)
    }

    pub(super) fn send(&mut self, bytes: &[u8]) -> SendOutcome {
        let Ok(len @ ..=MAX_FRAME) = u32::try_from(bytes.len()) else {
            return SendOutcome::TooLong;
        };
        if self.blocked {
            return SendOutcome::Blocked;
        }
        // A short datagram costs its bookkeeping.
        let (order, outcome) = match self.room.clone().try_acquire_many_owned(len.max(64)) {
            Ok(room) => (
                Order::Send(Bytes::copy_from_slice(bytes), room),
                SendOutcome::Queued,
            ),
            Err(_) => (Order::ReportWritable, SendOutcome::Blocked),
        };
        self.blocked = outcome == SendOutcome::Blocked;
        self.orders
            .send(order)
            .map_or(SendOutcome::Gone, |()| outcome)
    }

    pub(super) fn network_changed(&self) {
        let _ended = self.orders.send(Order::NetworkChanged);
    }
}

/// The addresses of a connection.
#[derive(Clone, Copy, Debug)]
pub(super) struct Ends {
    pub(super) local: SocketAddr,
    pub(super) remote: SocketAddr,
}

impl Ends {
    /// Also turns off Nagle's algorithm, and keeps the system's queue short.
    pub(super) fn prepare(tcp: &TcpStream, remote: SocketAddr) -> io::Result<Self> {
        tcp.set_nodelay(true)?;
        #[cfg(any(target_os = "linux", target_os = "android"))]
        let _not_on_old_kernels = socket2::SockRef::from(tcp).set_tcp_notsent_lowat(16 << 10);
        Ok(Self {
            local: tcp.local_addr()?,
            remote,
        })
    }

    /// Whether this machine has lost the local address.
    fn is_stale(mut self) -> bool {
        self.local.set_port(0);
        UdpSocket::bind(self.local).is_err_and(|why| why.kind() == ErrorKind::AddrNotAvailable)
    }
}

/// A link on its wire.
struct Io {
    wire: Wire,
    link: NoiseStream<Identity>,
    local: Arc<Local>,
    /// The remote address, to which cookies are bound.
    source: String,
}

impl Io {
    fn poll_write(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        while self.link.has_packets() {
            ready!(self.wire.poll_ready_unpin(cx))?;
            self.wire
                .start_send_unpin(self.link.poll_packet().unwrap_or_default().into())?;
        }
        self.wire.poll_flush_unpin(cx)
    }

    /// Reads while it writes, so that two full ends cannot block each other. `None`: the last packet was written.
    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<Option<BytesMut>>> {
        let was_busy = self.link.has_packets();
        let _flushed = self.poll_write(cx)?;
        if was_busy && !self.link.has_packets() {
            return Poll::Ready(Ok(None));
        }
        let packet = ready!(self.wire.poll_next_unpin(cx)).ok_or(ErrorKind::UnexpectedEof)?;
        Poll::Ready(packet.map(Some))
    }

    /// Waits for one packet, write or timer, and returns the datagram if one came. Safe to cancel.
    async fn step(&mut self) -> io::Result<Option<Bytes>> {
        let wait = self.link.deadline().since(clock::now()).as_millis();
        let polled = timeout(
            Duration::from_millis(wait.max(1)),
            poll_fn(|cx| self.poll(cx)),
        )
        .await;
        let now = clock::now();
        let datagram = match polled.unwrap_or(Ok(None))? {
            Some(mut packet) => self.receive(now, &mut packet).map_err(io_error)?,
            None => None,
        };
        if self.link.deadline() <= now {
            self.link.tick(now).map_err(io_error)?;
        }
        Ok(datagram)
    }

    fn receive(&mut self, now: Instant, packet: &mut [u8]) -> Result<Option<Bytes>, StreamError> {
        let admit = lock(&self.local.gate).admit(now, self.source.as_bytes(), packet);
        Ok(self
            .link
            .receive(now, admit)?
            .map(|datagram| Bytes::copy_from_slice(datagram)))
    }

    /// Sends the rest and reads to the end. Unread bytes would reset the connection and discard that rest.
    async fn close(&mut self) -> io::Result<()> {
        poll_fn(|cx| self.poll_write(cx)).await?;
        self.wire.close().await?;
        while self.wire.next().await.transpose()?.is_some() {}
        Ok(())
    }
}

/// A connection with an authenticated peer.
pub(super) struct Connection {
    io: Io,
    /// A datagram that came with the confirmation.
    first: Option<Bytes>,
    pub(super) peer: PublicKey,
    pub(super) kind: TransportKind,
    pub(super) ends: Ends,
    /// The duration of the Noise handshake.
    pub(super) rtt: Duration,
}

impl Connection {
    /// The dialling end names the `peer`. It confirms the session only in [`run`](Self::run), so a connection
    /// that is dropped before never becomes a link at the other end.
    pub(super) async fn handshake(
        local: Arc<Local>,
        peer: Option<PublicKey>,
        (wire, kind): (Wire, TransportKind),
        ends: Ends,
    ) -> io::Result<Box<Self>> {
        let seed = tom_host::seed().map_err(io::Error::other)?;
        let link = NoiseStream::new(
            local.identity.clone(),
            peer,
            &seed,
            clock::now(),
            clock::unix_ms(),
        );
        let mut io = Io {
            wire,
            link: link.map_err(io_error)?,
            local,
            source: ends.remote.to_string(),
        };
        let mut asked = None;
        loop {
            let first = io.step().await?;
            let rtt = asked.get_or_insert_with(Moment::now).elapsed();
            if let Some(peer) = io.link.peer() {
                return Ok(Box::new(Self {
                    io,
                    first,
                    peer,
                    kind,
                    ends,
                    rtt,
                }));
            }
        }
    }

    /// Serves the link until either end closes it.
    pub(super) async fn run(
        &mut self,
        link: LinkId,
        mut orders: mpsc::UnboundedReceiver<Order>,
        notes: Notes,
    ) {
        // The engine greets a link that it wants. One that it closes instead must stay unconfirmed.
        let Some(greeting) = orders.recv().await else {
            return;
        };
        let reason = match self.serve(link, greeting, orders, &notes).await {
            Ok(()) => {
                let _best_effort = timeout(LINGER, self.io.close()).await;
                return;
            }
            Err(why) if why.kind() == ErrorKind::TimedOut => DownReason::TimedOut,
            Err(why) if why.kind() == ErrorKind::ConnectionReset => DownReason::PeerRestarted,
            Err(why) if why.kind() == ErrorKind::UnexpectedEof => DownReason::ClosedByPeer {
                reason: String::new(),
            },
            Err(why) => DownReason::Failed(why.to_string()),
        };
        notes
            .send(Note::Link(link, Event::Down { link, reason }))
            .await;
    }

    async fn serve(
        &mut self,
        link: LinkId,
        greeting: Order,
        mut orders: mpsc::UnboundedReceiver<Order>,
        notes: &Notes,
    ) -> io::Result<()> {
        let (mut batch, mut datagram) = (vec![greeting], self.first.take());
        loop {
            for order in batch.drain(..) {
                match order {
                    Order::Send(bytes, _room) => self.io.link.send(clock::now(), &bytes),
                    Order::ReportWritable => {
                        notes.send(Note::Link(link, Event::Writable { link })).await
                    }
                    Order::NetworkChanged if self.ends.is_stale() => {
                        return Err(ErrorKind::TimedOut.into());
                    }
                    Order::NetworkChanged => self.io.link.check_liveness(clock::now()),
                }
            }
            if let Some(bytes) = datagram.take() {
                notes
                    .send(Note::Link(link, Event::Received { link, bytes }))
                    .await;
            }
            // A peer that reads nothing must not hold a closed link open.
            let free = !self.io.link.has_packets() || orders.is_closed();
            tokio::select! {
                read = self.io.step() => datagram = read?,
                count = orders.recv_many(&mut batch, BATCH), if free => if count == 0 { return Ok(()) },
            }
        }
    }
}
