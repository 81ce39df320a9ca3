//! `tom block`, `tom unblock`, `tom port`: who may write to this node.

use clap::{Args, Subcommand};
use serde_json::json;
use tom::api::from_json::FromJson;
use tom::api::{Address, Request, TypedRequest, request};

use super::control::{Answer, Connection};
use super::host::Host;
use super::who::{self, Directory};
use super::{Common, DONE, WrongInput, say};

#[derive(Debug, Subcommand)]
pub(crate) enum What {
    /// Take nothing more from somebody, without telling them; or list whom you have blocked
    Block {
        /// An address or a name
        who: Option<String>,
    },
    /// Lift a block
    Unblock {
        /// An address or a name
        who: String,
    },
    /// Open a port for an application's messages, or list the open ones
    Port(PortArgs),
}

#[derive(Debug, Args)]
pub(crate) struct PortArgs {
    /// Its name, such as org.example.chat
    name: Option<String>,
    /// Who may write to it. Can be repeated
    #[arg(long, value_name = "WHO", requires = "name")]
    allow: Vec<String>,
    /// Everybody may write to it
    #[arg(long, requires = "name")]
    anybody: bool,
    /// Take only messages with post-quantum encryption, and send only such to this port of others. That lasts until
    /// the port is closed
    #[arg(long, requires = "name")]
    require_hybrid: bool,
    /// Close it
    #[arg(long, requires = "name", conflicts_with_all = ["allow", "anybody", "require_hybrid"])]
    close: bool,
}

pub(crate) async fn run(common: &Common, what: What) -> anyhow::Result<u8> {
    match what {
        What::Block { who: None } => list_blocked(common).await?,
        What::Block { who: Some(who) } => {
            let who = who::find(common, &who).await?;
            let done = format!("{} is blocked; `tom unblock` lifts that", who.in_full());
            change(common, request::Block::new(who.address.into()).into(), done).await?;
        }
        What::Unblock { who } => {
            let who = who::find(common, &who).await?;
            let done = format!("{} is not blocked", who.in_full());
            change(
                common,
                request::Unblock::new(who.address.into()).into(),
                done,
            )
            .await?;
        }
        What::Port(args) => port(common, args).await?,
    }
    Ok(DONE)
}

async fn port(common: &Common, args: PortArgs) -> anyhow::Result<()> {
    let Some(name) = args.name else {
        return list_ports(common).await;
    };
    if args.close {
        let done = format!("{name} is closed");
        return change(common, request::ClosePort::new(name).into(), done).await;
    }
    let done = format!("{name} is open; read it with `tom listen --port {name}`");
    let mut open = request::OpenPort::new(name)
        .public(args.anybody)
        .require_hybrid(args.require_hybrid.then_some(true));
    for who in args.allow {
        let who = who::entitled(common, &who, "to write to the port")?;
        open.allow.push(who.address.into());
    }
    anyhow::ensure!(
        args.anybody || !open.allow.is_empty(),
        WrongInput("say who may write to it, with --allow WHO or --anybody".into())
    );
    if args.require_hybrid {
        // A node of release 0.3 would open the port without that. It refuses this request.
        ask(common, request::Contacts::new().into()).await?;
    }
    change(common, open.into(), done).await
}

/// Makes a request of the running node, or of one that is started just for it.
async fn ask(common: &Common, request: Request) -> anyhow::Result<serde_json::Value> {
    let host = Host::for_settings(common).await?;
    let answer = host.talk().await?.call_for_json(request).await;
    host.end().await;
    answer
}

async fn change(common: &Common, request: Request, done: String) -> anyhow::Result<()> {
    let answer = ask(common, request).await?;
    if common.json {
        say::line(answer);
    } else {
        say::line(done);
    }
    Ok(())
}

async fn list<T: FromJson, R: TypedRequest<Reply = Vec<T>>>(
    common: &Common,
    request: R,
) -> anyhow::Result<Vec<Answer<T>>> {
    let answer = Answer::<R::Reply>::read(ask(common, request.into()).await?)?;
    if answer.is_empty() && !common.json {
        say::aside("none");
    }
    Ok(answer.into_items())
}

async fn list_blocked(common: &Common) -> anyhow::Result<()> {
    let blocked = list(common, request::Blocked::new()).await?;
    let people = Directory::open(&common.dir()?, Vec::new())?;
    for address in blocked {
        if common.json {
            say::line(json!({ "address": address.json }));
        } else {
            say::line(people.name_and_address(&address.typed.to_string()));
        }
    }
    Ok(())
}

async fn list_ports(common: &Common) -> anyhow::Result<()> {
    let ports = list(common, request::Ports::new()).await?;
    let people = Directory::open(&common.dir()?, Vec::new())?;
    let name = |address: &Address| people.name_and_address(&address.to_string());
    for open in ports {
        if common.json {
            say::line(open);
            continue;
        }
        let mut allowed: Vec<String> = open.allow.iter().map(name).collect();
        if open.public {
            allowed.push("anybody".into());
        }
        let only = if open.require_hybrid {
            "; hybrid only"
        } else {
            ""
        };
        say::line(format_args!(
            "{}  open to {}{only}",
            open.port,
            allowed.join(", ")
        ));
    }
    Ok(())
}

/// A closed port gets a note and no error, since what has arrived earlier can still be read.
pub(crate) async fn note_if_closed(
    common: &Common,
    node: &mut Connection,
    port: &str,
) -> anyhow::Result<()> {
    let ports = node.call(request::Ports::new()).await?;
    if !ports.iter().any(|open| open.port == port) {
        let text = format!(
            "this port is closed, so nothing new will come; open it with `tom port {port} --allow WHO`"
        );
        say::note(common.json, json!({ "closed": port }), &text);
    }
    Ok(())
}
