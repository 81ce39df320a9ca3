//! A node's settings. Spec: memory, "Profiles".

use crate::api::Policy;
use crate::error::{ConfigError, TableName};
use crate::identity::PublicKey;
#[cfg(feature = "open")]
pub use crate::open::traversal::TraversalSettings;
use crate::owner::{KeyStart, Owner};
use crate::time::Span;

/// The maximum lifetime of a message: 24 hours.
pub const MAX_LIFE: Span = Span::from_secs(24 * 3600);
/// The most that clocks may differ by, in seconds: see [`Settings::skew`].
pub(crate) const MAX_SKEW: u64 = 3_600;
/// Every relay carries envelopes of up to 1,200 bytes. Spec ENV-7.
pub const CARRIED_BY_ALL: u32 = 1_200;
/// The longest envelope a frame can hold, in bytes.
pub const MAX_ENVELOPE: u32 = 65_533;

/// How much of the protocol a node takes part in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Profile {
    /// Sends and receives; never forwards for others.
    Leaf,
    /// Forwards for others with small tables.
    Relay,
    /// Takes part in the whole protocol.
    Full,
}

impl Profile {
    /// The profile's number in a HELLO frame.
    #[must_use]
    pub const fn code(self) -> u8 {
        match self {
            Self::Leaf => 1,
            Self::Relay => 2,
            Self::Full => 3,
        }
    }
}

/// A display name: 1 to 32 bytes of UTF-8 without control characters. Any node may claim any name.
#[cfg(feature = "open")]
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Name {
    bytes: [u8; crate::wire::open::MAX_NAME],
    len: u8,
}

#[cfg(feature = "open")]
impl Name {
    /// Validates a name. Returns `None` if it is empty, too long, or has control characters. Spec OVL-4.
    #[must_use]
    pub fn new(text: &str) -> Option<Self> {
        let mut bytes = [0; crate::wire::open::MAX_NAME];
        if text.is_empty() || text.chars().any(char::is_control) {
            return None;
        }
        bytes
            .get_mut(..text.len())?
            .copy_from_slice(text.as_bytes());
        let len = u8::try_from(text.len()).ok()?;
        Some(Self { bytes, len })
    }

    /// The name as text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        let bytes = self.bytes.get(..usize::from(self.len));
        core::str::from_utf8(bytes.unwrap_or_default()).unwrap_or_default()
    }
}

#[cfg(feature = "open")]
impl core::fmt::Debug for Name {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        self.as_str().fmt(f)
    }
}

/// How a node takes part in an open network, in which nodes find each other. Spec: overlay.
#[cfg(feature = "open")]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct NetworkSettings {
    /// How many links the node chooses, 1 to 32. Up to two go to its homes, the ring members through which others reach
    /// it. A ring member also keeps `wanted` minus three long links, or an eighth of `most` if it is a server.
    pub wanted: u8,
    /// The number of neighbours at which the node accepts only nodes that need it as a home or for their leaf set. The
    /// range is `wanted` to 112.
    pub most: u8,
    /// How many peer records to cache, 16 to 65,536. Each takes half a kilobyte.
    pub peers: u32,
    /// How many broadcasts to remember, 64 to 65,536. One in 32 keeps its payload, which takes a kilobyte.
    pub heard: u32,
    /// How many envelopes to hold for offline recipients, including the node's own: 64 to 65,536, or 0 to hold none for
    /// others (see [`Settings::deposits`]). Each takes a kilobyte. Spec: custody.
    pub custody: u32,
    /// The average number of 256-byte blocks for each envelope in custody, 1 to 255. With more than 2, the blocks are
    /// allocated on first use.
    pub custody_blocks: u8,
    /// Whether 0-RTT messages use prekeys. The node has prekeys of its own only if it is `durable`. Spec: prekeys.
    pub prekeys: bool,
    /// Half the lifetime of a peer record, 10 s to a day. All nodes of a network must use the same value.
    pub epoch: Span,
    /// The service level that the node offers: 0 none, 1 a small mains-powered device, 2 a phone, 3 a computer, 4 a
    /// server.
    pub service: u8,
    /// The display name.
    pub name: Option<Name>,
    /// Whether the node roams: its links come and go as people meet. Two roaming nodes carry each other's messages, and
    /// build no ring over their link. A roaming node needs `custody`, and remembers up to `peers` nodes that it has
    /// met. Spec: encounters.
    pub roaming: bool,
    /// Whether the tables that no other setting sizes have an eighth of their usual room, as on a microcontroller.
    /// `most` is then at most 12, and `custody` may be as low as 32.
    pub compact: bool,
}

