//! A node of the open network with scripted neighbours.

use super::*;
pub(super) use crate::tape::ring::made;

/// A node that is content with one neighbour.
pub(super) fn few() -> NetworkSettings {
    NetworkSettings::default().wanted(1).most(3)
}

/// House 0 is an open node; nobody else is there yet.
pub(super) fn host(open: NetworkSettings) -> Village {
    let mut village = Village::new(1);
    village.keep_sent = true;
    village.add_with(config(open), small());
    village
}

pub(super) fn config(open: NetworkSettings) -> Settings {
    Settings::default().open(Some(open))
}

pub(super) fn keys(n: u8) -> SoftKeys {
    SoftKeys::from_seed([n; 32])
}

pub(super) fn handle(n: u8) -> Handle {
    keys(n).public().handle()
}

pub(super) fn hello(features: u32) -> Vec<u8> {
    let hello = Hello::new(Profile(3), 65_538, None, features);
    made(|out| Frame::Hello(hello).emit(out))
}

/// Somebody dials the host, and says nothing by itself. The host's name of the link.
pub(super) fn silent(village: &mut Village, n: u8) -> LinkId {
    let at = village.add_keyed(Settings::default(), Size::Heap(small()), [n; 32], true);
    village.houses[at].frozen = true;
    village.link(at, 0, Wire::default()).1
}

/// The same, with a greeting.
pub(super) fn guest(village: &mut Village, n: u8, features: u32) -> LinkId {
    let link = silent(village, n);
    village.inject(0, link, &hello(features));
    link
}

/// A guest that is the host's neighbour.
pub(super) fn neighbour(village: &mut Village, n: u8) -> LinkId {
    let link = guest(village, n, 1);
    say(village, link, Attachment::Ask);
    assert!(answers(village, link).contains(&(Attachment::Yes as u8)));
    link
}

pub(super) fn say(village: &mut Village, link: LinkId, what: Attachment) {
    village.inject(0, link, &made(|out| OpenFrame::neighbour(out, what)));
}

/// The bodies of all frames of a type that the host sent over a link.
pub(super) fn told(village: &Village, link: LinkId, ftype: u8) -> Vec<Vec<u8>> {
    let mut bodies = Vec::new();
    let sent = village.houses[0].sent.iter().filter(|(to, _)| *to == link);
    for (_, datagram) in sent {
        let mut rest = datagram.as_slice();
        while let [kind, low, high, behind @ ..] = rest {
            let (body, next) = behind.split_at(usize::from(u16::from_le_bytes([*low, *high])));
            if *kind == ftype {
                bodies.push(body.to_vec());
            }
            rest = next;
        }
    }
    bodies
}

/// What the host said about being neighbours.
pub(super) fn answers(village: &Village, link: LinkId) -> Vec<u8> {
    told(village, link, 11).concat()
}

/// A beat of a node that serves.
pub(super) fn beat(n: u8) -> Vec<u8> {
    beat_at(n, EPOCH)
}

pub(super) fn beat_at(n: u8, unix: u64) -> Vec<u8> {
    let head = BeatHead {
        time: unix as u32,
        service: 3,
        serves: true,
    };
    let address = Candidate::V4 {
        address: [198, 51, n, 1],
        port: 1,
    };
    made(|out| {
        let mut beat = BeatWriter::start(out, keys(n).public(), head)?;
        beat.addresses([address].into_iter())?;
        beat.sign(&keys(n))
    })
}

pub(super) fn peers(of: impl Iterator<Item = u8>) -> Vec<u8> {
    made(|out| {
        let mut frame = PeersWriter::start(out, false)?;
        assert!(of.into_iter().all(|n| frame.push(&beat(n))));
        frame.finish()
    })
}

/// An answer that knows nobody.
pub(super) fn nobody(nonce: u32) -> Vec<u8> {
    made(|out| FoundWriter::start(out, nonce)?.finish(|_| ()))
}
