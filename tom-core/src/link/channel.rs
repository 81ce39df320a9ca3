//! The channel to one peer.

mod opening;
mod timing;

use core::marker::PhantomData;

use super::cipher::TxError;
use super::dial::{Dial, Remote};
use super::gate::Admitted;
use super::packet::{LinkSid, Mac1, Packet, RESP_LEN};
use super::reject::Reject;
use super::rules;
use super::session::{Decrypted, Role, Session};
use crate::crypto::{Suite, Tom1};
use crate::entropy::{Drbg, Seed};
use crate::identity::{Keys, PublicKey, XPublic};
use crate::time::Instant;

/// Whose handshakes a link answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Accept {
    /// The link answers no handshakes, and only dials.
    Nobody,
    /// The link answers only this peer's handshakes.
    Only(PublicKey),
    /// The link answers anyone's handshakes. It belongs to the peer that completed the latest one.
    Anybody,
}

/// The result of handling a packet. Spec LNK-1.
#[derive(Debug, PartialEq, Eq)]
pub enum Heard<'b> {
    /// A handshake packet or a keepalive.
    Nothing,
    /// A datagram from the peer, decrypted in place. It holds link frames for the core.
    Datagram(&'b mut [u8]),
}

/// What the driver must do next.
#[derive(Debug, PartialEq, Eq)]
pub enum LinkOutput<'b> {
    /// Send this packet to the peer.
    Send(&'b [u8]),
    /// The link can now carry datagrams to this authenticated peer.
    Up(PublicKey),
    /// The link can no longer carry datagrams.
    Down,
}

/// Why a datagram was not sealed. The link is unchanged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SealError {
    /// There is no session. Wait for [`LinkOutput::Up`].
    Down,
    /// The session's counters are used up, and the next session is not ready.
    Spent,
    /// The buffer is too short for the datagram plus 25 bytes of overhead.
    Short,
}

/// The state of the outgoing handshake.
#[derive(Debug)]
#[expect(
    clippy::large_enum_variant,
    reason = "one per link, and there is no heap to move it to"
)]
enum Dialling {
    Idle,
    /// The handshake starts at this time.
    Waiting(Instant),
    Flying(Dial),
}

/// A handshake answered and not yet confirmed by a first DATA. Spec NLK-12.
#[derive(Debug)]
struct Answered {
    session: Session,
    resp: [u8; RESP_LEN],
    since: Instant,
}

/// The channel to one peer. It holds a handshake in each direction, the current session and the
/// previous one. Spec NLK-24.
///
/// The link does not own the private key. Calls that need it take it as an argument, so the node
/// and its links can share it.
#[derive(Debug)]
pub struct NoiseLink<C: Suite = Tom1> {
    own: PublicKey,
    own_x: XPublic,
    accept: Accept,
    /// The peer to dial: the one the driver named, or the last one that had a session. Caches the
    /// static-static agreement of a peer known in advance.
    remote: Option<Remote>,
    /// Whether to dial whenever the link is down.
    keep: bool,
    drbg: Drbg,
    /// An instant, and the wall time in milliseconds at that instant.
    clock: Option<(Instant, u64)>,
    now: Instant,
    dialling: Dialling,
    /// INITs sent since the last success; sets the pause between them.
    sends: u32,
    /// Handshakes begun since the last success.
    handshakes: u32,
    answered: Option<Answered>,
    current: Option<Session>,
    previous: Option<Session>,
    /// The newest handshake time seen, and whose it was. Spec NLK-11.
    newest: Option<(PublicKey, u64)>,
    /// The peer last reported to the driver as up.
    reported: Option<PublicKey>,
    send_resp: bool,
    send_init: bool,
    send_empty: bool,
    suite: PhantomData<C>,
}

impl<C: Suite> NoiseLink<C> {
    /// Creates a link for the identity `own`. It starts down, and draws from the stream "link".
    /// Every link needs its own seed: two links with one seed would draw the same ephemeral keys.
    #[must_use]
    pub fn new(own: &PublicKey, accept: Accept, seed: &Seed, now: Instant) -> Self {
        let own_x = own.to_x();
        let remote = match accept {
            Accept::Only(peer) => Some(Remote::new(peer)),
            Accept::Nobody | Accept::Anybody => None,
        };
        Self::with_remote((own, own_x), accept, remote, seed, now)
    }

