//! What a device needs from its link.

use core::mem::MaybeUninit;

use tom_core::api::{Input, LinkEvent, LinkId, Verdict};
use tom_core::entropy::Seed;
use tom_core::error::Refusal;
use tom_core::identity::{PublicKey, SoftKeys};
use tom_core::storage::Storage;
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::{Node, Settings};

use crate::{Application, Error, Page, Sleep, Start};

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

/// A gateway gives it the time, so it need not allow for its own clock. Spec DEV-5.
pub(crate) fn punctual_leaf() -> Settings {
    let mut settings = Settings::leaf();
    settings.is_punctual = true;
    settings
}

/// How a device reaches others. Only this crate implements it.
pub trait Link: Sized {
    /// What it is built from.
    type Settings;
    /// What the firmware knows about a received packet.
    type Source;

    #[doc(hidden)]
    fn node_settings(_: &Self::Settings) -> Settings {
        punctual_leaf()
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

    /// Returns the datagram in the packet, unless the link keeps that itself.
    #[doc(hidden)]
    fn receive<'p>(
        &mut self,
        turn: &mut Turn<'_, impl Storage>,
        packet: &'p mut [u8],
        from: Self::Source,
    ) -> Option<(LinkId, &'p mut [u8])>;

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

    /// Whether it has slept for so long that a refused message may wake it.
    #[doc(hidden)]
    fn has_rested(&self, _: Instant) -> bool {
        false
    }

    #[doc(hidden)]
    fn sleep(&self, now: Instant) -> Sleep;

    /// The time over which devices that have failed together spread their next tries. Spec DEV-11.
    #[doc(hidden)]
    fn spread(&self, _: Instant) -> Span {
        Span::ZERO
    }

    /// How long a gateway may bring no proof before another is tried.
    #[doc(hidden)]
    fn patience(&self) -> Span {
        Span::from_secs(30)
    }

    /// Whether it should be linked to its gateway, and is not.
    #[doc(hidden)]
    fn is_cut_off(&self) -> bool {
        false
    }

    /// Whether its gateway has answered since the last change of gateways.
    #[doc(hidden)]
    fn has_answered(&self) -> bool {
        false
    }

    #[doc(hidden)]
    fn can_follow(&self, _: &Page) -> bool {
        false
    }

    /// Its owner is about to move it to another gateway.
    #[doc(hidden)]
    fn leave_gateway(&mut self, _now: Instant) {}

    #[doc(hidden)]
    fn change_gateway(&mut self, _: Instant, _: &SoftKeys, _: &PublicKey) {}
}
