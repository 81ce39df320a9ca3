//! How a command gets into a locked folder: with the running node's help, or else with the passphrase.
//!
//! That happens before the command does anything else, so that no prompt lands in a window or holds up a node.

#[cfg_attr(not(unix), path = "no_key_socket.rs")]
mod key_socket;
pub(crate) mod passphrase;

use std::io::{self, IsTerminal};
use std::path::Path;

use anyhow::{anyhow, ensure};
use tom::flavour::ROUTER;
use tom::folder::{self, LockError, LockedIdentity, PassphraseKey};
use zeroize::Zeroizing;

use crate::shared::output::say;
use crate::shared::unlock::passphrase::Passphrase;
use crate::shared::{Common, WrongInput, config};
pub(crate) use key_socket::KeySocket;

const OTHER_WAYS: &str = "--unlock-command, TOM_UNLOCK_COMMAND or TOM_PASSPHRASE";
/// These need nothing that is locked, or open the folder themselves.
const NEED_NO_KEY: [&str; 10] = [
    "backup",
    "completions",
    "decode",
    "demo",
    "demo-cable",
    "id",
    "lock",
    "man-pages",
    "restore",
    "stop",
];

/// Where a folder's passphrase may come from.
pub(crate) struct Source<'a> {
    pub(crate) common: &'a Common,
    pub(crate) file: Option<&'a Path>,
    pub(crate) may_ask: bool,
}

/// What the right passphrase gives.
pub(crate) struct Opened {
    pub(crate) key: PassphraseKey,
    identity_text: Zeroizing<String>,
}

/// Without a terminal on stderr, a prompt would wait where nobody looks.
pub(crate) fn ensure_terminal(why: &str, instead: &str) -> anyhow::Result<()> {
    ensure!(
        io::stderr().is_terminal(),
        WrongInput(format!(
            "{why}, and there is no terminal to ask at; give {instead}"
        ))
    );
    Ok(())
}

impl<'a> Source<'a> {
    const fn new(common: &'a Common, may_ask: bool) -> Self {
        Self {
            common,
            file: None,
            may_ask,
        }
    }

    fn given(&self) -> Option<anyhow::Result<Passphrase>> {
        match (self.file, &self.common.unlock_command) {
            (Some(file), _) => Some(Passphrase::from_file(file)),
            (None, Some(command)) => Some(Passphrase::from_command(command)),
            (None, None) => Passphrase::from_environment(),
        }
    }

    /// The passphrase for a folder that has none yet.
    pub(crate) fn choose(&self) -> anyhow::Result<Passphrase> {
        self.given().unwrap_or_else(|| {
            ensure_terminal("this needs a passphrase", OTHER_WAYS)?;
            Passphrase::ask("new passphrase: ", true, OTHER_WAYS)
        })
    }

    /// Lets this process use the whole folder.
    pub(crate) fn open(&self, dir: &Path, locked: &LockedIdentity) -> anyhow::Result<Opened> {
        let passphrase = self.given().unwrap_or_else(|| {
            let why = format!("{} is locked", dir.display());
            ensure!(
                self.may_ask,
                WrongInput(format!(
                    "{why}; start `tom node` first, or give {OTHER_WAYS}"
                ))
            );
            ensure_terminal(&why, OTHER_WAYS)?;
            let prompt = format!("passphrase of {}: ", dir.display());
            Passphrase::ask(&prompt, false, OTHER_WAYS)
        })?;
        let salt = locked.salt();
        let key = PassphraseKey::new(salt, &*passphrase.derive_key(&salt)?);
        let wrong = || WrongInput(LockError::WrongPassphrase.to_string());
        let identity_text = locked.open(&key).ok_or_else(wrong)?;
        Ok(Opened { key, identity_text })
    }

    /// Lets this process use at least the files besides identity and store. `None`: a running node has let it in.
    pub(crate) fn open_files(
        &self,
        dir: &Path,
        locked: &LockedIdentity,
    ) -> anyhow::Result<Option<Opened>> {
        if key_socket::fetch(dir).is_some_and(|key| locked.open_files(&key)) {
            return Ok(None);
        }
        self.open(dir, locked).map(Some)
    }
}

/// `None`: the folder is not locked.
pub(crate) fn locked_identity(dir: &Path) -> anyhow::Result<Option<LockedIdentity>> {
    match LockedIdentity::of(dir) {
        Err(error) if error.kind() == io::ErrorKind::InvalidData => Err(anyhow!(
            "cannot use {}: {error}; restore it from a backup",
            dir.display()
        )),
        // Whatever needs an unreadable identity says so itself.
        found => Ok(found.unwrap_or_default()),
    }
}

/// `None`: the data directory has no identity, and gets none for this.
pub(crate) fn address_in_folder(common: &Common) -> Option<tom::Address> {
    let dir = common.dir().ok()?;
    if let Some(locked) = locked_identity(&dir).ok()? {
        return Some(locked.address());
    }
    let file = Some(dir.join("identity")).filter(|file| file.exists())?;
    Some(tom::Identity::load_or_create(&file).ok()?.address())
}

/// Opens the data folder for a command, if it is locked and the command needs it.
pub(crate) fn open_for(common: &Common) -> anyhow::Result<()> {
    let (Some((name, own)), Ok(dir)) = (common.given.subcommand(), common.dir()) else {
        return Ok(());
    };
    let needs_key = match name {
        "service" => own.subcommand_name() == Some("install"),
        "status" => common.api_file.is_some() || tom::local_api::is_served(&dir),
        _ => !NEED_NO_KEY.contains(&name),
    };
    if needs_key && let Some(locked) = locked_identity(&dir)? {
        // An assistant's window may hide the terminal that it has left to its servers.
        let may_ask = name != "mcp";
        let opened = Source::new(common, may_ask).open_files(&dir, &locked)?;
        folder::verify(&dir)?;
        if let Some(Opened { key, .. }) = opened {
            // The upgrade would make an empty file in place of missing settings.
            config::privacy::put_back(common)?;
            if let Err(error) = folder::upgrade_lock(&dir, &locked, &key)
                && name == "node"
            {
                let text = format!(
                    "this folder keeps its old lock, with which the removal of its settings would go unnoticed: {error}"
                );
                say::note(serde_json::json!({ "lock": "outdated" }), &text);
            }
        }
    }
    Ok(())
}

/// Opens the whole folder for a command that was about to use a node which has ended since. It is too late to ask.
pub(crate) fn open_for_node(common: &Common) -> anyhow::Result<()> {
    let dir = common.dir()?;
    if !ROUTER
        && let Some(locked) = locked_identity(&dir)?
        && locked.identity().is_none()
    {
        Source::new(common, false).open(&dir, &locked)?;
        folder::verify(&dir)?;
    }
    Ok(())
}

/// Opens the whole folder, and returns its identity file as it is without a lock. `None`: it is not locked.
pub(crate) fn identity_text(common: &Common) -> anyhow::Result<Option<Zeroizing<String>>> {
    let dir = common.dir()?;
    let Some(locked) = locked_identity(&dir)? else {
        return Ok(None);
    };
    let opened = Source::new(common, true).open(&dir, &locked)?;
    folder::verify(&dir)?;
    Ok(Some(opened.identity_text))
}
