//! The frames that arrive. Spec: streams, "Opening", "Bytes".

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};
use tom_core::wire::port::PortHeader;

use super::halves::INITIAL_CREDIT;
use super::send::send_loose;
use super::stream::Opener;
use super::tokens::Opening;
use super::{Failure, Reason, Stream, StreamId, Streams};
use crate::context::Context;
use crate::wire::name::ServiceId;
use crate::wire::stream::Frame;

/// On a stream from a node to itself, this bit tells the provider's end from the caller's.
const OTHER_END: u64 = 1 << 63;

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
        refuse(cx, self.key, self.number, reason, Span::ZERO);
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

/// Answers a frame for a stream that this node does not have. `age` is the time since it last forgot a token.
fn refuse(cx: &mut dyn Context, to: PublicKey, number: u64, reason: Reason, age: Span) {
    let reset = Frame::Reset {
        stream: own_number(cx, to, number),
        // With these two, the node does not know what it did with the stream earlier.
        unseen: !matches!(reason, Reason::Gone | Reason::Stale),
        reason: reason as u8,
        age: u32::try_from(age.as_millis()).unwrap_or(u32::MAX),
    };
    send_loose(cx, to, PortHeader::SESSION | PortHeader::QUIET, reset);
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
        match frame {
            Frame::Ask { nonce } => self.on_ask(cx, from, header, nonce),
            Frame::Token { nonce, token } => self.tokens.take(&from, nonce, token),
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
                Some(stream) => stream.on_segment(now, offset, bytes, end),
                None => self.on_stray_segment(cx, from, stream, offset),
            },
            Frame::Credit {
                stream,
                done,
                limit,
            } => match self.find(cx, from, stream) {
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
        if is_taken || !self.has_room(&caller.key, opener) {
            return Err(Reason::Busy);
        }
        cx.note_traffic(caller.key);
        let stream = Stream::new(cx.now(), caller.key, number, opener, caller.is_call);
        Ok(self.insert(stream))
    }

    fn find(&mut self, cx: &dyn Context, peer: PublicKey, number: u64) -> Option<&mut Stream> {
        let id = *self.by_number.get(&(peer, own_number(cx, peer, number)))?;
        self.get(id)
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
        let Some(stream) = self.find(cx, from, number) else {
            return;
        };
        stream.on_reset(cx.now(), failure, age_ms);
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
