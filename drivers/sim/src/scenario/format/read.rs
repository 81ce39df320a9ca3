//! Feeds parsed TOML to serde, so that every error has a position.
//!
//! serde's `tag` and `flatten` attributes buffer their input and lose its spans, and `flatten` does
//! not work with `deny_unknown_fields`. So the model uses neither, and tags are resolved here.

use std::marker::PhantomData;

use serde::de::{self, DeserializeSeed, Deserializer, Error as _, IntoDeserializer, Visitor};
use toml::de::DeValue;

use super::tree::{Item, entries, shorthand, tag};
use crate::scenario::Plan;
use crate::scenario::error::{Bad, did_you_mean};
use crate::scenario::units::{Unit, read_number};

type Names = &'static [&'static str];
type Result<T, E = Error> = std::result::Result<T, E>;

/// The tables that a [`Plan`] has beside those of its scenario.
pub(crate) const PLAN_TABLES: [&str; 9] = [
    "engine", "event", "node", "path", "carrier", "sessions", "hybrid", "hunt", "fleet",
];

/// Reads a whole file. An error comes with its byte offset.
pub(crate) fn plan<'a>(item: &'a Item<'a>) -> Result<Plan, (usize, Bad)> {
    let root = Value {
        item,
        key: "",
        title: String::new(),
        used: PLAN_TABLES.into(),
    };
    let table = |key| Some(root.child(key, item.get_ref().get(key)?));
    let read = || {
        let [
            engine,
            events,
            nodes,
            paths,
            carriers,
            sessions,
            hybrid,
            hunt,
            fleet,
        ] = PLAN_TABLES.map(table);
        let events = events.map(|events| events.read(PhantomData));
        let nodes = nodes.map(|nodes| nodes.read(PhantomData));
        let paths = paths.map(|paths| paths.read(PhantomData));
        let carriers = carriers.map(|carriers| carriers.read(PhantomData));
        let sessions = sessions.map(|sessions| sessions.read(PhantomData));
        Ok(Plan {
            scenario: de::Deserialize::deserialize(&root)?,
            engine: engine.map(|table| table.read(PhantomData)).transpose()?,
            events: events.transpose()?.unwrap_or_default(),
            nodes: nodes.transpose()?.unwrap_or_default(),
            paths: paths.transpose()?.unwrap_or_default(),
            carriers: carriers.transpose()?.unwrap_or_default(),
            sessions: sessions.transpose()?.unwrap_or_default(),
            fleet: fleet.map(|table| table.read(PhantomData)).transpose()?,
            hunt: hunt.map(|table| table.read(PhantomData)).transpose()?,
            hybrid: hybrid.map(|table| table.read(PhantomData)).transpose()?,
        })
    };
    read().map_err(|error| root.locate(error))
}

#[derive(Debug, thiserror::Error)]
#[error("{self:?}")]
enum Error {
    UnknownKey(String, Names),
    MissingKey(&'static str),
    Invalid(#[from] Bad),
    Located(usize, Bad),
}

impl de::Error for Error {
    fn custom<T: std::fmt::Display>(message: T) -> Self {
        Bad::from_message(&message.to_string()).into()
    }

    fn invalid_type(found: de::Unexpected<'_>, expected: &dyn de::Expected) -> Self {
        Bad::new(format!("found {found}"), format!("write {expected}")).into()
    }

    fn unknown_field(key: &str, known: Names) -> Self {
        Self::UnknownKey(key.to_owned(), known)
    }

    fn missing_field(key: &'static str) -> Self {
        Self::MissingKey(key)
    }
}

/// A value that is being read.
#[derive(Clone)]
struct Value<'a> {
    item: &'a Item<'a>,
    key: &'a str,
    /// Its name in errors, such as `[topology]`. Empty for the whole file.
    title: String,
    /// Keys of this table that are read elsewhere: the tag, and those that all variants share.
    used: Vec<&'static str>,
}

/// The text of a string or of a decimal number.
pub(in crate::scenario) fn scalar<'a>(item: &'a Item<'a>) -> Option<&'a str> {
    let value = item.get_ref();
    let integer = value.as_integer().filter(|n| n.radix() == 10);
    let float = value.as_float().map(|n| n.as_str());
    value.as_str().or(integer.map(|n| n.as_str())).or(float)
}

impl<'a> Value<'a> {
    fn child(&self, key: &'a str, item: &'a Item<'a>) -> Self {
        let title = match (self.title.is_empty(), item.get_ref().is_array()) {
            (true, true) => format!("[[{key}]]"),
            (true, false) => format!("[{key}]"),
            (false, _) => key.to_owned(),
        };
        Self {
            item,
            key,
            title,
            used: Vec::new(),
        }
    }

