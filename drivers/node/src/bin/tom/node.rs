//! `tom node`: runs a node, and serves the local API through which the other commands use it.

use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use anyhow::anyhow;
use clap::{Args, ValueEnum};
use serde_json::json;
use tom::adversary::Adversary;
use tom::{flavour, local_api};

use super::{
    Common, DONE, Join, WrongInput, config, control, ending, help, invited, metrics, narrator,
    not_built, say, tcp,
};

const MEGABYTE: u64 = 1_000_000;

/// A transport for links.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Medium {
    /// QUIC
    Quic,
    /// Noise over UDP, for nodes that speak no QUIC
    Noise,
}

#[derive(Debug, Args)]
pub(crate) struct NodeArgs {
    #[command(flatten)]
    join: Join,
    /// Never search the local network. By default the node starts to when a peer does not answer, unless it has
    /// --closed, --advertise or only --peer. From then on everybody in that network can see its address and port
    #[arg(long, conflicts_with = "lan", help_heading = help::JOINING)]
    no_lan: bool,
    /// A name of this machine in the DNS, for its invites. Can be repeated
    #[arg(long = "host", value_name = "NAME[:PORT]", value_parser = super::addresses::host)]
    #[arg(help_heading = help::LINKS)]
    hosts: Vec<String>,
    /// Transports, separated by commas. With both, Noise uses the port after that of --listen, or any port [default:
    /// both at one port]
    #[arg(long, value_enum, value_name = "LIST", value_delimiter = ',', help_heading = help::LINKS)]
    link: Vec<Medium>,
    /// Accept links over TCP and WebSocket, for nodes whose network blocks UDP. Without an address: where they
    /// try, at the UDP port's number and at 443. Can be repeated
    #[arg(long, value_name = "ADDR:PORT", num_args = 0..=1, default_missing_value = tcp::AUTO)]
    #[arg(help_heading = help::LINKS)]
    tcp: Vec<tcp::Listen>,
    #[cfg(feature = "radio")]
    #[command(flatten)]
    radio: super::radio::options::RadioArgs,
    /// Save battery and data: keep two neighbours in a large network, and send keep-alives only every 25 s
    #[arg(long)]
    phone: bool,
    /// Keep up to 112 neighbours and 2,048 links. For a machine that is always on and that strangers can dial
    #[arg(long, conflicts_with = "phone")]
    server: bool,
    /// Carry messages without an internet: swap them with the roaming nodes that this one meets in a local network
    #[arg(long, conflicts_with = "closed")]
    roaming: bool,
    /// How many messages may wait in the store, in each direction, beyond the 1,152 in memory
    #[arg(long, value_name = "N", default_value_t = 20_000)]
    max_waiting: u32,
    /// How many megabytes of them, beyond the 9 in memory
    #[arg(long, value_name = "MB", default_value_t = 256)]
    max_waiting_mb: u32,
    /// Serve counters for Prometheus at http://127.0.0.1:PORT/metrics
    #[arg(long, value_name = "127.0.0.1:PORT", value_parser = metrics::loopback)]
    #[arg(help_heading = help::MONITORING)]
    metrics: Option<SocketAddr>,
    /// Serve the local API on loopback TCP too. Clients find the port and the token in the data directory's api.json
    #[arg(long, value_name = "127.0.0.1:PORT", value_parser = control::loopback)]
    #[arg(help_heading = help::MONITORING)]
    api: Option<SocketAddr>,
    /// Record the engine's inputs for a bug report. FILE holds no key, address or message
    #[arg(long, value_name = "FILE", help_heading = help::MONITORING)]
    tape: Option<std::path::PathBuf>,
    /// The tape's size limit, at least 65536; the oldest entries are dropped
    #[arg(long, value_name = "BYTES", default_value_t = 4 << 20, requires = "tape")]
    #[arg(help_heading = help::MONITORING)]
    tape_size: usize,
    /// Be a relay that can be told to misbehave
    #[arg(long, hide = true)]
    adversary: bool,
    /// Exit when stdin is closed
    #[arg(long, hide = true)]
    with_parent: bool,
}

impl NodeArgs {
    fn has_quic(&self) -> bool {
        self.link.contains(&Medium::Quic) || self.link.is_empty() && flavour::QUIC
    }

