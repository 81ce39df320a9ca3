//! The loop that joins a node, its mesh and a radio.

use embassy_futures::select::{Either, select};
use tom_core::Node;
use tom_core::api::{Input, LinkEvent, Output};
use tom_core::identity::Keys;
use tom_core::radio::Mesh;
use tom_core::storage::Storage;
use tom_core::time::Instant;

use crate::{Clock, Radio};

/// A node whose only links are those of its mesh. The large parts are borrowed, so they can live in statics.
pub struct Station<
    'a,
    S: Storage,
    K: Keys,
    R,
    T,
    const N: usize,
    const BYTES: usize,
    const GUESTS: usize,
> {
    /// The node. Send messages and confirm deliveries here, between two calls of [`run`](Self::run).
    pub node: &'a mut Node<S, K>,
    /// The node's mesh, which knows [how long](Mesh::wait) a message would wait.
    pub mesh: &'a mut Mesh<N, BYTES, GUESTS>,
    /// The node's keys.
    pub keys: &'a K,
    /// Room for one output of the node: [`Node::max_output`] bytes.
    pub buf: &'a mut [u8],
    /// The radio.
    pub radio: R,
    /// The clock of both the node and the mesh.
    pub clock: T,
}

impl<
    S: Storage,
    K: Keys,
    R: Radio,
    T: Clock,
    const N: usize,
    const BYTES: usize,
    const GUESTS: usize,
> Station<'_, S, K, R, T, N, BYTES, GUESTS>
{
    /// Runs the node until `app` returns a value, or returns `None` once `until` is reached. It sleeps whenever it can.
    ///
    /// `app` gets the node's messages, events and records. Call this again soon: in between, nothing is relayed or
    /// repeated, and packets may be missed.
    ///
    /// # Errors
    /// The radio failed. A packet may have been lost, which the mesh recovers from if you continue.
    ///
    /// # Panics
    /// `buf` is too short for the node's outputs.
    pub async fn run<A>(
        &mut self,
        until: Option<Instant>,
        mut app: impl FnMut(Output<'_>) -> Option<A>,
    ) -> Result<Option<A>, R::Error> {
        assert!(
            self.buf.len() >= self.node.max_output(),
            "the buffer is too short"
        );
        loop {
            if let Some(news) = self.exchange(&mut app) {
                return Ok(Some(news));
            }
            let now = self.clock.now();
            if until.is_some_and(|until| until <= now) {
                return Ok(None);
            }
            // Nothing is left in the buffer between two exchanges, and it is longer than any packet.
            let Some(packet) = self.buf.first_chunk_mut() else {
                return Ok(None);
            };
            if self.mesh.wants_air(now) {
                if !self.radio.is_clear().await? {
                    self.mesh.busy(self.clock.now());
                } else if let Some(packet) = self.mesh.poll_packet(self.clock.now(), packet) {
                    self.radio.send(packet).await?;
                }
                continue;
            }
            let node = self.node.next_deadline().map(|it| it.at);
            let wake = [node, self.mesh.deadline(), until]
                .into_iter()
                .flatten()
                .min();
            let sleep = async {
                match wake {
                    Some(at) => self.clock.sleep_until(at).await,
                    None => core::future::pending().await,
                }
            };
            if let Either::First(heard) = select(self.radio.receive(packet), sleep).await {
                let heard = heard?;
                let packet = packet.get(..heard.len).unwrap_or_default();
                let _noise = self
                    .mesh
                    .receive(self.clock.now(), self.keys, packet, heard.snr);
            }
        }
    }

    /// Does what is due, and passes everything between node and mesh. Stops early for the application.
    fn exchange<A>(&mut self, app: &mut impl FnMut(Output<'_>) -> Option<A>) -> Option<A> {
        let now = self.clock.now();
        self.mesh.tick(now);
        if self.node.next_deadline().is_some_and(|it| it.at <= now) {
            self.node.tick(now);
        }
        loop {
            match self.node.poll_output(self.buf).ok()? {
                Some(Output::Transmit(it)) => self.mesh.transmit(now, it.link, it.bytes),
                Some(Output::Close(link)) => self.mesh.close(now, link),
                // It reaches nobody but over the air. Spec DRV-24.
                Some(Output::Dial { peer, .. }) => {
                    self.node
                        .handle_input(now, Input::Link(LinkEvent::DialFailed { peer }));
                }
                Some(output) => {
                    if let Some(news) = app(output) {
                        return Some(news);
                    }
                }
                None => {
                    let input = self.mesh.poll_input(self.buf)?;
                    self.node.handle_input(now, input);
                }
            }
        }
    }
}
