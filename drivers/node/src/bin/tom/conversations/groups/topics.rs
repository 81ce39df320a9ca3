//! `tom pub` and `tom sub`. A subscription belongs to its connection, so it ends with the command.

use std::env::VarError;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{bail, ensure};
use clap::Args;
use serde_json::json;
use tokio::time::{Instant, sleep};
use tom::api::reply::Publication;
use tom::api::{Hex, request};
use tom_host::duration;

use super::read::{shown, utf8};
use crate::shared::control::{Answer, Connection, add_fields, ask, patience};
use crate::shared::host::restart;
use crate::shared::output::say;
use crate::shared::people::who;
use crate::shared::system::process::{TOPIC_SECRET as SECRET, TOPICS_ARE_PRIVATE};
use crate::shared::system::{ending, input};
use crate::shared::{Common, DONE, NOT_PROVEN, WrongInput};

const LOOK_AGAIN: Duration = Duration::from_millis(50);
/// Peers that have only heard of a publication ask for it within this time.
const LINGER: Duration = Duration::from_secs(1);
const ANOTHER_SUBSCRIBER: &str = "waiting for another node that subscribes";
/// How often, and at what intervals, `tom sub` looks whether it is alone.
const LOOKS_FOR_PEER: u32 = 8;
const LOOK_FOR_PEER_AGAIN: Duration = Duration::from_millis(500);

#[derive(Debug, Args)]
pub(crate) struct TopicArgs {
    /// NAME, in which anybody can publish, or NAME@OWNER, in which only OWNER and the holders of their grant can
    topic: String,
    /// Make the topic private to those who know the secret in this file [default: that in TOM_TOPIC_SECRET, or none]
    #[arg(long, value_name = "FILE")]
    secret_file: Option<PathBuf>,
}

#[derive(Debug, Args)]
#[command(
    after_help = "Nothing proves that a publication arrives; `tom group post` does that.\n\n\
                  Exit code 3: no other node that subscribes was found."
)]
pub(crate) struct PubArgs {
    #[command(flatten)]
    topic: TopicArgs,
    /// The text; `-` reads it from stdin, byte for byte
    text: String,
    /// What the owner's `tom grant WHO NAME --topic` has printed
    #[arg(long)]
    grant: Option<Hex>,
    /// How long to wait for another subscriber
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = duration::or_seconds)]
    wait: Duration,
}

impl TopicArgs {
    async fn join(&self, common: &Common) -> anyhow::Result<Topic> {
        let secret = match (&self.secret_file, std::env::var(SECRET)) {
            (Some(file), _) => Some(
                std::fs::File::open(file)
                    .and_then(input::text)
                    .map_err(|why| WrongInput(format!("cannot read {}: {why}", file.display())))?,
            ),
            (None, Ok(secret)) => Some(secret),
            (None, Err(VarError::NotPresent)) if std::env::var_os(TOPICS_ARE_PRIVATE).is_some() => {
                bail!(WrongInput(format!(
                    "{SECRET} is not passed to the programs that `tom` runs; give --secret-file, or unset \
                     {TOPICS_ARE_PRIVATE} if the topic is public"
                )))
            }
            (None, Err(VarError::NotPresent)) => None,
            (None, Err(why)) => bail!(WrongInput(format!("{SECRET}: {why}"))),
        };
        let secret = secret.map(|secret| secret.trim_end_matches(['\r', '\n']).to_owned());
        Topic::join(common, &self.topic, secret).await
    }
}

/// A subscription, which ends with this.
#[derive(Debug)]
pub(crate) struct Topic {
    id: Hex,
    node: Connection,
    subscribe: request::Subscribe,
    /// The request for what follows the last page.
    next: request::Publications,
}

impl Topic {
    pub(crate) async fn join(
        common: &Common,
        name: &str,
        secret: Option<String>,
    ) -> anyhow::Result<Self> {
        ensure!(
            secret.as_deref() != Some(""),
            WrongInput("the secret is empty, so the topic would be public".into())
        );
        let subscribe = request::Subscribe::new(who::service(common, name).await?);
        let subscribe = subscribe.secret(secret);
        let mut node = Connection::running(common).await?;
        let subscription = node.call(subscribe.clone()).await?;
        if let Some(what) = &subscription.given_up {
            say::note(
                json!({ "given_up": "topics" }),
                &format!("this kind of node is limited: {what}"),
            );
        }
        Ok(Self {
            next: request::Publications::new(subscription.topic.clone()).wait(true),
            id: subscription.topic,
            node,
            subscribe,
        })
    }

