//! Reads a store while no node runs, by restoring it into an engine whose outputs are dropped.

use std::path::Path;

use tom_core::Settings;
use tom_core::api::RecordKind;
use tom_core::identity::PublicKey;
use tom_core::storage::Capacities;
use tom_engine::api::{Reply, Request, RequestError, reply, request};
use tom_engine::{Output, Setup, StoreKey};
use tom_host::{Identity, clock, seed};

use super::Snapshot;
use crate::error::Error;
use crate::media::Engine;
use crate::status::Waiting;

const fn is_mail(key: StoreKey) -> bool {
    key.0[0] == RecordKind::Outbox.code() || key.is_spooled()
}

pub(crate) fn outbox(
    path: &Path,
    identity: Identity,
    capacities: Capacities,
) -> Result<Vec<Waiting>, Error> {
    let records = Snapshot::of_store(path, identity.address())?;
    let mut engine = restore(records, identity, capacities, is_mail)?;
    Ok(Waiting::all(&mut engine))
}

/// Answers a request about decisions, transfers or outcomes.
pub(crate) fn answer(
    path: &Path,
    identity: Identity,
    capacities: Capacities,
    request: Request,
) -> Result<Reply, Error> {
    let records = Snapshot::of_store(path, identity.address())?;
    let is_needed = if matches!(request, Request::Outcomes(_)) {
        |key: StoreKey| is_mail(key) || key.is_outcome()
    } else {
        StoreKey::is_above
    };
    let mut engine = restore(records, identity, capacities, is_needed)?;
    ask(&mut engine, request)
}

/// Signs the retirement of a backup's key. `named` are those in its file `names`. Also returns those of the people to
/// tell who were its contacts.
///
/// # Errors
/// The bytes are no exported decisions.
#[doc(hidden)]
pub fn sign_retirement(
    identity: Identity,
    decisions: &[u8],
    mut named: Vec<PublicKey>,
) -> Result<(reply::Retirement, Vec<PublicKey>), Error> {
    let malformed = || Error::Settings("the backup's decisions are malformed".into());
    let records = Snapshot::of_decisions(decisions).ok_or_else(malformed)?;
    let mut engine = restore(records, identity, Capacities::phone(), StoreKey::is_above)?;
    engine.admit_only_contacts(Some(named.clone()));
    let signed = ask(&mut engine, request::SignRetirement::new().into())?;
    let contacts = ask(&mut engine, request::Contacts::new().into())?;
    let (Reply::Retirement(signed), Reply::Contacts(contacts)) = (signed, contacts) else {
        return Err(malformed());
    };
    named.extend(contacts.iter().map(|contact| contact.address.0));
    named.retain(|peer| signed.untold.contains(&(*peer).into()));
    Ok((signed, named))
}

fn ask(engine: &mut Engine, request: Request) -> Result<Reply, Error> {
    engine.tick(clock::now());
    while engine.poll().is_some() {}
    let accepted = engine.request(clock::now(), request);
    accepted.map_err(RequestError::from)?;
    while let Some(output) = engine.poll() {
        if let Output::Reply { result, .. } = output {
            return Ok(result?);
        }
    }
    Err(Error::Stopped)
}

fn restore(
    records: Snapshot,
    identity: Identity,
    capacities: Capacities,
    is_needed: fn(StoreKey) -> bool,
) -> Result<Engine, Error> {
    let mut setup = Setup::native();
    // It only reads, so it needs no network and asks for no keys.
    setup.settings = Settings::default().durable(true);
    setup.capacities = capacities;
    setup.allocates_on_demand = true;
    let now = clock::now();
    let unix_ms = records.time.as_secs().saturating_mul(1_000);
    let started = setup.start(identity, &seed()?, now, unix_ms);
    let mut engine = started.map_err(|why| Error::Settings(format!("{why:?}")))?;
    records.restore(&mut engine, now, is_needed);
    Ok(engine)
}
