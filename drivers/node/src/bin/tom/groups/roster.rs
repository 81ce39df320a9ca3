//! Making, joining and leaving a group, and its members.

use std::time::Duration;

use clap::Args;
use tokio::time::{Instant, sleep};
use tom::api::from_json::Named;
use tom::api::{GroupState, request};

use super::named::{GroupArg, Purpose};
use crate::control::{Answer, Connection};
use crate::{Common, DONE, NOT_PROVEN, say, who};

const LOOK_AGAIN: Duration = Duration::from_millis(50);

#[derive(Debug, Args)]
pub(crate) struct MemberArgs {
    #[command(flatten)]
    group: GroupArg,
    /// An address, a name from `tom names` or `tom peers`, or an invite
    who: String,
}

#[derive(Debug, Args)]
#[command(after_help = "Exit code 3: accepted, but the inviter has not added you yet.")]
pub(crate) struct AcceptArgs {
    #[command(flatten)]
    group: GroupArg,
    /// How many seconds to wait until the inviter has added you
    #[arg(long, value_name = "SECS", default_value_t = 10)]
    wait: u32,
}

#[derive(Debug, Args)]
pub(crate) struct AdminArgs {
    #[command(flatten)]
    member: MemberArgs,
    /// Make them a plain member again
    #[arg(long)]
    remove: bool,
    /// Also take back all that they did from their first removal of a member on
    #[arg(long, requires = "remove")]
    undo: bool,
}

#[derive(Debug, Args)]
pub(crate) struct LeaveArgs {
    #[command(flatten)]
    group: GroupArg,
    /// Even if some of your posts are not proven by every member
    #[arg(long)]
    force: bool,
}

/// Prints the node's answer with `--json`, and otherwise these words.
fn tell<T>(common: &Common, answer: &Answer<T>, words: impl std::fmt::Display) -> u8 {
    if common.json {
        say::line(answer);
    } else {
        say::line(words);
    }
    DONE
}

pub(super) async fn create(common: &Common, name: String) -> anyhow::Result<u8> {
    let mut node = Connection::running(common).await?;
    let group = node.call_with_json(request::CreateGroup::new(name)).await?;
    Ok(tell(
        common,
        &group,
        format_args!("{}  {}", group.group, group.name),
    ))
}

pub(super) async fn list(common: &Common) -> anyhow::Result<u8> {
    let mut node = Connection::running(common).await?;
    let people = who::Directory::ask(&common.dir()?, Some(&mut node)).await?;
    let all = node
        .call_with_json(request::Groups::new())
        .await?
        .into_items();
    for group in &all {
        let part = if group.state == GroupState::Invited {
            let inviter = group.inviter.map(|inviter| inviter.to_string());
            format!(
                "invited by {}",
                people.full_name(&inviter.unwrap_or_default())
            )
        } else if group.state == GroupState::Member {
            format!("one of {}", group.members)
        } else {
            group.state.name().to_owned()
        };
        // The name comes last, so that it cannot imitate another column.
        let name = say::printable(&group.name);
        tell(
            common,
            group,
            format_args!("{}  {part}  {name}", group.group),
        );
    }
    if all.is_empty() && !common.json {
        say::aside("tom: no groups yet; make one with `tom group create NAME`");
    }
    Ok(DONE)
}

pub(super) async fn members(common: &Common, group: GroupArg) -> anyhow::Result<u8> {
    let mut group = group.open(common).await?;
    let people = who::Directory::ask(&common.dir()?, Some(&mut group.node)).await?;
    let members = group.ask(request::Members::new).await?.into_items();
    for member in &members {
        let role = member.role.name();
        let name = people.full_name(&member.address.to_string());
        tell(common, member, format_args!("{role:<7}  {name}"));
    }
    Ok(DONE)
}

pub(super) async fn invite(common: &Common, args: MemberArgs) -> anyhow::Result<u8> {
    let mut group = args.group.open(common).await?;
    let who = who::entitled(common, &args.who, "to join the group")?;
    who.introduce(common.json, &mut group.node).await?;
    let answer = group
        .ask(|id| request::InviteMember::new(id, who.address.into()))
        .await?;
    let words = format!(
        "invited; they have a day for `tom group accept {}`",
        group.id
    );
    Ok(tell(common, &answer, words))
}

pub(super) async fn accept(common: &Common, args: AcceptArgs) -> anyhow::Result<u8> {
    let mut group = args.group.open_to(Purpose::Accept, common).await?;
    let mut now = group.ask(request::AcceptInvitation::new).await?;
    let end = Instant::now() + Duration::from_secs(args.wait.into());
    while now.state == GroupState::Joining && Instant::now() < end {
        sleep(LOOK_AGAIN).await;
        let all = group
            .node
            .call_with_json(request::Groups::new())
            .await?
            .into_items();
        if let Some(later) = all.into_iter().find(|other| other.group == now.group) {
            now = later;
        }
    }
    if now.state == GroupState::Member {
        return Ok(tell(common, &now, format_args!("joined {}", group.name)));
    }
    let words = "accepted; you are a member once the inviter's node has added you";
    tell(common, &now, words);
    Ok(NOT_PROVEN)
}

pub(super) async fn decline(common: &Common, group: GroupArg) -> anyhow::Result<u8> {
    let mut group = group.open_to(Purpose::Decline, common).await?;
    let answer = group.ask(request::DeclineInvitation::new).await?;
    Ok(tell(common, &answer, "declined"))
}

pub(super) async fn remove(common: &Common, args: MemberArgs) -> anyhow::Result<u8> {
    let mut group = args.group.open(common).await?;
    let who = who::find(common, &args.who).await?;
    let answer = group
        .ask(|id| request::RemoveMember::new(id, who.address.into()))
        .await?;
    let words = format!(
        "{} is removed, and gets no post whose author has heard of that",
        who.shown
    );
    Ok(tell(common, &answer, words))
}

pub(super) async fn admin(common: &Common, args: AdminArgs) -> anyhow::Result<u8> {
    let mut group = args.member.group.open(common).await?;
    let who = if args.remove {
        who::find(common, &args.member.who).await?
    } else {
        who::entitled(common, &args.member.who, "to invite and remove")?
    };
    let answer = group
        .ask(|id| request::SetAdmin::new(id, who.address.into(), !args.remove).undo(args.undo))
        .await?;
    let role = if args.remove { "no admin" } else { "an admin" };
    let words = format!("{} is {role}", who.shown);
    Ok(tell(common, &answer, words))
}

pub(super) async fn leave(common: &Common, args: LeaveArgs) -> anyhow::Result<u8> {
    let mut group = args.group.open(common).await?;
    let answer = group
        .ask(|id| request::LeaveGroup::new(id).force(args.force))
        .await?;
    Ok(tell(common, &answer, format_args!("left {}", group.name)))
}
