//! Between a description and the SDP that a browser speaks. Spec WEB-8.

use alloc::string::{String, ToString};
use alloc::{format, vec::Vec};

use super::signal::{Candidate, Description, MAX_CANDIDATES, MIN_PASSWORD, MIN_UFRAG, ice_text};
use crate::api::Hex;

fn unhex<const N: usize>(text: &str, separator: char) -> Option<[u8; N]> {
    let Hex(bytes) = text.replace(separator, "").parse().ok()?;
    bytes.try_into().ok()
}

/// Also says whether a STUN server has seen it. `line` follows `a=candidate:`.
fn read_candidate(line: &str) -> Option<(Candidate, bool)> {
    let words: Vec<&str> = line.split(' ').collect();
    let [_, "1", "udp" | "UDP", _, host, port, "typ", kind, ..] = words[..] else {
        return None;
    };
    let port = port.parse().ok()?;
    let candidate = match host.strip_suffix(".local") {
        Some(uuid) => Candidate::Name(unhex(uuid, '-')?, port),
        None => Candidate::Address(core::net::SocketAddr::new(host.parse().ok()?, port)),
    };
    Some((candidate, kind != "host"))
}

fn host_and_port(candidate: Candidate) -> (String, u16) {
    match candidate {
        Candidate::Address(addr) => (addr.ip().to_string(), addr.port()),
        Candidate::Name(uuid, port) => {
            let mut name = Hex(uuid.into()).to_string() + ".local";
            for at in [20, 16, 12, 8] {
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
        let all = |name| sdp.lines().filter_map(move |line| line.strip_prefix(name));
        let mut found: Vec<_> = all("a=candidate:").filter_map(read_candidate).collect();
        // A machine with many interfaces must not lose its outside address.
        while found.len() > MAX_CANDIDATES {
            let local = found.iter().rposition(|(_, is_outside)| !is_outside);
            found.remove(local.unwrap_or(MAX_CANDIDATES));
        }
        Some(Self {
            fingerprint: unhex(all("a=fingerprint:sha-256 ").next()?, ':')?,
            ufrag: ice_text(all("a=ice-ufrag:").next()?.as_bytes(), MIN_UFRAG)?,
            password: ice_text(all("a=ice-pwd:").next()?.as_bytes(), MIN_PASSWORD)?,
            candidates: found.into_iter().map(|(candidate, _)| candidate).collect(),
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
            let ((host, port), priority) = (host_and_port(*candidate), 2_113_937_151 - 256 * at);
            sdp += &format!("a=candidate:{at} 1 udp {priority} {host} {port} typ host\r\n");
        }
        sdp
    }
}
