//! Builds a device with either link in the caller's memory.

use core::ffi::c_void;

use tom_core::api::Outgoing;
use tom_core::entropy::Seed;
use tom_core::identity::PublicKey;
use tom_core::radio::MEMO_LEN;
use tom_core::storage::Sensor;
use tom_core::time::{Instant, UnixTime};
use tom_core::wire::MessageId;
#[cfg(not(feature = "records"))]
use tom_device::Volatile as Records;
use tom_device::{Link, Memory, Page, SendError, Sleep, Start};

#[cfg(feature = "records")]
use crate::flash::Records;
use crate::handle::{self, AnyDevice, Handle};
use crate::structs::{Code, Config, Firmware, read_sized};

pub(crate) type Device<L> = tom_device::Device<'static, Sensor, L, Records>;

#[repr(C, align(8))]
struct Layout<L: 'static> {
    handle: Handle,
    device: Device<L>,
    memory: Memory<'static, Sensor, L>,
}

/// What differs between the links.
trait Kind: Link + 'static {
    /// What the header promises for it, without records.
    const MEMORY: usize;
    const LINK: handle::Link;

    fn settings(config: &Config<'_>, page: &Page) -> Result<Self::Settings, Code>;

    fn source(snr: i8) -> Self::Source;

    /// Returns whether the device wanted to transmit.
    fn use_air(_: &mut Device<Self>, _: Instant, _: &mut Firmware) -> bool {
        false
    }

    fn memo(_: &Device<Self>, _: Instant) -> Option<[u8; MEMO_LEN]> {
        None
    }
}

#[cfg(feature = "udp")]
impl Kind for tom_device::Uplink {
    const MEMORY: usize = 15_040;
    const LINK: handle::Link = handle::Link::Udp;

    fn settings(config: &Config<'_>, page: &Page) -> Result<Self::Settings, Code> {
        Ok(tom_device::UplinkSettings::new(page.gateway).sleeps(config.sleeps))
    }

    fn source(_: i8) {}
}

#[cfg(feature = "radio")]
impl Kind for tom_device::Air {
    const MEMORY: usize = 17_400;
    const LINK: handle::Link = handle::Link::Radio;

    fn settings(config: &Config<'_>, page: &Page) -> Result<Self::Settings, Code> {
        config.callbacks.is_clear.ok_or(Code::Null)?;
        let slept = tom_core::time::Span::from_millis(config.slept_ms);
        let mut settings = tom_device::AirSettings::sleeper(page.channel.ok_or(Code::Page)?.mesh());
        settings.mesh.sleeps = config.sleeps;
        settings.gateway = Some(page.gateway);
        settings.memo = config.memo.map(|memo| (*memo, slept));
        Ok(settings)
    }

    fn source(snr: i8) -> i8 {
        snr
    }

    fn use_air(device: &mut Device<Self>, now: Instant, firmware: &mut Firmware) -> bool {
        if !device.wants_air(now) {
            return false;
        }
        let callbacks = firmware.callbacks;
        let is_clear = callbacks
            .is_clear
            .is_some_and(|is_clear| is_clear(callbacks.context));
        if let Some(packet) = device.packet(now, is_clear) {
            tom_device::Application::transmit(firmware, packet, None);
        }
        true
    }

    fn memo(device: &Device<Self>, now: Instant) -> Option<[u8; MEMO_LEN]> {
        Some(device.memo(now))
    }
}

impl<L: Kind> AnyDevice for Device<L> {
    fn send(
        &mut self,
        now: Instant,
        message: Outgoing<'_>,
        firmware: &mut Firmware,
    ) -> Result<MessageId, SendError> {
        self.send(now, message, firmware)
    }

    fn receive(&mut self, now: Instant, packet: &mut [u8], snr: i8, firmware: &mut Firmware) {
        self.receive(now, packet, L::source(snr), firmware);
    }

