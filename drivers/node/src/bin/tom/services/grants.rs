//! `tom grant`, `tom grants` and `tom revoke`: signed rights to use a service or to publish in a topic.

use clap::Args;
use tom::api::reply::Granted;
use tom::api::{Hex, request};
use tom_engine::wire::grant::{Grant, PROVIDE};
use tom_host::duration;

use super::{ALL_RIGHTS, target};
use crate::shared::control::ask;
use crate::shared::output::say;
use crate::shared::people::who;
use crate::shared::{Common, DONE, WrongInput};

/// The length of a grant's id. A whole grant is longer.
const ID_BYTES: usize = 8;
const DAY_S: u32 = 86_400;
/// No grant lasts longer.
const MAX_LIFE_S: u32 = 30 * DAY_S;

#[derive(Debug, Args)]
#[command(after_help = "A grant works only for its holder, so it need not be kept secret.")]
pub(crate) struct GrantArgs {
    /// Its holder: an address, or a name that you have given
    who: String,
    /// The service, or the topic
    service: String,
    /// How long it lasts, such as 90s, 30m, 12h or 7d; at most 30d [default: 1d]
    #[arg(long = "for", value_name = "DURATION", value_parser = seconds)]
    life_s: Option<u32>,
    /// Give only this right, whose meaning is the service's; 31 is to list oneself as a provider. Can be repeated
    /// [default: 0 to 30]
    #[arg(long = "right", value_name = "N", value_parser = clap::value_parser!(u8).range(0..32))]
    rights: Vec<u8>,
    /// Let them publish in your topic of that name, and use no service
    #[arg(long, conflicts_with_all = ["rights", "from"])]
    topic: bool,
    /// How many times it may be passed on
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = clap::value_parser!(u8).range(0..4))]
    depth: u8,
    /// Pass on this grant, which you hold
    #[arg(long, value_name = "GRANT")]
    from: Option<Hex>,
}

#[derive(Debug, Args)]
pub(crate) struct RevokeArgs {
    /// The grant, or its id from `tom grants`
    #[arg(value_name = "ID|GRANT")]
    grant: Hex,
    /// Tell this provider or subscriber too. One that is not told honours the grant until it expires. Can be repeated
    #[arg(long = "at", value_name = "WHO")]
    providers: Vec<String>,
}

#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    /// Open grants that are shut because a revocation may have been lost: all in the list, or those named. An address
    /// stands for every grant that it has issued, even one that was revoked
    #[arg(long, value_name = "ID|GRANT|ADDRESS", num_args = 0..)]
    confirm: Option<Vec<String>>,
}

fn seconds(text: &str) -> Result<u32, &'static str> {
    duration::whole_seconds(duration::parse(text)?, MAX_LIFE_S)
        .ok_or("a grant lasts whole seconds, from 1s to 30d")
}

pub(super) async fn grant(common: &Common, args: GrantArgs) -> anyhow::Result<u8> {
    let holder = who::entitled(common, &args.who, "to hold the grant")?;
    // Right 0 may be meant for the topic, and a grant that is passed on is for what its issuer has said.
    let only_service = !args.topic && !args.rights.contains(&0) && args.from.is_none();
    let rights = args.rights.iter().map(|right| 1u32 << right);
    let service = who::service(common, &args.service).await?;
    let request = request::Grant::new(holder.address.into(), service)
        .rights(rights.reduce(|all, right| all | right))
        .life_s(args.life_s.map(u64::from))
        .depth(args.depth)
        .parent(args.from)
        .only_service(only_service)
        .only_topic(args.topic);
    let grant = ask(common, request).await?;
    if common.json {
        say::line(grant);
    } else {
        say::line(&grant.grant);
        let id = &grant.id;
        let terms = terms(&grant);
        say::aside(format_args!(
            "tom: {terms}; {} gives it with --grant, and `tom revoke {id}` ends it",
            holder.shown
        ));
    }
    Ok(DONE)
}

