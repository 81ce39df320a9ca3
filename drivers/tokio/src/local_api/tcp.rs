//! The local API over loopback TCP. Any local user can connect, so the first line must hold the token.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, anyhow};
use serde_json::json;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;

use super::connection::{Connection, MAX_REQUEST, Stream};
use super::server::{Server, accepted};
use super::{Access, Clients, Request, Seat, WrongInput};

/// The limits for the first line.
const AUTH_TIME: Duration = Duration::from_secs(10);
const MAX_AUTH: usize = 1 << 10;
/// Connections that have not sent the token yet. The oldest makes room for another.
const MAX_UNAUTHENTICATED: usize = 32;
/// Connections that have sent it. More are refused.
const MAX_CLIENTS: usize = 128;

#[derive(Debug)]
pub(super) struct Port {
    listener: TcpListener,
    pub(super) access: Access,
    clients: Semaphore,
}

impl Port {
    /// Listens, and writes the access file.
    pub(super) fn open(address: SocketAddr, file: &Path) -> anyhow::Result<Self> {
        let listener = std::net::TcpListener::bind(address).and_then(|listener| {
            listener.set_nonblocking(true)?;
            TcpListener::from_std(listener)
        });
        let listener = listener.with_context(|| {
            format!("cannot serve the local API on {address}; choose another port")
        })?;
        let access = Access::create(file, listener.local_addr()?)
            .with_context(|| format!("cannot write {}", file.display()))?;
        Ok(Self {
            listener,
            access,
            clients: Semaphore::new(MAX_CLIENTS),
        })
    }

    pub(super) async fn run(self, server: Server) {
        let port = Arc::new(self);
        let unauthenticated = Clients::new(MAX_UNAUTHENTICATED);
        loop {
            let (stream, _) = accepted(|| port.listener.accept()).await;
            unauthenticated
                .spawn(|seat| port.clone().admit(stream, seat, server.clone()))
                .await;
        }
    }

    async fn admit(
        self: Arc<Self>,
        stream: TcpStream,
        unauthenticated: Seat,
        server: Server,
    ) -> anyhow::Result<()> {
        stream.set_nodelay(true)?;
        let mut connection = Connection::new(Stream::Right(stream), MAX_AUTH);
        let line = tokio::time::timeout(AUTH_TIME, connection.next_line()).await??;
        let request = serde_json::from_str(&line.unwrap_or_default());
        if !matches!(request, Ok(Request::Auth { token }) if token == self.access.token) {
            let what = "the token is wrong or missing; the node writes a new one to api.json at each start";
            return Ok(connection.put_error(WrongInput(what.into()).into()).await?);
        }
        let Ok(_place) = self.clients.try_acquire() else {
            let why = format!("the node already has {MAX_CLIENTS} clients over TCP; close one");
            let full = anyhow!(super::Failure::new(crate::api::Code::Limit, why));
            return Ok(connection.put_error(full).await?);
        };
        drop(unauthenticated);
        connection.set_max_line(MAX_REQUEST);
        connection
            .put(&super::answers::Admitted {
                node_token: json!(self.access.node_token),
            })
            .await?;
        server.converse(connection, None).await
    }
}
