//! The frames between a guest and its gateway. Spec: gateways, "Frames".

use super::frame::{close, open};
use crate::error::DropReason;
use crate::wire::Handle;
use crate::wire::bytes::TooShort;

/// The type of the frame with which a node says what it does for the peer of a spare link.
pub(crate) const GATEWAY: u8 = 40;
/// The type of the frame with which a guest names its own guests.
pub(crate) const BEHIND: u8 = 41;
/// The most handles in a BEHIND.
pub(crate) const MAX_BEHIND: usize = 64;

/// The body of GATEWAY. The default offers nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Services(u8);

impl Services {
    /// The most carriers between a guest and the open network.
    pub(crate) const MAX_DEPTH: u8 = 3;
    const HOLDS_MAIL: u8 = 4;
    const LOCATES: u8 = 8;
    const ONLY_WAY: u8 = 16;
    const ONLY_LINK: u8 = 32;
    const VISITED: u8 = 64;

    pub(crate) fn new(depth: u8, holds_mail: bool, locates: bool) -> Self {
        let holds_mail = if holds_mail { Self::HOLDS_MAIL } else { 0 };
        let locates = if locates { Self::LOCATES } else { 0 };
        Self(depth.min(Self::MAX_DEPTH) | holds_mail | locates)
    }

    /// Adds what the sender says about its other links.
    pub(crate) const fn with_links(self, has_better: bool, has_other: bool) -> Self {
        let only_way = if has_better { 0 } else { Self::ONLY_WAY };
        let only_link = if has_other { 0 } else { Self::ONLY_LINK };
        Self(self.0 | only_way | only_link)
    }

    /// Adds whether the sender is [visited](Self::is_visited).
    pub(crate) const fn with_visits(self, is_visited: bool) -> Self {
        Self(self.0 | if is_visited { Self::VISITED } else { 0 })
    }

    /// Whether the sender leads to no open network, but others come to it over links that are not slow.
    pub(crate) const fn is_visited(self) -> bool {
        self.0 & Self::VISITED != 0
    }

    /// Whether the sender has no other link at all.
    pub(crate) const fn is_only_link(self) -> bool {
        self.0 & Self::ONLY_LINK != 0
    }

    /// Whether the sender has no better link than this one.
    pub(crate) const fn is_only_way(self) -> bool {
        self.0 & Self::ONLY_WAY != 0
    }

    /// How many carriers lie between the receiver and the open network. 0: the sender does not lead there.
    pub(crate) const fn depth(self) -> u8 {
        self.0 & Self::MAX_DEPTH
    }

    pub(crate) const fn holds_mail(self) -> bool {
        self.0 & Self::HOLDS_MAIL != 0
    }

    /// Whether the sender finds the keepers of the directory.
    pub(crate) const fn locates(self) -> bool {
        self.0 & Self::LOCATES != 0
    }

    /// Later versions may say more. Spec GWY-1.
    pub(crate) fn parse(body: &[u8]) -> Result<Self, DropReason> {
        body.first().copied().map(Self).ok_or(DropReason::Truncated)
    }

    /// Writes the whole frame, and returns its length.
    pub(crate) fn emit(self, out: &mut [u8]) -> Result<usize, TooShort> {
        let mut frame = open(out, GATEWAY)?;
        frame.u8(self.0)?;
        close(frame)
    }
}

/// Spec GWY-1.
pub(crate) fn parse_behind(body: &[u8]) -> Result<impl Iterator<Item = Handle>, DropReason> {
    match body.as_chunks() {
        (handles, []) if handles.len() <= MAX_BEHIND => Ok(handles.iter().copied().map(Handle)),
        (_, []) => Err(DropReason::BadCount),
        (_, [_, ..]) => Err(DropReason::BadLength),
    }
}

/// Writes the whole frame, and returns its length.
#[cfg(not(target_family = "wasm"))]
pub(crate) fn emit_behind(out: &mut [u8], guests: &[Handle]) -> Result<usize, TooShort> {
    let mut frame = open(out, BEHIND)?;
    for guest in guests {
        frame.put(&guest.0)?;
    }
    close(frame)
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use serde_json::Value;

    use super::*;
    use crate::wire::open::GuestFrame;

    /// The examples in gateways, "Frames".
    #[test]
    fn the_examples_of_the_specification_are_read_and_written() {
        let (mut out, services) = ([0; 32], Services::new(1, true, true));
        let len = services.emit(&mut out).unwrap();
        assert_eq!(out[..len], [0x28, 1, 0, 0x0d]);
        assert_eq!(Services::parse(&[0x0d, 0xff]), Ok(services));

        let guests = [Handle([1, 2, 3, 4, 5, 6, 7, 8])];
        let len = emit_behind(&mut out, &guests).unwrap();
        assert_eq!(out[..len], [0x29, 8, 0, 1, 2, 3, 4, 5, 6, 7, 8]);
        assert_eq!(Vec::from_iter(parse_behind(&out[3..len]).unwrap()), guests);
    }

    #[test]
    fn the_vectors_for_guests_and_gateways_pass() {
        let path = concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../conformance/links/carriers.json"
        );
        let file: Value = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
        for case in file["cases"].as_array().unwrap() {
            let hex = case["input"].as_str().unwrap_or_default();
            let byte = |at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap();
            let body = Vec::from_iter((0..hex.len()).step_by(2).map(byte));
            let reads = &case["reads"];
            let is_read_right = match case["layout"].as_str().unwrap() {
                "guest" => GuestFrame::parse(&body).map(|it| it.guest.0 == body[..8]),
                "gateway" => Services::parse(&body).map(|it| {
                    reads["depth"] == it.depth()
                        && reads["holds"] == it.holds_mail()
                        && reads["locates"] == it.locates()
                        && reads["only_way"] == it.is_only_way()
                        && reads["only_link"] == it.is_only_link()
                        && reads["visited"] == it.is_visited()
                }),
                "behind" => parse_behind(&body)
                    .map(|it| Some(it.count()) == reads["handles"].as_array().map(Vec::len)),
                _ => continue,
            };
            let outcome = is_read_right.map_err(|reason| alloc::format!("{reason:?}"));
            let expected = case["drop"].as_str().map_or(Ok(true), |it| Err(it.into()));
            assert_eq!(outcome, expected, "{}", case["name"]);
        }
    }

    // Covers: GWY-1
    #[test]
    fn a_body_of_a_wrong_length_is_refused() {
        assert_eq!(Services::parse(&[]), Err(DropReason::Truncated));
        assert_eq!(parse_behind(&[0; 9]).err(), Some(DropReason::BadLength));
        let too_many = [0; 8 * (MAX_BEHIND + 1)];
        assert_eq!(parse_behind(&too_many).err(), Some(DropReason::BadCount));
    }
}
