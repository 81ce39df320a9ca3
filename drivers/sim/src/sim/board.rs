//! A model of the public board on which nodes behind NATs meet. Spec: rendezvous.
//!
//! It has only the delays of lookups, and its bytes are not counted. But each question and answer passes the node's NAT.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use serde::{Deserialize, Serialize};
use tom_core::api::SocketId;
use tom_core::time::UnixTime;
use tom_engine::{BoardAnswer, Slot};

use super::Sim;
use super::jobs::Job;
use crate::check::Invariant;
use crate::draw::{Chance, Stream, happens};
use crate::time::{Span, Time};

const RECORD_LIFE: Span = Span::from_secs(2 * 3_600);
/// The deciles, from the least to the most, in the NAT lab's model of the DHT: of a lookup, and of one query.
const LOOKUP_MS: [u64; 11] = [
    1_100, 2_000, 2_400, 2_700, 3_000, 3_200, 3_500, 3_800, 4_300, 5_100, 7_900,
];
const QUERY_MS: [u64; 11] = [20, 55, 82, 109, 139, 175, 220, 281, 373, 555, 2_000];
/// The driver asks a slot's known holders, and looks for them anew after a time that grows fourfold.
const FIRST_TRUST: Span = Span::from_secs(15);
const LONGEST_TRUST: Span = Span::from_secs(3_600);
const PORT: u16 = 6881;
/// The board's number in the model of paths. No partition names it, so the nodes that one does name are offline.
const OUTSIDE: u32 = u32::MAX;

/// A scenario's `engine.board`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct BoardOptions {
    /// The chance that a node's user has chosen to use it.
    pub(crate) share: Chance,
    /// The chance that a write is confirmed and not kept.
    pub(crate) lost: Chance,
    /// The chance that a read gets any record that the slot has had in the last two hours.
    pub(crate) stale: Chance,
    /// The chance that a read gets a record that nobody has written there.
    pub(crate) forged: Chance,
}

impl Default for BoardOptions {
    fn default() -> Self {
        Self {
            share: Chance::ALWAYS,
            lost: Chance::NEVER,
            stale: Chance::NEVER,
            forged: Chance::NEVER,
        }
    }
}

/// A write, as a judge needs to know it.
pub(crate) struct Written {
    pub(crate) node: u32,
    pub(crate) slot: Slot,
    pub(crate) at: Time,
    /// On the node's own clock.
    pub(crate) dated: UnixTime,
}

/// A read or a write that is under way.
pub(super) struct Question {
    slot: Slot,
    /// `None` for a read.
    record: Option<Vec<u8>>,
    /// The board's nodes that it has reached, each with the source that it has seen.
    reached: Vec<(SocketAddr, SocketAddr)>,
}

pub(crate) struct Board {
    pub(crate) options: BoardOptions,
    /// `None` unless a judge takes them.
    pub(crate) writes: Option<Vec<Written>>,
    /// Each record with the time of its write. The newest comes last.
    slots: BTreeMap<Slot, Vec<(Time, Vec<u8>)>>,
    /// When a node has last looked for a slot's holders, and for how long it trusts them.
    watched: BTreeMap<(u32, Slot), (Time, Span)>,
    draws: Stream,
}

impl Board {
    pub(super) fn new(seed: u64) -> Self {
        Self {
            options: BoardOptions::default(),
            writes: None,
            slots: BTreeMap::new(),
            watched: BTreeMap::new(),
            draws: Stream::new(seed, "board"),
        }
    }

    fn delay(&mut self, deciles: &[u64; 11]) -> Span {
        let at = self.draws.below(10) as usize;
        Span::from_millis(deciles[at] + self.draws.below(deciles[at + 1] - deciles[at]))
    }

    /// Whether this read needs a lookup.
    fn looks_up(&mut self, node: u32, slot: Slot, started_at: Time, now: Time) -> bool {
        let watched = self.watched.get(&(node, slot));
        let trust = match watched.filter(|(since, _)| *since >= started_at) {
            Some((since, trust)) if now.since(*since) < *trust => return false,
            Some((_, trust)) => Span(4 * trust.0).min(LONGEST_TRUST),
            None => FIRST_TRUST,
        };
        self.watched.insert((node, slot), (now, trust));
        true
    }

    fn write(&mut self, now: Time, slot: Slot, record: Vec<u8>) -> BoardAnswer {
        if !happens(self.draws.bits(), self.options.lost) {
            self.slots.entry(slot).or_default().push((now, record));
        }
        BoardAnswer::Stored
    }

