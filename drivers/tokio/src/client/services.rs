//! Ports, services and calls.

use tokio::runtime::Handle;
use tokio::task::JoinHandle;
use tom_engine::Port;
use tom_engine::api::{Hex, Reply, Request, reply, request};

use super::{Client, Stream};
use crate::pump::Command;
use crate::{Address, Error, Messages};

/// A request that is made when this is dropped.
#[derive(Debug)]
pub(crate) struct Farewell {
    pub(super) client: Client,
    request: Option<Request>,
    runtime: Handle,
}

impl Farewell {
    pub(crate) fn new(client: &Client, request: impl Into<Request>) -> Self {
        Self {
            client: client.clone(),
            request: Some(request.into()),
            runtime: Handle::current(),
        }
    }

    /// The request is made whether or not the result is awaited.
    pub(super) fn start(&self, request: impl Into<Request>) -> JoinHandle<Result<Reply, Error>> {
        let client = self.client.clone();
        let request = request.into();
        self.runtime
            .spawn(async move { client.call(request).await })
    }

    /// Says that it has been made already.
    #[cfg(feature = "local-api")]
    pub(crate) fn cancel(mut self) {
        self.request = None;
    }
}

impl Drop for Farewell {
    fn drop(&mut self) {
        let Some(request) = self.request.take() else {
            return;
        };
        // At once if possible, so that it comes before whatever the application asks next.
        match self.client.inner.commands.try_reserve() {
            Ok(place) => place.send(Command::Call(request, tokio::sync::oneshot::channel().0)),
            Err(_) => _ = self.start(request),
        }
    }
}

/// A service that this node offers. Dropping this value ends the service.
#[derive(Debug)]
pub struct Service {
    name: String,
    unserve: Farewell,
    accepting: Option<JoinHandle<Result<Incoming, Error>>>,
}

/// A call or a stream that a caller has opened. If you drop it unanswered, the caller cannot tell whether its call has
/// run.
#[derive(Debug)]
#[non_exhaustive]
pub struct Incoming {
    /// The authenticated caller.
    pub from: Address,
    /// The rights in the caller's grant, one bit each. A caller that is admitted without a grant has bits 0 to 30.
    pub rights: u32,
    /// The caller's whole request, if this is a call.
    pub request: Option<Vec<u8>>,
    /// The stream to the caller. If this is a call, nothing is left to read from it.
    pub stream: Stream,
}

impl Incoming {
    /// Answers a call with up to 120,000 bytes.
    ///
    /// # Errors
    /// The reply is too long, or the caller has given up.
    pub async fn reply(self, bytes: impl Into<Vec<u8>>) -> Result<(), Error> {
        let Stream { id, close, .. } = &self.stream;
        close
            .client
            .call(request::ReplyTo::new(*id, Hex(bytes.into())))
            .await
            .map(drop)
    }
}

impl Service {
    /// Waits for the next call or stream. Safe to cancel.
    ///
    /// # Errors
    /// The node was shut down.
    pub async fn accept(&mut self) -> Result<Incoming, Error> {
        let accepting = self.accepting.get_or_insert_with(|| {
            let client = self.unserve.client.clone();
            let accept = request::Accept::new(self.name.clone());
            self.unserve.runtime.spawn(async move {
                let accepted = client.request(accept).await?;
                let from = accepted.from.0;
                Ok(Incoming {
                    from,
                    rights: accepted.rights,
                    request: accepted.request.map(|Hex(bytes)| bytes),
                    stream: Stream::new(&client, accepted.stream, from),
                })
            })
        });
        let accepted = accepting.await;
        self.accepting = None;
        accepted.map_err(|_| Error::Stopped)?
    }
}

/// Goes on if it is cancelled, so that what it has opened is dropped, and with that closed.
async fn to_its_end<T: Send + 'static>(
    work: impl Future<Output = Result<T, Error>> + Send + 'static,
) -> Result<T, Error> {
    tokio::spawn(work).await.map_err(|_| Error::Stopped)?
}

impl Client {
    /// Returns a stream of the messages on a named port. [`request::OpenPort`] opens it, and
    /// [`Outgoing::port`](crate::Outgoing::port) sends to it.
    #[must_use]
    pub fn messages_on(&self, port: Port) -> Messages {
        Messages::new(self.inner.inbox.clone(), (port, None))
    }

    /// Offers a service, which takes calls and streams under a name. If it has a `description`, `tom mcp` offers it as
    /// a tool.
    ///
    /// # Errors
    /// The name is malformed or taken, or the node was shut down.
    pub async fn serve(&self, service: request::Serve) -> Result<Service, Error> {
        let client = self.clone();
        let name = service.service.clone();
        to_its_end(async move {
            client.call(service).await?;
            let unserve = Farewell::new(&client, request::Unserve::new(name.clone()));
            Ok(Service {
                name,
                unserve,
                accepting: None,
            })
        })
        .await
    }

    /// Opens a stream to a service.
    ///
    /// # Errors
    /// No provider has accepted the stream in time.
    pub async fn connect(&self, connect: request::Connect) -> Result<Stream, Error> {
        let client = self.clone();
        to_its_end(async move {
            let connected = client.request(connect).await?;
            Ok(Stream::new(&client, connected.stream, connected.provider.0))
        })
        .await
    }

    /// Calls a service. Look at the `outcome`: a call without a reply is no error.
    ///
    /// # Errors
    /// The request is malformed, or the node was shut down. In the second case the call may have run.
    pub async fn call_service(&self, call: request::Call) -> Result<reply::Called, Error> {
        self.request(call).await
    }
}
