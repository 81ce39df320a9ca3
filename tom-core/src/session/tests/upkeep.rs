use super::*;
use crate::config::Settings;
use crate::crypto::noise::Initiator;

fn pending(reference: u8, contact: ContactRef) -> Offered {
    Offered {
        is_hybrid: IfHeap::default(),
        reference: Reference([reference; 8]),
        sid: Sid([reference; 4]),
        contact,
        initiator: Initiator::import(&[reference; 96]),
        expiry: EXPIRY,
        created: NOW,
    }
}

fn durable() -> Settings {
    Settings {
        durable: true,
        ..Settings::default()
    }
}

/// Whether a session changed like this carries one more message of a node with these settings.
fn carries(config: &Settings, now: Instant, change: impl FnOnce(&mut Session)) -> bool {
    let mut end = End::new(1);
    let mut tables = end.tables();
    let at = tables.chosen(&key(2));
    let mut new = session(1, at);
    change(&mut new);
    tables.enter(new);
    tables.sending(now, config, at).is_some()
}

/// SES-27: not in one that is 24 h old.
#[test]
fn a_session_sends_for_a_day() {
    let config = Settings::default();
    let day = NOW.plus(Span::from_secs(86_400));
    assert!(carries(&config, NOW, |_| {}));
    assert!(carries(
        &config,
        Instant::from_millis(day.as_millis() - 1),
        |_| {}
    ));
    assert!(!carries(&config, day, |_| {}));
    assert!(!carries(&config, NOW, |s| s.aged = day.since(NOW)));
}

/// SES-21: fewer than W unsettled, and less than W beyond what was proven.
#[test]
fn a_session_sends_within_the_peers_window() {
    let config = Settings::default();
    for (window, most) in [(Window::Narrow, 128), (Window::Wide, 1_024)] {
        let at = |unacked: u32, n: u32, floor: u32| {
            carries(&config, NOW, |s| {
                s.peer.window = window;
                s.unacked = unacked;
                s.floor = floor;
                for step in (0..=n).step_by(1_000).chain([n]) {
                    assert!(s.tx.skip_to::<Tom1>(step));
                }
            })
        };
        assert!(at(most - 1, 0, 0));
        assert!(!at(most, 0, 0));
        assert!(at(0, most - 1, 0));
        assert!(!at(0, most, 0));
        assert!(at(0, most + 70, 71));
        assert!(!at(0, most + 71, 71));
        // Proven beyond what a restart remembers of having sent: nothing is under way.
        assert!(at(0, 5, 6));
    }
}

/// SES-20: only a node that keeps its sessions waits for the reservation.
#[test]
fn a_counter_leaves_only_when_its_reservation_is_durable() {
    for (config, waits) in [(durable(), true), (Settings::default(), false)] {
        let at = |n: u32, reserved: u32| {
            carries(&config, NOW, |s| {
                assert!(s.tx.skip_to::<Tom1>(n));
                s.reserved = reserved;
            })
        };
        assert!(at(99, 100));
        assert_eq!(at(100, 100), !waits);
        assert_eq!(at(101, 100), !waits);
        assert_eq!(at(0, 0), !waits);
    }
}

/// SES-27: n = 2^20.
#[test]
fn a_worn_session_does_not_send() {
    let at = |n: u32| {
        carries(&Settings::default(), NOW, |s| {
            let mut bytes = [7; TxChain::EXPORT_LEN];
            bytes[..4].copy_from_slice(&n.to_le_bytes());
            s.tx = TxChain::import(&bytes);
            s.floor = n;
        })
    };
    assert!(at((1 << 20) - 1));
    assert!(!at(1 << 20));
}

#[test]
fn nothing_is_sent_without_a_sending_session_or_while_it_is_renewed() {
    let mut end = End::new(1);
    let mut tables = end.tables();
    let config = Settings::default();
    let (at, other) = (tables.chosen(&key(2)), tables.chosen(&key(3)));
    tables.enter(session(1, at));
    assert_eq!(tables.sending(NOW, &config, at).unwrap().sid, Sid([1; 4]));
    assert!(tables.sending(NOW, &config, other).is_none());
    tables.contact(at).renew = true;
    assert!(tables.sending(NOW, &config, at).is_none());
    tables.contact(at).renew = false;
    tables.contact(at).send = Some(Sid([9; 4]));
    assert!(tables.sending(NOW, &config, at).is_none());
    tables.contact(at).send = None;
    assert!(tables.sending(NOW, &config, at).is_none());
}

#[test]
fn a_proof_moves_the_floor_and_any_end_frees_a_place() {
    let mut end = End::new(1);
    let mut tables = end.tables();
    let at = tables.chosen(&key(2));
    tables.enter(session(1, at));
    let sid = Sid([1; 4]);
    tables.session(sid).unacked = 3;
    let state = |tables: &mut Sessions<'_>| {
        let session = tables.session(sid);
        (session.unacked, session.floor)
    };
    assert!(!tables.settled(sid, Some(5), false));
    assert_eq!(state(&mut tables), (2, 0), "ended, not proven");
    assert!(!tables.settled(sid, Some(5), true));
    assert_eq!(state(&mut tables), (1, 6));
    assert!(!tables.settled(sid, Some(3), true));
    assert_eq!(state(&mut tables), (0, 6), "an earlier one");
    assert!(!tables.settled(sid, None, true));
    assert_eq!(state(&mut tables), (0, 6));
    tables.settled(sid, Some(u32::MAX), true);
    assert_eq!(state(&mut tables).1, u32::MAX);
    assert!(!tables.settled(Sid([9; 4]), Some(0), true), "unknown");
}

