//! What a carrier has carried, and what that says about a fault. Spec CAR-35.

use tom_core::time::{Instant, Span};

/// Why a carrier seems to give no link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Hint {
    Silence,
    Garbage,
    Echo,
    /// A node is there, and the handshake with the named peer fails.
    WrongPeer,
}

impl Hint {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Silence => "silence",
            Self::Garbage => "garbage",
            Self::Echo => "echo",
            Self::WrongPeer => "wrong_peer",
        }
    }

    pub(crate) const fn advice(self) -> &'static str {
        match self {
            Self::Silence => {
                "nobody answers at its other end; check that node, the connection and its speed"
            }
            Self::Garbage => {
                "garbage arrives; check that both ends have the same speed and framing, and no XON/XOFF, and that both or neither are on a bus"
            }
            Self::Echo => {
                "this node hears its own bytes; turn the echo off, or describe a shared line as a bus"
            }
            Self::WrongPeer => {
                "a node is at its other end, but does not answer to the address given as `peer`; check that address"
            }
        }
    }
}

/// A packet is a cell, or a frame on a bus.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Health {
    pub(crate) bytes_in: u64,
    pub(crate) bytes_out: u64,
    pub(crate) packets_in: u64,
    pub(crate) packets_out: u64,
    pub(crate) damaged: u64,
    pub(crate) echoes: u64,
    /// The packets that were lost, and whose bytes were sent again.
    pub(crate) repeats: u64,
    /// When it was attached, or has last had a link.
    since: Instant,
    last_input: Option<Instant>,
    last_sound: Option<Instant>,
    last_damaged: Option<Instant>,
    last_echo: Option<Instant>,
}

impl Health {
    pub(super) fn new(now: Instant) -> Self {
        Self {
            since: now,
            ..Self::default()
        }
    }

    pub(super) const fn note_linked(&mut self, now: Instant) {
        self.since = now;
    }

    pub(super) const fn note_input(&mut self, now: Instant, len: usize) {
        self.bytes_in += len as u64;
        if len > 0 {
            self.last_input = Some(now);
        }
    }

    pub(super) const fn note_output(&mut self, len: usize) {
        self.bytes_out += len as u64;
        self.packets_out += 1;
    }

    /// Another node's packet has come undamaged.
    pub(super) const fn note_sound(&mut self, now: Instant) {
        self.packets_in += 1;
        self.last_sound = Some(now);
    }

    pub(super) const fn note_damage(&mut self, now: Instant) {
        self.damaged += 1;
        self.last_damaged = Some(now);
    }

    pub(super) const fn note_echo(&mut self, now: Instant) {
        self.echoes += 1;
        self.last_echo = Some(now);
    }

    /// For a line without a link. `patience` covers several tries of each end.
    pub(super) fn hint(&self, now: Instant, patience: Span, names_peer: bool) -> Option<Hint> {
        let is_recent = |at: Option<Instant>| at.is_some_and(|at| now.since(at) < patience);
        if now.since(self.since) < patience {
            None
        } else if is_recent(self.last_echo) {
            Some(Hint::Echo)
        } else if is_recent(self.last_sound) && !is_recent(self.last_damaged) {
            names_peer.then_some(Hint::WrongPeer)
        } else if is_recent(self.last_input) {
            Some(Hint::Garbage)
        } else {
            Some(Hint::Silence)
        }
    }

    /// A bus is silent at rest and ignores its echo, so only one on which no other node was ever heard has a hint.
    pub(super) fn hint_on_bus(&self, now: Instant, patience: Span) -> Option<Hint> {
        if self.last_sound.is_some() || now.since(self.since) < patience {
            None
        } else if self.damaged > 0 || self.bytes_in > self.bytes_out {
            Some(Hint::Garbage)
        } else {
            Some(Hint::Silence)
        }
    }
}
