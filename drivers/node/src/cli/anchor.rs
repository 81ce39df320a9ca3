//! `tom anchor`: reads an identity's anchor, or sets this node's.

use std::time::Duration;

use anyhow::Context;
use clap::Args;
use serde_json::{Value, json};
use tom::{Address, AnchorReport, Claim, Client};
use tom_core::time::UnixTime;

use super::control::{Conversation, Request};
use super::{COULD_NOT, Common, DONE, NOT_PROVEN, WrongInput, say, serve, who};

/// The time for a reading and a write. After that, the disk must be failing.
const SIGNED: Duration = Duration::from_secs(60);
/// A new anchor is read back this often at most, with this pause, until all observers agree.
const READINGS: u32 = 3;
const PAUSE: Duration = Duration::from_secs(2);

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
        Some(text) => Some(who::find(common, text).await?.address.to_string()),
        None => None,
    };
    let request = match args.set {
        Some(state) => Request::SetAnchor {
            hex: say::hex(&state),
        },
        None => Request::Anchor { of },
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

/// The running node's answer to [`Request::Anchor`].
pub(super) async fn read(client: &Client, of: Option<String>) -> anyhow::Result<Value> {
    let of = of.map_or(Ok(client.address()), |it| serve::address(&it))?;
    Ok(to_json(of, Some(client.anchor(of).await?)))
}

/// The running node's answer to [`Request::SetAnchor`].
pub(super) async fn set(client: &Client, hex: &str) -> anyhow::Result<Value> {
    let state = state(hex).map_err(WrongInput)?;
    let signed = tokio::time::timeout(SIGNED, client.set_anchor(state)).await;
    let late = "the anchor is not signed yet, and the node goes on trying; see `tom status`";
    let (version, report) = match signed.context(late)? {
        Ok(version) => (Some(version), Some(read_back(client, version).await?)),
        Err(tom::Error::NoObserver) => (None, None),
        Err(error) => return Err(error.into()),
    };
    let confirmed =
        report.is_some_and(|it| it.agree > 0 && (Some(it.version), it.state) == (version, state));
    let mut answer = to_json(client.address(), report);
    answer["set"] = json!({ "version": version, "confirmed": confirmed });
    Ok(answer)
}

async fn read_back(client: &Client, version: u32) -> Result<AnchorReport, tom::Error> {
    for _ in 1..READINGS {
        let report = client.anchor(client.address()).await?;
        if report.version >= version && report.agree == report.answered {
            return Ok(report);
        }
        tokio::time::sleep(PAUSE).await;
    }
    client.anchor(client.address()).await
}

/// A report as JSON. What is unknown is null, and version 0 means that the observers hold no anchor.
fn to_json(of: Address, report: Option<AnchorReport>) -> Value {
    let report = report.filter(|it| it.answered > 0);
    let claim = |it: Claim| {
        json!({
            "day": it.day,
            "version": it.version,
            "state": say::hex(&it.state),
            "signature": say::hex(&it.signature),
        })
    };
    json!({
        "address": of.to_string(),
        "version": report.map(|it| it.version),
        "state": report.filter(|it| it.version > 0).map(|it| say::hex(&it.state)),
        "known_since": report.and_then(|it| date(it.known_since?)),
        "last_seen": report.and_then(|it| date(it.last_seen?)),
        "days": report.map(|it| it.days),
        "answered": report.map_or(0, |it| it.answered),
        "agree": report.map_or(0, |it| it.agree),
        "evidence": report.and_then(|it| it.evidence).map(|pair| pair.map(claim)),
    })
}

/// The date in UTC.
fn date(time: UnixTime) -> Option<String> {
    let time = jiff::Timestamp::from_second(time.as_secs().try_into().ok()?).ok()?;
    Some(jiff::tz::Offset::UTC.to_datetime(time).date().to_string())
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
        ["version", "answered", "agree", "days"].map(|it| &report[it]);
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
        lines.extend(claims.iter().map(|it| format!("  {}", text(&it["state"]))));
    }
    lines
}
