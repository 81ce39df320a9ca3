//! A carrier between two nodes: it opens sessions, keeps a link in them, and paces their cells. Spec: carriers.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::api::SpareLink;
use tom_core::entropy::Drbg;
use tom_core::identity::{Keys, PublicKey};
use tom_core::link::packet::{INIT, INIT_LEN, RESP, RESP_LEN};
use tom_core::time::{Instant, Span};

use super::description::Medium;
use super::framing::Framing;
use super::health::Health;
use super::link::Link;
use super::opening::{Knock, Opening, Step, first_pause, longest_pause};
use super::pacer::Pacer;
use super::path::Path;
use super::record::{Record, Terms};
use super::sessions::{OVERHEAD, Progress, Sessions, is_sealed};
use super::{Carrier, News, Reports};

/// The most cells of an opening that wait for the medium. Each of them is repeated if it is lost.
const MAX_UNSENT: usize = 4;
/// After so many tries, a peer that the user has named is reported, and any other is given up.
const MAX_DIALS: u32 = 6;
/// A KNOCK causes no dial so soon after the last one.
const DIAL_PAUSE: Span = Span::from_millis(250);
/// The pause after the core has closed a link, or has had no room for it.
const REFUSED_PAUSE: Span = Span::from_secs(60);

/// A message for anybody causes a try no more often than this, if the node has other links.
const UNKNOWN_PEER_PAUSE: Span = Span::from_secs(600);
/// An echo comes before so many further cells have left.
const ECHOES_AWAITED: usize = 8;

/// The last bytes of a cell, which tell it from all others. A KNOCK without a key is the same at both ends.
type Tail = [u8; 8];

/// What a line is lent for one call.
pub(super) struct Surroundings<'a> {
    pub(super) now: Instant,
    pub(super) keys: &'a dyn Keys,
    pub(super) reports: &'a mut Reports,
}

#[derive(Debug)]
pub(super) struct Line {
    carrier: Carrier,
    /// The same with what the peer has last said, which outlasts the link. Spec CAR-7.
    agreed: Carrier,
    last_peer: Option<PublicKey>,
    pub(super) health: Health,
    sent: VecDeque<Tail>,
    /// It tells its address to nobody who merely knocks.
    is_private: bool,
    rng: Drbg,
    framing: Framing,
    pacer: Pacer,
    sessions: Sessions,
    opening: Option<Opening>,
    /// When this end first answered the INIT of the coming session.
    answered: Option<Instant>,
    /// Whether both ends have said their TERMS in the session in use.
    has_terms: bool,
    /// Until then it ignores the peer.
    rests_until: Instant,
    unsent: VecDeque<Vec<u8>>,
    pub(super) link: Option<Link>,
    /// What the core knows of the link.
    described: Option<SpareLink>,
    is_blocked: bool,
}

impl Line {
    pub(super) fn new(
        around: &mut Surroundings<'_>,
        carrier: Carrier,
        agreed: Carrier,
        framing: Framing,
        is_private: bool,
        mut rng: Drbg,
    ) -> Self {
        let for_sessions = Drbg::new(&rng.seed(), "sessions");
        let mut line = Self {
            sessions: Sessions::new(around.keys.public(), carrier.peer, for_sessions, around.now),
            carrier,
            agreed,
            last_peer: carrier.peer,
            health: Health::new(around.now),
            sent: VecDeque::new(),
            is_private,
            rng,
            framing,
            pacer: Pacer::default(),
            opening: None,
            answered: None,
            has_terms: false,
            rests_until: around.now,
            unsent: VecDeque::new(),
            link: None,
            described: None,
            is_blocked: false,
        };
        line.seek(around);
        line
    }

    pub(super) const fn declared(&self) -> Carrier {
        self.carrier
    }

    pub(super) const fn description(&self) -> Carrier {
        self.agreed
    }

