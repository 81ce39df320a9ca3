//! A chosen life never grows, and a default one outlasts a clock that is corrected. Spec CON-29, CON-30.

use tom_core::config::Profile;

use super::*;

const HOUR: i64 = 3_600;
const ANN: u8 = 1;
const BEN: u8 = 2;

/// Ann has a store, and Ben is away. Her driver tells the engine nothing about the time between her runs.
struct Story {
    net: Net,
    ben: Settings,
}

impl Story {
    fn new() -> Self {
        Self {
            net: Net::new(),
            ben: Settings::default(),
        }
    }

    /// Ben is a small device, with which Ann has a session.
    fn with_device() -> Self {
        let mut story = Self::new();
        story.ben = Settings::default()
            .profile(Profile::Leaf)
            .max_envelope(1_200);
        story.start_ann(0);
        story.net.send(ANN, BEN, b"hello");
        assert_eq!(story.meet(), ["hello"]);
        assert!(story.net.host(ANN).engine.core().is_small_device(&key(BEN)));
        story.net.stop(BEN);
        story.net.run(60);
        story
    }

    fn start_ann(&mut self, clock_error_s: i64) {
        let config = Config {
            spool: Some(self.net.spool),
            ..Config::default()
        };
        self.net.clock_error_s = clock_error_s;
        self.net
            .start(ANN, Settings::default().durable(true), config);
        self.net.clock_error_s = 0;
        self.net.run(2);
    }

    fn restart_ann(&mut self, off_s: i64, clock_error_s: i64) {
        self.net.stop(ANN);
        self.net.run(off_s.unsigned_abs());
        self.start_ann(clock_error_s);
    }

    fn set_anns_clock(&mut self, error_s: i64) {
        let now = self.net.now;
        let unix_ms = (1_800_000_000_000 + now.as_millis()).saturating_add_signed(1_000 * error_s);
        self.net.host(ANN).engine.clock(now, unix_ms);
        self.net.run(2);
    }

    fn write(&mut self, text: &str, life_s: Option<i64>) {
        let life = life_s.map(|secs| Span::from_secs(secs.unsigned_abs()));
        let message = Outgoing::new(key(BEN), text.as_bytes()).lifetime(life);
        let now = self.net.now;
        self.net.host(ANN).engine.send(now, message).unwrap();
        self.net.run(1);
    }

    /// Whatever Ann writes from now on waits in her store.
    fn fill_outbox(&mut self) {
        assert_eq!(self.net.offer((ANN, BEN), 0..20, 8), 20);
        self.net.run(1);
        assert!(self.net.host(ANN).engine.core().unsettled().len() < 20);
    }

    /// Ben comes with the right time, and Ann dials him. Returns the texts that he reads.
    fn meet(&mut self) -> Vec<String> {
        self.net.start(BEN, self.ben, Config::default());
        self.net.keep(ANN, BEN);
        self.net.run(20);
        let received = self.net.host(BEN).received.iter();
        let texts = received.filter(|it| !it.starts_with(&[0]));
        texts.map(|it| String::from_utf8_lossy(it).into()).collect()
    }
}

/// One in which Ann's messages are in the core's outbox, and one in which they wait in her store.
fn stories(clock_error_s: i64) -> impl Iterator<Item = Story> {
    [false, true].into_iter().map(move |is_full| {
        let mut story = Story::new();
        story.net.capacities = Capacities::desktop().outbox(16);
        story.start_ann(clock_error_s);
        if is_full {
            story.fill_outbox();
        }
        story
    })
}

// Covers: CON-29
#[test]
fn a_chosen_life_runs_while_the_clock_stands_still() {
    for (restarts, is_set_by_driver) in [(1, true), (1, false), (2, true), (2, false)] {
        for mut story in stories(0) {
            story.write("short", Some(300));
            story.write("long", Some(9 * HOUR));
            story.write("default", None);
            for restart in 1..=restarts {
                story.restart_ann(8 * HOUR / restarts, -8 * HOUR * restart / restarts);
            }
            if is_set_by_driver {
                story.set_anns_clock(0);
            }
            assert_eq!(story.meet(), ["long", "default"]);
        }
    }
}

// Covers: CON-29
#[test]
fn only_a_default_life_outlasts_a_clock_that_was_days_behind() {
    for mut story in stories(-48 * HOUR) {
        story.write("chosen", Some(HOUR));
        story.write("default", None);
        story.restart_ann(0, -48 * HOUR);
        story.set_anns_clock(0);
        assert_eq!(story.meet(), ["default"]);
    }
}

