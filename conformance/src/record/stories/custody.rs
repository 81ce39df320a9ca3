//! Custody and prekeys. Spec: custody, prekeys.

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};

use super::Story;
use crate::craft::*;
use crate::profile::Profile::Full;
use crate::record::peers::proof_over;
use crate::record::script::Script;

/// Settings: one neighbour is enough, and the node does not serve.
const KEEPER: &str = r#"{ "wanted": 1, "most": 3, "class": 0, "custody": 64 }"#;

/// The same with prekeys.
const FORGETS: &str = r#"{ "wanted": 1, "most": 3, "class": 0, "custody": 64, "prekeys": true }"#;

pub(super) const STORIES: &[Story] = &[
    ("kept-for-somebody-away", Full, kept),
    ("not-to-be-kept", Full, not_kept),
    ("proofs-of-nothing-kept", Full, false_proofs),
    ("kept-to-the-second", Full, to_the_second),
    ("one-neighbour-fills-its-share", Full, its_share),
    ("has-its-message-kept", Full, has_it_kept),
    ("has-a-long-message-kept", Full, has_a_letter_kept),
    ("sealed-to-a-prekey", Full, to_a_prekey),
    ("prekey-of-tomorrow", Full, of_tomorrow),
    ("opened-by-its-prekey", Full, by_its_prekey),
];

impl Script {
    /// A peer sends STORE. Returns whether the node proves that it holds the envelope.
    pub(super) fn store(&mut self, link: u32, envelope: &[u8]) -> Result<bool> {
        let nonce = self.bytes(4);
        self.datagram(link, &frame(STORE, &cat![nonce, envelope]))?;
        self.shown(link, &nonce, envelope)
    }

    /// A peer sends CHECK. Returns whether the node proves that it holds the envelope.
    pub(super) fn check(&mut self, link: u32, envelope: &[u8]) -> Result<bool> {
        let (nonce, reference) = (self.bytes(4), reference_of(envelope)?);
        self.datagram(link, &frame(CHECK, &cat![nonce, [1], reference]))?;
        self.shown(link, &nonce, envelope)
    }

    fn shown(&mut self, link: u32, nonce: &[u8], envelope: &[u8]) -> Result<bool> {
        let told = self.frames(link, STORED).pop().context("no STORED")?;
        let head = cat![nonce, reference_of(envelope)?];
        let proof = told
            .strip_prefix(head.as_slice())
            .context("of another one")?;
        if proof == [0; 8] {
            return Ok(false);
        }
        ensure!(proof == self.held(nonce, envelope)?, "another proof");
        Ok(true)
    }

    /// A holder's proof that it has an envelope.
    pub(super) fn held(&mut self, nonce: &[u8], envelope: &[u8]) -> Result<Vec<u8>> {
        let bytes = patched(envelope, 2, &[0]);
        let ask = json!({ "nonce": u32::from_le_bytes(nonce.try_into()?), "bytes": hex(&bytes) });
        unhex(&inspect("custodyProof", &ask)?["proof"])
    }

    /// A stranger's message that lives for `life` seconds.
    pub(super) fn sealed(&mut self, to: &Peer, life: u32) -> Result<Sealed> {
        let from = self.peer()?;
        Sealed::make("seal", self.ask_seal(&from, to, &[0x81, 5], life))
    }

    /// A 0-RTT message to one of the node's prekeys, with the clock `hours` ahead.
    fn seal_by(&mut self, from: &Peer, prekey: &Value, hours: u32) -> Result<Vec<u8>> {
        let life = hours * 3_600 + 80_000;
        let mut ask = self.ask_seal(from, &self.me.clone(), &[0x81, 5], life);
        ask["prekey"] = prekey.clone();
        unhex(&inspect("seal", &ask)?["bytes"])
    }

