//! What the peers of a stage can be made to say, and what they have heard.

use std::collections::BTreeMap;

use tom_core::wire::open::{BeatHead, BeatWriter, Locator};
use tom_core::wire::{MessageId, set_path};

use super::*;

/// The host's leaf set in [`Stage::ring`].
pub const LEAVES: [Who; 4] = [-2, -1, 1, 2];
/// A neighbour that is no member. It sees the host's list, and gives it frames to forward.
pub const CLIENT: Who = -100;

/// A ROUTE that the host sent.
#[derive(Clone, Debug)]
pub struct Request {
    pub at: u64,
    pub to: Who,
    pub nonce: u32,
    pub hop: u8,
    pub target: u64,
    pub inner: Vec<u8>,
}

impl Peer {
    fn locator(&self) -> Locator<'_> {
        Locator {
            service: self.service,
            coordinates: self.coordinates,
            addresses: Candidates::parse(&self.addresses).expect("a list"),
        }
    }
}

/// An envelope from a stranger. Each `n` gives another.
pub fn letter(to: Who, n: u16) -> Vec<u8> {
    Forger::new(n).seal(&key(to), Shot::new(b"\x81hello")).0
}

pub fn find(who: Who) -> Vec<u8> {
    made(|out| OpenFrame::find(out, 0, handle(who)))
}

impl Stage {
    /// The host as a member of a large ring. Its neighbours are its leaves, [`CLIENT`], 40, 50 and -60.
    pub fn ring() -> Self {
        Self::new(computer()).in_ring()
    }

    pub fn in_ring(mut self) -> Self {
        for who in LEAVES {
            self.join(who, &[who - 2, who - 1, who + 1, who + 2]);
        }
        // They list a leaf, so that the host knows a key with which to probe them.
        for who in [40, 50, -60] {
            self.join(who, &[0, 1]);
        }
        self.join_as_client(CLIENT);
        self.run(10_000);
        self.clear();
        self
    }

    /// A peer dials the host, becomes its neighbour and sends its list.
    pub fn join(&mut self, who: Who, list: &[Who]) {
        self.connect(who, false);
        self.say(who, Need);
        assert_eq!(self.list(who, list), USED);
    }

    pub fn join_as_client(&mut self, who: Who) {
        self.peer(who).member = false;
        self.join(who, &[]);
    }

    /// A member links to the host and says where it is, but does not ask to be a neighbour.
    pub fn visit(&mut self, who: Who, dialed: bool) {
        self.connect(who, dialed);
        self.links(who, (0, 0), false, &[]);
    }

    pub fn cut(&mut self, who: Who) {
        self.input(Input::Link(LinkEvent::Down { link: link(who) }));
    }

    pub fn block(&mut self, who: Who) {
        self.input(Input::Link(LinkEvent::Blocked { link: link(who) }));
    }

    pub fn move_to(&mut self, addresses: &str) {
        self.input(Input::Command(Command::Candidates(&packed(addresses))));
    }

    pub fn say(&mut self, who: Who, what: Attachment) {
        self.tell(who, &frame(NEIGHBOUR, &[what as u8]));
    }

    pub fn position(&mut self, who: Who) -> u64 {
        position_of(handle(who), self.peer(who).locator().addresses)
    }

    /// A peer sends its whole list, in a new version.
    pub fn list(&mut self, who: Who, list: &[Who]) -> Verdict {
        self.peer(who).version += 1;
        let version = self.peer(who).version;
        let slots: Vec<_> = (0..).zip(list.iter().copied()).collect();
        self.links(who, (0, version), false, &slots)
    }

    pub fn links(
        &mut self,
        who: Who,
        (since, version): (u32, u32),
        resend: bool,
        slots: &[(u8, Who)],
    ) -> Verdict {
        let mut listed = |it| Listed {
            delay: 3,
            server: false,
            sector: (self.position(it) >> 32) as u32 * u32::from(self.peer(it).member),
            head: (point(it) >> 32) as u32,
        };
        let slots: Vec<_> = slots.iter().map(|(n, it)| (*n, listed(*it))).collect();
        let peer = self.peer(who);
        let head = LinksHead {
            member: peer.member,
            keep: peer.keep,
            resend,
            since,
            version,
            locator: peer.locator(),
        };
        let frame = made(|out| RingFrame::links(out, &head, slots.into_iter()));
        self.tell(who, &frame)
    }

    pub fn members(&mut self, all: &[Who]) -> Vec<u8> {
        let peers: Vec<_> = all
            .iter()
            .map(|it| (key(*it), self.peer(*it).clone()))
            .collect();
        let entries = peers
            .iter()
            .map(|(key, it)| (*key.as_bytes(), it.locator()));
        made(|out| RingFrame::members(out, entries))
    }

    /// A peer's signed record. It serves unless it names relays.
    pub fn record(&self, who: Who, relays: &[Who]) -> Vec<u8> {
        self.record_at(who, relays, "10.0.0.2")
    }

