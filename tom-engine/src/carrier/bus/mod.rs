//! A shared medium. Spec: carriers, "A bus".
//!
//! A guest has a [`Line`] to its gateway, as on any other carrier. The radio's mesh runs beside the lines, for a bus
//! without a gateway and for the nodes that know no lines.

mod access;
mod lines;
pub(super) mod packet;

use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::api::{Input, LinkId};
use tom_core::entropy::{Drbg, Seed};
use tom_core::identity::PublicKey;
use tom_core::radio::{LargeMesh, Medium, MeshSettings};
use tom_core::time::{Instant, Span};
use tom_core::wire::{Frame, Frames as LinkFrames, Hello, Profile};

use super::framing::Frames;
use super::health::Health;
use super::line::{Line, Surroundings};
use super::opening::first_pause;
use super::{Carrier, CarrierError};
use access::{Access, Heard};
use lines::Lines;
use packet::{Checksum, FRAME_OVERHEAD, HEADER_LEN, Header, Name, frame, is_for_joining, unframe};

/// A driver that has not taken a packet of the mesh after this long has found the medium busy.
const PROMPT: Span = Span::from_millis(20);
/// The mesh allows for this round trip by itself.
const MESH_ROUND_TRIP: u64 = 100;
/// A wire says nothing of the distance.
const SIGNAL: i8 = 0;
/// An echo comes before so many further frames have left.
const ECHOES_AWAITED: usize = 16;
/// The guests of a gateway that has started answer it within so many slots.
const SLOTS_FOR_ALL: u64 = 64;

/// What the core was last told of the mesh's channel.
#[derive(Clone, Copy, Debug)]
struct Greeting {
    max_frame: u32,
    forwards: bool,
}

#[derive(Debug)]
pub(super) struct Bus {
    pub(super) carrier: Carrier,
    pub(super) mesh: Box<LargeMesh>,
    lines: Lines,
    access: Access,
    frames: Frames,
    pub(super) health: Health,
    /// Those of the frames that this node has sent last.
    sent: VecDeque<Checksum>,
    greeting: Option<Greeting>,
    /// Until then the mesh waits, so that the lines have the bus to themselves.
    mesh_from: Instant,
    /// Since when the driver could have taken a packet of the mesh.
    offered: Option<Instant>,
    /// A frame for which the driver's buffer was too short.
    unsent: Vec<u8>,
}

impl Bus {
    pub(super) fn new(
        own: &PublicKey,
        carrier: &Carrier,
        (longest, link): (u8, LinkId),
        seed: &Seed,
        now: Instant,
    ) -> Result<Self, CarrierError> {
        let speed = carrier.bytes_per_second.ok_or(CarrierError::NoSpeed)?;
        let packet = longest - FRAME_OVERHEAD;
        let bytes_per_second = (u64::from(speed) * u64::from(packet) / u64::from(longest)) as u32;
        let round_trip = carrier.round_trip;
        let delay = round_trip.as_millis().saturating_sub(MESH_ROUND_TRIP);
        let settings = MeshSettings::line(bytes_per_second, packet)
            .medium(Medium::Bus {
                bytes_per_second,
                delay: u16::try_from(delay).unwrap_or(u16::MAX),
            })
            .gateway(carrier.is_gateway)
            .join(!carrier.is_gateway)
            .link(link);
        let mesh = LargeMesh::new(own, settings, seed, now).map_err(|_| CarrierError::TooSlow)?;
        let for_lines = (
            u16::from(packet - HEADER_LEN),
            first_pause(carrier, round_trip),
        );
        Ok(Self {
            carrier: *carrier,
            mesh: Box::new(mesh),
            lines: Lines::new(now, *carrier, for_lines, Drbg::new(seed, "lines")),
            access: Access::new(speed, round_trip, longest.into(), Drbg::new(seed, "access")),
            frames: Frames::new(u8::MAX.into()),
            health: Health::new(now),
            sent: VecDeque::new(),
            greeting: None,
            mesh_from: now.plus(for_lines.1.times(2)),
            offered: None,
            unsent: Vec::new(),
        })
    }

