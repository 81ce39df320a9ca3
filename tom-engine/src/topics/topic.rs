//! What identifies a topic, and the frames that carry its id. Spec: topics, "Names".

use alloc::vec::Vec;

use tom_core::identity::PublicKey;

use crate::Port;
use crate::api::{RequestError, request};
use crate::context::{Context, live_payload};
use crate::directory::Name;
use crate::wire::Hash;
use crate::wire::roster::ShortId;
use crate::wire::topic::{self, Frame, Proof};

#[derive(Debug)]
pub(super) struct Topic {
    pub(super) id: ShortId,
    /// Only those who know the topic's name, owner and secret can compute it.
    pub(super) key: Hash,
    /// The service that an owner's grants name, and that owner.
    pub(super) name: Name,
}

impl Topic {
    pub(super) fn from_request(request: &request::Subscribe) -> Result<Self, RequestError> {
        let name = Name::parse(&request.name)?;
        let without_owner = request.name.split('@').next().unwrap_or_default();
        let secret = request.secret.as_deref().unwrap_or_default();
        let key = topic::key(without_owner, name.owner.as_ref(), secret.as_bytes());
        let id = topic::id(&key);
        Ok(Self { id, key, name })
    }

    /// The name of its subscribers in the directory. It is an open one even if the topic has an owner, since anybody
    /// may subscribe. Spec TOP-3.
    pub(super) const fn listed_as(&self) -> Name {
        Name {
            service: self.id,
            owner: None,
        }
    }

    /// What shows the recipient that the sender knows the key.
    pub(super) fn proof(&self, sender: &PublicKey, recipient: &PublicKey) -> Proof {
        topic::proof(&self.key, sender, recipient)
    }

    /// Sends a frame that may be lost.
    pub(super) fn send(&self, cx: &mut dyn Context, to: PublicKey, frame: &Frame<'_>) {
        cx.send_loose(to, &self.payload(frame));
    }

    pub(super) fn payload(&self, frame: &Frame<'_>) -> Vec<u8> {
        let mut payload = live_payload(Port::TOPICS, 0, 0);
        frame.write(&self.id, &mut payload);
        payload
    }

    pub(super) fn send_join(&self, cx: &mut dyn Context, to: PublicKey) {
        let proof = self.proof(&cx.address(), &to);
        self.send(cx, to, &Frame::Join(proof));
    }
}
