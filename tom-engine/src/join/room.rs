//! What a node does while the open network has no room for it: it says so, and comes back ever more slowly to peers
//! that close its links. Spec RNG-35.

use tom_core::entropy::Drbg;
use tom_core::report::NetworkStatus;
use tom_core::time::{Instant, Span};

use super::backoff::Backoff;
use super::dials::LONGEST_WAIT;
use crate::api::Event;

/// The least time between two looks at the core's report. It needs no deadline, since a core in the open network
/// wakes every ten seconds.
const LOOK_INTERVAL: Span = Span::from_secs(1);
/// The wait after the first closed link.
const FIRST_WAIT: Span = Span::from_secs(15);
/// A link that is lost after so long a calm was not closed for lack of room.
const CALM: Span = LONGEST_WAIT.times(2);

/// Whether the node finds no room.
#[derive(Debug, Default)]
pub(super) struct NoRoom {
    next_look: Instant,
    /// From the event `NoHome` until `HomeFound`.
    homeless: bool,
    /// When the node last lost all its links, and the waits that follow further losses.
    turned_away: Option<(Instant, Backoff)>,
}

impl NoRoom {
    pub(super) fn wants_report(&self, now: Instant) -> bool {
        self.next_look <= now
    }

    /// Returns the event if the report is news.
    pub(super) fn note_report(&mut self, network: &NetworkStatus, now: Instant) -> Option<Event> {
        self.next_look = now.plus(LOOK_INTERVAL);
        if network.no_room && !self.homeless {
            self.homeless = true;
            return Some(Event::NoHome);
        }
        if network.homes > 0 && self.homeless {
            self.homeless = false;
            self.turned_away = None;
            return Some(Event::HomeFound);
        }
        None
    }

    /// The node has lost its last link. Returns when it may dial again, if that is not at once.
    pub(super) fn note_alone(&mut self, now: Instant, rng: &mut Drbg) -> Option<Instant> {
        if !self.homeless {
            return None;
        }
        let mut backoff = match self.turned_away {
            Some((last, backoff)) if now.since(last) < CALM => backoff,
            Some(_) | None => Backoff::between(FIRST_WAIT, LONGEST_WAIT),
        };
        let wait = backoff.next(rng);
        self.turned_away = Some((now, backoff));
        Some(now.plus(wait))
    }

    /// A change of network explains the next loss.
    pub(super) fn network_changed(&mut self) {
        self.turned_away = None;
    }
}
