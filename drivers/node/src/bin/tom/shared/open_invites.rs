//! Finds out which invites a request has cancelled.

use tom::Address;
use tom::api::reply::OpenInvite;
use tom::api::request;

use super::control::{Answer, Connection};

/// Blocks somebody. Returns the node's answer, and what the user has to know about their invites.
pub(crate) async fn block(
    node: &mut Connection,
    address: Address,
) -> anyhow::Result<(serde_json::Value, Option<String>)> {
    // A router's node has none.
    let before = open(node).await.unwrap_or_default();
    let request = request::Block::new(address.into());
    let answer = node.call_for_json(request.into()).await?;
    let left = open(node).await.unwrap_or_default();
    let mut notes = Vec::new();
    for invite in gone(before, &left) {
        let others = invite.used_by.iter().filter(|user| user.0 != address);
        let others: Vec<String> = others.map(ToString::to_string).collect();
        notes.push(format!("your invite {} is cancelled", invite.id));
        if !others.is_empty() {
            notes.push(format!(
                "it was also used by {}, who can still find you if you have met",
                others.join(", ")
            ));
        }
    }
    if !left.is_empty() {
        notes.push(
            "whoever has an invite that `tom invites` lists can still find you, under any identity"
                .into(),
        );
    }
    Ok((answer, (!notes.is_empty()).then(|| notes.join("; "))))
}

pub(crate) async fn open(node: &mut Connection) -> anyhow::Result<Vec<Answer<OpenInvite>>> {
    let answer = node.call_with_json(request::Invites::new()).await?;
    Ok(answer.into_items())
}

/// Those that were open before, and are no longer.
pub(crate) fn gone(
    mut before: Vec<Answer<OpenInvite>>,
    after: &[Answer<OpenInvite>],
) -> Vec<Answer<OpenInvite>> {
    before.retain(|invite| after.iter().all(|other| other.id != invite.id));
    before
}
