//! Keeps the carriers of `tom node` attached.

use std::time::Duration;

use serde_json::json;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};
use tom::Client;
use tom::local_api::carrier::{id_of, set_state, watch_peer};
use tom::local_api::status::CarrierState;

use super::open::{GRACE, Open};
use super::option::{Choice, Device};
use crate::shared::output::say;
use crate::shared::system::ending;

const FIRST_PAUSE: Duration = Duration::from_millis(500);
/// Looking for a device costs nothing.
const LONGEST_FOR_SERIAL: Duration = Duration::from_secs(2);
/// A program may log in somewhere each time.
const LONGEST_FOR_PROGRAM: Duration = Duration::from_secs(60);
/// A carrier that stays open for so long has worked, so the pauses start anew.
const STEADY: Duration = Duration::from_secs(10);

/// The tasks that keep the carriers. Each has a receiver, and stops opening its carrier at the first change.
pub(crate) struct Kept(watch::Sender<()>);

impl Kept {
    /// Returns once each has been tried.
    pub(crate) async fn start(client: &Client, all: &[Choice]) -> Self {
        let stop = watch::Sender::new(());
        for (number, choice) in all.iter().enumerate() {
            let mut keeper = Keeper {
                client: client.clone(),
                choice: choice.clone(),
                number,
                stop: stop.subscribe(),
                said: None,
            };
            let open = keeper.open().await;
            tom::spawn(keeper.run(open));
        }
        Self(stop)
    }

    /// Ends the node, whose last words still cross the carriers, and gives their programs a moment to end.
    pub(crate) async fn shut_down(self, client: Client) {
        self.0.send_replace(());
        client.shutdown().await;
        let _or_killed = timeout(GRACE, self.0.closed()).await;
    }
}

struct Keeper {
    client: Client,
    choice: Choice,
    number: usize,
    stop: watch::Receiver<()>,
    /// The last trouble that was printed, so that the same is not printed at each try.
    said: Option<String>,
}

impl Keeper {
    async fn run(mut self, mut open: Option<Open>) {
        let mut pause = FIRST_PAUSE;
        loop {
            if let Some(open) = open {
                let since = Instant::now();
                watch_peer(
                    &self.client,
                    &open.attachment,
                    self.choice.device.to_string(),
                );
                let why = open.lost().await;
                if self.stop.has_changed().unwrap_or(true) {
                    return;
                }
                if self.choice.device == Device::Stdio {
                    return ending::interrupt();
                }
                if since.elapsed() >= STEADY {
                    pause = FIRST_PAUSE;
                    self.said = None;
                }
                self.report(None, Some(why)).await;
            }
            if timeout(pause, self.stop.changed()).await.is_ok() {
                return;
            }
            pause = self.longest_pause().min(pause * 2);
            open = self.open().await;
        }
    }

    const fn longest_pause(&self) -> Duration {
        match self.choice.device {
            Device::Serial { .. } | Device::Stdio => LONGEST_FOR_SERIAL,
            Device::Program(_) => LONGEST_FOR_PROGRAM,
        }
    }

    async fn open(&mut self) -> Option<Open> {
        let opened = Open::attach(&self.client, &self.choice).await;
        let error = opened.as_ref().err().map(ToString::to_string);
        let id = opened.as_ref().ok().map(|open| id_of(&open.attachment));
        self.report(id, error).await;
        opened.ok()
    }

    async fn report(&mut self, id: Option<u32>, error: Option<String>) {
        let name = self.choice.device.to_string();
        if let Some(why) = &error
            && error != self.said
        {
            let text = format!("the carrier {name} is down, and the node tries it again: {why}");
            say::note(json!({ "carrier": name }), &say::printable(&text));
            self.said.clone_from(&error);
        }
        set_state(&self.client, self.number, CarrierState { name, id, error }).await;
    }
}
