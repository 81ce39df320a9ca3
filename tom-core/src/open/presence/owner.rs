//! This node's own claim and anchor. Spec: presence, "Owners".

use super::entry::Claims;
use super::{Attendance, HOUR, send};
use crate::api::{Event, Record, RecordKey, RecordKind};
use crate::context::{Context, Step};
use crate::egress::LocalJob;
use crate::identity::Keys;
use crate::open::ring;
use crate::policy::backoff;
use crate::record::{RecordReader, RecordWriter};
use crate::routing;
use crate::time::{Instant, Span};
use crate::wire::open::{Claim, Presence, RoleFrame};

pub(super) const KEY: RecordKey = RecordKey {
    kind: RecordKind::Anchor,
    id: [0; 16],
};
/// The first interval between repeats of a new anchor. Spec PRS-4.
const REPEAT: Span = Span::from_secs(2);
/// The interval between tries to read or to store the anchor. Spec PRS-6, DRV-15.
const AGAIN: Span = Span::from_secs(60);

/// A version and its state.
type Anchor = (u32, [u8; 32]);

/// How far a change of the anchor has got.
#[derive(Clone, Copy, Debug)]
enum Change {
    /// The observers are asked for the current version.
    Reading([u8; 32]),
    /// The next version is being stored.
    Storing(Anchor),
}

#[derive(Clone, Debug)]
pub(super) struct Owner {
    anchor: Anchor,
    /// The version of its record.
    stored: u32,
    /// The change under way, and when its current step is tried again.
    change: Option<(Change, Instant)>,
    /// When to send the claim.
    due: Instant,
    /// How often a new anchor was sent, until an observer shows it.
    tries: Option<u32>,
}

impl Owner {
    pub(super) const fn new(due: Instant) -> Self {
        Self {
            anchor: (0, [0; 32]),
            stored: 0,
            change: None,
            due,
            tries: None,
        }
    }

    /// Another node shows what it holds of this one. Spec PRS-4, PRS-5.
    pub(super) fn on_shown(&mut self, cx: &mut Context<'_>, told: &Presence) {
        let now = cx.now;
        for claim in told.claims.iter().flatten() {
            if claim.version > self.anchor.0 {
                (self.anchor, self.due, self.tries) = ((claim.version, claim.state), now, None);
                if let Some((Change::Storing((version, state)), _)) = self.change
                    && version <= claim.version
                {
                    self.change = Some((Change::Reading(state), now));
                }
                self.persist(cx);
            } else if claim.version == self.anchor.0
                && self.tries.take_if(|tries| *tries > 0).is_some()
            {
                self.due = now.plus(HOUR);
            }
        }
    }

    pub(super) const fn due(&self) -> Instant {
        self.due
    }

    fn persist(&mut self, cx: &mut Context<'_>) {
        self.stored = self.stored.saturating_add(1);
        if cx.config.keeps_records() {
            cx.out.push_local(LocalJob::Persist(KEY));
        }
    }

    /// The record is `version 4 | state 32`.
    pub(super) fn write(&self, out: &mut [u8]) -> Option<(u32, usize)> {
        let (version, state) = if let Some((Change::Storing(next), _)) = self.change {
            next
        } else {
            self.anchor
        };
        let mut w = RecordWriter::new(out).ok()?;
        w.put(&version.to_le_bytes()).ok()?.put(&state).ok()?;
        Some((self.stored, w.finish()))
    }

    pub(super) fn restore(&mut self, record: Record<'_>, now: Instant) -> Option<()> {
        let mut r = RecordReader::new(record.bytes)?;
        let anchor = (r.u32()?, r.array()?);
        r.rest().is_empty().then(|| {
            *self = Self {
                anchor,
                stored: record.version,
                tries: Some(1),
                ..Self::new(now.plus(REPEAT))
            }
        })
    }
}

impl Attendance<'_> {
    /// Starts to change the anchor. A state that is not signed yet is replaced. Spec PRS-6.
    pub(crate) fn set_anchor(&mut self, cx: &Context<'_>, state: [u8; 32]) -> Step {
        self.read_anchor(cx, *cx.public)?;
        self.state.owner.change = Some((Change::Reading(state), cx.now.plus(AGAIN)));
        Ok(None)
    }

    /// Observers have said which version they hold.
    pub(super) fn on_own_read(&mut self, cx: &mut Context<'_>, version: u32) {
        let owner = &mut self.state.owner;
        if let Some((Change::Reading(state), _)) = owner.change {
            // After the last version there is no change.
            let next = version.max(owner.anchor.0).checked_add(1);
            owner.change = next.map(|next| (Change::Storing((next, state)), cx.now.plus(AGAIN)));
            owner.persist(cx);
            if !cx.config.keeps_records() {
                self.on_stored(cx, self.state.owner.stored);
            }
        }
    }

    /// This version of the record has been written.
    pub(super) fn on_stored(&mut self, cx: &mut Context<'_>, stored: u32) {
        let owner = &mut self.state.owner;
        if let Some((Change::Storing(anchor), _)) = owner.change.filter(|_| stored == owner.stored)
        {
            *owner = Owner {
                anchor,
                stored,
                change: None,
                due: cx.now,
                tries: Some(0),
            };
            cx.out.notify(Event::AnchorSet { version: anchor.0 });
            self.state.wake_by(cx.now);
        }
    }

    pub(super) fn advance_change(&mut self, cx: &mut Context<'_>) {
        let Some((change, mut due)) = self.state.owner.change else {
            return;
        };
        if due <= cx.now {
            due = cx.now.plus(AGAIN);
            self.state.owner.change = Some((change, due));
            match change {
                Change::Reading(_) => drop(self.read_anchor(cx, *cx.public)),
                Change::Storing(_) => drop(cx.out.push_local(LocalJob::Persist(KEY))),
            }
        }
        self.state.wake_by(due);
    }

    /// Sends today's claim, if that is due. Spec PRS-4.
    pub(super) fn claim(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        ring: &mut ring::Ring<'_>,
        keys: &impl Keys,
        today: u16,
    ) {
        let is_visit_due = self.state.visit.due.is_some_and(|due| due <= cx.now);
        if self.state.owner.due <= cx.now || is_visit_due {
            let (key, (version, state)) = (*cx.public.as_bytes(), self.state.owner.anchor);
            let told = Claims {
                current: Some(Claim::sign(keys, today, version, state)),
                evidence: None,
            }
            .frame(key);
            self.observe(cx, ring, None, &told, today);
            let homes = ring.sight().homes();
            // The observers that were just read get a new anchor too, in case both homes withhold it.
            let others = self
                .answered(cx.public)
                .filter(|observer| self.state.owner.tries == Some(0) && !homes.contains(observer));
            let mut sent = false;
            for handle in homes.iter().copied().chain(others) {
                if let Some(at) = routing.well_linked_to(cx, handle) {
                    sent |= send(cx, ring, at, RoleFrame::Presence(told))
                        && send(cx, ring, at, RoleFrame::PresenceAsk(key));
                }
            }
            self.state
                .visit
                .note_claim(cx.now, today, !homes.is_empty());
            let owner = &mut self.state.owner;
            owner.tries = owner.tries.map(|tries| tries.saturating_add(1));
            let calm = ring.jitter(if sent { HOUR } else { ring.rules.epoch });
            owner.due = cx.now.plus(
                owner
                    .tries
                    .map_or(calm, |tries| backoff(REPEAT, calm, tries)),
            );
        }
        self.state.wake_by(self.state.owner.due);
        self.state.wake_for_visit();
    }
}
