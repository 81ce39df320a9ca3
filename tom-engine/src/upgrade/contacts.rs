//! The contacts in a store that has no list of them, as those of releases 0.1 to 0.3. Spec PRT-13.

use alloc::vec::Vec;

use tom_core::identity::PublicKey;

use crate::Contacts;
use crate::wire::Reader;

/// How a session's record begins in those releases: with this version, the session's id, the peer's key, and flags.
const SESSION_VERSION: u8 = 1;
const SESSION_ID_LEN: usize = 4;
/// The flag of a peer that was sent no message.
const WITH_STRANGER: u8 = 1 << 3;

/// What such a store says.
#[derive(Debug, Default)]
pub(crate) struct Earlier {
    friends: Vec<PublicKey>,
    /// Those who were sent a message, by the user or by the engine. There is at most one for each session.
    recipients: Vec<PublicKey>,
}

fn recipient_in(session: &[u8]) -> Option<PublicKey> {
    let mut r = Reader(session);
    let version = r.u8()?;
    r.bytes(SESSION_ID_LEN)?;
    let peer = r.key()?;
    let flags = r.u8()?;
    (version == SESSION_VERSION && flags & WITH_STRANGER == 0).then_some(peer)
}

impl Earlier {
    pub(crate) fn note_friends(&mut self, memory: &Contacts) {
        let friends = memory.friends().iter();
        self.friends.extend(friends.map(|friend| friend.address));
    }

    /// Takes a record that the core has restored.
    pub(crate) fn note_session(&mut self, record: &[u8]) {
        self.recipients.extend(recipient_in(record));
    }

    /// A recipient that the engine had a reason to write to counts only if it is a friend.
    pub(crate) fn contacts(
        mut self,
        engine_writes_to: &dyn Fn(&PublicKey) -> bool,
    ) -> Vec<PublicKey> {
        self.recipients.retain(|peer| !engine_writes_to(peer));
        self.recipients.append(&mut self.friends);
        self.recipients
    }
}
