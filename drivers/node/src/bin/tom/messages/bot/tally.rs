//! What a bot counts for each sender: its answers, and the messages on which it has failed.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use tokio::time::Instant;

/// Otherwise a program that answers everything would keep the bot busy.
const ANSWERS_A_MINUTE: u32 = 60;
const MINUTE: Duration = Duration::from_secs(60);
/// The most senders whose answers are counted.
const MAX_SENDERS: usize = 4_096;
/// The node may hand over no more of one sender until some are confirmed. Spec FLW-25.
const MAX_FAILED_EACH: usize = 64;
const MAX_FAILED_BYTES_EACH: usize = 128 << 10;

/// How many answers each sender has had in the current minute.
pub(super) struct Answered {
    since: Instant,
    counts: BTreeMap<String, u32>,
}

impl Answered {
    pub(super) const fn new(since: Instant) -> Self {
        let counts = BTreeMap::new();
        Self { since, counts }
    }

    pub(super) fn minute_ends(&self) -> Instant {
        self.since + MINUTE
    }

    pub(super) fn admit(&mut self, now: Instant, sender: &str) -> bool {
        // A full table starts anew, since refusing would let a crowd shut others out.
        if now >= self.minute_ends() || self.counts.len() >= MAX_SENDERS {
            *self = Self::new(now);
        }
        let count = self.counts.entry(sender.to_owned()).or_default();
        *count = count.saturating_add(1);
        *count <= ANSWERS_A_MINUTE
    }
}

/// The messages that stay in the node because the bot has failed on them. The listener's window bounds them.
#[derive(Default)]
pub(super) struct Failed(BTreeMap<String, OfSender>);

#[derive(Default)]
struct OfSender {
    ids: BTreeSet<String>,
    bytes: usize,
}

impl Failed {
    pub(super) fn has(&self, sender: &str, id: &str) -> bool {
        self.0.get(sender).is_some_and(|own| own.ids.contains(id))
    }

    pub(super) fn count(&self) -> usize {
        self.0.values().map(|own| own.ids.len()).sum()
    }

    /// Returns whether they fill the sender's share. It is then forgotten here, and must be paused for good.
    pub(super) fn add(&mut self, sender: &str, id: &str, len: usize) -> bool {
        let own = self.0.entry(sender.into()).or_default();
        own.ids.insert(id.into());
        own.bytes += len;
        let is_full = own.ids.len() >= MAX_FAILED_EACH || own.bytes >= MAX_FAILED_BYTES_EACH;
        if is_full {
            self.0.remove(sender);
        }
        is_full
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_sender_has_a_share_of_a_minute_and_a_crowd_shuts_out_nobody() {
        let now = Instant::now();
        let mut answered = Answered::new(now);
        assert_eq!((0..99).filter(|_| answered.admit(now, "ann")).count(), 60);
        assert!(answered.admit(now, "ben"));
        assert!(answered.admit(now + Duration::from_secs(60), "ann"));
        assert!((0..3 * MAX_SENDERS).all(|sender| answered.admit(now, &sender.to_string())));
        assert!(answered.counts.len() <= MAX_SENDERS);
    }

    #[test]
    fn a_senders_failures_fill_its_share_by_their_number_or_their_bytes() {
        let mut failed = Failed::default();
        assert!(!failed.add("ann", "0", 1));
        let mut fill = |len| (1..).find(|id: &u32| failed.add("eve", &id.to_string(), len));
        assert_eq!((fill(1), fill(60_000)), (Some(64), Some(3)));
        assert!(failed.has("ann", "0") && failed.count() == 1);
    }
}
