//! An iroh relay or endpoint for the NAT lab. It uses no public relay and no lookup service.
//!
//! `iroh-node relay IP` serves with QUIC address discovery, and prints its URL.
//! `iroh-node node URL...` prints its id and its home relay. For each such line on its input it sends
//! 32 bytes there, and prints `delivered` on the answer. It prints `direct ID` once it selects a direct path.

use std::net::IpAddr;
use std::time::Duration;

use iroh::endpoint::{Connection, presets};
use iroh::{Endpoint, EndpointAddr, RelayMap, RelayMode};
use iroh_relay::defaults::DEFAULT_RELAY_QUIC_PORT;
use iroh_relay::server::{Server, testing};
use iroh_relay::tls::CaTlsConfig;
use tokio::io::{AsyncBufReadExt, BufReader, stdin};

type Result<T = ()> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

const ALPN: &[u8] = b"natlab";

#[tokio::main]
async fn main() -> Result {
    let args: Vec<String> = std::env::args().skip(1).collect();
    match args.as_slice() {
        [role, ip] if role == "relay" => relay(ip.parse()?).await,
        [role, relays @ ..] if role == "node" => node(relays).await,
        _ => Err("usage: iroh-node relay IP | iroh-node node URL...".into()),
    }
}

async fn relay(ip: IpAddr) -> Result {
    let mut config = testing::server_config();
    let relay = config.relay.as_mut().ok_or("no relay")?;
    relay.http_bind_addr = (ip, 80).into();
    relay.tls.as_mut().ok_or("no TLS")?.https_bind_addr = (ip, 443).into();
    config.quic.as_mut().ok_or("no QUIC")?.bind_addr = (ip, DEFAULT_RELAY_QUIC_PORT).into();
    let _server = Server::spawn(config).await?;
    println!("https://{ip}");
    std::future::pending().await
}

async fn node(relays: &[String]) -> Result {
    let relays = RelayMap::try_from_iter(relays.iter().map(String::as_str))?;
    let endpoint = Endpoint::builder(presets::Minimal)
        .relay_mode(RelayMode::Custom(relays))
        // The lab's relays sign their own certificates.
        .ca_tls_config(CaTlsConfig::insecure_skip_verify())
        .alpns(vec![ALPN.to_vec()])
        .bind()
        .await?;
    endpoint.online().await;
    let home = loop {
        if let Some(home) = endpoint.addr().relay_urls().next() {
            break home.clone();
        }
        tokio::time::sleep(Duration::from_millis(1)).await;
    };
    println!("{} {home}", endpoint.id());

    let mut lines = BufReader::new(stdin()).lines();
    let connection = tokio::select! {
        Some(incoming) = endpoint.accept() => incoming.await?,
        line = lines.next_line() => dial(&endpoint, &line?.ok_or("no input")?).await?,
    };
    tokio::spawn(answer(connection.clone()));
    while lines.next_line().await?.is_some() {
        send(&connection).await?;
    }
    Ok(())
}

/// Connects and sends the first message.
async fn dial(endpoint: &Endpoint, line: &str) -> Result<Connection> {
    let (id, relay) = line.split_once(' ').ok_or("expected an id and a URL")?;
    let peer = EndpointAddr::new(id.parse()?).with_relay_url(relay.parse()?);
    let connection = endpoint.connect(peer, ALPN).await?;
    tokio::spawn(report_direct(connection.clone()));
    send(&connection).await?;
    Ok(connection)
}

async fn send(connection: &Connection) -> Result {
    let (mut request, mut reply) = connection.open_bi().await?;
    request.write_all(&[0; 32]).await?;
    request.finish()?;
    reply.read_to_end(0).await?;
    println!("delivered");
    Ok(())
}

async fn answer(connection: Connection) -> Result {
    loop {
        let (mut reply, mut request) = connection.accept_bi().await?;
        request.read_to_end(32).await?;
        reply.finish()?;
    }
}

async fn report_direct(connection: Connection) {
    while !connection
        .paths()
        .iter()
        .any(|path| path.is_ip() && path.is_selected())
    {
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
    println!("direct {}", connection.remote_id());
}
