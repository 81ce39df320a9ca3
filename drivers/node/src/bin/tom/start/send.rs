//! `tom send`: sends one message through the running node, or through one of its own, and waits for the proof.

use std::ffi::OsString;
use std::io::{IsTerminal, Read};
use std::time::Duration;

use anyhow::Context;
use clap::Args;
use serde_json::json;
use tom::api::{Code, Id, reply, request};
use tom::local_api::answers::Delivery;
use tom::{Outgoing, local_api};
use tom_host::duration;

use crate::shared::control::patience::{self, accepted};
use crate::shared::control::{self, Answer, Connection, Request, add_fields};
use crate::shared::output::{say, warnings};
use crate::shared::people::{invited, who};
use crate::shared::{Common, DONE, Join, NOT_PROVEN, WrongInput, meet, unlock};

/// More than any message may have, but small enough to reach the node and get its error.
const TOO_LONG: u64 = 80 << 10;
const MAX_LIFE_S: u32 = 86_100;
/// Another node allows for clocks that differ, but a device does not. Spec DEV-25.
const LIFE_IS_OVER: &str = "its life is over: no device runs it any more, but a computer may take it for five more minutes";

const NO_ROOM: &str =
    "waiting for the node to accept the message; its disk or its outbox may be full";

#[derive(Debug, Args)]
#[command(
    after_help = "If the recipient is offline, the message waits for nearly 24 hours. After five seconds a few \
                  other nodes also hold it, sealed, and deliver it even if this machine is off. `tom outbox` \
                  shows how many.\n\nExit code 3: not proven delivered yet."
)]
pub(crate) struct SendArgs {
    /// The recipient: an address, a name from `tom names` or `tom peers`, or an invite
    address: String,
    /// The message, as many words as you like; `-` or nothing reads it from stdin, byte for byte
    #[arg(allow_negative_numbers = true)]
    text: Vec<OsString>,
    /// How long to wait for the proof of delivery
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = duration::or_seconds)]
    wait: Duration,
    /// Return as soon as the message is accepted, and so safe on disk, with exit code 0
    #[arg(long, conflicts_with = "wait")]
    no_wait: bool,
    /// Let the message expire after this time. A device runs no command later; a computer allows five more minutes for its clock
    #[arg(long, value_name = "DURATION", value_parser = life_s)]
    life: Option<u64>,
    /// Send to this port of the recipient instead of the default one
    #[arg(long, value_name = "NAME")]
    port: Option<String>,
    /// Let the message wait, and perhaps expire, rather than leave without post-quantum encryption
    #[arg(long)]
    require_hybrid: bool,
    /// Offer this file or folder, and wait until the recipient has fetched it with `tom get`. Further paths may follow, and `-` is stdin
    #[cfg(feature = "cli")]
    #[arg(long, value_name = "PATH", conflicts_with_all = ["port", "wait", "require_hybrid", "life"])]
    file: Vec<std::path::PathBuf>,
    /// Leave out and list what cannot be sent of a folder: links, special or unreadable files, and names that cannot travel
    #[cfg(feature = "cli")]
    #[arg(long, requires = "file")]
    skip_unsendable: bool,
    #[command(flatten)]
    join: Join,
}

fn life_s(text: &str) -> Result<u64, &'static str> {
    duration::whole_seconds(duration::or_seconds(text)?, MAX_LIFE_S)
        .map(u64::from)
        .ok_or("a life is whole seconds, from 1s to 23h55min")
}

/// How far a message has come when the command stops waiting.
struct Outcome {
    delivery: Answer<Delivery>,
    /// How many roaming nodes have taken it along.
    carriers: u8,
    /// Whether any copy of it was sealed without hybrid encryption.
    is_classical: bool,
    /// What becomes of it if it is not proven.
    afterwards: &'static str,
}

