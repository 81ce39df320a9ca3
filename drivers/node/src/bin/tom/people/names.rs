//! `tom name`, `tom names` and `tom unpin`: what the user decides about a person.

use anyhow::ensure;
use clap::Args;
use serde_json::json;
use tom::Invite;
use tom::api::request;
use tom::local_api::Failure;
use tom::names::Names;

use crate::shared::control::Connection;
use crate::shared::host::Host;
use crate::shared::output::say;
use crate::shared::people::who::{self, Who};
use crate::shared::{Common, DONE, Join, WrongInput, unlock};

#[derive(Debug, Args)]
pub(crate) struct NameArgs {
    /// What you call them: letters, digits, `-`, `_` and `.`
    #[arg(value_name = "NAME")]
    petname: String,
    /// The person: an invite, which this node then joins by; their address; what `tom peers` shows; or another name of
    /// yours. Without it, whoever calls themselves NAME, which needs its mark unless they have joined by your invite
    #[arg(conflicts_with = "remove")]
    address: Option<String>,
    /// Forget this name
    #[arg(long)]
    remove: bool,
    #[command(flatten)]
    join: Join,
}

pub(crate) async fn name(common: &Common, args: &NameArgs) -> anyhow::Result<u8> {
    let dir = common.dir()?;
    let mut names = who::names(&dir)?;
    if args.remove {
        let Some(address) = names.remove(&args.petname)? else {
            return Err(WrongInput(format!("`{}` is nobody's name here", args.petname)).into());
        };
        tell(common, &args.petname, &address, "was");
        return Ok(DONE);
    }
    let person = args.address.as_ref().unwrap_or(&args.petname);
    let (name, who) = if *person == args.petname {
        as_they_call_themselves(common, &names, person).await?
    } else {
        (args.petname.clone(), who::find(common, person).await?)
    };
    let address = who.address;
    if has_invite_of_another(person, &address) {
        let why = "that text has the invites of several people; give only one";
        return Err(WrongInput(why.into()).into());
    }
    if who.invite.is_some() && unlock::address_in_folder(common) == Some(address) {
        let why = "that is this node's own invite; give it to them, or ask for what their `tom invite` prints. To name \
                   yourself, give what `tom id` prints";
        return Err(WrongInput(why.into()).into());
    }
    if who.invite.is_none() {
        Join::ensure_none_given(common, "only an invite makes `tom name` run a node")?;
    }
    let before = names.set(&name, address)?;
    if let Some(before) = before.filter(|before| *before != address) {
        say::aside(format_args!("tom: `{name}` meant {before} until now"));
    }
    if let Some(other) = names.mistaken_for(&name, &address) {
        say::aside(format_args!(
            "tom: `{name}` is easily mistaken for `{other}`, who is somebody else"
        ));
    }
    tell(common, &name, &address, "is");
    if let Some(invite) = &who.invite
        && let Err(error) = join(common, &args.join, &who, invite).await
    {
        if error.is::<WrongInput>() {
            return Err(error);
        }
        // The name stands, and scripts that only name somebody go on.
        let why = Failure::of(&error).text;
        let text = format!("this node has not joined by the invite: {why}");
        say::note(json!({ "joined": false }), &text);
    }
    crate::shared::encryption::prepare(common, address).await;
    Ok(DONE)
}

fn has_invite_of_another(text: &str, address: &tom::Address) -> bool {
    let starts = text.match_indices("tom://").map(|(at, _)| &text[at..]);
    let mut invites = starts.filter_map(|rest| rest.parse::<Invite>().ok());
    invites.any(|invite| invite.peer.address != *address)
}

/// Has the running node join by an invite, or else one that ends with this command. Either keeps the invite.
async fn join(common: &Common, options: &Join, who: &Who, invite: &Invite) -> anyhow::Result<()> {
    let host = Host::open(common, options, who).await?;
    // Unlike a dial, this is on disk when it is answered.
    let join = request::Join::new(invite.to_string());
    let stored = async { host.talk().await?.call(join).await }.await;
    host.end().await;
    stored.map(drop)
}

/// The person that `text` means, with their claimed name less its mark. That never takes the name of another.
async fn as_they_call_themselves(
    common: &Common,
    names: &Names,
    text: &str,
) -> anyhow::Result<(String, Who)> {
    let who = who::find_among(common, text, who::Bare::ToName).await?;
    let name = who
        .shown
        .rsplit_once('·')
        .map_or(text, |(name, _mark)| name);
    ensure!(
        names.get(name).is_none_or(|address| address == who.address),
        WrongInput(format!(
            "`{name}` is somebody else already; choose a name with `tom name NAME {}`",
            who.address
        ))
    );
    Ok((name.into(), who.clone()))
}

fn tell(common: &Common, name: &str, address: &tom::Address, is: &str) {
    let json = json!({ "name": name, "address": address.to_string() });
    let text = format!("{name} {is} {address}");
    common.report(json, text);
}

/// The address stays in the second column, where scripts expect it.
fn listed(names: &Names, name: &str, address: &tom::Address) -> String {
    format!("{name} {address}{}", who::verified_suffix(names, address))
}

pub(crate) fn names(common: &Common) -> anyhow::Result<u8> {
    let names = who::names(&common.dir()?)?;
    for (name, address) in names.iter() {
        let fields = json!({ "name": name, "address": address.to_string() });
        let json = who::with_marks(fields, &names, address);
        common.report(json, listed(&names, name, address));
    }
    for (name, address) in names.answered() {
        if common.json {
            let fields = json!({ "name": name, "address": address.to_string(), "claimed": true });
            say::line(who::with_marks(fields, &names, address));
        } else {
            say::line(listed(&names, name, address));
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

/// `tom unpin`.
pub(crate) async fn unpin(common: &Common, peer: &str) -> anyhow::Result<u8> {
    // A claimed name will not do, since anybody can claim one.
    let address = who::entitled(common, peer, "unpinning")?.address;
    let mut node = Connection::running(common).await?;
    let answer = node
        .call_for_json(request::Unpin::new(address.into()).into())
        .await?;
    let text = "unpinned: the next message asks for a new key, and is classical if it gets none";
    common.report(answer, text);
    Ok(DONE)
}
