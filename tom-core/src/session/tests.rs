//! Two ends with tables of their own, and the envelopes that pass between them.

mod contacts;
mod handshakes;
mod opening;
mod records;
mod sealing;
mod terms;
mod upkeep;

use std::vec;
use std::vec::Vec;

use super::decrypt::Decrypted;
use super::handshake::Answered;
use super::*;
use crate::crypto::Tom1;
use crate::entropy::Seed;
use crate::error::{DropReason, Refusal};
use crate::identity::{Keys, SoftKeys};
use crate::storage::{Capacities, Heap, Storage};
use crate::wire::{Body, Class, Envelope};

const NOW: Instant = Instant::from_millis(1_000_000_000);
const EXPIRY: u32 = 1_800_000_000;
const MILLISECOND: Span = Span::from_millis(1);

/// A node without links: its keys and its tables.
struct End {
    heap: Heap,
    keys: SoftKeys,
    x: XPublic,
    config: Settings,
}

/// An envelope that left, and what its sender keeps of it.
struct Sent {
    bytes: Vec<u8>,
    sealed: Sealed,
}

/// A request for content of this length, as an application makes it.
fn request(contact: ContactRef, content_len: usize) -> SealRequest {
    SealRequest {
        cover: IfHeap::default(),
        pair_key: IfHeap::default(),
        issued: IfHeap::default(),
        contact,
        content_len,
        class: Class::Normal,
        trace: false,
        expiry: EXPIRY,
        wants_ack: true,
        prekey: None,
    }
}

/// A session as it is right after its handshake.
fn session(sid: u8, contact: ContactRef) -> Session {
    Session {
        is_hybrid: IfHeap::default(),
        sid: Sid([sid; 4]),
        peer_sid: Sid([sid, 0, 0, sid]),
        contact,
        handshake: super::Handshake::AFTER_RESP,
        created: NOW,
        has_deadlines: false,
        aged: Span::ZERO,
        tx: TxChain::new(Key::new([sid; 32])),
        rx: RxChain::new(Key::new([sid ^ 0xFF; 32])),
        ack_root: Key::new([sid ^ 0x55; 32]),
        h: [sid; 32],
        unacked: 0,
        floor: 0,
        floor_stored: 0,
        peer: Terms::default(),
        resp: CachedResp::NONE,
        reserved: u32::MAX,
        reserving: 0,
        awaited: None,
        version: 0,
        persist_queued: false,
    }
}

/// Somebody's public key.
fn key(name: u8) -> PublicKey {
    *SoftKeys::from_seed([name; 32]).public()
}

impl Sessions<'_> {
    /// Somebody this node chose to talk to.
    fn chosen(&mut self, of: &PublicKey) -> ContactRef {
        self.contacts.obtain(of, None, true, &mut None).unwrap()
    }

    fn contact(&mut self, at: ContactRef) -> &mut Contact {
        self.contacts.get_mut(at).unwrap()
    }

    fn session(&mut self, sid: Sid) -> &mut Session {
        let idx = self.sessions.find(&sid.0).unwrap();
        self.sessions.get_mut(idx).unwrap()
    }

    /// Enters a session like a handshake does.
    fn enter(&mut self, session: Session) -> Idx {
        let (at, sid) = (session.contact, session.sid);
        let idx = self.sessions.insert(session).unwrap();
        let contact = self.contact(at);
        contact.sessions += 1;
        contact.send = Some(sid);
        idx
    }

    /// The sids of all sessions, oldest first.
    fn sids(&self) -> Vec<Sid> {
        self.sessions.iter().map(|(_, s)| s.sid).collect()
    }
}

impl End {
    fn new(name: u8) -> Self {
        Self::with(name, Settings::default())
    }

    fn with(name: u8, config: Settings) -> Self {
        let keys = SoftKeys::from_seed([name; 32]);
        let mut heap = Heap::with_capacities(Capacities::minimum());
        heap.seed(&Seed::new([name; 32]), 1_000);
        Self {
            heap,
            x: keys.public().to_x(),
            keys,
            config,
        }
    }

