//! A group's posts, and the frames between its members. Spec: groups, "Posts", "Frames".

use alloc::vec::Vec;

use tom_core::identity::{Keys, PublicKey};

use super::roster::{Charter, EntryBytes, MAX_HEADS, SERVER, ShortId};
use super::{Hash, Reader, hash, prefix, put_fields};

pub const POST_LABEL: &[u8] = b"ToM1-post";
/// The most bytes in the body of a post or a publication.
pub const MAX_BODY: usize = 16_384;
/// The most ids, entries or receipts in a frame.
pub const MAX_ITEMS: usize = 128;

/// The values of a post's `kind`.
pub const BYTES: u8 = 0;
pub const ENTRIES: u8 = 1;
pub const FILE: u8 = 2;

/// The values of `role`.
pub const DIRECT: u8 = 0;
pub const READER: u8 = 1;
pub const HUB: u8 = 2;
pub const SHADOW: u8 = 3;
pub const CANDIDATE: u8 = 4;

/// The first byte of a frame.
mod frame_type {
    pub(super) const INVITE: u8 = 1;
    pub(super) const ACCEPT: u8 = 2;
    pub(super) const DECLINE: u8 = 3;
    pub(super) const LEAVE: u8 = 4;
    pub(super) const SYNC: u8 = 5;
    pub(super) const ENTRIES: u8 = 6;
    pub(super) const POST: u8 = 7;
    pub(super) const RECEIPTS: u8 = 8;
    pub(super) const OWED: u8 = 9;
    pub(super) const HERE: u8 = 10;
    pub(super) const HAVE: u8 = 11;
    pub(super) const WANT: u8 = 12;
    pub(super) const FETCH: u8 = 13;
    pub(super) const GONE: u8 = 14;
    pub(super) const DROPPED: u8 = 15;
    pub(super) const TRY: u8 = 16;
    pub(super) const BUSY: u8 = 17;
    pub(super) const SOON: u8 = 18;
}

/// A post's short id, a member's number and its receipt.
pub type Receipt = [u8; 18];
/// Four bytes for each of 32 hours of expiry, by which two members find where their posts differ. Spec GRP-10.
pub type Sums = [u8; 128];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Post<'a> {
    pub author: u16,
    pub number: u32,
    pub clock: u64,
    pub expiry: u32,
    pub kind: u8,
    pub view: &'a [ShortId],
    pub body: &'a [u8],
}

/// Reads a count, and this many short ids in strictly ascending order.
fn read_view<'a>(reader: &mut Reader<'a>) -> Option<&'a [ShortId]> {
    let count = usize::from(reader.u8()?);
    if count > MAX_HEADS {
        return None;
    }
    let (heads, _) = reader.bytes(count * size_of::<ShortId>())?.as_chunks();
    let is_ascending = heads.is_sorted_by(|one, next| one < next);
    is_ascending.then_some(heads)
}

/// Reads all the rest, as whole items of `N` bytes.
pub(super) fn read_items<'a, const N: usize>(reader: &mut Reader<'a>) -> Option<&'a [[u8; N]]> {
    let (items, left_over) = reader.rest().as_chunks();
    let is_valid = left_over.is_empty() && items.len() <= MAX_ITEMS;
    is_valid.then_some(items)
}

/// Stays count from 1.
fn read_stay(reader: &mut Reader<'_>) -> Option<u32> {
    reader.u32().filter(|stay| *stay > 0)
}

impl<'a> Post<'a> {
    /// Spec GRP-4.
    #[must_use]
    pub fn parse(bytes: &'a [u8]) -> Option<Self> {
        let mut reader = Reader(bytes);
        let post = Self {
            author: reader.u16()?,
            number: reader.u32()?,
            clock: reader.u64()?,
            expiry: reader.u32()?,
            kind: reader.u8()?,
            view: read_view(&mut reader)?,
            body: reader.rest(),
        };
        let expiry_ms = 1_000 * u64::from(post.expiry);
        let is_valid = post.kind <= FILE && post.clock <= expiry_ms && post.body.len() <= MAX_BODY;
        is_valid.then_some(post)
    }

    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        [
            &self.author.to_le_bytes()[..],
            &self.number.to_le_bytes(),
            &self.clock.to_le_bytes(),
            &self.expiry.to_le_bytes(),
            &[self.kind, self.view.len() as u8],
            self.view.as_flattened(),
            self.body,
        ]
        .concat()
    }

    #[must_use]
    pub fn hash(&self, group: &Hash) -> Hash {
        hash(&[POST_LABEL, group, &self.to_bytes()])
    }
}

