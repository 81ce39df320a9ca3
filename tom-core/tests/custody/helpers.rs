//! A crowd of nodes that hold envelopes for each other.

use super::*;

pub(super) fn open() -> Settings {
    Settings::default()
        .open(Some(NetworkSettings::default()))
        .durable(true)
}

/// `n` nodes that dialled the first one and have found neighbours since.
pub(super) fn crowd(n: usize, seed: u64) -> Village {
    let mut village = Village::new(seed);
    village.dial = Some(Span::from_millis(30));
    for at in 0..n {
        village.add_with(open(), small());
        if at > 0 {
            village.link(at, 0, Wire::default());
            village.run(Span::from_millis(100));
        }
    }
    village.run(Span::from_secs(120));
    village
}

/// A network in which one has been away for a minute.
pub(super) fn without_one(seed: u64) -> Village {
    let mut village = crowd(20, seed);
    village.stop(AWAY);
    village.run(Span::from_secs(60));
    village
}

/// A node that was away comes back as one that knows a single other.
pub(super) fn back(village: &mut Village, at: usize) {
    village.restart(at, true);
    let houses = village.houses.iter().enumerate();
    let mut there = houses.filter(|(other, house)| *other != at && !house.frozen);
    let (other, _) = there.next().expect("somebody is there");
    village.link(at, other, Wire::default());
}

/// How many holders the sender was told of.
pub(super) fn holders(village: &Village, at: usize, id: MessageId) -> Option<u8> {
    let events = village.houses[at].events.iter();
    let told = events.filter_map(|(_, event)| {
        let Event::Kept { id: of, holders } = event else {
            return None;
        };
        (*of == id).then_some(*holders)
    });
    told.max()
}

/// Envelopes kept for others, over all nodes that run.
pub(super) fn kept(village: &mut Village) -> u32 {
    let there = village.houses.iter_mut().filter(|house| !house.frozen);
    there.map(|house| house.node.network_status().kept).sum()
}

pub(super) fn expired_envelope(dst: tom_core::wire::Handle) -> [u8; 200] {
    let mut envelope = [7; 200];
    let head = Head {
        kind: Kind::Seal,
        flags: Flags::new(Class::Normal).with_commit(true),
        attempt: 0,
        hop: 0,
        // Whatever it says: nobody here can tell.
        expiry: 1,
        dst,
    };
    emit_seal_head(&mut envelope, &head, 0).expect("room");
    envelope
}
