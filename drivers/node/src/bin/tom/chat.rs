//! `tom chat`: sends typed lines to one person and prints their messages.
//!
//! | file | subject |
//! |---|---|
//! | `group` | the same in a group |
//! | `heard` | what comes in |
//! | `screen` | a terminal with a line editor, or plain input and output |
//! | `typed` | the lines of plain input |
//! | `post` | own lines on their way to the node |
//! | `lines` | own lines, and how far they have come |
//! | `text` | how messages are shown |

#[cfg(feature = "cli")]
mod group;
mod heard;
mod lines;
mod post;
mod screen;
pub(super) mod text;
mod typed;

use std::time::Duration;

use anyhow::anyhow;
use clap::Args;
use serde_json::{Value, json};
use tokio::time::{Instant, MissedTickBehavior};
use tom::MessageState;
use tom::api::request;

use super::control::{Conversation, Request};
use super::host::Host;
use super::who::{self, Bare, Who};
use super::{Common, DONE, Join, NOT_PROVEN, ending, say};
use lines::{Line, Lines};
use post::{News, Post};
use screen::{Screen, Typed};

/// A line's progress is shown if it is undelivered after this long.
const SOON: Duration = Duration::from_secs(1);

#[derive(Debug, Args)]
#[command(
    after_help = "In a terminal, what comes in stands above the line being typed, with the time when it was \
                  written. A mark before that line says how far your last ones have come: … under way, \
                  ✓ delivered, ✓✓ read. Arrow keys bring back earlier lines of this chat; no history is kept \
                  on disk. Several lines that are pasted stay together: Enter sends them as one message.\n\n\
                  A typed line that begins with / is not sent; write // for that.\n\n\
                  Ends with /quit, Ctrl-D or the end of the input, and waits a little for proofs; with Ctrl-C at once. \
                  Exit code 3: not every line is proven delivered. 1: the node has ended."
)]
pub(crate) struct ChatArgs {
    /// The other person: an address, a name from `tom names` or `tom peers`, or an invite. Or one of your groups
    who: String,
    /// After the last line, how many seconds to wait for proofs of delivery
    #[arg(long, value_name = "SECS", default_value_t = 10)]
    wait: u64,
    #[command(flatten)]
    join: Join,
}

struct Chat<'a> {
    json: bool,
    who: &'a Who,
    host: &'a Host,
    screen: &'a Screen,
    lines: Lines,
}

pub(crate) async fn run(common: &Common, args: ChatArgs) -> anyhow::Result<u8> {
    #[cfg(feature = "cli")]
    if group::is_meant(common, &args.who).await {
        return group::run(common, &args.who, args.wait).await;
    }
    let who = who::recipient(common, &args.join, &args.who, Bare::Told).await?;
    let host = Host::open(common, &args.join, &who).await?;
    let (mut screen, typed) = Screen::open(common.json)?;
    let mut chat = Chat {
        json: common.json,
        who: &who,
        host: &host,
        screen: &screen,
        lines: Lines::default(),
    };
    let mut post = Post::open(host.talk().await?, who.address.to_string()).await;
    let ended = tokio::select! {
        ended = chat.talk(typed, &mut post, Duration::from_secs(args.wait)) => ended,
        () = ending::requested(false) => Ok(()),
    };
    let mut lines = chat.lines;
    // The node may have these or not.
    let unanswered = post.unaccepted.len() as u64;
    (lines.sent, lines.lost) = (lines.sent + unanswered, lines.lost + unanswered);
    drop(post);
    let left = screen.close().saturating_sub(lines.sent);
    if left > 0 {
        say::line(format_args!("your last lines were not sent: {left}"));
    }
    let afterwards = ended.is_ok().then(|| host.afterwards());
    let code = sum_up(common.json, &screen, &lines, afterwards);
    if code == NOT_PROVEN {
        host.warn(common.json).await;
    }
    host.end().await;
    ended.map(|()| code)
}

