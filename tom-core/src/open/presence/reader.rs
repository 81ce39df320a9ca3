//! Asks the observers of an identity, each over a link of its own. Spec: presence, "Reading".

use super::entry::{Claims, same_anchor};
use super::{Attendance, DAY_SECS, READINGS, send};
use crate::api::Event;
use crate::context::{Context, Step, full};
use crate::egress::LinkRef;
use crate::error::{Refusal, TableName};
use crate::identity::PublicKey;
use crate::open::ring::{self, point};
use crate::policy::median;
use crate::routing;
use crate::time::{Instant, Span, UnixTime};
use crate::wire::Handle;
use crate::wire::open::{Claim, Presence, RoleFrame};

const STEP: Span = Span::from_millis(250);
/// The time for which NEAR runs before the first observer is dialled, and the shortest reading. A small ring
/// needs neither.
const HEAD_START: Span = Span::from_millis(1_500);
const SHORTEST: Span = Span::from_secs(3);
/// The interval between questions to one member.
const AGAIN: Span = Span::from_millis(1_500);
/// The limits for one member and for the reading. Spec PRS-13.
const PATIENCE: Span = Span::from_secs(5);
const LONGEST: Span = Span::from_secs(30);
const MOST: usize = 32;
/// The random members through which the observers are also sought.
const SCOUTS: usize = 2;

/// What the observers of an identity have said.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct AnchorReport {
    /// The highest version that the owner is known to have signed, or 0 if no anchor was found.
    pub version: u32,
    /// The anchor's state at `version`.
    pub state: [u8; 32],
    /// The start of the day on which the owner was first seen. For this and `days`, the node has only the observers'
    /// word.
    pub known_since: Option<UnixTime>,
    /// The number of days on which the owner was seen.
    pub days: u16,
    /// The start of the day of the owner's current claim to be present.
    pub last_seen: Option<UnixTime>,
    /// How many observers answered. If none did, the report says nothing.
    pub answered: u8,
    /// How many of the observers that answered hold the reported version and state.
    pub agree: u8,
    /// Whether there is an anchor, and most of those who answered hold it. Its owner does not count.
    pub confirmed: bool,
    /// Two claims of one version with different states. Anybody can check them with [`Claim::is_signed`].
    pub evidence: Option<[Claim; 2]>,
}

#[derive(Clone, Copy, Debug)]
struct Answer {
    first: u16,
    days: u16,
    /// The version that it holds, if the state is the one that the reader saw first.
    holds: Option<u32>,
    has_evidence: bool,
}

#[derive(Clone, Copy, Debug)]
struct Asked {
    position: u64,
    handle: Handle,
    since: Instant,
    sent: Option<Instant>,
    scout: bool,
    answer: Option<Answer>,
}

impl Asked {
    fn is_silent(&self, now: Instant) -> bool {
        self.answer.is_none() && now.since(self.since) >= PATIENCE
    }
}

#[derive(Clone, Debug)]
pub(super) struct Reading {
    key: PublicKey,
    /// `None` until its first step.
    started: Option<Instant>,
    asked: heapless::Vec<Asked, MOST>,
    claims: Claims,
    /// `None` until it has ended.
    report: Option<AnchorReport>,
}

keyed! { Reading, |reading| -> [u8; 32] { *reading.key.as_bytes() } }

impl Reading {
    fn merge(&mut self, told: &Presence, today: u16) -> Answer {
        self.claims.merge(told, today);
        let [current, _, last] = told.claims;
        let same = current
            .zip(self.claims.current)
            .filter(|(a, b)| same_anchor(a, b));
        Answer {
            first: told.first,
            days: told.days,
            holds: same.map(|(claim, _)| claim.version),
            has_evidence: last.is_some(),
        }
    }

    fn add(&mut self, position: u64, handle: Handle, since: Instant, scout: bool) {
        if self.asked.iter().all(|asked| asked.position != position) {
            let _room = self.asked.push(Asked {
                position,
                handle,
                since,
                sent: None,
                scout,
                answer: None,
            });
        }
    }

