//! Messages leave their recipient's queue: `flow` says which, and `session` seals them. Spec: flow.

use super::World;
use super::post::Post;
use super::session_request::REQUEST_EVERY;
use crate::bounded::Idx;
use crate::config::{CARRIED_BY_ALL, MAX_LIFE};
use crate::context::WORK;
use crate::crypto::Suite;
use crate::delivery::{Phase, Purpose, RetryCause, SEAL_OVERHEAD, STORE_AGAIN, attempts_spent};
use crate::egress::{LinkRef, LocalJob};
#[cfg(feature = "open")]
use crate::flow::Ways;
use crate::flow::{Lane, SendQueue};
use crate::identity::{Keys, PublicKey};
use crate::session::{ContactRef, SealRequest};
use crate::time::Span;
use crate::wire::{Class, ContentKind};

/// The body of the PAD that makes its recipient retry at once. Spec: custody, "Coming back".
pub(super) const BACK: &[u8] = b"back";
/// A recipient may soon forget the key of a counter that is so far behind the highest it has seen. Spec SES-25.
const FAR_BEHIND: u32 = 1_024;
pub(super) const NOTICE_LIFETIME: Span = Span::from_secs(60);

#[inline(always)]
pub(super) fn queue<'b, 'a, K, C>(
    world: &'b mut World<'a, K, C>,
    to: Lane,
) -> Option<SendQueue<'b, 'a>> {
    SendQueue::of(&mut world.delivery, &mut world.session.contacts, to)
}

/// Whether a new message is to wait unsealed. One that a session carries is sealed at once, unless an earlier one
/// could not be: counters then stay in the order of writing. Spec FLW-8, FLW-16.
#[inline]
pub(super) fn must_hold<K, C>(
    world: &mut World<'_, K, C>,
    request: &SealRequest,
    purpose: Purpose,
) -> bool {
    let World {
        cx,
        session,
        delivery,
        ..
    } = world;
    let to = request.contact;
    let queue = SendQueue::of(delivery, &mut session.contacts, Lane::new(to, purpose));
    let Some(queue) = queue.filter(|queue| {
        SendQueue::applies_to(cx, purpose, request.class) && queue.is_closed(false)
    }) else {
        return false;
    };
    let (behind_held, stalled) = (queue.ends_with_held(), queue.stalled_first(cx));
    if let Some(first) = stalled {
        delivery.hasten(cx, first, RetryCause::Refused);
    }
    behind_held
        || session
            .carries(cx.now, cx.config, to, request.content_len)
            .is_none()
}

/// Releases the messages that waited for a session with this contact.
#[inline]
pub(super) fn session_ready<K, C>(world: &mut World<'_, K, C>, with: ContactRef) {
    world.handshakes().session_ready(with);
}

#[inline]
pub(super) fn wake<K, C>(world: &mut World<'_, K, C>, to: Lane) {
    let now = world.cx.now;
    if let Some(mut queue) = queue(world, to) {
        queue.wake(now);
    }
}

/// Lets the others pass a message whose chosen life may be over. `None`: it is no such message. Spec CON-30.
#[inline]
pub(super) fn holds_doubted_life<K, C>(world: &mut World<'_, K, C>, idx: Idx) -> Option<()> {
    let message = world.delivery.outbox.get(idx);
    let lane = message.filter(|it| it.is_life_in_doubt())?.lane();
    let now = world.cx.now;
    if let Some(mut queue) = queue(world, lane) {
        queue.exempt(now, idx);
    }
    Some(())
}

/// Holds back a command that has expired, or while another leads. Returns whether it must not leave. Spec DEV-2.
#[inline]
pub(super) fn holds_command<K, C>(world: &mut World<'_, K, C>, idx: Idx) -> Option<bool> {
    let cx = &world.cx;
    let message = world.delivery.outbox.get(idx)?;
    let (lane, expiry) = (message.lane(), message.expiry);
    let session = message.session.filter(|_| cx.config.copied);
    let is_command = session.is_some_and(|sid| world.session.has_deadlines(sid));
    let queue = SendQueue::of(&mut world.delivery, &mut world.session.contacts, lane);
    let mut queue = queue.filter(SendQueue::is_for_small_device)?;
    // Later ones may have run since the copy was made.
    if is_command && queue.is_restored(idx) {
        (world.delivery).expire(&mut world.cx, &mut world.session, idx);
        return Some(true);
    }
    queue.pass_expired(cx);
    Some(cx.is_over(cx.unix()?, expiry, false) || queue.hold_behind_leader(cx.now, idx))
}

