//! Reads a store's outbox while no node runs.

use std::path::Path;

use tom_core::Settings;
use tom_core::api::RecordKind;
use tom_core::storage::Capacities;
use tom_engine::Setup;
use tom_host::{Identity, clock, seed};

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
    let location = Location::with_file(path, identity.address());
    let (mut store, kept) = Store::open_at(location, || {})?;
    store.keep_put_back();
    let (now, unix) = (clock::now(), store.time());
    let mut setup = Setup::native();
    // It only reads, so it needs no network and asks for no keys.
    setup.settings = Settings::default().durable(true);
    setup.capacities = capacities;
    setup.allocates_on_demand = true;
    let unix_ms = unix.as_secs().saturating_mul(1_000);
    let started = setup.start(identity, &seed()?, now, unix_ms);
    let mut engine = started.map_err(|why| Error::Settings(format!("{why:?}")))?;
    for (key, kept) in kept
        .iter()
        .filter(|(key, _)| key.kind == RecordKind::Outbox)
    {
        let _not_listed = kept.restore(&mut engine, (*key).into(), now, unix);
        while engine.poll().is_some() {}
    }
    store.restore_spooled(&mut engine, now);
    Ok(Waiting::all(&mut engine))
}
