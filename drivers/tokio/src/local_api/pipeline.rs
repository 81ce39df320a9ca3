//! Sends with a tag: the connection takes the next one without waiting, and the answers come as they are ready.

use std::future::pending;
use std::time::Duration;

use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use tokio_util::either::Either;

use super::Request;
use super::connection::Connection;
use super::json::delivery;
use super::server::{Parsed, outgoing, parse, recipient};
use crate::api::Recipient;
use crate::{Address, Client, Error, Sending};

/// No further request is read while so many bytes wait to be accepted. The outbox bounds those that are.
const MAX_UNACCEPTED: usize = 1 << 20;
/// What a waiting message counts beside its payload.
const OVERHEAD: usize = 1 << 10;

enum Step {
    Accepted {
        result: Result<Sending, Error>,
        size: usize,
        wait: Duration,
    },
    Ended(Sending),
}

/// Checking an address costs as much as sending a message, so a connection remembers its last one.
pub(super) type LastRecipient = Option<(String, Address)>;

struct Pipeline<'a> {
    client: &'a Client,
    connection: &'a mut Connection,
    steps: FuturesUnordered<BoxFuture<'static, (u64, Step)>>,
    unaccepted: usize,
    recipient: &'a mut LastRecipient,
}

/// Serves tagged sends, beginning with `first`. Another request is returned once all of them have their answers.
pub(super) async fn run(
    client: &Client,
    first: Parsed,
    recipient: &mut LastRecipient,
    connection: &mut Connection,
) -> anyhow::Result<Option<Parsed>> {
    let mut this = Pipeline {
        client,
        connection,
        steps: FuturesUnordered::new(),
        unaccepted: 0,
        recipient,
    };
    let (mut other, mut reads) = (this.take(first).await?, true);
    while !this.steps.is_empty()
        || (reads && other.is_none() && this.connection.flush_until_input().await?)
    {
        let may_read = reads && other.is_none() && this.unaccepted < MAX_UNACCEPTED;
        let line = async {
            if !may_read {
                this.connection.flush().await?;
                this.connection.unless_abandoned(pending::<()>()).await?;
            }
            anyhow::Ok(this.connection.next_line().await?)
        };
        tokio::select! {
            biased;
            Some((tag, step)) = this.steps.next() => this.answer(tag, step).await?,
            line = line => match line? {
                Some(line) => other = this.take(parse(&line)).await?,
                None => reads = false,
            },
        }
    }
    connection.flush_until_input().await?;
    Ok(other)
}

impl Pipeline<'_> {
    /// Gives back a request that is no tagged send.
    async fn take(&mut self, request: Parsed) -> anyhow::Result<Option<Parsed>> {
        match request {
            Ok(Either::Left(
                send @ Request::Send {
                    wait_ms,
                    tag: Some(tag),
                    ..
                },
            )) => match outgoing(&send, |to| self.recipient(to)) {
                Ok(message) => {
                    if message.manner.is_quiet || message.manner.is_automatic {
                        // The node has not joined by its invite.
                        *self.recipient = None;
                    }
                    let size = message.bytes.len() + OVERHEAD;
                    let wait = Duration::from_millis(wait_ms);
                    let accepted = self
                        .connection
                        .unless_abandoned(self.client.enqueue(message))
                        .await?;
                    self.unaccepted += size;
                    self.steps.push(
                        accepted
                            .map(move |result| (tag, Step::Accepted { result, size, wait }))
                            .boxed(),
                    );
                }
                Err(wrong) => self.connection.queue_error(Some(tag), wrong)?,
            },
            Err(wrong) => self.connection.queue_error(None, wrong.into())?,
            other => return Ok(Some(other)),
        }
        Ok(None)
    }

    fn recipient(&mut self, to: &str) -> Result<Recipient, Error> {
        if let Some((text, address)) = self.recipient
            && text == to
        {
            // The node has joined by its invite already.
            return Ok(Recipient {
                address: *address,
                peer: None,
            });
        }
        let recipient = recipient(to)?;
        *self.recipient = Some((to.into(), recipient.address));
        Ok(recipient)
    }

    async fn answer(&mut self, tag: u64, step: Step) -> std::io::Result<()> {
        let (mut answer, ended) = match step {
            Step::Accepted { result, size, wait } => {
                self.unaccepted -= size;
                let mut sending = match result {
                    Ok(sending) => sending,
                    Err(error) => return self.connection.queue_error(Some(tag), error.into()),
                };
                let answer = delivery(self.client, &sending).await;
                self.steps.push(Box::pin(async move {
                    let _read_when_it_is_answered = sending.wait(wait).await;
                    (tag, Step::Ended(sending))
                }));
                (answer, None)
            }
            Step::Ended(sending) => (delivery(self.client, &sending).await, Some(sending)),
        };
        answer.tag = Some(tag);
        self.connection.queue(&answer)?;
        if let Some(sending) = ended {
            self.connection.keep_until_written(sending);
        }
        Ok(())
    }
}
