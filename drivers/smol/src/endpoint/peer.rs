//! What an endpoint knows of one peer.

use std::net::SocketAddr;

use tom_core::api::LinkId;
use tom_core::identity::{PublicKey, XPublic};
use tom_core::link::packet::INIT_LEN;
use tom_core::link::{LinkSid, NoiseLink, rules};
use tom_core::time::{Instant, Span};

use super::outgoing::Path;

/// Addresses one peer is dialled at.
pub(super) const ADDRESSES: usize = 8;

/// An end that dialled and heard nothing for so long asks whether the other is there. It keeps the way open
/// through address translators too.
const QUIET: Span = Span::from_secs(25);
/// The wait for an answer before it asks again.
const ANSWER: Span = Span::from_secs(5);
/// Questions without an answer until the link is lost.
const QUESTIONS: u8 = 3;

/// Whether a quiet link is still there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Quiet {
    /// It was heard of lately, or the other end sees to it.
    Fine,
    /// Time to ask.
    Ask,
    /// Nobody answers.
    Lost,
}

/// The link as the node above knows it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Live {
    pub(super) link: LinkId,
    pub(super) peer: PublicKey,
    /// It was told that there is no room.
    pub(super) blocked: bool,
}

/// The session in use, as far as it says when the next one is due.
#[derive(Clone, Copy, Debug)]
struct Age {
    since: Instant,
    sent: u32,
    received: u32,
}

impl Age {
    /// Whether a new session is the one every old session is followed by. A little early, since the
    /// other end counts what was lost on the way too.
    fn is_renewed(&self, now: Instant) -> bool {
        let packets = self.sent.max(self.received);
        let hour = Span::from_secs(3_600);
        packets >= rules::RENEW_PACKETS - rules::KEY_PACKETS
            || now.since(self.since).as_millis() + hour.as_millis() >= rules::RENEW.as_millis()
    }
}

#[derive(Debug)]
pub(super) struct Peer {
    pub(super) x: XPublic,
    pub(super) noise: NoiseLink,
    /// Whom this end dials; nobody for who came by itself.
    pub(super) who: Option<PublicKey>,
    /// A link is wanted always.
    pub(super) kept: bool,
    /// A dial is to be answered until then.
    pub(super) until: Option<Instant>,
    /// The link was closed here: it is not dialled before.
    pub(super) closed: Option<Instant>,
    /// Where it may be.
    pub(super) addresses: Vec<SocketAddr>,
    /// The newest INIT to it, until a session is there.
    pub(super) init: Option<[u8; INIT_LEN]>,
    /// Where a packet that authenticated came from last.
    pub(super) path: Option<Path>,
    /// Where the handshake answered last came from: nobody has shown yet that it is there.
    pub(super) asked_from: Option<Path>,
    /// The name given in that answer. A packet to it confirms the session.
    pub(super) answered: Option<LinkSid>,
    /// The session in use, by its name at this end.
    using: Option<LinkSid>,
    /// One that was answered while this end's own handshake was answered too: nobody lost anything.
    crossed: Option<LinkSid>,
    /// The names packets to this end may carry: four at most are in use.
    pub(super) names: Vec<LinkSid>,
    age: Option<Age>,
    pub(super) live: Option<Live>,
    /// This end began the session.
    pub(super) dialed: bool,
    /// When a packet authenticated last, how often was asked since, and when.
    pub(super) heard: Instant,
    questions: u8,
    asked: Instant,
    /// When the endpoint looks at it.
    pub(super) alarm: Option<Instant>,
    pub(super) since: Instant,
}

impl Peer {
    pub(super) fn new(x: XPublic, noise: NoiseLink, now: Instant) -> Self {
        Self {
            x,
            noise,
            who: None,
            kept: false,
            until: None,
            closed: None,
            addresses: Vec::new(),
            init: None,
            path: None,
            asked_from: None,
            answered: None,
            using: None,
            crossed: None,
            names: Vec::new(),
            age: None,
            live: None,
            dialed: false,
            heard: now,
            questions: 0,
            asked: now,
            alarm: None,
            since: now,
        }
    }

    /// Somebody who asked, and has yet to show that its address is real.
    pub(super) fn is_stranger(&self) -> bool {
        !self.is_wanted() && self.path.is_none()
    }

