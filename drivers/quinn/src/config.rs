//! Settings of a transport, with defaults for a node on a computer.

use std::io;
use std::time::Duration;

use crate::MAX_MESSAGE;

/// Settings of a [`Transport`](crate::Transport); every bound on its memory is here.
///
/// A hostile peer can make a link buffer `datagram_receive_bytes + window_bytes + max_streams * 65600`
/// incoming bytes. A peer that does not read can make it buffer `datagram_queue_bytes * 2 +
/// message_queue_bytes + window_bytes` outgoing bytes. The default total is 28 MB. If memory is short, lower
/// these or `max_links`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config {
    /// How often an idle link is kept alive; must be shorter than `idle_timeout`.
    pub keep_alive: Duration,
    /// A link goes down if it receives nothing for this long.
    pub idle_timeout: Duration,
    /// How long one dial may take over all its addresses.
    pub dial_timeout: Duration,
    /// The head start of each address over the next one in a dial.
    pub dial_stagger: Duration,
    /// The maximum number of links. Further ones are refused.
    pub max_links: usize,
    /// The maximum number of links per peer. Two nodes that dial each other at once need two.
    pub max_links_per_peer: usize,
    /// The maximum number of concurrent incoming handshakes. Further ones are refused.
    pub max_handshakes: usize,
    /// The maximum number of concurrent dials.
    pub max_dials: usize,
    /// The maximum number of peers to keep connected.
    pub max_kept: usize,
    /// The size of the engine's queue, shared by all links. Links are not read while it is full.
    pub inbox_bytes: usize,
    /// The size of each link's queue of outgoing datagrams.
    pub datagram_queue_bytes: usize,
    /// The size of each link's queue of outgoing messages that are too long for a datagram.
    pub message_queue_bytes: usize,
    /// The size of each link's buffer for incoming datagrams while the inbox is full. On overflow the oldest
    /// are discarded.
    pub datagram_receive_bytes: usize,
    /// The limit on stream data in flight, in bytes per link and direction. It should be at least the bandwidth-delay
    /// product.
    pub window_bytes: u32,
    /// The maximum number of messages (streams) in flight, per link and direction.
    pub max_streams: u32,
    /// Packet size assumed before the path was probed, in bytes of UDP payload, at least 1200.
    pub initial_mtu: u16,
    /// Largest packet size probed for, in bytes of UDP payload. Above 1472 both ends need this setting, and the receive
    /// buffer grows with it.
    pub mtu_ceiling: u16,
    /// Whether the kernel may split one large write into packets (GSO). Turn it off if it stops a device from
    /// sending.
    pub segmentation_offload: bool,
    /// The socket buffer size to request in each direction. The kernel may grant less.
    pub socket_buffer_bytes: usize,
    /// The delay before the first redial of a kept peer after a failure.
    pub redial_first: Duration,
    /// The longest wait between redials.
    pub redial_max: Duration,
    /// The seed for redial jitter. Use a different one for each node.
    pub jitter_seed: u64,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            keep_alive: Duration::from_secs(5),
            idle_timeout: Duration::from_secs(15),
            dial_timeout: Duration::from_secs(10),
            dial_stagger: Duration::from_millis(250),
            max_links: 1024,
            max_links_per_peer: 4,
            max_handshakes: 64,
            max_dials: 64,
            max_kept: 256,
            inbox_bytes: 4 << 20,
            datagram_queue_bytes: 256 << 10,
            message_queue_bytes: 512 << 10,
            datagram_receive_bytes: 8 << 20,
            window_bytes: 4 << 20,
            max_streams: 160,
            initial_mtu: 1200,
            mtu_ceiling: 1452,
            segmentation_offload: true,
            socket_buffer_bytes: 4 << 20,
            redial_first: Duration::from_millis(200),
            redial_max: Duration::from_secs(30),
            jitter_seed: 0,
        }
    }
}

impl Config {
    /// Validates the settings, so that `bind` fails rather than a link later.
    pub(crate) fn check(&self) -> io::Result<()> {
        let room = 2 * MAX_MESSAGE;
        let rules: [(bool, &str); 10] = [
            (
                self.keep_alive < self.idle_timeout,
                "keep_alive must be shorter than idle_timeout",
            ),
            (
                !self.keep_alive.is_zero(),
                "keep_alive must be longer than zero",
            ),
            (
                self.idle_timeout <= Duration::from_secs(3600),
                "idle_timeout must be at most an hour",
            ),
            (
                (room..=(1 << 28)).contains(&self.inbox_bytes),
                "inbox_bytes must be 131200 to 2^28",
            ),
            (
                self.datagram_queue_bytes >= MAX_MESSAGE,
                "datagram_queue_bytes must be at least 65600",
            ),
            (
                self.message_queue_bytes >= MAX_MESSAGE,
                "message_queue_bytes must be at least 65600",
            ),
            (
                self.datagram_receive_bytes >= room,
                "datagram_receive_bytes must be at least 131200",
            ),
            (
                self.window_bytes as usize >= room,
                "window_bytes must be at least 131200",
            ),
            (
                self.max_streams >= 1
                    && [
                        self.max_links,
                        self.max_links_per_peer,
                        self.max_handshakes,
                        self.max_dials,
                    ]
                    .iter()
                    .all(|bound| (1..=1 << 20).contains(bound)),
                "max_streams, max_links, max_links_per_peer, max_handshakes and max_dials must be \
                 at least 1, all but the first at most 2^20",
            ),
            (
                self.initial_mtu >= 1200 && self.mtu_ceiling >= self.initial_mtu,
                "initial_mtu must be at least 1200 and mtu_ceiling no less than initial_mtu",
            ),
        ];
        match rules.iter().find(|(holds, _)| !holds) {
            None => Ok(()),
            Some((_, rule)) => Err(io::Error::new(
                io::ErrorKind::InvalidInput,
                format!("the transport's settings cannot work: {rule}"),
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_defaults_work() {
        Config::default().check().unwrap();
    }

    #[test]
    fn settings_that_cannot_work_are_named() {
        type Change = fn(&mut Config);
        let cases: &[(Change, &str)] = &[
            (|c| c.keep_alive = Duration::from_secs(15), "keep_alive"),
            (|c| c.keep_alive = Duration::ZERO, "keep_alive"),
            (|c| c.idle_timeout = Duration::MAX, "idle_timeout"),
            (|c| c.inbox_bytes = 1000, "inbox_bytes"),
            (|c| c.inbox_bytes = usize::MAX, "inbox_bytes"),
            (|c| c.datagram_queue_bytes = 0, "datagram_queue_bytes"),
            (|c| c.message_queue_bytes = 0, "message_queue_bytes"),
            (|c| c.datagram_receive_bytes = 0, "datagram_receive_bytes"),
            (|c| c.window_bytes = 0, "window_bytes"),
            (|c| c.max_streams = 0, "max_streams"),
            (|c| c.max_dials = usize::MAX, "max_dials"),
            (|c| c.max_links = 0, "max_links"),
            (|c| c.initial_mtu = 500, "initial_mtu"),
            (|c| c.mtu_ceiling = 1199, "mtu_ceiling"),
        ];
        for (change, setting) in cases {
            let mut config = Config::default();
            change(&mut config);
            let error = config.check().unwrap_err();
            assert_eq!(error.kind(), io::ErrorKind::InvalidInput);
            assert!(error.to_string().contains(setting), "{setting}: {error}");
        }
    }
}
