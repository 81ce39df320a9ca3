//! The methods of release 0.1, which take the engine's deprecated types.
#![expect(deprecated, reason = "this is the deprecated layer")]

use tom_core::Config;
use tom_core::input::Input;
use tom_core::output::Output;
use tom_core::storage::Limits;
use tom_core::time::{Instant, UnixTime};

use crate::{Entry, Header, Recorder, What};

impl Recorder {
    /// The first line of a tape, like [`Self::header_for`].
    #[deprecated = "use `header_for`"]
    #[must_use]
    pub fn header(config: &Config, limits: &Limits, started: UnixTime) -> Header {
        Self::header_for(&(*config).into(), &(*limits).into(), started)
    }

    /// The entry for an input, like [`Self::input_entry`].
    #[deprecated = "use `input_entry`"]
    pub fn input(&mut self, now: Instant, input: &Input<'_>) -> Entry {
        let copy = match *input {
            Input::Datagram { link, ref bytes } => Input::Datagram {
                link,
                bytes: &mut bytes.to_vec(),
            },
            Input::Reseed(_) => return self.at(now, What::Reseed),
            Input::Tick => Input::Tick,
            Input::Link(event) => Input::Link(event),
            Input::Command(command) => Input::Command(command),
            Input::Sent { ticket, result } => Input::Sent { ticket, result },
            Input::Clock { unix, error } => Input::Clock { unix, error },
            Input::Taken(id) => Input::Taken(id),
            Input::Restored(record) => Input::Restored(record),
            Input::Persisted { key, version, ok } => Input::Persisted { key, version, ok },
        };
        self.input_entry(now, &copy.into())
    }

    /// The entry for an output, like [`Self::output_entry`].
    #[deprecated = "use `output_entry`"]
    pub fn output(&mut self, now: Instant, output: &Output<'_>) -> Option<Entry> {
        self.output_entry(now, &output.clone().into())
    }
}

#[cfg(feature = "transcripts")]
impl<K: tom_core::identity::Keys> crate::transcript::Alone<K> {
    /// Feeds an input, like [`Self::play`].
    #[deprecated = "use `play`"]
    pub fn feed(&mut self, now: Instant, input: &tom_core::tape::Owned) {
        self.play(now, &input.clone().into());
    }
}
