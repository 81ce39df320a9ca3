//! The socket and QUIC's parameters. Everything that depends on quinn's builders is here.

use std::io;
use std::net::{SocketAddr, UdpSocket};
use std::sync::Arc;
use std::time::Duration;

use quinn::crypto::rustls::QuicClientConfig;
use quinn::{
    ClientConfig, Endpoint, EndpointConfig, IdleTimeout, MtuDiscoveryConfig, ServerConfig,
    TransportConfig, VarInt,
};
use quinn_proto::HashedConnectionIdGenerator;
use ring::{digest, hmac};

use crate::config::Config;
use crate::keys::LinkKeys;
use crate::options::{LONGEST_REST, Options};
use crate::runtime::LazyTimerRuntime;
use crate::sockets::Sockets;
use crate::{MAX_MESSAGE, congestion, tls};

/// The message whose signature seeds the keys for stateless resets; it is never sent anywhere.
const RESET_LABEL: &[u8] = b"tom-quinn stateless reset keys, version 1";

/// The round trip assumed before one is measured. A lost first packet is repeated after three times this.
const INITIAL_RTT: Duration = Duration::from_millis(100);

/// No UDP payload is longer.
const LONGEST_PACKET: u16 = 65_527;

/// An endpoint that listens and can dial, its sockets, and the transport parameters its
/// dials share.
pub(crate) fn open(
    addr: SocketAddr,
    keys: &dyn LinkKeys,
    tls: &tls::Tls,
    config: &Config,
    options: Options,
) -> io::Result<(Endpoint, Arc<Sockets>, Arc<TransportConfig>)> {
    // Checked here because quinn would panic outside a runtime.
    tokio::runtime::Handle::try_current().map_err(|_| {
        io::Error::other(
            "a transport needs a tokio runtime: bind it inside one, with I/O and time enabled",
        )
    })?;
    let parameters = Arc::new(parameters(config, options)?);
    let server = tls.server().map_err(io::Error::other)?;
    let server = server_config(Arc::new(server), parameters.clone(), config);
    let socket = socket(addr, config).map_err(|error| {
        io::Error::new(
            error.kind(),
            format!("cannot bind UDP {addr}: {error}; choose another port, or 0 for any"),
        )
    })?;
    let sockets = Sockets::new(socket)?;
    let endpoint = Endpoint::new_with_abstract_socket(
        endpoint_config(keys, config)?,
        Some(server),
        sockets.merged()?,
        Arc::new(LazyTimerRuntime),
    )?;
    Ok((endpoint, sockets, parameters))
}

/// The settings of one dial.
pub(crate) fn client_config(
    tls: Arc<QuicClientConfig>,
    parameters: &Arc<TransportConfig>,
) -> ClientConfig {
    let mut config = ClientConfig::new(tls);
    config.transport_config(parameters.clone());
    config
}

pub(crate) fn server_config(
    tls: Arc<dyn quinn::crypto::ServerConfig>,
    parameters: Arc<TransportConfig>,
    config: &Config,
) -> ServerConfig {
    let mut server = ServerConfig::with_crypto(tls);
    server
        .transport_config(parameters)
        .max_incoming(config.max_handshakes.saturating_mul(2))
        .incoming_buffer_size(16 << 10)
        .incoming_buffer_size_total((config.max_handshakes as u64).saturating_mul(16 << 10));
    server
}

/// Derives reset keys that survive a restart. A peer that sends on a forgotten link then learns this at once,
/// rather than by its idle timeout.
fn endpoint_config(keys: &dyn LinkKeys, config: &Config) -> io::Result<EndpointConfig> {
    let seed = digest::digest(&digest::SHA256, &keys.sign(RESET_LABEL));
    let reset_key = hmac::Key::new(hmac::HMAC_SHA256, seed.as_ref());
    let cid_tag = hmac::sign(&reset_key, b"connection ids");
    let cid_key = cid_tag
        .as_ref()
        .first_chunk()
        .map_or(0, |word| u64::from_le_bytes(*word));
    let mut endpoint = EndpointConfig::new(Arc::new(reset_key));
    endpoint.cid_generator(move || Box::new(HashedConnectionIdGenerator::from_key(cid_key)));
    // What the other end may send at most: whatever it probes for, it keeps to this.
    let longest = endpoint.get_max_udp_payload_size() as u16;
    let longest = config.mtu_ceiling.clamp(longest, LONGEST_PACKET);
    endpoint
        .max_udp_payload_size(longest)
        .map_err(io::Error::other)?;
    Ok(endpoint)
}

fn parameters(config: &Config, options: Options) -> io::Result<TransportConfig> {
    // QUIC's timers cannot differ by link. Links that probe enforce the configured ones themselves.
    let may_rest = options.may_rest(config);
    let least = if may_rest {
        LONGEST_REST * 2
    } else {
        Duration::ZERO
    };
    let idle = IdleTimeout::try_from(config.idle_timeout.max(least)).map_err(io::Error::other)?;
    let mut discovery = MtuDiscoveryConfig::default();
    discovery.upper_bound(config.mtu_ceiling);
    let mut parameters = TransportConfig::default();
    parameters
        .initial_rtt(INITIAL_RTT)
        .congestion_controller_factory(Arc::new(congestion::Factory))
        .keep_alive_interval((!options.probe).then_some(config.keep_alive))
        .max_idle_timeout(Some(idle))
        .max_concurrent_bidi_streams(VarInt::from_u32(may_rest.into()))
        .max_concurrent_uni_streams(VarInt::from_u32(config.max_streams))
        // A stream carries one message, so its window never needs to move.
        .stream_receive_window(VarInt::from_u32(MAX_MESSAGE as u32))
        .receive_window(VarInt::from_u32(config.window_bytes))
        .send_window(u64::from(config.window_bytes))
        // Messages finish one after the other instead of all late.
        .send_fairness(false)
        .datagram_receive_buffer_size(Some(config.datagram_receive_bytes))
        .datagram_send_buffer_size(config.datagram_queue_bytes)
        .initial_mtu(config.initial_mtu)
        .mtu_discovery_config(Some(discovery))
        .enable_segmentation_offload(config.segmentation_offload)
        .allow_spin(false);
    Ok(parameters)
}

pub(crate) fn socket(addr: SocketAddr, config: &Config) -> io::Result<UdpSocket> {
    use socket2::{Domain, Protocol, Socket, Type};
    let socket = Socket::new(Domain::for_address(addr), Type::DGRAM, Some(Protocol::UDP))?;
    if addr.is_ipv6() {
        // One socket for both families where the system allows it.
        let _ = socket.set_only_v6(false);
    }
    // The kernel grants what it allows; the transport works with less.
    let _ = socket.set_recv_buffer_size(config.socket_buffer_bytes);
    let _ = socket.set_send_buffer_size(config.socket_buffer_bytes);
    socket.bind(&addr.into())?;
    Ok(socket.into())
}
