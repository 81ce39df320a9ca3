//! `tom chat`: sends typed lines to one person and prints their messages. It is the line-by-line view of the model in
//! `conversation`, and keeps an own line only until its state is final.
//!
//! | file | subject |
//! |---|---|
//! | `group` | the same in a group |
//! | `heard` | what comes in |
//! | `screen` | a terminal with a line editor, or plain input and output |
//! | `typed` | the lines of plain input |
//! | `post` | own lines on their way to the node |

#[cfg(feature = "cli")]
mod group;
mod heard;
mod post;
mod screen;
mod typed;

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use anyhow::anyhow;
use clap::Args;
use serde_json::json;
use tokio::time::{Instant, MissedTickBehavior};
use tom::api::{Code, request};
use tom_host::duration;

use super::conversation::{Change, Line, Lines, Progress, Update};
use crate::shared::control::{Connection, Request};
use crate::shared::host::Host;
use crate::shared::output::say;
use crate::shared::people::who::{self, Bare, Who};
use crate::shared::system::ending;
use crate::shared::{Common, DONE, Join, NOT_PROVEN};
use post::{News, Post};
use screen::{Screen, Typed};

/// How often the chat looks for slow lines.
const LOOK: Duration = Duration::from_millis(250);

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
    /// After the last line, how long to wait for proofs of delivery
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = duration::or_seconds)]
    wait: Duration,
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
        crate::shared::config::privacy::ensure_in_force(common)?;
        return group::run(common, &args.who, args.wait).await;
    }
    let who = who::recipient(common, &args.join, &args.who, Bare::Told).await?;
    let host = Host::open(common, &args.join, &who).await?;
    crate::shared::encryption::prepare(common, who.address).await;
    let (mut screen, typed) = Screen::open(common.json)?;
    let mut chat = Chat {
        json: common.json,
        who: &who,
        host: &host,
        screen: &screen,
        lines: Lines::default(),
    };
    let mut post = Post::new(host.talk().await?, who.address.to_string());
    let ended = tokio::select! {
        ended = chat.talk(common, typed, &mut post, args.wait) => ended.map(|()| DONE),
        () = ending::requested(false) => Ok(code_if_cut_short()),
    };
    let mut lines = chat.lines;
    // The node may have these or not.
    let unanswered = post.unaccepted.len() as u64;
    lines.sent += unanswered;
    lines.lost += unanswered;
    drop(post);
    screen.close(lines.sent);
    let afterwards = ended.is_ok().then(|| host.afterwards());
    let code = sum_up(common.json, &screen, &lines, afterwards);
    if code == NOT_PROVEN {
        host.warn().await;
    }
    host.end().await;
    match ended {
        Err(error) if say::is_unread(&error) => Ok(code.max(code_if_cut_short())),
        ended => Ok(code.max(ended?)),
    }
}

/// A person who leaves has said all. A pipe may have had more lines.
fn code_if_cut_short() -> u8 {
    if std::io::IsTerminal::is_terminal(&std::io::stdin()) {
        DONE
    } else {
        NOT_PROVEN
    }
}

