//! CALL, BEACON, JOIN and REJOIN as they are read. Spec: radio, "Gateways".

use super::packet::tag;
use super::rejoin::Rejoin;
use crate::crypto::{Suite, Tom1};
use crate::error::DropReason;
use crate::identity::{Keys, PublicKey};
use crate::wire::Handle;

/// A routed item that is no envelope.
#[derive(Clone, Copy, Debug)]
pub(super) enum Notice {
    Call,
    Beacon {
        unix: u32,
        run: [u8; 4],
        key: [u8; 32],
    },
    Join {
        unix: u32,
        dst: Handle,
        key: [u8; 32],
        mac: [u8; 8],
    },
    Rejoin(Rejoin),
}

impl Notice {
    pub(super) fn parse(item: &[u8]) -> Result<Self, DropReason> {
        fn read(item: &[u8]) -> Option<Notice> {
            let (&[first, 0, _, a, b, c, d], rest) = item.split_first_chunk()? else {
                return None;
            };
            let unix = u32::from_le_bytes([a, b, c, d]);
            match first {
                tag::CALL if rest.is_empty() => Some(Notice::Call),
                tag::BEACON => {
                    let (run, key) = rest.split_first_chunk()?;
                    Some(Notice::Beacon {
                        unix,
                        run: *run,
                        key: key.try_into().ok()?,
                    })
                }
                tag::JOIN => {
                    let (dst, rest) = rest.split_first_chunk()?;
                    let (key, mac) = rest.split_first_chunk()?;
                    Some(Notice::Join {
                        unix,
                        dst: Handle(*dst),
                        key: *key,
                        mac: mac.try_into().ok()?,
                    })
                }
                tag::REJOIN => Rejoin::parse(unix, rest).map(Notice::Rejoin),
                _ => None,
            }
        }
        read(item).ok_or(DropReason::BadLength)
    }

    pub(super) const fn dst(&self) -> Handle {
        match self {
            Self::Join { dst, .. } | Self::Rejoin(Rejoin { dst, .. }) => *dst,
            Self::Call | Self::Beacon { .. } => Handle::NONE,
        }
    }
}

/// Spec RAD-41.
pub(super) fn join_mac(
    keys: &impl Keys,
    peer: &PublicKey,
    [guest, gateway]: [&PublicKey; 2],
    unix: u32,
) -> Result<[u8; 8], DropReason> {
    let secret = keys.agree(&peer.to_x()).map_err(|_| DropReason::WeakKey)?;
    let input: [&[u8]; 4] = [
        b"tom-join",
        guest.as_bytes(),
        gateway.as_bytes(),
        &unix.to_le_bytes(),
    ];
    let [a, b, c, d, e, f, g, h, ..] = Tom1::hmac(secret.as_bytes(), &input);
    Ok([a, b, c, d, e, f, g, h])
}
