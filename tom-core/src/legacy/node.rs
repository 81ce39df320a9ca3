//! The node's methods of release 0.1.

use super::config::Config;
use super::input::{Input, Send};
use super::output::{Deadline, Delivery, Output, Record};
use super::report::{self, PathReport, TableUse};
use crate::Node;
use crate::api::{DeliveryId, ShortBuffer, Transmit, Verdict};
use crate::crypto::{Suite, Tom1};
use crate::entropy::Seed;
use crate::error::{ConfigError, Refusal};
use crate::identity::Keys;
use crate::storage::Storage;
use crate::time::Instant;
use crate::wire::MessageId;

impl<S: Storage, K: Keys> Node<S, K, Tom1> {
    /// See [`Self::with_settings`].
    #[deprecated = "use `with_settings`"]
    pub fn new(
        storage: S,
        keys: K,
        config: Config,
        seed: Seed,
        now: Instant,
    ) -> Result<Self, ConfigError> {
        Self::with_settings(storage, keys, config.into(), seed, now)
    }
}

impl<S: Storage, K: Keys, C: Suite> Node<S, K, C> {
    /// See [`Self::build`].
    #[deprecated = "use `build`"]
    pub fn with_suite(
        storage: S,
        keys: K,
        config: Config,
        seed: Seed,
        now: Instant,
    ) -> Result<Self, ConfigError> {
        Self::build(storage, keys, config.into(), seed, now)
    }

    /// See [`Self::handle_input`].
    #[deprecated = "use `handle_input`"]
    pub fn handle(&mut self, now: Instant, input: Input<'_>) -> Verdict {
        self.handle_input(now, input.into())
    }

    /// See [`Self::poll_output`]. Skips outputs that release 0.1 cannot express.
    #[deprecated = "use `poll_output`"]
    pub fn poll<'b>(&mut self, buf: &'b mut [u8]) -> Result<Option<Output<'b>>, ShortBuffer> {
        while let Some(output) = self.poll_output(buf)? {
            if let Ok(output) = Output::try_from(output) {
                // A loop cannot return the borrow of one of its rounds, so `buf` is borrowed again.
                let (output, lengths) = replace_bytes(output, &[], &[]);
                let (first, rest) = buf.split_at(lengths.0);
                return Ok(Some(
                    replace_bytes(output, first, rest.split_at(lengths.1).0).0,
                ));
            }
        }
        Ok(None)
    }

    /// See [`Self::next_deadline`].
    #[deprecated = "use `next_deadline`"]
    #[must_use]
    pub fn deadline(&self) -> Option<Deadline> {
        self.next_deadline().map(Into::into)
    }

    /// See [`Self::send_message`].
    #[deprecated = "use `send_message`"]
    pub fn send(&mut self, now: Instant, send: Send<'_>) -> Result<MessageId, Refusal> {
        self.send_message(now, send.into())
    }

    /// See [`Self::confirm`].
    #[deprecated = "use `confirm`"]
    pub fn taken(&mut self, now: Instant, id: DeliveryId) -> Result<(), Refusal> {
        self.confirm(now, id)
    }

    /// See [`Self::settings`].
    #[deprecated = "use `settings`"]
    #[must_use]
    pub const fn config(&self) -> &Config {
        &self.legacy_config
    }

    /// See [`Self::table_usage`].
    #[deprecated = "use `table_usage`"]
    pub fn tables(&self) -> impl Iterator<Item = TableUse> {
        self.table_usage().map(Into::into)
    }

    /// See [`Self::message_path`].
    #[deprecated = "use `message_path`"]
    #[must_use]
    pub fn path(&mut self, id: MessageId) -> Option<PathReport> {
        self.message_path(id).map(Into::into)
    }
}

/// Replaces the slices of an output and returns the lengths of the old ones.
///
/// An output has at most two slices. They lie one after the other at the start of the buffer.
#[inline]
fn replace_bytes<'b>(
    output: Output<'_>,
    bytes: &'b [u8],
    path: &'b [u8],
) -> (Output<'b>, (usize, usize)) {
    match output {
        Output::Transmit(old) => {
            let new = Transmit {
                link: old.link,
                ticket: old.ticket,
                bytes,
            };
            (Output::Transmit(new), (old.bytes.len(), 0))
        }
        Output::Dial { peer, candidates } => {
            let (len, candidates) = (candidates.len(), bytes);
            (Output::Dial { peer, candidates }, (len, 0))
        }
        Output::Heard { payload, neighbour } => {
            let (len, payload) = (payload.len(), bytes);
            (Output::Heard { payload, neighbour }, (len, 0))
        }
        Output::Deliver(old) => {
            let new = Delivery {
                id: old.id,
                from: old.from,
                payload: bytes,
                in_session: old.in_session,
                class: old.class,
                neighbour: old.neighbour,
                declared_path: path,
            };
            let lengths = (old.payload.len(), old.declared_path.len());
            (Output::Deliver(new), lengths)
        }
        Output::Persist(old) => {
            let new = Record {
                key: old.key,
                version: old.version,
                bytes,
            };
            (Output::Persist(new), (old.bytes.len(), 0))
        }
        Output::Close(link) => (Output::Close(link), (0, 0)),
        Output::Notify(event) => (Output::Notify(event), (0, 0)),
        Output::Forget(key) => (Output::Forget(key), (0, 0)),
    }
}

#[cfg(feature = "open")]
impl<S: Storage, K: Keys, C: Suite> Node<S, K, C> {
    /// See [`Self::unsettled`].
    #[deprecated = "use `unsettled`"]
    #[must_use]
    pub fn outbox(&mut self) -> alloc::vec::Vec<report::Unsettled> {
        self.unsettled().into_iter().map(Into::into).collect()
    }

    /// See [`Self::known_peers`].
    #[deprecated = "use `known_peers`"]
    #[must_use]
    pub fn peers(&mut self) -> alloc::vec::Vec<super::open::PeerView> {
        self.known_peers().into_iter().map(Into::into).collect()
    }

    /// See [`Self::network_status`].
    #[deprecated = "use `network_status`"]
    #[must_use]
    pub fn vitals(&mut self) -> super::open::Vitals {
        self.network_status().into()
    }
}
