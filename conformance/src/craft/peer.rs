//! Scripted peers of the node under test. The reference does their cryptography.

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use tom_core::crypto::noise::{PAYLOAD1_AT, write1};
use tom_core::crypto::{Suite, TAG_LEN, Tom1, binding_sids, hybrid_agreement};
use tom_core::identity::{Keys, PublicKey, SharedSecret, SoftKeys};
use tom_port::Port;

use super::{ack, cat, expiry, hex, nack, unhex, with};
use crate::cases::request;

/// The reference's whole reply to an `inspect` request.
pub(crate) fn reply_to(what: &str, ask: &Value) -> Value {
    let ask = with(ask.clone(), json!({ "what": what }));
    Port::default().reply(&request("inspect", &ask).into())
}

/// The reference's result for an `inspect` request that must succeed.
pub(crate) fn inspect(what: &str, ask: &Value) -> Result<Value> {
    let mut reply = reply_to(what, ask);
    ensure!(!reply["is"].is_null(), "{what} {ask} gives {reply}");
    Ok(reply["is"].take())
}

/// A request or result whose only field is `bytes`.
pub(crate) fn of(bytes: &[u8]) -> Value {
    json!({ "bytes": hex(bytes) })
}

pub(crate) fn reference_of(envelope: &[u8]) -> Result<Vec<u8>> {
    let id = unhex(&inspect("envelope", &of(envelope))?["msgId"])?;
    Ok(id.get(..8).context("a short id")?.to_vec())
}

pub(crate) fn commitment(expiry: u32, dst: &[u8], secret: &[u8]) -> Result<Vec<u8>> {
    let ask = json!({ "expiry": expiry, "dst": hex(dst), "secret": hex(secret) });
    unhex(&inspect("commit", &ask)?["commit"])
}

fn secret_of(value: &Value) -> Result<[u8; 32]> {
    Ok(unhex(value)?.as_slice().try_into()?)
}

/// The request for a SEAL, changed to offer a session under its first binding id. Spec HRD-1.
pub(crate) fn offering(mut ask: Value) -> Result<Value> {
    // The sender derives them here, since the seed of a running device is unknown.
    let keys = SoftKeys::from_seed(secret_of(&ask["seed"])?);
    let to = PublicKey::from_bytes(secret_of(&ask["to"])?);
    let to = to.ok().context("no key")?.to_x();
    let mut agreed = keys.agree(&to).ok();
    if let (Some(classical), Ok(pair_key)) = (&agreed, secret_of(&ask["pairKey"])) {
        agreed = SharedSecret::new(hybrid_agreement::<Tom1>(&pair_key, classical.as_bytes())).ok();
    }
    let agreed = agreed.context("a weak key")?;
    let (ephemeral, own) = (secret_of(&ask["ephemeral"])?, keys.public().to_x());
    // The chaining key depends on neither the prologue nor the payload.
    let mut message = [0; PAYLOAD1_AT + TAG_LEN];
    let written = write1::<Tom1>(&mut message, &[], &ephemeral, &own, &agreed, &to);
    let handshake = written.ok().context("a weak key")?.initiator;
    ask["fields"]["sid"] = hex(&binding_sids::<Tom1>(handshake.ck(), 0)[0]).into();
    Ok(ask)
}

/// The request for a RESP, changed to have the responder's first binding id.
pub(crate) fn accepting(mut ask: Value) -> Result<Value> {
    ask["fields"]["sid"] = inspect("bindingIds", &ask)?["responder"][0].take();
    Ok(ask)
}

/// The usual header fields of a request for a SEAL or a DATA.
pub(crate) fn usual_header(expiry: u32) -> Value {
    json!({ "class": 2, "trace": false, "prove": true, "expiry": expiry, "hop": 8, "attempt": 0 })
}

/// An identity. Seed and public key are in hex.
#[derive(Clone, Debug, Default)]
pub(crate) struct Peer {
    pub(crate) seed: String,
    pub(crate) pk: String,
    pub(crate) handle: Vec<u8>,
}

impl Peer {
    pub(crate) fn from_seed(seed: String) -> Result<Self> {
        let is = inspect("identity", &json!({ "seed": seed }))?;
        let pk = is["pk"].as_str().context("no key")?.to_owned();
        let handle = unhex(&is["handle"])?;
        Ok(Self { seed, pk, handle })
    }

    pub(crate) fn key(&self) -> Result<Vec<u8>> {
        unhex(&json!(self.pk))
    }

    /// Signs a label, this peer's key and a message.
    fn sign(&self, label: &[u8], message: &[u8]) -> Result<[u8; 64]> {
        let keys = SoftKeys::from_seed(unhex(&json!(self.seed))?.as_slice().try_into()?);
        Ok(keys.sign(&cat![label, self.key()?, message]).0)
    }

    /// This peer's record, with no field but the one that says that it routes over the ring.
    pub(crate) fn record(&self, unix: u32) -> Result<Vec<u8>> {
        self.record_with(unix, 0, &[5, 0])
    }

    /// The same of a computer that strangers can dial at these candidates.
    pub(crate) fn serving_record(&self, unix: u32, candidates: &[u8]) -> Result<Vec<u8>> {
        const SERVING_COMPUTER: u8 = 0x08 | 3;
        let addresses = cat![[1, u8::try_from(candidates.len())?], candidates];
        self.record_with(unix, SERVING_COMPUTER, &cat![addresses, [5, 0]])
    }

    fn record_with(&self, unix: u32, service: u8, fields: &[u8]) -> Result<Vec<u8>> {
        let len = u16::try_from(fields.len())?.to_le_bytes();
        let rest = cat![unix.to_le_bytes(), [service], len, fields];
        Ok(cat![self.key()?, rest, self.sign(b"tom-beat", &rest)?])
    }

