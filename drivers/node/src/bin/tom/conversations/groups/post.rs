//! `tom group post` and `tom group proofs`: a post, and each member's proof that it has it.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use serde_json::json;
use tokio::time::Instant;
use tom::api::reply::{Post, Proof};
use tom::api::{Code, Event, Hex, request};
use tom_host::duration;

use super::named::{Group, GroupArg};
use crate::conversations::conversation::is_proven_by_all;
use crate::messages::transfer;
use crate::shared::control::changes::Changes;
use crate::shared::control::{Answer, add_fields, patience};
use crate::shared::host::restart;
use crate::shared::output::say;
use crate::shared::people::who;
use crate::shared::{Common, DONE, NOT_PROVEN};

const MAX_NAMES: usize = 3;
const EXIT_CODES: &str = "Exit code 3: not every member has proven the post, or there is no other member. The node \
    goes on trying for a day, so do not post it again.";

#[derive(Debug, Args)]
#[command(after_help = EXIT_CODES)]
pub(crate) struct PostArgs {
    #[command(flatten)]
    group: GroupArg,
    /// The text, as many words as you like; `-` reads it from stdin, byte for byte
    #[arg(required_unless_present = "file", conflicts_with = "file")]
    text: Vec<String>,
    /// Post this file or folder. A proof then covers its name and hash; members fetch it with `tom group get`
    #[arg(long, value_name = "PATH")]
    file: Option<PathBuf>,
    /// Leave out and list what cannot be sent of a folder: links, special or unreadable files, and names that cannot travel
    #[arg(long, requires = "file")]
    skip_unsendable: bool,
    /// How long to wait for the proofs
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = duration::or_seconds)]
    wait: Duration,
}

#[derive(Debug, Args)]
#[command(after_help = EXIT_CODES)]
pub(crate) struct ProofsArgs {
    #[command(flatten)]
    group: GroupArg,
    /// The post's id, from `tom group post` or `tom group read`
    post: Hex,
    /// How long to wait for those that are missing
    #[arg(long, value_name = "DURATION", default_value = "0s", value_parser = duration::or_seconds)]
    wait: Duration,
}

/// Whether a post has reached everybody that it is for.
pub(crate) fn is_delivered(proofs: &[Proof]) -> bool {
    is_proven_by_all(proven_count(proofs), proofs.len())
}

fn proven_count(proofs: &[Proof]) -> usize {
    proofs.iter().filter(|proof| proof.proven).count()
}

/// A node of 0.7 gives no code.
const fn may_yet_come(proof: &Proof) -> bool {
    !proof.proven && matches!(proof.code, None | Some(Code::Unproven))
}

/// Why a post is not delivered.
pub(crate) fn code_of(proofs: &[Proof]) -> Code {
    let has = |code| proofs.iter().any(|proof| proof.code == Some(code));
    let codes = [Code::Unproven, Code::Expired, Code::Retired];
    let found = codes.into_iter().find(|code| has(*code));
    found.unwrap_or(Code::Unproven)
}

impl Group {
    /// The proofs of an own post, once all that can come are here or `wait` has passed.
    pub(crate) async fn proofs(
        &mut self,
        post: &Hex,
        wait: Duration,
    ) -> anyhow::Result<Vec<Proof>> {
        let end = Instant::now() + wait;
        let mut changes = Changes::of(&self.node).await;
        let request = |group| request::Proofs::new(group, post.clone());
        let mut proofs = self.ask(request).await?.typed;
        while proofs.iter().any(may_yet_come) && Instant::now() < end {
            let matters =
                |event: &Event| matches!(event, Event::Proven { .. } | Event::Group { .. });
            changes.wait(end - Instant::now(), matters).await;
            // The node has the post. An error would invite posting it again.
            let Ok(later) = self.ask(request).await else {
                break;
            };
            proofs = later.typed;
        }
        Ok(proofs)
    }
}

pub(super) async fn post(common: &Common, args: PostArgs) -> anyhow::Result<u8> {
    let mut group = args.group.open(common).await?;
    let post = if let Some(path) = &args.file {
        post_file(&mut group, path, args.skip_unsendable).await?
    } else {
        let text = super::given_bytes(args.text.join(" "), super::MAX_BODY)?;
        let hex = super::body(text)?;
        group.ask(|id| request::Post::new(id, hex)).await?
    };
    report(common, group, &post.id, args.wait).await
}

