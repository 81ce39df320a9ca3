//! Invites: URIs with everything needed to reach somebody for the first time. Spec: invites.

mod gateways;
mod make;
mod pasted;
mod peer;

use alloc::borrow::ToOwned;
use alloc::string::String;
use alloc::vec::Vec;
use core::fmt::{self, Write};
use core::str::FromStr;

pub(crate) use make::OwnPlaces;
pub(crate) use peer::maker_in;
use peer::{OPTIONAL, SCHEME, after_scheme};
pub use peer::{ParsePeerError, Peer};

/// The longest name in an invite, in bytes of UTF-8.
const MAX_NAME: usize = 64;

/// An invitation to join a peer: its address, where to dial it, and the name that it claims.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Invite {
    /// The inviter's address, and where to dial it.
    pub peer: Peer,
    /// The claimed name. It is not verified.
    pub name: Option<String>,
}

/// Why a text is not an invite.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum InviteError {
    /// The scheme is wrong.
    #[error("an invite begins with tom://; ADDRESS@HOST:PORT is a peer, not an invite")]
    Scheme,
    /// The address or a candidate is invalid.
    #[error("in the invite: {0}")]
    Peer(#[from] ParsePeerError),
    /// The query has a parameter other than `name`, `at` and `via`, and it is not marked as optional.
    #[error(
        "`{0}` is nothing an invite can say; behind the ? stand name=NAME, at=HOST:PORT and via=ADDRESS@HOST:PORT alone"
    )]
    Unknown(String),
    /// The name is malformed.
    #[error(
        "the name in the invite is damaged, empty, longer than 64 bytes or has control characters; leave out all from the ? on"
    )]
    Name,
}

impl Invite {
    /// An invite to this peer. The name is left out if it is empty, is longer than 64 bytes or has control
    /// characters.
    #[must_use]
    pub fn new(peer: Peer, name: Option<&str>) -> Self {
        let name = name.filter(|name| is_name(name)).map(str::to_owned);
        Self { peer, name }
    }
}

fn is_name(name: &str) -> bool {
    (1..=MAX_NAME).contains(&name.len()) && !name.chars().any(char::is_control)
}

impl FromStr for Invite {
    type Err = InviteError;

    /// Finds the invite in a text, such as a sentence, a Markdown link or HTML.
    fn from_str(text: &str) -> Result<Self, InviteError> {
        Self::read(&pasted::pasted(text))
    }
}

impl Invite {
    /// Reads a text with nothing around it but final punctuation.
    fn read(text: &str) -> Result<Self, InviteError> {
        let rest = after_scheme(text).ok_or(InviteError::Scheme)?;
        let query = rest.split_once('?').map_or("", |(_, query)| query);
        let query = without_final_marks(query);
        let mut name = None;
        for part in query.split('&').filter(|part| !part.is_empty()) {
            match part.split_once('=') {
                Some(("name", escaped)) if name.is_none() => {
                    let plain = unescape(escaped).filter(|name| is_name(name));
                    name = Some(plain.ok_or(InviteError::Name)?);
                }
                Some(("at" | "via", _)) => {}
                _ if part.starts_with(OPTIONAL) => {}
                _ => return Err(InviteError::Unknown(part.into())),
            }
        }
        let peer = Peer::read(text)?;
        Ok(Self { peer, name })
    }
}

impl fmt::Display for Invite {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // An interface name follows a `%`, which a URI escapes.
        let place = self.peer.place.replace('%', "%25");
        let mut places = place.split(',');
        let first = places.next().unwrap_or_default();
        write!(f, "{SCHEME}{}@{first}", self.peer.address)?;
        let mut mark = '?';
        if let Some(name) = &self.name {
            write!(f, "{mark}name=")?;
            // A reader would take a mark at the invite's end for that of a sentence.
            let ends_invite = !self.peer.place.contains(',');
            let stem = name.strip_suffix('.');
            let ends_invite = ends_invite && !stem.is_some_and(|it| ends_with_initial(it, " "));
            name.bytes().enumerate().try_for_each(|(at, byte)| {
                let is_last = ends_invite && at + 1 == name.len();
                if byte.is_ascii_alphanumeric() || is_plain(byte) && !is_last {
                    f.write_char(char::from(byte))
                } else {
                    write!(f, "%{byte:02X}")
                }
            })?;
            mark = '&';
        }
        for place in places {
            let place = place.replace('[', "%5B").replace(']', "%5D");
            let key = if place.contains('@') { "via" } else { "at" };
            write!(f, "{mark}{key}={place}")?;
            mark = '&';
        }
        Ok(())
    }
}

