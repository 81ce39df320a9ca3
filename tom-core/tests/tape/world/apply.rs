//! Applies one operation to the world.

use super::*;

impl World {
    /// Does one thing.
    pub fn apply(&mut self, op: &Op) {
        while self.seen.len() > 64 {
            self.seen.pop_first();
        }
        match *op {
            Op::Wait(ms) => self.wait(ms),
            Op::Send {
                from,
                to,
                len,
                class,
                trace,
                secs,
            } => {
                self.send(node(from), node(to), usize::from(len), class, trace, secs);
            }
            Op::Read(at) => {
                if let Some((from, id)) = self.houses[node(at)].last {
                    self.feed(node(at), OwnedInput::Read(from, id));
                }
            }
            Op::Takes(at, takes) => self.set_takes(at, takes),
            Op::Link(pair, true) => self.connect(usize::from(pair) % 4),
            Op::Link(pair, false) => self.disconnect(usize::from(pair) % 4),
            Op::Blocked(end, blocked) => self.set_blocked(end, blocked),
            Op::Mtu(end, mtu) => {
                let (at, link, _) = self.end(end);
                self.feed(at, OwnedInput::Changed(link, u32::from(mtu)));
            }
            Op::Failed(at) => self.fail_last_send(at),
            Op::Replay(pick) => {
                if let Some((to, pair, bytes)) = self.pick(pick) {
                    self.arrive(to, pair, bytes);
                }
            }
            Op::Garble {
                pick,
                how,
                at,
                with,
            } => self.garble(pick, how, at, with),
            Op::Raw(end, ref bytes) => {
                let (at, link, _) = self.end(end);
                self.feed(at, OwnedInput::Datagram(link, bytes.clone()));
            }
            Op::Lie {
                end,
                kind,
                pick,
                with,
            } => self.lie(end, kind, pick, with),
            Op::Clock(at, off) => self.set_clock(at, off.into()),
            Op::Back(at, ms) => self.step_back(at, ms.into()),
            Op::Tick(at) => {
                self.feed(node(at), OwnedInput::Tick);
            }
            Op::Reseed(at, with) => {
                self.feed(node(at), OwnedInput::Reseed([with; 32]));
            }
            Op::Disk(at, mode) => self.houses[node(at)].disk = mode % 3,
            Op::Restore {
                node: at,
                pick,
                at: place,
                with,
            } => self.restore(node(at), pick, place, with),
            Op::Lazy(at, lazy) => self.set_lazy(at, lazy),
            Op::Anchor(at, of) => self.anchor(node(at), of),
        }
    }

    fn anchor(&mut self, at: usize, of: u8) {
        if self.options.open {
            let input = if node(of) == at {
                OwnedInput::SetAnchor([of; 32])
            } else {
                OwnedInput::ReadAnchor(public(node(of)))
            };
            self.feed(at, input);
        }
    }

    fn set_takes(&mut self, at: u8, takes: bool) {
        self.houses[node(at)].takes = takes;
        if takes {
            for id in std::mem::take(&mut self.houses[node(at)].held) {
                self.feed(node(at), OwnedInput::Taken(id));
            }
        }
    }

    fn set_blocked(&mut self, end: u8, blocked: bool) {
        let (at, link, _) = self.end(end);
        self.feed(
            at,
            if blocked {
                OwnedInput::Blocked(link)
            } else {
                OwnedInput::Writable(link)
            },
        );
    }

    fn set_clock(&mut self, at: u8, off: i64) {
        let at = node(at);
        let unix = EPOCH + self.now.as_millis() / 1_000;
        let unix = unix.saturating_add_signed(off);
        self.houses[at].unix_at = unix;
        self.feed(at, OwnedInput::Clock(unix));
    }

    fn step_back(&mut self, at: u8, ms: u64) {
        let now = self.now;
        let past = now.as_millis().saturating_sub(ms + 1);
        self.feed_at(node(at), Instant::from_millis(past), OwnedInput::Tick);
    }

    fn fail_last_send(&mut self, at: u8) {
        if let Some(ticket) = self.houses[node(at)].tickets.pop() {
            self.feed(node(at), OwnedInput::Sent(ticket, SendResult::Failed));
        }
    }

    fn set_lazy(&mut self, at: u8, lazy: bool) {
        let at = node(at);
        self.houses[at].lazy = lazy;
        if !lazy {
            self.pump(at);
            self.tick_due(at);
        }
    }

    /// The end of a link that a number names: the node, the link there, the pair.
    pub(super) fn end(&self, end: u8) -> (usize, LinkId, usize) {
        let pair = usize::from(end / 2) % 4;
        let side = usize::from(end % 2);
        let (a, b) = PAIRS[pair];
        ([a, b][side], self.wires[pair].ends[side], pair)
    }

    pub(super) fn connect(&mut self, pair: usize) {
        if self.wires[pair].up {
            return;
        }
        let ends = [LinkId(self.next_link), LinkId(self.next_link + 1)];
        self.next_link += 2;
        self.wires[pair] = Wire { ends, up: true };
        let (a, b) = PAIRS[pair];
        for (side, (at, other)) in [(a, b), (b, a)].into_iter().enumerate() {
            let observed = vec![1, 4, 6, 10, 0, 0, other as u8, 9, 9];
            self.feed(
                at,
                OwnedInput::Up {
                    link: ends[side],
                    peer: public(other),
                    mtu: 1_200,
                    max_frame: 65_538,
                    dialed: side == 0,
                    observed,
                },
            );
        }
    }

    fn disconnect(&mut self, pair: usize) {
        if !std::mem::replace(&mut self.wires[pair].up, false) {
            return;
        }
        let (a, b) = PAIRS[pair];
        for (side, at) in [a, b].into_iter().enumerate() {
            self.feed(at, OwnedInput::Down(self.wires[pair].ends[side]));
        }
    }

    fn send(&mut self, from: usize, to: usize, len: usize, class: u8, trace: bool, secs: u16) {
        self.serial += 1;
        let mut payload = self.serial.to_le_bytes().to_vec();
        payload.resize(len.max(8), class);
        let class = [Class::Interactive, Class::Normal, Class::Bulk][usize::from(class) % 3];
        let lifetime = (secs > 0).then(|| Span::from_secs(u64::from(secs)));
        let input = OwnedInput::Send {
            to: public(to),
            payload: payload.clone(),
            lifetime,
            class,
            trace,
        };
        let verdict = self.feed(from, input);
        if let Verdict::Accepted(Some(id)) = verdict {
            self.accepted.insert((from, id), (to, payload));
        }
        if let Verdict::Accepted(None) = verdict {
            panic!("an accepted message has an id");
        }
    }
}
