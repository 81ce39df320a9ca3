//! The records of groups. A key is its kind, the group's short id, and 8 bytes that name the record in the group.

use alloc::boxed::Box;
use alloc::vec::Vec;

use tom_core::identity::{Keys, PublicKey};
use tom_core::time::UnixTime;

use super::held::{Bits, Held};
use super::{Group, Invitation, Part};
use crate::api::RequestError;
use crate::engine::Kind;
use crate::sorted::sort_by_key;
use crate::wire::Reader;
use crate::wire::group::Post;
use crate::wire::roster::{Charter, ShortId};
use crate::{Engine, StoreKey};

const LAYOUT: u8 = 1;

fn key(kind: Kind, group: &ShortId, name: &[u8; 8]) -> StoreKey {
    let mut key = [kind as u8; 17];
    key[1..].copy_from_slice([*group, *name].as_flattened());
    StoreKey(key)
}

pub(super) fn ids(StoreKey(key): StoreKey) -> Option<(ShortId, ShortId)> {
    let mut r = Reader(&key[1..]);
    Some((r.array()?, r.array()?))
}

/// Entries sort by their places, so each is restored after what it depends on.
fn entry_key(group: &Group, place: usize) -> StoreKey {
    key(Kind::Entry, &group.id, &(place as u64).to_be_bytes())
}

fn time(r: &mut Reader<'_>) -> Option<UnixTime> {
    r.u64().map(UnixTime::from_secs)
}

impl<K: Keys> Engine<K> {
    fn store_fields(&mut self, key: StoreKey, fields: &[&[u8]]) {
        self.store(key, [&[LAYOUT][..], &fields.concat()].concat());
    }

    pub(super) fn store_group(&mut self, group: &Group) {
        let Part {
            consent,
            inviter,
            has_joined,
            number,
            since,
        } = group.part;
        let (consent, number, since) = (
            consent.to_le_bytes(),
            number.to_le_bytes(),
            since.as_secs().to_le_bytes(),
        );
        self.store_fields(
            key(Kind::Group, &group.id, &[0; 8]),
            &[
                &consent,
                inviter.as_bytes(),
                &[has_joined.into()],
                &number,
                &since,
                &group.roster.charter.to_bytes(),
            ],
        );
    }

    /// The newest.
    pub(super) fn store_entry(&mut self, group: &Group) {
        if let Some((place, entry)) = group.roster.entries.iter().enumerate().next_back() {
            self.store_fields(entry_key(group, place), &[&entry.bytes]);
        }
    }

    pub(super) fn store_invited(
        &mut self,
        group: &ShortId,
        invited: &PublicKey,
        (stay, until): (u32, UnixTime),
    ) {
        self.store_fields(
            key(Kind::Invited, group, &invited.handle().0),
            &[
                invited.as_bytes(),
                &stay.to_le_bytes(),
                &until.as_secs().to_le_bytes(),
            ],
        );
    }

    pub(super) fn unstore_invited(&mut self, group: &ShortId, invited: &PublicKey) {
        self.unstore(key(Kind::Invited, group, &invited.handle().0));
    }

    pub(super) fn store_invitation(&mut self, invitation: &Invitation) {
        let Invitation {
            charter,
            inviter,
            stay,
            until,
        } = invitation;
        let fields = [
            &inviter.as_bytes()[..],
            &stay.to_le_bytes(),
            &until.as_secs().to_le_bytes(),
            &charter.to_bytes(),
        ];
        self.store_fields(
            key(Kind::Invitation, &invitation.group(), &inviter.handle().0),
            &fields,
        );
    }

    pub(super) fn unstore_invitation(&mut self, invitation: &Invitation) {
        self.unstore(key(
            Kind::Invitation,
            &invitation.group(),
            &invitation.inviter.handle().0,
        ));
    }

    pub(super) fn store_post(&mut self, group: &ShortId, held: &Held) {
        let fields = [
            &held.place.to_le_bytes()[..],
            &[held.signature.is_some().into()],
            held.signature.as_slice().as_flattened(),
            &held.bytes,
        ];
        self.store_fields(key(Kind::Post, group, &held.id()), &fields);
    }

    /// Without this record, an author lacks every receipt and anybody else none.
    pub(super) fn store_owed(&mut self, group: &ShortId, held: &Held) {
        self.store_fields(key(Kind::Owed, group, &held.id()), &[&held.owed.0]);
    }

    pub(super) fn unstore_post(&mut self, group: &ShortId, id: &ShortId) {
        [Kind::Post, Kind::Owed]
            .into_iter()
            .for_each(|kind| self.unstore(key(kind, group, id)));
    }

    pub(super) fn forget_group(&mut self, group: Group) {
        group
            .posts
            .all
            .keys()
            .for_each(|id| self.unstore_post(&group.id, id));
        group
            .invited
            .keys()
            .for_each(|invited| self.unstore_invited(&group.id, invited));
        (0..group.roster.entries.len())
            .rev()
            .for_each(|place| self.unstore(entry_key(&group, place)));
        self.unstore(key(Kind::Group, &group.id, &[0; 8]));
        for (request, _) in group.readers {
            self.reply(
                request,
                Err(RequestError::input("this node is in that group no more")),
            );
        }
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "`restore_above` has the others"
    )]
    pub(crate) fn restore_group(&mut self, kind: Kind, key: StoreKey, record: &[u8]) -> Option<()> {
        let (own, (id, name), mut r) = (
            self.address(),
            ids(key)?,
            Reader(record.strip_prefix(&[LAYOUT])?),
        );
        if kind == Kind::Group {
            let part = Part {
                consent: r.u32()?,
                inviter: r.key()?,
                has_joined: r.flag()?,
                number: r.u32()?,
                since: time(&mut r)?,
            };
            let group = Group::new(Charter::parse(r.rest())?, part);
            self.groups.all.insert(id, Box::new(group));
            return Some(());
        } else if kind == Kind::Invitation {
            let (inviter, stay, until) = (r.key()?, r.u32()?, time(&mut r)?);
            self.groups.invitations.push(Invitation {
                inviter,
                stay,
                until,
                charter: Charter::parse(r.rest())?,
            });
            sort_by_key(&mut self.groups.invitations, |invitation| invitation.until);
            return Some(());
        }
        let group = self.groups.all.get_mut(&id)?;
        match kind {
            Kind::Entry => _ = group.roster.insert(&r.array()?)?,
            Kind::Invited => _ = group.invited.insert(r.key()?, (r.u32()?, time(&mut r)?)),
            Kind::Post => {
                let (place, signature) =
                    (r.u64()?, if r.flag()? { Some(r.array()?) } else { None });
                let post = Post::parse(r.rest())?;
                let mut held = Held::new(
                    &group.roster.hash.clone(),
                    &post,
                    signature,
                    group.at_view(post.view)?,
                    &own,
                )?;
                (held.place, held.is_durable) = (place, true);
                group.posts.insert(held);
            }
            _ => {
                let (held, owed) = (group.posts.all.get_mut(&name)?, Bits(Vec::from(r.rest())));
                held.owed = Some(owed)
                    .filter(|owed| owed.iter().all(|number| number < held.to.members.len()))?;
            }
        }
        Some(())
    }
}
