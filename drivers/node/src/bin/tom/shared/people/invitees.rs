//! Who has joined by the user's invite, so that their claimed name needs no mark.
//!
//! A dial shows no invite. So an *invitee* is whoever has dialled this node, and is linked with it in the week after
//! `tom invite`. That may be a stranger, so an invitee's name gives no right, and means nobody once another has claimed
//! it too.

use std::path::Path;

use tom::Address;

/// Its first line is the Unix time until which invitees are expected. Each further one is an address, the oldest first.
const FILE: &str = "guests";
const EXPECTED_FOR_SECS: u64 = 7 * 24 * 3_600;
/// Beyond so many, the oldest is forgotten.
const MAX_INVITEES: usize = 64;

#[derive(Debug)]
pub(crate) struct Invitees {
    expected_until: u64,
    addresses: Vec<Address>,
}

impl Invitees {
    /// A file that is missing or damaged names fewer invitees, whose names then need their marks.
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
        let Ok(_turn) = tom::folder::take_turn(&dir.join(FILE)).inspect_err(note_unsaved) else {
            return;
        };
        let mut invitees = Self::load(dir);
        invitees.expected_until = tom_host::clock::unix().as_secs() + EXPECTED_FOR_SECS;
        invitees.save(dir);
    }

    /// Takes these peers, which have dialled this node, for invitees if any are expected.
    pub(crate) fn admit(dir: &Path, callers: impl Iterator<Item = Address>) {
        let Ok(_turn) = tom::folder::take_turn(&dir.join(FILE)).inspect_err(note_unsaved) else {
            return;
        };
        let mut invitees = Self::load(dir);
        if invitees.expected_until <= tom_host::clock::unix().as_secs() {
            return;
        }
        let before = invitees.addresses.len();
        for caller in callers.take(MAX_INVITEES) {
            if !invitees.has(&caller) {
                invitees.addresses.push(caller);
            }
        }
        if invitees.addresses.len() > before {
            let surplus = invitees.addresses.len().saturating_sub(MAX_INVITEES);
            invitees.addresses.drain(..surplus);
            invitees.save(dir);
        }
    }

    fn save(&self, dir: &Path) {
        let mut text = format!("{}\n", self.expected_until);
        for address in &self.addresses {
            text += &format!("{address}\n");
        }
        if let Err(error) = tom::folder::replace(&dir.join(FILE), &text) {
            note_unsaved(&error);
        }
    }
}

fn note_unsaved(error: &std::io::Error) {
    tracing::debug!("the names of those who join will need their marks: {error}");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn callers_are_invitees_only_after_an_invite_and_the_oldest_makes_room() {
        let dir = &std::env::temp_dir().join(format!("tom-invitees-{}", std::process::id()));
        std::fs::create_dir_all(dir).unwrap();
        let caller = |number: usize| tom::Identity::from_seed([number as u8; 32]).address();
        Invitees::admit(dir, [caller(0)].into_iter());
        assert!(!Invitees::load(dir).has(&caller(0)));

        Invitees::expect(dir);
        for number in 0..=MAX_INVITEES {
            Invitees::admit(dir, [caller(number)].into_iter());
        }
        let expected: Vec<Address> = (1..=MAX_INVITEES).map(caller).collect();
        assert_eq!(Invitees::load(dir).addresses, expected);
        std::fs::remove_dir_all(dir).unwrap();
    }
}
