//! The Model Context Protocol: the node's own server, and other servers carried over streams. The manual is `MCP.md`.
//!
//! A model reads the tools' results, so whatever somebody else has written goes into a field that begins with
//! `untrusted_`. That is why each tool copies the node's reply into a type of its own.
//!
//! | file | subject |
//! |---|---|
//! | `server.rs` | the node's own server: its list of tools, and custom ones |
//! | `tool.rs` | what a tool is, and its schemas |
//! | `messages.rs`, `network.rs`, `files.rs`, `calls.rs`, `groups.rs`, `topics.rs` | the tools |
//! | `stdio.rs`, `http.rs` | that server on stdio, and over HTTP |
//! | `excerpt.rs` | how much of other people's text fits a result |
//! | `node.rs` | the node behind that server |
//! | `bridge.rs` | `tom mcp serve` |
//! | `access.rs`, `filter.rs` | who may use which tools, and what therefore passes the bridge |
//! | `connect.rs`, `session.rs` | `tom mcp connect`, and what it remembers |
//! | `rpc.rs`, `json.rs` | other programs' messages, as bytes |

mod access;
mod bridge;
mod calls;
mod connect;
mod excerpt;
mod files;
mod filter;
mod groups;
mod http;
mod json;
mod messages;
mod network;
mod node;
mod rpc;
mod server;
mod session;
mod stdio;
mod tool;
mod topics;

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::{Args, Subcommand};
use serde_json::json;

use super::target::TargetArgs;
use crate::shared::output::say;
use crate::shared::system::ending;
use crate::shared::{Common, DONE, Join};
use node::Node;
use server::Server;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Give an MCP client this node's tools, or share MCP servers with chosen people
    Mcp(Box<McpArgs>),
}

#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct McpArgs {
    #[command(subcommand)]
    bridge: Option<Bridge>,
    /// Serve streamable HTTP on loopback instead of stdio, and print the URL. Its secret is new at each start, unless
    /// TOM_MCP_TOKEN gives one
    #[arg(long, value_name = "PORT|IP:PORT", value_parser = http::loopback)]
    http: Option<SocketAddr>,
    /// Add the tools for files, which read and write only in this folder
    #[arg(long, value_name = "DIR")]
    files: Option<PathBuf>,
    #[command(flatten)]
    join: Join,
}

#[derive(Debug, Subcommand)]
enum Bridge {
    /// Let chosen people use an MCP server of this machine, whole or tool by tool
    Serve(bridge::ServeArgs),
    /// Reach somebody's MCP server; your client runs this as its server
    Connect(TargetArgs),
}

pub(crate) async fn run(common: &Common, Command::Mcp(args): Command) -> anyhow::Result<u8> {
    match &args.bridge {
        Some(Bridge::Serve(args)) => return bridge::serve(common, args).await,
        Some(Bridge::Connect(target)) => return connect::run(common, target).await,
        None => {}
    }
    let folder = args
        .files
        .as_deref()
        .map(|path| files::Folder::new(common, path));
    let folder = folder.transpose()?;
    let warning = node::identity_warning(common)?;
    if let Some(warning) = &warning {
        say::note(json!({ "identity": "new" }), warning);
    }
    let server = Server::new(common.clone(), folder, warning);
    let mut node = Node::open(common, &args.join).await?;
    let result = tokio::select! {
        () = ending::requested(false) => Ok(()),
        () = node.keep() => Ok(()),
        result = async {
            match args.http {
                Some(at) => http::serve(server, at).await,
                None => stdio::serve(server).await,
            }
        } => result,
    };
    node.end().await;
    result.map(|()| DONE)
}
