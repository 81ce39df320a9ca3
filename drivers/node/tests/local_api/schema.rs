//! The schema describes every request, and what a real node answers.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use jsonschema::Validator;
use serde_json::{Value, json};

use super::{Api, access, send, start};
use crate::common::{Dir, Node, SOMEBODY, wait_for};

const SCHEMA: &str = include_str!("../../api/schema.json");
const MANUAL: &str = include_str!("../../api/README.md");

/// The schema leaves room for later versions. This version may only say what the schema lists.
fn close(schema: &mut Value) {
    if let Some(fields) = schema.as_object_mut() {
        fields.values_mut().for_each(close);
        if fields.contains_key("properties") {
            fields.insert("additionalProperties".into(), false.into());
        }
        if let Some(values) = fields.remove("examples") {
            fields.insert("enum".into(), values);
        }
    } else if let Some(items) = schema.as_array_mut() {
        items.iter_mut().for_each(close);
    }
}

fn validator(definition: &str) -> Validator {
    let mut schema: Value = serde_json::from_str(SCHEMA).unwrap();
    close(&mut schema);
    schema.as_object_mut().unwrap().remove("anyOf");
    schema["$ref"] = format!("#/$defs/{definition}").into();
    jsonschema::validator_for(&schema).unwrap()
}

fn validate(definition: &str, value: &Value) -> Result<(), String> {
    thread_local! {
        // Building a validator costs far more than using it.
        static VALIDATORS: RefCell<BTreeMap<String, Validator>> = RefCell::default();
    }
    VALIDATORS.with_borrow_mut(|validators| {
        let entry = validators.entry(definition.to_owned());
        entry
            .or_insert_with(|| validator(definition))
            .validate(value)
            .map_err(|error| format!("{definition}: {error} in {value}"))
    })
}

fn ask_about_the_network(api: &mut Api, home: &Node) {
    wait_for("a home", || {
        api.ask(json!({ "do": "status" }))["network"]["homes"] != 0
    });
    wait_for("a peer", || {
        api.ask(json!({ "do": "peers" }))[0].is_object()
    });
    for request in [
        json!({ "do": "version" }),
        json!({ "do": "keep", "peer": home.peer }),
        json!({ "do": "dial", "peer": home.peer }),
        json!({ "do": "dial", "peer": home.peer, "retry": true }),
        json!({ "do": "invite", "at": ["example.org:4433"], "name": "Ann" }),
        json!({ "do": "join", "invite": format!("tom://{}", home.peer) }),
        json!({ "do": "broadcast", "hex": "6869" }),
        json!({ "do": "submit", "to": SOMEBODY, "hex": "00", "life_s": 600 }),
        json!({ "do": "look_up", "handle": "0123456789abcdef" }),
        json!({ "do": "anchor", "of": SOMEBODY }),
        json!({ "do": "set_anchor", "hex": "ab".repeat(32) }),
        json!({ "do": "misbehave", "how": "not" }),
    ] {
        wait_for(&request.to_string(), || {
            api.ask(request.clone())["error"].is_null()
        });
    }
}

/// The answer, which must be no error.
fn done(api: &mut Api, request: Value) -> Value {
    let answer = api.ask(request.clone());
    assert!(answer["error"].is_null(), "{request}: {answer}");
    answer
}

