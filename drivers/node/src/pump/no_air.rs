//! Stands in for `air/` in a build without the feature `radio`.

use std::time::Duration;

use tom_core::api::{LinkId, Output};
use tom_core::identity::PublicKey;
use tom_core::time::Instant;
use tom_core::wire::MessageId;

pub(crate) enum Air {}

impl Air {
    pub(super) async fn ready(_: &mut Option<Self>) {
        std::future::pending().await
    }

    pub(super) fn deadline(&self) -> Option<Instant> {
        match *self {}
    }

    pub(super) fn takes(&mut self, _: Instant, _: &Output<'_>) -> bool {
        match *self {}
    }

    pub(super) fn link_to(&self, _: &PublicKey) -> Option<LinkId> {
        match *self {}
    }

    pub(super) fn status(&self, _: Instant) -> crate::RadioStatus {
        match *self {}
    }
}

impl super::Pump {
    pub(super) fn work_air(&mut self) {}

    pub(super) fn radio_wait(&mut self, _: MessageId) -> Option<Duration> {
        None
    }

    pub(super) fn prefer_ip(&mut self, _: &PublicKey) {}
}
