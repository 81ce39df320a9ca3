//! Connectivity checks, and dials over punched paths. Spec: traversal.

use std::net::SocketAddr;

use tom_core::api::{Check, SocketId};
use tom_core::identity::PublicKey;
use tom_core::link::Packet;
use tom_core::time::Instant;
use tom_core::wire::punch::{CHECK_LEN, is_check};
use tom_host::Translator;
use tom_quinn::Event;

use super::Media;

/// Diverted datagrams read in one round at most.
const BATCH: usize = 64;

/// A check that has arrived.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Arrived {
    pub(crate) socket: SocketId,
    pub(crate) remote: SocketAddr,
    pub(crate) bytes: [u8; CHECK_LEN],
    /// It reached the Noise port, which the engine takes for the listener.
    pub(super) at_noise_port: bool,
}

impl Arrived {
    pub(super) fn parse(socket: SocketId, remote: SocketAddr, bytes: &[u8]) -> Option<Self> {
        Some(Self {
            socket,
            remote,
            bytes: bytes.try_into().ok().filter(|_| is_check(bytes))?,
            at_noise_port: false,
        })
    }
}

#[derive(Debug)]
struct ForQuic(Translator);

impl tom_quinn::Translator for ForQuic {
    fn outbound(&self, remote: SocketAddr) -> Option<SocketAddr> {
        self.0.outbound(remote)
    }

    fn inbound(&self, source: SocketAddr) -> Option<SocketAddr> {
        self.0.inbound(source)
    }
}

/// A QUIC handshake packet with a greased bit (RFC 9287) may start like a Noise packet. But its version follows,
/// where Noise has a random session id.
fn is_check_or_noise(bytes: &[u8]) -> bool {
    is_check(bytes) || (!matches!(bytes, [_, 0, 0, 0, 0 | 1, ..]) && Packet::parse(bytes).is_ok())
}

impl Media {
    /// Makes the UDP sockets carry checks and translate addresses. Call it once all are open.
    pub(crate) fn prepare_udp(&mut self, translator: &Translator) {
        if let Some(noise) = &mut self.noise {
            noise.translator = translator.clone();
        }
        if let Some(quic) = self.quic.get() {
            quic.translate(ForQuic(translator.clone()));
            quic.divert(if self.noise.is_some() {
                is_check_or_noise
            } else {
                is_check
            });
        }
    }

    /// Reads what has reached QUIC's sockets and is not QUIC.
    pub(super) fn read_bare(&mut self, now: Instant, events: &mut Vec<Event>) {
        let Some(quic) = self.quic.get() else {
            return;
        };
        for mut bare in std::iter::from_fn(|| quic.take_bare()).take(BATCH) {
            if let Some(check) = Arrived::parse(SocketId(bare.socket), bare.remote, &bare.bytes) {
                self.checks.push_back(check);
            } else if let Some(noise) = &mut self.noise {
                noise.receive_punched(now, quic, &mut bare, events);
            }
        }
    }

    /// The next check of this round. Carry out what the engine makes of it before taking another.
    pub(crate) fn take_check(&mut self) -> Option<Arrived> {
        let check = self.checks.pop_front()?;
        if let Some(noise) = &mut self.noise {
            noise.note_check(&check);
        }
        Some(check)
    }

    pub(crate) fn check(&mut self, check: &Check<'_>) {
        let Some(quic) = self.quic.get() else {
            return self
                .noise
                .iter_mut()
                .for_each(|noise| noise.check_alone(check));
        };
        let ports = if check.socket.is_low() {
            SocketId::LOW_PORTS
        } else {
            tom_udp::ANY_PORT
        };
        quic.check(check.socket.0, ports, check.remote, check.bytes);
        if let Some(noise) = &mut self.noise {
            noise.check(check);
        }
    }

    /// Dials over a punched path. Nothing says which link the peer speaks, so Noise follows if QUIC stays silent.
    pub(crate) fn connect(
        &mut self,
        now: Instant,
        peer: &PublicKey,
        socket: SocketId,
        remote: SocketAddr,
    ) {
        let Some(quic) = self.quic.get() else {
            return self
                .noise
                .iter_mut()
                .for_each(|noise| noise.connect_alone(now, peer, remote));
        };
        quic.connect(*peer.as_bytes(), socket.0, remote);
        if let Some(noise) = &mut self.noise {
            noise.connect_later(now, peer, remote);
        }
    }

    /// Call it every second.
    pub(crate) fn sweep_routes(&mut self) {
        if let Some(noise) = &mut self.noise {
            noise.sweep(self.quic.get());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_greased_quic_handshake_is_not_taken_for_noise() {
        let packet = |head: [u8; 5]| [&head[..], &[7; 60]].concat();
        assert!(is_check_or_noise(&packet([0xA3, 9, 8, 7, 6])));
        assert!(!is_check_or_noise(&packet([0xA3, 0, 0, 0, 1])));
        assert!(!is_check_or_noise(&packet([0x43, 9, 8, 7, 6])));
        assert!(!is_check_or_noise(&[]));
    }
}
