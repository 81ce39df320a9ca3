//! Custody: storing envelopes for offline recipients, restoring them and removing them.

use tom_core::Node;
use tom_core::api::{Input, LinkId, Output, Record, RecordKey, RecordKind, Verdict};
use tom_core::config::{NetworkSettings, Settings};
use tom_core::crypto::{self, Tom1};
use tom_core::storage::Heap;
use tom_core::time::{Instant, Span};
use tom_core::wire::open::CustodyFrame;
use tom_core::wire::{
    AckWriter, Class, Commit, ENVELOPE_AT, Flags, Frame, Handle, Head, Hello, Kind, MAX_HOPS,
    Profile, Proof, Reference, Secret, Trailers, emit_seal_head, message_id, set_commit,
    wrap_envelope,
};

use crate::measure::{Report, Rounds, count_path, timed};
use crate::world::{EPOCH, mix, node, small, stranger, up};

/// The number of depositing nodes. Each stays within its share.
const GIVERS: u64 = 64;
/// How many datagrams a driver feeds before it polls.
const BURST: u64 = 16;
const EXPIRY: u32 = EPOCH as u32 + 3_600;
const SECRET: [u8; 16] = [7; 16];
/// A message of about a hundred bytes.
const ENVELOPE: usize = 240;

struct Holder {
    node: Node<Heap>,
    now: Instant,
    buf: Box<[u8]>,
    records: Vec<(RecordKey, Box<[u8]>)>,
    /// Whether to collect its records.
    keeps: bool,
}

impl Holder {
    fn new(room: u64, now: Instant) -> Self {
        let open = NetworkSettings::default().custody(room as u32);
        let config = Settings::default().open(Some(open)).durable(true);
        let limits = small()
            .links(GIVERS as u32)
            .routes(4 * GIVERS as u32)
            .returns(1_024)
            .jobs(4_096);
        let node = node(5, config, limits, now);
        let buf = vec![0; node.max_output()].into();
        Self {
            node,
            now,
            buf,
            records: Vec::new(),
            keeps: false,
        }
    }

    fn meet(&mut self) {
        for n in 0..GIVERS {
            let link = LinkId(n as u32);
            self.node
                .handle_input(self.now, up(link, stranger(n), false));
            let mut bytes = [0; 64];
            let hello = Frame::Hello(Hello::new(Profile::FULL, 65_538, None, 0));
            let len = hello.emit(&mut bytes).expect("room");
            let bytes = &mut bytes[..len];
            self.node
                .handle_input(self.now, Input::Datagram { link, bytes });
            self.drain();
        }
    }

    fn drain(&mut self) {
        while let Some(output) = self.node.poll_output(&mut self.buf).expect("a long buffer") {
            if let Output::Persist(Record { key, bytes, .. }) = output
                && self.keeps
                && key.kind == RecordKind::Custody
            {
                self.records.push((key, bytes.into()));
            }
        }
    }

    fn kept(&mut self) -> u64 {
        self.node.network_status().kept.into()
    }

    /// Stores `count` envelopes, numbered from `first`. Returns their references and the time it
    /// took.
    fn fill(&mut self, first: u64, count: u64) -> (Vec<Reference>, u64) {
        let (mut references, mut took) = (Vec::new(), 0);
        for burst in 0..count / BURST {
            let start = first + burst * BURST;
            let made = (start..start + BURST).map(store);
            let (mut frames, names): (Vec<_>, Vec<_>) = made.unzip();
            references.extend(names);
            took += self.feed(LinkId((burst % GIVERS) as u32), &mut frames);
            // Time must pass: a node may deposit only 600 envelopes a minute.
            self.now = self.now.plus(Span::from_millis(30));
        }
        (references, took)
    }

    /// Feeds the proofs of these envelopes. Returns the time it took.
    fn prove(&mut self, references: &[Reference]) -> u64 {
        let took = references.chunks(BURST as usize).map(|burst| {
            let mut proofs: Vec<_> = burst.iter().map(|it| proof(*it)).collect();
            self.feed(LinkId(0), &mut proofs)
        });
        took.sum()
    }

    /// Lets all envelopes expire. Returns the time it took.
    fn expire(&mut self) -> u64 {
        self.now = self.now.plus(Span::from_secs(3_600));
        timed(|| {
            while self
                .node
                .next_deadline()
                .is_some_and(|due| due.at <= self.now)
            {
                self.node.handle_input(self.now, Input::Tick);
                self.drain();
            }
        })
    }