    pub(super) fn lines(&self) -> impl Iterator<Item = &Line> + Clone {
        self.lines.all.iter().map(|entry| &*entry.line)
    }

    pub(super) fn lines_mut(&mut self) -> impl Iterator<Item = &mut Line> {
        self.lines.all.iter_mut().map(|entry| &mut *entry.line)
    }

    /// Spec CAR-28.
    pub(super) fn input(&mut self, around: &mut Surroundings<'_>, bytes: &[u8]) {
        let now = around.now;
        self.health.note_input(now, bytes.len());
        for byte in bytes {
            let frame = self.frames.feed(*byte).map(<[u8]>::to_vec);
            match frame.as_deref().map(unframe) {
                Some(Some((_, sum))) if self.sent.contains(&sum) => self.health.note_echo(now),
                Some(Some((packet, _))) => self.take_packet(around, packet),
                Some(None) => self.note_damage(now),
                None if self.frames.take_damage() => self.note_damage(now),
                None => {}
            }
        }
        if bytes.last().is_some_and(|byte| *byte != 0) {
            self.access.note_busy(now);
        }
        self.tick_lines(around);
    }

    fn note_damage(&mut self, now: Instant) {
        self.health.note_damage(now);
        self.access.note_heard(now, Heard::Damaged);
    }

    fn take_packet(&mut self, around: &mut Surroundings<'_>, packet: &[u8]) {
        let now = around.now;
        self.health.note_sound(now);
        let Some((header, rest)) = Header::parse(packet) else {
            self.access.note_heard(now, Heard::Mesh);
            let _may_be_noise = self.mesh.receive(now, &around.keys, packet, SIGNAL);
            return self.dismiss_linked_guests();
        };
        // A guest that knocks for all wants its gateway's answer.
        let is_for_gateways = header.to == Name::ALL && !header.is_from_gateway;
        let is_for_us = header.to == Name::of(around.keys.public())
            || is_for_gateways && self.carrier.is_gateway;
        let heard = match (header.has_more, is_for_us) {
            (true, _) => Heard::More,
            (false, true) => Heard::LastForUs,
            (false, false) => Heard::LastForOthers,
        };
        self.access.note_heard(now, heard);
        let links_made = around.reports.links_made;
        self.lines.input(around, header, rest);
        if header.to == Name::ALL && header.is_from_gateway && self.lines.has_output(now) {
            self.access.spread(SLOTS_FOR_ALL);
        }
        if around.reports.links_made != links_made {
            self.dismiss_linked_guests();
        }
    }

    /// The mesh would keep mail for them, which no holder knows of.
    fn dismiss_linked_guests(&mut self) {
        let links = self.lines.all.iter().filter_map(|it| it.line.link.as_ref());
        for link in links.filter(|_| self.carrier.is_gateway) {
            self.mesh.dismiss_guest(&link.peer);
        }
    }

