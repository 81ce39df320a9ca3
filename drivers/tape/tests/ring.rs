//! The ring: its bound, what stands at its front, and a last line that was cut off.

use std::path::PathBuf;

use tom_core::api::{Check, Command, Input, LinkEvent, LinkId, Output, SocketId};
use tom_core::config::{Settings, TraversalSettings};
use tom_core::identity::{Keys, SoftKeys};
use tom_core::storage::Capacities;
use tom_core::time::{Instant, UnixTime};
use tom_tape::{Entry, FirstLine, Header, Recorder, Ring, Traversal, What, read, read_lines};

fn file(name: &str) -> PathBuf {
    let name = format!("tom-tape-{}-{name}", std::process::id());
    std::env::temp_dir().join(name)
}

#[test]
fn the_front_says_which_links_are_up_and_blocked() {
    let path = file("front");
    let (config, limits) = (Settings::default(), Capacities::minimum());
    let header = Recorder::header_for(&config, &limits, UnixTime::from_secs(1_800_000_000));
    let mut ring = Ring::create(&path, 0, header.clone()).unwrap();
    let mut recorder = Recorder::new(Instant::from_millis(100));
    let peer = *SoftKeys::from_seed([1; 32]).public();
    let mut feed = |ms: u64, input: Input<'_>| {
        let entry = recorder.input_entry(Instant::from_millis(100 + ms), &input);
        ring.push(&entry).unwrap();
    };
    for link in [1, 2, 3].map(LinkId) {
        let (mtu, max_frame, dialed, observed) = (1_200, 65_538, false, &[][..]);
        feed(
            0,
            Input::Link(LinkEvent::Up {
                link,
                peer,
                mtu,
                max_frame,
                dialed,
                observed,
            }),
        );
    }
    let (link, mtu) = (LinkId(1), 900);
    feed(1, Input::Link(LinkEvent::Changed { link, mtu }));
    feed(2, Input::Link(LinkEvent::Down { link: LinkId(2) }));
    feed(3, Input::Link(LinkEvent::Blocked { link: LinkId(3) }));
    for ms in 4..20_000 {
        feed(ms, Input::Tick);
        assert!(std::fs::metadata(&path).unwrap().len() <= Ring::SMALLEST as u64);
    }
    let tape = read(&path).unwrap();
    std::fs::remove_file(&path).unwrap();
    assert_eq!(tape.header.limits, header.limits);
    assert_eq!(tape.header.limits.name, "minimum");
    let front: Vec<_> = tape.entries.iter().take(3).map(|e| &e.what).collect();
    assert!(
        matches!(
            front[..],
            [
                What::Up {
                    link: 1,
                    mtu: 900,
                    synthetic: true,
                    ..
                },
                What::Up {
                    link: 3,
                    mtu: 1_200,
                    synthetic: true,
                    ..
                },
                What::Blocked {
                    link: 3,
                    synthetic: true
                },
            ]
        ),
        "{front:?}"
    );
    // Six links' lines and the ticks, less what stands again at the front.
    let left = tape.entries.len() as u64 - 3;
    assert_eq!(tape.header.dropped + left, 6 + 19_996);
    assert_eq!(tape.entries.last().unwrap().ms, 19_999);
}

#[test]
fn a_line_that_was_cut_off_is_left_out() {
    let path = file("cut");
    let header = Recorder::header_for(
        &Settings::default(),
        &Capacities::desktop(),
        UnixTime::from_secs(7),
    );
    let mut ring = Ring::create(&path, 0, header).unwrap();
    let mut recorder = Recorder::new(Instant::ZERO);
    for ms in [1, 2] {
        let entry = recorder.input_entry(Instant::from_millis(ms), &Input::Tick);
        ring.push(&entry).unwrap();
    }
    let text = std::fs::read_to_string(&path).unwrap();
    std::fs::write(&path, &text[..text.len() - 4]).unwrap();
    let tape = read(&path).unwrap();
    std::fs::remove_file(&path).unwrap();
    assert_eq!(tape.entries.len(), 1);
    assert_eq!(tape.header.started, 7);
}

#[test]
fn traversal_is_recorded_without_addresses_and_old_readers_see_ticks() {
    let (path, now) = (file("traversal"), Instant::from_millis(0));
    let (config, limits) = (Settings::default(), Capacities::minimum());
    let header = Recorder::header_for(&config, &limits, UnixTime::from_secs(0));
    let first = FirstLine::new(header, Some(TraversalSettings::default().low_ports(true)));
    let mut ring = Ring::create_with(&path, 0, first.clone()).unwrap();
    let mut recorder = Recorder::new(now);
    let peer = *SoftKeys::from_seed([1; 32]).public();
    let (socket, remote) = (SocketId(7), "192.0.2.1:4433".parse().unwrap());
    let (bytes, link, observed) = (b"\0ToM\0a secret", LinkId(3), &[][..]);
    let connect = Output::Connect {
        peer,
        socket,
        remote,
    };
    let lines = [
        recorder.input_line(
            now,
            &Input::Check(Check {
                socket,
                remote,
                bytes,
            }),
        ),
        recorder.input_line(now, &Input::Moved { link, observed }),
        recorder.output_line(now, &connect).unwrap(),
    ];
    for line in lines.iter().cycle().take(3_000) {
        ring.push_line(line).unwrap();
    }
    let (read_first, read) = read_lines(&path).unwrap();
    let text = std::fs::read_to_string(&path).unwrap();
    std::fs::remove_file(&path).unwrap();

    assert!(read_first.header.dropped > 0);
    assert_eq!(read_first.traversal, first.traversal);
    assert!(read.ends_with(&lines));
    let expected = [
        Traversal::Check { socket: 7 },
        Traversal::Moved { link: 3 },
        Traversal::Connect { peer: 1, socket: 7 },
    ];
    assert_eq!(lines.map(|line| line.traversal), expected.map(Some));
    assert!(!text.contains("192.0.2") && !text.contains("secret"));
    let (head, rest) = text.split_once('\n').unwrap();
    assert_eq!(serde_json::from_str::<Header>(head).unwrap().version, 1);
    for line in rest.lines() {
        assert_eq!(
            serde_json::from_str::<Entry>(line).unwrap().what,
            What::Tick
        );
    }
}

#[test]
fn anchor_commands_are_ticks_without_owner_or_state() {
    let owner = *SoftKeys::from_seed([1; 32]).public();
    let mut recorder = Recorder::new(Instant::ZERO);
    for (command, is) in [
        (Command::SetAnchor([7; 32]), "set"),
        (Command::ReadAnchor(owner), "read"),
    ] {
        let line = recorder.input_line(Instant::ZERO, &Input::Command(command));
        let json = serde_json::json!({ "ms": 0, "is": "tick", "anchor": { "is": is } });
        assert_eq!(serde_json::to_value(&line).unwrap(), json);
        assert_eq!(line, serde_json::from_value(json).unwrap());
    }
}
