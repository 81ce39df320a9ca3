//! Deliberate bugs in groups, to show that the simulator finds them. Like the core's, they exist only with
//! `--cfg tom_planted`, and one at a time is active in the whole process.

use core::sync::atomic::{AtomicUsize, Ordering};

pub const BUGS: [&str; 15] = [
    "trusts_the_ack",
    "trusts_the_hub",
    "proves_before_storing",
    "dedups_by_number",
    "hub_uses_own_roster",
    "hub_is_no_addressee",
    "stay_fixed_late",
    "closing_voids_removals",
    "removes_one_addition",
    "author_stops",
    "refuses_removed_authors",
    "holds_nothing_back",
    "no_standbys",
    "tells_the_removed_once",
    "asks_only_keepers",
];

static ACTIVE: AtomicUsize = AtomicUsize::new(usize::MAX);

pub fn set(bug: &str) {
    ACTIVE.store(
        BUGS.iter()
            .position(|known| *known == bug)
            .unwrap_or(usize::MAX),
        Ordering::SeqCst,
    );
}

pub(crate) fn is(bug: &str) -> bool {
    BUGS.get(ACTIVE.load(Ordering::Relaxed)) == Some(&bug)
}
