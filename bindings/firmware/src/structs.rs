//! The header's codes and structs.

use core::ffi::c_void;
use core::net::SocketAddr;

use tom_core::api::Incoming;
use tom_core::error::{Misuse, Refusal};
use tom_core::wire::MessageId;
use tom_device::{Application, Error, Host, Page};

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
    Secret = -15,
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
            Error::BlankSecret => Self::Secret,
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

/// Copies a struct that starts with its `size`.
///
/// # Safety
/// The pointer is null, or points to as many bytes as its `size` says.
pub(crate) unsafe fn read_sized<T>(pointer: *const T) -> Result<T, Code> {
    // SAFETY: the caller's, and it is long enough.
    unsafe { checked_size(pointer).map(|_| pointer.read()) }
}

/// A message's id, which is the same at both ends.
pub(crate) type Id = [u8; 16];

#[derive(Clone, Copy)]
#[repr(C)]
pub(crate) struct SizedFlash {
    pub(crate) flash: Flash,
    pub(crate) write_len: u32,
    pub(crate) erase_len: u32,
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
    pub(crate) on_outcome: Option<extern "C" fn(*mut c_void, &Id, bool)>,
}

pub(crate) type OnCommand = Option<extern "C" fn(*mut c_void, &Command<'_>)>;

#[repr(C)]
pub(crate) struct Command<'a> {
    pub(crate) size: u32,
    pub(crate) is_repeat: bool,
    pub(crate) from: &'a [u8; 32],
    pub(crate) id: &'a Id,
    pub(crate) payload: *const u8,
    pub(crate) len: usize,
}

/// All that the library calls.
#[derive(Clone, Copy)]
pub(crate) struct Firmware {
    pub(crate) callbacks: Callbacks,
    pub(crate) on_command: OnCommand,
}

impl Firmware {
    fn hand_over(&self, message: &Incoming<'_>, is_repeat: bool) {
        let command = Command {
            size: size_of::<Command<'_>>() as u32,
            is_repeat,
            from: message.from.as_bytes(),
            id: &message.id.id_bytes(),
            payload: message.payload.as_ptr(),
            len: message.payload.len(),
        };
        let context = self.callbacks.context;
        if let Some(call) = self.on_command {
            call(context, &command);
        } else if let Some(call) = self.callbacks.on_message {
            call(context, command.from, command.payload, command.len);
        }
    }
}

impl Application for Firmware {
    fn on_message(&mut self, message: &Incoming<'_>) {
        self.hand_over(message, false);
    }

    fn on_repeated_message(&mut self, message: &Incoming<'_>) {
        self.hand_over(message, true);
    }

    fn on_outcome(&mut self, id: MessageId, is_proven: bool) {
        if let Some(call) = self.callbacks.on_outcome {
            call(self.callbacks.context, &id.0, is_proven);
        }
    }

    fn transmit(&mut self, packet: &[u8], _: Option<SocketAddr>) {
        if let Some(call) = self.callbacks.transmit {
            call(self.callbacks.context, packet.as_ptr(), packet.len());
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
    pub(crate) flash: *const SizedFlash,
    pub(crate) on_command: OnCommand,
    /// A `bool`.
    pub(crate) only_owner: u8,
}

#[derive(Clone, Copy, Default)]
#[repr(C)]
pub(crate) struct SleepFields {
    pub(crate) size: u32,
    pub(crate) listens: bool,
    pub(crate) may_power_off: bool,
    pub(crate) wake_at_ms: u64,
}

#[repr(C)]
pub(crate) struct PageFields {
    size: u32,
    interval_s: u32,
    pub(crate) recipient: [u8; 32],
    gateway_ip: [u8; 4],
    pub(crate) gateway_port: u16,
    preamble: u16,
    frequency_hz: u32,
    bandwidth_hz: u32,
    spreading: u8,
    coding: u8,
    power_dbm: u8,
    pub(crate) gateway_host: [u8; Host::LONGEST + 1],
}

impl PageFields {
    /// # Safety
    /// The pointer is null, or points to as many bytes as its `size` says.
    pub(crate) unsafe fn write(page: &Page, to: *mut Self) -> Result<(), Code> {
        // SAFETY: the caller's.
        let size = unsafe { checked_size(to) }?;
        // SAFETY: the caller's, and it is long enough.
        unsafe { to.write(Self::new(size, page)) };
        Ok(())
    }

    fn new(size: u32, page: &Page) -> Self {
        // SAFETY: it has only numbers.
        let mut fields: Self = unsafe { core::mem::zeroed() };
        fields.size = size;
        fields.interval_s = page.interval;
        fields.recipient = *page.recipient.as_bytes();
        if let Some(host) = &page.host {
            fields.gateway_host[..Host::LONGEST].copy_from_slice(host.padded());
        }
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
