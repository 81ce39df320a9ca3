//! Where a device keeps its records. Spec: driver, "Records".

use tom_core::api::{Record, RecordKey};
use tom_core::entropy::Seed;
use tom_core::time::UnixTime;

use crate::Error;

/// Nobody else can name it, which seals [`Records`].
pub trait Sealed {}

/// [`Volatile`], or with the feature `records` a store of `tom-flash` in an `Option`. Calls to the flash block.
pub trait Records: Sealed {
    #[doc(hidden)]
    type Cursor;

    /// `None`: nothing is stored.
    #[doc(hidden)]
    fn cursor(&self) -> Option<Self::Cursor> {
        None
    }

    #[doc(hidden)]
    fn count_boot(&mut self, _: &Seed) -> Result<Seed, Error> {
        Err(Error::Storage)
    }

    #[doc(hidden)]
    fn clock(&mut self, _: UnixTime) {}

    /// The inner `None` is a damaged record.
    #[doc(hidden)]
    fn load<'b>(
        &mut self,
        _: &mut Self::Cursor,
        _: &'b mut [u8],
    ) -> Result<Option<Option<Record<'b>>>, Error> {
        Ok(None)
    }

    #[doc(hidden)]
    fn save(&mut self, _: &Record<'_>) -> bool {
        false
    }

    /// 0 if there is no such record.
    #[doc(hidden)]
    fn version_of(&mut self, _: RecordKey) -> u32 {
        0
    }

    #[doc(hidden)]
    fn remove(&mut self, _: RecordKey) -> bool {
        true
    }
}

/// No records. A restart loses unproven messages, and a message may then arrive a second time.
#[derive(Clone, Copy, Debug)]
pub struct Volatile;

impl Sealed for Volatile {}

impl Records for Volatile {
    type Cursor = ();
}

#[cfg(feature = "records")]
mod flash {
    use embassy_futures::block_on;
    use tom_flash::{Kept, NorFlash, Store};

    use super::{Error, Record, RecordKey, Records, Sealed, Seed, UnixTime};

    impl<F, const N: usize> Sealed for Option<Store<F, N>> {}

    impl<F: NorFlash, const N: usize> Records for Option<Store<F, N>> {
        type Cursor = Kept;

        fn cursor(&self) -> Option<Kept> {
            self.as_ref().map(Store::kept)
        }

        fn count_boot(&mut self, seed: &Seed) -> Result<Seed, Error> {
            let store = self.as_mut().ok_or(Error::Storage)?;
            block_on(store.count_boot(seed)).map_err(|_| Error::Storage)
        }

        fn clock(&mut self, now: UnixTime) {
            if let Some(store) = self {
                store.clock(now);
            }
        }

        fn load<'b>(
            &mut self,
            cursor: &mut Kept,
            buf: &'b mut [u8],
        ) -> Result<Option<Option<Record<'b>>>, Error> {
            let store = self.as_mut().ok_or(Error::Storage)?;
            let loaded = block_on(store.load_next(cursor, buf)).map_err(|_| Error::Storage)?;
            Ok(loaded.map(Result::ok))
        }

        fn save(&mut self, record: &Record<'_>) -> bool {
            self.as_mut()
                .is_some_and(|store| block_on(store.save(record)).is_ok())
        }

        fn version_of(&mut self, key: RecordKey) -> u32 {
            let found = self.as_mut().map(|store| block_on(store.version_of(key)));
            found.and_then(|version| version.ok()?).unwrap_or(0)
        }

        fn remove(&mut self, key: RecordKey) -> bool {
            self.as_mut()
                .is_none_or(|store| block_on(store.remove(key)).is_ok())
        }
    }
}
