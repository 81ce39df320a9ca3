//! Keeps the node's addresses, and those of its neighbours, up to date.

use std::net::{IpAddr, SocketAddr};

use tom_engine::LinkEvent;
use tom_host::Translator;

use super::Pump;
use super::network::Change;
use crate::address::Addresses;

/// Which addresses a node tells its contacts, inside a session, for a direct link.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Advertise {
    /// Those it finds out itself.
    #[default]
    Found,
    /// Exactly these; none at all: contacts never learn an address from this node.
    These(Vec<SocketAddr>),
}

impl Pump {
    /// Finds out where the sockets can be reached. Until then the node detects no candidates.
    pub(crate) async fn detect_addresses(&mut self, translator: Translator) {
        let mut sockets = vec![self.media.local_addr()];
        sockets.extend(self.media.noise_addr());
        sockets.dedup();
        self.addresses = Addresses::start(sockets, translator, self.network.addresses()).await;
    }

    pub(super) fn follow_network(&mut self) {
        let change = self.network.check(self.now);
        self.addresses
            .update(self.network.addresses(), change == Change::New);
        #[cfg(feature = "port-mapping")]
        self.addresses
            .update_mappings(&self.neighbour_ips(), self.engine.core().nat().outside);
        if change != Change::Same {
            tracing::info!(addresses = ?self.network.addresses(), "the network has changed");
            self.engine
                .network_changed(self.now, self.network.addresses());
        }
        if change == Change::New {
            self.media.network_changed();
            #[cfg(feature = "dht")]
            self.bootstrap.note_new_network();
        }
        let moved = self.engine.links().filter_map(|(id, link)| {
            let remote = self.media.remote(tom_quinn::LinkId(id.0))?;
            (remote != link.remote).then_some(LinkEvent::Moved(id, remote))
        });
        for event in moved.collect::<Vec<_>>() {
            self.engine.link_event(self.now, event);
        }
        self.advertise();
    }

    /// Gathers what an invite should name. Returns false while the router has not answered.
    pub(crate) fn prepare_invite(&mut self) -> bool {
        self.bootstrap.note_invite();
        #[cfg(feature = "port-mapping")]
        self.addresses.expect_callers();
        self.follow_network();
        self.engine
            .set_temporary_addresses(self.addresses.temporary());
        let nat = self.engine.core().nat();
        self.addresses.report(nat).mapping != crate::PortMapping::Asking
    }

    /// Turns the rendezvous on, unless the node keeps its addresses to itself. Spec RDV-1.
    #[cfg(feature = "dht")]
    pub(crate) fn start_meeting(&mut self, is_public: bool) -> Result<(), crate::Error> {
        if self.advertise == Advertise::These(Vec::new()) {
            let why = "--meet, or `meet` in config.toml, would reveal the address that a proxy or `--advertise none` hides; leave one of them out";
            return Err(crate::Error::Settings(why.into()));
        }
        self.engine.use_board(is_public);
        Ok(())
    }

    /// Which candidates are of use depends on where the neighbours are.
    pub(super) fn follow_links(&mut self) {
        let changes = self.engine.link_changes();
        if std::mem::replace(&mut self.link_changes, changes) != changes {
            self.advertise();
        }
    }

    /// Tells the engine where this node can be dialled.
    pub(crate) fn advertise(&mut self) {
        match &self.advertise {
            Advertise::These(addrs) => self.engine.advertise(self.now, addrs),
            Advertise::Found => {
                let found = self.addresses.candidates(&self.neighbour_ips());
                self.engine.advertise(self.now, &found);
            }
        }
    }

    fn neighbour_ips(&self) -> Vec<IpAddr> {
        self.engine
            .links()
            .filter(|(_, link)| link.transport != crate::TransportKind::Carrier)
            .map(|(_, link)| link.remote.ip())
            .collect()
    }
}