/// A small device has written, so it listens now, and perhaps only for two seconds. Spec DEV-4.
#[inline]
pub(super) fn note_heard<K: Keys, C: Suite>(
    world: &mut World<'_, K, C>,
    from: ContactRef,
    over: LinkRef,
) -> Option<()> {
    if cfg!(not(feature = "heap")) {
        return None;
    }
    let (cx, lane) = (&world.cx, Lane::ordinary(from));
    let queue = SendQueue::of(&mut world.delivery, &mut world.session.contacts, lane);
    let mut queue = queue.filter(SendQueue::is_for_small_device)?;
    queue.pass_expired(cx);
    let mut next = queue.first();
    // It may have moved, and its earlier gateway would keep the copy.
    if cx
        .out
        .link_is(over, |link| link.relays && link.handle != from.handle)
    {
        world.routing.proven(from.handle, over, None, cx.now);
        #[cfg(feature = "open")]
        world.routing.prefer(from.handle, over);
    }
    // It may refuse a session at each wake-up. Spec DEV-24.
    #[cfg(feature = "open")]
    world.session.contacts.allow_renewal(from);
    let session = world.session.in_use(cx.now, from).map(|it| it.sid);
    if next.is_some() {
        reserve_counters(world, from);
    }
    // Those that wait behind the leader stay as they are. A request for a session does not wait.
    while let Some(idx) = next {
        #[cfg(feature = "open")]
        Ways::note_last_hop(&mut world.session.contacts, &world.delivery, idx);
        let message = world.delivery.outbox.get_mut(idx)?;
        next = message.position.after();
        // Its last link has not failed, so the next copy must not avoid it.
        if message.phase() != Phase::Queued {
            message.out_link = None;
        }
        // The device begins a session only when it has lost the last one, and takes no command in a SEAL.
        let needs_session = message.session.is_some() || message.purpose == Purpose::Application;
        let is_outdated = needs_session && message.session != session;
        message.wants_new_keys |= is_outdated && !message.position.waits();
        // The device was away, so those copies say nothing of the path.
        if is_outdated {
            message.rounds = 0;
        }
        world.delivery.hasten(&world.cx, idx, RetryCause::Route);
    }
    Some(())
}

/// Leaves a waiting message no timer but its expiry, once its record is stored.
pub(super) fn let_wait<K, C>(world: &mut World<'_, K, C>, idx: Idx) {
    let Some(message) = world.delivery.outbox.get(idx) else {
        return;
    };
    let is_storing = message.phase() == Phase::Storing;
    let wait = if is_storing { STORE_AGAIN } else { MAX_LIFE };
    if is_storing && world.cx.now.since(message.accepted) >= STORE_AGAIN {
        let id = message.reference;
        world.cx.out.push_local(LocalJob::PersistOutbox { idx, id });
    }
    world.delivery.wake_at(&world.cx, idx, wait);
}

/// Sends the oldest waiting messages, as far as the window allows. Bounded work. Spec FLW-7, FLW-8.
#[inline(never)]
pub(super) fn release<K: Keys, C: Suite>(world: &mut World<'_, K, C>, to: Lane) {
    if let Some(mut queue) = SendQueue::of(&mut world.delivery, &mut world.session.contacts, to) {
        queue.pass_expired(&world.cx);
    }
    for _ in 0..WORK {
        if !world.cx.out.has_room() {
            break;
        }
        if release_first(world, to).is_none() {
            return;
        }
    }
    wake(world, to);
}

fn release_first<K: Keys, C: Suite>(world: &mut World<'_, K, C>, lane: Lane) -> Option<()> {
    let (mut idx, to) = (queue(world, lane)?.first_waiting()?, lane.to);
    let message = world.delivery.outbox.get(idx)?;
    let session = world.session.sending(world.cx.now, world.cx.config, to);
    let (held, spent) = (!message.is_sealed(), attempts_spent(message.attempt));
    let (len, was_in_session) = (message.envelope.len() as usize, message.session.is_some());
    let (seal, sealed) = match session {
        // One that is too long for the session finds that out when it is launched.
        Some(session) if held => (
            len + SEAL_OVERHEAD <= session.peer.max_envelope.bytes() as usize,
            true,
        ),
        Some(session) => {
            // A device takes its commands in the order of their counters. Spec DEV-24.
            let allowed = if session.has_deadlines { 0 } else { FAR_BEHIND };
            let far_behind = message
                .recover
                .n()
                .is_some_and(|n| session.floor.saturating_sub(n) > allowed);
            (
                spent || far_behind || message.session != Some(session.sid),
                true,
            )
        }
        None => {
            if (held || spent) && reserve_counters(world, to) {
                return None;
            }
            if held {
                (len + SEAL_OVERHEAD <= CARRIED_BY_ALL as usize, false)
            } else {
                let lost = was_in_session && world.session.contacts.get(to)?.renew;
                (spent || lost, !spent && !lost)
            }
        }
    };
    queue(world, lane)
        .filter(|queue| queue.may_release(sealed))?
        .release(idx);
    if seal && world.reseal(idx) {
        idx = world.delivery.outbox.newest()?;
    } else if spent && !held {
        // It found no room to be sealed in. Its timer goes on trying.
        world.delivery.wake_at(&world.cx, idx, Span::ZERO);
        return Some(());
    }
    world.launch(idx);
    Some(())
}

