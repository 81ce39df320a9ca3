//! The C library for firmware. `include/tom_device.h` documents it, and says what each pointer must point to.
#![cfg_attr(not(test), no_std)]

mod calls;
#[cfg(feature = "records")]
mod flash;
mod handle;
mod pages;
mod start;
mod structs;
#[cfg(test)]
mod tests;

// Every archive is built to abort, also the one for a PC. Tests unwind, and have the handler of `std`.
#[cfg(panic = "abort")]
#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    unsafe extern "C" {
        safe fn tom_device_panic();
    }
    tom_device_panic();
    loop {
        core::hint::spin_loop();
    }
}
