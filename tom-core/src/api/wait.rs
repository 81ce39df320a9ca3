//! Why a message is not proven yet.

numbered! {
    /// What an unsettled message waits for. If it lacks several things, this is the one that it needs first.
    /// Spec: delivery, "Phases".
    pub enum Wait {
        /// Room in the outbox. Only an engine reports this, for a message that it keeps meanwhile.
        Outbox = 0 => "outbox",
        /// Storage has not confirmed its record.
        Storage = 1 => "storage",
        /// Earlier messages to the same recipient are still in flight, or the recipient is full.
        Window = 2 => "window",
        /// The key for hybrid encryption, which needs an answer from the recipient.
        PairKey = 3 => "pair_key",
        /// A session, because it cannot be sent as a 0-RTT message.
        Session = 4 => "session",
        /// A neighbour that can take it.
        Route = 5 => "route",
        /// Its turn on the chosen link.
        Link = 6 => "link",
        /// A copy has left. Another follows unless the recipient's proof comes first.
        Proof = 7 => "proof",
    }
}