    /// Refuses options that this build lacks, or that do not go together.
    pub(crate) fn check(&self) -> Result<(), WrongInput> {
        let quic = self.has_quic();
        if quic && !flavour::QUIC {
            return Err(not_built("QUIC"));
        }
        if self.tape.is_some() && !cfg!(feature = "tape") {
            return Err(not_built("--tape"));
        }
        if !quic && !self.tcp.is_empty() {
            return Err(WrongInput(
                "--tcp stands in for QUIC, so it needs --link quic or --link quic,noise".into(),
            ));
        }
        #[cfg(feature = "radio")]
        self.radio.check()?;
        Ok(())
    }
}

pub(crate) fn builder(args: &NodeArgs, dir: &std::path::Path) -> anyhow::Result<tom::Builder> {
    let mut builder = args.join.builder(dir)?;
    for host in &args.hosts {
        builder = builder.host(host);
    }
    #[cfg(feature = "lan")]
    {
        builder = builder.lan_when_alone(!args.no_lan);
    }
    let quic = args.has_quic();
    builder = builder.quic(quic).noise_beside_quic(args.link.is_empty());
    if quic && args.link.contains(&Medium::Noise) {
        builder = builder.noise(next_to(args.join.listen));
    }
    for listen in &args.tcp {
        builder = tcp::listen(builder, *listen);
    }
    builder = builder.phone(args.phone).server(args.server);
    builder = builder.roaming(args.roaming);
    builder = builder.max_waiting(args.max_waiting, u64::from(args.max_waiting_mb) * MEGABYTE);
    #[cfg(feature = "radio")]
    {
        builder = args.radio.apply(builder);
    }
    #[cfg(feature = "tape")]
    if let Some(tape) = &args.tape {
        builder = builder.tape(tape, args.tape_size);
    }
    Ok(builder)
}

pub(crate) async fn run(
    common: &Common,
    args: NodeArgs,
    options: &config::InForce,
) -> anyhow::Result<u8> {
    if args.with_parent {
        ending::die_with_parent();
    }
    // Each client of the local API takes an open file.
    crate::open_files::raise_limit();
    let mut ended = ending::requested(args.with_parent);
    args.check()?;
    say::never_wait();
    let dir = common.dir()?;
    let listener = local_api::claim(&dir)?;
    super::lock::open_for_node(common)?;
    let key_socket = super::lock::KeySocket::serve(&dir)?;
    let adversary = args.adversary.then(Adversary::default);
    let mut builder = builder(&args, &dir)?;
    if let Some(adversary) = &adversary {
        builder = builder.adversary(adversary.clone());
    }
    warn_before_start(common, &args);
    let client = tokio::select! {
        client = super::start(builder) => client.map_err(plain)?,
        // A parent that has closed stdin at once still wants to know why the start fails.
        () = &mut ended, if !args.with_parent => return Ok(DONE),
    };
    if !flavour::ROUTER {
        config::record(common, options)?;
    }
    if !client.local_addr().ip().is_loopback() && is_cut_off() {
        let text = "this machine has no network now; the node waits for one";
        say::note(common.json, json!({ "network": false }), text);
    }
    invited::store_names(common.json, &dir, &args.join.invites);
    let metrics = match args.metrics {
        Some(addr) => Some(metrics::serve(addr, client.clone()).await?),
        None => None,
    };
    let mut control = local_api::serve(listener, &dir, client.clone(), adversary);
    let api = match args.api {
        Some(addr) => Some(control.open_tcp(addr)?),
        None => None,
    };
    let stopped = control.shutdown_requested();
    print_ready(common, &client, metrics, api).await?;
    if !common.json && !flavour::ROUTER {
        tom::spawn(narrator::run(
            client.clone(),
            dir,
            args.join.names_anybody(),
        ));
    }
    #[cfg(feature = "cli")]
    if !common.json {
        // The environment may name another node's file.
        let own = Common {
            api_file: None,
            ..common.clone()
        };
        super::waiting::announce(&own, || false).await;
    }
    tom::spawn(invited::watch(
        common.json,
        client.clone(),
        args.join.invites,
    ));
    tokio::select! {
        () = ended => {}
        () = stopped => {}
    }
    let deposit = client.request(tom::api::request::Deposit::new()).await;
    super::stop::warn_of_unkept(common.json, deposit.ok());
    drop(key_socket);
    control.end().await;
    client.shutdown().await;
    Ok(DONE)
}

