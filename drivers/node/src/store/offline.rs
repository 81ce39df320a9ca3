//! Reads a store's outbox while no node runs.

use std::path::Path;

use tom_core::api::RecordKind;
use tom_core::entropy::Seed;
use tom_core::storage::{Capacities, Heap};
use tom_core::{Node, Settings};
use tom_engine::{Config, Engine, SpoolLimits};
use tom_host::{Identity, clock, random};

use super::Store;
use super::files::Location;
use crate::error::Error;
use crate::status::Waiting;

/// Reads the outbox by restoring it into an engine whose outputs are dropped.
pub(crate) fn outbox(
    path: &Path,
    identity: Identity,
    capacities: Capacities,
) -> Result<Vec<Waiting>, Error> {
    let location = Location {
        path: path.into(),
        owner: identity.address(),
        has_file: true,
    };
    let (mut store, kept) = Store::open_at(location, || {})?;
    store.keep_put_back();
    let (now, unix) = (clock::now(), store.time());
    let settings = Settings::default().durable(true);
    let seed = || random().map(Seed::new);
    let node = Node::with_settings(
        Heap::on_demand(capacities),
        identity.clone(),
        settings,
        seed()?,
        now,
    )
    .map_err(|why| Error::Settings(format!("{why:?}")))?;
    let mut config = Config::default();
    config.spool = Some(SpoolLimits::default());
    let mut engine = Engine::new(node, identity, config, &seed()?, now);
    engine.clock(now, unix.as_secs().saturating_mul(1_000));
    for (key, kept) in kept
        .iter()
        .filter(|(key, _)| key.kind == RecordKind::Outbox)
    {
        let _not_listed = engine.restore(
            now,
            (*key).into(),
            kept.version,
            &kept.bytes,
            kept.age(unix),
        );
        while engine.poll().is_some() {}
    }
    store.restore_spooled(&mut engine, now);
    Ok(Waiting::all(&mut engine))
}
