//! The device's identity in one page of flash, and its settings in another.

use embedded_storage::nor_flash::NorFlash;
use tom_core::identity::{Keys, SoftKeys};
use tom_device::Page;

/// Follows a complete secret. It is written last, so a power cut leaves no half identity.
const MARK: [u8; 4] = *b"ToM1";

/// Where the identity's page has the address as text, for the flashing tool to read back.
const LABEL_AT: u32 = 64;

/// The secret at `offset`, and the settings at `page_at` if they have been flashed. It also leaves the device's address
/// behind the secret.
///
/// # Errors
/// The flash failed.
pub fn provisioned<F: NorFlash>(
    flash: &mut F,
    offset: u32,
    page_at: u32,
    entropy: impl FnOnce() -> [u8; 32],
) -> Result<([u8; 32], Option<Page>), F::Error> {
    let secret = identity(flash, offset, entropy)?;
    let address = SoftKeys::from_seed(secret).public().to_address();
    let (mut label, mut stored) = ([b'\n'; 64], [0; 64]);
    label
        .iter_mut()
        .zip(address.bytes())
        .for_each(|(to, from)| *to = from);
    flash.read(offset + LABEL_AT, &mut stored)?;
    if stored != label {
        flash.write(offset + LABEL_AT, &label)?;
    }
    let mut page = [0; Page::LEN];
    flash.read(page_at, &mut page)?;
    Ok((secret, Page::parse(&page)))
}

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
