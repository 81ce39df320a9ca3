//! The functions of a device that runs.

use core::mem::MaybeUninit;
use core::slice;

use tom_core::api::Outgoing;
use tom_core::identity::PublicKey;
use tom_core::radio::MEMO_LEN;
use tom_core::time::{Instant, Span};
use tom_device::{MAX_PACKET, Page, SendError, Sleep};

use crate::handle::{Call, Handle};
use crate::structs::{Code, Id, PageFields, SleepFields, checked_size};

const ADDRESS_LEN: usize = 64;

/// Where a result goes.
pub(crate) type Out<'a, T> = Option<&'a mut MaybeUninit<T>>;

#[unsafe(no_mangle)]
pub(crate) unsafe extern "C" fn tom_device_read_page(
    bytes: Option<&[u8; Page::LEN]>,
    fields: *mut PageFields,
) -> Code {
    Code::of(|| {
        let page = Page::parse(bytes.ok_or(Code::Null)?).ok_or(Code::Page)?;
        // SAFETY: the caller's.
        unsafe { PageFields::write(&page, fields) }
    })
}

#[unsafe(no_mangle)]
pub(crate) unsafe extern "C" fn tom_device_send(
    handle: *const Handle,
    now_ms: u64,
    to: Option<&[u8; 32]>,
    payload: *const u8,
    len: usize,
    lifetime_s: u32,
    id: Out<'_, Id>,
) -> Code {
    Code::of(|| {
        // SAFETY: the caller's.
        let mut call = unsafe { Call::enter(handle) }?;
        let now = call.advance_to(now_ms)?;
        let to = PublicKey::from_bytes(*to.ok_or(Code::Null)?).map_err(|_| Code::Recipient)?;
        let payload = match len {
            0 => &[],
            MAX_PACKET.. => return Err(Code::TooLong),
            _ if payload.is_null() => return Err(Code::Null),
            // SAFETY: the caller's.
            _ => unsafe { slice::from_raw_parts(payload, len) },
        };
        let lifetime = (lifetime_s > 0).then(|| Span::from_secs(lifetime_s.into()));
        let message = Outgoing::new(to, payload).lifetime(lifetime);
        let result = call.device.send(now, message, &mut call.firmware);
        if let (Ok(sent) | Err(SendError::NotStored(sent)), Some(id)) = (result, id) {
            id.write(sent.0);
        }
        match result {
            Ok(_) => Ok(()),
            Err(SendError::Refused(refusal)) => Err(refusal.into()),
            Err(_) => Err(Code::Storage),
        }
    })
}

#[unsafe(no_mangle)]
pub(crate) unsafe extern "C" fn tom_device_receive(
    handle: *const Handle,
    now_ms: u64,
    packet: *mut u8,
    len: usize,
    snr: i8,
) -> Code {
    Code::of(|| {
        // SAFETY: the caller's.
        let mut call = unsafe { Call::enter(handle) }?;
        let now = call.advance_to(now_ms)?;
        if packet.is_null() {
            return Err(Code::Null);
        }
        // SAFETY: the caller's.
        let packet = unsafe { slice::from_raw_parts_mut(packet, len) };
        call.device.receive(now, packet, snr, &mut call.firmware);
        Ok(())
    })
}

#[unsafe(no_mangle)]
pub(crate) unsafe extern "C" fn tom_device_run(
    handle: *const Handle,
    now_ms: u64,
    fields: *mut SleepFields,
) -> Code {
    Code::of(|| {
        // SAFETY: the caller's.
        let (mut call, size) = unsafe { (Call::enter(handle)?, checked_size(fields)?) };
        let now = call.advance_to(now_ms)?;
        let sleep = call.device.run(now, &mut call.firmware);
        // SAFETY: the caller's, and it is long enough.
        unsafe { finish_run(&call, sleep, size, fields) }
    })
}

/// # Safety
/// `fields` points to a whole struct.
pub(crate) unsafe fn finish_run(
    call: &Call<'_>,
    sleep: Sleep,
    size: u32,
    fields: *mut SleepFields,
) -> Result<(), Code> {
    let filled = SleepFields {
        size,
        listens: sleep.listens,
        may_power_off: sleep.may_power_off,
        wake_at_ms: sleep.wake_at.map_or(u64::MAX, Instant::as_millis),
    };
    // SAFETY: the caller's.
    unsafe { fields.write(filled) };
    if call.device.has_storage_failed() {
        Err(Code::Storage)
    } else {
        Ok(())
    }
}

#[unsafe(no_mangle)]
pub(crate) unsafe extern "C" fn tom_device_time(
    handle: *const Handle,
    now_ms: u64,
    unix_time: Out<'_, u64>,
) -> Code {
    Code::of(|| {
        // SAFETY: the caller's.
        let call = unsafe { Call::enter(handle) }?;
        let time = call.device.time(call.advance_to(now_ms)?);
        unix_time
            .ok_or(Code::Null)?
            .write(time.ok_or(Code::NoTime)?.as_secs());
        Ok(())
    })
}

#[unsafe(no_mangle)]
pub(crate) unsafe extern "C" fn tom_device_memo(
    handle: *const Handle,
    now_ms: u64,
    memo: Out<'_, [u8; MEMO_LEN]>,
) -> Code {
    Code::of(|| {
        // SAFETY: the caller's.
        let call = unsafe { Call::enter(handle) }?;
        let bytes = call.device.memo(call.advance_to(now_ms)?);
        memo.ok_or(Code::Null)?
            .write(bytes.ok_or(Code::Unsupported)?);
        Ok(())
    })
}

#[unsafe(no_mangle)]
pub(crate) unsafe extern "C" fn tom_device_address(
    handle: *const Handle,
    text: Out<'_, [u8; ADDRESS_LEN]>,
) -> Code {
    Code::of(|| {
        // SAFETY: the caller's.
        let call = unsafe { Call::enter(handle) }?;
        let address = call.device.address().to_address();
        let text = text.ok_or(Code::Null)?.write([0; ADDRESS_LEN]);
        text.iter_mut()
            .zip(address.as_str().bytes())
            .for_each(|(to, from)| *to = from);
        Ok(())
    })
}
