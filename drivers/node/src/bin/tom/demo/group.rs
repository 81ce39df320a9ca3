//! Step `group`: a group's hub is killed, and the next post is still proven by all who run.

use std::time::Duration;

use anyhow::{Context, bail};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::child::Child;
use super::report::{Shown, ms_text};
use super::{Stage, Step, must, shown};
use crate::say;

/// The smallest group that uses a hub.
const MEMBERS: usize = 9;
/// An author gives a silent hub 5 s, and a keeper repeats a lost post after 10 s.
const PATIENCE: Duration = Duration::from_secs(20);

pub(crate) async fn play(stage: &Stage) -> anyhow::Result<Shown> {
    let (mut members, group) = gather(stage).await?;
    let listed = json!({ "do": "groups" });
    let mut author = None;
    for (at, member) in members.iter().enumerate() {
        let keepers = member.ask(&listed).await?[0]["keepers"].take();
        if keepers[0].is_string() && !has(&keepers, &json!(member.address.to_string())) {
            author = Some((at, keepers));
            break;
        }
    }
    let (author, keepers) = author.context("the group has no hub")?;
    let author = members.swap_remove(author);
    let (first, before) = post(&author, &group, "before", &members).await?;

    let is_hub = |member: &Child| keepers[0] == member.address.to_string();
    let hub = members.iter().position(is_hub);
    let mut hub = members.swap_remove(hub.context("the hub is no member")?);
    hub.kill().await?;
    if stage.breaks(Step::Group)
        && let Some(member) = members.last_mut()
    {
        member.kill().await?;
    }
    let (second, after) = post(&author, &group, "after", &members).await?;
    let proven = proven(&author, &group, &second).await?;
    must(!proven.contains(&hub.address.to_string()), || {
        "a dead member counts as proven".into()
    })?;
    for member in &members {
        let posts = json!({ "do": "posts", "group": group });
        let posts = member.ask(&posts).await?;
        let ids = posts.as_array().into_iter().flatten();
        let ids: Vec<_> = ids.filter_map(|post| post["id"].as_str()).collect();
        must(ids == [first.as_str(), second.as_str()], || {
            format!("{} does not have each post once", member.name)
        })?;
    }
    Ok(shown(after, vec![first, second])
        .line(format!(
            "the hub of {MEMBERS} members is killed; the {} readers who run prove the next post",
            proven.len()
        ))
        .line(format!(
            "the hub counts as not proven; with it, a post took {}",
            ms_text(before)
        ))
        .fact("members", MEMBERS)
        .fact("proven", proven.len()))
}

fn has(list: &Value, item: &Value) -> bool {
    list.as_array().is_some_and(|list| list.contains(item))
}

/// Starts the members, each linked with all others, and gives their group's id.
async fn gather(stage: &Stage) -> anyhow::Result<(Vec<Child>, Value)> {
    let mut members: Vec<Child> = Vec::new();
    for n in 1..=MEMBERS {
        let peers = members.iter().flat_map(|other| ["--peer", &other.peer]);
        let args: Vec<&str> = peers.chain(["--advertise", "none"]).collect();
        let member = Child::start(stage, &format!("member-{n}"), &args).await?;
        member.linked(n - 1).await?;
        members.push(member);
    }
    let (owner, others) = members.split_first().context("there is no member")?;
    let create = json!({ "do": "create_group", "name": "demo" });
    let group = owner.ask(&create).await?["group"].take();
    for other in others {
        let address = other.address.to_string();
        let invite = json!({ "do": "invite_member", "group": group, "address": address });
        owner.ask(&invite).await?;
    }
    for other in others {
        listed(other, "state", json!("invited")).await?;
        let accept = json!({ "do": "accept_invitation", "group": group });
        other.ask(&accept).await?;
    }
    for member in &members {
        listed(member, "members", json!(MEMBERS)).await?;
    }
    Ok((members, group))
}

/// Waits until a field of the member's only group has this value.
async fn listed(member: &Child, field: &str, value: Value) -> anyhow::Result<()> {
    let end = Instant::now() + PATIENCE;
    while member.ask(&json!({ "do": "groups" })).await?[0][field] != value {
        must(Instant::now() < end, || {
            format!("{} has no group whose `{field}` is {value}", member.name)
        })?;
        sleep(Duration::from_millis(10)).await;
    }
    Ok(())
}

/// The addresses that have proven a post.
async fn proven(author: &Child, group: &Value, post: &str) -> anyhow::Result<Vec<String>> {
    let proofs = json!({ "do": "proofs", "group": group, "post": post });
    let proofs = author.ask(&proofs).await?;
    let proofs = proofs.as_array().into_iter().flatten();
    let proven = proofs.filter(|proof| proof["proven"] == true);
    let addresses = proven.filter_map(|proof| proof["address"].as_str());
    Ok(addresses.map(str::to_owned).collect())
}

/// Posts a text, and waits until all readers have proven it. Gives its id and that time.
async fn post(
    author: &Child,
    group: &Value,
    text: &str,
    readers: &[Child],
) -> anyhow::Result<(String, Duration)> {
    let begin = Instant::now();
    let post = json!({ "do": "post", "group": group, "hex": say::hex(text.as_bytes()) });
    let post = author.ask(&post).await?;
    let id = post["id"].as_str().context("a post has no id")?;
    loop {
        let proven = proven(author, group, id).await?;
        let owes = |reader: &&Child| !proven.contains(&reader.address.to_string());
        match readers.iter().find(owes) {
            None => return Ok((id.to_owned(), begin.elapsed())),
            Some(reader) if begin.elapsed() > PATIENCE => {
                bail!("{} has not proven the post `{text}`", reader.name);
            }
            Some(_) => sleep(Duration::from_millis(10)).await,
        }
    }
}
