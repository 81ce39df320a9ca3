//! The node's own MCP server on stdin and stdout.

use rmcp::model::{ClientNotification, ClientRequest, JsonRpcMessage, RequestId};
use rmcp::service::{RxJsonRpcMessage, ServerInitializeError, TxJsonRpcMessage};
use rmcp::transport::Transport;
use rmcp::transport::async_rw::AsyncRwTransport;
use rmcp::{RoleServer, ServiceExt};

use super::server::Server;

pub(super) async fn serve(server: Server) -> anyhow::Result<()> {
    let (input, output) = rmcp::transport::stdio();
    let transport = Draining {
        inner: AsyncRwTransport::new_server(input, output),
        unanswered: Vec::new(),
        has_input_ended: false,
    };
    match server.serve(transport).await {
        Ok(running) => Ok(running.waiting().await.map(drop)?),
        Err(ServerInitializeError::ConnectionClosed(_)) => Ok(()),
        Err(error) => Err(error.into()),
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
