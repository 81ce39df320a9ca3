//! The exported functions. Their comments become the header's.

use std::ffi::{c_char, c_int, c_void};
use std::ptr;

use tom_core::api::Outgoing;
use tom_core::time::Span;
use tom_embed::tom_engine::{CarrierId, StoreKey};

use crate::addresses::{socket_addresses, split_peer};
use crate::border::{
    array, buffer, create, instant, millis, place, read_growing, read_record, socket_address, text,
    with,
};
use crate::carrier::carrier_code;
use crate::errors::*;
use crate::node::guarded;
use crate::output::request_number;
use crate::{
    TOM_ID_SIZE, tom_carrier, tom_node, tom_options, tom_output, tom_record, tom_score_report,
};

/// Makes a node and writes it to `*node`, or NULL on failure. Call tom_clock next.
///
/// With NULL or zeroed options it is a full member, like `tom node`: it joins the open network, punches holes
/// through NATs, remembers its contacts, carries long messages and prefers post-quantum encryption.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_open(
    node: *mut *mut tom_node,
    now: i64,
    options: *const tom_options,
) -> c_int {
    // SAFETY: the crate's contract.
    unsafe {
        create(node, || {
            let options = read_growing(options)?;
            let (secret, seed) = (array(options.secret), array(options.seed));
            tom_node::new(
                instant(now)?,
                options.flags,
                text(options.name).ok(),
                secret,
                seed,
            )
        })
    }
}

/// Like tom_open, with three fields of tom_options as arguments.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_new(
    node: *mut *mut tom_node,
    now: i64,
    flags: u32,
    secret: *const u8,
    seed: *const u8,
) -> c_int {
    let options = tom_options {
        size: size_of::<tom_options>() as u32,
        flags,
        secret,
        seed,
        name: ptr::null(),
    };
    // SAFETY: the crate's contract.
    unsafe { tom_open(node, now, &raw const options) }
}

/// Frees a node. No other call on it may be running or follow. NULL is ignored.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_free(node: *mut tom_node) {
    if !node.is_null() {
        // SAFETY: it came from `create`, and nobody uses it any more.
        let node = unsafe { Box::from_raw(node) };
        let _nobody_to_tell = guarded(|| {
            drop(node);
            Ok(())
        });
    }
}

/// The node's address "tom1...", valid until tom_free. Returns NULL for NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_address(node: *const tom_node) -> *const c_char {
    // SAFETY: the crate's contract.
    unsafe { node.as_ref() }.map_or(ptr::null(), |node| node.address.as_ptr())
}

/// Sets wall time, in milliseconds since 1970. Call it first, and then about once a minute.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_clock(node: *mut tom_node, now: i64, unix_ms: i64) -> c_int {
    // SAFETY: the crate's contract.
    unsafe {
        with(node, |node| {
            status(node.engine.clock(instant(now)?, millis(unix_ms)?))
        })
    }
}

/// Stays linked with a peer: "tom1...@IP:PORT", with up to eight `IP:PORT` or `[IPv6]:PORT` between commas.
/// Call it again to change the addresses. Host names are not resolved.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_peer(node: *mut tom_node, now: i64, peer: *const c_char) -> c_int {
    // SAFETY: the crate's contract.
    unsafe {
        with(node, |node| {
            let (address, places) = split_peer(text(peer)?);
            let (peer, places) = (node.addresses.key(address)?, socket_addresses(places)?);
            status(node.engine.peer(instant(now)?, &peer, &places))
        })
    }
}

/// Sets where contacts may dial this node: up to eight `IP:PORT` between commas, or "" for none.
/// Only a node that advertises a loopback address dials those of its contacts.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_advertise(
    node: *mut tom_node,
    now: i64,
    places: *const c_char,
) -> c_int {
    // SAFETY: the crate's contract.
    unsafe {
        with(node, |node| {
            let places = match text(places)? {
                [] => Vec::new(),
                list => socket_addresses(list)?,
            };
            status(node.engine.advertise(instant(now)?, &places))
        })
    }
}

/// Takes a UDP packet, and the `struct sockaddr` that recvfrom gave for it. The packet is overwritten.
/// Its contents never cause an error.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_packet(
    node: *mut tom_node,
    now: i64,
    data: *mut c_void,
    len: usize,
    from: *const c_void,
    from_len: usize,
) -> c_int {
    // SAFETY: the crate's contract.
    unsafe {
        with(node, |node| {
            let (bytes, from) = (buffer(data, len)?.as_mut(), socket_address(from, from_len)?);
            status(node.engine.packet(instant(now)?, from, bytes))
        })
    }
}

