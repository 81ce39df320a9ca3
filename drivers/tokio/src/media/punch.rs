//! Connectivity checks, and dials over punched paths. Spec: traversal.

use std::net::SocketAddr;

use tom_core::api::SocketId;
use tom_core::identity::PublicKey;
use tom_core::link::Packet;
use tom_core::time::Instant;
use tom_core::wire::punch::{CHECK_LEN, is_check};
use tom_engine::noise::Path;
use tom_engine::wire::web::stun;
use tom_host::Translator;

use super::noise::{NOISE_PORT, NoiseSocket, QUIC_SOCKETS};
use super::{Engine, Media, noise_links};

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

/// A bencoded dictionary with one of the first keys that a query or a reply can have. Far fewer than one QUIC packet in
/// a billion looks like that, and is then lost like any other.
pub(super) fn is_dht_packet(bytes: &[u8]) -> bool {
    let starts: [&[u8]; 4] = [b"d1:ad", b"d1:el", b"d1:rd", b"d2:ip"];
    cfg!(feature = "dht") && starts.iter().any(|start| bytes.starts_with(start))
}

impl Media {
    /// Sends a packet that belongs to no link.
    #[cfg(feature = "dht")]
    pub(crate) fn send_from_listener(&mut self, remote: SocketAddr, bytes: &[u8]) {
        if let Some(quic) = self.quic.get() {
            quic.send_bare(remote, None, bytes);
        } else if let Some(noise) = &mut self.noise
            && let Some(to) = self.translator.outbound(remote)
        {
            noise.socket.send_bare(to, bytes);
        }
    }

    /// Makes the UDP sockets carry checks and STUN, and Noise if asked to, and translate addresses. Call it once all are open.
    pub(crate) fn prepare_udp(&mut self, translator: &Translator, noise: bool) {
        self.translator = translator.clone();
        if let Some(quic) = self.quic.get() {
            quic.translate(ForQuic(translator.clone()));
            quic.divert(if noise {
                |bytes| is_check_or_noise(bytes) || stun::is_request(bytes) || is_dht_packet(bytes)
            } else {
                |bytes| is_check(bytes) || stun::is_request(bytes) || is_dht_packet(bytes)
            });
        }
    }

    /// Reads what has reached QUIC's sockets and is not QUIC.
    pub(super) fn read_bare(&mut self, now: Instant, engine: &mut Engine) {
        let Some(quic) = self.quic.get() else {
            return;
        };
        for (count, mut bare) in std::iter::from_fn(|| quic.take_bare())
            .take(BATCH)
            .enumerate()
        {
            let (socket, remote, local) = (SocketId(bare.socket), bare.remote, bare.local);
            if let Some(check) = Arrived::parse(socket, remote, &bare.bytes) {
                self.checks.push_back(check);
                continue;
            }
            if is_dht_packet(&bare.bytes) {
                self.dht_packets.push((remote, bare.bytes.to_vec()));
                continue;
            }
            if stun::is_request(&bare.bytes) {
                let server = self.stun.as_mut().filter(|_| socket == SocketId::LISTENER);
                if let Some(answer) = server.and_then(|it| it.answer(now, remote, &bare.bytes)) {
                    quic.send_bare(remote, local, &answer);
                }
                continue;
            }
            let expected = |noise: &mut NoiseSocket| noise.routes.admit(QUIC_SOCKETS, remote);
            if self.noise.as_mut().is_none_or(expected) && quic.admit(&bare) {
                if count % (BATCH / 2) == 0 {
                    engine.hurry(count > 0);
                }
                let _lost_if_busy =
                    engine.packet(now, socket, Path { remote, local }, &mut bare.bytes);
            }
        }
    }

    /// The next check of this round. Carry out what the engine makes of it before taking another.
    pub(crate) fn take_check(&mut self) -> Option<Arrived> {
        let check = self.checks.pop_front()?;
        if let Some(noise) = &mut self.noise {
            noise.checked_by = check.at_noise_port.then_some(check.remote);
        }
        Some(check)
    }

    /// Without QUIC, the checks of extra sockets are lost, as when the system refuses a socket.
    pub(crate) fn check(
        &mut self,
        socket: SocketId,
        remote: SocketAddr,
        bytes: &[u8],
        engine: &Engine,
    ) {
        let quic = self.quic.get();
        if let Some(quic) = quic {
            let ports = if socket.is_low() {
                SocketId::LOW_PORTS
            } else {
                tom_udp::ANY_PORT
            };
            quic.check(socket.0, ports, remote, bytes);
        }
        let Some(noise) = &mut self.noise else { return };
        // Beside QUIC the Noise port sends it too if it is a reply from there, or if a neighbour sees that port,
        // because the outside address may then belong to it.
        let also_here = quic.is_none() || {
            noise.routes.checked(QUIC_SOCKETS, remote);
            let mut links = noise_links(engine);
            noise.checked_by == Some(remote)
                || links.any(|(_, link)| noise.routes.socket(link.remote) == NOISE_PORT)
        };
        if let Some(to) = self
            .translator
            .outbound(remote)
            .filter(|_| also_here && socket == SocketId::LISTENER)
        {
            noise.routes.checked(NOISE_PORT, remote);
            noise.socket.send_bare(to, bytes);
        }
    }

    /// Dials over a punched path, and lets a Noise dial take the same way.
    pub(crate) fn connect(&mut self, peer: &PublicKey, socket: SocketId, remote: SocketAddr) {
        let Some(quic) = self.quic.get() else { return };
        quic.connect(*peer.as_bytes(), socket.0, remote);
        if let Some(noise) = &mut self.noise {
            let way = if noise.checked_by == Some(remote) {
                NOISE_PORT
            } else {
                QUIC_SOCKETS
            };
            noise.routes.set(way, remote);
        }
    }

    /// Keeps the routes and sockets of Noise links, and lets the others age. Call it every second.
    pub(crate) fn sweep_routes(&mut self, engine: &Engine) {
        for (_, link) in noise_links(engine) {
            self.noise
                .iter_mut()
                .for_each(|noise| noise.routes.hold(link.remote));
            self.quic
                .get()
                .iter()
                .for_each(|quic| quic.hold(link.remote));
        }
        self.noise.iter_mut().for_each(|noise| noise.routes.sweep());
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
