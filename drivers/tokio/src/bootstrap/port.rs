//! Opens the socket. The file `port` holds the usual port, which is used again because peers remember it.

use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::Path;

use tom_host::replace;

use crate::error::Error;

/// The port that peers and invites name.
const USUAL: &str = "port";
/// The port of the latest run, if that was another.
const OTHER: &str = "other-port";

/// Listens at this address. The default is all addresses, on the usual port if it is free.
/// `open` returns the socket and the address that it got.
pub(crate) fn listen<T>(
    addr: Option<SocketAddr>,
    data: Option<&Path>,
    open: impl Fn(SocketAddr) -> io::Result<(T, SocketAddr)>,
) -> Result<(T, SocketAddr), Error> {
    let at = |port| bind((Ipv6Addr::UNSPECIFIED, port).into(), &open);
    let [usual, other] = [USUAL, OTHER].map(|name| read(data?, name));
    let again = || {
        usual
            .into_iter()
            .chain(other)
            .find_map(|port| at(port).ok())
    };
    let (socket, local) = match addr {
        Some(addr) => bind(addr, &open)?,
        None => again().map_or_else(|| at(0), Ok)?,
    };
    let port = local.port();
    let missed = usual.filter(|usual| addr.is_none() && *usual != port);
    if let Some(usual) = missed {
        tracing::warn!(
            "port {usual} is taken, so the node uses {port} this time; earlier invites do not work until it \
             starts while {usual} is free"
        );
    }
    match data {
        Some(dir) if missed.is_some() => remember(dir, OTHER, port),
        Some(dir) => {
            remember(dir, USUAL, port);
            let _usually_absent = std::fs::remove_file(dir.join(OTHER));
        }
        None => {}
    }
    Ok((socket, local))
}

/// The port of the latest run.
pub(crate) fn current(dir: &Path) -> Option<u16> {
    read(dir, OTHER).or_else(|| read(dir, USUAL))
}

fn read(dir: &Path, name: &str) -> Option<u16> {
    let text = std::fs::read_to_string(dir.join(name)).ok()?;
    text.trim().parse().ok().filter(|port| *port != 0)
}

fn remember(dir: &Path, name: &str, port: u16) {
    if read(dir, name) != Some(port)
        && let Err(error) = replace(&dir.join(name), &format!("{port}\n"))
    {
        tracing::warn!(%error, "the port cannot be remembered; {}", tom_host::remedy(&error));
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
