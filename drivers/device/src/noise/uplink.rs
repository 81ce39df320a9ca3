//! One link to a gateway, which a sleeper has only while it needs it. Spec: sleep, "Over IP".

use core::mem::MaybeUninit;

use tom_core::api::LinkId;
use tom_core::entropy::Seed;
use tom_core::identity::{PublicKey, SoftKeys};
use tom_core::link::{Accept, Admit, Gate, GateConfig, Heard, NoiseLink};
use tom_core::storage::Storage;
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::{Frame, Frames};

use super::Peer;
use crate::link::{Link, Turn};
use crate::{Error, Page, Sleep};

/// Mail that waits at the gateway comes within this time.
const LINGER: Span = Span::from_secs(2);
/// How long a sleeper waits for a proof, and any device for the time.
const PATIENCE: Span = Span::from_secs(20);
const FIRST_PAUSE: Span = Span::from_secs(30);
const LONGEST_PAUSE: Span = Span::from_secs(3_600);
/// A device that listens asks after so much silence, and then so often before it dials again. Spec NLK-26.
const SILENCE: Span = Span::from_secs(25);
const ASK_AGAIN: Span = Span::from_secs(5);
const ASKS: u8 = 3;

/// The settings of an [`Uplink`].
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct UplinkSettings {
    /// The node at the other end. It also tells the time.
    pub gateway: PublicKey,
    /// Whether the link is up only around the device's own messages. Mail for the device waits until then.
    pub sleeps: bool,
}

impl UplinkSettings {
    /// A link that stays up.
    #[must_use]
    pub const fn new(gateway: PublicKey) -> Self {
        Self {
            gateway,
            sleeps: false,
        }
    }

    /// Sets the field of this name.
    #[must_use]
    pub const fn sleeps(self, sleeps: bool) -> Self {
        Self { sleeps, ..self }
    }
}

/// The link of a leaf to one gateway, over UDP or a serial line.
pub struct Uplink {
    gate: Gate,
    peer: Peer,
    settings: UplinkSettings,
    /// While it is awake: when its patience ends.
    gives_up_at: Option<Instant>,
    /// When it may fall asleep, or has.
    quiet_at: Instant,
    /// When it next falls asleep or wakes.
    due: Option<Instant>,
    pause: Span,
    asks_at: Instant,
    /// The keep-alives that have had no answer.
    asks: u8,
    has_answered: bool,
}

impl Uplink {
    /// The datagram in a packet. The stack of a handshake is free again before the node needs it.
    #[inline(never)]
    fn open<'p>(
        &mut self,
        turn: &mut Turn<'_, impl Storage>,
        packet: &'p mut [u8],
    ) -> Option<&'p mut [u8]> {
        match self.gate.admit(turn.now, &[], packet) {
            Admit::Pass(admitted) => {
                let heard = self.peer.noise.handle(turn.now, turn.node.keys(), admitted);
                let heard = heard.ok()?;
                self.asks_at = turn.now.plus(SILENCE);
                self.asks = 0;
                self.has_answered = true;
                if let Heard::Datagram(bytes) = heard {
                    return Some(bytes);
                }
            }
            Admit::Reply(cookie) => turn.app.transmit(&cookie, None),
            Admit::Drop(_) => {}
        }
        None
    }

    fn keep_alive_due(&self) -> Option<Instant> {
        (!self.settings.sleeps && self.peer.session.is_some()).then_some(self.asks_at)
    }

    /// It keeps a NAT's mapping, and shows a gateway that has restarted.
    fn keep_alive(&mut self, turn: &mut Turn<'_, impl Storage>, buf: &mut [u8]) {
        self.asks_at = turn.now.plus(ASK_AGAIN);
        if self.asks < ASKS {
            self.asks += 1;
            self.peer.transmit(turn, buf, 0, None);
        } else {
            self.dial_again(turn.now);
        }
    }

    fn dial_again(&mut self, now: Instant) {
        self.fall_asleep(now, false);
        self.wake(now);
    }

    fn fall_asleep(&mut self, now: Instant, is_waiting: bool) {
        self.peer.noise.hang_up();
        self.gives_up_at = None;
        self.quiet_at = now;
        self.due = is_waiting.then(|| now.plus(self.pause));
        self.pause = if is_waiting {
            self.pause.times(2).min(LONGEST_PAUSE)
        } else {
            FIRST_PAUSE
        };
    }
}

impl Link for Uplink {
    type Settings = UplinkSettings;
    type Source = ();