    async fn peers(&mut self) -> anyhow::Result<u64> {
        let all = self.node.call(request::Subscriptions::new()).await?;
        let own = all.iter().find(|other| other.topic == self.id);
        Ok(own.map_or(0, |own| own.peers.into()))
    }

    /// Waits for the next publications, and leaves out repeats. Their JSON has the field `text`, and none of the cursor's.
    pub(crate) async fn next(&mut self) -> anyhow::Result<Vec<Answer<Publication>>> {
        let page = self.node.call_with_json(self.next.clone()).await?;
        let mut page = page.into_items();
        if let Some(last) = page.last() {
            (self.next.after, self.next.cursor) = (last.place, last.cursor.clone());
        }
        page.retain(|publication| !publication.repeat);
        for publication in &mut page {
            let added = json!({ "text": utf8(&publication.hex) });
            add_fields(&mut publication.json, added);
            if let Some(fields) = publication.json.as_object_mut() {
                fields.retain(|key, _| key != "cursor" && key != "repeat");
            }
        }
        Ok(page)
    }

    /// Publishes once there is a peer, or else after `wait` for this node's other subscribers. Counts the peers.
    pub(crate) async fn publish(
        &mut self,
        hex: Hex,
        grant: Option<Hex>,
        wait: Duration,
    ) -> anyhow::Result<u64> {
        let end = Instant::now() + wait;
        while self.peers().await? == 0 && Instant::now() < end {
            sleep(LOOK_AGAIN).await;
        }
        let publish = request::Publish::new(self.id.clone(), hex).grant(grant);
        let published = self.node.call(publish).await?;
        sleep(LINGER).await;
        Ok(published.peers.into())
    }
}

pub(super) async fn publish(common: &Common, args: PubArgs) -> anyhow::Result<u8> {
    let text = super::given_bytes(args.text, super::MAX_BODY)?;
    let hex = super::body(text)?;
    let mut topic = args.topic.join(common).await?;
    let publishing = topic.publish(hex, args.grant, args.wait);
    let peers = match patience::explain(ANOTHER_SUBSCRIBER, publishing).await {
        Ok(peers) => peers,
        Err(error) => return Err(restart::with_cause(common, error).await),
    };
    let text = match peers {
        0 => "published, but no other node that subscribes was found",
        _ => "published; nothing proves that it arrives",
    };
    common.report(json!({ "topic": topic.id, "peers": peers }), text);
    Ok(if peers == 0 { NOT_PROVEN } else { DONE })
}

pub(super) async fn subscribe(common: &Common, args: TopicArgs) -> anyhow::Result<u8> {
    let mut topic = args.join(common).await?;
    let people = who::Directory::ask(&common.dir()?, Some(&mut topic.node)).await?;
    let id = topic.id.clone();
    let printing = async {
        let printing = print_all(common, &mut topic, &people);
        tokio::try_join!(printing, tell_if_alone(common, &id))
    };
    tokio::select! {
        result = printing => result.map(|_| DONE),
        () = ending::requested(false) => Ok(DONE),
    }
}

async fn tell_if_alone(common: &Common, topic: &Hex) -> anyhow::Result<()> {
    let while_alone = async {
        for _ in 0..LOOKS_FOR_PEER {
            let Ok(all) = ask(common, request::Subscriptions::new()).await else {
                return;
            };
            if all.iter().any(|own| own.topic == *topic && own.peers > 0) {
                return;
            }
            sleep(LOOK_FOR_PEER_AGAIN).await;
        }
    };
    patience::explain(ANOTHER_SUBSCRIBER, while_alone).await;
    Ok(())
}

fn tell_if_missed(count: u64) {
    if count > 0 {
        let text = format!("publications are missing here: {count}");
        say::note(json!({ "missed": count }), &text);
    }
}

/// Subscribes again after each restart of the node.
async fn print_all(
    common: &Common,
    topic: &mut Topic,
    people: &who::Directory,
) -> anyhow::Result<()> {
    loop {
        let page = match topic.next().await {
            Ok(page) => page,
            Err(_) if restart::has_stopped(common, &mut topic.node).await => {
                topic.node = restart::ask_again(common, &topic.subscribe).await?;
                topic.next.after = 0;
                continue;
            }
            Err(error) => return Err(error),
        };
        for publication in page {
            if common.json {
                say::write(people.json_about(&publication.publisher, &publication.json))?;
            } else {
                let publisher = people.full_name(&publication.publisher.to_string());
                tell_if_missed(publication.missed);
                let head = format!("{publisher}{}", say::lateness(publication.late));
                say::write(shown(&head, &publication.hex))?;
            }
        }
    }
}
