//! Spec: groups, "Posts", "Frames".

use alloc::vec::Vec;

use tom_core::identity::{Keys, PublicKey};

use super::roster::{Charter, EntryBytes, MAX_HEADS, SERVER, ShortId};
use super::{Hash, Reader, hash, prefix};

pub const POST_LABEL: &[u8] = b"ToM1-post";
pub const MAX_BODY: usize = 16_384;
pub const MAX_ITEMS: usize = 128;

pub const BYTES: u8 = 0;
pub const ENTRIES: u8 = 1;
pub const FILE: u8 = 2;

/// The values of `role`.
pub const DIRECT: u8 = 0;
pub const READER: u8 = 1;
pub const HUB: u8 = 2;
pub const SHADOW: u8 = 3;
pub const CANDIDATE: u8 = 4;

/// A post's short id, a member's number and its receipt.
pub type Receipt = [u8; 18];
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

fn view<'a>(r: &mut Reader<'a>) -> Option<&'a [ShortId]> {
    let count = r
        .u8()
        .map(usize::from)
        .filter(|count| *count <= MAX_HEADS)?;
    Some(r.bytes(8 * count)?.as_chunks().0).filter(|ids| ids.is_sorted_by(|one, other| one < other))
}

pub(super) fn items<'a, const N: usize>(r: &mut Reader<'a>) -> Option<&'a [[u8; N]]> {
    let (items, rest) = r.rest().as_chunks();
    (rest.is_empty() && items.len() <= MAX_ITEMS).then_some(items)
}

impl<'a> Post<'a> {
    #[must_use]
    pub fn parse(bytes: &'a [u8]) -> Option<Self> {
        let mut r = Reader(bytes);
        let post = Self {
            author: u16::from_le_bytes(r.array()?),
            number: r.u32()?,
            clock: r.u64()?,
            expiry: r.u32()?,
            kind: r.u8()?,
            view: view(&mut r)?,
            body: r.rest(),
        };
        (post.kind <= FILE
            && post.clock <= 1_000 * u64::from(post.expiry)
            && post.body.len() <= MAX_BODY)
            .then_some(post)
    }

    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let (author, number, clock, expiry) = (
            self.author.to_le_bytes(),
            self.number.to_le_bytes(),
            self.clock.to_le_bytes(),
            self.expiry.to_le_bytes(),
        );
        [
            &author[..],
            &number,
            &clock,
            &expiry,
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
}

impl<'a> Frame<'a> {
    /// Gives the group's short id too. Spec GRP-4.
    #[must_use]
    pub fn parse(bytes: &'a [u8]) -> Option<(ShortId, Self)> {
        let mut r = Reader(bytes);
        let (kind, group) = (r.u8()?, r.array()?);
        let stay = |r: &mut Reader<'_>| r.u32().filter(|stay| *stay > 0);
        let frame = match kind {
            1 => Self::Invite {
                stay: stay(&mut r)?,
                charter: Charter::parse(r.rest())
                    .filter(|charter| prefix(&charter.hash()) == group)?,
            },
            2 => Self::Accept {
                stay: stay(&mut r)?,
                class: r.u8().filter(|class| *class <= SERVER)?,
            },
            3 => Self::Decline(stay(&mut r)?),
            4 => Self::Leave(stay(&mut r)?),
            5 => Self::Sync {
                from: u16::from_le_bytes(r.array()?),
                most: r.u8()?,
                ids: items(&mut r)?,
            },
            6 => Self::Entries {
                next: u16::from_le_bytes(r.array()?),
                entries: items(&mut r)?,
            },
            7 => {
                let role = r.u8().filter(|role| *role <= CANDIDATE)?;
                let signature = if role == DIRECT {
                    None
                } else {
                    Some(r.array()?)
                };
                Self::Post {
                    role,
                    signature,
                    post: Post::parse(r.rest())?,
                }
            }
            8 => Self::Receipts(items(&mut r)?),
            9 => Self::Owed {
                post: r.array()?,
                bits: r.rest(),
            },
            10 => Self::Here {
                sums: r.array()?,
                view: view(&mut r)?,
            },
            11 => Self::Have {
                prove: r.flag()?,
                ids: items(&mut r)?,
            },
            12 => Self::Want(items(&mut r)?),
            13 => Self::Fetch(r.array()?),
            _ => return None,
        };
        r.is_empty().then_some((group, frame))
    }

    pub fn write(&self, group: &ShortId, out: &mut Vec<u8>) {
        let mut put = |kind: u8, fields: &[&[u8]]| {
            out.push(kind);
            out.extend(group);
            fields.iter().for_each(|field| out.extend(*field));
        };
        match self {
            Self::Invite { stay, charter } => put(1, &[&stay.to_le_bytes(), &charter.to_bytes()]),
            Self::Accept { stay, class } => put(2, &[&stay.to_le_bytes(), &[*class]]),
            Self::Decline(stay) => put(3, &[&stay.to_le_bytes()]),
            Self::Leave(stay) => put(4, &[&stay.to_le_bytes()]),
            Self::Sync { from, most, ids } => {
                put(5, &[&from.to_le_bytes(), &[*most], ids.as_flattened()])
            }
            Self::Entries { next, entries } => {
                put(6, &[&next.to_le_bytes(), entries.as_flattened()])
            }
            Self::Post {
                role,
                signature,
                post,
            } => put(
                7,
                &[
                    &[*role],
                    signature.as_slice().as_flattened(),
                    &post.to_bytes(),
                ],
            ),
            Self::Receipts(receipts) => put(8, &[receipts.as_flattened()]),
            Self::Owed { post, bits } => put(9, &[post, bits]),
            Self::Here { sums, view } => put(10, &[sums, &[view.len() as u8], view.as_flattened()]),
            Self::Have { prove, ids } => put(11, &[&[(*prove).into()], ids.as_flattened()]),
            Self::Want(ids) => put(12, &[ids.as_flattened()]),
            Self::Fetch(post) => put(13, &[post]),
        }
    }
}
