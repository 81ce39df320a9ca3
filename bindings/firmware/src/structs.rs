//! The header's codes and structs.

use core::ffi::c_void;
use core::net::SocketAddr;

use tom_core::api::Incoming;
use tom_core::error::{Misuse, Refusal};
use tom_core::wire::MessageId;
use tom_device::{Application, Error, Page};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i32)]
pub(crate) enum Code {
    Ok = 0,
    Null = -1,
    Size = -2,
    Memory = -3,
    NotStarted = -4,
    Busy = -5,
    Clock = -6,
    Page = -7,
    Unsupported = -8,
    Storage = -9,
    NoTime = -10,
    Full = -11,
    TooLong = -12,
    Lifetime = -13,
    Recipient = -14,
}

impl Code {
    pub(crate) fn of(call: impl FnOnce() -> Result<(), Self>) -> Self {
        call().err().unwrap_or(Self::Ok)
    }
}

impl From<Error> for Code {
    fn from(error: Error) -> Self {
        match error {
            Error::Storage => Self::Storage,
            Error::Radio(_) => Self::Page,
            _ => Self::Unsupported,
        }
    }
}

impl From<Refusal> for Code {
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::NoClock => Self::NoTime,
            Refusal::Misuse(Misuse::TooLong { .. }) => Self::TooLong,
            Refusal::Misuse(Misuse::Lifetime) => Self::Lifetime,
            Refusal::Misuse(_) => Self::Recipient,
            _ => Self::Full,
        }
    }
}

/// Returns the `size` with which a struct starts, if that is enough for a `T`.
///
/// # Safety
/// The pointer is null, or its `size` can be read.
pub(crate) unsafe fn checked_size<T>(pointer: *const T) -> Result<u32, Code> {
    // SAFETY: the caller's.
    let size = *unsafe { pointer.cast::<u32>().as_ref() }.ok_or(Code::Null)?;
    (size as usize >= size_of::<T>())
        .then_some(size)
        .ok_or(Code::Size)
}

#[derive(Clone, Copy)]
#[repr(C)]
pub(crate) struct Flash {
    pub(crate) size: u32,
    pub(crate) len: u32,
    pub(crate) context: *mut c_void,
    pub(crate) read: Option<extern "C" fn(*mut c_void, u32, *mut u8, usize) -> bool>,
    pub(crate) write: Option<extern "C" fn(*mut c_void, u32, *const u8, usize) -> bool>,
    pub(crate) erase: Option<extern "C" fn(*mut c_void, u32, usize) -> bool>,
}

#[derive(Clone, Copy)]
#[repr(C)]
pub(crate) struct Callbacks {
    pub(crate) context: *mut c_void,
    pub(crate) transmit: Option<extern "C" fn(*mut c_void, *const u8, usize)>,
    pub(crate) is_clear: Option<extern "C" fn(*mut c_void) -> bool>,
    pub(crate) on_message: Option<extern "C" fn(*mut c_void, &[u8; 32], *const u8, usize)>,
    pub(crate) on_outcome: Option<extern "C" fn(*mut c_void, &[u8; 16], bool)>,
}

impl Application for Callbacks {
    fn on_message(&mut self, message: &Incoming<'_>) {
        if let Some(call) = self.on_message {
            call(
                self.context,
                message.from.as_bytes(),
                message.payload.as_ptr(),
                message.payload.len(),
            );
        }
    }

    fn on_outcome(&mut self, id: MessageId, is_proven: bool) {
        if let Some(call) = self.on_outcome {
            call(self.context, &id.0, is_proven);
        }
    }

    fn transmit(&mut self, packet: &[u8], _: Option<SocketAddr>) {
        if let Some(call) = self.transmit {
            call(self.context, packet.as_ptr(), packet.len());
        }
    }
}

#[derive(Clone, Copy)]
#[repr(C)]
pub(crate) struct Config<'a> {
    pub(crate) size: u32,
    pub(crate) sleeps: bool,
    pub(crate) unix_time: u64,
    pub(crate) slept_ms: u64,
    pub(crate) callbacks: Callbacks,
    pub(crate) secret: Option<&'a [u8; 32]>,
    pub(crate) entropy: Option<&'a [u8; 32]>,
    pub(crate) page: Option<&'a [u8; Page::LEN]>,
    pub(crate) memo: Option<&'a [u8; tom_core::radio::MEMO_LEN]>,
    pub(crate) flash: *const Flash,
}

#[derive(Clone, Copy, Default)]
#[repr(C)]
pub(crate) struct SleepFields {
    pub(crate) size: u32,
    pub(crate) listens: bool,
    pub(crate) may_power_off: bool,
    pub(crate) wake_at_ms: u64,
}

#[derive(Default)]
#[repr(C)]
pub(crate) struct PageFields {
    size: u32,
    interval_s: u32,
    recipient: [u8; 32],
    gateway_ip: [u8; 4],
    gateway_port: u16,
    preamble: u16,
    frequency_hz: u32,
    bandwidth_hz: u32,
    spreading: u8,
    coding: u8,
    power_dbm: u8,
}

impl PageFields {
    pub(crate) fn new(size: u32, page: &Page) -> Self {
        let mut fields = Self {
            size,
            interval_s: page.interval,
            recipient: *page.recipient.as_bytes(),
            ..Self::default()
        };
        if let Some(address) = page.address {
            fields.gateway_ip = address.ip().octets();
            fields.gateway_port = address.port();
        }
        if let Some(channel) = page.channel {
            fields.frequency_hz = channel.frequency;
            fields.power_dbm = channel.power;
            fields.preamble = channel.lora.preamble;
            fields.bandwidth_hz = channel.lora.bandwidth;
            fields.spreading = channel.lora.spreading;
            fields.coding = channel.lora.coding;
        }
        fields
    }
}