    /// Fetches the node's peer record over link 1 and returns its prekey.
    fn told_prekey(&mut self, unix: u32) -> Result<Value> {
        let me = self.me.handle.clone();
        self.datagram(1, &frame(FIND, &cat![[7, 0, 0, 0], me]))?;
        let found = self.frames(1, FOUND).pop().context("no answer")?;
        let beat = found.get(5..found.len() - 1).context("a short answer")?;
        let ask = json!({ "bytes": hex(beat), "unix": unix, "skew": 600 });
        Ok(inspect("beat", &ask)?["prekey"].clone())
    }
}

/// After its HELLO the recipient gets the envelope until it proves it. Then queries get the proof.
fn kept(script: &mut Script) -> Result<()> {
    script.cites(
        "ring.md#requests",
        &["CUS-5", "CUS-6", "CUS-7", "CUS-8", "CUS-9"],
    );
    script.take_part(KEEPER, &[ENVELOPE, STORED])?;
    script.neighbour(1)?;
    let to = script.peer()?;
    let seal = script.sealed(&to, 80_000)?;
    ensure!(script.store(1, &seal.bytes)?);
    ensure!(script.store(1, &seal.bytes)?, "it is there");
    script.wait(3_000)?;
    script.greets(2, &to)?;
    let first = script.sent(2, SEAL).pop().context("nothing for it")?;
    ensure!(first.get(2) == Some(&8) && first.get(3..) == seal.bytes.get(3..));
    script.wait(1_900)?;
    ensure!(script.sent(2, SEAL).is_empty());
    script.wait(200)?;
    let again = script.sent(2, SEAL).pop().context("it had no proof")?;
    ensure!(again.get(2) == Some(&0x18));
    script.arrives(2, &seal.ack())?;
    script.wait(4_100)?;
    ensure!(script.sent(2, SEAL).is_empty());
    ensure!(script.proves(1, &seal), "its home gets the proof");
    let check = cat![[1], seal.reference];
    for (ftype, rest) in [(CHECK, &check), (STORE, &seal.bytes)] {
        script.datagram(1, &frame(ftype, &cat![[9; 4], rest]))?;
        ensure!(script.frames(1, STORED).is_empty());
        let mut proofs = script.out.proofs.clone();
        script.wait(100)?;
        proofs.extend(script.out.proofs.clone());
        let proof = proof_over(1, &seal);
        ensure!(proofs.into_iter().eq([proof]));
    }
    Ok(())
}

/// A holder refuses DATA, envelopes without a commitment, and envelopes addressed to itself.
fn not_kept(script: &mut Script) -> Result<()> {
    script.cites("custody.md#keeping-it", &["CUS-6"]);
    script.take_part(KEEPER, &[STORED])?;
    script.neighbour(1)?;
    let [from, to] = script.peers(0)?;
    let data = script.foreign(&to, 150)?;
    ensure!(!script.store(1, &data.bytes)?);
    let own = script.seal(&from, &[0x81, 5], None)?;
    ensure!(!script.store(1, &own.bytes)?);
    let good = script.sealed(&to, 80_000)?;
    let mut bare = good.bytes.clone();
    // Without the flag the commitment is part of what is sealed.
    *bare.get_mut(1).context("a short envelope")? &= !2;
    ensure!(!script.store(1, &bare)?);
    ensure!(script.store(1, &good.bytes)?);
    ensure!(!script.check(1, &own.bytes)?);
    Ok(())
}

/// A wrong secret does not end custody, and an unrequested STORED is dropped.
fn false_proofs(script: &mut Script) -> Result<()> {
    script.cites("custody.md#keeping-it", &["CUS-5", "CUS-8"]);
    script.take_part(KEEPER, &[STORED])?;
    script.neighbour(1)?;
    let to = script.peer()?;
    let seal = script.sealed(&to, 80_000)?;
    ensure!(script.store(1, &seal.bytes)?);
    script.arrives(1, &ack(seal.expiry, &seal.reference, &[7; 16]))?;
    ensure!(script.drops == [BAD_PROOF]);
    ensure!(script.check(1, &seal.bytes)?);
    let held = script.held(&[9; 4], &seal.bytes)?;
    let told = cat![[9; 4], seal.reference, held];
    script.datagram(1, &frame(STORED, &told))?;
    ensure!(script.drops == [RECEIPT_UNKNOWN]);
    Ok(())
}

