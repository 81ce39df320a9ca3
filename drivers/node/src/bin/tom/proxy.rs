//! The option `--proxy`, and what the command says about a proxy.

use std::path::Path;

use serde_json::json;
use tom::Proxy;

use super::control::status::Status;
use super::{config, say};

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

impl Choice {
    /// Makes it last. Unlike other options it does so with every command, since one start without it reveals the address.
    pub(crate) fn save(self, json: bool, dir: &Path) {
        let value = self.0.map(|proxy| proxy.to_string());
        let path = dir.join(config::FILE).display().to_string();
        let text = match (config::change(dir, "proxy", value.as_deref()), value) {
            (Ok(false), _) => return,
            (Ok(true), Some(_)) => format!("saved for later starts in {path}: --proxy"),
            (Ok(true), None) => {
                format!("removed the proxy from {path}: others now see this machine's address")
            }
            (Err(error), _) => {
                format!("give --proxy again at the next start: cannot write {path}: {error}")
            }
        };
        say::note(json, json!({ "config": path }), &text);
    }
}

/// The line of `tom status` about a proxy that needs the user's attention.
pub(crate) fn warning(status: &Status) -> Option<String> {
    let proxy = status.proxy.as_ref()?;
    if status.proxy_fails {
        Some(format!(
            "proxy      {proxy} does not work, and nothing goes around it: does it run?"
        ))
    } else if status.links.is_empty() {
        Some(format!("proxy      no link through it yet: {NEEDS_TCP}"))
    } else {
        None
    }
}
