//! What keeps an OPEN from running twice. Spec: streams, "Tokens".
//!
//! A caller asks with a nonce, and the provider gives it a random token. The caller's streams then have the numbers
//! token, token + 1, and so on, and the provider remembers which it has seen. A provider that has forgotten the token,
//! as after a restart, takes no number under it.

use tom_core::entropy::Drbg;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use crate::sorted::SortedMap;

/// The most callers that have a token of this node, and the most providers that it has asked for one.
const CAPACITY: usize = 1_024;
/// This many numbers belong to one token.
const NUMBERS: u64 = 1 << 32;
/// This many of the latest are remembered one by one. All earlier ones count as seen.
const WINDOW: u64 = 1_024;
const ASK_AGAIN: Span = Span::from_secs(2);
/// A greater step of the wall clock, in milliseconds, is no rounding or drift.
const MAX_CLOCK_STEP_MS: u64 = 3_000;

/// How many streams come before this one under a token, if it belongs to that token.
fn index_under(token: u64, stream: u64) -> Option<u64> {
    let index = stream.wrapping_sub(token);
    (index < NUMBERS).then_some(index)
}

/// The word and the bit for an index in [`Given::seen`].
const fn place_of(index: u64) -> (usize, u64) {
    ((index % WINDOW / 64) as usize, 1 << (index % 64))
}

/// A caller, as its provider knows it.
#[derive(Debug)]
struct Given {
    nonce: u64,
    token: u64,
    /// One more than the highest index seen.
    top: u64,
    /// A bit for each of the indices below that, modulo the window.
    seen: [u64; WINDOW as usize / 64],
    used: Instant,
    /// When this token took the place of another of the same caller.
    replaced: Option<Instant>,
}

impl Given {
    fn see(&mut self, index: u64) -> Opening {
        // The window moves up to this index. The bits that it takes over are those of earlier ones.
        for unseen in (self.top..=index).take(WINDOW as usize) {
            let (word, bit) = place_of(unseen);
            self.seen[word] &= !bit;
        }
        self.top = self.top.max(index + 1);
        let (word, bit) = place_of(index);
        if self.top - index > WINDOW || self.seen[word] & bit != 0 {
            return Opening::Seen;
        }
        self.seen[word] |= bit;
        Opening::New
    }
}

/// A provider, as its caller knows it.
#[derive(Debug)]
struct Held {
    nonce: u64,
    token: Option<u64>,
    /// How many streams were opened under the nonce. A delayed TOKEN can bring an earlier token back, so this does not
    /// start again with a new one. Spec STR-5.
    opened: u32,
    asked: Instant,
    heard: Instant,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Opening {
    New,
    Seen,
    /// It fits no token, and none of its caller can have been forgotten for this long.
    Stale(Span),
}

#[derive(Debug)]
pub(crate) struct Tokens {
    given: SortedMap<PublicKey, Given>,
    held: SortedMap<PublicKey, Held>,
    /// When a caller was last forgotten. A start forgets them all.
    forgot: Instant,
    /// Wall time less monotonic time, in milliseconds.
    clock_offset: u64,
    rng: Drbg,
}

impl Tokens {
    pub(super) const fn new(rng: Drbg, now: Instant) -> Self {
        Self {
            given: SortedMap::new(),
            held: SortedMap::new(),
            forgot: now,
            clock_offset: 0,
            rng,
        }
    }

    /// The token for a caller. The same nonce gets the same token. Spec STR-4.
    pub(crate) fn give(&mut self, now: Instant, caller: PublicKey, nonce: u64) -> u64 {
        let replaced = match self.given.get(&caller) {
            Some(given) if given.nonce == nonce => return given.token,
            earlier => earlier.map(|_| now),
        };
        if replaced.is_none()
            && self.given.len() >= CAPACITY
            && let Some(evicted) = self.least_needed_caller()
        {
            self.given.remove(&evicted);
            self.forgot = now;
        }
        let token = u64::from_le_bytes(self.rng.array());
        let given = Given {
            nonce,
            token,
            top: 0,
            seen: Default::default(),
            used: now,
            replaced,
        };
        self.given.insert(caller, given);
        token
    }

