//! Five friends write to each other all the time, while at random one is killed, ended, put back from a backup, or
//! has its clock set. What was called delivered was read, nothing is read twice, and soon all are linked again.
//!
//! `cargo test -p tom --test node friends:: -- --ignored --nocapture` takes ten minutes. `TOM_CHAOS_SECS`,
//! `TOM_CHAOS_EVENTS` and `TOM_CHAOS_SEED` change both tests; with `TOM_CHAOS_LOG` each node leaves its log, its tapes
//! and what it says at the end in that directory.
#![cfg(target_os = "linux")]

mod friend;
mod tally;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use crate::common::clock::clock_shim;
use crate::common::lab::Lab;
use crate::common::{Dir, assert_soon, wait_for};
use friend::{End, Friend};
use tally::Tally;

const ALL: usize = 5;
const FIXED_SEED: u64 = 1;
/// For the last messages to arrive.
const SETTLE: Duration = Duration::from_secs(120);
const MINUTE: i64 = 60;
const DAY: i64 = 86_400;

/// Numbers that a seed makes again.
struct Dice(u64);

impl Dice {
    fn draw(&mut self, below: u64) -> u64 {
        self.0 = self
            .0
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % below
    }

    /// How far a clock is set wrong: by minutes or by days, ahead or back.
    fn offset(&mut self) -> i64 {
        let unit = if self.draw(2) == 0 { MINUTE } else { DAY };
        let many = i64::try_from(1 + self.draw(30)).unwrap();
        if self.draw(2) == 0 {
            many * unit
        } else {
            -many * unit
        }
    }
}

fn setting(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|it| it.parse().unwrap())
}

#[test]
#[ignore = "takes ten minutes"]
fn five_friends_in_trouble_for_ten_minutes_lose_nothing_and_repeat_nothing() {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
    trouble("long", 600, 25, now.as_secs());
}

#[test]
fn five_friends_in_trouble_lose_nothing_and_repeat_nothing() {
    trouble("short", 25, 12, FIXED_SEED);
}

fn trouble(name: &'static str, secs: u64, events: u64, seed: u64) {
    let Some(lab) = Lab::new(name, ALL as u8) else {
        return;
    };
    let secs = setting("TOM_CHAOS_SECS").unwrap_or(secs);
    let events = setting("TOM_CHAOS_EVENTS").unwrap_or(events);
    let seed = setting("TOM_CHAOS_SEED").unwrap_or(seed);
    eprintln!("TOM_CHAOS_SEED={seed}: {events} events in {secs} s");
    let mut dice = Dice(seed);
    let tools = Dir::new(&format!("friends-{name}"));
    let shim = clock_shim(&tools);
    let tally = Arc::new(Tally::new());
    let (mut friends, people) = meet(ALL, |at| {
        Friend::new(&lab, at, &tools, shim.as_deref(), tally.clone())
    });

    let over = Arc::new(AtomicBool::new(false));
    let writers = write_all_the_time(&friends, &people, &tally, &over);
    let begin = Instant::now();
    let pause = secs * 1_000 / events;
    for event in 1..=events {
        // Some come at once after the one before, some after a while.
        let due = Duration::from_millis(event * pause - dice.draw(pause));
        while begin.elapsed() < due || friends.iter().all(Friend::is_off) {
            friends.iter_mut().for_each(Friend::wake);
            std::thread::sleep(Duration::from_millis(50));
        }
        let off = Duration::from_millis(dice.draw(2 * pause));
        happen(&mut dice, &mut friends, off);
    }
    let event = Instant::now();
    while friends.iter().any(Friend::is_off) {
        friends.iter_mut().for_each(Friend::wake);
        std::thread::sleep(Duration::from_millis(50));
    }
    // Whoever was off then counts from when it is back.
    let last = friends.iter().map(|it| it.began).fold(event, Instant::max);
    wait_for("all are linked again", || all_linked(&friends, &people));
    let took = last.elapsed();
    over.store(true, Ordering::Relaxed);
    writers.into_iter().for_each(|it| it.join().unwrap());
    let end = Instant::now() + SETTLE;
    while Instant::now() < end && tally.waits() {
        std::thread::sleep(Duration::from_millis(200));
    }
    let settled = last.elapsed();
    friends.iter().for_each(Friend::tell);
    friends.iter_mut().for_each(|it| it.stop(End::Told));
    eprintln!(
        "all linked {took:?} after the last event, all arrived or given up after {settled:?}"
    );
    tally.judge();
    // Being linked soon is a goal, which chance must not decide. The tally holds on every seed.
    if seed == FIXED_SEED {
        assert_soon("all are linked again", took);
    }
}

