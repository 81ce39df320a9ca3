//! Hybrid encryption, as an application sees it. Spec: hybrid.

numbered! {
    /// What a message's secrecy rests on.
    pub enum Protection {
        /// X25519 alone. A future quantum computer could read a recording of it.
        Classical = 0 => "classical",
        /// X25519 and ML-KEM-768. It stays secret as long as either holds.
        Hybrid = 1 => "hybrid",
    }
}

numbered! {
    /// What a message does while there is no pair key for its recipient. With one, it is always hybrid. Spec HYB-9.
    pub enum Policy {
        /// It leaves at once, classically.
        Any = 0 => "any",
        /// It waits for the exchange, and leaves classically if the recipient is classical or silent for 5 s.
        Prefer = 1 => "prefer",
        /// It waits, and may expire.
        Require = 2 => "require",
    }
}

/// What a node knows about hybrid encryption with one peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PairStatus {
    /// How a message to the peer would be protected now.
    pub protection: Protection,
    /// Whether the peer has promised to store a pair key. Nothing classical is then sent to it. Spec HYB-12.
    pub is_pinned: bool,
    /// Whether the peer has answered the last question as a classical node does. If it is pinned, it cannot read what it
    /// is sent until the pin is cleared.
    pub is_classical: bool,
}
