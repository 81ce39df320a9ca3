//! The tester's end of one link. It notes all that arrives, and answers nothing by itself.

mod frames;
mod linking;

use std::time::Duration;

use anyhow::{Context, Result, ensure};

use super::clock::now;
use super::session::Session;
use super::target::Target;
use super::wire::Wire;
use crate::craft::Peer;
pub(super) use frames::{Greeting, LONG_FRAMES};
pub(super) use linking::CLOSED;

/// Ends a case with a device that never stops sending.
const MOST_PACKETS: usize = 2_000;

pub(super) struct Probe<'a> {
    pub(super) target: &'a Target,
    pub(super) me: Peer,
    pub(super) wire: Wire,
    /// The tester sends in the last.
    pub(super) sessions: Vec<Session>,
    /// The packets that belong to no session.
    pub(super) packets: Vec<Vec<u8>>,
    /// Each with the place of its session.
    pub(super) datagrams: Vec<(usize, Vec<u8>)>,
    pub(super) greeting: Greeting,
    /// How many INITs the tester has sent.
    pub(super) knocks: usize,
    pings: u8,
}

impl<'a> Probe<'a> {
    pub(super) fn new(target: &'a Target, me: Peer, wire: Wire) -> Self {
        Self {
            target,
            me,
            wire,
            sessions: Vec::new(),
            packets: Vec::new(),
            datagrams: Vec::new(),
            greeting: Greeting::default(),
            knocks: 0,
            pings: 0,
        }
    }

    pub(super) fn session(&mut self) -> Result<&mut Session> {
        self.sessions.last_mut().context("no session")
    }

    pub(super) fn send(&mut self, datagram: &[u8]) -> Result<()> {
        let packet = self.session()?.seal(datagram)?;
        self.wire.send(&packet)
    }

    /// Sends under this counter, and leaves the session's own as it is.
    pub(super) fn send_at(&mut self, n: u32, datagram: &[u8]) -> Result<()> {
        let packet = self.session()?.seal_at(n, datagram)?;
        self.wire.send(&packet)
    }

    /// Returns whether a packet came.
    fn receive(&mut self) -> Result<bool> {
        let Some(packet) = self.wire.receive()? else {
            return Ok(false);
        };
        let count = self.packets.len() + self.datagrams.len();
        ensure!(
            count < MOST_PACKETS,
            "it has sent {count} packets in one case"
        );
        match self
            .sessions
            .iter()
            .position(|session| session.owns(&packet))
        {
            Some(at) => {
                let datagram = self.sessions[at].open(&packet)?;
                self.datagrams.push((at, datagram));
            }
            None => self.packets.push(packet),
        }
        Ok(true)
    }

    /// Receives until `find` has a result, or the time is over.
    pub(super) fn watch<T>(
        &mut self,
        time: Duration,
        find: impl Fn(&Self) -> Option<T>,
    ) -> Result<Option<T>> {
        let until = now() + time;
        let mut found = find(self);
        while found.is_none() {
            // If the tester was held up, what has come meanwhile still counts.
            let is_late = now() >= until;
            if self.receive()? {
                found = find(self);
            } else if is_late {
                break;
            }
        }
        Ok(found)
    }

    pub(super) fn idle(&mut self, time: Duration) -> Result<()> {
        self.watch(time, |_| None::<()>).map(drop)
    }

    /// Waits for what the device owes after the time `due`.
    pub(super) fn wait_for<T>(
        &mut self,
        what: &str,
        due: Duration,
        find: impl Fn(&Self) -> Option<T>,
    ) -> Result<T> {
        let time = due + self.target.options.patience;
        let found = self.watch(time, find)?;
        found.with_context(|| format!("no {what} within {time:?}"))
    }

    /// Waits for what the device owes now.
    pub(super) fn wait<T>(&mut self, what: &str, find: impl Fn(&Self) -> Option<T>) -> Result<T> {
        self.wait_for(what, Duration::ZERO, find)
    }
}