    /// Asks whoever is due. When the reading is over, returns the positions of the observers. Spec PRS-13.
    fn step(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        ring: &mut ring::Ring<'_>,
    ) -> Option<heapless::Vec<u64, 8>> {
        let (now, target, small) = (cx.now, point(self.key.handle()), ring.is_small());
        if self.started.is_none() && !small {
            ring::survey(ring, cx, target, None);
            for (position, handle) in (0..SCOUTS).filter_map(|_| ring.members.draw(ring.rng, now)) {
                self.add(position, handle, now, true);
            }
        }
        let age = now.since(*self.started.get_or_insert(now));
        let wanted = ring.members.observers_of(target, |position| {
            let asked = self.asked.iter().find(|asked| asked.position == position);
            asked.map_or(!self.asked.is_full(), |asked| !asked.is_silent(now))
        });
        for (position, handle) in wanted.iter().filter(|_| small || age >= HEAD_START) {
            self.add(*position, *handle, now, false);
        }
        let all = self.asked.iter_mut();
        for asked in all.filter(|asked| asked.answer.is_none() && !asked.is_silent(now)) {
            if asked.sent.is_none_or(|at| now.since(at) >= AGAIN)
                && let Some(at) = ring::reach_member(ring, cx, routing, asked.position)
            {
                if asked.sent.replace(now).is_none() && asked.scout {
                    ring::survey(ring, cx, target, Some(at));
                }
                ring::ask_who_is_near(ring, cx, at, target);
                send(cx, ring, at, RoleFrame::PresenceAsk(*self.key.as_bytes()));
            }
        }
        let answered = |position| {
            self.asked
                .iter()
                .any(|asked| asked.position == position && asked.answer.is_some())
        };
        let complete = wanted.iter().all(|(position, _)| answered(*position))
            && (small && !wanted.is_empty() || age >= SHORTEST);
        (complete || age >= LONGEST).then(|| wanted.iter().map(|(position, _)| *position).collect())
    }

    /// An owner is no witness of its own anchor. Spec MRT-5.
    fn is_confirmed(&self, version: u32, me: Handle, own: Option<Answer>) -> bool {
        let owner = self.key.handle();
        let others = self.asked.iter().filter(|asked| asked.handle != owner);
        let witnesses = others
            .filter_map(|asked| asked.answer)
            .chain(own.filter(|_| me != owner));
        let holders = witnesses
            .clone()
            .filter(|answer| answer.holds == Some(version));
        version > 0 && 2 * holders.count() > witnesses.count()
    }

    /// Spec PRS-14.
    fn conclude(&self, me: Handle, own: Option<Answer>) -> AnchorReport {
        let answers = self.asked.iter().filter_map(|asked| asked.answer);
        let answers = answers.chain(own);
        let entries = answers.clone().filter(|answer| answer.days > 0);
        let current = self.claims.current;
        let start = |day: u16| UnixTime::from_secs(u64::from(day) * DAY_SECS);
        let (version, state) = current
            .filter(|claim| claim.version > 0)
            .map(|claim| (claim.version, claim.state))
            .unwrap_or_default();
        AnchorReport {
            version,
            state,
            known_since: current
                .and(median::<_, MOST>(
                    entries.clone().map(|answer| answer.first),
                ))
                .map(start),
            days: current
                .and(median::<_, MOST>(entries.map(|answer| answer.days)))
                .unwrap_or(0),
            last_seen: current.map(|claim| start(claim.day)),
            answered: answers.clone().count() as u8,
            agree: answers
                .filter(|answer| answer.holds == Some(version))
                .count() as u8,
            confirmed: self.is_confirmed(version, me, own),
            evidence: self.claims.evidence,
        }
    }
}

