//! The copies of stdin, and of what goes to stdout. An offer names all its bytes, so a pipe has to pass through a file.

use std::fs::{self, File};
use std::io::{self, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, ensure};

use super::session::Session;
use super::{is_under_way, unusable, whole};
use crate::shared::output::say;
use crate::shared::{Common, WrongInput, unlock};

/// What the recipient's copy of stdin is called.
const STDIN_NAME: &str = "stdin";
/// A younger copy may still be filling, or be wanted for a transfer that has failed.
const KEPT_FOR: Duration = Duration::from_secs(24 * 3_600);

fn root(common: &Common) -> anyhow::Result<PathBuf> {
    Ok(common.dir()?.join("piped"))
}

/// Makes a private folder for one copy, and returns its whole path.
pub(super) fn folder(common: &Common, name: &str) -> anyhow::Result<String> {
    ensure!(
        unlock::locked_identity(&common.dir()?)?.is_none(),
        WrongInput("a pipe would leave a readable copy in the locked data folder; name a file or a folder instead".into())
    );
    let folder = root(common)?.join(name);
    tom_host::private_dir(&folder).map_err(|error| unusable(&folder, &error))?;
    whole(&folder)
}

/// Whether this whole path lies among the copies.
pub(super) fn holds(common: &Common, path: &str) -> bool {
    let root = root(common).and_then(|root| whole(&root));
    root.is_ok_and(|root| Path::new(path).starts_with(root))
}

/// Copies all of stdin, and returns the whole path of the copy.
pub(super) fn copy_stdin(common: &Common) -> anyhow::Result<String> {
    ensure!(
        !io::stdin().is_terminal(),
        WrongInput("`--file -` reads stdin; write `COMMAND | tom send WHO --file -`".into())
    );
    let name = say::hex(&tom_host::random::<8>()?);
    let path = format!("{}/{STDIN_NAME}", folder(common, &name)?);
    let copied =
        File::create(&path).and_then(|mut file| io::copy(&mut io::stdin().lock(), &mut file));
    if let Err(error) = copied {
        remove(common, &path);
        let remedy = tom_host::remedy(&error);
        anyhow::bail!("cannot copy stdin to {path}: {error}; {remedy}");
    }
    Ok(path)
}

/// Writes a file that has arrived to stdout. It is removed only if all of it was written.
pub(super) async fn print(common: &Common, path: String) -> anyhow::Result<()> {
    let source = path.clone();
    // A slow reader must not hold up a node in this process.
    let printed = tokio::task::spawn_blocking(move || {
        let mut stdout = io::stdout().lock();
        io::copy(&mut File::open(source)?, &mut stdout)?;
        stdout.flush()
    });
    let kept = || {
        format!(
            "cannot write it to stdout; for a day it is at {}",
            say::printable(&path)
        )
    };
    printed.await?.with_context(kept)?;
    remove(common, &path);
    Ok(())
}

/// Removes a copy with its folder. Any other path is left alone.
pub(super) fn remove(common: &Common, path: &str) {
    if holds(common, path)
        && let Some(folder) = Path::new(path).parent()
    {
        let _swept_later = fs::remove_file(path);
        let _swept_later = fs::remove_dir(folder);
    }
}

/// Removes the copies that earlier commands have left, once no transfer needs them.
pub(super) async fn sweep(session: &mut Session<'_>) -> anyhow::Result<()> {
    let folders = root(session.common).and_then(|root| Ok(fs::read_dir(whole(&root)?)?));
    let Ok(folders) = folders else {
        return Ok(());
    };
    let mut transfers = session.transfers().await?;
    transfers.retain(|transfer| is_under_way(transfer));
    for folder in folders.flatten() {
        let mut paths = transfers
            .iter()
            .filter_map(|transfer| transfer.path.as_deref());
        let is_needed = paths.any(|path| Path::new(path).starts_with(folder.path()));
        if !is_needed && age_of(&folder).is_some_and(|age| age > KEPT_FOR) {
            let _next_time = fs::remove_dir_all(folder.path());
        }
    }
    Ok(())
}

fn age_of(folder: &fs::DirEntry) -> Option<Duration> {
    folder.metadata().ok()?.modified().ok()?.elapsed().ok()
}
