//! A subscription belongs to its connection.

use serde_json::json;

use super::{Api, start};
use crate::common::{Dir, wait_for};

#[test]
fn a_subscription_ends_with_its_connection_even_while_that_waits() {
    let dir = Dir::new("topics");
    let _node = start(&dir, &[]);
    let [mut reader, mut other] = [&dir, &dir].map(Api::unix);
    let subscribe = json!({ "do": "subscribe", "name": "news" });
    let topic = reader.ask(subscribe.clone())["topic"].take();
    reader.ask(subscribe.clone());
    reader.put(json!({ "do": "publications", "topic": topic, "wait": true }));

    let unsubscribe = json!({ "do": "unsubscribe", "topic": topic });
    other.ask(subscribe);
    assert_eq!(other.ask(unsubscribe.clone())["ok"], true);
    assert_eq!(other.ask(unsubscribe)["input"], true);
    let list = json!({ "do": "subscriptions" });
    assert_eq!(other.ask(list.clone())[0]["topic"], topic);
    drop(reader);
    wait_for("its end", || other.ask(list.clone()) == json!([]));
}