    /// Those who have never opened a stream go first, so that a flood of ASKs displaces no real caller.
    fn least_needed_caller(&self) -> Option<PublicKey> {
        let callers = self.given.iter();
        let (caller, _) = callers.min_by_key(|(_, given)| (given.top > 0, given.used))?;
        Some(*caller)
    }

    /// Counts a stream's number as seen. Spec STR-6.
    pub(super) fn see(&mut self, now: Instant, caller: &PublicKey, stream: u64) -> Opening {
        if let Some(given) = self.given.get_mut(caller)
            && let Some(index) = index_under(given.token, stream)
        {
            given.used = now;
            return given.see(index);
        }
        let replaced = self.given.get(caller).and_then(|given| given.replaced);
        Opening::Stale(now.since(replaced.unwrap_or(Instant::ZERO).max(self.forgot)))
    }

    /// A step of the clock is the only sign that the machine was put back to a snapshot. The next numbers under its
    /// tokens may then be those of other calls, whose replies are still to come. Spec STR-17.
    pub(crate) fn note_clock(&mut self, now: Instant, unix_ms: u64) {
        let offset = unix_ms.saturating_sub(now.as_millis());
        if offset.abs_diff(self.clock_offset) > MAX_CLOCK_STEP_MS {
            self.held = SortedMap::new();
        }
        self.clock_offset = offset;
    }

    pub(super) fn has_asked(&self, provider: &PublicKey) -> bool {
        self.held.contains_key(provider)
    }

    /// Notes that an ASK leaves now, and returns its nonce, unless the last one has only just left. A new provider gets
    /// an entry, in place of the least active one if the table is full. Spec STR-3.
    pub(super) fn begin_ask(
        &mut self,
        now: Instant,
        provider: PublicKey,
        slack: Span,
    ) -> Option<u64> {
        if let Some(held) = self.held.get_mut(&provider) {
            if now.since(held.asked) < ASK_AGAIN.plus(slack) {
                return None;
            }
            held.asked = now;
            return Some(held.nonce);
        }
        if self.held.len() >= CAPACITY
            && let Some(oldest) = self.least_needed_provider()
        {
            self.held.remove(&oldest);
        }
        // A restored snapshot repeats what the generator gives, and the same nonce would bring the same token. The
        // clock's offset differs after each restore. Spec STR-17.
        let nonce = u64::from_le_bytes(self.rng.array()) ^ self.clock_offset;
        let held = Held {
            nonce,
            token: None,
            opened: 0,
            asked: now,
            heard: now,
        };
        self.held.insert(provider, held);
        Some(nonce)
    }

    fn least_needed_provider(&self) -> Option<PublicKey> {
        let providers = self.held.iter();
        let (provider, _) = providers.min_by_key(|(_, held)| held.asked.max(held.heard))?;
        Some(*provider)
    }

    /// Takes a token, if it answers this node's nonce.
    pub(super) fn take(&mut self, provider: &PublicKey, nonce: u64, token: u64) {
        if let Some(held) = self.held.get_mut(provider)
            && held.nonce == nonce
        {
            held.token = Some(token);
        }
    }

    pub(super) fn note_heard(&mut self, now: Instant, peer: &PublicKey) {
        if let Some(held) = self.held.get_mut(peer) {
            held.heard = now;
        }
    }

    /// When a provider was last heard, or else first asked.
    pub(crate) fn last_heard(&self, provider: &PublicKey) -> Option<Instant> {
        self.held.get(provider).map(|held| held.heard)
    }

    /// When a provider whose token this node holds was last heard.
    pub(crate) fn heard(&self, provider: &PublicKey) -> Option<Instant> {
        let held = self.held.get(provider)?;
        held.token.is_some().then_some(held.heard)
    }

    /// The number for a new stream, if the provider has given a token. Spec STR-5.
    pub(super) fn next_stream(&mut self, provider: &PublicKey) -> Option<u64> {
        let held = self.held.get_mut(provider)?;
        let stream = held.token?.wrapping_add(held.opened.into());
        if held.opened == u32::MAX {
            // Its numbers are used up, so the next stream asks with a new nonce.
            self.held.remove(provider);
        } else {
            held.opened += 1;
        }
        Some(stream)
    }

