//! People who roam, and what they said to each other.

use super::*;

pub(super) fn roaming() -> NetworkSettings {
    NetworkSettings::default().roaming(true)
}

pub(super) fn settings(open: NetworkSettings) -> Settings {
    Settings::default().open(Some(open)).durable(true)
}

/// `n` nodes that roam and have not met each other. Each has just met one stranger so often that it is choosy.
pub(super) fn people(n: usize) -> Village {
    let mut village = Village::new(1);
    village.keep_sent = true;
    for _ in 0..n {
        let at = village.add(settings(roaming()));
        for _ in 0..16 {
            let link = puppet(&mut village, at, 200);
            village.input(at, Input::Link(LinkEvent::Down { link }));
        }
        village.houses[at].sent.clear();
    }
    village
}

/// Two meet for five seconds. Returns the types of the frames that the first one sent.
pub(super) fn meet(village: &mut Village, a: usize, b: usize) -> Vec<u8> {
    village.houses[a].sent.clear();
    village.link(a, b, Wire::default());
    village.run(Span::from_secs(5));
    village.part(a, b);
    said(village, a).iter().map(|it| it[0]).collect()
}

/// Writes a message, and waits until it is in custody.
pub(super) fn write(village: &mut Village, from: usize, to: usize) -> MessageId {
    let id = village.send(from, to, LETTER);
    village.run(Span::from_secs(6));
    id
}

/// The frames that a node sent.
pub(super) fn said(village: &Village, at: usize) -> Vec<Vec<u8>> {
    let mut frames = Vec::new();
    for (_, datagram) in &village.houses[at].sent {
        let mut rest = datagram.as_slice();
        while let [_, low, high, ..] = *rest {
            let (frame, behind) = rest.split_at(3 + usize::from(u16::from_le_bytes([low, high])));
            frames.push(frame.to_vec());
            rest = behind;
        }
    }
    frames
}

/// The budgets in the CARRYs that a node sent.
pub(super) fn budgets(village: &Village, at: usize) -> Vec<u8> {
    let frames = said(village, at).into_iter();
    frames.filter(|it| it[0] == CARRY).map(|it| it[3]).collect()
}

pub(super) fn kept(village: &mut Village, at: usize) -> u32 {
    village.houses[at].node.network_status().kept
}

/// Node 0 has written to node 1 and shared its budget with nodes 2 to 5. So it and node 5 have a budget of 1.
pub(super) fn spent(n: usize) -> (Village, MessageId) {
    let mut village = people(n);
    let id = write(&mut village, 0, 1);
    for (other, budget) in [(2, 8), (3, 4), (4, 2), (5, 1)] {
        meet(&mut village, 0, other);
        assert_eq!(budgets(&village, 0), [budget]);
    }
    (village, id)
}

/// Links a node to a roaming neighbour that the test plays, and that tells no time.
pub(super) fn puppet(village: &mut Village, at: usize, number: u8) -> LinkId {
    let (link, keys) = (
        LinkId(1_000 + u32::from(number)),
        SoftKeys::from_seed([number; 32]),
    );
    village.input(at, up(link, *keys.public(), Wire::default(), false));
    let mut hello = [0; 32];
    let len = Frame::Hello(Hello::new(Profile::FULL, 65_538, None, 64)).emit(&mut hello);
    village.inject(at, link, &hello[..len.expect("room")]);
    link
}

pub(super) fn frame(ftype: u8, body: &[u8]) -> Vec<u8> {
    [&[ftype], &(body.len() as u16).to_le_bytes()[..], body].concat()
}

/// A CARRY with a fresh message for node 1 of `people`, and the envelope's reference.
pub(super) fn a_carry() -> (Vec<u8>, [u8; 8]) {
    let (village, _) = spent(6);
    let carry = said(&village, 0)
        .into_iter()
        .find(|it| it[0] == CARRY)
        .expect("a CARRY");
    let reference = reference(&carry[5..]).0;
    (carry, reference)
}
