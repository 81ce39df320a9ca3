//! Names for people.
//!
//! Addresses are secure but unreadable. A **petname** is your own name for one address, and only you can change it. A
//! **claimed name** is what somebody calls themselves. Anybody can claim any name, so it is shown with a short hash
//! of the key (see [`claimed`]). [`Names::mistaken_for`] finds the petname that it could be confused with.

// | file | subject |
// |---|---|
// | `mod.rs` | your petnames, and their file |
// | `answered.rs` | the names in invites that you have only written to |
// | `claimed.rs` | how a claimed name is shown, and what it looks like |
// | `lines.rs` | changing the file, with its comments |
// | `verified.rs` | the addresses whose safety number you have compared |

mod answered;
mod claimed;
mod lines;
mod unicode;
mod verified;

pub use claimed::{claimed, is_claimed};

use std::io;
use std::path::PathBuf;

use tom_engine::people::AddressBook;
use unicode::{is_allowed, nfc};

use crate::{Address, folder};

/// The longest petname in characters.
const MAX_LEN: usize = 32;

/// Your petnames. They are stored in the data directory's file `names`, one `NAME ADDRESS` per line.
#[derive(Clone, Debug)]
pub struct Names {
    path: PathBuf,
    book: AddressBook,
    /// The latest first.
    answered: Vec<(String, Address)>,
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
        Self::read(path.into()).map(|(names, _)| names)
    }

    /// Also returns the file's text.
    fn read(path: PathBuf) -> Result<(Self, String), NameError> {
        let text = match folder::read_to_string(&path) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => String::new(),
            Err(source) => return Err(NameError::File { path, source }),
        };
        let text = text.trim_start_matches('\u{feff}');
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
                    let line = at + 1;
                    return Err(NameError::Line { path, line });
                }
            }
        }
        let answered = text.lines().filter_map(answered::parse).collect();
        book.verified = text.lines().filter_map(verified::parse).collect();
        let names = Self {
            path,
            book,
            answered,
        };
        Ok((names, text.into()))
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
        self.change(|names| {
            names.answered.retain(|(_, other)| *other != address);
            names.book.names.insert(name, address)
        })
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

    /// Writes what differs between this book and the one that was read. What others have written since stays.
    pub(crate) fn set_book(&mut self, book: &AddressBook) -> Result<(), NameError> {
        if self.book == *book {
            return Ok(());
        }
        let old = self.book.clone();
        self.change(|names| {
            let is_removed =
                |name: &String| old.names.contains_key(name) && !book.names.contains_key(name);
            names.book.names.retain(|name, _| !is_removed(name));
            for (name, address) in &book.names {
                if old.names.get(name) != Some(address) {
                    names.book.names.insert(name.clone(), *address);
                }
            }
            for address in old.verified.iter().chain(&book.verified) {
                let is_verified = book.verified.contains(address);
                if is_verified != old.verified.contains(address) {
                    let _had_room_in_that_book = names.book.set_verified(*address, is_verified);
                }
            }
            names
                .answered
                .retain(|(_, address)| book.names_of(*address).next().is_none());
        })
    }

    /// Applies a change to the file as it is now, since other processes change it too.
    fn change<T>(&mut self, change: impl FnOnce(&mut Self) -> T) -> Result<T, NameError> {
        let unusable = |source| NameError::File {
            path: self.path.clone(),
            source,
        };
        let _turn = folder::take_turn(&self.path).map_err(unusable)?;
        let (mut changed, text) = Self::read(self.path.clone())?;
        let before = change(&mut changed);
        folder::replace(&self.path, &lines::rewrite(&text, &changed)).map_err(unusable)?;
        *self = changed;
        Ok(before)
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
