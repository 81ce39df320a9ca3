//! Sessions on durable storage. Spec: driver, "Records".

use super::keys::{RxChain, TxChain};
use super::{
    Contact, ContactRef, Handshake, Issued, PARKED, SESSION_GRACE, SESSION_LIFE, Session, Sessions,
};
use crate::crypto::{Key, Suite};
use crate::flow::IfHeap;
use crate::identity::PublicKey;
use crate::record::{RecordReader, RecordWriter};
use crate::time::{Instant, Span, UnixTime};
use crate::wire::{Reference, RespPayload, Sid, TooShort};

/// The longest a session record gets, in bytes.
pub(crate) const SESSION_RECORD: usize =
    160 + size_of::<Known>() + TxChain::EXPORT_LEN + RxChain::<PARKED>::EXPORT_MAX;

/// How many of a contact's message ids survive a restart. Spec DLV-20.
const KNOWN: usize = if cfg!(feature = "heap") { 16 } else { 4 };

/// Ids of the newest messages delivered from a contact, the newest first.
pub(crate) type Known = heapless::Vec<Reference, KNOWN>;

/// Set in a record that has [`Known`] ids.
const HAS_KNOWN: u8 = 1 << 2;

/// Set if the application has never written to the session's contact.
const WITH_STRANGER: u8 = 1 << 3;

/// Set in every record that is written. A session without it is not used for sending. Spec HRD-2.
const BOUND: u8 = 1 << 4;

/// Set if the session is hybrid. Spec HYB-1.
const HYBRID: u8 = 1 << 5;

/// The peer is a device of this node. Spec DEV-25.
const HAS_DEADLINES: u8 = 1 << 6;

/// The time of issue of the last command follows the ids: to the peer if that is a device of this node, and otherwise
/// to this node. Spec DEV-28.
const HAS_ISSUED: u8 = 1 << 7;

/// A session read back, before it has a contact.
pub(crate) struct Restored {
    pub(crate) peer: PublicKey,
    pub(crate) chosen: bool,
    pub(crate) session: Session,
    pub(crate) known: Known,
    pub(crate) issued: Issued,
}

impl Sessions<'_> {
    /// Writes a session's record, with the next block of counters reserved in it.
    pub(crate) fn write_session(
        &mut self,
        now: Instant,
        unix: u64,
        sid: Sid,
        known: &Known,
        out: &mut [u8],
    ) -> Option<(usize, u32)> {
        let idx = self.sessions.find(&sid.0)?;
        let session = self.sessions.get_mut(idx)?;
        session.persist_queued = false;
        session.version = session.version.wrapping_add(1);
        session.floor_stored = session.floor;
        let end = session.tx.peek().saturating_add(session.block());
        // Counters of a larger block that is durable may still be used.
        session.reserving = session.reserving.max(end);
        let version = session.version;
        // If records are written faster than storage answers, each answer is for an older version.
        session.awaited = session.awaited.or(Some((version, session.reserving)));
        let peer = self.contacts.get(session.contact)?;
        let created = unix.saturating_sub(session.age(now).as_secs());
        let of_peer = crate::flow::Outgoing::to(peer).filter(|_| session.has_deadlines);
        let delivered = (
            known,
            of_peer.map_or(self.state.last_command.issued, |it| it.issued),
        );
        let len = write(self.sessions.get(idx)?, peer, created, delivered, now, out).ok()?;
        Some((len, version))
    }

    /// Handles a durable session record, whose reserved counters may now be used. A later version
    /// never reserves fewer. Spec DRV-14.
    pub(crate) fn session_persisted(&mut self, sid: Sid, version: u32) {
        if let Some(session) = self
            .sessions
            .find(&sid.0)
            .and_then(|i| self.sessions.get_mut(i))
        {
            let (awaited, reserves) = match session.awaited {
                _ if session.version == version => (version, session.reserving),
                Some(awaited) => awaited,
                None => return,
            };
            if version.wrapping_sub(awaited) <= u32::MAX / 2 {
                session.reserved = session.reserved.max(reserves);
                session.awaited = None;
            }
        }
    }

    /// Inserts a restored session.
    pub(crate) fn restore_session(
        &mut self,
        at: ContactRef,
        mut session: Session,
        version: u32,
    ) -> bool {
        session.contact = at;
        session.version = version;
        let (sid, age) = (session.sid, session.aged);
        let sending = self.contacts.get(at).and_then(|contact| contact.send);
        let sending = sending.and_then(|sid| self.sessions.get(self.sessions.find(&sid.0)?));
        let younger = sending.is_none_or(|other| age < other.aged);
        if self.sessions.find(&sid.0).is_some() || self.sessions.insert(session).is_err() {
            return false;
        }
        if let Some(contact) = self.contacts.get_mut(at) {
            contact.sessions += 1;
            if younger {
                contact.send = Some(sid);
            }
        }
        true
    }
}

