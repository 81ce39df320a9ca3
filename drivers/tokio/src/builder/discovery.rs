//! How others find a node without having met it.

use super::Builder;

impl Builder {
    /// Adds a host name of this machine to its invites, as `HOST:PORT`, or as `HOST` for the port that it listens at.
    #[must_use]
    pub fn host(mut self, host: impl Into<String>) -> Self {
        self.sources.hosts.push(host.into());
        self
    }

    /// Whether to meet contacts, and those who use this node's invites, through sealed records in the BitTorrent DHT. Two
    /// nodes behind NATs then need no relay, if both do this.
    ///
    /// The DHT's nodes see that two IP addresses share a record, and contacts learn this node's IP address wherever it
    /// is. [`Builder::start`] fails with a proxy, or if the node advertises nothing. Default: no, unless it is
    /// [public](Builder::public).
    #[cfg(feature = "dht")]
    #[must_use]
    pub fn meet(mut self, meet: bool) -> Self {
        self.sources.meet = meet;
        self
    }

    /// For Python: the data directory's `dht-router` holds unless one is given, and with `or_meet` so does its `meet`.
    #[cfg(feature = "dht")]
    #[doc(hidden)]
    #[must_use]
    pub fn dht_as_saved(mut self, or_meet: bool) -> Self {
        self.takes_saved_meet = Some(or_meet);
        self
    }

    /// Unlike a restriction, a value that cannot be read counts as no.
    #[cfg(feature = "dht")]
    pub(super) fn take_saved_meet(&mut self, saved: &crate::saved::Saved) {
        let Some(or_meet) = self.takes_saved_meet else {
            return;
        };
        let is_hidden = self.advertise == crate::pump::Advertise::These(Vec::new());
        self.sources.meet |= or_meet && !is_hidden && saved.is("meet", "true");
        if self.sources.dht_routers.is_empty() {
            self.sources.dht_routers = saved.get("dht-router").unwrap_or_default().into();
        }
    }

    /// Whether to find the open network, and friends who have moved, through the BitTorrent mainline DHT.
    ///
    /// The node then publishes its address together with its public IP addresses or relays, where anybody can read
    /// them. The DHT's nodes also see which friends it looks for. Default: no.
    #[cfg(feature = "dht")]
    #[must_use]
    pub fn public(mut self, public: bool) -> Self {
        self.sources.public = public;
        self
    }

    /// Adds a `HOST:PORT` at which the node enters the DHT. Default: its well-known routers.
    #[cfg(feature = "dht")]
    #[must_use]
    pub fn dht_router(mut self, router: impl Into<String>) -> Self {
        self.sources.dht_routers.push(router.into());
        self
    }
}
