//! One level of a JSON object or array, taken apart so that it can be put together again byte for byte.
//!
//! A `serde_json::Value` would round numbers, sort keys and refuse half a surrogate pair. Here the library only finds
//! where each value ends.

use std::borrow::Cow;

use serde::de::IgnoredAny;

/// A member of an object, or an element of an array.
#[derive(Debug)]
pub(super) struct Item<'a> {
    /// `None` in an array, and if the key is no valid text.
    name: Option<String>,
    /// All between the comma or bracket and the value.
    before: &'a [u8],
    pub(super) value: Cow<'a, [u8]>,
    /// The white space that follows.
    after: &'a [u8],
}

impl Item<'_> {
    fn is(&self, name: &str) -> bool {
        self.name.as_deref() == Some(name)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Object,
    Array,
}

#[derive(Debug, Default)]
pub(super) struct Container<'a> {
    /// Each bracket, with the white space outside it.
    open: &'a [u8],
    close: &'a [u8],
    pub(super) items: Vec<Item<'a>>,
}

impl<'a> Container<'a> {
    pub(super) fn object(bytes: &'a [u8]) -> Option<Self> {
        let mut object = Self::default();
        object.read(bytes, Kind::Object)?;
        Some(object)
    }

    pub(super) fn array(bytes: &'a [u8]) -> Option<Self> {
        let mut array = Self::default();
        array.read(bytes, Kind::Array)?;
        Some(array)
    }

    /// The members of an object up to its first fault, if it has one.
    pub(super) fn readable_part(bytes: &'a [u8]) -> Self {
        let mut object = Self::default();
        let _or_faulty = object.read(bytes, Kind::Object);
        object
    }

    fn read(&mut self, bytes: &'a [u8], kind: Kind) -> Option<()> {
        let (open, close) = match kind {
            Kind::Object => (b"{", b"}"),
            Kind::Array => (b"[", b"]"),
        };
        let mut rest = skip_space(bytes).strip_prefix(open)?;
        self.open = up_to(bytes, rest);
        if !skip_space(rest).starts_with(close) {
            rest = self.read_item(rest, kind)?;
            while let Some(next) = rest.strip_prefix(b",") {
                rest = self.read_item(next, kind)?;
            }
        }
        self.close = rest;
        let behind = skip_space(rest).strip_prefix(close)?;
        skip_space(behind).is_empty().then_some(())
    }

    /// Returns what follows the item.
    fn read_item(&mut self, bytes: &'a [u8], kind: Kind) -> Option<&'a [u8]> {
        let mut rest = skip_space(bytes);
        let mut name = None;
        if kind == Kind::Object {
            let key = first_value(rest).filter(|key| key.starts_with(b"\""))?;
            name = text(key);
            let behind_colon = skip_space(&rest[key.len()..]).strip_prefix(b":")?;
            rest = skip_space(behind_colon);
        }
        let value = first_value(rest)?;
        let behind = &rest[value.len()..];
        let next = skip_space(behind);
        self.items.push(Item {
            name,
            before: up_to(bytes, rest),
            value: value.into(),
            after: up_to(behind, next),
        });
        Some(next)
    }

    /// The value of each member with this name.
    pub(super) fn all(&self, name: &str) -> impl Iterator<Item = &[u8]> {
        let named = self.items.iter().filter(move |item| item.is(name));
        named.map(|item| &*item.value)
    }

    /// Of several members with one name, the last counts.
    pub(super) fn get(&self, name: &str) -> Option<&[u8]> {
        let item = self.items.iter().rfind(|item| item.is(name))?;
        Some(&item.value)
    }

    pub(super) fn text(&self, name: &str) -> Option<String> {
        text(self.get(name)?)
    }

    /// Keeps the last member with each of these names, and no other. Parsers disagree on which of two counts.
    pub(super) fn keep(&mut self, names: &[&str]) {
        let mut missing = names.to_vec();
        self.items.reverse();
        self.items.retain(|item| {
            let place = missing.iter().position(|name| item.is(name));
            place.map(|place| missing.swap_remove(place)).is_some()
        });
        self.items.reverse();
    }

    /// Changes each member that has this name and is an object.
    pub(super) fn edit_object(&mut self, name: &str, change: impl Fn(&mut Container<'_>)) {
        self.edit(name, Kind::Object, change);
    }

    /// Changes each member that has this name and is an array.
    pub(super) fn edit_array(&mut self, name: &str, change: impl Fn(&mut Container<'_>)) {
        self.edit(name, Kind::Array, change);
    }

    fn edit(&mut self, name: &str, kind: Kind, change: impl Fn(&mut Container<'_>)) {
        for item in self.items.iter_mut().filter(|item| item.is(name)) {
            let mut inner = Container::default();
            if inner.read(&item.value, kind).is_some() {
                change(&mut inner);
                item.value = inner.to_bytes().into();
            }
        }
    }

    pub(super) fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = self.open.to_vec();
        for (place, item) in self.items.iter().enumerate() {
            if place > 0 {
                bytes.push(b',');
            }
            bytes.extend_from_slice(item.before);
            bytes.extend_from_slice(&item.value);
            bytes.extend_from_slice(item.after);
        }
        bytes.extend_from_slice(self.close);
        bytes
    }
}

/// A string without its quotes and escapes.
pub(super) fn text(value: &[u8]) -> Option<String> {
    serde_json::from_slice(value).ok()
}

pub(super) fn is_valid(bytes: &[u8]) -> bool {
    serde_json::from_slice::<IgnoredAny>(bytes).is_ok()
}

pub(super) fn is_blank(bytes: &[u8]) -> bool {
    skip_space(bytes).is_empty()
}

fn first_value(bytes: &[u8]) -> Option<&[u8]> {
    let mut values = serde_json::Deserializer::from_slice(bytes).into_iter::<IgnoredAny>();
    values.next()?.ok()?;
    bytes.get(..values.byte_offset())
}

fn skip_space(bytes: &[u8]) -> &[u8] {
    let space = bytes.iter().take_while(|byte| b" \t\r\n".contains(byte));
    &bytes[space.count()..]
}

/// What comes before `rest`, with which `bytes` ends.
fn up_to<'a>(bytes: &'a [u8], rest: &[u8]) -> &'a [u8] {
    &bytes[..bytes.len() - rest.len()]
}
