//! Between a description and the SDP that a browser speaks. Spec WEB-8.

use alloc::string::{String, ToString};
use alloc::{format, vec::Vec};
use core::net::SocketAddr;

use super::signal::{Candidate, Description, MAX_CANDIDATES, MIN_PASSWORD, MIN_UFRAG, ice_text};
use crate::api::Hex;

/// Where a UUID has its hyphens, counted in hex digits. The last comes first, so that inserting one moves no other.
const UUID_HYPHENS: [usize; 4] = [20, 16, 12, 8];
/// The priority of the first candidate, by RFC 8445, section 5.1.2.1: the type preference of a host, a local
/// preference of 30, and component 1.
const FIRST_PRIORITY: usize = (126 << 24) + (30 << 8) + (256 - 1);
/// Each further candidate has the next lower local preference.
const PRIORITY_STEP: usize = 1 << 8;

/// A candidate that a browser has found for its own end.
struct Gathered {
    candidate: Candidate,
    /// Whether a STUN server has seen it.
    is_outside: bool,
}

/// Reads exactly `N` bytes from hex digits with separators among them.
fn unhex<const N: usize>(text: &str, separator: char) -> Option<[u8; N]> {
    let Hex(bytes) = text.replace(separator, "").parse().ok()?;
    bytes.try_into().ok()
}

/// The rest of each line that begins with this prefix.
fn values_of<'a>(sdp: &'a str, prefix: &'a str) -> impl Iterator<Item = &'a str> {
    sdp.lines()
        .filter_map(move |line| line.strip_prefix(prefix))
}

/// Reads what follows `a=candidate:`.
fn read_candidate(line: &str) -> Option<Gathered> {
    let words: Vec<&str> = line.split(' ').collect();
    let [
        _foundation,
        "1",
        "udp" | "UDP",
        _priority,
        host,
        port,
        "typ",
        kind,
        ..,
    ] = words[..]
    else {
        // A description has only candidates for UDP, and for the first component.
        return None;
    };
    let port = port.parse().ok()?;
    let candidate = match host.strip_suffix(".local") {
        Some(uuid) => Candidate::Name(unhex(uuid, '-')?, port),
        None => Candidate::Address(SocketAddr::new(host.parse().ok()?, port)),
    };
    Some(Gathered {
        candidate,
        is_outside: kind != "host",
    })
}

/// As many of an SDP's candidates as a description may have.
fn read_candidates(sdp: &str) -> Vec<Candidate> {
    let mut all: Vec<Gathered> = values_of(sdp, "a=candidate:")
        .filter_map(read_candidate)
        .collect();
    // A machine with many interfaces must not lose its outside address.
    while all.len() > MAX_CANDIDATES {
        let last_local = all.iter().rposition(|gathered| !gathered.is_outside);
        all.remove(last_local.unwrap_or(MAX_CANDIDATES));
    }
    all.into_iter().map(|gathered| gathered.candidate).collect()
}

fn host_and_port(candidate: Candidate) -> (String, u16) {
    match candidate {
        Candidate::Address(addr) => (addr.ip().to_string(), addr.port()),
        Candidate::Name(uuid, port) => {
            let mut name = Hex(uuid.into()).to_string() + ".local";
            for at in UUID_HYPHENS {
                name.insert(at, '-');
            }
            (name, port)
        }
    }
}

impl Description {
    /// Reads what a browser says of its own end.
    #[must_use]
    pub fn from_sdp(sdp: &str) -> Option<Self> {
        let fingerprint = values_of(sdp, "a=fingerprint:sha-256 ").next()?;
        let ufrag = values_of(sdp, "a=ice-ufrag:").next()?;
        let password = values_of(sdp, "a=ice-pwd:").next()?;
        Some(Self {
            fingerprint: unhex(fingerprint, ':')?,
            ufrag: ice_text(ufrag.as_bytes(), MIN_UFRAG)?,
            password: ice_text(password.as_bytes(), MIN_PASSWORD)?,
            candidates: read_candidates(sdp),
        })
    }

    /// What a browser is told of the other end.
    #[must_use]
    pub fn to_sdp(&self, is_offer: bool) -> String {
        // Firefox wants capitals.
        let fingerprint = self.fingerprint.map(|byte| format!("{byte:02X}")).join(":");
        let setup = if is_offer { "actpass" } else { "active" };
        let mut sdp = format!(
            "v=0\r\no=- 1 1 IN IP4 0.0.0.0\r\ns=-\r\nt=0 0\r\na=group:BUNDLE 0\r\n\
             m=application 9 UDP/DTLS/SCTP webrtc-datachannel\r\nc=IN IP4 0.0.0.0\r\na=mid:0\r\n\
             a=sctp-port:5000\r\na=max-message-size:262144\r\na=setup:{setup}\r\n\
             a=fingerprint:sha-256 {fingerprint}\r\na=ice-ufrag:{}\r\na=ice-pwd:{}\r\n",
            self.ufrag, self.password
        );
        for (at, candidate) in self.candidates.iter().enumerate() {
            let (host, port) = host_and_port(*candidate);
            let priority = FIRST_PRIORITY - at * PRIORITY_STEP;
            sdp += &format!("a=candidate:{at} 1 udp {priority} {host} {port} typ host\r\n");
        }
        sdp
    }
}
