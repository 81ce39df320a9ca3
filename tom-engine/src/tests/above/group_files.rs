//! Spec: groups, "Files".

use super::groups::Party;
use super::*;

#[test]
fn a_posted_file_comes_from_another_member_while_its_author_is_away() {
    let mut party = Party::new(10..13, &[]);
    let (id, net) = (party.id.clone(), &mut party.net);
    net.files
        .all
        .insert("/out/plan".into(), Some(noise(300_000)));
    let post = reply_of!(
        Post,
        net.call(10, request::PostFile::new(id.clone(), "/out/plan".into()))
    );
    assert_eq!(post.file.unwrap().size, 300_000);
    net.run(1);
    let fetch = |into: &str| request::FetchFile::new(id.clone(), post.id.clone(), into.into());
    net.ok(11, fetch("/one"));
    net.stop(10);
    net.files.all.remove("/out/plan");
    net.host(12).engine.admit_only_contacts(Some(Vec::new()));
    net.ok(12, fetch("/two"));
    assert!(net.files.all["/two/plan"] == Some(noise(300_000)));
    net.stop(11);
    net.refuses(12, fetch("/three"), "online");
}

#[test]
fn posted_files_fill_a_table_of_their_own_and_stop_no_transfer() {
    let Party { mut net, id } = Party::new(10..12, &[]);
    let path = |number: usize| std::format!("/out/{number}");
    let post = |number| request::PostFile::new(id.clone(), path(number));
    net.files
        .all
        .extend((0..=256).map(|number| (path(number), Some(noise(9)))));
    let first = reply_of!(Post, net.call(10, post(0))).id;
    for number in 1..256 {
        net.ok(10, post(number));
        net.run(1);
    }
    net.stop(10);
    net.start_end(10);
    net.run(5);
    net.refuses(10, post(256), "256 files have been posted");

    net.ok(10, request::SendFile::new(address(11), path(256)));
    net.ok(11, request::FetchFile::new(id.clone(), first, "/in".into()));
    assert_eq!(net.files.all["/in/0"], Some(noise(9)));

    let oldest = reply_of!(Transfers, net.call(10, request::Transfers::new())).remove(0);
    net.ok(10, request::CancelTransfer::new(oldest.id));
    net.ok(10, post(256));
}
