use super::*;

fn with_file(text: &[u8]) -> Dir {
    let dir = Dir::new("config");
    tom_host::private_dir(dir.path()).unwrap();
    std::fs::write(dir.path().join("config.toml"), text).unwrap();
    dir
}

fn source(dir: &Dir, option: &str) -> String {
    let shown = ok(dir, &["config"]);
    let line = shown
        .lines()
        .find(|line| line.starts_with(&format!("{option} ")));
    line.expect(&shown).to_owned()
}

#[test]
fn the_name_and_a_choice_of_privacy_outlast_a_plain_restart() {
    let dir = Dir::new("lasting");
    drop(Node::start(
        &dir,
        &[&LOCAL[..], &["--name", "Zoë \"Z\"", "--no-lan"]].concat(),
    ));
    let _node = Node::start(&dir, &LOCAL);
    assert_eq!(status(&dir)["name"], "Zoë \"Z\"");
    assert!(source(&dir, "no-lan").contains("config.toml, line "));
}

#[test]
fn the_file_is_read_as_people_save_it_and_a_flag_overrides_it() {
    let dir = with_file(
        b"\xEF\xBB\xBF# mine\r\nName = \"Ann\"\r\nMAX_WAITING = 500\r\nlisten = '127.0.0.1:0'\r\n",
    );
    let node = Node::start(&dir, &["--max-waiting", "7"]);
    assert!(node.listen.starts_with("127.0.0.1:"));
    assert_eq!(status(&dir)["name"], "Ann");
    assert!(source(&dir, "name").contains("line 2"));
    assert!(source(&dir, "max-waiting").contains("command line"));
}

#[test]
fn a_wrong_file_gets_its_line_and_a_suggestion_and_starts_no_node() {
    for (text, advice) in [
        ("\nno-lna = true", "did you mean `no-lan`"),
        ("\nlisten = 'nowhere'", "listen"),
        ("\nname = \"Ann", "config.toml"),
    ] {
        let (code, _, err) = with_file(text.as_bytes()).run(&["node", LOCAL[0], LOCAL[1]]);
        assert!(
            code == 2 && err.contains("line 2") && err.contains(advice),
            "{err}"
        );
    }
}

#[test]
fn every_command_that_starts_a_node_reads_the_file() {
    let dir = Dir::new("config");
    std::fs::create_dir_all(dir.path()).unwrap();
    std::fs::write(dir.path().join("config.toml"), "strict = 'perhaps'").unwrap();
    for command in [&["get"][..], &["web"], &["bot"], &["stress", "ann"]] {
        let (code, _, err) = dir.run(command);
        assert!(code == 2 && err.contains("strict"), "{command:?}: {err}");
    }
}

#[test]
fn files_in_utf16_are_read_like_any_other() {
    let dir = with_file(&utf16("name = \"Zoë\"\r\nno-lan = true\r\n"));
    let names = format!("Åsa {}\r\n", crate::common::SOMEBODY);
    std::fs::write(dir.path().join("names"), utf16(&names)).unwrap();
    let _node = Node::start(&dir, &LOCAL);
    assert_eq!(status(&dir)["name"], "Zoë");
    assert!(ok(&dir, &["names"]).contains("Åsa"));
}

#[test]
fn settings_that_may_hide_a_proxy_start_no_node() {
    let dir = with_file(b"# Tor\nproxy = socks5h://127.0.0.1:9050");
    let refusal = || tom::Proxy::saved_in(dir.path()).unwrap_err().to_string();
    assert!(refusal().contains("line 2"), "{}", refusal());

    std::fs::remove_file(dir.path().join("config.toml")).unwrap();
    std::fs::write(dir.path().join("options.json"), r#"[{"option":"pro"#).unwrap();
    assert!(refusal().contains("options.json"), "{}", refusal());
    let (code, _, err) = dir.run(&["node", LOCAL[0], LOCAL[1]]);
    assert!(code != 0 && err.contains("options.json"), "{err}");
}
