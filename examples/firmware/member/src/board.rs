//! The emulated board: its arena, its page of settings, and a timer and executor for embassy.
#![expect(
    unsafe_code,
    reason = "an allocator, a time driver and a page of flash"
)]

use core::pin::pin;
use core::task::{Context, Waker};

use cortex_m_semihosting::{debug, hprintln};
use embedded_alloc::LlffHeap;
use tom_device::Page;

use crate::clock;

/// The node takes its tables from this at the start, and nothing later. A report borrows a few bytes.
const ARENA_LEN: usize = 221_500;
const PAGE_AT: usize = 0xF_F000;

#[global_allocator]
pub(crate) static ARENA: LlffHeap = LlffHeap::empty();

struct Ticks;

embassy_time_driver::time_driver_impl!(static TICKS: Ticks = Ticks);

impl embassy_time_driver::Driver for Ticks {
    fn now(&self) -> u64 {
        clock::now().as_millis()
    }

    /// [`run`] polls at every tick.
    fn schedule_wake(&self, _: u64, _: &Waker) {}
}

pub(crate) fn start() -> Option<Page> {
    clock::start(cortex_m::Peripherals::take()?.SYST);
    // SAFETY: the peripherals can be taken only once, and nothing has allocated yet. The page is in the flash.
    unsafe {
        embedded_alloc::init!(ARENA, ARENA_LEN);
        Page::parse(&*core::ptr::with_exposed_provenance(PAGE_AT))
    }
}

pub(crate) fn run(work: impl Future) -> ! {
    let mut work = pin!(work);
    loop {
        let _never_ends = work.as_mut().poll(&mut Context::from_waker(Waker::noop()));
        cortex_m::asm::wfi();
    }
}

#[panic_handler]
fn panic(info: &core::panic::PanicInfo<'_>) -> ! {
    hprintln!("{}", info);
    loop {
        debug::exit(debug::EXIT_FAILURE);
    }
}
