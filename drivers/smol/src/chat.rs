//! `tom-smol chat`: each line of standard input is a message, and what comes is printed.

use std::io::BufRead;
use std::process::ExitCode;

use async_channel::Receiver;
use futures_lite::FutureExt;
use tom_core::api::MessageState;
use tom_core::identity::PublicKey;
use tom_smol::{Client, Error};

use crate::{greet, last_proof, say, show};

/// Talks with `to`, or with whoever writes first, until the input ends and its last line is settled.
pub(crate) async fn run(client: &Client, to: Option<PublicKey>) -> anyhow::Result<ExitCode> {
    greet(client)?;
    let (first, somebody) = async_channel::bounded(1);
    let hear = async {
        while let Some(message) = client.next().await {
            show(&message)?;
            let _later_ones = first.try_send(message.from);
        }
        Err(Error::Ended.into())
    };
    write(client, to, &somebody).or(hear).await
}

async fn write(
    client: &Client,
    mut to: Option<PublicKey>,
    somebody: &Receiver<PublicKey>,
) -> anyhow::Result<ExitCode> {
    let (lines, mut code) = (typed(), ExitCode::SUCCESS);
    while let Ok(line) = lines.recv().await {
        let whom = match to {
            Some(to) => to,
            None => somebody.recv().await?,
        };
        to = Some(whom);
        // One after the other: they arrive in order, and each proof is that of the line above it.
        match client.send_message(whom, line).await {
            Ok(MessageState::Delivered | MessageState::Read) => say("delivered")?,
            Ok(_) => {
                say("not proven delivered")?;
                code = ExitCode::FAILURE;
            }
            Err(error) => {
                eprintln!("{error}");
                code = ExitCode::FAILURE;
            }
        }
    }
    last_proof().await;
    Ok(code)
}

/// The lines of standard input. A thread of its own reads them, since that cannot be cancelled.
fn typed() -> Receiver<String> {
    let (line, lines) = async_channel::bounded(1);
    std::thread::spawn(move || {
        for text in std::io::stdin().lock().lines().map_while(Result::ok) {
            if line.send_blocking(text).is_err() {
                return;
            }
        }
    });
    lines
}