    /// Like [`new`](Self::new), for a caller that has the keys' X25519 forms. Without a peer it accepts anybody.
    #[doc(hidden)]
    #[must_use]
    pub fn of_converted(
        own: (&PublicKey, XPublic),
        peer: Option<(PublicKey, XPublic)>,
        seed: &Seed,
        now: Instant,
    ) -> Self {
        let accept = peer.map_or(Accept::Anybody, |(public, _)| Accept::Only(public));
        let remote = peer.map(|(public, x)| Remote {
            public,
            x,
            ss: None,
        });
        Self::with_remote(own, accept, remote, seed, now)
    }

    #[inline(always)]
    fn with_remote(
        (own, own_x): (&PublicKey, XPublic),
        accept: Accept,
        remote: Option<Remote>,
        seed: &Seed,
        now: Instant,
    ) -> Self {
        Self {
            own: *own,
            own_x,
            accept,
            remote,
            keep: false,
            drbg: Drbg::new(seed, "link"),
            clock: None,
            now,
            dialling: Dialling::Idle,
            sends: 0,
            handshakes: 0,
            answered: None,
            current: None,
            previous: None,
            newest: None,
            reported: None,
            send_resp: false,
            send_init: false,
            send_empty: false,
            suite: PhantomData,
        }
    }

    /// Dials `peer` at the next tick, and again whenever the link goes down. Ends any session with
    /// another peer.
    pub fn dial(&mut self, now: Instant, peer: &PublicKey) {
        self.pass_time(now);
        self.keep = true;
        if self
            .current
            .as_ref()
            .is_some_and(|session| session.peer != *peer)
        {
            self.drop_sessions();
        }
        if self
            .remote
            .as_ref()
            .is_none_or(|remote| remote.public != *peer)
        {
            self.remote = Some(Remote::new(*peer));
            self.dialling = Dialling::Idle;
        }
        if self.current.is_none() {
            self.want_dial(now);
        }
    }

    /// Changes whose handshakes the link answers.
    #[doc(hidden)]
    pub const fn set_accept(&mut self, accept: Accept) {
        self.accept = accept;
    }

    /// Ends all sessions and handshakes, and stops dialling. Nothing is sent, so the peer notices
    /// by a timeout.
    pub fn hang_up(&mut self) {
        self.keep = false;
        self.dialling = Dialling::Idle;
        self.answered = None;
        self.drop_sessions();
    }

    /// Sets the wall time in milliseconds, which protects the link's handshakes against replay. The
    /// link also works without it.
    pub fn clock(&mut self, now: Instant, unix_ms: u64) {
        self.clock = Some((now, unix_ms));
    }

    /// Mixes fresh entropy into the link's stream.
    pub fn reseed(&mut self, seed: &Seed) {
        self.drbg.reseed(seed);
    }

    /// The peer, while the link is up.
    #[must_use]
    pub fn peer(&self) -> Option<&PublicKey> {
        self.current.as_ref().map(|session| &session.peer)
    }

    /// This end's id for the current session, and whether this end initiated it.
    #[must_use]
    pub fn in_use(&self) -> Option<(LinkSid, bool)> {
        let session = self.current.as_ref()?;
        Some((session.ours, session.role == Role::Initiator))
    }

    /// A value that is unique to the current session and the same at both ends.
    #[cfg(test)]
    pub(super) fn session_id(&self) -> Option<[u8; 32]> {
        self.current.as_ref().map(Session::id)
    }

    /// Whether one of this link's sessions or handshakes uses this id.
    #[must_use]
    pub fn owns(&self, sid: LinkSid) -> bool {
        let sessions = [
            self.current.as_ref(),
            self.previous.as_ref(),
            self.answered.as_ref().map(|answered| &answered.session),
        ];
        let flying = matches!(&self.dialling, Dialling::Flying(dial) if dial.ours == sid);
        flying
            || sessions
                .into_iter()
                .flatten()
                .any(|session| session.ours == sid)
    }

