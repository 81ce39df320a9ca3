//! Why a transfer has stopped.

use alloc::string::String;

use crate::api::Code;
use crate::output::FileError;

#[derive(Clone, Debug)]
pub(super) struct Cause {
    pub(super) code: Code,
    /// For people.
    pub(super) text: String,
}

impl Cause {
    pub(super) fn new(code: Code, text: impl Into<String>) -> Self {
        let text = text.into();
        Self { code, text }
    }
}

/// What is wrong with the answer to a job.
#[derive(Debug)]
pub(super) enum Fault {
    /// A file is not as it was. That means something else at each end.
    Changed,
    Other(Cause),
}

impl Fault {
    pub(super) fn new(code: Code, text: impl Into<String>) -> Self {
        Self::Other(Cause::new(code, text))
    }

    pub(super) fn of_driver(code: Code, error: FileError) -> Self {
        match error {
            FileError::Changed => Self::Changed,
            FileError::Other(text) => Self::new(code, text),
        }
    }
}

impl From<FileError> for Fault {
    fn from(error: FileError) -> Self {
        Self::of_driver(Code::Disk, error)
    }
}
