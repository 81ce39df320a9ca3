//! The value of `--carrier`.

use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;

use tom::Carrier;
use tom::local_api::carrier::Description;
use tom_host::duration;

use crate::shared::WrongInput;

const FORMS: &str = "write serial:DEVICE,BAUD or 'exec:PROGRAM ARGUMENTS' or stdio";
const OPTIONS: &str =
    "peer=ADDRESS, speed=BYTES_PER_SECOND, round-trip=DURATION, metered, bus[=BYTES] and gateway";
/// A start bit, eight data bits and a stop bit.
const BITS_PER_BYTE: u32 = 10;

/// Where a carrier's bytes go.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Device {
    Serial { path: PathBuf, baud: u32 },
    Program(Vec<String>),
    Stdio,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Choice {
    pub(crate) device: Device,
    pub(super) carrier: Carrier,
    is_bus: bool,
}

impl FromStr for Choice {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (head, rest) = text.split_once(':').unwrap_or((text, ""));
        let (kind, options) = head.split_once(',').unwrap_or((head, ""));
        let mut description = Description::default();
        let device = match kind {
            "serial" => serial(rest, &mut description)?,
            "exec" => program(rest)?,
            "stdio" if rest.is_empty() => Device::Stdio,
            _ => return Err(FORMS.into()),
        };
        add_options(options, &mut description)?;
        Ok(Self {
            device,
            carrier: description.carrier().map_err(|WrongInput(why)| why)?,
            is_bus: description.bus.is_some(),
        })
    }
}

impl fmt::Display for Device {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Serial { path, baud } => write!(f, "serial:{},{baud}", path.display()),
            Self::Program(words) => write!(f, "exec:{}", words.join(" ")),
            Self::Stdio => f.write_str("stdio"),
        }
    }
}

/// Refuses carriers that do not go together.
pub(crate) fn check(all: &[Choice]) -> Result<(), WrongInput> {
    if all.iter().filter(|choice| choice.is_bus).count() > 1 {
        return Err(WrongInput("a node can be on only one bus".into()));
    }
    for (at, choice) in all.iter().enumerate() {
        let device = &choice.device;
        if all[..at].iter().any(|earlier| earlier.device == *device) {
            return Err(WrongInput(format!("--carrier {device} is given twice")));
        }
    }
    Ok(())
}

/// Reads options that are separated by commas.
pub(crate) fn describe(options: &str) -> Result<Description, String> {
    let mut description = Description::default();
    add_options(options, &mut description)?;
    Ok(description)
}

fn add_options(options: &str, to: &mut Description) -> Result<(), String> {
    for option in options.split_terminator(',') {
        match (option, option.split_once('=')) {
            ("metered", _) => to.metered = true,
            ("gateway", _) => to.gateway = true,
            ("bus", _) => to.bus = Some(u8::MAX),
            (_, Some(("bus", longest))) => {
                let wrong = "a bus has packets of at most 255 bytes, as in bus=64";
                to.bus = Some(longest.parse().or(Err(wrong))?);
            }
            (_, Some(("speed", speed))) => {
                let wrong = "a speed is a number of bytes per second, as in speed=960";
                to.bytes_per_s = Some(speed.parse().or(Err(wrong))?);
            }
            (_, Some(("round-trip", time))) => {
                let time = duration::parse(time).map_err(|how| format!("round-trip: {how}"))?;
                to.round_trip_ms = Some(u64::try_from(time.as_millis()).unwrap_or(u64::MAX));
            }
            (_, Some(("peer", address))) => to.peer = Some(address.into()),
            _ => {
                return Err(format!(
                    "`{option}` is no option of a carrier; these are {OPTIONS}"
                ));
            }
        }
    }
    Ok(())
}

/// Reads `DEVICE,BAUD[,OPTION...]`.
fn serial(text: &str, description: &mut Description) -> Result<Device, String> {
    let (path, rest) = text.split_once(',').unwrap_or((text, ""));
    let (baud, options) = rest.split_once(',').unwrap_or((rest, ""));
    let baud = baud.parse().unwrap_or(0);
    if path.is_empty() || baud < BITS_PER_BYTE {
        return Err("name the device and its baud rate, as in serial:/dev/ttyUSB0,9600".into());
    }
    add_options(options, description)?;
    description.bytes_per_s.get_or_insert(baud / BITS_PER_BYTE);
    let path = path.into();
    Ok(Device::Serial { path, baud })
}

/// Splits words as a shell does, but runs none.
fn program(text: &str) -> Result<Device, String> {
    let words = shell_words::split(text).or(Err("the program's line lacks a closing quote"))?;
    if words.is_empty() {
        return Err("name a program, as in 'exec:ssh HOST tom attach'".into());
    }
    Ok(Device::Program(words))
}

#[cfg(test)]
mod tests {
    use tom::Span;

    use super::*;

    fn read(text: &str) -> (String, Carrier) {
        let choice: Choice = text.parse().unwrap();
        (choice.device.to_string(), choice.carrier)
    }

    #[test]
    fn a_serial_line_has_a_tenth_of_its_baud_rate_unless_it_says_otherwise() {
        let plain = Carrier::bytes().speed(960, Span::from_millis(100));
        assert_eq!(read("serial:COM3,9600"), ("serial:COM3,9600".into(), plain));
        let modem = Carrier::bytes().speed(30, Span::from_secs(600)).metered();
        let text = "serial:/dev/by-path/0:1.2,19200,speed=30,round-trip=10min,metered";
        assert_eq!(
            read(text),
            ("serial:/dev/by-path/0:1.2,19200".into(), modem)
        );
        assert_eq!(read(&text.replace("10min", "10m")), read(text));
        let bus = Carrier::bus(64).speed(960, Span::from_millis(100));
        assert_eq!(read("serial:COM3,9600,bus=64,gateway").1, bus.gateway());
    }

    #[test]
    fn the_options_of_a_program_come_before_its_words() {
        let choice: Choice = "exec,speed=5000,round-trip=2s:socat - 'TCP:a b,c'"
            .parse()
            .unwrap();
        let words = ["socat", "-", "TCP:a b,c"].map(String::from);
        assert_eq!(choice.device, Device::Program(words.into()));
        assert_eq!(
            choice.carrier,
            Carrier::bytes().speed(5_000, Span::from_secs(2))
        );
    }

    #[test]
    fn each_mistake_is_named() {
        for (text, hint) in [
            ("/dev/ttyUSB0", "write serial:"),
            ("/dev/ttyUSB0,9600", "write serial:"),
            ("stdio:x", "write serial:"),
            ("serial:/dev/ttyUSB0", "baud rate"),
            ("serial:,9600", "baud rate"),
            ("serial:COM3,9600,fast", "`fast` is no option"),
            ("serial:COM3,9600,bus=300", "at most 255"),
            ("serial:COM3,9600,round-trip=3", "such as 250ms"),
            ("serial:COM3,9600,speed=1k", "bytes per second"),
            ("serial:COM3,9600,peer=Ann", "address"),
            ("serial:COM3,9600,gateway", "bus"),
            ("stdio,round-trip=1s", "needs a speed"),
            ("stdio,metered", "speed"),
            ("exec:", "name a program"),
            ("exec:ssh 'host", "closing quote"),
        ] {
            let error = text.parse::<Choice>().unwrap_err();
            assert!(error.contains(hint), "{text}: {error}");
        }
    }
}
