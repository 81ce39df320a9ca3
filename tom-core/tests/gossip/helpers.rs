//! A crowd of nodes that broadcast, and what they have sent and heard.

use super::*;

pub(super) fn open(heard: u32) -> Settings {
    Settings::default().open(Some(NetworkSettings::default().heard(heard)))
}

/// `n` nodes that dialled the first one and have found neighbours since.
pub(super) fn crowd(n: usize, seed: u64) -> Village {
    let mut village = Village::new(seed);
    village.dial = Some(Span::from_millis(30));
    for at in 0..n {
        village.add_with(open(4_096), small());
        if at > 0 {
            village.link(at, 0, Wire::default());
            village.run(Span::from_millis(100));
        }
    }
    village.run(Span::from_secs(60));
    village
}

/// Gives each link a delay of its own, 10 to 50 ms, and whatever else `wire` says.
pub(super) fn rewire(village: &mut Village, wire: Wire) {
    for a in 0..village.houses.len() {
        for b in 0..a {
            for link in village.links(a, b) {
                let delay = Span::from_millis(10 + (a * 31 + b * 17) as u64 % 41);
                village.rewire(a, link, Wire { delay, ..wire });
            }
        }
    }
}

pub(super) fn say(village: &mut Village, from: usize, what: &[u8]) -> Verdict {
    village.input(from, Input::Command(Command::Gossip(what)))
}

/// How often a house heard it.
pub(super) fn times(village: &Village, house: usize, what: &[u8]) -> usize {
    let heard = village.houses[house].heard.iter();
    heard.filter(|(_, payload)| payload == what).count()
}

/// Everybody but `from` and those that stand still heard it once.
pub(super) fn assert_heard(village: &Village, from: usize, what: &[u8]) {
    for at in 0..village.houses.len() {
        if !village.houses[at].frozen {
            let want = usize::from(at != from);
            assert_eq!(times(village, at, what), want, "{at}: {:?}", what.first());
        }
    }
}

/// The frames in a datagram: type and all bytes.
pub(super) fn frames(mut datagram: &[u8]) -> Vec<(u8, &[u8])> {
    let mut found = Vec::new();
    while let [ftype, a, b, ..] = *datagram {
        let (frame, rest) = datagram.split_at(3 + usize::from(u16::from_le_bytes([a, b])));
        found.push((ftype, frame));
        datagram = rest;
    }
    found
}

/// Frames of this type that were put out, and their bytes (needs `keep_sent`).
pub(super) fn sent(village: &Village, ftype: u8) -> (usize, usize) {
    let all = village.houses.iter().flat_map(|house| &house.sent);
    let all = all.flat_map(|(_, bytes)| frames(bytes));
    all.filter(|(of, _)| *of == ftype)
        .fold((0, 0), |(count, len), (_, frame)| {
            (count + 1, len + frame.len())
        })
}

pub(super) fn forget_sent(village: &mut Village) {
    for house in &mut village.houses {
        house.sent.clear();
    }
}

/// A GOSSIP that ends in 90 s.
pub(super) fn gossip(village: &Village, round: u8, payload: &[u8]) -> Vec<u8> {
    gossip_until(village.unix() as u32 + 90, round, payload)
}

pub(super) fn gossip_until(expiry: u32, round: u8, payload: &[u8]) -> Vec<u8> {
    let mut out = [0; 1_100];
    let len = GossipFrame::gossip(&mut out, round, expiry, payload).expect("room");
    out[..len].to_vec()
}

/// The link of one neighbour to another, as the first one names it.
pub(super) fn link(village: &Village, of: usize, to: usize) -> LinkId {
    *village.links(of, to).first().expect("they are neighbours")
}
