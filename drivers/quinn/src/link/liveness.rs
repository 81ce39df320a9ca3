//! Keeps a link alive, and finds out when it is not. Spec: link-quic, "Liveness".
//!
//! Patience is counted in probes, not in time. So a process that was held up blames no peer for it.

use std::sync::atomic::Ordering;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use portable_atomic::AtomicU64;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, sleep_until};

use super::Link;
use crate::moved;
use crate::options::LONGEST_REST;
use crate::transport::Shared;

/// The shortest time between two probes.
const STEP: Duration = Duration::from_millis(250);
/// After so many unanswered probes, the other links are checked.
const SUSPECT: u32 = 2;
/// After so many, the link is given up. Half as many do if an address is known to have changed.
const GIVE_UP: u32 = 12;
/// When traffic stops, the first keep-alive follows this soon: a broken path may be the cause.
const TAIL: Duration = Duration::from_millis(1_500);
/// How long an end waits for a keep-alive that is overdue.
const GRACE: Duration = Duration::from_secs(1);
/// How many unanswered datagrams are sent again after the peer has moved.
pub(super) const RECENT: usize = 16;
/// In `Liveness::unanswered`: no new data waits for an answer.
const NOTHING: u64 = u64::MAX;

#[derive(Debug)]
pub(super) struct Liveness {
    /// What [`Link::heard`] was when the first data since the last check left.
    unanswered: AtomicU64,
    /// When the peer was last known to be there.
    alive: Mutex<Instant>,
    /// The keep-alive interval that the peer asked for, in milliseconds, or 0.
    peer_rest: AtomicU64,
    /// This end's own longer interval for this link, in milliseconds, or 0.
    relaxed: AtomicU64,
    wake: Notify,
}

impl Liveness {
    pub(super) fn new() -> Self {
        Self {
            unanswered: AtomicU64::new(NOTHING),
            alive: Mutex::new(Instant::now()),
            peer_rest: AtomicU64::new(0),
            relaxed: AtomicU64::new(0),
            wake: Notify::new(),
        }
    }

    pub(super) fn alive_at(&self, at: Instant) {
        let mut alive = self.alive.lock().unwrap_or_else(PoisonError::into_inner);
        *alive = at.max(*alive);
    }

