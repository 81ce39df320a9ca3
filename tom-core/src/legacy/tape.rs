//! The owned inputs of release 0.1.

use alloc::vec::Vec;

use super::input::Input;
use super::output::RecordKey;
use crate::Node;
use crate::api::{DeliveryId, LinkId, SendResult, Ticket, Verdict};
use crate::crypto::Suite;
use crate::identity::{Keys, PublicKey};
use crate::storage::Storage;
use crate::tape::OwnedInput;
use crate::time::{Instant, Span};
use crate::wire::{Class, Handle, MessageId};

closed_enum! {
    #[derive(Clone, Debug, PartialEq, Eq)]
    Owned => tape::OwnedInput {
        Tick,
        Up {
            link: LinkId,
            peer: PublicKey,
            mtu: u32,
            max_frame: u32,
            dialed: bool,
            observed: Vec<u8>,
        },
        Down(a: LinkId),
        Changed(a: LinkId, b: u32),
        Blocked(a: LinkId),
        Writable(a: LinkId),
        DialFailed(a: PublicKey),
        Datagram(a: LinkId, b: Vec<u8>),
        Send { to: PublicKey, payload: Vec<u8>, lifetime: Option<Span>, class: Class, trace: bool },
        Read(a: PublicKey, b: DeliveryId),
        Candidates(a: Vec<u8>),
        LookUp(a: Handle),
        Gossip(a: Vec<u8>),
        Recall(a: MessageId),
        Sent(a: Ticket, b: SendResult),
        Clock(a: u64),
        Taken(a: DeliveryId),
        Restored(a: RecordKey, b: u32, c: Vec<u8>),
        Persisted(a: RecordKey, b: u32, c: bool),
        Reseed(a: [u8; 32]),
    }
}

impl Owned {
    /// See [`OwnedInput::of`].
    #[must_use]
    pub fn of(input: &Input<'_>) -> Option<Self> {
        let copy = match *input {
            Input::Datagram { link, ref bytes } => {
                return Some(Self::Datagram(link, bytes.to_vec()));
            }
            Input::Reseed(_) => return None,
            Input::Tick => Input::Tick,
            Input::Link(event) => Input::Link(event),
            Input::Command(command) => Input::Command(command),
            Input::Sent { ticket, result } => Input::Sent { ticket, result },
            Input::Clock { unix, error } => Input::Clock { unix, error },
            Input::Taken(id) => Input::Taken(id),
            Input::Restored(record) => Input::Restored(record),
            Input::Persisted { key, version, ok } => Input::Persisted { key, version, ok },
        };
        OwnedInput::of(&copy.into())?.try_into().ok()
    }

    /// See [`OwnedInput::feed`].
    pub fn feed<S: Storage, K: Keys, C: Suite>(
        &self,
        node: &mut Node<S, K, C>,
        now: Instant,
    ) -> Verdict {
        OwnedInput::from(self.clone()).feed(node, now)
    }
}
