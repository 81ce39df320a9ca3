//! `tom node`: runs a node, and serves the local API through which the other commands use it.

pub(crate) mod metrics;
pub(crate) mod narrator;

use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::Path;

use anyhow::anyhow;
use serde_json::json;
use tom::adversary::Adversary;
use tom::{flavour, local_api};

use crate::shared::options::join::JOIN_BY_NAME;
use crate::shared::options::node_args::{NodeArgs, builder};
use crate::shared::output::{say, warnings};
use crate::shared::people::invited;
use crate::shared::system::ending;
use crate::shared::{Common, DONE, carrier, config, control, unlock};

pub(crate) async fn run(
    common: &Common,
    mut args: NodeArgs,
    options: &config::InForce,
) -> anyhow::Result<u8> {
    if args.uses_stdio() {
        say::leave_stdout();
    }
    if args.with_parent {
        ending::die_with_parent();
    }
    // Each client of the local API takes an open file.
    crate::shared::system::open_files::raise_limit();
    // While Ctrl-C still ends the question.
    crate::shared::meet::before_start(common, &mut args.join)?;
    let mut ended = ending::requested(args.with_parent && !args.uses_stdio());
    args.check()?;
    args.check_carriers()?;
    say::never_wait();
    let dir = common.dir()?;
    let listener = claim(&dir, &args)?;
    unlock::open_for_node(common)?;
    let key_socket = unlock::KeySocket::serve(&dir)?;
    let adversary = args.adversary.then(Adversary::default);
    let mut builder = builder(&args, &dir)?;
    if let Some(adversary) = &adversary {
        builder = builder.adversary(adversary.clone());
    }
    warn_before_start(&args);
    let client = tokio::select! {
        client = crate::shared::start(builder) => client.map_err(cannot_start)?,
        // A parent that has closed stdin at once still wants to know why the start fails.
        () = &mut ended, if !args.with_parent => return Ok(DONE),
    };
    if !flavour::ROUTER {
        config::record(common, options)?;
    }
    let has_carriers = !args.carriers.is_empty();
    if !has_carriers && !client.local_addr().ip().is_loopback() && is_cut_off() {
        let text = "this machine has no network now; the node waits for one";
        say::note(json!({ "network": false }), text);
    }
    invited::store_names(&dir, &args.join.invites);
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
    let carriers = carrier::Kept::start(&client, &args.carriers).await;
    print_ready(common, &client, metrics, api).await?;
    if has_carriers && client.report().await?.proxy.is_some() {
        let text = "a carrier does not go through the proxy, so its other end may learn where this machine is";
        say::note(json!({ "proxied": false }), text);
    }
    if !common.json && !flavour::ROUTER {
        tom::spawn(narrator::run(
            client.clone(),
            dir,
            has_carriers || args.join.names_anybody(),
        ));
    }
    #[cfg(feature = "cli")]
    if !common.json {
        // The environment may name another node's file.
        let own = Common {
            api_file: None,
            ..common.clone()
        };
        crate::shared::waiting::announce(&own, || false).await;
    }
    tom::spawn(invited::watch(client.clone(), args.join.invites));
    tokio::select! {
        () = ended => {}
        () = stopped => {}
    }
    let deposit = client.request(tom::api::request::Deposit::new()).await;
    warnings::warn_of_unkept(deposit.ok());
    drop(key_socket);
    control.end().await;
    carriers.shut_down(client).await;
    Ok(DONE)
}

/// Takes the folder's control socket. Whoever has an invite for a node that runs already is told how to use it.
fn claim(dir: &Path, args: &NodeArgs) -> anyhow::Result<local_api::Listener> {
    local_api::claim(dir).map_err(|error| {
        if args.join.invites.is_empty() || !local_api::is_served(dir) {
            return error;
        }
        let mut failure = local_api::Failure::of(&error);
        failure.text = format!("{}. {JOIN_BY_NAME}", failure.text);
        failure.into()
    })
}

/// Says what the node is about to reveal or assume.
fn warn_before_start(args: &NodeArgs) {
    if args.join.public {
        let text = "with --public, anybody can read this node's address and IP address in the BitTorrent DHT, and \
                    the DHT's nodes see which friends it looks for";
        say::note(json!({ "public": true }), text);
    }
    #[cfg(feature = "radio")]
    if let Some(text) = args.radio.assumption() {
        say::note(json!({ "region": null }), &text);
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

fn cannot_start(error: tom::Error) -> anyhow::Error {
    let code = error.code();
    let mut failure = tom::local_api::Failure::of(&plain(error));
    failure.code = code;
    failure.into()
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

/// An address of this machine at which a local program reaches the socket.
fn reachable(local: SocketAddr) -> SocketAddr {
    if local.ip().is_unspecified() {
        SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), local.port())
    } else {
        local
    }
}