    /// The longest pause between two tries that a person would wait for.
    pub(super) fn longest_pause(&self) -> Span {
        let round_trip = self.agreed.round_trip;
        if self.agreed.is_metered {
            first_pause(&self.agreed, round_trip)
        } else {
            longest_pause(&self.agreed, round_trip)
        }
    }

    fn cell_len(&self) -> usize {
        let wanted = self.link.as_ref().map_or(0, |link| link.path.cell_len());
        self.framing.cell_len(wanted)
    }

    fn begin(&mut self, now: Instant, step: Step) {
        let measured = self.link.as_ref().map(|link| link.path.round_trip());
        let round_trip = measured.unwrap_or(self.agreed.round_trip);
        self.opening = Some(Opening::new(step, &self.agreed, round_trip, now));
    }

    /// Looks for a peer, from the start.
    fn seek(&mut self, around: &Surroundings<'_>) {
        match self.carrier.peer {
            Some(peer) => self.dial(around, peer),
            None => self.begin(around.now, Step::Knock),
        }
    }

    fn dial(&mut self, around: &Surroundings<'_>, peer: PublicKey) {
        // Only a key store that fails gives no INIT. The peer's answer to a KNOCK brings another try.
        let init = self.sessions.dial(around.now, around.keys, &peer);
        self.answered = None;
        self.begin(
            around.now,
            init.map_or(Step::Knock, |init| Step::Dial { peer, init }),
        );
    }

    fn queue(&mut self, cell: Vec<u8>) {
        if self.unsent.len() < MAX_UNSENT && !self.unsent.contains(&cell) {
            self.unsent.push_back(cell);
        }
    }

    fn queue_record(&mut self, record: Record<'_>) {
        if let Some(cell) = self.sessions.seal(&record.to_bytes()) {
            self.queue(cell);
        }
    }

    fn own_terms(&self) -> Terms {
        Terms {
            link: self.link.as_ref().map_or(0, |link| link.number),
            bytes_per_second: self.carrier.bytes_per_second,
            round_trip: self.carrier.round_trip,
            is_metered: self.carrier.is_metered,
        }
    }

    pub(super) fn input(&mut self, around: &mut Surroundings<'_>, mut bytes: &[u8]) {
        let now = around.now;
        self.health.note_input(now, bytes.len());
        while let Some(mut cell) = self.framing.next_cell(&mut bytes) {
            let is_deaf = now < self.rests_until || around.reports.is_full();
            if cell.last_chunk().is_some_and(|it| self.sent.contains(it)) {
                self.health.note_echo(now);
            } else if is_deaf || self.take_cell(around, &mut cell) {
                self.health.note_sound(now);
            } else {
                self.health.note_damage(now);
            }
        }
        self.tick(around);
    }

    /// Returns false if it is damaged.
    fn take_cell(&mut self, around: &mut Surroundings<'_>, cell: &mut [u8]) -> bool {
        if is_sealed(cell) {
            return self.take_sealed(around, cell);
        }
        if let Some(knock) = Knock::parse(cell) {
            self.take_knock(around, &knock);
            return true;
        }
        let is_whole = matches!(
            (cell.first(), cell.len()),
            (Some(&INIT), INIT_LEN) | (Some(&RESP), RESP_LEN)
        );
        self.take_handshake(around, cell);
        is_whole
    }

    /// The peer has knocked for all nodes of a bus.
    pub(super) fn take_knock_for_all(&mut self, around: &Surroundings<'_>) {
        if let Some(link) = self.link.as_ref().filter(|_| self.is_private) {
            // All guests answer together, so one answer would easily be lost.
            self.dial(around, link.peer);
        } else if around.now >= self.rests_until {
            self.opening.iter_mut().for_each(Opening::hurry);
            self.take_knock(around, &Knock(None));
        }
    }

