//! What scripted peers send to the node, and what they read from it.

use anyhow::{Context, Result};
use serde_json::Value;

use super::script::Script;
use crate::craft::*;

/// The usual lifetime of a peer's envelope, in seconds.
const LIFE: u32 = 80_000;

impl Script {
    /// Connects a new full node.
    pub(super) fn connect(&mut self, link: u32) -> Result<Peer> {
        let peer = self.peer()?;
        self.up(link, &peer)?;
        Ok(peer)
    }

    /// Makes `N` peers, and connects the first `connected` of them over the links from 1 on.
    pub(super) fn peers<const N: usize>(&mut self, connected: u32) -> Result<[Peer; N]> {
        let peers = (0..N).map(|_| self.peer()).collect::<Result<Vec<_>>>()?;
        for (link, peer) in (1..=connected).zip(&peers) {
            self.up(link, peer)?;
        }
        peers.try_into().ok().context("too few peers")
    }

    fn expiry_in(&self, seconds: u32) -> u32 {
        UNIX + (self.now / 1_000) as u32 + seconds
    }

    /// The request for a SEAL that expires in `life` seconds.
    pub(super) fn ask_seal(&mut self, from: &Peer, to: &Peer, content: &[u8], life: u32) -> Value {
        let mut ask = from.seal(to, &self.hex(32), self.expiry_in(life), content);
        ask["fields"]["maxEnvelope"] = 65_535.into();
        ask
    }

    /// Makes a SEAL to the node. With a `sid` it offers a session.
    pub(super) fn seal(
        &mut self,
        from: &Peer,
        content: &[u8],
        sid: Option<[u8; 4]>,
    ) -> Result<Sealed> {
        let mut ask = self.ask_seal(from, &self.me.clone(), content, LIFE);
        ask["fields"]["sid"] = sid.map(|sid| hex(&sid)).into();
        Sealed::make("seal", ask)
    }

    pub(super) fn seal_arrives(
        &mut self,
        link: u32,
        from: &Peer,
        content: &[u8],
        sid: Option<[u8; 4]>,
    ) -> Result<Sealed> {
        let seal = self.seal(from, content, sid)?;
        self.arrives(link, &seal.bytes).map(|()| seal)
    }

    /// The session that the node accepted with a RESP in the last step.
    pub(super) fn answered(&self, link: u32, seal: &Sealed) -> Result<Session> {
        Session::initiated(seal, &self.sent(link, RESP).pop().context("no RESP")?)
    }

    /// A peer starts a session with the node.
    pub(super) fn session(&mut self, link: u32, peer: &Peer) -> Result<Session> {
        let sid = self.array();
        let seal = self.seal_arrives(link, peer, &[0x01, 1], Some(sid))?;
        self.answered(link, &seal)
    }

    /// A peer starts a session and confirms it with a first DATA.
    pub(super) fn confirmed_session(&mut self, link: u32, peer: &Peer) -> Result<Session> {
        let session = self.session(link, peer)?;
        self.data_arrives(link, &session, 0, &[0x01, 3])?;
        Ok(session)
    }

    /// Makes a DATA to the node.
    pub(super) fn data(&self, session: &Session, n: u32, content: &[u8]) -> Result<Vec<u8>> {
        session.data(&self.me, n, content, self.expiry_in(LIFE))
    }

    pub(super) fn data_arrives(
        &mut self,
        link: u32,
        session: &Session,
        n: u32,
        content: &[u8],
    ) -> Result<Vec<u8>> {
        let data = self.data(session, n, content)?;
        self.arrives(link, &data).map(|()| data)
    }

    /// Makes a DATA of `len` bytes for another node. Nobody can decrypt it, but its proof is valid.
    pub(super) fn foreign(&mut self, to: &Peer, len: usize) -> Result<Sealed> {
        let (expiry, secret) = (self.expiry_in(LIFE), self.bytes(16));
        let head = header(DATA, P | 0x20, 5, expiry, &to.handle);
        let commit = commitment(expiry, &to.handle, &secret)?;
        let bytes = cat![head, self.bytes(6), commit, self.bytes(len - 29)];
        Sealed::new(bytes, secret, Value::Null)
    }

    /// A DATA for another node arrives.
    pub(super) fn copy_arrives(&mut self, link: u32, to: &Peer, len: usize) -> Result<Sealed> {
        let copy = self.foreign(to, len)?;
        self.arrives(link, &copy.bytes).map(|()| copy)
    }

    /// The DATA that left in the last step, decrypted by its recipient.
    pub(super) fn sent_data(&self, link: u32, session: &Session, to: &Peer) -> Result<Sealed> {
        session.decrypt(to, self.sent(link, DATA).pop().context("no DATA")?, None)
    }
}
