//! The file with the second copy of the decisions: a log like the store's.
//!
//! It holds no secret key and no message. Its cipher comes from the owner's address, and so only detects damage. In
//! return it needs no key file and no lock, and a backup can read it while the node runs. In a locked folder the
//! cipher is bound to that folder's secret.

use std::io;
use std::path::{Path, PathBuf};

use tom_core::identity::PublicKey;
use tom_engine::sorted::LargeMap;
use tom_host::beside;

use super::super::binding::{Binding, Form};
use super::super::cipher::Cipher;
use super::super::disk;
use super::super::log::head::{Condition, Head};
use super::super::log::{Log, Salvage};
use super::super::original::{is_same_file, mark_of};
use super::super::record::{Change, Kept, Key};
use super::super::refusal::{self, is_damage, refused};
use super::Decisions;
use crate::error::Error;

pub(in crate::store) struct SecondCopy {
    path: PathBuf,
    owner: PublicKey,
    /// The form in which it is written anew.
    pub(in crate::store) form: Form,
    /// `None` while the file is missing or damaged, or has not been opened.
    log: Option<Log>,
}

impl SecondCopy {
    pub(in crate::store) fn beside(store: &Path, owner: &PublicKey) -> Self {
        Self {
            path: beside(store, ".decisions"),
            owner: *owner,
            form: Form::Locked,
            log: None,
        }
    }

    pub(in crate::store) fn path(&self) -> &Path {
        &self.path
    }

    /// The cipher for a new file.
    fn cipher(&self) -> io::Result<Cipher> {
        Ok(Binding::of(&self.path)?.cipher(self.owner.as_bytes(), self.form))
    }

    /// The cipher that a head names, or else the usual one.
    fn cipher_of(&self, head: &Head) -> io::Result<Cipher> {
        match Binding::of(&self.path)?.find(self.owner.as_bytes(), &head.key) {
            Some(cipher) => Ok(cipher),
            None => self.cipher(),
        }
    }

    /// Opens the file for writing, unless it is missing or damaged.
    pub(in crate::store) fn open(&mut self) -> Result<Decisions, Error> {
        match self.open_whole() {
            Ok(Some(decisions)) => Ok(decisions),
            Ok(None) => self.peek(),
            Err(error) if is_damage(&error) => self.peek(),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Decisions::default()),
            Err(error) => Err(refusal::failed(&self.path, &error)),
        }
    }

    /// The file, open for writing, unless it is missing or damaged.
    pub(in crate::store) fn into_log(mut self) -> Result<Option<Log>, Error> {
        self.open()?;
        Ok(self.log)
    }

    fn open_whole(&mut self) -> io::Result<Option<Decisions>> {
        let file = disk::open(&self.path)?;
        let Condition::Whole(head) = Head::examine(&file, &self.owner)? else {
            return Ok(None);
        };
        let mut log = Log::open(file, head, self.cipher_of(&head)?)?;
        let decisions = Decisions::read(&mut log)?;
        self.log = Some(log);
        Ok(Some(decisions))
    }

    /// Reads what can be read, and changes nothing.
    pub(in crate::store) fn peek(&self) -> Result<Decisions, Error> {
        let failed = |error: io::Error| refusal::failed(&self.path, &error);
        let file = match disk::open_to_read(&self.path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                return Ok(Decisions::default());
            }
            file => file.map_err(failed)?,
        };
        let head = match Head::examine(&file, &self.owner).map_err(failed)? {
            Condition::Whole(head) => Some(head),
            Condition::Damaged | Condition::Unknown => None,
            Condition::Foreign => {
                let what =
                    "it belongs to another identity, or a newer version of this program wrote it";
                return Err(refused(
                    &self.path,
                    what,
                    "use that one, or move the file away",
                ));
            }
        };
        let cipher = self.cipher_of(&head.unwrap_or_default()).map_err(failed)?;
        let salvage = Salvage::read(file, head.unwrap_or_default(), cipher);
        let mut salvage = salvage.map_err(failed)?;
        let mut decisions = Decisions::read(&mut salvage.log).map_err(failed)?;
        decisions.is_damaged |= head.is_none();
        Ok(decisions)
    }

    /// If not, the next [`write`](Self::write) replaces the file, and so has to bring all decisions.
    pub(in crate::store) const fn is_open(&self) -> bool {
        self.log.is_some()
    }

    pub(in crate::store) const fn log(&self) -> Option<&Log> {
        self.log.as_ref()
    }

    /// Commits the changes atomically.
    pub(in crate::store) fn write(&mut self, changes: LargeMap<Key, Change>) -> io::Result<()> {
        if let Some(log) = &mut self.log {
            log.commit(&changes)?;
            return self.mark_as_original();
        }
        let mut all = changes
            .into_iter()
            .filter_map(|(key, change)| Some(Ok((key, change?))));
        self.replace(&mut all)
    }

    /// Writes the records anew, without what was removed.
    pub(in crate::store) fn renew(&mut self) -> io::Result<()> {
        let cipher = self.cipher()?;
        let is_due = |log: &&mut Log| log.holds_removed() || log.head.key != cipher.id;
        let Some(log) = self.log.as_mut().filter(is_due) else {
            return Ok(());
        };
        log.renew(&self.path, &self.owner, cipher, |_, kept| Some(kept))?;
        disk::sync_dir(&self.path)?;
        self.mark_as_original()
    }

    fn replace(
        &mut self,
        all: &mut dyn Iterator<Item = io::Result<(Key, Kept)>>,
    ) -> io::Result<()> {
        self.log = Some(Log::replace(&self.path, &self.owner, self.cipher()?, all)?);
        disk::sync_dir(&self.path)?;
        self.mark_as_original()
    }

    /// It stays one until its next commit, so that no crash hides a copy before its grants are shut.
    pub(in crate::store) fn is_a_copy(&self) -> bool {
        let marks = self.log.as_ref().zip(mark_of(&self.path).ok());
        marks.is_some_and(|(log, mark)| !is_same_file(log.head.file, mark))
    }

    /// Also after a rename, at which some file systems change a file's mark.
    fn mark_as_original(&mut self) -> io::Result<()> {
        let mark = mark_of(&self.path)?;
        match &mut self.log {
            Some(log) if log.head.file != mark => log.update_head(mark),
            Some(_) | None => Ok(()),
        }
    }

    /// From now on, damage to the commits so far does not pass for a power cut.
    pub(in crate::store) fn mark_whole(&mut self) -> io::Result<()> {
        match &mut self.log {
            Some(log) => log.update_head(log.head.file),
            None => Ok(()),
        }
    }
}
