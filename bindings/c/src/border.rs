//! Turns C's arguments into Rust's. Each unsafe function here relies on the crate's contract.

use std::ffi::{CStr, c_char, c_int, c_void};
use std::mem::MaybeUninit;
use std::net::SocketAddr;
use std::ptr::{self, NonNull};

use socket2::{SockAddr, SockAddrStorage};
use tom_core::time::Instant;

use crate::errors::*;
use crate::node::{State, guarded};
use crate::{tom_carrier, tom_node, tom_options, tom_record};

/// Runs a call on a node, and returns its result or its error's number.
pub(crate) unsafe fn with<T: From<c_int>>(
    node: *mut tom_node,
    call: impl FnOnce(&mut State) -> Result<T>,
) -> T {
    // SAFETY: the node is null or alive.
    let node = unsafe { node.as_ref() }.ok_or(TOM_ERR_NULL);
    node.and_then(|node| node.enter(call))
        .unwrap_or_else(T::from)
}

/// Writes a new node to `*node`, or null on failure.
pub(crate) unsafe fn create(
    node: *mut *mut tom_node,
    make: impl FnOnce() -> Result<tom_node>,
) -> c_int {
    let made = guarded(|| {
        // SAFETY: it is null or writable.
        let node = unsafe { place(node) }?.write(ptr::null_mut());
        *node = Box::into_raw(Box::new(make()?));
        Ok(())
    });
    made.err().unwrap_or(TOM_OK)
}

pub(crate) fn millis(time: i64) -> Result<u64> {
    time.try_into().map_err(|_| TOM_ERR_RANGE)
}

pub(crate) fn instant(now: i64) -> Result<Instant> {
    millis(now).map(Instant::from_millis)
}

/// A buffer, which may be null if it is empty. A negative length that was cast to `size_t` is refused.
pub(crate) fn buffer(data: *const c_void, len: usize) -> Result<NonNull<[u8]>> {
    isize::try_from(len).map_err(|_| TOM_ERR_RANGE)?;
    let data = NonNull::new(data.cast_mut().cast()).or((len == 0).then(NonNull::dangling));
    Ok(NonNull::slice_from_raw_parts(
        data.ok_or(TOM_ERR_NULL)?,
        len,
    ))
}

/// A place for a result, which need not be initialised.
pub(crate) unsafe fn place<'a, T>(out: *mut T) -> Result<&'a mut MaybeUninit<T>> {
    // SAFETY: it is null or writable.
    unsafe { out.cast::<MaybeUninit<T>>().as_mut() }.ok_or(TOM_ERR_NULL)
}

pub(crate) unsafe fn array<'a, const N: usize>(data: *const u8) -> Option<&'a [u8; N]> {
    // SAFETY: it is null or has `N` bytes.
    unsafe { data.cast::<[u8; N]>().as_ref() }
}

pub(crate) unsafe fn text<'a>(text: *const c_char) -> Result<&'a [u8]> {
    if text.is_null() {
        return Err(TOM_ERR_NULL);
    }
    // SAFETY: it ends with a NUL.
    Ok(unsafe { CStr::from_ptr(text) }.to_bytes())
}

pub(crate) unsafe fn read_record(record: *const tom_record) -> Result<tom_record> {
    // SAFETY: it is null or readable.
    unsafe { record.as_ref() }.copied().ok_or(TOM_ERR_NULL)
}

/// A struct that begins with its size, and has no padding.
pub(crate) trait Growing: Default {}

impl Growing for tom_options {}
impl Growing for tom_carrier {}

/// A program with a later header passes a longer struct. It is refused only if it sets a field that is unknown here.
pub(crate) unsafe fn read_growing<T: Growing>(options: *const T) -> Result<T> {
    /// A larger size comes from a struct that was not initialised.
    const LARGEST: usize = 1_024;
    if options.is_null() {
        return Ok(T::default());
    }
    let known_size = size_of::<T>();
    // SAFETY: every release's struct begins with its size.
    let (size, must_be_zero) = match unsafe { options.cast::<u32>().read() } as usize {
        0 => (known_size, 0..),
        size if (known_size..=LARGEST).contains(&size) => (size, known_size..),
        _ => return Err(TOM_ERR_RANGE),
    };
    // SAFETY: it has `size` bytes, and no padding.
    let (bytes, known) = unsafe { (buffer(options.cast(), size)?.as_ref(), options.read()) };
    let is_understood = bytes[must_be_zero].iter().all(|byte| *byte == 0);
    is_understood.then_some(known).ok_or(TOM_ERR_RANGE)
}

pub(crate) unsafe fn socket_address(from: *const c_void, len: usize) -> Result<SocketAddr> {
    if from.is_null() {
        return Err(TOM_ERR_NULL);
    }
    if len > size_of::<SockAddrStorage>() {
        return Err(TOM_ERR_SOCKET_ADDRESS);
    }
    let mut storage = SockAddrStorage::zeroed();
    // SAFETY: both sides have `len` bytes. The rest is zero, so it can be read as any family.
    let addr = unsafe {
        (&raw mut storage).cast::<u8>().copy_from(from.cast(), len);
        SockAddr::new(storage, len as _)
    };
    let is_whole = |addr: &SocketAddr| SockAddr::from(*addr).len() as usize <= len;
    addr.as_socket()
        .filter(is_whole)
        .ok_or(TOM_ERR_SOCKET_ADDRESS)
}
