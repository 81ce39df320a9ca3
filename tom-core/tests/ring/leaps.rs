//! Relays that spend no hop. Spec: ring, "Leaps".

use tom_core::wire::open::Locator;
use tom_core::wire::set_path;

use super::*;

/// Nearly opposite the host.
const FAR: Who = 120;
const CLOSE: Who = 10;
/// The host's only neighbour beyond its leaf set.
const ONWARD: Who = 8;

/// The list of a leaf that shows the host a ring of about a thousand members.
fn dense_list() -> Vec<u8> {
    const SECTORS_APART: i32 = 1 << 22;
    let own_sector = (point(0) >> 32) as u32;
    let listed = [-3, -2, -1, 1, 2, 3].map(|step| Listed {
        delay: 3,
        server: false,
        sector: own_sector.wrapping_add_signed(step * SECTORS_APART),
        head: step.cast_unsigned(),
    });
    let addresses = packed("10.0.0.2");
    let head = LinksHead {
        member: true,
        keep: true,
        resend: false,
        since: 0,
        version: 2,
        locator: Locator {
            service: 3,
            coordinates: [0; 3],
            addresses: Candidates::parse(&addresses).expect("a list"),
        },
    };
    made(|out| RingFrame::links(out, &head, (0..).zip(listed)))
}

/// A member of a large ring whose neighbour [`ONWARD`] lists this node.
fn seeing(listed: Who) -> Stage {
    let mut stage = Stage::new(computer());
    for who in LEAVES {
        stage.join(who, &[who - 2, who - 1, who + 1, who + 2]);
    }
    stage.join(ONWARD, &[1, listed]);
    stage.join_as_client(CLIENT);
    stage.run(10_000);
    assert_eq!(stage.tell(1, &dense_list()), USED);
    stage.run(1_000);
    assert!(stage.node.network_status().size > 500);
    stage
}

/// Gives the host a copy with this `hop`, and returns the copy that it forwards to [`ONWARD`].
fn forwarded(stage: &mut Stage, dst: Who, hop: u8) -> Option<Vec<u8>> {
    let shot = Shot {
        offer: Some(forger::SidChoice::Binding),
        ..Shot::new(b"\x81hello")
    };
    let (mut envelope, _) = Forger::new(hop.into()).seal(&key(dst), shot);
    set_path(&mut envelope, 0, hop);
    stage.clear();
    stage.tell(CLIENT, &wire::framed(&envelope));
    let (to, copy) = stage.copies().pop()?;
    assert_eq!(to, ONWARD);
    Some(copy)
}

fn hop_of(envelope: &[u8]) -> u8 {
    Envelope::parse(envelope).expect("an envelope").head.hop
}

fn hop_after(stage: &mut Stage, dst: Who, hop: u8) -> Option<u8> {
    forwarded(stage, dst, hop).map(|copy| hop_of(&copy))
}

/// RNG-36.
// Covers: RNG-36, RNG-37
#[test]
fn a_far_relay_that_halves_the_distance_spends_no_hop_unless_it_is_the_first() {
    let mut stage = seeing(FAR - 10);
    assert_eq!(hop_after(&mut stage, FAR, 7), Some(7));
    assert_eq!(hop_after(&mut stage, FAR, 1), Some(1));
    assert_eq!(hop_after(&mut stage, FAR, 8), Some(7));
    assert_eq!(hop_after(&mut stage, FAR, 0), None);
}

/// RNG-36.
// Covers: RNG-36, RNG-37
#[test]
fn a_relay_that_is_near_or_gains_little_spends_a_hop() {
    assert_eq!(hop_after(&mut seeing(20), FAR, 7), Some(6));
    assert_eq!(hop_after(&mut seeing(CLOSE - 1), CLOSE, 7), Some(6));
}

/// RNG-37.
// Covers: RNG-36, RNG-37
#[test]
fn a_resp_keeps_its_hop_only_at_a_far_relay() {
    for (dst, expected) in [(FAR, 3), (CLOSE, 2)] {
        let mut stage = seeing(dst - 1);
        let copy = forwarded(&mut stage, dst, 7).unwrap();
        let is_resp =
            |envelope: &Vec<u8>| Envelope::parse(envelope).unwrap().head.kind == Kind::Resp;
        let answers = wire::envelopes(&stage.answers_to(&copy));
        let mut resp = answers.into_iter().find(is_resp).unwrap();
        set_path(&mut resp, 0, 3);
        assert_eq!(stage.tell(ONWARD, &wire::framed(&resp)), USED);
        let mut sent = stage
            .all(ENVELOPE)
            .flat_map(|sent| wire::envelopes(&sent.frame));
        assert_eq!(hop_of(&sent.find(is_resp).unwrap()), expected);
    }
}
