//! What a C program cannot check. The other tests are in `tests/`, and `.ci/steps/c` runs them.

use tom_core::api::{Event, LinkId, MessageState, Role};
use tom_core::storage::Capacities;
use tom_core::time::Instant;
use tom_core::wire::MessageId;

use crate::*;

fn node() -> tom_node {
    tom_node::new(Instant::ZERO, TOM_SMALL, None, None, None).unwrap()
}

fn assert_defined(name: &str, value: impl std::fmt::Display) {
    let line = format!("#define TOM_{} {value}", name.to_uppercase());
    assert!(
        include_str!("../include/tom.h")
            .lines()
            .any(|defined| defined == line),
        "{line}"
    );
}

#[test]
fn a_panic_becomes_an_error_and_stops_the_node() {
    let node = node();
    assert_eq!(node.enter::<()>(|_| panic!("a bug")), Err(TOM_ERR_PANIC));
    assert_eq!(node.enter(|_| Ok(())), Err(TOM_ERR_PANIC));
}

#[test]
fn a_second_thread_is_refused_while_a_call_runs() {
    let node = node();
    let call = || node.enter(|_| Ok(()));
    let beside = || std::thread::scope(|scope| scope.spawn(call).join().unwrap());
    assert_eq!(node.enter(|_| beside()), Err(TOM_ERR_IN_USE));
    assert_eq!(beside(), Ok(()));
}

#[test]
fn the_header_has_the_numbers_of_the_engine() {
    assert_defined("MAX_PAYLOAD", tom_embed::MAX_PAYLOAD);
    assert_defined("MAX_LONG_PAYLOAD", tom_embed::MAX_LONG_PAYLOAD);
    const { assert!(Capacities::desktop().max_output() <= TOM_LONG_BUFFER_SIZE) };
    assert_defined("ADDRESS_SIZE", tom_core::identity::ADDRESS_LEN + 1);
    for state in MessageState::ALL {
        assert_defined(&format!("STATE_{}", state.name()), state.code());
    }
    for role in Role::ALL {
        assert_defined(&format!("ROLE_{}", role.name()), role.code());
    }
    let peer = tom_embed::Identity::from_seed([1; 32]).address();
    let (id, state, link) = (MessageId([0; 16]), MessageState::Sent, LinkId(1));
    for (name, event) in [
        ("STATE", Event::Message { id, state }),
        ("KEPT", Event::Kept { id, holders: 1 }),
        ("SESSION", Event::Session { peer }),
        ("NO_PREKEY", Event::NoPrekey { peer }),
        ("NEIGHBOUR", Event::Neighbour { link, peer }),
        ("NEIGHBOUR_GONE", Event::NeighbourGone { peer }),
        ("INCOMPATIBLE", Event::Incompatible { peer, version: 2 }),
        ("TWIN", Event::Twin { by: peer }),
        ("ROLE", Event::Role { role: Role::Relay }),
    ] {
        assert_defined(&format!("EVENT_{name}"), event.code());
    }
}
