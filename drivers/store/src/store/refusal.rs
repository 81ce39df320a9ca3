//! Why a store is refused, and what to do about it. Damage is distinguished from other causes.

use std::io;
use std::path::Path;

use tom_engine::api::Code;

use super::disk;
use crate::error::Error;

pub(super) fn refused(path: &Path, what: impl Into<String>, remedy: impl Into<String>) -> Error {
    Error::Store {
        path: path.into(),
        code: Code::CannotStart,
        what: what.into(),
        remedy: remedy.into(),
    }
}

pub(super) fn of_other_identity(path: &Path) -> Error {
    Error::Store {
        path: path.into(),
        code: Code::OtherIdentity,
        what: "it belongs to another identity".into(),
        remedy: "restore that identity, or name another file".into(),
    }
}

/// Others may read the file.
pub(super) fn open_to_others(path: &Path) -> Error {
    if path.is_dir() {
        return failed(path, &io::ErrorKind::IsADirectory.into());
    }
    let what = "others on this machine can read it, and it holds keys";
    let remedy = format!("run `chmod 600 {}`, or name another file", path.display());
    refused(path, what, remedy)
}

/// The system denies access to the file.
pub(super) fn failed(path: &Path, error: &io::Error) -> Error {
    // Where locks are mandatory, a file that another program has locked cannot even be read.
    if cfg!(windows) && matches!(error.raw_os_error(), Some(32 | 33)) {
        return Error::StoreInUse(path.into());
    }
    let remedy = tom_host::remedy(error);
    refused(path, format!("it cannot be used ({error})"), remedy)
}

pub(super) fn damage(what: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what)
}

pub(super) fn is_damage(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::InvalidData | io::ErrorKind::UnexpectedEof
    )
}

/// The file is damaged, or else the system denies access to it.
pub(super) fn unreadable(path: &Path, error: &io::Error) -> Error {
    if !is_damage(error) {
        return failed(path, error);
    }
    refused(path, format!("it is damaged ({error})"), begin_anew(path))
}

pub(super) fn no_key(store: &Path) -> Error {
    let keys = tom_host::beside(store, ".key");
    let what = format!("its key is not in {}", keys.display());
    let remedy = format!(
        "put that file back as it was beside the store, or {}",
        begin_anew(store)
    );
    refused(store, what, remedy)
}

/// The last resort, and what it costs.
fn begin_anew(store: &Path) -> String {
    let lost = if disk::exists(&tom_host::beside(store, ".decisions")) {
        "messages that waited in it are lost"
    } else {
        "messages that waited in it are lost, and so are any blocks, grants, ports and groups"
    };
    format!("move the store away to begin anew: {lost}")
}