#[cfg(feature = "open")]
impl Default for NetworkSettings {
    fn default() -> Self {
        Self {
            wanted: 5,
            most: 16,
            peers: 512,
            heard: 4_096,
            custody: 1_024,
            custody_blocks: 2,
            prekeys: true,
            epoch: Span::from_secs(600),
            service: 3,
            name: None,
            roaming: false,
            compact: false,
        }
    }
}

#[cfg(feature = "open")]
impl NetworkSettings {
    setters! {
        wanted: u8,
        most: u8,
        peers: u32,
        heard: u32,
        custody: u32,
        custody_blocks: u8,
        prekeys: bool,
        epoch: Span,
        service: u8,
        name: Option<Name>,
        roaming: bool,
        compact: bool,
    }

    /// Sets the room for custody to what a computer can spare: 1,152 envelopes or 8.8 MB for one recipient, and
    /// 3,072 or 18.9 MB in all.
    #[must_use]
    pub const fn ample_custody(mut self) -> Self {
        (self.custody, self.custody_blocks) = (3_072, 24);
        self
    }

    fn check(&self) -> Result<(), ConfigError> {
        let most = if self.compact { 12 } else { 112 };
        let neighbours =
            (1..=32).contains(&self.wanted) && (self.wanted..=most).contains(&self.most);
        if !neighbours {
            return Err(ConfigError::Capacity(TableName::Links));
        }
        if !(16..=65_536).contains(&self.peers) {
            return Err(ConfigError::Capacity(TableName::Peers));
        }
        if !(64..=65_536).contains(&self.heard) {
            return Err(ConfigError::Capacity(TableName::Heard));
        }
        let least = if self.compact { 32 } else { 64 };
        if self.custody != 0
            && (!(least..=65_536).contains(&self.custody) || self.custody_blocks == 0)
        {
            return Err(ConfigError::Capacity(TableName::Custody));
        }
        if !(10..=86_400).contains(&self.epoch.as_secs()) {
            return Err(ConfigError::Time);
        }
        Ok(())
    }
}