    fn using(&self, keys: &[&'static str]) -> Self {
        let mut rest = self.clone();
        rest.used
            .extend(keys.iter().filter(|key| !self.used.contains(key)));
        rest
    }

    fn children(&self) -> Vec<(&'a str, Self)> {
        let unused = entries(self.item)
            .into_iter()
            .filter(|(key, _)| !self.used.contains(key));
        unused
            .map(|(key, item)| (key, self.child(key, item)))
            .collect()
    }

    fn expected(&self, what: &str) -> Error {
        let found = self.item.get_ref().type_str();
        let problem = format!("`{}` cannot be this {found}", self.key);
        Error::Located(
            self.item.span().start,
            Bad::new(problem, format!("write {what}")),
        )
    }

    fn read<'de, S: DeserializeSeed<'de>>(&self, seed: S) -> Result<S::Value> {
        seed.deserialize(self).map_err(|error| {
            let (at, bad) = self.locate(error);
            Error::Located(at, bad)
        })
    }

    /// Gives an error about this value its position and its wording.
    fn locate(&self, error: Error) -> (usize, Bad) {
        let title = &self.title;
        let (item, bad) = match error {
            Error::Located(at, bad) => return (at, bad),
            Error::UnknownKey(key, known) => {
                let problem = match title.is_empty() {
                    true => format!("unknown table [{key}]"),
                    false => format!("unknown key `{key}` in {title}"),
                };
                let remedy = did_you_mean(&key, self.used.iter().chain(known).copied());
                (
                    self.item.get_ref().get(key.as_str()),
                    Bad::new(problem, remedy),
                )
            }
            Error::MissingKey(key) if title.is_empty() => (
                None,
                Bad::new(format!("there is no table [{key}]"), "add it"),
            ),
            Error::MissingKey(key) => (None, Bad::missing(title, key)),
            // A check of a whole table quotes the value that it rejects.
            Error::Invalid(bad) => {
                let quoted = |text| bad.problem.contains(&format!("`{text}`"));
                let mut values = entries(self.item).into_iter().map(|(_, item)| item);
                (values.find(|item| scalar(item).is_some_and(quoted)), bad)
            }
        };
        (item.unwrap_or(self.item).span().start, bad)
    }

    /// The variant that this value names.
    fn variant(&self, known: Names) -> Result<&'a str> {
        let (value, list) = (self.item.get_ref(), known.join(", "));
        let item = match (tag(self.key), shorthand(self.key)) {
            (Some(tag), _) if value.is_table() => value.get(tag).ok_or_else(|| Bad {
                remedy: format!("it is one of {list}"),
                ..Bad::missing(&self.title, tag)
            })?,
            (_, Some(variant)) => return Ok(variant),
            (_, None) => self.item,
        };
        match item.get_ref().as_str() {
            Some(word) if known.contains(&word) => Ok(word),
            Some(word) => Err(Error::Located(
                item.span().start,
                Bad::unknown(self.key, word, known),
            )),
            None => Err(self
                .child(self.key, item)
                .expected(&format!("one of {list}"))),
        }
    }