/// Whether a higher counter of a message's session has been proven. A NACK NO_KEY then says only that its own has
/// left the recipient's window. Spec FLW-18.
#[inline]
pub(super) fn is_only_behind<K, C>(world: &World<'_, K, C>, idx: Idx) -> bool {
    let (cx, message) = (&world.cx, world.delivery.outbox.get(idx));
    cx.config.has_windows()
        && message.is_some_and(|message| {
            let session = world.session.sending(cx.now, cx.config, message.contact);
            let session = session.filter(|session| message.session == Some(session.sid));
            session
                .zip(message.recover.n())
                .is_some_and(|(session, n)| session.floor.saturating_sub(n) > 1)
        })
}

/// A 0-RTT message got NACK FULL, and no session can carry it. If a RESP was lost, the recipient answers nothing but an
/// explicit request for a minute, and the messages that it refuses may offer no sid at all. Spec FLW-31.
#[inline]
pub(super) fn seek_session<K: Keys, C: Suite>(world: &mut World<'_, K, C>, idx: Idx) -> Option<()> {
    if !world.cx.config.has_windows() {
        return None;
    }
    let now = world.cx.now;
    let message = world.delivery.outbox.get_mut(idx)?;
    message.wants_new_keys = true;
    let (at, expiry) = (message.contact, message.expiry);
    let contact = world.session.contacts.get(at)?;
    let has_asked = contact
        .requested
        .is_some_and(|last| now.since(last) < REQUEST_EVERY);
    if has_asked || world.session.in_use(now, at).is_some() || !has_unanswered_offer(world, at) {
        return None;
    }
    let to = contact.key;
    let lifetime = Span::from_secs(u64::from(expiry).checked_sub(world.cx.unix()?)?);
    if !world.session.may_offer(world.cx.config, at) {
        let offers = world.session.pending.iter();
        let (newest, _) = offers.filter(|(_, offer)| offer.contact == at).last()?;
        world.session.drop_pending(newest);
    }
    world.post(Post::session_request(to, lifetime)).ok()?;
    world.session.contacts.note_request(now, at);
    Some(())
}

/// Whether a SEAL that offered this contact a session is no longer in flight, and no RESP has come.
fn has_unanswered_offer<K, C>(world: &World<'_, K, C>, at: ContactRef) -> bool {
    let mut offers = world.session.pending.iter();
    offers.any(|(_, offer)| {
        offer.contact == at && world.delivery.outbox.find(&offer.reference.0).is_none()
    })
}

/// Returns whether the session with a contact only waits for its record. The answer of the store wakes the queue. One
/// that this node has answered has no record until it is needed. Spec SES-20, FLW-30.
#[inline]
pub(super) fn reserve_counters<K, C>(world: &mut World<'_, K, C>, with: ContactRef) -> bool {
    if !world.cx.config.has_windows() {
        return false;
    }
    let contact = world
        .session
        .contacts
        .get(with)
        .filter(|contact| !contact.renew);
    let session = contact.and_then(|contact| world.session.sessions.by_key(&contact.send?.0));
    let Some(session) = session.filter(|session| session.tx.peek() >= session.reserved) else {
        return false;
    };
    let (sid, has_no_record) = (session.sid, session.reserving == 0);
    let is_under_way = session.persist_queued || session.reserving > session.reserved;
    if has_no_record {
        world.session.persist(&mut world.cx, sid);
    }
    has_no_record || is_under_way
}

/// Tells a sender that was refused that the reader has made room. Spec FLW-5.
#[inline]
pub(super) fn resume_sender<K: Keys, C: Suite>(world: &mut World<'_, K, C>) -> Option<()> {
    let sender = world.cx.out.state.rooms.get_mut()?.take_resumed()?;
    let to = world.session.contacts.0.get(sender)?.key;
    notify_sender(world, to, BACK)
}

/// A notice is only a hint: without it, the sender's own retries find out.
pub(super) fn notify_sender<K: Keys, C: Suite>(
    world: &mut World<'_, K, C>,
    to: PublicKey,
    body: &[u8],
) -> Option<()> {
    let notice = Post {
        to,
        kind: ContentKind::Pad,
        body,
        class: Class::Control,
        trace: false,
        lifetime: NOTICE_LIFETIME,
        purpose: Purpose::Protocol,
    };
    world.post(notice).ok().map(drop)
}
