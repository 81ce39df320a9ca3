//! A gateway finds the keepers of a name for its guests, and a member for its closed peers. Spec GWY-13.

use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::wire::port::PortHeader;

use super::lookup::{Lookup, Purpose};
use super::{Directory, Name};
use crate::Port;
use crate::context::{Context, live_payload};
use crate::wire::directory::Location;

/// The most searches for other nodes at a time, and for one of them.
const MAX_SEARCHES: usize = 64;
const MAX_SEARCHES_EACH: usize = 8;

pub(super) fn send(cx: &mut dyn Context, to: PublicKey, frame: &Location) {
    let mut payload = live_payload(Port::DIRECTORY, PortHeader::QUIET, 0);
    frame.write(&mut payload);
    cx.send_loose(to, &payload);
}

impl Directory {
    pub(crate) fn on_location(&mut self, cx: &dyn Context, from: PublicKey, frame: Location) {
        match frame {
            Location::Locate {
                nonce,
                service,
                owner,
            } => self.on_locate(cx, from, nonce, Name { service, owner }),
            Location::Keepers { nonce, points } => {
                if let Some(lookup) = self.lookups.iter_mut().find(|it| it.nonce == nonce) {
                    lookup.on_keepers(from, points);
                }
            }
        }
    }

    fn on_locate(&mut self, cx: &dyn Context, from: PublicKey, nonce: u64, name: Name) {
        let askers = self.lookups.iter().filter_map(|it| match it.purpose {
            Purpose::Locate { asker, .. } => Some(asker),
            Purpose::Offer | Purpose::List { .. } => None,
        });
        let has_room = askers.clone().count() < MAX_SEARCHES
            && askers.filter(|asker| *asker == from).count() < MAX_SEARCHES_EACH;
        if has_room && cx.is_neighbour(&from) {
            let purpose = Purpose::Locate { asker: from, nonce };
            // The asker's nonce could be mistaken for that of another lookup.
            let lookup = Lookup::new(cx.now(), self.rng.next_u64(), name, purpose, Vec::new());
            self.lookups.push(lookup);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::context::bench::Bench;
    use crate::testing::{key, rng};

    #[test]
    fn one_guest_leaves_room_for_the_searches_of_others_and_all_are_bounded() {
        let (bench, mut directory) = (Bench::new(1), Directory::new(rng()));
        let name = Name::parse("printer").unwrap();
        for (guest, earlier) in (2..20).zip(0..) {
            for nonce in 0..100 {
                directory.on_locate(&bench, key(guest), nonce, name);
            }
            let expected = MAX_SEARCHES.min((earlier + 1) * MAX_SEARCHES_EACH);
            assert_eq!(directory.lookups.len(), expected);
        }
    }
}
