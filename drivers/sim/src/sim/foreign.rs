//! A machine whose node is run by the caller: the conformance suite puts another implementation there.

use std::net::SocketAddr;

use tom_core::identity::SoftKeys;
use tom_engine::Setup;

use super::{Error, Machine, Sim};
use crate::scenario::model::Nat;
use crate::time::Time;

#[doc(hidden)]
impl Sim {
    /// Adds the one foreign machine. The faults of the network apply to it, but its messages are not judged.
    pub fn add_foreign(&mut self, keys: SoftKeys, nat: Nat) -> u32 {
        let node = self.add_host(keys, Machine::new(Setup::native(), nat));
        self.world.foreign = Some(node);
        node
    }

    /// Starts a native node with a chosen identity, and so with chosen homes.
    pub fn add_node_as(&mut self, keys: SoftKeys, nat: Nat) -> Result<u32, Error> {
        let node = self.add_host(keys, Machine::new(Setup::native(), nat));
        self.start(node)?;
        Ok(node)
    }

    /// A node's socket, as its own machine sees it.
    #[must_use]
    pub fn socket(&self, node: u32) -> SocketAddr {
        self.host(node).sockets.local()
    }

    pub fn send_foreign(&mut self, to: SocketAddr, packet: &[u8]) {
        if let Some(node) = self.world.foreign {
            self.drive(node, |driver| driver.transmit(0, to, packet));
        }
    }

    /// Lets time pass until a packet reaches the foreign machine, and returns it with its source.
    pub fn receive_foreign(&mut self, until: Time) -> Option<(SocketAddr, Vec<u8>)> {
        while self.foreign_packets.is_empty() && self.violations.is_empty() {
            if !self.advance(until) {
                return None;
            }
        }
        self.foreign_packets.pop_front()
    }
}
