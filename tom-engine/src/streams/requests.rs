//! The application's requests about a stream that it has accepted or connected.

use alloc::{format, vec::Vec};

use tom_core::error::Refusal;

use super::{Reason, Stream, StreamId, Streams};
use crate::api::{Code, Hex, Reply, RequestError, RequestId, reply, request};
use crate::context::Context;

/// The most bytes in one read or write, and in the request or the reply of a call. Their digits fit a line of the local API.
pub(crate) const MAX_CHUNK: usize = 120_000;
/// A write is answered once no more than this waits to be sent.
const WRITE_AHEAD: usize = 64 << 10;
/// With many streams, each gets its part of this instead.
const WRITE_AHEAD_OF_ALL: usize = 8 << 20;

/// The requests that wait for one stream: at most one of each kind.
#[derive(Debug, Default)]
pub(super) struct Waiting {
    read: Option<RequestId>,
    write: Option<RequestId>,
    done: Option<RequestId>,
    /// The write waits until the peer has all its bytes.
    flushes: bool,
}

/// `None` while the request has to wait.
type Answer = Option<Result<Reply, RequestError>>;

fn check_alive(stream: &Stream) -> Result<(), RequestError> {
    match stream.failure {
        Some(failure) => Err(RequestError::reset(failure.reason.cause())),
        None => Ok(()),
    }
}

pub(super) fn answer_read(stream: &mut Stream) -> Answer {
    if stream.read_failure().is_some() {
        return check_alive(stream).err().map(Err);
    }
    let mut bytes = Vec::new();
    let ended = stream.incoming.read(MAX_CHUNK, &mut bytes);
    if bytes.is_empty() && !ended {
        return None;
    }
    let hex = Hex(bytes);
    Some(Ok(Reply::Chunk(reply::Chunk { hex, ended })))
}

fn answer_write(stream: &mut Stream, write_ahead: usize, flushes: bool) -> Answer {
    if let Err(error) = check_alive(stream) {
        return Some(Err(error));
    }
    let unsent = stream.outgoing.unsent();
    let is_ready = if flushes {
        unsent == 0 && stream.in_flight == 0 && stream.queued.is_empty()
    } else {
        unsent <= write_ahead
    };
    is_ready.then_some(Ok(Reply::OK))
}

/// That the peer has read all stays true, even if the stream fails afterwards.
fn answer_done(stream: &mut Stream) -> Answer {
    if stream.outgoing.is_done {
        return Some(Ok(Reply::OK));
    }
    check_alive(stream).err().map(Err)
}

/// Replies to the request in a slot if its answer is ready.
fn try_answer(
    cx: &mut dyn Context,
    slot: &mut Option<RequestId>,
    stream: &mut Stream,
    answer: &dyn Fn(&mut Stream) -> Answer,
) {
    if let Some(request) = *slot
        && let Some(result) = answer(stream)
    {
        *slot = None;
        cx.reply(request, result);
    }
}

fn occupy(slot: &mut Option<RequestId>, request: RequestId) -> Result<(), RequestError> {
    if slot.is_some() {
        return Err(RequestError::input(
            "the same request for this stream is still waiting",
        ));
    }
    *slot = Some(request);
    Ok(())
}

fn check_writable(stream: &Stream, bytes: &[u8]) -> Result<(), RequestError> {
    if bytes.len() > MAX_CHUNK {
        return Err(RequestError::coded(
            Code::TooLarge,
            format!("at most {MAX_CHUNK} bytes fit; write them to a stream in parts"),
        ));
    }
    if stream.outgoing.has_ended && !bytes.is_empty() {
        return Err(RequestError::input("the stream's end has been written"));
    }
    Ok(())
}

fn unknown(id: StreamId) -> RequestError {
    RequestError::coded(
        Code::NotFound,
        format!("there is no stream {id}, or it has been closed"),
    )
}

impl Streams {
    /// Gives a stream to the application.
    pub(crate) fn hand_over(&mut self, id: StreamId) {
        self.handed.insert(id, Waiting::default());
    }

    /// Keeps the caller of a stream waiting until the application uses it. Spec SRV-22.
    pub(crate) fn defer(&mut self, id: StreamId) {
        if let Some(stream) = self.get(id) {
            stream.is_deferred = true;
        }
    }

