//! The node's own MCP server on stdin and stdout.

use std::io;
use std::sync::Arc;

use futures_util::future::{BoxFuture, FutureExt};
use rmcp::model::{ClientNotification, ClientRequest, JsonRpcMessage, RequestId};
use rmcp::service::{RxJsonRpcMessage, ServerInitializeError, TxJsonRpcMessage};
use rmcp::transport::Transport;
use rmcp::transport::async_rw::DEFAULT_MAX_LINE_LENGTH as MAX_LINE;
use rmcp::{RoleServer, ServiceExt};
use tokio::io::{AsyncWriteExt, Stdin, Stdout};
use tokio::sync::Mutex;

use super::json::{self, Container};
use super::rpc::{self, Lines};
use super::server::Server;
use crate::shared::output::say;

pub(super) async fn serve(server: Server) -> anyhow::Result<()> {
    let stdio = Stdio {
        input: Lines::new(tokio::io::stdin(), MAX_LINE),
        output: Arc::new(Mutex::new(tokio::io::stdout())),
        is_in_long_line: false,
        refusal: None,
    };
    let transport = Draining {
        inner: stdio,
        unanswered: Vec::new(),
        has_input_ended: false,
    };
    match server.serve(transport).await {
        Ok(running) => Ok(running.waiting().await.map(drop)?),
        Err(ServerInitializeError::ConnectionClosed(_)) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

/// Answers a request that cannot be parsed, such as one that is nested too deeply. `rmcp` would leave its client waiting.
struct Stdio {
    input: Lines<Stdin>,
    output: Arc<Mutex<Stdout>>,
    /// The rest of a line that was too long is still to come.
    is_in_long_line: bool,
    /// The error that is being written. It is kept here, since `receive` may be cancelled.
    refusal: Option<BoxFuture<'static, io::Result<()>>>,
}

impl Stdio {
    fn write(&self, line: Vec<u8>) -> BoxFuture<'static, io::Result<()>> {
        let output = self.output.clone();
        let writing = async move {
            let mut output = output.lock().await;
            output.write_all(&line).await?;
            output.flush().await
        };
        writing.boxed()
    }

    fn parse(&mut self, line: &[u8]) -> Option<RxJsonRpcMessage<RoleServer>> {
        let is_cut = rpc::is_cut(line, MAX_LINE);
        if std::mem::replace(&mut self.is_in_long_line, is_cut) {
            return None;
        }
        let line = line.strip_prefix("\u{feff}".as_bytes()).unwrap_or(line);
        let why = match serde_json::from_slice(line) {
            _ if is_cut => format!("the line has more than {MAX_LINE} bytes"),
            Ok(message) => return Some(message),
            Err(error) => error.to_string(),
        };
        let message = Container::readable_part(line);
        let id = rpc::request_id(&message);
        // A notification gets no answer, and neither does a line that is no JSON.
        if id.is_some() || (message.get("method").is_none() && json::is_valid(line)) {
            self.refusal = Some(self.write(rpc::error(id, rpc::INVALID_REQUEST, &why)));
        }
        None
    }
}

impl Transport<RoleServer> for Stdio {
    type Error = io::Error;

    fn send(
        &mut self,
        message: TxJsonRpcMessage<RoleServer>,
    ) -> impl Future<Output = io::Result<()>> + Send + 'static {
        let line = serde_json::to_string(&message).map(|json| say::escaped(json) + "\n");
        let writing = line.map(|line| self.write(line.into()));
        async move { writing?.await }
    }

    async fn receive(&mut self) -> Option<RxJsonRpcMessage<RoleServer>> {
        loop {
            if let Some(refusal) = &mut self.refusal {
                let written = refusal.await;
                self.refusal = None;
                written.ok()?;
            }
            let line = self.input.next().await.ok()??;
            if let Some(message) = self.parse(&line) {
                return Some(message);
            }
        }
    }

    async fn close(&mut self) -> io::Result<()> {
        self.write(Vec::new()).await
    }
}

/// Tells of the end of its input only once every call has its answer. `rmcp` would drop those that take over 5 s.
struct Draining<T> {
    inner: T,
    unanswered: Vec<RequestId>,
    has_input_ended: bool,
}

impl<T> Draining<T> {
    fn settle(&mut self, id: Option<&RequestId>) {
        self.unanswered.retain(|call| Some(call) != id);
    }

    fn note_received(&mut self, message: &RxJsonRpcMessage<RoleServer>) {
        if let JsonRpcMessage::Request(request) = message
            && matches!(request.request, ClientRequest::CallToolRequest(_))
        {
            self.unanswered.push(request.id.clone());
        } else if let JsonRpcMessage::Notification(notice) = message
            && let ClientNotification::CancelledNotification(cancelled) = &notice.notification
        {
            self.settle(cancelled.params.request_id.as_ref());
        }
    }
}

impl<T: Transport<RoleServer>> Transport<RoleServer> for Draining<T> {
    type Error = T::Error;

    fn send(
        &mut self,
        message: TxJsonRpcMessage<RoleServer>,
    ) -> impl Future<Output = Result<(), Self::Error>> + Send + 'static {
        match &message {
            JsonRpcMessage::Response(response) => self.settle(Some(&response.id)),
            JsonRpcMessage::Error(error) => self.settle(error.id.as_ref()),
            JsonRpcMessage::Request(_) | JsonRpcMessage::Notification(_) => {}
        }
        self.inner.send(message)
    }

    async fn receive(&mut self) -> Option<RxJsonRpcMessage<RoleServer>> {
        if !self.has_input_ended {
            if let Some(message) = self.inner.receive().await {
                self.note_received(&message);
                return Some(message);
            }
            self.has_input_ended = true;
        }
        if self.unanswered.is_empty() {
            return None;
        }
        // The caller has to drop this future to send an answer, and then asks again.
        std::future::pending().await
    }

    async fn close(&mut self) -> Result<(), Self::Error> {
        self.inner.close().await
    }
}
