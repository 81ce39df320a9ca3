//! A scripted peer that has a session with the node.

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};

use super::{PAD, PAD_WITH_ACK, SECOND, arrive_together, nacks};
use crate::craft::*;
use crate::record::script::Script;

/// The counters that share a key.
pub(super) const EPOCH: u32 = 64;
/// How many DATA with a PAD fit in a datagram of 1,200 bytes.
const PER_DATAGRAM: usize = 23;

/// The node's part in a handshake.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Initiator,
    Responder,
}

/// How a session comes about.
#[derive(Clone, Copy)]
pub(super) struct Terms {
    pub(super) role: Role,
    /// The window that the peer announces.
    pub(super) window: u32,
    /// The binding id that the peer uses as its sid, if it is hardened.
    pub(super) binding_id: Option<usize>,
}

impl Terms {
    pub(super) const INITIATOR: Self = Self {
        role: Role::Initiator,
        window: 128,
        binding_id: None,
    };
    pub(super) const RESPONDER: Self = Self {
        role: Role::Responder,
        ..Self::INITIATOR
    };

    /// The fields of the peer's handshake message. `seal` is message 1, with any sid.
    fn fields(self, script: &mut Script, recipient: &Peer, seal: &Sealed) -> Result<Value> {
        let Some(number) = self.binding_id else {
            return Ok(json!({ "window": self.window, "sid": script.hex(4) }));
        };
        let ids = inspect("bindingIds", &recipient.receiving(&seal.bytes))?;
        let sid = match self.role {
            Role::Initiator => &ids["responder"][number],
            Role::Responder => &ids["initiator"][number],
        };
        Ok(json!({ "window": self.window, "sid": sid }))
    }
}

/// The peer, the link that its envelopes take, and the session.
pub(super) struct Partner {
    pub(super) peer: Peer,
    pub(super) link: u32,
    pub(super) session: Session,
    /// The counter of the node's next DATA.
    pub(super) next: u32,
}

impl Partner {
    /// Connects a new peer over link 1, and starts a session.
    pub(super) fn connect(script: &mut Script, terms: Terms) -> Result<Self> {
        let peer = script.connect(1)?;
        Self::meet(script, 1, &peer, terms)
    }

    /// Starts a session. The peer then spends its counter 0, which confirms the session.
    pub(super) fn meet(script: &mut Script, link: u32, peer: &Peer, terms: Terms) -> Result<Self> {
        let session = match terms.role {
            Role::Initiator => {
                let seal = script.send_seal(link, peer, b"hello")?;
                let fields = terms.fields(script, peer, &seal)?;
                let (resp, session) = peer.respond_with(script, &seal, fields)?;
                arrive_together(script, link, &[&resp, &seal.ack()])?;
                ensure!(script.has("session") && script.says("delivered"));
                session
            }
            Role::Responder => {
                let node = script.me.clone();
                let draft = script.seal(peer, PAD, None)?;
                let fields = terms.fields(script, &node, &draft)?;
                let mut ask = draft.fields;
                ask["fields"] = with(ask["fields"].take(), fields);
                let seal = Sealed::make("seal", ask)?;
                script.arrives(link, &seal.bytes)?;
                script.answered(link, &seal)?
            }
        };
        let session = if terms.binding_id.is_some() {
            session.bound()
        } else {
            session
        };
        let partner = Self::new(peer, link, session);
        partner.fill(script, [0])?;
        Ok(partner)
    }

    pub(super) fn new(peer: &Peer, link: u32, session: Session) -> Self {
        Self {
            peer: peer.clone(),
            link,
            session,
            next: 0,
        }
    }

    /// The peer answers the node's SEAL with a RESP.
    pub(super) fn answer(
        script: &mut Script,
        link: u32,
        peer: &Peer,
        seal: &Sealed,
    ) -> Result<Self> {
        let (resp, session) = peer.respond(script, seal, 1_200)?;
        script.arrives(link, &resp)?;
        ensure!(script.has("session"), "the RESP was not used");
        Ok(Self::new(peer, link, session))
    }

