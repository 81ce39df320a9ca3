//! From a node's inputs and outputs to entries.

use std::collections::BTreeMap;

use tom_core::api::{Command, DeliveryId, Event, Input, LinkEvent, Output, SendResult, Verdict};
use tom_core::config::{Profile, Settings};
use tom_core::identity::PublicKey;
use tom_core::storage::Capacities;
use tom_core::time::{Instant, UnixTime};
use tom_core::wire::{Candidates, FrameType, Head, MessageId};

use crate::entry::{self, Entry, Frame, Header, Limits, What};
use crate::traversal::{AnchorCommand, Line, Traversal};

/// How many aliases are remembered. An evicted one gets a new number if it appears again.
const NAMES: usize = 65_536;

/// Keeps the numbers that stand for peers, messages and deliveries on one tape.
#[derive(Debug)]
pub struct Recorder {
    started: Instant,
    peers: Names<PublicKey>,
    messages: Names<MessageId>,
    deliveries: Names<DeliveryId>,
}

#[derive(Debug)]
struct Names<K> {
    of: BTreeMap<K, u32>,
    order: std::collections::VecDeque<K>,
    next: u32,
}

impl<K: Ord + Copy> Names<K> {
    const fn new() -> Self {
        Self {
            of: BTreeMap::new(),
            order: std::collections::VecDeque::new(),
            next: 1,
        }
    }

    fn get(&mut self, key: K) -> u32 {
        if let Some(number) = self.of.get(&key) {
            return *number;
        }
        if self.order.len() >= NAMES
            && let Some(old) = self.order.pop_front()
        {
            self.of.remove(&old);
        }
        let number = self.next;
        self.next = self.next.wrapping_add(1);
        self.of.insert(key, number);
        self.order.push_back(key);
        number
    }
}

impl Recorder {
    /// Creates the recorder for a tape that begins at `started`.
    #[must_use]
    pub const fn new(started: Instant) -> Self {
        Self {
            started,
            peers: Names::new(),
            messages: Names::new(),
            deliveries: Names::new(),
        }
    }

    /// The first line of the tape for a node with these settings.
    #[must_use]
    pub fn header_for(config: &Settings, limits: &Capacities, started: UnixTime) -> Header {
        let profile = match config.profile {
            Profile::Leaf => "leaf",
            Profile::Relay => "relay",
            Profile::Full => "full",
        };
        Header {
            format: "tom-tape".to_owned(),
            version: 1,
            profile: profile.to_owned(),
            limits: Limits {
                name: name(limits).to_owned(),
                links: limits.links,
                contacts: limits.contacts,
                sessions: limits.sessions,
                pending: limits.pending,
                outbox: limits.outbox,
                proofs: limits.proofs,
                inbox: limits.inbox,
                opened: limits.opened,
                delivered: limits.delivered,
                forwards: limits.forwards,
                returns: limits.returns,
                routes: limits.routes,
                asks: limits.asks,
                jobs: limits.jobs,
                blocks: limits.blocks,
                scratch: limits.scratch,
            },
            config: entry::Config {
                skew: config.skew.as_millis(),
                max_envelope: config.max_envelope,
                durable: config.durable,
                seal_opens_per_second: config.seal_opens_per_second,
                retry_first: config.retry_first.as_millis(),
                retry_max: config.retry_max.as_millis(),
                taken_wait: config.taken_wait.as_millis(),
                ask_wait: config.ask_wait.as_millis(),
                hold_max: config.hold_max.as_millis(),
            },
            started: started.as_secs(),
            dropped: 0,
        }
    }

    pub(crate) fn at(&self, now: Instant, what: What) -> Entry {
        Entry {
            ms: now.since(self.started).as_millis(),
            what,
        }
    }

    /// The entry for an input. Call this before the node decrypts the input in place.
    pub fn input_entry(&mut self, now: Instant, input: &Input<'_>) -> Entry {
        let what = match input {
            Input::Tick => What::Tick,
            Input::Link(event) => self.link(event),
            Input::Datagram { link, bytes } => What::Datagram {
                link: link.0,
                len: length(bytes),
                frames: frames(bytes),
            },
            Input::Command(Command::Send(send)) => What::Send {
                to: self.peers.get(send.to),
                len: length(send.payload),
                lifetime_ms: send.lifetime.map(|span| span.as_millis()),
                class: send.class as u8,
                trace: send.trace,
                message: None,
            },
            Input::Command(Command::Read { from, .. }) => What::Read {
                from: self.peers.get(*from),
            },
            Input::Command(Command::Candidates(list)) => What::Candidates {
                count: Candidates::parse(list).map_or(0, |list| list.count() as u32),
            },
            // Whom is nobody's business.
            Input::Command(Command::LookUp(_)) => What::LookUp,
            Input::Command(Command::Gossip(payload)) => What::Gossip {
                len: length(payload),
            },
            Input::Command(Command::Recall(id)) => What::Recall {
                message: self.messages.get(*id),
            },
            Input::Sent { ticket, result } => What::Sent {
                link: ticket.link.0,
                ok: *result == SendResult::Sent,
            },
            Input::Clock { unix, .. } => What::Clock {
                unix: unix.as_secs(),
            },
            Input::Taken(id) => What::Taken {
                delivery: self.deliveries.get(*id),
            },
            Input::Restored(record) => What::Restored {
                kind: record.key.kind.code(),
                len: length(record.bytes),
            },
            Input::Persisted { key, ok, .. } => What::Persisted {
                kind: key.kind.code(),
                ok: *ok,
            },
            Input::Reseed(_) => What::Reseed,
            // Of an input that this format lacks, only the time is recorded.
            Input::Command(_) | Input::Check(_) | Input::Moved { .. } | Input::Speed { .. } => {
                What::Tick
            }
            _ => What::Tick,
        };
        self.at(now, what)
    }

