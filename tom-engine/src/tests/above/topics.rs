//! Spec: topics.

use super::calls::ring;
use super::*;

impl Net {
    fn subscribe(
        &mut self,
        numbers: impl IntoIterator<Item = u8>,
        subscribe: &request::Subscribe,
    ) -> Hex {
        let ids: Vec<_> = numbers
            .into_iter()
            .map(|number| reply_of!(Subscription, self.call(number, subscribe.clone())).topic)
            .collect();
        self.run(20);
        ids[0].clone()
    }

    fn publish(&mut self, from: u8, topic: &Hex, text: &str) {
        self.ok(from, request::Publish::new(topic.clone(), Hex(text.into())));
        self.run(2);
    }

    fn heard(&mut self, number: u8, topic: &Hex) -> Vec<String> {
        let page = reply_of!(
            Publications,
            self.call(number, request::Publications::new(topic.clone()))
        );
        page.into_iter()
            .map(|publication| String::from_utf8(publication.hex.0).unwrap())
            .collect()
    }

    /// None may be late or missed.
    fn read_all(&mut self, number: u8, topic: &Hex, after: &mut u64) -> Vec<String> {
        let mut texts = Vec::new();
        loop {
            let request = request::Publications::new(topic.clone()).after(*after);
            let page = reply_of!(Publications, self.call(number, request));
            if page.is_empty() {
                return texts;
            }
            for publication in page {
                assert!(!publication.late && publication.missed == 0);
                *after = publication.place;
                texts.push(String::from_utf8(publication.hex.0).unwrap());
            }
        }
    }

    fn subscription(&mut self, number: u8) -> reply::Subscription {
        reply_of!(
            Subscriptions,
            self.call(number, request::Subscriptions::new())
        )
        .remove(0)
    }
}

fn news() -> request::Subscribe {
    request::Subscribe::new("news".into())
}

// Covers: TOP-5, TOP-7, TOP-8
#[test]
fn each_subscriber_gets_a_publication_once_also_after_the_tree_has_lost_a_node() {
    let mut net = ring();
    let topic = net.subscribe(1..=5, &news());
    net.publish(1, &topic, "one");
    let copies = net.subscription(5).copies;
    net.publish(1, &topic, "two");
    assert_eq!(net.subscription(5).copies, copies + 1);
    net.stop(1);
    net.publish(2, &topic, "three");
    (2..=5).for_each(|number| assert_eq!(net.heard(number, &topic), ["one", "two", "three"]));
    net.ok(4, request::Unsubscribe::new(topic.clone()));
    net.run(91);
    assert_eq!(
        (net.subscription(5).peers, net.heard(5, &topic).len()),
        (2, 0)
    );
}

// Covers: TOP-5, TOP-7, TOP-8
#[test]
fn what_is_published_before_the_first_peer_arrives_with_it() {
    let mut net = ring();
    let topic = net.subscribe([1], &news());
    net.publish(1, &topic, "early");
    net.subscribe([6], &news());
    assert_eq!(net.heard(6, &topic), ["early"]);
}

// Covers: TOP-2, TOP-6
#[test]
fn an_owned_topic_takes_a_grant_and_a_private_one_its_secret() {
    let mut net = ring();
    let owned = net.subscribe(
        1..=3,
        &request::Subscribe::new(format!("news@{}", address(1))),
    );
    let publish = || request::Publish::new(owned.clone(), Hex(b"granted".into()));
    let grant = reply_of!(
        Granted,
        net.call(1, request::Grant::new(address(2), "news".into()))
    )
    .grant;
    net.refuses(2, publish(), "grant");
    net.refuses(3, publish().grant(Some(grant.clone())), "grant");
    net.ok(2, publish().grant(Some(grant)));
    net.publish(1, &owned, "owner");
    assert_eq!(net.heard(3, &owned).len(), 2);

    let private = net.subscribe(4..=5, &news().secret(Some("word".into())));
    let mut join = crate::context::live_payload(crate::Port::TOPICS, 0, 0);
    crate::wire::topic::Frame::Join([0; 16]).write(private.0.first_chunk().unwrap(), &mut join);
    crate::testing::context(&mut net.host(6).engine).send_loose(key(4), &join);
    net.subscribe([6], &news().secret(Some("guess".into())));
    assert_eq!([4, 6].map(|number| net.subscription(number).peers), [1, 0]);
}

// Covers: TOP-3, TOP-4
#[test]
fn a_subscriber_takes_twelve_peers_and_refers_the_rest() {
    let mut net = star(10..40);
    net.start(RELAY, Settings::default(), Config::default());
    net.run(60);
    let topic = (10..40)
        .map(|number| net.subscribe([number], &news()))
        .last()
        .unwrap();
    let peers: Vec<_> = (10..40)
        .map(|number| net.subscription(number).peers)
        .collect();
    assert!(
        peers.contains(&12) && peers.iter().all(|peers| (4..=12).contains(peers)),
        "{peers:?}"
    );
    net.publish(39, &topic, "all");
    (10..40).for_each(|number| assert_eq!(net.heard(number, &topic), ["all"]));
}

/// TOP-7, TOP-15.
// Covers: TOP-14, TOP-15, TOP-16
#[test]
fn a_new_subscriber_gets_the_replay_first_and_in_order() {
    for count in [10, 700] {
        let mut net = ring();
        let topic = net.subscribe([1], &news());
        let publish =
            |value: usize| request::Publish::new(topic.clone(), Hex(value.to_string().into()));
        (0..count).for_each(|value| net.ok(1, publish(value)));
        net.ok(6, news());
        while net.subscription(1).peers == 0 {
            net.run_while(Span::from_millis(10), |_| true);
        }
        net.ok(1, publish(count));
        net.run(20);
        let replayed = count.saturating_sub(512)..=count;
        let expected: Vec<_> = replayed.map(|value| value.to_string()).collect();
        assert_eq!(net.read_all(6, &topic, &mut 0), expected);
    }
}

