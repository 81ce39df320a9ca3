//! This repository is cloned and fetched over ToM, as the manual's page on git says.

use std::path::Path;
use std::process::Command;

use super::providers::wait_for_providers;
use super::{Person, pair};
use crate::common::{Dir, skip, wait_for_link};

/// Runs git without the user's settings, and with the `tom` and the node of `person`.
fn git(person: &Person, folder: &Path, args: &[&str]) -> String {
    let programs = Path::new(env!("CARGO_BIN_EXE_tom")).parent().unwrap();
    let path = format!("{}:{}", programs.display(), std::env::var("PATH").unwrap());
    let output = Command::new("git")
        .env_clear()
        .env("PATH", path)
        .env("HOME", person.dir.path())
        .env("TOM_DATA", person.dir.path())
        .current_dir(folder)
        .args(["-c", "user.name=Ann", "-c", "user.email=ann@example.org"])
        .args(args)
        .output()
        .unwrap();
    let log = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "git {args:?}: {log}");
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}

#[test]
fn this_repository_is_cloned_and_fetched_from_whichever_mirror_is_up() {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    if !source.join(".git").exists() {
        return skip("needs a git checkout");
    }
    let (ann, ben) = pair();
    let mut cat = Person::new("cat", &["--seed", &ann.node.peer]);
    wait_for_link(&cat.dir);
    let work = Dir::new("git");
    std::fs::create_dir_all(work.path()).unwrap();
    let mirror = work.path().join("mirror");
    let clone = work.path().join("clone");
    git(
        &ann,
        work.path(),
        &["init", "--bare", "-b", "main", "mirror"],
    );
    // The checkout may have no branch, and may be another user's.
    let upload = "--upload-pack=git -c safe.directory='*' upload-pack";
    let source = source.to_str().unwrap();
    git(
        &ann,
        &mirror,
        &["fetch", "--depth=1", upload, source, "HEAD:main"],
    );

    let name = format!("source@{}", ann.node.address());
    let offer = |person: &Person| {
        let grant = ann.ok(&["grant", person.node.address(), &name, "--right", "31"]);
        let expose = [
            "expose",
            "--as",
            &name,
            "--list",
            "--anybody",
            "--grant",
            &grant,
        ];
        let server = [
            "--",
            "env",
            "GIT_PROTOCOL=version=2",
            "git",
            "upload-pack",
            mirror.to_str().unwrap(),
        ];
        person.ready(&[&expose[..], &server].concat())
    };
    let _killed = offer(&cat);
    let anns = offer(&ann);
    wait_for_providers(&ben, &name, 2);
    cat.node.process.kill().unwrap();

    let url = "ext::tom connect source@ann";
    let allow = "protocol.ext.allow=user";
    git(
        &ben,
        work.path(),
        &["clone", "-c", allow, "--depth=1", url, "clone"],
    );
    let head = git(&ann, &mirror, &["rev-parse", "HEAD"]);
    assert_eq!(git(&ben, &clone, &["rev-parse", "HEAD"]), head);
    assert!(clone.join("drivers/node/Cargo.toml").is_file());

    drop(anns);
    let dan = Person::new("dan", &["--seed", &ann.node.peer]);
    wait_for_link(&dan.dir);
    let _dans = offer(&dan);
    crate::common::wait_for("the new mirror", || {
        ben.dir.run(&["find", &name]).1.contains(dan.node.address())
    });
    let next = git(
        &ann,
        &mirror,
        &["commit-tree", "HEAD^{tree}", "-p", "HEAD", "-m", "Next"],
    );
    git(&ann, &mirror, &["update-ref", "refs/heads/main", &next]);
    git(&ben, &clone, &["fetch"]);
    assert_eq!(git(&ben, &clone, &["rev-parse", "origin/main"]), next);
}
