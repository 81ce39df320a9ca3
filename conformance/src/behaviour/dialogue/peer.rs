//! A scripted peer. By itself it only decrypts, answers handshakes and PINGs, and proves.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::{ASKS, MARK, ORIG, PAD};
use crate::behaviour::{Node, check, require};
use crate::craft::*;

/// The life of a peer's envelopes, in seconds.
const LIFETIME: u32 = 3_600;

/// A SEAL or DATA of the node, decrypted.
#[derive(Clone)]
pub(super) struct Heard {
    pub(super) at: u64,
    pub(super) sealed: Sealed,
    /// The envelope's fields.
    pub(super) head: Value,
    /// The pair key of its handshake.
    pub(super) key: Option<Value>,
    pub(super) what: u8,
    pub(super) is_marked: bool,
    pub(super) orig: Option<Vec<u8>>,
    pub(super) body: Vec<u8>,
}

impl Heard {
    pub(super) fn is_pad(&self, label: &[u8]) -> bool {
        self.what == PAD && self.body.starts_with(label)
    }

    pub(super) fn is_question(&self) -> bool {
        self.is_pad(b"kem?") || self.is_pad(b"kem!")
    }

    pub(super) fn in_session(&self) -> bool {
        self.head["kind"] == "DATA"
    }

    pub(super) fn offers_session(&self) -> bool {
        !self.sealed.fields["sid"].is_null()
    }

    /// The message's id. Spec CNT-6.
    pub(super) fn id(&self) -> &[u8] {
        self.orig.as_ref().unwrap_or(&self.sealed.reference)
    }
}

struct OwnSession {
    session: Session,
    own_sid: Value,
    key: Option<Value>,
    next: u32,
    top: Option<u32>,
}

pub(super) struct ScriptedPeer {
    number: usize,
    pub(super) identity: Peer,
    pub(super) ip: String,
    pub(super) features: u32,
    pub(super) forwards: bool,
    pub(super) link: u32,
    /// The longest envelope that it takes in a session.
    pub(super) max_envelope: u16,
    /// The receiving window that it announces.
    pub(super) window: u16,
    pub(super) proves: fn(&Heard) -> bool,
    /// Whether its RESPs reach the node.
    pub(super) responds: bool,
    pub(super) answers_pings: bool,
    /// Whether the node has closed a link to it.
    pub(super) was_closed: bool,
    pub(super) heard: Vec<Heard>,
    /// The type and body of each frame that is not an envelope for this peer.
    pub(super) frames: Vec<(u8, Vec<u8>)>,
    pub(super) proofs: BTreeSet<Vec<u8>>,
    /// This and the RESPs of both ends go by `ref`.
    pub(super) nacks: BTreeMap<Vec<u8>, u8>,
    pub(super) resps: BTreeMap<Vec<u8>, Vec<u8>>,
    /// Datagrams for the node.
    pub(super) answers: Vec<Vec<u8>>,
    /// The newest first.
    pair_keys: Vec<Value>,
    /// SEALs under a key that it does not have yet.
    pub(super) unread: Vec<Vec<u8>>,
    sessions: Vec<OwnSession>,
}

impl ScriptedPeer {
    pub(super) fn new(number: usize, identity: Peer, ip: &str, features: u32) -> Self {
        Self {
            number,
            identity,
            ip: ip.to_owned(),
            features,
            forwards: features != 0,
            link: 0,
            max_envelope: u16::MAX,
            window: 1_024,
            proves: |heard| !heard.is_question(),
            responds: true,
            answers_pings: true,
            was_closed: false,
            heard: Vec::new(),
            frames: Vec::new(),
            proofs: BTreeSet::new(),
            nacks: BTreeMap::new(),
            resps: BTreeMap::new(),
            answers: Vec::new(),
            pair_keys: Vec::new(),
            unread: Vec::new(),
            sessions: Vec::new(),
        }
    }

