//! Written forms of single values, for `#[serde(with = "..")]`.

use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{Error, IntoDeserializer, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::draw::Chance;
use crate::scenario::defaults::{self, millis, per_mille, secs};
use crate::scenario::error::Bad;
use crate::scenario::model::{Dist, Pick, Radio};
use crate::scenario::units::{self, Unit};
use crate::time::Span;

/// A string, or a number exactly as it is written.
#[derive(Deserialize)]
pub(crate) struct Scalar(pub(super) String);

/// A module for each form that has a function to read it and one to show it.
macro_rules! forms {
    ($($name:ident: $type:ty = |$text:ident| $read:expr, |$value:ident| $show:expr;)+) => {$(
        pub(crate) mod $name {
            use super::*;

            pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<$type, D::Error> {
                let $text = &Scalar::deserialize(from)?.0;
                $read.map_err(Error::custom)
            }

            pub(crate) fn serialize<S: Serializer>(&$value: &$type, to: S) -> Result<S::Ok, S::Error> {
                $show.serialize(to)
            }
        }
    )+};
}

forms! {
    span: Span = |t| units::read_span(t), |v| units::show_span(v);
    chance: Chance = |t| units::read_share(t).map(Chance::from_unit), |v| units::show_chance(v);
    share: f64 = |t| units::read_share(t), |v| units::show_share(v);
    speed: u64 = |t| units::read_speed(t), |v| units::show_speed(v);
    factor: u32 = |t| read_factor(t), |v| format!("{v}%");
    dist: Dist = |t| units::read_dist(t, Unit::Plain), |v| units::show_dist(&v, Unit::Plain);
    dist_s: Dist = |t| units::read_dist(t, Unit::Seconds), |v| units::show_dist(&v, Unit::Seconds);
    dist_ms: Dist = |t| units::read_dist(t, Unit::Millis), |v| units::show_dist(&v, Unit::Millis);
    dist_bytes: Dist = |t| units::read_dist(t, Unit::Bytes), |v| units::show_dist(&v, Unit::Bytes);
    duty: Spans = |t| read_spans(t, "/", "30s/5min"), |v| show_spans(v, "/");
    window: Spans = |t| read_spans(t, "..", "12min..20min"), |v| show_spans(v, "..");
}

/// Makes a form the usual one of its type.
macro_rules! written_as {
    ($($type:ty: $form:ident),+) => {$(
        impl<'de> Deserialize<'de> for $type {
            fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
                $form::deserialize(from)
            }
        }

        impl Serialize for $type {
            fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
                $form::serialize(self, to)
            }
        }
    )+};
}

written_as!(Span: span, Chance: chance);

/// A module for each tuple variant, which gives its fields keys and defaults.
macro_rules! keyed {
    ($($name:ident($($key:ident: $type:ty = $default:expr),+);)+) => {$(
        #[allow(unused_parens, clippy::ptr_arg, reason = "one expansion serves all variants")]
        pub(crate) mod $name {
            use super::*;

            #[derive(Deserialize, Serialize)]
            #[serde(deny_unknown_fields)]
            struct Keys { $($key: Option<$type>),+ }

            pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<($($type),+), D::Error> {
                Keys::deserialize(from).map(|keys| ($(keys.$key.unwrap_or($default)),+))
            }

            pub(crate) fn serialize<S: Serializer>($($key: &$type,)+ out: S) -> Result<S::Ok, S::Error> {
                Keys { $($key: Some($key.to_owned())),+ }.serialize(out)
            }
        }
    )+};
}

keyed! {
    pairs(links: Vec<(u32, u32)> = Vec::new());
    constant_latency(delay: Span = millis::<50>());
    uniform_latency(from: Span = millis::<10>(), to: Span = millis::<150>());
    uniform_jitter(by: Span = millis::<5>());
    bernoulli(chance: Chance = Chance::NEVER);
    list(messages: Vec<(Span, u32, u32)> = Vec::new());
    delay(by: Span = secs::<5>());
    per_packet(chance: Chance = per_mille::<100>());
    spam(per_second: u32 = 10);
}

