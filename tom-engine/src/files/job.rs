//! A transfer's place for one job of the driver.

use alloc::vec::Vec;

use super::round::Round;
use crate::output::{FileAnswer, FileError, FileStep};

#[derive(Debug)]
pub(super) enum Job {
    Idle,
    Running {
        ticket: u64,
    },
    /// Until the next round.
    Answered(Result<FileAnswer, FileError>),
}

impl Job {
    pub(super) fn start(round: &mut Round<'_>, steps: Vec<FileStep>) -> Self {
        let ticket = round.start_job(steps);
        Self::Running { ticket }
    }

    pub(super) const fn is_idle(&self) -> bool {
        matches!(self, Self::Idle)
    }

    pub(super) const fn has_ticket(&self, wanted: u64) -> bool {
        matches!(self, Self::Running { ticket } if *ticket == wanted)
    }

    /// Takes the answer if it has come, which frees the place.
    pub(super) fn take_answer(&mut self) -> Option<Result<FileAnswer, FileError>> {
        match core::mem::replace(self, Self::Idle) {
            Self::Answered(answer) => Some(answer),
            unanswered @ (Self::Idle | Self::Running { .. }) => {
                *self = unanswered;
                None
            }
        }
    }
}
