//! `tom backup` and `tom restore`: the identity, names, settings and decisions in one file, under a passphrase.
//!
//! Of the store it has only the decisions: an old copy of the rest would use keys twice.

mod sealed;
mod upgrade;

use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, bail, ensure};
use clap::Args;
use serde_json::json;
use tom_host::text;
use zeroize::Zeroizing;

use super::lock;
use crate::shared::output::say;
use crate::shared::unlock::passphrase::Passphrase;
use crate::shared::{Common, DONE, WrongInput, config, failed, store, unlock};
use sealed::{Files, Key, Salt, Sealed};

/// There is room for as many full rosters as a node can have.
const MAX_LEN: u64 = 512 << 20;
/// Its presence says that the folder was locked.
const LOCKED: &str = "locked";
/// The name of the store's decisions.
const DECISIONS: &str = "decisions";
const IDENTITY: &str = "identity";
/// The identity comes last, so that a restore that was cut short can be repeated.
const FILES: [&str; 8] = [
    "names",
    "peers",
    "seeds",
    "shown",
    "port",
    "invited",
    config::FILE,
    IDENTITY,
];

#[derive(Debug, Args)]
#[command(
    after_help = "A backup also holds blocks, grants, revocations, open ports and groups. Messages that wait are not \
                        part of it. Only one node may run with an identity, so end \
                        the old one before you start the new one."
)]
pub(crate) struct BackupArgs {
    /// The backup
    file: PathBuf,
    /// Read the passphrase from the first line of this file, or of stdin with `-`, instead of asking. The variable
    /// TOM_PASSPHRASE works too
    #[arg(long, value_name = "FILE")]
    passphrase_file: Option<PathBuf>,
}

impl BackupArgs {
    #[cfg(feature = "cli")]
    pub(super) const fn new(file: PathBuf, passphrase_file: Option<PathBuf>) -> Self {
        Self {
            file,
            passphrase_file,
        }
    }

    fn read(&self) -> anyhow::Result<Vec<u8>> {
        let mut backup = Vec::new();
        std::fs::File::open(&self.file)
            .and_then(|file| file.take(MAX_LEN).read_to_end(&mut backup))
            .map_err(failed("read", &self.file))?;
        Ok(backup)
    }

    fn passphrase(&self, twice: bool) -> anyhow::Result<Passphrase> {
        let instead = "--passphrase-file or TOM_PASSPHRASE";
        match &self.passphrase_file {
            Some(file) => Passphrase::from_file(file),
            None => Passphrase::from_environment()
                .unwrap_or_else(|| Passphrase::ask("the backup's passphrase: ", twice, instead)),
        }
    }
}

fn seal(files: &Files, passphrase: &Passphrase) -> anyhow::Result<Vec<u8>> {
    let salt = tom_host::random()?;
    let nonce = tom_host::random()?;
    let key = passphrase.derive_key(&salt)?;
    let backup = sealed::seal(files, &key, &salt, &nonce);
    backup
        .filter(|backup| backup.len() as u64 <= MAX_LEN)
        .context("the files are too long")
}

fn unseal(
    backup: &[u8],
    key: impl FnOnce(&Salt) -> anyhow::Result<Zeroizing<Key>>,
) -> anyhow::Result<Files> {
    let foreign = "this is no file that `tom backup` wrote, or it is damaged";
    let sealed = Sealed::parse(backup).ok_or(WrongInput(foreign.into()))?;
    let key = key(sealed.salt)?;
    let wrong = "the passphrase is wrong, or the backup is damaged";
    let mut files = sealed.open(&key).ok_or(WrongInput(wrong.into()))?;
    upgrade::upgrade(&mut files);
    Ok(files)
}

