//! The methods of release 0.1, which use the engine's deprecated types.
#![expect(deprecated, reason = "this is the deprecated layer")]

use tom_core::output::{Record, RecordKey};

use crate::{Error, Kept, NorFlash, Store};

impl<F: NorFlash, const RECORDS: usize> Store<F, RECORDS> {
    /// Makes a record durable, like [`Self::save`].
    #[deprecated = "use `save`"]
    pub async fn put(&mut self, record: &Record<'_>) -> Result<(), Error<F::Error>> {
        self.save(&(*record).into()).await
    }

    /// Removes a record, like [`Self::remove`].
    #[deprecated = "use `remove`"]
    pub async fn forget(&mut self, key: RecordKey) -> Result<(), Error<F::Error>> {
        self.remove(key.into()).await
    }

    /// Reads the next record, like [`Self::load_next`]. A damaged record is reported as [`Error::Unreadable`].
    #[deprecated = "use `load_next`"]
    pub async fn next<'b>(
        &mut self,
        kept: &mut Kept,
        buf: &'b mut [u8],
    ) -> Result<Option<Record<'b>>, Error<F::Error>> {
        let known = |key| RecordKey::try_from(key).is_ok();
        match self.load_next_if(kept, buf, known).await?.transpose() {
            Ok(record) => Ok(record.and_then(|record| record.try_into().ok())),
            Err(key) => Err(key.try_into().map_or(Error::Damaged, Error::Unreadable)),
        }
    }
}
