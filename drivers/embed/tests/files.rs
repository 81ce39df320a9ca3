use std::fs;
use std::path::Path;

use tom_embed::Polled;
use tom_engine::Output;
use tom_engine::api::Reply;

use crate::net::{Net, address, options};

#[test]
fn a_file_that_is_asked_for_crosses_a_relay() {
    let dir = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("embed-{}", std::process::id()));
    let bytes: Vec<_> = (0..100_000_u32).flat_map(u32::to_le_bytes).collect();
    fs::create_dir_all(dir.join("in")).unwrap();
    fs::write(dir.join("file"), &bytes).unwrap();
    let mut net = Net::line(options(|it| it.files = true));
    let send = format!(
        r#"{{"do":"send_file","to":"{}","path":{:?}}}"#,
        address(2),
        dir.join("file")
    );
    net.call(0, |it, now| it.call(now, send.as_bytes()));
    net.run(5);
    let get = format!(
        r#"{{"do":"get_file","transfer":"{}","into":{:?}}}"#,
        first_transfer(&mut net),
        dir.join("in")
    );
    net.call(2, |it, now| it.call(now, get.as_bytes()));
    net.run(30);
    assert!(fs::read(dir.join("in/file")).unwrap() == bytes);
    fs::remove_dir_all(dir).unwrap();
}

fn first_transfer(net: &mut Net) -> String {
    net.call(2, |it, now| it.call(now, br#"{"do":"transfers"}"#));
    match net.engine(2).poll() {
        Some(Polled::Output(Output::Reply {
            result: Ok(Reply::Transfers(all)),
            ..
        })) => all[0].id.to_string(),
        other => panic!("{other:?}"),
    }
}
