//! Handles incoming packets.

use core::net::{IpAddr, SocketAddr};

use tom_core::crypto::Tom1;
use tom_core::crypto::noise::Read1;
use tom_core::identity::{Keys, PublicKey, SharedSecret, Signature, WeakKey, XPublic};
use tom_core::link::packet::{INIT_LEN, MAC_LEN};
use tom_core::link::{Admit, Admitted, Heard, LinkSid, Packet, Reject};
use tom_core::time::Instant;

use super::peer::Peer;
use super::{Datagram, Endpoint, Path};

/// The offset of Noise message 1 in an INIT.
const NOISE1_AT: usize = 5;

/// The agreement with an INIT's ephemeral key.
type Agreement = (XPublic, SharedSecret);

/// Keys that do not repeat the agreement which has shown an INIT's sender.
struct Agreed<'a, K> {
    keys: &'a K,
    agreement: Option<&'a Agreement>,
}

impl<K: Keys> Keys for Agreed<'_, K> {
    fn public(&self) -> &PublicKey {
        self.keys.public()
    }

    fn sign(&self, message: &[u8]) -> Signature {
        self.keys.sign(message)
    }

    fn agree(&self, their: &XPublic) -> Result<SharedSecret, WeakKey> {
        match self.agreement {
            Some((ephemeral, shared)) if ephemeral == their => Ok(shared.clone()),
            _ => self.keys.agree(their),
        }
    }
}

