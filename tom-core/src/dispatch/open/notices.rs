//! Tells the sender of a message which relays it passed, that this node is back, what is missing, or that it has to wait,
//! and tells a recipient which numbers were skipped.
//! Spec: content, "Path receipt"; custody, "Coming back"; order, "Gap notices" and "Skip notices"; pacing, "Pauses".

use crate::api::{Command, SkipNotice};
use crate::concern::{ContentPattern, Inputs};
use crate::context::{Step, Trace};
use crate::crypto::Suite;
use crate::delivery::{Found, Messages, Purpose, Receipt, RetryCause};
use crate::dispatch::flow::{self, BACK};
use crate::dispatch::post::Post;
use crate::dispatch::{World, ports};
use crate::flow::{Lane, SendQueue};
use crate::identity::{Keys, PublicKey};
use crate::open::ring::Aim;
use crate::open::{Network, notices, uplink};
use crate::session::{Contact, ContactRef};
use crate::time::Span;
use crate::wire::{self, Class, ContentKind, MAX_TRACE_LEN, MessageId, Reference};

/// The first bytes of a PAD that is a path receipt.
const PATH: &[u8] = b"path";
const GAP: &[u8] = b"gap:";
const SLOW: &[u8] = b"slow";
const SKIP: &[u8] = b"skip";
/// A gap notice is of no use once the recipient has stopped waiting.
const GAP_LIFETIME: Span = Span::from_secs(5);
const MAX_GAP_NOTICES: usize = 16;
const MAX_LEN: usize = PATH.len() + Reference::LEN + MAX_TRACE_LEN;
const LIFETIME: Span = Span::from_secs(30);
/// A run of messages from one sender draws one notice in this time.
const NOTICE_AGAIN: Span = Span::from_secs(10);

impl<K: Keys, C: Suite> Inputs<World<'_, K, C>> for notices::Store {
    const CONTENTS: &'static [ContentPattern] = &[
        ContentPattern {
            kind: ContentKind::Pad,
            prefix: PATH,
        },
        ContentPattern {
            kind: ContentKind::Pad,
            prefix: BACK,
        },
        ContentPattern {
            kind: ContentKind::Pad,
            prefix: GAP,
        },
        ContentPattern {
            kind: ContentKind::Pad,
            prefix: SLOW,
        },
        ContentPattern {
            kind: ContentKind::Pad,
            prefix: SKIP,
        },
    ];

    fn command(world: &mut World<'_, K, C>, command: &Command<'_>) -> Option<Step> {
        if let Command::Pause(to, seconds) = *command {
            report_pause(world, to, seconds);
            return Some(Ok(None));
        }
        if let Command::ReportSkip(to, skip) = command {
            return Some(report_skip(world, *to, skip));
        }
        let Command::ReportGap {
            from,
            before,
            missing,
        } = *command
        else {
            return None;
        };
        Some(report_gap(world, from, before, missing))
    }

    fn content(world: &mut World<'_, K, C>, receipt: &Receipt, _: ContentKind, pad: &[u8]) -> bool {
        if let Some((id, trace)) = parse_path_receipt(&world.delivery, receipt.contact, pad)
            && let Some(mut notices) = world.open.notices()
        {
            notices.note_path(id, trace);
        }
        on_gap_notice(world, receipt, pad);
        on_pause_notice(world, receipt, pad);
        on_skip_notice(world, receipt, pad);
        if pad == BACK {
            let (sender, now) = (receipt.contact.handle, world.cx.now);
            if let Some(mut queue) = flow::queue(world, Lane::ordinary(receipt.contact)) {
                queue.resume(now);
            }
            world
                .delivery
                .retry_for(&world.cx, sender, RetryCause::Route);
            if uplink::holder(&world.cx).is_some()
                && let Some(mut custody) = world.open.custody()
            {
                custody.ask_gateway_about(&world.cx, sender);
            }
        }
        true
    }

    #[inline]
    fn on_message_received(
        world: &mut World<'_, K, C>,
        receipt: &Receipt,
        body: &[u8],
        trace: &Trace,
    ) {
        if body.is_empty() {
            world.send_path_receipt(receipt, trace);
        }
        if !receipt.in_session && receipt.id != receipt.arrival.reference {
            world.send_return_notice(receipt);
        }
    }
}

