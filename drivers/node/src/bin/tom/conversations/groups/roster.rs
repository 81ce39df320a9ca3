//! Making, joining and leaving a group, and its members.

use std::time::Duration;

use clap::Args;
use serde_json::json;
use tokio::time::Instant;
use tom::api::from_json::Named;
use tom::api::{Code, Event, GroupState, Hex, MemberRole, reply, request};
use tom_host::duration;

use super::named::{Group, GroupArg, Purpose};
use crate::shared::control::changes::Changes;
use crate::shared::control::{Answer, Connection, ask, patience};
use crate::shared::output::say;
use crate::shared::people::who;
use crate::shared::{Common, DONE, NOT_PROVEN};

#[derive(Debug, Args)]
pub(crate) struct MemberArgs {
    #[command(flatten)]
    group: GroupArg,
    /// An address, a name from `tom names` or `tom peers`, or an invite
    who: String,
}

#[derive(Debug, Args)]
pub(crate) struct InviteArgs {
    #[command(flatten)]
    group: GroupArg,
    /// One or more people: each an address, a name from `tom names`, or an invite
    #[arg(required = true)]
    who: Vec<String>,
}

#[derive(Debug, Args)]
#[command(after_help = "Exit code 3: accepted, but the inviter has not added you yet.")]
pub(crate) struct AcceptArgs {
    #[command(flatten)]
    group: GroupArg,
    /// How long to wait until the inviter has added you
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = duration::or_seconds)]
    wait: Duration,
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
    /// Hand the group over: they become its owner, and you an admin
    #[arg(long, conflicts_with = "remove")]
    owner: bool,
    /// Has no effect
    #[arg(long = "force", hide = true)]
    _force: bool,
}

#[derive(Debug, Args)]
pub(crate) struct LeaveArgs {
    #[command(flatten)]
    group: GroupArg,
    /// Even if some of your posts are not proven by every member, or nobody who stays can invite
    #[arg(long)]
    force: bool,
}

/// Prints the node's answer with `--json`, and otherwise these words.
fn tell<T>(common: &Common, answer: &Answer<T>, words: impl std::fmt::Display) -> u8 {
    common.report(answer, words);
    DONE
}

pub(super) async fn create(common: &Common, name: String) -> anyhow::Result<u8> {
    let group = ask(common, request::CreateGroup::new(name)).await?;
    let words = format!("{}  {}", group.group, group.name);
    Ok(tell(common, &group, words))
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
        } else if let Some(admin) = group.retired_admin {
            let admin = people.full_name(&admin.to_string());
            format!("shut while the retired key of {admin} can add members")
        } else if group.state == GroupState::Member {
            format!("one of {}", group.members)
        } else {
            group.state.name().to_owned()
        };
        // The name comes last, so that it cannot imitate another column.
        let name = say::printable(&group.name);
        common.report(group, format!("{}  {part}  {name}", group.group));
    }
    if !common.json {
        say_dropped(&mut node, &all, &people).await?;
        all.iter().for_each(|group| say_news(group));
    }
    if all.is_empty() && !common.json {
        say::aside("tom: no groups yet; make one with `tom group create NAME`");
    }
    Ok(DONE)
}

/// Says what waits for the user in a group.
fn say_news(group: &reply::Group) {
    let id = &group.group;
    if group.unread > 0 {
        let count = group.unread;
        say::aside(format_args!(
            "tom: unread posts: {count}; see `tom group read {id}`"
        ));
    }
    for post in &group.expired_posts {
        say::aside(format_args!(
            "tom: a post has expired without every proof; see `tom group proofs {id} {post}`"
        ));
    }
}

/// Says which of the user's invitations have found no room.
async fn say_dropped(
    node: &mut Connection,
    groups: &[Answer<reply::Group>],
    people: &who::Directory,
) -> anyhow::Result<()> {
    for group in groups
        .iter()
        .filter(|group| group.state == GroupState::Member)
    {
        let members = node
            .call(request::Members::new(group.group.clone()))
            .await?;
        for member in members.iter().filter(|member| member.dropped) {
            say_one_dropped(&group.group, &people.full_name(&member.address.to_string()));
        }
    }
    Ok(())
}

fn say_one_dropped(group: &Hex, name: &str) {
    say::aside(format_args!(
        "tom: the node of {name} holds too many invitations and has dropped yours to {group}; invite them again once \
         they have answered some"
    ));
}

pub(super) async fn members(common: &Common, group: GroupArg) -> anyhow::Result<u8> {
    let mut group = group.open(common).await?;
    let people = who::Directory::ask(&common.dir()?, Some(&mut group.node)).await?;
    let members = group.ask(request::Members::new).await?.into_items();
    for member in &members {
        if common.json {
            say::line(people.json_about(&member.address, &member.json));
            continue;
        }
        let role = if member.dropped {
            "dropped"
        } else {
            member.role.name()
        };
        let name = people.full_name(&member.address.to_string());
        say::line(format_args!("{role:<7}  {name}"));
        if member.dropped {
            say_one_dropped(&group.id, &name);
        }
    }
    Ok(DONE)
}

