//! `tom group read` and `tom group get`. Posts arrive in any order, and are shown in the one that all members share.

use std::path::PathBuf;

use anyhow::bail;
use clap::Args;
use indicatif::DecimalBytes;
use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde_json::json;
use tom::api::reply::Post;
use tom::api::{Code, Hex, request};

use super::named::{Group, GroupArg};
use crate::messages::transfer;
use crate::shared::control::{Answer, add_fields, patience};
use crate::shared::output::reader::Reader;
use crate::shared::output::say;
use crate::shared::output::text::{clock, columns, message};
use crate::shared::people::who;
use crate::shared::system::ending;
use crate::shared::{Common, DONE, NOT_PROVEN, WrongInput};

#[derive(Debug, Args)]
#[command(
    after_help = "Exit code 3: interrupted before all posts were read. They stay in the node."
)]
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
    /// The file's name, which means its latest version, or the post's id. `tom group read` shows both
    post: String,
    /// The folder to write into, which is made if it is missing
    #[arg(long, value_name = "DIR", default_value = ".")]
    into: PathBuf,
    /// Choose another name if the file's is taken, or the disk cannot hold it
    #[arg(long)]
    rename: bool,
}

/// How far a reader has come.
#[derive(Debug, Default)]
pub(crate) struct Cursor {
    /// The `after` of its next request.
    pub(crate) place: u64,
    /// The highest `order` that it has had.
    order: Vec<u8>,
}

/// A post as a reader gets it. Its JSON also has the fields `text`, `time` and `late`.
#[derive(Debug)]
pub(crate) struct ReadPost {
    pub(crate) post: Answer<Post>,
    /// It belongs before one that the reader has had.
    is_late: bool,
}

impl ReadPost {
    fn new(mut post: Answer<Post>, is_late: bool) -> Self {
        let time = with_local_offset(written(&post));
        let text = utf8(&post.hex).filter(|_| post.file.is_none());
        let added = json!({ "late": is_late, "text": text, "time": time });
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
        let head = format!("{head} offers a file, post {} ({size}): ", self.post.id);
        message(&head, &file.name, columns())
    }
}

fn written(post: &Post) -> Timestamp {
    Timestamp::from_second(post.written.into()).unwrap_or_default()
}

/// The time in the user's zone, as in RFC 3339.
fn with_local_offset(time: Timestamp) -> String {
    let local = time.to_zoned_datetime(TimeZone::system());
    local.strftime("%Y-%m-%dT%H:%M:%S%:z").to_string()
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

    /// All the posts that the node has beyond this place. It confirms none of them.
    pub(crate) async fn catch_up(&mut self, group: &mut Group) -> anyhow::Result<Vec<ReadPost>> {
        let mut all = Vec::new();
        let mut after = self.place;
        loop {
            let next = |id| request::Posts::new(id).after(after).handled(Some(0));
            let page = group.ask(next).await?;
            let Some(last) = page.last() else {
                return Ok(self.take(all));
            };
            after = last.place;
            all.extend(page.into_items());
        }
    }

    /// Tells the node that the posts up to here are handled. Spec GRP-31.
    pub(crate) async fn confirm(&self, group: &mut Group) -> anyhow::Result<()> {
        group
            .ask(|id| request::Posts::new(id).after(self.place))
            .await?;
        Ok(())
    }

    /// The request that confirms the posts up to here, and waits for the next.
    pub(crate) fn next(&self, group: Hex) -> request::Posts {
        request::Posts::new(group).after(self.place).wait(true)
    }
}

/// The bytes of a post or a publication, if they are text.
pub(crate) fn utf8(bytes: &Hex) -> Option<&str> {
    str::from_utf8(&bytes.0).ok()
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
    let reader = Reader::open()?;
    let mut group = args.group.open(common).await?;
    let people = who::Directory::ask(&common.dir()?, Some(&mut group.node)).await?;
    let mut cursor = Cursor::default();
    let mut posts = cursor.catch_up(&mut group).await?;
    let line = |read: &ReadPost| {
        let post = &read.post;
        if common.json {
            return people.json_about(&post.author, &post.json).to_string();
        }
        let author = people.name(&post.author.to_string());
        read.shown(&format!("{} {} {author}", post.id, clock(written(post))))
    };
    let mut ended = ending::requested(false);
    loop {
        tokio::select! {
            read = reader.read_all(posts.iter().map(line)) => read?,
            () = &mut ended => return Ok(if args.follow { DONE } else { NOT_PROVEN }),
        }
        if !args.follow {
            cursor.confirm(&mut group).await?;
            return Ok(DONE);
        }
        let page = tokio::select! {
            page = group.ask(|id| cursor.next(id)) => page?,
            () = &mut ended => return Ok(DONE),
        };
        posts = cursor.take(page.into_items());
    }
}

/// The post with this id, or else the latest that offers a file of this name. `posts` are in the common order.
fn meant<'a>(
    posts: &'a [ReadPost],
    given: &str,
    people: &who::Directory,
) -> anyhow::Result<&'a Post> {
    let all = || posts.iter().map(|read| &read.post.typed);
    // An id comes first, since anybody can name a file after another post's id.
    let id = given.parse::<Hex>().ok();
    if let Some(post) = all().find(|post| Some(&post.id) == id.as_ref()) {
        return Ok(post);
    }
    let has_name = |post: &&Post| post.file.as_ref().is_some_and(|file| file.name == given);
    let mut latest_of_each: Vec<&Post> = Vec::new();
    for post in all().filter(has_name) {
        latest_of_each.retain(|earlier| earlier.author != post.author);
        latest_of_each.push(post);
    }
    match latest_of_each[..] {
        [post] => Ok(post),
        [] => bail!(WrongInput(format!(
            "`{given}` is no file or post in `tom group read`; files are served for a day"
        ))),
        // One member must not be able to replace another's file.
        _ => {
            let choice =
                |post: &&Post| format!("{} of {}", post.id, people.name(&post.author.to_string()));
            let choices: Vec<String> = latest_of_each.iter().map(choice).collect();
            bail!(WrongInput(format!(
                "several members have posted `{given}`; give the id of one post: {}",
                choices.join(", ")
            )))
        }
    }
}

pub(super) async fn get(common: &Common, args: GetArgs) -> anyhow::Result<u8> {
    let mut group = args.group.open(common).await?;
    let people = who::Directory::ask(&common.dir()?, Some(&mut group.node)).await?;
    let posts = Cursor::default().catch_up(&mut group).await?;
    let post = meant(&posts, &args.post, &people)?;
    let into = transfer::whole_folder(&args.into)?;
    let reason = format!(
        "waiting for the file from {} or another member that has it, who has to be online; `tom get` shows a transfer that has begun",
        people.name(&post.author.to_string())
    );
    let fetch = |id| request::FetchFile::new(id, post.id.clone(), into).rename(args.rename);
    let fetched = tokio::select! {
        fetched = patience::explain(&reason, group.ask(fetch)) => fetched,
        () = ending::requested(false) => {
            transfer::say_unfinished("run this again to get the file");
            return Ok(NOT_PROVEN);
        }
    };
    let advice = ". With --rename it gets another name instead";
    let fetched = fetched.map_err(|error| say::advise(error, Code::NameTaken, advice))?;
    let text = say::printable(fetched.path.as_deref().unwrap_or_default());
    common.report(fetched, text);
    Ok(DONE)
}
