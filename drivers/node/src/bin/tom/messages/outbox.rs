//! `tom outbox`: the messages and files under way, with recipient and age.

use std::time::Duration;

use serde_json::{Value, json};
use tom::api::reply::{self, Unsettled};
use tom::api::{Id, request};
use tom::{MessageState, Waiting};

use crate::shared::control::{Answer, Connection};
use crate::shared::output::{say, warnings};
use crate::shared::people::who;
use crate::shared::{Common, DONE, WrongInput};

/// Holders get three seconds for their answers.
const LOOKS: u32 = 60;
const LOOK_AGAIN: Duration = Duration::from_millis(50);
const MAY_HAVE_ARRIVED: &str = ". A copy that has arrived stays";

pub(crate) async fn run(common: &Common) -> anyhow::Result<u8> {
    let dir = common.dir()?;
    let mut node = Connection::find(common).await?;
    let messages = match &mut node {
        Some(node) => node.call_with_json(request::Outbox::new()).await?,
        None => {
            let builder = tom::Client::builder().data(&dir);
            Answer::read(to_json(
                &builder.store(crate::shared::store(&dir)).outbox()?,
            ))?
        }
    };
    let messages = messages.into_items();
    let people = who::Directory::ask(&dir, node.as_mut()).await?;
    for message in &messages {
        let obstacle = warnings::obstacle(message);
        let why = obstacle.map(|why| format!("; {why}")).unwrap_or_default();
        common.report(message, describe(message, &people) + &why);
    }
    #[cfg(feature = "cli")]
    let files = match &mut node {
        Some(node) => super::transfer::outgoing::list(common, node, &people).await?,
        None => 0,
    };
    #[cfg(not(feature = "cli"))]
    let files = 0;
    super::outcomes::note_expired(common, &people).await;
    if !common.json {
        let count = messages.len();
        let idle = if node.is_none() && count > 0 {
            "; no node runs here: `tom node` sends them"
        } else {
            ""
        };
        let transfers = match files {
            0 => String::new(),
            _ => format!(", counting offers that have not arrived; transfers under way: {files}"),
        };
        say::aside(format_args!("{count} wait{transfers}{idle}"));
    }
    Ok(DONE)
}

fn describe(message: &Unsettled, people: &who::Directory) -> String {
    let id = message.id;
    let to = people.name(&message.to.to_string());
    let (state, meaning) = say::progress(
        message.state.0.name(),
        message.carriers,
        message.holders > 0,
    );
    let end = match message.left_s {
        0 => "; its life is over, but its proof may still come",
        _ => "",
    };
    format!(
        "{id}  for {to}, since {}, {} left: {state} ({meaning}){}{end}",
        say::span(message.age_s),
        say::span(message.left_s),
        say::kept(message.holders.into()),
    )
}

/// `tom recall`.
pub(crate) async fn recall(common: &Common, id: String) -> anyhow::Result<u8> {
    let Some(mut node) = Connection::find(common).await? else {
        let what = "no node runs here that could tell others; start `tom node`";
        return Err(WrongInput(what.into()).into());
    };
    #[cfg(feature = "cli")]
    if super::transfer::outgoing::recall(common, &mut node, &id).await? {
        return Ok(DONE);
    }
    let id = say::parse(&id)?;
    let earlier = node.call(request::Path::new(id)).await?;
    let mut answer = if earlier.is_some_and(|path| path.recalling_at > Some(0)) {
        json!({ "ok": true })
    } else {
        node.call_for_json(request::Recall::new(id).into()).await?
    };
    let path = await_holders(&mut node, id).await?;
    let recalling_at = path.as_ref().and_then(|path| path.recalling_at);
    let is_unverified = path
        .as_ref()
        .is_some_and(|path| path.recall_unverified == Some(true));
    let is_delivered = path.is_some_and(|path| path.state.0 != MessageState::Expired);
    let text = match recalling_at {
        _ if is_delivered => "too late: its recipient has just proven that it has it".into(),
        None => "recalled: this node no longer sends it".into(),
        Some(0) if is_unverified => format!(
            "recalled: its holders have deleted it, but one cannot say whether it has passed it on{MAY_HAVE_ARRIVED}"
        ),
        Some(0) => format!("recalled: no node is known to keep it any more{MAY_HAVE_ARRIVED}"),
        Some(count) => format!(
            "recalled here, but it can still arrive: {count} of its holders may not have deleted it yet; this node tells \
             them while it runs{MAY_HAVE_ARRIVED}"
        ),
    };
    answer["recalling_at"] = json!(recalling_at);
    answer["recall_unverified"] = json!(is_unverified);
    common.report(answer, text);
    Ok(DONE)
}

/// The path of a recalled message, once its holders have confirmed or have had their time.
async fn await_holders(node: &mut Connection, id: Id) -> anyhow::Result<Option<reply::Path>> {
    for _ in 0..LOOKS {
        let path = node.call(request::Path::new(id)).await?;
        if path
            .as_ref()
            .is_none_or(|path| path.recalling_at <= Some(0))
        {
            return Ok(path);
        }
        tokio::time::sleep(LOOK_AGAIN).await;
    }
    node.call(request::Path::new(id)).await
}

/// The messages in the store of a node that does not run, as the request `outbox` lists them.
fn to_json(messages: &[Waiting]) -> Value {
    let messages = messages.iter().map(|message| {
        json!({
            "id": Id::from(message.id),
            "to": message.to.to_string(),
            "state": message.state.name(),
            "age_s": message.age.as_secs(),
            "left_s": message.left.as_secs(),
            "bytes": message.len,
            "holders": message.holders,
            "carriers": 0,
            "awaits_key": false,
            "code": tom::api::Code::NodeStopped,
            "reason": "no node runs here",
        })
    });
    messages.collect()
}
