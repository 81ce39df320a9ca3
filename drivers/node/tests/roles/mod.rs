//! Roles, anchors and what relays store, with real nodes on loopback.

mod commands;
mod privacy;

use std::time::Duration;

use tom::api::Event;
use tom::{Address, AnchorReport, Builder, Client, Error, Peer, Refusal, Role};

use crate::common::Dir;

const PATIENCE: Duration = Duration::from_secs(120);

/// A durable node. It joins the ring when a stranger dials it.
fn durable(dir: &Dir) -> Builder {
    let builder = Client::builder()
        .data(dir.path())
        .store(dir.path().join("store"));
    builder.listen(([127, 0, 0, 1], 0).into())
}

/// A node that nobody can dial, so it observes nothing and needs a relay.
fn hidden(dir: &Dir) -> Builder {
    durable(dir).advertise(Vec::new())
}

/// Starts a node. A child that another test is spawning may hold the lock of its store for a moment.
async fn start(builder: Builder) -> Client {
    crate::common::rebind(|| builder.clone()).await
}

async fn until(what: &str, mut done: impl AsyncFnMut() -> bool) {
    let wait = async {
        while !done().await {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::time::timeout(PATIENCE, wait).await.expect(what);
}

async fn join(dir: &Dir, home: &Client) -> Client {
    let seed = format!("{}@{}", home.address(), home.local_addr());
    let node = start(hidden(dir).seed(Peer::parse(&seed).unwrap())).await;
    until("a home", async || {
        node.report().await.unwrap().vitals.homes > 0
    })
    .await;
    node
}

/// Sets an anchor and returns its version. On a busy machine the observer may miss the first question.
async fn set(owner: &Client, state: [u8; 32]) -> u32 {
    let mut events = owner.api_events();
    let returned = owner.set_anchor(state).await;
    assert!(
        matches!(returned, Ok(_) | Err(Error::NoObserver)),
        "{returned:?}"
    );
    loop {
        let event = tokio::time::timeout(PATIENCE, events.next()).await.unwrap();
        if let Event::AnchorSet { version, .. } = event.unwrap() {
            assert_eq!(returned.unwrap_or(version), version);
            return version;
        }
    }
}

/// Reads an anchor until it has this version.
async fn read(reader: &Client, of: Address, version: u32) -> AnchorReport {
    let mut report = None;
    until("an anchor", async || {
        report.insert(reader.anchor(of).await.unwrap()).version == version
    })
    .await;
    report.unwrap()
}

#[tokio::test]
async fn joining_gives_both_ends_a_role_and_a_standing() {
    let dirs = ["seed", "newcomer"].map(Dir::new);
    let seed = start(durable(&dirs[0])).await;
    assert_eq!(seed.score().await.unwrap().standing, None);
    let mut events = seed.api_events();
    let newcomer = join(&dirs[1], &seed).await;
    until("work for the seed", async || {
        matches!(events.next().await, Some(Event::Role { role, .. }) if role.0 >= Role::Observer)
    })
    .await;
    assert!(seed.role().await.unwrap() >= Role::Observer);
    assert_eq!(newcomer.role().await.unwrap(), Role::Client);
    for node in [&seed, &newcomer] {
        until("a standing", async || {
            node.score().await.unwrap().standing.is_some()
        })
        .await;
        assert!(node.score().await.unwrap().probation);
    }
}

#[tokio::test]
async fn an_observer_that_restarts_still_shows_the_anchor_of_an_absent_owner() {
    let dirs = ["observer", "owner", "reader"].map(Dir::new);
    let observer = start(durable(&dirs[0])).await;
    let owner = join(&dirs[1], &observer).await;
    let address = owner.address();
    assert_eq!(set(&owner, [7; 32]).await, 1);
    let before = read(&owner, address, 1).await;
    owner.shutdown().await;
    observer.shutdown().await;

    let observer = start(durable(&dirs[0])).await;
    assert_eq!(observer.vital_signs().await.unwrap().observed, 1);
    let after = read(&join(&dirs[2], &observer).await, address, 1).await;
    assert_eq!(
        (after.version, after.state, after.evidence),
        (1, [7; 32], None)
    );
    assert_eq!(after, before);
}

#[tokio::test]
async fn an_owner_that_restarts_among_new_observers_signs_no_version_twice() {
    let dir = Dir::new("owner");
    for version in 1..=2 {
        let elsewhere = Dir::new("observer");
        let observer = start(durable(&elsewhere)).await;
        let owner = join(&dir, &observer).await;
        assert_eq!(set(&owner, [version; 32]).await, u32::from(version));
        assert_eq!(
            read(&observer, owner.address(), version.into()).await.state,
            [version; 32]
        );
        owner.shutdown().await;
        observer.shutdown().await;
    }
}

#[tokio::test]
async fn more_callers_and_readings_than_there_is_room_for_all_get_a_report() {
    let dir = Dir::new("reader");
    let node = start(hidden(&dir)).await;
    // There is room for eight readings and 64 callers.
    let calls = (0..80).map(|it| node.anchor(tom::Identity::from_seed([it % 9; 32]).address()));
    let all = tokio::time::timeout(PATIENCE, futures_util::future::join_all(calls));
    assert!(
        all.await
            .unwrap()
            .into_iter()
            .all(|it| it.unwrap().answered == 0)
    );
}

#[tokio::test]
async fn a_second_change_is_refused_and_shutdown_ends_the_wait_for_the_first() {
    let dir = Dir::new("owner");
    let node = start(hidden(&dir)).await;
    let (first, second, ()) = tokio::join!(
        node.set_anchor([1; 32]),
        node.set_anchor([2; 32]),
        node.clone().shutdown()
    );
    assert!(matches!(first, Err(Error::Stopped)), "{first:?}");
    assert!(matches!(second, Err(Error::Refused(Refusal::Backpressure))));
}
