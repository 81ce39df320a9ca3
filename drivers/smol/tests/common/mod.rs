//! Nodes on threads of their own, on loopback.
#![allow(
    dead_code,
    clippy::unwrap_used,
    reason = "each test uses a part, and may fail loudly"
)]

use std::future::Future;
use std::net::SocketAddr;
use std::time::Duration;

use async_io::{Timer, block_on};
use futures_lite::FutureExt;
use tom_core::Settings;
use tom_core::identity::PublicKey;
use tom_smol::{Client, Driver, Identity, Options};

pub(crate) const HERE: [u8; 4] = [127, 0, 0, 1];

/// A node that contacts cannot dial, so that what is to cross a relay does.
pub(crate) fn settings(peers: &[(PublicKey, SocketAddr)]) -> Options {
    Options::default()
        .listen((HERE, 0).into())
        .peers(peers.iter().map(|(who, at)| (*who, vec![*at])).collect())
        .advertise(Some(Vec::new()))
        .engine(Settings::default().tell_seen(false))
}

/// Starts a node; it ends with its last client.
pub(crate) fn start(settings: Options) -> Client {
    let (client, driver) = Driver::bind(Identity::generate().unwrap(), settings).unwrap();
    std::thread::spawn(|| block_on(driver.run()));
    client
}

pub(crate) fn at(client: &Client) -> (PublicKey, SocketAddr) {
    (client.address(), client.local_addr())
}

/// Fails a test that waits for what does not come.
pub(crate) fn within<T>(secs: u64, work: impl Future<Output = T>) -> T {
    let end = async {
        Timer::after(Duration::from_secs(secs)).await;
        panic!("nothing came for {secs} s");
    };
    block_on(work.or(end))
}

pub(crate) async fn linked(client: &Client, count: usize) {
    while client.status().await.unwrap().links.len() < count {
        Timer::after(Duration::from_millis(5)).await;
    }
}
