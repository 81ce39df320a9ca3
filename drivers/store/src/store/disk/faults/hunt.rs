//! Random histories of a store whose disk fills up, fails, flips bits and is cut.
// Covers: DRV-51

use std::collections::BTreeMap;

use tom_core::entropy::{Drbg, Seed};
use tom_core::time::Span;

use super::bench::{Bench, SESSION, contents, key, path, puts, spooled};
use crate::lock::lock;
use crate::store::decisions::is_decision;
use crate::store::log::head;
use crate::store::mail::Mail;
use crate::store::record::Key;

const SEEDS: u8 = 48;
const STEPS: usize = 150;
const BLOCKED: u8 = 0x90;

struct Hunt {
    bench: Bench,
    random: Drbg,
    may_harm: bool,
    count: usize,
    /// The length of each message and decision that was written, and is neither confirmed nor known to be lost.
    written: BTreeMap<Key, usize>,
    was_harmed: bool,
    /// The file was cut in this run.
    is_cut: bool,
    /// A cut or an I/O error may have taken the reserve away, and no message has been stored since.
    may_lack_reserve: bool,
    is_failing: bool,
}

impl Hunt {
    fn new(seed: u8) -> Self {
        let bench = Bench::new(seed % 4 == 3);
        bench
            .machine
            .change_faults(|disk| disk.hides_free = seed % 5 == 4);
        Self {
            bench,
            random: Drbg::new(&Seed::new([seed; 32]), "store"),
            may_harm: !seed.is_multiple_of(3),
            count: 0,
            written: BTreeMap::new(),
            was_harmed: false,
            is_cut: false,
            may_lack_reserve: false,
            is_failing: false,
        }
    }

    fn below(&mut self, bound: usize) -> usize {
        self.random.below(bound as u64) as usize
    }

    fn step(&mut self) {
        match self.below(32) {
            0..=9 => self.write(|number| spooled(Mail::Received, number)),
            10 => self.write(|number| spooled(Mail::Own, number)),
            11 => self.write(|number| key(BLOCKED, number)),
            12..=19 => self.read_and_take(),
            20 | 21 => {
                let free = [0, 0, 3_000, 60_000][self.below(4)];
                self.bench.machine.leave_free(free);
            }
            22 => self
                .bench
                .machine
                .change_faults(|disk| disk.capacity = None),
            23 => self.fail(),
            24 | 25 => self.recover(),
            26 if self.may_harm => self.harm(),
            27 | 28 => self.restart(),
            _ => {
                let millis = [30, 3_000, 70_000][self.below(3)];
                self.bench.wait(Span::from_millis(millis));
            }
        }
    }

    fn write(&mut self, key: fn(usize) -> Key) {
        self.count += 1;
        let (key, len) = (key(self.count), [10, 300, 9_000][self.below(3)]);
        self.written.insert(key, len);
        self.bench.serve(puts(&[(key, len), (SESSION, 300)]));
        if self.bench.durable.contains(&key) && Mail::of(&key).is_some() {
            self.may_lack_reserve = self.is_failing || self.is_cut;
        }
    }

    fn read_and_take(&mut self) {
        let is_received = |key: &&Key| Mail::of(key) == Some(Mail::Received);
        let Some(&key) = self.written.keys().find(is_received) else {
            return;
        };
        match self.bench.load(key) {
            None => return assert!(self.is_failing && self.bench.fails, "a read waits"),
            Some(None) => assert!(lock(&self.bench.health).may_lack_records(), "a silent loss"),
            Some(Some(bytes)) => assert_eq!(bytes, contents(&key, self.written[&key])),
        }
        self.written.remove(&key);
        let is_removed = self.bench.take(key);
        assert!(is_removed || self.may_lack_reserve, "a removal waits");
    }

    fn fail(&mut self) {
        let (changes_left, reads_fail) = (self.below(12), self.below(3) == 0);
        self.bench.machine.change_faults(|disk| {
            (disk.changes_left, disk.reads_fail) = (Some(changes_left), reads_fail)
        });
        self.is_failing = true;
        self.may_lack_reserve = true;
    }

    fn recover(&mut self) {
        self.bench
            .machine
            .change_faults(|disk| (disk.changes_left, disk.reads_fail) = (None, false));
        self.is_failing = false;
    }

    fn harm(&mut self) {
        // Until the store has had a pause, its last commits could pass for interrupted ones.
        self.recover();
        self.bench.wait(Span::from_secs(6));
        let blocks = self.bench.machine.log_len(path()).saturating_sub(head::LEN);
        if blocks == 0 {
            return;
        }
        let at = head::LEN + self.below(blocks);
        self.was_harmed = true;
        if self.below(3) == 0 {
            self.bench.machine.truncate(path(), at);
            self.is_cut = true;
            self.may_lack_reserve = true;
        } else {
            self.bench.machine.flip(path(), at);
        }
    }

    fn restart(&mut self) {
        if self.below(2) == 0 {
            self.bench.stop();
        }
        self.bench.kill();
        if !self.was_harmed && self.below(2) == 0 {
            self.bench.machine.cut_power();
        }
        self.recover();
        let was_told = lock(&self.bench.health).may_lack_records();
        let durable = self.bench.durable.clone();
        let found = self.bench.start();
        let is_told = was_told || lock(&self.bench.health).may_lack_records();
        assert!(
            self.was_harmed || self.bench.damage().is_empty(),
            "a false alarm"
        );
        for key in self.written.keys().filter(|key| durable.contains(*key)) {
            let may_be_lost = is_told && !is_decision(key);
            assert!(found.contains_key(key) || may_be_lost, "a silent loss");
        }
        let removed = std::mem::take(&mut *lock(&self.bench.removed));
        let is_back = |key: &Key| found.contains_key(key);
        assert!(is_told || !removed.iter().any(is_back), "a message is back");
        self.written.retain(|key, _| found.contains_key(key));
        // A decision counts only once it is in both files.
        let is_durable = |key: &&Key| !is_decision(key) || durable.contains(*key);
        self.bench.durable = self.written.keys().filter(is_durable).copied().collect();
        self.is_cut = false;
    }

    /// Once the disk is well, all that has waited becomes durable.
    fn finish(mut self) {
        self.recover();
        self.bench
            .machine
            .change_faults(|disk| disk.capacity = None);
        self.bench.wait(Span::from_secs(6));
        assert!(!self.bench.fails, "{}", self.bench.error());
        let mut mail = self.written.keys().filter(|key| !is_decision(key));
        assert!(mail.all(|key| self.bench.durable.contains(key)));
        self.restart();
    }
}

#[test]
fn nothing_durable_is_lost_in_silence_and_what_is_intact_can_be_read_and_removed() {
    for seed in 0..SEEDS {
        println!("seed {seed}");
        let mut hunt = Hunt::new(seed);
        for _ in 0..STEPS {
            hunt.step();
        }
        hunt.finish();
    }
}
