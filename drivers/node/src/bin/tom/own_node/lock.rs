//! `tom lock`: puts a data folder under a passphrase, changes that, or undoes it.

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use clap::Args;
use clap::builder::PossibleValuesParser;
use serde_json::json;
use tom::folder::{self, LockError, LockedIdentity, PassphraseKey};
use zeroize::Zeroizing;

use crate::shared::output::say;
use crate::shared::unlock::passphrase::Passphrase;
use crate::shared::unlock::{self, Opened, Source, locked_identity};
use crate::shared::{Common, DONE, WrongInput, config};

#[derive(Debug, Args)]
#[command(
    after_help = "This encrypts the identity, the store, the history, names, peers and settings. A node then needs the \
                  passphrase to start: it asks, or takes it from --unlock-command or TOM_PASSPHRASE. While it runs, other \
                  commands need none, except on Windows. Nobody can recover a lost passphrase."
)]
pub(crate) struct LockArgs {
    /// Change the passphrase
    #[arg(long, group = "action")]
    change: bool,
    /// Decrypt the folder for good
    #[arg(long, group = "action")]
    undo: bool,
    /// Accept and encrypt what you have written into the folder without the passphrase
    #[arg(long, group = "action")]
    import: bool,
    /// Print one of the folder's files in the clear
    #[arg(long, group = "action", value_name = "NAME", value_parser = PossibleValuesParser::new(folder::SEALED_FILES))]
    print: Option<String>,
    /// Read the passphrase from the first line of this file, or of stdin with `-`, instead of asking
    #[arg(long, value_name = "FILE")]
    passphrase_file: Option<PathBuf>,
    /// With --change: read the new passphrase from this file
    #[arg(long, value_name = "FILE", group = "new")]
    new_passphrase_file: Option<PathBuf>,
    /// With --change: take the new passphrase from what this command prints
    #[arg(long, value_name = "COMMAND", group = "new")]
    new_unlock_command: Option<String>,
}

impl LockArgs {
    fn new_passphrase(&self) -> anyhow::Result<Passphrase> {
        match (&self.new_passphrase_file, &self.new_unlock_command) {
            (Some(file), _) => Passphrase::from_file(file),
            (None, Some(command)) => Passphrase::from_command(command),
            (None, None) => {
                let instead = "--new-passphrase-file or --new-unlock-command";
                unlock::ensure_terminal("this needs the new passphrase", instead)?;
                Passphrase::ask("new passphrase: ", true, instead)
            }
        }
    }
}

pub(crate) fn run(common: &Common, args: &LockArgs) -> anyhow::Result<u8> {
    let has_new = args.new_passphrase_file.is_some() || args.new_unlock_command.is_some();
    ensure!(
        args.change || !has_new,
        WrongInput("a new passphrase goes with --change".into())
    );
    let dir = common.dir()?;
    let source = Source {
        common,
        file: args.passphrase_file.as_deref(),
        may_ask: true,
    };
    let locked = locked_identity(&dir)?;
    if let Some(name) = &args.print {
        if let Some(locked) = &locked {
            source.open_files(&dir, locked)?;
        }
        return print(common, &dir.join(name));
    }
    // A node that still runs from before an upgrade may have taken no lock.
    ensure!(!tom::local_api::is_served(&dir), LockError::InUse(dir));
    let Some(locked) = locked else {
        ensure!(
            !args.change && !args.undo && !args.import,
            WrongInput(format!("{} is not locked", dir.display()))
        );
        folder::check(&dir)?;
        lock(common, &source.choose()?, None)?;
        return Ok(report(common, true, "is locked"));
    };
    let Opened { key, .. } = source.open(&dir, &locked)?;
    config::privacy::put_back(common)?;
    if args.import {
        let names = folder::to_import(&dir)?;
        folder::import(&dir)?;
        name_foreign_files(&dir)?;
        let text = if names.is_empty() {
            "the data folder is locked, and nothing was added to it".into()
        } else {
            let list = names.join(", ");
            format!("the data folder is locked, with what was added to it: {list}")
        };
        common.report(json!({ "locked": true, "imported": names }), text);
        return Ok(DONE);
    }
    if args.undo {
        folder::undo(&dir, &key)?;
        return Ok(report(common, false, "is no longer locked"));
    }
    folder::verify(&dir)?;
    if args.change {
        let new = with_new_salt(&args.new_passphrase()?)?;
        folder::change_passphrase(&dir, &key, &new)?;
        return Ok(report(common, true, "is locked with the new passphrase"));
    }
    name_foreign_files(&dir)?;
    Ok(report(common, true, "is locked already"))
}

/// Locks the data folder, which is not locked yet. `restored` is the text of an identity from a backup.
pub(crate) fn lock(
    common: &Common,
    passphrase: &Passphrase,
    restored: Option<Zeroizing<String>>,
) -> anyhow::Result<()> {
    let dir = common.dir()?;
    let key = with_new_salt(passphrase)?;
    let result = match restored {
        Some(identity) => folder::lock_restored(&dir, &key, identity),
        None => folder::lock(&dir, &key),
    };
    if result.is_err() && matches!(LockedIdentity::of(&dir), Ok(Some(_))) {
        result.context("only a part of the folder is locked, until you run `tom lock --import`")?;
    } else {
        result?;
    }
    name_foreign_files(&dir)
}

fn with_new_salt(passphrase: &Passphrase) -> anyhow::Result<PassphraseKey> {
    passphrase.warn_if_untypable();
    let salt = tom_host::random()?;
    Ok(PassphraseKey::new(salt, &*passphrase.derive_key(&salt)?))
}

fn name_foreign_files(dir: &Path) -> anyhow::Result<()> {
    let names = folder::foreign_files(dir)?;
    if !names.is_empty() {
        let list = say::printable(&names.join(", "));
        let text = format!("the lock does not cover these files in the folder: {list}");
        say::note(json!({ "not_locked": names }), &text);
    }
    Ok(())
}

fn print(common: &Common, path: &Path) -> anyhow::Result<u8> {
    let bytes = folder::read(path).with_context(|| format!("cannot read {}", path.display()))?;
    let text = tom_host::text::decode_lossy(&bytes);
    if common.json {
        say::line(json!({ "text": text }));
    } else if std::io::IsTerminal::is_terminal(&std::io::stdout()) {
        // The history and the claimed names are other people's text.
        for line in text.lines() {
            say::line(say::printable(line));
        }
    } else {
        let mut stdout = std::io::stdout();
        stdout.write_all(&bytes)?;
        stdout.flush()?;
    }
    Ok(DONE)
}

fn report(common: &Common, is_locked: bool, state: &str) -> u8 {
    let text = format!("the data folder {state}");
    common.report(json!({ "locked": is_locked }), text);
    DONE
}
