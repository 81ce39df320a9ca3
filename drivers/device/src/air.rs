//! A device on a radio. Spec: radio, sleep.

use core::mem::MaybeUninit;

use tom_core::Settings;
use tom_core::api::LinkId;
use tom_core::entropy::Seed;
use tom_core::identity::{PublicKey, SoftKeys};
use tom_core::link::packet::DATA_HEAD;
use tom_core::radio::{MEMO_LEN, Mesh, MeshSettings};
use tom_core::storage::Storage;
use tom_core::time::{Instant, Span, UnixTime};

use crate::link::{Link, Turn, punctual_leaf};
use crate::{Device, Error, Page, Records, Sleep, Start};

/// A device whose next transmission is further away may lose its RAM.
const SOON: Span = Span::from_secs(60);
/// Sleepers spread over so many of their pauses, up to a limit.
const PAUSES_TO_SPREAD: u64 = 4;
const WIDEST_SPREAD: Span = Span::from_secs(900);
/// A gateway may be silent for so many round trips.
const PATIENCE: u64 = 32;

/// The link of a device with a radio. The default is the smallest mesh, and a repeater needs a larger one. The
/// source of a packet is its signal-to-noise ratio in dB.
pub type Air<const ITEMS: usize = 8, const BYTES: usize = 2_400> = Mesh<ITEMS, BYTES, 0>;

/// The settings of an [`Air`].
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct AirSettings {
    /// Those of its mesh.
    pub mesh: MeshSettings,
    /// The [only gateway](Mesh::pin_gateway) that a sensor trusts.
    pub gateway: Option<PublicKey>,
    /// The [memo](Device::memo) from before the device lost its RAM, and how long ago that was.
    pub memo: Option<([u8; MEMO_LEN], Span)>,
}

impl AirSettings {
    /// Any gateway, and no memo.
    #[must_use]
    pub const fn new(mesh: MeshSettings) -> Self {
        Self {
            mesh,
            gateway: None,
            memo: None,
        }
    }

    /// A sensor on this channel that relays for nobody, and listens only after it has sent.
    #[must_use]
    pub const fn sleeper(mesh: MeshSettings) -> Self {
        Self::new(mesh.relay(false).join(true).sleeps(true))
    }
}

impl<const N: usize, const BYTES: usize, const GUESTS: usize> Link for Mesh<N, BYTES, GUESTS> {
    type Settings = AirSettings;
    type Source = i8;

    fn node_settings(_: &AirSettings) -> Settings {
        if GUESTS == 0 {
            punctual_leaf()
        } else {
            Settings::relay_mcu()
        }
    }

