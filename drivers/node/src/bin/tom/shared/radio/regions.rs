//! What the licence-free bands allow. `drivers/radio/README.md` names the sources.

use std::ops::Range;

use clap::ValueEnum;
use tom::RNodeSettings;

use super::{MILLIONTHS, THOUSANDTHS, decimal};

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
#[value(rename_all = "UPPER")]
pub(super) enum Region {
    /// Europe, 863 to 870 MHz
    Eu868,
    /// Europe, 433 MHz
    Eu433,
    /// The United States and Canada
    Us915,
    /// Australia and New Zealand
    Au915,
    /// Japan and much of South-East Asia
    As923,
    /// India
    In865,
}

/// A range of frequencies with one set of limits.
struct Band {
    hz: Range<u32>,
    max_power_dbm: u8,
    /// In thousandths of any hour.
    max_duty: u16,
}

impl Band {
    const fn new(khz: Range<u32>, max_power_dbm: u8, max_duty: u16) -> Self {
        Self {
            hz: 1_000 * khz.start..1_000 * khz.end,
            max_power_dbm,
            max_duty,
        }
    }

    fn in_words(&self) -> String {
        let low = decimal(self.hz.start.into(), MILLIONTHS);
        let high = decimal(self.hz.end.into(), MILLIONTHS);
        format!("{low} to {high} MHz")
    }
}

struct Rules {
    /// The default channel's frequency, and its spreading factor.
    channel_khz: u32,
    spreading: u8,
    bands: &'static [Band],
    /// Where it is 500, a narrower channel would have to hop, which an RNode cannot.
    least_bandwidth_khz: u32,
    /// How long one packet may last.
    dwell_ms: Option<u16>,
}

const EU868: Rules = Rules {
    channel_khz: 868_300,
    spreading: 9,
    bands: &[
        Band::new(863_000..865_000, 14, 1),
        Band::new(865_000..868_600, 14, 10),
        Band::new(868_700..869_200, 14, 1),
        Band::new(869_400..869_650, 27, 100),
        Band::new(869_700..870_000, 14, 10),
    ],
    least_bandwidth_khz: 0,
    dwell_ms: None,
};

const EU433: Rules = Rules {
    channel_khz: 433_175,
    spreading: 9,
    bands: &[Band::new(433_050..434_000, 10, 100)],
    least_bandwidth_khz: 0,
    dwell_ms: None,
};

const US915: Rules = Rules {
    channel_khz: 915_000,
    spreading: 9,
    bands: &[Band::new(902_000..928_000, 30, 1_000)],
    least_bandwidth_khz: 500,
    dwell_ms: None,
};

const AU915: Rules = Rules {
    channel_khz: 921_500,
    spreading: 9,
    bands: &[Band::new(915_000..928_000, 30, 1_000)],
    least_bandwidth_khz: 500,
    dwell_ms: None,
};

const AS923: Rules = Rules {
    channel_khz: 923_200,
    spreading: 7,
    bands: &[Band::new(923_000..923_500, 13, 10)],
    least_bandwidth_khz: 0,
    dwell_ms: Some(400),
};

const IN865: Rules = Rules {
    channel_khz: 866_000,
    spreading: 9,
    bands: &[Band::new(865_000..867_000, 30, 10)],
    least_bandwidth_khz: 0,
    dwell_ms: None,
};

impl Region {
    pub(super) fn name(self) -> String {
        format!("{self:?}").to_uppercase()
    }

    const fn rules(self) -> Rules {
        match self {
            Self::Eu868 => EU868,
            Self::Eu433 => EU433,
            Self::Us915 => US915,
            Self::Au915 => AU915,
            Self::As923 => AS923,
            Self::In865 => IN865,
        }
    }

    /// Its settings at this frequency, or on its default channel. The power stays within what every modem has.
    pub(super) fn settings(self, frequency: Option<u32>) -> RNodeSettings {
        let rules = self.rules();
        let mut settings = RNodeSettings::eu868(rules.spreading);
        settings.frequency = frequency.unwrap_or(1_000 * rules.channel_khz);
        settings.bandwidth = settings.bandwidth.max(1_000 * rules.least_bandwidth_khz);
        settings.dwell = rules.dwell_ms;
        if let Some(band) = self.band(settings.frequency) {
            settings.power = settings.power.min(band.max_power_dbm);
            settings.duty = band.max_duty;
        }
        settings
    }

    fn band(self, frequency: u32) -> Option<&'static Band> {
        let mut bands = self.rules().bands.iter();
        bands.find(|band| band.hz.contains(&frequency))
    }

    /// Says which rule these settings break.
    pub(super) fn check(self, settings: &RNodeSettings) -> Result<(), String> {
        let name = self.name();
        let rules = self.rules();
        let Some(band) = self.band(settings.frequency) else {
            let bands: Vec<_> = rules.bands.iter().map(Band::in_words).collect();
            return Err(format!("{name} allows only {}", bands.join(", ")));
        };
        // The channel lies evenly around its frequency, so the nearer edge of the band limits it.
        let room_below = settings.frequency - band.hz.start;
        let room_above = band.hz.end - settings.frequency;
        let widest = 2 * room_below.min(room_above);
        let limit = if settings.bandwidth > widest {
            format!(
                "at most {} kHz around this frequency",
                decimal(widest.into(), THOUSANDTHS)
            )
        } else if settings.bandwidth < 1_000 * rules.least_bandwidth_khz {
            format!("no channel under {} kHz", rules.least_bandwidth_khz)
        } else if settings.power > band.max_power_dbm {
            format!("at most {} dBm", band.max_power_dbm)
        } else if settings.duty > band.max_duty {
            // A thousandth is a percent's first decimal place.
            format!(
                "a duty cycle of at most {}%",
                decimal(band.max_duty.into(), 1)
            )
        } else {
            return Ok(());
        };
        Err(format!("from {}, {name} allows {limit}", band.in_words()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_defaults_of_every_region_keep_its_rules_and_make_a_mesh() {
        for region in Region::value_variants() {
            let settings = region.settings(None);
            assert_eq!(
                (region.check(&settings), settings.mesh().check()),
                (Ok(()), Ok(())),
                "{region:?}"
            );
        }
    }

    #[test]
    fn a_frequency_brings_the_limits_of_its_band() {
        let duties = [864_000_000, 868_300_000, 869_000_000, 869_525_000];
        assert_eq!(
            duties.map(|hz| Region::Eu868.settings(Some(hz)).duty),
            [1, 10, 1, 100]
        );
        let mut wide = Region::Eu868.settings(Some(869_525_000));
        wide.bandwidth = 500_000;
        let refusal =
            "from 869.4 to 869.65 MHz, EU868 allows at most 250 kHz around this frequency";
        assert_eq!(Region::Eu868.check(&wide), Err(refusal.into()));
        let refusal = "US915 allows only 902 to 928 MHz";
        assert_eq!(Region::Us915.check(&wide), Err(refusal.into()));
    }
}