    fn run(&mut self, now: Instant, firmware: &mut Firmware) -> Sleep {
        let sleep = self.run(now, firmware);
        if L::use_air(self, now, firmware) {
            self.run(now, firmware)
        } else {
            sleep
        }
    }

    fn has_storage_failed(&self) -> bool {
        self.has_storage_failed()
    }

    fn time(&self, now: Instant) -> Option<UnixTime> {
        self.time(now)
    }

    fn memo(&self, now: Instant) -> Option<[u8; MEMO_LEN]> {
        L::memo(self, now)
    }

    fn address(&self) -> &PublicKey {
        self.address()
    }
}

/// # Safety
/// As the header says.
unsafe fn start<L: Kind>(
    layout: *mut Layout<L>,
    len: usize,
    config: *const Config<'_>,
    now_ms: u64,
) -> Result<(), Code> {
    const {
        let promised = L::MEMORY + if cfg!(feature = "records") { 1_200 } else { 0 };
        let promised = promised + if usize::BITS > 32 { 512 } else { 0 };
        assert!(cfg!(not(target_os = "none")) || size_of::<Layout<L>>() <= promised);
    }
    if layout.is_null() {
        return Err(Code::Null);
    }
    if len < size_of::<Layout<L>>() || !layout.is_aligned() {
        return Err(Code::Memory);
    }
    // SAFETY: the caller's.
    let config = &unsafe { read_sized(config) }?;
    let (callbacks, on_command) = (config.callbacks, config.on_command);
    if callbacks.transmit.is_none() || callbacks.on_message.is_none() && on_command.is_none() {
        return Err(Code::Null);
    }
    let mut firmware = Firmware {
        callbacks,
        on_command,
    };
    let page = Page::parse(config.page.ok_or(Code::Null)?).ok_or(Code::Page)?;
    let settings = L::settings(config, &page)?;
    let seed = Seed::new(*config.entropy.ok_or(Code::Null)?);
    let mut start = Start::new(
        config.secret.ok_or(Code::Null)?,
        seed,
        Instant::from_millis(now_ms),
    );
    start.time = (config.unix_time > 0).then(|| UnixTime::from_secs(config.unix_time));
    start.owner = Some(page.recipient);
    start.only_owner = config.only_owner != 0;
    #[cfg(feature = "records")]
    // SAFETY: the caller's.
    let records = unsafe { crate::flash::open(config.flash) }?;
    #[cfg(not(feature = "records"))]
    let records = config
        .flash
        .is_null()
        .then_some(Records)
        .ok_or(Code::Unsupported)?;
    // SAFETY: the memory is large enough, aligned, and ours until the next start. Without its mark, no other call
    // enters it meanwhile.
    unsafe {
        let (handle, device, memory) = (
            &raw mut (*layout).handle,
            &raw mut (*layout).device,
            &raw mut (*layout).memory,
        );
        (*handle).mark = 0;
        memory.write(const { Memory::new(Sensor::new()) });
        device.write(Device::start(
            &mut *memory,
            &start,
            &settings,
            records,
            &mut firmware,
        )?);
        handle.write(Handle::new(handle, start.now, firmware, device, L::LINK));
    }
    Ok(())
}

#[cfg(feature = "udp")]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C" fn tom_device_start_udp(
    memory: *mut c_void,
    len: usize,
    config: *const Config<'_>,
    now_ms: u64,
) -> Code {
    // SAFETY: the caller's.
    Code::of(|| unsafe { start::<tom_device::Uplink>(memory.cast(), len, config, now_ms) })
}

#[cfg(feature = "radio")]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C" fn tom_device_start_radio(
    memory: *mut c_void,
    len: usize,
    config: *const Config<'_>,
    now_ms: u64,
) -> Code {
    // SAFETY: the caller's.
    Code::of(|| unsafe { start::<tom_device::Air>(memory.cast(), len, config, now_ms) })
}
