//! How a probe gets its sessions, and how it leaves.

use anyhow::{Context, Result, ensure};

use super::{LONG_FRAMES, Probe};
use crate::craft::{HELLO, Peer};
use crate::device::clock::{SECOND, now, unix_ms};
use crate::device::handshake::{DeviceInit, INIT, OwnInit, is_cookie_for, is_resp_to, stamped};
use crate::device::session::{PER_KEY, Session, WORN};
use crate::device::target::Target;

/// Spec NLK-48.
pub(crate) const CLOSED: [u8; 2] = [0, 4];

impl<'a> Probe<'a> {
    /// A new link over UDP, on which both ends have sent HELLO.
    pub(crate) fn linked(target: &'a Target, me: Peer) -> Result<Self> {
        let mut probe = Self::new(target, me, target.wire()?);
        if let Err(error) = probe.handshake() {
            // The device's own dial may have won. Spec NLK-20.
            let init = probe.inits().pop().ok_or(error)?;
            probe.accept(&init)?;
            probe.sessions.clear();
            probe.handshake()?;
        }
        // Soon after a session that it started, a device may take this one for crossed, and keep its link.
        if probe
            .watch(SECOND, |it| it.bodies(HELLO).next().map(drop))?
            .is_none()
        {
            probe.sessions.clear();
            probe.handshake()?;
        }
        probe.greet(LONG_FRAMES)?;
        probe.packets.clear();
        Ok(probe)
    }

    pub(crate) fn init(&self) -> Result<OwnInit> {
        self.init_with(0, unix_ms())
    }

    pub(crate) fn init_with(&self, reserved_flags: u8, t_ms: u64) -> Result<OwnInit> {
        OwnInit::new(&self.me, &self.target.device, reserved_flags, t_ms)
    }

    pub(crate) fn packet(&self, fits: impl Fn(&[u8]) -> bool) -> Option<Vec<u8>> {
        self.packets.iter().find(|packet| fits(packet)).cloned()
    }

    /// Repeats an INIT until it is answered, since a small device reads only one in a second.
    pub(crate) fn resp_to(&mut self, init: &[u8]) -> Result<Vec<u8>> {
        let until = now() + self.target.options.patience;
        let is_resp = |packet: &[u8]| is_resp_to(init, packet);
        let is_cookie = |packet: &[u8]| is_cookie_for(init, packet);
        loop {
            self.packets.retain(|packet| !is_cookie(packet));
            self.knock(init)?;
            self.watch(SECOND, |it| {
                it.packet(|packet| is_resp(packet) || is_cookie(packet))
            })?;
            if let Some(cookie) = self.packet(is_cookie) {
                self.knock(&stamped(init, &cookie)?)?;
                self.watch(SECOND, |it| it.packet(is_resp))?;
            }
            if let Some(resp) = self.packet(is_resp) {
                return Ok(resp);
            }
            ensure!(now() < until, "no RESP to a valid INIT");
        }
    }

    fn knock(&mut self, init: &[u8]) -> Result<()> {
        self.knocks += 1;
        self.wire.send(init)
    }

    /// A session that the device has answered, and that is not yet confirmed.
    pub(crate) fn offer(&mut self, init: OwnInit) -> Result<Session> {
        let resp = self.resp_to(&init.packet)?;
        init.finish(&self.me, &resp)
    }

    pub(crate) fn confirm(&mut self, session: Session) -> Result<()> {
        self.datagrams.clear();
        self.sessions.push(session);
        self.send(&[])?;
        self.wait("answer to the first DATA (NLK-42)", |it| {
            it.latest().next().map(drop)
        })
    }

    pub(crate) fn handshake(&mut self) -> Result<()> {
        let session = self.offer(self.init()?)?;
        self.confirm(session)
    }

    /// The datagrams of the last session.
    pub(crate) fn latest(&self) -> impl Iterator<Item = &[u8]> {
        let own = self
            .datagrams
            .iter()
            .filter(|(at, _)| at + 1 == self.sessions.len());
        own.map(|(_, datagram)| datagram.as_slice())
    }

    pub(crate) fn empties(&self) -> usize {
        self.latest().filter(|datagram| datagram.is_empty()).count()
    }

    /// A round trip that the link makes by itself, and so without the limit on PINGs.
    pub(crate) fn echo(&mut self) -> Result<()> {
        let before = self.empties();
        self.send(&[])?;
        self.wait("answer to an empty DATA (NLK-42)", |it| {
            (it.empties() > before).then_some(())
        })
    }

    /// Skips counters up to `n`, one key at a time. Spec NLK-16.
    pub(crate) fn skip_to(&mut self, n: u32) -> Result<()> {
        for key in 1..=n / PER_KEY {
            self.session()?.next = key * PER_KEY;
            self.echo().context("under the next key (NLK-14)")?;
        }
        Ok(())
    }

    /// The INITs that the device has sent.
    pub(crate) fn inits(&self) -> Vec<Vec<u8>> {
        let inits = self
            .packets
            .iter()
            .filter(|packet| packet.starts_with(&[INIT]));
        inits.cloned().collect()
    }

    /// Makes the device dial, and returns its INIT.
    pub(crate) fn wear_out(&mut self) -> Result<Vec<u8>> {
        self.skip_to(WORN)?;
        self.wait("INIT after the counter 917,504 (NLK-18)", |it| {
            it.inits().pop()
        })
    }

    /// Answers an INIT of the device, and waits for its first DATA.
    pub(crate) fn respond(&mut self, init: &[u8]) -> Result<()> {
        let (resp, session) = DeviceInit::read(&self.me, init)?.answer()?;
        self.sessions.push(session);
        self.wire.send(&resp)?;
        self.wait("DATA after a valid RESP (NLK-41)", |it| {
            it.latest().next().map(drop)
        })
    }

    pub(crate) fn accept(&mut self, init: &[u8]) -> Result<()> {
        self.respond(init)?;
        self.send(&[])
    }

    fn leave(&mut self) -> Result<()> {
        // Otherwise the next case's session would pass for a renewal, and bring no HELLO.
        if self.session()?.next > WORN {
            let init = self.wait("INIT", |it| it.inits().pop())?;
            self.accept(&init)?;
        }
        if self.greeting.has(LONG_FRAMES) {
            self.send(&CLOSED)?;
        }
        Ok(())
    }
}

impl Drop for Probe<'_> {
    fn drop(&mut self) {
        let _the_case_has_its_verdict = self.leave();
    }
}
