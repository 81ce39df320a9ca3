//! A bare QUIC peer whose every property can be wrong.

use std::sync::Arc;

use ed25519_dalek::{Signer as _, SigningKey as Secret};
use quinn::crypto::rustls::{QuicClientConfig, QuicServerConfig};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::ring::default_provider;
use rustls::crypto::{CryptoProvider, SupportedKxGroup};
use rustls::pki_types::{CertificateDer, ServerName, SubjectPublicKeyInfoDer, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::sign::{CertifiedKey, Signer, SigningKey};
use rustls::{
    DigitallySignedStruct, DistinguishedName, Error, SignatureAlgorithm, SignatureScheme,
};

/// A key that shows one thing and signs with another.
#[derive(Clone, Debug)]
pub struct Key {
    pub shown: Vec<u8>,
    pub signing: Signing,
}

#[derive(Clone, Debug)]
pub enum Signing {
    Seed(u8),
    Fixed([u8; 64]),
}

pub fn spki(key: &[u8; 32]) -> Vec<u8> {
    let mut spki = vec![
        0x30, 0x2a, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x03, 0x21, 0,
    ];
    spki.extend_from_slice(key);
    spki
}

impl Key {
    pub fn honest(seed: u8) -> Self {
        Self {
            shown: spki(&super::identity(seed)),
            signing: Signing::Seed(seed),
        }
    }

    /// Shows `victim`'s identity without its secret.
    pub fn impostor(victim: u8) -> Self {
        Self {
            shown: spki(&super::identity(victim)),
            signing: Signing::Seed(victim.wrapping_add(100)),
        }
    }

    /// The neutral point with R neutral and S zero: the lax equation holds for every message.
    pub fn small_order() -> Self {
        let mut neutral = [0; 32];
        neutral[0] = 1;
        let mut signature = [0; 64];
        signature[0] = 1;
        Self {
            shown: spki(&neutral),
            signing: Signing::Fixed(signature),
        }
    }

    fn certified(self) -> Arc<CertifiedKey> {
        let shown = vec![CertificateDer::from(self.shown.clone())];
        Arc::new(CertifiedKey::new(shown, Arc::new(self)))
    }
}

impl SigningKey for Key {
    fn choose_scheme(&self, _offered: &[SignatureScheme]) -> Option<Box<dyn Signer>> {
        Some(Box::new(self.clone()))
    }

    fn public_key(&self) -> Option<SubjectPublicKeyInfoDer<'_>> {
        Some(SubjectPublicKeyInfoDer::from(self.shown.as_slice()))
    }

    fn algorithm(&self) -> SignatureAlgorithm {
        SignatureAlgorithm::ED25519
    }
}

impl Signer for Key {
    fn sign(&self, message: &[u8]) -> Result<Vec<u8>, Error> {
        Ok(match &self.signing {
            Signing::Seed(seed) => Secret::from_bytes(&[*seed; 32])
                .sign(message)
                .to_bytes()
                .to_vec(),
            Signing::Fixed(signature) => signature.to_vec(),
        })
    }

    fn scheme(&self) -> SignatureScheme {
        SignatureScheme::ED25519
    }
}

/// Believes anything.
#[derive(Debug)]
pub struct Gullible {
    pub raw_keys: bool,
}

impl ServerCertVerifier for Gullible {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        vec![
            SignatureScheme::ED25519,
            SignatureScheme::ECDSA_NISTP256_SHA256,
        ]
    }

    fn requires_raw_public_keys(&self) -> bool {
        self.raw_keys
    }
}

impl ClientCertVerifier for Gullible {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        vec![SignatureScheme::ED25519]
    }

    fn requires_raw_public_keys(&self) -> bool {
        self.raw_keys
    }
}

/// The groups of the key exchange, the preferred one first.
pub type Groups = Vec<&'static dyn SupportedKxGroup>;

fn provider(kx_groups: Groups) -> Arc<CryptoProvider> {
    Arc::new(CryptoProvider {
        kx_groups,
        ..default_provider()
    })
}

/// A client endpoint with the given key (none: no client authentication) and protocol.
pub fn client(key: Option<Key>, raw_keys: bool, alpn: &[u8]) -> quinn::Endpoint {
    client_with(default_provider().kx_groups, key, raw_keys, alpn)
}

pub fn client_with(
    groups: Groups,
    key: Option<Key>,
    raw_keys: bool,
    alpn: &[u8],
) -> quinn::Endpoint {
    let builder = rustls::ClientConfig::builder_with_provider(provider(groups))
        .with_protocol_versions(&[&rustls::version::TLS13])
        .unwrap()
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(Gullible { raw_keys }));
    let mut config = match key {
        Some(key) => builder.with_client_cert_resolver(Arc::new(
            rustls::client::AlwaysResolvesClientRawPublicKeys::new(key.certified()),
        )),
        None => builder.with_no_client_auth(),
    };
    config.alpn_protocols = vec![alpn.to_vec()];
    let mut endpoint = quinn::Endpoint::client(super::loopback(0)).unwrap();
    let quic = QuicClientConfig::try_from(config).unwrap();
    endpoint.set_default_client_config(quinn::ClientConfig::new(Arc::new(quic)));
    endpoint
}

/// A server endpoint with the given key; it believes any client.
pub fn server(key: Key, alpn: &[u8]) -> quinn::Endpoint {
    server_with(default_provider().kx_groups, key, alpn)
}

pub fn server_with(groups: Groups, key: Key, alpn: &[u8]) -> quinn::Endpoint {
    let mut config = rustls::ServerConfig::builder_with_provider(provider(groups))
        .with_protocol_versions(&[&rustls::version::TLS13])
        .unwrap()
        .with_client_cert_verifier(Arc::new(Gullible { raw_keys: true }))
        .with_cert_resolver(Arc::new(
            rustls::server::AlwaysResolvesServerRawPublicKeys::new(key.certified()),
        ));
    config.alpn_protocols = vec![alpn.to_vec()];
    let quic = QuicServerConfig::try_from(config).unwrap();
    let config = quinn::ServerConfig::with_crypto(Arc::new(quic));
    let endpoint = quinn::Endpoint::server(config, super::loopback(0)).unwrap();
    let accepting = endpoint.clone();
    tokio::spawn(async move {
        while let Some(incoming) = accepting.accept().await {
            tokio::spawn(async move {
                if let Ok(connection) = incoming.await {
                    connection.closed().await;
                }
            });
        }
    });
    endpoint
}
