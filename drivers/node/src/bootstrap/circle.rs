//! Tracks neighbours and friends, and decides whom to dial.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;
use tom_core::identity::PublicKey;

use crate::pump::Company;

/// A link that lasted this long counts as a success. Losing it starts a new search.
const STEADY: Duration = Duration::from_secs(10);

/// A peer's dial priority, highest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Wanted {
    /// A friend who is missing.
    Friend,
    /// Anybody, for a node that has no link.
    Stranger,
    /// Not to be dialled.
    No,
}

/// A node's neighbours and friends.
#[derive(Debug)]
pub(super) struct Circle {
    own: PublicKey,
    /// Friends of earlier runs and of the settings.
    friends: BTreeSet<PublicKey>,
    /// The neighbours, and when each link came up.
    linked: BTreeMap<PublicKey, Instant>,
    /// The company's version at the last refresh.
    version: u64,
    company: watch::Receiver<Company>,
}

/// What has changed in a circle.
#[derive(Debug, Default)]
pub(super) struct Change {
    /// There is something new to remember.
    pub(super) any: bool,
    /// Lost neighbours whose links had lasted.
    pub(super) lost: Vec<PublicKey>,
}

impl Circle {
    pub(super) fn new(
        own: PublicKey,
        friends: BTreeSet<PublicKey>,
        company: watch::Receiver<Company>,
    ) -> Self {
        Self {
            own,
            friends,
            linked: BTreeMap::new(),
            version: 0,
            company,
        }
    }

    /// Waits until the neighbours or friends change. Fails once the node has stopped.
    pub(super) async fn changed(&mut self) -> Result<(), watch::error::RecvError> {
        self.company.changed().await
    }

    /// Records the current neighbours.
    pub(super) fn refresh(&mut self, now: Instant) -> Change {
        let company = self.company.borrow_and_update();
        let here = company.linked.clone();
        let any = std::mem::replace(&mut self.version, company.version) != company.version;
        drop(company);
        let mut lost = Vec::new();
        self.linked.retain(|who, since| {
            let stays = here.contains(who);
            if !stays && now.saturating_duration_since(*since) >= STEADY {
                lost.push(*who);
            }
            stays
        });
        for who in here {
            self.linked.entry(who).or_insert(now);
        }
        Change { any, lost }
    }

    pub(super) fn links(&self) -> usize {
        self.linked.len()
    }

    pub(super) fn is_alone(&self) -> bool {
        self.linked.is_empty()
    }

    pub(super) fn befriend(&mut self, who: PublicKey) {
        self.friends.insert(who);
    }

    /// Whether this node has written to somebody, or was invited by them.
    pub(super) fn is_friend(&self, who: &PublicKey) -> bool {
        self.friends.contains(who) || self.company.borrow().friends.contains(who)
    }

    /// A node without a link dials anybody. Otherwise it dials only missing friends.
    pub(super) fn wants(&self, who: &PublicKey) -> Wanted {
        if self.linked.contains_key(who) || *who == self.own {
            Wanted::No
        } else if self.is_friend(who) {
            Wanted::Friend
        } else if self.is_alone() {
            Wanted::Stranger
        } else {
            Wanted::No
        }
    }
}
