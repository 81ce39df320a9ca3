//! Discovers the NAT64 prefix of a network that has only IPv6 (RFC 7050).

use std::net::SocketAddr;
use std::panic::AssertUnwindSafe;
use std::thread::{Builder, JoinHandle};

use tom_host::{Nat64Prefix, Translator};

#[derive(Debug, Default)]
pub(super) struct Nat64 {
    pub(super) translator: Translator,
    /// The system's resolver blocks, so it runs on a thread. It is never joined, so no panic passes through it.
    lookup: AssertUnwindSafe<Option<JoinHandle<()>>>,
}

impl Nat64 {
    /// Where packets for `remote` really go.
    pub(super) fn on_wire(&self, remote: SocketAddr) -> SocketAddr {
        self.translator.outbound(remote).unwrap_or(remote)
    }

    /// Looks up the prefix if all of this machine's source addresses are IPv6. The well-known prefix serves until
    /// there is an answer.
    pub(super) fn refresh(&mut self, sources: &[SocketAddr]) {
        if sources.is_empty() || sources.iter().any(SocketAddr::is_ipv4) {
            // A new translator, so that a late answer changes nothing.
            self.translator = Translator::default();
        } else if self.lookup.as_ref().is_none_or(JoinHandle::is_finished) {
            let translator = self.translator.clone();
            translator.set_prefix(translator.prefix().or(Some(Nat64Prefix::WELL_KNOWN)));
            let lookup =
                move || translator.set_prefix(Nat64Prefix::look_up().or(translator.prefix()));
            *self.lookup = Builder::new().spawn(lookup).ok();
        }
    }
}
