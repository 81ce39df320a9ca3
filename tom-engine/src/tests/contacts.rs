//! Only the user's own act makes a contact, however often the node restarts. Spec PRT-13.

use super::*;
use crate::api::{Hex, request};

const ANN: u8 = 1;
const EVE: u8 = 2;

fn start_ann(net: &mut Net) {
    net.start(ANN, Settings::default().durable(true), remembering());
    net.run(1);
}

fn start_eve(net: &mut Net) {
    net.start(EVE, Settings::default().durable(true), Config::default());
    net.keep(EVE, ANN);
}

fn lets_eve_in(net: &mut Net) -> bool {
    net.host(ANN).engine.admit_only_contacts(Some(Vec::new()));
    start_eve(net);
    let id = net.send(EVE, ANN, b"let me in");
    net.run(60);
    assert!(net.is_linked(EVE, ANN));
    net.is_proven(EVE, id)
}

/// Eve has written to Ann, and left. Returns her message.
fn after_a_message() -> (Net, Message) {
    let mut net = Net::new();
    start_ann(&mut net);
    start_eve(&mut net);
    net.host(ANN).unread = Some(VecDeque::new());
    net.send(EVE, ANN, b"hello");
    net.run(5);
    let message = net.host(ANN).unread.as_ref().unwrap()[0].clone();
    let now = net.now;
    net.host(ANN).read_all(now);
    net.run(1);
    net.stop(EVE);
    (net, message)
}

fn message_for_eve() -> request::Submit {
    request::Submit::new(key(EVE).into(), Hex(b"away".into()))
}

#[test]
fn only_a_message_of_the_user_makes_a_contact_across_restarts() {
    type Act = fn(&Message) -> Request;
    let acts: [(Act, bool); 3] = [
        (
            |it| request::Read::new(it.from.into(), it.id.into()).into(),
            false,
        ),
        (|_| message_for_eve().automatic(true).into(), false),
        (|_| message_for_eve().into(), true),
    ];
    for (act, makes_contact) in acts {
        let (mut net, message) = after_a_message();
        net.call(ANN, act(&message)).unwrap();
        for _ in 0..3 {
            start_ann(&mut net);
        }
        let act = act(&message);
        assert_eq!(lets_eve_in(&mut net), makes_contact, "{act:?}");
    }
}

#[test]
fn an_automatic_message_to_an_invite_arrives_and_makes_no_contact() {
    for automatic in [true, false] {
        let mut net = Net::new();
        start_ann(&mut net);
        net.start(EVE, Settings::default().durable(true), Config::default());
        let Ok(Reply::Invite(made)) = net.call(EVE, request::Invite::new()) else {
            panic!("no invite");
        };
        let to = made.invite;
        let json = format!(r#"{{"do":"submit","to":"{to}","hex":"6869","automatic":{automatic}}}"#);
        net.call(ANN, Request::parse(json.as_bytes()).unwrap())
            .unwrap();
        net.run_until(10, |net| net.hosts[&EVE].received == [b"hi"]);
        assert_eq!(lets_eve_in(&mut net), !automatic);
        start_ann(&mut net);
        assert_eq!(lets_eve_in(&mut net), !automatic);
    }
}