/// What proves a post for a member. Only that member and the author can make it.
///
/// `keys` are the author's or the member's, and `other` is the other one.
#[must_use]
pub fn receipt(
    keys: &impl Keys,
    other: &PublicKey,
    post: &Hash,
    member: &PublicKey,
) -> Option<[u8; 8]> {
    let shared = keys.agree(&other.to_x()).ok()?;
    Some(prefix(&hash(&[
        b"ToM1-receipt",
        shared.as_bytes(),
        post,
        member.as_bytes(),
    ])))
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Frame<'a> {
    Invite {
        stay: u32,
        charter: Charter,
    },
    Accept {
        stay: u32,
        class: u8,
    },
    Decline(u32),
    Leave(u32),
    Sync {
        from: u16,
        most: u8,
        ids: &'a [ShortId],
    },
    Entries {
        next: u16,
        entries: &'a [EntryBytes],
    },
    Post {
        role: u8,
        signature: Option<[u8; 64]>,
        post: Post<'a>,
    },
    Receipts(&'a [Receipt]),
    Owed {
        post: ShortId,
        bits: &'a [u8],
    },
    Here {
        sums: Sums,
        view: &'a [ShortId],
    },
    Have {
        prove: bool,
        ids: &'a [ShortId],
    },
    Want(&'a [ShortId]),
    Fetch(ShortId),
    Gone(ShortId),
    Dropped(u32),
    Try(ShortId),
    Busy(ShortId),
    Soon(ShortId),
}

impl<'a> Frame<'a> {
    /// Gives the group's short id too. Spec GRP-4.
    #[must_use]
    pub fn parse(bytes: &'a [u8]) -> Option<(ShortId, Self)> {
        let reader = &mut Reader(bytes);
        let frame_type = reader.u8()?;
        let group = reader.array()?;
        let frame = match frame_type {
            frame_type::INVITE => {
                let stay = read_stay(reader)?;
                let charter = Charter::parse(reader.rest())?;
                if prefix(&charter.hash()) != group {
                    return None;
                }
                Self::Invite { stay, charter }
            }
            frame_type::ACCEPT => Self::Accept {
                stay: read_stay(reader)?,
                class: reader.u8().filter(|class| *class <= SERVER)?,
            },
            frame_type::DECLINE => Self::Decline(read_stay(reader)?),
            frame_type::LEAVE => Self::Leave(read_stay(reader)?),
            frame_type::SYNC => Self::Sync {
                from: reader.u16()?,
                most: reader.u8()?,
                ids: read_items(reader)?,
            },
            frame_type::ENTRIES => Self::Entries {
                next: reader.u16()?,
                entries: read_items(reader)?,
            },
            frame_type::POST => {
                let role = reader.u8().filter(|role| *role <= CANDIDATE)?;
                // A direct copy comes from its author, whom the session proves.
                let signature = if role == DIRECT {
                    None
                } else {
                    Some(reader.array()?)
                };
                Self::Post {
                    role,
                    signature,
                    post: Post::parse(reader.rest())?,
                }
            }
            frame_type::RECEIPTS => Self::Receipts(read_items(reader)?),
            frame_type::OWED => Self::Owed {
                post: reader.array()?,
                bits: reader.rest(),
            },
            frame_type::HERE => Self::Here {
                sums: reader.array()?,
                view: read_view(reader)?,
            },
            frame_type::HAVE => Self::Have {
                prove: reader.flag()?,
                ids: read_items(reader)?,
            },
            frame_type::WANT => Self::Want(read_items(reader)?),
            frame_type::FETCH => Self::Fetch(reader.array()?),
            frame_type::GONE => Self::Gone(reader.array()?),
            frame_type::DROPPED => Self::Dropped(read_stay(reader)?),
            frame_type::TRY => Self::Try(reader.array()?),
            frame_type::BUSY => Self::Busy(reader.array()?),
            frame_type::SOON => Self::Soon(reader.array()?),
            _ => return None,
        };
        reader.is_empty().then_some((group, frame))
    }

    /// Appends its bytes.
    pub fn write(&self, group: &ShortId, out: &mut Vec<u8>) {
        let mut put = |frame_type: u8, fields: &[&[u8]]| {
            out.push(frame_type);
            out.extend(group);
            put_fields(out, fields);
        };
        match self {
            Self::Invite { stay, charter } => put(
                frame_type::INVITE,
                &[&stay.to_le_bytes(), &charter.to_bytes()],
            ),
            Self::Accept { stay, class } => {
                put(frame_type::ACCEPT, &[&stay.to_le_bytes(), &[*class]])
            }
            Self::Decline(stay) => put(frame_type::DECLINE, &[&stay.to_le_bytes()]),
            Self::Leave(stay) => put(frame_type::LEAVE, &[&stay.to_le_bytes()]),
            Self::Sync { from, most, ids } => put(
                frame_type::SYNC,
                &[&from.to_le_bytes(), &[*most], ids.as_flattened()],
            ),
            Self::Entries { next, entries } => put(
                frame_type::ENTRIES,
                &[&next.to_le_bytes(), entries.as_flattened()],
            ),
            Self::Post {
                role,
                signature,
                post,
            } => {
                let signature: &[u8] = match signature {
                    Some(signature) => signature,
                    None => &[],
                };
                put(frame_type::POST, &[&[*role], signature, &post.to_bytes()]);
            }
            Self::Receipts(receipts) => put(frame_type::RECEIPTS, &[receipts.as_flattened()]),
            Self::Owed { post, bits } => put(frame_type::OWED, &[post, bits]),
            Self::Here { sums, view } => put(
                frame_type::HERE,
                &[sums, &[view.len() as u8], view.as_flattened()],
            ),
            Self::Have { prove, ids } => {
                put(frame_type::HAVE, &[&[u8::from(*prove)], ids.as_flattened()])
            }
            Self::Want(ids) => put(frame_type::WANT, &[ids.as_flattened()]),
            Self::Fetch(post) => put(frame_type::FETCH, &[post]),
            Self::Gone(post) => put(frame_type::GONE, &[post]),
            Self::Dropped(stay) => put(frame_type::DROPPED, &[&stay.to_le_bytes()]),
            Self::Try(post) => put(frame_type::TRY, &[post]),
            Self::Busy(post) => put(frame_type::BUSY, &[post]),
            Self::Soon(post) => put(frame_type::SOON, &[post]),
        }
    }
}
