//! How far a reader has read each publisher. The reader keeps it, so it outlasts the node's restart, after which the
//! publishers replay what the reader has had. Spec TOP-17.

use alloc::vec::Vec;

use tom_core::identity::PublicKey;

use super::feed::Entry;
use super::order::Stamp;
use crate::api::{Hex, RequestError, request};
use crate::wire::Reader;
use crate::wire::topic::Number;

pub(super) const MAX_PUBLISHERS: usize = 1_024;

/// The start of a publisher's key.
type Key = [u8; 8];

/// The last publication that the reader has had of one publisher.
#[derive(Clone, Copy, Debug)]
struct Mark {
    publisher: Key,
    stamp: Stamp,
    /// It is from an earlier subscription, so the feed knows nothing of it.
    is_earlier: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Cursor {
    /// The place of the last publication.
    pub(super) after: u64,
    /// Sorted by publisher.
    marks: Vec<Mark>,
    /// The losses that are yet to be reported, since only repeats have followed them.
    missed: u64,
    /// The latest expiry among the marks that have made room.
    evicted_expiry: u32,
    /// The same among those from earlier subscriptions.
    doubtful_expiry: u32,
}

/// What a reader is told about a publication.
#[derive(Debug)]
pub(super) struct Verdict {
    pub(super) is_repeat: bool,
    pub(super) is_late: bool,
    pub(super) missed: u64,
}

impl Cursor {
    pub(super) fn of(request: &request::Publications) -> Result<Self, RequestError> {
        let mut cursor = match &request.cursor {
            Some(Hex(bytes)) => Self::parse(bytes)
                .ok_or_else(|| RequestError::input("that is no cursor of a publication"))?,
            None => Self::default(),
        };
        cursor.after = request.after;
        if request.after == 0 {
            cursor.doubtful_expiry = cursor.evicted_expiry;
            for mark in &mut cursor.marks {
                mark.is_earlier = true;
            }
        }
        Ok(cursor)
    }

    fn parse(bytes: &[u8]) -> Option<Self> {
        let mut reader = Reader(bytes);
        let mut cursor = Self {
            missed: reader.u64()?,
            evicted_expiry: reader.u32()?,
            doubtful_expiry: reader.u32()?,
            ..Self::default()
        };
        while !reader.0.is_empty() {
            let publisher = reader.array()?;
            let is_next = (cursor.marks.last()).is_none_or(|last| last.publisher < publisher);
            if !is_next || cursor.marks.len() == MAX_PUBLISHERS {
                return None;
            }
            let stamp = Stamp {
                number: Number::from_nonce(reader.array()?),
                expiry: reader.u32()?,
            };
            cursor.marks.push(Mark {
                publisher,
                stamp,
                is_earlier: reader.flag()?,
            });
        }
        Some(cursor)
    }

    /// It leaves out what has expired before `oldest_expiry`. So it stays short, and readers that have begun at
    /// different times come to have the same, and can share their requests.
    pub(super) fn to_hex(&self, oldest_expiry: u64) -> Hex {
        let is_current = |expiry: u32| u64::from(expiry) >= oldest_expiry;
        let mut bytes = self.missed.to_le_bytes().to_vec();
        for expiry in [self.evicted_expiry, self.doubtful_expiry] {
            let expiry = if is_current(expiry) { expiry } else { 0 };
            bytes.extend_from_slice(&expiry.to_le_bytes());
        }
        for mark in self.marks.iter().filter(|it| is_current(it.stamp.expiry)) {
            bytes.extend_from_slice(&mark.publisher);
            bytes.extend_from_slice(&mark.stamp.number.to_nonce());
            bytes.extend_from_slice(&mark.stamp.expiry.to_le_bytes());
            bytes.push(mark.is_earlier.into());
        }
        Hex(bytes)
    }

    /// Moves over the next publication of the feed.
    pub(super) fn advance(
        &mut self,
        entry: &Entry,
        publisher: &PublicKey,
        stamp: Stamp,
    ) -> Verdict {
        self.missed = self.missed.saturating_add(entry.place - self.after - 1);
        self.after = entry.place;
        let publisher = crate::wire::prefix(publisher.as_bytes());
        let at = (self.marks).binary_search_by_key(&publisher, |it| it.publisher);
        let mark = at.ok().map(|at| &self.marks[at]);
        let earlier = mark.filter(|it| it.is_earlier).map(|it| it.stamp);
        let counts = earlier.and_then(|earlier| counts_in_one_run(earlier, stamp));
        let may_be_older = match earlier {
            Some(earlier) => counts.is_none() && stamp.expiry <= earlier.expiry,
            None => mark.is_none() && stamp.expiry <= self.doubtful_expiry,
        };
        let is_repeat = counts.is_some_and(|(had, count)| count <= had) && !entry.is_late;
        if let Some((had, count)) = counts.filter(|_| !entry.is_late) {
            self.count_from_mark(entry.gap, count.saturating_sub(had + 1));
        }
        if !is_repeat && !may_be_older && (!entry.is_late || at.is_err()) {
            self.set_mark(at, publisher, stamp);
        }
        Verdict {
            is_repeat,
            is_late: entry.is_late || may_be_older,
            missed: if is_repeat {
                0
            } else {
                core::mem::take(&mut self.missed)
            },
        }
    }

    /// The reader lacks `unread` counts before a publication, and the feed has reported its own `gap` there.
    fn count_from_mark(&mut self, gap: Option<u32>, unread: u32) {
        self.missed = match gap {
            Some(gap) => (self.missed).saturating_sub(gap.saturating_sub(unread).into()),
            None => self.missed.saturating_add(unread.into()),
        };
    }

    fn set_mark(&mut self, at: Result<usize, usize>, publisher: Key, stamp: Stamp) {
        let mark = Mark {
            publisher,
            stamp,
            is_earlier: false,
        };
        match at {
            Ok(at) => self.marks[at] = mark,
            Err(at) => self.marks.insert(at, mark),
        }
        if self.marks.len() > MAX_PUBLISHERS
            && let Some(oldest) =
                (0..self.marks.len()).min_by_key(|at| self.marks[*at].stamp.expiry)
        {
            let evicted = self.marks.remove(oldest);
            self.evicted_expiry = self.evicted_expiry.max(evicted.stamp.expiry);
            if evicted.is_earlier {
                self.doubtful_expiry = self.doubtful_expiry.max(evicted.stamp.expiry);
            }
        }
    }
}

fn counts_in_one_run(one: Stamp, other: Stamp) -> Option<(u32, u32)> {
    let (one, other) = (one.number, other.number);
    (one.run == other.run).then_some((one.count, other.count))
}
