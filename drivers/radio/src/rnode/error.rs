//! Errors. Each text says what happened and what to do about it.

use core::fmt;
use std::io;

/// Why a modem cannot be used. Reopen it to continue.
#[derive(Debug)]
#[non_exhaustive]
pub enum RNodeError {
    /// The port cannot be opened.
    Open(io::Error),
    /// The port has stopped working.
    Lost(io::Error),
    /// Nothing on the port answers as an RNode.
    NoRNode,
    /// The modem did not confirm the setting with this name.
    Unconfirmed(&'static str),
    /// The modem applied a different value for a setting than the one requested.
    Refused {
        /// The setting's name, with its unit.
        setting: &'static str,
        /// The requested value.
        asked: u32,
        /// The value that the modem applied.
        got: u32,
    },
    /// The radio did not start, or has stopped.
    Off,
    /// The modem reported the error with this code.
    Fault(u8),
    /// A packet to send was empty, or had over 254 bytes.
    Length,
    /// Another program is using the port.
    InUse,
    /// The modem runs on saved settings, and would confirm new ones without applying them.
    Tnc,
    /// The modem has stopped answering.
    Silent,
    /// Somebody else has changed the setting with this name.
    Retuned(&'static str),
}

impl fmt::Display for RNodeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Open(why) if why.kind() == io::ErrorKind::PermissionDenied => f.write_str(
                "this user may not open the port; join its group, usually `dialout`, and log in again",
            ),
            Self::Open(why) => write!(
                f,
                "the port does not open ({why}); plug the modem in, and look for its name in /dev/serial/by-id"
            ),
            Self::Lost(why) => write!(f, "the port stopped working ({why}); check the cable"),
            Self::NoRNode => f.write_str(
                "no RNode answers; check the port, end other programs that use it, or install the firmware with \
                 `rnodeconf --autoinstall`",
            ),
            Self::Unconfirmed(setting) => write!(
                f,
                "the modem does not confirm its {setting}; update it with `rnodeconf --update`"
            ),
            Self::Refused {
                setting,
                asked,
                got,
            } => write!(
                f,
                "the modem's {setting} is {got} instead of {asked}; choose a value that it supports"
            ),
            Self::Off => f.write_str(
                "the modem's radio is off; if that lasts, check its power supply and `rnodeconf --info`",
            ),
            Self::Fault(code) => write!(
                f,
                "the modem reports hardware error {code}; check its power supply and antenna, and replug it"
            ),
            Self::Length => f.write_str("a packet holds 1 to 254 bytes"),
            Self::InUse => f.write_str("the port is in use; end the other program or node that has it"),
            Self::Tnc => f.write_str(
                "the modem is in TNC mode, and keeps to its saved settings; switch it with `rnodeconf --normal`",
            ),
            Self::Silent => f.write_str(
                "the modem has stopped answering; replug it, or disconnect what uses it over Bluetooth or Wi-Fi",
            ),
            Self::Retuned(setting) => write!(f, "another program has changed the modem's {setting}; end that program"),
        }
    }
}

impl core::error::Error for RNodeError {}