    fn alive(&self) -> Instant {
        *self.alive.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Link {
    /// Notes that data is about to leave. On a busy link this is one atomic load.
    pub(super) fn expect_answer(&self) {
        let unanswered = &self.liveness.unanswered;
        if unanswered.load(Ordering::Relaxed) == NOTHING {
            unanswered.store(self.heard(), Ordering::Relaxed);
            self.liveness.wake.notify_one();
        }
    }

    pub(crate) fn relax(&self, interval: Duration) {
        let millis = u64::try_from(interval.min(LONGEST_REST).as_millis()).unwrap_or(0);
        if self.liveness.relaxed.swap(millis, Ordering::Relaxed) > millis {
            self.liveness.wake.notify_one();
        }
    }

    /// Watches the link until it ends.
    pub(crate) async fn watch(&self, shared: &Shared) {
        self.lock().recent = (!self.dialed).then(Vec::new);
        let ask = self.ask_for_rest(shared.options.rest);
        let all = async { tokio::join!(ask, self.grant_rest(), self.keep_alive(shared)) };
        tokio::select! {
            _ = self.connection.closed() => {}
            _ = all => {}
        }
    }

    /// Tells the peer this end's interval. A peer that would not understand allows no such stream. Spec QLK-3.
    async fn ask_for_rest(&self, rest: Option<Duration>) -> Option<()> {
        let millis = u16::try_from(rest?.as_millis()).ok()?;
        let (mut stream, _) = self.connection.open_bi().await.ok()?;
        stream.write_all(&millis.to_le_bytes()).await.ok()
    }

    async fn grant_rest(&self) -> Option<()> {
        let (_, mut stream) = self.connection.accept_bi().await.ok()?;
        let mut millis = [0; 2];
        stream.read_exact(&mut millis).await.ok()?;
        let millis = u16::from_le_bytes(millis).into();
        self.liveness.peer_rest.store(millis, Ordering::Relaxed);
        Some(())
    }

    async fn keep_alive(&self, shared: &Shared) {
        let state = &self.liveness;
        let (mut busy, mut challenges) = (false, 0);
        loop {
            let due = || {
                let theirs = Duration::from_millis(state.peer_rest.load(Ordering::Relaxed));
                let rests = (shared.options.rest.unwrap_or_default(), theirs);
                let agreed = pause(shared.config.keep_alive, rests, self.dialed, busy);
                let relaxed = Duration::from_millis(state.relaxed.load(Ordering::Relaxed));
                state.alive() + agreed.max(in_turn(relaxed, self.dialed && theirs < relaxed))
            };
            let wanted = tokio::select! {
                () = state.wake.notified() => false,
                () = sleep_until(due()) => due() <= Instant::now(),
                // If this node's outside address has changed, any packet migrates a link that it dialled.
                () = shared.moves.suspected.notified(), if self.dialed => {
                    state.alive().elapsed() >= GRACE
                }
            };
            let sent = state.unanswered.swap(NOTHING, Ordering::Relaxed);
            if sent == NOTHING && !wanted {
                continue;
            }
            busy = sent != NOTHING;
            let before = if busy { sent } else { self.probe() };
            let remote = self.remote();
            if !self.answers(before, shared).await {
                return self.give_up();
            }
            self.settle_recent(self.remote() != remote);
            // A peer validates the path when it sees this end at a new address.
            let count = self.connection.stats().frame_rx.path_challenge;
            if std::mem::replace(&mut challenges, count) != count && self.dialed {
                moved::outside(shared);
            }
        }
    }

    /// Forgets the recent datagrams, or repeats them if they went to the peer's old address. Their senders would
    /// retry too, but seconds later.
    fn settle_recent(&self, moved: bool) {
        let mut out = self.lock();
        let Some(mut recent) = out.recent.take() else {
            return;
        };
        for bytes in recent.drain(..).filter(|_| moved) {
            let _lost_at_worst = self.send_datagram(&mut out, &bytes);
        }
        out.recent = Some(recent);
    }

    /// Probes until the peer is heard, or until it has had its chance. Spec QLK-5.
    async fn answers(&self, before: u64, shared: &Shared) -> bool {
        let config = &shared.config;
        let quick = || shared.options.probe_local || !moved::is_own(self.remote().ip());
        let (mut probes, mut waited) = (0, Duration::ZERO);
        loop {
            let (asked, step) = (Instant::now(), self.step());
            sleep(step).await;
            if self.heard() != before {
                self.liveness.alive_at(asked);
                return true;
            }
            (probes, waited) = (probes + 1, waited + step);
            if probes == SUSPECT {
                shared.moves.suspected.notify_waiters();
            }
            let silent = self.liveness.alive().elapsed();
            // A dialler that has moved unawares saves the link with its next keep-alive.
            let may_migrate = !self.dialed && silent < config.keep_alive + GRACE;
            let idle = silent.min(waited + config.keep_alive) >= config.idle_timeout;
            if (idle && probes >= SUSPECT) || (probes >= GIVE_UP && !may_migrate && quick()) {
                return false;
            }
            self.probe();
        }
    }

    /// Gives up the link unless the peer answers soon. For use when an address has changed.
    pub(crate) async fn doubt(&self) {
        // What was on its way already proves nothing.
        sleep(self.step()).await;
        let before = self.heard();
        let local = moved::is_own(self.remote().ip());
        for _ in 0..if local { GIVE_UP } else { GIVE_UP / 2 } {
            self.probe();
            sleep(self.step()).await;
            if self.heard() != before {
                return;
            }
        }
        self.give_up();
    }

    /// Sends a link datagram without frames (LNK-3), which QUIC acknowledges. Returns what was heard before.
    fn probe(&self) -> u64 {
        let before = self.heard();
        let mut out = self.lock();
        // Data that waits will ask for an answer itself.
        if out.datagrams.is_idle() {
            let _silence_tells = self.send_datagram(&mut out, &[]);
        }
        before
    }

    /// Counts the peer's frames. Unlike packets, they are authenticated and never counted twice.
    fn heard(&self) -> u64 {
        let frames = self.connection.stats().frame_rx;
        frames.acks + frames.datagram + frames.stream + frames.ping
    }

    fn step(&self) -> Duration {
        STEP.max(self.connection.rtt() * 2)
    }
}

/// How long this end stays silent, given the intervals that it and its peer asked for. Spec QLK-4.
fn pause(usual: Duration, rests: (Duration, Duration), dialed: bool, busy: bool) -> Duration {
    let (ours, theirs) = (rests.0.max(usual), rests.1.min(LONGEST_REST).max(usual));
    let interval = ours.max(theirs);
    if busy && interval == usual {
        TAIL.min(usual)
    } else {
        in_turn(interval, ours > theirs || (ours == theirs && dialed))
    }
}

/// The end that goes second waits a little longer, so that only one sends keep-alives.
fn in_turn(interval: Duration, first: bool) -> Duration {
    if first {
        interval
    } else {
        interval + GRACE.min(interval / 2)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // Covers: QLK-3, QLK-4
    #[test]
    fn the_longer_interval_counts_up_to_a_limit_and_one_end_goes_first() {
        let secs = Duration::from_secs;
        let idle = |ours, theirs, dialed| pause(secs(5), (secs(ours), secs(theirs)), dialed, false);
        assert_eq!((idle(0, 0, true), idle(0, 0, false)), (secs(5), secs(6)));
        assert_eq!(
            (idle(25, 0, false), idle(0, 25, true)),
            (secs(25), secs(26))
        );
        assert_eq!(
            (idle(25, 25, true), idle(25, 25, false)),
            (secs(25), secs(26))
        );
        assert_eq!((idle(0, 1, true), idle(0, 65, true)), (secs(5), secs(31)));
        assert_eq!(pause(secs(5), (secs(0), secs(0)), false, true), TAIL);
        assert_eq!(pause(secs(5), (secs(25), secs(0)), true, true), secs(25));
    }
}
