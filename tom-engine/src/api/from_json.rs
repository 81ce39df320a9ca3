//! Reads replies and events back from their JSON. It is public only for the command `tom`, and may change in any release.
//!
//! The node that wrote the JSON may be of another release or a smaller build, so reading is lenient:
//!
//! - An unknown field is ignored.
//! - A missing number is 0, a missing flag is false, and a missing text or list is empty.
//! - An unknown state or role reads as a known one that promises nothing. It never reads as delivered.
//!
//! `Deserialize` would refuse the last two, and takes more code than a router can spare. Everything here is inline, so
//! only a program that reads replies compiles it.

use alloc::string::String;
use alloc::vec::Vec;

use serde_json::Value;
use tom_core::api::{LinkId, MessageState, Protection};
use tom_core::report::AnchorReport;
use tom_core::wire::MessageId;

use super::{Address, Code, Event, GroupState, Hex, Id, MemberRole, Outcome, State, TransferState};

/// A type that can be read from the JSON that a node has written.
pub trait FromJson: Sized {
    /// Reads a value. A missing one is given as null.
    fn from_json(json: &Value) -> Result<Self, Malformed>;
}

/// A value has the wrong type, or is missing although nothing can stand in for it.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("cannot read `{}`", field.unwrap_or("the answer"))]
pub struct Malformed {
    /// The innermost field that holds the value.
    field: Option<&'static str>,
}

const MALFORMED: Malformed = Malformed { field: None };

/// Reads one field of an object.
pub fn field<T: FromJson>(object: &Value, name: &'static str) -> Result<T, Malformed> {
    let json = object.get(name).unwrap_or(&Value::Null);
    T::from_json(json).map_err(|inner| Malformed {
        field: inner.field.or(Some(name)),
    })
}

#[inline]
fn text(json: &Value) -> Result<&str, Malformed> {
    if json.is_null() {
        return Ok("");
    }
    json.as_str().ok_or(MALFORMED)
}

impl FromJson for Value {
    #[inline]
    fn from_json(json: &Value) -> Result<Self, Malformed> {
        Ok(json.clone())
    }
}

impl FromJson for String {
    #[inline]
    fn from_json(json: &Value) -> Result<Self, Malformed> {
        text(json).map(Self::from)
    }
}

impl FromJson for bool {
    #[inline]
    fn from_json(json: &Value) -> Result<Self, Malformed> {
        if json.is_null() {
            return Ok(false);
        }
        json.as_bool().ok_or(MALFORMED)
    }
}

impl<T: FromJson> FromJson for Option<T> {
    fn from_json(json: &Value) -> Result<Self, Malformed> {
        if json.is_null() {
            return Ok(None);
        }
        T::from_json(json).map(Some)
    }
}

impl<T: FromJson> FromJson for Vec<T> {
    fn from_json(json: &Value) -> Result<Self, Malformed> {
        let mut items = Self::new();
        if json.is_null() {
            return Ok(items);
        }
        for item in json.as_array().ok_or(MALFORMED)? {
            items.push(T::from_json(item)?);
        }
        Ok(items)
    }
}

macro_rules! numbers {
    ($widest:ident: $($type:ty),*) => {$(
        impl FromJson for $type {
            #[inline]
            fn from_json(json: &Value) -> Result<Self, Malformed> {
                if json.is_null() {
                    return Ok(0);
                }
                let number = json.$widest().ok_or(MALFORMED)?;
                Self::try_from(number).map_err(|_| MALFORMED)
            }
        }
    )*};
}

numbers!(as_u64: u8, u16, u32, u64);
numbers!(as_i64: i8, i64);

macro_rules! parsed_from_text {
    ($($type:ty),*) => {$(
        impl FromJson for $type {
            #[inline]
            fn from_json(json: &Value) -> Result<Self, Malformed> {
                text(json)?.parse().map_err(|_| MALFORMED)
            }
        }
    )*};
}

