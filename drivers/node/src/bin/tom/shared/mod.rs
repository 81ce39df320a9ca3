//! What all commands stand on: the way to the node, people, options and output. It knows no command.

pub(crate) mod carrier;
pub(crate) mod config;
pub(crate) mod control;
pub(crate) mod decisions;
pub(crate) mod encryption;
pub(crate) mod host;
pub(crate) mod meet;
#[cfg(feature = "cli")]
pub(crate) mod open_invites;
pub(crate) mod options;
pub(crate) mod output;
pub(crate) mod people;
pub(crate) mod radio;
pub(crate) mod system;
pub(crate) mod unlock;
#[cfg(feature = "cli")]
pub(crate) mod waiting;

use std::fmt::Display;
use std::path::{Path, PathBuf};

use clap::Args;
use tom::flavour::ROUTER;
pub(crate) use tom::local_api::WrongInput;
use tracing_subscriber::filter::LevelFilter;

use options::headings;
pub(crate) use options::join::Join;

/// The process's exit code.
pub(crate) const DONE: u8 = 0;
pub(crate) const COULD_NOT: u8 = 1;
pub(crate) const WRONG_INPUT: u8 = 2;
pub(crate) const NOT_PROVEN: u8 = 3;

/// How many times a starting node tries a locked store. Each try waits two seconds.
const TURNS: u32 = 9;

#[derive(Clone, Debug, Args)]
pub(crate) struct Common {
    /// Print JSON, one object per line
    #[arg(long, global = true, help_heading = headings::GLOBAL)]
    pub(crate) json: bool,
    /// What to log to stderr: error, warn, info, debug or trace
    #[arg(long, global = true, value_name = "LEVEL", default_value = "warn")]
    #[arg(help_heading = headings::GLOBAL)]
    pub(crate) log: LevelFilter,
    /// The data directory: identity, names, peers, messages and control socket
    #[arg(long, global = true, value_name = "DIR", env = "TOM_DATA", help_heading = headings::GLOBAL)]
    pub(crate) data: Option<PathBuf>,
    /// Reach the node over TCP, with the api.json that `tom node --api` wrote to its data directory
    #[arg(long, global = true, value_name = "FILE", env = "TOM_API_FILE")]
    #[arg(help_heading = headings::GLOBAL)]
    pub(crate) api_file: Option<PathBuf>,
    /// A shell command that prints the passphrase of a locked data directory
    #[arg(long, global = true, value_name = "COMMAND", env = "TOM_UNLOCK_COMMAND", hide_env_values = true, hide = ROUTER)]
    #[arg(help_heading = headings::GLOBAL)]
    pub(crate) unlock_command: Option<String>,
    /// The command line as it was typed.
    #[arg(skip)]
    pub(crate) given: clap::ArgMatches,
    /// Builds the parser that has read it.
    #[arg(skip = clap::Command::default as fn() -> clap::Command)]
    pub(crate) grammar: fn() -> clap::Command,
}

impl Common {
    /// Prints a result in the form that was asked for.
    pub(crate) fn report(&self, json: impl Display, text: impl Display) {
        if self.json {
            output::say::line(json);
        } else {
            output::say::line(text);
        }
    }

    /// The directory of this node's files.
    pub(crate) fn dir(&self) -> anyhow::Result<PathBuf> {
        match &self.data {
            Some(dir) => Ok(dir.clone()),
            None => Ok(tom::data_dir()?),
        }
    }
}

/// Where the messages of a data directory are kept.
pub(crate) fn store(dir: &Path) -> PathBuf {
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

/// Turns the failure to do `what` with a file into an error that says what may help.
pub(crate) fn failed(what: &str, path: &Path) -> impl Fn(std::io::Error) -> anyhow::Error {
    move |error| {
        let remedy = tom_host::remedy(&error);
        anyhow::anyhow!("cannot {what} {}: {error}; {remedy}", path.display())
    }
}

pub(crate) fn not_built(what: &str) -> WrongInput {
    WrongInput(format!(
        "this build for routers has no {what}; the full `tom` has"
    ))
}
