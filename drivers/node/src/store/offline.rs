//! Reads a store's outbox while no node runs.

use std::path::Path;

use tom_core::api::{Input, Record, RecordKind};
use tom_core::entropy::Seed;
use tom_core::storage::{Capacities, Heap};
use tom_core::time::Span;
use tom_core::wire::MessageId;
use tom_core::{Node, Settings};
use tom_host::{Identity, clock, random};

use super::Store;
use crate::error::Error;
use crate::status::Waiting;

/// Reads the outbox by restoring it into an engine whose output is never polled.
pub(crate) fn outbox(
    path: &Path,
    identity: Identity,
    capacities: Capacities,
) -> Result<Vec<Waiting>, Error> {
    let (store, kept) = Store::open(path, identity.address(), || {})?;
    let (now, unix) = (clock::now(), store.time());
    let settings = Settings::default().durable(true);
    let seed = Seed::new(random()?);
    let mut node = Node::with_settings(Heap::on_demand(capacities), identity, settings, seed, now)
        .map_err(|why| Error::Settings(format!("{why:?}")))?;
    let error = Span::ZERO;
    node.handle_input(now, Input::Clock { unix, error });
    let mut buf = vec![0; node.max_output()];
    let messages = kept
        .iter()
        .filter(|(key, _)| key.kind == RecordKind::Outbox);
    for (key, kept) in messages.clone() {
        let record = Record {
            key: *key,
            version: kept.version,
            bytes: &kept.bytes,
        };
        node.handle_input(now, Input::Restored(record));
        while let Ok(Some(_)) = node.poll_output(&mut buf) {}
    }
    let before = messages.map(|(key, kept)| (MessageId(key.id), kept.age(unix)));
    let before = before.collect();
    Ok(Waiting::all(node.unsettled(), &before, unix))
}
