//! Says what a command waits on, once that takes long.

use std::pin::pin;
use std::sync::{Mutex, Once, PoisonError};
use std::time::Duration;

use anyhow::Context;
use serde_json::json;
use tokio::time::{sleep, timeout};
use tom::api::{Code, Request};
use tom::local_api::Failure;
use tom::local_api::status::Status;

use super::Connection;
use crate::shared::output::say;
use crate::shared::{Common, carrier};

/// What takes longer than this is explained.
pub(crate) const USUAL_WAIT: Duration = Duration::from_secs(3);
/// A command that ends sooner never looks at its node's health.
const FIRST_LOOK: Duration = Duration::from_secs(1);
const LOOK_AGAIN: Duration = Duration::from_secs(2);
/// A node's silence is counted in steps, since a command that blocks its thread would otherwise blame the node.
const SILENT_STEPS: u32 = 6;

pub(crate) const PROOF: &str = "waiting for the recipient's proof; they may be offline";
const SLOW_CARRIER: &str =
    "waiting for their answer over the carrier, which may be slow; --wait gives it more time";
pub(crate) const DISK_FULL: &str =
    "the node cannot write to its disk, which may be full; a request waits up to 30 s for room";
pub(crate) const NO_ANSWER: &str =
    "waiting for the node, which does not answer; is it suspended, or overloaded?";

/// Waits for `work`, and prints `reason` if that takes long. A command gives each reason once.
pub(crate) async fn explain<T>(reason: &str, work: impl Future<Output = T>) -> T {
    let mut work = pin!(work);
    if let Ok(done) = timeout(USUAL_WAIT, &mut work).await {
        return done;
    }
    say_once(reason);
    work.await
}

/// The same for an answer from `peer`. If a carrier links the two nodes, that is the likelier reason.
pub(crate) async fn explain_silence<T>(
    common: &Common,
    peer: tom::Address,
    reason: &str,
    work: impl Future<Output = T>,
) -> T {
    let explained = async {
        sleep(USUAL_WAIT).await;
        let is_linked = !tom::flavour::ROUTER && carrier::is_only_link(common, peer).await;
        say_once(if is_linked { SLOW_CARRIER } else { reason });
        std::future::pending().await
    };
    tokio::select! {
        done = work => done,
        never = explained => never,
    }
}

/// Prints `reason`, unless this command has given it before.
pub(crate) fn say_once(reason: &str) {
    static GIVEN: Mutex<Vec<String>> = Mutex::new(Vec::new());
    let mut given = GIVEN.lock().unwrap_or_else(PoisonError::into_inner);
    if !given.iter().any(|earlier| earlier == reason) {
        given.push(reason.to_owned());
        say::note(json!({ "waiting": true }), reason);
    }
}

/// What the node waits on before it answers this request, if that is other nodes.
#[expect(
    clippy::wildcard_enum_match_arm,
    reason = "the others are answered at once, or their commands explain them"
)]
pub(super) const fn reason_for(request: &Request) -> Option<&'static str> {
    match request {
        Request::Dial(_) => Some("waiting for an answer at their address; they may be offline"),
        Request::Anchor(_) | Request::SetAnchor(_) => {
            Some("waiting for the nodes that keep this anchor")
        }
        Request::Find(_) => Some("waiting for the nodes that keep the directory"),
        Request::Posts(posts) if posts.wait => Some("waiting for new posts"),
        _ => None,
    }
}

/// What in the node itself holds up any request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Obstacle {
    DiskFull,
    NoAnswer,
}

/// From now on, until the command ends, says when its node cannot write or does not answer.
pub(super) fn watch_node(common: &Common) {
    static STARTED: Once = Once::new();
    STARTED.call_once(|| {
        tom::spawn(watch(common.clone()));
    });
}

async fn watch(common: Common) {
    let mut told = None;
    sleep(FIRST_LOOK).await;
    loop {
        // Each command says for itself what a stopped node means.
        if let Ok(obstacle) = look(&common).await
            && obstacle != told
        {
            let text = match (obstacle, told) {
                (Some(Obstacle::DiskFull), _) => DISK_FULL,
                (Some(Obstacle::NoAnswer), _) => NO_ANSWER,
                (None, Some(Obstacle::DiskFull)) => "the node can write to its disk again",
                (None, _) => "the node answers again",
            };
            say::note(json!({ "waiting": obstacle.is_some() }), text);
            told = obstacle;
        }
        sleep(LOOK_AGAIN).await;
    }
}

async fn look(common: &Common) -> anyhow::Result<Option<Obstacle>> {
    let status = async { Connection::running(common).await?.status().await };
    Ok(match unless_silent(status).await.transpose()? {
        Some(status) => status.store_fails().then_some(Obstacle::DiskFull),
        None => Some(Obstacle::NoAnswer),
    })
}

/// `None` if the node takes too long over its status, which it answers at once.
pub(crate) async fn unless_silent(
    status: impl Future<Output = anyhow::Result<Status>>,
) -> Option<anyhow::Result<Status>> {
    let mut status = pin!(status);
    for _ in 0..SILENT_STEPS {
        if let Ok(answer) = timeout(USUAL_WAIT / SILENT_STEPS, &mut status).await {
            return Some(answer);
        }
    }
    None
}

/// Extra time for the node to accept a message. After that, its disk or its outbox must be full.
pub(crate) const ACCEPTED: Duration = Duration::from_secs(10);

pub(crate) fn not_accepted() -> Failure {
    let text = "the node has not accepted the message in 10 s: its disk or its outbox is full; \
        make room, see `tom outbox`, and then look there before you send it again";
    Failure::new(Code::NotAccepted, text)
}

pub(crate) async fn accepted<T>(answer: impl Future<Output = T>) -> anyhow::Result<T> {
    let answer = tokio::time::timeout(ACCEPTED, answer).await;
    answer.with_context(not_accepted)
}
