//! X25519MLKEM768, against peers that have other groups or another implementation. Spec QLK-13.
#![expect(clippy::unwrap_used, reason = "helpers of a test fail by panicking")]

use rustls::crypto::ring::kx_group::X25519;
use rustls::crypto::{ActiveKeyExchange, SharedSecret, SupportedKxGroup};
use rustls::{Error, NamedGroup};
use tokio::net::UdpSocket;
use tom_quinn::{ALPN, Config};

use crate::common::proxy::{Proxy, eventually};
use crate::common::raw::{self, Groups, Key};
use crate::common::{Side, identity, loopback};

/// The packets of a hybrid ClientHello.
const HELLO_PACKETS: usize = 2;
const DIALLER_SHARE_LEN: usize = 1_216;

/// Dials a foreign listener, which hears nothing after the first flight.
async fn dial_in_one_round_trip(groups: Groups) {
    let listener = raw::server_with(groups, Key::honest(2), ALPN);
    let proxy = Proxy::to(listener.local_addr().unwrap()).await;
    proxy.path().hold = true;
    let mut dialler = Side::new(1, Config::default());
    dialler
        .transport
        .dial(identity(2), vec![proxy.addr])
        .unwrap();
    let is_sent = async || proxy.path().recorded.len() >= HELLO_PACKETS;
    eventually("the first flight is sent", is_sent).await;
    let deaf = UdpSocket::bind(loopback(0)).await.unwrap();
    proxy.path().listener = Some(deaf.local_addr().unwrap());
    proxy.path().hold = false;
    assert_eq!(dialler.up().await.peer, identity(2));
}

async fn dial_from_foreign(groups: Groups, listener: &Side) -> Result<quinn::Connection, String> {
    let dialler = raw::client_with(groups, Some(Key::honest(1)), true, ALPN);
    let connecting = dialler.connect(listener.addr(), "tom").unwrap();
    connecting.await.map_err(|error| error.to_string())
}

async fn accept(groups: Groups) {
    let mut listener = Side::new(2, Config::default());
    let _connection = dial_from_foreign(groups, &listener).await.unwrap();
    assert_eq!(listener.up().await.peer, identity(1));
}

// Covers: QLK-13
#[tokio::test]
async fn a_classical_peer_gets_a_link_without_another_round_trip() {
    dial_in_one_round_trip(vec![X25519]).await;
    accept(vec![X25519]).await;
}

/// A group that sends the given share, and fails a handshake that goes on with it.
#[derive(Clone, Debug)]
struct Unusable {
    name: NamedGroup,
    share: Vec<u8>,
}

impl Unusable {
    fn group(name: NamedGroup, share: Vec<u8>) -> &'static dyn SupportedKxGroup {
        Box::leak(Box::new(Self { name, share }))
    }
}

impl SupportedKxGroup for Unusable {
    fn start(&self) -> Result<Box<dyn ActiveKeyExchange>, Error> {
        Ok(Box::new(self.clone()))
    }

    fn name(&self) -> NamedGroup {
        self.name
    }
}

impl ActiveKeyExchange for Unusable {
    fn complete(self: Box<Self>, _: &[u8]) -> Result<SharedSecret, Error> {
        Err(Error::General("the unusable group was chosen".into()))
    }

    fn pub_key(&self) -> &[u8] {
        &self.share
    }

    fn group(&self) -> NamedGroup {
        self.name
    }
}

// Covers: QLK-13
#[cfg(any(target_arch = "x86_64", target_arch = "aarch64"))]
#[tokio::test]
async fn another_implementation_that_has_both_groups_gets_a_hybrid_link() {
    let hybrid = rustls_graviola::kx::X25519MLKEM768;
    let classical = Unusable::group(NamedGroup::X25519, Vec::new());
    dial_in_one_round_trip(vec![classical, hybrid]).await;
    accept(vec![hybrid]).await;
}

#[tokio::test]
async fn a_malformed_share_is_refused() {
    let listener = Side::new(2, Config::default());
    let valid = [1; DIALLER_SHARE_LEN];
    let coefficients_too_large = vec![0xff; DIALLER_SHARE_LEN];
    let x25519_of_small_order = vec![0; DIALLER_SHARE_LEN];
    for share in [
        valid[..1].to_vec(),
        valid[1..].to_vec(),
        [&valid[..], &[1]].concat(),
        coefficients_too_large,
        x25519_of_small_order,
    ] {
        let group = Unusable::group(NamedGroup::X25519MLKEM768, share);
        let why = dial_from_foreign(vec![group], &listener).await.unwrap_err();
        assert!(why.contains("InvalidKeyShare"), "{why}");
    }
}
