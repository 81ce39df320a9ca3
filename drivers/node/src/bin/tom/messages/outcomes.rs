//! `tom outbox --ended`: how the messages have ended whose outcome no program has seen.

use serde_json::json;
use tom::api::reply::Ended;
use tom::api::{Code, request};

use crate::shared::control::{Answer, Connection};
use crate::shared::output::reader::Reader;
use crate::shared::output::say;
use crate::shared::people::who::Directory;
use crate::shared::{Common, DONE, decisions};

/// `tom outbox` names so many expired messages.
const MOST_NOTES: usize = 20;

pub(crate) async fn run(common: &Common) -> anyhow::Result<u8> {
    let mut node = Connection::find(common).await?;
    let people = Directory::ask(&common.dir()?, node.as_mut()).await?;
    let reader = Reader::open()?;
    let line = |ended: &Answer<Ended>| {
        if common.json {
            ended.to_string()
        } else {
            describe(ended, &people)
        }
    };
    let unseen = decisions::list(common, request::Outcomes::new()).await?;
    reader.read_all(unseen.iter().map(line)).await?;
    // Only now are they seen, and none that has ended meanwhile. Spec DRV-52.
    if let Some(node) = &mut node {
        for ended in &unseen {
            node.call(request::Path::new(ended.id)).await?;
        }
    }
    Ok(DONE)
}

/// Names the expired messages on stderr, since programs take each line of stdout for a message that is under way.
pub(super) async fn note_expired(common: &Common, people: &Directory) {
    // A node of 0.7 keeps none.
    let Ok(all) = decisions::read(common, request::Outcomes::new()).await else {
        return;
    };
    let mut expired = all.into_items();
    expired.retain(|ended| ended.code.is_some_and(|code| code != Code::Recalled));
    for ended in expired.iter().take(MOST_NOTES) {
        say::note(json!({ "ended": ended.json }), &describe(ended, people));
    }
    if !expired.is_empty() {
        let count = expired.len();
        say::aside(format_args!(
            "{count} expired; `tom outbox --ended` lists and dismisses them"
        ));
    }
}

fn describe(ended: &Ended, people: &Directory) -> String {
    let to = people.name(&ended.to.to_string());
    let how = match ended.code {
        None => ended.state.0.name(),
        Some(Code::Recalled) => "recalled; it may still have arrived",
        Some(Code::Retired) => "recalled, since that key is retired",
        Some(Code::TooLarge) => "not sent, since it is too long for its recipient",
        Some(_) => "expired without a proof; it may still have arrived",
    };
    format!(
        "{}  for {to}, {} ago: {how}",
        ended.id,
        say::span(ended.ago_s)
    )
}