#[test]
fn a_record_is_out_of_date_when_half_a_block_was_proven_since() {
    let mut end = End::new(1);
    let mut tables = end.tables();
    let at = tables.chosen(&key(2));
    let mut new = session(1, at);
    (new.floor, new.floor_stored) = (1_000, 1_000);
    tables.enter(new);
    let sid = Sid([1; 4]);
    assert!(!tables.settled(sid, Some(1_000 + RESERVE / 2 - 2), true));
    assert!(tables.settled(sid, Some(1_000 + RESERVE / 2 - 1), true));
    assert!(tables.settled(sid, None, false), "and stays so");
}

#[test]
fn sessions_and_handshakes_are_found_by_their_contact() {
    let mut end = End::new(1);
    let mut tables = end.tables();
    let (two, three) = (tables.chosen(&key(2)), tables.chosen(&key(3)));
    let first = tables.enter(session(1, two));
    let second = tables.enter(session(2, three));
    assert_eq!(tables.session_of(key(2).handle()), Some(first));
    assert_eq!(tables.session_of(key(3).handle()), Some(second));
    assert_eq!(tables.session_of(key(4).handle()), None);
    let first = tables.pending.insert(pending(1, two)).unwrap();
    let second = tables.pending.insert(pending(2, three)).unwrap();
    assert_eq!(tables.pending_of(key(2).handle()), Some(first));
    assert_eq!(tables.pending_of(key(3).handle()), Some(second));
    assert_eq!(tables.pending_of(key(4).handle()), None);
}

#[test]
fn a_dropped_session_leaves_its_contact_and_is_told() {
    let mut end = End::new(1);
    let mut tables = end.tables();
    let at = tables.chosen(&key(2));
    let old = tables.enter(session(1, at));
    let sending = tables.enter(session(2, at));
    tables.drop_session(old);
    assert_eq!(tables.contact(at).sessions, 1);
    assert_eq!(tables.contact(at).send, Some(Sid([2; 4])));
    tables.drop_session(old);
    assert_eq!(tables.contact(at).sessions, 1, "once only");
    tables.drop_session(sending);
    assert_eq!(
        (tables.contact(at).sessions, tables.contact(at).send),
        (0, None)
    );
    assert_eq!(tables.state.dropped, [Sid([1; 4]), Sid([2; 4])]);
    assert!(tables.sessions.is_empty());
}

/// SES-28: 24 h to send and 24 h more to receive.
#[test]
fn a_session_is_wiped_after_two_days() {
    let mut end = End::new(1);
    let mut tables = end.tables();
    let at = tables.chosen(&key(2));
    let hours = |h: u64| NOW.plus(Span::from_secs(3_600 * h));
    let mut aged = session(2, at);
    aged.aged = Span::from_secs(3_600);
    for new in [session(1, at), aged, session(3, at)] {
        tables.enter(new);
    }
    tables.purge(hours(47));
    assert_eq!(tables.sids(), [Sid([1; 4]), Sid([2; 4]), Sid([3; 4])]);
    tables.purge(hours(47).plus(MILLISECOND));
    assert_eq!(tables.sids(), [Sid([1; 4]), Sid([3; 4])]);
    tables.purge(hours(48));
    assert_eq!(tables.sids(), [Sid([1; 4]), Sid([3; 4])]);
    tables.purge(hours(48).plus(MILLISECOND));
    assert!(tables.sids().is_empty());
    assert_eq!(tables.state.dropped.len(), 3);
    assert_eq!(tables.contact(at).sessions, 0);
}

/// SES-25: gaps are given up after a day, whatever else keeps the session.
#[test]
fn upkeep_wipes_the_keys_of_old_gaps() {
    let mut end = End::new(1);
    let mut tables = end.tables();
    let at = tables.chosen(&key(2));
    let mut new = session(1, at);
    assert!(new.rx.commit::<Tom1>(64, NOW));
    tables.enter(new);
    let end = NOW.plus(keys::GAP_LIFE);
    tables.purge(Instant::from_millis(end.as_millis() - 1));
    assert_eq!(tables.session(Sid([1; 4])).rx.seen(1), keys::Seen::New);
    tables.purge(end);
    assert_eq!(tables.session(Sid([1; 4])).rx.seen(1), keys::Seen::TooOld);
}

#[test]
fn handshakes_that_are_over_leave_their_contacts() {
    let mut end = End::new(1);
    let mut tables = end.tables();
    let at = tables.chosen(&key(2));
    for reference in [1, 2] {
        assert!(tables.pending.insert(pending(reference, at)).is_ok());
        tables.contact(at).pending += 1;
    }
    tables.purge_pending(|_| false);
    assert_eq!((tables.pending.len(), tables.contact(at).pending), (2, 2));
    tables.purge_pending(|pending| pending.reference.0 == [2; 8]);
    assert_eq!((tables.pending.len(), tables.contact(at).pending), (1, 1));
    assert!(tables.pending.find(&[1; 8]).is_some());
    tables.purge_pending(|_| true);
    assert_eq!((tables.pending.len(), tables.contact(at).pending), (0, 0));
}
