//! The handshake's packets at both ends. Spec: link-noise, "Handshake".

use anyhow::{Context, Result, ensure};
use snow::{Builder, HandshakeState};

use super::crypto::{random, stamp_bits, with_mac, x_public, x_secret};
use super::session::Session;
use crate::craft::{Peer, cat};

pub(super) const INIT: u8 = 0xA1;
pub(super) const LINK_RESP: u8 = 0xA2;
pub(super) const COOKIE: u8 = 0xA4;
pub(super) const INIT2: u8 = 0xA5;
pub(super) const INIT_LEN: usize = 117;
pub(super) const INIT_MAC_AT: usize = 109;
pub(super) const RESP_MAC_AT: usize = 57;
pub(super) const HARDEST: u8 = 20;
const PATTERN: &str = "Noise_IK_25519_ChaChaPoly_SHA256";

fn prologue(sid: &[u8], responder: &Peer) -> Result<Vec<u8>> {
    Ok(cat![b"ToM1-link", sid, responder.key()?])
}

fn write(noise: &mut HandshakeState, payload: &[u8]) -> Result<Vec<u8>> {
    let mut message = [0; 2 * INIT_LEN];
    let len = noise.write_message(payload, &mut message)?;
    Ok(message[..len].to_vec())
}

pub(super) fn sign_bit(peer: &Peer) -> Result<u8> {
    Ok(peer.key()?[31] >> 7)
}

pub(super) fn sid_of(init: &[u8]) -> &[u8] {
    init.get(1..5).unwrap_or_default()
}

pub(super) fn is_resp_to(init: &[u8], packet: &[u8]) -> bool {
    packet.starts_with(&[LINK_RESP]) && packet.get(5..9) == Some(sid_of(init))
}

pub(super) fn is_cookie_for(init: &[u8], packet: &[u8]) -> bool {
    packet.len() == 22 && packet.starts_with(&cat![[COOKIE], sid_of(init)])
}

/// The INIT2 that a COOKIE asks for.
pub(super) fn stamped(init: &[u8], packet: &[u8]) -> Result<Vec<u8>> {
    let (cookie, difficulty) = (&packet[5..21], packet[21]);
    ensure!(
        difficulty <= HARDEST,
        "a COOKIE asks for {difficulty} bits (NLK-9)"
    );
    let mac1 = &init[INIT_MAC_AT..INIT_LEN];
    let mut stamps = (0..u64::MAX).map(u64::to_le_bytes);
    let stamp = stamps.find(|stamp| stamp_bits(cookie, mac1, stamp) >= difficulty.into());
    Ok(cat![
        [INIT2],
        init[1..INIT_LEN],
        cookie,
        stamp.context("no stamp")?
    ])
}

/// A handshake that the tester starts.
pub(super) struct OwnInit {
    pub(super) packet: Vec<u8>,
    noise: HandshakeState,
}

impl OwnInit {
    pub(super) fn new(me: &Peer, device: &Peer, reserved_flags: u8, t_ms: u64) -> Result<Self> {
        let sid = random(4)?;
        let remote = x_public(device)?;
        let mut noise = Builder::new(PATTERN.parse()?)
            .prologue(&prologue(&sid, device)?)?
            .local_private_key(&x_secret(me)?)?
            .remote_public_key(&remote)?
            .build_initiator()?;
        let payload = cat![[reserved_flags | sign_bit(me)?], t_ms.to_le_bytes()[..7]];
        let message = write(&mut noise, &payload)?;
        let packet = with_mac(&cat![[INIT], sid, message], &remote)?;
        Ok(Self { packet, noise })
    }

    pub(super) fn finish(mut self, me: &Peer, resp: &[u8]) -> Result<Session> {
        ensure!(resp.len() == 65, "a RESP has {} bytes (NLK-1)", resp.len());
        let expected = with_mac(&resp[..RESP_MAC_AT], &x_public(me)?)?;
        ensure!(resp == expected, "a RESP has a wrong mac1 (NLK-6)");
        let (sid, message) = (&resp[1..5], &resp[9..RESP_MAC_AT]);
        ensure!(
            message.starts_with(sid),
            "sid_r is not the start of e (NLK-3)"
        );
        let read = self.noise.read_message(message, &mut []);
        read.context("a RESP does not authenticate (NLK-3)")?;
        Ok(Session::split(self.noise, sid_of(&self.packet), sid))
    }
}

/// A handshake that the device has started.
pub(super) struct DeviceInit {
    sid: Vec<u8>,
    pub(super) x_public: Vec<u8>,
    pub(super) flags: u8,
    pub(super) t_ms: u64,
    noise: HandshakeState,
}

impl DeviceInit {
    pub(super) fn read(me: &Peer, init: &[u8]) -> Result<Self> {
        ensure!(
            init.len() == INIT_LEN,
            "an INIT has {} bytes (NLK-1)",
            init.len()
        );
        let expected = with_mac(&init[..INIT_MAC_AT], &x_public(me)?)?;
        ensure!(init == expected, "an INIT has a wrong mac1 (NLK-6)");
        let mut noise = Builder::new(PATTERN.parse()?)
            .prologue(&prologue(sid_of(init), me)?)?
            .local_private_key(&x_secret(me)?)?
            .build_responder()?;
        let mut payload = [0; 8];
        let read = noise.read_message(&init[5..INIT_MAC_AT], &mut payload);
        read.context("an INIT does not authenticate (NLK-3)")?;
        Ok(Self {
            sid: sid_of(init).to_vec(),
            x_public: noise.get_remote_static().context("no static key")?.to_vec(),
            flags: payload[0],
            t_ms: u64::from_le_bytes(payload) >> 8,
            noise,
        })
    }

    /// A RESP, and the session that it starts.
    pub(super) fn answer(mut self) -> Result<(Vec<u8>, Session)> {
        let message = write(&mut self.noise, &[])?;
        let own_sid = &message[..4];
        let resp = with_mac(
            &cat![[LINK_RESP], own_sid, self.sid, message],
            &self.x_public,
        )?;
        Ok((resp, Session::split(self.noise, own_sid, &self.sid)))
    }
}
