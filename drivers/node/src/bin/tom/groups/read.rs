//! `tom group read` and `tom group get`

use std::path::PathBuf;

use clap::Args;
use indicatif::DecimalBytes;
use serde_json::Value;
use tom::api::{Hex, request};

use super::named::{Group, GroupArg};
use crate::chat::text::{columns, message};
use crate::control::text;
use crate::{Common, DONE, NOT_PROVEN, ending, say, transfer, who};

#[derive(Debug, Args)]
pub(crate) struct ReadArgs {
    #[command(flatten)]
    group: GroupArg,
    /// Go on printing posts as they arrive. One that belongs before a printed one is marked as late
    #[arg(long)]
    follow: bool,
}

#[derive(Debug, Args)]
#[command(
    after_help = "Nothing is written outside the folder or over an existing file.\n\n\
                  Exit code 3: interrupted before it was whole."
)]
pub(crate) struct GetArgs {
    #[command(flatten)]
    group: GroupArg,
    /// The post's id, from `tom group read`
    post: Hex,
    /// The folder to write into
    #[arg(long, value_name = "DIR", default_value = ".")]
    into: PathBuf,
}

/// How far a reader has come.
#[derive(Debug, Default)]
pub(crate) struct Cursor {
    /// The `after` of its next request.
    pub(crate) place: u64,
    /// The highest `order` that it has had.
    order: String,
}

impl Cursor {
    /// Sorts new posts into the common order, and adds the fields `text` and `late`.
    pub(crate) fn take(&mut self, mut posts: Vec<Value>) -> Vec<Value> {
        posts.sort_by(|one, other| text(one, "order").cmp(text(other, "order")));
        for post in &mut posts {
            self.place = self.place.max(post["place"].as_u64().unwrap_or(0));
            let is_late = text(post, "order") < self.order.as_str();
            if !is_late {
                self.order = text(post, "order").to_owned();
            }
            post["late"] = is_late.into();
            post["text"] = utf8(post).filter(|_| post["file"].is_null()).into();
        }
        posts
    }

    /// All the posts that the node has beyond this place.
    pub(crate) async fn catch_up(&mut self, group: &mut Group) -> anyhow::Result<Vec<Value>> {
        let (mut all, mut after) = (Vec::new(), self.place);
        loop {
            let page: Vec<Value> = group.ask(|id| request::Posts::new(id).after(after)).await?;
            let Some(last) = page.last().and_then(|post| post["place"].as_u64()) else {
                return Ok(self.take(all));
            };
            after = last;
            all.extend(page);
        }
    }

    /// The request that waits for the next posts.
    pub(crate) fn next(&self, group: Hex) -> request::Posts {
        request::Posts::new(group).after(self.place).wait(true)
    }
}

/// The bytes of a post or a publication, if they are text.
pub(super) fn utf8(item: &Value) -> Option<String> {
    String::from_utf8(say::unhex(text(item, "hex")).ok()?).ok()
}

/// A post or a publication after its `head`. Only the head's end, which is `:` before a text, tells what follows.
pub(crate) fn shown(head: &str, item: &Value) -> String {
    let (head, file) = (format!("{head}{}", say::lateness(item)), &item["file"]);
    if file.is_object() {
        let size = DecimalBytes(file["size"].as_u64().unwrap_or(0));
        let (name, id) = (text(file, "name").escape_debug(), text(item, "id"));
        return format!("{head} offers a file, post {id} ({size}): {name}");
    }
    match item["text"].as_str() {
        Some(body) if !body.is_empty() => message(&format!("{head}: "), body, columns()),
        _ => {
            let size = text(item, "hex").len() / 2;
            format!("{head} sends {size} bytes that are no text")
        }
    }
}

pub(super) async fn read(common: &Common, args: ReadArgs) -> anyhow::Result<u8> {
    let mut group = args.group.open(common).await?;
    let people = who::Directory::ask(&common.dir()?, Some(&mut group.node)).await?;
    let mut cursor = Cursor::default();
    let mut posts = cursor.catch_up(&mut group).await?;
    let mut ended = ending::requested(false);
    loop {
        for post in &posts {
            if common.json {
                say::line(post);
            } else {
                let (id, author) = (text(post, "id"), people.name(text(post, "author")));
                say::line(shown(&format!("{id} {author}"), post));
            }
        }
        if !args.follow {
            return Ok(DONE);
        }
        let page = tokio::select! {
            page = group.ask(|id| cursor.next(id)) => page?,
            () = &mut ended => return Ok(DONE),
        };
        posts = cursor.take(page);
    }
}

pub(super) async fn get(common: &Common, args: GetArgs) -> anyhow::Result<u8> {
    let mut group = args.group.open(common).await?;
    let into = transfer::whole(&args.into)?;
    let fetched: Value = tokio::select! {
        fetched = group.ask(|id| request::FetchFile::new(id, args.post, into)) => fetched?,
        () = ending::requested(false) => return Ok(NOT_PROVEN),
    };
    if common.json {
        say::line(fetched);
    } else {
        say::line(say::printable(text(&fetched, "path")));
    }
    Ok(DONE)
}
