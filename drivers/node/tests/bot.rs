//! `tom bot`

use serde_json::Value;

use crate::common::{status, tom, wait_for, wait_for_link};
use crate::services::{Person, Running, is_running, pair};

fn bot(owner: &Person, args: &[&str]) -> Running {
    let bot = owner.start(&[&["bot"], args].concat());
    assert_eq!(bot.next().unwrap()["answering"], owner.node.address());
    bot
}

fn answer(from: &Person, to: &Person, text: &str) -> Value {
    from.ok(&["send", "--wait", "60", to.node.address(), "--", text]);
    let listen = from.start(&["listen", "--count", "1"]);
    let text = listen.next().unwrap()["text"].take();
    // Only its end shows that the answer is confirmed.
    assert_eq!(listen.next(), None);
    text
}

#[test]
fn it_echoes_to_anybody_but_not_a_trace() {
    let (ann, ben) = pair();
    let _bot = bot(&ben, &[]);
    ann.ok(&["trace", "ben", "--wait", "60"]);
    assert_eq!(answer(&ann, &ben, "日本語\n"), "日本語\n");
}

#[test]
fn a_command_gets_the_text_on_stdin_and_only_from_those_allowed() {
    let (ann, ben) = pair();
    ben.fails(&["bot", "--", "cat"], 2, "--allow WHO or --anybody");
    let script = r#"echo "$TOM_FROM $# $(tr a-z A-Z)""#;
    let _bot = bot(&ben, &["--allow", "ann", "--", "sh", "-c", script]);
    let cat = Person::new("cat", &["--seed", &ben.node.peer]);
    wait_for_link(&cat.dir);
    cat.ok(&["send", "--wait", "60", ben.node.address(), "not allowed"]);
    assert_eq!(
        answer(&ann, &ben, "$(id); `id` --help"),
        format!("{} 0 $(ID); `ID` --HELP", ann.node.address())
    );
    assert_eq!(
        ben.start(&["listen"]).next().unwrap()["text"],
        "not allowed"
    );
}

#[test]
fn a_command_that_hangs_floods_or_fails_is_reported_and_its_message_stays() {
    let (ann, ben) = pair();
    let script = "case $(head -c 4) in hang) exec sleep 60;; pour) exec yes;; fail) exit 7;; talk) echo down; exit 1;; *) echo fine;; esac";
    let mut bot = bot(
        &ben,
        &["--anybody", "--timeout", "5", "--", "sh", "-c", script],
    );
    for (text, words) in [
        ("hang", "took more than 5 s"),
        ("pour", "more than 65000 bytes"),
        ("fail", "exit status: 7"),
        ("talk", "down"),
        (&"x".repeat(65_000), "fine"),
    ] {
        let answer = answer(&ann, &ben, text);
        assert!(answer.as_str().unwrap().contains(words), "{answer}");
    }
    bot.terminate();
    assert_eq!(bot.exit_code(), Some(0));
    ann.sends(&ben, ["last"]);
    assert_eq!(ben.takes(5), ["hang", "pour", "fail", "talk", "last"]);
}

#[test]
fn a_command_that_takes_too_long_ends_with_its_children() {
    let (ann, ben) = pair();
    let script = r#"sleep 600 & echo $! >"$0/child"; wait"#;
    let command = ["--", "sh", "-c", script, ben.dir.text()];
    let _bot = bot(
        &ben,
        &[&["--anybody", "--timeout", "3"][..], &command].concat(),
    );
    assert_eq!(
        answer(&ann, &ben, "go"),
        "tom bot: the command took more than 3 s; the message stays in the inbox, and may run again"
    );
    let child = std::fs::read_to_string(ben.dir.path().join("child")).unwrap();
    wait_for("the child's end", || !is_running(child.trim()));
}

#[test]
fn a_command_that_logs_a_message_does_not_let_it_control_the_terminal() {
    let (ann, ben) = pair();
    let (log, mut command) = (ben.dir.path().join("bot.log"), tom());
    command.stderr(std::fs::File::create(&log).unwrap());
    let args = ["bot", "--anybody", "--", "sh", "-c", "cat >&2"];
    let _bot = Running::spawn(command, &ben.dir, &args);
    ann.ok(&["send", "--wait", "60", "ben", "\x1b]0;title\x07"]);
    let logged = || std::fs::read_to_string(&log).unwrap();
    wait_for("the log", || logged().contains("title"));
    assert_eq!(logged(), "\u{fffd}]0;title\u{fffd}");
}

