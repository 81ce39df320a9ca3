//! Accounts, presence and audits, on the stage of the ring.

mod accounts;
mod anchor;
mod audits;
mod codec;
mod observers;
mod privacy;
mod queue;
mod subnets;
mod vitals;
mod work;

use tom_core::api::{RecordKey, RecordKind, Role};
use tom_core::wire::open::{Claim, Presence, RoleFrame, Vitals};
use tom_core::wire::{Class, Flags, Head, emit_seal_head};

use super::mail::{accept, store};
use super::*;
use crate::tape::roles::{self as role, bytes};

const MINUTE: u64 = 60_000;
const HOUR: u64 = 60 * MINUTE;
const DAY: u64 = 24 * HOUR;
/// The longest time between the ends of two epochs.
const AN_EPOCH: u64 = 13 * MINUTE;
/// The day on which a stage starts, at 08:00.
const TODAY: u16 = (EPOCH / 86_400) as u16;

const ACCOUNTS: RecordKey = RecordKey {
    kind: RecordKind::Accounts,
    id: [0; 16],
};

/// A stage whose peers know these chapters.
fn alone(settings: Settings) -> Stage {
    let mut stage = Stage::new(settings);
    for who in Who::MIN..=Who::MAX {
        stage.peer(who).features |= 1 << 4;
    }
    stage
}

fn ring() -> Stage {
    alone(computer()).in_ring()
}

fn durable() -> Settings {
    computer().durable(true)
}

/// A ring with clients whose probation is over. Each comes with what it took and gave, as powers of two.
fn ring_with(clients: &[(Who, u32, u32)]) -> Stage {
    ring_with_links(clients, 32)
}

fn ring_with_links(clients: &[(Who, u32, u32)], links: u32) -> Stage {
    let mut stage = alone(with(|it| it.custody(64)).durable(true));
    stage.setup.1 = stage.setup.1.links(links);
    let mut record = [&[1][..], &((EPOCH / 3_600) as u32).to_le_bytes(), &[0, 0]].concat();
    for (who, took, gave) in clients {
        let [took, gave] = [took, gave].map(|it| 32 - it.leading_zeros() as u8);
        record.extend(handle(*who).0);
        record.extend([took, gave, 24, 0, 0]);
    }
    stage.disk.insert(ACCOUNTS, (1, record));
    stage.restart(0);
    let mut stage = stage.in_ring();
    clients.iter().for_each(|it| stage.join_as_client(it.0));
    stage
}

fn claim(who: Who, day: u16, version: u32, state: u8) -> Claim {
    Claim::sign(&keys(who), day, version, [state; 32])
}

/// An entry that is no vote.
fn entry(who: Who, claims: &[Claim]) -> Presence {
    Presence {
        key: *key(who).as_bytes(),
        first: 0,
        days: 0,
        claims: [0, 1, 2].map(|n| claims.get(n).copied()),
    }
}

impl Stage {
    /// Lets time pass, of which the host sleeps through all but the last seconds.
    fn skip(&mut self, span: u64) {
        self.now += span - 5_000;
        self.run(5_000);
    }

    fn hours(&mut self, hours: u64) {
        (0..hours).for_each(|_| self.skip(HOUR));
    }

    /// From its next link on, the host sees a peer in the address block with this number.
    fn seen_in(&mut self, who: Who, block: u16) {
        let [high, low] = block.to_be_bytes();
        self.peer(who).seen = packed(&format!("{}.{low}.7.{}", 11 + high, who.cast_unsigned()));
    }

    /// A new envelope that nobody can decrypt. Its last byte is `mark`.
    fn parcel(&mut self, mark: Who, to: Who, len: usize) -> Vec<u8> {
        self.serial += 1;
        let mut envelope = self.serial.to_le_bytes().repeat(len);
        envelope.truncate(len - 1);
        envelope.push(mark.cast_unsigned());
        let head = Head {
            kind: Kind::Seal,
            flags: Flags::new(Class::Normal).with_commit(true),
            attempt: 0,
            hop: 8,
            expiry: self.unix() as u32 + 7_200,
            dst: handle(to),
        };
        emit_seal_head(&mut envelope, &head, 0).expect("room");
        envelope
    }

    /// A peer gives the host copies of 16 units each. Returns the last.
    fn give(&mut self, from: Who, to: Who, copies: usize) -> Vec<u8> {
        let mut last = Vec::new();
        for _ in 0..copies {
            last = self.parcel(from, to, 961);
            self.tell(from, &wire::framed(&last));
        }
        last
    }

    /// A peer gives the host envelopes of 4 units each to hold.
    fn deposit(&mut self, from: Who, to: Who, envelopes: usize) {
        for _ in 0..envelopes {
            let parcel = self.parcel(from, to, 200);
            assert_eq!(self.tell(from, &store(&parcel)), USED);
        }
    }

    /// The host sends a message, and gets all proofs at once. Returns the copies that it sent.
    fn talk(&mut self, to: Who) -> Vec<(Who, Vec<u8>)> {
        let mut all = Vec::new();
        self.sent.retain(|it| it.frame[0] != ENVELOPE);
        self.send_one_way(to);
        while let Some((over, envelope)) = self.copies().get(all.len()).cloned() {
            let answers = self.answers_to(&envelope);
            self.tell(over, &answers);
            all.push((over, envelope));
        }
        all
    }

    /// What a client is told when it links anew.
    fn vitals(&mut self, who: Who) -> Vitals {
        self.cut(who);
        self.clear();
        self.join_as_client(who);
        match self
            .all(VITALS)
            .find(|it| it.to == who)
            .and_then(|it| role::parse(&it.frame))
        {
            Some(RoleFrame::Vitals(vitals)) => vitals,
            other => panic!("{other:?}"),
        }
    }

    fn show(&mut self, from: Who, entry: Presence) -> Verdict {
        self.tell(from, &bytes(RoleFrame::Presence(entry)))
    }

    /// The entries of one identity that the host has sent, each with its time and receiver.
    fn shown(&self, of: Who) -> Vec<(u64, Who, Presence)> {
        let all = self
            .all(PRESENCE)
            .filter_map(|it| match role::parse(&it.frame)? {
                RoleFrame::Presence(entry) if entry.key == *key(of).as_bytes() => {
                    Some((it.at, it.to, entry))
                }
                _ => None,
            });
        all.collect()
    }

    /// The host's answer to PRESENCE?.
    fn held(&mut self, of: Who) -> Presence {
        self.clear();
        self.tell(CLIENT, &frame(PRESENCE_ASK, key(of).as_bytes()));
        self.shown(of).pop().expect("an answer").2
    }

    /// Without custody's lists of replicas.
    fn records(&self, kind: RecordKind) -> Vec<&[u8]> {
        let is_list = |key: &RecordKey| key.kind == RecordKind::Custody && key.id[8] == 1;
        let all = (self.disk.iter()).filter(|(key, _)| key.kind == kind && !is_list(key));
        all.map(|(_, (_, bytes))| &bytes[..]).collect()
    }

    fn roles(&self) -> Vec<Role> {
        let all = self.events.iter().filter_map(|it| match it {
            Event::Role { role } => Some(*role),
            _ => None,
        });
        all.collect()
    }
}
