//! The number of a slot.

/// Builds without a heap have small tables and use two bytes: an entry holds half a dozen of these.
#[cfg(feature = "heap")]
type Raw = u32;
#[cfg(not(feature = "heap"))]
type Raw = u16;

/// The number of a slot in one container, or [`Idx::NONE`], which is zero. It takes four bytes with
/// the feature `heap`, and two without.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Idx(Raw);

impl Idx {
    /// The index that names no slot. It finds nothing in any container.
    pub const NONE: Self = Self(0);

    /// The most slots a container uses; storage beyond it stays unused.
    #[cfg_attr(
        feature = "heap",
        expect(clippy::unnecessary_cast, reason = "narrower without alloc")
    )]
    pub const MAX_SLOTS: u32 = Raw::MAX as u32 - 1;

    /// The index of slot number `slot`, counted from 0. It is [`Idx::NONE`] if `slot` is [`Idx::MAX_SLOTS`] or more.
    #[must_use]
    pub const fn new(slot: u32) -> Self {
        if slot < Self::MAX_SLOTS {
            Self((slot + 1) as Raw)
        } else {
            Self::NONE
        }
    }

    /// The slot number counted from 0, for arrays that are parallel to a container.
    #[cfg_attr(
        feature = "heap",
        expect(clippy::unnecessary_cast, reason = "narrower without alloc")
    )]
    #[must_use]
    pub const fn get(self) -> Option<u32> {
        (self.0 as u32).checked_sub(1)
    }

    /// Whether this names no slot.
    #[must_use]
    pub const fn is_none(self) -> bool {
        self.0 == 0
    }

    /// This number, unless it is [`Idx::NONE`].
    #[must_use]
    pub const fn some(self) -> Option<Self> {
        if self.is_none() { None } else { Some(self) }
    }

    /// The index into a slice. NONE wraps out of bounds, so it needs no branch of its own.
    pub(crate) const fn at(self) -> usize {
        (self.0 as usize).wrapping_sub(1)
    }
}

impl core::fmt::Debug for Idx {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        match self.get() {
            Some(slot) => write!(f, "#{slot}"),
            None => f.write_str("#none"),
        }
    }
}

/// The cells that [`Idx`] can address. Any others stay unused.
pub(super) fn usable<C>(cells: &mut [C]) -> &mut [C] {
    let most = usize::try_from(Idx::MAX_SLOTS).unwrap_or(usize::MAX);
    // This runs for every table at every input, so the usual case comes first.
    if cells.len() <= most {
        return cells;
    }
    cells
        .split_at_mut_checked(most)
        .map_or(&mut [], |(used, _)| used)
}

/// The length of cells that went through [`usable`].
pub(super) fn count<C>(cells: &[C]) -> u32 {
    u32::try_from(cells.len()).unwrap_or(Idx::MAX_SLOTS)
}
