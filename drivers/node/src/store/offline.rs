//! Reads a store's outbox while no node runs.

use std::path::Path;

use tom_core::entropy::Seed;
use tom_core::input::Input;
use tom_core::output::{Record, RecordKind};
use tom_core::storage::{Heap, Limits};
use tom_core::time::Span;
use tom_core::wire::MessageId;
use tom_core::{Config, Node};
use tom_host::{Identity, clock, random};

use super::Store;
use crate::error::Error;
use crate::status::Waiting;

/// Reads the messages to send. An engine that never puts anything out says what they are.
pub(crate) fn outbox(
    path: &Path,
    identity: Identity,
    limits: Limits,
) -> Result<Vec<Waiting>, Error> {
    let (store, kept) = Store::open(path, identity.address(), || {})?;
    let (now, unix) = (clock::now(), store.time());
    let config = Config {
        durable: true,
        ..Config::default()
    };
    let seed = Seed::new(random()?);
    let mut node = Node::new(Heap::lazy(limits), identity, config, seed, now)
        .map_err(|why| Error::Settings(format!("{why:?}")))?;
    let error = Span::ZERO;
    node.handle(now, Input::Clock { unix, error });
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
        node.handle(now, Input::Restored(record));
        while let Ok(Some(_)) = node.poll(&mut buf) {}
    }
    let before = messages.map(|(key, kept)| (MessageId(key.id), kept.age(unix)));
    let before = before.collect();
    Ok(Waiting::all(node.outbox(), &before, unix))
}
