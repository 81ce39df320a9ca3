//! Keeps the engine's address book in the file `names`, which the user and the command may edit too.

use std::path::{Path, PathBuf};
use std::time::SystemTime;

use tom_engine::api::{Code, Request, RequestError, RequestId};

use crate::media::Engine;
use crate::names::{Names, petname};

pub(crate) struct NamesFile {
    path: PathBuf,
    modified: Option<SystemTime>,
}

impl NamesFile {
    pub(crate) fn open(dir: &Path, engine: &mut Engine) -> Self {
        let mut file = Self {
            path: dir.join("names"),
            modified: None,
        };
        file.follow(engine);
        file
    }

    /// Reads the file if it has changed.
    pub(super) fn follow(&mut self, engine: &mut Engine) {
        let modified = self.path.metadata().and_then(|about| about.modified()).ok();
        if std::mem::replace(&mut self.modified, modified) != modified {
            let _each_use_of_a_name_says_why = self.read(engine);
        }
    }

    fn read(&self, engine: &mut Engine) -> Result<Names, RequestError> {
        let names = Names::open(&self.path).map_err(|why| RequestError::coded(Code::Disk, why))?;
        engine.set_address_book(names.book().clone());
        Ok(names)
    }

    /// Starts a request. One about the book sees the file as it is now, and fails unless its change is written.
    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the others do not concern the book"
    )]
    pub(super) fn request(
        &self,
        engine: &mut Engine,
        now: tom_core::time::Instant,
        mut request: Request,
    ) -> Result<RequestId, RequestError> {
        let checked =
            |name: &str| petname(name).map_err(|why| RequestError::Input(why.to_string()));
        match &mut request {
            Request::SetName(set) => set.name = checked(&set.name)?,
            Request::RemoveName(remove) => remove.name = checked(&remove.name)?,
            Request::SetVerified(_) | Request::People(_) => {}
            _ => return Ok(engine.request(now, request)?),
        }
        let mut names = self.read(engine)?;
        let id = engine.request(now, request)?;
        if let Err(why) = names.set_book(engine.address_book()) {
            engine.cancel(id);
            engine.set_address_book(names.book().clone());
            return Err(RequestError::coded(Code::Disk, why));
        }
        Ok(id)
    }
}
