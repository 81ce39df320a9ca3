//! The links of carriers come and go. Spec: carriers.

use tom_core::api::{Command, Input, LinkEvent, SpareLink, Verdict};
use tom_core::identity::Keys;

use super::Messenger;
use crate::Link;
use crate::api::Event;
use crate::carrier::News;
use crate::store_key::Kind;

impl<K: Keys> Messenger<K> {
    pub(crate) fn take_carrier_news(&mut self, news: News) {
        match news {
            News::Up {
                description,
                peer,
                dialed,
            } => {
                if let Some(record) = self.network.carriers.note_terms(description.link) {
                    self.base.outputs.store(Kind::Metered.only_key(), record);
                }
                self.carried_link_up(description, Link::carried(peer, dialed));
            }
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
}
