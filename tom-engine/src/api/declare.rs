//! The macro behind the requests.

/// Declares each request: its name, its type, its reply, its required fields, and its optional ones in brackets.
/// A router's build does not know those marked `[skip]`.
macro_rules! requests {
    ($(
        #[doc = $doc:literal]
        $([$on_router:ident])? $name:literal $request:ident -> $reply:ty {
            $(#[doc = $field_doc:literal] $field:ident: $type:ty,)*
            $([#[doc = $optional_doc:literal] $optional:ident: $optional_type:ty],)*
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
                $(#[cfg_attr(tom_router, serde($on_router))])?
                $request($request),
            )*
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
            }

            impl $request {
                /// Creates the request, with the default for each optional field.
                #[must_use]
                #[allow(clippy::new_without_default, reason = "only some have no required field")]
                pub fn new($($field: $type),*) -> Self {
                    Self { $($field,)* $($optional: Default::default(),)* }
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
