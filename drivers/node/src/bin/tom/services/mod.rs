//! The commands for services. They use the running node. Spec: services, streams.
//!
//! | file | subject |
//! |---|---|
//! | `target.rs` | how a service is named |
//! | `channel.rs` | one connection to the node for many streams |
//! | `stream.rs` | a stream over the local API |
//! | `offer.rs` | offering a service, and accepting its callers |
//! | `tunnel.rs` | `tom expose` and `tom connect` |
//! | `places.rs` | each caller's share of an exposed port |
//! | `programs.rs` | the processes of a service that starts one for each connection |
//! | `mcp/` | `tom mcp` |
//! | `call.rs` | `tom call` and `tom find` |
//! | `grants.rs` | `tom grant`, `tom grants` and `tom revoke` |

pub(crate) mod call;
mod channel;
mod grants;
pub(crate) mod mcp;
pub(crate) mod offer;
mod places;
pub(crate) mod programs;
pub(crate) mod stream;
pub(crate) mod target;
pub(crate) mod tunnel;

use clap::Subcommand;

use crate::shared::Common;

/// The rights of a listed key: all but that to list oneself as a provider.
pub(crate) const ALL_RIGHTS: u32 = 0x7fff_ffff;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Let chosen people reach a TCP port or a program of this machine
    Expose(tunnel::ExposeArgs),
    /// Reach somebody's service, through a local TCP port or stdin and stdout
    Connect(tunnel::ConnectArgs),
    /// Send a request to a service and print its reply
    Call(call::CallArgs),
    /// List who offers a service
    Find(call::FindArgs),
    /// Let somebody use a service for a time, and print the grant to give them
    Grant(grants::GrantArgs),
    /// List the grants that you have made
    Grants(grants::ListArgs),
    /// End a grant, those made from it, and their streams
    Revoke(grants::RevokeArgs),
}

pub(crate) async fn run(common: &Common, command: Command) -> anyhow::Result<u8> {
    match command {
        Command::Expose(args) => tunnel::expose(common, args).await,
        Command::Connect(args) => tunnel::connect(common, args).await,
        Command::Call(args) => call::call(common, args).await,
        Command::Find(args) => call::find(common, args).await,
        Command::Grant(args) => grants::grant(common, args).await,
        Command::Grants(args) => grants::list(common, args).await,
        Command::Revoke(args) => grants::revoke(common, args).await,
    }
}
