//! How a browser's two streams begin. Spec WEB-3, WEB-4.

/// The most bytes of a request.
pub(crate) const MAX_LEN: usize = 4_096;
const HEADERS: u64 = 1;
const WEBTRANSPORT_STREAM: u64 = 0x41;

/// What the first bytes of a stream are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Preface {
    /// At least so many more belong to it.
    Lacks(usize),
    Whole,
    Wrong,
}

fn varint(bytes: &mut &[u8]) -> Result<u64, Preface> {
    let first = *bytes.first().ok_or(Preface::Lacks(1))?;
    let rest = take(bytes, 1 << (first >> 6))?.iter().skip(1);
    Ok(rest.fold((first & 0x3f).into(), |value, byte| {
        value << 8 | u64::from(*byte)
    }))
}

fn take<'a>(bytes: &mut &'a [u8], len: usize) -> Result<&'a [u8], Preface> {
    let lacking = len.saturating_sub(bytes.len());
    bytes.split_off(..len).ok_or(Preface::Lacks(lacking))
}

fn judge(mut bytes: &[u8], read: fn(&mut &[u8]) -> Result<bool, Preface>) -> Preface {
    let room = MAX_LEN.saturating_sub(bytes.len());
    match read(&mut bytes) {
        Ok(true) => Preface::Whole,
        Err(Preface::Lacks(more)) if more <= room => Preface::Lacks(more),
        Ok(false) | Err(_) => Preface::Wrong,
    }
}

/// The first stream: a HEADERS frame, perhaps after reserved ones.
pub(crate) fn request(bytes: &[u8]) -> Preface {
    judge(bytes, |bytes| {
        loop {
            let kind = varint(bytes)?;
            if kind != HEADERS && (kind < 0x21 || (kind - 0x21) % 0x1f != 0) {
                return Ok(false);
            }
            let len = varint(bytes)?;
            take(bytes, usize::try_from(len).unwrap_or(usize::MAX))?;
            if kind == HEADERS {
                return Ok(true);
            }
        }
    })
}

/// The second, which belongs to the session of the first.
pub(crate) fn stream(bytes: &[u8]) -> Preface {
    judge(bytes, |bytes| {
        Ok(varint(bytes)? == WEBTRANSPORT_STREAM && varint(bytes)? == 0)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    // Covers: WEB-3, WEB-4
    #[test]
    fn a_request_is_headers_after_reserved_frames_and_has_a_limit() {
        for (bytes, verdict) in [
            (&b""[..], Preface::Lacks(1)),
            (b"\x01\x03a", Preface::Lacks(2)),
            (b"\x01\x03abc", Preface::Whole),
            (b"\x21\x01x\x40\x40\x00\x01\x00", Preface::Whole),
            (b"\x00", Preface::Wrong),
            (b"\x01\x4f\xfd", Preface::Lacks(4_093)),
            (b"\x01\x4f\xfe", Preface::Wrong),
            (b"\x01\xff\xff\xff\xff\xff\xff\xff\xff", Preface::Wrong),
            (&b"\x21\x00".repeat(MAX_LEN / 2), Preface::Wrong),
        ] {
            assert_eq!(request(bytes), verdict, "{bytes:x?}");
        }
    }

    // Covers: WEB-3, WEB-4
    #[test]
    fn a_stream_names_the_first_session() {
        assert_eq!(stream(b"\x40"), Preface::Lacks(1));
        assert_eq!(stream(b"\x40\x41\x00"), Preface::Whole);
        assert_eq!(stream(b"\x40\x41\x04"), Preface::Wrong);
        assert_eq!(stream(b"\x01"), Preface::Wrong);
    }
}
