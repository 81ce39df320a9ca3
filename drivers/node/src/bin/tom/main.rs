//! The command `tom`: its options and subcommands. See `tom help`.
//!
//! Most subcommands are clients of a running node, which they reach through `control`. Some start a node of their own
//! if none runs (`host`). `who` resolves the people that a command names, and `say` prints.
//!
//! Exit codes: 0 done; 1 could not be done; 2 wrong input; 3 a message that is not proven delivered
//! yet, or a new anchor that no observer has shown yet.

// Cargo unifies features across a build. The simulator's must not end up in this program.
const _: () = assert!(
    !tom_core::crypto::SIM_SUITES || cfg!(debug_assertions),
    "build with `-p tom`: together with the simulator its suites without secrecy would be built in"
);

mod access;
mod addresses;
mod anchor;
mod backup;
#[cfg(feature = "cli")]
mod bot;
mod chat;
mod config;
mod control;
mod conversation;
#[cfg(feature = "cli")]
mod data_note;
mod decode;
mod demo;
mod encryption;
mod ending;
#[cfg(feature = "cli")]
mod groups;
mod guests;
mod help;
mod host;
mod id;
mod invite;
mod invited;
mod join;
mod listen;
mod lock;
#[cfg(feature = "cli")]
mod mcp;
mod metrics;
mod names;
mod narrator;
mod node;
mod open_files;
mod outbox;
mod passphrase;
mod peers;
#[cfg(feature = "cli")]
mod process;
mod proxy;
mod radio;
#[cfg_attr(not(unix), path = "plain_reader.rs")]
mod reader;
mod restrictions;
mod say;
mod send;
mod service;
#[cfg(feature = "cli")]
mod services;
mod status;
mod stop;
#[cfg(feature = "cli")]
mod stress;
mod tcp;
mod trace;
#[cfg(feature = "cli")]
mod transfer;
#[cfg(feature = "cli")]
mod ui;
#[cfg(feature = "cli")]
mod verify;
#[cfg(feature = "cli")]
mod waiting;
#[cfg(feature = "cli")]
mod web;
mod who;

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context;
use clap::error::ErrorKind;
use clap::{Args, CommandFactory, FromArgMatches, Parser, Subcommand};
use tom::flavour::ROUTER;
use tom::local_api::{self, WrongInput};
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::prelude::*;

use addresses::local;
use join::Join;

/// The process's exit code.
pub(crate) const DONE: u8 = 0;
pub(crate) const COULD_NOT: u8 = 1;
pub(crate) const WRONG_INPUT: u8 = 2;
pub(crate) const NOT_PROVEN: u8 = 3;

/// How many times a starting node tries a locked store. Each try waits two seconds.
const TURNS: u32 = 9;

/// Messages from A to B with no server: sealed end to end, carried by neighbours, delivered only
/// when the recipient has proven it.
#[derive(Debug, Parser)]
#[command(name = "tom", version, arg_required_else_help = true)]
struct Cli {
    #[command(flatten)]
    pub(crate) common: Common,
    #[command(subcommand)]
    what: What,
}

#[derive(Clone, Debug, Args)]
pub(crate) struct Common {
    /// Print JSON, one object per line
    #[arg(long, global = true, help_heading = help::GLOBAL)]
    pub(crate) json: bool,
    /// What to log to stderr: error, warn, info, debug or trace
    #[arg(long, global = true, value_name = "LEVEL", default_value = "warn")]
    #[arg(help_heading = help::GLOBAL)]
    log: LevelFilter,
    /// The data directory: identity, names, peers, messages and control socket
    #[arg(long, global = true, value_name = "DIR", env = "TOM_DATA", help_heading = help::GLOBAL)]
    data: Option<PathBuf>,
    /// Reach the node over TCP, with the api.json that `tom node --api` wrote to its data directory
    #[arg(long, global = true, value_name = "FILE", env = "TOM_API_FILE")]
    #[arg(help_heading = help::GLOBAL)]
    api_file: Option<PathBuf>,
    /// A shell command that prints the passphrase of a locked data directory
    #[arg(long, global = true, value_name = "COMMAND", env = "TOM_UNLOCK_COMMAND", hide_env_values = true, hide = ROUTER)]
    #[arg(help_heading = help::GLOBAL)]
    unlock_command: Option<String>,
    /// The command line as it was typed.
    #[arg(skip)]
    given: clap::ArgMatches,
}

