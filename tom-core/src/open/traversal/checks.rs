//! Sends and receives connectivity checks. Spec: traversal, "Checks".

use core::net::SocketAddr;

use super::search::Search;
use super::{NatKind, Need, PATIENCE, Path, Phase, Punch, RESP_WAIT, Traversal, dials};
use crate::api::{Check, SocketId};
use crate::bounded::Idx;
use crate::context::Context;
use crate::egress::{LocalJob, Prepared};
use crate::error::DropReason;
use crate::identity::PublicKey;
use crate::time::{Instant, Span};
use crate::wire::punch::{CHECK_LEN, Signal, check};
use crate::wire::{Candidate, MAX_CANDIDATES};

const ROUND_INTERVAL: Span = Span::from_millis(20);
/// The first round of a search, and the checks that it adds to each round.
const SEARCH_FROM: u16 = 15;
const SEARCH_PER_ROUND: u16 = 32;
/// The rounds of a punch without a search, and with one.
const ROUNDS: u16 = 75;
const ROUNDS_WITH_SEARCH: u16 = 150;
const REPLY_EVERY: Span = Span::from_millis(100);
/// The budgets. Spec NAT-20.
pub(super) const CHECKS_PER_MINUTE: u32 = 1_024;
pub(super) const SEARCH_BURST: u32 = 4_096;
/// The most outputs that wait for the driver: one round.
pub(super) const MAX_QUEUED_OUTPUTS: usize = MAX_CANDIDATES + SEARCH_PER_ROUND as usize;

/// An output that waits for the driver.
#[derive(Clone, Copy, Debug)]
pub(super) enum QueuedOutput {
    Check(Path, [u8; CHECK_LEN]),
    Connect(Path, PublicKey),
}

fn has_global_v6(list: &[Candidate]) -> bool {
    let global = |candidate: &Candidate| {
        matches!(
            candidate,
            Candidate::V6 {
                address: [0x20..=0x3F, ..],
                ..
            }
        )
    };
    list.iter().any(global)
}