/// Characters that need no escaping in a URI (RFC 3986, "unreserved").
fn is_plain(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'.' | b'_' | b'~')
}

/// The full stop after an initial, as in "Bob B.", belongs to the name.
fn ends_with_initial(name: &str, space: &str) -> bool {
    let before = name.strip_suffix(|c: char| c.is_ascii_alphabetic());
    before.is_some_and(|before| before.ends_with(space))
}

/// A query without the punctuation after a name at its end. A name that has nothing else keeps it.
fn without_final_marks(query: &str) -> &str {
    let trimmed = query.trim_end_matches(|c: char| !c.is_alphanumeric() && !"%&=".contains(c));
    let last = trimmed.split('&').next_back().unwrap_or_default();
    match last.split_once('=') {
        Some(("name", name))
            if ends_with_initial(name, "%20") && query[trimmed.len()..].starts_with('.') =>
        {
            &query[..=trimmed.len()]
        }
        Some(("name", name)) if !name.is_empty() => trimmed,
        _ => query,
    }
}

/// Unescapes a name, without trailing punctuation or quotes.
fn unescape(text: &str) -> Option<String> {
    let end = text.find(|c: char| !c.is_ascii() || c != '%' && !is_plain(c as u8));
    let (text, behind) = text.split_at(end.unwrap_or(text.len()));
    if behind.contains(char::is_alphanumeric) {
        return None;
    }
    percent_decoded(text)
}