/// Starts to run a carrier, and writes its id to `*id`. NULL describes a byte stream of unknown speed.
///
/// The node frames, repairs, authenticates and paces. The link comes up by itself, also after either end has restarted.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_attach(
    node: *mut tom_node,
    now: i64,
    carrier: *const tom_carrier,
    id: *mut u32,
) -> c_int {
    // SAFETY: the crate's contract.
    unsafe {
        with(node, |node| {
            let (carrier, id) = (read_growing(carrier)?, place(id)?);
            let attached = node.attach(instant(now)?, &carrier, text(carrier.peer).ok())?;
            id.write(attached.0);
            Ok(TOM_OK)
        })
    }
}

/// Says why tom_attach last returned TOM_ERR_CARRIER. The text is never NULL, and valid until tom_attach or tom_free.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_carrier_problem(node: *const tom_node) -> *const c_char {
    // SAFETY: the crate's contract.
    let node = unsafe { node.as_ref() }.ok_or(TOM_ERR_NULL);
    let problem = node.and_then(|node| node.enter(|node| Ok(node.carrier_problem.as_ptr())));
    problem.unwrap_or_else(|error| describe(error).as_ptr())
}

/// Takes what carrier `id` has received: one packet, or the bytes of a stream or a bus in any split.
/// Their contents never cause an error.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_carrier_input(
    node: *mut tom_node,
    now: i64,
    id: u32,
    data: *const c_void,
    len: usize,
) -> c_int {
    // SAFETY: the crate's contract.
    unsafe {
        with(node, |node| {
            let (now, bytes) = (instant(now)?, buffer(data, len)?.as_ref());
            let taken = node.engine.carrier_input(now, CarrierId(id), bytes);
            taken.map(|()| TOM_OK).map_err(carrier_code)
        })
    }
}

/// Writes what carrier `id` must send next to `data`. Returns its length, or 0 if there is nothing now.
///
/// Call it after polling, while the medium is free, until it returns 0. Then poll again.
/// `size` is at least the carrier's `longest`, or 1 for a byte stream.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_carrier_output(
    node: *mut tom_node,
    now: i64,
    id: u32,
    data: *mut c_void,
    size: usize,
) -> c_int {
    // SAFETY: the crate's contract.
    unsafe {
        with(node, |node| {
            let (now, data) = (instant(now)?, buffer(data, size)?.cast::<u8>().as_ptr());
            let output = node.engine.carrier_output(now, CarrierId(id), size);
            let bytes = output.map_err(carrier_code)?.unwrap_or_default();
            data.copy_from(bytes.as_ptr(), bytes.len());
            bytes.len().try_into().map_err(|_| TOM_ERR_RANGE)
        })
    }
}

/// Ends carrier `id` and its links. Messages wait for another way.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_detach(node: *mut tom_node, now: i64, id: u32) -> c_int {
    // SAFETY: the crate's contract.
    unsafe {
        with(node, |node| {
            let detached = node.engine.detach(instant(now)?, CarrierId(id));
            detached.map(|()| TOM_OK).map_err(carrier_code)
        })
    }
}

/// Runs due timers. Extra calls are harmless.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_tick(node: *mut tom_node, now: i64) -> c_int {
    // SAFETY: the crate's contract.
    unsafe { with(node, |node| status(node.engine.tick(instant(now)?))) }
}

/// Tells the linked nodes that this one stops. Poll before and after it, and then call tom_free.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_announce_stop(node: *mut tom_node, now: i64) -> c_int {
    // SAFETY: the crate's contract.
    unsafe {
        with(node, |node| {
            status(node.engine.announce_stop(instant(now)?))
        })
    }
}

/// The `now` at which tom_tick is due, or INT64_MAX if no timer runs. It may be past. Call it after polling.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_deadline(node: *mut tom_node) -> i64 {
    // SAFETY: the crate's contract.
    unsafe {
        with(node, |node| {
            let due = node
                .engine
                .deadline()
                .and_then(|at| at.as_millis().try_into().ok());
            Ok(due.unwrap_or(i64::MAX))
        })
    }
}

/// Writes the next output to `out`, and its bytes to `data`. Returns its kind, or 0 if none is left. Poll until
/// then before you sleep.
///
/// `size` is at least TOM_LONG_BUFFER_SIZE. JSON can need more: after TOM_ERR_SHORT_BUFFER the output waits until you
/// call again with `out->len` bytes.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_poll(
    node: *mut tom_node,
    out: *mut tom_output,
    data: *mut c_void,
    size: usize,
) -> c_int {
    // SAFETY: the crate's contract.
    unsafe {
        with(node, |node| {
            let out = place(out)?.write(tom_output::default());
            let data = buffer(data, size)?.cast::<u8>().as_ptr();
            let bytes = node.poll(out, size)?;
            data.copy_from(bytes.as_ptr(), bytes.len());
            Ok(out.kind)
        })
    }
}

