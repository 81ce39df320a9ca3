//! Shows transfers with one peer until they end, and says what they wait on.

use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};
use serde_json::json;
use tokio::time::Instant;
use tom::api::from_json::Named;
use tom::api::reply::Transfer;
use tom::api::{Code, TransferState, request};
use tom::local_api::Failure;

use super::session::Session;
use super::{describe, is_under_way};
use crate::shared::control::Answer;
use crate::shared::output::say;

const BAR: &str = "{msg} {wide_bar} {decimal_bytes} of {decimal_total_bytes}, {decimal_bytes_per_sec}, {eta} left";
/// Progress has no event.
const REDRAW_EVERY: Duration = Duration::from_millis(250);
/// Transfers that stand still for this long get an explanation.
const STALLED_AFTER: Duration = Duration::from_secs(3);
/// On a slow path every piece looks like a stall, so explanations are this far apart.
const EXPLAIN_EVERY: Duration = Duration::from_secs(60);

pub(super) struct Watch {
    /// What the user calls the other end.
    peer: String,
    is_json: bool,
    transfers: Vec<Answer<Transfer>>,
    bar: ProgressBar,
    /// When to explain a stall. `None` once the present one is explained.
    explain_at: Option<Instant>,
    quiet_until: Instant,
}

impl Watch {
    pub(super) fn new(is_json: bool, peer: String) -> anyhow::Result<Self> {
        let bar = if is_json {
            ProgressBar::hidden()
        } else {
            ProgressBar::no_length()
        };
        bar.set_style(ProgressStyle::with_template(BAR)?);
        Ok(Self {
            peer,
            is_json,
            transfers: Vec::new(),
            bar,
            explain_at: None,
            quiet_until: Instant::now(),
        })
    }

    pub(super) const fn count(&self) -> usize {
        self.transfers.len()
    }

    pub(super) fn add(&mut self, transfer: Answer<Transfer>) {
        self.show_news(None, &transfer);
        self.transfers.push(transfer);
    }

    /// Prints without breaking the bar.
    pub(super) fn suspend<T>(&self, print: impl FnOnce() -> T) -> T {
        self.bar.suspend(print)
    }

    /// Whether one of its transfers would get this name too, at least on some disks.
    pub(super) fn has_name(&self, name: &str) -> bool {
        let mut transfers = self.transfers.iter();
        transfers.any(|transfer| transfer.name.to_lowercase() == name.to_lowercase())
    }

    /// Takes out the first transfer that has ended or `is_enough`.
    pub(super) fn take_any(&mut self, is_enough: impl Fn(&Transfer) -> bool) -> Option<Transfer> {
        let mut transfers = self.transfers.iter();
        let at = transfers.position(|one| !is_under_way(one) || is_enough(one))?;
        Some(self.transfers.remove(at).typed)
    }

    /// Takes out its oldest transfer, if that has ended.
    pub(super) fn take_oldest(&mut self) -> Option<Transfer> {
        let has_ended = !is_under_way(self.transfers.first()?);
        has_ended.then(|| self.transfers.remove(0).typed)
    }

    /// Waits a moment for news, and shows it.
    pub(super) async fn look(&mut self, session: &mut Session<'_>) -> anyhow::Result<()> {
        self.draw();
        if self.explain_at.is_some_and(|time| time <= Instant::now()) {
            self.explain(session).await;
        }
        session.wait(REDRAW_EVERY).await;
        let ids = self.transfers.iter().map(|one| one.id.clone()).collect();
        let all = session.these(ids).await;
        let all = all.inspect_err(|_| self.transfers.clear())?;
        self.update(&all)
    }

    /// Fails for a transfer that the node has forgotten, and takes that out.
    fn update(&mut self, all: &[Answer<Transfer>]) -> anyhow::Result<()> {
        for at in 0..self.transfers.len() {
            let before = self.transfers[at].typed.clone();
            let Some(present) = all.iter().find(|other| other.id == before.id) else {
                self.transfers.remove(at);
                let what = describe(&before);
                let text = format!("{what} has not moved for a day, and is given up");
                return Err(Failure::new(Code::Expired, text).into());
            };
            self.show_news(Some(&before), present);
            self.transfers[at] = present.clone();
        }
        Ok(())
    }

