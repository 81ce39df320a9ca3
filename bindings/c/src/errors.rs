//! The stable numbers of errors.

use std::ffi::{CStr, c_int};

use tom_embed::Error;

/// Success.
pub const TOM_OK: c_int = 0;
/// A required pointer is NULL.
pub const TOM_ERR_NULL: c_int = -1;
/// A time, length, flag, count or name is out of range.
pub const TOM_ERR_RANGE: c_int = -2;
/// An argument is not a valid tom1... address.
pub const TOM_ERR_ADDRESS: c_int = -3;
/// An argument is not an IPv4 or IPv6 address with a port.
pub const TOM_ERR_SOCKET_ADDRESS: c_int = -4;
/// The recipient or peer is the node itself.
pub const TOM_ERR_OWN_ADDRESS: c_int = -5;
/// The payload is longer than this node carries, or than its recipient is known to accept.
pub const TOM_ERR_TOO_LONG: c_int = -6;
/// The buffer is too short. tom_poll has written the size that it needs to `len`; a carrier needs its `longest`.
pub const TOM_ERR_SHORT_BUFFER: c_int = -7;
/// The node has no wall time; call tom_clock first.
pub const TOM_ERR_NO_CLOCK: c_int = -8;
/// Outputs are waiting; poll them, then call again.
pub const TOM_ERR_BUSY: c_int = -9;
/// A table is full; try again later.
pub const TOM_ERR_FULL: c_int = -10;
/// No unconfirmed message has this id.
pub const TOM_ERR_UNKNOWN_ID: c_int = -11;
/// The record is damaged, has expired or finds no room.
pub const TOM_ERR_BAD_RECORD: c_int = -12;
/// The node lacks TOM_DURABLE, or a record came too late. Restore records first, sorted by key.
pub const TOM_ERR_ORDER: c_int = -13;
/// Another thread is using this node.
pub const TOM_ERR_IN_USE: c_int = -14;
/// The system provides no random bytes.
pub const TOM_ERR_ENTROPY: c_int = -15;
/// A bug in libtom has stopped this node; free it.
pub const TOM_ERR_PANIC: c_int = -16;
/// The carrier is impossible, or this node cannot take it; tom_carrier_problem says why.
pub const TOM_ERR_CARRIER: c_int = -17;
/// No attached carrier has this id.
pub const TOM_ERR_UNKNOWN_CARRIER: c_int = -18;
/// The recipient's key is retired for good, since it was lost or stolen.
pub const TOM_ERR_RETIRED: c_int = -19;

pub(crate) type Result<T = c_int> = std::result::Result<T, c_int>;

pub(crate) const fn code(error: Error) -> c_int {
    match error {
        Error::Busy => TOM_ERR_BUSY,
        Error::Full => TOM_ERR_FULL,
        Error::NoClock => TOM_ERR_NO_CLOCK,
        Error::TooLong => TOM_ERR_TOO_LONG,
        Error::OwnAddress => TOM_ERR_OWN_ADDRESS,
        Error::UnknownId => TOM_ERR_UNKNOWN_ID,
        Error::BadRecord => TOM_ERR_BAD_RECORD,
        Error::Order => TOM_ERR_ORDER,
        Error::Range => TOM_ERR_RANGE,
        Error::Retired => TOM_ERR_RETIRED,
    }
}

pub(crate) fn status(result: std::result::Result<(), Error>) -> Result {
    result.map(|()| TOM_OK).map_err(code)
}

pub(crate) const fn describe(code: c_int) -> &'static CStr {
    match code {
        TOM_OK.. => c"success",
        TOM_ERR_NULL => c"a required pointer is NULL",
        TOM_ERR_RANGE => c"a time, length, flag, count or name is out of range",
        TOM_ERR_ADDRESS => c"this is not a valid tom1... address",
        TOM_ERR_SOCKET_ADDRESS => c"this is not an IPv4 or IPv6 address with a port",
        TOM_ERR_OWN_ADDRESS => c"this is the node's own address",
        TOM_ERR_TOO_LONG => c"the payload is longer than this node carries, or than its recipient is known to accept",
        TOM_ERR_SHORT_BUFFER => c"the buffer is too short; tom_poll needs TOM_LONG_BUFFER_SIZE, or more if it has written that to `len`, and a carrier needs its `longest`",
        TOM_ERR_NO_CLOCK => c"the node has no wall time; call tom_clock first",
        TOM_ERR_BUSY => c"outputs are waiting; poll them, then call again",
        TOM_ERR_FULL => c"a table is full; try again later",
        TOM_ERR_UNKNOWN_ID => c"no unconfirmed message has this id",
        TOM_ERR_BAD_RECORD => c"the record is damaged, has expired or finds no room",
        TOM_ERR_ORDER => c"records need TOM_DURABLE, and are restored first, sorted by key",
        TOM_ERR_IN_USE => c"another thread is using this node",
        TOM_ERR_ENTROPY => c"the system gives no random bytes",
        TOM_ERR_PANIC => c"a bug in libtom has stopped this node; free it",
        TOM_ERR_CARRIER => c"the carrier is impossible, or this node cannot take it; tom_carrier_problem says why",
        TOM_ERR_UNKNOWN_CARRIER => c"no attached carrier has this id",
        TOM_ERR_RETIRED => c"that key is retired for good; ask its person for a new invite",
        _ => c"unknown error",
    }
}
