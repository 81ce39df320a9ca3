//! The links of carriers come and go, and slow ways lengthen the rooms' timers. Spec: carriers.

use tom_core::api::{Command, Input, LinkEvent, SpareLink, Verdict};
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::Span;

use super::Messenger;
use crate::Link;
use crate::api::Event;
use crate::carrier::News;

/// Beyond what is under way, a slow way gets so many bytes of streams. It then stays busy while a segment is proven.
const STREAM_RESERVE: u64 = 6 << 10;

impl<K: Keys> Messenger<K> {
    pub(crate) fn take_carrier_news(&mut self, news: News) {
        match news {
            News::Up {
                description,
                peer,
                dialed,
            } => self.carried_link_up(description, Link::carried(peer, dialed)),
            News::Changed(description) => {
                let _is_always_taken = self.command(Command::Spare(description));
            }
            News::Writable(link) => {
                self.feed_or_drain(|| Input::Link(LinkEvent::Writable { link }));
            }
            News::Down(link, is_cut) => {
                let gone = self.network.remove_carried_link(&mut self.base, link);
                if let Some(peer) = gone.filter(|_| is_cut) {
                    self.news.returns.note_unreachable(peer);
                }
                self.feed_or_drain(|| Input::Link(LinkEvent::Down { link }));
            }
            News::Unanswered(peer) => self.base.outputs.emit(Event::Unreachable {
                peer: peer.into(),
                reason: "it does not answer on the carrier; check the connection, its speed and this address".into(),
            }),
            // They have to pass the guard, which the engine has.
            News::Frames(..) => {}
        }
    }

    fn carried_link_up(&mut self, description: SpareLink, mut link: Link) {
        link.since = self.base.now;
        let up = LinkEvent::Up {
            link: description.link,
            peer: link.peer,
            mtu: link.mtu,
            max_frame: link.max_frame,
            dialed: link.dialed,
            observed: &[],
        };
        let _is_always_taken = self.command(Command::Spare(description));
        if matches!(self.feed_or_drain(|| Input::Link(up)), Verdict::Accepted(_)) {
            self.network
                .add_carried_link(&mut self.base, description, link);
        } else {
            self.network.close(&mut self.base, description.link);
        }
    }

    /// What a slow way adds to the wait for an answer, if so many bytes may be ahead of it. Spec CAR-27.
    pub(super) fn slack_to(&mut self, peer: &PublicKey, bytes: u64) -> Span {
        self.base.node.slow_way(peer).map_or(Span::ZERO, |way| {
            let crossing = 1_000 * bytes / u64::from(way.bytes_per_second);
            Span::from_millis(crossing + 3 * way.round_trip.as_millis())
        })
    }

    /// The bytes of streams that may be under way to a peer, if a carrier is on the way. The core's own window knows
    /// nothing of a queue that is minutes long. Spec CAR-27.
    pub(super) fn slow_window_to(&mut self, peer: &PublicKey) -> Option<u64> {
        let way = self.base.node.slow_way(peer)?;
        let capacity = match way.own_link {
            Some(link) if crate::HAS_CARRIERS => self.network.carriers.capacity(link)? as u64,
            Some(_) => return None,
            None => u64::from(way.bytes_per_second) * way.round_trip.as_millis() / 1_000,
        };
        Some(2 * capacity + STREAM_RESERVE)
    }
}