    /// The node has a new message. `is_only_way`: it has no link at all. Spec CAR-33.
    pub(super) fn note_message(&mut self, to: &PublicKey, is_only_way: bool) {
        let pause = match self.last_peer {
            _ if is_only_way || self.link.is_some() => Span::ZERO,
            Some(peer) if peer == *to => Span::ZERO,
            Some(_) => return,
            None => UNKNOWN_PEER_PAUSE,
        };
        if let Some(opening) = &mut self.opening {
            opening.try_soon(pause);
        }
    }

    /// On a bus, the turn to answer would be over before the receipt is due.
    pub(super) fn acknowledge_now(&mut self, now: Instant) {
        self.link.iter_mut().for_each(|it| it.acknowledge_now(now));
    }

    pub(super) fn has_output(&self, at: Instant) -> bool {
        self.is_within_cell() || self.cell_due(at).is_some_and(|due| due <= at)
    }

    pub(super) fn is_within_cell(&self) -> bool {
        self.framing.has_unsent()
    }

    /// Anybody can knock, so the link stays until a handshake shows that its peer has lost it. Spec CAR-4.
    fn take_knock(&mut self, around: &Surroundings<'_>, Knock(named): &Knock) {
        let own = *around.keys.public();
        // The medium may echo.
        if *named == Some(own) {
            return;
        }
        let dials = |peer: &PublicKey| self.is_private || own.as_bytes() < peer.as_bytes();
        let Some(peer) = self.carrier.peer.or(named.filter(dials)) else {
            let name = (!self.is_private).then_some(own);
            // Two private ends would answer each other for ever.
            if name.is_some() || self.opening.is_none() {
                self.queue(Knock(name).to_bytes());
            }
            return;
        };
        match &mut self.opening {
            Some(opening) => match opening.step {
                Step::Dial { peer: dialled, .. } if dialled == peer => opening.hurry(),
                Step::Dial { .. } if around.now.since(opening.began) < DIAL_PAUSE => {}
                Step::Dial { .. } | Step::Knock | Step::Confirm => self.dial(around, peer),
            },
            None => self.dial(around, peer),
        }
    }

    fn take_handshake(&mut self, around: &Surroundings<'_>, cell: &mut [u8]) {
        let now = around.now;
        match self.sessions.take_handshake(now, around.keys, cell) {
            Some(Progress::Answered(resp)) => {
                self.answered.get_or_insert(now);
                self.queue(resp);
                if let Some(opening) = &mut self.opening {
                    opening.hold_knocks(now);
                }
            }
            Some(Progress::Dialled) => {
                self.begin_session(now);
                self.begin(now, Step::Confirm);
            }
            // The peer is there, and may have missed this end's INIT.
            None if cell.first() == Some(&INIT) => {
                self.opening.iter_mut().for_each(Opening::hurry);
            }
            None => {}
        }
    }

    fn begin_session(&mut self, now: Instant) {
        self.has_terms = false;
        self.unsent.clear();
        if let Some(link) = &mut self.link {
            link.change_session(now);
        }
    }

    /// Returns false if it does not authenticate.
    fn take_sealed(&mut self, around: &mut Surroundings<'_>, cell: &[u8]) -> bool {
        let Some(opened) = self.sessions.open(around.now, around.keys, cell) else {
            // The peer may have missed this end's restart. Spec CAR-33.
            self.opening
                .iter_mut()
                .for_each(|it| it.try_soon(Span::ZERO));
            return false;
        };
        if opened.begins_session {
            self.begin_session(around.now);
        }
        let mut records = &opened.records[..];
        while let Some(record) = Record::read(&mut records) {
            match (record, &mut self.link) {
                (Record::Terms(terms), _) => self.take_terms(around, &terms),
                (Record::Closed, _) => self.restart(around, false),
                (_, Some(link)) if self.has_terms => {
                    for frames in link.receive(around.now, opened.number, record) {
                        around.reports.push(News::Frames(link.id, frames));
                    }
                }
                _ => {}
            }
        }
        true
    }

