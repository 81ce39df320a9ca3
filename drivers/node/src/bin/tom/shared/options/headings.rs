//! The headings of the longer lists of options.

// A command's own options have no heading, so clap lists them before these.
pub(crate) const JOINING: &str = "Joining the network";
pub(crate) const LINKS: &str = "Links";
pub(crate) const CARRIERS: &str = "Serial lines and pipes";
pub(crate) const PRIVACY: &str = "Privacy";
#[cfg(feature = "radio")]
pub(crate) const RADIO: &str = "Radio";
pub(crate) const MONITORING: &str = "Monitoring and control";
pub(crate) const GLOBAL: &str = "Global options";