    /// The mesh's next input for the core. Its channel forwards for a guest only while that has no line, and has no
    /// time to tell, since that is the node's own.
    pub(super) fn poll_input<'b>(&mut self, now: Instant, buf: &'b mut [u8]) -> Option<Input<'b>> {
        let channel = self.mesh.settings().link;
        let is_waiting = now < self.mesh_from;
        let forwards = !is_waiting && (self.carrier.is_gateway || !self.lines.has_link());
        let (max_frame, buf) = match self.greeting {
            Some(told) if told.forwards != forwards => (told.max_frame, buf),
            Some(_) | None => {
                let input = self.mesh.poll_input(buf)?;
                let Input::Datagram { link, bytes } = input else {
                    return Some(input);
                };
                match LinkFrames::new(bytes).next() {
                    Some(Ok(Frame::Hello(hello))) if link == channel => (hello.max_frame, bytes),
                    Some(_) | None => return Some(Input::Datagram { link, bytes }),
                }
            }
        };
        self.greeting = Some(Greeting {
            max_frame,
            forwards,
        });
        let profile = if forwards {
            Profile::RELAY
        } else {
            Profile::LEAF
        };
        let hello = Frame::Hello(Hello::new(profile, max_frame, None, 0));
        let len = hello.emit(buf).ok()?;
        Some(Input::Datagram {
            link: channel,
            bytes: buf.get_mut(..len)?,
        })
    }

    pub(super) fn output(
        &mut self,
        around: &mut Surroundings<'_>,
        buf: &mut [u8],
    ) -> Option<usize> {
        self.offered = None;
        if self.unsent.is_empty() {
            let packet = self.next_of_lines(around);
            let (bytes, sum) = frame(&packet.or_else(|| self.next_of_mesh(around.now))?);
            self.health.note_output(bytes.len());
            self.sent.truncate(ECHOES_AWAITED - 1);
            self.sent.push_front(sum);
            self.unsent = bytes;
        }
        let len = self.unsent.len().min(buf.len());
        buf[..len].copy_from_slice(&self.unsent[..len]);
        self.unsent.drain(..len);
        (len > 0).then_some(len)
    }

    fn next_of_lines(&mut self, around: &mut Surroundings<'_>) -> Option<Vec<u8>> {
        let now = around.now;
        self.tick_lines(around);
        if !self.lines.has_output(now) || now < self.access.contend(now) {
            return None;
        }
        let (to, rest) = self.lines.output(around)?;
        let len = rest.len() + usize::from(HEADER_LEN + FRAME_OVERHEAD);
        let has_more = self.lines.goes_on_to(to, self.access.end_of(now, len));
        let header = Header {
            has_more: self.access.note_sent(now, len, has_more),
            is_from_gateway: self.carrier.is_gateway,
            from: Name::of(around.keys.public()),
            to,
        };
        Some(header.before(&rest))
    }

    fn next_of_mesh(&mut self, now: Instant) -> Option<Vec<u8>> {
        if now < self.mesh_from || !self.mesh.wants_air(now) {
            return None;
        }
        if !self.access.is_free_for_mesh(now) {
            self.mesh.busy(now);
            return None;
        }
        let packet = self.mesh.poll_packet(now, &mut [0; 255])?.to_vec();
        if self.lines.knows_gateway() && is_for_joining(&packet) {
            return None;
        }
        let len = packet.len() + usize::from(FRAME_OVERHEAD);
        self.access.note_sent_by_mesh(now, len);
        self.lines.note_demand(now);
        Some(packet)
    }

    fn tick_lines(&mut self, around: &mut Surroundings<'_>) {
        self.lines.tick(around);
        if !self.lines.has_output(around.now) {
            self.access.withdraw();
        }
        for entry in &mut self.lines.all {
            self.health.repeats += core::mem::take(&mut entry.line.health.repeats);
        }
    }

    pub(super) fn tick(&mut self, around: &mut Surroundings<'_>) {
        let now = around.now;
        self.tick_lines(around);
        self.mesh.tick(now);
        if now < self.mesh_from || !self.mesh.wants_air(now) {
            self.offered = None;
        } else if now.since(*self.offered.get_or_insert(now)) >= PROMPT {
            self.offered = None;
            self.mesh.busy(now);
        }
    }

    /// A turn that has come has none: the driver takes the frame when the medium is free.
    pub(super) fn deadline(&self, now: Instant) -> Option<Instant> {
        let mesh = match self.offered {
            Some(since) => Some(since.plus(PROMPT)),
            None => self.mesh.deadline().map(|at| at.max(self.mesh_from)),
        };
        let turn = self.access.turn_at().filter(|at| *at > now);
        let start = Some(self.mesh_from).filter(|at| *at > now);
        let deadlines = [mesh, turn, start, self.lines.deadline(now)];
        deadlines.into_iter().flatten().min()
    }
}
