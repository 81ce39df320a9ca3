//! SEALs outside the outbox, such as mail and probes: a first Noise IK message that offers no session.
//! Spec: session, "0-RTT".

use super::{Me, SealRequest, Sealed, Sessions};
use crate::context::Context;
use crate::crypto::{self, Suite};
use crate::flow::IfHeap;
use crate::identity::{Keys, PublicKey};
use crate::wire::{Class, ContentHead, ContentKind};

/// The lifetime of a probe in seconds. Its recipient has to remember it for that long.
const RELAY_PROBE_LIFE: u64 = 60;

impl Sessions<'_> {
    /// Seals the content in the scratch buffer as a 0-RTT message that offers no session.
    pub(crate) fn seal_one_off<K: Keys, C: Suite>(
        &mut self,
        cx: &mut Context<'_>,
        me: &Me<'_, K>,
        request: SealRequest,
    ) -> Option<Sealed> {
        let sealed = self.seal_for_custody::<K, C>(cx.now, cx.config, me, &mut cx.scratch, request);
        crypto::scrub();
        sealed
    }

    /// Seals a short PAD into the scratch buffer. An empty one is a probe, and asks for an ACK. Spec RNG-27.
    pub(crate) fn seal_pad<K: Keys, C: Suite>(
        &mut self,
        cx: &mut Context<'_>,
        me: &Me<'_, K>,
        to: &PublicKey,
        body: &[u8],
    ) -> Option<Sealed> {
        let life = RELAY_PROBE_LIFE + cx.config.skew.as_secs();
        let expiry = u32::try_from(cx.unix()?.saturating_add(life)).ok()?;
        let head = ContentHead {
            kind: ContentKind::Pad,
            asks_ack: body.is_empty(),
            orig: None,
        };
        let request = SealRequest {
            contact: self.obtain_contact(cx, to, false).ok()?,
            content_len: cx.put_content(head, body).ok()?,
            class: Class::Normal,
            trace: false,
            expiry,
            wants_ack: head.asks_ack,
            prekey: None,
            cover: IfHeap::default(),
            pair_key: IfHeap::default(),
            issued: IfHeap::default(),
        };
        self.seal_one_off::<K, C>(cx, me, request)
    }
}
