//! Members bring each other's rosters and posts up to date. Spec: groups, "Catching up".

use alloc::vec::Vec;

use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};

use super::carry::Peer;
use super::{Group, HOUR, State};
use crate::Engine;
use crate::wire::group::{Frame, MAX_ITEMS, Sums};
use crate::wire::prefix;
use crate::wire::roster::{Change, EntryBytes, ShortId};

/// So many entries fit a message that every relay carries.
pub(super) const FEW_ENTRIES: usize = 7;
const MANY_ENTRIES: u8 = 120;
/// So many messages bring a newcomer its entries, while nobody need be online.
const MAX_WELCOME: usize = 4;
const SYNC_PATIENCE: Span = Span::from_secs(3);
const SYNC_TRIES: u8 = 3;
/// After so long, a pull gives way to a peer that waits.
const SYNC_TURN: Span = Span::from_secs(30);
/// So long after a member's answer, the entries that it has are here too.
pub(super) const CAUGHT_UP_AFTER: Span = Span::from_secs(60);
const FIRST_ROUND: Span = Span::from_secs(1);
const MAX_ROUNDS: u32 = 10;
/// So many frames answer one HERE.
const MAX_HAVES: usize = 8;

#[derive(Clone, Copy, Debug)]
struct Pull {
    peer: PublicKey,
    from: u16,
    tries: u8,
    until: Instant,
    began: Instant,
    /// Whose turn is next. Otherwise one peer could keep this node from every other's entries.
    waiting: Option<PublicKey>,
}

impl Pull {
    const fn new(now: Instant, peer: PublicKey) -> Self {
        Self {
            peer,
            from: 0,
            tries: 0,
            until: now,
            began: now,
            waiting: None,
        }
    }

    fn following(self, now: Instant) -> Option<Self> {
        self.waiting.map(|peer| Self::new(now, peer))
    }

    /// What goes on after an answer that names the place `next`.
    fn answered(self, now: Instant, next: u16) -> Option<Self> {
        let gives_way = self.waiting.is_some() && now.since(self.began) >= SYNC_TURN;
        if next <= self.from || gives_way {
            return self.following(now);
        }
        Some(Self {
            from: next,
            tries: 0,
            until: now,
            ..self
        })
    }
}

#[derive(Debug, Default)]
pub(super) struct CatchingUp {
    /// From a member, and from somebody else, who therefore holds up no member.
    pulls: [Option<Pull>; 2],
    here_at: Option<Instant>,
    round: u32,
    /// Who has answered that there is nothing more.
    answered: Vec<PublicKey>,
    /// Who has had posts that this node lacked.
    source: Option<PublicKey>,
    /// When a HERE was last answered with another.
    echoed: Option<Instant>,
    /// When the first of this hour's answers came.
    first_answer: Option<Instant>,
}

impl CatchingUp {
    pub(super) fn begin(&mut self, now: Instant) {
        (self.here_at, self.round) = (Some(now.plus(FIRST_ROUND)), 0);
        self.answered.clear();
    }

    /// Whether this node has lately compared its roster with another member's.
    pub(super) fn is_caught_up(&self, now: Instant) -> bool {
        self.first_answer
            .is_some_and(|at| (CAUGHT_UP_AFTER..HOUR).contains(&now.since(at)))
    }

    pub(super) fn note_answer(&mut self, now: Instant, from: PublicKey, has_news: bool) {
        if self.first_answer.is_none_or(|at| now.since(at) >= HOUR) {
            self.first_answer = Some(now);
        }
        if has_news && self.round < MAX_ROUNDS {
            self.source = Some(from);
            self.answered.clear();
            self.here_at = self
                .here_at
                .map(|at| at.min(now.plus(SYNC_PATIENCE.times(2))));
        } else if self.answered.len() < 2 && !self.answered.contains(&from) {
            self.answered.push(from);
        }
    }
}

impl Group {
    /// For each entry, whether this key may have it. Spec GRP-9.
    fn visible_to(&self, key: &PublicKey) -> Vec<bool> {
        let entries = &self.roster.entries;
        if self.is_member(key) {
            return alloc::vec![true; entries.len()];
        }
        let about = || {
            entries.iter().filter(|entry| matches!(entry.change, Change::Add { key: of, .. } | Change::Remove { key: of, .. } if of == *key))
        };
        let logs: Vec<_> = about().map(|entry| entry.log).collect();
        let ends = entries
            .iter()
            .filter(|entry| entry.ends.is_some_and(|(log, _)| logs.contains(&log)));
        self.roster.closure(
            &about()
                .chain(ends)
                .map(|entry| prefix(&entry.hash))
                .collect::<Vec<_>>(),
        )
    }

