//! Everything that can go wrong, sorted by whose fault it is. Spec: drops.
//!
//! * [`ConfigError`]: the configuration is wrong; nothing was built.
//! * [`Refusal`]: the caller's command was refused; no state changed.
//! * [`DropReason`]: a peer or the network sent something that was not used; counted, never fatal.

mod text;

numbered! {
    /// Why an input from the network was not used. The number is part of the protocol's test surface:
    /// it never changes meaning. Unless a variant says otherwise, no state changed except its counter.
    /// Spec DRP-2, DRP-3.
    pub enum DropReason {
        /// A datagram, frame or envelope ended before its fixed part was complete.
        Truncated = 1,
        /// A length field disagrees with the bytes present, or bytes trail behind the last field.
        BadLength = 2,
        /// The frame type is unknown or reserved; the frame was skipped, the rest of the datagram was read.
        UnknownFrame = 3,
        /// A control body did not re-encode to the bytes received.
        NotCanonical = 4,
        /// The version nibble or the HELLO version is not 1.
        BadVersion = 5,
        /// A reserved flag bit is set, or flags are set on a kind of envelope that has none.
        BadFlags = 6,
        /// The envelope kind is unknown or reserved.
        BadKind = 7,
        /// The input is longer than this node or link can carry.
        TooBig = 8,
        /// A count field is zero or over its bound.
        BadCount = 9,
        /// The remaining-hops field is over 8.
        BadHop = 10,
        /// A RESP, ACK or NACK names a destination, or a SEAL or DATA names none.
        BadDst = 11,
        /// The plaintext of an authenticated envelope is not valid content. The counter it used is spent.
        BadContent = 12,

        /// The envelope's expiry has passed.
        Expired = 20,
        /// The envelope's expiry is further away than 24 h plus the clock skew.
        ExpiryTooFar = 21,
        /// The envelope needs another hop and has none left.
        NoHops = 22,
        /// This copy (same envelope, same attempt) was already forwarded or is being handled.
        Duplicate = 23,
        /// No route to the destination is known, and probing found none.
        NoRoute = 24,
        /// The forward queue or its payload blocks are full.
        ForwardFull = 25,
        /// Outputs were not drained; nothing was changed.
        Backpressure = 26,
        /// The link is not known to the core.
        UnknownLink = 27,
        /// The frame came from a link whose peer may not send it.
        WrongLink = 28,
        /// The input asked for more work than the peer's share currently allows (REACH?, PING, HELLO).
        RateLimited = 29,

        /// The handshake of a SEAL did not authenticate.
        BadSeal = 40,
        /// The commitment in the header does not match the one derived from the content's keys.
        BadCommit = 41,
        /// The DATA envelope did not authenticate.
        BadTag = 42,
        /// The session id is unknown here; a NACK NO_KEY was queued when allowed.
        UnknownSession = 43,
        /// This counter was already used. If it asked for an ACK, the ACK was queued again.
        Replay = 44,
        /// The key epoch to which the counter belongs is no longer kept.
        TooOld = 45,
        /// The counter is too many epochs ahead.
        TooFarAhead = 46,
        /// The budget for 0-RTT messages is used up; nothing was decrypted.
        SealBudget = 47,
        /// The table of decrypted 0-RTT messages, or the sender's share of it, is full.
        OpenedFull = 48,
        /// No room for the sender's contact or session.
        ContactsFull = 49,
        /// No room to hold the message for the application.
        InboxFull = 50,
        /// The 0-RTT message is sealed to a prekey that this node does not have.
        UnknownKid = 51,
        /// A key in the handshake is of small order or does not decompress.
        WeakKey = 52,
        /// The 0-RTT message was decrypted before; its ACK was queued again.
        AlreadyOpened = 53,
        /// The message was delivered before under another envelope; its ACK was queued again.
        AlreadyDelivered = 54,
        /// The content type is unknown here.
        UnknownContent = 55,

        /// A RESP that matches no pending handshake.
        RespUnknown = 60,
        /// A RESP whose session id or expiry is not the pending one's.
        RespMismatch = 61,
        /// A RESP that did not authenticate.
        BadResp = 62,
        /// An ACK for a reference that is neither ours nor one we forwarded.
        AckUnknown = 63,
        /// An ACK whose secret does not open the commitment.
        BadProof = 64,
        /// An ACK that was already passed on once per forwarded copy, or already settled.
        AckRepeat = 65,
        /// A NACK for a reference that is neither ours nor one we forwarded.
        NackUnknown = 66,
        /// A NACK from a link the envelope was not sent over, or with an unknown code.
        BadNack = 67,
        /// A NACK that asked for a renewal too soon after the last one.
        NackLimited = 68,
        /// A TAKEN or PASSED for a reference not under way on that link.
        ReceiptUnknown = 69,
        /// A REACH!, FOUND or connectivity check that matches no probe, lookup or punch of ours.
        ReachUnknown = 70,
        /// A peer record with an invalid signature or key.
        BadBeat = 71,
        /// A peer record that has expired or is dated in the future.
        StaleBeat = 72,
    }
}

