//! `tom port`: who may write to a named port.

use clap::Args;
use tom::api::{Address, request};

use crate::shared::decisions::{change, list};
use crate::shared::people::who::{self, Directory};
use crate::shared::{Common, WrongInput};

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

pub(crate) async fn run(common: &Common, args: PortArgs) -> anyhow::Result<()> {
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
    change(common, open.into(), done).await
}

async fn list_ports(common: &Common) -> anyhow::Result<()> {
    let ports = list(common, request::Ports::new()).await?;
    let people = Directory::open(&common.dir()?, Vec::new())?;
    let name = |address: &Address| people.name_and_address(&address.to_string());
    for open in ports {
        let mut allowed: Vec<String> = open.allow.iter().map(name).collect();
        if open.public {
            allowed.push("anybody".into());
        }
        let only = if open.require_hybrid {
            "; hybrid only"
        } else {
            ""
        };
        let text = format!("{}  open to {}{only}", open.port, allowed.join(", "));
        common.report(open, text);
    }
    Ok(())
}
