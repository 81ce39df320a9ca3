//! How a node keeps its QUIC links.

use std::time::Duration;

use tom_core::config::NetworkSettings;
use tom_quinn::Options;

use super::Builder;

/// A phone's keep-alive interval. It leaves time for retries before a mapping of 30 s times out.
const PHONE_KEEP_ALIVE: Duration = Duration::from_secs(25);
/// The neighbours that a phone looks for, and the most that it accepts.
const PHONE_WANTED: u8 = 3;
const PHONE_MOST: u8 = 4;
/// A phone's service level in its peer record.
const PHONE_SERVICE: u8 = 2;

impl Builder {
    /// Saves battery and data: the node keeps three or four neighbours, and each QUIC link has one keep-alive
    /// every 25 s. If its router silently gets another address, it may be unreachable for that long. Default: no.
    #[must_use]
    pub fn phone(mut self, phone: bool) -> Self {
        self.phone = phone;
        self
    }

    pub(super) fn link_options(&self) -> Options {
        let mut options = Options::default();
        options.probe = true;
        options.rest = self.phone.then_some(PHONE_KEEP_ALIVE);
        options.early_data = !self.connectivity.strict;
        options
    }

    pub(super) fn network_settings(&self) -> NetworkSettings {
        let open = self.settings.open.unwrap_or_default();
        if !self.phone {
            return open;
        }
        open.wanted(open.wanted.min(PHONE_WANTED))
            .most(open.most.min(PHONE_MOST))
            .service(open.service.min(PHONE_SERVICE))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Connectivity;

    #[test]
    fn a_strict_node_has_no_early_data() {
        assert!(Builder::default().link_options().early_data);
        let strict = Builder::default().connectivity(Connectivity::default().strict(true));
        assert!(!strict.link_options().early_data);
    }
}
