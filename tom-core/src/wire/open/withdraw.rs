//! WITHDRAW, which takes a recalled envelope out of a gateway's mailbox. Spec: devices, "Taking a command back".

use crate::wire::{
    Body, Class, ENVELOPE_AT, Flags, Handle, Head, Kind, MAX_HOPS, Reference, Sid, Trailers,
    emit_data_head, wrap_envelope,
};

const NO_SESSION: Sid = Sid([0; 4]);
/// With the reference, this is as long as the shortest ciphertext.
const NAME: &[u8; 9] = b"withdraw!";

/// It has the form of a DATA, so that the relays of every release carry it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Withdraw {
    pub(crate) dst: Handle,
    pub(crate) reference: Reference,
}

impl Withdraw {
    /// The envelope that this body names, if it is that of a WITHDRAW.
    pub(crate) fn named_by(body: &Body<'_>) -> Option<Reference> {
        let Body::Data { sid, sealed, .. } = *body else {
            return None;
        };
        let reference = sealed.strip_prefix(NAME).filter(|_| sid == NO_SESSION)?;
        reference.try_into().ok().map(Reference)
    }

    /// Writes the whole frame, and returns its length. `None`: there is no room.
    pub(crate) fn emit(self, expiry: u32, space: &mut [u8]) -> Option<usize> {
        let head = Head {
            kind: Kind::Data,
            flags: Flags::new(Class::Control),
            attempt: 0,
            hop: MAX_HOPS,
            expiry,
            dst: self.dst,
        };
        let envelope = space.get_mut(ENVELOPE_AT..)?;
        let mut len = emit_data_head(envelope, &head, NO_SESSION, 0, None).ok()?;
        for part in [&NAME[..], &self.reference.0] {
            envelope
                .get_mut(len..len + part.len())?
                .copy_from_slice(part);
            len += part.len();
        }
        wrap_envelope(space, len, &Trailers::NONE).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::Envelope;

    // Covers: DEV-5, DEV-8, DEV-9
    #[test]
    fn the_example_of_the_specification_is_read_and_written() {
        let withdraw = Withdraw {
            dst: Handle([0xAA; 8]),
            reference: Reference([1, 2, 3, 4, 5, 6, 7, 8]),
        };
        let mut frame = [0; 43];
        assert_eq!(withdraw.emit(0x6B49_D200, &mut frame), Some(43));
        let envelope = &frame[ENVELOPE_AT..];
        let head = b"\x13\x00\x08\x00\xd2\x49\x6b\xaa\xaa\xaa\xaa\xaa\xaa\xaa\xaa";
        let body = b"\0\0\0\0\0\0withdraw!\x01\x02\x03\x04\x05\x06\x07\x08";
        assert_eq!(envelope, [&head[..], body].concat());
        let body = Envelope::parse(envelope).unwrap().body;
        assert_eq!(Withdraw::named_by(&body), Some(withdraw.reference));
    }
}
