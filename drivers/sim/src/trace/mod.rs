//! A bounded ring buffer of what happened in a run.

mod story;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use tom_core::api::MessageState;
use tom_core::error::DropReason;
use tom_core::wire::{Body, Envelope, Frame, Frames, Reference, message_id};

use crate::time::Time;

/// One thing that happened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    /// When the fact was recorded.
    pub at: Time,
    /// The node.
    pub node: u32,
    /// What happened.
    pub fact: Fact,
}

/// What happened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Fact {
    /// A datagram arrived.
    Arrived {
        /// The neighbour that sent the datagram.
        from: u32,
        /// How long the datagram was under way, in microseconds.
        under_way: u32,
        /// The datagram's length in bytes.
        len: u32,
        /// The frames in the datagram.
        frames: Vec<Seen>,
    },
    /// An application sent a message.
    Sent {
        /// The message's number.
        number: u32,
        /// The recipient.
        to: u32,
        /// The reference of the message's first envelope.
        reference: Reference,
    },
    /// A message was resealed into a new envelope.
    Resealed {
        /// The message's number.
        number: u32,
        /// The new envelope's reference.
        reference: Reference,
    },
    /// An application got a message.
    Delivered {
        /// The message's number.
        number: u32,
        /// The neighbour that the message came from.
        over: u32,
    },
    /// A sender was told of a state.
    Told {
        /// The message's number.
        number: u32,
        /// The state.
        state: MessageState,
    },
    /// A node dropped the preceding input.
    Dropped(DropReason),
    /// A packet was lost. It is recorded at its sender, at the time of sending or of loss.
    Lost {
        /// The node that the packet was sent to.
        to: u32,
        /// Why the packet was lost.
        why: crate::net::Why,
        /// The frames in the packet. Empty for a handshake packet.
        frames: Vec<Seen>,
    },
    /// A link came up or went down.
    Link {
        /// The node at the other end.
        peer: u32,
        /// True if the link came up, and false if it went down.
        up: bool,
    },
    /// A node started or stopped.
    Life {
        /// True if the node started, and false if it stopped.
        up: bool,
    },
    /// A node is suspended or sleeps.
    Still {
        /// When the node resumes.
        until: Time,
    },
    /// An external event, by its index in the schedule.
    Deed(u32),
}

/// One frame of a datagram. A frame that names several envelopes appears once for each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Seen {
    /// The frame's type.
    pub frame: u8,
    /// The envelope's kind for an ENVELOPE frame, and otherwise 0.
    pub kind: u8,
    /// Bytes of the frame's content.
    pub len: u32,
    /// The envelope that the frame carries or refers to. For SEAL and DATA, their own reference.
    pub about: Option<Reference>,
    /// Hops left.
    pub hop: u8,
    /// The attempt.
    pub attempt: u8,
}

/// The state that evicted entries left behind. Its size is bounded by the number of nodes and links.
#[derive(Clone, Debug, Default)]
pub(crate) struct Before {
    /// Nodes that were up.
    pub up: BTreeSet<u32>,
    /// The number of links that were up, by node and peer.
    pub links: BTreeMap<(u32, u32), u32>,
    /// Suspended nodes, and when they resume.
    pub still: BTreeMap<u32, Time>,
    /// The external event that came last.
    pub deed: Option<u32>,
}

impl Before {
    fn take_in(&mut self, entry: &Entry) {
        let node = entry.node;
        match entry.fact {
            Fact::Life { up: true } => {
                self.up.insert(node);
            }
            Fact::Life { up: false } => {
                self.up.remove(&node);
                self.still.remove(&node);
                self.links.retain(|(own, _), _| *own != node);
            }
            Fact::Link { peer, up: true } => *self.links.entry((node, peer)).or_default() += 1,
            Fact::Link { peer, up: false } => {
                if let Some(count) = self.links.get_mut(&(node, peer)) {
                    *count = count.saturating_sub(1);
                }
            }
            Fact::Still { until } => {
                self.still.insert(node, until);
            }
            Fact::Deed(index) => self.deed = Some(index),
            Fact::Arrived { .. }
            | Fact::Lost { .. }
            | Fact::Sent { .. }
            | Fact::Resealed { .. }
            | Fact::Delivered { .. }
            | Fact::Told { .. }
            | Fact::Dropped(_) => {}
        }
    }
}

