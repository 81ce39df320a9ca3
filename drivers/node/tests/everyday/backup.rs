use super::*;

#[test]
fn a_backup_of_a_running_node_moves_identity_and_friends_and_opens_only_with_its_passphrase() {
    let [old, new, friend_dir, stick] = ["old", "new", "friend", "stick"].map(Dir::new);
    let _friend = Node::start(&friend_dir, &[&LOCAL[..], &["--name", "Ann"]].concat());
    let invite = ok(&friend_dir, &["invite"]);
    let node = Node::start(&old, &[&LOCAL[..], &["--join", &invite]].concat());
    ok(&old, &["send", "--wait", "60", "Ann", "before"]);
    wait_for("the friend is written down", || {
        old.path().join("peers").exists()
    });

    std::fs::create_dir(stick.path()).unwrap();
    let [file, right, wrong] =
        ["backup", "right", "wrong"].map(|name| format!("{}/{name}", stick.text()));
    std::fs::write(&right, "correct horse battery\r\n").unwrap();
    std::fs::write(&wrong, "correct horse staple").unwrap();
    ok(&old, &["backup", &file, "--passphrase-file", &right]);
    assert!(!String::from_utf8_lossy(&std::fs::read(&file).unwrap()).contains("tom1"));
    assert_eq!(
        old.run(&["backup", &file, "--passphrase-file", &right]).0,
        2
    );
    ok(&old, &["stop"]);

    let (code, _, err) = new.run(&["restore", &file, "--passphrase-file", &wrong]);
    assert!(code != 0 && err.contains("passphrase"), "{err}");
    let occupied = friend_dir.run(&["restore", &file, "--passphrase-file", &right]);
    assert_ne!(occupied.0, 0, "{occupied:?}");
    ok(&new, &["restore", &file, "--passphrase-file", &right]);
    assert_eq!(Node::start(&new, &LOCAL).address(), node.address());
    let _moved = Node::start(&new, &LOCAL);
    ok(&new, &["send", "Ann", "after", "--wait", "60"]);
}
