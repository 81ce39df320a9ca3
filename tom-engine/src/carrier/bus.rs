//! A shared medium, which the radio's mesh runs. Spec: carriers, "A bus".

use alloc::boxed::Box;
use alloc::vec::Vec;

use tom_core::api::LinkId;
use tom_core::entropy::Seed;
use tom_core::identity::{Keys, PublicKey};
use tom_core::radio::{LargeMesh, MeshSettings};
use tom_core::time::{Instant, Span};
use tom_framing::encoded;

use super::framing::Frames;
use super::{Carrier, CarrierError};
use crate::wire::{hash, prefix};

const CHECKSUM_LEN: usize = 4;
/// The checksum, COBS's count, and a zero at each end.
const FRAME_OVERHEAD: u8 = CHECKSUM_LEN as u8 + 3;
/// A driver that has not taken a packet after this long has found the medium busy. So is a medium on which a frame has
/// paused for less.
const PROMPT: Span = Span::from_millis(20);
/// A wire says nothing of the distance.
const SIGNAL: i8 = 0;

fn checksum(packet: &[u8]) -> [u8; CHECKSUM_LEN] {
    prefix(&hash(&[packet]))
}

#[derive(Debug)]
pub(super) struct Bus {
    pub(super) mesh: Box<LargeMesh>,
    frames: Frames,
    byte_time: Span,
    /// Until then the rest of a frame is expected.
    busy_until: Instant,
    /// Since when the driver could have taken a packet.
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
        let for_packets = u64::from(speed) * u64::from(packet) / u64::from(longest);
        let settings = MeshSettings::line(for_packets as u32, packet)
            .gateway(carrier.is_gateway)
            .join(!carrier.is_gateway)
            .link(link);
        let mesh = LargeMesh::new(own, settings, seed, now).map_err(|_| CarrierError::TooSlow)?;
        Ok(Self {
            mesh: Box::new(mesh),
            frames: Frames::new(u8::MAX.into()),
            byte_time: Span::from_millis(1_000_u32.div_ceil(speed).into()),
            busy_until: now,
            offered: None,
            unsent: Vec::new(),
        })
    }

    /// Spec CAR-28.
    pub(super) fn input(&mut self, now: Instant, keys: &dyn Keys, bytes: &[u8]) {
        for byte in bytes {
            if let Some((packet, sum)) = self.frames.feed(*byte).and_then(<[u8]>::split_last_chunk)
                && *sum == checksum(packet)
            {
                let _may_be_noise = self.mesh.receive(now, &keys, packet, SIGNAL);
            }
        }
        let is_in_frame = bytes.last().is_some_and(|byte| *byte != 0);
        self.busy_until = if is_in_frame {
            now.plus(self.byte_time).plus(PROMPT)
        } else {
            now
        };
    }

    pub(super) fn output(&mut self, now: Instant, buf: &mut [u8]) -> Option<usize> {
        self.offered = None;
        if self.unsent.is_empty() && self.mesh.wants_air(now) {
            if now < self.busy_until {
                self.mesh.busy(now);
                return None;
            }
            let mut packet = self.mesh.poll_packet(now, &mut [0; 255])?.to_vec();
            packet.extend(checksum(&packet));
            self.unsent = [0].into_iter().chain(encoded(&packet)).collect();
        }
        let len = self.unsent.len().min(buf.len());
        buf[..len].copy_from_slice(&self.unsent[..len]);
        self.unsent.drain(..len);
        (len > 0).then_some(len)
    }

    pub(super) fn tick(&mut self, now: Instant) {
        self.mesh.tick(now);
        if !self.mesh.wants_air(now) {
            self.offered = None;
        } else if now.since(*self.offered.get_or_insert(now)) >= PROMPT {
            self.offered = None;
            self.mesh.busy(now);
        }
    }

    pub(super) fn deadline(&self) -> Option<Instant> {
        match self.offered {
            Some(since) => Some(since.plus(PROMPT)),
            None => self.mesh.deadline(),
        }
    }
}
