//! Peers as people write them: `ADDRESS@HOST:PORT`, or several `HOST:PORT` with commas between.

use alloc::borrow::ToOwned;
use alloc::string::{String, ToString};
use alloc::{format, vec, vec::Vec};
use core::fmt;
use core::net::{IpAddr, Ipv6Addr, SocketAddr};
use core::str::FromStr;

use tom_core::identity::{AddressError, PublicKey};

use super::make::is_open;
use super::pasted::{joined, pasted};

/// A node's address, and where to dial it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Peer {
    /// The identity that must answer.
    pub address: PublicKey,
    /// Where to dial the node: `host:port`, `1.2.3.4:port` or `[::1]:port`, or several of these separated by commas. An
    /// entry that begins with `ADDRESS@` is a [relay](Self::relays).
    pub place: String,
}

/// Why a text is not a peer.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ParsePeerError {
    /// The text has no `@`.
    #[error(
        "a peer is written ADDRESS@HOST:PORT, for example tom1...@192.0.2.7:4433; there is no @"
    )]
    NoAt,
    /// The part before the `@` is not an address.
    #[error("{0}; copy the whole address, as `tom id` prints it")]
    Address(AddressError),
    /// The part after the `@` has no port.
    #[error("the port is missing or wrong in `{0}`; write HOST:PORT, for example 192.0.2.7:4433")]
    NoPort(String),
    /// The part between `@` and port is neither a name nor an IP address.
    #[error(
        "`{0}` is no host; write a name, an IPv4 address or an IPv6 address in brackets, for example [2001:db8::1]:4433"
    )]
    Host(String),
}

impl Peer {
    /// Parses `ADDRESS@HOST:PORT`, or an [`Invite`](crate::Invite) without its name. Ignores what pasting adds: white
    /// space, line breaks, quotes, brackets, final punctuation, and the text around an invite.
    ///
    /// # Errors
    /// The address, a host or a port is missing or invalid.
    pub fn parse(text: &str) -> Result<Self, ParsePeerError> {
        Self::read(&pasted(text))
    }

    /// The same for a text with nothing around it.
    pub(super) fn read(text: &str) -> Result<Self, ParsePeerError> {
        let in_uri = after_scheme(text).is_some();
        let text = after_scheme(text).unwrap_or(text);
        let (peer, query) = text.split_once('?').unwrap_or((text, ""));
        let (address, place) = peer.split_once('@').ok_or(ParsePeerError::NoAt)?;
        let address = Self::address_in(address).map_err(ParsePeerError::Address)?;
        let mut places = vec![unescape(&trimmed(place), in_uri)];
        let mut relays = Vec::new();
        for part in query.split('&').filter(|part| !part.is_empty()) {
            match part.split_once('=') {
                Some(("at", place)) => places.push(unescape(&trimmed(place), in_uri)),
                Some(("via", relay)) => {
                    let relay = unescape(&trimmed(relay), in_uri).replace("%40", "@");
                    relays.push(
                        relay
                            .contains('@')
                            .then_some(relay)
                            .ok_or(ParsePeerError::NoAt)?,
                    );
                }
                Some(("name", _)) => {}
                _ if part.starts_with(OPTIONAL) => {}
                _ => return Err(ParsePeerError::NoPort(format!("{place}?{query}"))),
            }
        }
        let place = [places, relays].concat().join(",");
        for (at, place) in place.split(',').enumerate() {
            match place.split_once('@').filter(|_| at > 0) {
                Some((relay, place)) => {
                    relay
                        .parse::<PublicKey>()
                        .map_err(ParsePeerError::Address)?;
                    check(place)?;
                }
                None => check(place)?,
            }
        }
        let peer = Self { address, place };
        // Relays come last, as in an invite.
        let relays = peer
            .vias()
            .map(|relay| format!(",{}@{}", relay.address, relay.place));
        let place = peer.direct().place + &relays.collect::<String>();
        Ok(Self { address, place })
    }
}

/// The scheme of an invite.
pub(crate) const SCHEME: &str = "tom://";

/// A reader ignores the parameters that begin like this. Spec INV-1.
pub(super) const OPTIONAL: &str = "opt-";
/// A `via` at this place is a ticket.
pub(super) const TICKET_PLACE: &str = "0.0.0.0:1";

/// The body of an invite, or `None` if this is not an invite.
pub(crate) fn after_scheme(text: &str) -> Option<&str> {
    let (scheme, rest) = text.split_at_checked(SCHEME.len())?;
    scheme.eq_ignore_ascii_case(SCHEME).then_some(rest)
}

/// What stands for the address in an invite or a peer, or `None` if the text is neither.
pub(crate) fn maker_in(text: &str) -> Option<String> {
    let text = pasted(text);
    let body = after_scheme(&text);
    let maker = body
        .unwrap_or(&text)
        .split_once('@')
        .map(|(maker, _)| maker);
    // An invite that is cut off may have lost its `@`.
    maker.or(body).map(Into::into)
}

