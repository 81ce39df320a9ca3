//! Opening a stream. Spec: streams, "Opening", "Waiting for room".

use tom_core::identity::PublicKey;
use tom_core::time::Instant;
use tom_core::wire::port::PortHeader;

use super::stream::{Opener, payload};
use super::{Kind, Reason, Stream, StreamId, Streams};
use crate::context::Context;
use crate::wire::name::ServiceId;
use crate::wire::stream::Frame;

/// What an OPEN asks for.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Open<'a> {
    pub(crate) service: ServiceId,
    pub(crate) kind: Kind,
    /// For how many milliseconds it may wait for the application, or 0 for as long as its caller keeps it.
    pub(crate) patience: u32,
    pub(crate) grant: &'a [u8],
    /// No bytes follow until the provider has admitted it.
    pub(crate) waits_for_acceptance: bool,
}

/// Sends a frame that is not repeated.
pub(super) fn send_loose(cx: &mut dyn Context, to: PublicKey, flags: u8, frame: Frame<'_>) {
    cx.send_loose(to, &payload(flags, frame, 0));
}

impl Streams {
    /// Asks a provider for a token, or whether it is there, unless it has just been asked.
    pub(crate) fn ask_provider(&mut self, cx: &mut dyn Context, provider: PublicKey) {
        // A repetition may go as a 0-RTT message, in case the handshake has failed. Look before this ASK is noted.
        let flags = if self.tokens.has_asked(&provider) {
            PortHeader::QUIET
        } else {
            PortHeader::QUIET | PortHeader::SESSION
        };
        let slack = cx.short_slack(&provider);
        if let Some(nonce) = self.tokens.begin_ask(cx.now(), provider, slack) {
            send_loose(cx, provider, flags, Frame::Ask { nonce });
        }
    }

    /// Opens a stream to a provider that has [answered](Self::ask_provider). An error says what to wait for.
    pub(crate) fn open(
        &mut self,
        cx: &dyn Context,
        peer: PublicKey,
        open: Open<'_>,
    ) -> Result<StreamId, Reason> {
        let now = cx.now();
        if let Err(reason) = self.check_room_to_open(now, &peer, open.kind) {
            if let Some(peer) = self.peers.get_mut(&peer) {
                peer.is_wanted = true;
            }
            return Err(reason);
        }
        let number = self.tokens.next_stream(&peer).ok_or(Reason::Stale)?;
        // The peer may have chosen this number for a stream of its own.
        if self.by_number.contains_key(&(peer, number)) {
            return Err(Reason::Busy);
        }
        let frame = Frame::Open {
            stream: number,
            service: open.service,
            call: open.kind == Kind::Call,
            patience: open.patience,
            grant: open.grant,
        };
        let mut stream = Stream::new(now, peer, number, Opener::ThisNode, open.kind);
        stream.waits_for_acceptance = open.waits_for_acceptance;
        let first = payload(PortHeader::SESSION, frame, open.grant.len());
        stream.queued.push_back(first);
        Ok(self.insert(now, stream))
    }

    fn check_room_to_open(&self, now: Instant, key: &PublicKey, kind: Kind) -> Result<(), Reason> {
        if let Some(peer) = self.peers.get(key) {
            peer.check_ready(now, kind)?;
        }
        if !self.limits.may_open(&self.usage, &self.usage_of(key), kind) {
            return Err(Reason::Crowded);
        }
        Ok(())
    }
}
