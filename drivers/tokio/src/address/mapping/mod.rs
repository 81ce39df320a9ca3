//! Decides when to ask the router for port mappings. `task` maintains one, `lease` speaks the protocols, and `gateway`
//! finds the router.

mod gateway;
mod lease;
mod task;
#[cfg(test)]
mod tests;

use std::net::{IpAddr, Ipv4Addr, SocketAddr, SocketAddrV4};

use tom_host::AddressKind;

use super::interfaces::is_same_path;
use super::{Addresses, PortMapping};
use task::Mapper;

#[derive(Debug, Default)]
pub(super) struct Mappers {
    allowed: bool,
    /// Others are to dial first, so the node does not wait until it has reached the internet.
    expects_callers: bool,
    /// At most one for each socket.
    running: Vec<Mapper>,
    /// When last looked at: whether the node had reached the internet, and where neighbours saw it.
    seen: (bool, Option<IpAddr>),
}

impl Mappers {
    /// Renews the mappings now, because the router may have lost them.
    pub(super) fn renew(&self) {
        self.running.iter().for_each(Mapper::renew);
    }
}

impl Addresses {
    pub(crate) const fn allow_mapping(&mut self, allowed: bool, expects_callers: bool) {
        (self.mappers.allowed, self.mappers.expects_callers) = (allowed, expects_callers);
    }

    pub(crate) const fn expect_callers(&mut self) {
        self.mappers.expects_callers = true;
    }

    /// Starts, renews or ends the mappings. `outside`: where neighbours see this node.
    pub(crate) fn update_mappings(&mut self, neighbours: &[IpAddr], outside: Option<SocketAddr>) {
        let (inside, outside) = (self.inside(), outside.map(|addr| addr.ip()));
        self.mappers
            .running
            .retain(|mapper| Some(*mapper.inside.ip()) == inside);
        let online = neighbours
            .iter()
            .chain(&outside)
            .any(|ip| self.is_in_internet(*ip));
        let before = std::mem::replace(&mut self.mappers.seen, (online, outside));
        let wanted = online || self.mappers.expects_callers;
        let Some(inside) = inside.filter(|_| wanted && self.mappers.allowed) else {
            return;
        };
        if self.mappers.running.is_empty() {
            let sockets = self
                .sockets
                .iter()
                .filter(|socket| self.serves(**socket, inside.into()));
            let start =
                |socket: &SocketAddr| Mapper::start(SocketAddrV4::new(inside, socket.port()));
            self.mappers.running = sockets.map(start).collect();
        } else if before != self.mappers.seen {
            self.mappers.renew();
        }
    }

    /// This machine's IPv4 address, if it is one that a router translates.
    fn inside(&self) -> Option<Ipv4Addr> {
        let ip = self.interfaces.ipv4?;
        match (ip, AddressKind::of(ip)) {
            (
                IpAddr::V4(ip),
                AddressKind::Private | AddressKind::CarrierNat | AddressKind::DsLite,
            ) => Some(ip),
            _ => None,
        }
    }

    fn is_in_internet(&self, ip: IpAddr) -> bool {
        let mut own = self.interfaces.all.iter().chain(&self.interfaces.ipv6);
        AddressKind::of(ip).is_public() && !own.any(|own| is_same_path(*own, ip))
    }

    pub(super) fn mapping(&self, socket: SocketAddr) -> PortMapping {
        let mut mappers = self.mappers.running.iter();
        match mappers.find(|mapper| mapper.inside.port() == socket.port()) {
            Some(mapper) => mapper.state(),
            None if self.mappers.allowed => PortMapping::Idle,
            None => PortMapping::Off,
        }
    }

    pub(crate) async fn remove_mappings(&mut self) {
        for mapper in self.mappers.running.drain(..) {
            mapper.stop().await;
        }
    }
}
