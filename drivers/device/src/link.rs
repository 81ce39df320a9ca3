//! What a device needs from its link.

use core::mem::MaybeUninit;

use tom_core::api::{Input, LinkEvent, LinkId, Verdict};
use tom_core::entropy::Seed;
use tom_core::error::Refusal;
use tom_core::identity::{PublicKey, SoftKeys};
use tom_core::storage::Storage;
use tom_core::time::{Instant, UnixTime};
use tom_core::{Node, Settings};

use crate::{Application, Error, Sleep, Start};

/// The node and its application, lent to the link for one call. Nobody else can name it, which seals [`Link`].
pub struct Turn<'a, S: Storage> {
    pub(crate) now: Instant,
    pub(crate) node: &'a mut Node<S>,
    pub(crate) app: &'a mut dyn Application,
}

impl<S: Storage> Turn<'_, S> {
    /// The node counts what it drops.
    pub(crate) fn feed(&mut self, input: Input<'_>) {
        let _verdict = self.try_feed(input);
    }

    /// Returns whether the node accepts an input. `None`: it has to be drained first.
    #[inline(never)]
    pub(crate) fn try_feed(&mut self, input: Input<'_>) -> Option<bool> {
        match self.node.handle_input(self.now, input) {
            Verdict::Refused(Refusal::Backpressure) => None,
            Verdict::Accepted(_) => Some(true),
            Verdict::Refused(_) | Verdict::Dropped(_) => Some(false),
        }
    }
}

/// How a device reaches others. Only this crate implements it.
pub trait Link: Sized {
    /// What it is built from.
    type Settings;
    /// What the firmware knows about a received packet.
    type Source;

    #[doc(hidden)]
    fn node_settings(_: &Self::Settings) -> Settings {
        Settings::leaf()
    }

    #[doc(hidden)]
    fn build<'m>(
        room: &'m mut MaybeUninit<Self>,
        settings: &Self::Settings,
        own: &PublicKey,
        seed: &Seed,
        now: Instant,
    ) -> Result<&'m mut Self, Error>;

    /// Returns the wall time with which the node starts.
    #[doc(hidden)]
    fn resume(&mut self, _: &Self::Settings, _: &SoftKeys, start: &Start<'_>) -> Option<UnixTime> {
        start.time
    }

    #[doc(hidden)]
    fn receive(&mut self, turn: &mut Turn<'_, impl Storage>, packet: &mut [u8], from: Self::Source);

    /// Does what is due, up to one input for the node. Returns false if there was none.
    #[doc(hidden)]
    fn advance(&mut self, turn: &mut Turn<'_, impl Storage>, buf: &mut [u8]) -> bool;

    /// The datagram has `len` bytes, and starts at `DATA_HEAD` of `buf`.
    #[doc(hidden)]
    fn transmit(
        &mut self,
        turn: &mut Turn<'_, impl Storage>,
        link: LinkId,
        buf: &mut [u8],
        len: usize,
    );

    #[doc(hidden)]
    fn close(&mut self, now: Instant, link: LinkId);

    /// Spec DRV-24.
    #[doc(hidden)]
    fn dial(&mut self, turn: &mut Turn<'_, impl Storage>, peer: PublicKey, _candidates: &[u8]) {
        turn.feed(Input::Link(LinkEvent::DialFailed { peer }));
    }

    /// The application has a new message.
    #[doc(hidden)]
    fn wake(&mut self, _: Instant) {}

    #[doc(hidden)]
    fn sleep(&self, now: Instant) -> Sleep;
}
