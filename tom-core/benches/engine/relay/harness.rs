//! A relay, and the traffic of its neighbours.

use std::hint::black_box;

use tom_core::Node;
use tom_core::api::{Input, LinkId, Output, Verdict};
use tom_core::config::{NetworkSettings, Settings};
use tom_core::crypto::{self, Tom1};
use tom_core::error::DropReason;
use tom_core::storage::{Capacities, Heap};
use tom_core::time::{Instant, Span};
use tom_core::wire::{
    AckWriter, Class, Commit, ENVELOPE_AT, Flags, Frame, Frames, Handle, Head, Hello, Kind,
    MAX_HOPS, PATH_AT, Profile, Proof, Reference, Secret, Sid, Trailers, emit_data_head,
    message_id, set_path, wrap_envelope,
};

use super::BURST;
use crate::measure::{Report, scaled, timed};
use crate::world::{EPOCH, KNOWN, mix, node, stranger, up};

pub(super) const EXPIRY: u32 = EPOCH as u32 + 3_600;
pub(super) const SECRET: [u8; 16] = [7; 16];
/// The offset of the counter that makes each message unique.
const NUMBER_AT: usize = ENVELOPE_AT + 40;

/// A relay that knows [`KNOWN`] people: its neighbours, and others behind them.
pub(crate) struct Relay {
    pub(crate) node: Node<Heap>,
    now: Instant,
    /// Each known peer, its link, and the commitment of a message to it.
    pub(super) peers: Vec<(Handle, LinkId, Commit)>,
    neighbours: u64,
    datagram: Box<[u8]>,
    buf: Box<[u8]>,
    next: u64,
    /// Counts of forwarded envelopes, TAKEN references and PASSED frames.
    pub(crate) out: [u64; 3],
    /// References of the latest burst, in the order they were taken.
    taken: Vec<(u64, Reference)>,
    keep: bool,
}

/// A datagram with the proof of one envelope.
fn proof(reference: Reference) -> ([u8; 64], usize) {
    let mut ack = [0; 64];
    let proof = Proof {
        reference,
        secret: Secret(SECRET),
    };
    let head = Head::answer(Kind::Ack, EXPIRY);
    let writer = AckWriter::start(&mut ack[ENVELOPE_AT..], &head, proof);
    let len = writer.map(AckWriter::finish).expect("room");
    let len = wrap_envelope(&mut ack, len, &Trailers::NONE).expect("room");
    (ack, len)
}

impl Relay {
    pub(crate) fn new(limits: Capacities, neighbours: u64, envelope: usize) -> Self {
        Self::with(
            Settings::default(),
            limits,
            [neighbours, scaled(KNOWN)],
            envelope,
        )
    }

    /// A relay of the open network, which keeps accounts.
    pub(super) fn with_accounts(limits: Capacities, neighbours: u64, known: u64) -> Self {
        let settings = Settings::default().open(Some(NetworkSettings::default()));
        Self::with(settings, limits, [neighbours, known], 256)
    }

    fn with(
        settings: Settings,
        limits: Capacities,
        [neighbours, known]: [u64; 2],
        envelope: usize,
    ) -> Self {
        let now = Instant::ZERO;
        let mut node = node(3, settings, limits, now);
        let mut buf: Box<[u8]> = vec![0; node.max_output()].into();
        let mut peers = Vec::new();
        for n in 0..known {
            let (key, link) = (stranger(n), LinkId((n % neighbours) as u32));
            if n < neighbours {
                let verdict = node.handle_input(now, up(link, key, false));
                assert_eq!(verdict, Verdict::Accepted(None), "link {n}");
                while node.poll_output(&mut buf).expect("a long buffer").is_some() {}
            }
            let handle = key.handle();
            peers.push((
                handle,
                link,
                Commit(crypto::commit::<Tom1>(EXPIRY, &handle, &SECRET)),
            ));
        }
        let mut datagram: Box<[u8]> = vec![0x5A; ENVELOPE_AT + envelope].into();
        let head = Head {
            kind: Kind::Data,
            flags: Flags::new(Class::Normal),
            attempt: 0,
            hop: MAX_HOPS,
            expiry: EXPIRY,
            dst: Handle::NONE,
        };
        emit_data_head(
            &mut datagram[ENVELOPE_AT..],
            &head,
            Sid([1; 4]),
            0,
            Some(Commit([0; 8])),
        )
        .expect("room");
        wrap_envelope(&mut datagram, envelope, &Trailers::NONE).expect("room");
        let mut this = Self {
            node,
            now,
            peers,
            neighbours,
            datagram,
            buf,
            next: 0,
            out: [0; 3],
            taken: Vec::with_capacity(BURST as usize),
            keep: false,
        };
        for n in 0..neighbours {
            this.hello(LinkId(n as u32), Profile::LEAF);
        }
        for n in neighbours..known {
            this.learn(n);
        }
        for n in 0..neighbours {
            this.hello(LinkId(n as u32), Profile::FULL);
        }
        this
    }