/// `None` if an escape is cut off or is none, which the library would leave as it is.
fn percent_decoded(text: &str) -> Option<String> {
    let plain: Vec<u8> = percent_encoding::percent_decode_str(text).collect();
    let escapes = text.bytes().filter(|byte| *byte == b'%').count();
    let is_whole = plain.len() + 2 * escapes == text.len();
    String::from_utf8(plain).ok().filter(|_| is_whole)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::testing::key;

    fn somebody() -> tom_core::identity::PublicKey {
        key(1)
    }

    #[test]
    fn an_invite_says_who_where_and_under_which_name() {
        let address = somebody();
        let text = format!(
            "tom://{address}@a.example:4433?name=Zo%C3%AB%20K.&at=%5B2001:db8::1%5D:1&at=10.0.0.7:2"
        );
        let invite: Invite = text.parse().unwrap();
        assert_eq!(invite.peer.address, address);
        assert_eq!(
            invite.peer.place,
            "a.example:4433,[2001:db8::1]:1,10.0.0.7:2"
        );
        assert_eq!(invite.name.as_deref(), Some("Zoë K."));
        assert_eq!(invite.to_string(), text);
        let first_release =
            format!("tom://{address}@a.example:4433,[2001:db8::1]:1,10.0.0.7:2?name=Zo%C3%AB%20K.");
        assert_eq!(first_release.parse(), Ok(invite));
    }

    #[test]
    fn the_link_of_a_page_is_its_invite() {
        let text = format!("tom://{}@[::1]:4433?name=Zo%C3%AB", somebody());
        let invite: Invite = text.parse().unwrap();
        let escaped: String = text.bytes().map(|byte| format!("%{byte:02X}")).collect();
        for fragment in [text, escaped] {
            let link = format!("<https://example.org/@chat/?a=b#{fragment}>");
            assert_eq!(link.parse().as_ref(), Ok(&invite));
            assert_eq!(Peer::parse(&link).as_ref(), Ok(&invite.peer));
        }
        assert_eq!(
            "https://example.org/#top".parse::<Invite>(),
            Err(InviteError::Scheme)
        );
    }

    #[test]
    fn relays_are_carried_along_and_are_no_places_of_the_maker() {
        let (address, relay) = (somebody(), key(2));
        let text = format!("tom://{address}@10.0.0.7:2?name=Ann&via={relay}@%5B2001:db8::1%5D:1");
        let invite: Invite = text.parse().unwrap();
        assert_eq!(invite.to_string(), text);
        let peer = Peer::parse(&invite.peer.to_string()).unwrap();
        assert_eq!(peer.hosts().collect::<Vec<_>>(), [("10.0.0.7", 2)]);
        let relays: Vec<_> = peer.relays().map(|relay| relay.to_string()).collect();
        assert_eq!(relays, [format!("{relay}@[2001:db8::1]:1")]);
        for wrong in ["a:1", "tom1x@a:1", &format!("{relay}@a")] {
            assert!(
                format!("tom://{address}@a:1?via={wrong}")
                    .parse::<Invite>()
                    .is_err()
            );
        }
    }

    #[test]
    fn what_came_along_with_a_pasted_invite_does_no_harm() {
        let address = somebody();
        let named = format!("tom://{address}@192.0.2.7:4433?name=Ann%20B.");
        let many = format!("tom://{address}@192.0.2.7:4433?at=%5B2001:db8::1%5D:1");
        for link in [&named, &many] {
            let (line, rest) = link.split_at(80);
            for text in [
                format!("  {link}\n"),
                format!("<{link}>."),
                format!("\u{201c}{link}\u{201d},"),
                format!("({link})"),
                format!("{line}\n{rest}"),
                format!("> {line}\r\n> {rest}\r\n"),
            ] {
                let read = text.parse::<Invite>().map(|invite| invite.to_string());
                assert_eq!(read.as_ref(), Ok(link), "{text:?}");
            }
        }
    }

    #[test]
    fn what_is_no_invite_is_refused_with_what_to_do() {
        let address = somebody();
        let cases = [
            (format!("{address}@a:1"), "begins with tom://"),
            ("tom:/".into(), "begins with tom://"),
            ("https://a.example".into(), "begins with tom://"),
            (format!("tom://{address}"), "ADDRESS@HOST:PORT"),
            (format!("tom://{}@a:1", &address.to_string()[..62]), "copy"),
            (format!("tom://{address}@a"), "port is missing"),
            (format!("tom://{address}@a:1/b"), "port is missing"),
            (format!("tom://{address}@a:1?at=b"), "port is missing"),
            (format!("tom://{address}@a:1?x=1"), "HOST:PORT alone"),
            (
                format!("tom://{address}@a:1?name=a&name=b"),
                "HOST:PORT alone",
            ),
            (format!("tom://{address}@a:1?name="), "leave out"),
            (format!("tom://{address}@a:1?name=a&b=c"), "HOST:PORT alone"),
            (format!("tom://{address}@a:1?name=%4"), "leave out"),
            (format!("tom://{address}@a:1?name=a%zzb"), "leave out"),
            (format!("tom://{address}@a:1?name=%0A"), "leave out"),
            (format!("tom://{address}@a:1?name=%FF"), "leave out"),
        ];
        for (text, says) in cases {
            let error = text.parse::<Invite>().unwrap_err().to_string();
            assert!(error.contains(says), "{text}: {error}");
        }
    }

    fn place() -> impl Strategy<Value = String> {
        let host = prop_oneof![
            "[a-z][a-z0-9-]{0,9}(\\.[a-z]{2,5}){0,2}",
            any::<core::net::Ipv4Addr>().prop_map(|ip| ip.to_string()),
            any::<core::net::Ipv6Addr>().prop_map(|ip| format!("[{ip}]")),
        ];
        (host, 1..=u16::MAX).prop_map(|(host, port)| format!("{host}:{port}"))
    }

    proptest! {
        #[test]
        fn every_invite_is_read_back(
            seed: u8,
            places in prop::collection::vec(place(), 1..4),
            name in prop::option::of("\\PC{1,16}"),
        ) {
            let address = key(seed);
            let peer = Peer { address, place: places.join(",") };
            let invite = Invite::new(peer, name.as_deref());
            let text = invite.to_string();
            let uri = fluent_uri::Uri::parse(text.as_str()).unwrap();
            let authority = uri.authority().unwrap();
            prop_assert_eq!(authority.userinfo().unwrap().as_str(), address.to_string());
            let first = format!("{}:{}", authority.host(), authority.port().unwrap());
            prop_assert_eq!(&first, &places[0]);
            prop_assert_eq!(text.parse::<Invite>(), Ok(invite));
        }

        #[test]
        fn no_text_is_too_odd_to_be_refused(text in "(tom://)?\\PC*") {
            if let Ok(invite) = text.parse::<Invite>() {
                prop_assert_eq!(invite.to_string().parse::<Invite>(), Ok(invite));
            }
        }
    }
}
