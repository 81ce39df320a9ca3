//! `tom node --metrics`: the node's counters for Prometheus.
//!
//! The figures come from the node's status, so there are no histograms and no registry. Writing the text format
//! directly takes less code than using a library, which would not include a server either.

use std::fmt::{Display, Write};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use anyhow::Context;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tom::local_api::{Clients, accepted};
use tom::{Client, Health, Report, Role, VitalSigns};

/// The time and size limits of a request.
const PATIENCE: Duration = Duration::from_secs(5);
const MAX_REQUEST: usize = 8 << 10;
/// With more connections, the oldest is closed.
const MAX_CLIENTS: usize = 16;
const READ_SIZE: usize = 1 << 10;

/// Serves the metrics until the process ends; returns where.
pub(crate) async fn serve(addr: SocketAddr, client: Client) -> anyhow::Result<SocketAddr> {
    let listener = TcpListener::bind(addr)
        .await
        .with_context(|| format!("cannot serve metrics on {addr}; choose another port"))?;
    let local = listener.local_addr()?;
    tom::spawn(async move {
        let clients = Clients::new(MAX_CLIENTS);
        loop {
            let (stream, _) = accepted(|| listener.accept()).await;
            let client = client.clone();
            let served = |seat| async move {
                let _seat = seat;
                tokio::time::timeout(PATIENCE, answer(stream, &client)).await?
            };
            clients.spawn(served).await;
        }
    });
    Ok(local)
}

/// Whether a request names no other host. A web page whose name was rebound to loopback names its own.
fn is_for_this_machine(request: &str) -> bool {
    let headers = request.lines().skip(1).take_while(|line| !line.is_empty());
    headers
        .filter_map(|line| line.split_once(':'))
        .filter(|(name, _)| name.trim().eq_ignore_ascii_case("host"))
        .all(|(_, host)| is_loopback(host.trim()))
}

/// Any port will do, since a tunnel may change it.
fn is_loopback(host: &str) -> bool {
    let host = match host.rsplit_once(':') {
        Some((host, port)) if port.parse::<u16>().is_ok() => host,
        Some(_) | None => host,
    };
    let ip = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host.eq_ignore_ascii_case("localhost") || ip.is_ok_and(|ip| ip.is_loopback())
}

async fn answer(mut stream: TcpStream, client: &Client) -> anyhow::Result<()> {
    let mut request = Vec::new();
    let mut part = [0; READ_SIZE];
    // An empty line ends the headers.
    while !request.windows(4).any(|end| end == b"\r\n\r\n") {
        let count = stream.read(&mut part).await?;
        if count == 0 || request.len() > MAX_REQUEST {
            return Ok(());
        }
        request.extend_from_slice(part.get(..count).unwrap_or_default());
    }
    let status = client.report().await?;
    let line = String::from_utf8_lossy(&request);
    let mut words = line.split([' ', '?', '\r']);
    let method = words.next();
    let path = words.next();
    let (code, body) = if !is_for_this_machine(&line) {
        (
            "403 Forbidden",
            "ask for the metrics at 127.0.0.1, [::1] or localhost\n".into(),
        )
    } else if matches!(method, Some("GET" | "HEAD")) && path == Some("/metrics") {
        ("200 OK", text(&status))
    } else {
        ("404 Not Found", "the metrics are at /metrics\n".into())
    };
    let head = format!(
        "HTTP/1.1 {code}\r\nContent-Type: text/plain; version=0.0.4; charset=utf-8\r\n\
         Content-Length: {}\r\nConnection: close\r\n\r\n",
        body.len()
    );
    stream.write_all(head.as_bytes()).await?;
    if method != Some("HEAD") {
        stream.write_all(body.as_bytes()).await?;
    }
    Ok(stream.shutdown().await?)
}

/// A status in Prometheus' text format. Labels hold names from the code alone, so that nothing in
/// them needs escaping.
fn text(status: &Report) -> String {
    let mut out = String::new();
    counters(&mut out, status);
    score(&mut out, status);
    queues(&mut out, status);
    vital_signs(&mut out, &status.vital_signs);
    health(&mut out, &status.vital_signs.health);
    let gauges = [
        ("links", "Live links", status.links.len() as u64),
        (
            "neighbours",
            "Links that both ends keep in the open network",
            status.vitals.neighbours.into(),
        ),
        (
            "peers",
            "Others of the open network that are known",
            status.vitals.peers.into(),
        ),
        (
            "network_size",
            "Estimate of how many nodes can be dialled",
            status.vitals.size,
        ),
        (
            "waiting",
            "Messages no application has taken",
            status.waiting as u64,
        ),
        (
            "uptime_seconds",
            "How long the node has run",
            status.uptime.as_secs(),
        ),
    ];
    for (name, help, value) in gauges {
        gauge(&mut out, name, help, Some(value));
    }
    let drops = tom::DropReason::ALL.iter().map(|reason| {
        (
            format!("{{reason=\"{}\"}}", reason.name()),
            status.stats.drops(*reason),
        )
    });
    family(
        &mut out,
        "drops_total",
        "counter",
        "Input dropped, by reason",
        drops,
    );
    let tables = || status.tables.iter();
    let label = |name| format!("{{table=\"{name}\"}}");
    let entries = tables().map(|table| (label(table.table.name()), table.len));
    family(
        &mut out,
        "table_entries",
        "gauge",
        "Entries of a table",
        entries,
    );
    let room = tables().map(|table| (label(table.table.name()), table.capacity));
    family(&mut out, "table_capacity", "gauge", "Room of a table", room);
    out
}

