use super::*;
use crate::config::Profile;
use crate::wire::{MaxEnvelope, Window};

fn config(profile: Profile, durable: bool, max_envelope: u32) -> Settings {
    Settings {
        profile,
        durable,
        max_envelope,
        ..Settings::default()
    }
}

/// SES-20, SES-21: a node never announces more than it can do.
#[test]
fn a_node_says_what_it_can_do() {
    for (profile, window) in [
        (Profile::Leaf, Window::Narrow),
        (Profile::Relay, Window::Narrow),
        (Profile::Full, Window::Wide),
    ] {
        for durable in [false, true] {
            let terms = own_terms(&config(profile, durable, 1_200));
            assert_eq!((terms.window, terms.persists), (window, durable));
        }
    }
}

/// ENV-8: a node never announces a length that it refuses, except for the format's maximum.
#[test]
fn the_length_said_is_the_longest_step_not_above_what_is_opened() {
    for (length, said) in [
        (1_200, MaxEnvelope::B1200),
        (4_095, MaxEnvelope::B1200),
        (4_096, MaxEnvelope::B4096),
        (16_383, MaxEnvelope::B4096),
        (16_384, MaxEnvelope::B16384),
        (65_532, MaxEnvelope::B16384),
        (65_533, MaxEnvelope::B65535),
    ] {
        let terms = own_terms(&config(Profile::Full, false, length));
        assert_eq!(terms.max_envelope, said, "{length}");
    }
}

/// SES-12, HRD-1.
#[test]
fn a_fresh_sid_is_neither_live_nor_pending() {
    let ck = [7; 32];
    let ids = crypto::binding_sids::<Tom1>(&ck, 0).map(Sid);
    let mut end = End::new(1);
    let mut tables = end.tables();
    let at = tables.chosen(&key(2));
    let mut live = session(1, at);
    live.sid = ids[0];
    tables.enter(live);
    let initiator = crate::crypto::noise::Initiator::import(&[1; 96]);
    let pending = Offered {
        is_hybrid: IfHeap::default(),
        reference: Reference([1; 8]),
        sid: ids[1],
        contact: at,
        initiator,
        expiry: EXPIRY,
        created: NOW,
    };
    assert!(tables.pending.insert(pending).is_ok());
    assert_eq!(tables.binding_sid::<Tom1>(&ck, 0, false), Some(ids[2]));
}