impl Common {
    /// The directory of this node's files.
    pub(crate) fn dir(&self) -> anyhow::Result<PathBuf> {
        match &self.data {
            Some(dir) => Ok(dir.clone()),
            None => Ok(tom::data_dir()?),
        }
    }
}

/// Where the messages of a data directory are kept.
pub(crate) fn store(dir: &std::path::Path) -> PathBuf {
    dir.join("store")
}

/// Starts a node. Waits if a short-lived command has locked the store.
pub(crate) async fn start(builder: tom::Builder) -> Result<tom::Client, tom::Error> {
    for _ in 0..TURNS {
        match builder.clone().start().await {
            Err(tom::Error::StoreInUse(_)) => {}
            other => return other,
        }
    }
    builder.start().await
}

#[derive(Debug, Subcommand)]
enum What {
    /// Print this node's address, making an identity if there is none
    Id,
    /// Run a node: receive, and relay for others
    Node(Box<node::NodeArgs>),
    /// End the running node
    Stop,
    /// Show the options in force, and where each comes from
    #[command(hide = ROUTER)]
    Config,
    /// Run the node as a service that starts at boot and survives logout
    #[command(subcommand)]
    Service(service::ServiceArgs),
    /// Send a message and wait for the proof that it was delivered
    Send(send::SendArgs),
    /// List the files that people offer you, or fetch them
    #[cfg(feature = "cli")]
    Get(transfer::GetArgs),
    /// Print messages as they arrive
    Listen(listen::ListenArgs),
    /// Chat with somebody, or in a group
    #[command(hide = ROUTER)]
    Chat(chat::ChatArgs),
    /// Show all conversations, groups and files in one window
    #[cfg(feature = "cli")]
    Ui(ui::UiArgs),
    /// Answer each message with an echo, or with the output of a command
    #[cfg(feature = "cli")]
    Bot(bot::BotArgs),
    /// Print an invite to the running node, and its QR code
    Invite(invite::InviteArgs),
    /// Give somebody a name that you can use instead of their address
    Name(names::NameArgs),
    /// List the names you have given
    Names,
    /// Compare digits with somebody, to be sure that each of you has the other's address
    #[cfg(feature = "cli")]
    Verify(verify::VerifyArgs),
    #[command(flatten)]
    Access(access::What),
    /// Show the running node's status
    Status,
    /// List the messages and files under way, with recipient, age and state
    Outbox,
    /// Let messages go classically again to a peer that has lost its post-quantum encryption
    Unpin {
        /// An address, or a name from `tom names`
        peer: String,
    },
    /// Recall a message or a file that has not arrived; its holders delete it
    Recall {
        /// Its id, as `tom outbox` prints it
        id: String,
    },
    /// List who is present in the open network
    Peers(peers::PeersArgs),
    /// Read the 32 bytes of state that somebody has published, or publish your own
    Anchor(anchor::AnchorArgs),
    /// Send an empty message and show its route
    Trace(trace::TraceArgs),
    /// Send pings and a burst to somebody, and report delivery, delays and reconnections
    #[cfg(feature = "cli")]
    Stress(stress::StressArgs),
    #[cfg(feature = "cli")]
    #[command(flatten)]
    Groups(groups::Command),
    #[cfg(feature = "cli")]
    #[command(flatten)]
    Services(services::Command),
    #[cfg(feature = "cli")]
    #[command(flatten)]
    Mcp(mcp::Command),
    /// Serve a page on this machine in which a browser tab is a node, and print its link
    #[cfg(feature = "cli")]
    Web(Box<web::WebArgs>),
    /// Write your identity, contacts, settings and decisions to a file, under a passphrase
    #[command(hide = ROUTER)]
    Backup(backup::BackupArgs),
    /// Read them back, usually on another machine
    #[command(hide = ROUTER)]
    Restore(backup::BackupArgs),
    /// Encrypt the data directory with a passphrase, change that, or undo it
    #[command(hide = ROUTER)]
    Lock(lock::LockArgs),
    /// Write the page of flash that tells sensors their recipient, gateway and channel
    #[cfg(feature = "radio")]
    Provision(radio::provision::ProvisionArgs),
    /// Decode a frame or an envelope field by field
    Decode(decode::DecodeArgs),
    /// Demonstrate the protocol with separate processes on this machine
    #[command(hide = ROUTER)]
    Demo(demo::DemoArgs),
    /// A wire of the demo
    #[command(hide = true)]
    DemoCable,
    /// Print the completions of a shell
    #[command(hide = ROUTER)]
    Completions {
        /// Which shell
        shell: clap_complete::Shell,
    },
    /// Write a manual page for each command into a folder, for packagers
    #[cfg(feature = "cli")]
    #[command(hide = true)]
    ManPages { folder: PathBuf },
}

