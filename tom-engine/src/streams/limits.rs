//! How many streams and how much credit there may be, and who gets them. Spec: streams, "Limits".

/// A node whose outbox has this many entries is a computer or a server.
const OUTBOX_OF_COMPUTER: u32 = 1_024;
/// The last quarter of a table is kept for parties that have little.
const RESERVED_PART: usize = 4;
/// A party has little if it has at most this part of what is free.
const LITTLE_PART: usize = 32;
/// A stream's window is at most this part of its budget.
const WINDOW_PART: usize = 4;

/// Whether a party that has `own` of a table's `used` entries may take one more. It gets no more than it leaves free.
pub(crate) const fn is_within_share(capacity: usize, used: usize, own: usize) -> bool {
    let free = capacity.saturating_sub(used);
    own < free && (free > capacity / RESERVED_PART || own <= free / LITTLE_PART)
}

/// What a stream is for. Calls and files hold more memory than other streams, so they have limits of their own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Plain,
    /// One request and one reply. The reply is all the acknowledgement that the request needs.
    Call,
    File,
}

/// A value for each [`Kind`].
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ByKind<T>([T; 3]);

impl<T> core::ops::Index<Kind> for ByKind<T> {
    type Output = T;

    fn index(&self, kind: Kind) -> &T {
        &self.0[kind as usize]
    }
}

impl<T> core::ops::IndexMut<Kind> for ByKind<T> {
    fn index_mut(&mut self, kind: Kind) -> &mut T {
        &mut self.0[kind as usize]
    }
}

impl ByKind<usize> {
    pub(super) fn sum(&self) -> usize {
        self.0.iter().sum()
    }

    fn replace(&mut self, old: &Self, new: &Self) {
        for (at, count) in self.0.iter_mut().enumerate() {
            *count = *count + new.0[at] - old.0[at];
        }
    }
}

/// What one stream takes, or those of one peer, or all.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Usage {
    pub(super) streams: usize,
    /// Those that this node has opened, and that have not failed.
    pub(super) opened: ByKind<usize>,
    /// Those among them that have had neither a proof nor an answer.
    pub(super) unanswered: usize,
    /// Those that callers have opened.
    pub(super) admitted: ByKind<usize>,
    pub(super) of_strangers: usize,
    /// The bytes of credit that count against the budgets, and the bytes that wait to be read. Both leave out the
    /// initial credit.
    pub(super) credit: ByKind<usize>,
    pub(super) unread: usize,
}

impl Usage {
    /// Takes out what a stream has used, and adds what it uses now.
    pub(super) fn replace(&mut self, old: &Self, new: &Self) {
        self.streams = self.streams + new.streams - old.streams;
        self.opened.replace(&old.opened, &new.opened);
        self.unanswered = self.unanswered + new.unanswered - old.unanswered;
        self.admitted.replace(&old.admitted, &new.admitted);
        self.of_strangers = self.of_strangers + new.of_strangers - old.of_strangers;
        self.credit.replace(&old.credit, &new.credit);
        self.unread = self.unread + new.unread - old.unread;
    }

    /// Files have a budget of their own, so that an application that stops reading cannot slow them.
    pub(super) fn credit_in_budget_of(&self, kind: Kind) -> usize {
        match kind {
            Kind::File => self.credit[Kind::File],
            Kind::Plain | Kind::Call => self.credit[Kind::Plain] + self.credit[Kind::Call],
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    streams: usize,
    /// Callers leave a quarter of the table to this node's own streams, and strangers leave another to known callers.
    of_callers: usize,
    of_strangers: usize,
    /// The calls of callers.
    calls: usize,
    /// The files that move in each direction.
    files: usize,
    /// The bytes in each of the two budgets of credit.
    credit: usize,
}

impl Limits {
    pub(crate) const COMPUTER: Self = Self {
        streams: 4_096,
        of_callers: 3_072,
        of_strangers: 2_048,
        calls: 256,
        files: 48,
        credit: 32 << 20,
    };
    pub(crate) const PHONE: Self = Self {
        streams: 256,
        of_callers: 192,
        of_strangers: 128,
        calls: 128,
        files: 32,
        credit: 8 << 20,
    };

    /// The capacity of the core's outbox says how large the machine is.
    pub(crate) const fn for_outbox(entries: u32) -> Self {
        if entries >= OUTBOX_OF_COMPUTER {
            Self::COMPUTER
        } else {
            Self::PHONE
        }
    }

    /// Whether this node may open one more stream to a peer.
    pub(super) fn may_open(&self, all: &Usage, peer: &Usage, kind: Kind) -> bool {
        let kind_has_room = match kind {
            Kind::Plain | Kind::Call => true,
            Kind::File => is_within_share(self.files, all.opened[kind], peer.opened[kind]),
        };
        kind_has_room && is_within_share(self.streams, all.streams, peer.opened.sum())
    }

    /// Whether a caller may open one more.
    pub(super) fn may_admit(
        &self,
        all: &Usage,
        peer: &Usage,
        kind: Kind,
        is_stranger: bool,
    ) -> bool {
        let of_kind = |capacity| is_within_share(capacity, all.admitted[kind], peer.admitted[kind]);
        let kind_has_room = match kind {
            Kind::Plain => true,
            Kind::Call => of_kind(self.calls),
            Kind::File => of_kind(self.files),
        };
        let own = peer.admitted.sum();
        let strangers_have_room =
            is_within_share(self.of_strangers, all.of_strangers, peer.of_strangers);
        // What this node has opened itself can leave callers less than their part.
        let free = self.streams.saturating_sub(all.streams);
        own < free
            && is_within_share(self.of_callers, all.admitted.sum(), own)
            && kind_has_room
            && (!is_stranger || strangers_have_room)
    }

    /// The widest window for a stream, given the credit that all others hold, and the part of that which its peer's
    /// hold. That part counts twice, so one peer gets at most half of the budget.
    ///
    /// The window falls with the square of what is spare. So the budget shrinks ever more slowly as streams pause one
    /// after another, and a further stream still gets a useful window.
    pub(super) fn widest_window(&self, of_all: usize, of_peer: usize) -> u64 {
        let spare = self.credit.saturating_sub(of_all + of_peer) as u64;
        spare * spare / (WINDOW_PART * self.credit) as u64
    }

    /// Both budgets. Only streams that were idle can exceed that, when too many wake and are not read.
    pub(super) const fn max_unread(&self) -> usize {
        2 * self.credit
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hundred_greedy_parties_leave_room_for_another() {
        let capacity = Limits::COMPUTER.of_callers;
        let mut shares: Vec<usize> = Vec::new();
        for _ in 0..100 {
            let used: usize = shares.iter().sum();
            let taken = (0..).take_while(|own| is_within_share(capacity, used + own, *own));
            shares.push(taken.count());
        }
        assert_eq!(shares[..3], [1_536, 768, 24]);
        assert!(is_within_share(capacity, shares.iter().sum(), 0));
    }

    #[test]
    fn streams_that_pause_with_full_windows_leave_a_window_for_the_next() {
        let limits = Limits::COMPUTER;
        assert_eq!(limits.widest_window(0, 0), 8 << 20);
        let mut held = 0;
        for _ in 0..10 {
            held += limits.widest_window(held, held) as usize;
        }
        assert!(limits.widest_window(held, held) > 128 << 10);
        assert!(limits.widest_window(held, 0) > 2 << 20, "for another peer");
    }
}
