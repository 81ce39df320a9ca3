//! Every command that takes an option for privacy obeys it and keeps it, or refuses it. Only `tom node` keeps those that
//! can cost mail.

use std::fs;
use std::net::{TcpListener, UdpSocket};
use std::process::Stdio;

use super::*;
use crate::common::{SOMEBODY, fixed_address, run, skip};

/// Each way to run a command that can be a node. `PAGE` stands for a folder with a page, and `PEER` for
/// somebody who never answers.
const COMMANDS: [&[&str]; 13] = [
    &["bot", "--anybody"],
    &["chat", SOMEBODY],
    &["get"],
    &["get", SOMEBODY],
    &["listen"],
    &["mcp"],
    &["name", "Ann", "PEER"],
    &["node"],
    &["send", SOMEBODY, "hi"],
    &["stress", SOMEBODY],
    &["trace", SOMEBODY],
    &["ui"],
    &["web", "--port=0", "--page", "PAGE"],
];
/// With their lines in the file. The proxy is apart, since it excludes some of them.
const OPTIONS: [(&str, &str); 9] = [
    ("--advertise=none", "advertise = \"none\""),
    ("--closed", "closed = true"),
    ("--contacts-only", "contacts-only = true"),
    ("--hybrid-only", "hybrid-only = true"),
    ("--ipv6-only", "ipv6-only = true"),
    ("--no-port-mapping", "no-port-mapping = true"),
    ("--no-relay", "no-relay = true"),
    ("--no-store", "no-store = true"),
    ("--strict", "strict = true"),
];
const CAN_COST_MAIL: [&str; 3] = ["--closed", "--ipv6-only", "--no-store"];

fn has_line(dir: &Dir, line: &str) -> bool {
    let text = fs::read_to_string(dir.path().join("config.toml"));
    text.unwrap_or_default().lines().any(|other| other == line)
}

/// A proxy that never answers, with its flag and its line.
fn proxy() -> (TcpListener, String, String) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("socks5h://{}", listener.local_addr().unwrap());
    (
        listener,
        format!("--proxy={url}"),
        format!("proxy = \"{url}\""),
    )
}

/// Runs a command until it has saved this line. Returns false if it fails without that.
fn saves(dir: &Dir, command: &[&str], flags: &[&str], line: &str) -> bool {
    let page = Dir::new("page");
    tom_host::replace(&page.path().join("index.html"), "").unwrap();
    let silent = UdpSocket::bind("127.0.0.1:0").unwrap();
    let peer = format!("{SOMEBODY}@{}", silent.local_addr().unwrap());
    let filled = |word: &&str| word.replace("PAGE", page.text()).replace("PEER", &peer);
    let mut process = tom()
        .args(["--data", dir.text()])
        .args(command.iter().map(filled))
        .args(flags)
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    wait_for(&format!("{command:?} saves or refuses {flags:?}"), || {
        has_line(dir, line) || process.try_wait().unwrap().is_some()
    });
    process.kill().unwrap();
    let has_succeeded = process.wait().unwrap().success();
    let is_saved = has_line(dir, line);
    assert!(is_saved || !has_succeeded, "{command:?} ignores {flags:?}");
    is_saved
}

#[test]
fn the_table_has_every_command_that_takes_such_options() {
    let (_, completions, _) = run(&["completions", "fish"]);
    let lines = completions
        .lines()
        .filter(|line| line.contains(" -l proxy "));
    let mut found: Vec<_> = lines
        .filter_map(|line| {
            line.split_once("using_subcommand ")?
                .1
                .split(['"', ';'])
                .next()
        })
        .collect();
    found.sort_unstable();
    // It only passes them on to `tom node`.
    found.retain(|name| *name != "service");
    let mut listed = COMMANDS.map(|command| command[0]).to_vec();
    listed.dedup();
    assert_eq!(found, listed);
}

