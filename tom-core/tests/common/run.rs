//! Carries out the nodes' outputs and advances time.

use super::*;

/// A connectivity check that a node asked for. The village does not carry it.
#[derive(Clone, Debug)]
pub struct SentCheck {
    pub at: Instant,
    pub socket: SocketId,
    pub remote: SocketAddr,
    pub bytes: Vec<u8>,
}

impl Village {
    /// What waited for a slow disk becomes durable.
    pub fn flush(&mut self, house: usize) {
        for change in std::mem::take(&mut self.houses[house].waiting) {
            match change {
                Waiting::Write(key, version, bytes) => {
                    self.houses[house].store.insert(key, (version, bytes));
                    let ok = true;
                    self.input(house, Input::Persisted { key, version, ok });
                }
                Waiting::Forget(key) => {
                    self.houses[house].store.remove(&key);
                }
            }
        }
    }

    pub(super) fn drain(&mut self, house: usize) {
        let mut buf = vec![0; 70_000];
        loop {
            let now = self.now;
            let mut answer: Option<Answer> = None;
            let node = &mut self.houses[house].node;
            let polled = node.poll_output(&mut buf).expect("a long buffer");
            if let (Some(witness), Some(output)) = (&mut self.witness, &polled) {
                witness(now, house, Reaction::Output(output));
            }
            match polled {
                None => break,
                Some(Output::Transmit(transmit)) => {
                    let (link, bytes) = (transmit.link, transmit.bytes.to_vec());
                    self.transmit(house, link, bytes);
                }
                Some(Output::Deliver(delivery)) => {
                    let received = Received {
                        at: now,
                        id: delivery.id,
                        from: delivery.from,
                        payload: delivery.payload.to_vec(),
                        in_session: delivery.in_session,
                        protection: delivery.protection,
                        path: delivery.declared_path.to_vec(),
                    };
                    self.houses[house].received.push(received);
                    if self.houses[house].takes {
                        answer = Some(Answer::Taken(delivery.id));
                    }
                }
                Some(Output::Heard { payload, .. }) => {
                    self.houses[house].heard.push((now, payload.to_vec()));
                }
                Some(Output::Notify(event)) => self.houses[house].events.push((now, event)),
                Some(Output::Dial { peer, .. }) => {
                    self.houses[house].dials.push(peer);
                    let other = self.houses.iter().position(|house| house.key == peer);
                    match (self.dial, other) {
                        (Some(after), Some(other))
                            if !self.houses[other].hidden && !self.houses[other].frozen =>
                        {
                            self.pending_dials.push((now.plus(after), house, other));
                        }
                        _ => answer = Some(Answer::DialFailed(peer)),
                    }
                }
                Some(Output::Close(link)) => self.close(house, link),
                Some(Output::Persist(record)) => {
                    let (key, version, bytes) = (record.key, record.version, record.bytes.to_vec());
                    answer = self.persist(house, key, version, bytes);
                }
                Some(Output::Forget(key)) => match self.houses[house].disk {
                    Disk::Works | Disk::Fails => {
                        self.houses[house].store.remove(&key);
                    }
                    Disk::Slow => self.houses[house].waiting.push(Waiting::Forget(key)),
                },
                Some(other) => self.punch(house, other),
            }
            let input = match answer {
                None => continue,
                Some(Answer::Taken(id)) => Input::Taken(id),
                Some(Answer::DialFailed(peer)) => Input::Link(LinkEvent::DialFailed { peer }),
                Some(Answer::Persisted(key, version, ok)) => Input::Persisted { key, version, ok },
            };
            self.houses[house].node.handle_input(now, input);
        }
    }

    fn punch(&mut self, house: usize, output: Output<'_>) {
        let house = &mut self.houses[house];
        match output {
            Output::Check(check) => house.checks.push(SentCheck {
                at: self.now,
                socket: check.socket,
                remote: check.remote,
                bytes: check.bytes.to_vec(),
            }),
            Output::Connect { socket, remote, .. } => house.connects.push((socket, remote)),
            _ => panic!("a variant that this test does not know"),
        }
    }

    fn close(&mut self, house: usize, link: LinkId) {
        if let Some(end) = self.ends.remove(&(house, link.0)) {
            self.ends.remove(&(end.house, end.link.0));
            let down = |link| Input::Link(LinkEvent::Down { link });
            self.houses[house].node.handle_input(self.now, down(link));
            self.houses[end.house]
                .node
                .handle_input(self.now, down(end.link));
            self.drain(end.house);
        }
    }