    fn whole<T: TryFrom<u32> + std::fmt::Display>(&self, most: T) -> Result<T> {
        let integer = self.item.get_ref().as_integer();
        integer
            .and_then(|n| {
                u32::from_str_radix(n.as_str(), n.radix())
                    .ok()?
                    .try_into()
                    .ok()
            })
            .ok_or_else(|| self.expected(&format!("a whole number from 0 to {most}")))
    }
}

impl<'de> Deserializer<'de> for &Value<'_> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        match self.item.get_ref() {
            DeValue::String(text) => visitor.visit_str(text),
            DeValue::Boolean(yes) => visitor.visit_bool(*yes),
            DeValue::Integer(_) => self.deserialize_u32(visitor),
            DeValue::Table(_) => visitor.visit_map(Children(self.children().into())),
            DeValue::Array(_) => self.deserialize_seq(visitor),
            other @ (DeValue::Float(_) | DeValue::Datetime(_)) => Err(Error::invalid_type(
                de::Unexpected::Other(other.type_str()),
                &visitor,
            )),
        }
    }

    fn deserialize_u8<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        visitor.visit_u8(self.whole(u8::MAX)?)
    }

    fn deserialize_u32<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        visitor.visit_u32(self.whole(u32::MAX)?)
    }

    fn deserialize_f64<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        let text = scalar(self.item).ok_or_else(|| self.expected("a number"))?;
        visitor.visit_f64(read_number(text, Unit::Plain)?)
    }

    /// The only newtype is `values::Scalar`.
    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value> {
        let wrong = || self.expected("a number, or a number with its unit in quotes");
        visitor.visit_newtype_struct(scalar(self.item).ok_or_else(wrong)?.into_deserializer())
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        visitor.visit_some(self)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        let items = match self.item.get_ref().as_array() {
            Some(items) => items.iter(),
            None if self.title == self.key => return Err(self.expected("a list")),
            None => return Err(self.expected(&format!("it as [{}]", self.title))),
        };
        let items = items.map(|item| {
            (
                "",
                Value {
                    item,
                    ..self.clone()
                },
            )
        });
        visitor.visit_seq(Children(items.collect()))
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, len: usize, visitor: V) -> Result<V::Value> {
        match self.item.get_ref().as_array() {
            Some(items) if items.len() == len => self.deserialize_seq(visitor),
            _ => Err(self.expected(&format!("lists of {len} values"))),
        }
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &str,
        keys: Names,
        visitor: V,
    ) -> Result<V::Value> {
        let (key, value) = (self.key, self.item.get_ref());
        let mut children = self.children();
        match (value.as_str(), self.used.first(), keys.first()) {
            _ if value.is_table() => {}
            (_, _, Some(only)) if shorthand(key).is_some() => children.push((only, self.clone())),
            (Some(word), Some(tag), Some(first)) => {
                let remedy = format!("write {{ {tag} = \"{word}\", {first} = .. }}");
                return Err(Bad::new(format!("{key} `{word}` has fields"), remedy).into());
            }
            _ => return Err(self.expected("a table")),
        }
        // A field called `kind` is an enum that takes all keys that the struct does not know.
        if keys.contains(&"kind") {
            children.retain(|(key, _)| *key != "kind" && keys.contains(key));
            children.insert(0, ("kind", self.using(keys)));
        }
        visitor.visit_map(Children(children.into()))
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &str,
        known: Names,
        visitor: V,
    ) -> Result<V::Value> {
        let fields = self.using(tag(self.key).as_slice());
        visitor.visit_enum(Variant(self.variant(known)?, fields))
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u16 u64 f32 char str string bytes byte_buf unit unit_struct
        tuple_struct map identifier ignored_any
    }
}

/// The unread entries of a table or a list.
struct Children<'a>(std::collections::VecDeque<(&'a str, Value<'a>)>);

impl<'de> de::SeqAccess<'de> for Children<'_> {
    type Error = Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        self.0
            .pop_front()
            .map(|(_, child)| child.read(seed))
            .transpose()
    }
}

impl<'de> de::MapAccess<'de> for Children<'_> {
    type Error = Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        let key = self.0.front().map(|(key, _)| key.into_deserializer());
        key.map(|key| seed.deserialize(key)).transpose()
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value> {
        de::SeqAccess::next_element_seed(self, seed)?.ok_or_else(|| Error::custom("no value"))
    }
}

/// A variant's name and its fields.
struct Variant<'a>(&'a str, Value<'a>);

impl<'de, 'a> de::EnumAccess<'de> for Variant<'a> {
    type Error = Error;
    type Variant = Value<'a>;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Value<'a>)> {
        let name = seed.deserialize(self.0.into_deserializer());
        name.map(|name| (name, self.1))
    }
}

impl<'de> de::VariantAccess<'de> for Value<'_> {
    type Error = Error;

    fn unit_variant(self) -> Result<()> {
        match self.children().first() {
            Some((key, _)) => Err(Error::unknown_field(key, &[])),
            None => Ok(()),
        }
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value> {
        seed.deserialize(&self)
    }

    fn tuple_variant<V: Visitor<'de>>(self, len: usize, visitor: V) -> Result<V::Value> {
        self.deserialize_tuple(len, visitor)
    }

    fn struct_variant<V: Visitor<'de>>(self, keys: Names, visitor: V) -> Result<V::Value> {
        self.deserialize_struct("", keys, visitor)
    }
}
