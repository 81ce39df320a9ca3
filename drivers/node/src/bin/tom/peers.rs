//! `tom peers`: who is present in the open network.

use std::time::Duration;

use anyhow::anyhow;
use clap::Args;
use serde_json::Value;
use tom::Address;
use tom::api::request;
use tom::names::claimed;

use super::control::{Conversation, list, text};
use super::{Common, DONE, say, who};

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
    let Some(mut node) = Conversation::find(common).await? else {
        return Err(anyhow!(
            "no node runs with the files in {}; start one with `tom node --join tom://...`",
            dir.display()
        ));
    };
    if let Some(page) = args.page {
        // The middle of the page.
        let first = (page - 1) << 4 | 8;
        let handle = tom::api::Hex(vec![first, 0, 0, 0, 0, 0, 0, 0]);
        node.call(request::LookUp::new(handle)).await?;
        tokio::time::sleep(LOOK).await;
    }
    let peers = node.call(request::Peers::new()).await?;
    let status = node.call(request::Status::new()).await?;
    let shown = list(&peers).iter().filter(|peer| {
        args.page.is_none_or(|page| {
            let digit = text(peer, "handle").get(..1).unwrap_or_default();
            u8::from_str_radix(digit, 16).ok() == Some(page - 1)
        })
    });
    if let Err(error) = who::remember(&dir, who::present(&peers)) {
        tracing::warn!("these names hold only while the node knows them: {error:#}");
    }
    let names = who::names(&dir)?;
    let links = list(&status["links"]);
    let now = tom_host::clock::unix().as_secs();
    for peer in shown {
        if common.json {
            say::line(peer);
            continue;
        }
        let address: Address = text(peer, "address").parse()?;
        let called = names
            .of(&address)
            .map_or_else(|| claimed(text(peer, "name"), &address), str::to_owned);
        let near = if peer.get("near") == Some(&Value::Bool(true)) {
            "neighbour".into()
        } else if links.iter().any(|link| link["peer"] == peer["address"]) {
            "linked".into()
        } else {
            // A peer record outlives its owner by up to 25 minutes.
            let age = now.saturating_sub(peer["time"].as_u64().unwrap_or(0));
            format!("heard {} min ago", age / 60)
        };
        say::line(format_args!("{called:24} {near:16} {address}"));
    }
    if !common.json {
        say::aside(format_args!(
            "{} can be dialled",
            super::status::size(&status)
        ));
    }
    Ok(DONE)
}
