//! The codes of failures that releases up to 0.4 have described only in words, in their replies and in their stores.
//!
//! These are the words of those releases. They must not follow when a text is reworded.

use super::Code;

/// Only the causes on which the command acts.
const ENDINGS: [(&str, Code); 8] = [
    ("sent again", Code::SourceChanged),
    ("ask for the file again", Code::SourceChanged),
    ("choose another folder", Code::NameTaken),
    ("choose another disk", Code::NameTaken),
    ("or send an archive", Code::Unsendable),
    ("has cancelled it", Code::Cancelled),
    ("wait, or leave by force", Code::UnprovenPosts),
    ("by force", Code::NeedsForce),
];

impl Code {
    /// The code of a failure that an earlier release has reported without one.
    #[doc(hidden)]
    #[must_use]
    pub fn of_released(text: &str) -> Option<Self> {
        let found = ENDINGS.iter().find(|(ending, _)| text.ends_with(ending));
        found.map(|(_, code)| *code)
    }
}