    pub fn record_at(&self, who: Who, relays: &[Who], at: &str) -> Vec<u8> {
        let head = BeatHead {
            time: self.unix() as u32,
            service: self.peers[usize::from(who.cast_unsigned())].service,
            serves: relays.is_empty(),
        };
        let addresses = || at.split_whitespace().map(address);
        made(|out| {
            let mut record = BeatWriter::start(out, &key(who), head)?;
            record.addresses(addresses())?;
            record.relays(|list| {
                assert!(
                    relays
                        .iter()
                        .all(|it| list.push(key(*it).as_bytes(), addresses()))
                )
            })?;
            record.routes()?;
            record.sign(&keys(who))
        })
    }

    /// A peer gives the host somebody's record.
    pub fn keep(&mut self, from: Who, who: Who) {
        assert_eq!(self.tell(from, &frame(KEEP, &self.record(who, &[]))), USED);
    }

    /// The host sends a message.
    pub fn send(&mut self, to: Who) -> MessageId {
        self.submit(Outgoing::new(key(to), b"hello"))
    }

    /// A traced message has only one first copy, so that a test can count its attempts. Spec RNG-42.
    pub fn send_one_way(&mut self, to: Who) -> MessageId {
        self.submit(Outgoing::new(key(to), b"hello").trace(true))
    }

    fn submit(&mut self, message: Outgoing<'_>) -> MessageId {
        match self.input(Input::Command(Command::Send(message))) {
            Verdict::Accepted(Some(id)) => id,
            other => panic!("not accepted: {other:?}"),
        }
    }

    /// Gives the host a copy, and returns whom it forwards that to at once.
    pub fn forward(&mut self, from: Who, envelope: &[u8], attempt: u8) -> Option<Who> {
        let mut envelope = envelope.to_vec();
        set_path(&mut envelope, attempt, 8);
        let before = self.copies().len();
        self.tell(from, &wire::framed(&envelope));
        self.copies().get(before).map(|(to, _)| *to)
    }

    /// The host's next hop for a new envelope from [`CLIENT`].
    pub fn next_hop(&mut self, dst: Who) -> Option<Who> {
        self.now += 1;
        self.forward(CLIENT, &letter(dst, self.now as u16), 0)
    }

    /// The latest copy reaches its recipient, and the proof comes back.
    pub fn prove(&mut self) {
        let (over, envelope) = self.copies().pop().expect("a copy");
        let answers = self.answers_to(&envelope);
        assert_eq!(self.tell(over, &answers), USED);
    }

    pub fn all(&self, ftype: u8) -> impl Iterator<Item = &Sent> {
        self.sent.iter().filter(move |it| it.frame[0] == ftype)
    }

    /// The peers that were sent a frame of this type.
    pub fn told(&self, ftype: u8) -> Vec<Who> {
        sorted(self.all(ftype).map(|it| it.to))
    }

    /// The peers that were sent this NEIGHBOUR.
    pub fn heard(&self, what: Attachment) -> Vec<Who> {
        sorted(
            self.all(NEIGHBOUR)
                .filter(|it| it.frame[3] == what as u8)
                .map(|it| it.to),
        )
    }

    pub fn dialled(&self) -> Vec<Who> {
        sorted(self.dials.iter().map(|it| it.1))
    }

    /// The envelopes with content that the host sent, each with its next hop.
    pub fn copies(&self) -> Vec<(Who, Vec<u8>)> {
        let all = self
            .all(ENVELOPE)
            .map(|it| (it.to, wire::envelopes(&it.frame).remove(0)));
        all.filter(|(_, it)| wire::carries(it)).collect()
    }

    /// The ROUTEs around frames of this type.
    pub fn requests(&self, ftype: u8) -> Vec<Request> {
        let all = self.all(ROUTE).filter_map(|it| match parse(&it.frame)? {
            RingFrame::Route {
                nonce,
                hop,
                target,
                frame,
            } if frame[0] == ftype => Some(Request {
                at: it.at,
                to: it.to,
                nonce,
                hop,
                target,
                inner: frame.to_vec(),
            }),
            _ => None,
        });
        all.collect()
    }

    /// The frame in the host's latest REPLY.
    pub fn answer(&self) -> &[u8] {
        match parse(&self.all(REPLY).last().expect("a REPLY").frame) {
            Some(RingFrame::Reply { frame, .. }) => frame,
            other => panic!("{other:?}"),
        }
    }

    /// The LINKS that a peer was sent.
    pub fn lists(&self, to: Who) -> Vec<(LinksHead<'_>, Vec<(u8, Listed)>)> {
        let all = self.all(LINKS).filter(|it| it.to == to);
        all.map(|it| match parse(&it.frame) {
            Some(RingFrame::Links(head, slots)) => (head, slots.collect()),
            other => panic!("{other:?}"),
        })
        .collect()
    }

    /// The host's list, as a new neighbour gets it. `true` marks the members.
    pub fn listed(&mut self) -> BTreeMap<Who, bool> {
        let witness = -127;
        self.run(500);
        self.join_as_client(witness);
        let (_, slots) = self.lists(witness).pop().expect("LINKS");
        self.say(witness, Bye);
        self.cut(witness);
        let entries = slots
            .iter()
            .map(|(_, it)| (owner(&it.head.to_be_bytes()), it.sector != 0));
        entries.filter(|(who, _)| *who != witness).collect()
    }

    pub fn used(&self, table: TableName) -> u32 {
        self.node
            .table_usage()
            .find(|it| it.table == table)
            .expect("a table")
            .len
    }
}
