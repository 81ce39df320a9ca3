//! The names of ports and services, and the numbers that stand for them. Spec: ports, "Names"; services, "Services".

use tom_core::identity::PublicKey;
use tom_core::wire::port::Port;

use super::{hash, prefix};

pub type ServiceId = [u8; 8];

const MAX_NAME_LEN: usize = 64;

#[must_use]
pub fn is_name(text: &str) -> bool {
    let is_allowed = |byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'.' | b'_' | b'-');
    (1..=MAX_NAME_LEN).contains(&text.len()) && text.bytes().all(is_allowed)
}

/// Spec PRT-1.
#[must_use]
pub fn port(name: &str) -> Port {
    match prefix(&hash(&[b"ToM1-port", name.as_bytes()])) {
        // That is the default port, which no name may stand for.
        [0, 0, 0, 0] => Port([1, 0, 0, 0]),
        number => Port(number),
    }
}

#[must_use]
pub fn service(name: &str) -> ServiceId {
    prefix(&hash(&[b"ToM1-service", name.as_bytes()]))
}

/// Where on the ring a service is listed.
#[must_use]
pub fn points(service: ServiceId, owner: Option<&PublicKey>) -> [[u8; 8]; 2] {
    let owner: &[u8] = owner.map_or(&[], |owner| owner.as_bytes());
    let hash = hash(&[b"ToM1-point", &service, owner]);
    let (points, _) = hash.as_chunks();
    [points[0], points[1]]
}
