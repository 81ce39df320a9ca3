//! A radio beside the IP links. The node is a gateway between the two. Spec: radio, "Gateways".
//!
//! The mesh's links are not in [`Links`](super::links::Links), so nothing that is about addresses, dials or idle links
//! sees them.

mod modem;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use tom_core::api::{Input, LinkEvent, LinkId, Output, Verdict};
use tom_core::entropy::Seed;
use tom_core::identity::PublicKey;
use tom_core::radio::{LargeMesh, MeshError};
use tom_core::time::{Instant, Span};
use tom_core::wire::MessageId;
use tom_host::{Identity, clock, random};
use tom_radio::rnode::RNodeSettings;

use super::Pump;
use crate::media::RADIO_LINKS;
use crate::{Error, ModemHealth, RadioStatus};
use modem::Modem;

/// The envelope whose wait the status shows: a first message of 40 bytes.
const SHORT_MESSAGE: usize = 126 + 40;

pub(crate) struct Air {
    mesh: Box<LargeMesh>,
    modem: Modem,
    identity: Identity,
    port: PathBuf,
    settings: RNodeSettings,
    /// The mesh's links that the engine has: the channel, and at most one for each guest.
    links: BTreeMap<LinkId, PublicKey>,
    /// A buffer that holds any input.
    buf: Vec<u8>,
}

impl Air {
    pub(crate) async fn open(
        (port, settings): (PathBuf, RNodeSettings),
        identity: Identity,
    ) -> Result<Self, Error> {
        let wrong = |why: MeshError| Error::Settings(why.to_string());
        settings.mesh().check().map_err(wrong)?;
        let (modem, mesh) = Modem::open(port.clone(), settings).await?;
        let mesh = mesh.gateway(true).join(true).link(LinkId(RADIO_LINKS));
        let seed = Seed::new(random()?);
        let mesh = LargeMesh::new(&identity.address(), mesh, &seed, clock::now());
        Ok(Self {
            mesh: Box::new(mesh.map_err(wrong)?),
            modem,
            identity,
            port,
            settings,
            links: BTreeMap::new(),
            buf: Vec::new(),
        })
    }

    /// Waits for a packet. Safe to cancel.
    pub(super) async fn ready(air: &mut Option<Self>) {
        match air {
            Some(air) => air.modem.ready().await,
            None => std::future::pending().await,
        }
    }

    pub(super) fn deadline(&self) -> Option<Instant> {
        self.mesh.deadline()
    }

    /// Returns whether this output was for one of the mesh's links.
    pub(super) fn takes(&mut self, now: Instant, output: &Output<'_>) -> bool {
        if let Output::Transmit(it) = output
            && self.mesh.owns(it.link)
        {
            self.mesh.transmit(now, it.link, it.bytes);
        } else if let Output::Close(link) = output
            && self.mesh.owns(*link)
        {
            self.close(now, *link);
        } else {
            return false;
        }
        true
    }

    fn close(&mut self, now: Instant, link: LinkId) {
        self.links.remove(&link);
        self.mesh.close(now, link);
    }

    /// The link that the engine has to this guest.
    pub(super) fn link_to(&self, peer: &PublicKey) -> Option<LinkId> {
        let mut links = self.links.iter();
        links.find_map(|(link, it)| (it == peer).then_some(*link))
    }

    pub(super) fn status(&self, now: Instant) -> RadioStatus {
        let (settings, stats, state) = (self.settings, self.mesh.stats(), self.modem.state());
        let budget = Duration::from_millis(3_600 * u64::from(settings.duty));
        RadioStatus {
            port: self.port.clone(),
            modem: state.health,
            frequency: settings.frequency,
            bandwidth: settings.bandwidth,
            spreading: settings.spreading,
            coding: settings.coding,
            power: settings.power,
            airtime: duration(self.mesh.airtime(now)),
            budget: (settings.duty < 1_000).then_some(budget),
            wait: duration(self.mesh.wait(now, SHORT_MESSAGE)),
            guests: self.mesh.guests().copied().collect(),
            sent: stats.sent,
            heard: stats.heard,
            signal: state.signal.map(|it| (it.rssi, it.snr)),
        }
    }

    fn speak(&mut self, now: Instant) {
        if !self.mesh.wants_air(now) {
            return;
        }
        if self.modem.state().health != ModemHealth::Works || !self.modem.has_room() {
            self.mesh.busy(now);
        } else if let Some(packet) = self.mesh.poll_packet(now, &mut [0; 255]) {
            self.modem.send(packet);
        }
    }
}

fn duration(span: Span) -> Duration {
    Duration::from_millis(span.as_millis())
}

impl Pump {
    /// Passes what was heard to the mesh, the mesh's inputs to the engine, and a packet that is due to the modem.
    pub(super) fn work_air(&mut self) {
        let (now, unix) = (self.now, self.time());
        let Some(air) = &mut self.air else { return };
        air.mesh.clock(now, unix);
        air.mesh.tick(now);
        if let Some((packet, snr)) = air.modem.heard() {
            let _noise = air.mesh.receive(now, &air.identity, &packet, snr);
        }
        let mut buf = std::mem::take(&mut air.buf);
        buf.resize(self.node.max_output(), 0);
        while let Some(input) = self
            .air
            .as_mut()
            .and_then(|it| it.mesh.poll_input(&mut buf))
        {
            self.feed_from_air(input);
            self.drain();
        }
        if let Some(air) = &mut self.air {
            air.buf = buf;
            air.speak(now);
        }
    }

    fn feed_from_air(&mut self, input: Input<'_>) {
        if let Input::Link(LinkEvent::Up { link, peer, .. }) = input {
            let has_ip = self.links.has(&peer) || self.is_early(&peer);
            let taken = !has_ip && matches!(self.input(input), Verdict::Accepted(_));
            match &mut self.air {
                Some(air) if taken => drop(air.links.insert(link, peer)),
                Some(air) => air.close(self.now, link),
                None => {}
            }
            return;
        }
        if let (Input::Link(LinkEvent::Down { link }), Some(air)) = (&input, &mut self.air) {
            air.links.remove(link);
        }
        self.input(input);
    }

    /// How long the duty cycle holds a message back.
    pub(super) fn radio_wait(&mut self, id: MessageId) -> Option<Duration> {
        self.drain();
        let (path, all) = (self.node.message_path(id)?, self.node.unsettled());
        let (air, message) = (self.air.as_ref()?, all.iter().find(|it| it.id == id)?);
        // A long message waits in the engine for its session, so the mesh does not have it yet.
        let by_air = self.links.iter().next().is_none() || air.link_to(&message.to).is_some();
        let wait = if by_air && path.sends == 0 {
            air.mesh.wait(self.now, message.len as usize)
        } else {
            air.mesh.wait_of(self.now, path.reference)?
        };
        Some(duration(wait))
    }

    /// Withdraws a guest's link before an IP link to it comes up, since `RTE-29` might keep the wrong one.
    pub(super) fn prefer_ip(&mut self, peer: &PublicKey) {
        if let Some(air) = &mut self.air
            && let Some(link) = air.link_to(peer)
        {
            air.close(self.now, link);
            self.insist(|| Input::Link(LinkEvent::Down { link }));
        }
    }
}
