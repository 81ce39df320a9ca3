//! Names for people.
//!
//! Addresses are secure but unreadable. A **petname** is your own name for one address, and only you can change it. A
//! **claimed name** is what somebody calls themselves. Anybody can claim any name, so it is shown with a short hash
//! of the key (see [`claimed`]). [`Names::mistaken_for`] finds the petname that it could be confused with.

// | file | subject |
// |---|---|
// | `mod.rs` | your petnames |
// | `answered.rs` | the names in invites that you have only written to |
// | `claimed.rs` | how a claimed name is shown, and what it looks like |
// | `file.rs` | reading the file only if it has changed, and adding a line to it |
// | `lines.rs` | changing the file, with its comments |
// | `retired.rs` | the keys that are retired |
// | `verified.rs` | the addresses whose safety number you have compared |

mod answered;
mod claimed;
mod file;
mod lines;
mod retired;
mod unicode;
mod verified;

pub use claimed::{claimed, is_claimed};

use std::collections::BTreeSet;
use std::io;
use std::path::PathBuf;

use file::File;
use tom_engine::people::AddressBook;
use unicode::{is_allowed, nfc};

use crate::{Address, folder};

/// The longest petname in characters.
const MAX_LEN: usize = 32;

/// Your petnames. They are stored in the data directory's file `names`, one `NAME ADDRESS` per line.
#[derive(Clone, Debug)]
pub struct Names {
    file: File,
    book: AddressBook,
    /// The latest first.
    answered: Vec<(String, Address)>,
    retired: BTreeSet<Address>,
    reads: u64,
}

/// Why the file of petnames cannot be read or changed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum NameError {
    /// The file cannot be read or written.
    #[error("cannot use the names in {}: {source}; {}", path.display(), tom_host::remedy(source))]
    File {
        /// The file.
        path: PathBuf,
        /// The system's reason.
        source: io::Error,
    },
    /// A line of the file is wrong. Nothing is guessed: a wrong name leads to a wrong person.
    #[error("line {line} of {} is not `NAME ADDRESS`; repair or remove it", path.display())]
    Line {
        /// The file.
        path: PathBuf,
        /// The line's number, from 1.
        line: usize,
    },
    /// This text is not a valid petname.
    #[error(
        "`{0}` cannot be a name: take 1 to 32 letters, digits, `-`, `_` or `.`, beginning with a letter or digit and not with tom1"
    )]
    Name(String),
    /// No further address can be marked as verified.
    #[error(
        "{} addresses are verified; remove one with `tom verify WHO --remove`",
        AddressBook::CAPACITY
    )]
    TooManyVerified,
}

impl Names {
    /// Reads the file. A missing file counts as empty.
    ///
    /// # Errors
    /// It cannot be read, or a line of it is wrong.
    pub fn open(path: impl Into<PathBuf>) -> Result<Self, NameError> {
        let path = path.into();
        let file = File::read(path.clone()).map_err(|source| NameError::File { path, source })?;
        Self::parse(file)
    }

    fn parse(file: File) -> Result<Self, NameError> {
        let text = file.text();
        let mut book = AddressBook::default();
        for (at, line) in text.lines().enumerate() {
            let line = line.split('#').next().unwrap_or_default();
            let mut words = line.split_whitespace();
            match (words.next(), words.next(), words.next()) {
                (None, ..) => {}
                (Some(name), Some(address), None)
                    if let (Ok(name), Ok(address)) = (petname(name), address.parse()) =>
                {
                    book.names.insert(name, address);
                }
                _ => {
                    let (path, line) = (file.path.clone(), at + 1);
                    return Err(NameError::Line { path, line });
                }
            }
        }
        let answered = text.lines().filter_map(answered::parse).collect();
        let retired: BTreeSet<Address> = text.lines().filter_map(retired::parse).collect();
        let verified = text.lines().filter_map(verified::parse);
        book.verified = verified.filter(|it| !retired.contains(it)).collect();
        Ok(Self {
            file,
            book,
            answered,
            retired,
            reads: 0,
        })
    }

    /// Takes up what others have written to the file. Returns whether there was anything.
    pub(crate) fn refresh(&mut self) -> Result<bool, NameError> {
        if self.file.is_current() {
            return Ok(false);
        }
        self.reread()
    }

    /// The same, without trusting the file's size and times. Parsing is what takes long.
    fn reread(&mut self) -> Result<bool, NameError> {
        let file = File::read(self.file.path.clone()).map_err(|why| self.unusable(why))?;
        let has_changed = file.text() != self.file.text();
        if has_changed {
            *self = Self {
                reads: self.reads + 1,
                ..Self::parse(file)?
            };
        } else {
            self.file = file;
        }
        Ok(has_changed)
    }

