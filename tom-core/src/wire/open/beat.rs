//! The peer record (`beat` in layouts): a node's signed description of itself, valid for two
//! epochs. Spec: overlay, "Peer records".
//!
//! The layout is `pk 32 | time 4 | service 1 | len 2 | fields | signature 64`. A field is
//! `tag 1 | len 1 | value`, and tags are strictly ascending. Unknown fields are skipped but still
//! forwarded, because the signature covers them.

use super::contact::{Contacts, ContactsWriter};
use crate::crypto::Suite;
use crate::error::DropReason;
use crate::identity::{Keys, PublicKey, Signature};
use crate::time::Span;
use crate::wire::bytes::{Reader, TooShort, Writer};
use crate::wire::candidates::{self, Candidate, Candidates};

/// The length of the header (key, time, service and length), in bytes.
pub(crate) const BEAT_HEAD_LEN: usize = 39;
const SIGNATURE_LEN: usize = 64;
/// The maximum total length of the fields, in bytes. Spec OVL-3.
const MAX_FIELDS: usize = 320;
/// The longest peer record, in bytes.
pub(crate) const MAX_BEAT: usize = BEAT_HEAD_LEN + MAX_FIELDS + SIGNATURE_LEN;
/// The maximum number of addresses in a peer record.
pub const MAX_ADDRESSES: usize = 4;
/// The longest display name, in bytes of UTF-8.
pub const MAX_NAME: usize = 32;
/// The most relays a peer record names.
pub const MAX_RELAYS: usize = 3;
/// The highest service class: a server.
pub(crate) const MAX_SERVICE: u8 = 4;

const SERVES: u8 = 0x08;
const SERVICE_BITS: u8 = 0x07;

const TAG_ADDRESSES: u8 = 1;
const TAG_NAME: u8 = 2;
const TAG_PREKEY: u8 = 3;
const TAG_RELAYS: u8 = 4;
const TAG_ROUTES: u8 = 5;

/// A prefix of the signed bytes, for domain separation.
const LABEL: &[u8] = b"tom-beat";

/// A short-lived key for 0-RTT messages. Spec PRE-2.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Prekey {
    /// The prekey's number, as in a 0-RTT message's header.
    pub kid: u8,
    /// When the prekey was created, in Unix seconds.
    pub created: u32,
    /// The X25519 public key.
    pub key: [u8; 32],
}

/// The fields that every peer record has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BeatHead {
    /// When the peer record was signed, in Unix seconds.
    pub time: u32,
    /// The node's service class: 0 none, 1 a small mains-powered device, 2 a phone, 3 a computer, 4
    /// a server.
    pub service: u8,
    /// Whether strangers can dial the node and it answers lookups.
    pub serves: bool,
}

/// Whether a peer record signed at `time` is neither expired nor from the future. `time` and `unix`
/// are Unix seconds. Spec OVL-7.
#[must_use]
pub const fn is_fresh(time: u32, unix: u64, epoch: Span, skew: Span) -> bool {
    let (time, skew) = (time as u64, skew.as_secs());
    time <= unix.saturating_add(skew) && unix <= time + 2 * epoch.as_secs() + skew
}

/// A well-formed peer record. Use [`Beat::verify`] to check its signature.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Beat<'a> {
    bytes: &'a [u8],
    /// The owner's public key.
    pub key: [u8; 32],
    /// The time of signing and the node's service class.
    pub head: BeatHead,
    /// The addresses at which the owner can be dialled, at most [`MAX_ADDRESSES`].
    pub addresses: Option<Candidates<'a>>,
    /// The owner's display name: 1 to [`MAX_NAME`] bytes, with no control characters. Any node can claim any name.
    pub name: Option<&'a str>,
    /// The owner's prekey.
    pub prekey: Option<Prekey>,
    /// Neighbours that relay to the owner, at most [`MAX_RELAYS`].
    pub relays: Option<Contacts<'a>>,
    /// Whether it has the field ROUTES. Spec RNG-1.
    pub routes: bool,
}

impl<'a> Beat<'a> {
    /// Checks a peer record that fills `bytes`. Spec OVL-2, OVL-3.
    ///
    /// # Errors
    /// `Truncated`, `BadLength`, `BadCount`, `BadFlags` or `NotCanonical`, by the first fault from
    /// left to right.
    pub fn parse(bytes: &'a [u8]) -> Result<Self, DropReason> {
        let mut reader = Reader::new(bytes);
        let beat = Self::read(&mut reader)?;
        reader.end()?;
        Ok(beat)
    }