parsed_from_text!(Address, Hex, Id);

impl FromJson for MessageId {
    #[inline]
    fn from_json(json: &Value) -> Result<Self, Malformed> {
        Id::from_json(json).map(Self::from)
    }
}

impl FromJson for Code {
    #[inline]
    fn from_json(json: &Value) -> Result<Self, Malformed> {
        Ok(Self::from_name(text(json)?).unwrap_or(Self::Failed))
    }
}

impl FromJson for State {
    #[inline]
    fn from_json(json: &Value) -> Result<Self, Malformed> {
        let known = MessageState::from_name(text(json)?);
        Ok(Self(known.unwrap_or(MessageState::Pending)))
    }
}

impl FromJson for super::Protection {
    #[inline]
    fn from_json(json: &Value) -> Result<Self, Malformed> {
        let known = Protection::from_name(text(json)?);
        Ok(Self(known.unwrap_or(Protection::Classical)))
    }
}

/// Gives an enum's variants the names that its JSON has, both to read and to print them.
macro_rules! names {
    ($($type:ident { $($variant:ident = $name:literal,)* } else $unknown:ident,)*) => {$(
        impl FromJson for $type {
            #[inline]
            fn from_json(json: &Value) -> Result<Self, Malformed> {
                Ok(match text(json)? {
                    $($name => Self::$variant,)*
                    _ => Self::$unknown,
                })
            }
        }

        impl Named for $type {
            #[inline]
            fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }
        }

        #[cfg(test)]
        impl tests::Listed for $type {
            const ALL: &[Self] = &[$(Self::$variant),*];
        }
    )*};
}

/// An enum whose JSON is the name of its variant.
pub trait Named: Copy {
    /// The name that the JSON has.
    fn name(self) -> &'static str;
}

names! {
    Outcome {
        Replied = "replied",
        Refused = "refused",
        Unknown = "unknown",
    } else Unknown,
    TransferState {
        Hashing = "hashing",
        Offered = "offered",
        Moving = "moving",
        Done = "done",
        Failed = "failed",
        Cancelled = "cancelled",
    } else Moving,
    GroupState {
        Invited = "invited",
        Joining = "joining",
        Member = "member",
        Left = "left",
    } else Joining,
    MemberRole {
        Owner = "owner",
        Admin = "admin",
        Member = "member",
        Invited = "invited",
    } else Member,
}

/// The JSON leaves a link's number out, since it means nothing outside the node's process.
impl FromJson for LinkId {
    #[inline]
    fn from_json(_: &Value) -> Result<Self, Malformed> {
        Ok(Self::default())
    }
}

/// The JSON leaves the core's report out, so the field that may hold one reads as `None`.
impl FromJson for AnchorReport {
    #[inline]
    fn from_json(_: &Value) -> Result<Self, Malformed> {
        Err(MALFORMED)
    }
}

macro_rules! events {
    ($($variant:ident { $($field:ident),* } = $name:literal,)*) => {
        /// Reads an event that the command acts on. Returns `None` for any other, such as one of a later release.
        #[inline]
        pub fn event(json: &Value) -> Result<Option<Event>, Malformed> {
            let name: String = field(json, "event")?;
            Ok(match name.as_str() {
                $($name => Some(Event::$variant { $($field: field(json, stringify!($field))?),* }),)*
                _ => None,
            })
        }
    };
}

events! {
    Message { id, state } = "message",
    Kept { id, holders } = "kept",
    NeighbourUp { peer, link } = "neighbour_up",
    NeighbourDown { peer } = "neighbour_down",
    Transfer { id, peer, outgoing, state } = "transfer",
    Group { group, state } = "group",
    Post { group, id, author } = "post",
    Proven { group, id, members } = "proven",
    StoreFails {} = "store_fails",
    Missed { count } = "missed",
}

#[cfg(test)]
mod tests;