    /// How often the changes of others have been taken up.
    pub(crate) const fn reads(&self) -> u64 {
        self.reads
    }

    fn unusable(&self, source: io::Error) -> NameError {
        let path = self.file.path.clone();
        NameError::File { path, source }
    }

    /// Keeps other writers out, and takes up what they have written.
    fn take_turn(&mut self) -> Result<folder::Turn, NameError> {
        let turn = folder::take_turn(&self.file.path).map_err(|why| self.unusable(why))?;
        self.refresh()?;
        Ok(turn)
    }

    fn append(&mut self, line: &str, turn: &folder::Turn) -> Result<(), NameError> {
        self.file
            .append(line, turn)
            .map_err(|why| self.unusable(why))
    }

    /// The address with this name.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<Address> {
        self.book.names.get(&nfc(name)).copied()
    }

    /// Your name for this address, the alphabetically first if there are several.
    #[must_use]
    pub fn of(&self, address: &Address) -> Option<&str> {
        self.book.names_of(*address).next()
    }

    /// All names, in alphabetical order.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &Address)> {
        self.book
            .names
            .iter()
            .map(|(name, address)| (&**name, address))
    }

    /// Assigns `name` to `address` and returns its previous address.
    ///
    /// # Errors
    /// The name is invalid, or the file cannot be written. Nothing has changed.
    pub fn set(&mut self, name: &str, address: Address) -> Result<Option<Address>, NameError> {
        let name = petname(name)?;
        let turn = self.take_turn()?;
        let is_answered = self.answered.iter().any(|(_, other)| *other == address);
        match self.book.names.get(&name) {
            Some(old) if !is_answered && *old == address => Ok(Some(address)),
            None if !is_answered => {
                self.append(&lines::line(&name, &address), &turn)?;
                Ok(self.book.names.insert(name, address))
            }
            _ => self.rewrite(&turn, |names| {
                names.answered.retain(|(_, other)| *other != address);
                names.book.names.insert(name, address)
            }),
        }
    }

    /// Removes a name and returns its address.
    ///
    /// # Errors
    /// The file cannot be written; then nothing has changed.
    pub fn remove(&mut self, name: &str) -> Result<Option<Address>, NameError> {
        let name = nfc(name);
        self.change(|names| {
            let mut claims = names.answered.extract_if(.., |(claim, _)| *claim == name);
            let latest = claims.next().map(|(_, address)| address);
            claims.for_each(drop);
            names.book.names.remove(&name).or(latest)
        })
    }

    pub(crate) const fn book(&self) -> &AddressBook {
        &self.book
    }

    /// Applies a change to the file as it is now, since other processes change it too.
    fn change<T>(&mut self, change: impl FnOnce(&mut Self) -> T) -> Result<T, NameError> {
        let turn = self.take_turn()?;
        self.rewrite(&turn, change)
    }

    fn rewrite<T>(
        &mut self,
        turn: &folder::Turn,
        change: impl FnOnce(&mut Self) -> T,
    ) -> Result<T, NameError> {
        self.reread()?;
        let mut changed = self.clone();
        let result = change(&mut changed);
        let text = lines::rewrite(self, &changed);
        changed
            .file
            .replace(text, turn)
            .map_err(|why| self.unusable(why))?;
        *self = changed;
        Ok(result)
    }

    /// The petnames that are similar to `text`, the closest first.
    #[must_use]
    pub fn near(&self, text: &str) -> Vec<&str> {
        let text = text.to_lowercase();
        let mut near: Vec<(usize, &str)> = self
            .iter()
            .map(|(name, _)| {
                (
                    strsim::damerau_levenshtein(&text, &name.to_lowercase()),
                    name,
                )
            })
            // A name that differs in a third of its letters is not similar.
            .filter(|(wrong, name)| *wrong <= (name.chars().count() / 3).max(1))
            .collect();
        near.sort_unstable();
        near.into_iter().take(3).map(|(_, name)| name).collect()
    }
}

/// Normalises a name, and refuses characters that are special in a command line, a peer or an invite.
pub(crate) fn petname(text: &str) -> Result<String, NameError> {
    let name = nfc(text);
    let allowed = |c: char| is_allowed(c) && !matches!(c, ':' | '\'' | '·');
    let fits = name.chars().count() <= MAX_LEN
        && name.starts_with(char::is_alphanumeric)
        && name.chars().all(allowed)
        && !name.to_lowercase().starts_with("tom1");
    if fits {
        Ok(name)
    } else {
        Err(NameError::Name(text.into()))
    }
}

#[cfg(test)]
mod tests;
