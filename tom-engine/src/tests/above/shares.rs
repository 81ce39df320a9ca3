//! No peer, absent or present, stops another. Spec: streams, "Turns", "Credit", "Waiting for room", "Limits".

use super::*;
use crate::api::TransferState;
use crate::streams::MAX_CHUNK;

/// The numbers of a stream at its caller and at node 3.
type Ends = (u64, u64);

impl Net {
    fn begin_many(&mut self, from: u8, count: usize, request: &Request) -> Vec<RequestId> {
        (0..count)
            .map(|_| self.begin(from, request.clone()))
            .collect()
    }

    fn count_replies(&self, number: u8, ids: &[RequestId]) -> usize {
        ids.iter().filter(|id| self.has_reply(number, **id)).count()
    }

    /// Asks for so many streams at once, and returns how many the caller has got at their deadline.
    fn connect_many(&mut self, from: u8, count: usize) -> usize {
        let ids = self.begin_many(from, count, &connect().deadline_ms(Some(3_000)).into());
        let results = ids.into_iter().map(|id| self.finish(from, id));
        results.filter(Result::is_ok).count()
    }

    /// Node 3 answers its next call.
    fn answer_call(&mut self) -> Address {
        let accepted = self.accept();
        self.ok(3, request::ReplyTo::new(accepted.stream, Hex(vec![1])));
        accepted.from
    }

    #[track_caller]
    fn assert_call_is_replied_within(&mut self, from: u8, span: Span) {
        let began = self.now;
        let id = self.begin(from, call(b"x"));
        self.answer_call();
        let called = reply_of!(Called, self.finish(from, id));
        assert_eq!(called.outcome, Outcome::Replied);
        assert!(self.now.since(began) <= span, "{:?}", self.now.since(began));
    }

    /// Gives node 1 so much more to send, past the bound on one write.
    fn fill(&mut self, stream: u64, len: usize) {
        let engine = &mut self.host(1).engine;
        let stream = engine.rooms.streams.get(stream).unwrap();
        stream.outgoing.write(&vec![7; len], false);
        engine.messenger.news.is_due = true;
    }

    /// Reads at least so much at node 3, and returns how long that has taken.
    fn read_bytes(&mut self, stream: u64, len: usize) -> Span {
        let began = self.now;
        let mut read = 0;
        while read < len {
            let chunk = reply_of!(Chunk, self.call(3, request::StreamRead::new(stream)));
            read += chunk.hex.0.len();
        }
        self.now.since(began)
    }

    /// Leaves a stream from node 1 at node 3 with a wide window that is full. Its bytes skip the network, to save time.
    fn pause_download(&mut self) {
        let (_, far) = self.stream(1, connect());
        let now = self.now;
        let host = self.host(3);
        for is_read in [true, true, true, true, false] {
            let engine = &mut host.engine;
            let streams = &mut engine.rooms.streams;
            streams.receive_window(&mut engine.messenger, far);
            if is_read {
                let incoming = &mut streams.get(far).unwrap().incoming;
                incoming.read(usize::MAX, &mut Vec::new());
            }
            engine.messenger.news.is_due = true;
            host.drain(now);
        }
    }

    fn offer_small_file(&mut self, from: u8, to: u8, name: &str) -> Result<Reply, RequestError> {
        let path = format!("/out/{name}");
        self.files.all.insert(path.clone(), Some(vec![1]));
        self.call(from, request::SendFile::new(address(to), path))
    }

    #[track_caller]
    fn assert_file_arrives(&mut self, from: u8, to: u8) {
        self.offer_small_file(from, to, "wanted").unwrap();
        self.run(2);
        let mut offers = self.transfers(to).into_iter();
        let offer = offers.find(|offer| offer.name == "wanted").unwrap();
        self.ok(to, request::GetFile::new(offer.id.clone(), "/in".into()));
        self.run(2);
        let transfer = self.host(to).engine.rooms.transfers.get(&offer.id).unwrap();
        assert_eq!(transfer.state, TransferState::Done);
    }
}

/// The same as [`star`], with the small tables of a phone at every node.
fn star_of_phones(nodes: impl IntoIterator<Item = u8>) -> Net {
    let mut net = star([]);
    net.capacities = Capacities::phone();
    for number in nodes {
        net.start_end(number);
    }
    net.run(1);
    net
}

// Covers: SRV-20
#[test]
fn a_thousand_streams_open_at_once_and_idle_cheaply_beside_another_caller() {
    let mut net = star([1, 3, 4]);
    net.serve(&[1, 4], false);
    assert_eq!(net.connect_many(1, 1_000), 1_000);
    assert_eq!(net.connect_many(4, 1), 1);
    let accepted: Vec<reply::Accepted> = (0..1_001).map(|_| net.accept()).collect();
    let place = accepted.iter().position(|guest| guest.from == address(4));
    assert!(place <= Some(2), "callers take turns: {place:?}");

    let reading = net.begin(3, request::StreamRead::new(accepted[1_000].stream));
    let before = net.bytes_sent;
    net.run(130);
    assert!(!net.has_reply(3, reading), "it has not been given up");
    let per_second = (net.bytes_sent - before) / 130;
    assert!(per_second < 60_000, "{per_second}");
}