    fn read(&mut self, now: Time, slot: Slot) -> BoardAnswer {
        let records = self.slots.get_mut(&slot).map(|records| {
            records.retain(|(written, _)| now.since(*written) < RECORD_LIFE);
            records.as_slice()
        });
        let records = records.unwrap_or_default();
        let found = if happens(self.draws.bits(), self.options.stale) {
            records.get(self.draws.below(records.len() as u64) as usize)
        } else {
            records.last()
        };
        let found = found.map(|(_, record)| record.clone());
        if happens(self.draws.bits(), self.options.forged) {
            return BoardAnswer::Record(self.forge(slot, found.unwrap_or_default()));
        }
        found.map_or(BoardAnswer::Empty, BoardAnswer::Record)
    }

    /// The board does not know a slot's name, so it can only cut a record, change it, or pass off another slot's.
    fn forge(&mut self, slot: Slot, mut record: Vec<u8>) -> Vec<u8> {
        let at = self.draws.below(record.len() as u64) as usize;
        match self.draws.below(3) {
            0 => record.truncate(at),
            1 if !record.is_empty() => record[at] ^= 1,
            _ => {
                let mut others = self.slots.range(..slot).rev();
                let other = others.find_map(|(_, records)| records.last());
                record = other.map(|(_, other)| other.clone()).unwrap_or_default();
            }
        }
        record
    }
}

/// The two nodes of the board that keep a slot. Their addresses lie below those of all hosts.
fn keepers(slot: Slot) -> [SocketAddr; 2] {
    let [high, low, ..] = slot.signing_seed();
    [8, 9].map(|network| ([network, high, low, 1], PORT).into())
}

impl Sim {
    pub(super) fn write_slot(&mut self, node: u32, slot: Slot, record: Vec<u8>, dated: UnixTime) {
        if let Some(writes) = &mut self.board.writes {
            let at = self.now;
            writes.push(Written {
                node,
                slot,
                at,
                dated,
            });
        }
        self.ask_board(node, slot, Some(record));
    }

    pub(super) fn read_slot(&mut self, node: u32, slot: Slot) {
        self.ask_board(node, slot, None);
    }

    fn ask_board(&mut self, node: u32, slot: Slot, record: Option<Vec<u8>>) {
        // Spec RDV-1.
        if !self.host(node).machine.uses_board {
            let what = "it uses the board, which its user has not chosen".to_owned();
            return self.check(node, Err((Invariant::NoBug, what)));
        }
        let gets_out = self.network.path.passes(node, OUTSIDE) && !self.loses_packet(node);
        let sockets = &mut self.hosts[node as usize].sockets;
        let reached = keepers(slot).into_iter().filter_map(|keeper| {
            let source = sockets.send(self.now, SocketId::LISTENER.0, keeper)?;
            gets_out.then_some((keeper, source))
        });
        let question = Question {
            slot,
            record,
            reached: reached.collect(),
        };
        let started_at = self.host(node).started_at;
        let looks_up =
            question.record.is_some() || self.board.looks_up(node, slot, started_at, self.now);
        let delay = self
            .board
            .delay(if looks_up { &LOOKUP_MS } else { &QUERY_MS });
        self.later(delay, node, Job::Board(question));
    }

    pub(super) fn answer_from_board(&mut self, node: u32, question: Question) {
        let Question {
            slot,
            record,
            mut reached,
        } = question;
        let mut answer = match record {
            _ if reached.is_empty() => BoardAnswer::Silent,
            Some(record) => self.board.write(self.now, slot, record),
            None => self.board.read(self.now, slot),
        };
        let gets_back = self.network.path.passes(OUTSIDE, node) && !self.loses_packet(node);
        let sockets = &self.host(node).sockets;
        reached.retain(|&(keeper, source)| {
            let socket = sockets.receive(self.now, keeper, source);
            gets_back && sockets.is_at(source) && socket == Some(SocketId::LISTENER)
        });
        if reached.is_empty() {
            answer = BoardAnswer::Silent;
        }
        let _runs = self.feed(node, |engine, now| {
            for (keeper, source) in reached {
                if let SocketAddr::V4(source) = source {
                    engine.seen_by_board(keeper, source);
                }
            }
            engine.board_answered(now, slot, &answer);
        });
    }

    /// The models of loss know only nodes, so a node's unused path to itself stands for that to the board.
    fn loses_packet(&mut self, node: u32) -> bool {
        self.network.path.fades(node, node, self.now, 1).is_some()
    }
}