/// A sender that makes gaps and acknowledges no notice must not fill the outbox. Spec ORD-7.
fn has_room_for_notice<K, C>(world: &World<'_, K, C>, to: &PublicKey) -> bool {
    let (outbox, contacts) = (&world.delivery.outbox, &world.session.contacts);
    contacts
        .find(to)
        .and_then(|at| contacts.get(at))
        .filter(|contact| contact.chosen || outbox.len() < outbox.capacity() / 4)
        .and_then(crate::flow::Outgoing::to)
        .is_some_and(|outgoing| outgoing.own_messages(outbox) < MAX_GAP_NOTICES)
}

/// Spec ORD-7.
fn report_gap<K: Keys, C: Suite>(
    world: &mut World<'_, K, C>,
    to: PublicKey,
    before: Reference,
    missing: u8,
) -> Step {
    // It may cost airtime, and a gap on the air takes longer than its recipient waits.
    if world.cx.out.links.any(|link| link.speed.is_some()) || !has_room_for_notice(world, &to) {
        return Ok(None);
    }
    let mut body = heapless::Vec::<u8, MAX_LEN>::new();
    for part in [GAP, &before.0, &[missing]] {
        let _fits = body.extend_from_slice(part);
    }
    let notice = Post {
        to,
        kind: ContentKind::Pad,
        body: &body,
        class: Class::Control,
        trace: false,
        lifetime: GAP_LIFETIME,
        purpose: Purpose::Protocol,
    };
    world.post(notice).map(|_| None)
}

/// Spec ORD-11.
fn report_skip<K: Keys, C: Suite>(
    world: &mut World<'_, K, C>,
    to: PublicKey,
    skip: &SkipNotice,
) -> Step {
    let (outbox, contacts) = (&world.delivery.outbox, &world.session.contacts);
    // A sleeping device keeps no order, and pays for each byte.
    let sleeps = (contacts.find(&to)).is_some_and(|at| crate::flow::calls_in(contacts, at));
    // In a crowded outbox it must not take the application's room for long, so it does not go to holders.
    let (class, lifetime) = if outbox.len() < outbox.capacity() / 2 {
        (Class::Normal, world.cx.config.max_lifetime())
    } else {
        (Class::Control, LIFETIME)
    };
    if sleeps || !has_room_for_notice(world, &to) {
        return Ok(None);
    }
    let mut body = heapless::Vec::<u8, MAX_LEN>::new();
    for part in [SKIP, skip] {
        let _fits = body.extend_from_slice(part);
    }
    let notice = Post {
        to,
        kind: ContentKind::Pad,
        body: &body,
        class,
        trace: false,
        lifetime,
        purpose: Purpose::Protocol,
    };
    world.post(notice).map(|_| None)
}

fn on_skip_notice<K, C>(world: &World<'_, K, C>, receipt: &Receipt, pad: &[u8]) -> Option<()> {
    let skip = pad.strip_prefix(SKIP)?.try_into().ok()?;
    let sender = world.session.contacts.get(receipt.contact)?;
    ports::admission(world)?.note_skip(&sender.key, skip);
    Some(())
}

/// Spec PAC-5, PAC-6.
fn report_pause<K: Keys, C: Suite>(world: &mut World<'_, K, C>, to: PublicKey, seconds: u32) {
    if !has_room_for_notice(world, &to) {
        return;
    }
    let mut pause = heapless::Vec::<u8, MAX_LEN>::new();
    for part in [SLOW, &seconds.to_le_bytes()] {
        let _fits = pause.extend_from_slice(part);
    }
    let body = if seconds == 0 { BACK } else { &pause };
    flow::notify_sender(world, to, body);
}

