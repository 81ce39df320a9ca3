//! `tom mcp connect`: stands in for a server that runs elsewhere. It changes no byte, and adds an error for each request
//! that can get no answer.

use std::cell::RefCell;
use std::io::IsTerminal;
use std::time::Duration;

use anyhow::{Context, anyhow, ensure};
use tokio::io::{AsyncRead, Stdin};
use tokio::time::timeout;

use super::rpc::{self, Lines, MAX_ANSWER, MAX_REQUEST};
use super::session::{Handshake, Session};
use crate::services::stream::{Stream, Writer, print};
use crate::services::target::TargetArgs;
use crate::shared::host::{restart, wait_for_node};
use crate::shared::output::say;
use crate::shared::{Common, DONE};

/// How long a new process of the server may take to answer `initialize`.
const HANDSHAKE_PATIENCE: Duration = Duration::from_secs(60);

struct Client<'a> {
    common: &'a Common,
    target: &'a TargetArgs,
    requests: Lines<Stdin>,
    session: RefCell<Session>,
}

pub(super) async fn run(common: &Common, target: &TargetArgs) -> anyhow::Result<u8> {
    let mut client = Client {
        common,
        target,
        requests: Lines::new(tokio::io::stdin(), MAX_REQUEST),
        session: RefCell::default(),
    };
    let mut stream = client.open().await?;
    let mut held_request = None;
    loop {
        let Err(error) = client.relay(&mut stream, held_request).await else {
            stream.close(common).await;
            return Ok(DONE);
        };
        if restart::is_running(common).await {
            stream.close(common).await;
            client
                .give_up(&format!("no answer, and it may have run: {error:#}"))
                .await?;
            return Err(error);
        }
        client
            .give_up("no answer, and it may have run: the node has stopped")
            .await?;
        ensure!(
            !client.session.borrow().has_input_ended,
            say::node_stopped()
        );
        let Some((reopened, request)) = client.reopen().await? else {
            return Ok(DONE);
        };
        stream = reopened;
        held_request = Some(request);
    }
}

impl Client<'_> {
    async fn open(&mut self) -> anyhow::Result<Stream> {
        let opened = Stream::connect(self.common, self.target).await;
        if let Err(error) = &opened
            && !std::io::stdin().is_terminal()
        {
            let why = format!("{}: {error:#}", self.target.target);
            let answer = async |error: Vec<u8>| Ok(print(&error).await?);
            rpc::refuse_opening(&mut self.requests, &why, answer).await;
        }
        opened
    }

    async fn give_up(&self, why: &str) -> anyhow::Result<()> {
        let why = format!("{}: {why}", self.target.target);
        let errors = self.session.borrow_mut().give_up(&why);
        Ok(print(&errors).await?)
    }

    /// Waits for a request for which the server can be reached again, and returns it with the new stream. `None`: the
    /// client has gone.
    async fn reopen(&mut self) -> anyhow::Result<Option<(Stream, Vec<u8>)>> {
        let node = wait_for_node(self.common);
        tokio::pin!(node);
        let mut is_back = false;
        loop {
            let line = tokio::select! {
                biased;
                _ = &mut node, if !is_back => {
                    is_back = true;
                    continue;
                }
                line = self.requests.next() => line?,
            };
            let Some(line) = line else { return Ok(None) };
            self.session.borrow_mut().note_from_client(&line);
            // Any other line was for a process that has ended.
            if !self.session.borrow().has_unanswered() {
                continue;
            }
            match Stream::connect(self.common, self.target).await {
                Ok(stream) => return Ok(Some((stream, line))),
                Err(error) => self.give_up(&format!("{error:#}")).await?,
            }
        }
    }

    /// Carries lines until the server ends. With a request that was held back, the stream is not the client's first.
    async fn relay(
        &mut self,
        stream: &mut Stream,
        held_request: Option<Vec<u8>>,
    ) -> anyhow::Result<()> {
        let Stream { reader, writer } = stream;
        let session = &self.session;
        let mut answers = Lines::new(reader.bytes(), MAX_ANSWER);
        if let Some(request) = held_request {
            let handshake = session.borrow().handshake();
            if let Some(handshake) = handshake {
                let repeating = repeat(&handshake, writer, &mut answers);
                let in_time = timeout(HANDSHAKE_PATIENCE, repeating).await;
                in_time.context("the server does not answer")??;
            }
            writer.write(&request).await?;
        }
        let up = async {
            while let Some(line) = self.requests.next().await? {
                session.borrow_mut().note_from_client(&line);
                // What has arrived is still printed, and the reader learns of a reset too.
                if writer.write(&line).await.is_err() {
                    return std::future::pending().await;
                }
            }
            session.borrow_mut().has_input_ended = true;
            let _or_reset = writer.end().await;
            std::future::pending().await
        };
        let down = async {
            while let Some(line) = answers.next().await? {
                session.borrow_mut().note_from_server(&line);
                print(&line).await?;
            }
            let session = session.borrow();
            // In MCP, a client that ends its input asks the server to stop.
            if session.has_unanswered() && !session.has_input_ended {
                return Err(anyhow!("the server has ended"));
            }
            Ok(())
        };
        tokio::select! {
            result = down => result,
            result = up => result,
        }
    }
}

/// Begins with a new process of the server as the client has begun with the first.
async fn repeat(
    handshake: &Handshake,
    writer: &mut Writer,
    answers: &mut Lines<impl AsyncRead + Unpin>,
) -> anyhow::Result<()> {
    writer.write(&handshake.initialize).await?;
    loop {
        let line = answers.next().await?.context("the server has ended")?;
        if handshake.is_answered_by(&line) {
            return writer.write(&handshake.initialized).await;
        }
        print(&line).await?;
    }
}
