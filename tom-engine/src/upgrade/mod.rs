//! The records of earlier releases. Each is converted before it is restored, so the rest of the engine knows only
//! today's.
//!
//! Drivers own the stores, and have no layout number. So an old record is known by its shape, and all that is written
//! here has a shape that release 0.7 reads too.
//!
//! | record | releases | lacks | becomes |
//! |---|---|---|---|
//! | contacts | 0.1 to 0.3 | all records | a list, once all else is restored (`contacts.rs`) |
//! | a pin | 0.6 | a kind of its own | a record of that kind |
//! | a transfer | 0.3 to 0.6 | its last fields | one with their defaults |
//! | somebody invited to a group | 0.3 | its last field | the same |
//! | tickets | 0.6 | the ticket and week of an invitee | one in which the invitee has used every ticket |
//! | a confirmed message | 0.1 to 0.6 | all fields | one that ends after a whole lifetime. It is not written again |
//!
//! Two shapes cannot be converted, and end by themselves: see [`UNORDERED`] and [`EVERY_LINK`].

mod contacts;

use alloc::vec::Vec;

use tom_core::time::UnixTime;

use crate::messenger::{CONFIRMED, CONFIRMED_LIFETIME};
use crate::output::Outputs;
use crate::rendezvous::tickets::{HELD, INVITEE, ISSUED, USER, name_of};
use crate::store_key::Kind;
use crate::wire::{Hash, Reader};
use crate::{HAS_RENDEZVOUS, HAS_STREAMS, Port, StoreKey};
pub(crate) use contacts::Earlier;

/// Releases up to 0.6 gave every record of the spool this version. Their drivers restore in the order of writing.
pub(crate) const UNORDERED: u32 = 1;
/// Release 0.3 revoked under this id the grants of every issuer that expire no later. Its revocations name no issuer.
pub(crate) const EVERY_LINK: Hash = [0; 32];

/// Release 0.6 stored the pin of somebody who is no contact as a contact with this flag.
const ONLY_PINNED: u8 = 2;
/// The first byte of release 0.6's entry for an invitee, which has only the key.
const BARE_INVITEE: u8 = 3;
/// Release 0.3's record of somebody who is invited to a group: its layout, the key, the stay and the expiry.
const SHORT_INVITED_LEN: usize = 1 + 32 + 4 + 8;

/// Today's key and contents for an old record, which also replace it in the store. `None`: it has today's shape, or
/// is damaged.
pub(crate) fn record(
    key: StoreKey,
    old: &[u8],
    time: UnixTime,
    outputs: &mut Outputs,
) -> Option<(StoreKey, Vec<u8>)> {
    if key.0[0] == CONFIRMED && !key.is_time() && old.is_empty() {
        return Some((key, confirmation(time)));
    }
    let (new_key, new) = match Kind::of(key) {
        Some(Kind::Contact) => pin(old)?,
        Some(Kind::Tickets) if HAS_RENDEZVOUS => (key, tickets(old)?),
        Some(Kind::Transfer) if HAS_STREAMS => (key, transfer(old)?),
        Some(Kind::Invited) if HAS_STREAMS => (key, invited(old)?),
        Some(_) | None => return None,
    };
    outputs.store(new_key, new.clone());
    if new_key != key {
        outputs.unstore(key);
    }
    Some((new_key, new))
}

fn confirmation(time: UnixTime) -> Vec<u8> {
    let end = time.plus(CONFIRMED_LIFETIME).as_secs();
    [&end.to_le_bytes()[..], &Port::default().0.0].concat()
}

fn pin(contact: &[u8]) -> Option<(StoreKey, Vec<u8>)> {
    let (peer, flag) = contact.split_first_chunk::<32>()?;
    (flag == [ONLY_PINNED]).then(|| (Kind::Pin.key(peer), peer.to_vec()))
}

fn invited(old: &[u8]) -> Option<Vec<u8>> {
    let is_dropped = false;
    (old.len() == SHORT_INVITED_LEN).then(|| [old, &[is_dropped.into()]].concat())
}

fn transfer(old: &[u8]) -> Option<Vec<u8>> {
    /// A receiver's naming, which release 0.3 lacks: it may not rename, and has given up no name.
    const NAMING: [u8; 5] = [0; 5];
    const PLACE_AND_MORE: [u8; 8] = [0; 8];

    let mut reader = Reader(old);
    let _layout_to_number = reader.bytes(3 + 8 + 32 + 8)?;
    let moved = reader.bytes(8)?;
    let _root_to_files = reader.bytes(32 + 8 + 4 + 4)?;
    let (_name, _path) = (reader.counted()?, reader.counted()?);
    let (error, _notice) = (reader.counted()?, reader.counted()?);
    let is_outgoing = reader.flag()?;
    let present = if is_outgoing {
        // Its fingerprint and roots are hashes, and what follows them is shorter than one.
        NAMING.len() + reader.rest().len() % size_of::<Hash>()
    } else {
        let _durable = reader.u64()?;
        reader.rest().len()
    };
    let cause = [cause_of(error)];
    let sent = moved;
    let last_fields = [&NAMING, &cause[..], sent, &PLACE_AND_MORE].concat();
    let missing = last_fields.get(present..)?;
    (!missing.is_empty()).then(|| [old, missing].concat())
}

/// The number by which a transfer's record names the cause of its failure. Releases up to 0.4 stored only words, and
/// these are theirs: they must not follow when a text is reworded.
fn cause_of(error: &[u8]) -> u8 {
    const FAILED: u8 = 0;
    const NAME_TAKEN: u8 = 2;
    const SOURCE_CHANGED: u8 = 3;
    const UNSENDABLE: u8 = 4;
    const ENDINGS: [(&[u8], u8); 5] = [
        (b"sent again", SOURCE_CHANGED),
        (b"ask for the file again", SOURCE_CHANGED),
        (b"choose another folder", NAME_TAKEN),
        (b"choose another disk", NAME_TAKEN),
        (b"or send an archive", UNSENDABLE),
    ];
    let found = ENDINGS.iter().find(|(ending, _)| error.ends_with(ending));
    found.map_or(FAILED, |(_, cause)| *cause)
}

fn tickets(old: &[u8]) -> Option<Vec<u8>> {
    let (mut reader, mut new, mut names) = (Reader(old), Vec::new(), Vec::new());
    while !reader.is_empty() {
        let (kind, key) = (reader.u8()?, reader.key()?);
        let mut add = |kind: u8, fields: &[u8]| {
            new.push(kind);
            new.extend(key.as_bytes());
            new.extend(fields);
        };
        match kind {
            ISSUED => {
                names.push(name_of(&key));
                add(kind, reader.bytes(8)?);
            }
            HELD => add(kind, reader.bytes(8 + 32)?),
            INVITEE => add(kind, reader.bytes(4 + 4)?),
            USER => add(kind, reader.bytes(4)?),
            BARE_INVITEE => {
                let no_ticket_and_no_week = [0; 4 + 4];
                add(INVITEE, &no_ticket_and_no_week);
                // It may have come with any of them. Spec RDV-20.
                for name in &names {
                    add(USER, name);
                }
            }
            _ => return None,
        }
    }
    (new != old).then_some(new)
}