impl Chat<'_> {
    /// Runs until the input ends, then until all lines are proven or `wait` has passed.
    async fn talk(
        &mut self,
        common: &Common,
        mut typed: Typed,
        post: &mut Post,
        wait: Duration,
    ) -> anyhow::Result<()> {
        let mut events = self.host.talk().await?;
        events.tell(&Request::Events).await?;
        // A connection for occasional queries.
        let mut node = self.host.talk().await?;
        self.screen.greet(self.json, &self.who.shown);
        let has_heard = Arc::new(AtomicBool::new(false));
        #[cfg(feature = "cli")]
        {
            let has_heard = has_heard.clone();
            let is_reading = move || has_heard.swap(false, std::sync::atomic::Ordering::Relaxed);
            crate::shared::waiting::announce(common, is_reading).await;
        }
        let hear = heard::listen(self.host, self.who, self.screen, common.json, &has_heard);
        tokio::pin!(hear);
        let mut new = Vec::new();
        let mut is_typing = true;
        let mut end = None;
        let mut look = tokio::time::interval(LOOK);
        look.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            let room = post.room(self.lines.unproven_count());
            tokio::select! {
                // The order matters: a line must be seen before its events.
                biased;
                news = post.news() => self.news(news?),
                event = events.next_event() => self.update(Update::of(event?.ok_or_else(gone)?)),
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
            let proven = self.lines.unproven_count() == 0;
            if end.is_some_and(|end| proven || end <= Instant::now()) {
                return Ok(());
            }
        }
    }

    fn news(&mut self, news: News) {
        let change = match news {
            News::Accepted {
                number,
                line,
                delivery,
            } => Some(self.lines.add(number, line, delivery.typed, delivery.json)),
            News::Settled { number, delivery } => {
                self.lines
                    .take_answer(number, delivery.typed, delivery.json)
            }
            News::Refused(error) => {
                self.lines.sent += 1;
                self.lines.lost += 1;
                self.screen.error(&error);
                None
            }
        };
        if let Some(change) = change {
            self.show(change);
        }
    }

    fn update(&mut self, update: Option<Update>) {
        match update {
            Some(Update::Message { id, progress }) => self.advance(&id, progress),
            Some(Update::Missed) => self.lines.doubt(),
            Some(Update::Proven(_) | Update::Group { .. }) | None => {}
        }
    }

    fn advance(&mut self, id: &str, progress: Progress) {
        if let Some(change) = self.lines.advance(id, progress) {
            self.show(change);
        }
    }

    /// Prints a line's new state, and then forgets the line if that state is final.
    fn show(&mut self, change: Change) {
        let Some(line) = self.lines.get(change.number) else {
            return;
        };
        let state = line.entry.state;
        let is_newly_proven = state.is_proven() && !change.was_proven;
        if self.json {
            self.screen
                .print(json!({ "line": change.number, "sent": line.report }));
        } else if state.is_expired() {
            let meaning = state.meaning().unwrap_or_default();
            let label = self.screen.label(&line.entry);
            self.screen.print(format_args!("  ? {meaning}: {label}"));
        } else if is_newly_proven && matches!(self.screen, Screen::Plain(_)) {
            // An editor shows this with the mark in its prompt.
            let ms = line.took.as_millis();
            let label = self.screen.label(&line.entry);
            self.screen
                .print(format_args!("  ✓ delivered in {ms} ms: {label}"));
        }
        self.lines.settle(change.number);
    }

    /// Prints the progress of slow lines, once for each state.
    async fn report_slow_lines(&mut self, node: &mut Connection) -> anyhow::Result<()> {
        let mut notices = Vec::new();
        for number in self.lines.slow() {
            let Some(line) = self.lines.untold(number) else {
                continue;
            };
            let id = line.entry.id.clone();
            // An event may have been missed.
            if let Some(path) = node.call(request::Path::new(say::parse(&id)?)).await? {
                self.advance(&id, Progress::reached(path.state.0));
            }
            if let Some(line) = self.lines.untold(number) {
                line.told = Some(line.entry.state);
                notices.push(format!("  … {}", progress(self.screen, line)));
            }
        }
        notices.dedup();
        if !self.json && !notices.is_empty() {
            self.screen.print(notices.join("\n"));
        }
        Ok(())
    }
}

/// An unproven line's state, what that means, and which line it is.
fn progress(screen: &Screen, line: &Line) -> String {
    let state = line.entry.state;
    let meaning = state.meaning().unwrap_or_default();
    format!(
        "{} ({meaning}): {}",
        state.name(),
        screen.label(&line.entry)
    )
}

fn gone() -> anyhow::Error {
    let why = "the node has ended, and this chat with it; start it again with `tom node`";
    anyhow!(tom::local_api::Failure::new(Code::NodeStopped, why))
}

/// On exit, lists the unproven lines and says what will happen to them.
fn sum_up(json: bool, screen: &Screen, lines: &Lines, afterwards: Option<&str>) -> u8 {
    let unproven = lines.unproven().count() as u64 + lines.lost;
    if unproven == 0 {
        return DONE;
    }
    if json {
        say::line(json!({ "lines": lines.sent, "unproven": unproven, "code": Code::Unproven }));
        return NOT_PROVEN;
    }
    let notice = |line| format!("  not proven delivered: {}", progress(screen, line));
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
