//! `tom ui`: all conversations in one window, as a client of the local API. It is the full-screen view of the model in
//! `conversation`, and keeps entries in a history. A message is in the history before the node may forget it.
//!
//! | file | subject |
//! |---|---|
//! | `history` | the entries of all conversations, and their file |
//! | `model` | what is known and chosen, and the list at the side |
//! | `inbox` | incoming messages, and when the node may forget them |
//! | `news` | what the node tells |
//! | `keys` | what a key does |
//! | `commands` | what a typed line does |
//! | `draw` | the layout |
//! | `rows` | how an entry looks |

mod commands;
mod draw;
mod history;
mod inbox;
mod keys;
mod model;
mod news;
mod rows;

use std::io::{self, IsTerminal};
use std::time::Duration;

use anyhow::{Context, ensure};
use clap::Args;
use futures_util::StreamExt;
use ratatui::DefaultTerminal;
use ratatui::crossterm::terminal::{DisableLineWrap, EnableLineWrap};
use ratatui::crossterm::{event, execute};
use tokio::sync::mpsc;
use tokio::time::MissedTickBehavior;

use crate::chat::text;
use crate::control::Request;
use crate::conversation::Update;
use crate::host::Host;
use crate::{Common, DONE, Join, WrongInput, ending, say};
use history::History;
use inbox::Inbox;
use model::Model;

const REFRESH: Duration = Duration::from_millis(400);
/// The keys that are handled before the next drawing.
const BATCH: usize = 64;

#[derive(Debug, Args)]
#[command(
    after_help = "F1 lists the keys and commands. Conversations are kept in the file `history` of the data directory, \
                  not encrypted. It holds 8 MB, of which strangers get 1 MB; then the longest conversation loses its \
                  oldest messages, but never a contact's unread ones. `/history off` deletes it and keeps none from then on.\n\n\
                  Without a history, messages that were never on the screen are printed when you quit. If the terminal \
                  is closed instead, they stay with the node, except the oldest of strangers once 256 are held."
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
    let mut inbox = Inbox::open(&mut model).await?;
    let result = match Screen::open() {
        Ok(mut screen) => show(&mut model, &mut inbox, &mut screen.0).await,
        Err(error) => Err(error).context("cannot use the terminal"),
    };
    let saved = model.history.save();
    // Without a history on disk, this is the last chance to see these.
    let unseen = model.history.entries().iter().filter(|entry| entry.unread);
    for entry in unseen.filter(|_| !model.history.is_kept() || saved.is_err()) {
        let head = format!("{}: ", model.people.full_name(&entry.author));
        say::line(text::message(&head, &entry.text, text::columns()));
    }
    inbox.close(model.has_ended && result.is_ok()).await;
    let unproven = model.history.entries().iter();
    match unproven.filter(|entry| entry.state.is_under_way()).count() {
        0 => {}
        // The node may be gone.
        count if result.is_err() => say::line(format_args!("not proven delivered yet: {count}")),
        count => say::line(format_args!(
            "not proven delivered yet: {count}; {}",
            host.afterwards()
        )),
    }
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

async fn show(
    model: &mut Model<'_>,
    inbox: &mut Inbox,
    terminal: &mut DefaultTerminal,
) -> anyhow::Result<()> {
    let mut events = model.host.talk().await?;
    events.tell(&Request::Events).await?;
    model.refresh().await?;
    model.catch_up().await?;
    let mut keys = keyboard();
    let mut ended = ending::requested(false);
    let mut ticks = tokio::time::interval(REFRESH);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut is_crowded = model.history.is_crowded(&model.strangers());
    while !model.has_ended {
        let mut typed = Vec::new();
        tokio::select! {
            event = events.next_event() => {
                if let Some(update) = Update::of(event?.context(say::NODE_STOPPED)?) {
                    model.update(update).await?;
                }
                // The next tick draws it, so that a flood of events costs no drawing.
                continue;
            }
            messages = inbox.next(), if !is_crowded => inbox.receive(model, &messages?),
            count = keys.recv_many(&mut typed, BATCH) => {
                if count == 0 {
                    break;
                }
                for event in typed {
                    model.take(&event).await;
                }
            }
            Some(outcome) = model.jobs.next() => model.report(outcome),
            _ = ticks.tick() => model.refresh().await?,
            () = &mut ended => break,
        }
        // A message is on disk before it is drawn, and so before its read receipt leaves.
        model.history.save()?;
        inbox.confirm(model).await?;
        is_crowded = model.history.is_crowded(&model.strangers());
        if (is_crowded || inbox.is_full()) && model.notice.is_none() {
            model
                .complain("so much is unread that new messages wait in the node; /read makes room");
        }
        let mut shown = Vec::new();
        terminal.draw(|frame| shown = draw::window(frame, model))?;
        model.mark_read(&shown).await?;
        model.history.save()?;
    }
    Ok(())
}