    /// Teaches the relay a route. Only one neighbour relays for the moment, so the envelope goes
    /// there, and its proof comes back from there.
    fn learn(&mut self, n: u64) {
        let (_, link, _) = self.peers[n as usize];
        let from = LinkId(((n + 1) % self.neighbours) as u32);
        self.hello(link, Profile::FULL);
        self.address(n);
        let id = message_id(&self.datagram[ENVELOPE_AT..]).expect("an envelope");
        let bytes = &mut self.datagram;
        let verdict = self
            .node
            .handle_input(self.now, Input::Datagram { link: from, bytes });
        assert_eq!(verdict, Verdict::Accepted(None), "to somebody unknown");
        self.drain();
        let (mut ack, len) = proof(id.reference());
        let bytes = &mut ack[..len];
        let verdict = self
            .node
            .handle_input(self.now, Input::Datagram { link, bytes });
        assert_eq!(verdict, Verdict::Accepted(None), "a proof");
        self.drain();
        self.hello(link, Profile::LEAF);
        self.out = [0; 3];
    }

    /// A neighbour says whether it forwards for others.
    fn hello(&mut self, link: LinkId, profile: Profile) {
        let mut bytes = [0; 64];
        let hello = Frame::Hello(Hello::new(profile, 65_538, None, 0));
        let len = hello.emit(&mut bytes).expect("room");
        let bytes = &mut bytes[..len];
        let verdict = self
            .node
            .handle_input(self.now, Input::Datagram { link, bytes });
        assert_eq!(verdict, Verdict::Accepted(None), "a greeting");
        self.drain();
    }

    /// Addresses the envelope to the `n`-th of those the relay knows.
    fn address(&mut self, n: u64) {
        let (handle, _, commit) = self.peers[n as usize];
        let envelope = &mut self.datagram[ENVELOPE_AT..];
        set_path(envelope, 0, MAX_HOPS);
        envelope[7..15].copy_from_slice(&handle.0);
        envelope[21..29].copy_from_slice(&commit.0);
        self.datagram[NUMBER_AT..NUMBER_AT + 8].copy_from_slice(&self.next.to_le_bytes());
        self.next += 1;
    }

    /// Makes the next envelope: another sender, recipient, commitment and content each time.
    fn prepare(&mut self) -> LinkId {
        let random = mix(self.next);
        let to = (random & 0xFFFF_FFFF) % self.peers.len() as u64;
        // Never by the link that leads to the recipient.
        let from = (to + 1 + (random >> 32) % (self.neighbours - 1)) % self.neighbours;
        self.address(to);
        LinkId(from as u32)
    }

    fn drain(&mut self) {
        while let Some(output) = self.node.poll_output(&mut self.buf).expect("a long buffer") {
            let Output::Transmit(transmit) = output else {
                continue;
            };
            // The first byte of each frame is enough to count it.
            let mut rest = transmit.bytes;
            while let [ftype, l0, l1, behind @ ..] = rest {
                let len = usize::from(u16::from_le_bytes([*l0, *l1]));
                match ftype {
                    2 => self.out[0] += 1,
                    3 => self.out[1] += (len as u64 - 1) / 8,
                    4 => self.out[2] += 1,
                    _ => {}
                }
                if self.keep && *ftype == 3 {
                    let (references, _) = behind[1..len].as_chunks();
                    let from = u64::from(transmit.link.0);
                    self.taken
                        .extend(references.iter().map(|bytes| (from, Reference(*bytes))));
                }
                rest = &behind[len..];
            }
        }
    }

    fn one_burst(&mut self, burst: u64) {
        for _ in 0..burst {
            let link = self.prepare();
            let bytes = &mut self.datagram;
            black_box(
                self.node
                    .handle_input(self.now, Input::Datagram { link, bytes }),
            );
        }
        self.drain();
        self.tick();
    }

