//! The task that owns the modem, and opens it again when it is lost.

use std::io::ErrorKind;
use std::path::PathBuf;
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tom_core::radio::{Medium, MeshSettings};
use tom_radio::Radio;
use tom_radio::rnode::{RNode, RNodeError, RNodeSettings, Signal};

use super::ledger::Ledger;
use crate::{Error, ModemHealth};

/// Packets that wait for the pump. Further ones are dropped.
const HEARD: usize = 16;
/// How often a lost modem is looked for, and the airtime of one that works is looked at.
const AGAIN: Duration = Duration::from_secs(2);

/// A packet and its signal-to-noise ratio in dB.
type Packet = (Vec<u8>, i8);

#[derive(Clone, Copy, Debug)]
pub(super) struct State {
    pub(super) health: ModemHealth,
    /// That of the last packet.
    pub(super) signal: Option<Signal>,
}

/// The pump's end. Dropping it ends the task.
pub(super) struct Modem {
    heard: mpsc::Receiver<Packet>,
    next: Option<Packet>,
    outgoing: mpsc::Sender<Vec<u8>>,
    state: watch::Receiver<State>,
    _task: JoinSet<()>,
}

impl Modem {
    /// If it `waits`, a modem that is not plugged in counts as lost.
    pub(super) async fn open(
        port: PathBuf,
        settings: RNodeSettings,
        waits: bool,
        ledger: Option<Ledger>,
    ) -> Result<(Self, MeshSettings), Error> {
        let radio = match RNode::open(&port, settings).await {
            Ok(radio) => Some(radio),
            Err(RNodeError::Open(why)) if waits && why.kind() == ErrorKind::NotFound => None,
            Err(source) => return Err(Error::Radio { port, source }),
        };
        let (tell_heard, heard) = mpsc::channel(HEARD);
        let (outgoing, to_send) = mpsc::channel(1);
        let (tell_state, state) = watch::channel(State {
            health: radio.as_ref().map_or(ModemHealth::Lost, health),
            signal: None,
        });
        let task = Task {
            port,
            settings,
            heard: tell_heard,
            outgoing: to_send,
            state: tell_state,
            ledger,
        };
        let (mesh, mut tasks) = (
            radio.as_ref().map_or(settings.mesh(), RNode::mesh),
            JoinSet::new(),
        );
        tasks.spawn(task.run(radio, mesh.medium));
        let modem = Self {
            heard,
            next: None,
            outgoing,
            state,
            _task: tasks,
        };
        Ok((modem, mesh))
    }

    /// Ready when [`heard`](Self::heard) has a packet.
    pub(super) fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        if self.next.is_none()
            && let Poll::Ready(packet) = self.heard.poll_recv(cx)
        {
            self.next = packet;
        }
        if self.next.is_some() {
            Poll::Ready(())
        } else {
            Poll::Pending
        }
    }

    pub(super) fn heard(&mut self) -> Option<Packet> {
        self.next.take().or_else(|| self.heard.try_recv().ok())
    }

    pub(super) fn state(&self) -> State {
        *self.state.borrow()
    }

    pub(super) fn has_room(&self) -> bool {
        self.outgoing.capacity() > 0
    }

    pub(super) fn send(&self, packet: &[u8]) {
        let _or_repeated = self.outgoing.try_send(packet.to_vec());
    }
}

fn health(radio: &RNode) -> ModemHealth {
    if radio.is_spent() {
        ModemHealth::Spent
    } else {
        ModemHealth::Works
    }
}

struct Task {
    port: PathBuf,
    settings: RNodeSettings,
    heard: mpsc::Sender<Packet>,
    outgoing: mpsc::Receiver<Vec<u8>>,
    state: watch::Sender<State>,
    ledger: Option<Ledger>,
}

impl Task {
    async fn run(mut self, radio: Option<RNode>, medium: Medium) {
        let port = self.port.display().to_string();
        let mut radio = match radio {
            Some(radio) => radio,
            None => {
                let radio = self.reopen(medium).await;
                tracing::warn!("the radio at {port} works now");
                radio
            }
        };
        if !radio.keeps_limit() {
            tracing::warn!(
                "the modem's firmware keeps no airtime limit, so only this node keeps the duty cycle"
            );
        }
        while let Err(why) = self.serve(radio).await {
            self.state.send_modify(|it| it.health = ModemHealth::Lost);
            tracing::warn!("the radio at {port} is lost, and the node looks for it: {why}");
            radio = self.reopen(medium).await;
            // Its airtime was booked for an earlier moment.
            let _stale = self.outgoing.try_recv();
            tracing::warn!("the radio at {port} works again");
        }
    }

    /// Returns when the modem fails or the pump has ended.
    async fn serve(&mut self, mut radio: RNode) -> Result<(), RNodeError> {
        let mut buf = [0; 255];
        loop {
            self.state.send_modify(|it| it.health = health(&radio));
            tokio::select! {
                heard = radio.receive(&mut buf) => {
                    let heard = heard?;
                    self.state.send_modify(|it| it.signal = Some(radio.signal()));
                    let _or_repeated = self.heard.try_send((buf[..heard.len].to_vec(), heard.snr));
                }
                packet = self.outgoing.recv() => match packet {
                    Some(packet) => {
                        if let Some(ledger) = &mut self.ledger {
                            ledger.book(tom_host::clock::unix_ms(), radio.medium().airtime(packet.len())).await;
                        }
                        radio.send(&packet).await?;
                    }
                    None => return Ok(()),
                },
                () = tokio::time::sleep(AGAIN) => {}
            }
        }
    }

    /// Logs each new reason why that fails.
    async fn reopen(&self, medium: Medium) -> RNode {
        let mut said = String::new();
        loop {
            tokio::time::sleep(AGAIN).await;
            let why = match RNode::open(&self.port, self.settings).await {
                // A longer preamble would make the mesh count too little airtime.
                Ok(radio) if radio.medium().airtime(0) <= medium.airtime(0) => return radio,
                Ok(_) => "the modem has another preamble now; restart the node".to_owned(),
                Err(why) => why.to_string(),
            };
            if why != said {
                tracing::warn!("the radio at {}: {why}", self.port.display());
                said = why;
            }
        }
    }
}