    /// The link goes on if both ends still have it. Otherwise the responder numbers a new one. Spec CAR-7.
    fn take_terms(&mut self, around: &mut Surroundings<'_>, terms: &Terms) {
        let Some((peer, dialed)) = self.sessions.peer() else {
            return;
        };
        if !core::mem::replace(&mut self.has_terms, true) {
            let opening = self.opening.take().filter(|_| dialed);
            let asked = opening.map(|it| it.began).or(self.answered.take());
            let handshake = asked.map_or(Span::ZERO, |at| around.now.since(at));
            let link = self.link.as_ref();
            if link.is_none_or(|link| link.peer != peer || link.number != terms.link) {
                self.end_link(around, true);
                let number = if dialed {
                    terms.link
                } else {
                    self.rng.next_u64().max(1)
                };
                let mut path = Path::new(&self.own_terms(), terms, handshake, around.now);
                path.is_silent_at_rest |= matches!(self.carrier.medium, Medium::Bus(_));
                self.last_peer = Some(peer);
                self.agreed = Carrier {
                    bytes_per_second: path.declared_speed(),
                    round_trip: path.declared_round_trip(),
                    is_metered: path.is_metered,
                    ..self.carrier
                };
                let link = Link::new(around.reports.new_link_id(), number, peer, path, around.now);
                let description = *self.described.insert(link.description());
                around.reports.push(News::Up {
                    description,
                    peer,
                    dialed,
                });
                self.link = Some(link);
            }
        }
        if !dialed {
            self.queue_record(Record::Terms(self.own_terms()));
        }
    }

    /// `is_cut`: the carrier or a restart has ended it, rather than either side's decision.
    pub(super) fn end_link(&mut self, around: &mut Surroundings<'_>, is_cut: bool) {
        self.is_blocked = false;
        if let Some(link) = self.link.take() {
            self.health.note_linked(around.now);
            around.reports.push(News::Down(link.id, is_cut));
        }
    }

    fn restart(&mut self, around: &mut Surroundings<'_>, is_cut: bool) {
        self.end_link(around, is_cut);
        self.sessions.end();
        self.has_terms = false;
        self.seek(around);
    }

    /// Spec CAR-19.
    pub(super) fn say_closed(&mut self) {
        self.queue_record(Record::Closed);
    }

    /// The core wants the link no longer.
    pub(super) fn close(&mut self, around: &mut Surroundings<'_>) {
        self.say_closed();
        self.restart(around, false);
        self.rests_until = around.now.plus(REFUSED_PAUSE);
        if let Some(opening) = &mut self.opening {
            opening.hold_until(self.rests_until);
        }
    }

    /// Takes a datagram of the core. Returns whether the link is now blocked.
    pub(super) fn send(&mut self, now: Instant, datagram: &[u8]) -> bool {
        let cell_room = self.cell_len().saturating_sub(OVERHEAD);
        if let Some(link) = &mut self.link {
            link.outbox.push(now, datagram, &link.path, cell_room);
            self.is_blocked |= link.outbox.is_full(&link.path);
        }
        self.is_blocked
    }

    /// Runs the timers that are due, and reports what has changed.
    pub(super) fn tick(&mut self, around: &mut Surroundings<'_>) {
        let now = around.now;
        let cell_len = self.cell_len();
        if self.sessions.deadline().is_some_and(|at| at <= now) {
            self.sessions.end();
        }
        if self
            .link
            .as_mut()
            .is_some_and(|link| !link.tick(now, cell_len))
        {
            self.restart(around, true);
        }
        // Spec CAR-8.
        if let Some(link) = &self.link
            && self.opening.is_none()
            && !self.sessions.is_fresh(now)
            && link.cell_due(cell_len).is_some()
        {
            self.dial(around, link.peer);
        }
        self.repeat_opening(around);
        self.report(around.reports);
    }

