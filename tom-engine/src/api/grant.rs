//! A grant as requests give it.

use super::{Hex, RequestError};
use crate::wire::grant::Grant;

impl Hex {
    /// The grant that these bytes are. Its signatures are checked.
    pub(crate) fn to_grant(&self) -> Result<Grant, RequestError> {
        Grant::parse(&self.0).ok_or_else(|| RequestError::input("this is no grant; copy all of it"))
    }
}
