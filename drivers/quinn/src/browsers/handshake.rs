//! Chooses the TLS of each connection by its ClientHello. Nodes show raw keys and browsers want a certificate, and
//! one configuration of rustls cannot do both.

use std::any::Any;
use std::sync::Arc;

use quinn::crypto::rustls::QuicServerConfig;
use quinn::crypto::{
    ExportKeyingMaterialError, HeaderKey, KeyPair, Keys, PacketKey, ServerConfig, Session,
    UnsupportedVersion,
};
use quinn::{ConnectionId, Side};
use quinn_proto::TransportError;
use quinn_proto::transport_parameters::TransportParameters;
use rustls::pki_types::PrivateKeyDer;
use rustls::server::{Acceptor, ClientHello, NoServerSessionStorage, ResolvesServerCert};
use rustls::sign::{CertifiedKey, SigningKey};

use super::ALPN;
use crate::tls::{Tls, no_initial_suite};

/// Browsers send about 2 kB. A longer ClientHello counts as a node's.
const MAX_HELLO: usize = 8 << 10;

#[derive(Debug)]
struct Certificate(Arc<dyn SigningKey>, fn() -> Vec<u8>);

impl ResolvesServerCert for Certificate {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(CertifiedKey::new(vec![self.1().into()], self.0.clone()).into())
    }
}

pub(super) struct ByProtocol {
    nodes: Arc<QuicServerConfig>,
    browsers: Arc<QuicServerConfig>,
}

impl ByProtocol {
    pub(super) fn new(
        tls: &Tls,
        key: Vec<u8>,
        certificate: fn() -> Vec<u8>,
    ) -> Result<Self, rustls::Error> {
        let key = PrivateKeyDer::Pkcs8(key.into());
        let key = tls.provider.key_provider.load_private_key(key)?;
        let mut config = rustls::ServerConfig::builder_with_provider(tls.provider.clone())
            .with_protocol_versions(&[&rustls::version::TLS13])?
            .with_no_client_auth()
            .with_cert_resolver(Arc::new(Certificate(key, certificate)));
        config.alpn_protocols = vec![ALPN.to_vec()];
        config.session_storage = Arc::new(NoServerSessionStorage {});
        config.send_tls13_tickets = 0;
        Ok(Self {
            nodes: tls.server()?.into(),
            browsers: QuicServerConfig::try_from(config)
                .map_err(no_initial_suite)?
                .into(),
        })
    }
}

impl ServerConfig for ByProtocol {
    fn initial_keys(&self, version: u32, id: &ConnectionId) -> Result<Keys, UnsupportedVersion> {
        self.nodes.initial_keys(version, id)
    }

    fn retry_tag(&self, version: u32, id: &ConnectionId, packet: &[u8]) -> [u8; 16] {
        self.nodes.retry_tag(version, id, packet)
    }

    fn start_session(
        self: Arc<Self>,
        version: u32,
        parameters: &TransportParameters,
    ) -> Box<dyn Session> {
        Box::new(Choosing {
            session: self.nodes.clone().start_session(version, parameters),
            hello: Some(Vec::new()),
            for_browser: (self.browsers.clone(), version, *parameters),
        })
    }
}

/// A node's session, until the whole ClientHello says otherwise.
struct Choosing {
    session: Box<dyn Session>,
    /// What has come of it. `None` once the choice is made.
    hello: Option<Vec<u8>>,
    for_browser: (Arc<QuicServerConfig>, u32, TransportParameters),
}

/// `None`: the ClientHello is not whole yet.
fn is_from_browser(hello: &[u8]) -> Option<bool> {
    if hello.len() > MAX_HELLO {
        return Some(false);
    }
    // rustls reads it only from a record.
    let record = [
        &[0x16, 3, 1][..],
        &(hello.len() as u16).to_be_bytes(),
        hello,
    ]
    .concat();
    let (mut acceptor, mut unread) = (Acceptor::default(), &record[..]);
    while acceptor.read_tls(&mut unread).is_ok_and(|read| read > 0) && !unread.is_empty() {}
    let Ok(accepted) = acceptor.accept() else {
        return Some(false);
    };
    let accepted = accepted?;
    let offered = accepted.client_hello().alpn();
    Some(offered.is_some_and(|mut offered| offered.any(|name| name == ALPN)))
}

impl Session for Choosing {
    fn read_handshake(&mut self, bytes: &[u8]) -> Result<bool, TransportError> {
        let Some(mut hello) = self.hello.take() else {
            return self.session.read_handshake(bytes);
        };
        hello.extend(bytes);
        let Some(is_browser) = is_from_browser(&hello) else {
            self.hello = Some(hello);
            return Ok(false);
        };
        if is_browser {
            let (config, version, parameters) = &self.for_browser;
            self.session = config.clone().start_session(*version, parameters);
        }
        self.session.read_handshake(&hello)
    }

    fn initial_keys(&self, id: &ConnectionId, side: Side) -> Keys {
        self.session.initial_keys(id, side)
    }

    fn handshake_data(&self) -> Option<Box<dyn Any>> {
        self.session.handshake_data()
    }

    fn peer_identity(&self) -> Option<Box<dyn Any>> {
        self.session.peer_identity()
    }

    fn early_crypto(&self) -> Option<(Box<dyn HeaderKey>, Box<dyn PacketKey>)> {
        self.session.early_crypto()
    }

    fn early_data_accepted(&self) -> Option<bool> {
        self.session.early_data_accepted()
    }

    fn is_handshaking(&self) -> bool {
        self.session.is_handshaking()
    }

    fn transport_parameters(&self) -> Result<Option<TransportParameters>, TransportError> {
        self.session.transport_parameters()
    }

    fn write_handshake(&mut self, into: &mut Vec<u8>) -> Option<Keys> {
        self.session.write_handshake(into)
    }

    fn next_1rtt_keys(&mut self) -> Option<KeyPair<Box<dyn PacketKey>>> {
        self.session.next_1rtt_keys()
    }

    fn is_valid_retry(&self, id: &ConnectionId, header: &[u8], payload: &[u8]) -> bool {
        self.session.is_valid_retry(id, header, payload)
    }

    fn export_keying_material(
        &self,
        into: &mut [u8],
        label: &[u8],
        context: &[u8],
    ) -> Result<(), ExportKeyingMaterialError> {
        self.session.export_keying_material(into, label, context)
    }
}
