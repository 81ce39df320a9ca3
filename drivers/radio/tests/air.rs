//! Two radios and their clocks on the tests' radio channel. The test moves the time.
//!
//! The tests of `examples/boards` include this file with `#[path]`.

#[path = "../../../tom-core/tests/radio/channel.rs"]
mod channel;

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::convert::Infallible;
use std::future::poll_fn;
use std::task::Poll;

use tom_core::radio::Medium;
use tom_core::time::{Instant, Span};
use tom_radio::{Clock, Heard, Radio};

use channel::Channel;

pub(crate) struct Air {
    pub(crate) now: Cell<Instant>,
    pub(crate) ends: [EndState; 2],
    /// How often the channel will still seem busy. Otherwise it seems clear.
    pub(crate) busy: Cell<u32>,
    medium: Medium,
    /// How long a radio takes to sense the channel.
    sensing: Span,
    channel: RefCell<Channel<Instant>>,
}

#[derive(Default)]
pub(crate) struct EndState {
    /// The moment that it sleeps until.
    pub(crate) alarm: Cell<Option<Instant>>,
    pub(crate) arrived: RefCell<VecDeque<Vec<u8>>>,
    /// The radio sleeps or sends.
    pub(crate) is_deaf: Cell<bool>,
}

impl Air {
    pub(crate) fn new(medium: Medium, sensing: Span) -> Self {
        Self {
            now: Cell::new(Instant::ZERO),
            ends: Default::default(),
            busy: Cell::new(0),
            medium,
            sensing,
            channel: RefCell::default(),
        }
    }

    fn deliver_ended(&self) {
        while let Some(packet) = self.channel.borrow_mut().take_ended(self.now.get()) {
            let receiver = &self.ends[1 - packet.by];
            if !packet.has_collided() && !receiver.is_deaf.get() {
                receiver.arrived.borrow_mut().push_back(packet.bytes);
            }
        }
    }
}

/// The radio and the clock of station 0 or 1.
#[derive(Clone, Copy)]
pub(crate) struct End<'a>(pub(crate) &'a Air, pub(crate) usize);

impl End<'_> {
    const fn state(&self) -> &EndState {
        &self.0.ends[self.1]
    }
}

impl Clock for End<'_> {
    fn now(&self) -> Instant {
        self.0.now.get()
    }

    async fn sleep_until(&self, at: Instant) {
        poll_fn(|_| {
            self.state().alarm.set(Some(at));
            if self.now() < at {
                Poll::Pending
            } else {
                Poll::Ready(())
            }
        })
        .await;
    }
}

impl Radio for End<'_> {
    type Error = Infallible;

    fn medium(&self) -> Medium {
        self.0.medium
    }

    async fn send(&mut self, packet: &[u8]) -> Result<(), Infallible> {
        let Self(air, station) = *self;
        assert_eq!(air.busy.get(), 0, "sent on a busy channel");
        let now = self.now();
        let until = now.plus(air.medium.airtime(packet.len()));
        air.channel
            .borrow_mut()
            .transmit(station, now, until, packet.into());
        self.state().is_deaf.set(true);
        self.sleep_until(until).await;
        self.state().is_deaf.set(false);
        air.deliver_ended();
        Ok(())
    }

    async fn receive(&mut self, buf: &mut [u8; 255]) -> Result<Heard, Infallible> {
        self.state().is_deaf.set(false);
        let next = || self.state().arrived.borrow_mut().pop_front();
        let packet = poll_fn(|_| next().map_or(Poll::Pending, Poll::Ready)).await;
        let len = packet.len();
        buf[..len].copy_from_slice(&packet);
        Ok(Heard { len, snr: 0 })
    }

    async fn is_clear(&mut self) -> Result<bool, Infallible> {
        self.state().is_deaf.set(false);
        self.sleep_until(self.now().plus(self.0.sensing)).await;
        let busy = self.0.busy.get();
        self.0.busy.set(busy.saturating_sub(1));
        Ok(busy == 0)
    }

    async fn sleep(&mut self) -> Result<(), Infallible> {
        self.state().is_deaf.set(true);
        Ok(())
    }
}
