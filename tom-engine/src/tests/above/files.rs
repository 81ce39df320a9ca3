//! Spec: files.

use super::*;
use crate::api::TransferState as State;

pub(super) const BIG: usize = 3_000_000;

impl Net {
    pub(super) fn transfers(&mut self, number: u8) -> Vec<reply::Transfer> {
        self.host(number).engine.rooms.transfers.list()
    }

    /// Runs until a node's newest transfer is in this state.
    #[track_caller]
    pub(super) fn reach(&mut self, number: u8, state: State) -> reply::Transfer {
        let newest = |net: &Self| net.hosts[&number].engine.rooms.transfers.list().pop();
        self.run_while(Span::from_secs(600), |net| {
            newest(net).is_none_or(|transfer| transfer.state != state)
        });
        let transfer = newest(self).unwrap();
        assert_eq!(transfer.state, state, "{transfer:?}");
        transfer
    }

    pub(super) fn offer_file(&mut self, from: u8, path: &str) {
        self.files.all.entry(path.into()).or_insert(Some(vec![1]));
        self.ok(from, request::SendFile::new(address(3), path.into()));
    }

    pub(super) fn get(&mut self, from: State) {
        let id = self.reach(3, from).id;
        self.ok(3, request::GetFile::new(id, "/in".into()));
    }

    #[track_caller]
    pub(super) fn assert_delivered(&mut self) {
        self.reach(1, State::Done);
        assert!(self.files.below("/in/box") == self.files.below("/out/box"));
        assert!(
            self.files
                .below("/in")
                .keys()
                .all(|path| path.starts_with("/box"))
        );
    }
}

pub(super) fn offered() -> Net {
    let mut net = star([1, 3, 4]);
    let all = [
        ("", None),
        ("/a b", Some(noise(70_000))),
        ("/big", Some(noise(BIG))),
        ("/empty", Some(vec![])),
        ("/sub", None),
        ("/sub/none", None),
        ("/sub/é", Some(vec![7])),
    ];
    net.files
        .all
        .extend(all.map(|(path, bytes)| (format!("/out/box{path}"), bytes)));
    net.offer_file(1, "/out/box");
    net.reach(3, State::Offered);
    net
}

// Covers: FIL-3, FIL-4
#[test]
fn a_folder_moves_only_once_it_is_asked_for_and_is_done_only_when_whole() {
    let mut net = offered();
    net.run(600);
    assert!(net.files.below("/in").is_empty() && net.transfers(1)[0].state == State::Offered);
    net.get(State::Offered);
    net.assert_delivered();
    assert_eq!(net.files.written, BIG + 70_001);
}

// Covers: FIL-7
#[test]
fn a_transfer_resumes_after_a_restart_of_either_end() {
    let mut net = offered();
    net.get(State::Offered);
    for (number, written) in [(3, BIG / 4), (1, BIG / 2)] {
        net.run_until(60, |net| net.files.written > written);
        net.start_end(number);
    }
    net.assert_delivered();
    assert!(net.files.written < 3 * BIG / 2, "{}", net.files.written);
}

#[test]
fn a_transfer_resumes_within_seconds_however_long_its_sender_was_away() {
    for away in [500, 3_000] {
        let mut net = offered();
        net.get(State::Offered);
        net.run_until(60, |net| net.files.written > 0);
        net.stop(1);
        net.run(away);
        let written = net.files.written;
        net.start_end(1);
        net.run_until(5, |net| net.files.written > written);
    }
}

// Covers: FIL-3, FIL-4
#[test]
fn an_existing_name_and_a_full_disk_are_errors_that_lose_nothing() {
    let mut net = offered();
    net.files.all.insert("/in/box".into(), Some(vec![9]));
    net.get(State::Offered);
    assert!(
        net.reach(3, State::Failed)
            .error
            .unwrap()
            .contains("exists")
    );
    assert_eq!(
        (net.files.all.remove("/in/box"), net.files.written),
        (Some(Some(vec![9])), 0)
    );
    net.files.room = Some(BIG / 2);
    net.get(State::Failed);
    assert!(net.reach(3, State::Failed).error.unwrap().contains("full"));
    net.files.room = None;
    net.get(State::Failed);
    net.assert_delivered();
    assert!(net.files.written < 3 * BIG / 2, "{}", net.files.written);
}