/// Queues a message for the address `to`, of which "@..." is ignored. TOM_EVENT_STATE reports its progress.
///
/// `lifetime` is in seconds, up to 86,100; 0 selects that. Unless `id` is NULL, it receives TOM_ID_SIZE bytes.
/// On a durable node the message is neither safe nor sent until you have stored its record.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_send(
    node: *mut tom_node,
    now: i64,
    to: *const c_char,
    data: *const c_void,
    len: usize,
    lifetime: u32,
    id: *mut u8,
) -> c_int {
    // SAFETY: the crate's contract.
    unsafe {
        with(node, |node| {
            let (to, payload) = (node.addresses.key(text(to)?)?, buffer(data, len)?.as_ref());
            let lifetime = (lifetime > 0).then(|| Span::from_secs(lifetime.into()));
            let message = Outgoing::new(to, payload).lifetime(lifetime);
            let sent = node.engine.send(instant(now)?, message).map_err(code)?;
            if let Ok(id) = place(id.cast::<[u8; TOM_ID_SIZE]>()) {
                id.write(sent);
            }
            Ok(TOM_OK)
        })
    }
}

/// Starts a request that is given as JSON, such as `{"do":"invite"}`. README.md lists them.
///
/// One TOM_OUT_REPLY follows, even if the text is invalid. Unless `request` is NULL, it receives that output's
/// `value`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_call(
    node: *mut tom_node,
    now: i64,
    json: *const c_char,
    request: *mut c_int,
) -> c_int {
    // SAFETY: the crate's contract.
    unsafe {
        with(node, |node| {
            let id = node.engine.call(instant(now)?, text(json)?).map_err(code)?;
            if let Ok(request) = place(request) {
                request.write(request_number(id));
            }
            Ok(TOM_OK)
        })
    }
}

/// Confirms that you have safely received the message `id`. The sender then gets its proof.
/// A durable node instead sends the proof once the record is stored, and repeats unconfirmed messages at a restart.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_done(node: *mut tom_node, now: i64, id: *const u8) -> c_int {
    // SAFETY: the crate's contract.
    unsafe {
        with(node, |node| {
            let id = array(id).ok_or(TOM_ERR_NULL)?;
            status(node.engine.done(instant(now)?, *id))
        })
    }
}

/// Says whether the message `id` came with hybrid encryption, which stays secret against a quantum computer.
/// Call it before tom_done. The request `path` says the same of your own messages.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_is_hybrid(
    node: *mut tom_node,
    id: *const u8,
    is_hybrid: *mut bool,
) -> c_int {
    // SAFETY: the crate's contract.
    unsafe {
        with(node, |node| {
            let id = array(id).ok_or(TOM_ERR_NULL)?;
            let is_hybrid = is_hybrid.as_mut().ok_or(TOM_ERR_NULL)?;
            let protection = node.engine.protection(*id).ok_or(TOM_ERR_UNKNOWN_ID)?;
            *is_hybrid = protection == tom_core::api::Protection::Hybrid;
            Ok(TOM_OK)
        })
    }
}

/// Answers TOM_OUT_STORE. `ok` says that the record would survive a power cut. If not, it is offered again.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_stored(
    node: *mut tom_node,
    now: i64,
    record: *const tom_record,
    ok: bool,
) -> c_int {
    // SAFETY: the crate's contract.
    unsafe {
        with(node, |node| {
            let record = read_record(record)?;
            let key = StoreKey(record.key);
            status(node.engine.stored(instant(now)?, key, record.version, ok))
        })
    }
}

/// Restores a stored record. Restore all records right after tom_clock, sorted by key as memcmp does.
/// After TOM_ERR_BAD_RECORD, go on with the next.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_restore(
    node: *mut tom_node,
    now: i64,
    record: *const tom_record,
    data: *const c_void,
    len: usize,
) -> c_int {
    // SAFETY: the crate's contract.
    unsafe {
        with(node, |node| {
            let record = read_record(record)?;
            let (key, bytes) = (StoreKey(record.key), buffer(data, len)?.as_ref());
            status(
                node.engine
                    .restore(instant(now)?, key, record.version, bytes),
            )
        })
    }
}

/// The TOM_ROLE_ that the open network has recently given this node.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_role(node: *mut tom_node) -> c_int {
    // SAFETY: the crate's contract.
    unsafe { with(node, |node| Ok(node.engine.role().code().into())) }
}

/// Writes the node's score to `out`. Only a node in the open network earns one.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn tom_score(node: *mut tom_node, out: *mut tom_score_report) -> c_int {
    // SAFETY: the crate's contract.
    unsafe {
        with(node, |node| {
            let score = node.engine.score();
            place(out)?.write(tom_score_report {
                given: score.given,
                taken: score.taken,
                balance: score.balance.into(),
                standing: score.standing.map_or(-1, c_int::from),
                probation: score.probation,
            });
            Ok(TOM_OK)
        })
    }
}

/// Describes a result. The text is static and never NULL.
#[unsafe(no_mangle)]
pub extern "C" fn tom_strerror(result: c_int) -> *const c_char {
    describe(result).as_ptr()
}