/// Spec PAC-7, PAC-8.
fn on_pause_notice<K, C>(world: &mut World<'_, K, C>, receipt: &Receipt, pad: &[u8]) -> Option<()> {
    let seconds = match pad {
        BACK => 0,
        _ => u32::from_le_bytes(pad.strip_prefix(SLOW)?.try_into().ok()?),
    };
    if seconds > 0 {
        let ends = world.cx.now.plus(Span::from_secs(seconds.into()));
        flow::queue(world, Lane::ordinary(receipt.contact))?.note_pause(ends);
    }
    let sender = world.session.contacts.get(receipt.contact)?;
    if sender.chosen {
        ports::admission(world)?.note_pause(&sender.key, seconds);
    }
    Some(())
}

/// The message and the path that a PAD names, if it is a receipt from that message's recipient.
fn parse_path_receipt(
    delivery: &Messages<'_>,
    from: ContactRef,
    pad: &[u8],
) -> Option<(Reference, Trace)> {
    let (id, trace) = pad.strip_prefix(PATH)?.split_first_chunk()?;
    let trace = Trace::from_slice(wire::Trace::parse(trace).ok()?.as_bytes()).ok()?;
    let id = Reference(*id);
    let to = match delivery.find_named(id)? {
        Found::Live(idx) => delivery.outbox.get(idx)?.contact,
        Found::Past(idx) => delivery.proofs.get(idx)?.contact,
    };
    (to == from).then_some((id, trace))
}

/// Spec ORD-8.
fn on_gap_notice<K, C>(world: &mut World<'_, K, C>, receipt: &Receipt, pad: &[u8]) -> Option<()> {
    let (before, &[missing]) = pad.strip_prefix(GAP)?.split_first_chunk()? else {
        return None;
    };
    let mut queue = SendQueue::of(
        &mut world.delivery,
        &mut world.session.contacts,
        Lane::ordinary(receipt.contact),
    )?;
    queue.on_gap(&world.cx, Reference(*before), missing)
}

impl<K: Keys, C: Suite> World<'_, K, C> {
    fn send_path_receipt(&mut self, receipt: &Receipt, trace: &Trace) {
        let asked = receipt.arrival.head.flags.wants_trace() && !trace.is_empty();
        // Strangers must not fill the outbox.
        let room = self.delivery.outbox.len() < self.delivery.outbox.capacity() / 4;
        if !asked || !room || self.cx.config.open.is_none() {
            return;
        }
        let Some(&Contact { key: to, .. }) = self.session.contacts.get(receipt.contact) else {
            return;
        };
        let mut body = heapless::Vec::<u8, MAX_LEN>::new();
        for part in [PATH, &receipt.id.0, trace] {
            let _fits = body.extend_from_slice(part);
        }
        let _only_a_hint = self.post(Post {
            to,
            kind: ContentKind::Pad,
            body: &body,
            class: Class::Normal,
            trace: false,
            lifetime: LIFETIME,
            purpose: Purpose::Protocol,
        });
    }

    /// Tells the sender of a message from custody that this node is back. Spec: custody, "Coming back".
    fn send_return_notice(&mut self, receipt: &Receipt) -> Option<()> {
        let (sender, now) = (receipt.contact.handle, self.cx.now);
        let last = &mut self.open.notices()?.state.last_return_notice;
        let told = |(to, at)| to == sender && now.since(at) < NOTICE_AGAIN;
        if !self.cx.out.link(receipt.arrival.link)?.routes()
            || self.routing.linked_to(&self.cx, sender).is_some()
            || last.is_some_and(told)
        {
            return None;
        }
        *last = Some((sender, now));
        let aim = Aim {
            anywhere: true,
            ..Aim::at_node(sender, 0)
        };
        let at = self.open.ring()?.sight().first_hop(&self.cx, aim)?;
        let key = self.session.contacts.get(receipt.contact)?.key;
        let sealed = self
            .session
            .seal_pad::<K, C>(&mut self.cx, &self.me, &key, BACK)?;
        let mut neighbours = self.open.ring()?.neighbours;
        neighbours
            .queue_envelope(&mut self.cx, at, &sealed)
            .map(drop)
    }
}

impl Network<'_> {
    /// The trace that came back for a message; empty if none did.
    pub(in crate::dispatch) fn declared_path(&mut self, id: MessageId) -> Trace {
        let path = self.notices().and_then(|it| it.path_of(id.reference()));
        path.unwrap_or_default()
    }
}
