//! The backups of earlier releases, which are converted on reading.

use serde_json::json;

use super::DECISIONS;
use super::sealed::Files;
use crate::shared::output::say;

pub(super) fn upgrade(files: &mut Files) {
    if !files.contains_key(DECISIONS) {
        files.insert(DECISIONS.into(), String::new());
        let text = "this backup is of release 0.3, and has no blocks, revocations, ports or groups";
        say::note(json!({ "has_decisions": false }), text);
    }
}
