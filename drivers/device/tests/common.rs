//! What all simulated devices share.

use std::net::SocketAddr;

use tom_core::api::Incoming;
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::wire::MessageId;
use tom_device::Application;

pub(crate) const MINUTE: u64 = 60_000;
pub(crate) const HOUR: u64 = 60 * MINUTE;
pub(crate) const EPOCH: u64 = 1_800_000_000;

pub(crate) fn secret(number: usize) -> [u8; 32] {
    let mut secret = [9; 32];
    secret[..8].copy_from_slice(&(number as u64).to_le_bytes());
    secret
}

pub(crate) fn address(number: usize) -> PublicKey {
    *SoftKeys::from_seed(secret(number)).public()
}

/// Notes what a device does. Its own allocations are not counted.
#[derive(Default)]
pub(crate) struct Log {
    pub(crate) messages: Vec<Vec<u8>>,
    pub(crate) proven: Vec<MessageId>,
    pub(crate) packets: Vec<(Vec<u8>, Option<SocketAddr>)>,
}

impl Application for Log {
    fn on_message(&mut self, message: &Incoming<'_>) {
        allocation_counter::opt_out(|| self.messages.push(message.payload.to_vec()));
    }

    fn on_outcome(&mut self, id: MessageId, is_proven: bool) {
        allocation_counter::opt_out(|| self.proven.extend(is_proven.then_some(id)));
    }

    fn transmit(&mut self, packet: &[u8], to: Option<SocketAddr>) {
        allocation_counter::opt_out(|| self.packets.push((packet.to_vec(), to)));
    }
}
