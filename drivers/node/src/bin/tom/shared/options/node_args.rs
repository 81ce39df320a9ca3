//! The options of `tom node`, which the settings file and `tom service` take too.

use std::net::{Ipv6Addr, SocketAddr};

use clap::{Args, ValueEnum};
use tom::flavour;

use super::{headings, tcp};
use crate::shared::carrier::option::{Choice, Device};
use crate::shared::system::process;
use crate::shared::{Join, WrongInput, carrier, control, not_built};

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
    pub(crate) join: Join,
    /// A name of this machine in the DNS, for its invites. Can be repeated
    #[arg(long = "host", value_name = "NAME[:PORT]", value_parser = super::addresses::host)]
    #[arg(help_heading = headings::LINKS)]
    hosts: Vec<String>,
    /// Transports, separated by commas. With both, Noise uses the port after that of --listen, or any port [default:
    /// both at one port]
    #[arg(long, value_enum, value_name = "LIST", value_delimiter = ',', help_heading = headings::LINKS)]
    link: Vec<Medium>,
    /// Accept links over TCP and WebSocket, for nodes whose network blocks UDP. Without an address: where they
    /// try, at the UDP port's number and at 443. Can be repeated
    #[arg(long, value_name = "ADDR:PORT", num_args = 0..=1, default_missing_value = tcp::AUTO)]
    #[arg(help_heading = headings::LINKS)]
    tcp: Vec<tcp::Listen>,
    /// Link with the node at the other end of serial:DEVICE,BAUD or 'exec:PROGRAM ARGUMENTS' or stdio. Options follow
    /// BAUD, `exec` or `stdio`, after commas: peer=ADDRESS, speed=BYTES_PER_SECOND, round-trip=30s, metered, bus=BYTES,
    /// gateway. Can be repeated
    #[arg(long = "carrier", value_name = "CARRIER", help_heading = headings::CARRIERS)]
    pub(crate) carriers: Vec<Choice>,
    #[cfg(feature = "radio")]
    #[command(flatten)]
    pub(crate) radio: crate::shared::radio::options::RadioArgs,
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
    #[arg(long, value_name = "127.0.0.1:PORT", value_parser = super::addresses::for_metrics)]
    #[arg(help_heading = headings::MONITORING)]
    pub(crate) metrics: Option<SocketAddr>,
    /// Serve the local API on loopback TCP too. Clients find the port and the token in the data directory's api.json
    #[arg(long, value_name = "127.0.0.1:PORT", value_parser = control::loopback)]
    #[arg(help_heading = headings::MONITORING)]
    pub(crate) api: Option<SocketAddr>,
    /// Record the engine's inputs for a bug report. FILE holds no key, address or message
    #[arg(long, value_name = "FILE", help_heading = headings::MONITORING)]
    tape: Option<std::path::PathBuf>,
    /// The tape's size limit, at least 65536; the oldest entries are dropped
    #[arg(long, value_name = "BYTES", default_value_t = 4 << 20, requires = "tape")]
    #[arg(help_heading = headings::MONITORING)]
    tape_size: usize,
    /// Be a relay that can be told to misbehave
    #[arg(long, hide = true)]
    pub(crate) adversary: bool,
    /// Exit when stdin is closed
    #[arg(long, hide = true)]
    pub(crate) with_parent: bool,
}

impl NodeArgs {
    fn has_quic(&self) -> bool {
        self.link.contains(&Medium::Quic) || self.link.is_empty() && flavour::QUIC
    }

    /// Whether stdin and stdout are a carrier.
    pub(crate) fn uses_stdio(&self) -> bool {
        self.carriers
            .iter()
            .any(|choice| choice.device == Device::Stdio)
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
        self.radio.channel.check()?;
        carrier::option::check(&self.carriers)
    }

    /// Refuses a carrier that waiting would not mend.
    pub(crate) fn check_carriers(&self) -> anyhow::Result<()> {
        for choice in &self.carriers {
            match &choice.device {
                Device::Program(words) => process::check_exists(words[0].as_ref())?,
                Device::Stdio => carrier::check_stdio()?,
                Device::Serial { .. } => {}
            }
        }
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
        builder = builder.lan_when_alone(!args.join.no_lan);
    }
    let quic = args.has_quic();
    builder = builder.quic(quic).noise_beside_quic(args.link.is_empty());
    if quic && args.link.contains(&Medium::Noise) {
        builder = builder.noise(next_to(args.join.listen));
    }
    for listen in &args.tcp {
        builder = match listen {
            tcp::Listen::Auto => builder.offer_tcp(true),
            tcp::Listen::At(addr) => builder.listen_tcp(*addr),
        };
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

/// Where Noise listens beside QUIC.
fn next_to(listen: Option<SocketAddr>) -> SocketAddr {
    let mut addr = listen.unwrap_or((Ipv6Addr::UNSPECIFIED, 0).into());
    if addr.port() != 0 {
        // There is no port after the last one, so use any.
        addr.set_port(addr.port().wrapping_add(1));
    }
    addr
}
