//! The command `tom-smol`: a node that sends, receives and relays over the Noise link.

mod chat;

use std::fmt::Display;
use std::io::{self, Write};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::Context;
use async_io::{Timer, block_on};
use clap::{Parser, Subcommand};
use futures_lite::FutureExt;
use tom_core::api::MessageState;
use tom_core::identity::PublicKey;
use tom_host::duration;
use tom_smol::{Client, Driver, Identity, Message, Options};

/// Bytes from A to B without a server, over Noise and UDP.
#[derive(Debug, Parser)]
#[command(version)]
struct Args {
    /// The file that holds this node's secret; made when it is not there. Without it the node is somebody new
    #[arg(long, value_name = "FILE")]
    identity: Option<PathBuf>,
    /// Where to listen
    #[arg(long, value_name = "IP:PORT", default_value = "[::]:0")]
    listen: SocketAddr,
    /// Somebody to stay linked with; give it again for more
    #[arg(long, value_name = "ADDRESS@IP:PORT", value_parser = peer)]
    peer: Vec<(PublicKey, SocketAddr)>,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Print messages as they come, and carry those of others
    Listen {
        /// End after this many messages
        #[arg(long, value_name = "N")]
        count: Option<u64>,
    },
    /// Send a message and wait for the recipient's proof
    Send {
        /// The recipient's address
        to: PublicKey,
        /// What to say
        text: String,
        /// How long to wait
        #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = duration::or_seconds)]
        patience: Duration,
    },
    /// Write with somebody: each line of the input is a message, which waits for the proof of the one before
    Chat {
        /// Whom to write to; without it, whoever writes first
        to: Option<PublicKey>,
    },
}

fn peer(text: &str) -> Result<(PublicKey, SocketAddr), String> {
    let (address, place) = text
        .split_once('@')
        .ok_or("a peer is written ADDRESS@IP:PORT; there is no @")?;
    let place = place.parse().map_err(|error| format!("{place}: {error}"))?;
    Ok((address.parse().map_err(|error| format!("{error}"))?, place))
}

fn main() -> ExitCode {
    match run(Args::parse()) {
        Ok(code) => code,
        Err(error) => {
            eprintln!("{error:#}");
            ExitCode::from(2)
        }
    }
}

fn run(args: Args) -> anyhow::Result<ExitCode> {
    let identity = match &args.identity {
        Some(path) => Identity::load_or_create(path)?,
        None => Identity::generate()?,
    };
    let peers = args.peer.into_iter().map(|(peer, at)| (peer, vec![at]));
    let settings = Options::default()
        .listen(args.listen)
        .peers(peers.collect())
        .long_messages(true);
    let (client, driver) = Driver::bind(identity, settings)?;
    // The node ends once the work has dropped the client.
    let work = async move {
        match args.command {
            Command::Listen { count } => listen(&client, count).await,
            Command::Send { to, text, patience } => send(&client, to, text, patience).await,
            Command::Chat { to } => chat::run(&client, to).await,
        }
    };
    let (code, ()) = block_on(futures_lite::future::zip(work, driver.run()));
    code
}

async fn listen(client: &Client, count: Option<u64>) -> anyhow::Result<ExitCode> {
    greet(client)?;
    let mut left = count.unwrap_or(u64::MAX);
    while left > 0
        && let Some(message) = client.next().await
    {
        show(&message)?;
        left -= 1;
    }
    last_proof().await;
    Ok(ExitCode::SUCCESS)
}

/// Gives the last message's proof time to be sent.
async fn last_proof() {
    Timer::after(Duration::from_millis(200)).await;
}

/// Prints where this node can be reached.
fn greet(client: &Client) -> io::Result<()> {
    say(format_args!("{}@{}", client.address(), client.local_addr()))
}

fn show(message: &Message) -> io::Result<()> {
    let text = String::from_utf8_lossy(&message.bytes);
    say(format_args!("{}: {}", message.from, text.escape_debug()))
}

/// Prints a line, unless the output is closed.
fn say(line: impl Display) -> io::Result<()> {
    writeln!(io::stdout(), "{line}")
}

async fn send(
    client: &Client,
    to: PublicKey,
    text: String,
    patience: Duration,
) -> anyhow::Result<ExitCode> {
    let patience = async {
        Timer::after(patience).await;
        Ok(MessageState::Pending)
    };
    let state = client.send_message(to, text).or(patience).await;
    let state = state.context("the message was not accepted")?;
    if matches!(state, MessageState::Delivered | MessageState::Read) {
        say("delivered")?;
        Ok(ExitCode::SUCCESS)
    } else {
        eprintln!("not proven delivered");
        Ok(ExitCode::FAILURE)
    }
}