#[test]
fn a_command_that_runs_a_node_keeps_each_option() {
    if UdpSocket::bind("[::1]:0").is_err() {
        return skip("needs IPv6 on loopback");
    }
    let (_listener, proxy_flag, proxy_line) = proxy();
    let direct = UdpSocket::bind(fixed_address()).unwrap();
    direct.set_nonblocking(true).unwrap();
    let peer = format!("--peer={SOMEBODY}@{}", direct.local_addr().unwrap());
    let mut flags = OPTIONS.map(|(flag, _)| flag).to_vec();
    flags.push("--listen=[::1]:0");
    for command in COMMANDS {
        // The window needs a terminal. `checks/compat` gives it one.
        let can_run = command != ["ui"];
        let dir = Dir::new("keeps");
        assert_eq!(
            saves(&dir, command, &flags, OPTIONS[0].1),
            can_run,
            "{command:?}"
        );
        for (flag, line) in OPTIONS {
            let lasts = command == ["node"] || can_run && !CAN_COST_MAIL.contains(&flag);
            assert_eq!(has_line(&dir, line), lasts, "{command:?}: {line}");
        }
        assert!(!dir.path().join("store").exists(), "{command:?}");

        let is_saved = saves(
            &Dir::new("hidden"),
            command,
            &[&proxy_flag, &peer],
            &proxy_line,
        );
        assert_eq!(is_saved, can_run, "{command:?}");
        assert!(direct.recv(&mut [0; 2_048]).is_err(), "{command:?}");
    }
}

#[test]
fn beside_a_node_that_lacks_an_option_each_command_refuses_it() {
    let dir = Dir::new("beside");
    let _node = Node::start(&dir, &LOCAL);
    ok(&dir, &["group", "create", "club"]);
    let (_listener, proxy_flag, proxy_line) = proxy();
    for command in COMMANDS.into_iter().chain([&["chat", "club"][..]]) {
        // These two never start a node.
        let only_asks = command == ["get"] || command == ["chat", "club"];
        let is_ignored =
            |flag: &str| flag == "--no-store" || only_asks && CAN_COST_MAIL.contains(&flag);
        let refused = OPTIONS.into_iter().filter(|(flag, _)| !is_ignored(flag));
        for (flag, line) in refused.chain([(&*proxy_flag, &*proxy_line)]) {
            assert!(!saves(&dir, command, &[flag], line), "{command:?} {flag}");
        }
    }
}

#[test]
fn beside_a_node_an_option_that_can_cost_mail_is_not_saved() {
    let dir = Dir::new("costly");
    let node = Node::start(&dir, &LOCAL);
    let other_dir = Dir::new("other");
    let peer = format!("--peer={}", node.peer);
    let other = Node::start(&other_dir, &[&LOCAL[..], &[&peer]].concat());
    ok(&dir, &["send", other.address(), "hi", "--no-store"]);
    assert!(!has_line(&dir, "no-store = true"));
}

#[test]
fn neither_a_missing_file_nor_a_restore_ends_an_option() {
    let [old, new, stick] = ["old", "new", "stick"].map(Dir::new);
    let (_listener, flag, line) = proxy();
    ok(&old, &["get", &flag, "--hybrid-only"]);
    let file = old.path().join("config.toml");
    for is_removed in [true, false] {
        fs::write(&file, "").unwrap();
        if is_removed {
            fs::remove_file(&file).unwrap();
        }
        assert!(tom::Proxy::saved_in(old.path()).is_err());
        let (_, _, said) = old.run(&["block"]);
        assert!(said.contains("was missing"), "{said}");
        assert!(has_line(&old, &line) && has_line(&old, "hybrid-only = true"));
    }

    let [backup, passphrase] =
        ["backup", "passphrase"].map(|name| format!("{}/{name}", stick.text()));
    tom_host::replace(passphrase.as_ref(), "battery staple").unwrap();
    ok(&old, &["backup", &backup, "--passphrase-file", &passphrase]);
    let restore = ["restore", &backup, "--passphrase-file", &passphrase];
    let settings = new.path().join("config.toml");
    tom_host::replace(&settings, "hybrid-only = true\n").unwrap();
    let (code, _, said) = new.run(&restore);
    assert!(code == 1 && said.contains("`proxy`"), "{said}");
    fs::remove_file(settings).unwrap();
    ok(&new, &["config"]);
    ok(&new, &restore);
    assert!(has_line(&new, &line));
}

#[test]
fn the_environment_gives_one_run_a_store_although_none_is_saved() {
    let dir = Dir::new("privacy");
    let _first = Node::start(&dir, &[&LOCAL[..], &["--no-store"]].concat());
    let without_store = status(&dir)["store"].clone();
    ok(&dir, &["stop"]);
    let mut command = tom();
    command.env("TOM_NO_STORE", "false");
    let _second = Node::spawn(command, &dir, &LOCAL);
    assert_ne!(status(&dir)["store"], without_store);
    assert!(has_line(&dir, "no-store = true"));
}
