//! How presence plugs into the node.

use super::entry::{Claims, Entry};
use super::{Attendance, HOUR, Store, day_of, owner, send};
use crate::api::{Command, Record, RecordKey, RecordKind};
use crate::concern::{Concern, Inputs, Lend};
use crate::context::{BAD, Context, Step};
use crate::crypto::Suite;
use crate::egress::LinkRef;
use crate::entropy::Drbg;
use crate::error::{DropReason, Refusal};
use crate::identity::PublicKey;
use crate::open::neighbours::{may_request, may_send_peer_record};
use crate::open::{overlay, ring};
use crate::routing;
use crate::timer::{Deadlines, Timer};
use crate::wire::open::{Presence, RoleFrame, RoleFrameType};

/// The tables of presence, and those that it borrows.
pub(crate) type Borrowed<'t, 'a> = (
    Attendance<'t>,
    &'t mut Context<'a>,
    &'t routing::Router<'a>,
    ring::Ring<'t>,
);

/// The node around presence.
pub(crate) trait Host<'a>: overlay::Host<'a> + Lend<'a, Store> {
    fn presence(&mut self) -> Option<Borrowed<'_, 'a>>;
}

impl Concern for Attendance<'_> {
    #[inline]
    fn deadlines(&mut self, next: &mut Deadlines) {
        next.add(Timer::Presence, Some(self.state.wake));
    }

    fn streams(&mut self, _: &mut impl FnMut(&mut Drbg)) {}

    fn on_neighbours(&mut self, cx: &mut Context<'_>) {
        if let Some(unix) = cx.unix() {
            self.state.visit.plan(cx.now, day_of(unix));
            self.state.wake_for_visit();
        }
    }

    fn write_record(&mut self, key: RecordKey, buf: &mut [u8]) -> Option<(u32, usize)> {
        if key == owner::KEY {
            return self.state.owner.write(buf);
        }
        (key.kind == RecordKind::Presence).then(|| self.write_entry(key, buf))?
    }

    fn record_end(kind: RecordKind, bytes: &[u8]) -> Option<u64> {
        (kind == RecordKind::Presence).then(|| super::observer::entry_end(bytes))?
    }
}

impl<'a, H: Host<'a>> Inputs<H> for Store {
    const FRAMES: &'static [u8] = &[
        RoleFrameType::PresenceAsk.code(),
        RoleFrameType::Presence.code(),
    ];

    fn frame(host: &mut H, at: LinkRef, ftype: u8, body: &[u8]) -> Step {
        let kind = RoleFrameType::from_code(ftype).ok_or(DropReason::UnknownFrame)?;
        let (mut presence, cx, _, mut ring) = host.presence().ok_or(DropReason::UnknownFrame)?;
        presence.on_frame::<H::Suite>(cx, &mut ring, at, kind, body)
    }

    fn command(host: &mut H, command: &Command<'_>) -> Option<Step> {
        let (mut presence, cx, ..) = host.presence()?;
        if let Command::SetAnchor(state) = *command {
            return Some(presence.set_anchor(cx, state));
        }
        let Command::ReadAnchor(of) = *command else {
            return None;
        };
        Some(presence.read_anchor(cx, of))
    }

    fn tick(host: &mut H) {
        let (store, cx) = host.lend();
        if store.is_none_or(|store| cx.now < store.state.wake) || !cx.out.has_room() {
            return;
        }
        let keys = host.keys();
        let Some((mut presence, cx, routing, mut ring)) = host.presence() else {
            return;
        };
        let Some(today) = cx.unix().map(day_of) else {
            presence.state.wake = cx.now.plus(ring.rules.epoch);
            return;
        };
        presence.state.wake = cx.now.plus(HOUR);
        presence.advance_readings(cx, routing, &mut ring, today);
        presence.advance_change(cx);
        presence.claim(cx, routing, &mut ring, keys, today);
        presence.purge(cx, &ring, today);
        presence.spread(cx, &mut ring);
    }

    fn restored(host: &mut H, record: Record<'_>) -> Option<Step> {
        matches!(record.key.kind, RecordKind::Presence | RecordKind::Anchor).then(|| {
            let (Some(store), cx) = host.lend() else {
                return Ok(None);
            };
            if record.key.kind == RecordKind::Anchor {
                store.state.owner.restore(record, cx.now).ok_or(BAD)?;
                store.state.wake_by(store.state.owner.due());
            } else {
                let today = day_of(cx.unix().ok_or(Refusal::NoClock)?);
                store.view().restore_entry(cx, record, today).ok_or(BAD)?;
            }
            Ok(None)
        })
    }

    fn persisted(host: &mut H, key: RecordKey, version: u32) {
        if let (Some(store), cx) = host.lend()
            && key == owner::KEY
        {
            store.view().on_stored(cx, version);
        }
    }
}

impl Attendance<'_> {
    /// This node's entry for a key, or an empty one.
    pub(super) fn held(&self, key: &[u8; 32]) -> Presence {
        self.entry(key)
            .map_or_else(|| Claims::default().frame(*key), Entry::frame)
    }

    /// Spec PRS-2, PRS-3.
    fn on_frame<C: Suite>(
        &mut self,
        cx: &mut Context<'_>,
        ring: &mut ring::Ring<'_>,
        at: LinkRef,
        kind: RoleFrameType,
        body: &[u8],
    ) -> Step {
        let frame = RoleFrame::parse(kind, body)?;
        if let RoleFrame::PresenceAsk(key) = frame {
            may_request(cx, at)?;
            send(cx, ring, at, RoleFrame::Presence(self.held(&key)));
        }
        let (RoleFrame::Presence(told), Some(unix)) = (frame, cx.unix()) else {
            return Ok(None);
        };
        may_send_peer_record(cx, at)?;
        let known = self.held(&told.key).claims;
        let new = told.claims.iter().filter(|claim| !known.contains(claim));
        for claim in new.flatten() {
            if claim.day > day_of(unix.saturating_add(cx.config.skew.as_secs())) {
                return Err(DropReason::StaleBeat.into());
            }
            if !PublicKey::from_bytes(told.key).is_ok_and(|key| claim.is_signed::<C>(&key)) {
                return Err(DropReason::BadBeat.into());
            }
        }
        if told.key == *cx.public.as_bytes() {
            let today = day_of(unix);
            if told.claims.iter().flatten().any(|claim| claim.day == today) {
                self.state.visit.note_recorded(today);
            }
            self.state.owner.on_shown(cx, &told);
            self.state.wake_by(self.state.owner.due());
        }
        self.on_answer(cx, at, &told, day_of(unix));
        self.observe(cx, ring, Some(at), &told, day_of(unix));
        Ok(None)
    }
}