    /// Feeds datagrams over one link and drains the outputs. Returns the time it took.
    fn feed(&mut self, link: LinkId, burst: &mut [Vec<u8>]) -> u64 {
        timed(|| {
            for bytes in burst {
                self.node
                    .handle_input(self.now, Input::Datagram { link, bytes });
            }
            self.drain();
        })
    }
}

/// A STORE frame with the `n`-th envelope, and that envelope's reference.
fn store(n: u64) -> (Vec<u8>, Reference) {
    let dst = Handle(mix(n % 1_024).to_le_bytes());
    let mut envelope = [0x5A; ENVELOPE];
    let head = Head {
        kind: Kind::Seal,
        flags: Flags::new(Class::Normal).with_commit(true),
        attempt: 0,
        hop: 0,
        expiry: EXPIRY,
        dst,
    };
    let at = emit_seal_head(&mut envelope, &head, 0).expect("room");
    envelope[at..at + 8].copy_from_slice(&n.to_le_bytes());
    let commit = Commit(crypto::commit::<Tom1>(EXPIRY, &dst, &SECRET));
    set_commit(&mut envelope, Kind::Seal, commit).expect("room");
    let mut frame = vec![0; ENVELOPE + 16];
    let len = CustodyFrame::store(&mut frame, n as u32, |space| {
        space[..ENVELOPE].copy_from_slice(&envelope);
        Some(ENVELOPE)
    });
    frame.truncate(len.expect("room"));
    let id = message_id(&envelope).expect("an envelope");
    (frame, id.reference())
}

/// The recipient's proof of an envelope.
fn proof(reference: Reference) -> Vec<u8> {
    let mut ack = vec![0; 64];
    let proof = Proof {
        reference,
        secret: Secret(SECRET),
    };
    let head = Head {
        hop: MAX_HOPS,
        ..Head::answer(Kind::Ack, EXPIRY)
    };
    let writer = AckWriter::start(&mut ack[ENVELOPE_AT..], &head, proof);
    let len = writer.map(AckWriter::finish).expect("room");
    let len = wrap_envelope(&mut ack, len, &Trailers::NONE).expect("room");
    ack.truncate(len);
    ack
}

pub(crate) fn run(report: &mut Report) {
    let room = if report.quick { 8_192 } else { 65_536 };
    report.section(&format!("custody, {room} envelopes of {ENVELOPE} bytes"));
    let mut holder = Holder::new(room, Instant::ZERO);
    holder.meet();
    holder.keeps = true;
    let (references, _) = holder.fill(0, room);
    report.must(holder.kept() == room, "all are kept");
    let each = |ns: u64| Rounds::new(&[ns], room);

    let records = std::mem::take(&mut holder.records);
    let mut again = Holder::new(room, holder.now);
    let took = timed(|| {
        for (key, bytes) in &records {
            let record = Record {
                key: *key,
                version: 1,
                bytes,
            };
            let verdict = again.node.handle_input(again.now, Input::Restored(record));
            assert_eq!(verdict, Verdict::Accepted(None));
        }
    });
    report.must(again.kept() == room, "all are read back");
    report.plain("read one back after a restart", &each(took), "");
    report.below("restart with all of them", took / 1_000_000, 1_000, "ms");

    let took = holder.prove(&references);
    report.must(holder.kept() == 0, "what is proven is gone");
    let proven = each(took);
    report.plain("forget one by its proof", &proven, "");

    // Its memory is paged in by now, as in a long-running node.
    holder.keeps = false;
    let (_, took) = holder.fill(room, room);
    report.must(holder.kept() == room, "others are kept");
    let put = each(took);
    report.plain("take one in, say so, and have it written", &put, "");

    let took = again.expire();
    report.must(again.kept() == 0, "what has ended is gone");
    let ended = each(took);
    report.plain("forget one at its end", &ended, "");
    for (what, rounds) in [("taking in", put), ("a proof", proven), ("an end", ended)] {
        report.below(what, rounds.median() / 10, 2_000, "ns");
    }
}

pub(crate) fn count(report: &mut Report) {
    let room = 4_096;
    let mut holder = Holder::new(room, Instant::ZERO);
    holder.meet();
    let (references, _) = holder.fill(0, room);
    count_path("custody_proof", room, |_| holder.prove(&references));
    report.must(holder.kept() == 0, "what is proven is gone");
    count_path("custody_store", room, |ops| holder.fill(room, ops).1);
    report.must(holder.kept() == room, "all are kept");
    count_path("custody_expiry", room, |_| holder.expire());
    report.must(holder.kept() == 0, "what has ended is gone");
}
