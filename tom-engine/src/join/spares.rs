//! Finds members for a node outside the ring to remember.
//!
//! Such a node hears of few members beyond its seeds and its two homes. If those have gone or moved when it starts
//! again, it is lost. So while it remembers few peers, it asks the ring for the members near a random point, and looks
//! up their peer records. It dials none of them.

use alloc::vec::Vec;

use tom_core::api::Command;
use tom_core::entropy::Drbg;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};
use tom_core::wire::Handle;

/// Marks its searches among those of the directory.
const TAG: u32 = 0;
/// In one run. A ring may have fewer members than a node would like to remember.
const MAX_SEARCHES: u8 = 6;
const INTERVAL: Span = Span::from_secs(30);
/// The most members that count from one search.
const MAX_MEMBERS: usize = 4;

#[derive(Debug)]
pub(crate) struct Spares {
    rng: Drbg,
    searches: u8,
    next_search: Instant,
    /// How many more members the last search may name.
    room: usize,
    to_look_up: Vec<PublicKey>,
}

impl Spares {
    pub(crate) const fn new(rng: Drbg, now: Instant) -> Self {
        Self {
            rng,
            searches: 0,
            next_search: now.plus(INTERVAL),
            room: 0,
            to_look_up: Vec::new(),
        }
    }

    /// The next search, unless that is too soon or too many.
    pub(super) fn search(&mut self, now: Instant) -> Option<Command<'static>> {
        if self.searches == MAX_SEARCHES || now < self.next_search {
            return None;
        }
        self.searches += 1;
        self.next_search = now.plus(INTERVAL);
        self.room = MAX_MEMBERS;
        Some(Command::Near(Handle(self.rng.array()), TAG))
    }

    /// Returns whether the member is one to look up.
    pub(crate) fn note_member(&mut self, tag: u32, member: [u8; 32]) -> bool {
        let is_wanted = tag == TAG && self.room > 0;
        if is_wanted {
            self.room -= 1;
            self.to_look_up.extend(PublicKey::from_bytes(member));
        }
        is_wanted
    }

    pub(super) fn next_member(&mut self) -> Option<PublicKey> {
        self.to_look_up.pop()
    }
}
