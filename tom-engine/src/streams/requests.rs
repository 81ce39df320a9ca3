//! The application's requests about a stream that it has accepted or connected.

use alloc::{format, vec::Vec};

use tom_core::identity::Keys;

use super::{Reason, Stream, StreamId, Streams};
use crate::api::{Hex, Reply, RequestError, RequestId, reply};
use crate::{Engine, Output};

/// The most bytes in one read or write, and in the request or the reply of a call. Their digits fit a line of the local API.
pub(crate) const MAX_CHUNK: usize = 120_000;
/// A write is answered once no more than this waits to be sent.
const WRITE_AHEAD: usize = 64 << 10;

#[derive(Debug, Default)]
pub(super) struct Waiting {
    read: Option<RequestId>,
    write: Option<RequestId>,
    done: Option<RequestId>,
}

type Answer = Option<Result<Reply, RequestError>>;

fn broken(stream: &Stream) -> Answer {
    stream
        .failure
        .map(|failure| Err(RequestError::Reset(failure.reason.text().into())))
}

fn read(stream: &mut Stream) -> Answer {
    if stream.read_failure().is_some() {
        return broken(stream);
    }
    let mut bytes = Vec::new();
    let ended = stream.incoming.read(MAX_CHUNK, &mut bytes);
    (ended || !bytes.is_empty()).then_some(Ok(Reply::Chunk(reply::Chunk {
        hex: Hex(bytes),
        ended,
    })))
}

fn written(stream: &mut Stream) -> Answer {
    broken(stream).or((stream.outgoing.unsent() <= WRITE_AHEAD).then_some(Ok(Reply::OK)))
}

fn done(stream: &mut Stream) -> Answer {
    stream
        .outgoing
        .is_done
        .then_some(Ok(Reply::OK))
        .or_else(|| broken(stream))
}

impl Streams {
    /// Gives a stream to the application.
    pub(crate) fn hand_over(&mut self, id: StreamId) {
        self.handed.insert(id, Waiting::default());
    }

    pub(crate) fn cancel(&mut self, request: RequestId) {
        for Waiting { read, write, done } in self.handed.values_mut() {
            for slot in [read, write, done] {
                slot.take_if(|id| *id == request);
            }
        }
    }

    fn wait(
        &mut self,
        request: RequestId,
        id: StreamId,
        slot: fn(&mut Waiting) -> &mut Option<RequestId>,
    ) -> Result<&mut Stream, RequestError> {
        let (waiting, stream) = self
            .handed
            .get_mut(&id)
            .zip(self.all.get_mut(&id))
            .ok_or_else(|| unknown(id))?;
        if slot(waiting).is_some() {
            return Err(RequestError::input(
                "the same request for this stream is still waiting",
            ));
        }
        *slot(waiting) = Some(request);
        Ok(stream)
    }

    pub(crate) fn request_read(
        &mut self,
        request: RequestId,
        id: StreamId,
    ) -> Result<(), RequestError> {
        self.wait(request, id, |waiting| &mut waiting.read)
            .map(drop)
    }

    pub(crate) fn request_done(
        &mut self,
        request: RequestId,
        id: StreamId,
    ) -> Result<(), RequestError> {
        self.wait(request, id, |waiting| &mut waiting.done)
            .map(drop)
    }

    fn check_write(&mut self, id: StreamId, bytes: &[u8]) -> Result<&mut Stream, RequestError> {
        let stream = self
            .all
            .get_mut(&id)
            .filter(|_| self.handed.contains_key(&id))
            .ok_or_else(|| unknown(id))?;
        if bytes.len() > MAX_CHUNK {
            Err(RequestError::input(format!(
                "at most {MAX_CHUNK} bytes fit; write them to a stream in parts"
            )))
        } else if stream.outgoing.has_ended && !bytes.is_empty() {
            Err(RequestError::input("the stream's end has been written"))
        } else {
            broken(stream).transpose().map(|_| stream.as_mut())
        }
    }

    pub(crate) fn request_write(
        &mut self,
        request: RequestId,
        id: StreamId,
        bytes: &[u8],
        end: bool,
    ) -> Result<(), RequestError> {
        // Bytes of a write that was cancelled still count.
        if self.check_write(id, bytes)?.outgoing.unsent() > WRITE_AHEAD + MAX_CHUNK {
            return Err(tom_core::error::Refusal::Backpressure.into());
        }
        self.wait(request, id, |waiting| &mut waiting.write)?
            .outgoing
            .write(bytes, end);
        Ok(())
    }
}

fn unknown(id: StreamId) -> RequestError {
    RequestError::input(format!("there is no stream {id}, or it has been closed"))
}

impl<K: Keys> Engine<K> {
    /// Resets the streams that are open, so that their peers need not wait for a node that is about to stop. Returns
    /// whether any stream has frames to send.
    pub fn reset_streams(&mut self) -> bool {
        let open = self
            .streams
            .all
            .values_mut()
            .filter(|stream| !stream.is_released);
        open.for_each(|stream| stream.reset(Reason::Aborted, false));
        self.live.is_due = true;
        !self.streams.all.is_empty()
    }

    pub(crate) fn close_stream(&mut self, id: StreamId) -> Result<(), RequestError> {
        let Waiting { read, write, done } =
            self.streams.handed.remove(&id).ok_or_else(|| unknown(id))?;
        for request in [read, write, done].into_iter().flatten() {
            self.reply(
                request,
                Err(RequestError::Reset("the stream has been closed".into())),
            );
        }
        self.streams.release(id);
        Ok(())
    }

    pub(crate) fn reply_to_call(&mut self, id: StreamId, bytes: &[u8]) -> Result<(), RequestError> {
        let written = self
            .streams
            .check_write(id, bytes)
            .map(|stream| stream.outgoing.write(bytes, true));
        if written.as_ref().is_err_and(RequestError::is_input) {
            return written;
        }
        self.close_stream(id).and(written)
    }

    pub(crate) fn answer_stream_requests(&mut self) {
        for (id, waiting) in self.streams.handed.iter_mut() {
            let Some(stream) = self.streams.all.get_mut(id) else {
                continue;
            };
            let mut answer = |slot: &mut Option<RequestId>, answer: fn(&mut Stream) -> Answer| {
                let result = slot.and_then(|_| answer(stream))?;
                self.outputs.push_back(Output::Reply {
                    id: slot.take()?,
                    result,
                });
                Some(())
            };
            // What was read makes room for credit.
            self.live.is_due |= answer(&mut waiting.read, read).is_some();
            answer(&mut waiting.write, written);
            answer(&mut waiting.done, done);
        }
    }
}