fn ask_about_ports_and_grants(api: &mut Api) {
    let grant = done(
        api,
        json!({ "do": "grant", "holder": SOMEBODY, "service": "echo" }),
    );
    done(api, json!({ "do": "submit", "to": SOMEBODY, "hex": "01" }));
    for request in [
        json!({ "do": "grants" }),
        json!({ "do": "confirm_grants" }),
        json!({ "do": "revoke", "grant": grant["grant"] }),
        json!({ "do": "open_port", "port": "org.example", "allow": [SOMEBODY] }),
        json!({ "do": "ports" }),
        json!({ "do": "close_port", "port": "org.example" }),
        json!({ "do": "block", "address": SOMEBODY }),
        json!({ "do": "blocked" }),
        json!({ "do": "contacts" }),
        json!({ "do": "set_name", "name": "Somebody", "address": SOMEBODY }),
        json!({ "do": "set_verified", "address": SOMEBODY, "verified": true }),
        json!({ "do": "people" }),
        json!({ "do": "remove_name", "name": "Somebody" }),
        json!({ "do": "safety_number", "address": SOMEBODY }),
        json!({ "do": "unblock", "address": SOMEBODY }),
    ] {
        assert_ne!(done(api, request), json!([]));
    }
    let statement = done(api, json!({ "do": "sign_retirement" }))["statement"].take();
    done(
        api,
        json!({ "do": "retire", "statement": statement, "stop_telling": true }),
    );
    assert_ne!(done(api, json!({ "do": "retirements" })), json!([]));
}

fn use_a_service(caller: &mut Api, provider: &mut Api, at: &Node) {
    done(
        provider,
        json!({ "do": "serve", "service": "echo", "public": true, "list": true }),
    );
    assert!(done(provider, json!({ "do": "services" }))[0].is_object());
    wait_for("a provider", || {
        caller.ask(json!({ "do": "find", "service": "echo" }))[0].is_object()
    });
    let (to, accept) = ([at.address()], json!({ "do": "accept", "service": "echo" }));

    caller.put(
        json!({ "do": "call", "service": "echo", "to": to, "hex": "01", "deadline_ms": 60_000 }),
    );
    let call = done(provider, accept.clone());
    done(
        provider,
        json!({ "do": "reply", "stream": call["stream"], "hex": "02" }),
    );
    assert!(caller.next().unwrap()["error"].is_null());

    caller.put(json!({ "do": "connect", "service": "echo", "to": to, "deadline_ms": 60_000 }));
    let far = done(provider, accept)["stream"].take();
    let near = caller.next().unwrap()["stream"].take();
    done(
        caller,
        json!({ "do": "stream_write", "stream": near, "hex": "03", "end": true }),
    );
    assert_eq!(
        done(provider, json!({ "do": "stream_read", "stream": far }))["hex"],
        "03"
    );
    done(caller, json!({ "do": "stream_wait", "stream": near }));
    done(caller, json!({ "do": "stream_close", "stream": near }));
    done(provider, json!({ "do": "unserve", "service": "echo" }));
}

fn move_a_file(sender: &mut Api, recipient: &mut Api, to: &Node) {
    let [from, into] = ["from", "into"].map(Dir::new);
    for dir in [&from, &into] {
        std::fs::create_dir(dir.path()).unwrap();
    }
    let offer = |to: &str| json!({ "do": "send_file", "to": to, "path": from.text() });
    let (list, unwanted) = (json!({ "do": "transfers" }), done(sender, offer(SOMEBODY)));
    done(sender, offer(to.address()));
    let id = done(recipient, json!({ "do": "offers", "wait": true }))[0]["id"].take();
    done(
        recipient,
        json!({ "do": "get_file", "transfer": id, "into": into.text() }),
    );
    let end = json!({ "do": "transfer_status", "transfer": id, "wait": true });
    assert_eq!(done(recipient, end)["state"], "done");
    assert_eq!(recipient.ask(list)[0]["state"], "done");
    done(
        sender,
        json!({ "do": "cancel_transfer", "transfer": unwanted["id"] }),
    );
}

fn join_a_group(owner: &mut Api, member: &mut Api, at: &Node) -> Value {
    let group = done(owner, json!({ "do": "create_group", "name": "club" }))["group"].take();
    let list = json!({ "do": "groups" });
    for answer in ["decline_invitation", "accept_invitation"] {
        done(
            owner,
            json!({ "do": "invite_member", "group": group, "address": at.address() }),
        );
        wait_for("an invitation", || member.ask(list.clone())[0].is_object());
        done(member, json!({ "do": answer, "group": group }));
        wait_for("the answer", || {
            owner
                .ask(json!({ "do": "members", "group": group }))
                .as_array()
                .unwrap()
                .iter()
                .all(|member| member["role"] != "invited")
        });
    }
    wait_for("the roster", || {
        member.ask(list.clone())[0]["state"] == "member"
    });
    group
}

