//! The structs that C sees. Their layouts never change.

use std::ffi::{c_char, c_int};

use socket2::SockAddrStorage;

use crate::{TOM_ADDRESS_SIZE, TOM_ID_SIZE, TOM_KEY_SIZE};

/// How tom_open sets up a node. Zero the fields that you do not set. Later releases add fields at the end.
#[repr(C)]
#[derive(Clone, Copy, Debug, Default)]
pub struct tom_options {
    /// `sizeof(tom_options)`. It may be 0 only if all other fields are.
    pub size: u32,
    /// Any of TOM_DURABLE, TOM_LEAF, TOM_SMALL, TOM_DUAL_STACK, TOM_CLOSED, TOM_NO_PUNCH, TOM_FILES and TOM_HYBRID_ONLY.
    pub flags: u32,
    /// The identity: TOM_SECRET_SIZE random bytes that you keep. With NULL it is new, and the node cannot be durable.
    pub secret: *const u8,
    /// NULL for the system's entropy, or TOM_SECRET_SIZE random bytes. They must be fresh at every start, or keys repeat.
    pub seed: *const u8,
    /// The name to claim in the open network and in invites: 1 to 32 bytes of UTF-8, without control characters.
    pub name: *const c_char,
}

/// Describes a carrier for tom_attach. Zero the fields that you do not set. Later releases add fields at the end.
#[repr(C)]
#[derive(Clone, Copy, Debug, Default)]
pub struct tom_carrier {
    /// `sizeof(tom_carrier)`. It may be 0 only if all other fields are.
    pub size: u32,
    /// TOM_CARRIER_BYTES, TOM_CARRIER_PACKETS or TOM_CARRIER_BUS.
    pub medium: u32,
    /// Any of TOM_CARRIER_METERED and TOM_CARRIER_GATEWAY.
    pub flags: u32,
    /// The longest packet in bytes: 8 to 65,535 for packets, 40 to 255 on a bus, and 0 for bytes.
    pub longest: u32,
    /// The speed. With 0 the node measures it.
    pub bytes_per_second: u32,
    /// The round trip of a short packet. It needs a speed.
    pub round_trip_ms: u32,
    /// The address "tom1..." of the only peer to accept, or NULL for whoever is at the other end.
    pub peer: *const c_char,
}

/// Describes a record. Its bytes come separately, and contain secrets.
#[repr(C)]
#[derive(Clone, Copy, Debug, Default)]
pub struct tom_record {
    /// From this time on, in seconds since 1970, you may remove the record unasked. 0 means never.
    pub expires: i64,
    /// Increases with each change of the record.
    pub version: u32,
    /// Identifies the record.
    pub key: [u8; TOM_KEY_SIZE],
}

/// One thing for you to do. Fields that its kind does not use are zero.
#[repr(C)]
#[derive(Debug)]
pub struct tom_output {
    /// A TOM_OUT_ number.
    pub kind: c_int,
    /// A TOM_EVENT_ number. For a message, it is 0 or the `number` of its port from the request `open_port`.
    pub event: c_int,
    /// A number whose meaning depends on `kind` and `event`.
    pub value: c_int,
    /// The length of `to`.
    pub to_len: u32,
    /// A packet's destination.
    pub to: SockAddrStorage,
    /// The record to store or forget.
    pub record: tom_record,
    /// A message's id.
    pub id: [u8; TOM_ID_SIZE],
    /// The other node's address.
    pub peer: [c_char; TOM_ADDRESS_SIZE],
    /// The number of bytes written to the buffer.
    pub len: usize,
}

impl Default for tom_output {
    fn default() -> Self {
        Self {
            kind: 0,
            event: 0,
            value: 0,
            to_len: 0,
            to: SockAddrStorage::zeroed(),
            record: tom_record::default(),
            id: [0; TOM_ID_SIZE],
            peer: [0; TOM_ADDRESS_SIZE],
            len: 0,
        }
    }
}

/// What a node has done for others, and they for it. Amounts are in units of 64 bytes, and halve in 11 hours.
#[repr(C)]
#[derive(Clone, Copy, Debug, Default)]
pub struct tom_score_report {
    /// What the node forwarded or held for others.
    pub given: u32,
    /// What others forwarded or held for the node.
    pub taken: u32,
    /// From -100, if the node only takes, to 100, if it only gives.
    pub balance: c_int,
    /// The share, in percent, that neighbours give the node when they are short of room. -1 until one has said so.
    pub standing: c_int,
    /// Whether most neighbours still charge the node together with its address block.
    pub probation: bool,
}
