//! The kinds of node that a machine is of. Spec DRV-46.

use std::collections::BTreeSet;

use tom_core::config::Profile;
use tom_core::storage::Capacities;
use tom_engine::kinds::Kind;

use super::{Machine, Sim};
use crate::scenario::{CarrierEntry, Medium};

/// How a node without UDP reaches the network.
#[derive(Clone)]
pub(crate) struct Uplink {
    /// The carrier that leads towards UDP.
    pub(crate) carrier: CarrierEntry,
    /// The next node on that way.
    pub(crate) gateway: u32,
    pub(crate) is_gateway_a_guest: bool,
}

impl Machine {
    /// The kinds of its current run, or of its last one if it is down. There is at least one.
    pub(crate) fn kinds(&self) -> Vec<Kind> {
        let kinds = Kind::ALL.into_iter().filter(|kind| self.is_of(*kind));
        let kinds = Vec::from_iter(kinds);
        if kinds.is_empty() {
            return vec![Kind::Default];
        }
        kinds
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "`Kind` may grow")]
    fn is_of(&self, kind: Kind) -> bool {
        let (setup, uplink) = (&self.setup, self.uplink.as_ref());
        let carrier = uplink.map(|it| &it.carrier);
        match kind {
            Kind::Phone => setup.config.join.phone,
            Kind::WithoutStore => !setup.settings.durable,
            Kind::Closed => setup.settings.open.is_none(),
            Kind::Leaf => setup.settings.profile == Profile::Leaf,
            Kind::Small => setup.capacities.outbox < Capacities::desktop().outbox,
            Kind::GuestOnLine => carrier.is_some_and(|it| it.medium != Medium::Bus),
            Kind::GuestOnBus => carrier.is_some_and(|it| it.medium == Medium::Bus),
            Kind::MeteredGuest => carrier.is_some_and(|it| it.metered),
            Kind::GuestOfGuest => uplink.is_some_and(|it| it.is_gateway_a_guest),
            _ => false,
        }
    }
}

impl Sim {
    /// Gives each guest its shortest way to a node with UDP. Call it once all carriers are added.
    pub(crate) fn find_uplinks(&mut self) {
        let with_udp = self.hosts.iter().filter(|host| host.machine.has_udp);
        let mut gateways = BTreeSet::from_iter(with_udp.map(|host| host.node));
        let mut is_gateway_a_guest = false;
        while !gateways.is_empty() {
            let mut reached = BTreeSet::new();
            for entry in self.wires.iter().map(|wire| &wire.entry) {
                let Some(gateway) = entry.nodes.iter().find(|node| gateways.contains(node)) else {
                    continue;
                };
                for node in &entry.nodes {
                    let machine = &mut self.hosts[*node as usize].machine;
                    if !machine.has_udp && machine.uplink.is_none() {
                        machine.uplink = Some(Uplink {
                            carrier: entry.clone(),
                            gateway: *gateway,
                            is_gateway_a_guest,
                        });
                        reached.insert(*node);
                    }
                }
            }
            gateways = reached;
            is_gateway_a_guest = true;
        }
    }
}
