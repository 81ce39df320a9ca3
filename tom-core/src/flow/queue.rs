//! The unsettled messages to one recipient, in the order of writing, and which of them may be in flight.
//! Spec: flow, "The window".

use super::live::LiveWindow;
use super::position::{Position, QUICK_COPIES, Stage};
use super::window::Window;
use super::{IfHeap, Usage};
#[cfg(feature = "open")]
use crate::api::ports::LiveQueue;
use crate::bounded::{Idx, Table, Timers};
use crate::context::Context;
use crate::delivery::{self, Message, Purpose};
use crate::session::{ContactRef, Contacts, Issued};
use crate::time::{Instant, Span};
use crate::wire::Class;
use crate::wire::port::Port;

/// So many messages may be in flight whatever their length, so that one can travel while the other is answered.
const ALWAYS_IN_FLIGHT: u32 = 2;
/// The most messages in flight without a session. Each costs both ends a handshake, and the recipient an entry for a day.
const ZERO_RTT_IN_FLIGHT: u32 = 16;
/// Up to this many messages that all fit the window follow their own schedules.
pub(super) const FEW: u32 = 8;
/// No message leaves so many places after one that is in flight. Spec FLW-7.
const MAX_AHEAD: u32 = 512;
/// The same for a recipient with the narrow window, which keeps few epochs and ids.
const MAX_AHEAD_OF_NARROW_WINDOW: u32 = 64;
/// After this long without a proof, what was measured is stale.
const IDLE: Span = Span::from_secs(5);

/// One of a recipient's two queues. Spec PRT-11.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Lane {
    pub(crate) to: ContactRef,
    is_live: IfHeap<bool>,
}

impl Lane {
    #[inline(always)]
    pub(crate) const fn new(to: ContactRef, purpose: Purpose) -> Self {
        Self {
            to,
            is_live: IfHeap::new(purpose.is_live()),
        }
    }

    /// The queue of all that is not live.
    #[inline(always)]
    pub(crate) const fn ordinary(to: ContactRef) -> Self {
        Self::new(to, Purpose::Application)
    }
}

/// What a contact's entry holds of its queue.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Outgoing {
    pub(super) first: Idx,
    last: Idx,
    pub(super) first_waiting: Idx,
    next_number: u32,
    pub(super) all: Usage,
    pub(super) in_flight: Usage,
    /// The part of `in_flight` that is long messages.
    pub(super) long_blocks: u32,
    pub(super) window: Window,
    pub(super) last_proof: Option<Instant>,
    /// When the newest copy left that has been proven. Earlier ones have been overtaken.
    pub(super) newest_proven: Option<Instant>,
    /// Only the ordinary queue knows it.
    pub(super) size: super::Size,
    pub(super) calls_in: bool,
    /// The latest time of issue that the contact has been given, or has named in declining a command. Spec DEV-28.
    pub(crate) issued: Issued,
}

impl Outgoing {
    #[inline(always)]
    pub(crate) fn issued_to(contact: &mut crate::session::Contact) -> Option<&mut Issued> {
        Some(&mut contact.flow.get_mut()?.outgoing.issued)
    }

    pub(crate) fn to(contact: &crate::session::Contact) -> Option<&Self> {
        Some(&contact.flow.get()?.outgoing)
    }

    /// Whether a message is the first after a pause, and for no small device. Spec RNG-42.
    #[cfg(feature = "open")]
    pub(crate) fn ends_pause_with(&self, idx: Idx, now: Instant) -> bool {
        self.first == idx
            && self.size == super::Size::Large
            && self.last_proof.is_none_or(|at| now.since(at) > IDLE)
    }

    /// How many of its messages are the node's own notices and requests.
    pub(crate) fn own_messages(&self, outbox: &Table<'_, Message>) -> usize {
        self.newest_first(outbox)
            .filter(|message| message.purpose.is_protocol())
            .filter_map(|message| message.position.get())
            .filter(|position| position.stage == Stage::Exempt)
            .count()
    }

    fn newest_first<'t>(
        &self,
        outbox: &'t Table<'_, Message>,
    ) -> impl Iterator<Item = &'t Message> {
        core::iter::successors(outbox.get(self.last), |message| {
            outbox.get(message.position.get()?.before)
        })
    }

    /// The application's messages for one port, newest first.
    pub(crate) fn of_port<'t>(
        &self,
        outbox: &'t Table<'_, Message>,
        port: Port,
    ) -> impl Iterator<Item = &'t Message> {
        self.newest_first(outbox)
            .filter(move |message| is_for_port(message, port))
    }
}