/// A ring of entries.
#[derive(Clone, Debug)]
pub(crate) struct Trace {
    entries: VecDeque<Entry>,
    most: usize,
    /// The number of evicted entries.
    pub dropped: u64,
    /// The state before the oldest entry.
    before: Before,
    /// Whether it still makes room by leaving out packets.
    thins: bool,
    /// The packets that were left out.
    pub(crate) thinned: u64,
}

impl Trace {
    /// Creates a trace with this capacity. It evicts the oldest entries.
    #[must_use]
    pub(crate) const fn new(most: usize) -> Self {
        Self {
            entries: VecDeque::new(),
            most,
            dropped: 0,
            before: Before {
                up: BTreeSet::new(),
                links: BTreeMap::new(),
                still: BTreeMap::new(),
                deed: None,
            },
            thins: false,
            thinned: 0,
        }
    }

    /// Everything kept, oldest first.
    pub(crate) fn entries(&self) -> impl ExactSizeIterator<Item = &Entry> + Clone {
        self.entries.iter()
    }

    /// The state before the first entry.
    #[must_use]
    pub(crate) const fn before(&self) -> &Before {
        &self.before
    }

    /// Keeps a fact.
    pub(crate) fn put(&mut self, at: Time, node: u32, fact: Fact) {
        if self.thins && self.entries.len() >= self.most {
            self.thin();
        }
        if self.entries.len() >= self.most {
            self.dropped += 1;
            match self.entries.pop_front() {
                Some(oldest) => self.before.take_in(&oldest),
                // A ring of no entries.
                None => return,
            }
        }
        self.entries.push_back(Entry { at, node, fact });
    }

    /// Keeps the arrival of a datagram.
    pub(crate) fn arrived(&mut self, at: Time, node: u32, from: u32, under_way: u32, bytes: &[u8]) {
        let fact = Fact::Arrived {
            from,
            under_way,
            len: u32::try_from(bytes.len()).unwrap_or(u32::MAX),
            frames: seen_in(bytes),
        };
        self.put(at, node, fact);
    }
}

/// What can be seen of a datagram without any key.
pub(crate) fn seen_in(bytes: &[u8]) -> Vec<Seen> {
    let mut all = Vec::new();
    for frame in Frames::new(bytes).flatten() {
        see(&frame, &mut all);
    }
    all
}

/// What can be seen of a frame without any key: several, where it names several envelopes.
fn see(frame: &Frame<'_>, all: &mut Vec<Seen>) {
    let plain = Seen {
        frame: frame.frame_type().code(),
        kind: 0,
        len: 0,
        about: None,
        hop: 0,
        attempt: 0,
    };
    let about = |reference| Seen {
        len: 8,
        about: Some(reference),
        ..plain
    };
    match frame {
        Frame::Envelope { bytes, .. } => {
            let len = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
            let plain = Seen { len, ..plain };
            let Ok(envelope) = Envelope::parse(bytes) else {
                return all.push(plain);
            };
            let plain = Seen {
                kind: envelope.head.kind.code(),
                hop: envelope.head.hop,
                attempt: envelope.head.attempt,
                ..plain
            };
            match envelope.body {
                Body::Seal { .. } | Body::Data { .. } => all.push(Seen {
                    about: message_id(bytes).map(|id| id.reference()),
                    ..plain
                }),
                Body::Resp { reference, .. } | Body::Nack { reference, .. } => all.push(Seen {
                    about: Some(reference),
                    ..plain
                }),
                Body::Ack(proofs) => all.extend(proofs.map(|proof| Seen {
                    about: Some(proof.reference),
                    ..plain
                })),
            }
        }
        Frame::Taken(references) => all.extend((*references).map(about)),
        Frame::Passed(reference) => all.push(about(*reference)),
        Frame::Hello(_)
        | Frame::ReachAsk(_)
        | Frame::ReachAnswer(_)
        | Frame::Candidates(_)
        | Frame::Ping(_) => all.push(plain),
    }
}

#[cfg(test)]
mod tests;
