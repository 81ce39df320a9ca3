//! The option `--proxy`, and what the command says about a proxy.

use tom::Proxy;
use tom::local_api::status::Status;

/// Why a node that works otherwise may not be reached.
pub(crate) const NEEDS_TCP: &str = "the other node has to accept TCP, as `tom node --tcp` does";

/// The value of `--proxy`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Choice(pub(crate) Option<Proxy>);

impl std::str::FromStr for Choice {
    type Err = tom::Error;

    fn from_str(text: &str) -> Result<Self, tom::Error> {
        match text {
            "none" => Ok(Self(None)),
            _ => text.parse().map(Some).map(Self),
        }
    }
}

/// The line of `tom status` about a proxy that needs the user's attention.
pub(crate) fn warning(status: &Status) -> Option<String> {
    let proxy = status.driver.proxy.as_ref()?;
    let error = status.driver.proxy_error.as_deref();
    if status.driver.proxy_fails {
        let why = error.map(|why| format!(" ({why})")).unwrap_or_default();
        Some(format!(
            "proxy      {proxy} does not work{why}, and nothing goes around it: does it run?"
        ))
    } else if status.links.is_empty() {
        let why = error.unwrap_or(NEEDS_TCP);
        Some(format!("proxy      no link through it yet: {why}"))
    } else {
        None
    }
}
