//! The services, streams and subscriptions of one connection. They end with it, so a program that dies leaves none behind.

use tom_engine::api::{Hex, Reply, Request, request};
use tom_engine::sorted::LargeMap;

use super::WrongInput;
use super::connection::Connection;
use crate::Client;
use crate::client::Farewell;

/// With more streams than a node can have, some were closed over other connections.
const MAX_STREAMS: usize = 4_096;
/// A connection may subscribe to one topic many times, so the node's limit of topics does not bound these.
const MAX_SUBSCRIPTIONS: usize = 1_024;

#[derive(Default)]
pub(super) struct Owned {
    services: LargeMap<String, Farewell>,
    streams: LargeMap<u64, Farewell>,
    subscriptions: Vec<(Hex, Farewell)>,
    /// Stops counting taken messages against strangers.
    pacing: Option<Farewell>,
}

impl Owned {
    /// Makes a request of the engine's vocabulary. One that waits for another node ends when the client has gone.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the others own nothing")]
    pub(super) async fn call(
        &mut self,
        client: &Client,
        request: Request,
        connection: &mut Connection,
    ) -> anyhow::Result<Reply> {
        let (mut service, mut waits) = (None, false);
        match &request {
            Request::Serve(serve) => service = Some(serve.service.clone()),
            Request::Unserve(unserve) => self
                .services
                .remove(&unserve.service)
                .into_iter()
                .for_each(Farewell::cancel),
            Request::Subscribe(_) => return self.subscribe(client, request).await,
            Request::Unsubscribe(unsubscribe) => self.release(&unsubscribe.topic)?,
            Request::SlowStrangers(slow) => self.note_pacing(client, slow),
            Request::Submit(submit) => waits = submit.wait_ms > 0,
            Request::SendFile(send) => waits = send.wait_ms > 0,
            Request::GetFile(get) => waits = get.wait_ms > 0,
            Request::TransferStatus(status) => waits = status.wait,
            Request::Offers(offers) => waits = offers.wait,
            Request::Posts(posts) => waits = posts.wait,
            Request::Publications(publications) => waits = publications.wait,
            Request::Accept(_)
            | Request::FetchFile(_)
            | Request::Connect(_)
            | Request::StreamRead(_)
            | Request::StreamWrite(_)
            | Request::StreamWait(_) => waits = true,
            _ => {}
        }
        let ended = Self::stream_ended_by(&request);
        let gone = async {
            if !waits {
                // Earlier answers must not wait for this one.
                let _the_next_answer_fails = connection.flush().await;
                std::future::pending::<()>().await;
            }
            connection.abandoned().await;
        };
        let reply = tokio::select! {
            biased;
            reply = client.call(request) => reply?,
            () = gone => anyhow::bail!("the client has hung up"),
        };
        if let Some(name) = service {
            let earlier = self.services.insert(
                name.clone(),
                Farewell::new(client, request::Unserve::new(name)),
            );
            earlier.into_iter().for_each(Farewell::cancel);
        }
        self.note_streams(client, ended, &reply);
        Ok(reply)
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the others end no stream")]
    pub(super) const fn stream_ended_by(request: &Request) -> Option<u64> {
        match request {
            Request::StreamClose(close) => Some(close.stream),
            Request::ReplyTo(reply) => Some(reply.stream),
            _ => None,
        }
    }

    /// Lets go of the stream that a request has ended, and takes the one that its reply brings.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the others bring no stream")]
    pub(super) fn note_streams(&mut self, client: &Client, ended: Option<u64>, reply: &Reply) {
        if let Some(close) = ended.and_then(|stream| self.streams.remove(&stream)) {
            close.cancel();
        }
        let stream = match reply {
            Reply::Accepted(accepted) => accepted.stream,
            Reply::Connected(connected) => connected.stream,
            _ => return,
        };
        let close = Farewell::new(client, request::StreamClose::new(stream));
        self.streams.insert(stream, close);
        if self.streams.len() > MAX_STREAMS
            && let Some((_, oldest)) = self.streams.pop_first()
        {
            oldest.cancel();
        }
    }

    /// A bot that runs after a chat program has ended must not slow its senders.
    fn note_pacing(&mut self, client: &Client, slow: &request::SlowStrangers) {
        if let Some(earlier) = self.pacing.take() {
            earlier.cancel();
        }
        if slow.on && slow.taken {
            let count_unread = request::SlowStrangers::new(true).only_taken(true);
            self.pacing = Some(Farewell::new(client, count_unread));
        }
    }

    async fn subscribe(&mut self, client: &Client, subscribe: Request) -> anyhow::Result<Reply> {
        anyhow::ensure!(
            self.subscriptions.len() < MAX_SUBSCRIPTIONS,
            WrongInput(format!(
                "a connection has at most {MAX_SUBSCRIPTIONS} subscriptions"
            ))
        );
        let reply = client.call(subscribe).await?;
        if let Reply::Subscription(subscription) = &reply {
            let topic = subscription.topic.clone();
            let end = Farewell::new(client, request::Unsubscribe::new(topic.clone()));
            self.subscriptions.push((topic, end));
        }
        Ok(reply)
    }

    /// The engine only counts a topic's subscriptions, so one too many `unsubscribe` would end another client's.
    fn release(&mut self, topic: &Hex) -> Result<(), WrongInput> {
        let at = self.subscriptions.iter().position(|(own, _)| own == topic);
        let at = at
            .ok_or_else(|| WrongInput("this connection has not subscribed to that topic".into()))?;
        self.subscriptions.swap_remove(at).1.cancel();
        Ok(())
    }
}