fn write(
    session: &Session,
    peer: &Contact,
    created: u64,
    (known, issued): (&Known, Issued),
    now: Instant,
    out: &mut [u8],
) -> Result<usize, TooShort> {
    let mut w = RecordWriter::new(out)?;
    let bits = u8::from(session.handshake.is_initiator())
        | u8::from(session.handshake.is_open()) << 1
        | HAS_KNOWN
        | BOUND;
    let bits = bits | if peer.chosen { 0 } else { WITH_STRANGER };
    let bits = bits
        | if session.has_deadlines {
            HAS_DEADLINES
        } else {
            0
        };
    let bits = bits
        | if session.is_hybrid.is_set() {
            HYBRID
        } else {
            0
        };
    let has_issued = issued != Issued::UNKNOWN;
    let bits = bits | if has_issued { HAS_ISSUED } else { 0 };
    let terms = RespPayload {
        sid: session.peer_sid,
        terms: session.peer,
    }
    .bytes();
    w.put(&session.sid.0)?
        .put(peer.key.as_bytes())?
        .put(&[bits])?
        .put(&terms)?;
    w.put(session.ack_root.as_bytes())?
        .put(&session.h)?
        .put(&created.to_le_bytes())?;
    w.put(&session.reserving.to_le_bytes())?
        .put(&session.floor.to_le_bytes())?;
    let space = w.space(TxChain::EXPORT_LEN)?;
    session.tx.export(space.as_mut_array().ok_or(TooShort)?);
    w.put(&[u8::try_from(known.len()).unwrap_or(0)])?;
    for id in known {
        w.put(&id.0)?;
    }
    if has_issued {
        w.put(&issued.0.to_le_bytes())?;
    }
    let len = session.rx.export(now, w.remaining()).ok_or(TooShort)?;
    w.space(len)?;
    Ok(w.finish())
}

/// Reads from a session's record when it expires, in Unix seconds.
pub(crate) fn end(bytes: &[u8]) -> Option<u64> {
    let mut r = RecordReader::new(bytes)?;
    // Its sid, peer, bits and terms, the root of its proofs and the handshake's hash.
    let _before: [u8; 4 + 32 + 1 + 5 + 32 + 32] = r.array()?;
    let created = u64::from_le_bytes(r.array()?);
    Some(created.saturating_add(SESSION_LIFE.as_secs() + SESSION_GRACE.as_secs()))
}

/// Reads a session record. Counters resume at the end of the reserved block.
pub(crate) fn read<C: Suite>(bytes: &[u8], now: Instant, unix: u64) -> Option<Restored> {
    let mut r = RecordReader::new(bytes)?;
    let sid = Sid(r.array()?);
    let peer = PublicKey::from_bytes(r.array()?).ok()?;
    let bits = r.u8()?;
    let RespPayload {
        sid: peer_sid,
        terms,
    } = RespPayload::parse(&r.array::<5>()?).ok()?;
    let (ack_root, h) = (Key::new(r.array()?), r.array()?);
    let created = UnixTime::from_secs(u64::from_le_bytes(r.array()?));
    let (reserved, floor) = (r.u32()?, r.u32()?);
    let mut tx = TxChain::import(&r.array()?);
    if !tx.skip_to::<C>(reserved) {
        return None;
    }
    let mut known = Known::new();
    let count = if bits & HAS_KNOWN == 0 { 0 } else { r.u8()? };
    for _ in 0..count {
        let id = Reference(r.array()?);
        let _another_build_knew_more = known.push(id);
    }
    let issued = Issued(if bits & HAS_ISSUED == 0 { 0 } else { r.u32()? });
    let rx = RxChain::import(r.rest(), now)?;
    let age = Span::from_secs(unix.saturating_sub(created.as_secs()));
    let least_age = if bits & BOUND == 0 {
        SESSION_LIFE
    } else {
        Span::ZERO
    };
    let session = Session {
        sid,
        peer_sid,
        contact: ContactRef {
            idx: crate::bounded::Idx::NONE,
            handle: peer.handle(),
        },
        handshake: Handshake::after_restart(bits & 1 != 0, bits & 2 != 0),
        is_hybrid: IfHeap::new(bits & HYBRID != 0),
        has_deadlines: bits & HAS_DEADLINES != 0,
        created: now,
        aged: age.max(least_age),
        tx,
        rx,
        ack_root,
        h,
        unacked: 0,
        floor,
        floor_stored: floor,
        peer: terms,
        resp: super::CachedResp::NONE,
        reserved: 0,
        reserving: 0,
        awaited: None,
        version: 0,
        persist_queued: false,
    };
    Some(Restored {
        peer,
        chosen: bits & WITH_STRANGER == 0,
        issued,
        session,
        known,
    })
}
