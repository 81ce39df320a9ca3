//! `tom group read` and `tom group get`. Posts arrive in any order, and are shown in the one that all members share.

use std::path::PathBuf;

use clap::Args;
use indicatif::DecimalBytes;
use serde_json::json;
use tom::api::reply::Post;
use tom::api::{Hex, request};

use super::named::{Group, GroupArg};
use crate::chat::text::{columns, message};
use crate::control::{Answer, add_fields};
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
    order: Vec<u8>,
}

/// A post as a reader gets it. Its JSON also has the fields `text` and `late`.
#[derive(Debug)]
pub(crate) struct ReadPost {
    pub(crate) post: Answer<Post>,
    /// It belongs before one that the reader has had.
    is_late: bool,
}

impl ReadPost {
    fn new(mut post: Answer<Post>, is_late: bool) -> Self {
        let added = json!({ "late": is_late, "text": text_of(&post) });
        add_fields(&mut post.json, added);
        Self { post, is_late }
    }

    /// The post after its `head`.
    pub(crate) fn shown(&self, head: &str) -> String {
        let head = format!("{head}{}", say::lateness(self.is_late));
        let Some(file) = &self.post.file else {
            return shown(&head, &self.post.hex);
        };
        let size = DecimalBytes(file.size);
        let name = file.name.escape_debug();
        format!(
            "{head} offers a file, post {} ({size}): {name}",
            self.post.id
        )
    }
}

impl Cursor {
    /// Sorts new posts into the common order, and moves past them.
    pub(crate) fn take(&mut self, mut posts: Vec<Answer<Post>>) -> Vec<ReadPost> {
        posts.sort_by(|one, other| one.order.0.cmp(&other.order.0));
        let mut read = Vec::new();
        for post in posts {
            self.place = self.place.max(post.place);
            let is_late = post.order.0 < self.order;
            if !is_late {
                self.order.clone_from(&post.order.0);
            }
            read.push(ReadPost::new(post, is_late));
        }
        read
    }

    /// All the posts that the node has beyond this place.
    pub(crate) async fn catch_up(&mut self, group: &mut Group) -> anyhow::Result<Vec<ReadPost>> {
        let mut all = Vec::new();
        let mut after = self.place;
        loop {
            let page = group.ask(|id| request::Posts::new(id).after(after)).await?;
            let Some(last) = page.last() else {
                return Ok(self.take(all));
            };
            after = last.place;
            all.extend(page.into_items());
        }
    }

    /// The request that waits for the next posts.
    pub(crate) fn next(&self, group: Hex) -> request::Posts {
        request::Posts::new(group).after(self.place).wait(true)
    }
}

/// The bytes of a post or a publication, if they are text.
pub(crate) fn utf8(bytes: &Hex) -> Option<&str> {
    str::from_utf8(&bytes.0).ok()
}

/// A post's text, unless it has a file or its bytes are no text.
pub(crate) fn text_of(post: &Post) -> Option<&str> {
    utf8(&post.hex).filter(|_| post.file.is_none())
}

/// The bytes of a post or a publication after its `head`. Only the head's end, which is `:` before a text, tells what
/// follows.
pub(super) fn shown(head: &str, bytes: &Hex) -> String {
    match utf8(bytes) {
        Some(text) if !text.is_empty() => message(&format!("{head}: "), text, columns()),
        Some(_) | None => format!("{head} sends {} bytes that are no text", bytes.0.len()),
    }
}

pub(super) async fn read(common: &Common, args: ReadArgs) -> anyhow::Result<u8> {
    let mut group = args.group.open(common).await?;
    let people = who::Directory::ask(&common.dir()?, Some(&mut group.node)).await?;
    let mut cursor = Cursor::default();
    let mut posts = cursor.catch_up(&mut group).await?;
    let mut ended = ending::requested(false);
    loop {
        for read in &posts {
            if common.json {
                say::line(&read.post);
            } else {
                let author = people.name(&read.post.author.to_string());
                say::line(read.shown(&format!("{} {author}", read.post.id)));
            }
        }
        if !args.follow {
            return Ok(DONE);
        }
        let page = tokio::select! {
            page = group.ask(|id| cursor.next(id)) => page?,
            () = &mut ended => return Ok(DONE),
        };
        posts = cursor.take(page.into_items());
    }
}

pub(super) async fn get(common: &Common, args: GetArgs) -> anyhow::Result<u8> {
    let mut group = args.group.open(common).await?;
    let into = transfer::whole_folder(&args.into)?;
    let fetched = tokio::select! {
        fetched = group.ask(|id| request::FetchFile::new(id, args.post, into)) => fetched?,
        () = ending::requested(false) => return Ok(NOT_PROVEN),
    };
    if common.json {
        say::line(fetched);
    } else {
        say::line(say::printable(fetched.path.as_deref().unwrap_or_default()));
    }
    Ok(DONE)
}
