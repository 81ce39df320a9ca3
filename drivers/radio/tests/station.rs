//! Two stations on radios in memory, in time that jumps.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::convert::Infallible;
use std::task::Poll;

use embassy_futures::select::{Either3, select3};
use tom_core::api::{Event, MessageState, Outgoing, Output};
use tom_core::entropy::Seed;
use tom_core::identity::{Keys, SoftKeys};
use tom_core::radio::{Medium, MeshSettings, SmallMesh};
use tom_core::storage::Leaf;
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::{Node, Settings};
use tom_radio::{Clock, Heard, Radio, Station};

const SETTINGS: MeshSettings = MeshSettings::lora(12);

#[derive(Default)]
struct Air {
    now: Cell<Instant>,
    arrived: [RefCell<VecDeque<Vec<u8>>>; 2],
    /// How often the channel will still seem busy.
    busy: Cell<u32>,
}

impl Clock for &Air {
    fn now(&self) -> Instant {
        self.now.get()
    }

    async fn sleep_until(&self, at: Instant) {
        std::future::poll_fn(|_| {
            if self.now() < at {
                Poll::Pending
            } else {
                Poll::Ready(())
            }
        })
        .await;
    }
}

struct End<'a>(&'a Air, usize);

impl Radio for End<'_> {
    type Error = Infallible;

    fn medium(&self) -> Medium {
        SETTINGS.medium
    }

    async fn send(&mut self, packet: &[u8]) -> Result<(), Infallible> {
        assert_eq!(self.0.busy.get(), 0, "sent on a busy channel");
        self.0
            .sleep_until(self.0.now().plus(self.medium().airtime(packet.len())))
            .await;
        self.0.arrived[1 - self.1]
            .borrow_mut()
            .push_back(packet.into());
        Ok(())
    }

    async fn receive(&mut self, buf: &mut [u8; 255]) -> Result<Heard, Infallible> {
        let next = || self.0.arrived[self.1].borrow_mut().pop_front();
        let packet = std::future::poll_fn(|_| next().map_or(Poll::Pending, Poll::Ready)).await;
        buf[..packet.len()].copy_from_slice(&packet);
        Ok(Heard {
            len: packet.len(),
            snr: 0,
        })
    }

    async fn is_clear(&mut self) -> Result<bool, Infallible> {
        Ok(self.0.busy.replace(self.0.busy.get().saturating_sub(1)) == 0)
    }
}

#[test]
fn a_leaf_waits_for_a_clear_channel_and_gets_its_proof() {
    let (air, now, unix) = (
        &Air::default(),
        Instant::ZERO,
        UnixTime::from_secs(1_800_000_000),
    );
    air.busy.set(2);
    let keys = [1, 2].map(|n| SoftKeys::from_seed([n; 32]));
    let keys = keys.each_ref();
    let mut parts = keys.map(|keys| {
        let seed = || Seed::new(*keys.public().as_bytes());
        let mut node =
            Node::with_settings(Leaf::new(), keys, Settings::leaf(), seed(), now).unwrap();
        node.clock(now, unix);
        let mesh = SmallMesh::new(keys.public(), SETTINGS, &seed(), now).unwrap();
        (vec![0; node.max_output()], node, mesh, keys)
    });
    let mut ends = 0..2;
    let [mut a, mut b] = parts.each_mut().map(|(buf, node, mesh, keys)| Station {
        node,
        mesh,
        keys,
        buf,
        radio: End(air, ends.next().unwrap()),
        clock: air,
    });

    let sent = a
        .node
        .send_message(now, Outgoing::new(*keys[1].public(), b"hi"))
        .unwrap();
    let proof = Event::Message {
        id: sent,
        state: MessageState::Delivered,
    };
    let sender = a.run(Some(now.plus(Span::from_secs(180))), |it| {
        matches!(it, Output::Notify(event) if event == proof).then_some(())
    });
    let recipient = async {
        let hi = |it: Output<'_>| {
            if let Output::Deliver(it) = it
                && it.payload == b"hi"
            {
                Some(it.id)
            } else {
                None
            }
        };
        let id = b.run(None, hi).await.unwrap().unwrap();
        b.node.confirm(air.now(), id).unwrap();
        b.run(None, hi).await
    };
    let time = std::future::poll_fn(|_| {
        air.now.set(air.now().plus(Span::from_millis(10)));
        Poll::<()>::Pending
    });
    let end = embassy_futures::block_on(select3(sender, recipient, time));
    assert!(matches!(end, Either3::First(Ok(Some(())))), "{end:?}");
    assert_eq!(a.mesh.stats().busy, 2);
}
