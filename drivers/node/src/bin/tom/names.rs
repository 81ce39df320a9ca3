//! `tom name` and `tom names`: the user's own names for people.

use clap::Args;
use serde_json::json;

use super::{Common, DONE, WrongInput, say, who};

#[derive(Debug, Args)]
pub(crate) struct NameArgs {
    /// What you call them: letters, digits, `-`, `_` and `.`
    name: String,
    /// The person: their address, an invite, what `tom peers` shows, or another name of yours. Without it, whoever
    /// has joined by your invite and calls themselves NAME
    #[arg(conflicts_with = "remove")]
    address: Option<String>,
    /// Forget this name
    #[arg(long)]
    remove: bool,
}

pub(crate) async fn name(common: &Common, args: &NameArgs) -> anyhow::Result<u8> {
    let dir = common.dir()?;
    let mut names = who::names(&dir)?;
    if args.remove {
        let Some(address) = names.remove(&args.name)? else {
            return Err(WrongInput(format!("`{}` is nobody's name here", args.name)).into());
        };
        tell(common, &args.name, &address, "was");
        return Ok(DONE);
    }
    let person = args.address.as_ref().unwrap_or(&args.name);
    let address = if *person == args.name {
        who::find_to_name(common, person).await?.address
    } else {
        who::find(common, person).await?.address
    };
    let before = names.set(&args.name, address)?;
    if let Some(before) = before.filter(|before| *before != address) {
        say::aside(format_args!(
            "tom: `{}` meant {before} until now",
            args.name
        ));
    }
    if let Some(other) = names.mistaken_for(&args.name, &address) {
        say::aside(format_args!(
            "tom: `{}` is easily mistaken for `{other}`, who is somebody else",
            args.name
        ));
    }
    tell(common, &args.name, &address, "is");
    Ok(DONE)
}

fn tell(common: &Common, name: &str, address: &tom::Address, is: &str) {
    if common.json {
        say::line(json!({ "name": name, "address": address.to_string() }));
    } else {
        say::line(format_args!("{name} {is} {address}"));
    }
}

pub(crate) fn names(common: &Common) -> anyhow::Result<u8> {
    let names = who::names(&common.dir()?)?;
    for (name, address) in names.iter() {
        if common.json {
            say::line(json!({ "name": name, "address": address.to_string() }));
        } else {
            say::line(format_args!("{name} {address}"));
        }
    }
    for (name, address) in names.answered() {
        if common.json {
            say::line(json!({ "name": name, "address": address.to_string(), "claimed": true }));
        } else {
            say::line(format_args!("{name} {address}"));
            say::aside(format_args!(
                "tom: only an invite claims this `{name}`, so it gives no right; `tom name` makes it yours"
            ));
        }
    }
    if names.iter().chain(names.answered()).next().is_none() && !common.json {
        say::aside("tom: no names yet; give one with `tom name NAME ADDRESS`");
    }
    Ok(DONE)
}
