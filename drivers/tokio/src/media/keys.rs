//! The node's identity, as QUIC asks for it.

use tom_core::identity::Keys;
use tom_host::Identity;

/// Signs the handshakes of QUIC links.
#[derive(Debug)]
pub(crate) struct QuicKeys(pub(crate) Identity);

impl tom_quinn::LinkKeys for QuicKeys {
    fn public(&self) -> [u8; 32] {
        *self.0.address().as_bytes()
    }

    fn sign(&self, message: &[u8]) -> [u8; 64] {
        self.0.sign(message).0
    }
}
