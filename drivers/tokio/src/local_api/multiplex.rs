//! After `multiplex`, one connection carries many requests at once. Each request has a tag, which its answer
//! repeats.

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use serde::{Deserialize, Serialize};
use serde_json::json;
use tom_engine::api::{Reply, Request};

use super::WrongInput;
use super::connection::Connection;
use super::owned::Owned;
use crate::Client;

/// A read, a write and a wait for each stream that a node can have, and as many calls.
const MAX_WAITING: usize = 16_384;

#[derive(Deserialize)]
struct Tagged {
    tag: u64,
}

#[derive(Serialize)]
struct Answer {
    tag: u64,
    reply: Reply,
}

/// Serves the connection until its input ends. The requests that still wait are then cancelled.
pub(super) async fn run(
    client: &Client,
    owned: &mut Owned,
    connection: &mut Connection,
) -> anyhow::Result<()> {
    connection.put(&json!({ "ok": true })).await?;
    let mut waiting = FuturesUnordered::new();
    loop {
        tokio::select! {
            biased;
            Some((tag, ended, result)) = waiting.next() => match result {
                Ok(reply) => {
                    owned.note_streams(client, ended, &reply);
                    connection.queue(&Answer { tag, reply })?;
                }
                Err(error) => connection.queue_error(Some(tag), anyhow::Error::from(error))?,
            },
            line = connection.next_line() => {
                let Some(line) = line? else { return Ok(()) };
                let Ok(Tagged { tag }) = serde_json::from_str(&line) else {
                    let wrong = WrongInput("after `multiplex`, each request needs a `tag`".into());
                    connection.queue_error(None, wrong.into())?;
                    continue;
                };
                match parse(&line, waiting.len()) {
                    Ok(request) => waiting.push(carry_out(client, tag, request)),
                    Err(error) => connection.queue_error(Some(tag), error)?,
                }
            }
        }
        connection.make_room().await?;
    }
}

/// Returns the tag, the stream that the request closes if it succeeds, and its result.
async fn carry_out(
    client: &Client,
    tag: u64,
    request: Request,
) -> (u64, Option<u64>, Result<Reply, crate::Error>) {
    let ended = Owned::stream_ended_by(&request);
    (tag, ended, client.call(request).await)
}

fn parse(line: &str, waiting: usize) -> anyhow::Result<Request> {
    let request = Request::parse(line.as_bytes()).map_err(crate::Error::from)?;
    // These belong to their connection, or the driver adds to their answer.
    let needs_own_connection = matches!(
        request,
        Request::Serve(_)
            | Request::SlowStrangers(_)
            | Request::Status(_)
            | Request::Subscribe(_)
            | Request::Unserve(_)
            | Request::Unsubscribe(_)
    );
    anyhow::ensure!(
        !needs_own_connection,
        WrongInput(
            "after `multiplex`, a connection does not take this request; open another".into()
        )
    );
    anyhow::ensure!(
        waiting < MAX_WAITING,
        "{MAX_WAITING} requests of this connection are waiting already"
    );
    Ok(request)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_connection_with_too_many_waiting_requests_is_told_so() {
        let line = r#"{"do":"stream_read","stream":1,"tag":1}"#;
        assert!(parse(line, MAX_WAITING - 1).is_ok());
        let refusal = parse(line, MAX_WAITING).unwrap_err().to_string();
        assert!(refusal.contains("waiting already"), "{refusal}");
    }
}
