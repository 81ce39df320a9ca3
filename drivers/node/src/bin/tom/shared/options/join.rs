//! The options of every command that may run a node.

use std::net::{Ipv4Addr, SocketAddr};

use clap::Args;
use clap::parser::ValueSource;

use super::addresses::{Advertised, local};
use super::{headings, proxy, restrictions, tcp};
use crate::shared::people::who;
use crate::shared::{Common, WrongInput, not_built, store};

/// Reads the value of `--join`, and names the options for what is no invite.
fn invite(text: &str) -> Result<tom::Invite, String> {
    text.parse::<tom::Invite>().map_err(|error| {
        if error == tom::InviteError::Scheme {
            format!("{error}; give a peer with --peer or --seed")
        } else {
            error.to_string()
        }
    })
}

/// What to do in place of `--join` beside a running node.
pub(crate) const JOIN_BY_NAME: &str =
    "The running node joins by an invite with `tom name NAME INVITE`";

/// How to join the network.
#[derive(Clone, Debug, Default, Args)]
pub(crate) struct Join {
    /// Listen on this UDP address, for example 0.0.0.0:4433
    #[arg(long, value_name = "ADDR:PORT", value_parser = local, help_heading = headings::JOINING)]
    pub(crate) listen: Option<SocketAddr>,
    /// Stay connected with this peer; a name may replace ADDRESS. Can be repeated
    #[arg(long = "peer", value_name = "ADDRESS@HOST:PORT", help_heading = headings::JOINING)]
    peers: Vec<String>,
    /// Use this peer as a first contact. Can be repeated, or listed one per line in the data directory's file `seeds`
    #[arg(long = "seed", value_name = "ADDRESS@HOST:PORT", help_heading = headings::JOINING)]
    seeds: Vec<String>,
    /// Join with an invite from `tom invite`. Can be repeated
    #[arg(long = "join", value_name = "tom://...", value_parser = invite)]
    #[arg(help_heading = headings::JOINING)]
    pub(crate) invites: Vec<tom::Invite>,
    /// Find nodes in the local network, and be found there
    #[arg(long, help_heading = headings::JOINING)]
    lan: bool,
    /// Never search the local network. By default `tom node` starts to when a peer does not answer, unless it has
    /// --closed, --advertise or only --peer. From then on everybody in that network can see its address and port
    #[arg(long, conflicts_with = "lan", help_heading = headings::JOINING)]
    pub(super) no_lan: bool,
    /// Meet contacts and invited people through the BitTorrent DHT, so that two homes need no relay. Its nodes see that
    /// two IP addresses share a record. It holds for later starts too
    #[arg(long, hide = tom::flavour::ROUTER, help_heading = headings::JOINING)]
    pub(crate) meet: bool,
    /// Find the open network, and friends who have moved, through the BitTorrent DHT. Anybody can then see your IP
    /// address, and connect it with your address. It includes --meet
    #[arg(long, help_heading = headings::JOINING)]
    pub(crate) public: bool,
    /// Enter the DHT here instead of at its well-known routers. Can be repeated
    #[arg(long = "dht-router", value_name = "HOST:PORT", help_heading = headings::LINKS)]
    dht_routers: Vec<String>,
    /// Stay out of the open network. This is the default if you give --peer without --seed, --join, --lan or --public
    #[arg(long, conflicts_with_all = ["seeds", "invites", "lan", "public"])]
    #[arg(help_heading = headings::JOINING)]
    closed: bool,
    /// The name that others see in the open network
    #[arg(long, value_name = "NAME", help_heading = headings::JOINING)]
    name: Option<String>,
    /// Advertise these addresses for direct links instead of the detected ones, or `none`
    #[arg(long, value_name = "ADDR:PORT|none", value_delimiter = ',', help_heading = headings::LINKS)]
    advertise: Option<Vec<Advertised>>,
    /// The addresses at which to try TCP and WebSocket when UDP gets no answer [default: public]
    #[arg(long, value_enum, value_name = "WHERE", env = "TOM_TCP_FALLBACK")]
    #[arg(help_heading = headings::LINKS)]
    tcp_fallback: Option<tcp::Fallback>,
    /// Hide this machine's address: dial only through this SOCKS proxy, such as Tor's, and listen nowhere. The other
    /// node needs --tcp. It holds for later starts too, until you give `none`
    // It has no `conflicts_with`, since a flag would then override the saved proxy. The builder refuses conflicts.
    #[arg(long, value_name = "socks5h://HOST:PORT", hide = tom::flavour::ROUTER)]
    #[arg(help_heading = headings::PRIVACY)]
    proxy: Option<proxy::Choice>,
    /// Store no messages on disk: unsent and unread ones are lost when the process ends. Mail that waits for a run with a
    /// store stays with its holders. Blocks, grants, ports and groups are kept
    #[arg(long, env = "TOM_NO_STORE", help_heading = headings::PRIVACY)]
    pub(crate) no_store: bool,
    /// Take messages and files only from people whom you have named, written to or joined
    #[arg(long, help_heading = headings::PRIVACY)]
    contacts_only: bool,
    /// Send and take only messages with post-quantum encryption; others wait, or are refused
    #[arg(long, help_heading = headings::PRIVACY)]
    hybrid_only: bool,
    /// Take a stranger's messages at any rate, however many of them are unread. `tom node` keeps this for later starts
    #[arg(long, help_heading = headings::PRIVACY)]
    no_slow_strangers: bool,
    #[command(flatten)]
    restrictions: restrictions::Restrictions,
}