#[test]
fn the_longest_output_arrives() {
    let (ann, ben) = pair();
    let _bot = bot(&ben, &["--anybody", "--", "cat"]);
    let text = "x".repeat(65_000);
    assert_eq!(answer(&ann, &ben, &text), text);
}

#[test]
fn a_program_that_is_missing_ends_the_bot_and_loses_no_message() {
    let (ann, ben) = pair();
    ann.ok(&["send", "--wait", "60", "ben", "kept"]);
    ben.fails(
        &["bot", "--anybody", "--", "/no/such"],
        1,
        "cannot run /no/such",
    );
    assert_eq!(ben.start(&["listen"]).next().unwrap()["text"], "kept");
}

// Covers: PRT-18
#[test]
fn two_bots_stop_answering_each_other() {
    let (ann, ben) = pair();
    let (anns, bens) = (bot(&ann, &[]), bot(&ben, &[]));
    ann.ok(&["send", "--wait", "60", "ben", "ping"]);
    assert_eq!(bens.next().unwrap()["outcome"], "answered");
    let outcome = &anns.next().unwrap()["outcome"];
    let kept = "the message stays in the inbox, and may run again";
    assert_eq!(
        *outcome,
        format!("no answer: it is automatic itself; {kept}")
    );
    // An answer of Ann's bot would have come before this.
    ann.ok(&["send", "--wait", "60", "ben", "last"]);
    assert_eq!(status(&ann.dir)["counters"]["sent"], 2);
    drop(anns);
    assert_eq!(ann.start(&["listen"]).next().unwrap()["text"], "ping");
}

#[test]
fn messages_beyond_a_senders_answers_of_a_minute_stay_and_hold_up_nobody() {
    let (ann, ben) = pair();
    let cat = Person::new("cat", &["--seed", &ben.node.peer]);
    let texts: Vec<String> = (0..300).map(|number| number.to_string()).collect();
    ann.sends(&ben, texts.clone());
    let mut bot = bot(&ben, &[]);
    assert_eq!(answer(&cat, &ben, "me too"), "me too");
    bot.terminate();
    assert_eq!(bot.exit_code(), Some(0));
    let outcomes = std::iter::from_fn(|| bot.next());
    let answered = outcomes
        .filter(|it| it["from"] == ann.node.address())
        .count();
    // On a slow machine, the next minute may have begun.
    assert!(answered <= 120, "{answered}");
    assert_eq!(ben.takes(300 - answered), texts[answered..]);
}

#[test]
fn a_command_gets_none_of_the_secrets_and_does_not_publish_without_the_topics() {
    let (ann, ben) = pair();
    let mut command = tom();
    command.envs([("TOM_PASSPHRASE", "sesame"), ("TOM_TOPIC_SECRET", "sesame")]);
    let script = r#"env | grep -c sesame; "$0" --data "$1" pub news hi --wait 0 2>&1"#;
    let program = [
        "sh",
        "-c",
        script,
        env!("CARGO_BIN_EXE_tom"),
        ben.dir.text(),
    ];
    let args = [&["bot", "--allow", "ann", "--"][..], &program].concat();
    let _bot = Running::spawn(command, &ben.dir, &args);
    let answer = answer(&ann, &ben, "go");
    let (count, error) = answer.as_str().unwrap().split_once('\n').unwrap();
    assert!(count == "0" && error.contains("--secret-file"), "{answer}");
}

#[test]
fn with_only_sessions_a_first_message_runs_nothing() {
    let (ann, ben) = pair();
    let _bot = bot(&ben, &["--anybody", "--only-sessions", "--", "cat"]);
    let first = answer(&ann, &ben, "first");
    assert!(first.as_str().unwrap().contains("not run"), "{first}");
    assert_eq!(answer(&ann, &ben, "second"), "second");
}