impl Chat<'_> {
    /// Runs until the input ends, then until all lines are proven or `wait` has passed.
    async fn talk(
        &mut self,
        mut typed: Typed,
        post: &mut Post,
        wait: Duration,
    ) -> anyhow::Result<()> {
        let mut events = self.host.talk().await?;
        events.ask(&Request::Events).await?;
        // A connection for occasional queries.
        let mut node = self.host.talk().await?;
        self.screen.greet(self.json, &self.who.shown);
        let hear = heard::listen(self.host, self.who, self.screen, self.json);
        tokio::pin!(hear);
        let (mut new, mut is_typing, mut end) = (Vec::new(), true, None);
        let mut look = tokio::time::interval(SOON / 4);
        look.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            let room = post.room(self.lines.unproven_count());
            tokio::select! {
                // The order matters: a line must be seen before its events.
                biased;
                news = post.news() => self.news(news?),
                fact = events.answer() => self.fact(&fact?.ok_or_else(gone)?),
                ended = &mut hear => return ended,
                _ = look.tick() => {
                    post.check()?;
                    self.report_slow_lines(&mut node).await?;
                }
                count = typed.recv_many(&mut new, room), if is_typing && room > 0 => {
                    is_typing = count > 0;
                    post.send(new.drain(..)).await?;
                }
            }
            self.screen.mark(self.lines.mark(), self.lines.sent);
            if !is_typing && post.unaccepted.is_empty() {
                end.get_or_insert_with(|| Instant::now() + wait);
            }
            let proven = self.lines.unproven().next().is_none();
            if end.is_some_and(|end| proven || end <= Instant::now()) {
                return Ok(());
            }
        }
    }

    fn news(&mut self, news: News) {
        match news {
            News::Accepted(number, line, delivery) => {
                self.lines.sent += 1;
                self.lines
                    .add(number, line, delivery["id"].as_str().unwrap_or_default());
                self.reached(number, delivery);
            }
            News::Refused(error) => {
                self.lines.sent += 1;
                self.lines.lost += 1;
                self.screen.error(self.json, &error);
            }
            News::Settled(number, delivery) => self.reached(number, delivery),
        }
    }

    fn fact(&mut self, fact: &Value) {
        if fact.get("event").and_then(Value::as_str) == Some("missed") {
            self.lines.doubt();
        } else if let Some((number, delivery)) = self.lines.fact(fact) {
            self.reached(number, delivery);
        }
    }

    /// Updates a line's state and prints any change.
    fn reached(&mut self, number: u64, delivery: Value) {
        let state = delivery["state"].as_str().and_then(MessageState::from_name);
        let (Some(state), Some(line)) = (state, self.lines.open.get_mut(&number)) else {
            return;
        };
        let was_proven = line.is_proven();
        let news = |what: &str| delivery[what] != line.delivery[what];
        // Events from before the node's first answer come after it.
        if state < line.state || !(news("state") || news("holders")) {
            return;
        }
        line.state = state;
        line.delivery = delivery;
        let label = self.screen.label(line);
        if self.json {
            self.screen
                .print(json!({ "line": number, "sent": line.delivery }));
        } else if state == MessageState::Expired {
            let meaning = say::meaning(state);
            self.screen.print(format_args!("  ? {meaning}: {label}"));
        } else if let Screen::Plain(_) = self.screen
            && line.is_proven()
            && !was_proven
        {
            let ms = line.delivery["us"].as_u64().unwrap_or(0) / 1_000;
            self.screen
                .print(format_args!("  ✓ delivered in {ms} ms: {label}"));
        }
        self.lines.settle(number);
    }

    /// Prints the progress of slow lines.
    async fn report_slow_lines(&mut self, node: &mut Conversation) -> anyhow::Result<()> {
        let mut notices = Vec::new();
        for number in self.lines.slow() {
            let untold = |line: &&mut Line| line.told != Some(line.state) && !line.is_proven();
            let line = self.lines.open.get_mut(&number).filter(untold);
            let Some(id) = line.map(|line| line.id().to_owned()) else {
                continue;
            };
            // An event may have been missed.
            let path = node.call(request::Path::new(say::parse(&id)?)).await?;
            self.fact(&path);
            if let Some(line) = self.lines.open.get_mut(&number).filter(untold) {
                line.told = Some(line.state);
                let (name, meaning) = (line.state.name(), say::meaning(line.state));
                let label = self.screen.label(line);
                notices.push(format!("  … {name} ({meaning}): {label}"));
            }
        }
        notices.dedup();
        if !self.json && !notices.is_empty() {
            self.screen.print(notices.join("\n"));
        }
        Ok(())
    }
}

fn gone() -> anyhow::Error {
    anyhow!("the node has ended, and this chat with it; start it again with `tom node`")
}

/// On exit, lists the unproven lines and says what will happen to them.
fn sum_up(json: bool, screen: &Screen, lines: &Lines, afterwards: Option<&str>) -> u8 {
    let unproven = lines.unproven().count() as u64 + lines.lost;
    if unproven == 0 {
        return DONE;
    }
    if json {
        say::line(json!({ "lines": lines.sent, "unproven": unproven }));
        return NOT_PROVEN;
    }
    let notice = |line: &Line| {
        let (name, meaning) = (line.state.name(), say::meaning(line.state));
        let label = screen.label(line);
        format!("  not proven delivered: {name} ({meaning}): {label}")
    };
    let mut notices: Vec<_> = lines.unproven().map(notice).collect();
    notices.dedup();
    let afterwards = afterwards.map_or(String::new(), |what| format!("; {what}"));
    notices.push(format!(
        "{unproven} of {} lines not proven delivered{afterwards}",
        lines.sent
    ));
    say::line(notices.join("\n"));
    NOT_PROVEN
}