    /// Reads a peer record that other bytes may follow.
    pub(super) fn read(reader: &mut Reader<'a>) -> Result<Self, DropReason> {
        let start = reader.rest();
        let key = reader.array()?;
        let time = reader.u32()?;
        let service = reader.u8()?;
        if service & !(SERVICE_BITS | SERVES) != 0 || service & SERVICE_BITS > MAX_SERVICE {
            return Err(DropReason::BadFlags);
        }
        let len = usize::from(reader.u16()?);
        if len > MAX_FIELDS {
            return Err(DropReason::TooBig);
        }
        let mut beat = Self {
            bytes: start,
            key,
            head: BeatHead {
                time,
                service: service & SERVICE_BITS,
                serves: service & SERVES != 0,
            },
            addresses: None,
            name: None,
            prekey: None,
            relays: None,
            routes: false,
        };
        beat.fields(reader.announced(len)?)?;
        let _signature: [u8; SIGNATURE_LEN] = reader.array()?;
        beat.bytes = start
            .get(..BEAT_HEAD_LEN + len + SIGNATURE_LEN)
            .ok_or(DropReason::Truncated)?;
        Ok(beat)
    }

    fn fields(&mut self, fields: &'a [u8]) -> Result<(), DropReason> {
        let mut reader = Reader::new(fields);
        let mut last = None;
        while !reader.is_empty() {
            let tag = reader.u8()?;
            let len = reader.u8()?;
            if last.is_some_and(|last| last >= tag) {
                return Err(DropReason::NotCanonical);
            }
            last = Some(tag);
            let mut value = Reader::new(reader.announced(usize::from(len))?);
            match tag {
                TAG_ADDRESSES => {
                    let count = value.rest().first().copied().unwrap_or_default();
                    if usize::from(count) > MAX_ADDRESSES {
                        return Err(DropReason::BadCount);
                    }
                    self.addresses = Some(Candidates::read(&mut value)?);
                }
                TAG_NAME => {
                    self.name = Some(name(value.rest())?);
                    continue;
                }
                TAG_PREKEY => {
                    self.prekey = Some(Prekey {
                        kid: value.u8()?,
                        created: value.u32()?,
                        key: value.array()?,
                    });
                }
                TAG_RELAYS => self.relays = Some(Contacts::read(&mut value, MAX_RELAYS)?),
                TAG_ROUTES => {
                    self.routes = true;
                    continue;
                }
                _ => continue,
            }
            value.end()?;
        }
        Ok(())
    }

    /// The peer record as it was received, signature included.
    #[must_use]
    pub const fn as_bytes(&self) -> &'a [u8] {
        self.bytes
    }

    /// Validates the key and verifies the signature. Spec OVL-6.
    ///
    /// # Errors
    /// `BadBeat`.
    pub fn verify<C: Suite>(&self) -> Result<PublicKey, DropReason> {
        let key = PublicKey::from_bytes(self.key).map_err(|_| DropReason::BadBeat)?;
        let (said, signature) = self
            .bytes
            .split_last_chunk::<SIGNATURE_LEN>()
            .ok_or(DropReason::BadBeat)?;
        let mut signed = [0; LABEL.len() + BEAT_HEAD_LEN + MAX_FIELDS];
        let signed = labelled(&mut signed, said).ok_or(DropReason::BadBeat)?;
        if C::is_signed(&key, signed, &Signature(*signature)) {
            Ok(key)
        } else {
            Err(DropReason::BadBeat)
        }
    }
}

/// A display name: UTF-8 without control characters, of 1 to 32 bytes.
fn name(bytes: &[u8]) -> Result<&str, DropReason> {
    if bytes.is_empty() || bytes.len() > MAX_NAME {
        return Err(DropReason::BadLength);
    }
    let text = core::str::from_utf8(bytes).map_err(|_| DropReason::NotCanonical)?;
    if text.chars().any(char::is_control) {
        return Err(DropReason::NotCanonical);
    }
    Ok(text)
}

fn labelled<'b>(buffer: &'b mut [u8], said: &[u8]) -> Option<&'b [u8]> {
    buffer.get_mut(..LABEL.len())?.copy_from_slice(LABEL);
    let end = LABEL.len() + said.len();
    buffer.get_mut(LABEL.len()..end)?.copy_from_slice(said);
    buffer.get(..end)
}

