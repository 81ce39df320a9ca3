//! The functions for a device that its owner can move.

use core::mem::MaybeUninit;
use core::slice;

use tom_device::{Change, Page, Pages};

use crate::calls::{Out, finish_run};
use crate::handle::{Call, Handle, Link};
use crate::start::Device;
use crate::structs::{Code, Command, PageFields, SleepFields, checked_size};

/// What the header promises.
const MEMORY: usize = 1_024;
const _: () = assert!(size_of::<Kept>() <= MEMORY && align_of::<Kept>() <= 8);

#[repr(C)]
pub(crate) struct Kept {
    /// As in a device's handle.
    mark: usize,
    pages: Pages,
}

/// # Safety
/// The pointer is null, or points to memory that only this library has changed since its start.
unsafe fn entered<'a>(kept: *mut Kept) -> Result<&'a mut Pages, Code> {
    if kept.is_null() {
        return Err(Code::Null);
    }
    // SAFETY: the caller's, and it is aligned.
    if !kept.is_aligned() || unsafe { (*kept).mark } != !kept.addr() {
        return Err(Code::NotStarted);
    }
    // SAFETY: the mark shows that a start has written it.
    Ok(unsafe { &mut (*kept).pages })
}

#[unsafe(no_mangle)]
pub(crate) unsafe extern "C" fn tom_device_pages_start(
    kept: *mut Kept,
    page: *const u8,
    len: usize,
) -> Code {
    Code::of(|| {
        if kept.is_null() || page.is_null() {
            return Err(Code::Null);
        }
        kept.is_aligned().then_some(()).ok_or(Code::Memory)?;
        // SAFETY: the caller's.
        let bytes = unsafe { slice::from_raw_parts(page, len) };
        let pages = Pages::new(Page::read(bytes).ok_or(Code::Page)?);
        let mark = !kept.addr();
        // SAFETY: the header's type is large enough.
        unsafe { kept.write(Kept { mark, pages }) };
        Ok(())
    })
}

#[unsafe(no_mangle)]
pub(crate) unsafe extern "C" fn tom_device_pages_offer(
    kept: *mut Kept,
    command: Option<&Command<'_>>,
) -> bool {
    // SAFETY: the caller's.
    let (Ok(pages), Some(command)) = (unsafe { entered(kept) }, command) else {
        return false;
    };
    // SAFETY: the library has lent it to the callback.
    let payload = unsafe { slice::from_raw_parts(command.payload, command.len) };
    pages.offer_bytes(command.from, payload)
}

#[unsafe(no_mangle)]
pub(crate) unsafe extern "C" fn tom_device_pages_run(
    kept: *mut Kept,
    handle: *const Handle,
    now_ms: u64,
    fields: *mut SleepFields,
    change: Out<'_, i32>,
) -> Code {
    Code::of(|| {
        // SAFETY: the caller's.
        let (mut call, size) = unsafe { (Call::enter(handle)?, checked_size(fields)?) };
        let (now, change) = (call.advance_to(now_ms)?, change.ok_or(Code::Null)?);
        // SAFETY: the caller's. A callback may offer a page, so nothing is borrowed across one.
        unsafe { entered(kept) }?;
        let sleep = call.device.run(now, &mut call.firmware);
        // SAFETY: as before.
        let pages = unsafe { entered(kept) }?;
        let device = core::ptr::from_mut(call.device).cast::<()>();
        let (sleep, changed) = match call.link {
            #[cfg(feature = "udp")]
            // SAFETY: the link says which type the device has, and the call has borrowed it.
            Link::Udp => unsafe {
                pages.review(
                    &mut *device.cast::<Device<tom_device::Uplink>>(),
                    now,
                    sleep,
                )
            },
            #[cfg(feature = "radio")]
            // SAFETY: as for the other link.
            Link::Radio => unsafe {
                pages.review(&mut *device.cast::<Device<tom_device::Air>>(), now, sleep)
            },
        };
        change.write(match changed {
            Some(Change::Moved) => 1,
            Some(Change::Kept) => 2,
            Some(Change::Reverted) => 3,
            Some(Change::Refused) => 4,
            Some(_) | None => 0,
        });
        // SAFETY: the caller's, and it is long enough.
        unsafe { finish_run(&call, sleep, size, fields) }
    })
}

#[unsafe(no_mangle)]
pub(crate) unsafe extern "C" fn tom_device_pages_current(
    kept: *mut Kept,
    fields: *mut PageFields,
    bytes: Option<&mut MaybeUninit<[u8; Page::LONG_LEN]>>,
) -> Code {
    Code::of(|| {
        // SAFETY: the caller's.
        let page = unsafe { entered(kept) }?.current();
        if let Some(bytes) = bytes {
            page.write(bytes.write([0; _]));
        }
        if fields.is_null() {
            return Ok(());
        }
        // SAFETY: the caller's.
        unsafe { PageFields::write(page, fields) }
    })
}
