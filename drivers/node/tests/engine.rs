//! What every driver has from the engine, on real sockets and with default settings.

use std::time::Duration;

use tom::api::{Event, Reply, TypedRequest, request};
use tom::{Client, Error, Identity, Peer, TransportKind};

use crate::common::{Dir, fixed_address};
use crate::noise::{HERE, builder};

const LIMIT: Duration = Duration::from_secs(60);

async fn invite(node: &Client) -> String {
    let Ok(Reply::Invite(made)) = node.call(request::Invite::new()).await else {
        panic!("no invite")
    };
    made.invite
}

fn member() -> tom::Builder {
    Client::builder()
        .identity(Identity::generate().unwrap())
        .listen(HERE.into())
        .patience(LIMIT)
}

#[tokio::test]
async fn a_default_node_and_one_without_quic_join_by_either_invite_and_exchange_long_messages() {
    for quic_invites in [true, false] {
        let host = member().quic(quic_invites).start().await.unwrap();
        let guest = member().quic(!quic_invites).start().await.unwrap();
        for (from, to, recipient) in [
            (&guest, &host, invite(&host).await),
            (&host, &guest, guest.address().to_string()),
        ] {
            let mut messages = to.messages();
            let (delivery, message) =
                tokio::join!(from.deliver(recipient, [7; 60_000]), messages.next());
            assert!(delivery.unwrap().is_delivered() && message.unwrap().bytes == [7; 60_000]);
        }
        assert_eq!(
            host.report().await.unwrap().transports[0].kind,
            TransportKind::Noise
        );
    }
}

#[tokio::test]
async fn a_typed_request_gives_its_own_reply_or_its_error() {
    let node = member().start().await.unwrap();
    let status = node.request(request::Status::new()).await.unwrap();
    assert_eq!(status.address.0, node.address());

    let create = request::CreateGroup::new("club".into());
    let created = node.request(create).await.unwrap();
    let groups = node.request(request::Groups::new()).await.unwrap();
    assert_eq!(groups.len(), 1);
    assert_eq!(groups[0].group, created.group);

    let to_itself = request::Submit::new(status.address, b"hi".to_vec().into());
    let refused = node.request(to_itself).await;
    assert!(matches!(refused, Err(Error::Refused(_))), "{refused:?}");

    let other_reply = node.call(request::Outbox::new()).await.unwrap();
    assert!(request::Groups::reply_in(other_reply).is_none());
}

#[tokio::test]
async fn a_message_whose_life_is_ended_while_it_is_awaited_has_expired() {
    let node = member().start().await.unwrap();
    let recall = async {
        loop {
            if let Some(message) = node.request(request::Outbox::new()).await.unwrap().pop() {
                return node.request(request::Recall::new(message.id)).await;
            }
        }
    };
    let (delivery, recalled) = tokio::join!(node.deliver(crate::common::SOMEBODY, "hi"), recall);
    recalled.unwrap();
    assert_eq!(delivery.unwrap_err().code(), tom::api::Code::Expired);
}

#[tokio::test]
async fn a_missing_proof_is_an_error_and_the_reason_is_reported() {
    let transport = tom::TransportConfig {
        dial_timeout: Duration::from_millis(200),
        ..Default::default()
    };
    let node = builder()
        .transport(transport)
        .patience(Duration::from_millis(10));
    let node = node.start().await.unwrap();
    let (mut events, absent) = (node.api_events(), Identity::generate().unwrap().address());
    let result = node
        .deliver(Peer::at(absent, &[fixed_address()]), "hi")
        .await;
    assert!(matches!(result, Err(Error::Unproven(_))), "{result:?}");
    let event = tokio::time::timeout(LIMIT, events.next()).await.unwrap();
    assert!(
        matches!(&event, Some(Event::Unreachable { peer, reason, .. }) if peer.0 == absent && reason.contains("no answer")),
        "{event:?}"
    );
    assert!(matches!(
        node.deliver("nobody", "hi").await,
        Err(Error::Request(_))
    ));
}

#[tokio::test]
async fn a_second_node_is_refused_the_identity_of_one_that_runs() {
    let dir = Dir::new("identity-in-use");
    let start = || {
        Client::builder()
            .data(dir.path())
            .listen(HERE.into())
            .start()
    };
    let first = start().await.unwrap();
    assert!(matches!(start().await, Err(Error::IdentityInUse(_))));
    let address = first.address();
    drop(first);
    assert_eq!(start().await.unwrap().address(), address);
}

/// Runs again as a program of its own, since the user's data directory comes from the environment.
#[tokio::test]
async fn a_program_beside_a_running_node_gets_its_own_identity_and_reaches_that_node() {
    if let Ok(running) = std::env::var("TOM_TEST_RUNNING") {
        let program = Client::builder()
            .listen(HERE.into())
            .patience(LIMIT)
            .start()
            .await
            .unwrap();
        assert_ne!(program.address().to_string(), running);
        let _proven = program.deliver(running, "from beside").await.unwrap();
        return;
    }
    let home = Dir::new("beside");
    let data = home.path().join(if cfg!(target_os = "macos") {
        "Library/Application Support/tom"
    } else {
        "tom"
    });
    let running = Client::builder()
        .data(data)
        .listen(HERE.into())
        .start()
        .await
        .unwrap();
    let program = tokio::process::Command::new(std::env::current_exe().unwrap())
        .arg("a_program_beside_a_running_node")
        .envs([("XDG_DATA_HOME", home.path()), ("HOME", home.path())])
        .env("TOM_TEST_RUNNING", running.address().to_string())
        .output();
    let mut messages = running.messages();
    let (output, message) = tokio::join!(program, tokio::time::timeout(LIMIT, messages.next()));
    assert!(output.as_ref().unwrap().status.success(), "{output:?}");
    assert_eq!(message.unwrap().unwrap().text(), "from beside");
}
