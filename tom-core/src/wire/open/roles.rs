//! The frames of accounts, presence and audits. Spec ACC-2.

use super::frame::{close, open};
use super::ring::Locator;
use crate::crypto::Suite;
use crate::crypto::sha256;
use crate::error::DropReason;
use crate::identity::{Keys, PublicKey, Signature};
use crate::wire::bytes::{Reader, TooShort, Writer};

/// The most claims in a PRESENCE! frame.
pub const MAX_CLAIMS: usize = 3;
/// The longest frame that [`RoleFrame::emit`] writes.
pub const MAX_ROLE_FRAME: usize = 3 + 37 + 102 * MAX_CLAIMS;
/// A sign that has not been measured.
const UNKNOWN: u8 = 255;

numbered! {
    /// The type of a frame of accounts, presence or audits.
    pub enum RoleFrameType {
        /// A node's vital signs, and the receiver's standing with that node.
        Vitals = 29 => "VITALS",
        /// Asks for a presence entry.
        PresenceAsk = 30 => "PRESENCE?",
        /// A presence entry.
        Presence = 31 => "PRESENCE!",
        /// An order to audit a member.
        Audit = 32 => "AUDIT",
        /// An audit's verdict.
        Audited = 33 => "AUDITED",
    }
}

/// The body of VITALS. Spec ACC-17, ACC-18.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Vitals {
    /// The receiver's weight in the sender's queues, in percent.
    pub standing: u8,
    /// Whether the receiver is on probation.
    pub probation: bool,
    /// The sender's balance, from -100 to 100.
    pub balance: i8,
    /// The share of the sender's relayed messages that were proven promptly, in sixteenths.
    pub prompt: Option<u8>,
    /// The median time until a 0-RTT message is proven, in units of 16 ms.
    pub delay: Option<u8>,
    /// The share of its neighbouring ring members that the sender lost, in sixteenths.
    pub lost: Option<u8>,
}

impl Vitals {
    fn read(r: &mut Reader<'_>) -> Result<Self, DropReason> {
        let standing = byte(r, |value| value & 0x7f <= 100)?;
        let balance = byte(r, |value| value.cast_signed().unsigned_abs() <= 100)?.cast_signed();
        let mut sign = |most| {
            byte(r, |value| value <= most || value == UNKNOWN)
                .map(|value| (value != UNKNOWN).then_some(value))
        };
        Ok(Self {
            standing: standing & 0x7f,
            probation: standing > 0x7f,
            balance,
            prompt: sign(16)?,
            delay: sign(UNKNOWN)?,
            lost: sign(16)?,
        })
    }
}

fn byte(r: &mut Reader<'_>, valid: impl Fn(u8) -> bool) -> Result<u8, DropReason> {
    Some(r.u8()?)
        .filter(|value| valid(*value))
        .ok_or(DropReason::BadCount)
}

/// An identity's signed statement that it was present on a day, with its anchor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Claim {
    /// The day on which the owner was present, in days since 1970.
    pub day: u16,
    /// The anchor's version, or 0 if there is no anchor.
    pub version: u32,
    /// The anchor's state.
    pub state: [u8; 32],
    /// The owner's signature.
    pub signature: [u8; 64],
}

impl Claim {
    /// Creates a claim and signs it with `keys`.
    #[must_use]
    pub fn sign(keys: &impl Keys, day: u16, version: u32, state: [u8; 32]) -> Self {
        let unsigned = Self {
            day,
            version,
            state,
            signature: [0; 64],
        };
        Self {
            signature: keys.sign(&unsigned.signed(keys.public())).0,
            ..unsigned
        }
    }

    /// Whether `owner` signed this claim.
    #[must_use]
    pub fn is_signed<C: Suite>(&self, owner: &PublicKey) -> bool {
        C::is_signed(owner, &self.signed(owner), &Signature(self.signature))
    }

    fn signed(&self, owner: &PublicKey) -> heapless::Vec<u8, 79> {
        let parts: [&[u8]; 5] = [
            b"tom-claim",
            owner.as_bytes(),
            &self.day.to_le_bytes(),
            &self.version.to_le_bytes(),
            &self.state,
        ];
        parts.into_iter().flatten().copied().collect()
    }
}

/// The body of PRESENCE!. Neither its key nor its signatures have been checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Presence {
    /// The owner's key.
    pub key: [u8; 32],
    /// The first day on which the owner was seen.
    pub first: u16,
    /// The number of days on which the owner was seen.
    pub days: u16,
    /// The owner's current claim, then two conflicting claims, if there is such evidence against the owner.
    pub claims: [Option<Claim>; MAX_CLAIMS],
}

impl Presence {
    fn read(r: &mut Reader<'_>) -> Result<Self, DropReason> {
        let (key, first, days) = (r.array()?, r.u16()?, r.u16()?);
        let count = byte(r, |count| usize::from(count) <= MAX_CLAIMS)?;
        let mut claims = [None; MAX_CLAIMS];
        for claim in claims.iter_mut().take(count.into()) {
            *claim = Some(Claim {
                day: r.u16()?,
                version: r.u32()?,
                state: r.array()?,
                signature: r.array()?,
            });
        }
        Ok(Self {
            key,
            first,
            days,
            claims,
        })
    }

    fn write(&self, w: &mut Writer<'_>) -> Result<(), TooShort> {
        w.put(&self.key)?;
        w.u16(self.first)?;
        w.u16(self.days)?;
        w.u8(self.claims.iter().flatten().count() as u8)?;
        self.claims.iter().flatten().try_for_each(|claim| {
            w.u16(claim.day)?;
            w.u32(claim.version)?;
            w.put(&claim.state)?;
            w.put(&claim.signature)
        })
    }
}

