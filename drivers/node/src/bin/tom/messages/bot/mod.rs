//! `tom bot`: answers each message with an echo, or with the output of a command.
//!
//! | file | subject |
//! |---|---|
//! | `serving` | which messages are confirmed, and which wait in the node |
//! | `answer` | the answer to one message |
//! | `tally` | each sender's answers and failures |

mod answer;
mod serving;
mod tally;

use std::ffi::OsString;
use std::time::Duration;

use anyhow::ensure;
use clap::Args;
use futures_util::future::try_join_all;
use serde_json::json;
use tom_host::duration;

use crate::shared::control::Connection;
use crate::shared::host::listener::Listener;
use crate::shared::host::{Host, restart};
use crate::shared::output::{say, warnings};
use crate::shared::people::who;
use crate::shared::system::{ending, process};
use crate::shared::{Common, DONE, Join, WrongInput};
use serving::Serving;

#[derive(Debug, Args)]
#[command(
    after_help = "The command runs once for each message, without a shell. It gets the message on stdin and the \
                  sender's address in TOM_FROM. TOM_LATE is 1 if a later message has come first. \
                  What it prints is the answer; if it prints nothing, there is none. \
                  After a crash or a restart of the node, it may run again for the same message.\n\n\
                  If the command exits with an error, is killed, or takes or prints too much, the sender is told. \
                  The message then stays in the inbox, and runs again when the bot or its node next starts.\n\n\
                  A sender gets at most 60 answers a minute, and further messages wait in the inbox. \
                  An automatic message, such as another bot's answer, gets no answer, and stays in the inbox unless the command has run. \
                  A command's answer is discarded if the outbox has no room for that sender.\n\n\
                  Example: tom bot --allow Ann -- tr a-z A-Z"
)]
pub(crate) struct BotArgs {
    /// Answer only these people; messages from others stay in the inbox
    #[arg(long, value_name = "WHO", value_delimiter = ',')]
    allow: Vec<String>,
    /// Run the command for everybody
    #[arg(long, conflicts_with = "allow")]
    anybody: bool,
    /// Run nothing for a message that came outside a session, as a first one does; its sender is asked to repeat it
    #[arg(long)]
    only_sessions: bool,
    /// Read this port, which `tom port` has opened, instead of the default one. Answers go to the sender's default port
    #[arg(long, value_name = "NAME")]
    port: Option<String>,
    /// How long the command may take
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = duration::or_seconds)]
    timeout: Duration,
    #[command(flatten)]
    join: Join,
    /// The program and its arguments; without one, the answer is an echo
    #[arg(last = true)]
    command: Vec<OsString>,
}

pub(crate) async fn run(common: &Common, args: BotArgs) -> anyhow::Result<u8> {
    ensure!(
        args.command.is_empty() || args.anybody || !args.allow.is_empty(),
        WrongInput("say who may run the command, with --allow WHO or --anybody".into())
    );
    if let Some(program) = args.command.first() {
        process::check_exists(program)?;
    }
    let mut senders = Vec::new();
    for who in &args.allow {
        let who = who::entitled(common, who, "to get answers")?;
        senders.push(Some(who.address.to_string()));
    }
    if senders.is_empty() {
        senders.push(None);
    }
    let host = Host::alone(common, &args.join).await?;
    let mut witness = host.talk().await?;
    if let Some(port) = &args.port {
        warnings::note_if_closed(&mut witness, port).await?;
    }
    let mut listeners = listen(&args, &host, &senders).await?;
    let ended = ending::requested(false);
    let address = witness.status().await?.address;
    say::never_wait();
    let text = format!("answering as {address}; end with Ctrl-C");
    common.report(json!({ "answering": address }), text);
    let result = tokio::select! {
        result = serve_all(common, &args, &host, &senders, &mut listeners, witness) => result,
        () = ended => Ok(()),
    };
    for listener in listeners {
        listener.finish().await;
    }
    host.end().await;
    result.map(|()| DONE)
}

/// Opens one listener for each of `senders`. `None` stands for everybody.
async fn listen(
    args: &BotArgs,
    host: &Host,
    senders: &[Option<String>],
) -> anyhow::Result<Vec<Listener>> {
    let mut listeners = Vec::new();
    for sender in senders {
        let mut node = host.talk().await?;
        node.port.clone_from(&args.port);
        let (listener, has_rival) = Listener::open(node, sender.clone()).await?;
        if has_rival {
            say::aside(say::OTHER_LISTENER);
        }
        listeners.push(listener);
    }
    Ok(listeners)
}

/// Listens again after each restart of the node. `witness` is an idle connection, whose end tells that from a fault.
async fn serve_all(
    common: &Common,
    args: &BotArgs,
    host: &Host,
    senders: &[Option<String>],
    listeners: &mut Vec<Listener>,
    mut witness: Connection,
) -> anyhow::Result<()> {
    loop {
        let serving = async {
            if listeners.is_empty() {
                *listeners = listen(args, host, senders).await?;
            }
            let each = listeners
                .iter_mut()
                .map(|listener| Serving::new(common, args, host, listener).run());
            try_join_all(each).await
        };
        let result = serving.await;
        // Nobody would start the bot's own node again.
        if host.own().is_some() || !restart::has_stopped(common, &mut witness).await {
            return result.map(drop);
        }
        listeners.clear();
        witness = host.wait_for_node().await;
    }
}
