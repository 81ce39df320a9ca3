//! `tom peers`: who is present in the open network.

use std::time::Duration;

use anyhow::anyhow;
use clap::Args;
use tom::api::reply::KnownPeer;
use tom::api::{Hex, request};
use tom::local_api::status::{Network, Status};
use tom::names::claimed;

use crate::shared::control::Connection;
use crate::shared::output::say;
use crate::shared::people::who;
use crate::shared::{Common, DONE};

/// Pages beyond this node's neighbourhood: each is a sixteenth of all handles.
const PAGES: u8 = 16;
/// How long a page is looked up.
const LOOK: Duration = Duration::from_secs(2);

#[derive(Debug, Args)]
#[command(
    after_help = "Without a page: the neighbours, all of them, and others the node happens to \
                        know; only a neighbour or a linked node is certain to be there. What somebody calls themselves is marked with ·: anybody may claim any name."
)]
pub(crate) struct PeersArgs {
    /// Look up some of the others: page 1 to 16 of the whole network
    #[arg(value_parser = clap::value_parser!(u8).range(1..=i64::from(PAGES)))]
    page: Option<u8>,
}

pub(crate) async fn run(common: &Common, args: &PeersArgs) -> anyhow::Result<u8> {
    let dir = common.dir()?;
    let Some(mut node) = Connection::find(common).await? else {
        return Err(anyhow!(
            "no node runs with the files in {}; start one with `tom node --join tom://...`",
            dir.display()
        ));
    };
    if let Some(page) = args.page {
        node.call(request::LookUp::new(middle_of(page))).await?;
        tokio::time::sleep(LOOK).await;
    }
    let peers = node.call_with_json(request::Peers::new()).await?;
    let status = node.status().await?;
    if let Err(error) = who::remember(&dir, who::present(&peers)) {
        tracing::warn!("these names hold only while the node knows them: {error:#}");
    }
    let names = who::names(&dir)?;
    for peer in peers.into_items() {
        if args.page.is_some_and(|page| !is_on(page, &peer)) {
            continue;
        }
        let address = peer.address.0;
        let name = match names.of(&address) {
            Some(petname) => petname.to_owned(),
            None => claimed(&peer.name, &address),
        };
        let protection = peer.protection.map(|protection| format!("  {protection}"));
        let called = name + who::verified_suffix(&names, &address);
        let presence = presence(&peer, &status);
        let protection = protection.unwrap_or_default();
        let json = who::with_marks(peer.json, &names, &address);
        let text = format!("{called:24} {presence:16} {address}{protection}");
        common.report(json, text);
    }
    if !common.json {
        let size = size(&status.network);
        say::aside(format_args!("{size} can be dialled"));
    }
    Ok(DONE)
}

/// The handle in the middle of a page. A page has the handles that begin with one hexadecimal digit.
fn middle_of(page: u8) -> Hex {
    let digit = page - 1;
    Hex(vec![digit << 4 | 0x8, 0, 0, 0, 0, 0, 0, 0])
}

fn is_on(page: u8, peer: &KnownPeer) -> bool {
    peer.handle.starts_with(&format!("{:x}", page - 1))
}

/// How certain it is that a peer is there.
fn presence(peer: &KnownPeer, status: &Status) -> String {
    if peer.near {
        return "neighbour".into();
    }
    if status.has_link(&peer.address.to_string()) {
        return "linked".into();
    }
    // A peer record outlives its owner by up to 25 minutes.
    let now = tom_host::clock::unix().as_secs();
    let age_s = now.saturating_sub(peer.time.into());
    format!("heard {} min ago", age_s / 60)
}

/// The size of the network as text, estimated from the nearest positions in the ring.
pub(crate) fn size(network: &Network) -> String {
    let size = network.size;
    if size == 0 {
        return "an unknown number of nodes".into();
    }
    if network.size_error_percent >= 100 {
        return format!("{size} or more nodes");
    }
    let error = size.saturating_mul(network.size_error_percent) / 100;
    format!("{} to {} nodes", size - error, size.saturating_add(error))
}
