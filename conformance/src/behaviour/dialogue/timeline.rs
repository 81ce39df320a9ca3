//! The frames that a failure's timeline names.

use crate::craft::*;

/// The frames and answers of a datagram, if it has any to show.
///
/// The peers show each SEAL, DATA and NACK with its content. The upkeep of the ring would crowd out everything else.
pub(super) fn names_of_frames(datagram: &[u8]) -> Option<String> {
    let frames = split_frames(datagram);
    let names = Vec::from_iter(frames.filter_map(|(ftype, body)| name_of(ftype, body)));
    (!names.is_empty()).then(|| names.join(", "))
}

fn name_of(ftype: u8, body: &[u8]) -> Option<&'static str> {
    match ftype {
        HELLO => Some("HELLO"),
        TAKEN => Some("TAKEN"),
        REACH_ASK => Some("REACH?"),
        REACH_ANSWER => Some("REACH!"),
        PING => Some("PING"),
        ENVELOPE if unframed(body, RESP).is_some() => Some("RESP"),
        ENVELOPE if unframed(body, ACK).is_some() => Some("ACK"),
        _ => None,
    }
}
