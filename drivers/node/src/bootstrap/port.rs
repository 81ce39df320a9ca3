//! Opens the socket. The file `port` holds the last port, which is used again because peers remember it.

use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::Path;

use tom_host::replace;

use crate::error::Error;

const FILE: &str = "port";

/// Listens at this address. The default is all addresses, on the previous run's port if it is free.
/// `open` returns the socket and the address that it got.
pub(crate) fn listen<T>(
    addr: Option<SocketAddr>,
    data: Option<&Path>,
    open: impl Fn(SocketAddr) -> io::Result<(T, SocketAddr)>,
) -> Result<(T, SocketAddr), Error> {
    let at = |port| bind((Ipv6Addr::UNSPECIFIED, port).into(), &open);
    let again = || data.and_then(last).and_then(|port| at(port).ok());
    let (socket, local) = match addr {
        Some(addr) => bind(addr, &open)?,
        None => again().map_or_else(|| at(0), Ok)?,
    };
    if let Some(dir) = data {
        remember(dir, local.port());
    }
    Ok((socket, local))
}

pub(crate) fn last(dir: &Path) -> Option<u16> {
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
fn bind<T>(addr: SocketAddr, open: &impl Fn(SocketAddr) -> io::Result<T>) -> Result<T, Error> {
    let refused = |addr| move |source| Error::Bind { addr, source };
    let any = addr.is_ipv6() && addr.ip().is_unspecified();
    match open(addr) {
        Err(why) if any && why.kind() != ErrorKind::AddrInUse => {
            let v4 = SocketAddr::from((Ipv4Addr::UNSPECIFIED, addr.port()));
            open(v4).map_err(refused(v4))
        }
        bound => bound.map_err(refused(addr)),
    }
}
