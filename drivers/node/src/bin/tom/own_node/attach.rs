//! `tom attach`: makes stdin and stdout a carrier of the running node.

use anyhow::{Context, ensure};
use clap::Args;
use tom::local_api::carrier::Description;

use crate::shared::carrier::{self, option};
use crate::shared::control::{Connection, Request};
use crate::shared::output::say;
use crate::shared::{Common, DONE};

#[derive(Debug, Args)]
#[command(
    after_help = "Another node runs this, for example with `tom node --carrier 'exec:ssh HOST tom attach'`. It ends \
                  with its input.\n\nExit code 1: the node has stopped, or a pipe has failed."
)]
pub(crate) struct AttachArgs {
    /// The options of `tom node --carrier`, separated by commas
    #[arg(value_name = "CARRIER_OPTIONS", value_parser = option::describe)]
    options: Option<Description>,
}

pub(crate) async fn run(common: &Common, args: AttachArgs) -> anyhow::Result<u8> {
    carrier::check_stdio()?;
    let mut node = Connection::running(common).await?;
    let description = args.options.unwrap_or_default();
    node.tell(&Request::Attach(description)).await?;
    let (mut from_node, mut to_node) = tokio::io::split(node.into_bytes());
    let (mut stdin, mut stdout) = tokio::io::split(carrier::stdio());
    let copied = tokio::select! {
        copied = tokio::io::copy(&mut stdin, &mut to_node) => copied,
        copied = tokio::io::copy(&mut from_node, &mut stdout) => {
            ensure!(copied.is_err(), say::node_stopped());
            copied
        }
    };
    copied.context("the carrier has failed")?;
    Ok(DONE)
}
