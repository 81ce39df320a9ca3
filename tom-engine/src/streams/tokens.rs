//! What keeps an OPEN from running twice. Spec: streams, "Tokens".

use tom_core::entropy::Drbg;
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};
use tom_core::wire::port::PortHeader;

use crate::Engine;
use crate::sorted::SortedMap;
use crate::wire::stream::Frame;

const CAPACITY: usize = 1_024;
const WINDOW: u64 = 1_024;
const ASK_AGAIN: Span = Span::from_secs(2);
/// A greater step of the wall clock, in milliseconds, is no rounding or drift.
const MAX_CLOCK_STEP_MS: u64 = 3_000;

/// A caller, as its provider knows it.
#[derive(Debug)]
struct Given {
    nonce: u64,
    token: u64,
    /// One more than the highest number seen.
    top: u64,
    /// A bit for each of the numbers below that, modulo the window.
    seen: [u64; WINDOW as usize / 64],
    used: Instant,
}

/// A provider, as its caller knows it.
#[derive(Debug)]
struct Held {
    nonce: u64,
    /// The token, and how many streams were opened under the nonce.
    token: Option<(u64, u32)>,
    asked: Instant,
    heard: Instant,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Opening {
    New,
    Seen,
    /// It fits no token, and none has been forgotten for so long.
    Stale(Span),
}

#[derive(Debug)]
pub(crate) struct Tokens {
    given: SortedMap<PublicKey, Given>,
    held: SortedMap<PublicKey, Held>,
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

    /// Those who have never opened a stream are forgotten first. Spec STR-4.
    pub(crate) fn give(&mut self, now: Instant, caller: PublicKey, nonce: u64) -> u64 {
        let evicted = match self.given.get(&caller) {
            Some(given) if given.nonce == nonce => return given.token,
            Some(_) => Some(caller),
            None if self.given.len() < CAPACITY => None,
            None => self
                .given
                .iter()
                .min_by_key(|(_, given)| (given.top > 0, given.used))
                .map(|(key, _)| *key),
        };
        if evicted.and_then(|key| self.given.remove(&key)).is_some() {
            self.forgot = now;
        }
        let token = u64::from_le_bytes(self.rng.array());
        self.given.insert(
            caller,
            Given {
                nonce,
                token,
                top: 0,
                seen: Default::default(),
                used: now,
            },
        );
        token
    }

