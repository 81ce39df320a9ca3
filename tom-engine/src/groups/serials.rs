//! A set of posts for each member. With a thousand members, it can afford only a bit for each member and post.

use alloc::collections::BTreeMap;

use tom_core::identity::PublicKey;

use crate::sorted::SortedMap;

/// Counts the posts of a group, oldest first. Unlike places, serials have no gaps.
pub(super) type Serial = u64;

const WORD_BITS: u64 = u64::BITS as u64;

/// Each word of a bitmap that is not zero, by its index.
type Bitmap = BTreeMap<u64, u64>;

/// No member has an empty set.
#[derive(Debug, Default)]
pub(super) struct SerialsByMember(SortedMap<PublicKey, Bitmap>);

impl SerialsByMember {
    pub(super) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn insert(&mut self, member: PublicKey, serial: Serial) {
        let bitmap = self.0.entry(member).or_default();
        *bitmap.entry(serial / WORD_BITS).or_default() |= 1 << (serial % WORD_BITS);
    }

    pub(super) fn remove(&mut self, member: &PublicKey, serial: Serial) {
        let Some(bitmap) = self.0.get_mut(member) else {
            return;
        };
        let index = serial / WORD_BITS;
        let Some(word) = bitmap.get_mut(&index) else {
            return;
        };
        *word &= !(1 << (serial % WORD_BITS));
        if *word == 0 {
            bitmap.remove(&index);
        }
        if bitmap.is_empty() {
            self.0.remove(member);
        }
    }

    /// A member's serials, lowest first.
    pub(super) fn of(&self, member: &PublicKey) -> impl DoubleEndedIterator<Item = Serial> {
        let words = self.0.get(member).into_iter().flatten();
        words.flat_map(|(index, word)| {
            let bits = (0..WORD_BITS).filter(move |bit| word & (1 << bit) != 0);
            bits.map(move |bit| index * WORD_BITS + bit)
        })
    }

    /// The lowest serial of any member but these, and a member that has it.
    pub(super) fn lowest_except(&self, left_out: &[PublicKey]) -> Option<(Serial, PublicKey)> {
        let mut lowest = None;
        for (member, bitmap) in self.0.iter() {
            let Some((index, word)) = bitmap.first_key_value() else {
                continue;
            };
            let serial = index * WORD_BITS + u64::from(word.trailing_zeros());
            if lowest.is_none_or(|(lowest, _)| serial < lowest) && !left_out.contains(member) {
                lowest = Some((serial, *member));
            }
        }
        lowest
    }
}