fn use_a_group(owner: &mut Api, member: &mut Api, at: &Node) {
    let group = join_a_group(owner, member, at);
    let [from, into] = ["posted", "fetched"].map(Dir::new);
    for dir in [&from, &into] {
        std::fs::create_dir(dir.path()).unwrap();
    }
    std::fs::write(from.path().join("note"), "hi").unwrap();
    let post = done(owner, json!({ "do": "post", "group": group, "hex": "01" }));
    let posts = done(
        member,
        json!({ "do": "posts", "group": group, "wait": true }),
    );
    assert_eq!(posts[0]["id"], post["id"]);
    let file = done(
        owner,
        json!({ "do": "post_file", "group": group, "path": from.text() }),
    );
    wait_for("a proof", || {
        owner.ask(json!({ "do": "proofs", "group": group, "post": file["id"] }))[0]["proven"]
            == true
    });
    done(
        member,
        json!({ "do": "fetch_file", "group": group, "post": file["id"], "into": into.text() }),
    );
    for request in [
        json!({ "do": "set_admin", "group": group, "address": at.address(), "admin": true }),
        json!({ "do": "remove_member", "group": group, "address": at.address() }),
        json!({ "do": "leave_group", "group": group, "force": true }),
    ] {
        done(owner, request);
    }
}

fn use_a_topic(api: &mut Api) {
    let topic = done(api, json!({ "do": "subscribe", "name": "news" }))["topic"].take();
    for request in [
        json!({ "do": "subscriptions" }),
        json!({ "do": "publish", "topic": topic, "hex": "01" }),
        json!({ "do": "publications", "topic": topic, "wait": true }),
        json!({ "do": "unsubscribe", "topic": topic }),
    ] {
        assert_ne!(done(api, request), json!([]));
    }
}

