//! `tom ui`: all conversations in one window, as a client of the local API. It is the full-screen view of the model in
//! `conversation`, and keeps entries in a history. A message is in the history before the node may forget it.
//!
//! | file | subject |
//! |---|---|
//! | `history` | the entries of all conversations, and their file |
//! | `model` | what is known and chosen, and the list at the side |
//! | `feed` | the connections to the node, and its restart |
//! | `inbox` | incoming messages, and when the node may forget them |
//! | `room` | how much may be unread |
//! | `news` | what the node tells |
//! | `keys` | what a key does |
//! | `commands` | what a typed line does |
//! | `paths` | typed and dropped paths |
//! | `draw` | the layout |
//! | `rows` | how an entry looks |
//! | `attention` | the bell and the title |
//! | `farewell` | what is printed at the end |

mod attention;
mod commands;
mod draw;
mod farewell;
mod feed;
mod history;
mod inbox;
mod keys;
mod model;
mod news;
mod paths;
mod room;
mod rows;

use std::io::{self, IsTerminal};
use std::time::Duration;

use anyhow::{Context, ensure};
use clap::Args;
use futures_util::StreamExt;
use ratatui::DefaultTerminal;
use ratatui::crossterm::cursor::{MoveTo, RestorePosition, SavePosition};
use ratatui::crossterm::style::Print;
use ratatui::crossterm::terminal::{DisableLineWrap, EnableLineWrap};
use ratatui::crossterm::{event, execute};
use tokio::sync::mpsc;
use tokio::time::MissedTickBehavior;

use crate::shared::host::Host;
use crate::shared::output::say;
use crate::shared::system::ending;
use crate::shared::{Common, DONE, Join, WrongInput};
use attention::Attention;
use feed::{Arrival, Feed};
use history::History;
use model::Model;

const REFRESH: Duration = Duration::from_millis(400);
/// The keys that are handled before the next drawing.
const BATCH: usize = 64;

#[derive(Debug, Args)]
#[command(
    after_help = "F1 lists the keys and commands. Conversations are kept in the file `history` of the data directory, \
                  encrypted only after `tom lock`. It holds 8 MB; then the longest conversation loses the oldest \
                  messages that you have read. While too much of a conversation is unread, its further messages wait in \
                  the node. `/history off` deletes the file and keeps none from then on.\n\n\
                  Without a history, messages that were never on the screen are printed when you quit. If the terminal \
                  is closed instead, they stay with the node."
)]
pub(crate) struct UiArgs {
    /// Neither read nor write the history, this time
    #[arg(long)]
    no_history: bool,
    #[command(flatten)]
    join: Join,
}

pub(crate) async fn run(common: &Common, args: UiArgs) -> anyhow::Result<u8> {
    ensure!(
        io::stdin().is_terminal() && io::stdout().is_terminal() && !common.json,
        WrongInput("`tom ui` needs a terminal; scripts use `tom listen` and `tom send`".into())
    );
    let history = History::open(&common.dir()?, !args.no_history)?;
    let host = Host::alone(common, &args.join).await?;
    let mut model = Model::new(common, &host, history)?;
    let mut feed = Feed::open(&mut model, host.talk().await?).await?;
    let result = match Screen::open() {
        Ok(mut screen) => show(&mut model, &mut feed, &mut screen.0).await,
        Err(error) => Err(error).context("cannot use the terminal"),
    };
    if feed.is_open() {
        // A file may have been offered since the last refresh.
        let _or_what_is_known = model.refresh_transfers().await;
    }
    let saved = model.history.save();
    if !model.history.is_kept() || saved.is_err() {
        farewell::print_unread(&model);
    }
    feed.close(model.has_ended && result.is_ok()).await;
    farewell::print_unfinished(&model);
    drop(model);
    host.end().await;
    result.and(saved).map(|()| DONE)
}

/// Gives the terminal back when it is dropped.
struct Screen(DefaultTerminal);

impl Screen {
    fn open() -> io::Result<Self> {
        let screen = Self(ratatui::try_init()?);
        say::mute(true);
        // Terminals disagree on the width of some characters, so a text could otherwise run into the next row.
        execute!(io::stdout(), DisableLineWrap)?;
        let _then_a_paste_is_typed = execute!(io::stdout(), event::EnableBracketedPaste);
        Ok(screen)
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        let _may_be_gone = execute!(io::stdout(), EnableLineWrap, event::DisableBracketedPaste);
        let _may_be_gone = self.0.show_cursor();
        let _may_be_gone = ratatui::try_restore();
        say::mute(false);
    }
}

/// Reading cannot be cancelled, so it has a thread of its own.
fn keyboard() -> mpsc::Receiver<event::Event> {
    let (sender, keys) = mpsc::channel(BATCH);
    std::thread::spawn(move || {
        while let Ok(key) = event::read() {
            if sender.blocking_send(key).is_err() {
                return;
            }
        }
    });
    keys
}

async fn show<'a>(
    model: &mut Model<'a>,
    feed: &mut Feed<'a>,
    terminal: &mut DefaultTerminal,
) -> anyhow::Result<()> {
    let mut attention = Attention::open(model.unread())?;
    let mut keys = keyboard();
    let mut ended = ending::requested(false);
    let mut ticks = tokio::time::interval(REFRESH);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    while !model.has_ended {
        let mut typed = Vec::new();
        let mut of_node = Ok(());
        tokio::select! {
            arrival = feed.next() => {
                let is_event = matches!(arrival, Ok(Arrival::Event(_)));
                of_node = async { feed.take(model, arrival?).await }.await;
                if is_event && of_node.is_ok() {
                    // The next tick draws it, so that a flood of events costs no drawing.
                    continue;
                }
            }
            count = keys.recv_many(&mut typed, BATCH) => {
                if count == 0 {
                    break;
                }
                for event in typed {
                    model.take(&event).await;
                }
            }
            Some(outcome) = model.jobs.next() => model.report(outcome),
            _ = ticks.tick() => if feed.is_open() {
                of_node = model.refresh().await;
            } else {
                Feed::check_for_stop(model).await;
            },
            () = &mut ended => break,
        }
        // A message is on disk before it is drawn, and so before its read receipt leaves.
        model.history.save()?;
        if of_node.is_ok() {
            of_node = feed.settle(model).await;
        }
        if let Err(error) = of_node {
            feed.lose(model, &error).await;
        }
        if model.notice.is_none() && (model.has_waiting_posts || feed.is_full(model)) {
            model
                .complain("so much is unread that new messages wait in the node; /read makes room");
        }
        attention.ring_if_more(model.unread())?;
        let mut shown = Vec::new();
        terminal.draw(|frame| shown = draw::window(frame, model))?;
        if let Some(invite) = &mut model.view.invite {
            join_rows(invite, terminal)?;
        }
        model.mark_read(&shown).await?;
        model.history.save()?;
        attention.show(model.unread())?;
    }
    Ok(())
}

/// Prints an invite over itself and lets the terminal wrap it, so that a selection copies it as one line.
fn join_rows(invite: &mut model::ShownInvite, terminal: &DefaultTerminal) -> io::Result<()> {
    let size = terminal.size()?;
    let room = usize::from(size.width) * usize::from(size.height.saturating_sub(draw::INVITE_ROW));
    if invite.joined_at.replace(size) == Some(size) || invite.link.len() >= room {
        return Ok(());
    }
    execute!(
        io::stdout(),
        SavePosition,
        MoveTo(0, draw::INVITE_ROW),
        EnableLineWrap,
        Print(&invite.link),
        DisableLineWrap,
        RestorePosition
    )
}