// Covers: FIL-6
#[test]
fn a_changed_source_or_a_wrong_piece_stops_both_ends_and_what_was_right_is_kept() {
    for (version, why) in [(1, "changed"), (0, "does not match")] {
        let mut net = offered();
        // Otherwise it would fail before the first sync.
        net.uplink_bytes_per_ms = Some(1_000);
        let flip = |net: &mut Net| {
            net.files
                .all
                .get_mut("/out/box/big")
                .unwrap()
                .as_mut()
                .unwrap()[BIG - 1] ^= 1
        };
        flip(&mut net);
        net.get(State::Offered);
        net.run_until(60, |net| net.files.written > 200_000);
        net.files.version = version;
        for number in [3, 1] {
            let error = net.reach(number, State::Failed).error.unwrap();
            assert!(error.contains(why), "{error}");
        }
        let kept = net
            .files
            .below("/in")
            .into_iter()
            .find(|(path, _)| path.ends_with("/big"))
            .unwrap()
            .1
            .unwrap();
        assert!(
            kept.len() > 100_000
                && noise(BIG).starts_with(&kept)
                && net.files.below("/in/box").is_empty()
        );
        flip(&mut net);
        net.run(2);
        net.offer_file(1, "/out/box");
        net.get(State::Offered);
        net.assert_delivered();
        assert!(
            net.files.written < BIG + 70_001 + kept.len(),
            "{}",
            net.files.written
        );
    }
}

// Covers: FIL-5
#[test]
fn a_transfer_is_served_only_to_its_recipient() {
    let mut net = offered();
    let id = net.transfers(1).remove(0).id;
    let number = net.host(1).engine.rooms.transfers.number_of(&id);
    net.files.all.insert("/out/other".into(), Some(vec![1]));
    net.ok(1, request::SendFile::new(address(4), "/out/other".into()));
    net.reach(4, State::Offered);
    let thief = &mut net.host(4).engine;
    thief
        .rooms
        .streams
        .ask_provider(&mut thief.messenger, key(1));
    net.run(1);
    let open = crate::streams::Open {
        service: crate::wire::name::service(crate::files::SERVICE),
        kind: crate::streams::Kind::File,
        patience: 0,
        grant: &[],
        waits_for_acceptance: false,
    };
    let thief = &mut net.host(4).engine;
    let stream = thief
        .rooms
        .streams
        .open(&thief.messenger, key(1), open)
        .unwrap();
    thief
        .rooms
        .streams
        .get(stream)
        .unwrap()
        .outgoing
        .write(&[&number[..], &[0; 8], &1_u64.to_le_bytes()].concat(), true);
    thief.messenger.news.is_due = true;
    net.run(5);
    let stream = net.host(4).engine.rooms.streams.get(stream).unwrap();
    assert!(stream.failure.is_some() && stream.incoming.available() == 0);
}

#[test]
fn offers_have_a_share_for_each_sender_and_strangers_leave_room_for_contacts() {
    let mut net = star([1, 3].into_iter().chain(10..15));
    net.send(3, 1, b"hi");
    for from in (10..15).chain([1]) {
        (0..32).for_each(|number| net.offer_file(from, &format!("/out/{number}")));
        net.run(30);
    }
    let offers = net.transfers(3);
    let of = |from| {
        offers
            .iter()
            .filter(|offer| offer.peer == address(from))
            .count()
    };
    assert_eq!([10, 11, 12, 13, 14, 1].map(of), [16, 16, 16, 1, 1, 16]);
}

#[test]
fn withdrawn_offers_do_not_push_out_a_transfer_that_the_user_took() {
    let mut net = offered();
    net.get(State::Offered);
    net.assert_delivered();
    for round in 0..17 {
        (0..16).for_each(|number| net.offer_file(4, &format!("/out/{round}-{number}")));
        net.run(5);
        for offer in net.transfers(4) {
            if offer.state == State::Offered {
                net.ok(4, request::CancelTransfer::new(offer.id));
            }
        }
        net.run(5);
    }
    let listed = net.transfers(3);
    assert_eq!((listed.len(), listed[0].state), (256, State::Done));
}

#[test]
fn hundreds_of_offers_wait_across_a_restart_and_leave_room_for_messages() {
    let mut net = star([1]);
    let names: Vec<String> = (0..200).map(|number| number.to_string()).collect();
    for (name, more) in names.iter().zip((0..200).rev()) {
        let path = format!("/out/{name}");
        net.files
            .all
            .insert(path.clone(), Some(name.clone().into()));
        net.ok(1, request::SendFile::new(address(3), path).more(more));
        net.run(1);
    }
    net.start_end(1);
    net.start_end(3);
    let message = net.send(1, 3, b"the photos are coming");
    net.run_until(60, |net| net.is_proven(1, message));
    for _ in 0..60 {
        for offer in net.transfers(3) {
            if offer.state == State::Offered {
                net.ok(3, request::GetFile::new(offer.id, "/in".into()));
            }
        }
        net.run(2);
    }
    assert!(net.files.below("/in") == net.files.below("/out"));
    let arrived = net.transfers(3).into_iter().map(|offer| offer.name);
    assert_eq!(arrived.collect::<Vec<_>>(), names);
}

#[test]
fn a_recipient_gets_half_of_the_room_for_waiting_offers() {
    let mut net = star([1, 4]);
    for number in 0..16 + 4_096 {
        net.offer_file(1, &format!("/out/{number}"));
        net.drain();
    }
    net.run(1);
    let again = |to| request::SendFile::new(address(to), "/out/0".into());
    net.refuses(1, again(3), "4096 offers wait for this peer");
    net.ok(1, again(4));
    net.reach(4, State::Offered);
}
