//! A message as `tom send` sends it: an engine with the default settings takes over the probe's link.

use std::time::{Duration, Instant as WallInstant};

use anyhow::{Context, Result, ensure};
use serde_json::json;
use tom_core::api::{LinkId, MessageState, Outgoing};
use tom_core::entropy::Seed;
use tom_core::identity::{PublicKey, SoftKeys};
use tom_core::time::Instant;
use tom_engine::api::Event;
use tom_engine::{Engine, Link, LinkEvent, Output, Port, Setup, TransportConfig, TransportKind};

use super::{Case, case};
use crate::craft::unhex;
use crate::device::clock::{SECOND, now};
use crate::device::crypto::random;
use crate::device::probe::Probe;
use crate::device::wire::POLL;

pub(super) const CASES: &[Case] = &[case(NAME, "CNT-4 CNT-6 CNT-7 DLV-19 HYB-4", message)];
pub(super) const NAME: &str = "engine/message";

const TEXT: &[u8] = b"a test message from tom-conformance";
const LINK: LinkId = LinkId(1);
/// What one packet carries.
const MTU: u32 = 1_200;
const LONGEST_FRAME: u32 = 1_255;
/// The engine may wait 5 s for a pair key.
const DUE: Duration = Duration::from_secs(6);

fn message(probe: &mut Probe<'_>) -> Result<()> {
    let begun = now();
    let device = unhex(&json!(probe.target.device.pk))?;
    let device = PublicKey::from_bytes(device.as_slice().try_into()?).ok();
    let device = device.context("a weak key")?;
    let mut engine = start(probe)?;
    let mut link = Link::new(device, probe.target.place, true, TransportKind::Noise, MTU);
    link.max_frame = LONGEST_FRAME;
    engine.link_event(since(begun), LinkEvent::Up(LINK, link));
    engine.send_on(
        since(begun),
        Port::default(),
        false,
        Outgoing::new(device, TEXT),
    )?;
    let limit = DUE + probe.target.options.patience;
    loop {
        for (_, mut datagram) in std::mem::take(&mut probe.datagrams) {
            // The others belong to the link itself.
            if datagram.first().is_some_and(|ftype| *ftype != 0) {
                engine.datagram(since(begun), LINK, &mut datagram);
            }
        }
        engine.tick(since(begun));
        if carry_out(&mut engine, probe)? {
            return Ok(());
        }
        ensure!(
            now() - begun < limit,
            "no proof for a message of `tom send` within {limit:?}"
        );
        probe.idle(POLL)?;
    }
}

fn start(probe: &Probe<'_>) -> Result<Engine<SoftKeys>> {
    let mut setup = Setup::volatile();
    // The probe's link is its only one.
    setup.config.noise = None;
    setup.config.transport = Some(TransportConfig::default());
    setup.config.join.contacts = None;
    let keys = SoftKeys::from_seed(unhex(&json!(probe.me.seed))?.as_slice().try_into()?);
    let seed = Seed::new(random(32)?.as_slice().try_into()?);
    let unix_ms = u64::try_from((SECOND * probe.greeting.time()).as_millis())?;
    Ok(setup.start(keys, &seed, Instant::from_millis(0), unix_ms)?)
}

fn since(begun: WallInstant) -> Instant {
    Instant::from_millis((now() - begun).as_millis() as u64)
}

/// Sends the engine's datagrams, and returns whether its message is proven. It dials nobody.
fn carry_out(engine: &mut Engine<SoftKeys>, probe: &mut Probe<'_>) -> Result<bool> {
    let mut is_proven = false;
    while let Some(output) = engine.poll() {
        if let Output::Transmit(datagram) = &output {
            probe.send(&datagram.bytes)?;
        } else if let Output::Event(Event::Message { state, .. }) = output {
            is_proven |= state.0 == MessageState::Delivered;
        }
    }
    Ok(is_proven)
}
