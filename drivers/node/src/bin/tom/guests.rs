//! Who has joined by the user's invite, so that their claimed name needs no mark.
//!
//! An invite holds no secret. So a *guest* is whoever has dialled this node, and is linked with it in the week after
//! `tom invite`. That may be a stranger, so a guest's name gives no right, and means nobody once another has claimed
//! it too.

use std::path::Path;

use tom::Address;

/// Its first line is the Unix time until which guests are expected. Each further one is an address, the oldest first.
const FILE: &str = "guests";
const EXPECTED_FOR_SECS: u64 = 7 * 24 * 3_600;
/// Beyond so many, the oldest is forgotten.
const MAX_GUESTS: usize = 64;

#[derive(Debug)]
pub(crate) struct Guests {
    expected_until: u64,
    addresses: Vec<Address>,
}

impl Guests {
    /// A file that is missing or damaged names fewer guests, whose names then need their marks.
    pub(crate) fn load(dir: &Path) -> Self {
        let text = tom::folder::read_to_string(&dir.join(FILE)).unwrap_or_default();
        let mut lines = text.lines();
        let expected_until = lines.next().and_then(|line| line.parse().ok());
        Self {
            expected_until: expected_until.unwrap_or(0),
            addresses: lines.filter_map(|line| line.parse().ok()).collect(),
        }
    }

    pub(crate) fn has(&self, address: &Address) -> bool {
        self.addresses.contains(address)
    }

    /// Notes that the user has made an invite.
    pub(crate) fn expect(dir: &Path) {
        let mut guests = Self::load(dir);
        guests.expected_until = tom_host::clock::unix().as_secs() + EXPECTED_FOR_SECS;
        guests.save(dir);
    }

    /// Takes these peers, which have dialled this node, for guests if any are expected.
    pub(crate) fn admit(dir: &Path, callers: impl Iterator<Item = Address>) {
        let mut guests = Self::load(dir);
        if guests.expected_until <= tom_host::clock::unix().as_secs() {
            return;
        }
        let before = guests.addresses.len();
        for caller in callers.take(MAX_GUESTS) {
            if !guests.has(&caller) {
                guests.addresses.push(caller);
            }
        }
        if guests.addresses.len() > before {
            let surplus = guests.addresses.len().saturating_sub(MAX_GUESTS);
            guests.addresses.drain(..surplus);
            guests.save(dir);
        }
    }

    fn save(&self, dir: &Path) {
        let mut text = format!("{}\n", self.expected_until);
        for address in &self.addresses {
            text += &format!("{address}\n");
        }
        if let Err(error) = tom::folder::replace(&dir.join(FILE), &text) {
            tracing::debug!("the names of those who join will need their marks: {error}");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn callers_are_guests_only_after_an_invite_and_the_oldest_makes_room() {
        let dir = &std::env::temp_dir().join(format!("tom-guests-{}", std::process::id()));
        std::fs::create_dir_all(dir).unwrap();
        let caller = |number: usize| tom::Identity::from_seed([number as u8; 32]).address();
        Guests::admit(dir, [caller(0)].into_iter());
        assert!(!Guests::load(dir).has(&caller(0)));

        Guests::expect(dir);
        for number in 0..=MAX_GUESTS {
            Guests::admit(dir, [caller(number)].into_iter());
        }
        let expected: Vec<Address> = (1..=MAX_GUESTS).map(caller).collect();
        assert_eq!(Guests::load(dir).addresses, expected);
        std::fs::remove_dir_all(dir).unwrap();
    }
}