    fn tables(&mut self) -> Sessions<'_> {
        self.heap.parts().session
    }

    fn public(&self) -> PublicKey {
        *self.keys.public()
    }

    /// The tables beside what else a function wants of a node.
    fn parts(&mut self) -> (Sessions<'_>, &Settings, Me<'_, SoftKeys>) {
        let me = Me {
            keys: &self.keys,
            public: self.keys.public(),
            handle: self.keys.public().handle(),
            x: &self.x,
        };
        (self.heap.parts().session, &self.config, me)
    }

    /// Seals in a buffer of this length.
    fn seal_within(
        &mut self,
        now: Instant,
        room: usize,
        content: &[u8],
        request: SealRequest,
    ) -> Result<Sent, Refusal> {
        let mut bytes = content.to_vec();
        bytes.resize(room, 0xEE);
        let (mut tables, config, me) = self.parts();
        let sealed = tables.seal::<_, Tom1>((now, 0), config, &me, &mut bytes, request)?;
        bytes.truncate(sealed.len);
        Ok(Sent { bytes, sealed })
    }

    fn seal(&mut self, now: Instant, to: &PublicKey, content: &[u8]) -> Result<Sent, Refusal> {
        let at = self.tables().chosen(to);
        self.seal_within(now, 70_000, content, request(at, content.len()))
    }

    /// Seals a 0-RTT message that offers a session, also during a renewal.
    fn seal_offer(&mut self, now: Instant, to: &PublicKey) -> Sent {
        let at = self.tables().chosen(to);
        if !self.tables().is_renewing(at) {
            return self.seal(now, to, b"hello").unwrap();
        }
        let mut bytes = b"hello".to_vec();
        let request = request(at, bytes.len());
        bytes.resize(200, 0);
        let (mut tables, config, me) = self.parts();
        let offer = Some(Sid([0; 4]));
        let sealed = tables.seal_one_shot::<_, Tom1>(now, config, &me, &mut bytes, request, offer);
        let sealed = sealed.unwrap();
        bytes.truncate(sealed.len);
        Sent { bytes, sealed }
    }

    /// Decrypts a 0-RTT message in place.
    fn decrypt_seal(&mut self, now: Instant, bytes: &mut [u8]) -> Result<Decrypted, DropReason> {
        let head = Envelope::parse(bytes)?.head;
        let reference = crate::wire::message_id(bytes).unwrap().reference();
        let (mut tables, config, me) = self.parts();
        tables.decrypt_seal::<_, Tom1>(
            now,
            config,
            &me,
            bytes,
            &head,
            reference,
            None,
            (),
            &mut None,
        )
    }

    /// Decrypts a session message in place. `room` says whether the inbox has room.
    fn decrypt_data(
        &mut self,
        now: Instant,
        bytes: &mut [u8],
        room: bool,
    ) -> Result<DecryptedData, DataRefused> {
        let envelope = Envelope::parse(bytes)?;
        let head = envelope.head;
        let Body::Data {
            sid, n16, commit, ..
        } = envelope.body
        else {
            panic!("not a session message");
        };
        let (mut tables, _, me) = self.parts();
        let config = &Settings::default();
        tables.decrypt_data::<_, Tom1>(
            now,
            &crate::clock::Clock::default(),
            config,
            &me,
            bytes,
            &head,
            sid,
            n16,
            commit,
            room,
            |_, _, _| Ok(()),
        )
    }

    /// Decrypts a copy of a session message and returns its content.
    fn read(&mut self, now: Instant, sent: &Sent) -> Result<Vec<u8>, DataRefused> {
        let mut bytes = sent.bytes.clone();
        let decrypted = self.decrypt_data(now, &mut bytes, true)?;
        Ok(bytes[decrypted.content].to_vec())
    }

    fn on_resp(&mut self, now: Instant, resp: &CachedResp) -> Result<Answered, DropReason> {
        let (mut tables, config, me) = self.parts();
        tables.on_resp::<_, Tom1>(
            now,
            config,
            &me,
            resp.expiry,
            resp.reference,
            resp.sid,
            &resp.noise,
        )
    }
}

/// Sends `b` a 0-RTT message that offers a session, and returns the RESP, if any.
fn offer(a: &mut End, b: &mut End, now: Instant) -> Option<CachedResp> {
    let sent = a.seal_offer(now, &b.public());
    let decrypted = b.decrypt_seal(now, &mut sent.bytes.clone()).unwrap();
    decrypted.answer.map(|sid| b.tables().session(sid).resp)
}

/// A whole handshake begun by `a`: the sid of each.
fn meet(a: &mut End, b: &mut End, now: Instant) -> (Sid, Sid) {
    let resp = offer(a, b, now).unwrap();
    let sid = a.on_resp(now, &resp).unwrap().sid;
    let theirs = a.tables().session(sid).peer_sid;
    (sid, theirs)
}

#[test]
fn one_handshake_gives_both_ends_the_same_session() {
    let (mut a, mut b) = (End::new(1), End::new(2));
    let (ours, theirs) = meet(&mut a, &mut b, NOW);
    let (mut left, mut right) = (a.tables(), b.tables());
    let (left, right) = (left.session(ours), right.session(theirs));
    assert_eq!((left.peer_sid, right.peer_sid), (theirs, ours));
    assert_eq!(left.h, right.h);
    assert_eq!(left.ack_root.as_bytes(), right.ack_root.as_bytes());
    assert!(left.handshake.is_initiator() && !right.handshake.is_initiator());
    // The answer proves the responder; the initiator has shown nothing yet.
    assert!(left.handshake.is_open() && !right.handshake.is_open());
    assert_eq!((left.dir_out(), left.dir_in()), (0, 1));
    assert_eq!((right.dir_out(), right.dir_in()), (1, 0));
    assert!(!left.handshake.has_resp() && right.handshake.has_resp());

    for (from, to, sid, text) in [(1, 2, theirs, "there"), (2, 1, ours, "and back")] {
        let (from, to) = if from < to {
            (&mut a, &mut b)
        } else {
            (&mut b, &mut a)
        };
        let sent = from.seal(NOW, &to.public(), text.as_bytes()).unwrap();
        let mut bytes = sent.bytes.clone();
        let decrypted = to.decrypt_data(NOW, &mut bytes, true).unwrap();
        assert_eq!(&bytes[decrypted.content], text.as_bytes());
        assert_eq!(decrypted.sid, sid);
        assert_eq!(decrypted.secret, Some(sent.sealed.secret));
        assert_eq!(decrypted.confirmed, to.public() == key(2));
    }
    let mut tables = b.tables();
    let session = tables.session(theirs);
    assert!(session.handshake.is_open() && !session.handshake.has_resp());
}

#[test]
fn an_age_counts_what_passed_before_this_process() {
    let mut end = End::new(1);
    let mut tables = end.tables();
    let at = tables.chosen(&key(2));
    let mut old = session(1, at);
    assert_eq!(old.age(NOW), Span::ZERO);
    old.aged = Span::from_secs(70);
    assert_eq!(old.age(NOW), Span::from_secs(70));
    assert_eq!(old.age(NOW.plus(Span::from_secs(5))), Span::from_secs(75));
    old.aged = Span::from_millis(u64::MAX);
    assert_eq!(old.age(NOW.plus(MILLISECOND)).as_millis(), u64::MAX);
}