fn to_the_second(script: &mut Script) -> Result<()> {
    script.cites("custody.md#keeping-it", &["CUS-11"]);
    script.take_part(KEEPER, &[STORED])?;
    script.neighbour(1)?;
    let to = script.peer()?;
    let seal = script.sealed(&to, 100)?;
    ensure!(script.store(1, &seal.bytes)?);
    let end = START + u64::from(expiry(&seal.bytes)? - UNIX) * 1_000;
    script.wait(end - 2 - script.now)?;
    ensure!(script.check(1, &seal.bytes)?);
    script.wait(1)?;
    ensure!(!script.check(1, &seal.bytes)?, "it has ended");
    Ok(())
}

/// An eighth of the room, which is all that release 0.1 grants. The add-on `roles` asks for more.
fn its_share(script: &mut Script) -> Result<()> {
    script.cites("custody.md#keeping-it", &["CUS-10"]);
    script.take_part(KEEPER, &[STORED])?;
    script.neighbour(1)?;
    for number in 1..=8 {
        let to = script.peer()?;
        let seal = script.sealed(&to, 80_000)?;
        ensure!(script.store(1, &seal.bytes)?, "{number}");
    }
    Ok(())
}

fn has_it_kept(script: &mut Script) -> Result<()> {
    script.cites("ring.md#requests", &["CUS-3", "CUS-4", "CUS-5"]);
    script.take_part(KEEPER, &[ROUTE, CHECK, STORE])?;
    has_kept(script, b"until you are back")
}

/// Nobody has a session with the recipient, and no relay would have to carry it.
fn has_a_letter_kept(script: &mut Script) -> Result<()> {
    script.cites("ring.md#requests", &["CUS-3", "ENV-8"]);
    script.take_part(KEEPER, &[ROUTE, CHECK, STORE])?;
    has_kept(script, &[7; 3_000])
}

/// After five seconds without a proof, the home and the nearest member get CHECK and then STORE.
fn has_kept(script: &mut Script, payload: &[u8]) -> Result<()> {
    script.home(1)?;
    // The node has published its record by then.
    script.wait(6_000)?;
    let to = script.peer()?;
    script.send(&to, payload)?;
    script.now += 4_990;
    script.datagram(1, &ping(2))?;
    ensure!(script.out.frames.is_empty());
    script.wait(110)?;
    let check = script.frames(1, CHECK).pop().context("nobody was asked")?;
    let (request, routed) = script.requested(&to.handle)?;
    ensure!(routed == frame(CHECK, &check));
    let (nonce, rest) = check.split_at_checked(4).context("a short CHECK")?;
    let reference = rest.get(1..).context("a short CHECK")?;
    script.datagram(1, &frame(STORED, &cat![nonce, reference, [0; 8]]))?;
    let store = script.frames(1, STORE).pop().context("it was not given")?;
    let envelope = store.get(4..).context("a short STORE")?.to_vec();
    ensure!(reference_of(&envelope)? == reference && envelope.len() > payload.len());
    let wrong = cat![nonce, reference, [7; 8]];
    script.datagram(1, &frame(STORED, &wrong))?;
    ensure!(script.drops == [BAD_PROOF] && !script.has("kept"));
    let held = script.held(nonce, &envelope)?;
    script.datagram(1, &frame(STORED, &cat![nonce, reference, held]))?;
    ensure!(script.has("kept"));
    let lacking = frame(STORED, &cat![nonce, reference, [0; 8]]);
    script.replies(1, &request, &lacking)?;
    let (request, routed) = script.requested(&to.handle)?;
    ensure!(routed == frame(STORE, &store));
    script.replies(1, &request, &frame(STORED, &cat![nonce, reference, held]))?;
    ensure!(script.has("kept"));
    // Its recipient proves the copy: the message is delivered.
    script.prove(1, &to, &envelope)?;
    ensure!(script.says("delivered"));
    Ok(())
}

