//! Two stations on radios in memory, in time that jumps.

use std::task::Poll;

use embassy_futures::select::{Either3, select3};
use tom_core::api::{Event, MessageState, Outgoing, Output};
use tom_core::entropy::Seed;
use tom_core::identity::{Keys, SoftKeys};
use tom_core::radio::{MeshSettings, SmallMesh};
use tom_core::storage::Leaf;
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::{Node, Settings};
use tom_radio::Station;

use crate::air::{Air, End};

const SETTINGS: MeshSettings = MeshSettings::lora(12);

#[test]
fn a_leaf_waits_for_a_clear_channel_and_gets_its_proof() {
    let (air, now, unix) = (
        &Air::new(SETTINGS.medium, Span::ZERO),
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
    let mut ends = (0..2).map(|station| End(air, station));
    let [mut a, mut b] = parts.each_mut().map(|(buf, node, mesh, keys)| {
        let end = ends.next().unwrap();
        Station {
            node,
            mesh,
            keys,
            buf,
            radio: end,
            clock: end,
        }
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
        b.node.confirm(air.now.get(), id).unwrap();
        b.run(None, hi).await
    };
    let time = std::future::poll_fn(|_| {
        air.now.set(air.now.get().plus(Span::from_millis(10)));
        Poll::<()>::Pending
    });
    let end = embassy_futures::block_on(select3(sender, recipient, time));
    assert!(matches!(end, Either3::First(Ok(Some(())))), "{end:?}");
    assert_eq!(a.mesh.stats().busy, 2);
}
