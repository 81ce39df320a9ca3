//! `tom anchor`: reads an identity's anchor, or sets this node's.

use clap::Args;
use serde_json::Value;
use tom::api::{Hex, Request, request};

use super::control::Conversation;
use super::{COULD_NOT, Common, DONE, NOT_PROVEN, say, who};

#[derive(Debug, Args)]
#[command(
    after_help = "An anchor is 32 bytes of your choice, such as a hash, with a version. It is public. About eight \
                  nodes, the observers, hold it until its owner has been offline for 40 days. The running node \
                  asks them, and may be one of them.\n\nExit code 1: no observer answered. Exit code 3, with \
                  --set: no observer has shown the new anchor yet."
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
    let request: Request = match args.set {
        Some(state) => request::SetAnchor::new(Hex(state.into())).into(),
        None => request::Anchor::new().of(of).into(),
    };
    let answer = Conversation::running(common).await?.ask(&request).await?;
    if common.json {
        say::line(&answer);
    } else {
        let change = answer.get("set").map(change);
        change.into_iter().chain(lines(&answer)).for_each(say::line);
    }
    Ok(if answer["set"]["confirmed"] == false {
        NOT_PROVEN
    } else if answer["answered"] == 0 {
        COULD_NOT
    } else {
        DONE
    })
}

fn change(set: &Value) -> String {
    let tries = say::NODE_TRIES;
    match set["version"].as_u64() {
        Some(version) if set["confirmed"] == true => format!("set        as version {version}"),
        Some(version) => {
            format!("set        signed as version {version}, but the observers do not show it yet")
        }
        None => format!("set        not yet; {tries} while it runs"),
    }
}

fn lines(report: &Value) -> Vec<String> {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let [version, answered, agree, days] =
        ["version", "answered", "agree", "days"].map(|key| &report[key]);
    let mut lines = vec![format!("address    {}", text(&report["address"]))];
    if answered == 0 {
        lines.push("anchor     unknown: no observer answered; see `tom status`".into());
        return lines;
    }
    if let Some(state) = report["state"].as_str() {
        lines.push(format!("anchor     version {version}, state {state}"));
        lines.push(format!(
            "observers  {answered} answered, {agree} with this anchor"
        ));
    } else {
        lines.push("anchor     none".into());
        lines.push(format!("observers  {answered} answered"));
    }
    if let Some(since) = report["known_since"].as_str() {
        let unit = if days == 1 { "day" } else { "days" };
        let last = text(&report["last_seen"]);
        lines.push(format!(
            "known      since {since}; seen on {days} {unit}, last on {last}"
        ));
    }
    if let Some(claims) = report["evidence"].as_array() {
        let version = &report["evidence"][0]["version"];
        lines.push(format!(
            "evidence   it signed two states as version {version} (--json has the signatures)"
        ));
        lines.extend(
            claims
                .iter()
                .map(|claim| format!("  {}", text(&claim["state"]))),
        );
    }
    lines
}