/// A name that is wrong stops all invitations, and one that the node refuses stops no other.
pub(super) async fn invite(common: &Common, args: InviteArgs) -> anyhow::Result<u8> {
    let mut group = args.group.open(common).await?;
    let mut people = Vec::new();
    for given in &args.who {
        people.push(who::entitled(common, given, "to join the group")?);
    }
    if let [who] = &people[..] {
        return invite_one(common, &mut group, who, "invited").await;
    }
    let mut code = DONE;
    for who in &people {
        let invited = format!("invited {}", who.shown);
        if let Err(error) = invite_one(common, &mut group, who, &invited).await {
            let error = error.context(format!("{} is not invited", who.shown));
            code = say::failed(&error);
        }
    }
    Ok(code)
}

async fn invite_one(
    common: &Common,
    group: &mut Group,
    who: &who::Who,
    invited: &str,
) -> anyhow::Result<u8> {
    who.introduce(&mut group.node).await?;
    let answer = group
        .ask(|id| request::InviteMember::new(id, who.address.into()))
        .await?;
    let words = format!(
        "{invited}; they have a day for `tom group accept {}`",
        group.id
    );
    Ok(tell(common, &answer, words))
}

/// What the node says of a group now.
async fn look_up(group: &mut Group) -> anyhow::Result<Option<Answer<reply::Group>>> {
    let all = group.node.call_with_json(request::Groups::new()).await?;
    Ok(all
        .into_items()
        .into_iter()
        .find(|other| other.group == group.id))
}

/// Follows a group until this node has been added, or `wait` has passed.
async fn until_added(
    group: &mut Group,
    mut now: Answer<reply::Group>,
    wait: Duration,
) -> anyhow::Result<Answer<reply::Group>> {
    let end = Instant::now() + wait;
    let mut changes = Changes::of(&group.node).await;
    loop {
        now = look_up(group).await?.unwrap_or(now);
        let left = end - Instant::now();
        if now.state != GroupState::Joining || left.is_zero() {
            return Ok(now);
        }
        changes
            .wait(left, |event| matches!(event, Event::Group { .. }))
            .await;
    }
}

pub(super) async fn accept(common: &Common, args: AcceptArgs) -> anyhow::Result<u8> {
    let mut group = args.group.open_to(Purpose::Accept, common).await?;
    let people = who::Directory::ask(&common.dir()?, Some(&mut group.node)).await?;
    let accepted = group.ask(request::AcceptInvitation::new).await?;
    let inviter = accepted.inviter.unwrap_or(accepted.owner).to_string();
    let reason = format!(
        "waiting for the node of {}, which has to be online to add you",
        people.name(&inviter)
    );
    let added = until_added(&mut group, accepted, args.wait);
    let now = patience::explain(&reason, added).await?;
    if now.state == GroupState::Member {
        return Ok(tell(common, &now, format_args!("joined {}", group.name)));
    }
    anyhow::ensure!(
        now.state == GroupState::Joining,
        tom::local_api::Failure::new(
            Code::NotPermitted,
            format!(
                "the invitation is void, since {} can no longer add you; ask an admin for a new one",
                people.name(&inviter)
            )
        )
    );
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
    } else if args.owner {
        who::entitled(common, &args.member.who, "to own the group")?
    } else {
        who::entitled(common, &args.member.who, "to invite and remove")?
    };
    let request = request::SetAdmin::new(group.id.clone(), who.address.into(), !args.remove)
        .undo(args.undo)
        .owner(args.owner);
    let answer = group.node.call_with_json(request).await?;
    let role = if args.remove {
        "no admin"
    } else if args.owner {
        "the owner"
    } else {
        "an admin"
    };
    let words = format!("{} is {role}", who.shown);
    Ok(tell(common, &answer, words))
}

/// A group without an heir names its founder as the owner, even if that has left.
async fn is_owned(group: &mut Group) -> bool {
    let members = group.ask(request::Members::new).await;
    members.is_ok_and(|members| {
        members
            .iter()
            .any(|member| member.role == MemberRole::Owner)
    })
}

pub(super) async fn leave(common: &Common, args: LeaveArgs) -> anyhow::Result<u8> {
    let mut group = args.group.open(common).await?;
    let people = who::Directory::ask(&common.dir()?, Some(&mut group.node)).await?;
    let former_owner = look_up(&mut group).await?.map(|before| before.owner);
    let answer = group
        .ask(|id| request::LeaveGroup::new(id).force(args.force))
        .await?;
    if let Ok(Some(after)) = look_up(&mut group).await
        && Some(after.owner) != former_owner
        && is_owned(&mut group).await
    {
        let owner = people.full_name(&after.owner.to_string());
        let text = format!("{owner} is the owner now, and can name admins");
        say::note(json!({ "owner": after.owner }), &text);
    }
    Ok(tell(common, &answer, format_args!("left {}", group.name)))
}