    pub(super) fn seal(
        &self,
        node: &mut Node,
        content: &[u8],
        key: Option<&Value>,
        offers_session: bool,
    ) -> Result<Sealed> {
        node.note(&format!(
            "peer {} makes SEAL {}",
            self.number,
            shown(content, key)
        ));
        let ephemeral = node.rng.hex(32);
        let mut ask =
            self.identity
                .seal(&node.identity, &ephemeral, node.unix() + LIFETIME, content);
        ask["pairKey"] = json!(key);
        if offers_session {
            ask["fields"] = with(ask["fields"].take(), self.session_terms());
            ask = offering(ask)?;
        }
        Sealed::make("seal", ask)
    }

    /// A secret for a DATA of the node that does not depend on its content.
    pub(super) fn unbound_secret(&self, heard: &Heard) -> Result<Vec<u8>> {
        let own = self
            .sessions
            .iter()
            .find(|it| it.own_sid == heard.head["sid"]);
        let session = &own.context("no session")?.session;
        let n = heard.sealed.fields["n"].as_u64().context("no counter")?;
        session.unbound_secret(n.try_into()?)
    }

    pub(super) fn data(&mut self, node: &mut Node, content: &[u8]) -> Result<Sealed> {
        let own = require("SES-5", self.sessions.last_mut(), "a session")?;
        node.note(&format!(
            "peer {} makes DATA {}",
            self.number,
            shown(content, own.key.as_ref())
        ));
        let ask = own
            .session
            .ask_data(&node.identity, own.next, content, node.unix() + LIFETIME);
        own.next += 1;
        Sealed::make("data", ask)
    }

    pub(super) fn complete_handshake(&mut self, seal: &Sealed) -> Result<()> {
        let resp = require("HRD-11", self.resps.get(&seal.reference), "a RESP")?;
        self.add_session(
            Session::initiated(seal, resp)?,
            &seal.fields["fields"],
            None,
        );
        Ok(())
    }

    fn session_terms(&self) -> Value {
        json!({ "persists": true, "window": self.window, "maxEnvelope": self.max_envelope })
    }

    fn add_session(&mut self, session: Session, terms: &Value, key: Option<Value>) {
        let own_sid = terms["sid"].clone();
        self.sessions.push(OwnSession {
            session,
            own_sid,
            key,
            next: 0,
            top: None,
        });
    }

    pub(super) fn learn_key(&mut self, node: &mut Node, key: &Value) -> Result<()> {
        self.pair_keys.insert(0, key.clone());
        for seal in std::mem::take(&mut self.unread) {
            self.receive(node, &framed(&seal))?;
        }
        Ok(())
    }

    pub(super) fn receive(&mut self, node: &mut Node, datagram: &[u8]) -> Result<()> {
        for (ftype, body) in split_frames(datagram) {
            let envelope = (SEAL..=NACK).find_map(|kind| unframed(body, kind));
            match (ftype, envelope, body) {
                (ENVELOPE, Some(envelope), _) => self.on_envelope(node, envelope)?,
                (PING, _, [nonce @ .., 0]) if self.answers_pings => {
                    self.answers.push(frame(PING, &cat![nonce, [1]]))
                }
                _ => self.frames.push((ftype, body.to_vec())),
            }
        }
        Ok(())
    }

    fn on_envelope(&mut self, node: &mut Node, envelope: Vec<u8>) -> Result<()> {
        let head = inspect("envelope", &of(&envelope))?;
        match envelope[0] & 15 {
            ACK => {
                let proofs = head["proofs"].as_array().into_iter().flatten();
                self.proofs
                    .extend(proofs.flat_map(|it| unhex(&it["secret"])));
            }
            NACK => {
                node.note(&format!("peer {} gets NACK {}", self.number, head["code"]));
                let (code, arg) = (envelope[NACK_CODE_AT], &envelope[NACK_CODE_AT + 1..]);
                let is_right = matches!(code, NO_KEY | NACK_TOO_BIG) || arg == [0; 4];
                check("ENV-18", is_right, "`arg` 0 with FULL and NO_ROUTE")?;
                self.nacks.insert(unhex(&head["ref"])?, code);
            }
            RESP => _ = self.resps.insert(unhex(&head["ref"])?, envelope),
            SEAL => self.on_seal(node, envelope, head)?,
            _ => self.on_data(node, envelope, head)?,
        }
        Ok(())
    }

