//! The airtime of the last hour in a file, so that a restart does not renew the budget. Spec RAD-10.

use std::path::{Path, PathBuf};

use tom_core::time::Span;

use super::minutes::Minutes;

const FILE: &str = "airtime";

#[derive(Debug)]
pub(super) struct Ledger {
    path: PathBuf,
    pub(super) minutes: Minutes,
    has_failed: bool,
}

impl Ledger {
    pub(super) fn open(data: &Path, unix_ms: u64) -> Self {
        let path = data.join(FILE);
        let minutes = Minutes::parse(&std::fs::read(&path).unwrap_or_default(), unix_ms);
        Self {
            path,
            minutes,
            has_failed: false,
        }
    }

    /// Books a packet that is about to leave.
    pub(super) async fn book(&mut self, unix_ms: u64, airtime: Span) {
        self.minutes.book(unix_ms, airtime);
        let (path, text) = (self.path.clone(), self.minutes.to_text());
        let written = tokio::task::spawn_blocking(move || tom_host::replace(&path, &text)).await;
        if let Ok(Err(why)) = written
            && !std::mem::replace(&mut self.has_failed, true)
        {
            tracing::warn!(
                "a restart will forget the radio's airtime: {}: {why}",
                self.path.display()
            );
        }
    }
}
