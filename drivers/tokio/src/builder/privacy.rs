//! The privacy options that are saved in a data directory bind every node that runs in it.

use std::path::{Path, PathBuf};

use tom_host::data_dir;

use super::{Builder, proxy};
use crate::bootstrap::LocalNetwork;
use crate::media::TcpFallback;
use crate::pump::Advertise;
use crate::saved::Saved;
use crate::{Error, Proxy, flavour};

impl Builder {
    /// For the command, where `TOM_NO_STORE=false` wins over the file.
    #[doc(hidden)]
    #[must_use]
    pub fn override_no_store(mut self) -> Self {
        self.overrides_no_store = true;
        self
    }

    /// The directory whose settings apply to this node.
    fn settings_dir(&self) -> Option<PathBuf> {
        match (&self.sources.data, &self.identity, &self.identity_file) {
            (Some(dir), _, _) => Some(dir.clone()),
            (None, Some(_), _) => None,
            (None, None, Some(file)) => file.parent().map(Path::to_owned),
            (None, None, None) => data_dir().ok(),
        }
    }

    pub(super) fn apply_privacy(&mut self) -> Result<(), Error> {
        if let Some(dir) = self.settings_dir() {
            let saved = crate::saved::read(&dir)?;
            if matches!(self.proxy, proxy::Choice::AsSaved) {
                let proxy = Proxy::among(&saved, &dir)?;
                self.proxy = proxy.map_or(proxy::Choice::Direct, proxy::Choice::Through);
            }
            if !flavour::ROUTER {
                self.obey(&saved);
            }
            #[cfg(feature = "dht")]
            self.take_saved_meet(&saved);
        }
        self.apply_proxy()
    }

    /// An option that is merely left off undoes nothing. A setting that asks for the opposite wins, as a flag does.
    fn obey(&mut self, saved: &Saved) {
        self.contacts_only |= saved.is_on("contacts-only");
        self.hybrid_only |= saved.is_on("hybrid-only");
        self.only_decisions |= saved.is_on("no-store") && !self.overrides_no_store;
        self.connectivity.strict |= saved.is_on("strict");
        self.connectivity.relayed &= !saved.is_on("no-relay");
        self.connectivity.ipv6_only |= saved.is_on("ipv6-only") && !self.stays_on_this_machine();
        if saved.is_on("no-port-mapping") {
            self.connectivity.port_mapping.get_or_insert(false);
        }
        if saved.is_on("no-lan") && self.sources.lan == LocalNetwork::WhenAlone {
            self.sources.lan = LocalNetwork::Never;
        }
        if saved.is_none("advertise") && self.advertise == Advertise::Found {
            self.advertise = Advertise::These(Vec::new());
        }
        if saved.is_on("closed") && !self.sources.named() {
            self.open.get_or_insert(false);
        }
        self.warn_of_overrides(saved);
    }

    fn stays_on_this_machine(&self) -> bool {
        let is_on_loopback = self.listen.is_some_and(|addr| addr.ip().is_loopback());
        is_on_loopback && self.tcp.fallback == TcpFallback::Off
    }

    fn warn_of_overrides(&self, saved: &Saved) {
        let maps_ports = self.connectivity.port_mapping == Some(true);
        let is_in_lan = self.sources.lan == LocalNetwork::Always;
        let advertises = self.advertise != Advertise::These(Vec::new());
        for (option, is_overridden) in [
            (
                "no-port-mapping",
                saved.is_on("no-port-mapping") && maps_ports,
            ),
            ("no-lan", saved.is_on("no-lan") && is_in_lan),
            ("advertise", saved.is_none("advertise") && advertises),
            ("closed", saved.is_on("closed") && self.open != Some(false)),
        ] {
            if is_overridden {
                tracing::info!("this node's own settings override `{option}` in config.toml");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Connectivity;

    const ALL: &str = "contacts-only = true\nhybrid-only = true\nno-store = true\nstrict = true\nno-relay = true\n\
        ipv6-only = true\nno-port-mapping = true\nadvertise = 'none'\nclosed = true";

    #[test]
    fn options_that_a_program_leaves_off_do_not_undo_the_saved_ones() {
        let left_off = Builder::default().hybrid_only(false).contacts_only(false);
        let mut builder = left_off.store("store");
        builder.obey(&Saved::parse(ALL.as_bytes()).unwrap());
        assert!(builder.contacts_only && builder.hybrid_only && builder.only_decisions);
        let strict = Connectivity::default().strict(true).relayed(false);
        let wanted = strict.ipv6_only(true).port_mapping(false);
        assert_eq!(builder.connectivity, wanted);
        assert_eq!(builder.advertise, Advertise::These(Vec::new()));
        assert_eq!(builder.open, Some(false));
    }

    #[test]
    fn a_program_that_asks_for_the_opposite_gets_it() {
        let addrs = vec!["[2001:db8::7]:4433".parse().unwrap()];
        let mut builder = Builder::default().open(true).advertise(addrs.clone());
        builder.obey(&Saved::parse(ALL.as_bytes()).unwrap());
        assert_eq!(builder.advertise, Advertise::These(addrs));
        assert_eq!(builder.open, Some(true));
    }
}