// Covers: SRV-1, STR-8
#[test]
fn greedy_callers_leave_streams_for_the_next_and_strangers_leave_some_for_the_known() {
    let mut net = star_of_phones([1, 3, 4, 5].into_iter().chain(10..14));
    net.serve(&[1, 4, 5], true);
    let strangers = [10, 11, 12, 13].map(|from| net.connect_many(from, 100));
    assert_eq!(strangers, [64, 32, 1, 1]);
    let known = [1, 4, 5].map(|from| net.connect_many(from, 100));
    assert_eq!(known, [46, 2, 2]);
    net.fails(
        5,
        connect(),
        Code::PeerBusy,
        "no room for more from this one",
    );

    net.ok(4, request::Serve::new("echo".into()).public(true));
    net.ok(3, connect().to(vec![address(4)]));
}

// Covers: SRV-21, STR-19
#[test]
fn a_stream_beyond_the_nodes_own_share_waits_until_one_is_closed() {
    let mut net = star([3, 4]);
    net.capacities = Capacities::phone();
    net.start_end(1);
    net.serve(&[1], false);
    let first = reply_of!(Connected, net.call(1, connect())).stream;
    assert_eq!(net.connect_many(1, 200), 127);
    net.fails(
        1,
        connect(),
        Code::TooManyStreams,
        "this node has too many streams",
    );

    let waiting = net.begin(1, connect());
    net.run(5);
    net.ok(1, request::StreamClose::new(first));
    net.finish(1, waiting).unwrap();
    net.ok(4, request::Serve::new("echo".into()).public(true));
    net.ok(1, connect().to(vec![address(4)]));
}

// Covers: SRV-21, STR-19
#[test]
fn calls_that_find_a_provider_busy_wait_quietly_and_are_all_replied() {
    let mut net = star([1]);
    net.capacities = Capacities::phone();
    net.start_end(3);
    net.serve(&[1], false);
    let ids = net.begin_many(1, 200, &call(b"x").deadline_ms(Some(60_000)).into());
    net.run(3);
    let before = net.bytes_sent;
    net.run(5);
    let per_second = (net.bytes_sent - before) / 5;
    assert!(per_second < 10_000, "{per_second}");
    assert_eq!(net.count_replies(1, &ids), 0);

    let late = reply_of!(Called, net.call(1, call(b"x").deadline_ms(Some(100))));
    assert_eq!(late.outcome, Outcome::Refused);
    assert!(late.reason.unwrap().contains("busy"));
    for _ in &ids {
        net.answer_call();
    }
    for id in ids {
        assert_eq!(
            reply_of!(Called, net.finish(1, id)).outcome,
            Outcome::Replied
        );
    }
}

// Covers: SRV-21, STR-19
#[test]
fn calls_to_sleeping_providers_stop_neither_a_call_nor_a_file() {
    let sleepers = 10..14;
    let mut net = star([1, 3].into_iter().chain(sleepers.clone()));
    net.serve(&[1], false);
    let request = noise(10_000);
    for sleeper in sleepers {
        let call = call(&request).to(vec![address(sleeper)]);
        // This brings a token, so the later calls do not wait for one.
        net.ok(1, call.clone());
        net.stop(sleeper);
        net.begin_many(1, 300, &call.deadline_ms(Some(80_000)).into());
    }
    net.run(5);
    net.assert_call_is_replied_within(1, Span::from_millis(500));
    net.assert_file_arrives(3, 1);
}

#[test]
fn calls_by_name_share_a_lookup_or_wait_for_one() {
    let mut net = star([3]);
    net.ok(3, request::Serve::new("echo".into()).list(true));
    net.run(10);
    let by_name = |name: String| request::Connect::new(name).deadline_ms(Some(30_000));
    for number in 0..256 {
        net.begin(3, by_name(format!("other-{number}")));
    }
    let ids = net.begin_many(3, 300, &by_name("echo".into()).into());
    for id in ids {
        net.finish(3, id).unwrap();
    }
}

#[test]
fn offers_for_absent_friends_stop_no_file_to_another() {
    let mut net = star([1, 3]);
    let mut offers = 0;
    for absent in 10..42 {
        let offer = |number: &usize| net.offer_small_file(1, absent, &number.to_string()).is_ok();
        offers += (0..20).take_while(offer).count();
    }
    // Beyond the 16 that are under way, a friend's offers wait for their turn.
    assert_eq!(offers, 23 * 20 + 16 + 8 * 4);
    net.assert_file_arrives(1, 3);
}

