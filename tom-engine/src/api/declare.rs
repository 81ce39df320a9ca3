//! The macros behind the requests and their replies.

/// Declares each request: its name, its type, its reply, its required fields, and its optional ones in brackets.
/// One that has to reach somebody ends with `..invites`. A router's build does not know those marked `[skip]`.
macro_rules! requests {
    ($(
        #[doc = $doc:literal]
        $([$on_router:ident])? $name:literal $request:ident -> $reply:ty {
            $(#[doc = $field_doc:literal] $field:ident: $type:ty,)*
            $([#[doc = $optional_doc:literal] $optional:ident: $optional_type:ty],)*
            $(..$invites:ident)?
        }
    )*) => {
        use super::reply;

        /// Any request. Make one with `into()` from the struct that has the variant's name.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(tag = "do")]
        #[non_exhaustive]
        pub enum Request {
            $(
                #[doc = $doc]
                #[serde(rename = $name)]
                #[cfg_attr(target_family = "wasm", serde(deserialize_with = "super::declare::from_object"))]
                $(#[cfg_attr(tom_router, serde($on_router))])?
                $request($request),
            )*
        }

        impl Request {
            /// The name of every request.
            #[doc(hidden)]
            pub const NAMES: &[&str] = &[$($name),*];

            /// The value of the field `do` in its JSON.
            #[doc(hidden)]
            #[must_use]
            pub const fn name(&self) -> &'static str {
                match self {
                    $(Self::$request(_) => $name,)*
                }
            }
        }

        /// The name of each request, with the schemas of its fields and of its reply.
        #[cfg(feature = "schema")]
        pub(super) fn schemas(
            requests: &mut schemars::SchemaGenerator,
            replies: &mut schemars::SchemaGenerator,
        ) -> Vec<(&'static str, schemars::Schema, schemars::Schema)> {
            use schemars::JsonSchema;
            alloc::vec![$(($name, $request::json_schema(requests), replies.subschema_for::<$reply>())),*]
        }

        $(
            #[doc = $doc]
            #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
            #[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
            #[non_exhaustive]
            pub struct $request {
                $(#[doc = $field_doc] pub $field: $type,)*
                $(#[doc = $optional_doc] #[serde(default)] pub $optional: $optional_type,)*
                $(
                    /// Where its recipients are, if its JSON has named them by their invites.
                    #[serde(skip)]
                    pub(super) $invites: Vec<crate::Peer>,
                )?
            }

            impl $request {
                /// Creates the request, with the default for each optional field.
                #[must_use]
                #[allow(clippy::new_without_default, reason = "only some have no required field")]
                pub fn new($($field: $type),*) -> Self {
                    Self { $($field,)* $($optional: Default::default(),)* $($invites: Vec::new(),)? }
                }

                $(
                    #[doc = $optional_doc]
                    #[must_use]
                    pub fn $optional(mut self, $optional: $optional_type) -> Self {
                        self.$optional = $optional;
                        self
                    }
                )*
            }

            impl From<$request> for Request {
                fn from(request: $request) -> Self {
                    Self::$request(request)
                }
            }

            impl super::typed::Sealed for $request {}

            impl super::TypedRequest for $request {
                type Reply = $reply;

                #[inline]
                fn reply_in(reply: super::Reply) -> Option<$reply> {
                    super::typed::FromReply::from_reply(reply)
                }
            }
        )*
    };
}
pub(super) use requests;

/// Reads a struct only from an object. A derived reader also takes an array, which doubles its code in a page's download.
#[cfg(target_family = "wasm")]
pub(super) fn from_object<'de, D, T>(deserializer: D) -> Result<T, D::Error>
where
    D: serde::Deserializer<'de>,
    T: serde::Deserialize<'de>,
{
    use core::marker::PhantomData;

    use serde::de::value::MapAccessDeserializer;
    use serde::de::{MapAccess, Visitor};

    struct Object<T>(PhantomData<T>);

    impl<'de, T: serde::Deserialize<'de>> Visitor<'de> for Object<T> {
        type Value = T;

        fn expecting(&self, formatter: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
            formatter.write_str("an object")
        }

        fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<T, A::Error> {
            T::deserialize(MapAccessDeserializer::new(map))
        }
    }

    deserializer.deserialize_map(Object(PhantomData))
}

/// Declares `Reply`: each variant with the type that it holds, in a `Box` if that is large. A router's build does not
/// know those marked `[skip]`.
macro_rules! any_reply {
    ($(#[doc = $doc:literal] $([$on_router:ident])? $variant:ident($type:ty $(, in $pointer:ident)?),)*) => {
        /// The reply to any request. Its JSON is that of the variant's contents.
        #[derive(Clone, Debug, Serialize)]
        #[serde(untagged)]
        #[non_exhaustive]
        pub enum Reply {
            $(
                #[doc = $doc]
                $(#[cfg_attr(tom_router, serde($on_router))])?
                $variant(any_reply!(@held $type $(, $pointer)?)),
            )*
        }

        $(impl super::typed::FromReply for $type {
            #[inline]
            fn from_reply(reply: Reply) -> Option<Self> {
                let Reply::$variant(contents) = reply else {
                    return None;
                };
                Some(any_reply!(@take contents $(, $pointer)?))
            }
        })*
    };
    (@held $type:ty) => { $type };
    (@held $type:ty, $pointer:ident) => { $pointer<$type> };
    (@take $contents:ident) => { $contents };
    (@take $contents:ident, $pointer:ident) => { *$contents };
}
pub(super) use any_reply;