/// Everybody writes to everybody until it is over.
fn write_all_the_time(
    friends: &[Friend],
    people: &[String],
    tally: &Arc<Tally>,
    over: &Arc<AtomicBool>,
) -> Vec<JoinHandle<()>> {
    let pairs = (0..ALL * ALL).map(|it| (it / ALL, it % ALL));
    pairs
        .filter(|(from, to)| from != to)
        .map(|(from, to)| {
            let (dir, person) = (friends[from].dir.path().to_owned(), people[to].clone());
            let (tally, over) = (tally.clone(), over.clone());
            std::thread::spawn(move || {
                while !over.load(Ordering::Relaxed) {
                    tally.write(&dir, (from, to), &person);
                    std::thread::sleep(Duration::from_millis(300));
                }
            })
        })
        .collect()
}

/// Something happens to one of them, who may be off for so long.
fn happen(dice: &mut Dice, friends: &mut [Friend], off: Duration) {
    let what = dice.draw(5);
    let wrong = friends.iter().filter(|it| it.ahead != 0).count();
    let fits = |it: &&mut Friend| match what {
        // Clocks of which most are wrong tell nobody what time it is.
        4 => wrong < ALL / 2 || it.ahead != 0,
        _ => !it.is_off(),
    };
    let mut fitting: Vec<&mut Friend> = friends.iter_mut().filter(fits).collect();
    let at = dice.draw(fitting.len() as u64) as usize;
    let friend = &mut fitting[at];
    match what {
        0 => friend.leave(End::Killed, off),
        1 => friend.leave(End::Told, off),
        2 | 3 => friend.back_up_or_put_back(off),
        _ if friend.ahead != 0 => friend.set_clock(0),
        _ => friend.set_clock(dice.offset()),
    }
}

/// So many friends, and their addresses. Each is invited by all earlier ones: the ring alone does not link two nodes
/// that are not its members.
fn meet(many: usize, friend: impl FnMut(usize) -> Friend) -> (Vec<Friend>, Vec<String>) {
    let mut friends: Vec<Friend> = (0..many).map(friend).collect();
    let mut invites: Vec<String> = Vec::new();
    for friend in &mut friends {
        let joins = invites.iter().flat_map(|invite| ["--join", invite]);
        friend.start(&joins.collect::<Vec<_>>());
        invites.push(friend.invite());
    }
    let people: Vec<String> = friends.iter().map(|it| it.address.clone()).collect();
    wait_for("all are linked at first", || all_linked(&friends, &people));
    (friends, people)
}

/// Whether each has a link with each other one.
fn all_linked(friends: &[Friend], people: &[String]) -> bool {
    friends.iter().enumerate().all(|(at, friend)| {
        let links = friend.links();
        let mut others = people.iter().enumerate().filter(|(other, _)| *other != at);
        others.all(|(_, person)| links.contains(person))
    })
}

/// Alone, a node believes its clock: it wipes its prekey, and gives its number to the next one.
// Covers: PRE-8
#[test]
fn a_clock_that_was_days_ahead_costs_no_message() {
    let Some(lab) = Lab::new("ahead", 3) else {
        return;
    };
    let tools = Dir::new("friends-ahead");
    let shim = clock_shim(&tools);
    let tally = Arc::new(Tally::new());
    let (mut friends, people) = meet(3, |at| {
        Friend::new(&lab, at, &tools, shim.as_deref(), tally.clone())
    });
    let dir = friends[0].dir.text().to_owned();
    let write = |text| {
        let begin = Instant::now();
        let said = crate::common::run(&["--data", &dir, "send", &people[1], text, "--wait", "60"]);
        assert_soon(text, begin.elapsed());
        said
    };
    let wait = |secs| std::thread::sleep(Duration::from_secs(secs));
    // For its beat, which tells its prekey.
    wait(8);
    friends[1].back_up_or_put_back(Duration::ZERO);
    friends[1].wake();
    wait(3);
    assert_eq!(write("1 from 0 to 1").0, 0);
    lab.pull_the_plug(1);
    friends[1].set_clock(23 * DAY);
    // Without the session the next message is a one-shot.
    friends[1].back_up_or_put_back(Duration::ZERO);
    friends[1].wake();
    wait(10);
    friends[1].set_clock(0);
    for _ in 0..2 {
        friends[1].stop(End::Told);
        friends[1].start(&[]);
        wait(8);
    }
    lab.put_it_in_again(1, 0);
    wait_for("all are linked again", || all_linked(&friends, &people));
    wait(8);
    let (code, out, err) = write("2 from 0 to 1");
    friends.iter().for_each(Friend::tell);
    assert_eq!(code, 0, "{out}{err}");
}
