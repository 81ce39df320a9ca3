//! The file `peers`: the engine's contact memory. Only the owner can read it, since it reveals the node's contacts.

use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use tom_engine::Contacts;

use crate::{Address, AddressKind, Peer, folder};

/// A longer file is not a peer cache.
const MAX_LEN: u64 = 64 << 10;
/// Begins each line that a node behind a proxy writes. Earlier releases skip such a line, and so do not dial directly.
const PROXIED: &str = "proxied ";

fn read(path: &Path) -> String {
    let short = std::fs::metadata(path).is_ok_and(|about| about.len() <= MAX_LEN);
    let bytes = short.then(|| folder::read(path).ok()).flatten();
    String::from_utf8_lossy(&bytes.unwrap_or_default()).into_owned()
}

/// A line without the addresses that a proxy would look for in its own network. `None` if no place is left.
fn without_private_addresses(line: &str) -> Option<String> {
    let Ok(mut peer) = Peer::parse(line) else {
        return Some(line.into());
    };
    let is_private = |place: &str| {
        let addr = place.parse::<SocketAddr>();
        addr.is_ok_and(|addr| !AddressKind::of(addr.ip()).is_public())
    };
    let places: Vec<&str> = peer
        .place
        .split(',')
        .filter(|place| !is_private(place))
        .collect();
    peer.place = places.join(",");
    (!peer.place.is_empty()).then(|| peer.to_string())
}

/// Peers of earlier runs, and the file they are kept in.
#[derive(Debug)]
pub struct Cache {
    path: PathBuf,
    pub(crate) contacts: Contacts,
    /// What the file should hold, and does not yet.
    pub(crate) unsaved: Option<String>,
    is_proxied: bool,
}

impl Cache {
    /// Reads the file. A missing file or a damaged line is ignored.
    #[must_use]
    pub fn open(path: impl Into<PathBuf>) -> Self {
        let path = path.into();
        Self {
            contacts: Contacts::parse(&read(&path).replace(PROXIED, "")),
            path,
            unsaved: None,
            is_proxied: false,
        }
    }

    /// A private address from a run without the proxy may be another node's claim, so it is dropped. Spec NLK-52.
    pub(crate) fn open_behind_proxy(path: PathBuf) -> Self {
        let stored = read(&path);
        let usable = |line: &str| match line.strip_prefix(PROXIED) {
            Some(checked) => Some(checked.to_owned()),
            None => without_private_addresses(line),
        };
        let lines: Vec<String> = stored.lines().filter_map(usable).collect();
        let text = lines.join("\n");
        let is_marked = stored.lines().all(|line| line.starts_with(PROXIED));
        Self {
            path,
            contacts: Contacts::parse(&text),
            unsaved: (!is_marked).then_some(text),
            is_proxied: true,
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
        match &self.unsaved {
            Some(text) if self.is_proxied => {
                let marked = text.lines().map(|line| format!("{PROXIED}{line}\n"));
                folder::replace(&self.path, &marked.collect::<String>())?;
            }
            Some(text) => folder::replace(&self.path, text)?,
            None => {}
        }
        self.unsaved = None;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Identity;
    use crate::store::testing::Place;

    fn somebody(n: u8) -> Address {
        Identity::from_seed([n; 32]).address()
    }

    fn at(port: u16) -> Vec<SocketAddr> {
        vec![SocketAddr::from(([192, 0, 2, 7], port))]
    }

    #[test]
    fn it_is_read_back_and_only_its_owner_can() {
        let file = Place::new("cache-back");
        let mut cache = Cache::open(file.path());
        let two = vec![at(1)[0], "[2001:db8::1]:2".parse().unwrap()];
        cache.remember(&[(somebody(1), two), (somebody(2), Vec::new())]);
        cache.save().unwrap();
        #[cfg(unix)]
        {
            use std::os::unix::fs::PermissionsExt;
            let mode = file.path().metadata().unwrap().permissions().mode();
            assert_eq!(mode & 0o777, 0o600);
        }
        let again = Cache::open(file.path());
        assert_eq!(again.peers(), cache.peers());
        assert_eq!(again.peers().len(), 1, "without an address nobody is found");
    }

    #[test]
    fn a_byte_that_is_no_text_costs_only_its_line() {
        let file = Place::new("cache-damaged");
        let mut cache = Cache::open(file.path());
        cache.remember(&[(somebody(1), at(1)), (somebody(2), at(2))]);
        cache.save().unwrap();
        let mut bytes = std::fs::read(file.path()).unwrap();
        let in_last_line = bytes.len() - 30;
        bytes[in_last_line] ^= 0x80;
        std::fs::write(file.path(), bytes).unwrap();
        assert_eq!(Cache::open(file.path()).peers(), &cache.peers()[..1]);
    }

    #[test]
    fn behind_a_proxy_earlier_private_addresses_go_and_old_releases_find_nobody() {
        let file = Place::new("cache-proxied");
        let private = SocketAddr::from(([192, 168, 1, 1], 4433));
        let mut direct = Cache::open(file.path());
        direct.remember(&[
            (somebody(1), vec![private, at(1)[0]]),
            (somebody(2), vec![private]),
        ]);
        direct.save().unwrap();

        let mut proxied = Cache::open_behind_proxy(file.path().into());
        assert_eq!(proxied.peers(), [Peer::at(somebody(1), &at(1))]);
        proxied.save().unwrap();
        assert_eq!(Contacts::parse(&read(file.path())).peers(), []);

        // The engine now remembers a private address only if the user has named it.
        proxied.remember(&[(somebody(3), vec![private])]);
        proxied.save().unwrap();
        assert_eq!(
            Cache::open_behind_proxy(file.path().into()).peers(),
            proxied.peers()
        );
        assert_eq!(Cache::open(file.path()).peers(), proxied.peers());
    }

    #[test]
    fn what_has_not_changed_is_not_written() {
        let file = Place::new("cache-same");
        let mut cache = Cache::open(file.path());
        cache.save().unwrap();
        assert!(!file.path().exists());
        cache.remember(&[(somebody(1), at(1))]);
        cache.save().unwrap();
        std::fs::remove_file(file.path()).unwrap();
        cache.remember(&[(somebody(1), at(1))]);
        cache.save().unwrap();
        assert!(!file.path().exists());
    }
}
