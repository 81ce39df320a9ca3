//! Remembers the curve arithmetic that several nodes do alike: agreements, signature checks and conversions of keys.
//!
//! Its results depend on no run, so all runs and threads of a process share it. It takes at most 32 MiB.

use std::hash::Hasher;
use std::sync::{LazyLock, Mutex};

use siphasher::sip128::{Hasher128, SipHasher13};
use tom_core::crypto::memo::{Answer, Memo};

use super::tap::lock;
use crate::cache::{Cache, Spread};

/// Threads seldom wait for the same one.
const SHARDS: usize = 256;
const ANSWERS_PER_SHARD: usize = 2_048;

/// The hash of a question.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Fingerprint(u64, u64);

impl Spread for Fingerprint {
    fn spread(&self) -> u64 {
        self.0
    }
}

struct Shards(Vec<Mutex<Cache<Fingerprint, Answer>>>);

impl Shards {
    fn new() -> Self {
        let shard = |_| Mutex::new(Cache::new(ANSWERS_PER_SHARD));
        Self((0..SHARDS).map(shard).collect())
    }

    fn find(&self, question: &[&[u8]]) -> (Fingerprint, &Mutex<Cache<Fingerprint, Answer>>) {
        let mut hasher = SipHasher13::new();
        for part in question {
            hasher.write(part);
        }
        let hash = hasher.finish128();
        let shard = &self.0[hash.h2 as usize % SHARDS];
        (Fingerprint(hash.h1, hash.h2), shard)
    }
}

impl Memo for Shards {
    fn get(&self, question: &[&[u8]]) -> Option<Answer> {
        let (fingerprint, shard) = self.find(question);
        lock(shard).get(&fingerprint).copied()
    }

    fn put(&self, question: &[&[u8]], answer: Answer) {
        let (fingerprint, shard) = self.find(question);
        lock(shard).put(fingerprint, answer);
    }
}

pub(super) fn shared() -> &'static dyn Memo {
    static SHARED: LazyLock<Shards> = LazyLock::new(Shards::new);
    &*SHARED
}

#[cfg(test)]
mod tests {
    use tom_core::crypto::memo::with;
    use tom_core::identity::{Keys, PublicKey, SoftKeys, XPublic};

    use super::*;

    /// What two nodes compute, with right inputs and wrong ones.
    fn results(seed: u8) -> String {
        let (ann, ben) = (
            SoftKeys::from_seed([seed; 32]),
            SoftKeys::from_seed([!seed; 32]),
        );
        let (key, x) = (ann.public(), ann.public().to_x());
        let agree = |keys: &SoftKeys, x| keys.agree(&x).map(|shared| *shared.as_bytes());
        let agreed = [
            agree(&ann, ben.public().to_x()),
            agree(&ben, x),
            agree(&ben, XPublic([0; 32])),
        ];
        let signature = ann.sign(b"text");
        let checks = [(key, b"text"), (key, b"test"), (ben.public(), b"text")];
        let verdicts = checks.map(|(key, text)| key.verify(text, &signature));
        let keys = [false, true].map(|sign| PublicKey::from_x(&x, sign));
        let read = PublicKey::from_bytes([seed; 32]);
        format!("{agreed:?} {verdicts:?} {keys:?} {read:?}")
    }

    #[test]
    fn it_changes_no_result_whether_that_is_new_or_remembered() {
        for seed in 0..16 {
            let expected = results(seed);
            for _ in 0..2 {
                assert_eq!(with(Some(shared()), || results(seed)), expected);
            }
        }
    }

    #[test]
    fn it_keeps_to_its_bound_and_remembers_the_latest() {
        let (memo, capacity) = (Shards::new(), SHARDS * ANSWERS_PER_SHARD);
        for number in 0..=2 * capacity {
            memo.put(&[&number.to_le_bytes()], None);
        }
        let kept: usize = memo.0.iter().map(|shard| lock(shard).len()).sum();
        assert!((capacity * 9 / 10..=capacity).contains(&kept));
        assert!(capacity * size_of::<Option<(Fingerprint, Answer)>>() <= 32 << 20);
        assert_eq!(memo.get(&[&(2 * capacity).to_le_bytes()]), Some(None));
    }
}
