//! Text that the user gives in a file or on stdin, either of which may have no end.

use std::io::{self, Read};

/// Far more than any secret, passphrase or frame needs.
const MAX_BYTES: u64 = 1 << 20;

/// Lets `read` use the source, and fails if that takes more than the limit.
pub(crate) fn bounded<R: Read, T>(
    source: R,
    read: impl FnOnce(&mut io::Take<R>) -> io::Result<T>,
) -> io::Result<T> {
    let mut source = source.take(MAX_BYTES + 1);
    let result = read(&mut source);
    if source.limit() == 0 {
        let why = format!("it has more than {MAX_BYTES} bytes");
        return Err(io::Error::new(io::ErrorKind::InvalidData, why));
    }
    result
}

/// All the text of the source.
pub(crate) fn text(source: impl Read) -> io::Result<String> {
    let mut bytes = Vec::new();
    bounded(source, |source| source.read_to_end(&mut bytes))?;
    Ok(tom_host::text::decode(&bytes)?)
}
