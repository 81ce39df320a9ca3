//! The values of `--listen` and `--advertise`.

use std::net::{AddrParseError, SocketAddr, ToSocketAddrs};

/// An address of this machine. Only the system knows the numbers of interfaces, as in `[fe80::1%eth0]:4433`.
pub(crate) fn local(text: &str) -> Result<SocketAddr, String> {
    let error = match text.parse::<SocketAddr>() {
        Ok(addr) => return Ok(addr),
        Err(error) => error,
    };
    let with_card = text
        .strip_prefix('[')
        .and_then(|rest| rest.rsplit_once("]:"));
    let Some((ip, port)) = with_card.filter(|(ip, _)| ip.contains('%')) else {
        return Err(error.to_string());
    };
    let port = port.parse::<u16>().map_err(|error| error.to_string())?;
    let found = (ip, port).to_socket_addrs().ok();
    let found = found.and_then(|mut found| found.next());
    found.ok_or_else(|| "no network card here has this name, or the address needs none".into())
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Advertised {
    None,
    At(SocketAddr),
}

impl std::str::FromStr for Advertised {
    type Err = AddrParseError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if text == "none" {
            Ok(Self::None)
        } else {
            text.parse().map(Self::At)
        }
    }
}

/// A host name for invites, with or without a port.
pub(crate) fn host(text: &str) -> Result<String, tom::ParsePeerError> {
    // Only a whole peer can be parsed, so the host gets some address and some port.
    let anybody = tom::Identity::from_seed([1; 32]).address();
    let port = if text.contains(':') { "" } else { ":1" };
    tom::Peer::parse(&format!("{anybody}@{text}{port}")).map(|_| text.into())
}

/// Parses the metrics address. It must be on loopback, since metrics reveal the node's activity and need no password.
pub(crate) fn for_metrics(text: &str) -> Result<SocketAddr, String> {
    let addr: SocketAddr = text
        .parse()
        .map_err(|_| "write IP:PORT, for example 127.0.0.1:9464".to_owned())?;
    if addr.ip().is_loopback() {
        Ok(addr)
    } else {
        Err(
            "metrics are served on this machine alone, since anybody could read them; take \
             127.0.0.1:PORT, and a proxy if they must be read from elsewhere"
                .into(),
        )
    }
}