    pub(super) fn is_wanted(&self) -> bool {
        self.kept || self.until.is_some()
    }

    /// Whether it was answered and may yet confirm.
    pub(super) fn is_answered(&self) -> bool {
        self.answered.is_some_and(|name| self.noise.owns(name))
    }

    /// When it wants to be looked at.
    pub(super) fn deadline(&self) -> Option<Instant> {
        let own = self.until.into_iter().chain(self.closed);
        let own = own.chain(self.question());
        own.chain(self.noise.deadline()).min()
    }

    /// When to ask whether the other end is there. The end that answered cannot: who dialled answers no
    /// question (NLK-12).
    fn question(&self) -> Option<Instant> {
        let asks = self.live.is_some() && self.dialed;
        // After each question there is time for the answer, however late the question was.
        let due = match self.questions {
            0 => self.heard.plus(QUIET),
            _ => self.asked.plus(ANSWER),
        };
        asks.then_some(due)
    }

    pub(super) fn quiet(&mut self, now: Instant) -> Quiet {
        if self.question().is_none_or(|at| now < at) {
            return Quiet::Fine;
        }
        if self.questions == QUESTIONS {
            self.questions = 0;
            return Quiet::Lost;
        }
        self.questions += 1;
        self.asked = now;
        Quiet::Ask
    }

    /// An empty packet, which says that this end is there, and where. Whoever was dialled answers it.
    pub(super) fn greet<'b>(
        &mut self,
        now: Instant,
        buf: &'b mut [u8],
    ) -> Option<(Path, &'b [u8])> {
        let len = self.noise.seal(now, buf, 0).ok()?;
        self.sent();
        Some((self.path?, buf.get(..len)?))
    }

    /// A packet of the session with this name authenticated: this is where the peer is now. Spec: link-noise,
    /// "On a medium". Who was dialled is reached from whatever address leads there.
    pub(super) fn heard(&mut self, now: Instant, path: Path, name: LinkSid, n: u32) {
        let local = if self.dialed { None } else { path.local };
        self.path = Some(Path { local, ..path });
        self.heard = now;
        self.questions = 0;
        if let Some(age) = &mut self.age
            && self.using == Some(name)
        {
            age.received = age.received.max(n);
        }
    }

    pub(super) fn sent(&mut self) {
        if let Some(age) = &mut self.age {
            age.sent = age.sent.saturating_add(1);
        }
    }

    /// The answer to this end's handshake came. What was answered here meanwhile crossed with it.
    pub(super) fn was_answered(&mut self, now: Instant) -> bool {
        self.crossed = self.answered;
        self.init = None;
        self.turns_over(now)
    }

    /// The first packet of a session that was answered here.
    pub(super) fn was_confirmed(&mut self, now: Instant, name: LinkSid) -> bool {
        let crossed = self.crossed.take() == Some(name);
        self.turns_over(now) && !crossed
    }

    /// Looks which session is in use now. True: an old one was and not near its end, so one of the two ends
    /// lost it, by a restart most likely, and knows nothing of what was said before.
    fn turns_over(&mut self, now: Instant) -> bool {
        let Some((name, dialed)) = self.noise.in_use() else {
            return false;
        };
        if self.using.replace(name) == Some(name) {
            return false;
        }
        let fresh = Age {
            since: now,
            sent: 0,
            received: 0,
        };
        self.dialed = dialed;
        self.init = None;
        let old = self.age.replace(fresh);
        old.is_some_and(|old| !old.is_renewed(now))
    }

    /// What goes to where a handshake came from that lost against this end's own: the peer can be reached there,
    /// and perhaps nowhere else. Spec NLK-20.
    pub(super) fn call_back(&self, from: Path) -> Option<&[u8]> {
        let new = self.places().all(|path| path.remote != from.remote);
        self.init.as_ref().filter(|_| new).map(<[u8; _]>::as_slice)
    }

    /// Where a handshake of this end goes: where the peer was last, and wherever it may be.
    pub(super) fn places(&self) -> impl Iterator<Item = Path> {
        let last = self.path;
        let others = self.addresses.iter().map(|addr| Path::from(*addr));
        let elsewhere = others.filter(move |path| last.is_none_or(|p| p.remote != path.remote));
        last.into_iter().chain(elsewhere)
    }
}