fn is_for_port(message: &Message, port: Port) -> bool {
    message.purpose == Purpose::Application
        && message.port.header().unwrap_or_default().port == port
}

/// One recipient's queue, borrowed. Whenever a message waits, another is in flight or the first has its timer due.
pub(crate) struct SendQueue<'b, 'a> {
    pub(super) state: &'b mut Outgoing,
    pub(super) outbox: &'b mut Table<'a, Message>,
    pub(super) timers: &'b mut Timers<'a>,
    /// Only the queue of live messages has one.
    pub(super) live: Option<&'b mut LiveWindow>,
    /// It says nothing of live messages.
    pub(super) paused_until: &'b mut Instant,
}

impl<'b, 'a> SendQueue<'b, 'a> {
    #[inline(always)]
    pub(crate) fn of(
        delivery: &'b mut delivery::Messages<'a>,
        contacts: &'b mut Contacts<'_>,
        lane: Lane,
    ) -> Option<Self> {
        if cfg!(not(feature = "heap")) {
            return None;
        }
        let (flow, is_live) = (
            contacts.get_mut(lane.to)?.flow.get_mut()?,
            *lane.is_live.get()?,
        );
        #[cfg(not(feature = "heap"))]
        let live = None;
        #[cfg(feature = "heap")]
        let live = if is_live {
            let window = delivery.live_windows.get_mut(lane.to.idx.at())?;
            // It may be that of an earlier contact in this slot.
            if flow.live.next_number == 0 {
                *window = LiveWindow::default();
            }
            Some(window)
        } else {
            None
        };
        Some(Self {
            state: if is_live {
                &mut flow.live
            } else {
                &mut flow.outgoing
            },
            live,
            paused_until: &mut flow.paused_until,
            outbox: &mut delivery.outbox,
            timers: &mut delivery.timers,
        })
    }

    /// Takes in a message that the outbox has just taken. `old` is its position before it was sealed again.
    #[inline]
    pub(crate) fn enter(
        cx: &mut Context<'_>,
        delivery: &'b mut delivery::Messages<'a>,
        contacts: &'b mut Contacts<'_>,
        idx: Idx,
        old: Option<IfHeap<Position>>,
    ) -> Option<()> {
        let to = delivery.outbox.get(idx)?.lane();
        #[cfg(feature = "heap")]
        if to.is_live.get() == Some(&true) {
            delivery.live_windows.reach(to.to.idx);
        }
        let mut queue = Self::of(delivery, contacts, to)?;
        match old {
            Some(old) => queue.replace(cx, idx, *old.get()?),
            None => queue.append(cx, idx),
        }
    }

    /// Takes out a message that has ended without a proof.
    #[inline]
    pub(crate) fn leave(
        cx: &mut Context<'_>,
        delivery: &'b mut delivery::Messages<'a>,
        contacts: &'b mut Contacts<'_>,
        at: Lane,
        old: IfHeap<Position>,
    ) {
        if let Some((old, mut queue)) = old.get().zip(Self::of(delivery, contacts, at)) {
            queue.remove(cx, *old);
        }
    }

    /// Session requests and candidates do not wait behind the messages that need them. Spec FLW-7.
    pub(crate) fn applies_to(cx: &Context<'_>, purpose: Purpose, class: Class) -> bool {
        cx.config.has_windows() && (!purpose.is_protocol() || class != Class::Control)
    }

    pub(super) fn position(&mut self, idx: Idx) -> Option<&mut Position> {
        self.outbox.get_mut(idx)?.position.get_mut()
    }

    /// Whether the queue as a whole decides when its messages are repeated.
    pub(crate) const fn is_busy(&self) -> bool {
        self.state.all.messages > if self.live.is_some() { 1 } else { FEW }
            || !self.state.first_waiting.is_none()
    }

    /// Whether the window is what holds the sender back. Live messages wait outside the core. Spec PRT-11.
    pub(super) fn is_limited(&self) -> bool {
        let is_half_used = |live: &LiveWindow| 2 * self.state.in_flight.blocks >= live.blocks();
        !self.state.first_waiting.is_none() || self.live.as_deref().is_some_and(is_half_used)
    }

    fn has_room(&self) -> bool {
        if self.is_for_small_device() {
            return self.has_none_under_way();
        }
        let live = self.live.as_deref();
        let window = live.map_or(self.state.window.blocks(), LiveWindow::blocks);
        let in_flight = self.state.in_flight;
        in_flight.messages < ALWAYS_IN_FLIGHT || in_flight.blocks < window
    }