impl Attendance<'_> {
    fn reading(&self, key: &PublicKey) -> Option<&Reading> {
        self.readings.by_key(key.as_bytes())
    }

    pub(crate) fn report(&self, key: &PublicKey) -> Option<AnchorReport> {
        self.reading(key)?.report
    }

    /// The members that answered in the latest reading of a key.
    pub(super) fn answered(&self, key: &PublicKey) -> impl Iterator<Item = Handle> + use<'_> {
        self.reading(key)
            .into_iter()
            .flat_map(|reading| &reading.asked)
            .filter(|asked| asked.answer.is_some())
            .map(|asked| asked.handle)
    }

    /// Starts a reading, unless one of this key is under way. The oldest report makes room.
    pub(crate) fn read_anchor(&mut self, cx: &Context<'_>, key: PublicKey) -> Step {
        cx.unix().ok_or(Refusal::NoClock)?;
        if self
            .reading(&key)
            .is_some_and(|reading| reading.report.is_none())
        {
            return Ok(None);
        }
        let ended = self.readings.position(|reading| reading.report.is_some());
        let ended = ended.filter(|_| self.readings.is_full());
        if let Some(idx) = self.readings.find(key.as_bytes()).or(ended) {
            self.readings.discard(idx);
        }
        let reading = Reading {
            key,
            started: None,
            asked: heapless::Vec::new(),
            claims: Claims::default(),
            report: None,
        };
        self.readings
            .insert(reading)
            .map_err(|_| full(TableName::Readings, READINGS))?;
        self.state.wake_by(cx.now);
        Ok(None)
    }

    /// A checked frame may be the answer to a reading.
    pub(super) fn on_answer(
        &mut self,
        cx: &Context<'_>,
        at: LinkRef,
        told: &Presence,
        today: u16,
    ) -> Option<()> {
        let reading = self
            .readings
            .by_key_mut(&told.key)
            .filter(|reading| reading.report.is_none())?;
        let (from, answer) = (cx.out.link(at)?.handle, reading.merge(told, today));
        let mut all = reading.asked.iter_mut();
        let asked = all.find(|asked| asked.handle == from && asked.sent.is_some())?;
        asked.answer = Some(answer);
        Some(())
    }

    pub(super) fn advance_readings(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        ring: &mut ring::Ring<'_>,
        today: u16,
    ) {
        let under_way = self
            .readings
            .iter()
            .filter(|(_, reading)| reading.report.is_none());
        for (idx, peer) in under_way
            .map(|(idx, reading)| (idx, reading.key))
            .collect::<heapless::Vec<_, { READINGS as usize }>>()
        {
            let held = self.held(peer.as_bytes());
            let Some(reading) = self.readings.get_mut(idx) else {
                continue;
            };
            let Some(observers) = reading
                .step(cx, routing, ring)
                .filter(|_| cx.out.has_room())
            else {
                self.state.wake_by(cx.now.plus(STEP));
                continue;
            };
            let all = reading.asked.iter();
            let silent = all.filter(|asked| asked.answer.is_none()).count();
            reading
                .asked
                .retain(|asked| observers.contains(&asked.position));
            // A member that reaches none of the others has not learnt anything.
            let cut_off = reading.asked.iter().all(|asked| asked.answer.is_none())
                && !ring.members.is_empty();
            let observes = !cut_off
                && ring
                    .sight()
                    .observed()
                    .is_some_and(|arc| arc.contains(peer.handle()));
            let own = Some(reading.merge(&held, today)).filter(|_| observes);
            let report = *reading.report.insert(reading.conclude(cx.me, own));
            cx.out.notify(Event::AnchorRead { peer });
            for asked in reading.asked.iter().filter(|asked| {
                report.evidence.is_some() && asked.answer.is_some_and(|answer| !answer.has_evidence)
            }) {
                if let Some(at) = routing.well_linked_to(cx, asked.handle) {
                    send(
                        cx,
                        ring,
                        at,
                        RoleFrame::Presence(reading.claims.frame(*peer.as_bytes())),
                    );
                }
            }
            // Those that stand in for silent observers know nothing. Spec PRS-6.
            let credible = report.agree > 0 || silent <= report.answered.into();
            if peer == *cx.public && report.answered > 0 && credible {
                self.on_own_read(cx, report.version);
            }
        }
    }
}