    fn repeat_opening(&mut self, around: &mut Surroundings<'_>) {
        let Some(opening) = self.opening.as_mut().filter(|it| it.due <= around.now) else {
            return;
        };
        let has_failed = opening.tries == MAX_DIALS;
        opening.note_try(around.now);
        match opening.step.clone() {
            Step::Knock => self.queue(Knock(None).to_bytes()),
            Step::Dial { .. } if has_failed && self.carrier.peer.is_none() => {
                self.give_up_dial(around);
            }
            Step::Dial { peer, init } => {
                self.queue(init);
                if has_failed {
                    around.reports.push(News::Unanswered(peer));
                }
            }
            Step::Confirm if self.sessions.peer().is_none() => self.restart(around, true),
            Step::Confirm => self.queue_record(Record::Terms(self.own_terms())),
        }
    }

    /// The KNOCK that has named the peer may have been damaged or forged.
    fn give_up_dial(&mut self, around: &mut Surroundings<'_>) {
        if self.link.is_some() && self.has_terms && self.sessions.is_fresh(around.now) {
            self.opening = None;
        } else {
            self.restart(around, true);
        }
    }

    fn report(&mut self, reports: &mut Reports) {
        let Some(link) = &mut self.link else { return };
        self.health.repeats += core::mem::take(&mut link.repeats);
        if self.is_blocked && !link.outbox.is_full(&link.path) {
            self.is_blocked = false;
            reports.push(News::Writable(link.id));
        }
        let new = link.description();
        let differs = |a: u64, b: u64| 4 * a.abs_diff(b) > a.min(b);
        let is_outdated = self.described.is_none_or(|old| {
            differs(old.bytes_per_second.into(), new.bytes_per_second.into())
                || differs(old.round_trip.as_millis(), new.round_trip.as_millis())
        });
        if is_outdated {
            self.described = Some(new);
            reports.push(News::Changed(new));
        }
    }

    /// From when on there is a cell to send.
    fn cell_due(&self, now: Instant) -> Option<Instant> {
        let due = if self.unsent.is_empty() {
            let may_send = self.has_terms && self.sessions.is_fresh(now);
            let link = self.link.as_ref().filter(|_| may_send)?;
            link.cell_due(self.cell_len())?
        } else {
            Instant::ZERO
        };
        Some(due.max(self.pacer.free_at()))
    }

    pub(super) fn output(
        &mut self,
        around: &mut Surroundings<'_>,
        buf: &mut [u8],
    ) -> Option<usize> {
        let now = around.now;
        self.tick(around);
        if !self.framing.has_unsent() && self.cell_due(now)? <= now {
            let cell = self.unsent.pop_front().or_else(|| self.next_of_link(now))?;
            let len = self.framing.send(&cell, self.pacer.has_paused(now));
            self.pacer.note_sent(now, len, self.agreed.bytes_per_second);
            self.health.note_output(len);
            if let Some(tail) = cell.last_chunk() {
                self.sent.truncate(ECHOES_AWAITED - 1);
                self.sent.push_front(*tail);
            }
            self.report(around.reports);
        }
        self.framing.take(buf)
    }

    fn next_of_link(&mut self, now: Instant) -> Option<Vec<u8>> {
        let cell_len = self.cell_len();
        let link = self.link.as_mut()?;
        let records = link.next_cell(now, self.sessions.next_number(), cell_len);
        self.sessions.seal(&records)
    }

    /// A cell that is due already has none: the driver takes it when the medium is free.
    pub(super) fn deadline(&self, now: Instant) -> Option<Instant> {
        let deadlines = [
            self.cell_due(now).filter(|at| *at > now),
            self.opening.as_ref().map(|opening| opening.due),
            self.link
                .as_ref()
                .and_then(|link| link.deadline(self.cell_len())),
            self.sessions.deadline(),
        ];
        deadlines.into_iter().flatten().min()
    }
}
