//! Keeps the node's addresses up to date.

use std::net::SocketAddr;

use tom_host::Translator;

use super::Pump;
use crate::address::Addresses;

impl Pump {
    /// Finds out where the sockets can be reached. Until then the node detects no candidates.
    pub(crate) async fn detect_addresses(&mut self, translator: Translator) {
        let mut sockets = vec![self.media.local_addr()];
        sockets.extend(self.media.noise_addr());
        sockets.dedup();
        self.media.translator = translator.clone();
        self.addresses = Addresses::start(sockets, translator, self.network.addresses()).await;
    }

    /// `moved`: the network may be another one.
    pub(super) fn update_addresses(&mut self, moved: bool) {
        self.addresses.update(self.network.addresses(), moved);
        #[cfg(feature = "port-mapping")]
        self.addresses
            .update_mappings(&self.links.neighbours(), self.node.nat().outside);
    }

    /// The candidates to advertise, if they have changed.
    pub(super) fn new_candidates(&mut self) -> Option<Vec<SocketAddr>> {
        let found = self.addresses.candidates(&self.links.neighbours());
        self.links.new_candidates(found)
    }
}
