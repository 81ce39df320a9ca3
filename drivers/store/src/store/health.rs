//! What is wrong with an open store, for the log and the node's status. Spec DRV-51.

use std::io;
use std::path::Path;

use super::damage::Damage;
use super::disk;

#[derive(Debug, Default)]
pub(super) struct Health {
    /// Why it fails at present.
    pub(super) error: Option<String>,
    /// What was found since it was opened: at most one of each kind.
    damage: Vec<Damage>,
}

/// Tells a full disk from other faults, and says what to do.
pub(super) fn explain(error: &io::Error) -> String {
    if disk::is_full(error) {
        return format!("its disk is too full ({error}); make room, or read the waiting messages");
    }
    match error.raw_os_error() {
        Some(_) => format!("its disk fails ({error}); {}", tom_host::remedy(error)),
        None => error.to_string(),
    }
}

impl Health {
    pub(super) const fn new(damage: Vec<Damage>) -> Self {
        Self {
            error: None,
            damage,
        }
    }

    pub(super) fn note(&mut self, store: &Path, mut found: Damage) {
        // A repair leaves a mark in the file, which looks like this when the file is opened again.
        if found == Damage::Outdated && self.may_lack_records() {
            return;
        }
        let is_alike =
            |known: &Damage| std::mem::discriminant(known) == std::mem::discriminant(&found);
        let earlier = self.damage.iter().position(is_alike);
        let earlier = earlier.map(|at| self.damage.remove(at));
        if let (Damage::Records(sum), Some(Damage::Records(count))) = (&mut found, earlier) {
            *sum += count;
        }
        if earlier != Some(found) {
            tracing::warn!("the store {} {found}", store.display());
        }
        self.damage.push(found);
    }

    pub(super) fn may_lack_records(&self) -> bool {
        self.damage.iter().any(|known| known.loses_records())
    }

    /// Follows the words "the store".
    pub(super) fn describe_damage(&self) -> Option<String> {
        let each: Vec<String> = self.damage.iter().map(ToString::to_string).collect();
        (!each.is_empty()).then(|| each.join(". It "))
    }
}
