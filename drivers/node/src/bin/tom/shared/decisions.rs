//! Reads and changes what a node has stored, whether or not it runs.

use tom::api::from_json::FromJson;
use tom::api::{Request, TypedRequest};

use crate::shared::Common;
use crate::shared::control::Answer;
use crate::shared::host::Host;
use crate::shared::output::say;

/// Makes a request of the running node, or of one that is started just for it.
pub(crate) async fn ask(common: &Common, request: Request) -> anyhow::Result<serde_json::Value> {
    let host = Host::for_settings(common).await?;
    let answer = host.talk().await?.call_for_json(request).await;
    host.end().await;
    answer
}

pub(crate) async fn change(common: &Common, request: Request, done: String) -> anyhow::Result<()> {
    let answer = ask(common, request).await?;
    common.report(answer, done);
    Ok(())
}

pub(crate) async fn list<T: FromJson, R: TypedRequest<Reply = Vec<T>>>(
    common: &Common,
    request: R,
) -> anyhow::Result<Vec<Answer<T>>> {
    let answer = Answer::<R::Reply>::read(ask(common, request.into()).await?)?;
    if answer.is_empty() && !common.json {
        say::aside("none");
    }
    Ok(answer.into_items())
}
