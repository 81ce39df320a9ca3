//! How a node with traversal uses relays.

use anyhow::ensure;

use super::*;
use crate::profile::Profile::Leaf;
use crate::record::stories::{Story, first_sent};

pub(in crate::record) const STORIES: &[Story] = &[
    ("nat-standby-takes-over", Leaf, standby),
    ("nat-direct-links-only", Leaf, direct_only),
];

/// The direct link is silent, so the second copy goes over the relay.
fn standby(script: &mut Script) -> Result<()> {
    script.cites("traversal.md#relays", &["NAT-33"]);
    let mut pair = script.behind_nat(json!({}), SEEN_ONCE)?;
    pair.message(40)?;
    pair.script.up_as(9, &pair.peer, 1, MAX_FRAME)?;
    pair.script.send(&pair.peer, b"unheard")?;
    let data = pair.script.sent_data(9, &pair.session, &pair.peer)?;
    let (_, second) = first_sent(&script.run(500)?, 1, DATA).context("no copy over the relay")?;
    ensure!(second == attempt(&data.bytes, 1));
    script.arrives(1, &data.ack())
}

/// The offer uses the relay. The message waits for the link.
fn direct_only(script: &mut Script) -> Result<()> {
    script.cites("traversal.md#relays", &["NAT-29"]);
    let settings = json!({ "relayed": false, "search": false });
    let mut pair = script.behind_nat(settings, SEEN_ONCE)?;
    pair.script.send(&pair.peer, b"not over a relay")?;
    ensure!(pair.script.sent(1, DATA).len() == 1);
    ensure!(pair.receive(1, &pair.script.out.clone())?["search"] == false);
    pair.script.link(9, &pair.peer, true)?;
    let data = pair.script.sent_data(9, &pair.session, &pair.peer)?;
    pair.script.hello(9, 1, MAX_FRAME)?;
    pair.script.arrives(9, &data.ack())?;
    ensure!(pair.script.says("delivered"));
    Ok(())
}