/// A contact's prekey is used until the contact answers NO_KEY.
fn to_a_prekey(script: &mut Script) -> Result<()> {
    script.cites("prekeys.md#prekeys", &["PRE-4", "PRE-5", "PRE-6", "PRE-7"]);
    script.take_part(FORGETS, &[ENVELOPE])?;
    let to = script.peer()?;
    script.greets(1, &to)?;
    let seal = script.send_seal(1, &to, b"first")?;
    ensure!(seal.bytes.get(KID_AT) == Some(&0));
    let secret = script.bytes(32);
    let told = script.beat_with(&to, UNIX, &secret)?;
    script.datagram(1, &frame(KEEP, &told))?;
    // The first message waits for its answer; another one waits for nothing.
    script.send(&to, b"second")?;
    let seal = script.sent(1, SEAL).pop().context("no SEAL")?;
    ensure!(seal.get(KID_AT) == Some(&7));
    let ask = with(to.receiving(&seal), json!({ "prekey": hex(&secret) }));
    inspect("open", &ask)?;
    script.arrives(1, &nack(expiry(&seal)?, &reference_of(&seal)?, NO_KEY))?;
    let again = script
        .sent(1, SEAL)
        .pop()
        .context("it was not sealed again")?;
    ensure!(again.get(KID_AT) == Some(&0) && script.has("noPrekey"));
    Ok(())
}

/// A prekey that is dated after its peer record is ignored.
fn of_tomorrow(script: &mut Script) -> Result<()> {
    script.cites("prekeys.md#prekeys", &["PRE-4"]);
    script.take_part(FORGETS, &[ENVELOPE])?;
    let to = script.peer()?;
    script.greets(1, &to)?;
    let secret = script.bytes(32);
    let told = script.beat_with(&to, UNIX + 86_400, &secret)?;
    script.datagram(1, &frame(KEEP, &told))?;
    let seal = script.send_seal(1, &to, b"first")?;
    ensure!(seal.bytes.get(KID_AT) == Some(&0));
    Ok(())
}

/// The peer record has a prekey once it is durable, and a new one the next day. After two days,
/// messages to the first no longer decrypt.
fn by_its_prekey(script: &mut Script) -> Result<()> {
    script.cites(
        "ring.md#the-ring",
        &["RNG-1", "PRE-1", "PRE-2", "PRE-3", "PRE-6"],
    );
    script.take_part(FORGETS, &[ENVELOPE, FOUND])?;
    let from = script.neighbour(1)?;
    script.wait(3_000)?;
    let prekey = script.told_prekey(UNIX + 3)?;
    ensure!(prekey["kid"] == 1, "{prekey}");
    let seal = script.seal_by(&from, &prekey, 0)?;
    script.arrives(1, &seal)?;
    ensure!(script.has("deliver"));
    let other = json!({ "kid": 2, "spk": prekey["spk"] });
    let seal = script.seal_by(&from, &other, 0)?;
    script.arrives(1, &seal)?;
    ensure!(script.drops == [UNKNOWN_KID] && script.sent(1, NACK).len() == 1);
    for hours in [47, 49] {
        let unix = UNIX + hours * 3_600;
        script.input(json!({ "is": "clock", "unix": unix }))?;
        // Long enough for any other timers to run first.
        script.wait(301_000)?;
        let seal = script.seal_by(&from, &prekey, hours)?;
        script.arrives(1, &seal)?;
        let opened = hours < 48;
        ensure!(script.has("deliver") == opened && (script.drops == [UNKNOWN_KID]) != opened);
        let newest = script.told_prekey(unix)?;
        ensure!(newest["kid"] == 2, "{newest}");
    }
    Ok(())
}
