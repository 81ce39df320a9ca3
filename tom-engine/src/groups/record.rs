//! The records of groups. A key is its kind, the group's short id, and 8 bytes that name the record in the group.

use alloc::boxed::Box;
use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::UnixTime;

use super::Groups;
use super::bits::Bits;
use super::group::{Group, Part};
use super::held::{Held, Keeping};
use super::invitations::Invitation;
use super::inviting::Invited;
use crate::StoreKey;
use crate::context::Context;
use crate::store_key::{BadRecord, Kind};
use crate::wire::Reader;
use crate::wire::group::Post;
use crate::wire::roster::{Charter, ShortId};

/// The first byte of each record, so that a later release can tell its own layout from this one.
const LAYOUT: u8 = 1;
/// Where in a key the group's id begins, and where the record's name does.
const GROUP_AT: usize = 1;
const NAME_AT: usize = GROUP_AT + size_of::<ShortId>();

/// A post's record has a byte with this bit if the post is signed. The other bits are a place in `KEEPINGS`.
const SIGNED: u8 = 1;
const KEEPINGS: [Keeping; 4] = [
    Keeping::UntilHandled,
    Keeping::ForItsDay,
    Keeping::Outcome,
    Keeping::NewOutcome,
];
/// In the place of a post's id, this names the record that says how far the posts are handled.
const HANDLED: ShortId = [0; 8];

/// What a key says after its kind.
#[derive(Clone, Copy, Debug)]
pub(super) struct RecordId {
    pub(super) group: ShortId,
    pub(super) name: [u8; 8],
}

impl RecordId {
    pub(super) fn of(StoreKey(key): StoreKey) -> Self {
        let mut id = Self {
            group: ShortId::default(),
            name: [0; 8],
        };
        id.group.copy_from_slice(&key[GROUP_AT..NAME_AT]);
        id.name.copy_from_slice(&key[NAME_AT..]);
        id
    }
}

fn key(kind: Kind, group: &ShortId, name: &[u8; 8]) -> StoreKey {
    let mut key = [kind as u8; size_of::<StoreKey>()];
    key[GROUP_AT..NAME_AT].copy_from_slice(group);
    key[NAME_AT..].copy_from_slice(name);
    StoreKey(key)
}

/// A group has only one record of this kind, which needs no name.
fn group_key(group: &ShortId) -> StoreKey {
    key(Kind::Group, group, &[0; 8])
}

/// Entries sort by their places, so each is restored after what it depends on.
fn entry_key(group: &ShortId, place: usize) -> StoreKey {
    key(Kind::Entry, group, &(place as u64).to_be_bytes())
}

fn invited_key(group: &ShortId, invited: &PublicKey) -> StoreKey {
    key(Kind::Invited, group, &invited.handle().0)
}

fn invitation_key(invitation: &Invitation) -> StoreKey {
    key(
        Kind::Invitation,
        &invitation.group(),
        &invitation.inviter.handle().0,
    )
}

fn store_fields(cx: &mut dyn Context, key: StoreKey, fields: &[&[u8]]) {
    let record = [&[LAYOUT][..], &fields.concat()].concat();
    cx.store(key, record);
}

fn read_time(reader: &mut Reader<'_>) -> Option<UnixTime> {
    reader.u64().map(UnixTime::from_secs)
}

/// Stores the charter, and this node's part.
pub(super) fn store_group(cx: &mut dyn Context, group: &Group) {
    let part = &group.part;
    let fields: [&[u8]; 6] = [
        &part.consent.to_le_bytes(),
        part.inviter.as_bytes(),
        &[part.is_answered.into()],
        &part.last_number.to_le_bytes(),
        &part.since.as_secs().to_le_bytes(),
        &group.roster.charter.to_bytes(),
    ];
    store_fields(cx, group_key(&group.id), &fields);
}

fn read_group(reader: &mut Reader<'_>) -> Option<Group> {
    let part = Part {
        consent: reader.u32()?,
        inviter: reader.key()?,
        is_answered: reader.flag()?,
        last_number: reader.u32()?,
        since: read_time(reader)?,
    };
    let charter = Charter::parse(reader.rest())?;
    Some(Group::new(charter, part))
}

/// Removes all records of a group, each before those that it depends on, since a crash may come in between.
pub(super) fn unstore_group(cx: &mut dyn Context, group: &Group) {
    for held in group.posts.all.iter() {
        unstore_post(cx, &group.id, &held.id());
    }
    cx.unstore(key(Kind::Owed, &group.id, &HANDLED));
    for invited in group.invited.keys() {
        unstore_invited(cx, &group.id, invited);
    }
    for place in (0..group.roster.entries.len()).rev() {
        cx.unstore(entry_key(&group.id, place));
    }
    cx.unstore(group_key(&group.id));
}

pub(super) fn store_newest_entry(cx: &mut dyn Context, group: &Group) {
    let entries = &group.roster.entries;
    if let Some(newest) = entries.last() {
        store_fields(
            cx,
            entry_key(&group.id, entries.len() - 1),
            &[&newest.bytes],
        );
    }
}

pub(super) fn store_invited(
    cx: &mut dyn Context,
    group: &ShortId,
    key: &PublicKey,
    invited: Invited,
) {
    let fields: [&[u8]; 4] = [
        key.as_bytes(),
        &invited.stay.to_le_bytes(),
        &invited.until.as_secs().to_le_bytes(),
        &[invited.is_dropped.into()],
    ];
    store_fields(cx, invited_key(group, key), &fields);
}

