//! Trials for what an earlier release allowed. Each also checks the part that is no choice, so that
//! it excuses no port that lacks the whole rule.

use serde_json::{Value, json};

use super::{Outputs, Seat, Trial, Tried, ask, crafted, left};
use crate::craft::*;

pub(super) const MINUTE: u64 = 60_000;
pub(super) const DAY: u64 = 24 * 60 * MINUTE;
/// The counters that a durable node reserves at a time. Spec SES-20.
pub(super) const BLOCK: u16 = 64;
const PAD_WITH_ACK: [u8; 1] = [0x80];
const TWIN: u32 = 1 << 2;

/// The counter of the first DATA that left.
pub(super) fn counter(out: &Outputs) -> Option<u16> {
    let data = left(out, DATA);
    let n16 = data.first()?.get(19..)?.first_chunk()?;
    Some(u16::from_le_bytes(*n16))
}

impl<S: Seat> Trial<'_, S> {
    /// Returns the node, and the request that resets it again.
    fn reset_with(&mut self, config: Value) -> Tried<S, (Peer, Value)> {
        let node = crafted(self.rng.peer())?;
        let mut reset = input::reset(self.profile, &node.seed);
        reset["config"] = with(reset["config"].take(), config);
        ask(self.seat, "reset", &reset)?;
        Ok((node, reset))
    }

    fn pad(&mut self, peer: &Peer, node: &Peer) -> Value {
        peer.seal(
            node,
            &self.rng.hex(32),
            unix_at(self.now) + 60,
            &PAD_WITH_ACK,
        )
    }

    fn is_refused(&mut self, what: &str, request: Value) -> Tried<S, bool> {
        let sealed = crafted(Sealed::make(what, request))?;
        Ok(!left(&self.datagram(1, &framed(&sealed.bytes))?, NACK).is_empty())
    }

    fn refuses_data(&mut self, session: &Session, node: &Peer, n: u32) -> Tried<S, bool> {
        self.is_refused(
            "data",
            session.ask_data(node, n, &PAD_WITH_ACK, unix_at(self.now) + 60),
        )
    }

    /// A session that the peer starts, and confirms with the counter 0.
    fn session_from(&mut self, peer: &Peer, node: &Peer) -> Tried<S, Session> {
        let mut offer = self.pad(peer, node);
        offer["fields"]["sid"] = self.rng.hex(4).into();
        let seal = crafted(Sealed::make("seal", offer))?;
        let resp = left(&self.datagram(1, &framed(&seal.bytes))?, RESP).concat();
        let session = crafted(Session::initiated(&seal, &resp))?;
        self.refuses_data(&session, node, 0)?;
        Ok(session)
    }

    /// Answers and proves the SEAL among these outputs.
    fn accept(&mut self, peer: &Peer, out: &Outputs) -> Tried<S, ()> {
        let seal = crafted(peer.decrypt(left(out, SEAL).concat()))?;
        let (resp, _) =
            crafted(peer.respond_with(&mut self.rng, &seal, json!({ "persists": true })))?;
        self.datagram(1, &cat![framed(&resp), framed(&seal.ack())])?;
        Ok(())
    }

    fn session_to_neighbour(&mut self) -> Tried<S, Peer> {
        let peer = self.connect(1)?;
        let out = self.send(&peer)?;
        self.accept(&peer, &out)?;
        Ok(peer)
    }

    pub(super) fn closes_gaps_early(&mut self) -> Tried<S, bool> {
        let node = self.reset(Some(UNIX))?;
        let peer = self.connect(1)?;
        let session = self.session_from(&peer, &node)?;
        for n in [64, 128, 1] {
            if self.refuses_data(&session, &node, n)? {
                return Ok(false);
            }
        }
        self.tick_after(DAY - MINUTE)?;
        Ok(self.refuses_data(&session, &node, 2)? && !self.refuses_data(&session, &node, 129)?)
    }

    pub(super) fn wipes_sessions_early(&mut self) -> Tried<S, bool> {
        let node = self.reset(Some(UNIX))?;
        let peer = self.connect(1)?;
        let old = self.session_from(&peer, &node)?;
        self.tick_after(DAY + 1_000)?;
        self.session_from(&peer, &node)?;
        if self.refuses_data(&old, &node, 1)? {
            return Ok(false);
        }
        self.tick_after(DAY - MINUTE)?;
        self.refuses_data(&old, &node, 2)
    }

    pub(super) fn frees_the_quota_late(&mut self) -> Tried<S, bool> {
        const QUOTA: usize = 16;
        let (node, _) = self.reset_with(json!({ "limits": { "opened": 4 * QUOTA } }))?;
        let peer = self.connect(1)?;
        let mut refused = Vec::new();
        for pause in [0; QUOTA].into_iter().chain([10 * MINUTE, 0]) {
            self.now += pause;
            if self.wake.is_some_and(|wake| wake < self.now) {
                self.tick_after(0)?;
            }
            let pad = self.pad(&peer, &node);
            refused.push(self.is_refused("seal", pad)?);
        }
        Ok(refused.ends_with(&[false, true, false]))
    }

    /// Answers a new message with NO_KEY. Returns whether that starts a renewal.
    fn renews(&mut self, peer: &Peer) -> Tried<S, bool> {
        let data = left(&self.send(peer)?, DATA).concat();
        let data = crafted(Sealed::new(data, Vec::new(), Value::Null))?;
        let out = self.datagram(1, &framed(&data.nack(NO_KEY)))?;
        let renews = !left(&out, SEAL).is_empty();
        if renews {
            self.accept(peer, &out)?;
        }
        Ok(renews)
    }

    pub(super) fn renews_once_a_minute(&mut self) -> Tried<S, bool> {
        self.reset(Some(UNIX))?;
        let peer = self.session_to_neighbour()?;
        let mut renewed = Vec::new();
        for pause in [0, MINUTE, MINUTE - 1_000] {
            self.tick_after(pause)?;
            renewed.push(self.renews(&peer)?);
        }
        Ok(renewed == [true, true, false])
    }

    fn restart(&mut self, reset: &Value, peer: &Peer) -> Tried<S, ()> {
        let disk = ask(self.seat, "snapshot", &json!({}))?;
        ask(self.seat, "reset", reset)?;
        let restore =
            json!({ "blob": disk["blob"], "now": START, "unix": UNIX, "entropy": self.entropy() });
        ask(self.seat, "restore", &restore)?;
        self.tick_after(0)?;
        self.input(&input::up(1, &peer.pk, MAX_FRAME, false))?;
        Ok(())
    }

    pub(super) fn reserves_at_the_first_data(&mut self) -> Tried<S, bool> {
        let (_, reset) = self.reset_with(json!({ "durable": true }))?;
        let peer = self.session_to_neighbour()?;
        self.restart(&reset, &peer)?;
        if counter(&self.send(&peer)?) != Some(0) {
            return Ok(false);
        }
        self.restart(&reset, &peer)?;
        Ok(counter(&self.send(&peer)?) >= Some(BLOCK))
    }

    pub(super) fn ignores_twins(&mut self) -> Tried<S, bool> {
        self.reset(Some(UNIX))?;
        let peer = self.connect(1)?;
        self.input(&input::up(2, &peer.pk, MAX_FRAME, false))?;
        let told = self.datagram(2, &hello(3, MAX_FRAME, Some(UNIX), TWIN))?;
        let asked = self.tick_after(5_000)?;
        Ok(told.event("twin").is_none() && asked.bodies(1, PING).is_empty())
    }

    pub(super) fn tells_no_time(&mut self) -> Tried<S, bool> {
        self.reset(Some(UNIX))?;
        let peer = crafted(self.rng.peer())?;
        let up = input::up(1, &peer.pk, MAX_FRAME, false);
        let out = self.input(&with(up, json!({ "announces": true })))?;
        Ok(out
            .event("hello")
            .is_some_and(|hello| hello["unix"].is_null()))
    }
}
