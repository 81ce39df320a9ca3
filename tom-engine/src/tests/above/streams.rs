//! Spec: streams.

use super::*;
use crate::streams::MAX_CHUNK;

pub(super) fn write(stream: u64, bytes: &[u8], end: bool) -> request::StreamWrite {
    request::StreamWrite::new(stream, Hex(bytes.into())).end(end)
}

impl Net {
    /// The stream's numbers at the caller and at node 3.
    pub(super) fn stream(&mut self, from: u8, connect: request::Connect) -> (u64, u64) {
        (
            reply_of!(Connected, self.call(from, connect)).stream,
            self.accept().stream,
        )
    }

    pub(super) fn read(&mut self, number: u8, stream: u64) -> Result<reply::Chunk, RequestError> {
        self.call(number, request::StreamRead::new(stream))
            .map(|reply| reply_of!(Chunk, Ok::<_, ()>(reply)))
    }

    /// Writes at node 1 as fast as it may, and reads at node 3 up to the end.
    fn pump(
        &mut self,
        (near, far): (u64, u64),
        bytes: &[u8],
        mut meanwhile: impl FnMut(&mut Self, usize),
    ) -> Vec<u8> {
        let (mut parts, mut read, mut writing) =
            (bytes.chunks(MAX_CHUNK).peekable(), Vec::new(), None);
        loop {
            if writing.is_none_or(|id| self.has_reply(1, id))
                && let Some(part) = parts.next()
            {
                writing = Some(self.begin(1, write(near, part, parts.peek().is_none())));
            }
            let chunk = self.read(3, far).unwrap();
            read.extend(chunk.hex.0);
            meanwhile(self, read.len());
            if chunk.ended {
                return read;
            }
        }
    }
}

fn connected() -> (Net, (u64, u64)) {
    let mut net = star([1, 3]);
    net.serve(&[1], false);
    let ends = net.stream(1, connect());
    (net, ends)
}

#[test]
fn bytes_arrive_in_order_through_loss_and_a_restart_of_the_relay() {
    let (mut net, ends) = connected();
    let (bytes, mut has_restarted) = (noise(600_000), false);
    net.loss_percent = 5;
    let read = net.pump(ends, &bytes, |net, read| {
        if read > 200_000 && !std::mem::replace(&mut has_restarted, true) {
            net.start(RELAY, Settings::default(), Config::default());
        }
    });
    assert!(read == bytes);
}

// Covers: STR-11, STR-13
#[test]
fn a_reader_that_pauses_stops_its_writer_and_nothing_else() {
    let (mut net, (near, far)) = connected();
    let stuck = net.begin(1, write(near, &noise(MAX_CHUNK), true));
    net.run(600);
    let id = net.send(1, 3, b"hi");
    net.run_until(1, |net| net.is_proven(1, id));
    assert!(!net.has_reply(1, stuck));
    assert_eq!(net.read(3, far).unwrap().hex.0.len(), 16_384);
    let done = net.begin(1, request::StreamWait::new(near));
    net.run(60);
    while !net.has_reply(1, done) && !net.read(3, far).unwrap().ended {}
    assert!(!net.has_reply(1, done), "before the end was read");
    net.finish(1, done).unwrap();
}

// Covers: STR-14
#[test]
fn a_reset_hands_over_what_came_before_and_is_never_taken_for_the_end() {
    let (mut net, (near, far)) = connected();
    net.ok(1, write(near, b"part", false));
    net.run(1);
    net.ok(1, request::StreamClose::new(near));
    net.run(1);
    let chunk = net.read(3, far).unwrap();
    assert_eq!((&chunk.hex.0[..], chunk.ended), (&b"part"[..], false));
    net.refuses(3, request::StreamRead::new(far), "given up");
}

// Covers: STR-16
#[test]
fn an_idle_stream_lasts_and_ends_soon_after_its_peer_restarts_or_stays_away() {
    for (restarts, code, why, within) in [
        (true, Code::StreamLost, "restarted", 60),
        (false, Code::PeerSilent, "does not answer", 122),
    ] {
        let (mut net, (near, _)) = connected();
        let reading = net.begin(1, request::StreamRead::new(near));
        net.run(1_000);
        assert!(!net.has_reply(1, reading));
        if restarts {
            net.start_end(3)
        } else {
            net.stop(3)
        }
        net.run_until(within, |net| net.has_reply(1, reading));
        let error = net.finish(1, reading).unwrap_err();
        assert_eq!(error.code(), code);
        assert!(error.to_string().contains(why), "{error}");
    }
}

#[test]
fn a_stream_that_is_ended_and_closed_before_it_is_accepted_still_arrives() {
    let mut net = star([1, 3]);
    net.serve(&[1], false);
    let near = reply_of!(Connected, net.call(1, connect())).stream;
    net.ok(1, write(near, b"all", true));
    net.ok(1, request::StreamClose::new(near));
    net.run(300);
    let far = net.accept().stream;
    let chunk = net.read(3, far).unwrap();
    assert_eq!((&chunk.hex.0[..], chunk.ended), (&b"all"[..], true));
}

#[test]
fn a_node_that_is_about_to_stop_tells_its_peers() {
    let (mut net, (near, _)) = connected();
    assert!(net.host(3).engine.reset_streams());
    net.drain();
    net.stop(3);
    net.refuses(1, request::StreamRead::new(near), "given up");
}