/// TOP-7.
#[test]
fn a_subscriber_that_restarts_before_its_peer_has_noticed_gets_the_replay() {
    let mut net = star([1, 3]);
    net.start(RELAY, Settings::default(), Config::default());
    net.run(60);
    let topic = net.subscribe([1, 3], &news());
    net.publish(1, &topic, "before");
    net.stop(3);
    net.publish(1, &topic, "meanwhile");
    net.run(10);
    net.start_end(3);
    net.run(5);
    net.subscribe([3], &news());
    assert_eq!(net.heard(3, &topic), ["before", "meanwhile"]);
}

/// TOP-9.
// Covers: TOP-9
#[test]
fn a_prompt_reader_gets_more_than_the_cache_holds() {
    let mut net = ring();
    let topic = net.subscribe(1..=2, &news());
    let (mut after, mut count) = (0, 0);
    for _ in 0..600 {
        net.ok(
            1,
            request::Publish::new(topic.clone(), Hex(vec![b'x'; 16_384])),
        );
        net.run_while(Span::from_millis(50), |_| true);
        count += net.read_all(2, &topic, &mut after).len();
    }
    net.run(1);
    assert_eq!(count + net.read_all(2, &topic, &mut after).len(), 600);
}

#[test]
fn a_publisher_keeps_more_than_a_few_publications_in_flight() {
    let mut net = ring();
    let topic = net.subscribe(1..=2, &news());
    let publish = request::Publish::new(topic.clone(), Hex(vec![b'x'; 50]));
    let mut published = 0;
    for _ in 0..100 {
        while published < 1_500 && net.call(1, publish.clone()).is_ok() {
            published += 1;
        }
        net.run_while(Span::from_millis(10), |_| true);
    }
    assert_eq!(net.read_all(2, &topic, &mut 0).len(), 1_500);
}

#[test]
fn a_node_has_at_most_64_topics() {
    let mut net = ring();
    (0..64).for_each(|number| net.ok(6, request::Subscribe::new(format!("topic-{number}"))));
    net.refuses(6, news(), "unsubscribe");
}

#[test]
fn a_subscriber_that_is_told_of_a_revocation_takes_no_more_publications_under_that_grant() {
    let mut net = ring();
    let owned = request::Subscribe::new(format!("news@{}", address(1)));
    let topic = net.subscribe(2..=4, &owned);
    let grant = request::Grant::new(address(2), "news".into()).only_topic(true);
    let grant = reply_of!(Granted, net.call(1, grant)).grant;
    let revoke = request::Revoke::new(grant.clone()).providers(vec![address(3)]);
    net.ok(1, revoke);
    net.run(5);
    let listed = net.call(1, request::Grants::new().revoking(true));
    assert!(reply_of!(Grants, listed).is_empty());
    let publish = request::Publish::new(topic.clone(), Hex("late".into()));
    net.ok(2, publish.grant(Some(grant)));
    net.run(2);
    assert_eq!(net.heard(3, &topic), [""; 0]);
    assert_eq!(net.heard(4, &topic), ["late"]);
}

/// TOP-12, TOP-13.
// Covers: TOP-12, TOP-13
#[test]
fn a_topic_that_is_hours_old_has_room_for_a_newcomer() {
    let mut net = star(10..24);
    net.start(RELAY, Settings::default(), Config::default());
    net.run(60);
    let topic = net.subscribe(10..23, &news());
    net.run(6 * 3_600);
    let peers: Vec<_> = (10..23).map(|it| net.subscription(it).peers).collect();
    assert!(peers.iter().sum::<u32>() <= 13 * 8, "{peers:?}");
    net.subscribe([23], &news());
    net.publish(10, &topic, "welcome");
    (10..24).for_each(|number| assert_eq!(net.heard(number, &topic), ["welcome"]));
}

/// TOP-4.
#[test]
fn phones_alone_have_a_topic() {
    let mut net = ring();
    let phone = open().open(Some(NetworkSettings::default().service(2)));
    for number in [7, 8] {
        net.start(number, phone, Config::default());
        net.keep(number, 1);
    }
    net.run(60);
    let topic = net.subscribe([7, 8], &news());
    net.publish(7, &topic, "among phones");
    assert_eq!(net.heard(8, &topic), ["among phones"]);
}

/// SRV-18.
#[test]
fn a_restored_subscriber_shuts_earlier_publishers_out_and_says_so() {
    let mut net = star([1, 3, 4]);
    net.start(RELAY, Settings::default(), Config::default());
    net.run(60);
    let grant = request::Grant::new(address(4), "news".into());
    let grant = reply_of!(Granted, net.call(1, grant)).grant;
    let backup = net.back_up(3);
    net.start_from(3, backup);
    net.run(5);
    let owned = request::Subscribe::new(format!("news@{}", address(1)));
    let topic = net.subscribe([3, 4], &owned);
    let publish = |net: &mut Net, text: &str| {
        let publish = request::Publish::new(topic.clone(), Hex(text.into()));
        net.ok(4, publish.grant(Some(grant.clone())));
        net.run(2);
    };
    publish(&mut net, "in doubt");
    let is_shut = |event: &Event| matches!(event, Event::PublisherShut { .. });
    assert_eq!(net.host(3).count_events(is_shut), 1);
    net.ok(3, request::ConfirmGrants::new().issuers(vec![address(1)]));
    publish(&mut net, "confirmed");
    assert_eq!(net.heard(3, &topic), ["confirmed"]);
}