fn read_invited(reader: &mut Reader<'_>) -> Option<Invited> {
    Some(Invited {
        stay: reader.u32()?,
        until: read_time(reader)?,
        is_dropped: reader.flag()?,
    })
}

pub(super) fn unstore_invited(cx: &mut dyn Context, group: &ShortId, key: &PublicKey) {
    cx.unstore(invited_key(group, key));
}

pub(super) fn store_invitation(cx: &mut dyn Context, invitation: &Invitation) {
    let fields: [&[u8]; 4] = [
        invitation.inviter.as_bytes(),
        &invitation.stay.to_le_bytes(),
        &invitation.until.as_secs().to_le_bytes(),
        &invitation.charter.to_bytes(),
    ];
    store_fields(cx, invitation_key(invitation), &fields);
}

fn read_invitation(reader: &mut Reader<'_>) -> Option<Invitation> {
    Some(Invitation {
        inviter: reader.key()?,
        stay: reader.u32()?,
        until: read_time(reader)?,
        charter: Charter::parse(reader.rest())?,
    })
}

pub(super) fn unstore_invitation(cx: &mut dyn Context, invitation: &Invitation) {
    cx.unstore(invitation_key(invitation));
}

pub(super) fn store_post(cx: &mut dyn Context, group: &ShortId, held: &Held) {
    let keeping = KEEPINGS.iter().position(|it| *it == held.keeping);
    let flags = (keeping.unwrap_or(0) as u8) << 1 | u8::from(held.signature.is_some());
    let fields: [&[u8]; 4] = [
        &held.place.to_le_bytes(),
        &[flags],
        held.signature.as_slice().as_flattened(),
        &held.bytes,
    ];
    store_fields(cx, key(Kind::Post, group, &held.id()), &fields);
}

fn read_post(reader: &mut Reader<'_>, group: &mut Group, own: &PublicKey) -> Option<Held> {
    let place = reader.u64()?;
    let flags = reader.u8()?;
    let signature = if flags & SIGNED != 0 {
        Some(reader.array()?)
    } else {
        None
    };
    let post = Post::parse(reader.rest())?;
    let to = group.views.at(&group.roster, post.view)?;
    let mut held = Held::new(&group.roster.hash, &post, signature, to, own)?;
    held.place = place;
    held.is_durable = true;
    held.keeping = *KEEPINGS.get(usize::from(flags >> 1))?;
    if held.is_outcome() {
        held.hash = post.body.try_into().ok()?;
        held.is_over = true;
    }
    Some(held)
}

pub(super) fn store_handled(cx: &mut dyn Context, group: &ShortId, place: u64) {
    store_fields(
        cx,
        key(Kind::Owed, group, &HANDLED),
        &[&place.to_le_bytes()],
    );
}

/// Without this record, an author lacks every receipt and anybody else none.
pub(super) fn store_owed(cx: &mut dyn Context, group: &ShortId, held: &Held) {
    store_fields(cx, key(Kind::Owed, group, &held.id()), &[&held.owed.0]);
}

fn restore_owed(group: &mut Group, post: &ShortId, bits: &[u8]) -> Result<(), BadRecord> {
    let held = group.posts.all.get_mut(post).ok_or(BadRecord)?;
    let owed = Bits(Vec::from(bits));
    if owed.iter().any(|number| number >= held.to.members.len()) {
        return Err(BadRecord);
    }
    held.owed = owed;
    Ok(())
}

pub(super) fn unstore_post(cx: &mut dyn Context, group: &ShortId, id: &ShortId) {
    cx.unstore(key(Kind::Post, group, id));
    cx.unstore(key(Kind::Owed, group, id));
}

impl Groups {
    /// Reads back a record. They come in the order of their keys, so a group is known before all that belongs to it.
    pub(crate) fn restore(
        &mut self,
        cx: &dyn Context,
        kind: Kind,
        key: StoreKey,
        record: &[u8],
    ) -> Result<(), BadRecord> {
        let id = RecordId::of(key);
        let fields = record.strip_prefix(&[LAYOUT]).ok_or(BadRecord)?;
        let reader = &mut Reader(fields);
        let group = self.table.all.get_mut(&id.group);
        match (kind, group) {
            (Kind::Group, _) => {
                let mut group = read_group(reader).ok_or(BadRecord)?;
                group.posts.restored_at = Some(cx.now());
                self.table.all.insert(id.group, Box::new(group));
            }
            (Kind::Invitation, _) => {
                let invitation = read_invitation(reader).ok_or(BadRecord)?;
                self.invitations.restore(invitation);
            }
            (Kind::Entry, Some(group)) => {
                let entry = reader.array().ok_or(BadRecord)?;
                group.roster.insert(&entry).ok_or(BadRecord)?;
            }
            (Kind::Invited, Some(group)) => {
                let key = reader.key().ok_or(BadRecord)?;
                let invited = read_invited(reader).ok_or(BadRecord)?;
                group.invited.insert(key, invited);
            }
            (Kind::Post, Some(group)) => {
                let held = read_post(reader, group, &cx.address()).ok_or(BadRecord)?;
                group.posts.insert(held);
            }
            (Kind::Owed, Some(group)) if id.name == HANDLED => {
                let place = reader.u64().ok_or(BadRecord)?;
                group.posts.note_handled(place.max(group.posts.handled));
            }
            (Kind::Owed, Some(group)) => restore_owed(group, &id.name, reader.rest())?,
            // Its group is gone, or it is another room's.
            _ => return Err(BadRecord),
        }
        Ok(())
    }
}
