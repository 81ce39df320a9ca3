//! The frames about guests. Spec: guests, "Frames".

use super::beat::Beat;
use super::frame::{close, open};
use crate::error::DropReason;
use crate::wire::Handle;
use crate::wire::bytes::{Reader, TooShort};

/// The type of the frame that names a guest's gateway.
pub(crate) const GUEST: u8 = 38;
/// The type of the frame by which a node asks not to be named.
pub(crate) const UNLISTED: u8 = 39;

/// The body of GUEST.
#[derive(Clone, Copy, Debug)]
pub(crate) struct GuestFrame<'a> {
    pub(crate) guest: Handle,
    /// That of the gateway in a ROUTE, and that of the keeper in a REPLY.
    pub(crate) peer_record: Beat<'a>,
}

impl<'a> GuestFrame<'a> {
    /// Spec GST-1.
    pub(crate) fn parse(body: &'a [u8]) -> Result<Self, DropReason> {
        let mut reader = Reader::new(body);
        let guest = Handle(reader.array()?);
        let peer_record = Beat::parse(reader.rest())?;
        Ok(Self { guest, peer_record })
    }

    /// Writes the whole frame, and returns its length.
    pub(crate) fn emit(
        out: &mut [u8],
        guest: Handle,
        peer_record: &[u8],
    ) -> Result<usize, TooShort> {
        let mut frame = open(out, GUEST)?;
        frame.put(&guest.0)?;
        frame.put(peer_record)?;
        close(frame)
    }
}
