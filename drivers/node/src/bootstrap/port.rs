//! Opens the socket. The file `port` holds the last port, which is used again because peers remember it.

use std::io::ErrorKind;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::Path;
use std::sync::Arc;

use tom_host::replace;
use tom_quinn::{Config, Events, Options, Transport};

use crate::error::Error;
use crate::media::QuicKeys;

const FILE: &str = "port";

/// Listens at this address. The default is all addresses, on the previous run's port if it is free.
pub(crate) fn listen(
    addr: Option<SocketAddr>,
    data: Option<&Path>,
    keys: &Arc<QuicKeys>,
    config: (&Config, Options),
) -> Result<(Transport, Events), Error> {
    let at = |port| bind((Ipv6Addr::UNSPECIFIED, port).into(), keys, config);
    let again = || data.and_then(last).and_then(|port| at(port).ok());
    let bound = match addr {
        Some(addr) => bind(addr, keys, config)?,
        None => again().map_or_else(|| at(0), Ok)?,
    };
    if let Some(dir) = data {
        remember(dir, bound.0.local_addr().port());
    }
    Ok(bound)
}

fn last(dir: &Path) -> Option<u16> {
    let text = std::fs::read_to_string(dir.join(FILE)).ok()?;
    text.trim().parse().ok().filter(|port| *port != 0)
}

fn remember(dir: &Path, port: u16) {
    if last(dir) == Some(port) {
        return;
    }
    if let Err(error) = replace(&dir.join(FILE), &format!("{port}\n")) {
        tracing::warn!(%error, "the port cannot be remembered; is the data directory writable?");
    }
}

/// Opens the socket. A system without IPv6 gets IPv4 where any address would do.
fn bind(
    addr: SocketAddr,
    keys: &Arc<QuicKeys>,
    (config, options): (&Config, Options),
) -> Result<(Transport, Events), Error> {
    let refused = |addr| move |source| Error::Bind { addr, source };
    let any = addr.is_ipv6() && addr.ip().is_unspecified();
    match Transport::bind_with(addr, keys.clone(), config.clone(), options) {
        Err(why) if any && why.kind() != ErrorKind::AddrInUse => {
            let v4 = SocketAddr::from((Ipv4Addr::UNSPECIFIED, addr.port()));
            Transport::bind_with(v4, keys.clone(), config.clone(), options).map_err(refused(v4))
        }
        bound => bound.map_err(refused(addr)),
    }
}
