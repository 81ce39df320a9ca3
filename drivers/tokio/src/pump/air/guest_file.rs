//! The gateway's guests in a file, since sleepers do not notice its restart. Spec SLP-13.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use tom_core::radio::LargeMesh;
use tom_core::time::{Instant, Span};
use tom_engine::api::Hex;

use crate::folder;

const FILE: &str = "radio-guests";
/// Anybody with a radio can join, and must not wear out a router's flash.
const PAUSE: Span = Span::from_secs(600);

#[derive(Debug)]
pub(super) struct GuestFile {
    path: PathBuf,
    saved_version: u32,
    rested_at: Instant,
}

impl GuestFile {
    /// Gives the mesh the guests of the last run.
    pub(super) fn open(data: &Path, mesh: &mut LargeMesh) -> Self {
        let path = data.join(FILE);
        let parse = |text: String| text.trim().parse::<Hex>().map_err(io::Error::other);
        match folder::read_to_string(&path).and_then(parse) {
            Ok(stored) => mesh.restore_guests(&stored.0),
            Err(why) if why.kind() == ErrorKind::NotFound => {}
            Err(why) => tracing::warn!(
                "the radio's guests have to join again: {}: {why}",
                path.display()
            ),
        }
        Self {
            path,
            saved_version: mesh.guests_version(),
            rested_at: Instant::ZERO,
        }
    }

    pub(super) fn due(&self, mesh: &LargeMesh) -> Option<Instant> {
        (mesh.guests_version() != self.saved_version).then_some(self.rested_at)
    }

    pub(super) fn save_if_due(&mut self, mesh: &LargeMesh, now: Instant) {
        if self.due(mesh).is_some_and(|at| at <= now) {
            self.rested_at = now.plus(PAUSE);
            self.save(mesh);
        }
    }

    /// Writes the file if the guests have changed.
    pub(super) fn save(&mut self, mesh: &LargeMesh) {
        if self.due(mesh).is_none() {
            return;
        }
        let text = format!("{}\n", Hex(mesh.stored_guests().collect()));
        match folder::replace(&self.path, &text) {
            Ok(()) => self.saved_version = mesh.guests_version(),
            Err(why) => tracing::warn!(
                "a restart will forget the radio's guests: {}: {why}",
                self.path.display()
            ),
        }
    }
}