    /// The entries that a key may have and lacks, each with its place.
    fn news_for(
        &self,
        key: &PublicKey,
        has: &[ShortId],
    ) -> impl Iterator<Item = (usize, EntryBytes)> {
        let (visible, known) = (self.visible_to(key), self.roster.closure(has));
        let entries = self
            .roster
            .entries
            .iter()
            .map(|entry| entry.bytes)
            .enumerate();
        entries.filter(move |(place, _)| visible[*place] && !known[*place])
    }

    /// The heads, and entries ever further back, in case the other node knows none of the heads.
    fn landmarks(&self) -> Vec<ShortId> {
        let back = (0..14).filter_map(|power| self.roster.entries.iter().nth_back(1 << power));
        self.roster
            .view()
            .into_iter()
            .chain(back.map(|entry| prefix(&entry.hash)))
            .collect()
    }

    pub(super) fn here(&self, own: &PublicKey, send: impl FnOnce(&Frame<'_>)) {
        send(&Frame::Here {
            sums: self.posts.sums_for(own),
            view: &self.roster.view(),
        });
    }
}

impl<K: Keys> Engine<K> {
    /// Spec GRP-9.
    pub(super) fn take_entries(
        &mut self,
        group: &mut Group,
        from: &PublicKey,
        entries: &[EntryBytes],
    ) {
        for bytes in entries {
            let is_allowed = group.state == State::Joining
                || group.is_member(from)
                || !group.roster.is_for_closed_log(bytes);
            if is_allowed && group.roster.insert(bytes) == Some(true) {
                self.store_entry(group);
                group.is_changed = true;
            }
        }
        self.refresh(group);
    }

    pub(super) fn begin_sync(&mut self, group: &mut Group, peer: PublicKey) -> Option<()> {
        let is_known =
            group.is_member(&peer) || peer == group.part.inviter && group.state == State::Joining;
        let slot = &mut group.catching_up.pulls[usize::from(!is_known)];
        let pull = slot.get_or_insert(Pull::new(self.now, peer));
        if pull.peer != peer {
            pull.waiting.get_or_insert(peer);
        }
        Some(())
    }

    pub(super) fn answer_sync(
        &mut self,
        group: &Group,
        to: PublicKey,
        (from, most): (u16, u8),
        has: &[ShortId],
    ) -> Option<()> {
        let mut news = group
            .news_for(&to, has)
            .skip_while(|(place, _)| *place < from.into());
        let entries: Vec<_> = news
            .by_ref()
            .take(most.clamp(1, MANY_ENTRIES).into())
            .map(|(_, bytes)| bytes)
            .collect();
        let next = news.next().map_or(0, |(place, _)| place as u16);
        (!entries.is_empty() || group.is_member(&to)).then(|| {
            self.tell_live(
                &group.id,
                to,
                &Frame::Entries {
                    next,
                    entries: &entries,
                },
            )
        })
    }

    pub(super) fn on_entries_of(
        &mut self,
        group: &mut Group,
        from: PublicKey,
        next: u16,
        entries: &[EntryBytes],
    ) -> Option<()> {
        self.take_entries(group, &from, entries);
        let slot = group
            .catching_up
            .pulls
            .iter_mut()
            .find(|slot| slot.is_some_and(|pull| pull.peer == from))?;
        *slot = slot.and_then(|pull| pull.answered(self.now, next));
        Some(())
    }

    /// Tells a newcomer or a former member, which need not be online. Spec GRP-5, GRP-7.
    pub(super) fn send_entries(&mut self, group: &Group, to: PublicKey) {
        let entries: Vec<_> = group.news_for(&to, &[]).map(|(_, bytes)| bytes).collect();
        let is_member = group.is_member(&to);
        if is_member && entries.len() > MAX_WELCOME * FEW_ENTRIES {
            return group.here(&to, |here| _ = self.tell(&group.id, to, here));
        }
        for entries in
            entries[entries.len().saturating_sub(MAX_WELCOME * FEW_ENTRIES)..].chunks(FEW_ENTRIES)
        {
            let _it_asks_again = self.tell(&group.id, to, &Frame::Entries { next: 0, entries });
        }
    }

