//! Links over the application's own I/O. Spec: carriers.

use std::io;
use std::pin::Pin;

use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::{mpsc, oneshot};
use tom_engine::{Carrier, CarrierId};

use super::Client;
use crate::Error;
use crate::pump::{Command, Io};

/// A carrier that [`Client::attach`] has given to a node. Dropping this leaves it attached.
#[derive(Debug)]
pub struct Attachment {
    pub(crate) id: CarrierId,
    commands: mpsc::WeakSender<Command>,
    ended: oneshot::Receiver<io::Error>,
    cause: Option<io::Error>,
}

impl Client {
    /// Links this node with whoever is at the other end of `io`, such as a serial port, a Bluetooth channel or the
    /// pipes of a program. The node frames, repairs, authenticates and paces what it sends, and the link comes back by
    /// itself when the other end restarts.
    ///
    /// With [`Carrier::packets`], each read and each write of `io` is one packet. A read of no bytes, or any error,
    /// ends the attachment: open the I/O again, and attach that. A carrier does not go through the node's
    /// [proxy](crate::Builder::proxy). On a slow one, give [`Client::deliver`] more
    /// [patience](crate::Builder::patience).
    ///
    /// ```no_run
    /// # use tom_tokio as tom;
    /// # async fn example(node: tom::Client, port: tokio::io::DuplexStream) -> Result<(), tom::Error> {
    /// let line = tom::Carrier::bytes().speed(960, tom::Span::from_millis(100));
    /// let mut attachment = node.attach(line, port).await?;
    /// println!("the line is gone: {}", attachment.ended().await);
    /// # Ok(()) }
    /// ```
    ///
    /// # Errors
    /// [`Error::Carrier`] if the description is impossible or the node has no room for it, or the node was shut down.
    pub async fn attach(
        &self,
        carrier: Carrier,
        io: impl AsyncRead + AsyncWrite + Send + 'static,
    ) -> Result<Attachment, Error> {
        self.attach_boxed(carrier, Box::pin(io)).await
    }

    async fn attach_boxed(
        &self,
        carrier: Carrier,
        io: Pin<Box<dyn Io>>,
    ) -> Result<Attachment, Error> {
        let (tell_ended, ended) = oneshot::channel();
        let attached = self.in_pump(move |pump| pump.attach(carrier, io, tell_ended));
        Ok(Attachment {
            id: attached.await?.map_err(Error::Carrier)?,
            commands: self.inner.commands.downgrade(),
            ended,
            cause: None,
        })
    }
}

impl Attachment {
    /// Waits until the node has dropped the I/O, and says why. That is the I/O's own error,
    /// [`UnexpectedEof`](io::ErrorKind::UnexpectedEof) after the end of its input, or one that wraps
    /// [`Error::Stopped`]. Safe to cancel.
    pub async fn ended(&mut self) -> &io::Error {
        let cause = match self.cause.take() {
            Some(cause) => cause,
            None => {
                let told = (&mut self.ended).await;
                told.unwrap_or_else(|_| io::Error::other(Error::Stopped))
            }
        };
        self.cause.insert(cause)
    }

    /// Ends the carrier's links, and drops its I/O. Messages wait for another way.
    pub async fn detach(mut self) {
        let is_attached = self.cause.is_none()
            && matches!(
                self.ended.try_recv(),
                Err(oneshot::error::TryRecvError::Empty)
            );
        if is_attached && let Some(commands) = self.commands.upgrade() {
            let id = self.id;
            let _or_stopped = Command::run(&commands, move |pump| pump.detach(id)).await;
        }
    }
}
