//! Step `group`: a group's hub is killed, and the next post is still proven by all who run.

use std::time::Duration;

use anyhow::{Context, bail};
use tokio::time::{Instant, sleep};
use tom::Address;
use tom::api::reply::Group;
use tom::api::{GroupState, Hex, request};

use super::child::Child;
use super::report::{Shown, ms_text};
use super::{LOOK_AGAIN, PATIENCE, Stage, Step, must, shown};

/// The smallest group that uses a hub.
const MEMBERS: usize = 9;
/// Added to the wait for a post: an author gives a silent hub 5 s, and a keeper repeats a lost post after 10 s.
const REPAIR: Duration = Duration::from_secs(16);

pub(crate) async fn play(stage: &Stage) -> anyhow::Result<Shown> {
    let (mut members, group) = gather(stage).await?;
    let (author, hub) = choose_author(&members).await?;
    let author = members.swap_remove(author);
    let (first, before) = post(&author, &group, "before", &members, PATIENCE).await?;

    let hub = members.iter().position(|member| member.address == hub);
    let mut hub = members.swap_remove(hub.context("the hub is no member")?);
    hub.kill().await?;
    if stage.breaks(Step::Group)
        && let Some(member) = members.last_mut()
    {
        member.kill().await?;
    }
    let patience = stage.patience(Step::Group);
    let (second, after) = post(&author, &group, "after", &members, patience).await?;
    let proven = proven(&author, &group, &second).await?;
    must(!proven.contains(&hub.address), || {
        "a dead member counts as proven".into()
    })?;
    for member in &members {
        let posts = member.call(request::Posts::new(group.clone())).await?;
        let ids: Vec<&Hex> = posts.iter().map(|post| &post.id).collect();
        must(ids == [&first, &second], || {
            format!("{} does not have each post once", member.name)
        })?;
    }
    Ok(shown(after, vec![first.to_string(), second.to_string()])
        .line(format!(
            "in a group of {MEMBERS}, the member that passes each post on to the rest is killed"
        ))
        .line(format!(
            "the next post still reaches the {} other readers, and each returns a proof",
            proven.len()
        ))
        .line(format!(
            "the killed member does not count as reached; while it ran, a post took {}",
            ms_text(before)
        ))
        .fact("members", MEMBERS)
        .fact("proven", proven.len()))
}

/// Finds a member that is none of the keepers of its own posts. Returns its place, and the address of its hub.
async fn choose_author(members: &[Child]) -> anyhow::Result<(usize, Address)> {
    for (at, member) in members.iter().enumerate() {
        let groups = member.call(request::Groups::new()).await?;
        if let Some(group) = groups.first()
            && let Some(hub) = group.keepers.first()
            && !group.keepers.contains(&member.address.into())
        {
            return Ok((at, hub.0));
        }
    }
    bail!("the group has no hub")
}

/// Starts the members, each linked with all others, and gives their group's id.
async fn gather(stage: &Stage) -> anyhow::Result<(Vec<Child>, Hex)> {
    let mut members: Vec<Child> = Vec::new();
    for n in 1..=MEMBERS {
        let peers = members.iter().flat_map(|other| ["--peer", &other.peer]);
        let args: Vec<&str> = peers.chain(["--advertise", "none"]).collect();
        let member = Child::start(stage, &format!("member-{n}"), &args).await?;
        member.linked(n - 1).await?;
        members.push(member);
    }
    let (owner, others) = members.split_first().context("there is no member")?;
    let group = owner
        .call(request::CreateGroup::new("demo".into()))
        .await?
        .group;
    for other in others {
        owner
            .call(request::InviteMember::new(
                group.clone(),
                other.address.into(),
            ))
            .await?;
    }
    for other in others {
        wait_for(other, "an invitation", |group| {
            group.state == GroupState::Invited
        })
        .await?;
        other
            .call(request::AcceptInvitation::new(group.clone()))
            .await?;
    }
    for member in &members {
        wait_for(member, "the whole roster", |group| {
            group.members as usize == MEMBERS
        })
        .await?;
    }
    Ok((members, group))
}

/// Waits until the member's only group is as `wanted`, which means that the member has `what`.
async fn wait_for(member: &Child, what: &str, wanted: fn(&Group) -> bool) -> anyhow::Result<()> {
    let end = Instant::now() + PATIENCE;
    loop {
        let groups = member.call(request::Groups::new()).await?;
        if groups.first().is_some_and(wanted) {
            return Ok(());
        }
        must(Instant::now() < end, || {
            format!("{} has not got {what}", member.name)
        })?;
        sleep(LOOK_AGAIN).await;
    }
}

/// The addresses that have proven a post.
async fn proven(author: &Child, group: &Hex, post: &Hex) -> anyhow::Result<Vec<Address>> {
    let proofs = author
        .call(request::Proofs::new(group.clone(), post.clone()))
        .await?;
    let proven = proofs.iter().filter(|proof| proof.proven);
    Ok(proven.map(|proof| proof.address.0).collect())
}

/// Posts a text, and waits until all readers have proven it. Gives its id and that time.
async fn post(
    author: &Child,
    group: &Hex,
    text: &str,
    readers: &[Child],
    patience: Duration,
) -> anyhow::Result<(Hex, Duration)> {
    let begin = Instant::now();
    let post = author
        .call(request::Post::new(group.clone(), Hex(text.into())))
        .await?;
    loop {
        let proven = proven(author, group, &post.id).await?;
        let owes = |reader: &&Child| !proven.contains(&reader.address);
        match readers.iter().find(owes) {
            None => return Ok((post.id, begin.elapsed())),
            Some(reader) if begin.elapsed() > REPAIR + patience => {
                bail!(
                    "{} has returned no proof for the post `{text}`",
                    reader.name
                );
            }
            Some(_) => sleep(LOOK_AGAIN).await,
        }
    }
}
