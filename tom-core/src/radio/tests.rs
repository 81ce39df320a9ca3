use proptest::prelude::*;

use super::budget::{Budget, Lane};
use super::*;

/// Airtimes of 16, 64 and 255 bytes on the air, by the formula of AN1200.13 and rounded up.
#[test]
fn airtime_is_what_semtech_computes() {
    for (lora, times) in [
        (Lora::sf(7), [52, 119, 400]),
        (Lora::sf(9), [165, 391, 1_251]),
        (Lora::sf(11), [660, 1_561, 5_002]),
        (Lora::sf(12), [1_319, 2_794, 9_020]),
        (
            Lora::sf(11).bandwidth(250_000).preamble(16),
            [355, 723, 2_157],
        ),
    ] {
        assert_eq!(
            [15, 63, 254].map(|len| Medium::Lora(lora).airtime(len).as_millis()),
            times
        );
    }
}

/// Spec RAD-34.
#[test]
fn the_channel_has_a_valid_key_that_came_from_a_hash() {
    assert_eq!(
        PublicKey::from_bytes(Tom1::sha256(&[b"tom-channel", &[1]])),
        Ok(CHANNEL)
    );
}

#[test]
fn settings_that_cannot_work_are_refused() {
    let build = |settings| {
        SmallMesh::<Tom1>::new(&CHANNEL, settings, &Seed::new([1; 32]), Instant::ZERO).err()
    };
    assert_eq!(build(MeshSettings::lora(6)), Some(MeshError::Medium));
    assert_eq!(build(MeshSettings::line(0, 99)), Some(MeshError::Medium));
    assert_eq!(
        build(MeshSettings::lora(9).packet(31)),
        Some(MeshError::Packet)
    );
    assert_eq!(build(MeshSettings::lora(9).duty(0)), Some(MeshError::Duty));
    assert_eq!(
        build(MeshSettings::lora(12).packet(255).duty(1)),
        Some(MeshError::Duty)
    );
    assert_eq!(
        build(MeshSettings::lora(9).gateway(true)),
        Some(MeshError::Guests)
    );
    assert_eq!(build(MeshSettings::lora(12).duty(1)), None);
}

proptest! {
    /// Spec RAD-10.
    #[test]
    fn no_hour_holds_more_than_its_share(
        duty in prop::sample::select(&[10_u16, 100, 500][..]),
        packets in prop::collection::vec((0..200_000_u64, 1..20_000_u64, any::<bool>()), 200),
    ) {
        let (mut budget, mut now, mut sent) = (Budget::new(duty, Instant::ZERO), 0, std::vec::Vec::new());
        for (pause, ms, message) in packets {
            let (air, lane) = (Span::from_millis(ms), if message { Lane::Messages } else { Lane::Answers });
            let start = budget.when(air, lane).as_millis().max(now + pause);
            budget.spend(Instant::from_millis(start), air, lane);
            now = start + ms;
            sent.push((start, now, message));
            let within = |(from, until, _): &(u64, u64, bool)| until.saturating_sub(*from.max(&now.saturating_sub(3_600_000)));
            prop_assert!(sent.iter().map(within).sum::<u64>() <= 3_600 * u64::from(duty));
            prop_assert!(sent.iter().filter(|it| it.2).map(within).sum::<u64>() <= 2_880 * u64::from(duty));
        }
    }
}
