//! Reads the settings that the command has saved in a data directory.

use std::io::ErrorKind;
use std::path::Path;

use tom_engine::saved::CONFIG_FILE;
pub(crate) use tom_engine::saved::Saved;

use crate::Error;

/// The options of the command's last node.
const LAST_OPTIONS_FILE: &str = "options.json";

pub(crate) fn read(dir: &Path) -> Result<Saved, Error> {
    match crate::folder::read(&dir.join(CONFIG_FILE)) {
        Ok(bytes) if !bytes.is_empty() => return Ok(Saved::parse(&bytes)),
        Err(error) if !matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            return Err(unusable(dir, &format!("it may name a proxy, but {error}")));
        }
        Ok(_) | Err(_) => {}
    }
    let last = crate::folder::read_to_string(&dir.join(LAST_OPTIONS_FILE));
    Ok(Saved::of_last_node(&last.unwrap_or_default()))
}

pub(crate) fn unusable(dir: &Path, why: &str) -> Error {
    Error::Settings(format!("{}: {why}", dir.join(CONFIG_FILE).display()))
}
