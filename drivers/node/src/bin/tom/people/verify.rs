//! `tom verify`: two people compare their safety number, and each marks the other's address.

use std::io::{self, IsTerminal};

use anyhow::{anyhow, ensure};
use clap::Args;
use qrcode::{EcLevel, QrCode};
use serde_json::json;
use tom::api::request;

use crate::shared::decisions;
use crate::shared::output::say;
use crate::shared::people::who::{self, Directory, Who};
use crate::shared::{Common, DONE, WrongInput};
use crate::start::invite;

const DIGITS_PER_GROUP: usize = 5;
const GROUPS_PER_LINE: usize = 4;

#[derive(Debug, Args)]
#[command(
    after_help = "Both of you run this, and must see the same 60 digits. Compare all of them in person or in a call. \
                  Digits that came over ToM prove nothing, since an impostor would have sent them."
)]
pub(crate) struct VerifyArgs {
    /// An address or a name. Without it, list whom you have verified
    who: Option<String>,
    /// The digits that they see. If yours are the same, they are marked as verified
    digits: Vec<String>,
    /// Mark them as verified without a question: you have compared the digits
    #[arg(long, requires = "who", conflicts_with = "digits")]
    confirm: bool,
    /// Remove the mark
    #[arg(long, requires = "who", conflicts_with_all = ["digits", "confirm", "qr"])]
    remove: bool,
    /// Print the QR code even if this is not a terminal
    #[arg(long, requires = "who", conflicts_with_all = ["digits", "confirm"])]
    qr: bool,
}

pub(crate) async fn run(common: &Common, args: VerifyArgs) -> anyhow::Result<u8> {
    let Some(person) = &args.who else {
        return list(common);
    };
    let who = who::find(common, person).await?;
    if args.remove {
        return decide(common, &who, false).await;
    }
    let digits = safety_number(common, &who).await?;
    if !args.digits.is_empty() {
        compare(&digits, &args.digits.concat(), &who)?;
        return decide(common, &who, true).await;
    }
    if args.confirm {
        return decide(common, &who, true).await;
    }
    if common.json {
        let address = who.address.to_string();
        say::line(json!({ "address": address, "digits": digits, "verified": who.is_verified }));
        return Ok(DONE);
    }
    show(&who, &digits, args.qr)?;
    if who.is_verified {
        return Ok(DONE);
    }
    if !io::stdin().is_terminal() || !io::stderr().is_terminal() {
        say::aside("tom: if they see the same digits, run this again with --confirm");
        return Ok(DONE);
    }
    let is_same = say::ask("Do they see the same 60 digits? [y/N]")?;
    decide(common, &who, is_same).await
}

async fn safety_number(common: &Common, who: &Who) -> anyhow::Result<String> {
    let number = request::SafetyNumber::new(who.address.into());
    Ok(decisions::read(common, number).await?.typed.digits)
}

fn compare(own: &str, given: &str, who: &Who) -> anyhow::Result<()> {
    let theirs: String = given.split_whitespace().collect();
    ensure!(
        theirs.len() == own.len() && theirs.bytes().all(|byte| byte.is_ascii_digit()),
        WrongInput(format!(
            "give all {} digits that they see, and nothing else",
            own.len()
        ))
    );
    ensure!(
        theirs == own,
        "the digits differ, and nothing has changed. Unless one is mistyped, {} is not the person who gave them, or \
         that person has a wrong address for you",
        who.in_full()
    );
    Ok(())
}

fn show(who: &Who, digits: &str, wants_qr: bool) -> anyhow::Result<()> {
    say::aside(format_args!("your safety number with {}", who.in_full()));
    if wants_qr || io::stdout().is_terminal() {
        let code = QrCode::with_error_correction_level(digits, EcLevel::L);
        let code = code.map_err(|error| anyhow!("cannot make the QR code: {error}"))?;
        say::line(invite::picture(&code));
    }
    let groups = digits.as_bytes().chunks(DIGITS_PER_GROUP);
    let groups: Vec<_> = groups.map(String::from_utf8_lossy).collect();
    for line in groups.chunks(GROUPS_PER_LINE) {
        say::line(line.join(" "));
    }
    Ok(())
}

/// Stores the user's decision, and prints it.
async fn decide(common: &Common, who: &Who, is_verified: bool) -> anyhow::Result<u8> {
    // The file is read only now, since another command may have changed it during the question.
    who::names(&common.dir()?)?.set_verified(who.address, is_verified)?;
    if is_verified {
        crate::shared::encryption::prepare(common, who.address).await;
    }
    let person = who::without_suffix(&who.in_full());
    let json = json!({ "address": who.address.to_string(), "verified": is_verified });
    let is = if is_verified { "is" } else { "is not" };
    common.report(json, format!("{person} {is} verified"));
    Ok(DONE)
}

fn list(common: &Common) -> anyhow::Result<u8> {
    let dir = common.dir()?;
    let names = who::names(&dir)?;
    let people = Directory::open(&dir, Vec::new())?;
    for address in names.verified() {
        let name = names.of(address);
        let address = address.to_string();
        let json = json!({ "name": name, "address": address, "verified": true });
        let text = people.name_and_address(&address);
        common.report(json, text);
    }
    if names.verified().next().is_none() && !common.json {
        say::aside("tom: nobody is verified yet; compare digits with `tom verify NAME`");
    }
    Ok(DONE)
}