/// The body of AUDIT: an observer's signed order to audit a member of the ring.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Order<'a> {
    /// The observer's signature, which determines the validator.
    pub signature: [u8; 64],
    /// The observer's key.
    pub observer: [u8; 32],
    /// When the order was signed, in Unix seconds.
    pub time: u32,
    /// The point on the ring to which the verdict is sent.
    pub back: u64,
    /// The audited member's key.
    pub member: [u8; 32],
    /// Where the audited member is.
    pub locator: Locator<'a>,
}

impl Order<'_> {
    /// Fills in the observer and its signature.
    #[must_use]
    pub fn signed_by(mut self, keys: &impl Keys) -> Self {
        self.observer = *keys.public().as_bytes();
        self.signature = keys.sign(self.signed(&mut [0; MAX_ROLE_FRAME]).written()).0;
        self
    }

    /// Whether the observer signed this order.
    #[must_use]
    pub fn is_signed<C: Suite>(&self) -> bool {
        PublicKey::from_bytes(self.observer).is_ok_and(|key| {
            C::is_signed(
                &key,
                self.signed(&mut [0; MAX_ROLE_FRAME]).written(),
                &Signature(self.signature),
            )
        })
    }

    /// The point on the ring whose nearest member is the validator.
    #[must_use]
    pub fn point(&self) -> u64 {
        let hash = sha256(&[self.signature.as_slice()]);
        u64::from_be_bytes(hash.first_chunk().copied().unwrap_or_default())
    }

    fn signed<'b>(&self, buffer: &'b mut [u8; MAX_ROLE_FRAME]) -> Writer<'b> {
        let mut w = Writer::new(buffer);
        let _fits = self.write_after(b"tom-audit", &mut w);
        w
    }

    fn write_after(&self, prefix: &[u8], w: &mut Writer<'_>) -> Result<(), TooShort> {
        w.put(prefix)?;
        w.put(&self.observer)?;
        w.u32(self.time)?;
        w.put(&self.back.to_be_bytes())?;
        w.put(&self.member)?;
        self.locator.write(w)
    }
}

/// A validated view of one frame of accounts, presence or audits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum RoleFrame<'a> {
    /// A node's vital signs, and the receiver's standing with that node.
    Vitals(Vitals),
    /// Asks for the presence entry of this key.
    PresenceAsk([u8; 32]),
    /// A presence entry.
    Presence(Presence),
    /// An order to audit a member.
    Audit(Order<'a>),
    /// An audit's verdict.
    Audited {
        /// The [`Order::point`] of the order that this verdict answers.
        point: u64,
        /// Whether the member forwarded a probe.
        passed: bool,
    },
}

impl<'a> RoleFrame<'a> {
    /// Checks the body of a frame. Spec ACC-2.
    ///
    /// # Errors
    /// The drop reason, if the body is malformed.
    pub fn parse(kind: RoleFrameType, body: &'a [u8]) -> Result<Self, DropReason> {
        let mut r = Reader::new(body);
        let frame = match kind {
            RoleFrameType::Vitals => Self::Vitals(Vitals::read(&mut r)?),
            RoleFrameType::PresenceAsk => Self::PresenceAsk(r.array()?),
            RoleFrameType::Presence => Self::Presence(Presence::read(&mut r)?),
            RoleFrameType::Audit => Self::Audit(Order {
                signature: r.array()?,
                observer: r.array()?,
                time: r.u32()?,
                back: u64::from_be_bytes(r.array()?),
                member: r.array()?,
                locator: Locator::read(&mut r)?,
            }),
            RoleFrameType::Audited => Self::Audited {
                point: u64::from_be_bytes(r.array()?),
                passed: byte(&mut r, |flag| flag <= 1)? == 1,
            },
        };
        r.end()?;
        Ok(frame)
    }

    /// The frame's type.
    #[must_use]
    pub const fn kind(&self) -> RoleFrameType {
        match self {
            Self::Vitals(_) => RoleFrameType::Vitals,
            Self::PresenceAsk(_) => RoleFrameType::PresenceAsk,
            Self::Presence(_) => RoleFrameType::Presence,
            Self::Audit(_) => RoleFrameType::Audit,
            Self::Audited { .. } => RoleFrameType::Audited,
        }
    }

    /// Writes the frame and returns its length.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn emit(&self, out: &mut [u8]) -> Result<usize, TooShort> {
        let mut w = open(out, self.kind().code())?;
        match self {
            Self::Vitals(vitals) => {
                w.put(&[
                    vitals.standing | u8::from(vitals.probation) << 7,
                    vitals.balance.cast_unsigned(),
                ])?;
                w.put(
                    &[vitals.prompt, vitals.delay, vitals.lost].map(|sign| sign.unwrap_or(UNKNOWN)),
                )?;
            }
            Self::PresenceAsk(key) => w.put(key)?,
            Self::Presence(presence) => presence.write(&mut w)?,
            Self::Audit(order) => order.write_after(&order.signature, &mut w)?,
            Self::Audited { point, passed } => {
                w.put(&point.to_be_bytes())?;
                w.u8(u8::from(*passed))?;
            }
        }
        close(w)
    }

    pub(crate) fn to_bytes(self) -> heapless::Vec<u8, MAX_ROLE_FRAME> {
        let mut out = [0; MAX_ROLE_FRAME];
        let len = self.emit(&mut out).unwrap_or(0);
        out.into_iter().take(len).collect()
    }
}
