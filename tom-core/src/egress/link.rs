//! A link to a neighbour, and what is known about it.

use core::num::NonZeroU16;

use crate::api::LinkId;
use crate::bounded::{Entry, Idx, List};
use crate::config::CARRIED_BY_ALL;
use crate::identity::PublicKey;
use crate::policy::FixedBucket;
use crate::time::Span;
use crate::wire::Handle;
#[cfg(feature = "open")]
use crate::wire::open::Slow;
#[cfg(feature = "open")]
use crate::{api::SlowWay, open::spare::Standing};

/// Neither a tab nor a build without the open network has spare links, or room for their code.
pub(crate) const HAS_SPARE_LINKS: bool = cfg!(all(feature = "open", not(target_family = "wasm")));
/// So many bytes may wait in a spare link before an envelope. Spec CAR-22.
const SPARE_QUEUE: u32 = 16_384;

/// What a frame adds to an envelope: header, length and a full trace.
pub(crate) const FRAME_EXTRA: usize = 5 + 50;
/// The frame length that every node accepts: the envelope that all relays carry, with framing and a
/// trace. Spec LNK-9, LNK-11.
pub(crate) const FRAME_FLOOR: u32 = CARRIED_BY_ALL + FRAME_EXTRA as u32;

/// What the driver has said about a slow link. Spec LNK-35.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Speed {
    bytes_per_second: NonZeroU16,
    /// In tenths of a second.
    round_trip: u16,
}

impl Speed {
    pub(crate) fn new(bytes_per_second: u32, round_trip: Span) -> Self {
        let bytes_per_second = u16::try_from(bytes_per_second).unwrap_or(u16::MAX);
        // A 64-bit division would take 900 bytes of flash.
        let millis = u32::try_from(round_trip.as_millis()).unwrap_or(u32::MAX);
        Self {
            bytes_per_second: NonZeroU16::new(bytes_per_second).unwrap_or(NonZeroU16::MIN),
            round_trip: u16::try_from(millis.div_ceil(100)).unwrap_or(u16::MAX),
        }
    }

    /// The least wait for the answer to an envelope of this length. Spec DLV-44.
    pub(crate) fn patience(self, len: u32) -> Span {
        let transfer = len.saturating_mul(1_000) / u32::from(self.bytes_per_second.get());
        Span::from_millis(300 * u64::from(self.round_trip) + u64::from(transfer))
    }

    /// The same on a spare link. Spec CAR-22.
    pub(crate) fn patience_behind_queue(self, len: u32) -> Span {
        self.patience(len.saturating_add(SPARE_QUEUE))
    }
}

#[cfg(feature = "open")]
impl Speed {
    /// Whether a sender's usual timers are too short for it. Spec CAR-24.
    pub(crate) const fn is_worth_telling(self) -> bool {
        self.bytes_per_second.get() < u16::MAX || self.round_trip >= 10
    }

    /// What a sender takes of a relay's word. A lie then adds hours to its timers, and not days. Spec CAR-25.
    pub(crate) fn believable(self) -> Self {
        const LEAST_SPEED: NonZeroU16 = NonZeroU16::new(30).expect("it is not zero");
        const LONGEST_ROUND_TRIP: u16 = 12_000;
        Self {
            bytes_per_second: self.bytes_per_second.max(LEAST_SPEED),
            round_trip: self.round_trip.min(LONGEST_ROUND_TRIP),
        }
    }

    pub(crate) const fn to_frame(self, reference: crate::wire::Reference) -> Slow {
        Slow {
            reference,
            bytes_per_second: self.bytes_per_second.get(),
            round_trip: self.round_trip,
        }
    }

    pub(crate) fn from_frame(slow: Slow) -> Self {
        Self {
            bytes_per_second: NonZeroU16::new(slow.bytes_per_second).unwrap_or(NonZeroU16::MIN),
            round_trip: slow.round_trip,
        }
    }

    pub(crate) fn to_way(self, own_link: Option<LinkId>) -> SlowWay {
        SlowWay {
            bytes_per_second: self.bytes_per_second.get().into(),
            round_trip: Span::from_millis(100 * u64::from(self.round_trip)),
            own_link,
        }
    }
}

/// A link to a neighbour, and what waits for it.
#[derive(Clone, Debug)]
pub(crate) struct Link {
    pub(crate) id: LinkId,
    pub(crate) peer: PublicKey,
    pub(crate) handle: Handle,
    pub(crate) mtu: u32,
    /// The largest frame both ends carry.
    pub(crate) max_frame: u32,
    pub(crate) dialed: bool,
    pub(crate) greeted: bool,
    /// The peer forwards for others.
    pub(crate) relays: bool,
    /// See [`relays`](super::relays).
    #[cfg(feature = "heap")]
    pub(super) next_relay: crate::bounded::Idx,
    pub(crate) blocked: bool,
    /// Queued on the list of links with work.
    pub(super) ready: bool,
    pub(super) queues: [List; 3],
    pub(super) queued: u32,
    /// Copies of its envelopes that this node holds.
    pub(crate) holding: u32,
    /// Smoothed time from an envelope to its TAKEN.
    pub(crate) rtt: Option<Span>,
    /// `None` unless the link is slow.
    pub(crate) speed: Option<Speed>,
    pub(crate) asks: FixedBucket<8>,
    /// The budget of probes to the peer.
    pub(crate) questions: FixedBucket<8>,
    /// The budget of NACK NO_KEY to the peer.
    pub(crate) nacks: FixedBucket<8>,
    pub(crate) seals: FixedBucket<64>,
    pub(crate) pings: FixedBucket<8>,
    /// What the neighbour has reported about the time.
    pub(crate) told: Told,
    /// The peer's wall time at our monotonic zero, so that links can be compared.
    pub(crate) clock_base: u32,