    /// Handles a packet that passed the [`Gate`](super::Gate). An error leaves the link unchanged.
    ///
    /// # Errors
    /// [`Reject`]: why the packet was not used.
    pub fn handle<'b, K: Keys>(
        &mut self,
        now: Instant,
        keys: &K,
        admitted: Admitted<'b>,
    ) -> Result<Heard<'b>, Reject> {
        let now = self.pass_time(now);
        let Admitted { packet, bytes } = admitted;
        match packet {
            Packet::Init { from, mac1 } | Packet::Init2 { from, mac1, .. } => {
                self.on_init(now, keys, from, mac1, bytes)?;
            }
            Packet::Resp { from, to, .. } => self.on_resp(now, keys, from, to, bytes)?,
            Packet::Cookie {
                to,
                cookie,
                difficulty,
            } => {
                self.on_cookie(now, to, cookie, difficulty)?;
            }
            Packet::Data { to, n } => {
                let datagram = self.on_data(now, to, n, bytes)?;
                if !datagram.is_empty() {
                    return Ok(Heard::Datagram(datagram));
                }
            }
        }
        Ok(Heard::Nothing)
    }

    /// Seals the `len` bytes at `buf[DATA_HEAD..]` in place as a DATA packet, and returns its
    /// length. `buf` must be at least [`DATA_OVERHEAD`](super::packet::DATA_OVERHEAD) bytes longer
    /// than `len`.
    ///
    /// # Errors
    /// [`SealError`]. The link is then unchanged.
    pub fn seal(&mut self, now: Instant, buf: &mut [u8], len: usize) -> Result<usize, SealError> {
        let now = self.pass_time(now);
        let session = self.current.as_mut().ok_or(SealError::Down)?;
        let whole = session
            .seal::<C>(now, buf, len)
            .map_err(|error| match error {
                TxError::Spent => SealError::Spent,
                TxError::Short => SealError::Short,
            })?;
        self.look_ahead(now);
        Ok(whole)
    }

    fn on_data<'b>(
        &mut self,
        now: Instant,
        to: LinkSid,
        n: u32,
        bytes: &'b mut [u8],
    ) -> Result<&'b mut [u8], Reject> {
        let is = |session: &&mut Session| session.ours == to;
        let Decrypted { datagram, answer } = if let Some(session) = self.current.as_mut().filter(is)
        {
            session.open::<C>(now, n, bytes)?
        } else if let Some(session) = self.previous.as_mut().filter(is) {
            session.open::<C>(now, n, bytes)?
        } else if let Some(answered) = &mut self.answered
            && answered.session.ours == to
        {
            let decrypted = answered.session.open::<C>(now, n, bytes)?;
            // NLK-12: the first DATA proves that the peer is live and has the session.
            if let Some(answered) = self.answered.take() {
                self.send_resp = false;
                self.install(now, answered.session);
            }
            decrypted
        } else {
            return Err(Reject::UnknownSid);
        };
        self.send_empty |= answer;
        self.look_ahead(now);
        Ok(datagram)
    }

    /// Installs a session as the current one, or as the previous one if it lost to a crossed
    /// session.
    fn install(&mut self, now: Instant, mut session: Session) {
        session.born = now;
        let same = self
            .current
            .as_ref()
            .is_some_and(|current| current.peer == session.peer);
        if !same {
            self.drop_sessions();
        }
        if self
            .remote
            .as_ref()
            .is_none_or(|remote| remote.public != session.peer)
        {
            self.remote = Some(Remote::new(session.peer));
        }
        self.dialling = Dialling::Idle;
        self.send_init = false;
        self.sends = 0;
        self.handshakes = 0;

        let Some(current) = self.current.take() else {
            self.current = Some(session);
            return;
        };
        // NLK-21: both ends see the same two sessions and choose the same one. If the peer has
        // already used the current session, its new handshake means that it restarted.
        let crossed = !current.confirmed
            && current.role != session.role
            && now.since(current.born) <= rules::CROSSED;
        let (used, mut spare) = if crossed && current.before(&session) {
            (current, session)
        } else {
            (session, current)
        };
        // Packets of the replaced session may still be in flight.
        spare.heard = now;
        self.current = Some(used);
        self.previous = Some(spare);
    }

    fn drop_sessions(&mut self) {
        self.current = None;
        self.previous = None;
        self.send_empty = false;
    }

    /// Draws an id that no session or handshake of this link uses.
    fn draw_sid(&mut self) -> LinkSid {
        let mut sid = LinkSid(self.drbg.array());
        // At most four are in use.
        for _ in 0..4 {
            if !self.owns(sid) {
                break;
            }
            sid = LinkSid(u32::from_le_bytes(sid.0).wrapping_add(1).to_le_bytes());
        }
        sid
    }

    fn is_copy(&self, init: Mac1) -> bool {
        [&self.current, &self.previous]
            .into_iter()
            .flatten()
            .any(|session| session.init == init)
    }
}
