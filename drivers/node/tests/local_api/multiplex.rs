//! One connection carries many calls and streams at once.

use serde_json::json;

use super::{Api, start};
use crate::common::Dir;

#[test]
fn a_request_that_waits_holds_up_no_other_and_streams_end_with_their_connection() {
    let dir = Dir::new("multiplex");
    let node = start(&dir, &[]);
    let mut provider = Api::unix(&dir);
    provider.ask(json!({ "do": "serve", "service": "echo" }));
    let mut caller = Api::unix(&dir);
    assert_eq!(caller.ask(json!({ "do": "multiplex" }))["ok"], true);

    let to = [node.address()];
    let connected = caller.ask(json!({ "do": "connect", "service": "echo", "to": to, "tag": 1 }));
    let near = &connected["reply"]["stream"];
    caller.put(json!({ "do": "stream_read", "stream": near, "tag": 2 }));
    let written =
        caller.ask(json!({ "do": "stream_write", "stream": near, "hex": "01", "tag": 3 }));
    assert_eq!(written, json!({ "tag": 3, "reply": { "ok": true } }));

    let groups = caller.ask(json!({ "do": "groups", "tag": 5 }));
    assert_eq!(groups, json!({ "tag": 5, "reply": [] }));
    let wrong = caller.ask(json!({ "do": "status", "tag": 4 }));
    assert!(wrong["tag"] == 4 && wrong["input"] == true, "{wrong}");
    let untagged = caller.ask(json!({ "do": "stream_read", "stream": near }));
    assert!(untagged["tag"].is_null() && untagged["input"] == true);

    let far = provider.ask(json!({ "do": "accept", "service": "echo" }))["stream"].take();
    provider.ask(json!({ "do": "stream_write", "stream": far, "hex": "02" }));
    assert_eq!(caller.until("tag", 2)["reply"]["hex"], "02");
    let read = json!({ "do": "stream_read", "stream": far });
    assert_eq!(provider.ask(read.clone())["hex"], "01");
    drop(caller);
    assert!(provider.ask(read)["error"].is_string());
}