    fn draw(&self) {
        let transfers = self.transfers.iter();
        self.bar
            .set_length(transfers.clone().map(|one| one.size).sum());
        self.bar.set_position(transfers.map(|one| one.done).sum());
    }

    fn show_news(&mut self, before: Option<&Transfer>, transfer: &Answer<Transfer>) {
        let has_new_state = before.is_none_or(|before| before.state != transfer.state);
        if has_new_state || before.is_some_and(|before| before.done != transfer.done) {
            self.explain_at = Some(self.quiet_until.max(Instant::now() + STALLED_AFTER));
        }
        if before.is_none_or(|before| before.skipped.is_empty()) {
            for line in &transfer.skipped {
                self.note("skipped", &format!("skipped: {line}"));
            }
        }
        if has_new_state {
            self.show_state(transfer);
        }
        if let Some(why) = &transfer.error
            && is_under_way(transfer)
            && before.is_none_or(|before| before.error != transfer.error)
        {
            let what = describe(transfer);
            let peer = &self.peer;
            self.note(
                "waiting",
                &format!("{what}: {why}. Waiting for {peer} to mend that and get it again"),
            );
        }
    }

    fn show_state(&self, transfer: &Answer<Transfer>) {
        self.bar.reset_eta();
        self.bar.set_message(transfer.state.name());
        if self.is_json {
            say::line(transfer);
        } else if transfer.state == TransferState::Offered {
            let what = describe(transfer);
            self.suspend(|| {
                say::aside(format_args!(
                    "offering {what}; it moves once they run `tom get`"
                ))
            });
        }
    }

    fn note(&self, subject: &str, text: &str) {
        let fields = json!({ "transfer": subject });
        self.suspend(|| say::note(fields, &say::printable(text)));
    }

    /// Says why nothing moves, unless that is only the recipient's user.
    async fn explain(&mut self, session: &mut Session<'_>) {
        self.explain_at = None;
        let peer = &self.peer;
        let why = if self.is_on_carrier(session).await {
            format!("waiting for the carrier to {peer}, which may be slow")
        } else if self.has_one_in(TransferState::Moving) {
            format!(
                "nothing moves: waiting for the node of {peer}, which may be off; it goes on once both nodes run"
            )
        } else if self.has_one_in(TransferState::Hashing) {
            "waiting for the node to read the files from their disk".into()
        } else if self.has_unproven_notice(session).await {
            format!(
                "waiting for the node of {peer} to take the offer: it is off, has too many offers that wait, or takes none from you"
            )
        } else {
            return;
        };
        self.note("waiting", &why);
        self.quiet_until = Instant::now() + EXPLAIN_EVERY;
    }

    /// Whether something moves, and a carrier is the only link with the other node.
    async fn is_on_carrier(&self, session: &Session<'_>) -> bool {
        match self.transfers.first() {
            Some(transfer) if self.has_one_in(TransferState::Moving) => {
                crate::shared::carrier::is_only_link(session.common, transfer.peer.0).await
            }
            _ => false,
        }
    }

    /// One whose recipient has stopped has had its explanation.
    fn has_one_in(&self, state: TransferState) -> bool {
        let mut transfers = self.transfers.iter();
        transfers.any(|transfer| transfer.state == state && transfer.error.is_none())
    }

    /// A node that runs and has room has proven an offer by now.
    async fn has_unproven_notice(&self, session: &mut Session<'_>) -> bool {
        let Some(transfer) = self.transfers.first() else {
            return false;
        };
        // If the node has stopped, the next look says so.
        let Ok(outbox) = session.ask(request::Outbox::new()).await else {
            return false;
        };
        let mut messages = outbox.iter();
        messages.any(|message| message.to == transfer.peer)
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}