#[test]
fn every_request_and_its_answers_match_the_schema() {
    let [dir, home_dir] = ["schema", "home"].map(Dir::new);
    let home = start(&home_dir, &[]);
    let mut home_events = Api::tcp(&home_dir);
    home_events.ask(json!({ "do": "events" }));
    let mut broadcasts = Api::tcp(&home_dir);
    broadcasts.ask(json!({ "do": "broadcasts" }));
    let node = start(
        &dir,
        &["--adversary", "--advertise", "none", "--seed", &home.peer],
    );
    validate("access_file", &access(&dir)).unwrap();
    let [mut api, mut events, mut follower, mut reader] =
        [&dir, &dir, &dir, &home_dir].map(Api::tcp);
    events.ask(json!({ "do": "events" }));
    ask_about_the_network(&mut api, &home);

    assert_eq!(broadcasts.next().unwrap()["broadcast"]["hex"], "6869");

    let id = api.deliver(&home, "6869")["id"].take();
    api.ask(json!({ "do": "path", "id": id }));
    follower.put(
        json!({ "do": "follow", "to": home.address(), "hex": "ff", "life_s": 600, "trace": true }),
    );
    follower.until("delivered", true);
    reader.receive();
    reader.ask(json!({ "do": "taken" }));
    reader.ask(json!({ "do": "stop" }));
    reader.ask(json!({ "do": "read", "from": node.address(), "id": id }));
    reader.ask(json!({ "do": "status" }));
    events.until("state", "read");
    home_events.until("event", "neighbour_up");

    let id = api.ask(send(SOMEBODY, "00", 0))["id"].take();
    api.next();
    assert!(api.ask(json!({ "do": "outbox" }))[0].is_object());
    assert!(api.ask(json!({ "do": "path", "id": id })).is_object());
    assert!(
        api.ask(json!({ "do": "path", "id": "0".repeat(32) }))
            .is_null()
    );
    api.ask(json!({ "do": "recall", "id": id }));
    assert!(api.ask(json!({ "do": "outcomes", "seen": true }))[0].is_object());
    api.ask(json!({ "do": "encryption", "address": SOMEBODY }));
    api.ask(json!({ "do": "prepare", "address": SOMEBODY }));
    api.ask(json!({ "do": "deposit" }));
    api.ask(json!({ "do": "slow_strangers", "on": true }));
    api.ask(json!({ "do": "unpin", "address": SOMEBODY }));

    let mut owner = Api::tcp(&home_dir);
    ask_about_ports_and_grants(&mut api);
    use_a_service(&mut api, &mut owner, &home);
    move_a_file(&mut api, &mut owner, &home);
    events.until("event", "transfer");
    use_a_group(&mut api, &mut owner, &home);
    for event in ["declined", "post", "proven"] {
        events.until("event", event);
    }
    use_a_topic(&mut api);
    let mut multiplexed = Api::tcp(&dir);
    multiplexed.ask(json!({ "do": "multiplex" }));
    let mut attached = Api::tcp(&dir);
    attached.ask(json!({ "do": "attach", "bytes_per_s": 960, "metered": true }));
    owner.ask(json!({ "do": "meet" }));
    let invite = done(&mut owner, json!({ "do": "invite" }));
    assert_ne!(done(&mut owner, json!({ "do": "invites" })), json!([]));
    done(
        &mut owner,
        json!({ "do": "cancel_invite", "invite": invite["id"] }),
    );
    owner.ask(json!({ "do": "status" }));
    owner.ask(json!({ "do": "shutdown" }));

    let clients = [
        owner,
        api,
        events,
        home_events,
        follower,
        reader,
        broadcasts,
        multiplexed,
        attached,
    ];
    assert_all_requests_match_the_schema(&clients, &dir);
}

fn assert_all_requests_match_the_schema(clients: &[Api], dir: &Dir) {
    let mut answered = BTreeSet::new();
    let published = jsonschema::validator_for(&serde_json::from_str(SCHEMA).unwrap()).unwrap();
    for (request, answers) in clients.iter().flat_map(|client| &client.log) {
        let name = request["do"].as_str().unwrap();
        validate("request", request).unwrap();
        assert!(MANUAL.contains(&format!("| `{name}` |")), "{name}");
        assert!(
            answers.iter().all(|answer| published.is_valid(answer)),
            "{answers:?}"
        );
        for answer in answers.iter().filter(|answer| answer["error"].is_null()) {
            validate(&format!("{name}_answer"), answer).unwrap();
            answered.insert(name);
        }
    }
    // This error lists the requests that the node knows, so a new one cannot be forgotten here.
    let unknown = Api::unix(dir).ask(json!({ "do": "?" }));
    validate("error", &unknown).unwrap();
    let known = unknown["error"]
        .as_str()
        .unwrap()
        .split('`')
        .skip(1)
        .step_by(2)
        .filter(|name| *name != "?");
    assert_eq!(answered, known.collect());
}

#[test]
fn missing_mistyped_and_unlisted_fields_do_not_match() {
    for wrong in [
        json!({ "api": 1 }),
        json!({ "api": "1", "release": "" }),
        json!({ "api": 1, "release": "", "more": 1 }),
    ] {
        assert!(validate("version_answer", &wrong).is_err(), "{wrong}");
    }
    assert!(validate("event", &json!({ "event": "unlisted" })).is_err());
    assert!(validate("request", &send(SOMEBODY, "0", 0)).is_err());
}

#[test]
fn the_lines_in_the_manual_match_the_schema() {
    for (prompt, definition) in [("> ", "request"), ("< ", "answer")] {
        for line in MANUAL.lines().filter_map(|line| line.strip_prefix(prompt)) {
            validate(definition, &serde_json::from_str(line).unwrap()).unwrap();
        }
    }
}
