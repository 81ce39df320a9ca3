//! Options and status lines for links over TCP.

use std::net::SocketAddr;

use tom::TcpFallback;
use tom::local_api::status::{Link, Status};

/// The value of `--tcp` without an address.
pub(crate) const AUTO: &str = "auto";
/// The other end of a link that a proxy has dialled by name.
const NO_ADDRESS: &str = "0.0.0.0:0";

/// One `--tcp`.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Listen {
    Auto,
    At(SocketAddr),
}

impl std::str::FromStr for Listen {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            AUTO => Ok(Self::Auto),
            _ => super::addresses::local(text).map(Self::At),
        }
    }
}

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
pub(crate) enum Fallback {
    Off,
    Public,
    Any,
}

impl From<Fallback> for TcpFallback {
    fn from(fallback: Fallback) -> Self {
        match fallback {
            Fallback::Off => Self::Off,
            Fallback::Public => Self::Public,
            Fallback::Any => Self::Any,
        }
    }
}

/// Where the node accepts TCP, if it does.
pub(crate) fn status_line(status: &Status) -> Option<String> {
    if status.driver.tcp.is_empty() {
        return None;
    }
    Some(format!(
        "fallback   offered at {} (tcp, ws, wss)",
        status.driver.tcp.join(", ")
    ))
}

/// A link's other end and its transport.
pub(crate) fn place(link: &Link) -> String {
    if crate::shared::carrier::carries(link) {
        return "the end of a carrier".into();
    }
    let at = match link.tcp_remote.as_ref().unwrap_or(&link.remote).as_str() {
        NO_ADDRESS => "its host name",
        addr => addr,
    };
    format!("{at} ({})", link.transport)
}