async fn post_file(
    group: &mut Group,
    path: &Path,
    skips_unsendable: bool,
) -> anyhow::Result<Answer<Post>> {
    let path = transfer::whole(path)?;
    let request = |id| request::PostFile::new(id, path.clone()).skip_unsendable(skips_unsendable);
    let reason = "waiting for the node, which reads all of the file";
    let posted = patience::explain(reason, group.ask(request)).await;
    let post = posted.map_err(transfer::name_skip_flag)?;
    if skips_unsendable {
        // The node has the post. An error would invite posting it again.
        let transfers = group.node.call(request::Transfers::new()).await;
        let mut skipped = BTreeSet::new();
        for transfer in transfers.unwrap_or_default() {
            if transfer.path.as_ref() == Some(&path) {
                skipped.extend(transfer.skipped);
            }
        }
        for line in skipped {
            let text = format!("skipped: {}", say::printable(&line));
            say::note(json!({ "transfer": "skipped" }), &text);
        }
    }
    Ok(post)
}

pub(super) async fn proofs(common: &Common, args: ProofsArgs) -> anyhow::Result<u8> {
    let group = args.group.open(common).await?;
    report(common, group, &args.post, args.wait).await
}

/// The names of the first few, and how many more there are.
pub(crate) fn some_of<T>(all: &[T], most: usize, name: impl Fn(&T) -> String) -> String {
    let names: Vec<String> = all.iter().take(most).map(name).collect();
    match all.len() - names.len() {
        0 => names.join(", "),
        more => format!("{} and {more} more", names.join(", ")),
    }
}

async fn report(
    common: &Common,
    mut group: Group,
    post: &Hex,
    wait: Duration,
) -> anyhow::Result<u8> {
    let people = who::Directory::ask(&common.dir()?, Some(&mut group.node)).await?;
    let end = Instant::now() + wait;
    let mut proofs = group.proofs(post, wait.min(patience::USUAL_WAIT)).await?;
    let missing: Vec<&Proof> = proofs.iter().filter(|it| may_yet_come(it)).collect();
    if !missing.is_empty() && wait > patience::USUAL_WAIT {
        let name = |proof: &&Proof| people.name(&proof.address.to_string());
        let names = some_of(&missing, MAX_NAMES, name);
        let reason = format!("waiting for a proof from {names}, who may be offline");
        patience::say_once(&reason);
        // The node has the post. An error would invite posting it again.
        if let Ok(later) = group.proofs(post, end - Instant::now()).await {
            proofs = later;
        }
    }
    let delivered = is_delivered(&proofs);
    let code = if delivered { DONE } else { NOT_PROVEN };
    let has_stopped = !delivered && restart::has_stopped(common, &mut group.node).await;
    if has_stopped {
        say::note(json!({ "node": "stopped" }), say::NODE_STOPPED);
    }
    if common.json {
        let mut outcome =
            json!({ "group": group.id, "id": post, "delivered": delivered, "proofs": proofs });
        if !delivered {
            add_fields(&mut outcome, json!({ "code": code_of(&proofs) }));
        }
        say::line(outcome);
        return Ok(code);
    }
    for proof in &proofs {
        let state = match proof.code {
            _ if proof.proven => "proven ",
            Some(Code::Expired) => "expired",
            Some(Code::Retired) => "retired",
            _ => "not yet",
        };
        let name = people.full_name(&proof.address.to_string());
        say::line(format_args!("{state}  {name}"));
    }
    let proven = proven_count(&proofs);
    let why_not = code_of(&proofs);
    let afterwards = if why_not == Code::Expired {
        "by this machine's clock its day is over, so the others will not get it: post it again"
    } else if why_not == Code::Retired {
        "nothing goes to a retired key"
    } else if has_stopped {
        say::NEXT_NODE_TRIES
    } else {
        "the node goes on trying while it runs"
    };
    say::line(match proofs.len() {
        0 => format!("post {post} is for nobody: the group had no other member"),
        all if delivered => format!("post {post} is delivered: proven by {all} of {all}"),
        all if proven == 0 => {
            format!("post {post} has reached nobody yet (0 of {all}); {afterwards}")
        }
        all => format!("post {post} is proven by {proven} of {all}; {afterwards}"),
    });
    Ok(code)
}
