//! Tells browsers their outside address, within limits. Spec WEB-6.

use alloc::vec::Vec;
use core::net::{IpAddr, SocketAddr};

use tom_core::time::Instant;

use crate::wire::hash;
use crate::wire::web::stun;

const ANSWERS_PER_SECOND: u8 = 32;

/// Answers Binding requests. Sources can be forged, so each gets only a few answers.
#[derive(Debug)]
pub struct StunServer {
    /// Keeps others from choosing whose slot they use up.
    salt: [u8; 16],
    second: u64,
    answered: [u8; 256],
}

impl StunServer {
    /// `salt` must be random.
    #[must_use]
    pub const fn new(salt: [u8; 16]) -> Self {
        Self {
            salt,
            second: 0,
            answered: [0; 256],
        }
    }

    /// What to send back, if anything.
    pub fn answer(&mut self, now: Instant, source: SocketAddr, packet: &[u8]) -> Option<Vec<u8>> {
        let answer = stun::answer(packet, source)?;
        let second = now.as_millis() / 1_000;
        if core::mem::replace(&mut self.second, second) != second {
            self.answered.fill(0);
        }
        let [slot, ..] = match source.ip().to_canonical() {
            IpAddr::V4(ip) => hash(&[&self.salt, &ip.octets()]),
            IpAddr::V6(ip) => hash(&[&self.salt, &ip.octets()[..8]]),
        };
        let answered = &mut self.answered[usize::from(slot)];
        *answered = answered.saturating_add(1);
        (*answered <= ANSWERS_PER_SECOND).then_some(answer)
    }
}
