//! The four calls for a carrier, checked.

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};
use tom_engine::{Carrier, CarrierId};

use crate::Engine;
use crate::engine::checked;

/// The most that one output of a byte stream has.
const STREAM_CHUNK: usize = 2_048;

/// What a carrier carries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Medium {
    /// A byte stream between two nodes.
    #[default]
    Bytes,
    /// Whole packets between two nodes.
    Packets,
    /// A medium that several nodes share.
    Bus,
}

/// A [`Carrier`] as plain fields, which other languages can fill. Zero means "not given".
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct CarrierOptions {
    /// What it carries.
    pub medium: Medium,
    /// The longest packet, in bytes. A byte stream has none.
    pub longest: u32,
    /// Its speed. See [`Carrier::speed`].
    pub bytes_per_second: u32,
    /// Its round trip, which counts only together with a speed.
    pub round_trip: Span,
    /// See [`Carrier::metered`].
    pub metered: bool,
    /// See [`Carrier::gateway`].
    pub gateway: bool,
    /// See [`Carrier::dial`].
    pub peer: Option<PublicKey>,
}

/// Why a call for a carrier was refused. The engine remains usable.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum CarrierError {
    /// The description is impossible, or this node cannot take the carrier. The text says why.
    #[error("{0}")]
    Impossible(String),
    /// No attached carrier has this id.
    #[error("no attached carrier has this id")]
    UnknownId,
    /// The caller has no room for a whole packet.
    #[error("this carrier's output needs room for {0} bytes")]
    ShortBuffer(usize),
    /// The time is out of range.
    #[error("the time is out of range")]
    Time,
}

fn impossible(why: impl ToString) -> CarrierError {
    CarrierError::Impossible(why.to_string())
}

fn checked_time(now: Instant) -> Result<Instant, CarrierError> {
    checked(now).map_err(|_| CarrierError::Time)
}

impl CarrierOptions {
    /// The engine's form of this description.
    ///
    /// # Errors
    /// [`CarrierError::Impossible`] if the fields contradict each other.
    pub fn to_carrier(self) -> Result<Carrier, CarrierError> {
        let mut carrier = self.bare_carrier()?;
        if self.bytes_per_second > 0 {
            carrier = carrier.speed(self.bytes_per_second, self.round_trip);
        } else if self.round_trip != Span::ZERO {
            return Err(impossible("a round trip needs a speed"));
        }
        if self.metered {
            carrier = carrier.metered();
        }
        if self.gateway {
            carrier = carrier.gateway();
        }
        if let Some(peer) = self.peer {
            carrier = carrier.dial(peer);
        }
        Ok(carrier)
    }

    fn bare_carrier(self) -> Result<Carrier, CarrierError> {
        match self.medium {
            Medium::Bytes if self.longest == 0 => Ok(Carrier::bytes()),
            Medium::Bytes => Err(impossible("a byte stream has no longest packet")),
            Medium::Packets => u16::try_from(self.longest)
                .map(Carrier::packets)
                .map_err(|_| impossible("a packet has at most 65,535 bytes")),
            Medium::Bus => u8::try_from(self.longest)
                .map(Carrier::bus)
                .map_err(|_| impossible("a packet on a bus has at most 255 bytes")),
        }
    }
}

impl Engine {
    /// Starts to run a carrier. The link over it comes up by itself.
    pub fn attach(
        &mut self,
        now: Instant,
        options: CarrierOptions,
    ) -> Result<CarrierId, CarrierError> {
        let attached = self.inner.attach(checked_time(now)?, options.to_carrier()?);
        let id = attached.map_err(impossible)?;
        self.carriers.insert(id.0, options.longest as usize);
        Ok(id)
    }

    /// Takes what a carrier has received: one packet, or bytes in any split. Their contents never cause an error.
    pub fn carrier_input(
        &mut self,
        now: Instant,
        id: CarrierId,
        bytes: &[u8],
    ) -> Result<(), CarrierError> {
        self.longest_of(id)?;
        self.inner.carrier_input(checked_time(now)?, id, bytes);
        Ok(())
    }

    /// What to send next, in at most `room` bytes. Call it after polling, while the medium is free, until it returns
    /// `None`. Then poll again.
    pub fn carrier_output(
        &mut self,
        now: Instant,
        id: CarrierId,
        room: usize,
    ) -> Result<Option<&[u8]>, CarrierError> {
        let size = match self.longest_of(id)? {
            0 => room.clamp(1, STREAM_CHUNK),
            longest => longest,
        };
        if room < size {
            return Err(CarrierError::ShortBuffer(size));
        }
        let now = checked_time(now)?;
        self.carried.resize(size, 0);
        let len = self.inner.carrier_output(now, id, &mut self.carried);
        Ok(len.and_then(|len| self.carried.get(..len)))
    }

    /// Ends a carrier and its links. Messages wait for another way.
    pub fn detach(&mut self, now: Instant, id: CarrierId) -> Result<(), CarrierError> {
        self.longest_of(id)?;
        self.inner.detach(checked_time(now)?, id);
        self.carriers.remove(&id.0);
        Ok(())
    }

    fn longest_of(&self, id: CarrierId) -> Result<usize, CarrierError> {
        let longest = self.carriers.get(&id.0);
        longest.copied().ok_or(CarrierError::UnknownId)
    }
}
