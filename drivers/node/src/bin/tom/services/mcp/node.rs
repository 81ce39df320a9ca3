//! The node behind `tom mcp`. Each window of a client starts the command, and the first runs the node. When that one
//! ends, another takes over. A `tom node` is waited for instead, since a node here would keep it from coming back.

use std::time::Duration;

use clap::FromArgMatches;
use serde_json::json;
use tokio::time::{Instant, sleep};

use crate::shared::control::Connection;
use crate::shared::host::{Host, restart, wait_for_node};
use crate::shared::output::say;
use crate::shared::{Common, Join, config};

/// A tool waits this long for a node that is being replaced.
const PATIENCE: Duration = Duration::from_secs(3);
const LOOK_AGAIN: Duration = Duration::from_millis(50);
/// How often a node is started, since the one that was in the way may have ended by the time it is asked.
const STARTS: u32 = 3;

/// A node that another process runs.
struct Found {
    connection: Connection,
    /// It ends with some other program, and is no `tom node`.
    is_embedded: bool,
}

impl Found {
    async fn ask(mut connection: Connection) -> Option<Self> {
        let version = connection.version().await.ok()?;
        Some(Self {
            connection,
            is_embedded: version.embedded,
        })
    }
}

enum State {
    Own(Box<Host>),
    Found(Box<Found>),
}

pub(super) struct Node<'a> {
    common: &'a Common,
    state: State,
}

impl<'a> Node<'a> {
    /// Finds the running node, or starts one.
    pub(super) async fn open(common: &'a Common, join: &Join) -> anyhow::Result<Self> {
        let state = find_or_start(common).await?;
        if matches!(state, State::Found(_)) {
            config::privacy::ensure_in_force(common)?;
        }
        if let State::Found(found) = &state
            && let Err(unused) = join.nothing_beside(&common.dir()?)
        {
            // Two windows of one client give the same options.
            if !found.is_embedded || lacks_proxy(common, join).await? {
                return Err(unused.into());
            }
            let text = "another program runs the node, so these options count only once this one takes over";
            say::note(json!({ "node": "shared" }), text);
        }
        Ok(Self { common, state })
    }

    /// Sees to it that there is a node, as far as it can. It never returns.
    pub(super) async fn keep(&mut self) {
        while let State::Found(found) = &mut self.state {
            let _hung_up = found.connection.answer_or_error().await;
            if found.is_embedded && self.common.api_file.is_none() {
                match take_over(self.common).await {
                    Ok(state) => {
                        self.state = state;
                        continue;
                    }
                    Err(error) => say::error(&error),
                }
            }
            if let Some(found) = Found::ask(wait_for_node(self.common).await).await {
                self.state = State::Found(Box::new(found));
            }
        }
        std::future::pending().await
    }

    pub(super) async fn end(self) {
        if let State::Own(host) = self.state {
            host.end().await;
        }
    }
}

/// Whether the running node goes without the proxy that this command was given. The recorded options may be those of an
/// earlier node, so it is asked.
async fn lacks_proxy(common: &Common, join: &Join) -> anyhow::Result<bool> {
    let Some(wanted) = join.proxy() else {
        return Ok(false);
    };
    let status = Connection::running(common).await?.status().await?;
    Ok(status.driver.proxy != Some(wanted.to_string()))
}

async fn find_or_start(common: &Common) -> anyhow::Result<State> {
    let mut starts = 0;
    loop {
        if let Some(connection) = Connection::find(common).await?
            && let Some(found) = Found::ask(connection).await
        {
            return Ok(State::Found(Box::new(found)));
        }
        starts += 1;
        match Host::alone(common, &options(common)?).await {
            Ok(host) if host.own().is_some() => return Ok(State::Own(Box::new(host))),
            Err(error) if starts >= STARTS => return Err(error),
            // Another window has been quicker.
            Ok(_) | Err(_) => sleep(LOOK_AGAIN).await,
        }
    }
}

/// The settings file was not read if a node ran at this command's start, and it may protect the user's privacy.
fn options(common: &Common) -> anyhow::Result<Join> {
    let (completed, _) = config::apply(common, |_| false)?;
    let own = completed.subcommand_matches("mcp").unwrap_or(&completed);
    Ok(Join::from_arg_matches(own)?)
}

async fn take_over(common: &Common) -> anyhow::Result<State> {
    let state = find_or_start(common).await?;
    if matches!(state, State::Own(_)) {
        let text = "the program that ran the node has ended; this one runs it now";
        say::note(json!({ "node": "own" }), text);
    }
    Ok(state)
}

/// Gives a node that is being replaced a moment. If none comes, the tool says so.
pub(super) async fn wait_briefly(common: &Common) {
    let end = Instant::now() + PATIENCE;
    while !restart::is_running(common).await && Instant::now() < end {
        sleep(LOOK_AGAIN).await;
    }
}

/// The warning for a start that makes an identity, which is a surprise to a user who has one elsewhere.
pub(super) fn identity_warning(common: &Common) -> anyhow::Result<Option<String>> {
    let dir = common.dir()?;
    let is_new = common.api_file.is_none() && !dir.join("identity").exists();
    Ok(is_new.then(|| {
        format!(
            "this makes a new identity in {}, without contacts or messages; \
             to use the identity that you have, add --data and its folder to the client's arguments",
            dir.display()
        )
    }))
}