    fn on_seal(&mut self, node: &mut Node, seal: Vec<u8>, head: Value) -> Result<()> {
        let mut ask = self.identity.receiving(&seal);
        ask["pairKeys"] = json!(self.pair_keys);
        let Ok(opened) = inspect("open", &ask) else {
            self.unread.push(seal);
            return Ok(());
        };
        let key = opened["under"]
            .as_u64()
            .map(|at| self.pair_keys[at as usize].clone());
        let secret = unhex(&opened["ackSecret"]).unwrap_or_default();
        let sealed = Sealed::new(seal, secret, opened["payload"].clone())?;
        if !sealed.fields["sid"].is_null() && !self.resps.contains_key(&sealed.reference) {
            ask["fields"] = self.session_terms();
            ask = accepting(ask)?;
            ask["ephemeral"] = node.rng.hex(32).into();
            let keys = inspect("answer", &ask)?;
            self.resps
                .insert(sealed.reference.clone(), unhex(&keys["bytes"])?);
            self.add_session(
                Session::responded(&sealed, keys),
                &ask["fields"],
                key.clone(),
            );
        }
        if let Some(resp) = self.resps.get(&sealed.reference).filter(|_| self.responds) {
            self.answers.push(framed(resp));
        }
        self.on_content(node, sealed, head, key)
    }

    fn on_data(&mut self, node: &mut Node, data: Vec<u8>, head: Value) -> Result<()> {
        let Some(own) = self
            .sessions
            .iter_mut()
            .find(|it| it.own_sid == head["sid"])
        else {
            self.frames.push((ENVELOPE, data));
            return Ok(());
        };
        let sealed = own.session.decrypt(&self.identity, data, own.top)?;
        own.top = own.top.max(sealed.fields["n"].as_u64().map(|n| n as u32));
        let key = own.key.clone();
        self.on_content(node, sealed, head, key)
    }

    fn on_content(
        &mut self,
        node: &mut Node,
        sealed: Sealed,
        head: Value,
        key: Option<Value>,
    ) -> Result<()> {
        let content = unhex(&sealed.fields["content"])?;
        let kind = head["kind"].as_str().unwrap_or_default();
        node.note(&format!(
            "peer {} gets {kind} {}",
            self.number,
            shown(&content, key.as_ref())
        ));
        let (&flags, rest) = content.split_first().context("an empty content")?;
        let has_orig = flags & ORIG != 0;
        let (orig, body) = rest
            .split_at_checked(if has_orig { 8 } else { 0 })
            .context("a short content")?;
        let heard = Heard {
            at: node.now,
            sealed,
            head,
            key,
            what: flags & !(ASKS | ORIG | MARK),
            is_marked: flags & MARK != 0,
            orig: has_orig.then(|| orig.to_vec()),
            body: body.to_vec(),
        };
        if flags & ASKS != 0 && (self.proves)(&heard) {
            self.answers.push(framed(&heard.sealed.ack()));
        }
        self.heard.push(heard);
        Ok(())
    }
}

/// The start of a content, in hex and as text.
fn shown(content: &[u8], key: Option<&Value>) -> String {
    let start = &content[..content.len().min(34)];
    let letter = |byte: &u8| {
        if byte.is_ascii_graphic() {
            char::from(*byte)
        } else {
            '.'
        }
    };
    let text: String = start.iter().take(16).map(letter).collect();
    let protection = if key.is_some() { "(hybrid) " } else { "" };
    format!("{protection}{} |{text}|", hex(start))
}