    /// The application reaches only the streams that it was given. Once it has used one, it cannot refuse it.
    fn get_handed(&mut self, id: StreamId) -> Result<(&mut Stream, &mut Waiting), RequestError> {
        self.mark_changed(id);
        match (self.all.get_mut(&id), self.handed.get_mut(&id)) {
            (Some(stream), Some(waiting)) => {
                stream.is_deferred = false;
                Ok((stream, waiting))
            }
            _ => Err(unknown(id)),
        }
    }

    /// The reply comes with the next bytes.
    pub(crate) fn read(&mut self, request: RequestId, id: StreamId) -> Result<(), RequestError> {
        let (_, waiting) = self.get_handed(id)?;
        occupy(&mut waiting.read, request)
    }

    /// The reply comes once there is room for the next write.
    pub(crate) fn write(
        &mut self,
        request: RequestId,
        write: &request::StreamWrite,
    ) -> Result<(), RequestError> {
        let (stream, waiting) = self.get_handed(write.stream)?;
        check_writable(stream, &write.hex.0)?;
        check_alive(stream)?;
        // Bytes of a write that was cancelled still count.
        if stream.outgoing.unsent() > WRITE_AHEAD + MAX_CHUNK {
            return Err(Refusal::Backpressure.into());
        }
        occupy(&mut waiting.write, request)?;
        waiting.flushes = write.flush;
        stream.outgoing.write(&write.hex.0, write.end);
        Ok(())
    }

    /// The reply comes once the peer's application has read up to the end.
    pub(crate) fn wait_until_done(
        &mut self,
        request: RequestId,
        id: StreamId,
    ) -> Result<(), RequestError> {
        let (_, waiting) = self.get_handed(id)?;
        occupy(&mut waiting.done, request)
    }

    pub(crate) fn close(&mut self, cx: &mut dyn Context, id: StreamId) -> Result<(), RequestError> {
        let Waiting {
            read, write, done, ..
        } = self.handed.remove(&id).ok_or_else(|| unknown(id))?;
        for request in [read, write, done].into_iter().flatten() {
            let closed = RequestError::reset(Code::StreamClosed);
            cx.reply(request, Err(closed));
        }
        if self.get(id).is_some_and(|stream| stream.is_deferred) {
            self.abort_unseen(id, Reason::Aborted);
        } else {
            self.release(id);
        }
        Ok(())
    }

    /// Writes the last bytes, and closes the stream. It stays open only if the application can correct its reply.
    pub(crate) fn reply_to_call(
        &mut self,
        cx: &mut dyn Context,
        id: StreamId,
        bytes: &[u8],
    ) -> Result<(), RequestError> {
        let (stream, _) = self.get_handed(id)?;
        check_writable(stream, bytes)?;
        let alive = check_alive(stream);
        if alive.is_ok() {
            stream.outgoing.write(bytes, true);
        }
        self.close(cx, id)?;
        alive
    }

    pub(crate) fn cancel(&mut self, request: RequestId) {
        for Waiting {
            read, write, done, ..
        } in self.handed.values_mut()
        {
            for slot in [read, write, done] {
                slot.take_if(|id| *id == request);
            }
        }
    }

    /// Replies to the requests for a stream that need wait no longer.
    pub(super) fn answer_requests(&mut self, cx: &mut dyn Context, id: StreamId) {
        if let Some(waiting) = self.handed.get_mut(&id)
            && let Some(stream) = self.all.get_mut(&id)
        {
            try_answer(cx, &mut waiting.read, stream, &answer_read);
            try_answer(cx, &mut waiting.done, stream, &answer_done);
            self.answer_write(cx, id);
        }
    }

    /// The same for its write alone.
    pub(super) fn answer_write(&mut self, cx: &mut dyn Context, id: StreamId) {
        let write_ahead = WRITE_AHEAD.min(WRITE_AHEAD_OF_ALL / self.handed.len().max(1));
        if let Some(waiting) = self.handed.get_mut(&id)
            && let Some(stream) = self.all.get_mut(&id)
        {
            let answer = |stream: &mut Stream| answer_write(stream, write_ahead, waiting.flushes);
            try_answer(cx, &mut waiting.write, stream, &answer);
        }
    }
}
