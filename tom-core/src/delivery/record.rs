//! Messages on durable storage. Spec: driver, "Records".

use super::{DecryptedEntry, InboxEntry, Life, Message, OnPort, Purpose};
use crate::api::Policy;
use crate::bounded::Pool;
use crate::crypto::Key;
use crate::crypto::noise::Reopen;
use crate::flow::IfHeap;
use crate::identity::PublicKey;
use crate::record::{RecordReader, RecordWriter};
use crate::session::{Cover, Issued, Recover};
use crate::time::{Instant, Past};
use crate::wire::port::PortHeader;
use crate::wire::{Class, Handle, MessageId, Reference, Secret, Sid, TooShort};

/// The most a record adds to the payload it carries, in bytes.
pub(crate) const RECORD_OVERHEAD: usize = 240;

/// The purpose of an application's message whose record has the header of a PORT.
const FOR_PORT: u8 = 2;
/// The bit of a received message whose payload begins with such a header.
const ON_PORT: u8 = 4;
/// The bit of a received message whose envelope was hybrid.
const HYBRID: u8 = 8;
/// Above the class of an outgoing message stand two bits for its policy, which are 0 if it has none, and then this one.
const POLICY_SHIFT: u8 = 2;
const WAS_CLASSICAL: u8 = 1 << 4;
/// The next bit says that the time of issue follows the port.
const HAS_ISSUED: u8 = 1 << 5;
/// The last two say that the application has chosen the lifetime, and that this may be over. Spec CON-29, CON-30.
const LIFE_IS_CHOSEN: u8 = 1 << 6;
const LIFE_IS_IN_DOUBT: u8 = 1 << 7;

fn life_bits(message: &Message) -> u8 {
    if message.is_life_in_doubt() {
        LIFE_IS_CHOSEN | LIFE_IS_IN_DOUBT
    } else if message.life.is_chosen() {
        LIFE_IS_CHOSEN
    } else {
        0
    }
}

fn cover_bits(cover: IfHeap<Cover>) -> u8 {
    let Some(&Cover {
        policy: Some(policy),
        was_classical,
        ..
    }) = cover.get()
    else {
        return 0;
    };
    (policy.code() + 1) << POLICY_SHIFT | if was_classical { WAS_CLASSICAL } else { 0 }
}

fn cover_of(bits: u8) -> Cover {
    let policy = (bits >> POLICY_SHIFT & 3)
        .checked_sub(1)
        .and_then(Policy::from_code);
    Cover {
        policy,
        was_classical: policy.is_none() || bits & WAS_CLASSICAL != 0,
        ..Cover::default()
    }
}

/// Writes an outgoing message with all that is needed to resume it after a restart.
pub(crate) fn write_message(
    message: &Message,
    to: &PublicKey,
    pool: &Pool<'_>,
    out: &mut [u8],
) -> Result<usize, TooShort> {
    let mut w = RecordWriter::new(out)?;
    w.put(&message.id.0)?
        .put(&message.reference.0)?
        .put(to.as_bytes())?;
    let header = message.port.header();
    let purpose = header.map_or(u8::from(message.purpose == Purpose::Protocol), |_| FOR_PORT);
    let sid = message.session.unwrap_or(Sid([0; 4]));
    let issued = message.issued.get().filter(|it| **it != Issued::UNKNOWN);
    let class = message.class as u8 | cover_bits(message.cover) | issued.map_or(0, |_| HAS_ISSUED);
    w.put(&[purpose, class | life_bits(message), u8::from(message.trace)])?;
    w.put(&message.expiry.to_le_bytes())?
        .put(&message.secret.0)?
        .put(&sid.0)?;
    if let Some(header) = header {
        w.put(&header.to_bytes())?;
    }
    if let Some(issued) = issued {
        w.put(&issued.0.to_le_bytes())?;
    }
    match &message.recover {
        Recover::Seal(decrypt_own) => {
            w.put(&[1])?;
            decrypt_own.export(
                w.space(Reopen::EXPORT_LEN)?
                    .as_mut_array()
                    .ok_or(TooShort)?,
            );
        }
        Recover::Data { key, n } => {
            w.put(&[2])?
                .put(key.as_bytes())?
                .put(&n.to_le_bytes())?
                .put(&[0; 28])?;
        }
        Recover::Plain => {
            w.put(&[3])?;
        }
    }
    let len = pool
        .copy_out(message.envelope, w.remaining())
        .ok_or(TooShort)?;
    w.space(len)?;
    Ok(w.finish())
}