impl Join {
    /// For a command that only changes what a node has stored. It needs no network.
    pub(crate) fn offline(dir: &std::path::Path) -> anyhow::Result<Self> {
        let may_listen = tom::Proxy::saved_in(dir)?.is_none();
        Ok(Self {
            tcp_fallback: may_listen.then_some(tcp::Fallback::Off),
            listen: may_listen.then(|| (Ipv4Addr::LOCALHOST, 0).into()),
            advertise: Some(vec![Advertised::None]),
            closed: true,
            ..Self::default()
        })
    }

    /// The proxy that these options ask for.
    #[cfg(feature = "cli")]
    pub(crate) fn proxy(&self) -> Option<tom::Proxy> {
        self.proxy?.0
    }

    /// Refuses options for a node that runs already.
    pub(crate) fn nothing_beside(&self, dir: &std::path::Path) -> Result<(), WrongInput> {
        if self.proxy.is_some() {
            return Err(WrongInput(format!(
                "a node runs with the files in {} and keeps its way out, which `tom status` shows; leave out \
                 --proxy, or end that node with `tom stop`",
                dir.display()
            )));
        }
        let nothing = self.listen.is_none()
            && self.peers.is_empty()
            && self.seeds.is_empty()
            && self.invites.is_empty()
            && !self.lan
            && !self.no_lan
            && !self.public
            && !self.closed
            && !self.contacts_only
            && !self.hybrid_only
            && !self.no_slow_strangers
            && self.restrictions == restrictions::Restrictions::default()
            && self.name.is_none()
            && self.advertise.is_none();
        if nothing {
            return Ok(());
        }
        let mut text = format!(
            "a node runs with the files in {} and does this; leave out --peer, --seed, --join, \
             --lan, --no-lan, --public, --closed, --contacts-only, --ipv6-only, --no-port-mapping, --no-relay, --strict, \
             --hybrid-only, --no-slow-strangers, --name, --listen and --advertise, or give --data another directory",
            dir.display()
        );
        if !self.invites.is_empty() {
            text = format!("{text}. {JOIN_BY_NAME}");
        }
        Err(WrongInput(text))
    }

    /// These options as the parser has them.
    pub(crate) fn arguments() -> Vec<clap::Arg> {
        let command = Self::augment_args(clap::Command::new("tom"));
        command.get_arguments().cloned().collect()
    }

    /// Refuses these options on the command line, where they would have no effect.
    pub(crate) fn ensure_none_given(common: &Common, why: &str) -> Result<(), WrongInput> {
        let Some((_, given)) = common.given.subcommand() else {
            return Ok(());
        };
        let is_typed = |arg: &clap::Arg| {
            given.value_source(arg.get_id().as_str()) == Some(ValueSource::CommandLine)
        };
        match Self::arguments().into_iter().find(is_typed) {
            Some(arg) => Err(WrongInput(format!(
                "{why}; leave out --{}",
                arg.get_long().unwrap_or_default()
            ))),
            None => Ok(()),
        }
    }

    /// A running node would ignore these, and enter another DHT than its user means.
    pub(crate) fn ensure_no_dht_router(&self) -> Result<(), WrongInput> {
        if self.dht_routers.is_empty() {
            return Ok(());
        }
        Err(WrongInput("the running node keeps its own --dht-router; leave that out, or end the node with `tom stop`".into()))
    }

    /// Whether the node is told of somebody to join.
    pub(crate) fn names_anybody(&self) -> bool {
        self.public || !(self.peers.is_empty() && self.seeds.is_empty() && self.invites.is_empty())
    }

    pub(crate) fn builder(&self, dir: &std::path::Path) -> anyhow::Result<tom::Builder> {
        let mut builder = tom::Client::builder().data(dir);
        #[cfg(feature = "lan")]
        {
            builder = builder.lan(self.lan);
        }
        if self.lan && !cfg!(feature = "lan") {
            return Err(not_built("--lan").into());
        }
        #[cfg(feature = "dht")]
        {
            builder = builder.public(self.public).meet(self.meet);
            for router in &self.dht_routers {
                builder = builder.dht_router(router);
            }
        }
        if self.meet && !cfg!(feature = "dht") {
            return Err(not_built("--meet").into());
        }
        if (self.public || !self.dht_routers.is_empty()) && !cfg!(feature = "dht") {
            return Err(not_built("--public").into());
        }
        builder = builder
            .connectivity(self.restrictions.connectivity())
            .contacts_only(self.contacts_only)
            .slow_strangers(!self.no_slow_strangers)
            .hybrid_only(self.hybrid_only);
        builder = if self.no_store {
            builder.store_only_decisions(store(dir))
        } else {
            builder.store(store(dir))
        };
        if std::env::var_os("TOM_NO_STORE").is_some_and(|value| value == "false") {
            builder = builder.override_no_store();
        }
        if let Some(listen) = self.listen {
            builder = builder.listen(listen);
        }
        if let Some(fallback) = self.tcp_fallback {
            builder = builder.tcp_fallback(fallback.into());
        }
        if let Some(proxy::Choice(proxy)) = self.proxy {
            builder = builder.proxy(proxy);
        }
        if self.closed {
            builder = builder.open(false);
        }
        if let Some(name) = &self.name {
            builder = builder.name(name);
        }
        for peer in &self.peers {
            builder = builder.peer(who::peer(dir, peer)?);
        }
        for seed in &self.seeds {
            builder = builder.seed(who::peer(dir, seed)?);
        }
        for invite in &self.invites {
            builder = builder.join(invite.clone());
        }
        if let Some(list) = &self.advertise {
            let addrs = list.iter().filter_map(|entry| match entry {
                Advertised::None => None,
                Advertised::At(addr) => Some(*addr),
            });
            builder = builder.advertise(addrs.collect());
        }
        Ok(builder)
    }
}