    /// Decrypts a DATA of the node, which must have the next counter.
    pub(super) fn decrypt(&mut self, data: Vec<u8>) -> Result<Sealed> {
        let data = self.session.decrypt(&self.peer, data, Some(self.next))?;
        ensure!(
            data.fields["n"] == self.next,
            "{} and not {}",
            data.fields["n"],
            self.next
        );
        self.next += 1;
        Ok(data)
    }

    /// The DATA that left in the last step.
    pub(super) fn sent(&mut self, script: &Script) -> Result<Sealed> {
        self.decrypt(script.sent(self.link, DATA).pop().context("no DATA")?)
    }

    /// The node sends a message, which must leave in this session.
    pub(super) fn send(&mut self, script: &mut Script, payload: &[u8]) -> Result<Sealed> {
        script.send(&self.peer, payload)?;
        self.sent(script)
    }

    pub(super) fn prove(&self, script: &mut Script, envelope: &Sealed) -> Result<()> {
        script.arrives(self.link, &envelope.ack())?;
        ensure!(script.says("delivered"), "the proof did not count");
        Ok(())
    }

    /// The node sends a message in this session, and the peer proves it.
    pub(super) fn exchange(&mut self, script: &mut Script) -> Result<()> {
        let data = self.send(script, b"x")?;
        self.prove(script, &data)
    }

    /// The node spends its counters below `n` on messages that expire one by one, so a small outbox
    /// is enough. `SKEW` must be one second.
    pub(super) fn skip_to(&mut self, script: &mut Script, n: u32) -> Result<()> {
        if n > self.next {
            let short_lived = input::send(&self.peer.pk, &[], Some(SECOND));
            script.repeat(short_lived, n - self.next, 3 * SECOND)?;
            self.next = n;
        }
        Ok(())
    }

    /// Makes the peer's DATA.
    pub(super) fn data(&self, script: &Script, n: u32, content: &[u8]) -> Result<Sealed> {
        let expiry = unix_at(script.now) + 3_600;
        Sealed::make(
            "data",
            self.session.ask_data(&script.me, n, content, expiry),
        )
    }

    /// The peer's DATA arrives.
    pub(super) fn writes(&self, script: &mut Script, n: u32, content: &[u8]) -> Result<Sealed> {
        let data = self.data(script, n, content)?;
        script.arrives(self.link, &data.bytes)?;
        Ok(data)
    }

    /// The peer's counter `n` arrives, and is proven.
    pub(super) fn is_accepted(&self, script: &mut Script, n: u32) -> Result<Sealed> {
        let data = self.writes(script, n, PAD_WITH_ACK)?;
        ensure!(
            script.drops.is_empty() && script.proves(self.link, &data),
            "n = {n}"
        );
        Ok(data)
    }

    /// The peer's counter `n` arrives, and is answered with NO_KEY.
    pub(super) fn is_refused(&self, script: &mut Script, n: u32, drop: u8) -> Result<()> {
        self.writes(script, n, PAD_WITH_ACK)?;
        ensure!(
            script.drops == [drop] && nacks(script, self.link, NO_KEY),
            "n = {n}"
        );
        Ok(())
    }

    /// A DATA arrives again, and is proven again.
    pub(super) fn is_replay(&self, script: &mut Script, data: &Sealed) -> Result<()> {
        script.arrives(self.link, &attempt(&data.bytes, 1))?;
        let n = &data.fields["n"];
        ensure!(
            script.drops == [REPLAY] && script.proves(self.link, data),
            "n = {n}"
        );
        Ok(())
    }

    /// These counters of the peer arrive in as few datagrams as possible, and ask for no ACK.
    pub(super) fn fill(
        &self,
        script: &mut Script,
        counters: impl IntoIterator<Item = u32>,
    ) -> Result<()> {
        for some in Vec::from_iter(counters).chunks(PER_DATAGRAM) {
            let mut datagram = Vec::new();
            for n in some {
                datagram.extend(framed(&self.data(script, *n, PAD)?.bytes));
            }
            script.datagram(self.link, &datagram)?;
            ensure!(script.drops.is_empty(), "among {some:?}");
        }
        Ok(())
    }
}
