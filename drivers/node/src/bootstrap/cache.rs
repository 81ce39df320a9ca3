//! The file `peers`: the engine's contact memory. Only the owner can read it, since it reveals the node's contacts.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

use tom_engine::Contacts;

use crate::{Address, Peer, folder};

/// A longer file is not a peer cache.
const MAX_LEN: u64 = 64 << 10;

/// Peers of earlier runs, and the file they are kept in.
#[derive(Debug)]
pub struct Cache {
    path: PathBuf,
    pub(crate) contacts: Contacts,
    /// What the file should hold, and does not yet.
    pub(crate) unsaved: Option<String>,
}

impl Cache {
    /// Reads the file. A missing file or a damaged line is ignored.
    #[must_use]
    pub fn open(path: impl Into<PathBuf>) -> Self {
        let path = path.into();
        let short = std::fs::metadata(&path).is_ok_and(|about| about.len() <= MAX_LEN);
        let bytes = short.then(|| folder::read(&path).ok()).flatten();
        Self {
            path,
            contacts: Contacts::parse(&String::from_utf8_lossy(&bytes.unwrap_or_default())),
            unsaved: None,
        }
    }

    /// The cached peers: friends before others, and within each kind the latest first.
    #[must_use]
    pub fn peers(&self) -> &[Peer] {
        self.contacts.peers()
    }

    /// Puts these peers first, in this order. When the cache is full, the oldest are evicted, strangers before
    /// friends.
    pub fn remember(&mut self, reached: &[(Address, Vec<SocketAddr>)]) {
        self.contacts.remember(reached);
    }

    /// Replaces the file atomically if anything has changed.
    ///
    /// # Errors
    /// The file cannot be written. The old one remains.
    pub fn save(&mut self) -> io::Result<()> {
        self.unsaved = self.contacts.take_changed().or(self.unsaved.take());
        if let Some(text) = &self.unsaved {
            folder::replace(&self.path, text)?;
        }
        self.unsaved = None;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Identity;

    fn somebody(n: u8) -> Address {
        Identity::from_seed([n; 32]).address()
    }

    fn at(port: u16) -> Vec<SocketAddr> {
        vec![SocketAddr::from(([192, 0, 2, 7], port))]
    }

    struct File(PathBuf);

    impl File {
        fn new(name: &str) -> Self {
            let name = format!("tom-cache-{}-{name}", std::process::id());
            Self(std::env::temp_dir().join(name))
        }
    }

    impl Drop for File {
        fn drop(&mut self) {
            let _ = std::fs::remove_file(&self.0);
        }
    }

    #[test]
    fn it_is_read_back_and_only_its_owner_can() {
        let file = File::new("back");
        let mut cache = Cache::open(&file.0);
        let two = vec![at(1)[0], "[2001:db8::1]:2".parse().unwrap()];
        cache.remember(&[(somebody(1), two), (somebody(2), Vec::new())]);
        cache.save().unwrap();
        #[cfg(unix)]
        {
            use std::os::unix::fs::PermissionsExt;
            let mode = file.0.metadata().unwrap().permissions().mode();
            assert_eq!(mode & 0o777, 0o600);
        }
        let again = Cache::open(&file.0);
        assert_eq!(again.peers(), cache.peers());
        assert_eq!(again.peers().len(), 1, "without an address nobody is found");
    }

    #[test]
    fn a_byte_that_is_no_text_costs_only_its_line() {
        let file = File::new("damaged");
        let mut cache = Cache::open(&file.0);
        cache.remember(&[(somebody(1), at(1)), (somebody(2), at(2))]);
        cache.save().unwrap();
        let mut bytes = std::fs::read(&file.0).unwrap();
        let in_last_line = bytes.len() - 30;
        bytes[in_last_line] ^= 0x80;
        std::fs::write(&file.0, bytes).unwrap();
        assert_eq!(Cache::open(&file.0).peers(), &cache.peers()[..1]);
    }

    #[test]
    fn what_has_not_changed_is_not_written() {
        let file = File::new("same");
        let mut cache = Cache::open(&file.0);
        cache.save().unwrap();
        assert!(!file.0.exists());
        cache.remember(&[(somebody(1), at(1))]);
        cache.save().unwrap();
        std::fs::remove_file(&file.0).unwrap();
        cache.remember(&[(somebody(1), at(1))]);
        cache.save().unwrap();
        assert!(!file.0.exists());
    }
}