/// Says what the node is about to reveal or assume.
fn warn_before_start(common: &Common, args: &NodeArgs) {
    if args.join.public {
        let text = "with --public, anybody can read this node's address and IP address in the BitTorrent DHT, and \
                    the DHT's nodes see which friends it looks for";
        say::note(common.json, json!({ "public": true }), text);
    }
    #[cfg(feature = "radio")]
    if let Some(text) = args.radio.assumption() {
        say::note(common.json, json!({ "region": null }), &text);
    }
}

/// Prints where the node can be reached.
async fn print_ready(
    common: &Common,
    client: &tom::Client,
    metrics: Option<SocketAddr>,
    api: Option<SocketAddr>,
) -> anyhow::Result<()> {
    let address = client.address();
    let local = client.local_addr();
    let report = client.report().await?;
    let noise = report.noise.map(reachable);
    if common.json {
        let ready = json!({
            "address": address.to_string(),
            "listen": local.to_string(),
            "peer": format!("{address}@{}", reachable(local)),
            "noise": noise.map(|at| format!("{address}@{at}")),
            "tcp": report.tcp,
            "proxy": report.proxy.map(|proxy| proxy.to_string()),
            "pid": std::process::id(),
            "metrics": metrics.map(|addr| addr.to_string()),
            "api": api,
        });
        say::line(json!({ "ready": ready }));
    } else {
        say::line(format_args!("node {address}"));
        print_ways_in(&report);
        for at in report.tcp {
            say::line(format_args!("listening on {at} (tcp, ws, wss)"));
        }
        if let Some(radio) = report.radio {
            let port = radio.port.display();
            if radio.modem == tom::ModemHealth::Lost {
                say::line(format_args!("waiting for a modem at {port}"));
            } else {
                say::line(format_args!("on the air through {port}"));
            }
        }
        if let Some(addr) = api {
            let file = control::Access::file(&common.dir()?);
            say::line(format_args!(
                "local API at {addr}, with the token in {}",
                file.display()
            ));
        }
        if let Some(addr) = metrics {
            say::line(format_args!("metrics at http://{addr}/metrics"));
        }
    }
    Ok(())
}

fn print_ways_in(report: &tom::Report) {
    if let Some(proxy) = report.proxy {
        say::line(format_args!(
            "listening nowhere; every link goes through the proxy {proxy}"
        ));
        return;
    }
    let address = report.address;
    let local = report.listen;
    say::line(format_args!(
        "listening on {local} (udp); on this machine it is reached with"
    ));
    say::line(format_args!("  --peer {address}@{}", reachable(local)));
    if let Some(noise) = report.noise.filter(|noise| *noise != local) {
        let at = reachable(noise);
        say::line(format_args!("or, without QUIC, with --peer {address}@{at}"));
    }
    say::line("and by others with what `tom invite` prints");
}

/// Says why the node cannot listen where it was told to, and what to do.
fn plain(error: tom::Error) -> anyhow::Error {
    if let tom::Error::BindTcp { .. } = error {
        // Its text already has the cause.
        return anyhow!("{error}");
    }
    let tom::Error::Bind { addr, source } = &error else {
        return error.into();
    };
    let ip = addr.ip();
    let port = addr.port();
    let kind = source.kind();
    if kind == ErrorKind::AddrInUse {
        anyhow!(
            "port {port} is in use, perhaps by another `tom node`; end it, or give --listen another port"
        )
    } else if kind == ErrorKind::AddrNotAvailable {
        anyhow!(
            "this machine does not have the address {ip}; leave out --listen to use all that it has"
        )
    } else if kind == ErrorKind::PermissionDenied {
        anyhow!(
            "the system does not let this user listen at port {port}; give --listen one from 1024 on"
        )
    } else {
        error.into()
    }
}

/// Whether this machine has only loopback addresses.
fn is_cut_off() -> bool {
    if_addrs::get_if_addrs().is_ok_and(|all| all.iter().all(if_addrs::Interface::is_loopback))
}

/// Where Noise listens beside QUIC.
fn next_to(listen: Option<SocketAddr>) -> SocketAddr {
    let mut addr = listen.unwrap_or((Ipv6Addr::UNSPECIFIED, 0).into());
    if addr.port() != 0 {
        // There is no port after the last one, so use any.
        addr.set_port(addr.port().wrapping_add(1));
    }
    addr
}

/// An address of this machine at which a local program reaches the socket.
fn reachable(local: SocketAddr) -> SocketAddr {
    if local.ip().is_unspecified() {
        SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), local.port())
    } else {
        local
    }
}