pub(crate) async fn run(common: &Common, mut args: SendArgs) -> anyhow::Result<u8> {
    let dir = common.dir()?;
    let who = who::recipient(common, &args.join, &args.address, who::Bare::Refused).await?;
    #[cfg(feature = "cli")]
    if !args.file.is_empty() {
        // The flag itself takes one path, so that the recipient may follow it.
        let mut paths = args.file;
        paths.extend(args.text.into_iter().map(Into::into));
        let files = crate::messages::transfer::Files {
            paths,
            skip_unsendable: args.skip_unsendable,
            no_wait: args.no_wait,
        };
        return crate::messages::transfer::send(common, &args.join, &who, files).await;
    }
    let port = args
        .port
        .as_deref()
        .map(tom::Port::named)
        .transpose()
        .map_err(|error| WrongInput(error.to_string()))?;
    let to = who.address;
    if cfg!(feature = "cli") && names_files(&args.text) {
        say::aside(
            "tom: this sends only the name, as text; to send the file, put --file before it",
        );
    }
    let bytes = message(args.text)?;
    let wait = if args.no_wait {
        Duration::ZERO
    } else {
        args.wait
    };
    let outlasts_life = args.life.is_some_and(|life| life <= wait.as_secs());

    if let Some(mut node) = Connection::find(common).await? {
        args.join.nothing_beside(&dir)?;
        crate::shared::config::privacy::ensure_in_force(common)?;
        meet::beside_node(common, &args.join, who.invite.as_ref(), &mut node).await?;
        who.introduce(&mut node).await?;
        meet::watch(common, None, to);
        let wait_ms = u64::try_from(wait.as_millis()).unwrap_or(u64::MAX);
        let request = Request::Send {
            tag: None,
            to: to.to_string(),
            hex: say::hex(&bytes),
            wait_ms,
            life_s: args.life,
            port: args.port,
            require_hybrid: args.require_hybrid,
            trace: false,
            quiet: false,
            automatic: false,
        };
        accepted(node.put(&request)).await??;
        let after_the_wait = if outlasts_life {
            LIFE_IS_OVER
        } else {
            say::NODE_TRIES
        };
        let outcome = follow(common, &mut node, to, args.no_wait, after_the_wait).await?;
        return Ok(report(common, &outcome, args.no_wait));
    }
    if args.no_wait && args.join.no_store {
        let what = "no node runs here and nothing is to be kept, so nobody would send it; leave out \
                    --no-wait or --no-store, or start `tom node`";
        return Err(WrongInput(what.into()).into());
    }
    args.join.invites.extend(who.invite);
    unlock::open_for_node(common)?;
    meet::before_start(common, &mut args.join)?;
    let client = crate::shared::start(args.join.builder(&dir)?).await?;
    crate::shared::config::record_own_node(common)?;
    tom::spawn(invited::watch(client.clone(), args.join.invites));
    meet::watch(common, Some(client.clone()), to);
    let mut message = Outgoing::new(to, bytes)
        .port(port.unwrap_or_default())
        .require_hybrid(args.require_hybrid);
    if let Some(seconds) = args.life {
        message = message.lifetime(Duration::from_secs(seconds));
    }
    let submitted = patience::explain(NO_ROOM, client.submit(message));
    let mut sending = accepted(submitted).await??;
    let _read_below = patience::explain(patience::PROOF, sending.wait(wait)).await;
    let _shown_by_its_holders = client.request(request::Deposit::new()).await;
    let path = client
        .request(request::Path::new(sending.id().into()))
        .await;
    let afterwards = if args.join.no_store {
        say::NOBODY_TRIES
    } else if outlasts_life {
        LIFE_IS_OVER
    } else {
        say::NEXT_NODE_TRIES
    };
    let outcome = Outcome {
        delivery: Answer::read(json!(local_api::json::delivery(&client, &sending).await))?,
        carriers: 0,
        is_classical: is_classical(path.ok().flatten()),
        afterwards,
    };
    if !args.no_wait && !outcome.delivery.delivered {
        let outbox = client.request(request::Outbox::new()).await;
        let is_this = |message: &&reply::Unsettled| message.id == sending.id().into();
        outbox
            .iter()
            .flatten()
            .filter(is_this)
            .for_each(say_obstacle);
    }
    let code = report(common, &outcome, args.no_wait);
    if code == NOT_PROVEN {
        let status = control::read(&local_api::json::status(&client).await?)?;
        warnings::warn(&status);
    }
    client.shutdown().await;
    Ok(code)
}