// Covers: CON-29
#[test]
fn a_chosen_life_ends_without_a_witness_of_the_time() {
    let mut story = Story::new();
    story.start_ann(0);
    story.write("short", Some(300));
    story.restart_ann(8 * HOUR, 0);
    assert!(story.net.host(ANN).engine.core().unsettled().is_empty());
}

// Covers: CON-16, CON-29
#[test]
fn a_chosen_life_follows_a_step_in_its_own_run() {
    for mut story in stories(-48 * HOUR) {
        story.write("chosen", Some(HOUR));
        story.set_anns_clock(0);
        assert_eq!(story.meet(), ["chosen"]);
    }
}

// Covers: CON-30
#[test]
fn a_chosen_life_that_a_fast_clock_has_dated_is_not_prolonged() {
    // The clock stands still, goes on, or is set while Ann is off.
    for later_error_s in [6 * HOUR, 8 * HOUR, 0] {
        for restarts_again in [false, true] {
            for mut story in stories(8 * HOUR) {
                story.write("short", Some(300));
                story.restart_ann(2 * HOUR, later_error_s);
                story.set_anns_clock(0);
                if restarts_again {
                    story.restart_ann(0, 0);
                }
                story.write("new", Some(300));
                assert_eq!(story.meet(), ["new"]);
            }
        }
    }
}

// Covers: CON-29, CON-30
#[test]
fn a_chosen_life_keeps_its_end_through_a_start_in_the_past() {
    let mut story = Story::new();
    story.start_ann(0);
    story.write("short", Some(300));
    story.write("long", Some(2 * HOUR));
    story.restart_ann(HOUR, -10_000 * HOUR);
    story.set_anns_clock(0);
    assert_eq!(story.meet(), ["long"]);
}

// Covers: CON-29
#[test]
fn a_commands_default_life_does_not_grow_either() {
    for (off_s, expected) in [(8 * HOUR, &["on"][..]), (30 * HOUR, &[])] {
        let mut story = Story::with_device();
        story.write("on", None);
        story.restart_ann(off_s, -off_s);
        story.set_anns_clock(0);
        assert_eq!(story.meet(), expected);
    }
}

// Covers: CON-32
#[test]
fn a_device_gets_no_old_command_from_an_owner_whose_clock_has_stood_still() {
    let mut story = Story::with_device();
    story.write("open", Some(30));
    story.write("default", None);
    story.restart_ann(8 * HOUR, -8 * HOUR);
    // The device takes its time from Ann.
    story.net.clock_error_s = -8 * HOUR;
    assert!(story.meet().is_empty());
    story.net.run(30);
    assert_eq!(story.net.host(BEN).received, [b"default"]);
}

// Covers: CON-32
#[test]
fn commands_with_a_chosen_life_leave_in_order_once_a_second_clock_confirms_the_time() {
    const WITNESS: u8 = 3;
    let mut story = Story::with_device();
    story.write("open", Some(HOUR));
    story.write("shut", Some(HOUR));
    story.restart_ann(60, 0);
    assert!(story.meet().is_empty());
    let Ok(Reply::Outbox(waiting)) = story.net.call(ANN, crate::api::request::Outbox::new()) else {
        panic!("no outbox");
    };
    assert!(waiting[0].reason.contains("confirms the clock"));
    (story.net).start(WITNESS, Settings::default(), Config::default());
    story.net.keep(ANN, WITNESS);
    story.net.run(10);
    assert_eq!(story.net.host(BEN).received, [b"open", b"shut"]);
}

#[test]
fn a_short_life_does_not_make_a_message_seem_a_day_old() {
    let mut story = Story::new();
    story.start_ann(0);
    let written = 1_800_000_000 + story.net.now.as_millis() / 1_000;
    story.write("default", None);
    story.net.run(3_600);
    story.write("short", Some(300));
    story.net.start(BEN, story.ben, Config::default());
    story.net.host(BEN).unread = Some(VecDeque::new());
    let arrived = story.net.host(BEN).engine.time();
    story.net.keep(ANN, BEN);
    story.net.run(20);

    let unread = story.net.host(BEN).unread.take().unwrap();
    assert!(unread[0].is_written_known && unread[0].written.as_secs() == written);
    assert!(!unread[1].is_written_known && unread[1].written >= arrived);
}
