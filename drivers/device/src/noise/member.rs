//! The links of a member of the open network, in a fixed number of slots.

use alloc::boxed::Box;
use core::mem::MaybeUninit;
use core::net::{SocketAddr, SocketAddrV4};

use tom_core::Settings;
use tom_core::api::{Command, Input, LinkEvent, LinkId};
use tom_core::config::NetworkSettings;
use tom_core::entropy::{Drbg, Seed};
use tom_core::identity::PublicKey;
use tom_core::link::{Accept, Admit, Gate, GateConfig, Heard, NoiseLink, Packet};
use tom_core::storage::{Capacities, Storage};
use tom_core::time::{Instant, Span};
use tom_core::wire::{Candidate, CandidateList, Candidates};

use super::Peer;
use crate::link::{Link, Turn};
use crate::{Error, Sleep};

const LINKS: usize = 10;
/// The further ones are for handshakes.
const SLOTS: usize = LINKS + 4;
const HANDSHAKE_LIFE: Span = Span::from_secs(10);
const SEED_AGAIN: Span = Span::from_secs(15);

/// The settings of a [`Member`].
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct MemberSettings {
    /// Where others can dial this device.
    pub own: SocketAddrV4,
    /// The node that it dials whenever it has no neighbour.
    pub seed: Option<(PublicKey, SocketAddrV4)>,
}

impl MemberSettings {
    /// Settings with these two fields.
    #[must_use]
    pub const fn new(own: SocketAddrV4, seed: Option<(PublicKey, SocketAddrV4)>) -> Self {
        Self { own, seed }
    }
}

struct Slot {
    peer: Peer,
    /// A dial tries several at once. The first is that of the link.
    addresses: [Option<SocketAddrV4>; 3],
    dialled: Option<PublicKey>,
    /// Until the link is up: when its handshake is given up.
    handshake_ends: Option<Instant>,
}

impl Slot {
    fn report(&mut self, turn: &mut Turn<'_, impl Storage>) -> bool {
        let observed = self.addresses[0].map(encoded).unwrap_or_default();
        let has_changed = self.peer.report(turn, &observed);
        if has_changed {
            self.dialled = None;
            self.handshake_ends = None;
        }
        has_changed
    }

    fn has_ended(&self, now: Instant) -> bool {
        self.peer.session.is_none() && self.handshake_ends.is_none_or(|at| at <= now)
    }
}

/// Up to ten links over UDP and IPv4. The device takes a place in the ring, relays, and holds 32 envelopes for others.
/// The source of a packet is its sender's address.
pub struct Member {
    gate: Gate,
    slots: Box<[Option<Slot>]>,
    settings: MemberSettings,
    rng: Drbg,
    numbered: u32,
    /// `None` until the node knows its own address.
    seed_at: Option<Instant>,
}

impl Member {
    /// The capacities for its [`Heap`](tom_core::storage::Heap).
    pub const CAPACITIES: Capacities = Capacities::minimum()
        .links(LINKS as u32)
        .forwards(8)
        .returns(64)
        .routes(4 * LINKS as u32)
        .asks(4)
        .jobs(128)
        .blocks(32);

    /// Starts a handshake. A stranger's oldest one makes room, so that strangers keep nobody out.
    fn occupy(&mut self, turn: &Turn<'_, impl Storage>, accept: Accept) -> Option<&mut Slot> {
        let is_spare = |slot: &Slot| slot.dialled.is_none() && slot.handshake_ends.is_some();
        let spare = self
            .slots
            .iter_mut()
            .filter(|slot| slot.as_ref().is_none_or(is_spare));
        let slot = spare.min_by_key(|slot| slot.as_ref().map(|slot| slot.handshake_ends))?;
        let noise = NoiseLink::new(turn.node.public(), accept, &self.rng.seed(), turn.now);
        self.numbered = self.numbered.wrapping_add(1);
        Some(slot.insert(Slot {
            peer: Peer::new(noise, LinkId(self.numbered)),
            addresses: [None; 3],
            dialled: None,
            handshake_ends: Some(turn.now.plus(HANDSHAKE_LIFE)),
        }))
    }

    fn find(&mut self, which: impl Fn(&Slot) -> bool) -> Option<&mut Slot> {
        self.slots.iter_mut().flatten().find(|slot| which(slot))
    }

    fn slot_for(
        &mut self,
        turn: &Turn<'_, impl Storage>,
        packet: &Packet,
        from: SocketAddrV4,
    ) -> Option<&mut Slot> {
        if let Some(sid) = packet.to() {
            return self.find(|slot| slot.peer.noise.owns(sid));
        }
        let is_known = |slot: &Slot| slot.addresses.contains(&Some(from));
        if self.find(is_known).is_none() {
            self.occupy(turn, Accept::Anybody)?.addresses[0] = Some(from);
        }
        self.find(is_known)
    }

    fn begin_dial(
        &mut self,
        turn: &Turn<'_, impl Storage>,
        peer: PublicKey,
        addresses: [Option<SocketAddrV4>; 3],
    ) -> Option<()> {
        addresses[0]?;
        if self.find(|slot| slot.dialled == Some(peer)).is_none() {
            let slot = self.occupy(turn, Accept::Only(peer))?;
            slot.addresses = addresses;
            slot.dialled = Some(peer);
            slot.peer.noise.dial(turn.now, &peer);
        }
        Some(())
    }

