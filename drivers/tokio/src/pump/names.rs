//! Keeps the engine's address book in the file `names`, which the user and the command may edit too.

use std::path::{Path, PathBuf};

use tom_engine::api::{Code, Request, RequestError, RequestId};
use tom_engine::people::AddressBook;

use crate::Address;
use crate::media::Engine;
use crate::names::{NameError, Names, petname};

pub(crate) struct NamesFile {
    path: PathBuf,
    /// `None` until the file could be read.
    names: Option<Names>,
}

/// The entry of the book that a request may change.
enum Entry {
    Name(String),
    Verification(Address),
}

impl Entry {
    /// Makes the file agree with the engine's book about it.
    fn write(&self, book: &AddressBook, names: &mut Names) -> Result<(), NameError> {
        match self {
            Self::Name(name) => match book.names.get(name) {
                address if address == names.book().names.get(name) => Ok(()),
                Some(address) => names.set(name, *address).map(drop),
                None => names.remove(name).map(drop),
            },
            Self::Verification(address) => {
                names.set_verified(*address, book.verified.contains(address))
            }
        }
    }
}

impl NamesFile {
    pub(crate) fn open(dir: &Path, engine: &mut Engine) -> Self {
        let mut file = Self {
            path: dir.join("names"),
            names: None,
        };
        file.follow(engine);
        file
    }

    /// Reads the file if it has changed.
    pub(super) fn follow(&mut self, engine: &mut Engine) {
        if self.names.is_some() || self.path.exists() {
            let _each_use_of_a_name_says_why = self.current(engine);
        }
        let _tried_again_in_a_second = self.mark_retired(engine);
    }

    fn mark_retired(&mut self, engine: &mut Engine) -> Result<(), NameError> {
        let is_marked = |key: &Address| self.names.as_ref().is_some_and(|it| it.is_retired(key));
        let unmarked = Vec::from_iter(engine.retired_keys().copied().filter(|key| !is_marked(key)));
        if unmarked.is_empty() {
            return Ok(());
        }
        let names = self.current(engine)?;
        let marked = unmarked.iter().try_for_each(|key| names.set_retired(*key));
        // Another process may have had its turn just before this one.
        engine.set_address_book(names.book().clone());
        marked
    }

    /// The names as they are now. The engine has them too.
    fn current(&mut self, engine: &mut Engine) -> Result<&mut Names, NameError> {
        let (names, has_changed) = match &mut self.names {
            Some(names) => {
                let has_changed = names.refresh()?;
                (names, has_changed)
            }
            unread @ None => (unread.insert(Names::open(&self.path)?), true),
        };
        if has_changed {
            engine.set_address_book(names.book().clone());
        }
        Ok(names)
    }

    /// Starts a request. One about the book sees the file as it is now, and fails unless its change is written.
    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the others do not concern the book"
    )]
    pub(super) fn request(
        &mut self,
        engine: &mut Engine,
        now: tom_core::time::Instant,
        mut request: Request,
    ) -> Result<RequestId, RequestError> {
        let normalise = |name: &mut String| {
            *name = petname(name).map_err(|why| RequestError::coded(Code::Invalid, why))?;
            Ok::<_, RequestError>(Entry::Name(name.clone()))
        };
        let entry = match &mut request {
            Request::SetName(set) => Some(normalise(&mut set.name)?),
            Request::RemoveName(remove) => Some(normalise(&mut remove.name)?),
            Request::SetVerified(set) => Some(Entry::Verification(set.address.0)),
            Request::People(_) => None,
            Request::Retire(_) => {
                let id = engine.request(now, request)?;
                self.follow(engine);
                return Ok(id);
            }
            _ => return Ok(engine.request(now, request)?),
        };
        let unusable = |why| RequestError::coded(Code::Disk, why);
        let names = self.current(engine).map_err(unusable)?;
        let id = engine.request(now, request)?;
        let reads = names.reads();
        let written = entry.map_or(Ok(()), |entry| entry.write(engine.address_book(), names));
        // Another process may have had its turn just before this one.
        if written.is_err() || names.reads() != reads {
            engine.set_address_book(names.book().clone());
        }
        written
            .map_err(unusable)
            .inspect_err(|_| engine.cancel(id))?;
        Ok(id)
    }
}