/// A message read back.
pub(crate) struct RestoredMessage<'a> {
    pub(crate) id: MessageId,
    pub(crate) reference: Reference,
    pub(crate) to: PublicKey,
    pub(crate) purpose: Purpose,
    pub(crate) class: Class,
    pub(crate) trace: bool,
    pub(crate) expiry: u32,
    pub(crate) life: IfHeap<Life>,
    pub(crate) issued: Issued,
    pub(crate) secret: Secret,
    pub(crate) session: Option<Sid>,
    pub(crate) recover: Recover,
    pub(crate) envelope: &'a [u8],
    pub(crate) cover: IfHeap<Cover>,
    pub(crate) port: OnPort,
}

/// Reads a message record.
pub(crate) fn read_message(bytes: &[u8]) -> Option<RestoredMessage<'_>> {
    let mut r = RecordReader::new(bytes)?;
    let (id, reference) = (MessageId(r.array()?), Reference(r.array()?));
    let to = PublicKey::from_bytes(r.array()?).ok()?;
    let purpose = r.u8()?;
    let on_port = cfg!(feature = "heap") && purpose == FOR_PORT;
    let purpose = if purpose == 0 || on_port {
        Purpose::Application
    } else {
        Purpose::Protocol
    };
    let (class_bits, trace) = (r.u8()?, r.u8()? != 0);
    let (expiry, secret, sid) = (r.u32()?, Secret(r.array()?), Sid(r.array()?));
    let header = if on_port {
        Some(PortHeader::split(&r.array::<{ PortHeader::LEN }>()?)?.0)
    } else {
        None
    };
    let issued = if cfg!(feature = "heap") && class_bits & HAS_ISSUED != 0 {
        Issued(r.u32()?).restored()
    } else {
        Issued::UNKNOWN
    };
    let recover = match r.u8()? {
        1 => Recover::Seal(Reopen::import(&r.array()?)),
        2 => {
            let (key, n) = (Key::new(r.array()?), r.u32()?);
            let _padding: [u8; 28] = r.array()?;
            Recover::Data { key, n }
        }
        3 => Recover::Plain,
        _ => return None,
    };
    let session = (sid.0 != [0; 4]).then_some(sid);
    let envelope = r.rest();
    Some(RestoredMessage {
        id,
        reference,
        to,
        purpose,
        class: Class::from_bits(class_bits),
        cover: IfHeap::new(cover_of(class_bits)),
        trace,
        expiry,
        life: IfHeap::restored(
            class_bits & LIFE_IS_CHOSEN != 0,
            class_bits & LIFE_IS_IN_DOUBT != 0,
            expiry,
        ),
        issued,
        secret,
        session,
        recover,
        envelope,
        port: OnPort::new(header),
    })
}

/// Reads the expiry from a message's record.
pub(crate) fn message_expiry(bytes: &[u8]) -> Option<u32> {
    let mut r = RecordReader::new(bytes)?;
    // Its id and reference, its recipient, purpose, class and trace.
    let _before: [u8; 16 + 8 + 32 + 3] = r.array()?;
    r.u32()
}

