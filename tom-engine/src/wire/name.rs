//! The names of ports and services, and the numbers that stand for them. Spec: ports, "Names"; services, "Services".

use tom_core::identity::PublicKey;
use tom_core::wire::port::Port;

use super::{hash, prefix};

pub type ServiceId = [u8; 8];

#[must_use]
pub fn is_name(text: &str) -> bool {
    (1..=64).contains(&text.len())
        && text
            .bytes()
            .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'.' | b'_' | b'-'))
}

/// Spec PRT-1.
#[must_use]
pub fn port(name: &str) -> Port {
    match prefix(&hash(&[b"ToM1-port", name.as_bytes()])) {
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
    let hash = hash(&[
        b"ToM1-point",
        &service,
        owner.map_or(&[], |owner| owner.as_bytes()),
    ]);
    [0, 8].map(|start| core::array::from_fn(|at| hash[start + at]))
}
