//! The interface through which the kit controls a driver.

use std::vec::Vec;

use crate::identity::PublicKey;
use crate::time::Span;

/// One of the two nodes of a [`run`](super::run()).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum End {
    /// The first node.
    A,
    /// The second node.
    B,
}

impl End {
    pub(super) const BOTH: [Self; 2] = [Self::A, Self::B];

    /// The other of the two nodes.
    #[must_use]
    pub const fn other(self) -> Self {
        match self {
            Self::A => Self::B,
            Self::B => Self::A,
        }
    }
}

/// The identity of a node to start, and its peer.
#[derive(Clone, Copy, Debug)]
pub struct Part {
    /// The seed for `SoftKeys::from_seed`. The driver supplies everything else, including entropy.
    pub identity: [u8; 32],
    /// The node at the other end.
    pub peer: PublicKey,
}

/// Implement this to let the kit control two nodes of your driver.
///
/// ```
/// use tom_core::driver_check::{End, Part, Subject};
/// use tom_core::{identity::PublicKey, time::Span};
/// /// Each node is a thread that runs the driver; commands go over a channel.
/// struct Mine { /* one sender and one receiver for each end */ }
/// impl Subject for Mine {
///     fn start(&mut self, end: End, part: Part) { /* spawn it, with its records if it has any */ }
///     fn send(&mut self, end: End, to: PublicKey, payload: &[u8]) { /* as an application would */ }
///     fn delivered(&mut self, end: End) -> Vec<Vec<u8>> { Vec::new() /* since the last call */ }
///     fn stop(&mut self, end: End) -> bool { true /* as by a crash: nothing more is written */ }
/// }
/// // driver_check::run(&mut Mine {}, Plan::full(1)).assert_clean();
/// ```
pub trait Subject {
    /// Starts a node, or restarts it from its records. Links it to the other node whenever that is
    /// running.
    fn start(&mut self, end: End, part: Part);
    /// Sends a message as the node's application would.
    fn send(&mut self, end: End, to: PublicKey, payload: &[u8]);
    /// The payloads that the application has safely received since the last call.
    fn delivered(&mut self, end: End) -> Vec<Vec<u8>>;
    /// Stops a node as a crash would. Return `false` if that is unsupported, and the kit skips
    /// restarts.
    fn stop(&mut self, end: End) -> bool;
    /// Lets time pass for both nodes. A driver with a simulated clock should advance it instead of
    /// sleeping.
    fn wait(&mut self, span: Span) {
        std::thread::sleep(core::time::Duration::from_millis(span.as_millis()));
    }
    /// Suspends a node for the given time while its clock keeps running. Return `false` if that is
    /// unsupported, and the kit skips this phase.
    fn suspend(&mut self, _end: End, _span: Span) -> bool {
        false
    }
}
