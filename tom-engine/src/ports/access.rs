//! Who may use a port or a service.

use alloc::{format, vec::Vec};

use tom_core::identity::PublicKey;

use crate::api::{Address, RequestError};

/// The most keys in one list.
const MAX_LISTED: usize = 1_024;

#[derive(Clone, Debug)]
pub(crate) struct Access {
    pub(crate) listed: Vec<PublicKey>,
    pub(crate) public: bool,
}

impl Access {
    pub(crate) fn new(allow: &[Address], public: bool) -> Result<Self, RequestError> {
        if allow.len() > MAX_LISTED {
            return Err(RequestError::input(format!(
                "a list has at most {MAX_LISTED} addresses"
            )));
        }
        Ok(Self {
            listed: allow.iter().map(|address| address.0).collect(),
            public,
        })
    }

    pub(crate) fn addresses(&self) -> Vec<Address> {
        self.listed.iter().copied().map(Into::into).collect()
    }
}
