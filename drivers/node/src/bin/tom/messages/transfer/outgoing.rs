//! The transfers that this node sends, for `tom outbox` and `tom recall`.

use std::collections::BTreeMap;

use serde_json::json;
use tom::api::reply::Transfer;
use tom::api::request;

use super::{describe, is_under_way, state_of};
use crate::shared::Common;
use crate::shared::control::{Answer, Connection};
use crate::shared::output::say;
use crate::shared::people::who::Directory;

async fn under_way(node: &mut Connection) -> Vec<Answer<Transfer>> {
    // A router's node has none.
    let all = node.call_with_json(request::Transfers::new()).await;
    let mut all = all.map(Answer::into_items).unwrap_or_default();
    all.retain(|transfer| transfer.outgoing && is_under_way(transfer));
    all
}

/// Leaves out the transfer of a posted file to this node itself, which goes nowhere.
pub(crate) async fn to_others(node: &mut Connection) -> anyhow::Result<Vec<Answer<Transfer>>> {
    let mut transfers = under_way(node).await;
    if !transfers.is_empty() {
        let own = node.status().await?.address;
        transfers.retain(|transfer| transfer.peer.to_string() != own);
    }
    Ok(transfers)
}

/// How many more are announced to the recipients of those under way. `tom send` hands the node only a few at a time.
pub(crate) async fn announced(node: &mut Connection) -> u64 {
    let all = node.call(request::Transfers::new()).await;
    let mut by_recipient = BTreeMap::<_, (bool, u32)>::new();
    for transfer in all.iter().flatten().filter(|it| it.outgoing) {
        let (is_active, more) = by_recipient.entry(transfer.peer.0).or_default();
        *is_active |= is_under_way(transfer);
        // The newest comes last.
        *more = transfer.more;
    }
    let active = by_recipient.values().filter(|(is_active, _)| *is_active);
    active.map(|(_, more)| u64::from(*more)).sum()
}

/// Lists them, and returns their number. JSON goes to stderr, since programs take each line of stdout for a message.
pub(crate) async fn list(
    common: &Common,
    node: &mut Connection,
    people: &Directory,
) -> anyhow::Result<usize> {
    let transfers = to_others(node).await?;
    for transfer in &transfers {
        if common.json {
            say::to_stderr(json!({ "transfer": transfer.json }));
            continue;
        }
        let to = people.name(&transfer.peer.to_string());
        say::line(format_args!(
            "{}  for {to}: {}, {}",
            transfer.id,
            describe(transfer),
            state_of(transfer)
        ));
    }
    Ok(transfers.len())
}

/// Cancels the one with this id. Returns whether there is one.
pub(crate) async fn recall(
    common: &Common,
    node: &mut Connection,
    id: &str,
) -> anyhow::Result<bool> {
    let mut transfers = under_way(node).await.into_iter();
    let Some(transfer) = transfers.find(|one| one.id.to_string().eq_ignore_ascii_case(id)) else {
        return Ok(false);
    };
    let cancel = request::CancelTransfer::new(transfer.id.clone());
    let cancelled = node.call_for_json(cancel.into()).await?;
    let text = format!(
        "cancelled: {}. Nobody can fetch it any more, and this node takes the offer back from its holders while it runs",
        describe(&transfer)
    );
    common.report(cancelled, text);
    Ok(true)
}
