use super::*;

fn filter() -> Filter {
    Filter::new(["a".to_owned()].into())
}

#[track_caller]
fn passed(verdict: Verdict) -> String {
    let Verdict::Pass(line) = verdict else {
        panic!("{verdict:?}");
    };
    String::from_utf8(line).unwrap()
}

#[track_caller]
fn refusal(verdict: Verdict) -> String {
    let Verdict::Refuse(Some(line)) = verdict else {
        panic!("{verdict:?}");
    };
    String::from_utf8(line).unwrap()
}

#[test]
fn no_spelling_of_a_request_reaches_another_tool() {
    for line in [
        r#"{"id":7,"method":"tools/call","params":{"name":"a","name":"b"}}"#,
        r#"{"id":7,"method":"tools/call","params":{"name":"a","n\u0061me":"b"}}"#,
        r#"{"id":7,"method":"tools/call","params":{"name":"a"},"params":{"name":"b"}}"#,
        r#"{"id":7,"method":"ping","m\u0065thod":"tools/call","params":{"name":"b"}}"#,
        r#"{"id":7,"method":"tools\/call","params":{"name":"\u0062"}}"#,
        r#"{"id":7,"method":"tools/call","params":{"name":"a\ud83d"}}"#,
        r#"{"id":7,"method":"tools/call","params":{"name":"a\u0000b"}}"#,
        r#"{"id":7,"method":"tools/call","params":{"Name":"a"}}"#,
        r#"{"id":7,"method":"ping\ud83d"}"#,
        r#"{"id":7,"method":null}"#,
        r#"{"id":7,"method":"ping"}{"id":8,"method":"resources/list"}"#,
        r#"{"id":7,"method":"ping",}"#,
    ] {
        let error = refusal(filter().inward(line.as_bytes()));
        assert!(error.contains(r#""id":7,"error""#), "{line}: {error}");
    }
    let not_utf8 = b"{\"id\":7,\"method\":\"ping\",\"params\":\"\xc0\xa2\"}";
    assert!(refusal(filter().inward(not_utf8)).contains("-32700"));
    let batch = refusal(filter().inward(br#"[{"id":7,"method":"ping"}]"#));
    assert!(batch.contains("-32600") && !batch.contains(r#""id""#));
    assert_eq!(filter().inward(b" \r\n"), Verdict::Withhold);
}

#[test]
fn a_request_loses_only_what_a_server_might_read_otherwise() {
    for (line, expected) in [
        (
            r#"{"method":"x", "method":"tools/call","params":{"name":"b","n\u0061me":"\u0061","\ud83d":1}}"#,
            r#"{ "method":"tools/call","params":{"n\u0061me":"\u0061"}}"#,
        ),
        (r#"{"id":1.0,"METHOD":"resources/list"}"#, r#"{"id":1.0}"#),
        (
            "{\"method\":\"ping\",\"params\":\r{\"method\":\"x\"}\r}\r\n",
            "{\"method\":\"ping\",\"params\": {\"method\":\"x\"} }\r\n",
        ),
    ] {
        assert_eq!(passed(filter().inward(line.as_bytes())), expected);
    }
}

#[test]
fn a_list_loses_the_other_tools_and_nothing_else() {
    let list = r#"{"result":{"tools":[{"name":"b"},{"z":1e999, "name":"a"},{"name":"b","name":"a"},7]},"id":1}"#;
    let shown = r#"{"result":{"tools":[{"z":1e999, "name":"a"}]},"id":1}"#;
    assert_eq!(passed(filter().outward(list.as_bytes())), shown);
    let batch = format!(r#"[{list},{{"method":"notifications/message"}}]"#);
    assert_eq!(
        passed(filter().outward(batch.as_bytes())),
        format!("[{shown}]")
    );
}

#[test]
fn an_answer_that_cannot_be_read_becomes_an_error_with_its_id() {
    let error = refusal(filter().outward(br#"{"id":"x","result":{"n":NaN}}"#));
    assert!(error.contains(r#""id":"x","error""#), "{error}");
    assert_eq!(filter().outward(b"starting up\n"), Verdict::Refuse(None));
    for line in [
        &b"{\"id\":1,\"result\":\"\xff\"}"[..],
        br#"{"jsonrpc":"2.0","error":{"code":-32700}}"#,
    ] {
        assert_eq!(filter().outward(line), Verdict::Pass(line.into()));
    }
}

#[test]
fn a_caller_can_ask_about_its_latest_tasks_and_no_others() {
    let filter = filter();
    let ask = |task: usize| {
        let line = format!(r#"{{"id":1,"method":"tasks/get","params":{{"taskId":"{task}"}}}}"#);
        matches!(filter.inward(line.as_bytes()), Verdict::Pass(_))
    };
    assert!(!ask(1));
    for task in 0..=MAX_TASKS {
        let line = format!(r#"{{"id":1,"result":{{"resultType":"task","taskId":"{task}"}}}}"#);
        assert_eq!(passed(filter.outward(line.as_bytes())), line);
    }
    assert!(!ask(0) && ask(1) && ask(MAX_TASKS));
    refusal(filter.inward(br#"{"id":1,"method":"tasks/list"}"#));
}
