//! `tom anchor`: reads an identity's anchor, or sets this node's.

use clap::Args;
use tom::api::reply::{Anchor, AnchorChange};
use tom::api::{Hex, request};

use crate::shared::control::Connection;
use crate::shared::output::say;
use crate::shared::people::who;
use crate::shared::{COULD_NOT, Common, DONE, NOT_PROVEN};

#[derive(Debug, Args)]
#[command(
    after_help = "An anchor is 32 bytes of your choice, such as a hash, with a version. It is public. About eight \
                  nodes, the observers, hold it until its owner has been offline for 40 days. The running node \
                  asks them, and may be one of them.\n\nExit code 1: no observer answered. Exit code 3, with \
                  --set: most of the other observers have not shown the new anchor yet."
)]
pub(crate) struct AnchorArgs {
    /// Whose anchor: an address, or a name from `tom names` or `tom peers` [default: this node's]
    address: Option<String>,
    /// Publish these 32 bytes as the next version of this node's anchor, and read it back
    #[arg(long, value_name = "HEX", value_parser = state, conflicts_with = "address")]
    set: Option<[u8; 32]>,
}

fn state(hex: &str) -> Result<[u8; 32], String> {
    let bytes = say::unhex(hex)?;
    let digits = 2 * bytes.len();
    let wrong = |_| format!("a state has 64 hexadecimal digits, and this has {digits}");
    bytes.try_into().map_err(wrong)
}

pub(crate) async fn run(common: &Common, args: AnchorArgs) -> anyhow::Result<u8> {
    let of = match &args.address {
        Some(text) => Some(who::find(common, text).await?.address.into()),
        None => None,
    };
    let mut node = Connection::running(common).await?;
    let anchor = match args.set {
        Some(state) => {
            node.call_with_json(request::SetAnchor::new(Hex(state.into())))
                .await?
        }
        None => node.call_with_json(request::Anchor::new().of(of)).await?,
    };
    if common.json {
        say::line(&anchor);
    } else {
        if let Some(set) = &anchor.set {
            say::line(change(set));
        }
        say::line(lines(&anchor).join("\n"));
    }
    Ok(if anchor.set.as_ref().is_some_and(|set| !set.confirmed) {
        NOT_PROVEN
    } else if anchor.answered == 0 {
        COULD_NOT
    } else {
        DONE
    })
}

fn change(set: &AnchorChange) -> String {
    let tries = say::NODE_TRIES;
    match set.version {
        Some(version) if set.confirmed => format!("set        as version {version}"),
        Some(version) => {
            format!("set        signed as version {version}, but too few other nodes show it yet")
        }
        None => format!("set        not yet; {tries} while it runs"),
    }
}

fn lines(anchor: &Anchor) -> Vec<String> {
    let answered = anchor.answered;
    let mut lines = vec![format!("address    {}", anchor.address)];
    if answered == 0 {
        lines.push("anchor     unknown: no observer answered; see `tom status`".into());
        return lines;
    }
    if let Some(state) = &anchor.state {
        let version = anchor.version.unwrap_or(0);
        lines.push(format!("anchor     version {version}, state {state}"));
        lines.push(format!(
            "observers  {answered} answered, {} with this anchor",
            anchor.agree
        ));
    } else {
        lines.push("anchor     none".into());
        lines.push(format!("observers  {answered} answered"));
    }
    if let Some(since) = &anchor.known_since {
        let days = anchor.days.unwrap_or(0);
        let unit = if days == 1 { "day" } else { "days" };
        let last = anchor.last_seen.as_deref().unwrap_or_default();
        lines.push(format!(
            "known      since {since}; seen on {days} {unit}, last on {last}"
        ));
    }
    if let Some(claims @ [first, ..]) = anchor.evidence.as_deref() {
        lines.push(format!(
            "evidence   it signed two states as version {} (--json has the signatures)",
            first.version
        ));
        for claim in claims {
            lines.push(format!("  {}", claim.state));
        }
    }
    lines
}
