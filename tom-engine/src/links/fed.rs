//! Links that the driver runs and feeds: QUIC and streams.

use alloc::string::String;
use alloc::vec::Vec;
use core::net::SocketAddr;

use tom_core::api::{self as core_api, Input, LinkId, SendResult, Ticket};
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::Instant;

use super::Link;
use crate::base::Base;
use crate::links::Network;
use crate::{Output, Transmit};

/// The most refused datagrams that wait for one link. Further ones take another route.
const MAX_REFUSED: usize = 64;

/// What has happened to a link that the driver runs.
#[derive(Debug)]
#[non_exhaustive]
pub enum LinkEvent {
    /// A link is up, and its peer is authenticated.
    Up(LinkId, Link),
    /// A link's handshake is still in progress, but the link can carry 0-RTT data. Spec: link-quic, "Early data".
    Early(LinkId, Link),
    /// One end has closed a link. Report this after [`Output::Close`] too.
    Closed(LinkId),
    /// A network failure or a restart has ended a link.
    Cut(LinkId),
    /// A link's MTU has changed.
    Mtu(LinkId, u32),
    /// A link has room again after [`Engine::blocked`](crate::Engine::blocked).
    Writable(LinkId),
    /// A link with a congestion controller of its own may have this many bytes in flight. Streams to its peer then follow
    /// that controller. It is optional, and holds for three seconds: report it with each datagram that is longer than a packet.
    Window(LinkId, u32),
    /// A link's peer has moved to this address.
    Moved(LinkId, SocketAddr),
    /// A dial has ended without a link. The text is a human-readable reason.
    DialFailed(PublicKey, String),
    /// A dial for [`Output::DialStream`] has ended without a link. The text is a human-readable reason.
    StreamDialFailed(PublicKey, String),
}

impl<K: Keys> Network<K> {
    /// Keeps a datagram for which its link has no room.
    pub(crate) fn blocked(&mut self, base: &mut Base<K>, transmit: Transmit) {
        let id = transmit.link;
        if let Some(link) = self.links.live.get_mut(&id) {
            if link.refused.len() < MAX_REFUSED {
                link.refused.push(transmit);
            } else {
                report_lost(base, transmit.ticket);
            }
            base.feed(Input::Link(core_api::LinkEvent::Blocked { link: id }));
        }
    }

    /// Returns whether there is more room than before.
    pub(crate) fn note_window(&mut self, now: Instant, id: LinkId, bytes: u32) -> bool {
        let Some(link) = self.links.live.get_mut(&id) else {
            return false;
        };
        let has_grown = link.window(now).is_none_or(|before| before < bytes);
        link.window = Some((bytes, now));
        has_grown
    }

    /// Sends again what a link has refused. Returns false if there is no such live link.
    pub(crate) fn send_refused(&mut self, base: &mut Base<K>, id: LinkId) -> bool {
        let Some(link) = self.links.live.get_mut(&id) else {
            return false;
        };
        for transmit in link.refused.drain(..) {
            base.outputs.push(Output::Transmit(transmit));
        }
        true
    }

    /// The datagram as the tamperer has edited it, if there is a tamperer.
    pub(crate) fn tamper_with(
        &mut self,
        base: &mut Base<K>,
        link: LinkId,
        bytes: &[u8],
    ) -> Option<Vec<u8>> {
        let tamperer = self.tamperer.as_ref()?;
        let mut edited = bytes.to_vec();
        let answer = tamperer.incoming(base.address().handle(), link, &mut edited);
        if !answer.is_empty() {
            self.hand_to_link(base, link, &answer, None);
        }
        Some(edited)
    }
}

/// Tells the core that a datagram cannot be sent, so that its contents take another route.
pub(crate) fn report_lost<K: Keys>(base: &mut Base<K>, ticket: Option<Ticket>) {
    if let Some(ticket) = ticket {
        let result = SendResult::Failed;
        base.feed(Input::Sent { ticket, result });
    }
}