/// Removes white space, and anything after the last letter or digit.
fn trimmed(text: &str) -> String {
    let text: String = text.split_whitespace().collect();
    let end = text.trim_end_matches(|c: char| !c.is_alphanumeric());
    let count = |bracket| end.matches(bracket).count();
    // Keep the closing bracket of `[::1]`.
    let closing = if count('[') > count(']') { "]" } else { "" };
    format!("{end}{closing}")
}

/// Unescapes the candidates of a URI.
fn unescape(place: &str, in_uri: bool) -> String {
    let mut place = place.to_owned();
    for (escaped, plain) in [("%5B", "["), ("%5D", "]"), ("%3A", ":"), ("%2C", ",")] {
        place = place
            .replace(escaped, plain)
            .replace(&escaped.to_lowercase(), plain);
    }
    map_escapes(&place, in_uri, "%")
}

/// Replaces the `%25` before each interface. `%25]` means interface 25, and outside a URI `%253]` means 253.
fn map_escapes(places: &str, in_uri: bool, with: &str) -> String {
    let is_escape = |(_, card): &(&str, &str)| {
        !card
            .trim_start_matches(|c: char| !in_uri && c.is_ascii_digit())
            .starts_with(']')
    };
    let places = places
        .split(',')
        .map(|place| match place.split_once("%25").filter(is_escape) {
            Some((ip, card)) => format!("{ip}{with}{card}"),
            None => place.into(),
        });
    places.collect::<Vec<_>>().join(",")
}

/// Whether this is one `HOST:PORT`.
fn check(place: &str) -> Result<(), ParsePeerError> {
    let Some((host, _)) = split(place) else {
        return Err(ParsePeerError::NoPort(place.into()));
    };
    let in_name = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '.' | '_');
    let is_name = |name: &str| (1..=253).contains(&name.len()) && name.chars().all(in_name);
    let v6 = host.strip_prefix('[').and_then(|ip| ip.strip_suffix(']'));
    let fits = match v6.map(|ip| ip.split_once('%').unwrap_or((ip, "0"))) {
        Some((ip, card)) => ip.parse::<Ipv6Addr>().is_ok() && is_name(card),
        None => is_name(host),
    };
    if fits {
        Ok(())
    } else {
        Err(ParsePeerError::Host(host.into()))
    }
}

/// The host, as it is written, and the port.
fn split(place: &str) -> Option<(&str, u16)> {
    let (host, port) = place.rsplit_once(':')?;
    let port = port.parse().ok().filter(|port| *port != 0)?;
    (!host.is_empty()).then_some((host, port))
}

impl fmt::Display for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // An interface whose name begins with 25 must not be taken for an escape.
        write!(
            f,
            "{}@{}",
            self.address,
            map_escapes(&self.place, false, "%2525")
        )
    }
}

impl Peer {
    /// Parses a pasted address, as [`Peer::parse`] does. The checksum detects a truncated one.
    ///
    /// # Errors
    /// The text is not an address.
    pub fn address_in(text: &str) -> Result<PublicKey, AddressError> {
        trimmed(&joined(text)).parse()
    }

    /// A peer at known socket addresses.
    #[must_use]
    pub fn at(address: PublicKey, addrs: &[SocketAddr]) -> Self {
        let places: Vec<String> = addrs.iter().map(ToString::to_string).collect();
        Self {
            address,
            place: places.join(","),
        }
    }

    /// The relays through which the peer is reached if it cannot be dialled.
    pub fn relays(&self) -> impl Iterator<Item = Self> {
        self.vias().filter(|via| via.place != TICKET_PLACE)
    }

    /// With this, the peer can be met through the DHT. Spec INV-2.
    #[doc(hidden)]
    #[must_use]
    pub fn ticket(&self) -> Option<PublicKey> {
        let ticket = self.vias().find(|via| via.place == TICKET_PLACE)?;
        Some(ticket.address)
    }

    /// Whether somebody in another network can probably reach it without its ticket.
    #[doc(hidden)]
    #[must_use]
    pub fn works_from_outside(&self) -> bool {
        // A guest's gateway, or a tab's relay, may itself be in a private network.
        is_open(self) || self.relays().any(|relay| is_open(&relay))
    }

    /// Its IP addresses, and those of its relays.
    #[doc(hidden)]
    #[must_use]
    pub fn ips_with_relays(&self) -> Vec<IpAddr> {
        let ways = self.relays().chain([self.direct()]);
        let addrs = ways.flat_map(|way| way.literal_addresses());
        addrs.map(|addr| addr.ip()).collect()
    }

    /// Whether it works from another network only through the DHT.
    pub(crate) fn needs_board(&self) -> bool {
        self.ticket().is_some() && !self.works_from_outside()
    }

    /// Whether one of its addresses may be in the local network of one of these: in the same /24.
    pub(crate) fn may_be_near(&self, own: &[SocketAddr]) -> bool {
        let is_near = |pair: (IpAddr, IpAddr)| match pair {
            (IpAddr::V4(a), IpAddr::V4(b)) => a.is_loopback() || a.octets()[..3] == b.octets()[..3],
            // Its firewall may let this node in.
            (IpAddr::V6(_), IpAddr::V6(_)) => true,
            _ => false,
        };
        let mut theirs = self.literal_addresses().into_iter();
        theirs.any(|addr| own.iter().any(|own| is_near((addr.ip(), own.ip()))))
    }