fn not_built(what: &str) -> WrongInput {
    WrongInput(format!(
        "this build for routers has no {what}; the full `tom` has"
    ))
}

fn main() -> ExitCode {
    let given = match parse() {
        Ok(given) => given,
        Err(wrong) if wrong.use_stderr() => wrong.exit(),
        // clap would ignore a write error.
        Err(help) => {
            say::line(help.to_string().trim_end());
            return ExitCode::SUCCESS;
        }
    };
    let json = given.get_flag("json");
    let code = configure(&given).and_then(run);
    let code = code.unwrap_or_else(|error| failed(json, &error));
    say::flush();
    ExitCode::from(code)
}

/// Reads the command line. Grouping the help takes time, so it is done only when help is asked for.
fn parse() -> Result<clap::ArgMatches, clap::Error> {
    let asks_for_help = |error: &clap::Error| {
        matches!(
            error.kind(),
            ErrorKind::DisplayHelp | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand
        )
    };
    match Cli::command().try_get_matches() {
        Err(error) if asks_for_help(&error) => help::grouped(Cli::command()).try_get_matches(),
        parsed => parsed,
    }
}

/// Opens a locked folder, completes the command line from the settings file, and starts the log.
fn configure(given: &clap::ArgMatches) -> anyhow::Result<(Cli, config::InForce)> {
    let mut cli = Cli::from_arg_matches(given)?;
    #[cfg(feature = "cli")]
    data_note::apply(&mut cli.common, given);
    let mut options = config::InForce::default();
    if !ROUTER {
        lock::open_for(&cli, given)?;
        config::privacy::put_back(&cli.common)?;
        (cli, options) = config::apply(cli, given)?;
        cli.common.given = given.clone();
    }
    let log = cli.common.log;
    // The socket's per-link warnings are only useful for debugging.
    let socket = if log > LevelFilter::WARN {
        log
    } else {
        LevelFilter::OFF
    };
    let layer = tracing_subscriber::fmt::layer()
        .with_writer(|| say::Log)
        .with_ansi(false);
    tracing_subscriber::registry()
        .with(
            Targets::new()
                .with_default(log)
                .with_target("quinn_udp", socket),
        )
        .with(layer)
        .init();
    Ok((cli, options))
}

/// Prints an error and returns its exit code.
fn failed(json: bool, error: &anyhow::Error) -> u8 {
    if say::is_unread(error) {
        return DONE;
    }
    say::error(json, &once(error));
    if is_input(error) {
        WRONG_INPUT
    } else {
        COULD_NOT
    }
}

/// Formats an error without repeating a cause that its text already includes.
fn once(error: &anyhow::Error) -> anyhow::Error {
    let mut text = error.to_string();
    for cause in error.chain().skip(1).map(ToString::to_string) {
        if !text.contains(&cause) {
            text = format!("{text}: {cause}");
        }
    }
    anyhow::Error::msg(text)
}

fn is_input(error: &anyhow::Error) -> bool {
    local_api::is_input(error)
        || matches!(error.downcast_ref(), Some(tom::names::NameError::Name(_)))
}

