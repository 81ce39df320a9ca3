//! A `memmove` that copies byte by byte. The compiler's own takes 1.5 kB of flash, and a leaf moves each message only
//! once or twice, beside cryptography that takes far longer.
#![expect(unsafe_code, reason = "a function that the compiler calls")]

/// # Safety
/// `from` must be readable and `to` writable for `len` bytes. They may overlap.
#[unsafe(no_mangle)]
unsafe extern "C" fn __aeabi_memmove(to: *mut u8, from: *const u8, len: usize) {
    for step in 0..len {
        let at = if to.cast_const() < from {
            step
        } else {
            len - 1 - step
        };
        // SAFETY: `at` is below `len`. A volatile write keeps the compiler from making a call to `memmove` of this loop.
        unsafe { to.add(at).write_volatile(from.add(at).read()) };
    }
}

/// The variant for aligned memory.
///
/// # Safety
/// As above.
#[unsafe(no_mangle)]
unsafe extern "C" fn __aeabi_memmove8(to: *mut u8, from: *const u8, len: usize) {
    // SAFETY: the caller's.
    unsafe { __aeabi_memmove(to, from, len) }
}
