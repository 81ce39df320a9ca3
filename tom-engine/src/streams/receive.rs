//! The frames that arrive. Spec: streams, "Opening", "Bytes".

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};
use tom_core::wire::Class;
use tom_core::wire::port::PortHeader;

use super::halves::INITIAL_CREDIT;
use super::send::send_loose;
use super::stream::{Opener, payload};
use super::tokens::Opening;
use super::{Failure, Kind, Reason, Stream, StreamId, Streams};
use crate::context::Context;
use crate::wire::name::ServiceId;
use crate::wire::stream::Frame;

/// On a stream from a node to itself, this bit tells the provider's end from the caller's.
const OTHER_END: u64 = 1 << 63;
/// The id of no stream, for a frame whose fate nobody waits for.
const NO_STREAM: StreamId = 0;
const REFUSAL_FLAGS: u8 = PortHeader::SESSION | PortHeader::QUIET;

/// Somebody whose OPEN has come for the first time. It waits to be [admitted](Streams::admit) or
/// [refused](Self::refuse).
#[derive(Debug)]
pub(crate) struct Caller<'a> {
    pub(crate) key: PublicKey,
    pub(crate) service: ServiceId,
    pub(crate) grant: &'a [u8],
    pub(crate) is_call: bool,
    /// When it will stop waiting for the application.
    pub(crate) until: Option<Instant>,
    number: u64,
}

impl Caller<'_> {
    pub(crate) fn refuse(&self, cx: &mut dyn Context, reason: Reason) {
        // A burst of OPENs gets more of these than there is room for loose frames, and without its answer a caller
        // cannot try again. Only those whom the guard has let in are told BUSY.
        if reason == Reason::Busy && cx.live().has_room_for_short(&self.key) {
            let reset = refusal(cx, self.key, self.number, reason, Span::ZERO);
            let reset = payload(REFUSAL_FLAGS, reset, 0);
            let _as_if_lost = cx.send_for_stream(self.key, NO_STREAM, reset, Class::Normal);
        } else {
            refuse(cx, self.key, self.number, reason, Span::ZERO);
        }
    }
}

/// The number under which this end knows the stream of a frame.
fn own_number(cx: &dyn Context, peer: PublicKey, number: u64) -> u64 {
    if peer == cx.address() {
        number ^ OTHER_END
    } else {
        number
    }
}

/// The answer to a frame for a stream that this node does not have. `age` is the time since it last forgot a token.
fn refusal(
    cx: &dyn Context,
    to: PublicKey,
    number: u64,
    reason: Reason,
    age: Span,
) -> Frame<'static> {
    Frame::Reset {
        stream: own_number(cx, to, number),
        // With these two, the node does not know what it did with the stream earlier.
        unseen: !matches!(reason, Reason::Gone | Reason::Stale),
        reason: reason as u8,
        age: u32::try_from(age.as_millis()).unwrap_or(u32::MAX),
    }
}

fn refuse(cx: &mut dyn Context, to: PublicKey, number: u64, reason: Reason, age: Span) {
    let reset = refusal(cx, to, number, reason, age);
    send_loose(cx, to, REFUSAL_FLAGS, reset);
}