    fn tick(&mut self) {
        if self
            .node
            .next_deadline()
            .is_some_and(|deadline| deadline.at <= self.now)
        {
            self.node.handle_input(self.now, Input::Tick);
            self.drain();
        }
    }

    /// Forwards `count` envelopes.
    pub(crate) fn forward(&mut self, count: u64, burst: u64) {
        for _ in 0..count / burst {
            self.one_burst(burst);
            // 2 M a second would be 8 ms per 16,384; time passes in the steps a driver sees.
            if self.next.is_multiple_of(4_096) {
                self.now = self.now.plus(Span::from_millis(2));
            }
        }
    }

    /// Forwards envelopes in bursts, and returns the proofs after each burst.
    pub(super) fn there_and_back(&mut self, count: u64) {
        self.keep = true;
        for _ in 0..count / BURST {
            let first = self.next;
            self.taken.clear();
            self.one_burst(BURST);
            debug_assert_eq!(self.next, first + BURST);
            for at in 0..self.taken.len() {
                let (from, reference) = self.taken[at];
                let (mut ack, len) = proof(reference);
                // Any link: only the secret counts.
                let link = LinkId(((from + 1) % self.neighbours) as u32);
                let bytes = &mut ack[..len];
                black_box(
                    self.node
                        .handle_input(self.now, Input::Datagram { link, bytes }),
                );
            }
            self.drain();
        }
        self.keep = false;
    }

    /// Every envelope must leave by its recipient's link, changed in its path byte only.
    pub(super) fn check(&mut self, report: &mut Report) {
        for _ in 0..500 {
            let from = self.prepare();
            let sent = self.datagram.clone();
            let envelope = &sent[ENVELOPE_AT..];
            let dst = Handle(envelope[7..15].try_into().expect("8 bytes"));
            let (place, to) = self.whereabouts(dst);
            let reference = message_id(envelope).expect("long enough").reference();
            let bytes = &mut self.datagram;
            let verdict = self
                .node
                .handle_input(self.now, Input::Datagram { link: from, bytes });
            report.must(verdict == Verdict::Accepted(None), "a forward is accepted");
            let (mut forwarded, mut taken, mut passed) = (0, 0, 0);
            while let Some(output) = self.node.poll_output(&mut self.buf).expect("a long buffer") {
                let Output::Transmit(transmit) = output else {
                    continue;
                };
                for frame in Frames::new(transmit.bytes) {
                    match frame.expect("a good frame") {
                        Frame::Envelope { bytes, .. } => {
                            let mut expected = envelope.to_vec();
                            expected[PATH_AT] = MAX_HOPS - 1;
                            forwarded += u32::from(transmit.link == to && bytes == expected);
                        }
                        Frame::Taken(mut list) => {
                            let ours = list.next() == Some(reference);
                            taken += u32::from(transmit.link == from && ours);
                        }
                        Frame::Passed(of) => {
                            passed += u32::from(transmit.link == from && of == reference);
                        }
                        Frame::Hello(_)
                        | Frame::ReachAsk(_)
                        | Frame::ReachAnswer(_)
                        | Frame::Candidates(_)
                        | Frame::Ping(_) => {}
                    }
                }
            }
            let direct = u32::from(place < self.neighbours);
            let right = (forwarded, taken, passed) == (1, 1, direct);
            report.must(
                right,
                "envelope, TAKEN, and PASSED if the recipient is a neighbour",
            );
            let mut again = sent.clone();
            let verdict = self.node.handle_input(
                self.now,
                Input::Datagram {
                    link: from,
                    bytes: &mut again,
                },
            );
            report.must(
                verdict == Verdict::Dropped(DropReason::Duplicate),
                "a second copy is a duplicate",
            );
            self.drain();
        }
    }

    fn whereabouts(&self, dst: Handle) -> (u64, LinkId) {
        let at = self
            .peers
            .iter()
            .position(|peer| peer.0 == dst)
            .expect("somebody known");
        (at as u64, self.peers[at].1)
    }

    /// The floor: the envelope's id.
    pub(super) fn floor(&mut self, count: u64) -> u64 {
        timed(|| {
            for _ in 0..count {
                self.prepare();
                black_box(message_id(black_box(&self.datagram[ENVELOPE_AT..])));
            }
        })
    }
}