    #[inline(never)]
    fn build<'m>(
        room: &'m mut MaybeUninit<Self>,
        settings: &AirSettings,
        own: &PublicKey,
        seed: &Seed,
        now: Instant,
    ) -> Result<&'m mut Self, Error> {
        Ok(room.write(Self::new(own, settings.mesh, seed, now).map_err(Error::Radio)?))
    }

    fn resume(
        &mut self,
        settings: &AirSettings,
        keys: &SoftKeys,
        start: &Start<'_>,
    ) -> Option<UnixTime> {
        if let Some(gateway) = &settings.gateway {
            self.pin_gateway(keys, gateway);
        }
        if let Some((memo, slept)) = &settings.memo {
            self.resume(keys, memo, *slept);
        }
        if let Some(time) = start.time {
            self.clock(start.now, time);
        }
        self.time(start.now)
    }

    fn receive<'p>(
        &mut self,
        turn: &mut Turn<'_, impl Storage>,
        packet: &'p mut [u8],
        snr: i8,
    ) -> Option<(LinkId, &'p mut [u8])> {
        let _noise = self.receive(turn.now, turn.node.keys(), packet, snr);
        None
    }

    fn advance(&mut self, turn: &mut Turn<'_, impl Storage>, buf: &mut [u8]) -> bool {
        self.tick(turn.now);
        self.poll_input(buf).map(|input| turn.feed(input)).is_some()
    }

    fn transmit(
        &mut self,
        turn: &mut Turn<'_, impl Storage>,
        link: LinkId,
        buf: &mut [u8],
        len: usize,
    ) {
        self.transmit(
            turn.now,
            link,
            buf.get(DATA_HEAD..DATA_HEAD + len).unwrap_or_default(),
        );
    }

    fn close(&mut self, now: Instant, link: LinkId) {
        self.close(now, link);
    }

    fn sleep(&self, now: Instant) -> Sleep {
        let until = self.listens_until();
        let listens = until.is_none_or(|until| now < until);
        let has_more_to_send = self.held() > 0 || self.wants_air(now.plus(SOON));
        let wake_at = self.deadline();
        let calls_soon = self.time(now).is_none() && wake_at.is_some_and(|at| at < now.plus(SOON));
        let may_power_off = !listens && !has_more_to_send && !calls_soon;
        let sleep = Sleep {
            wake_at,
            listens,
            may_power_off,
        };
        sleep.at_most_until(until.filter(|_| listens))
    }

    fn spread(&self, now: Instant) -> Span {
        let is_asleep = self.listens_until().is_some_and(|until| until <= now);
        let pause = self.retry_pause().filter(|_| is_asleep);
        pause.map_or(Span::ZERO, |it| {
            it.times(PAUSES_TO_SPREAD).min(WIDEST_SPREAD)
        })
    }

    fn patience(&self) -> Span {
        self.round_trip().times(PATIENCE)
    }

    /// Another gateway may pass its readings on, but keeps no commands for it.
    fn is_cut_off(&self) -> bool {
        self.is_stranger()
    }

    fn has_answered(&self) -> bool {
        self.has_had_time()
    }

    /// The frequency and the power are the firmware's to change. The mesh's times follow from the rest.
    fn can_follow(&self, page: &Page) -> bool {
        let own = self.settings();
        let new = page.channel.map(|channel| channel.mesh());
        new.is_some_and(|new| {
            (new.medium, new.duty, new.packet) == (own.medium, own.duty, own.packet)
        })
    }

    fn leave_gateway(&mut self, now: Instant) {
        self.leave_gateway(now);
    }

    fn change_gateway(&mut self, now: Instant, keys: &SoftKeys, gateway: &PublicKey) {
        self.change_gateway(now, keys, gateway);
    }
}

impl<T: Storage, R: Records, const N: usize, const BYTES: usize, const GUESTS: usize>
    Device<'_, T, Mesh<N, BYTES, GUESTS>, R>
{
    /// Whether the device wants to transmit. If so, listen to the channel, and call [`packet`](Self::packet).
    #[must_use]
    pub fn wants_air(&self, now: Instant) -> bool {
        self.link.wants_air(now)
    }

    /// The packet to transmit at once. On a busy channel there is none.
    pub fn packet(&mut self, now: Instant, is_clear: bool) -> Option<&[u8]> {
        if !is_clear {
            self.link.busy(now);
            return None;
        }
        self.link.poll_packet(now, self.buf.first_chunk_mut()?)
    }

    /// What to keep for the [next start](AirSettings::memo) before the device loses its RAM.
    #[must_use]
    pub fn memo(&self, now: Instant) -> [u8; MEMO_LEN] {
        self.link.memo(now)
    }

    /// Transmits one packet, or waits for one or for a timer, but not beyond `until`. The radio sleeps if it may.
    #[cfg(feature = "radio")]
    pub async fn step<D: tom_radio::Radio>(
        &mut self,
        radio: &mut D,
        clock: &impl tom_radio::Clock,
        until: Option<Instant>,
        app: &mut dyn crate::Application,
    ) -> Result<Sleep, D::Error> {
        use embassy_futures::select::{Either, select};

        let sleep = self.run(clock.now(), app).at_most_until(until);
        let timer = async {
            match sleep.wake_at {
                Some(at) => clock.sleep_until(at).await,
                None => core::future::pending().await,
            }
        };
        if self.wants_air(clock.now()) {
            let is_clear = radio.is_clear().await?;
            if let Some(packet) = self.packet(clock.now(), is_clear) {
                radio.send(packet).await?;
            }
        } else if !sleep.listens {
            radio.sleep().await?;
            timer.await;
        } else if let Some(buf) = self.buf.first_chunk_mut()
            && let Either::First(heard) = select(radio.receive(buf), timer).await
        {
            let heard = heard?;
            let packet = buf.get(..heard.len).unwrap_or_default();
            let _noise = self
                .link
                .receive(clock.now(), self.node.keys(), packet, heard.snr);
        }
        Ok(self.run(clock.now(), app))
    }
}
