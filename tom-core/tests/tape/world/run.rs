//! Feeds the nodes, carries out their outputs and advances time.

use super::*;

impl World {
    /// Feeds one input now; drains unless the driver is lazy.
    pub fn feed(&mut self, at: usize, input: OwnedInput) -> Verdict {
        self.feed_at(at, self.now, input)
    }

    pub(super) fn feed_at(&mut self, at: usize, now: Instant, input: OwnedInput) -> Verdict {
        let house = &mut self.houses[at];
        // A datagram of many frames may use up the room it found; a single one must fit.
        let single = match &input {
            OwnedInput::Datagram(_, bytes) => Frames::new(bytes).take(2).count() < 2,
            _ => true,
        };
        let verdict = input.feed(&mut house.node, now);
        house.tape.push((now, input));
        if !house.lazy {
            let crowded = verdict == Verdict::Dropped(DropReason::Backpressure)
                || verdict == Verdict::Refused(Refusal::Backpressure);
            if single && crowded {
                self.crowded += 1;
            }
            self.pump(at);
        }
        verdict
    }

    /// Drains a node and does what it says.
    pub(super) fn pump(&mut self, at: usize) {
        let mut buf = vec![0; self.houses[at].node.max_output()];
        let mut answers = Vec::new();
        while let Some(output) = self.houses[at].node.poll_output(&mut buf).expect("room") {
            let rendered = render(&output);
            let house = &mut self.houses[at];
            match output {
                Output::Transmit(transmit) => {
                    house.tickets.push(transmit.ticket);
                    if house.tickets.len() > 8 {
                        house.tickets.remove(0);
                    }
                    let (link, bytes) = (transmit.link, transmit.bytes.to_vec());
                    self.fly(at, link, bytes);
                }
                Output::Dial { peer, .. } => answers.push(OwnedInput::DialFailed(peer)),
                Output::Close(link) => {
                    if let Some(pair) = self.pair_of(link) {
                        self.wires[pair].up = false;
                        let (a, b) = PAIRS[pair];
                        let other = if a == at { b } else { a };
                        let side = usize::from(b == other);
                        answers.push(OwnedInput::Down(link));
                        let other_link = self.wires[pair].ends[side];
                        // The other driver learns of it when it next looks.
                        self.network.send(self.now, (other, other_link, None));
                    }
                }
                Output::Deliver(delivery) => {
                    let payload = delivery.payload.to_vec();
                    let (id, from) = (delivery.id, delivery.from);
                    house.in_session += usize::from(delivery.in_session);
                    house.last = Some((from, id));
                    if house.takes {
                        answers.push(OwnedInput::Taken(id));
                    } else {
                        house.held.push(id);
                    }
                    self.delivered(at, &from, payload);
                }
                Output::Notify(event) => self.told(at, event),
                Output::Check(check) => answers.extend(reply_to(check)),
                Output::Heard { .. } | Output::Connect { .. } | Output::Forget(_) => {}
                Output::Persist(record) => {
                    let written = (record.key, record.version, record.bytes.to_vec());
                    if house.written.len() > 64 {
                        house.written.remove(0);
                    }
                    house.written.push(written);
                    if house.disk < 2 {
                        let ok = house.disk == 0;
                        // A failed write is offered again at once: not answered at this moment, or
                        // a broken disk would keep the node busy for ever.
                        if ok {
                            answers.push(OwnedInput::Persisted(record.key, record.version, ok));
                        } else if house.written.len().is_multiple_of(4) {
                            answers.push(OwnedInput::Persisted(record.key, record.version, false));
                        }
                    }
                }
                _ => panic!("a variant that this test does not know"),
            }
            self.houses[at].transcript.push((self.now, rendered));
        }
        let now = self.now;
        for answer in answers {
            self.feed_at(at, now, answer);
        }
    }

    fn pair_of(&self, link: LinkId) -> Option<usize> {
        self.wires
            .iter()
            .position(|wire| wire.up && wire.ends.contains(&link))
    }

