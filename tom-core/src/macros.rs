//! Macros that declare numbered enums, setters and the keys of tables.

/// Declares an enum whose variants have stable numbers.
macro_rules! coded {
    ($(#[$meta:meta])* pub enum $enum:ident { $($(#[$doc:meta])* $variant:ident = $code:literal,)* }) => {
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[repr(u8)]
        pub enum $enum {
            $($(#[$doc])* $variant = $code,)*
        }

        impl $enum {
            /// The stable number.
            #[must_use]
            pub const fn code(self) -> u8 {
                self as u8
            }

            /// The value with this number; `None` for unknown and reserved ones.
            #[must_use]
            pub const fn from_code(code: u8) -> Option<Self> {
                match code {
                    $($code => Some(Self::$variant),)*
                    _ => None,
                }
            }
        }
    };
}

/// Declares an open enum whose variants have stable numbers and names.
///
/// The name is the variant's own unless `=> "name"` follows the number.
macro_rules! numbered {
    (@name $variant:ident) => { stringify!($variant) };
    (@name $variant:ident $name:literal) => { $name };
    ($(#[$meta:meta])* pub enum $enum:ident {
        $($(#[$doc:meta])* $variant:ident = $code:literal $(=> $name:literal)?,)*
    }) => {
        coded! {
            $(#[$meta])*
            #[non_exhaustive]
            pub enum $enum { $($(#[$doc])* $variant = $code,)* }
        }

        impl $enum {
            /// All values, in the order of their numbers.
            pub const ALL: &'static [Self] = &[$(Self::$variant),*];

            /// The stable name, as JSON output and metrics print it.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => numbered!(@name $variant $($name)?),)*
                }
            }

            /// The value with this name, if this release knows it.
            #[must_use]
            pub fn from_name(name: &str) -> Option<Self> {
                Self::ALL.iter().copied().find(|value| value.name() == name)
            }
        }
    };
}

/// Gives stable numbers and names to the variants of an enum that carries data.
macro_rules! variant_codes {
    ($enum:ty: $($variant:ident = $code:literal,)*) => {
        impl $enum {
            /// The variant's stable number:
            ///
            $(#[doc = concat!("* ", $code, ": `", stringify!($variant), "`")])*
            #[must_use]
            pub const fn code(&self) -> u8 {
                match self {
                    $(Self::$variant { .. } => $code,)*
                }
            }

            /// The variant's stable name.
            #[must_use]
            pub const fn name(&self) -> &'static str {
                match self {
                    $(Self::$variant { .. } => stringify!($variant),)*
                }
            }
        }
    };
}

/// Declares a chainable setter per field, since other crates cannot write an open struct's literal.
macro_rules! setters {
    ($($(#[$cfg:meta])* $field:ident: $type:ty,)*) => {$(
        #[doc = concat!("Returns a copy with the field `", stringify!($field), "` set.")]
        $(#[$cfg])*
        #[must_use]
        pub const fn $field(mut self, value: $type) -> Self {
            self.$field = value;
            self
        }
    )*};
}

/// Makes a type the entry of a table, with this key.
macro_rules! keyed {
    ($entry:ty, |$name:ident| -> $key:ty { $value:expr }) => {
        impl $crate::bounded::Entry for $entry {
            type Key = $key;
            fn key(&self) -> $key {
                let $name = self;
                $value
            }
        }
    };
}