fn read_factor(text: &str) -> Result<u32, Bad> {
    let percent = text.strip_suffix('%').and_then(|n| n.trim().parse().ok());
    percent.ok_or_else(|| Bad::new(format!("`{text}` is not a factor"), "write it as `150%`"))
}

type Spans = Option<(Span, Span)>;

fn read_spans(text: &str, mark: &str, example: &str) -> Result<Spans, Bad> {
    let Some((a, b)) = text.split_once(mark) else {
        let problem = format!("`{text}` is not two lengths of time");
        return Err(Bad::new(problem, format!("write it as `{example}`")));
    };
    Ok(Some((units::read_span(a)?, units::read_span(b)?)))
}

fn show_spans(spans: Spans, mark: &str) -> Option<String> {
    spans.map(|(a, b)| [a, b].map(units::show_span).join(mark))
}

/// Reads a string with `read`, and anything else as a `T`.
struct StringOr<T, U> {
    expected: &'static str,
    read: fn(&str) -> Result<U, Bad>,
    wrap: fn(T) -> U,
}

impl<'de, T: Deserialize<'de>, U> Visitor<'de> for StringOr<T, U> {
    type Value = U;

    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.expected)
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<U, E> {
        (self.read)(text).map_err(E::custom)
    }

    fn visit_u64<E: Error>(self, n: u64) -> Result<U, E> {
        T::deserialize(n.into_deserializer()).map(self.wrap)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, list: A) -> Result<U, A::Error> {
        T::deserialize(SeqAccessDeserializer::new(list)).map(self.wrap)
    }
}

/// `"2KiB"` or `2048`.
pub(crate) mod bytes {
    use super::*;

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<u32, D::Error> {
        from.deserialize_any(StringOr {
            expected: "a number of bytes",
            read: units::read_bytes,
            wrap: |n| n,
        })
    }

    pub(crate) fn serialize<S: Serializer>(n: &u32, to: S) -> Result<S::Ok, S::Error> {
        units::show_bytes(*n).serialize(to)
    }
}

impl<'de> Deserialize<'de> for Pick {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        const FORMS: &[&str] = &["uniform", "by-degree", "class:phone", "[0, 1]"];
        from.deserialize_any(StringOr {
            expected: "a word or a list of nodes",
            read: |word| match (word, word.strip_prefix("class:")) {
                ("uniform", _) => Ok(Self::Uniform),
                ("by-degree", _) => Ok(Self::ByDegree),
                (_, Some(class)) => Ok(Self::Class(class.to_owned())),
                _ => Err(Bad::unknown("choice of nodes", word, FORMS)),
            },
            wrap: Self::Nodes,
        })
    }
}

impl Serialize for Pick {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Uniform => "uniform".serialize(to),
            Self::ByDegree => "by-degree".serialize(to),
            Self::Class(class) => format!("class:{class}").serialize(to),
            Self::Nodes(nodes) => nodes.serialize(to),
        }
    }
}

/// `"eu868-sf9"` or a table.
pub(crate) fn radio<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Radio>, D::Error> {
    from.deserialize_any(RadioVisitor).map(Some)
}

struct RadioVisitor;

impl<'de> Visitor<'de> for RadioVisitor {
    type Value = Radio;

    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("a table, or a name such as \"eu868-sf9\"")
    }

    fn visit_str<E: Error>(self, word: &str) -> Result<Radio, E> {
        let names: Vec<_> = (7..=12).map(|sf| format!("eu868-sf{sf}")).collect();
        match names.iter().zip(7..).find(|(name, _)| *name == word) {
            Some((_, sf)) => Ok(Radio {
                sf,
                ..defaults::radio()
            }),
            None => Err(E::custom(Bad::unknown("radio", word, &names))),
        }
    }

    fn visit_map<A: MapAccess<'de>>(self, table: A) -> Result<Radio, A::Error> {
        Radio::deserialize(MapAccessDeserializer::new(table))
    }
}
