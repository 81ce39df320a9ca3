//! The options of `tom node --radio`, and the check that they keep a region's rules.

use std::path::PathBuf;

use clap::{Args, value_parser};
use tom::{Builder, RNodeSettings};
use tom_core::radio::MeshError;

use super::regions::Region;
use super::{MILLIONTHS, decimal};
use crate::shared::WrongInput;
use crate::shared::options::headings;

/// Duty cycles, in thousandths: no limit, and the 1 % that a radio without a region keeps to.
const ALWAYS: u16 = 1_000;
const CAUTIOUS_DUTY: u16 = 10;

#[derive(Debug, Args)]
pub(crate) struct RadioArgs {
    /// Use the RNode on this serial port, and hand messages on between LoRa and the other links
    #[arg(long, value_name = "PORT", help_heading = headings::RADIO)]
    radio: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) channel: ChannelArgs,
}

// Each command that has these has a `--radio` of its own.
#[derive(Debug, Args)]
pub(crate) struct ChannelArgs {
    /// Where the radio is. It sets frequency, power, duty cycle and dwell time, and refuses what is beyond the limits
    /// there. Without it, the defaults are those of EU868
    #[arg(long, requires = "radio", ignore_case = true, help_heading = headings::RADIO)]
    region: Option<Region>,
    /// The spreading factor, 7 to 12. Each step reaches farther and nearly doubles the airtime [default: 9; in AS923, 7]
    #[arg(long, requires = "radio", value_parser = value_parser!(u8).range(7..=12))]
    #[arg(help_heading = headings::RADIO)]
    sf: Option<u8>,
    /// The share of any hour that the radio may transmit: 1%, 10% or none [default: the region's, or 1%]
    #[arg(long, requires = "radio", value_name = "SHARE", value_parser = duty)]
    #[arg(help_heading = headings::RADIO)]
    duty: Option<u16>,
    /// The radio's frequency [default: the region's, or 868.3]
    #[arg(long, requires = "radio", value_name = "MHZ", value_parser = megahertz)]
    #[arg(help_heading = headings::RADIO)]
    frequency: Option<u32>,
    /// The radio's bandwidth [default: the region's, or 125]
    #[arg(long, requires = "radio", value_name = "KHZ", value_parser = kilohertz)]
    #[arg(help_heading = headings::RADIO)]
    bandwidth: Option<u32>,
    /// The radio's power [default: 14, or less if the region demands it]
    #[arg(long, requires = "radio", value_name = "DBM", value_parser = value_parser!(u8).range(..=37))]
    #[arg(help_heading = headings::RADIO)]
    power: Option<u8>,
}

impl ChannelArgs {
    pub(crate) fn settings(&self) -> RNodeSettings {
        let mut settings = self
            .region
            .unwrap_or(Region::Eu868)
            .settings(self.frequency);
        let most_duty = if self.region.is_some() {
            settings.duty
        } else {
            settings.duty.min(CAUTIOUS_DUTY)
        };
        settings.duty = self.duty.unwrap_or(most_duty);
        settings.spreading = self.sf.unwrap_or(settings.spreading);
        settings.bandwidth = self.bandwidth.unwrap_or(settings.bandwidth);
        settings.power = self.power.unwrap_or(settings.power);
        settings
    }

    /// A frequency without a region is the user's own affair.
    pub(crate) fn check(&self) -> Result<(), WrongInput> {
        let settings = self.settings();
        match (self.region, self.frequency) {
            (Some(region), _) => region.check(&settings).map_err(WrongInput)?,
            (None, None) => Region::Eu868.check(&settings).map_err(|why| {
                WrongInput(format!("{why}; name your --region, or a band that allows more, such as --frequency 869.525 for 10%"))
            })?,
            (None, Some(_)) => {}
        }
        settings
            .mesh()
            .check()
            .map_err(|why| match (why, settings.dwell) {
                (MeshError::Packet, Some(ms)) => {
                    WrongInput(format!("a packet may last only {ms} ms there; lower --sf"))
                }
                _ => WrongInput(format!("{why}; change --sf, --bandwidth or --duty")),
            })
    }

    /// What a radio without a region is about to do.
    pub(crate) fn assumption(&self) -> Option<String> {
        if self.region.is_some() {
            return None;
        }
        let settings = self.settings();
        let megahertz = decimal(settings.frequency.into(), MILLIONTHS);
        let assumed = match Region::Eu868.check(&settings) {
            Ok(()) => "assumes the region EU868 (Europe)".to_owned(),
            Err(why) => format!("keeps no region's rules ({why})"),
        };
        Some(format!(
            "the radio will transmit on {megahertz} MHz, and {assumed}; say where it is with --region"
        ))
    }
}

impl RadioArgs {
    pub(crate) fn assumption(&self) -> Option<String> {
        self.radio.as_ref().and_then(|_| self.channel.assumption())
    }

    pub(crate) fn apply(&self, builder: Builder) -> Builder {
        match &self.radio {
            Some(port) => builder
                .radio(port, self.channel.settings())
                .wait_for_radio(true),
            None => builder,
        }
    }
}

/// Reads a decimal number in units of its last allowed place.
fn scaled(text: &str, places: usize) -> Option<u32> {
    let (whole, part) = text.split_once('.').unwrap_or((text, ""));
    if part.len() > places {
        return None;
    }
    format!("{whole}{part:0<places$}").parse().ok()
}

fn duty(text: &str) -> Result<u16, &'static str> {
    let share = match text {
        "none" => Some(ALWAYS.into()),
        _ => text
            .strip_suffix('%')
            .and_then(|percent| scaled(percent, 1)),
    };
    let share = share.and_then(|share| u16::try_from(share).ok());
    let share = share.filter(|share| (1..=ALWAYS).contains(share));
    share.ok_or("write a share from 0.1% to 100%, or `none`")
}

fn megahertz(text: &str) -> Result<u32, &'static str> {
    let hz = scaled(text, 6).filter(|hz| (137_000_000..=3_000_000_000).contains(hz));
    hz.ok_or("write 137 to 3000 MHz without the unit, such as 869.525")
}

fn kilohertz(text: &str) -> Result<u32, &'static str> {
    let hz = scaled(text, 3).filter(|hz| (7_800..=1_625_000).contains(hz));
    hz.ok_or("write 7.8 to 1625 kHz without the unit, such as 125")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_and_frequencies_are_read_exactly_or_refused() {
        let shares = ["0.1%", "1%", "10%", "none"].map(duty);
        assert_eq!(shares, [1, 10, 100, 1_000].map(Ok));
        for wrong in ["1", "0%", "%", "0.05%", "101%", "-1%", "1.-%"] {
            assert!(duty(wrong).is_err(), "{wrong}");
        }
        assert_eq!(megahertz("869.525"), Ok(869_525_000));
        assert!(megahertz("869525000").is_err());
        assert_eq!(kilohertz("62.5"), Ok(62_500));
    }
}