#[test]
fn unanswered_offers_of_many_contacts_leave_room_for_another() {
    let senders = 10..26;
    let mut net = star([1, 3].into_iter().chain(senders.clone()));
    for sender in senders {
        net.send(3, sender, b"hi");
        for number in 0..16 {
            net.offer_small_file(sender, 3, &number.to_string())
                .unwrap();
        }
        net.run(2);
    }
    assert!(net.transfers(3).len() >= 192);
    net.send(3, 1, b"hi");
    net.assert_file_arrives(1, 3);
}

#[test]
fn paths_that_are_slow_to_read_leave_room_for_the_next_peer_and_then_say_so() {
    let mut net = star([1]);
    net.files.reads_hang = true;
    let taken = [10, 11, 12, 13].map(|to| {
        let results = (0..32).map(|number| net.offer_small_file(1, to, &number.to_string()));
        results.filter(Result::is_ok).count()
    });
    assert_eq!(taken, [32, 16, 1, 1]);
    let refusal = net.offer_small_file(1, 13, "more").unwrap_err().to_string();
    assert!(refusal.contains("still being read"), "{refusal}");
}

#[test]
fn more_files_than_may_move_at_once_all_arrive() {
    let senders = 10..14;
    let mut net = star([3].into_iter().chain(senders.clone()));
    for sender in senders {
        net.send(3, sender, b"hi");
        for number in 0..16 {
            net.offer_small_file(sender, 3, &format!("{sender}-{number}"))
                .unwrap();
        }
    }
    net.run(5);
    for offer in net.transfers(3) {
        net.begin(3, request::GetFile::new(offer.id, "/in".into()));
    }
    net.run(5);
    let is_done = |transfer: &&reply::Transfer| transfer.state == TransferState::Done;
    assert_eq!(net.transfers(3).iter().filter(is_done).count(), 64);
}

#[test]
fn a_flood_of_strangers_displaces_no_invitation_of_a_contact() {
    let strangers = 10..44;
    let mut net = star([1, 3].into_iter().chain(strangers.clone()));
    net.send(3, 1, b"hi");
    for from in [1].into_iter().chain(strangers) {
        let id = reply_of!(Group, net.call(from, request::CreateGroup::new("g".into()))).group;
        net.ok(from, request::InviteMember::new(id, address(3)));
        net.run(1);
    }
    let all = reply_of!(Groups, net.call(3, request::Groups::new()));
    assert_eq!(all.len(), 32);
    assert!(all.iter().any(|group| group.inviter == Some(address(1))));
}

#[test]
fn paused_streams_slow_neither_a_file_nor_the_next_stream() {
    const LEN: usize = 200_000;
    let [alone, beside] = [0, 10].map(|paused| {
        let mut net = star([1, 3]);
        net.serve(&[1], false);
        for _ in 0..paused {
            net.pause_download();
        }
        let (near, far) = net.stream(1, connect());
        net.fill(near, LEN);
        let stream_time = net.read_bytes(far, LEN);

        net.files.all.insert("/out/file".into(), Some(noise(LEN)));
        net.ok(1, request::SendFile::new(address(3), "/out/file".into()));
        net.get(TransferState::Offered);
        let began = net.now;
        net.run_until(60, |net| net.files.all.contains_key("/in/file"));
        [stream_time, net.now.since(began)]
    });
    for (alone, beside) in alone.into_iter().zip(beside) {
        assert!(
            2 * beside.as_millis() <= 3 * alone.as_millis(),
            "{alone:?} {beside:?}"
        );
    }
}

// Covers: STR-18
#[test]
fn a_key_passes_a_hundred_downloads_on_a_slow_uplink() {
    let mut net = star([1, 3]);
    net.serve(&[1], false);
    let keys: Ends = net.stream(1, connect());
    let downloads: Vec<Ends> = (0..100).map(|_| net.stream(1, connect())).collect();
    // 1 Mbit/s.
    net.uplink_bytes_per_ms = Some(125);
    for (near, _) in &downloads {
        net.fill(*near, MAX_CHUNK);
    }
    net.run(4);
    for _ in 0..5 {
        net.fill(keys.0, 1);
        let time = net.read_bytes(keys.1, 1);
        assert!(time < Span::from_millis(400), "{time:?}");
    }
    let streams = &mut net.host(3).engine.rooms.streams;
    let arrived = |(_, far): &Ends| streams.get(*far).unwrap().incoming.available();
    let arrived: Vec<usize> = downloads.iter().map(arrived).collect();
    let least = arrived.iter().min().unwrap();
    assert!(arrived.iter().all(|len| *len <= 2 * least), "{arrived:?}");
}
