use serde_json::{Value, json};

use super::*;
use crate::api::Hex;

const LINK: LinkId = LinkId(0);

/// Notes what is sent.
struct Packets {
    len: usize,
    has_room: bool,
    sent: Vec<Hex>,
}

impl Carrier for Packets {
    fn fragment_len(&self) -> usize {
        self.len - FRAGMENT_HEAD
    }

    fn max_frame(&self) -> usize {
        self.len
    }

    fn has_room(&self) -> bool {
        self.has_room
    }

    fn send(&mut self, _: Instant, _: LinkId, datagram: &[u8]) -> Sending {
        self.sent.push(Hex(datagram.to_vec()));
        Sending::Taken
    }
}

fn linked(len: usize) -> (Fragments, Packets) {
    let mut fragments = Fragments::default();
    fragments.link_up(LINK, &Config::default());
    let packets = Packets {
        len,
        has_room: true,
        sent: Vec::new(),
    };
    (fragments, packets)
}

/// Carries out the input of a step, and returns the step with the results that it had here.
fn play(
    step: &Value,
    now: &mut Instant,
    fragments: &mut Fragments,
    packets: &mut Packets,
) -> Value {
    let bytes = |key: &str| Some(step[key].as_str()?.parse::<Hex>().unwrap().0);
    let mut played = step.clone();
    if let Some(datagram) = bytes("send") {
        let _taken = fragments.send(*now, LINK, &datagram, packets);
    } else if step["timeout"] == true {
        *now = fragments.deadline().unwrap_or(*now);
        fragments.tick(*now, packets);
    } else if step["close"] == true {
        fragments.say_closed(*now, LINK, packets);
    }
    (played["handed"], played["down"]) = (Value::Null, json!(false));
    if let Some(datagram) = bytes("receive") {
        match fragments.receive(*now, LINK, &datagram, packets) {
            Received::AsItCame => played["handed"] = json!(Hex(datagram)),
            Received::Datagram(handed) => played["handed"] = json!(Hex(handed)),
            Received::Closed => played["down"] = json!(true),
            Received::Nothing => {}
        }
    }
    played["sent"] = json!(core::mem::take(&mut packets.sent));
    played["full"] = json!(fragments.is_full(LINK));
    let omitted = [Value::Null, json!(false), json!([])];
    let fields = played.as_object_mut().unwrap();
    fields.retain(|_, value| !omitted.contains(value));
    played
}

// Covers: NLK-43, NLK-44, NLK-45, NLK-46, NLK-47, NLK-48
#[test]
fn the_vectors_for_long_frames_pass() {
    let path = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../conformance/links/long-frames.json"
    );
    let file: Value = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
    let cases = file["cases"].as_array().unwrap();
    assert!(cases.len() >= 40);
    for case in cases {
        let (mut fragments, mut packets) = linked(case["packet"].as_u64().unwrap() as usize);
        let mut now = Instant::ZERO;
        for step in case["steps"].as_array().unwrap() {
            let played = play(step, &mut now, &mut fragments, &mut packets);
            assert_eq!(&played, step, "{}", case["name"]);
        }
    }
}

#[test]
fn a_peer_cannot_add_to_a_full_queue_and_the_repair_follows_when_there_is_room() {
    let (mut fragments, mut packets) = linked(16);
    let _taken = fragments.send(Instant::ZERO, LINK, &[2; 27], &mut packets);
    (packets.has_room, packets.sent) = (false, Vec::new());
    let asking = Control::Fragment(Fragment {
        asks: true,
        ..first_of_two(0, b"x")
    });
    let (id, bitmap) = (0, 0b010);
    for round in 0..10 {
        for control in [asking, Control::Missing { id, round, bitmap }] {
            fragments.receive(Instant::ZERO, LINK, &control.to_bytes(), &mut packets);
        }
    }
    fragments.tick(fragments.deadline().unwrap(), &mut packets);
    assert!(packets.sent.is_empty());
    packets.has_room = true;
    fragments.tick(fragments.deadline().unwrap(), &mut packets);
    assert!(matches!(
        Control::parse(&packets.sent[0].0),
        Some(Control::Fragment(Fragment {
            index: 1,
            asks: true,
            ..
        }))
    ));
}

/// NLK-49.
#[test]
fn only_loss_shortens_the_burst_and_reordering_does_not() {
    for (completing_round, next_burst) in [(0, 20), (1, 11)] {
        let (mut fragments, mut packets) = linked(16);
        let datagram = [2].repeat(20 * packets.fragment_len());
        let _taken = fragments.send(Instant::ZERO, LINK, &datagram, &mut packets);
        for (round, bitmap) in [(0, 0x3ff), (completing_round, 0)] {
            let answer = Control::Missing {
                id: 0,
                round,
                bitmap,
            };
            fragments.receive(Instant::ZERO, LINK, &answer.to_bytes(), &mut packets);
        }
        packets.sent.clear();
        let _taken = fragments.send(Instant::ZERO, LINK, &datagram, &mut packets);
        assert_eq!(packets.sent.len(), next_burst);
    }
}

fn first_of_two(id: u16, bytes: &[u8]) -> Fragment<'_> {
    Fragment {
        id,
        round: 0,
        index: 0,
        count: 2,
        asks: false,
        bytes,
    }
}

// Covers: NLK-47
#[test]
fn incomplete_datagrams_are_bounded_and_no_link_takes_the_room_of_another() {
    let mut fragments = Fragments::default();
    (0..100).for_each(|link| _ = fragments.link_up(LinkId(link), &Config::default()));
    fragments.reassemble(LinkId(0), first_of_two(0, b"a"));
    (0..1_000).for_each(|id| _ = fragments.reassemble(LinkId(1), first_of_two(id, b"x")));
    assert_eq!(fragments.inbound.len(), 1 + WINDOW);
    let second = Fragment {
        index: 1,
        ..first_of_two(0, b"b")
    };
    assert_eq!(
        fragments.reassemble(LinkId(0), second),
        (0, Some(b"ab".to_vec()))
    );
    assert_eq!(
        fragments.reassemble(LinkId(0), second),
        (0, None),
        "it is handed on once"
    );
    (2..100).for_each(|link| _ = fragments.reassemble(LinkId(link), first_of_two(0, b"x")));
    assert_eq!(fragments.inbound.len(), CAPACITY);
}

// Covers: NLK-45
#[test]
fn a_datagram_longer_than_any_frame_is_dropped() {
    let (mut fragments, half) = (Fragments::default(), [1; 40_000]);
    fragments.link_up(LinkId(0), &Config::default());
    assert_eq!(
        fragments.reassemble(LinkId(0), first_of_two(0, &half)),
        (0b10, None)
    );
    let second = Fragment {
        index: 1,
        ..first_of_two(0, &half)
    };
    assert_eq!(fragments.reassemble(LinkId(0), second), (0, None));
    assert!(fragments.inbound.is_empty());
}
