//! The commands for groups and topics. They use the running node. Spec: groups, topics.
//!
//! | file | subject |
//! |---|---|
//! | `named.rs` | how a group is named, and the requests about it |
//! | `roster.rs` | making, joining and leaving a group, and its members |
//! | `post.rs` | `tom group post` and `proofs` |
//! | `read.rs` | `tom group read` and `get` |
//! | `topics.rs` | `tom pub` and `tom sub` |

pub(crate) mod named;
pub(crate) mod post;
pub(crate) mod read;
mod roster;
pub(crate) mod topics;

use std::io::{self, Read};

use anyhow::{Context, ensure};
use clap::Subcommand;
use tom::api::Hex;
use tom_engine::wire::group::MAX_BODY;

use crate::shared::{Common, WrongInput};

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Make, join and use groups, whose posts are proven for each member
    #[command(subcommand)]
    Group(GroupCommand),
    /// Publish to whoever subscribes to a topic now, without any proof
    Pub(topics::PubArgs),
    /// Print a topic's publications as they arrive
    Sub(topics::TopicArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum GroupCommand {
    /// Make a group that you own
    Create {
        /// Up to 64 bytes: 64 Latin letters, 32 Cyrillic or 21 Chinese
        name: String,
    },
    /// List your groups and invitations
    List,
    /// List a group's members, and whom you have invited
    Members(named::GroupArg),
    /// Invite people, who have a day to answer
    Invite(roster::InviteArgs),
    /// Accept an invitation
    Accept(roster::AcceptArgs),
    /// Decline an invitation
    Decline(named::GroupArg),
    /// Remove a member, or withdraw an invitation
    Remove(roster::MemberArgs),
    /// Let a member invite and remove, end that, or hand the group over
    Admin(roster::AdminArgs),
    /// Leave a group. If you own it, the earliest admin takes over, or else the earliest member
    Leave(roster::LeaveArgs),
    /// Post a text or a file, and wait for each member's proof
    Post(post::PostArgs),
    /// Print the posts of the last day and all unread ones, in the order that all members share
    Read(read::ReadArgs),
    /// Show who has proven one of your posts
    Proofs(post::ProofsArgs),
    /// Fetch a file that was posted
    Get(read::GetArgs),
}

pub(crate) async fn run(common: &Common, command: Command) -> anyhow::Result<u8> {
    let command = match command {
        Command::Group(command) => command,
        Command::Pub(args) => return topics::publish(common, args).await,
        Command::Sub(args) => return topics::subscribe(common, args).await,
    };
    match command {
        GroupCommand::Create { name } => roster::create(common, name).await,
        GroupCommand::List => roster::list(common).await,
        GroupCommand::Members(group) => roster::members(common, group).await,
        GroupCommand::Invite(args) => roster::invite(common, args).await,
        GroupCommand::Accept(args) => roster::accept(common, args).await,
        GroupCommand::Decline(group) => roster::decline(common, group).await,
        GroupCommand::Remove(args) => roster::remove(common, args).await,
        GroupCommand::Admin(args) => roster::admin(common, args).await,
        GroupCommand::Leave(args) => roster::leave(common, args).await,
        GroupCommand::Post(args) => post::post(common, args).await,
        GroupCommand::Read(args) => read::read(common, args).await,
        GroupCommand::Proofs(args) => post::proofs(common, args).await,
        GroupCommand::Get(args) => read::get(common, args).await,
    }
}

/// The `hex` of a post or a publication. The node would hang up on a much longer line without saying why.
pub(crate) fn body(bytes: Vec<u8>) -> anyhow::Result<Hex> {
    ensure!(
        (1..=MAX_BODY).contains(&bytes.len()),
        WrongInput(format!("the text must have 1 to {MAX_BODY} bytes"))
    );
    Ok(Hex(bytes))
}

/// The bytes of an argument, where `-` stands for stdin. That is read only until it exceeds `limit`.
pub(crate) fn given_bytes(text: String, limit: usize) -> anyhow::Result<Vec<u8>> {
    let mut bytes = text.into_bytes();
    if bytes == b"-" {
        bytes.clear();
        let mut input = io::stdin().take(limit as u64 + 1);
        input.read_to_end(&mut bytes).context("reading stdin")?;
    }
    Ok(bytes)
}
