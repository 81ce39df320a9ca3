//! A trace that covers a whole run: its messages, links and lives stay, and packets make room.

use std::collections::BTreeMap;

use tom_core::wire::Reference;

use super::{Fact, Trace};

/// The earliest packets of each envelope that are kept, as room gets scarcer.
const PACKETS_KEPT: [usize; 3] = [usize::MAX, 32, 0];

impl Trace {
    pub(crate) fn of_story(most: usize) -> Self {
        Self {
            thins: true,
            ..Self::new(most)
        }
    }

    /// Frees an eighth of the room. If the story alone leaves none, this is a plain ring from now on.
    pub(super) fn thin(&mut self) {
        let wanted = self.most - self.most.div_ceil(8);
        self.thins = PACKETS_KEPT.into_iter().any(|kept| {
            self.keep_packets(kept);
            self.entries.len() <= wanted
        });
    }

    /// The latest entries stay as they are, since they lead up to a failure.
    fn keep_packets(&mut self, per_envelope: usize) {
        let before = self.entries.len();
        let mut latest = self.entries.split_off(before - before / 8);
        let mut allowances = BTreeMap::<Reference, usize>::new();
        for entry in &self.entries {
            if let Fact::Sent { reference, .. } | Fact::Resealed { reference, .. } = entry.fact {
                allowances.insert(reference, per_envelope);
            }
        }
        let mut spend = |reference| {
            let left = allowances.get_mut(&reference)?;
            *left = left.checked_sub(1)?;
            Some(())
        };
        let mut is_kept = false;
        self.entries.retain(|entry| {
            if let Fact::Arrived { frames, .. } | Fact::Lost { frames, .. } = &entry.fact {
                is_kept = frames
                    .iter()
                    .any(|seen| seen.about.and_then(&mut spend).is_some());
            } else if !matches!(entry.fact, Fact::Dropped(_)) {
                // A drop shares the fate of the packet before it.
                is_kept = true;
            }
            is_kept
        });
        self.entries.append(&mut latest);
        self.thinned += (before - self.entries.len()) as u64;
    }
}

#[test]
fn packets_make_room_first_and_the_story_is_bounded_too() {
    let mut trace = Trace::of_story(64);
    let now = crate::time::Time::ZERO;
    trace.put(now, 7, Fact::Life { up: true });
    for _ in 0..1_000 {
        trace.arrived(now, 0, 1, 0, &[]);
    }
    assert_eq!(trace.entries().next().unwrap().node, 7);
    assert_eq!(trace.thinned as usize + trace.entries().len(), 1_001);
    for _ in 0..1_000 {
        trace.put(now, 0, Fact::Life { up: true });
    }
    assert_eq!(trace.entries().len(), 64);
    assert!(trace.before().up.contains(&7));
}