    /// What the sender of live messages needs to know.
    #[cfg(feature = "open")]
    pub(crate) fn report(&self) -> Option<LiveQueue> {
        let live = self.live.as_deref()?;
        Some(LiveQueue {
            is_closed: self.is_closed(true),
            has_room: self.has_room(),
            next_send: live.next_send(),
            in_flight: self.state.in_flight.bytes(),
            window: live.bbr.usual_window(),
            is_wide: live.is_wide(),
        })
    }

    /// Whether one more message may be in flight. `sealed`: it has an envelope, or a session can give it one.
    pub(crate) fn may_release(&self, sealed: bool) -> bool {
        self.has_room() && self.recipient_takes_more(sealed)
    }

    fn recipient_takes_more(&self, sealed: bool) -> bool {
        (sealed || self.state.in_flight.messages < ZERO_RTT_IN_FLIGHT) && !self.is_far_ahead()
    }

    /// Whether so much has overtaken a missing message that its recipient may have no room to hold more back.
    fn is_far_ahead(&self) -> bool {
        let next = self
            .entry(self.state.first_waiting)
            .map_or(self.state.next_number, |(_, next)| next.number);
        self.entry(self.state.first)
            .is_some_and(|(message, first)| {
                let ahead = next.wrapping_sub(first.number);
                let is_far = if first.has_narrow_window {
                    // If it has arrived and its proof is lost, the recipient has to remember it until the next copy.
                    ahead >= MAX_AHEAD_OF_NARROW_WINDOW
                        && (first.is_in_flight() || first.stage == Stage::Arrived)
                } else {
                    ahead >= MAX_AHEAD && first.is_in_flight()
                };
                is_far && message.sends < QUICK_COPIES
            })
    }

    /// Whether a new message has to wait. The sender of a live one has looked at the window. Spec FLW-7, FLW-8, PRT-11.
    pub(crate) fn is_closed(&self, sealed: bool) -> bool {
        let fits = self.live.is_some() || self.has_room();
        !self.state.first_waiting.is_none() || !fits || !self.recipient_takes_more(sealed)
    }

    pub(crate) fn ends_with_held(&self) -> bool {
        let last = self.outbox.get(self.state.last);
        last.is_some_and(|message| !message.is_sealed() && message.position.waits())
    }

    pub(crate) const fn first_waiting(&self) -> Option<Idx> {
        self.state.first_waiting.some()
    }

    fn append(&mut self, cx: &mut Context<'_>, idx: Idx) -> Option<()> {
        let state = &mut *self.state;
        if state.first.is_none() && state.last_proof.is_some_and(|at| cx.now.since(at) > IDLE) {
            state.window.restart();
            if let Some(live) = &mut self.live {
                **live = LiveWindow::default();
            }
        }
        let message = self.outbox.get_mut(idx)?;
        let (sealed, paced) = (
            message.is_sealed(),
            Self::applies_to(cx, message.purpose, message.class),
        );
        let mut position = Position::default().sized_for(message);
        (position.before, position.number) =
            (core::mem::replace(&mut state.last, idx), state.next_number);
        *message.position.get_mut()? = position;
        state.next_number = state.next_number.wrapping_add(1);
        self.link(position.before, idx);
        self.count(cx, position);
        if let Some(live) = &mut self.live {
            live.note_sent(cx.now, position.bytes());
        }
        if paced && self.is_closed(sealed) {
            self.set_stage(idx, Stage::Waiting);
        } else if paced {
            self.release(idx);
        }
        Some(())
    }

    /// The last message was read back. Records come in any order, so those that were written after it move behind it.
    /// Spec ORD-9.
    #[cfg(feature = "open")]
    pub(crate) fn sort_restored(&mut self, cx: &mut Context<'_>) -> Option<()> {
        let restored = self.state.last;
        self.position(restored)?.is_restored = true;
        let message = self.outbox.get(restored)?;
        let (id, port) = (message.id, message.port.header().unwrap_or_default().port);
        if message.purpose != Purpose::Application || !cfg!(feature = "heap") {
            return None;
        }
        let others = self.state.of_port(self.outbox, port).skip(1);
        let first_later = others.take_while(|other| other.id.follows(id)).last()?;
        let before = first_later.position.get()?.before;
        let first = self.state.first;
        let mut idx = self.position(before).map_or(first, |before| before.after);
        while idx != restored {
            let message = self.outbox.get(idx)?;
            let old = *message.position.get()?;
            if is_for_port(message, port) {
                self.remove(cx, old);
                self.append(cx, idx)?;
                self.position(idx)?.is_restored = true;
                self.outbox.touch(idx);
            }
            idx = old.after;
        }
        Some(())
    }