    /// Forgets the token that a stale stream was opened under, unless it has been replaced. Spec STR-7.
    pub(super) fn forget(&mut self, provider: &PublicKey, stream: u64) {
        let token = self.held.get(provider).and_then(|held| held.token);
        if token.is_some_and(|token| index_under(token, stream).is_some()) {
            self.held.remove(provider);
        }
    }
}

#[cfg(test)]
mod tests {
    use tom_core::identity::{Keys, SoftKeys};

    use super::*;
    use crate::testing::{key, rng};

    // Covers: STR-3, STR-4, STR-5, STR-6
    #[test]
    fn each_number_is_new_at_most_once() {
        let (mut tokens, now, caller) = (Tokens::new(rng(), Instant::ZERO), Instant::ZERO, key(1));
        let token = tokens.give(now, caller, 7);
        let mut is_new =
            |number| tokens.see(now, &caller, token.wrapping_add(number)) == Opening::New;
        assert_eq!(
            [1, 1, 0, 1_025, 1, 2, 2, 9_000, 1_025, 8_000].map(&mut is_new),
            [
                true, false, true, true, false, true, false, true, false, true
            ]
        );
    }

    // Covers: STR-17
    #[test]
    fn a_caller_that_is_put_back_to_a_snapshot_repeats_no_stream_number() {
        let (mut provider, now) = (Tokens::new(rng(), Instant::ZERO), Instant::ZERO);
        let mut number_for_call = |caller: &mut Tokens, unix_ms| {
            caller.note_clock(now, unix_ms);
            if caller.heard(&key(2)).is_none() {
                let nonce = caller.begin_ask(now, key(2), Span::ZERO).unwrap();
                caller.take(&key(2), nonce, provider.give(now, key(1), nonce));
            }
            caller.next_stream(&key(2)).unwrap()
        };
        // Three runs of one snapshot, which was taken after a first call.
        let mut runs = [(); 3].map(|()| Tokens::new(rng(), now));
        let first = runs.each_mut().map(|run| number_for_call(run, 10_000));
        assert_eq!(first, [first[0]; 3]);

        let next = number_for_call(&mut runs[0], 10_000);
        let after_one_restore = number_for_call(&mut runs[1], 20_000);
        let after_another = number_for_call(&mut runs[2], 30_000);
        assert_eq!(next, first[0].wrapping_add(1));
        assert!(![first[0], next].contains(&after_one_restore));
        assert!(![first[0], next, after_one_restore].contains(&after_another));
    }

    #[test]
    fn a_flood_of_askers_fills_neither_table_nor_evicts_a_caller_that_has_opened() {
        let (mut tokens, now, caller) = (Tokens::new(rng(), Instant::ZERO), Instant::ZERO, key(1));
        let token = tokens.give(now, caller, 7);
        tokens.see(now, &caller, token);
        for number in 0..=CAPACITY {
            let other = *SoftKeys::from_seed(crate::wire::hash(&[&number.to_le_bytes()])).public();
            tokens.give(Instant::from_millis(9), other, 0);
            tokens.begin_ask(now, other, Span::ZERO);
        }
        assert_eq!(
            (tokens.given.len(), tokens.held.len()),
            (CAPACITY, CAPACITY)
        );
        assert_eq!(tokens.see(now, &caller, token), Opening::Seen);
    }

    /// STR-6.
    #[test]
    fn the_new_token_of_one_caller_leaves_no_doubt_about_anothers_stale_stream() {
        let (mut tokens, now) = (Tokens::new(rng(), Instant::ZERO), Instant::from_millis(9));
        let earlier = tokens.give(Instant::ZERO, key(1), 7);
        tokens.give(now, key(1), 8);
        let ages = [1, 2].map(|caller| tokens.see(now, &key(caller), earlier));
        assert_eq!(ages, [0, 9].map(Span::from_millis).map(Opening::Stale));
    }

    #[test]
    fn a_token_that_comes_back_repeats_no_stream_number() {
        let mut caller = Tokens::new(rng(), Instant::ZERO);
        let nonce = caller.begin_ask(Instant::ZERO, key(2), Span::ZERO).unwrap();
        let streams = [500, 100, 500].map(|token| {
            caller.take(&key(2), nonce, token);
            caller.next_stream(&key(2)).unwrap()
        });
        assert_eq!(streams, [500, 101, 502]);
    }
}
