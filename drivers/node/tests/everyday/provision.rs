//! `tom provision`.

use tom_device::Page;

use super::ok;
use crate::common::Dir;

#[test]
fn a_page_for_another_owner_comes_with_a_warning() {
    let [dir, other] = ["provision-owner", "provision-gateway"].map(Dir::new);
    let [own, gateway] = [&dir, &other].map(|dir| ok(dir, &["id"]));
    let file = dir.path().join("page.bin");
    let command = [
        "provision",
        file.to_str().unwrap(),
        "--gateway",
        &gateway,
        "--udp",
        "127.0.0.1:9",
    ];
    for (options, owner) in [(&[][..], &gateway), (&["--to", &own], &own)] {
        let (code, out, err) = dir.run(&[&command, options].concat());
        assert!(
            code == 0 && out.contains(&format!("the owner is {owner}")),
            "{out}"
        );
        assert_eq!(
            err.contains("the owner is not this node"),
            *owner != own,
            "{err}"
        );
    }
}

#[test]
fn a_recovery_key_is_neither_owner_nor_gateway_and_comes_with_a_warning() {
    let [dir, offline] = ["provision-recovered", "provision-recovery"].map(Dir::new);
    let [own, key] = [&dir, &offline].map(|dir| ok(dir, &["id"]));
    let file = dir.path().join("page.bin");
    let provision = |recovery: &str| {
        let command = ["provision", file.to_str().unwrap(), "--gateway", &own];
        dir.run(
            &[
                &command[..],
                &["--udp", "127.0.0.1:9", "--recovery", recovery],
            ]
            .concat(),
        )
    };
    let names_key = || {
        let page = Page::read(&std::fs::read(&file).unwrap()).unwrap();
        page.recovery.unwrap().names(&key.parse().unwrap())
    };

    assert_eq!(provision(&own).0, 2);
    let (code, _, err) = provision(&key);
    assert!(
        code == 0 && err.contains("earlier firmware refuses"),
        "{err}"
    );
    assert!(names_key());
    assert_eq!(provision("none").0, 0);
    assert!(!names_key());
}

#[test]
fn a_page_holds_its_options_and_replaces_only_another_page() {
    let dir = Dir::new("provision");
    let gateway = ok(&dir, &["id"]);
    let file = dir.path().join("page.bin");
    let provision = |options: &[&str]| {
        let command = ["provision", file.to_str().unwrap(), "--gateway", &gateway];
        dir.run(&[&command, options].concat()).0
    };
    let page = || Page::read(&std::fs::read(&file).unwrap()).unwrap();

    assert_eq!(provision(&["--udp", "127.0.0.1:9", "--every", "60"]), 0);
    assert_eq!(page().address, "127.0.0.1:9".parse().ok());
    assert_eq!((page().interval, page().recipient), (60, page().gateway));
    assert_eq!(provision(&["--radio", "--region", "EU868"]), 0);
    assert_eq!(page().channel.unwrap().frequency, 868_300_000);

    let second = ["--udp", "one.example:9", "--second-gateway", &gateway];
    assert_eq!(provision(&second), 2);
    assert_eq!(
        provision(&[&second[..], &["--second-udp", "[::1]:8"]].concat()),
        0
    );
    assert_eq!(page().host.unwrap().as_str(), "one.example");
    assert_eq!(page().second.unwrap().host.unwrap().as_str(), "::1");
    assert_eq!(page().second.unwrap().address.unwrap().port(), 8);
    assert_eq!(provision(&["--udp", "127.0.0.1:9"]), 0);
    assert_eq!(file.metadata().unwrap().len(), 128);

    assert_eq!(provision(&[]), 2);
    assert_eq!(provision(&["--udp", "192.168.1:9"]), 2);
    assert_eq!(provision(&["--udp", &format!("{}:9", "a".repeat(44))]), 2);
    assert_eq!(provision(&["--udp", "0.0.0.0:9"]), 2);
    std::fs::write(&file, "an image").unwrap();
    assert_eq!(provision(&["--udp", "127.0.0.1:9"]), 2);
    assert_eq!(std::fs::read(&file).unwrap(), b"an image");
}