impl<K: Keys> Endpoint<K> {
    /// Processes a packet. Drain all events before using the returned datagram, because its link may be new.
    pub fn receive<'b>(
        &mut self,
        now: Instant,
        path: Path,
        packet: &'b mut [u8],
    ) -> Option<Datagram<'b>> {
        match self.read(now, path, packet) {
            Ok(datagram) => datagram,
            Err(reject) => {
                let at = usize::from(reject.code() - Reject::UnknownPacket.code());
                if let Some(count) = self.rejects.get_mut(at) {
                    *count += 1;
                }
                None
            }
        }
    }

    fn read<'b>(
        &mut self,
        now: Instant,
        path: Path,
        packet: &'b mut [u8],
    ) -> Result<Option<Datagram<'b>>, Reject> {
        if self.events.len() > 2 * self.config.peers {
            return Err(Reject::Overloaded);
        }
        // Who sent an INIT stands in it sealed, and the gate lends the packet out whole.
        let init: Option<[u8; INIT_LEN]> = packet.first_chunk().copied();
        let admitted = match self.gate.admit(now, &source(path.remote), packet) {
            Admit::Pass(admitted) => admitted,
            Admit::Reply(cookie) => {
                // As long as the socket takes no more, nobody new is answered.
                if self.outgoing.has_room() && self.cookies != Some(0) {
                    self.cookies = self.cookies.map(|left| left - 1);
                    self.outgoing.push(path, &cookie);
                }
                return Ok(None);
            }
            Admit::Drop(reject) => return Err(reject),
        };
        let clear = *admitted.packet();
        let (at, agreement) = match clear.to() {
            Some(name) => (self.peers.named(name).ok_or(Reject::UnknownSid)?, None),
            None => {
                let init = init.as_ref().ok_or(Reject::BadLength)?;
                let (x, agreement) = self.sender(init).ok_or(Reject::BadTag)?;
                let Some(at) = self.peers.with_key(&x) else {
                    self.accept_stranger(now, path, (x, agreement), admitted)?;
                    return Ok(None);
                };
                (at, Some(agreement))
            }
        };
        let peer = self.peers.get_mut(at).ok_or(Reject::UnknownSid)?;
        let keys = Agreed {
            keys: &self.keys,
            agreement: agreement.as_ref(),
        };
        let heard = peer.noise.handle(now, &keys, admitted);
        if heard == Err(Reject::Crossed)
            && let Some(init) = peer.call_back(path)
        {
            self.outgoing.push(path, init);
        }
        let heard = heard?;
        let mut lost = update_peer(peer, now, path, clear);
        if let (Packet::Data { to, .. }, Heard::Datagram(bytes)) = (clear, &heard) {
            lost |= peer.begins_new_link(to, bytes);
        }
        self.settle(at, lost);
        let live = self.peers.get(at).and_then(|peer| peer.live);
        Ok(match (heard, live) {
            (Heard::Datagram(bytes), Some(live)) => Some(Datagram {
                link: live.link,
                bytes,
            }),
            (Heard::Datagram(_) | Heard::Nothing, _) => None,
        })
    }

    /// Answers a new peer.
    fn accept_stranger(
        &mut self,
        now: Instant,
        path: Path,
        (x, agreement): (XPublic, Agreement),
        init: Admitted<'_>,
    ) -> Result<(), Reject> {
        let mut noise = self.noise(now, None);
        let keys = Agreed {
            keys: &self.keys,
            agreement: Some(&agreement),
        };
        noise.handle(now, &keys, init)?;
        // Only now is it certain that it has the key it shows, and nobody makes way for less.
        let strangers = self.peers.iter().filter(|(_, peer)| peer.is_stranger());
        if strangers.count() >= self.config.strangers {
            self.drop_stranger();
        }
        self.make_room(now);
        let mut peer = Peer::new(x, noise, now);
        peer.asked_from = Some(path);
        let at = self.peers.insert(peer).ok_or(Reject::Overloaded)?;
        self.settle(at, false);
        Ok(())
    }

    /// Identifies the sender of an INIT with one key agreement.
    fn sender(&self, init: &[u8; INIT_LEN]) -> Option<(XPublic, Agreement)> {
        let own = self.keys.public();
        let (head, rest) = init.split_at(NOISE1_AT);
        let name = LinkSid(*head.last_chunk()?);
        // NLK-3.
        let mut prologue = [0; 45];
        let parts = b"ToM1-link".iter().chain(&name.0).chain(own.as_bytes());
        prologue
            .iter_mut()
            .zip(parts)
            .for_each(|(to, from)| *to = *from);
        let noise1 = rest.get(..INIT_LEN - MAC_LEN - NOISE1_AT)?;
        let ephemeral = XPublic(*noise1.first_chunk()?);
        let agreement = (ephemeral, self.keys.agree(&ephemeral).ok()?);
        let keys = Agreed {
            keys: &self.keys,
            agreement: Some(&agreement),
        };
        let read = Read1::start::<Tom1>(&keys, &self.own_x, &prologue, noise1).ok()?;
        Some((*read.sender_x(), agreement))
    }
}

/// An address as cookies are bound to it. Spec NLK-8.
fn source(remote: SocketAddr) -> [u8; 18] {
    let ip = match remote.ip() {
        IpAddr::V4(ip) => ip.to_ipv6_mapped(),
        IpAddr::V6(ip) => ip,
    };
    let mut bytes = [0; 18];
    let parts = ip.octets().into_iter().chain(remote.port().to_le_bytes());
    bytes
        .iter_mut()
        .zip(parts)
        .for_each(|(to, from)| *to = from);
    bytes
}

/// Updates a peer after an authenticated packet. Returns true if one end lost the previous session.
fn update_peer(peer: &mut Peer, now: Instant, path: Path, clear: Packet) -> bool {
    match clear {
        Packet::Init { .. } | Packet::Init2 { .. } => {
            peer.asked_from = Some(path);
            false
        }
        Packet::Resp { to, .. } => {
            let lost = peer.was_answered(now);
            peer.heard(now, path, to, 0);
            lost
        }
        Packet::Data { to, n } => {
            let first = peer.answered.take_if(|name| *name == to).is_some();
            let lost = first && peer.was_confirmed(now, to);
            peer.heard(now, path, to, n);
            lost
        }
        Packet::Cookie { .. } | _ => false,
    }
}
