//! Sizes, flags, and the stable numbers of outputs, events, states and roles.

use std::ffi::c_int;

/// The size of an address "tom1...", with its NUL.
pub const TOM_ADDRESS_SIZE: usize = 64;
/// The size of an identity's secret, and of a seed.
pub const TOM_SECRET_SIZE: usize = 32;
/// The size of a message's id, which is the same at both ends. In JSON it is these bytes in hexadecimal.
pub const TOM_ID_SIZE: usize = 16;
/// The size of a record's key.
pub const TOM_KEY_SIZE: usize = 17;
/// The longest payload that fits in one packet, and so needs no recipient or relay that carries long messages.
pub const TOM_MAX_PAYLOAD: usize = 1066;
/// A buffer of this size holds any packet. It is too short for tom_poll.
pub const TOM_BUFFER_SIZE: usize = 4096;
/// The longest payload of a message.
pub const TOM_MAX_LONG_PAYLOAD: usize = 65399;
/// A buffer of this size holds any packet, payload or record.
pub const TOM_LONG_BUFFER_SIZE: usize = 81920;

/// Flag: keep records, so that messages, sessions and contacts survive a restart.
pub const TOM_DURABLE: u32 = 1;
/// Flag: join the open network through the peers. That is the default.
pub const TOM_OPEN: u32 = 2;
/// Flag: never forward for others.
pub const TOM_LEAF: u32 = 4;
/// Flag: punch holes through NATs. That is the default, and reveals the outside address to contacts.
pub const TOM_PUNCH: u32 = 8;
/// Flag: allow 16 links and 128 unsettled messages instead of 256 and 1,024.
pub const TOM_SMALL: u32 = 16;
/// Flag: the socket is AF_INET6, so IPv4 destinations come as mapped addresses.
pub const TOM_DUAL_STACK: u32 = 32;
/// Flag: stay out of the open network.
pub const TOM_CLOSED: u32 = 64;
/// Flag: punch no holes through NATs.
pub const TOM_NO_PUNCH: u32 = 128;
/// Flag: send and receive files. tom_tick then reads and writes them, a megabyte at a time.
pub const TOM_FILES: u32 = 256;
/// Flag: send and take only messages with hybrid encryption. Otherwise the node prefers it.
pub const TOM_HYBRID_ONLY: u32 = 512;

/// Medium: a byte stream between two nodes, such as a serial line. It may damage and lose bytes.
pub const TOM_CARRIER_BYTES: u32 = 0;
/// Medium: whole packets between two nodes, such as Bluetooth's. It may lose, repeat and reorder them.
pub const TOM_CARRIER_PACKETS: u32 = 1;
/// Medium: one that several nodes share, such as RS-485. It needs a speed, and a node can have only one.
pub const TOM_CARRIER_BUS: u32 = 2;
/// Flag of a carrier: its bytes cost money or energy, so it is silent at rest. It needs a speed.
pub const TOM_CARRIER_METERED: u32 = 1;
/// Flag of a bus: this node connects it to its other links.
pub const TOM_CARRIER_GATEWAY: u32 = 2;

/// Send the buffer to `to` as one UDP packet. A failure counts as packet loss.
pub const TOM_OUT_PACKET: c_int = 1;
/// The buffer holds message `id` from `peer`. Call tom_done. `value` is 1 in a session, 0 for a 0-RTT message.
pub const TOM_OUT_MESSAGE: c_int = 2;
/// Something happened: see `event`.
pub const TOM_OUT_EVENT: c_int = 3;
/// Store `record` and the buffer durably, replacing any record with that key. Then call tom_stored.
pub const TOM_OUT_STORE: c_int = 4;
/// Remove the record with the key in `record`, if it exists.
pub const TOM_OUT_FORGET: c_int = 5;
/// The buffer holds the reply to request `value` of tom_call, as JSON. A NUL follows its `len` bytes.
pub const TOM_OUT_REPLY: c_int = 6;
/// The buffer holds an event that has no TOM_EVENT_ number, as JSON. A NUL follows its `len` bytes.
pub const TOM_OUT_NOTICE: c_int = 7;
/// The buffer holds a broadcast, which the neighbour `peer` has forwarded. Its origin is not authenticated.
pub const TOM_OUT_BROADCAST: c_int = 8;

/// Your message `id` has reached the TOM_STATE_ in `value`.
pub const TOM_EVENT_STATE: c_int = 1;
/// `value` holders store your message `id`. This does not prove delivery.
pub const TOM_EVENT_KEPT: c_int = 2;
/// A session with `peer` is ready.
pub const TOM_EVENT_SESSION: c_int = 3;
/// A message was sealed to the identity key of `peer`, although it has published prekeys before.
pub const TOM_EVENT_NO_PREKEY: c_int = 4;
/// There is a link with `peer`.
pub const TOM_EVENT_NEIGHBOUR: c_int = 5;
/// The link with `peer` is gone.
pub const TOM_EVENT_NEIGHBOUR_GONE: c_int = 6;
/// `peer` speaks protocol version `value`, so its link is closed.
pub const TOM_EVENT_INCOMPATIBLE: c_int = 7;
/// `peer` reports that another node uses this node's secret.
pub const TOM_EVENT_TWIN: c_int = 8;
/// An internal check failed, and an input was dropped. Please report this.
pub const TOM_EVENT_BUG: c_int = 9;
/// This node now has the TOM_ROLE_ in `value`.
pub const TOM_EVENT_ROLE: c_int = 10;

/// No link has taken the message yet.
pub const TOM_STATE_PENDING: c_int = 0;
/// A link has taken the message.
pub const TOM_STATE_SENT: c_int = 1;
/// A relay has accepted the message.
pub const TOM_STATE_RELAYED: c_int = 2;
/// A relay claims to have passed the message to the recipient.
pub const TOM_STATE_PASSED: c_int = 3;
/// The recipient's proof has come back.
pub const TOM_STATE_DELIVERED: c_int = 4;
/// The recipient says that the message was read.
pub const TOM_STATE_READ: c_int = 5;
/// No proof came within the lifetime plus five minutes. A late proof still marks the message as delivered.
pub const TOM_STATE_EXPIRED: c_int = 6;

/// The node sends and receives.
pub const TOM_ROLE_CLIENT: c_int = 0;
/// The node is in the ring, and remembers the identities next to it.
pub const TOM_ROLE_OBSERVER: c_int = 1;
/// The node has forwarded or held a message for others.
pub const TOM_ROLE_RELAY: c_int = 2;
/// The node has helped a newcomer to join.
pub const TOM_ROLE_GUARDIAN: c_int = 3;
/// The node was chosen to audit a relay.
pub const TOM_ROLE_VALIDATOR: c_int = 4;
