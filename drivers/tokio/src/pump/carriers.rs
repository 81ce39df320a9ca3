//! Moves bytes between the engine and the application's own I/O.
//!
//! The pump polls that I/O itself. So there is no queue in between, and the engine is asked for output only when the
//! last one has been written.

use std::io::{self, ErrorKind};
use std::pin::Pin;
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::oneshot;
use tom_engine::{Carrier, CarrierError, CarrierId};

use super::Pump;

/// It holds the longest packet.
const BUFFER: usize = 1 << 16;
/// The most bytes of one write to a byte stream.
const SLICE: usize = 2 << 10;
/// The most reads of one carrier in a round, and the most writes. A fast one must not starve the sockets.
const TURNS: usize = 32;
/// How long a node that stops waits for its last output to be written.
const LINGER: Duration = Duration::from_millis(500);

pub(crate) trait Io: AsyncRead + AsyncWrite + Send {}

impl<T: AsyncRead + AsyncWrite + Send> Io for T {}

/// The engine bounds their number.
pub(crate) struct Carriers {
    attached: Vec<Attached>,
    /// Empty until one is attached.
    buf: Vec<u8>,
    /// That of the pump's task.
    waker: Waker,
    /// What the command says about those that it opens.
    #[cfg(feature = "local-api")]
    pub(crate) states: Vec<crate::local_api::status::CarrierState>,
}

struct Attached {
    id: CarrierId,
    is_stream: bool,
    io: Pin<Box<dyn Io>>,
    /// The rest of one output.
    unwritten: Vec<u8>,
    needs_flush: bool,
    ended: oneshot::Sender<io::Error>,
}

impl Carriers {
    pub(super) fn new() -> Self {
        Self {
            attached: Vec::new(),
            buf: Vec::new(),
            waker: Waker::noop().clone(),
            #[cfg(feature = "local-api")]
            states: Vec::new(),
        }
    }

    pub(super) fn wake_with(&mut self, waker: &Waker) {
        self.waker.clone_from(waker);
    }
}

impl Attached {
    /// Ready with the number of bytes that have come.
    fn poll_read(&mut self, cx: &mut Context<'_>, buf: &mut [u8]) -> Poll<io::Result<usize>> {
        let mut buf = ReadBuf::new(buf);
        ready!(self.io.as_mut().poll_read(cx, &mut buf))?;
        Poll::Ready(match buf.filled().len() {
            0 => Err(io::Error::new(
                ErrorKind::UnexpectedEof,
                "the other end has closed it",
            )),
            len => Ok(len),
        })
    }

    /// Ready when the medium has taken all earlier output.
    fn poll_free(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        while !self.unwritten.is_empty() {
            let written = ready!(self.io.as_mut().poll_write(cx, &self.unwritten))?;
            if written == 0 {
                return Poll::Ready(Err(ErrorKind::WriteZero.into()));
            }
            if self.is_stream {
                self.unwritten.drain(..written);
            } else {
                // The rest of a packet would arrive as another one.
                self.unwritten.clear();
            }
            self.needs_flush = true;
        }
        if self.needs_flush {
            ready!(self.io.as_mut().poll_flush(cx))?;
            self.needs_flush = false;
        }
        Poll::Ready(Ok(()))
    }
}

impl Pump {
    pub(crate) fn attach(
        &mut self,
        carrier: Carrier,
        io: Pin<Box<dyn Io>>,
        ended: oneshot::Sender<io::Error>,
    ) -> Result<CarrierId, CarrierError> {
        let id = self.engine.attach(self.now, carrier)?;
        self.carriers.buf.resize(BUFFER, 0);
        self.carriers.attached.push(Attached {
            id,
            is_stream: carrier.is_stream(),
            io,
            unwritten: Vec::new(),
            needs_flush: false,
            ended,
        });
        // This round has done its reading, and only a read watches for input.
        self.carriers.waker.wake_by_ref();
        Ok(id)
    }

    pub(crate) fn detach(&mut self, id: CarrierId) {
        let attached = &mut self.carriers.attached;
        if let Some(at) = attached.iter().position(|carrier| carrier.id == id) {
            attached.remove(at);
            self.engine.detach(self.now, id);
            self.drain();
        }
    }

    pub(super) fn read_carriers(&mut self) {
        // The engine would drop the input. A store that is behind wakes the task with its next commit.
        if !self.carriers.attached.is_empty() && !self.is_behind() {
            self.for_each_carrier(Self::read_once);
        }
    }

    pub(super) fn write_carriers(&mut self) {
        self.for_each_carrier(Self::write_once);
    }

    /// Gives the carriers a moment for their last output, and closes them.
    pub(super) async fn close_carriers(&mut self) {
        if self.carriers.attached.is_empty() {
            return;
        }
        let written = std::future::poll_fn(|cx| {
            self.carriers.wake_with(cx.waker());
            self.set_now();
            self.write_carriers();
            let is_busy = |it: &Attached| it.needs_flush || !it.unwritten.is_empty();
            if self.carriers.attached.iter().any(is_busy) {
                Poll::Pending
            } else {
                Poll::Ready(())
            }
        });
        let _best_effort = tokio::time::timeout(LINGER, written).await;
        self.carriers.attached.clear();
    }

    /// Repeats `step` for each carrier until it has to wait, and detaches those whose I/O has ended.
    fn for_each_carrier(&mut self, step: Step) {
        if self.carriers.attached.is_empty() {
            return;
        }
        let waker = self.carriers.waker.clone();
        let cx = &mut Context::from_waker(&waker);
        for mut carrier in std::mem::take(&mut self.carriers.attached) {
            match self.repeat(step, &mut carrier, cx) {
                Ok(()) => self.carriers.attached.push(carrier),
                Err(why) => {
                    self.engine.detach(self.now, carrier.id);
                    self.drain();
                    drop(carrier.io);
                    let _nobody_asks = carrier.ended.send(why);
                }
            }
        }
    }

    fn repeat(
        &mut self,
        step: Step,
        carrier: &mut Attached,
        cx: &mut Context<'_>,
    ) -> io::Result<()> {
        for _ in 0..TURNS {
            if step(self, carrier, cx)?.is_pending() {
                return Ok(());
            }
            self.drain();
        }
        cx.waker().wake_by_ref();
        Ok(())
    }

    fn read_once(&mut self, carrier: &mut Attached, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let buf = &mut self.carriers.buf;
        let len = ready!(carrier.poll_read(cx, buf))?;
        self.engine.carrier_input(self.now, carrier.id, &buf[..len]);
        Poll::Ready(Ok(()))
    }

    /// Also pending while the engine has no output: its deadline then wakes the pump.
    fn write_once(&mut self, carrier: &mut Attached, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(carrier.poll_free(cx))?;
        let room = if carrier.is_stream { SLICE } else { BUFFER };
        let buf = &mut self.carriers.buf[..room];
        let Some(len) = self.engine.carrier_output(self.now, carrier.id, buf) else {
            return Poll::Pending;
        };
        carrier.unwritten.extend_from_slice(&buf[..len]);
        Poll::Ready(Ok(()))
    }
}

/// One read or write of a carrier.
type Step = fn(&mut Pump, &mut Attached, &mut Context<'_>) -> Poll<io::Result<()>>;
