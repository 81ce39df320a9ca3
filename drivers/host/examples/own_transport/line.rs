//! The media of the example: a serial line in memory, and sockets on the loopback interface.

use std::io;
use std::net::UdpSocket;
use std::sync::mpsc::{Receiver, Sender, channel};

use tom_host::clock;

/// 9,600 baud.
pub(super) const BYTES_PER_SECOND: u32 = 960;
/// One bit in 10,000 is wrong.
const BYTES_PER_ERROR: usize = 1_250;

pub(super) struct End {
    /// Each byte has the time of its arrival, in microseconds.
    outgoing: Sender<(u64, u8)>,
    incoming: Receiver<(u64, u8)>,
    /// The byte that is arriving.
    next: Option<(u64, u8)>,
    busy_until: u64,
    written: usize,
}

fn micros() -> u64 {
    1_000 * clock::now().as_millis()
}

pub(super) fn pair() -> (End, End) {
    let end = |outgoing, incoming| End {
        outgoing,
        incoming,
        next: None,
        busy_until: 0,
        written: 0,
    };
    let (there, back) = (channel(), channel());
    (end(there.0, back.1), end(back.0, there.1))
}

impl End {
    pub(super) fn write(&mut self, bytes: &[u8]) {
        self.busy_until = self.busy_until.max(micros());
        for byte in bytes {
            self.busy_until += 1_000_000 / u64::from(BYTES_PER_SECOND);
            self.written += 1;
            let error = u8::from(self.written.is_multiple_of(BYTES_PER_ERROR));
            let _nobody_may_listen = self.outgoing.send((self.busy_until, byte ^ error));
        }
    }

    /// Returns the bytes that have arrived.
    pub(super) fn read(&mut self) -> Vec<u8> {
        let mut bytes = Vec::new();
        while let Some((arrival, byte)) = self.next.take().or_else(|| self.incoming.try_recv().ok())
        {
            if arrival > micros() {
                self.next = Some((arrival, byte));
                break;
            }
            bytes.push(byte);
        }
        bytes
    }
}

pub(super) fn udp_socket() -> io::Result<UdpSocket> {
    let socket = UdpSocket::bind("127.0.0.1:0")?;
    socket.set_nonblocking(true)?;
    Ok(socket)
}
