//! Values that JSON writes as text.

use alloc::string::String;
use alloc::{format, vec::Vec};
use core::fmt;
use core::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use tom_core::api::{DeliveryId, MessageState};
use tom_core::identity::{Handle, PublicKey};
use tom_core::wire::{MessageId, Reference};

use super::RequestError;
use crate::invite::maker_in;
use crate::{ParsePeerError, Peer};

/// Begins the error of a damaged invite, which serde passes on only as text.
pub(super) const IN_INVITE: &str = "in the invite: ";

/// Wraps a type whose JSON is its text. The braces hold what its schema adds to `"type": "string"`.
macro_rules! text_value {
    ($(#[doc = $doc:literal])* $(#[derive($($derive:ident),*)])? $name:ident($inner:ty) { $($schema:tt)* }) => {
        $(#[doc = $doc])*
        #[derive(Clone, Debug, PartialEq, Eq $($(, $derive)*)?)]
        pub struct $name(pub $inner);

        impl From<$inner> for $name {
            fn from(inner: $inner) -> Self {
                Self(inner)
            }
        }

        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.collect_str(self)
            }
        }

        #[cfg(feature = "schema")]
        impl schemars::JsonSchema for $name {
            fn schema_name() -> alloc::borrow::Cow<'static, str> {
                stringify!($name).into()
            }

            fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
                schemars::json_schema!({ "type": "string", $($schema)* })
            }
        }
    };
}

text_value! {
    /// A node's address, which is its public key. Its text begins with `tom1`. An invite reads as its maker's address.
    #[derive(Copy)]
    Address(PublicKey) { "pattern": "^(tom1[0-9a-z]{59}|TOM1[0-9A-Z]{59})$" }
}

text_value! {
    /// Bytes, written as hexadecimal digits. White space between the digits is ignored.
    Hex(Vec<u8>) { "pattern": "^\\s*([0-9a-fA-F]\\s*[0-9a-fA-F]\\s*)*$" }
}

text_value! {
    /// A message's id, which is the same at both ends: 16 digits of its reference, and 16 of its sender's handle.
    /// A request knows the sender, so there the second half is not compared and may be missing.
    #[derive(Copy)]
    Id(DeliveryId) { "pattern": "^([0-9a-fA-F]{16}){1,2}$" }
}

text_value! {
    /// The state of an outgoing message. Only `delivered` and `read` are proven.
    #[derive(Copy)]
    State(MessageState) { "examples": MessageState::ALL.iter().map(|state| state.name()).collect::<Vec<_>>() }
}

text_value! {
    /// The work that the open network has recently given a node.
    #[derive(Copy)]
    Role(tom_core::api::Role) { "examples": tom_core::api::Role::ALL.iter().map(|role| role.name()).collect::<Vec<_>>() }
}

text_value! {
    /// What a message's secrecy rests on: `hybrid` is X25519 and ML-KEM-768, and `classical` is X25519 alone.
    #[derive(Copy)]
    Protection(tom_core::api::Protection) { "examples": ["classical", "hybrid"] }
}

macro_rules! deserialize_from_text {
    ($($name:ident),*) => {$(
        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                String::deserialize(deserializer)?.parse().map_err(de::Error::custom)
            }
        }
    )*};
}

deserialize_from_text!(Address, Hex, Id);

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl FromStr for Address {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if let Ok(key) = text.parse() {
            return Ok(Self(key));
        }
        let key = match maker_in(text) {
            Some(maker) => Peer::address_in(&maker)
                .map_err(|error| format!("{IN_INVITE}{}", ParsePeerError::Address(error))),
            None => Peer::address_in(text).map_err(|error| {
                format!("`{text}` is no address: {error}; copy all of it, as `tom id` prints it")
            }),
        };
        key.map(Self)
    }
}

impl Hex {
    pub(crate) fn to_handle(&self) -> Result<Handle, RequestError> {
        let Ok(handle) = self.0[..].try_into() else {
            return Err(RequestError::input("not a handle of 16 digits"));
        };
        Ok(Handle(handle))
    }
}

impl fmt::Display for Hex {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_hex(&self.0, f)
    }
}

/// In pieces, since the formatter's own way takes a call for each byte.
fn write_hex(bytes: &[u8], f: &mut fmt::Formatter<'_>) -> fmt::Result {
    let mut digits = [0; 256];
    for piece in bytes.chunks(digits.len() / 2) {
        f.write_str(base16ct::lower::encode_str(piece, &mut digits)?)?;
    }
    Ok(())
}

/// What is wrong with digits that cannot be read.
fn fault_in_hex(digits: &str) -> String {
    // Before the first such character, each is one byte.
    match digits.char_indices().find(|(_, c)| !c.is_ascii_hexdigit()) {
        Some((at, c)) => format!(
            "`{c}` (digit {}) is not hexadecimal; use 0-9 and a-f",
            at + 1
        ),
        None => format!(
            "{} hexadecimal digits are not whole bytes; one is missing",
            digits.len()
        ),
    }
}

impl FromStr for Hex {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        // Programs write no white space, and their long payloads need no copy.
        if let Ok(bytes) = base16ct::mixed::decode_vec(text) {
            return Ok(Self(bytes));
        }
        let digits: String = text.chars().filter(|c| !c.is_whitespace()).collect();
        let bytes = base16ct::mixed::decode_vec(digits.as_str());
        bytes.map(Self).map_err(|_| fault_in_hex(&digits))
    }
}

impl Id {
    /// The first half, which tells one sender's messages apart.
    #[must_use]
    pub const fn reference(self) -> Reference {
        self.0.reference
    }

    /// The message that a request means, if it names this id and the sender `from`.
    ///
    /// # Errors
    /// The request has given the id's second half in place of the first.
    #[doc(hidden)]
    pub fn of_sender(self, from: PublicKey) -> Result<DeliveryId, RequestError> {
        let (sender, reference) = (from.handle(), self.reference());
        // A sender may choose its handle as a reference. The whole id must then work, or it could stop a listener.
        if reference.0 == sender.0 && self.0.sender != sender {
            return Err(RequestError::input(
                "this `id` names only the sender; give all 32 digits of the message's id, or the first 16",
            ));
        }
        Ok(DeliveryId { sender, reference })
    }
}

/// For those that an [`Engine`](crate::Engine) gives out, which end in its handle. One from the core's own reports
/// needs [`MessageId::sent_by`] instead.
impl From<MessageId> for Id {
    fn from(id: MessageId) -> Self {
        Self(DeliveryId::from_id_bytes(id.0))
    }
}

impl From<Id> for MessageId {
    fn from(id: Id) -> Self {
        Self(id.0.id_bytes())
    }
}

/// Only the first half, for a request.
impl From<Reference> for Id {
    fn from(reference: Reference) -> Self {
        let sender = Handle::NONE;
        Self(DeliveryId { sender, reference })
    }
}

impl fmt::Display for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.sender.is_none() {
            write_hex(&self.reference().0, f)
        } else {
            write_hex(&self.0.id_bytes(), f)
        }
    }
}

impl FromStr for Id {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let bytes = text.parse().map_or(Vec::new(), |Hex(bytes)| bytes);
        if let Ok(whole) = bytes[..].try_into() {
            return Ok(Self(DeliveryId::from_id_bytes(whole)));
        }
        match bytes[..].try_into() {
            Ok(half) => Ok(Reference(half).into()),
            Err(_) => Err(format!(
                "`{text}` is no id of a message: those have 32 digits"
            )),
        }
    }
}

impl fmt::Display for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.name())
    }
}

impl fmt::Display for Protection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.name())
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.name())
    }
}
