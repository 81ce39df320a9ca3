//! Records a node's outputs, injects a Dial and delays deadlines.

use super::history::{History, Watched, print};
use crate::api::{Deadline, Event, MessageState, Output, Transmit};
use crate::identity::{Keys, PublicKey, SoftKeys};
use crate::time::Span;
use crate::wire::{Candidate, CandidateList, FRAME_HEAD_LEN};

impl History {
    pub(super) fn short(&mut self, who: &PublicKey) {
        if let Some(node) = self.nodes.get_mut(who) {
            node.life.short = true;
        }
    }

    /// Records the result of a poll.
    pub(super) fn polled(&mut self, who: &PublicKey, output: Option<&Output<'_>>, waits: bool) {
        let Some(node) = self.nodes.get_mut(who) else {
            return;
        };
        let life = &mut node.life;
        life.short = false;
        life.waits = waits.then(|| life.waits.unwrap_or(life.last));
        match output {
            Some(Output::Transmit(transmit)) => {
                let hash = self.transmit(who, transmit);
                self.ledger.insert((hash, *who));
                let frames = frames_of(transmit.bytes).map(|frame| (print(frame), *who));
                self.ledger.extend(frames);
            }
            Some(Output::Dial { peer, .. }) => {
                life.dials.insert(*peer, life.last);
            }
            Some(Output::Close(link)) => {
                if let Some(wire) = life.links.get_mut(&link.0) {
                    wire.closed = true;
                    wire.refused.clear();
                }
            }
            Some(Output::Deliver(delivery)) => {
                let hash = print(delivery.payload);
                life.delivered.insert(delivery.id, hash);
                node.put_out.insert(hash);
            }
            Some(Output::Notify(Event::Message { id, state })) => {
                if matches!(state, MessageState::Delivered | MessageState::Read) {
                    node.proven.extend(node.sent.get(id).copied());
                }
            }
            Some(
                Output::Notify(_)
                | Output::Heard { .. }
                | Output::Check(_)
                | Output::Connect { .. },
            )
            | None => {}
            Some(Output::Persist(record)) => self.persist(who, record),
            Some(Output::Forget(key)) => self.forget(who, *key),
        }
    }

    fn transmit(&mut self, who: &PublicKey, transmit: &Transmit<'_>) -> u64 {
        let hash = print(transmit.bytes);
        if let Some(Watched { life, .. }) = self.nodes.get_mut(who) {
            life.tickets = life.tickets.max(transmit.ticket.number);
            if let Some(wire) = life.links.get_mut(&transmit.link.0) {
                wire.last = Some((transmit.ticket, hash));
            }
        }
        hash
    }

    /// Injects a Dial with another watched node's addresses and a key that nobody has. Spec DRV-13,
    /// DRV-24.
    pub(super) fn dial(&mut self, who: &PublicKey, buf: &mut [u8]) -> Option<(PublicKey, usize)> {
        let life = &self.nodes.get(who)?.life;
        if !self.plan.dial || life.dialed || !life.links.values().any(|wire| wire.up) {
            return None;
        }
        let others = self.nodes.iter().filter(|(key, _)| *key != who);
        let told = others.map(|(_, other)| &other.candidates);
        let list = told.into_iter().find(|list| !list.is_empty()).cloned();
        let len = match list {
            Some(list) => {
                buf.get_mut(..list.len())?.copy_from_slice(&list);
                list.len()
            }
            None => {
                let mut list = CandidateList::new();
                let _room = list.push(Candidate::from(core::net::SocketAddr::from((
                    [127, 0, 0, 1],
                    9,
                ))));
                list.emit(buf).ok()?
            }
        };
        let peer = *stranger(self.plan.seed).public();
        let life = &mut self.nodes.get_mut(who)?.life;
        life.dialed = true;
        life.dials.insert(peer, life.last);
        self.provoked.dials += 1;
        Some((peer, len))
    }

    /// Delays a deadline. The same deadline always gets the same delay.
    pub(super) fn later(&self, deadline: Option<Deadline>) -> Option<Deadline> {
        let Deadline { at, why } = deadline?;
        let mixed = print(&(at.as_millis() ^ self.plan.seed).to_le_bytes());
        let late = mixed % (self.plan.late.as_millis() + 1);
        let at = at.plus(Span::from_millis(late));
        Some(Deadline { at, why })
    }

    pub(super) fn told(&mut self, who: &PublicKey, deadline: Option<Deadline>) -> Option<Deadline> {
        let told = self.later(deadline);
        let late = told.map(|told| told.at) != deadline.map(|real| real.at);
        if late && self.nodes.contains_key(who) {
            self.provoked.late += 1;
        }
        told
    }
}

/// A key that nobody has.
pub(super) fn stranger(seed: u64) -> SoftKeys {
    let mut bytes = [0x5a; 32];
    if let Some(start) = bytes.first_chunk_mut() {
        *start = seed.to_le_bytes();
    }
    SoftKeys::from_seed(bytes)
}

/// Each with its head, since a driver may feed it alone. Spec DRV-25.
fn frames_of(mut datagram: &[u8]) -> impl Iterator<Item = &[u8]> {
    core::iter::from_fn(move || {
        let [_, low, high] = *datagram.first_chunk()?;
        datagram.split_off(..FRAME_HEAD_LEN + usize::from(u16::from_le_bytes([low, high])))
    })
}
