//! A radio beside the IP links. The node is a gateway between the two. Spec: radio, "Gateways".

mod guest_file;
mod ledger;
mod minutes;
mod modem;

use std::path::{Path, PathBuf};
use std::task::{Context, Poll};
use std::time::Duration;

use tom_core::api::LinkId;
use tom_core::radio::{LargeMesh, MeshError};
use tom_core::time::{Instant, Span};
use tom_core::wire::MessageId;
use tom_engine::Output;
use tom_host::{Identity, clock};
use tom_radio::rnode::RNodeSettings;

use super::Pump;
use crate::media::RADIO_LINKS;
use crate::{Error, ModemHealth, RadioStatus};
use guest_file::GuestFile;
use ledger::Ledger;
use modem::Modem;

/// The envelope whose wait the status shows: a first message of 40 bytes.
const SHORT_MESSAGE: usize = 126 + 40;

pub(crate) struct Air {
    mesh: Box<LargeMesh>,
    modem: Modem,
    guest_file: Option<GuestFile>,
    identity: Identity,
    port: PathBuf,
    settings: RNodeSettings,
    /// A buffer that holds any input.
    buf: Vec<u8>,
}

impl Air {
    pub(crate) async fn open(
        (port, settings): (PathBuf, RNodeSettings),
        waits: bool,
        data: Option<&Path>,
        identity: Identity,
    ) -> Result<Self, Error> {
        let wrong = |why: MeshError| Error::Settings(why.to_string());
        settings.mesh().check().map_err(wrong)?;
        let ledger = data
            .filter(|_| settings.duty < 1_000)
            .map(|data| Ledger::open(data, clock::unix_ms()));
        let earlier: Vec<_> = ledger
            .iter()
            .flat_map(|ledger| ledger.minutes.entries(clock::unix_ms()))
            .collect();
        let (modem, mesh) = Modem::open(port.clone(), settings, waits, ledger).await?;
        let mesh = mesh.gateway(true).join(true).link(LinkId(RADIO_LINKS));
        let seed = tom_host::seed()?;
        let mesh = LargeMesh::new(&identity.address(), mesh, &seed, clock::now());
        let mut mesh = Box::new(mesh.map_err(wrong)?);
        for (ago, airtime) in earlier {
            mesh.carry_over(ago, airtime);
        }
        Ok(Self {
            guest_file: data.map(|data| GuestFile::open(data, &mut mesh)),
            mesh,
            modem,
            identity,
            port,
            settings,
            buf: Vec::new(),
        })
    }

    pub(super) fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        self.modem.poll_ready(cx)
    }

    pub(super) fn deadline(&self) -> Option<Instant> {
        let save_at = self
            .guest_file
            .as_ref()
            .and_then(|file| file.due(&self.mesh));
        self.mesh.deadline().into_iter().chain(save_at).min()
    }

    /// Returns whether this output was for one of the mesh's links.
    pub(super) fn takes(&mut self, now: Instant, output: &Output) -> bool {
        if let Output::Transmit(transmit) = output
            && self.mesh.owns(transmit.link)
        {
            self.mesh.transmit(now, transmit.link, &transmit.bytes);
        } else if let Output::Close(link) = output
            && self.mesh.owns(*link)
        {
            self.mesh.close(now, *link);
        } else {
            return false;
        }
        true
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
            signal: state.signal.map(|signal| (signal.rssi, signal.snr)),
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

impl Drop for Air {
    fn drop(&mut self) {
        if let Some(file) = &mut self.guest_file {
            file.save(&self.mesh);
        }
    }
}

fn duration(span: Span) -> Duration {
    Duration::from_millis(span.as_millis())
}

impl Pump {
    /// Passes what was heard to the mesh, the mesh's inputs to the engine, and a packet that is due to the modem.
    pub(super) fn work_air(&mut self) {
        let (now, unix) = (self.now, self.engine.time());
        let Some(air) = &mut self.air else { return };
        air.mesh.clock(now, unix);
        air.mesh.tick(now);
        if let Some((packet, snr)) = air.modem.heard() {
            let _noise = air.mesh.receive(now, &air.identity, &packet, snr);
        }
        let mut buf = std::mem::take(&mut air.buf);
        buf.resize(self.engine.core().max_output(), 0);
        while let Some(input) = self
            .air
            .as_mut()
            .and_then(|air| air.mesh.poll_input(&mut buf))
        {
            self.engine.radio_input(now, input);
            self.drain();
        }
        if let Some(air) = &mut self.air {
            air.buf = buf;
            air.speak(now);
            if let Some(file) = &mut air.guest_file {
                file.save_if_due(&air.mesh, now);
            }
        }
    }

    /// How long the duty cycle holds a message back.
    pub(crate) fn radio_wait(&mut self, id: MessageId) -> Option<Duration> {
        self.drain();
        let (now, mesh) = (self.now, &self.air.as_ref()?.mesh);
        let wait = self.engine.mesh_wait(
            id,
            |len| mesh.wait(now, len),
            |envelope| mesh.wait_of(now, envelope),
        );
        wait.map(duration)
    }
}