    fn vias(&self) -> impl Iterator<Item = Self> {
        self.place.split(',').filter_map(|relay| {
            let (address, place) = relay.split_once('@')?;
            let address = address.parse().ok()?;
            let place = place.into();
            Some(Self { address, place })
        })
    }

    /// Each `HOST:PORT` of its own.
    pub(crate) fn places(&self) -> impl Iterator<Item = &str> {
        self.place.split(',').filter(|place| !place.contains('@'))
    }

    /// A copy of this peer without its relays.
    #[must_use]
    pub fn direct(&self) -> Self {
        Self {
            address: self.address,
            place: self.places().collect::<Vec<_>>().join(","),
        }
    }

    /// Whether it has a host name, whose address may change.
    pub(crate) fn is_named(&self) -> bool {
        self.places()
            .any(|place| place.parse::<SocketAddr>().is_err())
    }

    /// The peer's hosts and ports. IPv6 addresses come without brackets, as resolvers want them.
    pub fn hosts(&self) -> impl Iterator<Item = (&str, u16)> {
        let places = self.places().filter(|place| *place != crate::web::NO_HOST);
        let places = places.filter_map(split);
        places.map(|(host, port)| (host.trim_matches(['[', ']']), port))
    }

    /// The socket addresses that need no resolver.
    pub(crate) fn literal_addresses(&self) -> Vec<SocketAddr> {
        let places = self.place.split(',');
        places.filter_map(|place| place.parse().ok()).collect()
    }
}

impl FromStr for Peer {
    type Err = ParsePeerError;

    /// Parses `ADDRESS@HOST:PORT`. See [`Peer::parse`].
    fn from_str(text: &str) -> Result<Self, ParsePeerError> {
        Self::parse(text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::key;

    #[test]
    fn peers_are_read_and_written_back() {
        let address = key(1);
        for place in [
            "192.0.2.7:4433",
            "[2001:db8::1]:1",
            "example.org:65535",
            "a.example:1,192.0.2.7:2",
        ] {
            let text = format!("{address}@{place}");
            assert_eq!(text.parse::<Peer>().unwrap().to_string(), text);
        }
    }

    #[test]
    fn what_came_along_with_a_pasted_peer_does_no_harm() {
        let address = key(1);
        let peer = format!("{address}@[2001:db8::1]:4433");
        let (half, rest) = peer.split_at(70);
        let (first, second) = peer.split_at(20);
        for text in [
            format!(" {peer}\n"),
            format!("\u{feff}\u{201c}{peer}\u{201d},"),
            format!("<{peer}>."),
            format!("[{peer}]"),
            format!("\u{202a}{peer}\u{202c}"),
            format!("{half}\r\n{rest}\r\n"),
            format!("> {first}\n>   {second}"),
            format!("tom://{peer}?name=Ann%20B."),
        ] {
            let read = text.parse::<Peer>().map(|peer| peer.to_string());
            assert_eq!(read.as_ref(), Ok(&peer), "{text:?}");
        }
        for text in [
            format!("'{address}'."),
            format!("{first}\n{}", &second[..43]),
        ] {
            assert_eq!(Peer::address_in(&text), Ok(address), "{text:?}");
        }
        // The checksum detects truncation. Text after the port does not become part of the port.
        assert!(Peer::address_in(&address.to_string()[..62]).is_err());
        assert!(format!("{peer} and more").parse::<Peer>().is_err());
    }

    #[test]
    fn what_is_no_peer_is_refused_with_the_reason() {
        let address = key(1);
        assert_eq!(Peer::parse("hello"), Err(ParsePeerError::NoAt));
        assert!(matches!(
            Peer::parse("tom1x@a:1"),
            Err(ParsePeerError::Address(_))
        ));
        for place in [
            "",
            "host",
            "host:0",
            "host:65536",
            ":1",
            "[::1]",
            "host:1,:2",
        ] {
            let refused = Peer::parse(&format!("{address}@{place}"));
            let wrong = place.rsplit(',').next().unwrap_or_default();
            assert_eq!(refused, Err(ParsePeerError::NoPort(wrong.into())));
        }
        for host in ["::1", "[::x]", "[::1%]", "a/b", "somebody@host"] {
            let refused = Peer::parse(&format!("{address}@{host}:1"));
            assert_eq!(refused, Err(ParsePeerError::Host(host.into())));
        }
    }

    #[test]
    fn each_interface_is_unescaped_once_and_written_back_as_it_was_read() {
        let address = key(1);
        let peer = Peer::parse(&format!("{address}@[::%2525a]:1,[::%25b]:2,[::%253]:3")).unwrap();
        assert_eq!(peer.place, "[::%25a]:1,[::%b]:2,[::%253]:3");
        assert_eq!(Peer::parse(&peer.to_string()), Ok(peer));
    }
}