fn terms(grant: &Granted) -> String {
    let rights = if grant.rights == ALL_RIGHTS {
        "all rights".to_owned()
    } else {
        let given = (0..u32::BITS).filter(|right| grant.rights >> right & 1 == 1);
        let given: Vec<String> = given.map(|right| right.to_string()).collect();
        format!("rights {}", given.join(","))
    };
    let now = tom_host::clock::unix().as_secs();
    match u64::from(grant.expires).saturating_sub(now) {
        0 => format!("{rights}, expired"),
        left => format!("{rights} for {}", say::span(left)),
    }
}

/// The whole grant, if this is its id.
async fn whole_grant(common: &Common, id_or_grant: Hex) -> anyhow::Result<Hex> {
    if id_or_grant.0.len() != ID_BYTES {
        return Ok(id_or_grant);
    }
    let made = ask(common, request::Grants::new().revoking(true))
        .await?
        .typed;
    let found = made.into_iter().find(|made| made.id == id_or_grant);
    let found =
        found.ok_or_else(|| WrongInput(format!("`{id_or_grant}` is no id in `tom grants`")))?;
    Ok(found.grant)
}

async fn confirm(common: &Common, named: &[String]) -> anyhow::Result<()> {
    let mut request = request::ConfirmGrants::new();
    for word in named {
        // An address begins with `tom1`, so it is never hexadecimal.
        match word.parse::<Hex>() {
            Ok(grant) => request.grants.push(whole_grant(common, grant).await?),
            Err(_) => request.issuers.push(say::parse(word)?),
        }
    }
    ask(common, request).await.map(drop)
}

pub(super) async fn list(common: &Common, args: ListArgs) -> anyhow::Result<u8> {
    if let Some(named) = &args.confirm {
        confirm(common, named).await?;
    }
    let people = who::Directory::open(&common.dir()?, Vec::new())?;
    for grant in ask(common, request::Grants::new().revoking(true))
        .await?
        .into_items()
    {
        let Granted { id, service, .. } = &grant.typed;
        let holder = people.name_and_address(&grant.holder.to_string());
        let untold = grant.revoking_at.iter();
        let untold: Vec<_> = untold
            .map(|it| people.name_and_address(&it.to_string()))
            .collect();
        let state = if !untold.is_empty() {
            format!(", revoked, but not yet at {}", untold.join(", "))
        } else if grant.shut {
            ", shut until `tom grants --confirm`".into()
        } else {
            String::new()
        };
        let text = format!("{id}  {service}  {holder}  {}{state}", terms(&grant));
        common.report(grant, text);
    }
    Ok(DONE)
}

pub(super) async fn revoke(common: &Common, args: RevokeArgs) -> anyhow::Result<u8> {
    let grant = whole_grant(common, args.grant).await?;
    let mut providers = Vec::new();
    for provider in &args.providers {
        providers.push(target::reach(common, provider).await?.into());
    }
    let answer = ask(
        common,
        request::Revoke::new(grant.clone()).providers(providers),
    )
    .await?;
    if common.json {
        say::line(answer);
    } else if let Some(revoked) = Grant::parse(&grant.0) {
        say_where_it_still_works(&revoked, !args.providers.is_empty());
    }
    Ok(DONE)
}

fn say_where_it_still_works(revoked: &Grant, names_others: bool) {
    let last = revoked.last();
    let now = tom_host::clock::unix().as_secs();
    let left = u64::from(last.terms.expiry).saturating_sub(now);
    if left == 0 {
        return say::line("revoked at this node; it has expired anyway");
    }
    if names_others || revoked.issuer() != last.signer {
        say::line(
            "revoked at this node; `tom grants` lists it until each of the others has proven that it knows",
        );
    } else {
        say::line("revoked at this node");
    }
    let left = say::span(left);
    if last.terms.rights & PROVIDE != 0 {
        say::aside(format_args!(
            "tom: its holder can stay listed under the name for {left}; no revocation ends that"
        ));
    }
    say::aside(format_args!(
        "tom: any further provider or subscriber honours it for {left}, unless you revoke the whole grant again with --at"
    ));
}