fn counters(out: &mut String, status: &Report) {
    let stats = &status.stats;
    let counters = [
        ("sent", "Messages this node accepted to send", stats.sent),
        ("delivered", "Messages proven delivered", stats.delivered),
        ("expired", "Messages that ended unproven", stats.expired),
        ("late", "Proofs that came after the end", stats.late),
        ("received", "Messages for this node", stats.received),
        (
            "duplicates",
            "Messages that arrived again",
            stats.duplicates,
        ),
        (
            "forwarded",
            "Envelopes handed on for others",
            stats.forwarded,
        ),
        (
            "acks_passed",
            "Proofs handed back for others",
            stats.acks_passed,
        ),
        (
            "retries",
            "Attempts beyond each message's first",
            stats.retries,
        ),
        ("resealed", "Messages sealed again", stats.resealed),
        ("sessions", "Sessions that became usable", stats.sessions),
        ("seals_opened", "One-shots opened", stats.seals_opened),
        ("bytes_in", "Bytes received", stats.bytes_in),
        ("bytes_out", "Bytes given out to send", stats.bytes_out),
        ("bugs", "Internal rules that did not hold", stats.bugs),
    ];
    for (name, help, value) in counters {
        family(
            out,
            &format!("{name}_total"),
            "counter",
            help,
            [("", value)],
        );
    }
}

fn queues(out: &mut String, status: &Report) {
    let both = status.queues.iter().flat_map(|queues| {
        [
            ("{direction=\"outgoing\"}", &queues.outgoing),
            ("{direction=\"incoming\"}", &queues.incoming),
        ]
    });
    let help = "Messages that wait in the store because the tables are full";
    family(
        out,
        "queue_messages",
        "gauge",
        help,
        both.clone().map(|(label, queue)| (label, queue.messages)),
    );
    let help = "How much of the room for them is used";
    family(
        out,
        "queue_full_percent",
        "gauge",
        help,
        both.map(|(label, queue)| (label, queue.full_percent)),
    );
}

fn score(out: &mut String, status: &Report) {
    let label = |role: &Role| format!("{{role=\"{}\"}}", role.name());
    let roles = Role::ALL
        .iter()
        .map(|role| (label(role), u8::from(*role == status.role)));
    family(out, "role", "gauge", "1 for this node's role", roles);
    let help = "From -100, if this node only takes, to 100, if it only gives";
    gauge(out, "balance", help, Some(status.score.balance));
    let help = "This node's share when its neighbours are short of room";
    gauge(out, "standing_percent", help, status.score.standing);
    let help = "That share at the relay that this node uses most";
    gauge(
        out,
        "relay_standing_percent",
        help,
        status.score.relay_standing,
    );
    let help = "Subnets that this node has joined";
    gauge(out, "subnets", help, Some(status.vitals.subnets));
}

fn vital_signs(out: &mut String, signs: &VitalSigns) {
    let help = "Relayed messages proven within 5 s, of those proven within a minute";
    gauge(out, "prompt_percent", help, signs.prompt);
    let help = "Median time until a first message is proven";
    gauge(out, "delay_seconds", help, signs.delay.map(seconds));
    let help = "Neighbouring members that are lost per epoch";
    gauge(out, "lost_percent", help, signs.lost);
    let help = "Median balance of the neighbours";
    gauge(out, "neighbours_balance", help, signs.balance);
    let help = "Identities that this node observes";
    gauge(out, "observed", help, Some(signs.observed));
    let help = "Observed identities that signed two states of one version";
    gauge(out, "evidence", help, Some(signs.evidence));
}

fn health(out: &mut String, health: &Health) {
    let help = "Recent probes of relays";
    gauge(out, "probes", help, Some(health.probes));
    let help = "Those that were proven in time";
    gauge(out, "probes_delivered_percent", help, health.delivered);
    let help = "Median time until a probe is proven";
    gauge(out, "probe_delay_seconds", help, health.delay.map(seconds));
    let verdicts = [
        ("{verdict=\"passed\"}", health.audits_passed),
        ("{verdict=\"failed\"}", health.audits_failed),
    ];
    let help = "Verdicts on the audits that this node has ordered";
    family(out, "audits_total", "counter", help, verdicts);
}

fn seconds(span: tom_core::time::Span) -> f64 {
    Duration::from_millis(span.as_millis()).as_secs_f64()
}

/// A value that is not known yet has no sample.
fn gauge(out: &mut String, name: &str, help: &str, value: Option<impl Display>) {
    family(out, name, "gauge", help, value.map(|value| ("", value)));
}

fn family(
    out: &mut String,
    name: &str,
    kind: &str,
    help: &str,
    samples: impl IntoIterator<Item = (impl Display, impl Display)>,
) {
    let _ = writeln!(out, "# HELP tom_{name} {help}.\n# TYPE tom_{name} {kind}");
    for (labels, value) in samples {
        let _ = writeln!(out, "tom_{name}{labels} {value}");
    }
}