/// Writes a message that waits for the application.
pub(crate) fn write_inbox(
    entry: &InboxEntry,
    from: &PublicKey,
    pool: &Pool<'_>,
    out: &mut [u8],
) -> Result<usize, TooShort> {
    let mut w = RecordWriter::new(out)?;
    w.put(&entry.id.0)?
        .put(&entry.reference.0)?
        .put(from.as_bytes())?;
    let bits = u8::from(entry.in_session) | u8::from(entry.secret.is_some()) << 1;
    let bits = bits | entry.port.header().map_or(0, |_| ON_PORT);
    let bits = bits | if entry.is_hybrid.is_set() { HYBRID } else { 0 };
    w.put(&[bits, entry.class as u8])?
        .put(&entry.expiry.to_le_bytes())?;
    w.put(&entry.secret.unwrap_or(Secret([0; 16])).0)?;
    let len = pool
        .copy_out(entry.payload, w.remaining())
        .ok_or(TooShort)?;
    w.space(len)?;
    Ok(w.finish())
}

/// A waiting message read back.
pub(crate) struct RestoredInbox<'a> {
    pub(crate) id: Reference,
    pub(crate) reference: Reference,
    pub(crate) from: PublicKey,
    pub(crate) in_session: bool,
    pub(crate) is_hybrid: IfHeap<bool>,
    pub(crate) class: Class,
    pub(crate) expiry: u32,
    pub(crate) secret: Option<Secret>,
    pub(crate) payload: &'a [u8],
    pub(crate) port: OnPort,
}

/// Reads a record of a waiting message.
pub(crate) fn read_inbox(bytes: &[u8]) -> Option<RestoredInbox<'_>> {
    let mut r = RecordReader::new(bytes)?;
    let (id, reference) = (Reference(r.array()?), Reference(r.array()?));
    let from = PublicKey::from_bytes(r.array()?).ok()?;
    let (bits, class) = (r.u8()?, Class::from_bits(r.u8()?));
    let (expiry, secret) = (r.u32()?, Secret(r.array()?));
    let payload = r.rest();
    let header = if cfg!(feature = "heap") && bits & ON_PORT != 0 {
        PortHeader::split(payload)
    } else {
        None
    };
    Some(RestoredInbox {
        id,
        reference,
        from,
        in_session: bits & 1 != 0,
        is_hybrid: IfHeap::new(bits & HYBRID != 0),
        class,
        expiry,
        secret: (bits & 2 != 0).then_some(secret),
        payload,
        port: OnPort::new(header.map(|(header, _)| header)),
    })
}

/// Writes the record of a decrypted 0-RTT message.
pub(crate) fn write_decrypted(entry: &DecryptedEntry, out: &mut [u8]) -> Result<usize, TooShort> {
    let mut w = RecordWriter::new(out)?;
    w.put(&entry.reference.0)?
        .put(&entry.id.0)?
        .put(&entry.sender.0)?;
    let secret = entry.secret.unwrap_or(Secret([0; 16]));
    w.put(&[u8::from(entry.secret.is_some())])?.put(&secret.0)?;
    w.put(&entry.expiry.to_le_bytes())?;
    Ok(w.finish())
}

/// Reads the expiry from the record of a decrypted 0-RTT message.
pub(crate) fn decrypted_expiry(bytes: &[u8]) -> Option<u32> {
    read_decrypted(bytes, Instant::ZERO).map(|entry| entry.expiry)
}

/// Reads the record of a decrypted 0-RTT message.
pub(crate) fn read_decrypted(bytes: &[u8], now: Instant) -> Option<DecryptedEntry> {
    let mut r = RecordReader::new(bytes)?;
    let (reference, id) = (Reference(r.array()?), Reference(r.array()?));
    let (sender, acknowledged) = (Handle(r.array()?), r.u8()? != 0);
    let secret = Secret(r.array()?);
    let entry = DecryptedEntry {
        reference,
        id,
        sender,
        secret: acknowledged.then_some(secret),
        expiry: r.u32()?,
        at: Past::new(now),
        answer: None,
    };
    r.rest().is_empty().then_some(entry)
}

#[cfg(test)]
mod tests;
