//! Stands in for `air/` in a build without the feature `radio`.

use std::task::{Context, Poll};
use std::time::Duration;

use tom_core::time::Instant;
use tom_core::wire::MessageId;
use tom_engine::Output;

pub(crate) enum Air {}

impl Air {
    pub(super) fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<()> {
        match *self {}
    }

    pub(super) fn deadline(&self) -> Option<Instant> {
        match *self {}
    }

    pub(super) fn takes(&mut self, _: Instant, _: &Output) -> bool {
        match *self {}
    }

    pub(super) fn status(&self, _: Instant) -> crate::RadioStatus {
        match *self {}
    }
}

impl super::Pump {
    pub(super) fn work_air(&mut self) {}

    pub(crate) fn radio_wait(&mut self, _: MessageId) -> Option<Duration> {
        None
    }
}
