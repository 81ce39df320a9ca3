//! The command `tom`: its options and subcommands. See `tom help`.
//!
//! This file only parses and dispatches. Each group of `tom --help` has a folder, and all stand on `shared`.
//! `.ci/steps/floors.py` says who may use whom.
//!
//! Exit codes: 0 done; 1 could not be done; 2 wrong input; 3 a message that is not proven delivered
//! yet, or a new anchor that no observer has shown yet.

mod conversations;
mod help;
mod messages;
mod own_node;
mod people;
#[cfg(feature = "cli")]
mod services;
mod shared;
mod start;
mod tools;

use std::process::ExitCode;

use anyhow::Context;
use clap::error::ErrorKind;
use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use tom::flavour::ROUTER;

use conversations::chat;
use messages::{outbox, outcomes, port};
use own_node::{attach, backup, id, lock, service, status, stop};
use people::{anchor, block, names, peers};
use shared::output::say;
use shared::{Common, DONE, config, not_built, unlock};
use start::{demo, invite, listen, node, send};
use tools::{decode, trace};
#[cfg(feature = "cli")]
use {
    conversations::{groups, ui, web},
    messages::{bot, transfer},
    own_node::retire,
    people::verify,
    services::mcp,
    tools::stress,
};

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

#[derive(Debug, Subcommand)]
enum What {
    /// Print this node's address, making an identity if there is none
    Id,
    /// Run a node: receive, and relay for others
    Node(Box<shared::options::node_args::NodeArgs>),
    /// End the running node
    Stop,
    /// Show the options in force, and where each comes from
    #[command(hide = ROUTER)]
    Config,
    /// Run the node as a service that starts at boot and survives logout
    #[command(subcommand)]
    Service(service::ServiceArgs),
    /// Link the running node with another over stdin and stdout, as the far end of ssh
    #[command(hide = ROUTER)]
    Attach(attach::AttachArgs),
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
    /// List or cancel the invites by which others find you through the DHT
    #[cfg(feature = "cli")]
    Invites(people::invites::InvitesArgs),
    /// Name somebody, and join them if you give their invite
    Name(names::NameArgs),
    /// List the names you have given
    Names,
    /// Compare digits with somebody, to be sure that each of you has the other's address
    #[cfg(feature = "cli")]
    Verify(verify::VerifyArgs),
    #[command(flatten)]
    Block(block::What),
    /// Tell your contacts that a key is lost or stolen, or take somebody's word for theirs. It is final
    #[cfg(feature = "cli")]
    Retire(retire::RetireArgs),
    /// List the retired keys, and who has not heard yet
    #[cfg(feature = "cli")]
    Retired,
    /// Open a port for an application's messages, or list the open ones
    Port(port::PortArgs),
    /// Show the running node's status
    Status,
    /// List the messages and files under way, with recipient, age and state
    Outbox {
        /// List instead how those have ended whose outcome nobody has seen. With a running node they then count as seen
        #[arg(long)]
        ended: bool,
    },
    /// Let messages go classically again to a peer that has lost its post-quantum encryption
    Unpin {
        /// An address, or a name from `tom names`
        peer: String,
    },
    /// Recall a message that has not arrived, so that its holders delete it; or cancel a file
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
    Provision(tools::provision::ProvisionArgs),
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
    ManPages { folder: std::path::PathBuf },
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
    say::set_json(given.get_flag("json"));
    let code = configure(&given).and_then(run);
    let code = code.unwrap_or_else(|error| say::failed(&error));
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
        Err(error) if asks_for_help(&error) => {
            help::with_short_lists(help::grouped(Cli::command())).try_get_matches()
        }
        parsed => parsed,
    }
}

/// Opens a locked folder, completes the command line from the settings file, and starts the log.
fn configure(given: &clap::ArgMatches) -> anyhow::Result<(Cli, config::InForce)> {
    let mut cli = Cli::from_arg_matches(given)?;
    cli.common.given = given.clone();
    cli.common.grammar = Cli::command;
    #[cfg(feature = "cli")]
    shared::options::data_note::apply(&mut cli.common, given);
    let mut options = config::InForce::default();
    if !ROUTER {
        unlock::open_for(&cli.common)?;
        config::privacy::put_back(&cli.common)?;
        let completed;
        (completed, options) = config::apply(&cli.common, tom::local_api::is_served)?;
        let completed = Cli::from_arg_matches(&completed)?;
        cli.what = completed.what;
        cli.common.log = completed.common.log;
    }
    say::start_log(cli.common.log);
    Ok((cli, options))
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
        What::Attach(_) if ROUTER => Err(not_built("attach").into()),
        What::Attach(args) => block_on(attach::run(&common, args)),
        What::Lock(args) => lock::run(&common, &args),
        What::Config => config::show(&common, options),
        What::Backup(args) => backup::save(&common, &args),
        What::Restore(args) => backup::restore(&common, &args),
        What::Stop => block_on(stop::run(&common)),
        What::Id if common.api_file.is_some() => block_on(id::ask(&common)),
        What::Id => id::run(&common),
        #[cfg(feature = "radio")]
        What::Provision(args) => tools::provision::run(&common, &args),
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
        What::Block(what) => block_on(block::run(&common, what)),
        #[cfg(feature = "cli")]
        What::Retire(args) => block_on(retire::run(&common, args)),
        #[cfg(feature = "cli")]
        What::Retired => block_on(retire::list(&common)),
        What::Port(args) => block_on(port::run(&common, args)).map(|()| DONE),
        What::Listen(args) => block_on(listen::run(&common, args)),
        What::Chat(args) => block_on(chat::run(&common, args)),
        What::Invite(args) => block_on(invite::run(&common, args)),
        #[cfg(feature = "cli")]
        What::Invites(args) => block_on(people::invites::run(&common, args)),
        What::Name(args) => block_on(names::name(&common, &args)),
        What::Names => names::names(&common),
        #[cfg(feature = "cli")]
        What::Verify(args) => block_on(verify::run(&common, args)),
        What::Trace(args) => block_on(trace::run(&common, args)),
        What::Status => block_on(status::run(&common)),
        What::Outbox { ended: false } => block_on(outbox::run(&common)),
        What::Outbox { ended: true } => block_on(outcomes::run(&common)),
        What::Unpin { peer } => block_on(names::unpin(&common, &peer)),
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

fn block_on<T>(future: impl Future<Output = anyhow::Result<T>>) -> anyhow::Result<T> {
    let mut result = None;
    let ran = tom::block_on(std::pin::pin!(async { result = Some(future.await) }));
    ran.context("cannot start the event loop")?;
    result.context("the command has not run")?
}
