//! `tom block`, `tom unblock`, `tom port`: who may write to this node.

use clap::{Args, Subcommand};
use serde_json::{Value, json};
use tom::api::{Request, request};

use super::control::Conversation;
use super::host::Host;
use super::{Common, DONE, say, who};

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
    /// Close it
    #[arg(long, requires = "name", conflicts_with_all = ["allow", "anybody"])]
    close: bool,
}

/// The request, and what to say when it is done. A list has no such words.
async fn request(common: &Common, what: What) -> anyhow::Result<(Request, Option<String>)> {
    Ok(match what {
        What::Block { who: None } => (request::Blocked::new().into(), None),
        What::Block { who: Some(who) } => {
            let who = who::find(common, &who).await?;
            (
                request::Block::new(who.address.into()).into(),
                Some(format!(
                    "{} is blocked; `tom unblock` lifts that",
                    who.in_full()
                )),
            )
        }
        What::Unblock { who } => {
            let who = who::find(common, &who).await?;
            (
                request::Unblock::new(who.address.into()).into(),
                Some(format!("{} is not blocked", who.in_full())),
            )
        }
        What::Port(PortArgs { name: None, .. }) => (request::Ports::new().into(), None),
        What::Port(PortArgs {
            name: Some(name),
            close: true,
            ..
        }) => (
            request::ClosePort::new(name.clone()).into(),
            Some(format!("{name} is closed")),
        ),
        What::Port(PortArgs {
            name: Some(name),
            allow,
            anybody,
            ..
        }) => {
            let mut open = request::OpenPort::new(name.clone()).public(anybody);
            for who in allow {
                let who = who::entitled(common, &who, "to write to the port")?;
                open.allow.push(who.address.into());
            }
            anyhow::ensure!(
                anybody || !open.allow.is_empty(),
                super::WrongInput("say who may write to it, with --allow WHO or --anybody".into())
            );
            (
                open.into(),
                Some(format!(
                    "{name} is open; read it with `tom listen --port {name}`"
                )),
            )
        }
    })
}

pub(crate) async fn run(common: &Common, what: What) -> anyhow::Result<u8> {
    let (request, done) = request(common, what).await?;
    let host = Host::for_settings(common).await?;
    let answer = host.talk().await?.call(request).await;
    host.end().await;
    let (answer, people) = (answer?, who::Directory::open(&common.dir()?, Vec::new())?);
    let name = |address: &Value| people.name_and_address(address.as_str().unwrap_or_default());
    for item in answer.as_array().into_iter().flatten() {
        match (item["port"].as_str(), common.json) {
            (None, true) => say::line(json!({ "address": item })),
            (None, false) => say::line(name(item)),
            (Some(_), true) => say::line(item),
            (Some(port), false) => {
                let everybody = (item["public"] == true).then(|| "anybody".into());
                let allowed: Vec<_> = item["allow"]
                    .as_array()
                    .into_iter()
                    .flatten()
                    .map(name)
                    .chain(everybody)
                    .collect();
                say::line(format_args!("{port}  open to {}", allowed.join(", ")));
            }
        }
    }
    match done {
        Some(_) if common.json => say::line(answer),
        Some(text) => say::line(text),
        None if answer == json!([]) && !common.json => say::aside("none"),
        None => {}
    }
    Ok(DONE)
}

/// What has arrived earlier can still be read.
pub(crate) async fn note_if_closed(
    common: &Common,
    node: &mut Conversation,
    port: &str,
) -> anyhow::Result<()> {
    let ports = node.call(request::Ports::new()).await?;
    if !ports
        .as_array()
        .is_some_and(|ports| ports.iter().any(|open| open["port"] == port))
    {
        let text = format!(
            "this port is closed, so nothing new will come; open it with `tom port {port} --allow WHO`"
        );
        say::note(common.json, json!({ "closed": port }), &text);
    }
    Ok(())
}