/// Writes a peer record field by field, in the order of the tags, and signs it.
pub struct BeatWriter<'a> {
    out: Writer<'a>,
}

impl<'a> BeatWriter<'a> {
    /// Starts a peer record for this key.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn start(out: &'a mut [u8], key: &PublicKey, head: BeatHead) -> Result<Self, TooShort> {
        let mut out = Writer::new(out);
        out.put(key.as_bytes())?;
        out.u32(head.time)?;
        let serves = if head.serves { SERVES } else { 0 };
        out.u8(head.service.min(MAX_SERVICE) | serves)?;
        out.u16(0)?;
        Ok(Self { out })
    }

    /// Adds the node's addresses, up to the first [`MAX_ADDRESSES`].
    ///
    /// # Errors
    /// [`TooShort`] when the buffer is too short.
    pub fn addresses(
        &mut self,
        list: impl Iterator<Item = Candidate> + Clone,
    ) -> Result<(), TooShort> {
        self.field(TAG_ADDRESSES, |out| {
            candidates::emit(out, list.take(MAX_ADDRESSES))
        })
    }

    /// Adds the display name, unless it is too long or has control characters.
    ///
    /// # Errors
    /// [`TooShort`] when the buffer is too short.
    pub fn name(&mut self, text: &str) -> Result<(), TooShort> {
        if name(text.as_bytes()).is_err() {
            return Ok(());
        }
        self.field(TAG_NAME, |out| out.put(text.as_bytes()))
    }

    /// Adds the node's prekey.
    ///
    /// # Errors
    /// [`TooShort`] when the buffer is too short.
    pub fn prekey(&mut self, prekey: &Prekey) -> Result<(), TooShort> {
        self.field(TAG_PREKEY, |out| {
            out.u8(prekey.kid)?;
            out.u32(prekey.created)?;
            out.put(&prekey.key)
        })
    }

    /// Adds the node's relays, which `fill` pushes.
    ///
    /// # Errors
    /// [`TooShort`] when the buffer is too short.
    pub fn relays(
        &mut self,
        fill: impl FnOnce(&mut ContactsWriter<'_, '_>),
    ) -> Result<(), TooShort> {
        self.field(TAG_RELAYS, |out| {
            fill(&mut ContactsWriter::start(out, MAX_RELAYS)?);
            Ok(())
        })
    }

    /// Says that the node routes over the ring.
    ///
    /// # Errors
    /// [`TooShort`] when the buffer is too short.
    pub fn routes(&mut self) -> Result<(), TooShort> {
        self.field(TAG_ROUTES, |_| Ok(()))
    }

    fn field(
        &mut self,
        tag: u8,
        write: impl FnOnce(&mut Writer<'a>) -> Result<(), TooShort>,
    ) -> Result<(), TooShort> {
        self.out.put(&[tag, 0])?;
        let start = self.out.len();
        write(&mut self.out)?;
        let len = u8::try_from(self.out.len() - start).map_err(|_| TooShort)?;
        self.out.patch(start - 1, &[len])
    }

    /// Whether the signed peer record `signed` has exactly the contents written so far, including the time.
    #[must_use]
    pub fn says(mut self, signed: &[u8]) -> bool {
        let fields = u16::try_from(self.out.len() - BEAT_HEAD_LEN).unwrap_or(u16::MAX);
        let patched = self.out.patch(BEAT_HEAD_LEN - 2, &fields.to_le_bytes());
        let said = signed.len().checked_sub(SIGNATURE_LEN);
        patched.is_ok() && said.and_then(|said| signed.get(..said)) == Some(self.out.written())
    }

    /// Signs the peer record and returns its length.
    ///
    /// # Errors
    /// [`TooShort`] if the signature does not fit the buffer, or the fields are too long.
    pub fn sign(mut self, keys: &impl Keys) -> Result<usize, TooShort> {
        let fields = self.out.len() - BEAT_HEAD_LEN;
        if fields > MAX_FIELDS {
            return Err(TooShort);
        }
        let len = u16::try_from(fields).map_err(|_| TooShort)?;
        self.out.patch(BEAT_HEAD_LEN - 2, &len.to_le_bytes())?;
        let mut signed = [0; LABEL.len() + BEAT_HEAD_LEN + MAX_FIELDS];
        let signed = labelled(&mut signed, self.out.written()).ok_or(TooShort)?;
        let signature = keys.sign(signed);
        self.out.put(&signature.0)?;
        Ok(self.out.len())
    }
}
