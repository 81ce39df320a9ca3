//! The file of remembered nodes as earlier releases wrote it. The next save replaces it.

/// The default routers of release 0.6, which lead into the same DHT as today's.
pub(super) const EARLIER_ROUTERS: &str = "router.bittorrent.com:6881 dht.transmissionbt.com:6881 \
                                          dht.libtorrent.org:25401 relay.pkarr.org:6881";