/// A node's settings. The default suits a computer; adjust it as in `Settings::default().durable(true)`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Settings {
    /// How much of the protocol the node takes part in.
    pub profile: Profile,
    /// How far clocks may differ: 1 s to 1 h. Default: 5 min.
    pub skew: Span,
    /// The longest envelope this node decrypts, in bytes: 1,200 to 65,533.
    pub max_envelope: u32,
    /// Whether records survive a restart. If so, nothing is acknowledged before its record is durable.
    pub durable: bool,
    /// Whether a volatile node that holds nothing for others gives its own mail to holders. Any other node on the heap
    /// does. Outside the open network, its holders are those of its peers that are inside. Default: no. Spec CUS-24.
    #[cfg(feature = "open")]
    pub deposits: bool,
    /// Whether a leaf or a relay asks its senders for one message at a time, since it cannot put them in order itself.
    /// Holders then keep only the first. Default: yes. Spec DEV-23.
    #[cfg(feature = "open")]
    pub takes_commands: bool,
    /// How many 0-RTT messages to decrypt per second, 1 to 10,000. Aim for under a quarter of the CPU.
    pub seal_opens_per_second: u32,
    /// How long to wait for a proof before the first retry, if the round-trip time is unknown.
    pub retry_first: Span,
    /// The longest wait between two attempts.
    pub retry_max: Span,
    /// How long to wait for a neighbour's TAKEN before trying another neighbour.
    pub taken_wait: Span,
    /// The timeout of a reachability probe.
    pub ask_wait: Span,
    /// How long a relay holds an envelope while it probes.
    pub hold_max: Span,
    /// The settings for the open network. With `None`, the node knows only the neighbours that its driver
    /// connects.
    #[cfg(feature = "open")]
    pub open: Option<NetworkSettings>,
    /// Whether to also advertise addresses that two neighbours have observed, besides those from the driver.
    /// Spec LNK-32.
    #[cfg(feature = "open")]
    pub tell_seen: bool,
    /// Whether a node of the open network helps strangers to reach nodes outside it: it announces those that are linked
    /// to it, and follows the announcements of others. Default: no. Spec: guests.
    #[cfg(feature = "open")]
    pub guests: bool,
    /// Whether the node asks its neighbours not to announce it as their guest, and announces no guests of its own.
    /// Default: no. Spec GST-5.
    #[cfg(feature = "open")]
    pub unlisted: bool,
    /// The settings for hole punching. The driver must carry [`Check`](crate::api::Check)s, so it is off by default.
    #[cfg(feature = "open")]
    pub traversal: Option<TraversalSettings>,
    /// The policy of hybrid encryption for messages that name none. With `None` the node is classical. With
    /// [`Policy::Require`] it also refuses classical messages. Spec: hybrid.
    #[cfg(feature = "hybrid")]
    pub hybrid: Option<Policy>,
    /// Whether the stored records are known to be a copy, or to have been restored from one. If so, the node does not
    /// send in any session that it reads from them. Spec HRD-6.
    pub copied: bool,
    /// Whether the node sends in sessions that it has read from its records. That saves a round trip, but repeats a
    /// key and a nonce if the records are ever put back unnoticed. A node without a heap always does. Spec HRD-14.
    pub resumes_sessions: bool,
    /// For how many peers the node keeps pair keys: at least 16, and at most 131,072. Default: 4,096. Spec HYB-17.
    #[cfg(feature = "hybrid")]
    pub pairs: u32,
    /// Whether it refuses an envelope for itself from its expiry on, and while it has no wall time. Spec DEV-5.
    #[doc(hidden)]
    pub is_punctual: bool,
    /// Whether it is a small device, which sends one message at a time, and takes commands only while they are fresh.
    /// Spec DEV-24, DEV-26.
    #[doc(hidden)]
    pub is_device: bool,
    pub(crate) owner: Option<Owner>,
    /// Zeros if there is none: nobody has the secret of such a key. Spec DEV-29.
    pub(crate) recovery_key: KeyStart,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            profile: Profile::Full,
            skew: Span::from_secs(300),
            max_envelope: MAX_ENVELOPE,
            durable: false,
            #[cfg(feature = "open")]
            deposits: false,
            #[cfg(feature = "open")]
            takes_commands: true,
            seal_opens_per_second: 500,
            retry_first: Span::from_millis(700),
            retry_max: Span::from_secs(3_600),
            taken_wait: Span::from_millis(300),
            ask_wait: Span::from_millis(400),
            hold_max: Span::from_secs(2),
            #[cfg(feature = "open")]
            open: None,
            #[cfg(feature = "open")]
            tell_seen: true,
            #[cfg(feature = "open")]
            guests: false,
            #[cfg(feature = "open")]
            unlisted: false,
            #[cfg(feature = "open")]
            traversal: None,
            #[cfg(feature = "hybrid")]
            hybrid: None,
            copied: false,
            resumes_sessions: true,
            #[cfg(feature = "hybrid")]
            pairs: 4_096,
            is_punctual: false,
            is_device: false,
            owner: None,
            recovery_key: [0; _],
        }
    }
}

impl Settings {
    setters! {
        profile: Profile,
        skew: Span,
        max_envelope: u32,
        durable: bool,
        seal_opens_per_second: u32,
        retry_first: Span,
        retry_max: Span,
        taken_wait: Span,
        ask_wait: Span,
        hold_max: Span,
        copied: bool,
        resumes_sessions: bool,
        #[cfg(feature = "hybrid")] pairs: u32,
        #[cfg(feature = "open")] open: Option<NetworkSettings>,
        #[cfg(feature = "open")] deposits: bool,
        #[cfg(feature = "open")] takes_commands: bool,
        #[cfg(feature = "open")] tell_seen: bool,
        #[cfg(feature = "open")] guests: bool,
        #[cfg(feature = "open")] unlisted: bool,
        #[cfg(feature = "open")] traversal: Option<TraversalSettings>,
        #[cfg(feature = "hybrid")] hybrid: Option<Policy>,
    }

    /// Settings for a microcontroller that only sends and receives.
    #[must_use]
    pub fn leaf() -> Self {
        Self {
            profile: Profile::Leaf,
            max_envelope: CARRIED_BY_ALL,
            seal_opens_per_second: 2,
            ..Self::default()
        }
    }