/// Reads the running node's two answers: one when it has accepted the message, and one when the wait is over.
async fn follow(
    common: &Common,
    node: &mut Connection,
    to: tom::Address,
    no_wait: bool,
    after_the_wait: &'static str,
) -> anyhow::Result<Outcome> {
    let first = patience::explain(NO_ROOM, node.answer::<Delivery>());
    let first = accepted(first).await??;
    let first = first.context("the running node hung up and has not taken the message")?;
    crate::shared::radio::note_wait(&first);
    let was_held = first.radio_wait_ms.is_some();
    let last = patience::explain_silence(common, to, patience::PROOF, node.answer()).await?;
    let last = last.unwrap_or(first);
    if !was_held {
        crate::shared::radio::note_wait(&last);
    }
    let mut outcome = Outcome {
        is_classical: last.protection.as_deref() == Some(tom::Protection::Classical.name()),
        delivery: last,
        carriers: 0,
        afterwards: after_the_wait,
    };
    if no_wait || outcome.delivery.delivered {
        return Ok(outcome);
    }
    let Ok(status) = node.status().await else {
        outcome.afterwards = say::NODE_STOPPED;
        return Ok(outcome);
    };
    warnings::warn(&status);
    // Only the outbox tells of carriers.
    let outbox = node.call(request::Outbox::new()).await.unwrap_or_default();
    let id: Option<Id> = outcome.delivery.id.parse().ok();
    if let Some(message) = outbox.iter().find(|message| Some(message.id) == id) {
        outcome.carriers = message.carriers;
        let path = node.call(request::Path::new(message.id)).await;
        outcome.is_classical = is_classical(path.ok().flatten());
        let carriers = json!({ "carriers": message.carriers });
        add_fields(&mut outcome.delivery.json, carriers);
        say_obstacle(message);
    }
    Ok(outcome)
}

fn say_obstacle(message: &reply::Unsettled) {
    if let Some(why) = warnings::obstacle(message) {
        say::note(json!({ "waiting": true, "waits_for": message.code }), &why);
    }
}

/// Whether the text is nothing but paths that exist. A folder counts only with its slash, since many words name one.
fn names_files(words: &[OsString]) -> bool {
    let exists = |word: &OsString| {
        let path = std::path::Path::new(word);
        path.is_file() || word.as_encoded_bytes().ends_with(b"/") && path.is_dir()
    };
    !words.is_empty() && words != ["-"] && words.iter().all(exists)
}

fn is_classical(path: Option<reply::Path>) -> bool {
    path.and_then(|path| path.protection) == Some(tom::Protection::Classical.into())
}

/// The bytes to send: the words given, or all of stdin.
fn message(words: Vec<OsString>) -> anyhow::Result<Vec<u8>> {
    let from_stdin = words.is_empty() || words == ["-"];
    let mut bytes = Vec::new();
    if from_stdin {
        let stdin = std::io::stdin();
        if words.is_empty() && stdin.is_terminal() {
            let what = "there is no message; write `tom send WHO TEXT`, or `tom send WHO < FILE`";
            return Err(WrongInput(what.into()).into());
        }
        let mut input = stdin.lock().take(TOO_LONG);
        input.read_to_end(&mut bytes).context("reading stdin")?;
    } else {
        // The terminal's encoding may not be UTF-8.
        let words: Vec<Vec<u8>> = words
            .into_iter()
            .map(OsString::into_encoded_bytes)
            .collect();
        bytes = words.join(&b' ');
        bytes.truncate(TOO_LONG as usize);
    }
    if bytes.is_empty() {
        let what = if from_stdin {
            "nothing came from stdin"
        } else {
            "the text is empty"
        };
        let what = format!("{what}, so there is no message; write `tom send WHO TEXT`");
        return Err(WrongInput(what).into());
    }
    Ok(bytes)
}

/// Prints the outcome, and returns the exit code.
fn report(common: &Common, outcome: &Outcome, no_wait: bool) -> u8 {
    let Outcome {
        delivery,
        carriers,
        is_classical,
        afterwards,
    } = outcome;
    let id = &delivery.id;
    let has_ended = delivery.state == tom::MessageState::Expired.name();
    if common.json {
        let mut json = delivery.json.clone();
        if !delivery.delivered && !no_wait {
            let code = if has_ended {
                Code::Expired
            } else {
                Code::Unproven
            };
            add_fields(&mut json, json!({ "code": code }));
        }
        say::line(json);
    } else if delivery.delivered {
        say::line(format_args!(
            "delivered in {} ms, message {id}",
            delivery.ms()
        ));
    } else if no_wait {
        say::line(format_args!("accepted, message {id}; {afterwards}"));
    } else {
        let (state, meaning) = say::progress(&delivery.state, *carriers, delivery.holders > 0);
        let kept = say::kept(delivery.holders);
        let afterwards = if has_ended {
            "it is not sent again"
        } else {
            afterwards
        };
        say::line(format_args!(
            "not proven delivered: {state} ({meaning}){kept}; {afterwards}"
        ));
    }
    if *is_classical && !common.json {
        say::aside(
            "tom: it was sent with classical encryption, not post-quantum; --require-hybrid prevents that",
        );
    }
    if delivery.delivered || no_wait {
        DONE
    } else {
        NOT_PROVEN
    }
}