    /// This peer's claim. Its state is one byte, repeated.
    pub(crate) fn claim(&self, day: u16, version: u32, state: u8) -> Result<Vec<u8>> {
        let head = cat![day.to_le_bytes(), version.to_le_bytes(), [state; 32]];
        Ok(cat![head, self.sign(b"tom-claim", &head)?])
    }

    /// The body of this peer's AUDIT. `rest` starts with `time`.
    pub(crate) fn order(&self, rest: &[u8]) -> Result<Vec<u8>> {
        Ok(cat![self.sign(b"tom-audit", rest)?, self.key()?, rest])
    }

    /// The request for a SEAL from this peer that offers no session.
    pub(crate) fn seal(&self, to: &Self, ephemeral: &str, expiry: u32, content: &[u8]) -> Value {
        let ends = json!({ "seed": self.seed, "to": to.pk, "ephemeral": ephemeral });
        let mut ask = with(ends, usual_header(expiry));
        ask["fields"] = json!({
            "sid": null, "persists": false, "window": 128, "maxEnvelope": 1_200,
            "content": hex(content),
        });
        ask
    }

    /// The request to decrypt a SEAL as this peer.
    pub(crate) fn receiving(&self, seal: &[u8]) -> Value {
        json!({ "seed": self.seed, "bytes": hex(seal) })
    }

    /// Decrypts a SEAL that was sent to this peer.
    pub(crate) fn decrypt(&self, seal: Vec<u8>) -> Result<Sealed> {
        let is = inspect("open", &self.receiving(&seal))?;
        Sealed::new(seal, unhex(&is["ackSecret"])?, is["payload"].clone())
    }
}

/// A SEAL or DATA, and what is needed to answer it.
#[derive(Clone)]
pub(crate) struct Sealed {
    pub(crate) bytes: Vec<u8>,
    pub(crate) secret: Vec<u8>,
    pub(crate) reference: Vec<u8>,
    pub(crate) expiry: u32,
    /// The request that made it, or the fields that were decrypted from it.
    pub(crate) fields: Value,
}

impl Sealed {
    pub(crate) fn new(bytes: Vec<u8>, secret: Vec<u8>, fields: Value) -> Result<Self> {
        Ok(Self {
            reference: reference_of(&bytes)?,
            expiry: expiry(&bytes)?,
            bytes,
            secret,
            fields,
        })
    }

    /// Has the reference make a `seal` or a `data`.
    pub(crate) fn make(what: &str, ask: Value) -> Result<Self> {
        let is = inspect(what, &ask)?;
        Self::new(unhex(&is["bytes"])?, unhex(&is["ackSecret"])?, ask)
    }

    pub(crate) fn ack(&self) -> Vec<u8> {
        ack(self.expiry, &self.reference, &self.secret)
    }

    pub(crate) fn nack(&self, code: u8) -> Vec<u8> {
        nack(self.expiry, &self.reference, code)
    }

    /// The request to read a RESP as the sender of this SEAL.
    pub(crate) fn answered_by(&self, resp: &[u8]) -> Value {
        let ask = &self.fields;
        json!({
            "seed": ask["seed"], "to": ask["to"], "ephemeral": ask["ephemeral"],
            "seal": hex(&self.bytes), "bytes": hex(resp),
        })
    }
}

/// A peer's end of a session with the node.
pub(crate) struct Session {
    keys: Value,
    /// The direction in which the peer sends: 0 if it is the initiator.
    dir: usize,
    /// The node's id for the session.
    pub(crate) sid: Value,
}

impl Session {
    /// The session that a peer's SEAL and the node's RESP start.
    pub(crate) fn initiated(seal: &Sealed, resp: &[u8]) -> Result<Self> {
        let keys = inspect("answered", &seal.answered_by(resp))?;
        let sid = keys["payload"]["sid"].clone();
        Ok(Self { keys, dir: 0, sid })
    }

    /// The session that the node's SEAL starts, given the result of `answer`.
    pub(crate) fn responded(seal: &Sealed, keys: Value) -> Self {
        let sid = seal.fields["sid"].clone();
        Self { keys, dir: 1, sid }
    }

    fn direction(&self, dir: usize, to: &Peer) -> Value {
        let key = &self.keys[["kI2r", "kR2i"][dir]];
        let root = &self.keys["ackRoot"];
        json!({ "key": key, "ackRoot": root, "dir": dir, "to": to.pk, "bound": true })
    }

    /// The request for the peer's DATA with the counter `n`.
    pub(crate) fn ask_data(&self, to: &Peer, n: u32, content: &[u8], expiry: u32) -> Value {
        let ask = with(self.direction(self.dir, to), usual_header(expiry));
        with(
            ask,
            json!({ "n": n, "sid": self.sid, "content": hex(content) }),
        )
    }

    /// A secret for the node's DATA with the counter `n` that does not depend on its content.
    pub(crate) fn unbound_secret(&self, n: u32) -> Result<Vec<u8>> {
        let (root, dir) = (secret_of(&self.keys["ackRoot"])?, u8::from(self.dir == 0));
        Ok(Tom1::hmac(&root, &[&[dir], &n.to_le_bytes()])[..16].to_vec())
    }

    /// Decrypts a DATA from the node. `top` is the highest counter that the peer has seen.
    pub(crate) fn decrypt(&self, to: &Peer, data: Vec<u8>, top: Option<u32>) -> Result<Sealed> {
        let body = json!({ "top": top, "bytes": hex(&data) });
        let is = inspect("openData", &with(self.direction(1 - self.dir, to), body))?;
        Sealed::new(data, unhex(&is["ackSecret"])?, is)
    }
}
