//! The file `peers`: the neighbours of earlier runs. With it a node needs a seed only once, and friends find each
//! other after a restart.
//!
//! It has one peer per line: friends, a separator line, then all others, each part with the latest first. The first
//! release skips the separator. Only the owner can read the file, since it reveals the node's contacts. Addresses are
//! only hints: the peer must still prove its identity.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

use tom_host::replace;

use crate::Address;
use crate::peer::Peer;

/// The maximum number of cached peers.
const MAX_PEERS: usize = 64;
/// The maximum number of addresses per peer.
const MAX_ADDRS: usize = 4;
/// A longer file is not a peer cache.
const MAX_LEN: u64 = 64 << 10;
/// The separator after the friends.
const FRIENDS_ABOVE: &str = "# above: people this node has written to or was invited by";

/// Peers of earlier runs, and the file they are kept in.
#[derive(Debug)]
pub struct Cache {
    path: PathBuf,
    peers: Vec<Peer>,
    /// The number of friends. They come first.
    friends: usize,
    changed: bool,
}

impl Cache {
    /// Reads the file. A missing file or a damaged line is ignored.
    #[must_use]
    pub fn open(path: impl Into<PathBuf>) -> Self {
        let path = path.into();
        let short = std::fs::metadata(&path).is_ok_and(|about| about.len() <= MAX_LEN);
        let text = short.then(|| std::fs::read_to_string(&path).ok()).flatten();
        let text = text.unwrap_or_default();
        let read = |text: &str| -> Vec<Peer> {
            let peers = text.lines().filter_map(|line| line.parse().ok());
            peers.take(MAX_PEERS).collect()
        };
        let friends = text.split_once(FRIENDS_ABOVE);
        Self {
            path,
            peers: read(&text),
            friends: friends.map_or(0, |(friends, _)| read(friends).len()),
            changed: false,
        }
    }

    /// The peers: friends first, and the latest first of either kind.
    #[must_use]
    pub fn peers(&self) -> &[Peer] {
        &self.peers
    }

    /// The peers that this node has written to, or was invited by.
    pub(crate) fn friends(&self) -> &[Peer] {
        self.peers.get(..self.friends).unwrap_or_default()
    }

    /// Puts these peers first, in this order. When the cache is full, the oldest are evicted, strangers before
    /// friends.
    pub fn remember(&mut self, reached: &[(Address, Vec<SocketAddr>)]) {
        let reached = reached.iter().filter(|(_, addrs)| !addrs.is_empty());
        let peers = reached
            .map(|(address, addrs)| Peer::at(*address, addrs.get(..MAX_ADDRS).unwrap_or(addrs)));
        self.put(peers.collect(), |_| false);
    }

    /// Adds these peers' current addresses to their earlier ones, to which they may return.
    pub(crate) fn met(&mut self, peers: Vec<Peer>, is_friend: impl Fn(&Address) -> bool) {
        let with_old = |peer: Peer| {
            let known = self.peers.iter().find(|old| old.address == peer.address);
            let old = known.map_or("", |old| &old.place);
            let mut places: Vec<&str> = Vec::with_capacity(MAX_ADDRS);
            for place in peer.place.split(',').chain(old.split(',')) {
                if !place.is_empty() && !places.contains(&place) && places.len() < MAX_ADDRS {
                    places.push(place);
                }
            }
            Peer {
                address: peer.address,
                place: places.join(","),
            }
        };
        let peers = peers.into_iter().map(with_old).collect();
        self.put(peers, is_friend);
    }

    fn put(&mut self, new: Vec<Peer>, is_friend: impl Fn(&Address) -> bool) {
        let old_friends = self.friends().iter().map(|friend| friend.address);
        let old_friends: Vec<Address> = old_friends.collect();
        let mut all: Vec<Peer> = Vec::with_capacity(new.len() + self.peers.len());
        for peer in new.into_iter().chain(self.peers.iter().cloned()) {
            if all.iter().all(|other| other.address != peer.address) {
                all.push(peer);
            }
        }
        let (mut peers, others): (Vec<Peer>, Vec<Peer>) = all
            .into_iter()
            .partition(|peer| old_friends.contains(&peer.address) || is_friend(&peer.address));
        peers.truncate(MAX_PEERS);
        let friends = peers.len();
        peers.extend(others);
        peers.truncate(MAX_PEERS);
        self.changed |= peers != self.peers || friends != self.friends;
        (self.peers, self.friends) = (peers, friends);
    }

    /// Replaces the file atomically if anything has changed.
    ///
    /// # Errors
    /// The file cannot be written. The old one remains.
    pub fn save(&mut self) -> io::Result<()> {
        if !self.changed {
            return Ok(());
        }
        let lines = |peers: &[Peer]| -> String {
            let lines = peers.iter().map(|peer| format!("{peer}\n"));
            lines.collect()
        };
        let (friends, others) = self.peers.split_at(self.friends);
        let mut text = lines(friends);
        if !friends.is_empty() {
            text.push_str(FRIENDS_ABOVE);
            text.push('\n');
        }
        text.push_str(&lines(others));
        let written = replace(&self.path, &text);
        self.changed = written.is_err();
        written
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
    fn the_latest_come_first_and_the_oldest_make_room() {
        let file = File::new("order");
        let mut cache = Cache::open(&file.0);
        for n in 0..70 {
            cache.remember(&[(somebody(n), at(1))]);
        }
        cache.remember(&[(somebody(30), at(2)), (somebody(31), at(3))]);
        let peers = cache.peers();
        assert_eq!(peers.len(), MAX_PEERS);
        assert_eq!(peers[0], Peer::at(somebody(30), &at(2)));
        assert_eq!(peers[1], Peer::at(somebody(31), &at(3)));
        assert_eq!(peers[2].address, somebody(69));
        assert!(peers.iter().all(|peer| peer.address != somebody(0)));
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
    fn a_damaged_file_costs_the_damaged_lines_alone() {
        let file = File::new("damaged");
        let good = Peer::at(somebody(1), &at(1));
        std::fs::write(&file.0, format!("tom1garbage@x\n{good}\n\u{0}")).unwrap();
        assert_eq!(Cache::open(&file.0).peers(), [good]);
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

    #[test]
    fn strangers_never_push_out_a_friend_and_where_one_was_is_kept() {
        let file = File::new("friends");
        let mut cache = Cache::open(&file.0);
        let friend = somebody(200);
        cache.met(vec![Peer::at(friend, &at(1))], |who| *who == friend);
        for n in 0..100 {
            cache.met(vec![Peer::at(somebody(n), &at(2))], |_| false);
        }
        cache.met(vec![Peer::at(friend, &at(3))], |_| false);
        cache.save().unwrap();
        let again = Cache::open(&file.0);
        let both = [at(3), at(1)].concat();
        assert_eq!(again.friends(), [Peer::at(friend, &both)]);
        assert_eq!(again.peers(), cache.peers());
        assert_eq!(again.peers().len(), MAX_PEERS);
        // The first release reads each line that is a peer, and no other.
        let text = std::fs::read_to_string(&file.0).unwrap();
        let lines = text.lines().filter_map(|line| line.parse::<Peer>().ok());
        assert_eq!(lines.collect::<Vec<_>>(), cache.peers());
    }
}
