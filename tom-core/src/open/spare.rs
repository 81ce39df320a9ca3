//! Spare links: those over a carrier, which are used only where nothing better leads. Spec: carriers, "Spare links".

use crate::api::{LinkId, SpareLink};
use crate::context::{Context, Step};
use crate::egress::{Link, Speed};
use crate::time::Instant;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Standing {
    #[default]
    Ordinary,
    Spare,
    Metered,
}

/// What a node keeps of a [`SpareLink`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct Figures {
    pub(crate) link: LinkId,
    speed: Speed,
    standing: Standing,
}

impl Figures {
    pub(crate) fn of(spare: SpareLink) -> Self {
        Self {
            link: spare.link,
            speed: Speed::new(spare.bytes_per_second, spare.round_trip),
            standing: if spare.is_metered {
                Standing::Metered
            } else {
                Standing::Spare
            },
        }
    }

    pub(crate) const fn apply_to(self, link: &mut Link) {
        link.speed = Some(self.speed);
        link.open.standing = self.standing;
    }
}

/// What a relay has said of the way to a contact. Spec CAR-25.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SlowHop {
    pub(crate) speed: Speed,
    /// In monotonic seconds, rounded up. Every contact has room for this.
    told: u32,
}

impl SlowHop {
    pub(crate) fn new(speed: Speed, now: Instant) -> Self {
        let told = u32::try_from(now.as_millis().div_ceil(1_000)).unwrap_or(u32::MAX);
        Self { speed, told }
    }

    pub(crate) fn told(self) -> Instant {
        Instant::from_millis(1_000 * u64::from(self.told))
    }
}

/// Updates the figures of a spare link, or keeps them for the link that comes up next.
pub(crate) fn describe(cx: &mut Context<'_>, spare: SpareLink) -> Step {
    cx.own.has_met_slow_link = true;
    let figures = Figures::of(spare);
    let at = cx.out.find(spare.link);
    match at.and_then(|at| cx.out.link_mut(at)) {
        Some(link) => figures.apply_to(link),
        None => cx.own.next_spare = Some(figures),
    }
    Ok(None)
}

pub(crate) fn mark_if_spare(cx: &mut Context<'_>, link: &mut Link) {
    if let Some(figures) = cx.own.next_spare.take_if(|it| it.link == link.id) {
        figures.apply_to(link);
    }
}
