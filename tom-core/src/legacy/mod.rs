//! The closed types of release 0.1, as a deprecated layer over their successors.
//!
//! The engine does not use them, and new variants, fields and settings are not added here.
//! The upgrade table is in the documentation of [`output`].
#![expect(deprecated, reason = "this is the deprecated layer")]

/// Declares a deprecated struct whose fields are all public.
macro_rules! closed_struct {
    ($(#[$meta:meta])* $old:ident $(<$life:lifetime>)? => $module:ident::$new:ident {
        $($(#[$cfg:meta])* $field:ident: $type:ty,)*
    }) => {
        #[doc = concat!("See [`crate::", stringify!($module), "::", stringify!($new), "`].")]
        #[deprecated = concat!("use `", stringify!($module), "::", stringify!($new), "`")]
        #[allow(missing_docs, reason = "the successor documents the fields")]
        $(#[$meta])*
        pub struct $old $(<$life>)? {
            $($(#[$cfg])* pub $field: $type,)*
        }
    };
}

/// Implements `From` field by field. Fields that are not listed come from the base value.
macro_rules! convert {
    ($from:ty => $to:ty { $($field:ident),* } $(..$base:expr)?) => {
        impl<'a> From<$from> for $to {
            #[allow(clippy::needless_update, reason = "the successor may gain fields")]
            fn from(from: $from) -> Self {
                Self { $($field: from.$field.into(),)* $(..$base)? }
            }
        }
    };
}

/// Declares a deprecated enum with conversions to and from its successor.
///
/// Tuple fields are given names so that the conversions can bind them.
macro_rules! closed_enum {
    ($(#[$meta:meta])* $old:ident $(<$life:lifetime>)? => $module:ident::$new:ident {$(
        $variant:ident
        $(($($item:ident: $item_type:ty),*))?
        $({$($field:ident: $type:ty),* $(,)?})?
        $(= $code:literal)?,
    )*}) => {
        #[doc = concat!("See [`crate::", stringify!($module), "::", stringify!($new), "`].")]
        #[deprecated = concat!("use `", stringify!($module), "::", stringify!($new), "`")]
        #[allow(missing_docs, reason = "the successor documents the variants")]
        $(#[$meta])*
        pub enum $old $(<$life>)? {
            $($variant $(($($item_type),*))? $({$($field: $type),*})? $(= $code)?,)*
        }

        impl $(<$life>)? From<$old $(<$life>)?> for crate::$module::$new $(<$life>)? {
            #[inline]
            fn from(old: $old $(<$life>)?) -> Self {
                match old {$(
                    $old::$variant $(($($item),*))? $({$($field),*})? =>
                        Self::$variant $(($($item.into()),*))? $({$($field: $field.into()),*})?,
                )*}
            }
        }

        /// Fails for a value that release 0.1 cannot express.
        impl $(<$life>)? TryFrom<crate::$module::$new $(<$life>)?> for $old $(<$life>)? {
            type Error = ();

            #[inline]
            #[allow(unreachable_patterns, reason = "the successor may gain variants")]
            #[allow(
                clippy::unnecessary_fallible_conversions,
                clippy::wildcard_enum_match_arm,
                reason = "one rule serves all fields and variants"
            )]
            fn try_from(new: crate::$module::$new $(<$life>)?) -> Result<Self, ()> {
                match new {
                    $(crate::$module::$new::$variant $(($($item),*))? $({$($field),*})? => Ok(
                        Self::$variant
                            $(($($item.try_into().or(Err(()))?),*))?
                            $({$($field: $field.try_into().or(Err(()))?),*})?
                    ),)*
                    _ => Err(()),
                }
            }
        }
    };
}

pub(crate) mod config;
pub mod input;
mod node;
#[cfg(feature = "open")]
pub(crate) mod open;
pub mod output;
pub(crate) mod report;
pub(crate) mod storage;
#[cfg(feature = "heap")]
pub(crate) mod tape;