/// Why a command was refused: a mistake by the caller or a temporary shortage. No state changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Refusal {
    /// The call makes no sense in this state; fix the calling code. Never caused by untrusted data.
    Misuse(Misuse),
    /// A table has no free entry; wait until something settles.
    Full(Full),
    /// Outputs are waiting; drain them and try again.
    Backpressure,
    /// The node has no wall time yet, so it cannot say when a message expires. Feed `Input::Clock`.
    NoClock,
}

variant_codes! {
    Refusal:
    Misuse = 1, Full = 2, Backpressure = 3, NoClock = 4,
}

/// What the caller got wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Misuse {
    /// The payload is longer than `max` bytes.
    TooLong {
        /// The longest payload accepted now, in bytes.
        max: u32,
    },
    /// The lifetime is zero or over 24 h minus the clock skew.
    Lifetime,
    /// The destination is this node itself.
    ToSelf,
    /// The id is not, or no longer, known here.
    UnknownId,
    /// The link is not, or no longer, known here.
    UnknownLink,
    /// The candidate list is malformed.
    Candidates,
    /// The record cannot be read back: wrong version, length or content.
    BadRecord,
    /// The node takes no part in an open network.
    NotOpen,
    /// The record comes too late: after a record of a later kind, or after an input that ends the restoring.
    OutOfOrder,
    /// The node does not store records of this kind, because it is not durable.
    NotDurable,
    /// The recipient has retired its key. Only an engine knows that.
    Retired,
}

variant_codes! {
    Misuse:
    TooLong = 1, Lifetime = 2, ToSelf = 3, UnknownId = 4, UnknownLink = 5, Candidates = 6,
    BadRecord = 7, NotOpen = 8, OutOfOrder = 9, NotDurable = 10, Retired = 11,
}

/// A bounded table that had no room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Full {
    /// The table that is full.
    pub table: TableName,
    /// The maximum number of entries in the table.
    pub capacity: u32,
}

numbered! {
    /// The names of the core's bounded tables. Spec: memory.
    pub enum TableName {
        /// Links to neighbours.
        Links = 0,
        /// Contacts whose keys this node knows.
        Contacts = 1,
        /// End-to-end sessions.
        Sessions = 2,
        /// Handshakes waiting for their answer.
        Pending = 3,
        /// Messages of this node that are not settled.
        Outbox = 4,
        /// References and secrets of envelopes that may still be proven.
        Proofs = 5,
        /// Messages waiting for the application.
        Inbox = 6,
        /// Decrypted 0-RTT messages, until they expire.
        Opened = 7,
        /// References of messages delivered, newest first.
        Delivered = 8,
        /// Envelopes being forwarded.
        Forwards = 9,
        /// Return routes of forwarded envelopes.
        Returns = 10,
        /// Routes to destinations.
        Routes = 11,
        /// Reachability probes in progress.
        Asks = 12,
        /// Outputs waiting for `poll_output`.
        Jobs = 13,
        /// Payload blocks.
        Blocks = 14,
        /// Peer records of the open network.
        Peers = 15,
        /// Broadcasts of an open network.
        Heard = 16,
        /// Envelopes held for offline recipients.
        Custody = 17,
        /// Hole punches under way or in back-off.
        Punches = 18,
        /// Accounts of neighbours.
        Accounts = 19,
        /// Accounts of address blocks.
        AddressBlocks = 20,
        /// Identities that this node observes.
        Presence = 21,
        /// Readings of anchors.
        Readings = 22,
        /// The nodes that a roaming node has met.
        Acquaintances = 23,
        /// The peers that have pair keys, or were asked for one.
        Pairs = 24,
        /// Pinned peers whose keys have made room.
        Pins = 25,
    }
}

/// Why a node could not be built.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ConfigError {
    /// A table's capacity is below the minimum or breaks its relation to another one.
    Capacity(TableName),
    /// The maximum frame length is less than every relay must carry, or more than the format allows.
    MaxFrame,
    /// A time in the configuration is zero or out of its range.
    Time,
    /// The settings ask for records, forwarding or an open network, but this build or fixed storage does not
    /// support it.
    NotBuilt,
    /// The storage is too small for `max_envelope`. Small storage needs `Settings::leaf` or `Settings::relay_mcu`.
    StorageTooSmall,
}
