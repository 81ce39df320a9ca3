//! How the test driver carries out a node's outputs, with or without a fault.

use super::*;

impl Rig {
    /// One record for each millisecond.
    pub(super) fn write(&mut self, at: usize, house: &mut House) {
        let next = match self.fault {
            Fault::WritesOutOfOrder => house.writes.pop_back(),
            _ => house.writes.pop_front(),
        };
        match next {
            Some(Some((key, version, bytes))) => {
                self.first[at]
                    .entry(key)
                    .or_insert_with(|| (version, bytes.clone()));
                self.disks[at].insert(key, (version, bytes));
                let version = version + u32::from(self.fault == Fault::WrongVersion);
                if self.fault != Fault::NeverPersists {
                    house.todo.push_back(Todo::Persisted(key, version));
                }
            }
            Some(None) => {
                if let Some(key) = house.forgets.pop_front() {
                    self.disks[at].remove(&key);
                    self.first[at].remove(&key);
                }
            }
            None => {}
        }
    }

    /// Feeds one input, and again after draining if there was no room.
    pub(super) fn offer(&mut self, at: usize, house: &mut House, now: u64, mut todo: Todo) {
        for _ in 0..8 {
            let refused = Verdict::Refused(Refusal::Backpressure);
            if feed(&mut house.node, Instant::from_millis(now), &mut todo) != refused {
                return;
            }
            if self.fault == Fault::LosesRefused {
                return;
            }
            self.drain(at, house, now, u32::MAX);
        }
        panic!("no room though nothing waits");
    }

    pub(super) fn drain(&mut self, at: usize, house: &mut House, now: u64, most: u32) {
        let fault = self.fault;
        let mut buf = std::mem::take(&mut house.buf);
        for _ in 0..most {
            let output = match house.node.poll_output(&mut buf) {
                Ok(Some(output)) => output,
                Ok(None) | Err(_) => break,
            };
            match output {
                Output::Transmit(transmit) => self.transmit(at, house, now, &transmit),
                Output::Dial { peer, .. } => match fault {
                    Fault::IgnoresDial => {}
                    Fault::BelievesAnyone => {
                        self.links += 1;
                        let link = LinkId(self.links);
                        house.todo.push_back(Todo::Up(link, peer, true));
                    }
                    _ => house.todo.push_back(Todo::DialFailed(peer)),
                },
                Output::Deliver(delivery) => {
                    if fault != Fault::LosesDeliveries {
                        house.delivered.push(delivery.payload.to_vec());
                    }
                    let mut id = delivery.id;
                    if fault == Fault::TakesWhatNeverCame {
                        id.sender = Handle([7; 8]);
                        id.reference = Reference([7; 8]);
                    }
                    if fault != Fault::NeverTakes {
                        house.todo.push_back(Todo::Taken(id));
                    }
                }
                Output::Persist(record) => {
                    let all = (record.key, record.version, record.bytes.to_vec());
                    house.writes.push_back(Some(all));
                }
                Output::Forget(key) => {
                    house.writes.push_back(None);
                    house.forgets.push_back(key);
                }
                Output::Close(_) | Output::Notify(_) | Output::Heard { .. } => {}
                _ => panic!("a variant that this test does not know"),
            }
        }
        house.buf = buf;
    }

    fn transmit(
        &mut self,
        at: usize,
        house: &mut House,
        now: u64,
        transmit: &tom_core::api::Transmit<'_>,
    ) {
        house.serial += 1;
        if self.fault == Fault::JoinsDatagrams && house.serial.is_multiple_of(5) {
            house.joined = transmit.bytes.to_vec();
            return;
        }
        if self.fault == Fault::WrongTicket && house.serial.is_multiple_of(20) {
            let mut ticket = transmit.ticket;
            ticket.number += 1_000_000;
            let result = SendResult::Failed;
            let now = Instant::from_millis(now);
            house.node.handle_input(now, Input::Sent { ticket, result });
            return;
        }
        if house.link != Some(transmit.link) {
            let (ticket, result) = (transmit.ticket, SendResult::Failed);
            let now = Instant::from_millis(now);
            house.node.handle_input(now, Input::Sent { ticket, result });
            return;
        }
        if house.room == 0 {
            house.stuck = Some(transmit.bytes.to_vec());
            feed(
                &mut house.node,
                Instant::from_millis(now),
                &mut Todo::Blocked(transmit.link),
            );
            return;
        }
        house.room -= 1;
        let mut bytes = std::mem::take(&mut house.joined);
        bytes.extend_from_slice(transmit.bytes);
        self.line[1 - at].push_back((self.now + 5, bytes));
    }
}