impl Streams {
    /// Takes a frame. A new OPEN comes back, since the guard decides on it. Spec STR-2.
    pub(crate) fn on_frame<'a>(
        &mut self,
        cx: &mut dyn Context,
        from: PublicKey,
        header: PortHeader,
        frame: Frame<'a>,
    ) -> Option<Caller<'a>> {
        let now = cx.now();
        self.tokens.note_heard(now, &from);
        if let Some(peer) = self.peers.get_mut(&from) {
            peer.note_heard(now);
        }
        match frame {
            Frame::Ask { nonce } => self.on_ask(cx, from, header, nonce),
            Frame::Token { nonce, token } => {
                self.tokens.take(&from, nonce, token);
                self.ready_providers.push(from);
            }
            // The others count only in a session, where nobody can replay them.
            _ if !header.has(PortHeader::SESSION) => {}
            Frame::Open {
                stream,
                service,
                call,
                patience,
                grant,
            } => match self.tokens.see(now, &from, stream) {
                Opening::New => {
                    let until = now.plus(Span::from_millis(patience.into()));
                    return Some(Caller {
                        key: from,
                        service,
                        grant,
                        is_call: call,
                        until: (patience > 0).then_some(until),
                        number: stream,
                    });
                }
                Opening::Seen => {}
                Opening::Stale(age) => refuse(cx, from, stream, Reason::Stale, age),
            },
            Frame::Segment {
                stream,
                end,
                offset,
                bytes,
            } => match self.find(cx, from, stream) {
                Some(id) => self.on_segment(now, id, offset, bytes, end),
                None => self.on_stray_segment(cx, from, stream, offset),
            },
            Frame::Credit {
                stream,
                done,
                limit,
            } => match self.find(cx, from, stream).and_then(|id| self.get(id)) {
                Some(stream) => stream.on_credit(now, limit, done),
                None => refuse(cx, from, stream, Reason::Gone, Span::ZERO),
            },
            Frame::Reset {
                stream,
                unseen,
                reason,
                age,
            } => {
                let failure = Failure {
                    reason: Reason::from_code(reason),
                    is_unseen: unseen,
                };
                self.on_reset(cx, from, stream, failure, age);
            }
        }
        None
    }

    /// Gives a caller its stream. Spec STR-8.
    pub(crate) fn admit(
        &mut self,
        cx: &mut dyn Context,
        caller: &Caller<'_>,
        kind: Kind,
        is_stranger: bool,
    ) -> Result<StreamId, Reason> {
        let opener = if is_stranger {
            Opener::Stranger
        } else {
            Opener::Known
        };
        let number = own_number(cx, caller.key, caller.number);
        // A caller may have chosen the number of a stream that this node has opened to it.
        let is_taken = self.by_number.contains_key(&(caller.key, number));
        let of_caller = self.usage_of(&caller.key);
        if is_taken
            || !self
                .limits
                .may_admit(&self.usage, &of_caller, kind, is_stranger)
        {
            return Err(Reason::Busy);
        }
        cx.note_traffic(caller.key);
        let stream = Stream::new(cx.now(), caller.key, number, opener, kind);
        Ok(self.insert(cx.now(), stream))
    }

    fn find(&self, cx: &dyn Context, peer: PublicKey, number: u64) -> Option<StreamId> {
        let number = own_number(cx, peer, number);
        self.by_number.get(&(peer, number)).copied()
    }

    fn on_segment(&mut self, now: Instant, id: StreamId, offset: u64, bytes: &[u8], is_last: bool) {
        if let Some(stream) = self.get(id) {
            stream.on_segment(now, offset, bytes, is_last);
        }
        // At once, since a few bytes beyond a gap can take a whole window of memory.
        self.recount(now, id);
        self.shed_unread(now);
    }

    fn on_ask(&mut self, cx: &mut dyn Context, from: PublicKey, header: PortHeader, nonce: u64) {
        let token = self.tokens.give(cx.now(), from, nonce);
        // The answer goes the way of the question: an ASK outside a session says that the handshake may have failed.
        let flags = if header.has(PortHeader::SESSION) {
            PortHeader::QUIET | PortHeader::SESSION
        } else {
            PortHeader::QUIET
        };
        send_loose(cx, from, flags, Frame::Token { nonce, token });
    }

    /// A RESET for a stream that is not known gets no answer, or two nodes would reset each other for ever.
    fn on_reset(
        &mut self,
        cx: &dyn Context,
        from: PublicKey,
        number: u64,
        failure: Failure,
        age_ms: u32,
    ) {
        let now = cx.now();
        let Some(id) = self.find(cx, from, number) else {
            return;
        };
        let Some(stream) = self.get(id) else {
            return;
        };
        stream.on_reset(now, failure, age_ms);
        let kind = stream.kind;
        let is_turned_away = stream.opener == Opener::ThisNode && failure.reason == Reason::Busy;
        self.recount(now, id);
        if is_turned_away && let Some(peer) = self.peers.get_mut(&from) {
            peer.note_busy(now, kind);
        }
        if failure.reason == Reason::Stale {
            self.tokens.forget(&from, own_number(cx, from, number));
        }
    }

    /// Spec STR-10, STR-16.
    fn on_stray_segment(
        &mut self,
        cx: &mut dyn Context,
        from: PublicKey,
        number: u64,
        offset: u64,
    ) {
        if offset >= INITIAL_CREDIT {
            return refuse(cx, from, number, Reason::Gone, Span::ZERO);
        }
        // The first bytes follow their OPEN unasked. If that was refused, no second answer may overtake the first.
        // If it has not come yet, its number now counts as seen, so that it can never run.
        if self.tokens.see(cx.now(), &from, number) == Opening::New {
            refuse(cx, from, number, Reason::Overtaken, Span::ZERO);
        }
    }
}