    #[inline(never)]
    fn build<'m>(
        room: &'m mut MaybeUninit<Self>,
        settings: &UplinkSettings,
        own: &PublicKey,
        seed: &Seed,
        now: Instant,
    ) -> Result<&'m mut Self, Error> {
        let noise = NoiseLink::new(own, Accept::Only(settings.gateway), seed, now);
        Ok(room.write(Self {
            gate: Gate::new(&own.to_x(), GateConfig::MCU, seed, now),
            peer: Peer::new(noise, LinkId(0)),
            settings: *settings,
            gives_up_at: None,
            quiet_at: now,
            due: Some(now),
            pause: FIRST_PAUSE,
            asks_at: now,
            asks: 0,
            has_answered: false,
        }))
    }

    fn receive<'p>(
        &mut self,
        turn: &mut Turn<'_, impl Storage>,
        packet: &'p mut [u8],
        (): (),
    ) -> Option<(LinkId, &'p mut [u8])> {
        let now = turn.now;
        self.gives_up_at?;
        let bytes = self.open(turn, packet)?;
        while self.peer.report(turn, &[]) {}
        // The node itself would keep the first time that it was told, right or wrong.
        if let Some(Ok(Frame::Hello(hello))) = Frames::new(bytes).next()
            && let Some(unix) = hello.unix
        {
            turn.node.clock(now, UnixTime::from_secs(unix.into()));
        }
        self.quiet_at = now.plus(LINGER);
        self.peer.datagram(bytes)
    }

    fn advance(&mut self, turn: &mut Turn<'_, impl Storage>, buf: &mut [u8]) -> bool {
        let now = turn.now;
        if self.keep_alive_due().is_some_and(|at| at <= now) {
            self.keep_alive(turn, buf);
        }
        if self.gives_up_at.is_none() && self.due.is_some_and(|at| at <= now) {
            self.wake(now);
        }
        if let Some(gives_up_at) = self.gives_up_at {
            let lacks_time = turn.node.time(now).is_none();
            let is_waiting = lacks_time || turn.node.has_unsettled();
            let end = if is_waiting {
                gives_up_at
            } else {
                self.quiet_at.min(gives_up_at)
            };
            // A HELLO that was lost comes again only on a new link.
            let lacks_hello = lacks_time && self.peer.session.is_some();
            self.due = Some(end).filter(|_| self.settings.sleeps || lacks_hello);
            if self.due.is_some_and(|at| at <= now) {
                self.fall_asleep(now, is_waiting);
            }
        }
        self.peer.flush(turn, core::iter::once(None));
        let has_changed = self.peer.report(turn, &[]);
        if has_changed && self.peer.session.is_some() {
            self.wake(now);
        }
        has_changed
    }

    fn transmit(
        &mut self,
        turn: &mut Turn<'_, impl Storage>,
        _: LinkId,
        buf: &mut [u8],
        len: usize,
    ) {
        self.peer.transmit(turn, buf, len, None);
    }

    fn close(&mut self, now: Instant, _: LinkId) {
        self.peer.session = None;
        self.fall_asleep(now, true);
    }

    fn wake(&mut self, now: Instant) {
        self.quiet_at = now.plus(LINGER);
        if self.gives_up_at.replace(now.plus(PATIENCE)).is_none() {
            self.peer.noise.dial(now, &self.settings.gateway);
        }
    }

    fn has_rested(&self, now: Instant) -> bool {
        self.gives_up_at.is_none() && now.since(self.quiet_at) >= FIRST_PAUSE
    }

    fn sleep(&self, _: Instant) -> Sleep {
        let listens = self.gives_up_at.is_some();
        let sleep = Sleep {
            wake_at: self.due,
            listens,
            may_power_off: !listens,
        };
        let sleep = sleep.at_most_until(self.keep_alive_due());
        sleep.at_most_until(self.peer.noise.deadline())
    }

    fn is_cut_off(&self) -> bool {
        !self.settings.sleeps && self.peer.session.is_none()
    }

    fn has_answered(&self) -> bool {
        self.has_answered
    }

    /// A serial line needs no address, but nobody moves a device on one.
    fn can_follow(&self, page: &Page) -> bool {
        page.address.is_some() && page.second.is_none_or(|second| second.address.is_some())
    }

    fn change_gateway(&mut self, now: Instant, _: &SoftKeys, gateway: &PublicKey) {
        self.settings.gateway = *gateway;
        self.has_answered = false;
        self.peer.noise.set_accept(Accept::Only(*gateway));
        self.dial_again(now);
    }
}
