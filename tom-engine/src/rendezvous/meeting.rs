//! The attempt to meet one peer. Spec: rendezvous, "Cards and checks".

use alloc::vec::Vec;

use tom_core::entropy::Drbg;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};
use tom_core::wire::punch::check;

use super::punch::{Budgets, Path, Punch};
use super::record::{Card, Secret, Token};
use super::task::{Task, pause};
use super::{Action, BoardAnswer, Progress, Slot, Surroundings};

/// The board forgets a record after about two hours.
const RENEW_EVERY: Span = Span::from_secs(3_600);
/// The board may lose a card that it has confirmed. So for a while after news the card is written again, at pauses that
/// double, or triple if several peers are sought. Those share the first.
const FIRST_REPEAT: Span = Span::from_secs(15);
const REPEAT_FOR: Span = Span::from_secs(300);
const FIRST_RETRY: Span = Span::from_secs(30);
const CONNECT_EVERY: Span = Span::from_secs(3);
/// A peer that has not answered for so long is reported as away.
const AWAY_AFTER: Span = Span::from_secs(30);
/// The user's messages make the reads frequent again, but not for ever if a program writes all the time.
const HURRY_EVERY: Span = Span::from_secs(600);
/// After so many new cards without a link, further ones no longer make the reads frequent. So a peer that keeps
/// writing takes only its share.
const MAX_URGENT_CARDS: u8 = 16;

#[derive(Debug)]
pub(super) struct Meeting {
    pub(super) peer: PublicKey,
    secret: Secret,
    is_dialler: bool,
    check_token: Token,
    /// That of this node's card.
    token: Token,
    theirs: Option<Card>,
    pub(super) read: Task,
    /// `None` until the first read has shown what to answer, and where this node is.
    pub(super) write: Option<Task>,
    punch: Option<Punch>,
    began: Instant,
    last_news: Instant,
    urgent_cards: u8,
    renew_at: Instant,
    retry_pause: Span,
    /// An answer has brought no link.
    has_failed: bool,
    next_connect: Instant,
}

impl Meeting {
    pub(super) fn new(peer: PublicKey, around: &Surroundings<'_>, rng: &mut Drbg) -> Option<Self> {
        let secret = Secret::of_pair(around.keys, &peer)?;
        let now = around.now;
        Some(Self {
            peer,
            is_dialler: around.keys.public().as_bytes() < peer.as_bytes(),
            check_token: secret.check_token(around.time),
            secret,
            token: rng.array(),
            theirs: None,
            read: Task::at(now),
            write: None,
            punch: None,
            began: now,
            last_news: now,
            urgent_cards: 0,
            renew_at: next_renewal(now, rng),
            retry_pause: FIRST_RETRY,
            has_failed: false,
            next_connect: now,
        })
    }

    fn is_answered(&self) -> bool {
        self.theirs
            .as_ref()
            .is_some_and(|card| card.saw == self.token)
    }

    pub(super) fn progress(&self, now: Instant) -> Progress {
        let is_there = self.is_answered() || now.since(self.began) < AWAY_AFTER;
        match (is_there, self.has_failed) {
            (false, _) => Progress::Away,
            (true, true) => Progress::NoPath,
            (true, false) => Progress::Looking,
        }
    }

    fn hurry(&mut self, now: Instant) {
        self.last_news = now;
        self.read.hasten(now);
    }

    pub(super) fn note_interest(&mut self, now: Instant) {
        if now.since(self.last_news) >= HURRY_EVERY {
            self.hurry(now);
        }
    }

    /// What has failed may work from here.
    pub(super) fn note_moved(&mut self, now: Instant, rng: &mut Drbg) {
        self.has_failed = false;
        self.retry_pause = FIRST_RETRY;
        self.hurry(now);
        self.renew(now, rng);
    }

    fn rewrite(&mut self, now: Instant) {
        if let Some(write) = &mut self.write {
            write.hasten(now);
        }
    }

    /// Spec RDV-7, RDV-13.
    fn renew(&mut self, now: Instant, rng: &mut Drbg) {
        if self.is_answered() {
            self.began = now;
            self.hurry(now);
        } else {
            self.has_failed = false;
        }
        self.token = rng.array();
        self.urgent_cards /= 2;
        self.renew_at = next_renewal(now, rng);
        self.rewrite(now);
    }

    pub(super) fn start_read(&mut self, around: &Surroundings<'_>) -> Action {
        let check_token = self.secret.check_token(around.time);
        if check_token != self.check_token {
            // The day has changed, and with it both slots.
            self.check_token = check_token;
            self.rewrite(around.now);
        }
        let slot = self.secret.slot(&self.peer, around.time);
        self.read.start(slot, around.now);
        Action::Read(slot)
    }