    /// A message has a new envelope, and perhaps a new slot. It keeps its place.
    fn replace(&mut self, cx: &mut Context<'_>, idx: Idx, old: Position) -> Option<()> {
        let message = self.outbox.get_mut(idx)?;
        let mut position = old.sized_for(message);
        if old.stage == Stage::Sent || old.stage == Stage::Arrived {
            position.stage = Stage::Released;
        }
        *message.position.get_mut()? = position;
        self.discount(cx, old);
        self.count(cx, position);
        self.link(old.before, idx);
        self.link(idx, old.after);
        self.note_long_blocks(idx);
        if old.stage == Stage::Waiting && self.is_before_first_waiting(old) {
            self.state.first_waiting = idx;
        }
        Some(())
    }

    /// Takes out a message that the outbox no longer has.
    pub(super) fn remove(&mut self, cx: &mut Context<'_>, old: Position) {
        self.discount(cx, old);
        self.link(old.before, old.after);
        if old.stage == Stage::Waiting && self.is_before_first_waiting(old) {
            self.find_waiting(old.after);
        }
        self.wake(cx.now);
    }

    pub(crate) fn release(&mut self, idx: Idx) {
        self.set_stage(idx, Stage::Released);
        self.note_long_blocks(idx);
    }

    /// Lets the others pass a message that cannot be sent. Spec FLW-8.
    pub(crate) fn exempt(&mut self, now: Instant, idx: Idx) {
        self.set_stage(idx, Stage::Exempt);
        self.wake(now);
    }

    /// Has the next tick release messages, if any can be.
    pub(crate) fn wake(&mut self, now: Instant) {
        if let Some(idx) = self.first_waiting().filter(|_| self.has_room()) {
            self.timers.set(idx, now);
        }
    }

    pub(super) fn set_stage(&mut self, idx: Idx, stage: Stage) {
        let Some(position) = self.position(idx) else {
            return;
        };
        let old = *position;
        position.stage = stage;
        let new = *position;
        self.leave_flight(old);
        self.join_flight(new);
        if stage == Stage::Waiting && self.is_before_first_waiting(old) {
            self.state.first_waiting = idx;
        } else if stage != Stage::Waiting && self.state.first_waiting == idx {
            self.find_waiting(old.after);
        }
    }

    /// Also true of the first waiting message itself, and if there is none or it is gone.
    fn is_before_first_waiting(&mut self, position: Position) -> bool {
        self.position(self.state.first_waiting)
            .is_none_or(|first| first.number.wrapping_sub(position.number).cast_signed() >= 0)
    }

    fn find_waiting(&mut self, mut idx: Idx) {
        while let Some(position) = self
            .position(idx)
            .filter(|next| next.stage != Stage::Waiting)
        {
            idx = position.after;
        }
        self.state.first_waiting = idx;
    }

    fn link(&mut self, before: Idx, after: Idx) {
        match self.position(before) {
            Some(position) => position.after = after,
            None => self.state.first = after,
        }
        match self.position(after) {
            Some(position) => position.before = before,
            None => self.state.last = before,
        }
    }

    fn note_long_blocks(&mut self, idx: Idx) {
        let long_blocks = u16::try_from(self.state.long_blocks).unwrap_or(u16::MAX);
        if let Some(position) = self.position(idx) {
            position.long_blocks = long_blocks;
        }
    }

    fn count(&mut self, cx: &mut Context<'_>, position: Position) {
        self.state.all.add(position.blocks());
        self.join_flight(position);
        if let Some(rooms) = cx.out.state.rooms.get_mut() {
            rooms.sending += position.blocks();
        }
    }

    fn discount(&mut self, cx: &mut Context<'_>, position: Position) {
        self.state.all.remove(position.blocks());
        self.leave_flight(position);
        if let Some(rooms) = cx.out.state.rooms.get_mut() {
            rooms.sending = rooms.sending.saturating_sub(position.blocks());
        }
    }

    fn join_flight(&mut self, position: Position) {
        if position.is_in_flight() {
            self.state.in_flight.add(position.blocks());
            self.state.long_blocks += position.blocks() * u32::from(position.long);
        }
    }

    fn leave_flight(&mut self, position: Position) {
        if position.is_in_flight() {
            self.state.in_flight.remove(position.blocks());
            let long = position.blocks() * u32::from(position.long);
            self.state.long_blocks = self.state.long_blocks.saturating_sub(long);
        }
    }
}
