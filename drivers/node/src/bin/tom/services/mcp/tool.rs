//! What a tool is. The comments on the fields of its arguments and its result are what a model reads.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{BoxFuture, FutureExt};
use rmcp::model::{self, JsonObject, ToolAnnotations};
use schemars::generate::SchemaSettings;
use schemars::transform::RecursiveTransform;
use schemars::{JsonSchema, Schema};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tom::api::Code;
use tom::local_api::Failure;

use super::server::Server;

/// Clients give up after about a minute.
pub(super) const MAX_WAIT_S: u32 = 50;
/// How long a tool waits for another node unless it is told otherwise. The descriptions name both numbers.
pub(super) const USUAL_WAIT_S: u32 = 10;

/// What a tool does besides answering.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    /// It sends nothing of its arguments to another node. A client may run it without asking.
    Reads,
    Adds,
    /// It may remove or change something.
    Any,
}

/// A tool, implemented by its arguments.
pub(super) trait Tool: DeserializeOwned + JsonSchema + Send + 'static {
    const NAME: &str;
    const DESCRIPTION: &str;
    const EFFECT: Effect;
    type Output: Serialize + JsonSchema;

    fn run(self, server: &Server) -> impl Future<Output = anyhow::Result<Self::Output>> + Send;
}

/// A tool without its types.
pub(super) struct Entry {
    pub(super) listed: model::Tool,
    pub(super) run: fn(&Server, Value) -> BoxFuture<'_, anyhow::Result<Value>>,
}

pub(super) fn entry<T: Tool>() -> Entry {
    let hints = ToolAnnotations::new()
        .read_only(T::EFFECT == Effect::Reads)
        .destructive(T::EFFECT == Effect::Any);
    Entry {
        listed: model::Tool::new(T::NAME, T::DESCRIPTION, schema::<T>())
            .with_raw_output_schema(schema::<T::Output>())
            .with_annotations(hints),
        run: |server, arguments| {
            let run = async {
                let tool: T = serde_json::from_value(without_nulls(arguments))
                    .map_err(|error| Failure::input(Code::Unreadable, error.to_string()))?;
                Ok(without_nulls(serde_json::to_value(
                    tool.run(server).await?,
                )?))
            };
            run.boxed()
        },
    }
}

/// A schema without references, lists of types or Rust's number formats, each of which some client refuses. What
/// would be null is left out.
fn schema<T: JsonSchema>() -> Arc<JsonObject> {
    let plain = |schema: &mut Schema| {
        schema.remove("format");
        schema.remove("title");
        if let Some(Value::Array(types)) = schema.get("type")
            && let Some(only) = types.iter().find(|name| *name != "null").cloned()
        {
            schema.insert("type".into(), only);
        }
    };
    let settings = SchemaSettings::draft2020_12()
        .with(|settings| settings.inline_subschemas = true)
        .with_transform(RecursiveTransform(plain));
    let mut schema = settings.into_generator().into_root_schema_for::<T>();
    let mut schema = std::mem::take(schema.ensure_object());
    schema
        .entry("properties")
        .or_insert(JsonObject::new().into());
    Arc::new(schema)
}

/// Leaves out the fields that are null, at any depth.
fn without_nulls(value: Value) -> Value {
    match value {
        Value::Object(fields) => fields
            .into_iter()
            .filter(|(_, value)| !value.is_null())
            .map(|(name, value)| (name, without_nulls(value)))
            .collect(),
        Value::Array(items) => items.into_iter().map(without_nulls).collect(),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => value,
    }
}

pub(super) fn wait(seconds: u32) -> Duration {
    Duration::from_secs(seconds.min(MAX_WAIT_S).into())
}
