//! Damaged datagrams, false frames and damaged records.

use tom_core::wire::open::RingFrame;

use super::super::{ring, roles};
use super::*;

impl World {
    pub(super) fn garble(&mut self, pick: u8, how: u8, at: u16, with: u8) {
        let Some((to, pair, mut bytes)) = self.pick(pick) else {
            return;
        };
        let place = usize::from(at) % bytes.len().max(1);
        match how % 8 {
            0 => bytes[place] ^= 1 << (with % 8),
            1 => bytes[place] = with,
            2 => bytes.truncate(place),
            3 => bytes.insert(place, with),
            4 => {
                let tail = bytes[place..].to_vec();
                bytes.extend(tail);
            }
            5 => {
                if let Some((_, _, other)) = self.pick(with) {
                    bytes.truncate(place);
                    bytes.extend(other.get(place..).unwrap_or_default());
                }
            }
            // The header of the first envelope: attempt and hops are nobody's secret.
            6 => {
                if let Some(path) = bytes.get_mut(7) {
                    *path = with;
                }
            }
            _ => {
                // It arrives over another link, or at another node.
                let (to, link, _) = self.end(with);
                self.feed(to, OwnedInput::Datagram(link, bytes));
                return;
            }
        }
        self.arrive(to, pair, bytes);
    }

    /// A neighbour that lies in good form.
    pub(super) fn lie(&mut self, end: u8, kind: u8, pick: u8, with: u8) {
        if self.options.open && kind >= 128 {
            return self.lie_about_ring(end, kind, pick, with);
        }
        let (at, link, _) = self.end(end);
        let references: Vec<Reference> =
            self.accepted.keys().map(|(_, id)| id.reference()).collect();
        let count = references.len().max(1);
        let reference = references
            .get(references.len().wrapping_sub(1 + usize::from(pick) % count))
            .copied()
            .unwrap_or(Reference([with; 8]));
        let handle = if with < 128 {
            public(node(with)).handle()
        } else {
            Handle([with; 8])
        };
        let expiry = (EPOCH + 600) as u32;
        let mut out = [0; 256];
        let nonce = u32::from(with);
        let made = match kind % 7 {
            0 => {
                let mut bytes = vec![3, 9, 0, 1];
                bytes.extend(reference.0);
                Ok(copy(&bytes, &mut out))
            }
            1 => Frame::Passed(reference).emit(&mut out),
            2 => Frame::ReachAsk(ReachAsk {
                handle,
                nonce,
                ttl: pick % 3,
            })
            .emit(&mut out),
            3 => Frame::ReachAnswer(ReachAnswer {
                handle,
                nonce,
                distance: pick,
            })
            .emit(&mut out),
            4 => Frame::Ping(Ping {
                nonce,
                reply: pick & 1 == 1,
            })
            .emit(&mut out),
            5 => {
                let proof = Proof {
                    reference,
                    secret: Secret([with; 16]),
                };
                let mut body = [0; 40];
                ack(&mut body, expiry, proof).and_then(|len| {
                    let end = 5 + len;
                    out[5..end].copy_from_slice(&body[..len]);
                    wrap_envelope(&mut out, len, &Trailers::NONE)
                })
            }
            _ => {
                let code = NackCode::from_code(1 + with % 4).unwrap_or(NackCode::NoKey);
                let head = Head::answer(Kind::Nack, expiry);
                emit_nack(&mut out[5..], &head, reference, code, 1_200)
                    .and_then(|len| wrap_envelope(&mut out, len, &Trailers::NONE))
            }
        };
        let len = made.expect("room for a small frame");
        self.feed(at, OwnedInput::Datagram(link, out[..len].to_vec()));
    }

    /// A false REPLY answers the latest ROUTE on its link.
    fn lie_about_ring(&mut self, end: u8, kind: u8, pick: u8, with: u8) {
        let (at, link, pair) = self.end(end);
        let seen = self.seen.values().rev().filter(|(over, _)| *over == pair);
        let nonce =
            seen.flat_map(|(_, bytes)| ring::frames(bytes))
                .find_map(|it| match ring::parse(it)? {
                    RingFrame::Route { nonce, .. } => Some(nonce),
                    _ => None,
                });
        let about = public(usize::from(pick) % (2 * NODES));
        let lie = if kind < 192 {
            ring::lie(kind, &about, nonce.unwrap_or(0), with)
        } else {
            roles::lie(kind, &keys(node(pick / 8)), &about, with)
        };
        self.feed(at, OwnedInput::Datagram(link, lie));
    }

    pub(super) fn restore(&mut self, at: usize, pick: u8, place: u16, with: u8) {
        let written = &self.houses[at].written;
        let back = usize::from(pick) % written.len().max(1);
        let Some((key, version, mut bytes)) = written.iter().rev().nth(back).cloned() else {
            return;
        };
        if with != 0 {
            let place = usize::from(place) % bytes.len().max(1);
            if let Some(byte) = bytes.get_mut(place) {
                *byte ^= with;
            }
            if with & 0x80 != 0 {
                bytes.truncate(place);
            }
        }
        self.muddled = true;
        self.feed(at, OwnedInput::Restored(key, version, bytes));
    }
}
