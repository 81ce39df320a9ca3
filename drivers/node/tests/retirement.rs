//! `tom retire` and `tom retired`.

use crate::common::{Dir, wait_for};
use crate::services::{Person, pair};

#[test]
fn a_new_node_retires_the_key_in_a_backup_at_its_contacts() {
    let (ann, ben) = pair();
    let stolen = ann.node.address();
    ann.ok(&["send", ben.node.address(), "hello", "--wait", "60"]);
    ann.ok(&["name", "Ben", ben.node.address()]);
    ben.ok(&["name", "Ann", stolen]);
    ben.ok(&["verify", "Ann", "--confirm"]);
    let statement = ann.ok(&["retire", "--print"]);
    let files = Dir::new("backup");
    let [backup, passphrase] = ["ann.backup", "passphrase"].map(|name| files.path().join(name));
    std::fs::create_dir_all(files.path()).unwrap();
    std::fs::write(&passphrase, "correct horse battery").unwrap();
    let [backup, passphrase] = [&backup, &passphrase].map(|path| path.to_str().unwrap());
    wait_for("Ann to remember Ben", || {
        let peers = std::fs::read_to_string(ann.dir.path().join("peers"));
        peers.is_ok_and(|peers| peers.contains(ben.node.address()))
    });
    ann.ok(&["backup", backup, "--passphrase-file", passphrase]);

    // Only the backup tells it where Ben is.
    let new = Person::new("new", &[]);
    let retire = [
        "retire",
        "--backup",
        backup,
        "--passphrase-file",
        passphrase,
    ];
    let (code, _, said) = new.dir.run(&retire);
    assert!(code == 2 && said.contains("It is final"), "{said}");
    assert_eq!([&ann, &ben, &new].map(|it| it.ok(&["retired"])), [""; 3]);

    new.ok(&[&retire[..], &["--yes"]].concat());
    // It must not be taken for the new node's own key.
    assert_eq!(new.dir.run(&["retire", "--stop-telling", "--yes"]).0, 2);
    wait_for("Ben's proof", || {
        !new.ok(&["retired"]).contains("has not proven")
    });
    assert!(ben.ok(&["retired"]).contains(statement.trim()));
    wait_for("the mark to go", || ben.ok(&["verify"]).is_empty());
    assert!(
        ben.ok(&["names"])
            .starts_with(&format!("Ann {stolen} (retired)\n"))
    );
    assert!(ben.ok(&["names", "--json"]).contains(r#""retired":true"#));
    assert!(new.ok(&["names"]).contains(ben.node.address()));
    for refused in [
        &["send", "Ann", "hi"][..],
        &["unblock", "Ann"],
        &["verify", "Ann", "--confirm"],
    ] {
        let (code, _, said) = ben.dir.run(refused);
        assert!(code == 2 && said.contains("retired"), "{said}");
    }
    let (code, ..) = ann
        .dir
        .run(&["send", ben.node.address(), "it is me", "--wait", "2"]);
    assert_eq!(code, 3);
}
