//! The frames that arrive. Spec: streams, "Opening", "Bytes".

use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};
use tom_core::wire::port::PortHeader;

use super::halves::INITIAL_CREDIT;
use super::tokens::Opening;
use super::{Failure, Opener, Reason, Stream, StreamId};
use crate::Engine;
use crate::guard::Door;
use crate::wire::stream::Frame;

impl Stream {
    fn on_frame(&mut self, now: Instant, frame: Frame<'_>) {
        self.heard = now;
        match frame {
            Frame::Segment { .. } if self.failure.is_some() => {}
            Frame::Segment {
                end, offset, bytes, ..
            } => {
                self.is_accepted = true;
                if self.incoming.insert(offset, bytes, end).is_none() {
                    self.reset(Reason::Violation, false);
                }
            }
            Frame::Credit { done, limit, .. } => {
                self.is_accepted = true;
                self.outgoing.limit = self.outgoing.limit.max(limit);
                self.outgoing.is_done |= done && self.outgoing.is_all_sent();
            }
            Frame::Reset {
                unseen,
                reason,
                age,
                ..
            } => {
                let (reason, waited) = (
                    Reason::from_code(reason),
                    now.since(self.opened).as_millis(),
                );
                // Spec STR-7.
                let is_unseen = if reason == Reason::Stale {
                    !self.is_accepted && u64::from(age) > waited + waited / 64
                } else {
                    unseen
                };
                self.failure.get_or_insert(Failure { reason, is_unseen });
            }
            Frame::Ask { .. } | Frame::Token { .. } | Frame::Open { .. } => {}
        }
    }
}

impl<K: Keys> Engine<K> {
    /// Spec STR-2.
    pub(crate) fn on_stream_frame(
        &mut self,
        from: PublicKey,
        header: PortHeader,
        bytes: &[u8],
    ) -> Option<()> {
        let (now, frame) = (self.now, Frame::parse(bytes)?);
        self.streams.tokens.note_heard(now, &from);
        match frame {
            Frame::Ask { nonce } => {
                let token = self.streams.tokens.give(now, from, nonce);
                let session = if header.has(PortHeader::SESSION) {
                    PortHeader::SESSION
                } else {
                    0
                };
                self.send_frame(
                    from,
                    session | PortHeader::QUIET,
                    Frame::Token { nonce, token },
                );
            }
            Frame::Token { nonce, token } => self.streams.tokens.take(&from, nonce, token),
            _ if !header.has(PortHeader::SESSION) => {}
            Frame::Open { stream, .. } => match self.streams.tokens.see(now, &from, stream) {
                Opening::New => self.on_open(from, frame)?,
                Opening::Seen => {}
                Opening::Stale(age) => self.refuse(from, stream, Reason::Stale, age),
            },
            Frame::Segment { stream, .. }
            | Frame::Credit { stream, .. }
            | Frame::Reset { stream, .. } => {
                let Some(id) = self.find_stream(from, stream) else {
                    return self.on_unknown_stream(from, frame);
                };
                if let Frame::Reset { reason, .. } = frame
                    && reason == Reason::Stale as u8
                {
                    self.streams
                        .tokens
                        .forget(&from, self.own_number(from, stream));
                }
                self.streams.get(id)?.on_frame(now, frame);
            }
        }
        Some(())
    }

    fn find_stream(&self, peer: PublicKey, number: u64) -> Option<StreamId> {
        self.streams
            .by_number
            .get(&(peer, self.own_number(peer, number)))
            .copied()
    }

    /// The number under which this end knows the stream of a frame. It differs only on a stream from this node to itself.
    fn own_number(&self, peer: PublicKey, number: u64) -> u64 {
        number ^ u64::from(peer == self.address()) << 63
    }

    /// Spec STR-8.
    fn on_open(&mut self, from: PublicKey, frame: Frame<'_>) -> Option<()> {
        let Frame::Open {
            stream: number,
            service,
            call,
            patience,
            grant,
        } = frame
        else {
            return None;
        };
        let door = Door::Service { id: service, grant };
        let admitted = self.guard().ask(&from, door).and_then(|pass| {
            let opener = if pass.is_stranger {
                Opener::Stranger
            } else {
                Opener::Known
            };
            // A caller may have chosen the number of a stream that this node has opened to it.
            (self.streams.has_room(&from, opener) && self.find_stream(from, number).is_none())
                .then_some((pass, opener))
                .ok_or(Reason::Busy)
        });
        match admitted {
            Ok((pass, opener)) => {
                let stream =
                    Stream::new(self.now, from, self.own_number(from, number), opener, call);
                let id = self.streams.insert(stream);
                let until =
                    (patience > 0).then(|| self.now.plus(Span::from_millis(patience.into())));
                self.note_contact(from);
                self.welcome(id, service, pass, call, until);
            }
            Err(reason) => self.refuse(from, number, reason, Span::ZERO),
        }
        Some(())
    }

    /// Spec STR-10, STR-16.
    fn on_unknown_stream(&mut self, from: PublicKey, frame: Frame<'_>) -> Option<()> {
        let (number, reason) = match frame {
            // These may follow an OPEN that was refused, and must not overtake that answer.
            Frame::Segment {
                stream,
                offset: ..INITIAL_CREDIT,
                ..
            } => (self.streams.tokens.see(self.now, &from, stream) == Opening::New)
                .then_some((stream, Reason::Overtaken))?,
            Frame::Segment { stream, .. } | Frame::Credit { stream, .. } => (stream, Reason::Gone),
            Frame::Ask { .. } | Frame::Token { .. } | Frame::Open { .. } | Frame::Reset { .. } => {
                return None;
            }
        };
        self.refuse(from, number, reason, Span::ZERO);
        Some(())
    }

    fn refuse(&mut self, to: PublicKey, stream: u64, reason: Reason, age: Span) {
        let unseen = !matches!(reason, Reason::Gone | Reason::Stale);
        let age = u32::try_from(age.as_millis()).unwrap_or(u32::MAX);
        self.send_frame(
            to,
            PortHeader::SESSION | PortHeader::QUIET,
            Frame::Reset {
                stream: self.own_number(to, stream),
                unseen,
                reason: reason as u8,
                age,
            },
        );
    }
}
