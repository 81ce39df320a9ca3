//! What a village needs of a node, whatever its tables are made of.

use tom_core::Node;
use tom_core::api::{Deadline, Input, Output, PairStatus, ShortBuffer, Verdict};
use tom_core::config::Settings;
use tom_core::crypto::Suite;
use tom_core::entropy::Seed;
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::report::{
    AnchorReport, MessagePath, NatStatus, NetworkStatus, PeerInfo, UnsettledMessage,
};
use tom_core::stats::Stats;
use tom_core::storage::{Capacities, Heap, Leaf, RelayMcu, Storage, TableUsage};
use tom_core::time::Instant;
use tom_core::wire::MessageId;

/// A node with any storage.
pub trait Inhabitant {
    fn handle_input(&mut self, now: Instant, input: Input<'_>) -> Verdict;
    fn poll_output<'b>(&mut self, buf: &'b mut [u8]) -> Result<Option<Output<'b>>, ShortBuffer>;
    fn next_deadline(&self) -> Option<Deadline>;
    fn stats(&self) -> &Stats;
    fn table_usage(&self) -> Vec<TableUsage>;
    fn message_path(&mut self, id: MessageId) -> Option<MessagePath>;
    fn max_payload(&mut self) -> usize;
    fn network_status(&mut self) -> NetworkStatus {
        NetworkStatus::default()
    }
    fn known_peers(&mut self) -> Vec<PeerInfo> {
        Vec::new()
    }
    fn nat(&mut self) -> NatStatus {
        NatStatus::default()
    }
    fn anchor(&mut self, _: &PublicKey) -> Option<AnchorReport> {
        None
    }
    fn pair_status(&mut self, _: &PublicKey) -> Option<PairStatus> {
        None
    }
    fn unsettled(&mut self) -> Vec<UnsettledMessage> {
        Vec::new()
    }
    /// Where its storage lies in memory, and how many bytes it has.
    fn place(&self) -> (usize, usize);
}

impl<S: Storage, K: Keys, C: Suite> Inhabitant for Node<S, K, C> {
    fn handle_input(&mut self, now: Instant, input: Input<'_>) -> Verdict {
        Self::handle_input(self, now, input)
    }

    fn poll_output<'b>(&mut self, buf: &'b mut [u8]) -> Result<Option<Output<'b>>, ShortBuffer> {
        Self::poll_output(self, buf)
    }

    fn next_deadline(&self) -> Option<Deadline> {
        Self::next_deadline(self)
    }

    fn stats(&self) -> &Stats {
        Self::stats(self)
    }

    fn table_usage(&self) -> Vec<TableUsage> {
        Self::table_usage(self).collect()
    }

    fn message_path(&mut self, id: MessageId) -> Option<MessagePath> {
        Self::message_path(self, id)
    }

    fn max_payload(&mut self) -> usize {
        Self::max_payload(self)
    }

    fn network_status(&mut self) -> NetworkStatus {
        Self::network_status(self)
    }

    fn known_peers(&mut self) -> Vec<PeerInfo> {
        Self::known_peers(self)
    }

    fn nat(&mut self) -> NatStatus {
        Self::nat(self)
    }

    fn anchor(&mut self, of: &PublicKey) -> Option<AnchorReport> {
        Self::anchor(self, of)
    }

    fn pair_status(&mut self, peer: &PublicKey) -> Option<PairStatus> {
        Self::pair_status(self, peer)
    }

    fn unsettled(&mut self) -> Vec<UnsettledMessage> {
        Self::unsettled(self)
    }

    fn place(&self) -> (usize, usize) {
        (std::ptr::from_ref(self.storage()).addr(), size_of::<S>())
    }
}

/// What a node's tables are made of.
#[derive(Clone, Copy, Debug)]
pub enum Size {
    Heap(Capacities),
    Leaf,
    RelayMcu,
}

pub type Builder = fn(Size, [u8; 32], Settings, Seed, Instant) -> Box<dyn Inhabitant>;

/// Builds a node with the protocol's own cipher suite.
pub fn build(
    size: Size,
    identity: [u8; 32],
    config: Settings,
    seed: Seed,
    now: Instant,
) -> Box<dyn Inhabitant> {
    let keys = SoftKeys::from_seed(identity);
    let sound = "a valid configuration";
    match size {
        Size::Heap(limits) => Box::new(
            Node::with_settings(Heap::with_capacities(limits), keys, config, seed, now)
                .expect(sound),
        ),
        Size::Leaf => {
            Box::new(Node::with_settings(Leaf::new(), keys, config, seed, now).expect(sound))
        }
        Size::RelayMcu => {
            Box::new(Node::with_settings(RelayMcu::new(), keys, config, seed, now).expect(sound))
        }
    }
}
