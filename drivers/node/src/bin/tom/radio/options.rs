//! `tom node --radio`

use std::path::PathBuf;

use clap::{Args, value_parser};
use tom::{Builder, RNodeSettings};

use crate::WrongInput;

const EU868: RNodeSettings = RNodeSettings::eu868(9);

#[derive(Debug, Args)]
pub(crate) struct RadioArgs {
    /// Use the RNode on this serial port, and hand messages on between LoRa and the other links
    #[arg(long, value_name = "PORT")]
    radio: Option<PathBuf>,
    /// The spreading factor, 7 to 12. Each step reaches farther and nearly doubles the airtime
    #[arg(long, requires = "radio", default_value_t = EU868.spreading, value_parser = value_parser!(u8).range(7..=12))]
    sf: u8,
    /// The share of any hour that the radio may transmit, as the law allows: 1%, 10% or none
    #[arg(long, requires = "radio", value_name = "SHARE", default_value = "1%", value_parser = duty)]
    duty: u16,
    /// The radio's frequency. The defaults are meant for Europe; look up your country's rules [default: 868.3]
    #[arg(long, requires = "radio", value_name = "MHZ", value_parser = megahertz)]
    frequency: Option<u32>,
    /// The radio's bandwidth
    #[arg(long, requires = "radio", value_name = "KHZ", default_value = "125", value_parser = kilohertz)]
    bandwidth: u32,
    /// The radio's power
    #[arg(long, requires = "radio", value_name = "DBM", default_value_t = EU868.power, value_parser = value_parser!(u8).range(..=37))]
    power: u8,
}

impl RadioArgs {
    fn settings(&self) -> RNodeSettings {
        let mut it = RNodeSettings::eu868(self.sf);
        it.frequency = self.frequency.unwrap_or(it.frequency);
        (it.bandwidth, it.power, it.duty) = (self.bandwidth, self.power, self.duty);
        it
    }

    /// Whoever goes beyond the limits of the default frequency has to name one.
    pub(crate) fn check(&self) -> Result<(), WrongInput> {
        let beyond = self.duty > EU868.duty || self.power > EU868.power || self.bandwidth > 500_000;
        if beyond && self.frequency.is_none() {
            return Err(WrongInput(
                "the default frequency allows 1%, 14 dBm and 500 kHz at most; name one that allows more where you \
                 are, such as --frequency 869.525 for 10% in Europe"
                    .into(),
            ));
        }
        let checked = self.settings().mesh().check();
        checked.map_err(|why| WrongInput(format!("{why}; change --sf, --bandwidth or --duty")))
    }

    pub(crate) fn apply(&self, builder: Builder) -> Builder {
        match &self.radio {
            Some(port) => builder.radio(port, self.settings()),
            None => builder,
        }
    }
}

/// Reads a decimal number in units of its last allowed place.
fn scaled(text: &str, places: usize) -> Option<u32> {
    let (whole, part) = text.split_once('.').unwrap_or((text, ""));
    (part.len() <= places).then_some(())?;
    format!("{whole}{part:0<places$}").parse().ok()
}

fn duty(text: &str) -> Result<u16, &'static str> {
    let share = match text {
        "none" => Some(1_000),
        _ => text
            .strip_suffix('%')
            .and_then(|percent| scaled(percent, 1)),
    };
    let share = share.and_then(|share| u16::try_from(share).ok());
    let share = share.filter(|share| (1..=1_000).contains(share));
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
