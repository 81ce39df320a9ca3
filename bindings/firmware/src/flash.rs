//! The caller's flash as a store for records.

use embedded_storage_async::nor_flash::{ErrorType, NorFlash, NorFlashErrorKind, ReadNorFlash};
use tom_flash::Store;

use crate::structs::{Code, Flash, SizedFlash, read_sized};

/// A sensor's tables, the boot counter, and sessions from earlier starts.
pub(crate) type Records = Option<Store<Flash, 32>>;

/// # Safety
/// The pointer is null, or points to as many bytes as its `size` says.
pub(crate) unsafe fn open(flash: *const SizedFlash) -> Result<Records, Code> {
    if flash.is_null() {
        return Ok(None);
    }
    // SAFETY: the caller's.
    let sized = unsafe { read_sized(flash) }?;
    let flash = sized.flash;
    if flash.read.is_none() || flash.write.is_none() || flash.erase.is_none() {
        return Err(Code::Null);
    }
    let erase_len = match sized.erase_len {
        0 => Flash::ERASE_SIZE as u32,
        given => given,
    };
    let opening = Store::open_sized(flash, 0..flash.len, sized.write_len, erase_len);
    embassy_futures::block_on(opening)
        .map(Some)
        .map_err(|_| Code::Storage)
}

fn outcome(has_succeeded: bool) -> Result<(), NorFlashErrorKind> {
    has_succeeded.then_some(()).ok_or(NorFlashErrorKind::Other)
}

impl ErrorType for Flash {
    type Error = NorFlashErrorKind;
}

impl ReadNorFlash for Flash {
    const READ_SIZE: usize = 8;

    async fn read(&mut self, offset: u32, bytes: &mut [u8]) -> Result<(), Self::Error> {
        outcome(
            self.read
                .is_some_and(|read| read(self.context, offset, bytes.as_mut_ptr(), bytes.len())),
        )
    }

    fn capacity(&self) -> usize {
        self.len as usize
    }
}

impl NorFlash for Flash {
    const WRITE_SIZE: usize = 8;
    const ERASE_SIZE: usize = 4_096;

    async fn erase(&mut self, from: u32, to: u32) -> Result<(), Self::Error> {
        outcome(
            self.erase
                .is_some_and(|erase| erase(self.context, from, (to - from) as usize)),
        )
    }

    async fn write(&mut self, offset: u32, bytes: &[u8]) -> Result<(), Self::Error> {
        outcome(
            self.write
                .is_some_and(|write| write(self.context, offset, bytes.as_ptr(), bytes.len())),
        )
    }
}
