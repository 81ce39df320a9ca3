//! Convenience methods. Each builds one [`Input`] and passes it to `handle_input`.

use crate::api::{Command, DeliveryId, Input, LinkEvent, LinkId, Outgoing, Verdict};
use crate::crypto::Suite;
use crate::error::{Misuse, Refusal};
use crate::identity::{Keys, PublicKey};
use crate::node::Node;
use crate::storage::Storage;
use crate::time::{Instant, Span, UnixTime};
use crate::wire::{Handle, MessageId};

impl<S: Storage, K: Keys, C: Suite> Node<S, K, C> {
    /// Accepts a message for sending. Later events refer to it by the returned id.
    ///
    /// # Errors
    /// The node has no room or no wall time yet, or a value is out of range. Nothing changed.
    pub fn send_message(&mut self, now: Instant, send: Outgoing<'_>) -> Result<MessageId, Refusal> {
        match self.handle_input(now, Input::Command(Command::Send(send))) {
            Verdict::Accepted(Some(id)) => Ok(id),
            Verdict::Refused(refusal) => Err(refusal),
            // A command is never dropped and an accepted message always has an id.
            Verdict::Accepted(None) | Verdict::Dropped(_) => {
                Err(Refusal::Misuse(Misuse::UnknownId))
            }
        }
    }

    /// Tells the sender of a delivered message that it was read.
    ///
    /// # Errors
    /// The node has no room or no wall time yet, or `from` is this node. Nothing changed.
    pub fn read(&mut self, now: Instant, from: PublicKey, id: DeliveryId) -> Result<(), Refusal> {
        accepted(self.handle_input(now, Input::Command(Command::Read { from, id })))
    }

    /// Sets the addresses at which this node can be dialled, given as a candidate list. Spec: content.
    ///
    /// # Errors
    /// The list is malformed. Nothing changed.
    pub fn candidates(&mut self, now: Instant, list: &[u8]) -> Result<(), Refusal> {
        accepted(self.handle_input(now, Input::Command(Command::Candidates(list))))
    }

    /// Looks up the nodes nearest to a handle in the open network. Their peer records appear in
    /// `Node::known_peers` for a while.
    ///
    /// # Errors
    /// The node takes no part in an open network, or knows nobody to ask. Nothing changed.
    pub fn look_up(&mut self, now: Instant, handle: Handle) -> Result<(), Refusal> {
        accepted(self.handle_input(now, Input::Command(Command::LookUp(handle))))
    }

    /// Broadcasts up to 1,000 bytes to the open network, where they arrive as
    /// [`Output::Heard`](crate::api::Output::Heard). Broadcasts are neither acknowledged nor authenticated,
    /// so sign important ones. Equal payloads within one second count as one broadcast.
    ///
    /// # Errors
    /// The node is not in an open network or has no wall time, the payload is too long, or the neighbours'
    /// limit per minute is reached. Nothing changed.
    pub fn gossip(&mut self, now: Instant, payload: &[u8]) -> Result<(), Refusal> {
        accepted(self.handle_input(now, Input::Command(Command::Gossip(payload))))
    }

    /// Expires one of this node's messages now. The node stops sending it, and holders wipe their copies. A
    /// message that has already arrived stays there, and a late proof still makes it Delivered.
    ///
    /// # Errors
    /// No message with this id is under way, or outputs are waiting to be drained. Nothing changed.
    pub fn recall(&mut self, now: Instant, id: MessageId) -> Result<(), Refusal> {
        accepted(self.handle_input(now, Input::Command(Command::Recall(id))))
    }

    /// Confirms that the application has safely received a message. The node then acknowledges it.
    ///
    /// # Errors
    /// The id is unknown, or outputs are waiting to be drained. Nothing changed.
    pub fn confirm(&mut self, now: Instant, id: DeliveryId) -> Result<(), Refusal> {
        accepted(self.handle_input(now, Input::Taken(id)))
    }

    /// Passes the node a datagram that arrived on a link. The bytes are decrypted in place.
    pub fn datagram(&mut self, now: Instant, link: LinkId, bytes: &mut [u8]) -> Verdict {
        self.handle_input(now, Input::Datagram { link, bytes })
    }

    /// Reports a new link over a medium that carries frames of any size, such as a stream. For other media,
    /// feed a [`LinkEvent::Up`] with their limits.
    ///
    /// # Errors
    /// There is no room for another link, or the link's number is in use. Nothing changed.
    pub fn link_up(
        &mut self,
        now: Instant,
        link: LinkId,
        peer: PublicKey,
        dialed: bool,
    ) -> Result<(), Refusal> {
        let (mtu, max_frame, observed) = (1_280, 65_538, &[]);
        let up = LinkEvent::Up {
            link,
            peer,
            mtu,
            max_frame,
            dialed,
            observed,
        };
        accepted(self.handle_input(now, Input::Link(up)))
    }

    /// Sets the node's wall time.
    pub fn clock(&mut self, now: Instant, unix: UnixTime) {
        self.handle_input(
            now,
            Input::Clock {
                unix,
                error: Span::ZERO,
            },
        );
    }

    /// Advances the node's time to `now`, and does the work that is due.
    pub fn tick(&mut self, now: Instant) {
        self.handle_input(now, Input::Tick);
    }
}

pub(super) fn accepted(verdict: Verdict) -> Result<(), Refusal> {
    match verdict {
        Verdict::Accepted(_) | Verdict::Dropped(_) => Ok(()),
        Verdict::Refused(refusal) => Err(refusal),
    }
}