    fn persist(
        &mut self,
        house: usize,
        key: RecordKey,
        version: u32,
        bytes: Vec<u8>,
    ) -> Option<Answer> {
        let house = &mut self.houses[house];
        house.persisted.push((key, bytes.clone()));
        match house.disk {
            Disk::Works => {
                house.store.insert(key, (version, bytes));
                Some(Answer::Persisted(key, version, true))
            }
            Disk::Slow => {
                house.waiting.push(Waiting::Write(key, version, bytes));
                None
            }
            // Refused once per record: a driver that says so at once, each time, would never end.
            Disk::Fails => None,
        }
    }

    fn transmit(&mut self, house: usize, link: LinkId, mut bytes: Vec<u8>) {
        if self.keep_sent {
            self.houses[house].sent.push((link, bytes.clone()));
        }
        if self.houses[house].frozen {
            return;
        }
        if self.houses[house].swallows {
            wire::lose_envelopes(&mut bytes, wire::carries);
        }
        self.fly(house, link, bytes);
    }

    fn fly(&mut self, house: usize, link: LinkId, mut bytes: Vec<u8>) {
        let Some(end) = self.ends.get_mut(&(house, link.0)) else {
            return;
        };
        let transfer = (bytes.len() as u64 * 1_000_000).checked_div(end.wire.bytes_per_second);
        end.busy_until = end.busy_until.max(self.now.as_millis() * 1_000) + transfer.unwrap_or(0);
        let (end, left) = (*end, Instant::from_millis(end.busy_until / 1_000));
        if !end.up || self.rng.below(100) < end.wire.loss_percent {
            return;
        }
        if let Some(meddler) = &mut self.meddler {
            meddler(house, end.house, &mut bytes);
        }
        if bytes.is_empty() {
            return;
        }
        let is_doubled = self.rng.below(100) < end.wire.dup_percent;
        let duplicate = is_doubled.then_some(end.wire.dup_delay);
        for late in [Span::ZERO].into_iter().chain(duplicate) {
            let jitter = Span::from_millis(self.rng.below(end.wire.jitter_ms + 1));
            let at = left.plus(end.wire.delay).plus(jitter).plus(late);
            self.network.send(at, (end.house, end.link, bytes.clone()));
        }
    }

    /// Runs for a time, jumping from moment to moment.
    pub fn run(&mut self, span: Span) {
        self.run_until(span, |_| false);
    }

    /// Runs until `done` or the time is over; says how long it took.
    pub fn run_until(&mut self, span: Span, mut done: impl FnMut(&Self) -> bool) -> Option<Span> {
        let start = self.now;
        let end = start.plus(span);
        while !done(self) {
            let dials = self.pending_dials.iter().map(|(at, _, _)| *at);
            let deadlines = self.houses.iter().filter_map(House::deadline).chain(dials);
            if !self.network.advance(deadlines, &mut self.now, end) {
                return None;
            }
            self.step();
        }
        Some(self.now.since(start))
    }

    /// Runs until a message is proven.
    pub fn run_until_delivered(&mut self, house: usize, id: MessageId, span: Span) -> Option<Span> {
        self.run_until(span, |v| v.is_delivered(house, id))
    }

    fn step(&mut self) {
        while let Some((house, link, mut bytes)) = self.network.receive(self.now) {
            if self.houses[house].frozen || !self.ends.contains_key(&(house, link.0)) {
                continue;
            }
            let bytes = bytes.as_mut_slice();
            self.input(house, Input::Datagram { link, bytes });
        }
        let now = self.now;
        let dials = self.pending_dials.extract_if(.., |(at, _, _)| *at <= now);
        for (_, from, to) in dials.collect::<Vec<_>>() {
            self.link(from, to, Wire::default());
        }
        for house in 0..self.houses.len() {
            if self.houses[house].deadline().is_some_and(|at| at <= now) {
                self.input(house, Input::Tick);
            }
        }
    }
}

impl House {
    fn deadline(&self) -> Option<Instant> {
        let deadline = self.node.next_deadline().filter(|_| !self.frozen)?;
        Some(deadline.at)
    }
}

enum Answer {
    Taken(DeliveryId),
    DialFailed(PublicKey),
    Persisted(RecordKey, u32, bool),
}
