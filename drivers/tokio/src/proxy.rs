//! The address of a SOCKS proxy, and how a data directory names one.

use std::fmt;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::str::FromStr;

use crate::Error;
use crate::saved::{Saved, unusable};

const SCHEME: &str = "socks5h://";

/// A SOCKS5 proxy that also resolves host names, such as Tor. See [`Builder::proxy`](crate::Builder::proxy).
///
/// It is written `socks5h://HOST:PORT`. `HOST` is an IP address or `localhost`, since any other name would have to be
/// resolved without the proxy.
///
/// ```
/// # use tom_tokio as tom;
/// let tor: tom::Proxy = "socks5h://127.0.0.1:9050".parse()?;
/// let builder = tom::Client::builder().proxy(Some(tor));
/// # Ok::<(), tom::Error>(())
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Proxy(pub(crate) SocketAddr);

impl Proxy {
    /// The proxy that the settings in this data directory name.
    ///
    /// # Errors
    /// The settings cannot be read, or the proxy in them is invalid.
    #[doc(hidden)]
    pub fn saved_in(dir: &Path) -> Result<Option<Self>, Error> {
        Self::among(&crate::saved::read(dir)?, dir)
    }

    /// It fails on a value that it cannot read, so that no node goes around a proxy.
    pub(crate) fn among(saved: &Saved, dir: &Path) -> Result<Option<Self>, Error> {
        let text = match saved.get("proxy").filter(|_| !saved.is_none("proxy")) {
            None => return Ok(None),
            Some([text]) => text,
            Some(_) => return Err(unusable(dir, "`proxy` takes one address")),
        };
        if saved.is_lost {
            let why = "it is missing, and named a proxy; `tom config` puts that back";
            return Err(unusable(dir, why));
        }
        parse(text).map(Some).map_err(|why| unusable(dir, why))
    }
}

/// An error never repeats the text, which may hold a password.
fn parse(text: &str) -> Result<Proxy, &'static str> {
    let place = text.strip_prefix(SCHEME).ok_or(
        "a proxy is written socks5h://HOST:PORT, such as socks5h://127.0.0.1:9050 for Tor; the h says that the proxy \
         resolves names",
    )?;
    if place.contains('@') {
        return Err("a proxy that needs a name and a password cannot be used");
    }
    let place = place.trim_end_matches('/');
    let addr = match place.strip_prefix("localhost:") {
        Some(port) => port
            .parse()
            .ok()
            .map(|port| SocketAddr::from((Ipv4Addr::LOCALHOST, port))),
        None => place.parse().ok(),
    };
    addr.filter(|addr| addr.port() != 0).map(Proxy).ok_or(
        "a proxy needs an IP address or `localhost`, and a port; any other name would have to be resolved without it",
    )
}

impl FromStr for Proxy {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        parse(text).map_err(|why| Error::Settings(why.into()))
    }
}

impl fmt::Display for Proxy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{SCHEME}{}", self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TOR: &str = "socks5h://127.0.0.1:9050";

    #[test]
    fn only_a_proxy_that_needs_no_resolver_here_is_accepted() {
        assert_eq!(parse("socks5h://localhost:9050/").unwrap().to_string(), TOR);
        assert!(parse("socks5h://[::1]:9050").is_ok());
        for (text, reason) in [
            ("socks5://127.0.0.1:9050", "socks5h://"),
            ("127.0.0.1:9050", "socks5h://"),
            ("socks5h://tor.example:9050", "IP address"),
            ("socks5h://127.0.0.1", "port"),
            ("socks5h://127.0.0.1:0", "port"),
            ("socks5h://ann:secret@127.0.0.1:9050", "password"),
        ] {
            assert!(parse(text).unwrap_err().contains(reason), "{text}");
        }
    }

    #[test]
    fn the_proxy_is_found_however_the_settings_are_written() {
        let in_settings =
            |bytes: &[u8]| Proxy::among(&Saved::parse(bytes).unwrap(), Path::new("")).map_err(drop);
        let tor = Ok(parse(TOR).ok());
        for text in [
            format!("name = \"Ann\"\r\nproxy = \"{TOR}\" # Tor\r\n"),
            format!("--Proxy='{TOR}'"),
            format!("\"proxy\" = \"{TOR}\""),
        ] {
            let marked = format!("\u{feff}{text}");
            let utf16: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
            assert_eq!(in_settings(text.as_bytes()), tor, "{text}");
            assert_eq!(in_settings(&utf16), tor, "{text}");
        }
        assert_eq!(in_settings(b"#proxy = \"x\"\nname = \"proxy\""), Ok(None));
        assert_eq!(in_settings(b"proxy = \"none\""), Ok(None));
        for odd in ["[]", "''", "9050", "true", &format!("['none', '{TOR}']")] {
            let text = format!("proxy = {odd}");
            assert!(in_settings(text.as_bytes()).is_err(), "{text}");
        }
    }
}
