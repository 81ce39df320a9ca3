//! What lies at the start of a device's memory, and the checks that each call passes.

use core::cell::Cell;

use tom_core::api::Outgoing;
use tom_core::identity::PublicKey;
use tom_core::radio::MEMO_LEN;
use tom_core::time::{Instant, UnixTime};
use tom_core::wire::MessageId;
use tom_device::{SendError, Sleep};

use crate::structs::{Code, Firmware};

/// A device with either link. Behind `dyn`, the linker drops the link that the firmware does not start.
pub(crate) trait AnyDevice {
    fn send(
        &mut self,
        now: Instant,
        message: Outgoing<'_>,
        firmware: &mut Firmware,
    ) -> Result<MessageId, SendError>;
    fn receive(&mut self, now: Instant, packet: &mut [u8], snr: i8, firmware: &mut Firmware);
    fn run(&mut self, now: Instant, firmware: &mut Firmware) -> Sleep;
    fn has_storage_failed(&self) -> bool;
    fn time(&self, now: Instant) -> Option<UnixTime>;
    fn memo(&self, now: Instant) -> Option<[u8; MEMO_LEN]>;
    fn address(&self) -> &PublicKey;
}

/// The type of a device. Only firmware that moves its device needs it, and so links the code for that.
#[derive(Clone, Copy)]
pub(crate) enum Link {
    #[cfg(feature = "udp")]
    Udp,
    #[cfg(feature = "radio")]
    Radio,
}

#[repr(C)]
pub(crate) struct Handle {
    /// It follows from the handle's address, which shows memory that was never started or has been moved.
    pub(crate) mark: usize,
    is_busy: Cell<bool>,
    link: Link,
    now: Cell<Instant>,
    firmware: Firmware,
    device: *mut dyn AnyDevice,
}

/// A device that is lent to one call.
pub(crate) struct Call<'a> {
    handle: &'a Handle,
    pub(crate) device: &'a mut dyn AnyDevice,
    pub(crate) firmware: Firmware,
    pub(crate) link: Link,
}

impl Handle {
    pub(crate) fn new(
        at: *const Self,
        now: Instant,
        firmware: Firmware,
        device: *mut dyn AnyDevice,
        link: Link,
    ) -> Self {
        Self {
            mark: !at.addr(),
            is_busy: Cell::new(false),
            link,
            now: Cell::new(now),
            firmware,
            device,
        }
    }
}

impl Call<'_> {
    /// # Safety
    /// The pointer is null, or points to readable memory that only this library has changed since its start.
    pub(crate) unsafe fn enter(handle: *const Handle) -> Result<Self, Code> {
        if handle.is_null() {
            return Err(Code::Null);
        }
        // SAFETY: the caller's, and it is aligned.
        if !handle.is_aligned() || unsafe { (*handle).mark } != !handle.addr() {
            return Err(Code::NotStarted);
        }
        // SAFETY: the mark shows that a start has written it.
        let handle = unsafe { &*handle };
        if handle.is_busy.replace(true) {
            return Err(Code::Busy);
        }
        // SAFETY: no other call has the device, since the handle was not busy.
        let device = unsafe { &mut *handle.device };
        Ok(Self {
            handle,
            device,
            firmware: handle.firmware,
            link: handle.link,
        })
    }

    pub(crate) fn advance_to(&self, now_ms: u64) -> Result<Instant, Code> {
        let now = Instant::from_millis(now_ms);
        if now < self.handle.now.get() {
            return Err(Code::Clock);
        }
        self.handle.now.set(now);
        Ok(now)
    }
}

impl Drop for Call<'_> {
    fn drop(&mut self) {
        self.handle.is_busy.set(false);
    }
}