impl Traversal<'_> {
    /// Advances the punch that is due first.
    pub(super) fn advance(&mut self, cx: &mut Context<'_>) -> Option<Need> {
        let (_, idx) = self.state.next.filter(|(due, _)| *due <= cx.now)?;
        if !self.state.outputs.is_empty() || !cx.out.has_room() {
            return None;
        }
        let punch = self.punches.get(idx)?.clone();
        let search = punch
            .theirs
            .and_then(|theirs| Search::plan(punch.ours, theirs));
        let rounds = if search.is_some() {
            ROUNDS_WITH_SEARCH
        } else {
            ROUNDS
        };
        match punch.phase {
            Phase::Unsent if !punch.waited => {
                self.punches.get_mut(idx)?.waited = true;
                let rest = Span::from_millis(PATIENCE.as_millis() - RESP_WAIT.as_millis());
                self.enter(idx, Phase::Unsent, punch.due.plus(rest));
                return (!punch.ours.answer).then_some(Need::Session(punch.peer));
            }
            Phase::Unsent | Phase::Backoff => {
                self.forget(&punch.peer);
            }
            Phase::Round(round) if round < rounds => {
                self.check_candidates(cx, &punch, round);
                if let Some(search) = search {
                    self.search(cx, &punch.ours, &search, round);
                }
                if round == SEARCH_FROM {
                    self.ask_observers(cx);
                }
                self.enter(idx, Phase::Round(round + 1), cx.now.plus(ROUND_INTERVAL));
            }
            Phase::Heard { path, end } if cx.now < end => {
                self.send(cx, &punch.ours, path);
                self.enter(idx, punch.phase, cx.now.plus(REPLY_EVERY).min(end));
            }
            Phase::Offered | Phase::Round(_) | Phase::Heard { .. } => {
                return self.fail(cx.now, idx);
            }
        }
        None
    }

    /// Checks at 0, 100 and 200 ms, then every 500 ms. Round 0 skips hairpin addresses, and IPv4 if both ends have
    /// IPv6. Spec NAT-11, NAT-12.
    fn check_candidates(&mut self, cx: &mut Context<'_>, punch: &Punch, round: u16) {
        if !(matches!(round, 5 | 10) || round.is_multiple_of(25)) {
            return;
        }
        let listed = punch.candidates.as_slice();
        let outside = punch
            .theirs
            .and_then(|theirs| theirs.outside)
            .map(SocketAddr::V4);
        let outside = outside.filter(|at| !listed.contains(&(*at).into()));
        let nat = self.status(cx);
        let router = nat.outside.filter(|_| nat.kind != NatKind::None);
        let prefer_v6 = has_global_v6(listed) && has_global_v6(cx.own.given());
        for remote in listed.iter().map(|at| SocketAddr::from(*at)).chain(outside) {
            let hairpin = router.is_some_and(|router| router.ip() == remote.ip());
            if round > 0 || !(hairpin || prefer_v6 && remote.is_ipv4()) {
                let socket = SocketId::LISTENER;
                self.send(cx, &punch.ours, Path { socket, remote });
            }
        }
    }

    /// Spec NAT-19, NAT-20.
    fn search(&mut self, cx: &mut Context<'_>, ours: &Signal, search: &Search, round: u16) {
        let Some(done) = round.checked_sub(SEARCH_FROM) else {
            return;
        };
        let first = done * SEARCH_PER_ROUND;
        for path in (first..first + SEARCH_PER_ROUND).map_while(|i| search.path(i)) {
            if self.state.search_budget.take(cx.now, CHECKS_PER_MINUTE) {
                self.queue(
                    cx,
                    QueuedOutput::Check(path, check(ours.token, dials(ours))),
                );
            }
        }
    }

    fn send(&mut self, cx: &mut Context<'_>, ours: &Signal, path: Path) {
        if self.state.check_budget.take(cx.now, CHECKS_PER_MINUTE) {
            self.queue(
                cx,
                QueuedOutput::Check(path, check(ours.token, dials(ours))),
            );
        }
    }

    /// One job stands for all queued outputs, so a round cannot crowd out messages.
    fn queue(&mut self, cx: &mut Context<'_>, output: QueuedOutput) {
        if !self.state.outputs.is_empty() || cx.out.push_local(LocalJob::Punch) {
            let _callers_made_room = self.state.outputs.push_back(output);
        }
    }

    /// The next queued output.
    pub(crate) fn prepare_output(
        &mut self,
        cx: &mut Context<'_>,
        buf: &mut [u8],
    ) -> Option<Prepared> {
        let output = self.state.outputs.pop_front()?;
        if !self.state.outputs.is_empty() {
            // The job that led here has just freed its cell.
            cx.out.push_local(LocalJob::Punch);
        }
        Some(match output {
            QueuedOutput::Check(path, bytes) => {
                *buf.first_chunk_mut()? = bytes;
                Prepared::Check(path.socket, path.remote)
            }
            QueuedOutput::Connect(path, peer) => Prepared::Connect(peer, path.socket, path.remote),
        })
    }

    /// Spec NAT-13.
    pub(crate) fn on_check(
        &mut self,
        cx: &mut Context<'_>,
        arrived: Check<'_>,
    ) -> Result<(), DropReason> {
        if self.state.outputs.is_full() || !cx.out.has_room() {
            return Err(DropReason::Backpressure);
        }
        let expected = |punch: &Punch| {
            !matches!(punch.phase, Phase::Unsent | Phase::Backoff)
                && arrived.bytes == check(punch.ours.token, !dials(&punch.ours))
        };
        let found = self.punches.iter().find(|(_, punch)| expected(punch));
        let (idx, punch) = found.ok_or(DropReason::ReachUnknown)?;
        let Check { socket, remote, .. } = arrived;
        self.use_path(cx, idx, &punch.clone(), Path { socket, remote });
        Ok(())
    }

    /// Spec NAT-14, NAT-15.
    fn use_path(&mut self, cx: &mut Context<'_>, idx: Idx, punch: &Punch, path: Path) {
        let heard = |end: Instant| Phase::Heard { path, end };
        let end = cx.now.plus(PATIENCE);
        match (punch.phase, dials(&punch.ours)) {
            (Phase::Heard { .. }, true) => {}
            (_, true) => {
                self.queue(cx, QueuedOutput::Connect(path, punch.peer));
                self.enter(idx, heard(end), end);
            }
            (Phase::Heard { end, .. }, false) => {
                self.send(cx, &punch.ours, path);
                self.enter(idx, heard(end), punch.due);
            }
            (_, false) => {
                self.send(cx, &punch.ours, path);
                self.enter(idx, heard(end), cx.now.plus(REPLY_EVERY));
            }
        }
    }
}
