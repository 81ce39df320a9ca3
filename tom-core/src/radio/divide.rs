//! Division of 64-bit numbers. The compiler's routine for it takes 900 bytes of a microcontroller's flash, and the
//! radio divides too rarely to need its speed.

/// The quotient and the remainder. The divisor is from 1 to 2^63.
#[cfg_attr(not(target_pointer_width = "64"), inline(never))]
pub(super) fn div_rem(dividend: u64, divisor: u64) -> (u64, u64) {
    if cfg!(target_pointer_width = "64") {
        (dividend / divisor, dividend % divisor)
    } else {
        long_division(dividend, divisor)
    }
}

/// The quotient, rounded down.
pub(super) fn div(dividend: u64, divisor: u64) -> u64 {
    div_rem(dividend, divisor).0
}

/// Binary restoring division (Warren, Hacker's Delight, 9-4). The quotient moves in as the dividend moves out.
fn long_division(dividend: u64, divisor: u64) -> (u64, u64) {
    let (mut bits, mut remainder) = (dividend, 0);
    for _ in 0..u64::BITS {
        remainder = remainder << 1 | bits >> 63;
        bits <<= 1;
        if remainder >= divisor {
            remainder -= divisor;
            bits |= 1;
        }
    }
    (bits, remainder)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::long_division;

    proptest! {
        #[test]
        fn long_division_agrees_with_the_compiler(dividend: u64, wide in 1..=1_u64 << 63, shift in 0..64_u32) {
            let divisor = (wide >> shift).max(1);
            prop_assert_eq!(long_division(dividend, divisor), (dividend / divisor, dividend % divisor));
        }
    }
}