fn run((cli, options): (Cli, config::InForce)) -> anyhow::Result<u8> {
    let common = cli.common;
    match cli.what {
        What::Chat(_) if ROUTER => Err(not_built("chat").into()),
        What::Demo(_) | What::DemoCable if ROUTER => Err(not_built("demo").into()),
        What::Completions { .. } if ROUTER => Err(not_built("completions").into()),
        What::Config if ROUTER => Err(not_built("config").into()),
        What::Backup(_) | What::Restore(_) if ROUTER => Err(not_built("backup").into()),
        What::Lock(_) if ROUTER => Err(not_built("lock").into()),
        What::Lock(args) => lock::run(&common, &args),
        What::Config => config::show(&common, options),
        What::Backup(args) => backup::save(&common, &args),
        What::Restore(args) => backup::restore(&common, &args),
        What::Stop => block_on(stop::run(&common)),
        What::Id if common.api_file.is_some() => block_on(id::ask(&common)),
        What::Id => id::run(&common),
        #[cfg(feature = "radio")]
        What::Provision(args) => radio::provision::run(&common, &args),
        What::Decode(args) => decode::run(&common, &args),
        What::Completions { shell } => {
            let mut text = Vec::new();
            clap_complete::generate(shell, &mut Cli::command(), "tom", &mut text);
            say::line(String::from_utf8_lossy(&text).trim_end());
            Ok(DONE)
        }
        #[cfg(feature = "cli")]
        What::ManPages { folder } => clap_mangen::generate_to(Cli::command(), &folder)
            .map(|()| DONE)
            .with_context(|| format!("cannot write to {}", folder.display())),
        What::Node(args) => block_on(node::run(&common, *args, &options)),
        What::Service(args) => service::run(&common, &args),
        What::Send(args) => block_on(send::run(&common, args)),
        #[cfg(feature = "cli")]
        What::Get(args) => block_on(transfer::get(&common, args)),
        What::Access(what) => block_on(access::run(&common, what)),
        What::Listen(args) => block_on(listen::run(&common, args)),
        What::Chat(args) => block_on(chat::run(&common, args)),
        What::Invite(args) => block_on(invite::run(&common, args)),
        What::Name(args) => block_on(names::name(&common, &args)),
        What::Names => names::names(&common),
        #[cfg(feature = "cli")]
        What::Verify(args) => block_on(verify::run(&common, args)),
        What::Trace(args) => block_on(trace::run(&common, args)),
        What::Status => block_on(status::run(&common)),
        What::Outbox => block_on(outbox::run(&common)),
        What::Unpin { peer } => block_on(encryption::unpin(&common, &peer)),
        What::Recall { id } => block_on(outbox::recall(&common, id)),
        What::Peers(args) => block_on(peers::run(&common, &args)),
        What::Anchor(args) => block_on(anchor::run(&common, args)),
        #[cfg(feature = "cli")]
        What::Groups(command) => block_on(groups::run(&common, command)),
        #[cfg(feature = "cli")]
        What::Services(command) => block_on(services::run(&common, command)),
        #[cfg(feature = "cli")]
        What::Mcp(command) => block_on(mcp::run(&common, command)),
        #[cfg(feature = "cli")]
        What::Web(args) => block_on(web::run(&common, *args)),
        #[cfg(feature = "cli")]
        What::Bot(args) => block_on(bot::run(&common, args)),
        #[cfg(feature = "cli")]
        What::Stress(args) => block_on(stress::run(&common, args)),
        #[cfg(feature = "cli")]
        What::Ui(args) => block_on(ui::run(&common, args)),
        What::Demo(args) => block_on(demo::run(&common, args)),
        What::DemoCable => block_on(demo::cable::run()),
    }
}

/// One thread is enough, since a node mostly waits. It also lets simultaneous output be sent in one batch.
fn block_on<T>(future: impl Future<Output = anyhow::Result<T>>) -> anyhow::Result<T> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .context("cannot start the event loop")?;
    let result = runtime.block_on(future);
    // A pending DNS query must not delay the exit.
    runtime.shutdown_background();
    result
}
