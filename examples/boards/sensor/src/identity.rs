//! The secret of the sensor's identity, in a page of flash of its own.

use embedded_storage::nor_flash::NorFlash;

/// Follows a complete secret. It is written last, so a power cut leaves no half identity.
const MARK: [u8; 4] = *b"ToM1";

/// The secret in the page at `offset`. At the first start it is drawn from `entropy` and stored.
///
/// # Errors
/// The flash failed. The page is erased only if it was read and holds no identity.
pub fn identity<F: NorFlash>(
    flash: &mut F,
    offset: u32,
    entropy: impl FnOnce() -> [u8; 32],
) -> Result<[u8; 32], F::Error> {
    let (mut secret, mut mark) = ([0; 32], [0; 4]);
    flash.read(offset + 32, &mut mark)?;
    if mark != MARK {
        flash.erase(offset, offset + F::ERASE_SIZE as u32)?;
        flash.write(offset, &entropy())?;
        flash.write(offset + 32, &MARK)?;
    }
    flash.read(offset, &mut secret)?;
    Ok(secret)
}
