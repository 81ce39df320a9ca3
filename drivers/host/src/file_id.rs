//! What Windows has in place of an inode.

use std::io;
use std::path::Path;

/// The number of a file on its volume. The standard library has no stable call for it.
///
/// # Errors
///
/// Fails if the file cannot be opened.
pub fn file_id(path: &Path) -> io::Result<u64> {
    let handle = winapi_util::Handle::from_path_any(path)?;
    Ok(winapi_util::file::information(handle)?.file_index())
}