    /// Counts a stream's number as seen. Spec STR-6.
    pub(super) fn see(&mut self, now: Instant, caller: &PublicKey, stream: u64) -> Opening {
        let given = self
            .given
            .get_mut(caller)
            .map(|given| (stream.wrapping_sub(given.token), given));
        let Some((number, given)) = given.filter(|(number, _)| *number < 1 << 32) else {
            return Opening::Stale(now.since(self.forgot));
        };
        let place = |number: u64| ((number % WINDOW / 64) as usize, 1_u64 << (number % 64));
        for (word, bit) in (given.top..=number).take(WINDOW as usize).map(place) {
            given.seen[word] &= !bit;
        }
        (given.top, given.used) = (given.top.max(number + 1), now);
        let (word, bit) = place(number);
        if given.top - number > WINDOW || given.seen[word] & bit != 0 {
            return Opening::Seen;
        }
        given.seen[word] |= bit;
        Opening::New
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

    fn has_asked(&self, provider: &PublicKey) -> bool {
        self.held.contains_key(provider)
    }

    /// The nonce of an ASK, if one is due. Spec STR-3.
    pub(super) fn ask(&mut self, now: Instant, provider: PublicKey) -> Option<u64> {
        if let Some(held) = self.held.get_mut(&provider) {
            return (now.since(held.asked) >= ASK_AGAIN).then(|| {
                held.asked = now;
                held.nonce
            });
        }
        if self.held.len() >= CAPACITY {
            let oldest = self
                .held
                .iter()
                .min_by_key(|(_, held)| held.asked.max(held.heard));
            self.held.remove(&oldest.map(|(key, _)| *key)?);
        }
        // A snapshot repeats what the generator gives, and the same nonce would bring the same token.
        let nonce = u64::from_le_bytes(self.rng.array()) ^ self.clock_offset;
        self.held.insert(
            provider,
            Held {
                nonce,
                token: None,
                asked: now,
                heard: now,
            },
        );
        Some(nonce)
    }

    pub(super) fn take(&mut self, provider: &PublicKey, nonce: u64, token: u64) {
        if let Some(held) = self
            .held
            .get_mut(provider)
            .filter(|held| held.nonce == nonce)
        {
            // A delayed TOKEN can bring an earlier token back, so the count never starts again. Spec STR-5.
            let opened = held.token.map_or(0, |(_, opened)| opened);
            held.token = Some((token, opened));
        }
    }

    pub(super) fn note_heard(&mut self, now: Instant, peer: &PublicKey) {
        if let Some(held) = self.held.get_mut(peer) {
            held.heard = now;
        }
    }

    /// When a provider whose token this node holds was last heard.
    pub(crate) fn heard(&self, provider: &PublicKey) -> Option<Instant> {
        self.held
            .get(provider)
            .filter(|held| held.token.is_some())
            .map(|held| held.heard)
    }

    /// Spec STR-5.
    pub(super) fn next_stream(&mut self, provider: &PublicKey) -> Option<u64> {
        let (token, opened) = self.held.get_mut(provider)?.token.as_mut()?;
        let stream = token.wrapping_add((*opened).into());
        match opened.checked_add(1) {
            Some(next) => *opened = next,
            None => _ = self.held.remove(provider),
        }
        Some(stream)
    }

    /// Forgets the token that a stale stream was opened under, unless it has been replaced. Spec STR-7.
    pub(super) fn forget(&mut self, provider: &PublicKey, stream: u64) {
        let token = self.held.get(provider).and_then(|held| held.token);
        if token.is_some_and(|(token, _)| stream.wrapping_sub(token) < 1 << 32) {
            self.held.remove(provider);
        }
    }
}

impl<K: Keys> Engine<K> {
    /// Asks a provider for a token, or whether it is there, unless it has just been asked.
    pub(crate) fn ask_provider(&mut self, provider: PublicKey) {
        // A repetition may go as a 0-RTT message, in case the handshake has failed.
        let session = if self.streams.tokens.has_asked(&provider) {
            0
        } else {
            PortHeader::SESSION
        };
        if let Some(nonce) = self.streams.tokens.ask(self.now, provider) {
            self.send_frame(provider, session | PortHeader::QUIET, Frame::Ask { nonce });
        }
    }
}

#[cfg(test)]
mod tests {
    use tom_core::identity::SoftKeys;

    use super::*;
    use crate::testing::{key, rng};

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

    #[test]
    fn a_caller_that_is_put_back_to_a_snapshot_repeats_no_stream_number() {
        let (mut provider, now) = (Tokens::new(rng(), Instant::ZERO), Instant::ZERO);
        let mut number_for_call = |caller: &mut Tokens, unix_ms| {
            caller.note_clock(now, unix_ms);
            if caller.heard(&key(2)).is_none() {
                let nonce = caller.ask(now, key(2)).unwrap();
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
            tokens.ask(now, other);
        }
        assert_eq!(
            (tokens.given.len(), tokens.held.len()),
            (CAPACITY, CAPACITY)
        );
        assert_eq!(tokens.see(now, &caller, token), Opening::Seen);
    }

    #[test]
    fn a_token_that_comes_back_repeats_no_stream_number() {
        let mut caller = Tokens::new(rng(), Instant::ZERO);
        let nonce = caller.ask(Instant::ZERO, key(2)).unwrap();
        let streams = [500, 100, 500].map(|token| {
            caller.take(&key(2), nonce, token);
            caller.next_stream(&key(2)).unwrap()
        });
        assert_eq!(streams, [500, 101, 502]);
    }
}