    pub(super) fn start_write(&mut self, around: &Surroundings<'_>, mut card: Card) -> Action {
        card.signal.token = self.token;
        if let Some(theirs) = &self.theirs {
            card.saw = theirs.signal.token;
        }
        let slot = self.secret.slot(around.keys.public(), around.time);
        self.write
            .insert(Task::at(around.now))
            .start(slot, around.now);
        Action::Write(slot, card.seal(&slot))
    }

    /// `sought` is the number of meetings that share the board.
    pub(super) fn take_answer(
        &mut self,
        now: Instant,
        slot: Slot,
        answer: &BoardAnswer,
        sought: usize,
        rng: &mut Drbg,
    ) {
        let is_silent = *answer == BoardAnswer::Silent;
        if let Some(write) = self.write.as_mut().filter(|write| write.awaits(slot)) {
            let quiet = now.since(self.last_news);
            let wait = if is_silent {
                pause(quiet, sought)
            } else if quiet < REPEAT_FOR {
                (quiet.times(sought.min(2) as u64)).max(FIRST_REPEAT.times(sought as u64))
            } else {
                RENEW_EVERY
            };
            write.finish(now, wait);
        }
        if !self.read.awaits(slot) {
            return;
        }
        if !is_silent && self.write.is_none() {
            self.write = Some(Task::at(now));
            self.began = now;
        }
        if let Some(card) = answer.record().and_then(|it| Card::open(&slot, it)) {
            self.take_card(now, card, rng);
        }
        self.read
            .finish(now, pause(now.since(self.last_news), sought));
    }

    /// Spec RDV-9.
    fn take_card(&mut self, now: Instant, card: Card, rng: &mut Drbg) {
        let was_answered = self.is_answered();
        let token = card.signal.token;
        let earlier = self.theirs.replace(card);
        let has_new_token = earlier.is_none_or(|earlier| earlier.signal.token != token);
        if has_new_token {
            self.rewrite(now);
        } else if was_answered || !self.is_answered() {
            return;
        }
        if self.urgent_cards < MAX_URGENT_CARDS {
            self.urgent_cards += 1;
            self.last_news = now;
        }
        self.punch = Some(Punch::new(now, self.is_answered(), rng));
    }

    pub(super) fn run(
        &mut self,
        now: Instant,
        ours: &Card,
        budgets: &mut Budgets,
        rng: &mut Drbg,
    ) -> Vec<Action> {
        if self.punch.take_if(|punch| punch.end <= now).is_some() && self.is_answered() {
            self.has_failed = true;
            self.renew_at = now.plus(self.retry_pause);
            self.retry_pause = self.retry_pause.times(2).min(RENEW_EVERY);
        }
        if self.punch.is_none() && self.renew_at <= now {
            self.renew(now, rng);
        }
        let (Some(punch), Some(theirs)) = (&mut self.punch, &self.theirs) else {
            return Vec::new();
        };
        let mut signal = ours.signal;
        signal.token = self.token;
        let mut paths = punch.checks(now, theirs, budgets);
        paths.extend(punch.search(now, [signal, theirs.signal], budgets, rng));
        paths.into_iter().map(|path| self.check(path)).collect()
    }

    pub(super) fn deadline(&self) -> Instant {
        self.punch.as_ref().map_or(self.renew_at, Punch::deadline)
    }

    const fn check(&self, path: Path) -> Action {
        Action::Check(path, check(self.check_token, self.is_dialler))
    }

    pub(super) fn expects(&self, bytes: &[u8]) -> bool {
        bytes == check(self.check_token, !self.is_dialler)
    }

    /// Spec RDV-10.
    pub(super) fn take_check(
        &mut self,
        now: Instant,
        path: Path,
        budgets: &mut Budgets,
    ) -> Option<Action> {
        if !self.is_dialler {
            if let Some(punch) = &mut self.punch {
                punch.heard = Some(path);
            }
            return budgets.checks.take(now).then(|| self.check(path));
        }
        // A handshake is far longer than a check, so one that is replayed with a false source must not bring many.
        if self.punch.is_none() || now < self.next_connect {
            return None;
        }
        self.next_connect = now.plus(CONNECT_EVERY);
        Some(Action::Connect(self.peer, path))
    }
}

/// At random, so that the cards for friends who left together are not written together.
fn next_renewal(now: Instant, rng: &mut Drbg) -> Instant {
    let longest = RENEW_EVERY.as_millis();
    now.plus(Span::from_millis(longest - rng.below(longest / 4)))
}