    /// Like [`Self::input_entry`], but also describes the inputs of NAT traversal and anchors.
    pub fn input_line(&mut self, now: Instant, input: &Input<'_>) -> Line {
        let mut line = Line::from(self.input_entry(now, input));
        if let Input::Check(check) = input {
            let socket = check.socket.0;
            line.traversal = Some(Traversal::Check { socket });
        } else if let Input::Moved { link, .. } = input {
            line.traversal = Some(Traversal::Moved { link: link.0 });
        } else if let Input::Command(Command::SetAnchor(_)) = input {
            line.anchor = Some(AnchorCommand::Set);
        } else if let Input::Command(Command::ReadAnchor(_)) = input {
            line.anchor = Some(AnchorCommand::Read);
        }
        line
    }

    /// Like [`Self::output_entry`], but also describes [`Output::Connect`]. Outgoing checks are left
    /// out, like all transmissions: one port search would fill a small tape.
    pub fn output_line(&mut self, now: Instant, output: &Output<'_>) -> Option<Line> {
        let Output::Connect { peer, socket, .. } = output else {
            return self.output_entry(now, output).map(Line::from);
        };
        let (peer, socket) = (self.peers.get(*peer), socket.0);
        Some(Line {
            entry: self.at(now, What::Tick),
            traversal: Some(Traversal::Connect { peer, socket }),
            anchor: None,
        })
    }

    /// Completes an input's entry with the node's verdict.
    pub fn answered(&mut self, entry: &mut Entry, verdict: Verdict) {
        if let (What::Send { message, .. }, Verdict::Accepted(Some(id))) =
            (&mut entry.what, verdict)
        {
            *message = Some(self.messages.get(id));
        }
    }

    /// The entry for an output, or `None` if that output is not used to compare runs.
    pub fn output_entry(&mut self, now: Instant, output: &Output<'_>) -> Option<Entry> {
        let what = match output {
            Output::Deliver(delivery) => What::Deliver {
                delivery: self.deliveries.get(delivery.id),
                from: self.peers.get(delivery.from),
                len: length(delivery.payload),
            },
            Output::Notify(Event::Message { id, state }) => What::State {
                message: self.messages.get(*id),
                state: state.code(),
            },
            Output::Close(link) => What::Close { link: link.0 },
            Output::Notify(_)
            | Output::Heard { .. }
            | Output::Transmit(_)
            | Output::Dial { .. }
            | Output::Check(_)
            | Output::Connect { .. }
            | Output::Persist(_)
            | Output::Forget(_) => return None,
            _ => return None,
        };
        Some(self.at(now, what))
    }

    fn link(&mut self, event: &LinkEvent<'_>) -> What {
        match *event {
            LinkEvent::Up {
                link,
                peer,
                mtu,
                max_frame,
                dialed,
                ..
            } => What::Up {
                link: link.0,
                peer: self.peers.get(peer),
                mtu,
                max_frame,
                dialed,
                synthetic: false,
            },
            LinkEvent::Down { link } => What::Down { link: link.0 },
            LinkEvent::Changed { link, mtu } => What::Changed { link: link.0, mtu },
            LinkEvent::Blocked { link } => What::Blocked {
                link: link.0,
                synthetic: false,
            },
            LinkEvent::Writable { link } => What::Writable { link: link.0 },
            LinkEvent::DialFailed { peer } => What::DialFailed {
                peer: self.peers.get(peer),
            },
        }
    }
}

/// A node keeps the name of its size if it only has more or less room for messages.
fn name(limits: &Capacities) -> &'static str {
    let peers = |of: Capacities| (of.links, of.contacts, of.sessions, of.routes);
    match peers(*limits) {
        of if of == peers(Capacities::desktop()) => "desktop",
        of if of == peers(Capacities::server()) => "server",
        of if of == peers(Capacities::minimum()) => "minimum",
        _ => "other",
    }
}

/// Type and length of each frame, and the kind of envelopes; no byte of what is in them.
fn frames(datagram: &[u8]) -> Vec<Frame> {
    let mut found = Vec::new();
    let mut rest = datagram;
    while let Some((&[ftype, low, high], behind)) = rest.split_first_chunk() {
        let len = u16::from_le_bytes([low, high]);
        let known = FrameType::from_code(ftype);
        let Some((body, next)) = behind.split_at_checked(usize::from(len)) else {
            break;
        };
        let envelope = body.get(2..).filter(|_| known == Some(FrameType::Envelope));
        let kind = envelope.and_then(|bytes| Head::parse(bytes).ok());
        found.push(Frame {
            ftype: known.map_or(0, FrameType::code),
            kind: kind.map(|(head, _)| head.kind as u8),
            len: u32::from(len),
        });
        rest = next;
    }
    if !rest.is_empty() {
        found.push(Frame {
            ftype: 0,
            kind: None,
            len: length(rest),
        });
    }
    found
}

fn length(bytes: &[u8]) -> u32 {
    u32::try_from(bytes.len()).unwrap_or(u32::MAX)
}