    /// The address at which we see the peer, as a candidate list to send to it.
    pub(crate) observed: heapless::Vec<u8, 24, u8>,
    #[cfg(feature = "open")]
    pub(crate) open: crate::open::PerLink,
}

/// What the neighbour has reported about the time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Told {
    /// Nothing.
    Nothing,
    /// Only the time it uses. It may have no clock.
    Time,
    /// Also what its own clock shows.
    Clock,
    /// Both, and that its neighbours outvote its clock.
    Outvoted,
}

impl Entry for Link {
    type Key = u32;
    fn key(&self) -> u32 {
        self.id.0
    }

    fn has_local_keys() -> bool {
        true
    }
}

impl Link {
    pub(crate) fn new(id: LinkId, peer: PublicKey, mtu: u32, max_frame: u32, dialed: bool) -> Self {
        Self {
            id,
            handle: peer.handle(),
            peer,
            mtu,
            max_frame,
            dialed,
            greeted: false,
            relays: true,
            #[cfg(feature = "heap")]
            next_relay: crate::bounded::Idx::NONE,
            blocked: false,
            ready: false,
            queues: [List::new(), List::new(), List::new()],
            queued: 0,
            holding: 0,
            rtt: None,
            speed: None,
            asks: FixedBucket::FULL,
            questions: FixedBucket::FULL,
            nacks: FixedBucket::FULL,
            seals: FixedBucket::FULL,
            pings: FixedBucket::FULL,
            told: Told::Nothing,
            clock_base: 0,

            observed: heapless::Vec::new(),
            #[cfg(feature = "open")]
            open: crate::open::PerLink::default(),
        }
    }

    /// The peer's wall time at our monotonic zero, if it reported one.
    pub(crate) fn time(&self) -> Option<u32> {
        (self.told != Told::Nothing).then_some(self.clock_base)
    }

    /// Whether the link carries a frame of this length. Before the peer's HELLO, the limit is what
    /// every node accepts. Spec LNK-6.
    pub(crate) fn carries(&self, frame: usize) -> bool {
        let limit = if self.greeted {
            self.max_frame
        } else {
            self.max_frame.min(FRAME_FLOOR)
        };
        frame <= limit as usize
    }

    /// The least wait for the answer to an envelope of this length. It is zero unless the link is slow.
    pub(crate) fn patience(&self, len: u32) -> Span {
        match self.speed {
            Some(speed) if self.is_spare() => speed.patience_behind_queue(len),
            Some(speed) => speed.patience(len),
            None => Span::ZERO,
        }
    }

    /// Whether it is used only where no other link leads. Spec CAR-20.
    #[inline(always)]
    pub(crate) fn is_spare(&self) -> bool {
        core::cfg_select! {
            feature = "open" => HAS_SPARE_LINKS && self.open.standing != Standing::Ordinary,
            _ => HAS_SPARE_LINKS,
        }
    }

    /// Whether it is spare, and each of its bytes costs money.
    #[inline(always)]
    pub(crate) fn is_metered(&self) -> bool {
        core::cfg_select! {
            feature = "open" => HAS_SPARE_LINKS && self.open.standing == Standing::Metered,
            _ => HAS_SPARE_LINKS,
        }
    }

    /// Whether it is spare, and this node reaches the open network through its peer. Spec GWY-3.
    #[inline(always)]
    pub(crate) fn is_gateway(&self) -> bool {
        core::cfg_select! {
            feature = "open" => HAS_SPARE_LINKS && self.open.uplink.leads_up(),
            _ => HAS_SPARE_LINKS,
        }
    }

    /// Whether it is spare, and leads only to nodes that its peer has named. Spec GWY-12.
    #[inline(always)]
    pub(crate) fn is_dead_end(&self) -> bool {
        core::cfg_select! {
            feature = "open" => HAS_SPARE_LINKS && self.open.uplink.is_dead_end(),
            _ => HAS_SPARE_LINKS,
        }
    }

    /// Whether it is spare, and its peer has said that it has no better link. Spec GWY-12.
    #[inline(always)]
    pub(crate) fn is_only_way(&self) -> bool {
        core::cfg_select! {
            feature = "open" => HAS_SPARE_LINKS && self.open.uplink.heard.is_only_way(),
            _ => false,
        }
    }

    /// Whether its bytes are too dear for an exchange of keys that nobody insists on. Spec HYB-19.
    #[cfg(feature = "hybrid")]
    pub(crate) fn is_scarce(&self) -> bool {
        self.is_metered() || self.speed.is_some() && !self.is_spare()
    }

    /// Adds a sample of the link's round-trip time.
    pub(crate) fn saw_rtt(&mut self, sample: Span) {
        self.rtt = Some(crate::policy::smooth(self.rtt, sample));
    }
}

/// A reference to a link. It does not match a later link in the same slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LinkRef {
    pub(crate) idx: Idx,
    pub(crate) id: LinkId,
}