    /// Spec GRP-11.
    pub(super) fn on_here(
        &mut self,
        group: &mut Group,
        from: PublicKey,
        sums: &Sums,
        view: &[ShortId],
    ) -> Option<()> {
        let (now, own) = (self.now, self.address());
        if !group.roster.knows(view) {
            self.begin_sync(group, from);
        }
        let news: Vec<_> = group
            .news_for(&from, view)
            .map(|(_, bytes)| bytes)
            .take(FEW_ENTRIES + 1)
            .collect();
        if !news.is_empty() && (group.is_member(&from) || !planted!(tells_the_removed_once)) {
            if news.len() <= FEW_ENTRIES {
                self.tell_live(
                    &group.id,
                    from,
                    &Frame::Entries {
                        next: 0,
                        entries: &news,
                    },
                );
            } else if group
                .catching_up
                .echoed
                .is_none_or(|at| now.since(at) >= FIRST_ROUND)
            {
                group.catching_up.echoed = Some(now);
                group.here(&own, |here| self.tell_live(&group.id, from, here));
            }
        }
        *group
            .peers
            .get_mut(&from)
            .filter(|_| group.state == State::Member)? = Peer::returned(now);
        let own_sums = group.posts.sums_for(&from);
        let differs = |bucket: usize| own_sums[4 * bucket..][..4] != sums[4 * bucket..][..4];
        let mut ids: Vec<_> = group
            .posts
            .signed_for(&from)
            .filter(|held| differs(held.bucket()))
            .map(|held| held.id())
            .collect();
        let first = self.groups.rng.below(ids.len().max(1) as u64) as usize;
        ids.rotate_left(first);
        for ids in ids
            .chunks(MAX_ITEMS)
            .take(MAX_HAVES)
            .chain(ids.is_empty().then_some(&[][..]))
        {
            self.tell_live(&group.id, from, &Frame::Have { prove: false, ids });
        }
        Some(())
    }

    pub(super) fn catch_up(&mut self, group: &mut Group) {
        let now = self.now;
        for slot in 0..2 {
            let Some(pull) =
                group.catching_up.pulls[slot].filter(|pull| group.is_due(now, Some(pull.until)))
            else {
                continue;
            };
            let until = now.plus(SYNC_PATIENCE);
            group.catching_up.pulls[slot] = if pull.tries < SYNC_TRIES {
                // The way may not carry long messages.
                let most = if pull.tries + 1 < SYNC_TRIES {
                    MANY_ENTRIES
                } else {
                    FEW_ENTRIES as u8
                };
                self.tell_live(
                    &group.id,
                    pull.peer,
                    &Frame::Sync {
                        from: pull.from,
                        most,
                        ids: &group.landmarks(),
                    },
                );
                Some(Pull {
                    tries: pull.tries + 1,
                    until,
                    ..pull
                })
            } else {
                pull.following(now)
            };
            group.wake(until);
        }
        if group.state != State::Left && group.is_due(now, group.catching_up.here_at.or(Some(now)))
        {
            self.say_here(group);
        }
    }

    /// Spec GRP-10.
    fn say_here(&mut self, group: &mut Group) {
        let (now, own, state) = (self.now, self.address(), &mut group.catching_up);
        let mut others: Vec<_> = group
            .current
            .ranking
            .iter()
            .map(|number| group.current.members[*number].key)
            .filter(|key| *key != own)
            .collect();
        let is_done = state.round >= MAX_ROUNDS
            || state.answered.len() >= others.len().min(2) && group.state == State::Member;
        let wait = if is_done {
            HOUR
        } else {
            FIRST_ROUND.times(2 << (state.round / 2))
        };
        let mut asked: Vec<_> = state
            .source
            .take()
            .into_iter()
            .chain((group.state == State::Joining).then_some(group.part.inviter))
            .collect();
        if state.round == 0 {
            asked.extend(others.drain(..others.len().min(3)));
        }
        for _ in 0..if planted!(asks_only_keepers) {
            0
        } else {
            others.len().min(3)
        } {
            asked.push(others.swap_remove(self.groups.rng.below(others.len() as u64) as usize));
        }
        (state.here_at, state.round) = (
            Some(now.plus(wait)),
            if is_done { 0 } else { state.round + 1 },
        );
        if is_done {
            state.answered.clear();
        } else {
            group.here(&own, |here| {
                asked
                    .into_iter()
                    .for_each(|member| self.tell_live(&group.id, member, here))
            });
        }
        group.wake(now.plus(wait));
    }
}
