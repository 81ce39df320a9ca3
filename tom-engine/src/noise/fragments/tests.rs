use super::*;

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