    fn fly(&mut self, from: usize, link: LinkId, bytes: Vec<u8>) {
        let Some(pair) = self.pair_of(link) else {
            return;
        };
        let (a, b) = PAIRS[pair];
        let to = if a == from { b } else { a };
        let side = usize::from(b == to);
        let link = self.wires[pair].ends[side].0;
        let number = self.sent_over.entry(link).or_default();
        *number += 1;
        self.seen
            .insert((self.now, to, link, *number), (pair, bytes.clone()));
        // Trimmed between moments only, so that the order within one does not show.
        let at = self.now.plus(Span::from_millis(3 + 4 * pair as u64));
        self.network.send(at, (to, LinkId(link), Some(bytes)));
    }

    /// An application got something: it was meant for it, and it never had it before.
    pub(super) fn delivered(&mut self, at: usize, from: &PublicKey, payload: Vec<u8>) {
        if self.muddled {
            self.houses[at].delivered.insert(payload);
            return;
        }
        let sent = self.accepted.iter().any(|((sender, _), (to, sent))| {
            public(*sender) == *from && *to == at && *sent == payload
        });
        assert!(sent, "node {at} was given what nobody sent it");
        let fresh = self.houses[at].delivered.insert(payload);
        assert!(fresh, "node {at} was given a message twice");
    }

    /// An application was told something: it is true.
    fn told(&mut self, at: usize, event: Event) {
        let Event::Message { id, state } = event else {
            assert!(!matches!(event, Event::Bug(_)), "{event:?}");
            return;
        };
        if !self.muddled && (state == MessageState::Delivered || state == MessageState::Read) {
            let Some((to, payload)) = self.accepted.get(&(at, id)) else {
                panic!("node {at} was told of a message that is not its own");
            };
            assert!(
                self.houses[*to].delivered.contains(payload),
                "{state:?}, and it was not"
            );
        }
    }

    pub(super) fn wait(&mut self, ms: u32) {
        let end = self.now.plus(Span::from_millis(u64::from(ms)));
        loop {
            let deadlines = self.houses.iter().filter_map(House::deadline);
            if !self.network.advance(deadlines, &mut self.now, end) {
                return;
            }
            self.moment();
        }
    }

    /// What is due now, node by node; in which order must not matter to any of them.
    fn moment(&mut self) {
        let mut due: Vec<_> = std::iter::from_fn(|| self.network.receive(self.now)).collect();
        // Otherwise the order in which the senders were served would show.
        due.sort_by_key(|(_, link, _)| link.0);
        for place in 0..NODES {
            let at = (place + self.options.turn) % NODES;
            let at = if self.options.turn >= NODES {
                NODES - 1 - at
            } else {
                at
            };
            for (_, link, datagram) in due.extract_if(.., |(to, _, _)| *to == at) {
                let known = self.wires.iter().any(|wire| wire.ends.contains(&link));
                match datagram {
                    None => self.feed(at, OwnedInput::Down(link)),
                    Some(bytes) if known => self.feed(at, OwnedInput::Datagram(link, bytes)),
                    Some(_) => continue,
                };
            }
            self.tick_due(at);
        }
    }

    pub(super) fn tick_due(&mut self, at: usize) {
        if self.houses[at]
            .deadline()
            .is_some_and(|due| due <= self.now)
        {
            self.feed(at, OwnedInput::Tick);
        }
    }
}

impl House {
    fn deadline(&self) -> Option<Instant> {
        let deadline = self.node.next_deadline().filter(|_| !self.lazy)?;
        Some(deadline.at)
    }
}

/// The other end replies to the dialler in half of the punches.
fn reply_to(check: tom_core::api::Check<'_>) -> Option<OwnedInput> {
    let mut reply = check.bytes.to_vec();
    let replies = std::mem::take(&mut reply[4]) == 1 && reply[5] < 128;
    replies.then_some(OwnedInput::Check(check.socket, check.remote, reply))
}