pub(crate) fn save(common: &Common, args: &BackupArgs) -> anyhow::Result<u8> {
    let dir = common.dir()?;
    let mut files = Files::new();
    let unlocked = unlock::identity_text(common)?;
    let identity = match &unlocked {
        Some(text) => tom::Identity::parse(text),
        None => tom::Identity::load(&dir.join(IDENTITY))?,
    };
    let identity =
        identity.with_context(|| format!("there is no identity in {}", dir.display()))?;
    let exists = WrongInput(format!(
        "{} exists already; name a new file",
        args.file.display()
    ));
    ensure!(!args.file.exists(), exists);
    // The files are read afterwards, so that they have what was decided meanwhile.
    let passphrase = args.passphrase(true)?;
    passphrase.warn_if_untypable();
    config::privacy::put_back(common)?;
    // A running node replaces each of them at once, so every one is whole.
    for name in FILES {
        let read = if tom::folder::SEALED_FILES.contains(&name) {
            tom::folder::read(&dir.join(name))
        } else {
            std::fs::read(dir.join(name))
        };
        match read {
            Ok(bytes) => {
                files.insert(name.into(), say::hex(&bytes));
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(failed("read", &dir.join(name))(error)),
        }
    }
    if let Some(text) = &unlocked {
        // A backup needs no passphrase but its own.
        files.insert(IDENTITY.into(), say::hex(text.as_bytes()));
        files.insert(LOCKED.into(), String::new());
    }
    let decisions = tom::store::export_decisions(&store(&dir), &identity.address())?;
    files.insert(DECISIONS.into(), say::hex(&decisions));
    write_new(&args.file, &seal(&files, &passphrase)?)?;
    let json =
        json!({ "address": identity.address().to_string(), "file": args.file.to_string_lossy() });
    let text = format!("saved {} in {}", identity.address(), args.file.display());
    common.report(json, text);
    Ok(DONE)
}

fn write_new(path: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    let mut file = tom_host::new_private(path).map_err(failed("write", path))?;
    let written = file
        .write_all(bytes)
        .and_then(|()| tom_host::sync_all(&file));
    let written = written.and_then(|()| tom_host::sync_dir(path));
    if written.is_err() {
        // Half a file would be taken for a whole one.
        let _ = std::fs::remove_file(path);
    }
    written.map_err(failed("write", path))
}

/// What is there already is newer.
fn put_back(path: &Path, saved: &[u8]) -> anyhow::Result<()> {
    let _turn = tom::folder::take_turn(path).map_err(failed("write", path))?;
    let Ok(newer) = std::fs::read(path) else {
        return write_new(path, saved);
    };
    if path.ends_with("names") {
        let newer =
            text::decode(&newer).with_context(|| format!("cannot read {}", path.display()))?;
        // Of two lines for one name, the later counts.
        let both = format!("{}\n{newer}", text::decode_lossy(saved));
        tom_host::replace(path, &both).map_err(failed("write", path))?;
    } else if newer != saved {
        let text = format!("{} is newer than the backup's, and stays", path.display());
        say::note(json!({ "kept": path }), &text);
    }
    Ok(())
}

/// Its address and its text.
fn identity_in(files: &Files) -> anyhow::Result<(tom::Address, Zeroizing<String>)> {
    let hex = files.get(IDENTITY).context("the backup has no identity")?;
    let bytes = Zeroizing::new(say::unhex(hex).map_err(WrongInput)?);
    let text = str::from_utf8(&bytes).unwrap_or_default();
    let identity = tom::Identity::parse(text).context("the backup's identity cannot be read")?;
    Ok((identity.address(), Zeroizing::new(text.into())))
}

/// The retirement of a backup's key, and what that knows of the people to tell.
#[cfg(feature = "cli")]
pub(super) struct Retiring {
    pub(super) signed: tom::api::reply::Retirement,
    /// Where its contacts were.
    pub(super) invites: Vec<String>,
    pub(super) petnames: Vec<(String, tom::Address)>,
}

#[cfg(feature = "cli")]
pub(super) fn sign_retirement(args: &BackupArgs) -> anyhow::Result<Retiring> {
    let files = unseal(&args.read()?, |salt| {
        args.passphrase(false)?.derive_key(salt)
    })?;
    let bytes_of =
        |name| say::unhex(files.get(name).map_or("", String::as_str)).map_err(WrongInput);
    let text_of = |name| bytes_of(name).map(|it| text::decode_lossy(&it));
    let (_, identity) = identity_in(&files)?;
    let identity = tom::Identity::parse(&identity).context("the identity cannot be read")?;
    let names = text_of("names")?;
    let named = names
        .split_whitespace()
        .filter_map(|word| word.parse().ok());
    let (signed, contacts) =
        tom::store::sign_retirement(identity, &bytes_of(DECISIONS)?, named.collect())?;
    let remembered = tom_engine::Contacts::parse(&text_of("peers")?);
    let peers = remembered.peers().iter();
    let peers = peers.filter(|peer| contacts.contains(&peer.address));
    let petname = |line: &str| {
        let mut words = line.split('#').next()?.split_whitespace();
        Some((words.next()?.to_owned(), words.next()?.parse().ok()?))
    };
    Ok(Retiring {
        signed,
        invites: peers.map(|peer| format!("tom://{peer}")).collect(),
        petnames: names.lines().filter_map(petname).collect(),
    })
}

pub(crate) fn restore(common: &Common, args: &BackupArgs) -> anyhow::Result<u8> {
    let dir = common.dir()?;
    let backup = args.read()?;
    if dir.join(IDENTITY).exists() {
        bail!(
            "{} has an identity already; run `tom stop` and move that directory away, or give --data another one",
            dir.display()
        );
    }
    let mut passphrase = None;
    let files = unseal(&backup, |salt| {
        passphrase.insert(args.passphrase(false)?).derive_key(salt)
    })?;
    tom::private_dir(&dir).map_err(failed("make", &dir))?;
    let (address, identity) = identity_in(&files)?;
    if let Some(hex) = files.get(config::FILE) {
        config::privacy::make_way_for(&dir, &say::unhex(hex).map_err(WrongInput)?)?;
    }
    let decisions = say::unhex(&files[DECISIONS]).map_err(WrongInput)?;
    tom::store::import_decisions(&store(&dir), &address, &decisions)?;
    // The identity of a locked folder never reaches the disk in the clear.
    let is_locked = files.contains_key(LOCKED);
    for name in FILES
        .into_iter()
        .filter(|name| *name != IDENTITY || !is_locked)
    {
        if let Some(hex) = files.get(name) {
            let bytes = Zeroizing::new(say::unhex(hex).map_err(WrongInput)?);
            put_back(&dir.join(name), &bytes)?;
        }
    }
    if let Some(passphrase) = passphrase.filter(|_| is_locked) {
        lock::lock(common, &passphrase, Some(identity)).context("the restore is not finished")?;
        let text = "the folder is locked again, now with the backup's passphrase";
        say::note(json!({ "locked": true }), text);
    }
    let text = "what you blocked, revoked or closed after this backup is not in it, nor is a later retirement; of earlier \
                invites, only those that `tom invites` lists still find you through the DHT. Earlier grants stay shut: \
                once the node runs, look at `tom grants`, revoke what you had revoked, and run `tom grants --confirm`";
    say::note(json!({ "doubts_grants": true }), text);
    let text =
        format!("restored {address}; run `tom stop` on the old machine, then `tom node` here");
    common.report(json!({ "address": address.to_string() }), text);
    Ok(DONE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backup_with_any_bad_byte_or_cut_is_refused_as_damaged() {
        // Argon2 would take minutes. Like it, this depends on the whole salt.
        let key = |salt: &Salt| Ok(Zeroizing::new(std::array::from_fn(|at| salt[at % 16])));
        let files = Files::from([IDENTITY, DECISIONS].map(|name| (name.into(), "00ff".into())));
        let good = sealed::seal(&files, &[1; 32], &[1; 16], &[2; 24]).unwrap();
        assert_eq!(unseal(&good, key).unwrap(), files);
        for at in 0..good.len() {
            let mut flipped = good.clone();
            flipped[at] ^= 1 << (at % 8);
            for bad in [&flipped[..], &good[..at]] {
                let refusal = unseal(bad, key).unwrap_err().to_string();
                assert!(refusal.ends_with("is damaged"), "{at}: {refusal}");
            }
        }
    }
}
