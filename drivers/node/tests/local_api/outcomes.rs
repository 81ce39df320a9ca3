//! A sender reads how its messages have ended, also after a restart. Spec: driver, "Outcomes".

use serde_json::{Value, json};
use tom::api::{Event, request};
use tom::{Client, Identity, MessageState, Outgoing};
use tom_core::api::RecordKind;
use tom_core::time::Span;
use tom_tokio::store::Store;

use super::{Api, send, start};
use crate::common::{Dir, SOMEBODY, status, wait_for};

fn unseen(api: &mut Api) -> Vec<Value> {
    let all = api.ask(json!({ "do": "outcomes" }));
    let ids = all.as_array().unwrap().iter().map(|it| it["id"].clone());
    ids.collect()
}

async fn own_node(dir: &Dir) -> Client {
    std::fs::create_dir_all(dir.path()).unwrap();
    let builder = Client::builder().identity(Identity::from_seed([1; 32]));
    let builder = builder.listen(([127, 0, 0, 1], 0).into()).open(false);
    builder
        .store(dir.path().join("store"))
        .start()
        .await
        .unwrap()
}

// Covers: DRV-52
#[tokio::test]
async fn the_store_erases_an_expired_message_and_leaves_its_outcome_for_the_first_stream() {
    let dir = Dir::new("weekend");
    let till = own_node(&dir).await;
    let (address, to) = (till.address(), SOMEBODY.parse::<tom::Address>().unwrap());
    let order = till
        .submit(Outgoing::new(to, vec![7; 500]))
        .await
        .unwrap()
        .id();
    till.shutdown().await;

    let open = || Store::open(&dir.path().join("store"), address, || {}).unwrap();
    let (mut store, _) = open();
    store.set_time(store.time().plus(Span::from_secs(2 * 86_400)));
    drop(store);
    let (store, records) = open();
    let messages = records.iter().filter(|it| it.0.kind == RecordKind::Outbox);
    let lengths: Vec<_> = messages.map(|it| it.1.bytes.len()).collect();
    assert!(matches!(lengths[..], [..=50]), "{lengths:?}");
    drop(store);

    own_node(&dir).await.shutdown().await;
    let till = own_node(&dir).await;
    assert!(till.outbox().await.unwrap().is_empty());
    assert_eq!(till.report().await.unwrap().stats.expired, 1);
    let first = till.api_events().next().await.unwrap();
    assert!(
        matches!(first, Event::Message { id, state, .. } if (id, state.0) == (order, MessageState::Expired))
    );
    till.shutdown().await;
    let till = own_node(&dir).await;
    assert!(
        till.request(request::Outcomes::new())
            .await
            .unwrap()
            .is_empty()
    );
}

// Covers: DRV-52
#[test]
fn a_proof_that_no_client_has_got_outlasts_a_restart_and_one_that_was_answered_does_not() {
    let (dir, there) = (Dir::new("unseen"), Dir::new("unseen-there"));
    let ben = start(&there, &[]);
    let ann = start(&dir, &["--peer", &ben.peer]);
    let mut api = Api::unix(&dir);
    api.deliver(&ben, "00");
    let submit = json!({ "do": "submit", "to": ben.address(), "hex": "01" });
    let proven = api.ask(submit)["id"].take();
    wait_for("the proof", || status(&dir)["counters"]["delivered"] == 2);
    let recalled = api.ask(send(SOMEBODY, "02", 0))["id"].take();
    api.next();
    api.ask(json!({ "do": "recall", "id": recalled }));
    drop(ann);

    let (code, out, _) = dir.run(&["outbox", "--ended"]);
    assert!(code == 0 && out.contains("recalled"), "{out}");
    assert_eq!(dir.run(&["outbox"]).1, "");
    let _ann = start(&dir, &[]);
    let (mut api, mut events) = (Api::unix(&dir), Api::unix(&dir));
    events.ask(json!({ "do": "events" }));
    assert_eq!(events.until("state", "delivered")["id"], proven);
    assert_eq!(events.until("state", "expired")["id"], recalled);
    assert_eq!(unseen(&mut api), [proven.clone(), recalled.clone()]);
    let path = api.ask(json!({ "do": "path", "id": proven }));
    assert_eq!(path["state"], "delivered");
    let mut unread = crate::common::tom();
    unread.args(["--data", dir.text(), "outbox", "--ended"]);
    let without_reader = std::io::pipe().unwrap().1;
    unread.stdout(without_reader).status().unwrap();
    assert_eq!(unseen(&mut api), [recalled]);
    assert_eq!(dir.run(&["outbox", "--ended"]).1.lines().count(), 1);
    assert!(unseen(&mut api).is_empty());
}