    fn dial_seed(&mut self, turn: &mut Turn<'_, impl Storage>) {
        self.seed_at = Some(turn.now.plus(SEED_AGAIN));
        if let Some((seed, address)) = self.settings.seed
            && turn.node.network_status().neighbours == 0
            && self
                .find(|slot| slot.peer.noise.peer() == Some(&seed))
                .is_none()
        {
            self.begin_dial(turn, seed, [Some(address), None, None]);
        }
    }
}

impl Link for Member {
    type Settings = MemberSettings;
    type Source = SocketAddrV4;

    fn node_settings(_: &MemberSettings) -> Settings {
        let network = NetworkSettings::default()
            .compact(true)
            .service(1)
            .wanted(3)
            .most(8);
        Settings::relay_mcu().open(Some(network.peers(16).heard(64).custody(32)))
    }

    #[inline(never)]
    fn build<'m>(
        room: &'m mut MaybeUninit<Self>,
        settings: &MemberSettings,
        own: &PublicKey,
        seed: &Seed,
        now: Instant,
    ) -> Result<&'m mut Self, Error> {
        Ok(room.write(Self {
            gate: Gate::new(&own.to_x(), GateConfig::MCU, seed, now),
            slots: (0..SLOTS).map(|_| None).collect(),
            settings: *settings,
            rng: Drbg::new(seed, "slots"),
            numbered: 0,
            seed_at: None,
        }))
    }

    fn receive<'p>(
        &mut self,
        turn: &mut Turn<'_, impl Storage>,
        packet: &'p mut [u8],
        from: SocketAddrV4,
    ) -> Option<(LinkId, &'p mut [u8])> {
        let admitted = match self.gate.admit(turn.now, &encoded(from), packet) {
            Admit::Pass(admitted) => admitted,
            Admit::Reply(cookie) => {
                turn.app.transmit(&cookie, Some(from.into()));
                return None;
            }
            Admit::Drop(_) => return None,
        };
        let proves_address = matches!(admitted.packet(), Packet::Resp { .. } | Packet::Data { .. });
        let slot = self.slot_for(turn, admitted.packet(), from)?;
        let heard = slot.peer.noise.handle(turn.now, turn.node.keys(), admitted);
        if heard.is_ok() && proves_address {
            slot.addresses = [Some(from), None, None];
        }
        let Ok(Heard::Datagram(bytes)) = heard else {
            return None;
        };
        while slot.report(turn) {}
        slot.peer.datagram(bytes)
    }

    fn advance(&mut self, turn: &mut Turn<'_, impl Storage>, _: &mut [u8]) -> bool {
        if self.seed_at.is_none() {
            turn.feed(Input::Command(Command::Candidates(&encoded(
                self.settings.own,
            ))));
        }
        if self.seed_at <= Some(turn.now) {
            self.dial_seed(turn);
            return true;
        }
        for entry in &mut self.slots {
            let Some(slot) = entry else { continue };
            let addresses = slot
                .addresses
                .iter()
                .flatten()
                .map(|to| Some(SocketAddr::V4(*to)));
            slot.peer.flush(turn, addresses);
            if slot.report(turn) {
                return true;
            }
            let ended = entry.take_if(|slot| slot.has_ended(turn.now));
            if let Some(peer) = ended.and_then(|slot| slot.dialled) {
                turn.feed(Input::Link(LinkEvent::DialFailed { peer }));
                return true;
            }
        }
        false
    }

    fn transmit(
        &mut self,
        turn: &mut Turn<'_, impl Storage>,
        link: LinkId,
        buf: &mut [u8],
        len: usize,
    ) {
        if let Some(slot) = self.find(|slot| slot.peer.id == link) {
            slot.peer
                .transmit(turn, buf, len, slot.addresses[0].map(SocketAddr::V4));
        }
    }

    fn close(&mut self, _: Instant, link: LinkId) {
        for entry in &mut self.slots {
            entry.take_if(|slot| slot.peer.id == link);
        }
    }

    fn dial(&mut self, turn: &mut Turn<'_, impl Storage>, peer: PublicKey, candidates: &[u8]) {
        let list = Candidates::parse(candidates).map_or(CandidateList::new(), Candidates::to_list);
        let mut addresses = list
            .as_slice()
            .iter()
            .filter_map(|candidate| match *candidate {
                Candidate::V4 { address, port } => Some(SocketAddrV4::new(address.into(), port)),
                Candidate::V6 { .. } => None,
            });
        if self
            .begin_dial(turn, peer, core::array::from_fn(|_| addresses.next()))
            .is_none()
        {
            turn.feed(Input::Link(LinkEvent::DialFailed { peer }));
        }
    }

    fn sleep(&self, _: Instant) -> Sleep {
        let slots = self.slots.iter().flatten();
        let deadlines = slots.flat_map(|slot| [slot.peer.noise.deadline(), slot.handshake_ends]);
        deadlines
            .chain([self.seed_at])
            .fold(Sleep::LISTENING, Sleep::at_most_until)
    }
}

/// A list of candidates with this one address.
fn encoded(address: SocketAddrV4) -> [u8; 9] {
    let mut list = CandidateList::new();
    let _has_room = list.push(Candidate::V4 {
        address: address.ip().octets(),
        port: address.port(),
    });
    let mut bytes = [0; 9];
    let _fits = list.emit(&mut bytes);
    bytes
}
