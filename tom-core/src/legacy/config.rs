//! The settings of release 0.1.

#[cfg(feature = "open")]
use super::open::Open;
use crate::config::{Profile, Settings};
use crate::time::Span;

closed_struct! {
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    Config => config::Settings {
        profile: Profile,
        skew: Span,
        max_envelope: u32,
        durable: bool,
        seal_opens_per_second: u32,
        retry_first: Span,
        retry_max: Span,
        taken_wait: Span,
        ask_wait: Span,
        hold_max: Span,
        #[cfg(feature = "open")]
        open: Option<Open>,
        #[cfg(feature = "open")]
        tell_seen: bool,
    }
}

impl From<Settings> for Config {
    fn from(new: Settings) -> Self {
        Self {
            profile: new.profile,
            skew: new.skew,
            max_envelope: new.max_envelope,
            durable: new.durable,
            seal_opens_per_second: new.seal_opens_per_second,
            retry_first: new.retry_first,
            retry_max: new.retry_max,
            taken_wait: new.taken_wait,
            ask_wait: new.ask_wait,
            hold_max: new.hold_max,
            #[cfg(feature = "open")]
            open: new.open.map(Into::into),
            #[cfg(feature = "open")]
            tell_seen: new.tell_seen,
        }
    }
}

impl From<Config> for Settings {
    #[allow(clippy::needless_update, reason = "the successor may gain fields")]
    fn from(old: Config) -> Self {
        Self {
            profile: old.profile,
            skew: old.skew,
            max_envelope: old.max_envelope,
            durable: old.durable,
            seal_opens_per_second: old.seal_opens_per_second,
            retry_first: old.retry_first,
            retry_max: old.retry_max,
            taken_wait: old.taken_wait,
            ask_wait: old.ask_wait,
            hold_max: old.hold_max,
            #[cfg(feature = "open")]
            open: old.open.map(Into::into),
            #[cfg(feature = "open")]
            tell_seen: old.tell_seen,
            #[cfg(feature = "open")]
            traversal: None,
            ..Self::default()
        }
    }
}

impl Default for Config {
    fn default() -> Self {
        Settings::default().into()
    }
}

impl Config {
    /// See [`Settings::leaf`].
    #[must_use]
    pub fn leaf() -> Self {
        Settings::leaf().into()
    }

    /// See [`Settings::relay_mcu`].
    #[must_use]
    pub fn relay_mcu() -> Self {
        Settings::relay_mcu().into()
    }

    /// See [`Settings::max_lifetime`].
    #[must_use]
    pub fn max_lifetime(&self) -> Span {
        Settings::from(*self).max_lifetime()
    }
}
