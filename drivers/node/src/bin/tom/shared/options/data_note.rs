//! An MCP client starts its servers without `TOM_DATA` and `XDG_DATA_HOME`. So a command that gets its data directory
//! from either leaves a note in the home directory, and `tom mcp` follows that instead of making a second identity.

use std::env;
use std::path::{Path, PathBuf};

use clap::ArgMatches;
use clap::parser::ValueSource;

use crate::shared::Common;

const NOTE: &str = ".local/state/tom/data";

/// Writes or follows the note, as the command and its environment call for.
pub(crate) fn apply(common: &mut Common, given: &ArgMatches) {
    let (Some(home), Ok(dir)) = (env::home_dir(), common.dir()) else {
        return;
    };
    let note = home.join(NOTE);
    let is_from_environment = match given.value_source("data") {
        Some(ValueSource::EnvVariable) => true,
        Some(_) => return,
        None => has_data_home(&dir) && dir != home.join(".local/share/tom"),
    };
    if is_from_environment {
        // The first one stays, or playing a second person once would give the assistant that identity.
        if read(&note).is_none() {
            write(&note, &dir);
        }
    } else if given.subcommand_name() == Some("mcp") && !has_identity(&dir) {
        common.data = read(&note);
    }
}

fn has_data_home(dir: &Path) -> bool {
    env::var_os("XDG_DATA_HOME").is_some_and(|data_home| dir.parent() == Some(data_home.as_ref()))
}

fn has_identity(dir: &Path) -> bool {
    dir.join("identity").exists()
}

/// The directory that the note names, if that still has an identity.
fn read(note: &Path) -> Option<PathBuf> {
    let dir = PathBuf::from(std::fs::read_to_string(note).ok()?);
    has_identity(&dir).then_some(dir)
}

fn write(note: &Path, dir: &Path) {
    if let Ok(dir) = std::path::absolute(dir)
        && let Some(text) = dir.to_str()
    {
        let _then_mcp_warns = tom_host::replace(note, text);
    }
}
