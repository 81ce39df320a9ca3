//! REJOIN and its answer TIME, and the key that authenticates both. Spec: sleep, "The time".

use subtle::ConstantTimeEq;
use zeroize::Zeroizing;

use super::packet::{join, tag};
use crate::crypto::{Suite, Tom1};
use crate::error::DropReason;
use crate::identity::{Keys, PublicKey};
use crate::wire::{Handle, MAX_HOPS};

const REJOIN_LEN: usize = 64;
/// What a TIME holds after its name.
pub(super) const TIME_BODY: usize = 13;
pub(super) const SLEEPS: u8 = 1;
pub(super) const LEAVES: u8 = 2;
const IS_GUEST: u8 = 1;

pub(super) type Mac = [u8; 8];

#[derive(Clone, Copy, Debug)]
pub(super) struct Rejoin {
    /// The guest's wall time, or 0.
    pub(super) unix: u32,
    pub(super) dst: Handle,
    pub(super) key: [u8; 32],
    pub(super) flags: u8,
    pub(super) nonce: [u8; 8],
    pub(super) mac: Mac,
}

impl Rejoin {
    /// `rest` follows `unix`.
    pub(super) fn parse(unix: u32, rest: &[u8]) -> Option<Self> {
        let (&dst, rest) = rest.split_first_chunk()?;
        let (&key, rest) = rest.split_first_chunk()?;
        let (&flags, rest) = rest.split_first()?;
        let (&nonce, mac) = rest.split_first_chunk()?;
        Some(Self {
            unix,
            dst: Handle(dst),
            key,
            flags,
            nonce,
            mac: mac.try_into().ok()?,
        })
    }

    pub(super) fn to_bytes(self) -> [u8; REJOIN_LEN] {
        let head = [tag::REJOIN, 0, MAX_HOPS];
        let unix = self.unix.to_le_bytes();
        let mut item = [0; REJOIN_LEN];
        join(
            &mut item,
            &[
                &head,
                &unix,
                &self.dst.0,
                &self.key,
                &[self.flags],
                &self.nonce,
                &self.mac,
            ],
        );
        item
    }

    pub(super) const fn sleeps(&self) -> bool {
        self.flags & SLEEPS != 0
    }

    pub(super) const fn leaves(&self) -> bool {
        self.flags & LEAVES != 0
    }
}

/// What a gateway says in a TIME.
pub(super) struct Time {
    pub(super) unix: u32,
    pub(super) is_guest: bool,
}

/// The key of one guest and its gateway. Spec SLP-3.
#[derive(Clone)]
pub(super) struct GuestKey(Zeroizing<[u8; 32]>);

impl GuestKey {
    pub(super) fn agree(
        keys: &impl Keys,
        peer: &PublicKey,
        [guest, gateway]: [&PublicKey; 2],
    ) -> Result<Self, DropReason> {
        let secret = keys.agree(&peer.to_x()).map_err(|_| DropReason::WeakKey)?;
        let input: [&[u8]; 3] = [b"tom-guest", guest.as_bytes(), gateway.as_bytes()];
        Ok(Self(Tom1::hmac(secret.as_bytes(), &input).into()))
    }

    fn mac(&self, tag: u8, unix: u32, flags: u8, nonce: [u8; 8]) -> Mac {
        let [a, b, c, d, e, f, g, h, ..] =
            Tom1::hmac(&self.0, &[&[tag], &unix.to_le_bytes(), &[flags], &nonce]);
        [a, b, c, d, e, f, g, h]
    }

    pub(super) fn rejoin(
        &self,
        guest: &PublicKey,
        dst: Handle,
        unix: u32,
        flags: u8,
        nonce: [u8; 8],
    ) -> Rejoin {
        let mac = self.mac(tag::REJOIN, unix, flags, nonce);
        Rejoin {
            unix,
            dst,
            key: *guest.as_bytes(),
            flags,
            nonce,
            mac,
        }
    }

    pub(super) fn check(&self, rejoin: &Rejoin) -> Result<(), DropReason> {
        let mac = self.mac(tag::REJOIN, rejoin.unix, rejoin.flags, rejoin.nonce);
        compare(&mac, &rejoin.mac)
    }

    /// The body of the TIME that answers the REJOIN with the mac `question`.
    pub(super) fn time(&self, question: Mac, unix: u32, is_guest: bool) -> [u8; TIME_BODY] {
        let flags = if is_guest { IS_GUEST } else { 0 };
        let mac = self.mac(tag::TIME, unix, flags, question);
        let mut body = [0; TIME_BODY];
        join(&mut body, &[&unix.to_le_bytes(), &[flags], &mac]);
        body
    }

    pub(super) fn read_time(&self, question: Mac, body: &[u8]) -> Result<Time, DropReason> {
        let (&[unix @ .., flags], mac) =
            body.split_first_chunk::<5>().ok_or(DropReason::BadLength)?;
        let unix = u32::from_le_bytes(unix);
        compare(&self.mac(tag::TIME, unix, flags, question), mac)?;
        Ok(Time {
            unix,
            is_guest: flags & IS_GUEST != 0,
        })
    }
}

fn compare(expected: &[u8], mac: &[u8]) -> Result<(), DropReason> {
    bool::from(expected.ct_eq(mac))
        .then_some(())
        .ok_or(DropReason::BadTag)
}
