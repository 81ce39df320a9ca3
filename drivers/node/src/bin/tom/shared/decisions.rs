//! Reads and changes what a node has stored, whether or not it runs.

use tom::api::Request;
use tom::api::from_json::FromJson;

use crate::shared::config::privacy;
use crate::shared::control::{Answer, Call, Connection};
use crate::shared::host::Host;
use crate::shared::output::say;
use crate::shared::{Common, store, unlock};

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

/// Makes a request that only reads. Without a running node it starts none, and leaves the folder as it is.
pub(crate) async fn read<R: Call>(common: &Common, request: R) -> anyhow::Result<Answer<R::Reply>> {
    if let Some(mut node) = Connection::find(common).await? {
        privacy::ensure_in_force(common)?;
        return node.call_with_json(request).await;
    }
    unlock::open_for_node(common)?;
    privacy::keep_given(common)?;
    let dir = common.dir()?;
    let builder = tom::Client::builder().data(&dir).store(store(&dir));
    let reply = builder.answer_from_store(request.into())?;
    // By way of text, as from a running node: `to_value` would be a second copy of every reply's code.
    Answer::read(serde_json::from_str(&serde_json::to_string(&reply)?)?)
}

pub(crate) async fn list<T: FromJson, R: Call<Reply = Vec<T>>>(
    common: &Common,
    request: R,
) -> anyhow::Result<Vec<Answer<T>>> {
    let answer = read(common, request).await?;
    if answer.is_empty() && !common.json {
        say::aside("none");
    }
    Ok(answer.into_items())
}