    /// Settings for a microcontroller that forwards for others too.
    #[must_use]
    pub fn relay_mcu() -> Self {
        Self {
            profile: Profile::Relay,
            ..Self::leaf()
        }
    }

    /// The longest lifetime a message may be given: 24 h less the clock skew.
    #[must_use]
    pub fn max_lifetime(&self) -> Span {
        Span::from_millis(MAX_LIFE.as_millis().saturating_sub(self.skew.as_millis()))
    }

    /// Whether the node writes records and waits until they are durable.
    pub(crate) const fn keeps_records(&self) -> bool {
        cfg!(feature = "records") && self.durable
    }

    /// Whether the node forwards envelopes for others.
    pub(crate) const fn forwards(&self) -> bool {
        cfg!(feature = "relay") && !matches!(self.profile, Profile::Leaf)
    }

    /// Whether the node keeps a window for each recipient. Spec FLW-7.
    pub(crate) const fn has_windows(&self) -> bool {
        cfg!(feature = "heap") && matches!(self.profile, Profile::Full)
    }

    /// Whether it has custody of its own envelopes, even if it holds none for others. Spec CUS-24.
    #[cfg(feature = "open")]
    pub(crate) const fn has_own_custody(&self) -> bool {
        self.durable || self.deposits
    }

    /// Whether its terms ask for a narrow window. Spec DEV-23.
    pub(crate) const fn is_small_device(&self) -> bool {
        #[cfg(feature = "open")]
        if !self.takes_commands {
            return false;
        }
        !matches!(self.profile, Profile::Full)
    }

    /// Whether this node is a device, and that its owner.
    pub(crate) fn is_owner(&self, peer: &PublicKey) -> bool {
        self.is_device && self.owner.as_ref().is_some_and(|owner| owner.is(peer))
    }

    pub(crate) fn is_recovery_key(&self, peer: &PublicKey) -> bool {
        peer.as_bytes().starts_with(&self.recovery_key)
    }

    /// Spec DEV-7.
    pub(crate) fn shuts_out(&self, sender: &PublicKey) -> bool {
        (self.owner.as_ref()).is_some_and(|owner| owner.is_alone && !owner.is(sender))
            && !self.is_recovery_key(sender)
    }

    #[cfg(feature = "open")]
    pub(crate) const fn has_open_concerns(&self) -> bool {
        self.open.is_some() || self.punches() || self.policy().is_some()
    }

    /// `None`: the node is classical.
    #[inline(always)]
    pub(crate) const fn policy(&self) -> Option<Policy> {
        #[cfg(feature = "hybrid")]
        return self.hybrid;
        #[cfg(not(feature = "hybrid"))]
        None
    }

    pub(crate) const fn has_accounts(&self) -> bool {
        #[cfg(feature = "open")]
        return self.open.is_some();
        #[cfg(not(feature = "open"))]
        false
    }

    /// Whether the node has traversal.
    pub(crate) const fn punches(&self) -> bool {
        #[cfg(feature = "open")]
        if self.traversal.is_some() {
            return true;
        }
        false
    }

    /// Whether the application's messages wait for a direct link. Spec NAT-29.
    pub(crate) const fn direct_only(&self) -> bool {
        #[cfg(feature = "open")]
        if let Some(traversal) = self.traversal {
            return !traversal.relayed;
        }
        false
    }

    pub(crate) fn check(&self) -> Result<(), ConfigError> {
        let relays = self.profile != Profile::Leaf;
        if self.durable != self.keeps_records() || relays != self.forwards() {
            return Err(ConfigError::NotBuilt);
        }
        if self.max_envelope < CARRIED_BY_ALL || self.max_envelope > MAX_ENVELOPE {
            return Err(ConfigError::MaxFrame);
        }
        let times = [
            self.retry_first,
            self.retry_max,
            self.taken_wait,
            self.ask_wait,
            self.hold_max,
        ];
        let skew = self.skew.as_secs();
        if times.contains(&Span::ZERO) || skew == 0 || skew > MAX_SKEW {
            return Err(ConfigError::Time);
        }
        #[cfg(feature = "open")]
        if let Some(open) = &self.open {
            open.check()?;
        }
        if self.seal_opens_per_second == 0 || self.seal_opens_per_second > 10_000 {
            return Err(ConfigError::Capacity(TableName::Opened));
        }
        Ok(())
    }
}
