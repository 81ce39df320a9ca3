//! The Noise sessions of one carrier, and the short header of their cells. Spec: carriers, "Sessions".
//!
//! The timers of a [`NoiseLink`] suit the internet. So its clock stands still here, and each handshake gets a new one.

use alloc::boxed::Box;
use alloc::{vec, vec::Vec};

use tom_core::entropy::Drbg;
use tom_core::identity::{Keys, PublicKey};
use tom_core::link::packet::{DATA, DATA_HEAD, DATA_OVERHEAD, POLL_MAX, RESP};
use tom_core::link::{Accept, Admit, Gate, GateConfig, Heard, LinkOutput, NoiseLink, rules};
use tom_core::time::Instant;

const STILL: Instant = Instant::ZERO;
/// A sealed cell has the lowest 15 bits of its number in place of the header of a DATA.
const HEAD: usize = 2;
const NUMBERS: u32 = 1 << 15;
/// What sealing adds to a cell's records.
pub(super) const OVERHEAD: usize = DATA_OVERHEAD - DATA_HEAD + HEAD;

pub(super) const fn is_sealed(cell: &[u8]) -> bool {
    matches!(cell, [..0x80, _, ..])
}

#[derive(Debug)]
struct Session {
    noise: Box<NoiseLink>,
    /// This end's id, once the handshake has given it one.
    sid: Option<[u8; 4]>,
    began: Instant,
    newest_received: u32,
    next_sent: u32,
}

impl Session {
    /// The packet of the handshake that is due.
    fn handshake_packet(&mut self) -> Option<Vec<u8>> {
        match self.noise.poll(&mut [0; POLL_MAX])? {
            LinkOutput::Send(packet) => Some(packet.to_vec()),
            LinkOutput::Up(_) | LinkOutput::Down => None,
        }
    }

    /// Spec CAR-5.
    fn open(&mut self, gate: &mut Gate, keys: &dyn Keys, cell: &[u8]) -> Option<Opened> {
        let (head, sealed) = cell.split_first_chunk()?;
        let lowest = self.newest_received.saturating_sub(rules::WINDOW);
        let number = lowest + u32::from(u16::from_be_bytes(*head)).wrapping_sub(lowest) % NUMBERS;
        let mut packet = [&[DATA][..], &self.sid?, &number.to_le_bytes(), sealed].concat();
        let Admit::Pass(admitted) = gate.admit(STILL, &[], &mut packet) else {
            return None;
        };
        let records = match self.noise.handle(STILL, &keys, admitted).ok()? {
            Heard::Datagram(records) => records.to_vec(),
            Heard::Nothing => Vec::new(),
        };
        self.newest_received = self.newest_received.max(number);
        Some(Opened {
            number,
            records,
            begins_session: false,
        })
    }
}

/// A cell that has authenticated.
pub(super) struct Opened {
    pub(super) number: u32,
    pub(super) records: Vec<u8>,
    /// It has confirmed a handshake that this end has answered.
    pub(super) begins_session: bool,
}

/// What a packet of a handshake has led to.
pub(super) enum Progress {
    /// This RESP is to be sent.
    Answered(Vec<u8>),
    /// The session that this end has dialled is now in use.
    Dialled,
}

#[derive(Debug)]
pub(super) struct Sessions {
    accept: Accept,
    gate: Gate,
    rng: Drbg,
    current: Option<Session>,
    /// The handshake in either direction.
    next: Option<Session>,
}

impl Sessions {
    pub(super) fn new(
        own: &PublicKey,
        peer: Option<PublicKey>,
        mut rng: Drbg,
        now: Instant,
    ) -> Self {
        Self {
            accept: peer.map_or(Accept::Anybody, Accept::Only),
            gate: Gate::new(&own.to_x(), GateConfig::COMPUTER, &rng.seed(), now),
            rng,
            current: None,
            next: None,
        }
    }

    fn new_session(&mut self, now: Instant, keys: &dyn Keys) -> Session {
        let noise = NoiseLink::new(keys.public(), self.accept, &self.rng.seed(), STILL);
        Session {
            noise: Box::new(noise),
            sid: None,
            began: now,
            newest_received: 0,
            next_sent: 0,
        }
    }

    /// Returns the INIT.
    pub(super) fn dial(
        &mut self,
        now: Instant,
        keys: &dyn Keys,
        peer: &PublicKey,
    ) -> Option<Vec<u8>> {
        let mut session = self.new_session(now, keys);
        session.noise.dial(STILL, peer);
        session.noise.tick(STILL, &keys);
        self.next.insert(session).handshake_packet()
    }

    /// Takes an INIT or a RESP.
    pub(super) fn take_handshake(
        &mut self,
        now: Instant,
        keys: &dyn Keys,
        packet: &mut [u8],
    ) -> Option<Progress> {
        // Beyond the gate's limit a handshake is dropped, and its sender repeats it.
        let Admit::Pass(admitted) = self.gate.admit(now, &[], packet) else {
            return None;
        };
        if self.next.is_none() {
            self.next = Some(self.new_session(now, keys));
        }
        let next = self.next.as_mut()?;
        next.noise.handle(STILL, &keys, admitted).ok()?;
        if let Some((sid, _)) = next.noise.in_use() {
            next.sid = Some(sid.0);
            self.use_next(now);
            return Some(Progress::Dialled);
        }
        let resp = next.handshake_packet()?;
        next.sid = resp.strip_prefix(&[RESP])?.first_chunk().copied();
        Some(Progress::Answered(resp))
    }

    fn use_next(&mut self, now: Instant) {
        self.current = self.next.take().map(|next| Session { began: now, ..next });
    }

    pub(super) fn open(&mut self, now: Instant, keys: &dyn Keys, cell: &[u8]) -> Option<Opened> {
        if let Some(current) = &mut self.current
            && let Some(opened) = current.open(&mut self.gate, keys, cell)
        {
            return Some(opened);
        }
        let opened = self.next.as_mut()?.open(&mut self.gate, keys, cell)?;
        self.use_next(now);
        Some(Opened {
            begins_session: true,
            ..opened
        })
    }

    /// The number that the next cell will have.
    pub(super) fn next_number(&self) -> u32 {
        self.current.as_ref().map_or(0, |session| session.next_sent)
    }

    pub(super) fn seal(&mut self, records: &[u8]) -> Option<Vec<u8>> {
        let session = self.current.as_mut()?;
        let mut packet = vec![0; records.len() + DATA_OVERHEAD];
        packet[DATA_HEAD..][..records.len()].copy_from_slice(records);
        session.noise.seal(STILL, &mut packet, records.len()).ok()?;
        let head = (session.next_sent % NUMBERS) as u16;
        session.next_sent += 1;
        packet.splice(..DATA_HEAD, head.to_be_bytes());
        Some(packet)
    }

    /// The peer of the session in use, and whether this end has dialled it.
    pub(super) fn peer(&self) -> Option<(PublicKey, bool)> {
        let noise = &self.current.as_ref()?.noise;
        Some((*noise.peer()?, noise.in_use()?.1))
    }

    /// Whether a link may go on sending in the session. Spec CAR-8.
    pub(super) fn is_fresh(&self, now: Instant) -> bool {
        self.current.as_ref().is_some_and(|session| {
            session.next_sent < rules::RENEW_PACKETS && now.since(session.began) < rules::RENEW
        })
    }

    /// When the session's keys are wiped.
    pub(super) fn deadline(&self) -> Option<Instant> {
        Some(self.current.as_ref()?.began.plus(rules::LIFE))
    }

    pub(super) fn end(&mut self) {
        self.current = None;
    }
}
