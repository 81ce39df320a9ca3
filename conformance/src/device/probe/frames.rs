//! The frames that a probe exchanges with the device's node. Spec: link.

use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use serde_json::Value;

use super::Probe;
use crate::craft::*;
use crate::device::clock::unix_ms;

/// A bit of `features`. Spec NLK-43.
pub(crate) const LONG_FRAMES: u32 = 1 << 7;

/// The device's HELLO.
#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Greeting {
    pub(crate) profile: u8,
    pub(crate) max_frame: u32,
    pub(crate) unix: Option<u32>,
    features: u32,
}

impl Greeting {
    pub(crate) const fn has(&self, feature: u32) -> bool {
        self.features & feature != 0
    }

    pub(crate) const fn forwards(&self) -> bool {
        matches!(self.profile, 2 | 3)
    }

    /// The device's time, which need not be the tester's.
    pub(crate) fn time(&self) -> u32 {
        self.unix.unwrap_or_else(|| (unix_ms() / 1_000) as u32)
    }
}

/// A leaf without a clock: the device gives it nobody's mail, and takes no time from it.
fn own_hello(features: u32) -> Vec<u8> {
    hello(1, MAX_FRAME, None, features)
}

impl Probe<'_> {
    pub(crate) fn greet(&mut self, features: u32) -> Result<()> {
        self.send(&own_hello(features))?;
        let fields = self.wait("HELLO (LNK-8)", |it| it.decoded(HELLO).pop())?;
        self.greeting = serde_json::from_value(fields).context("its HELLO is malformed (LNK-7)")?;
        Ok(())
    }

    pub(crate) fn bodies(&self, ftype: u8) -> impl Iterator<Item = &[u8]> {
        let for_node = self
            .datagrams
            .iter()
            .filter(|(_, datagram)| !datagram.starts_with(&[0]));
        let frames = for_node.flat_map(|(_, datagram)| split_frames(datagram));
        frames.filter_map(move |(it, body)| (it == ftype).then_some(body))
    }

    /// The fields of each frame of this type.
    pub(crate) fn decoded(&self, ftype: u8) -> Vec<Value> {
        let replies = self
            .bodies(ftype)
            .map(|body| reply_to("datagram", &of(&frame(ftype, body))));
        replies
            .map(|reply| reply["is"]["frames"][0].clone())
            .collect()
    }

    pub(crate) fn envelopes(&self, kind: u8) -> impl Iterator<Item = Vec<u8>> {
        self.bodies(ENVELOPE)
            .filter_map(move |body| unframed(body, kind))
    }

    /// The RESP or NACK for an envelope.
    pub(crate) fn answer_to(&self, kind: u8, sealed: &Sealed) -> Option<Vec<u8>> {
        self.envelopes(kind)
            .find(|answer| answer.get(15..23) == Some(&sealed.reference))
    }

    /// The secret in the first ACK for an envelope.
    pub(crate) fn secret_of(&self, sealed: &Sealed) -> Option<Vec<u8>> {
        self.envelopes(ACK).find_map(|ack| {
            let mut pairs = ack.get(16..)?.chunks(24);
            let secret = pairs.find_map(|pair| pair.strip_prefix(sealed.reference.as_slice()));
            secret.map(<[u8]>::to_vec)
        })
    }

    /// A nonce for a PING. The device answers only eight on a link. Spec LNK-29.
    pub(crate) const fn nonce(&mut self) -> u8 {
        self.pings += 1;
        self.pings
    }

    pub(crate) fn pongs(&self, nonce: u8) -> usize {
        self.bodies(PING).filter(|body| *body == [nonce, 1]).count()
    }

    pub(crate) fn await_pong(&mut self, nonce: u8, what: &str) -> Result<()> {
        self.wait(&format!("answer to {what}"), |it| {
            (it.pongs(nonce) > 0).then_some(())
        })
    }

    /// Once this returns, the device has read all that was sent before.
    pub(crate) fn round_trip(&mut self) -> Result<()> {
        let nonce = self.nonce();
        self.send(&ping(nonce))?;
        self.await_pong(nonce, "a valid PING")
    }

    /// Checks that a PING that was sent stays unanswered.
    pub(crate) fn ignored(&mut self, nonce: u8, what: &str) -> Result<()> {
        let later = self.round_trip();
        ensure!(self.pongs(nonce) == 0, "it accepted {what}");
        later.with_context(|| format!("after {what}"))
    }

    /// Checks that the device sends in the last session.
    pub(crate) fn uses_latest(&mut self) -> Result<()> {
        self.round_trip()?;
        let mut frames = self.latest().flat_map(split_frames);
        let is_there = frames.any(|(ftype, body)| ftype == PING && body == [self.pings, 1]);
        ensure!(is_there, "it answers in the other session");
        Ok(())
    }
}
