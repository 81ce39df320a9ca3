//! The services and streams of one connection. They end with it, so a program that dies leaves none behind.

use std::collections::BTreeMap;

use tom_engine::api::{Reply, Request, request};

use super::connection::Connection;
use crate::Client;
use crate::client::Farewell;

/// With more streams than a node can have, some were closed over other connections.
const MAX_STREAMS: usize = 1_024;

#[derive(Default)]
pub(super) struct Owned {
    services: BTreeMap<String, Farewell>,
    streams: BTreeMap<u64, Farewell>,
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
            Request::StreamClose(close) => self
                .streams
                .remove(&close.stream)
                .into_iter()
                .for_each(Farewell::cancel),
            Request::Accept(_)
            | Request::Connect(_)
            | Request::StreamRead(_)
            | Request::StreamWrite(_)
            | Request::StreamWait(_) => waits = true,
            _ => {}
        }
        let answered = if let Request::ReplyTo(reply) = &request {
            Some(reply.stream)
        } else {
            None
        };
        let reply = tokio::select! {
            biased;
            reply = client.call(request) => reply?,
            () = connection.abandoned(), if waits => anyhow::bail!("the client has hung up"),
        };
        answered
            .and_then(|stream| self.streams.remove(&stream))
            .into_iter()
            .for_each(Farewell::cancel);
        if let Some(name) = service {
            let earlier = self.services.insert(
                name.clone(),
                Farewell::new(client, request::Unserve::new(name)),
            );
            earlier.into_iter().for_each(Farewell::cancel);
        }
        let stream = match &reply {
            Reply::Accepted(accepted) => accepted.stream,
            Reply::Connected(connected) => connected.stream,
            _ => return Ok(reply),
        };
        self.streams.insert(
            stream,
            Farewell::new(client, request::StreamClose::new(stream)),
        );
        if self.streams.len() > MAX_STREAMS {
            self.streams
                .pop_first()
                .into_iter()
                .for_each(|(_, close)| close.cancel());
        }
        Ok(reply)
    }
}
