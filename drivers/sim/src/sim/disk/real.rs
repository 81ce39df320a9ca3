//! The store of `tom node`, on a simulated machine and without its thread.

use std::collections::{BTreeSet, VecDeque};
use std::path::Path;

use tom_core::api::DeliveryId;
use tom_core::entropy::Seed;
use tom_core::identity::{PublicKey, SoftKeys};
use tom_core::time::{Instant, UnixTime};
use tom_engine::{Engine, StoreKey};
use tom_store::store::simulated::{Faults, Image, Loan, Simulated, Threadless};

use super::audit::{InDoubt, adopt, has_ended};
use super::{Ailment, Answer, Disk, Operation, WRITE_TIME};
use crate::time::{Span, Time};

const FILE: &str = "store";

/// One moment, by the true time and by a machine's two clocks.
#[derive(Clone, Copy)]
pub(in crate::sim) struct Clocks {
    pub(in crate::sim) time: Time,
    pub(in crate::sim) instant: Instant,
    pub(in crate::sim) unix: UnixTime,
}

/// A copy of a store's files.
#[derive(Clone)]
pub(super) struct Files {
    image: Image,
    in_doubt: InDoubt,
    may_differ: bool,
}

pub(super) struct Real {
    machine: Simulated,
    /// The lock keeps a simulation `Sync`.
    open: Option<std::sync::Mutex<Threadless>>,
    /// The table has changed without the files, so the next start writes them from it.
    are_files_outdated: bool,
    in_doubt: InDoubt,
    answers: VecDeque<(StoreKey, Answer)>,
    work_at: Time,
    pub(super) says_it_fails: bool,
    /// The latest time by which it may have erased records.
    erased_before: Option<UnixTime>,
    was_harmed: bool,
    /// What it has said about damage in this run.
    damage: Option<String>,
    /// It has reported a loss since it was last compared with the table.
    may_differ: bool,
}

impl Real {
    fn new(seed: &Seed) -> Self {
        Self {
            machine: Simulated::new(seed),
            open: None,
            are_files_outdated: true,
            in_doubt: InDoubt::new(),
            answers: VecDeque::new(),
            work_at: Time::NEVER,
            says_it_fails: false,
            erased_before: None,
            was_harmed: false,
            damage: None,
            may_differ: false,
        }
    }

    fn lend(&self, clocks: Clocks) -> Loan {
        self.machine.set_clocks(clocks.instant, clocks.unix);
        self.machine.lend()
    }

    fn blame(&mut self, what: &str) {
        let wrong = Answer::Wrong(format!("its store {what}"));
        self.answers.push_back((StoreKey::BARRIER, wrong));
    }
}

impl Disk {
    pub(crate) fn has_real_store(&self) -> bool {
        self.real.as_ref().is_some_and(|real| real.open.is_some())
    }

    /// Whether the real store has had its node's last run.
    pub(super) fn has_current_files(&self) -> bool {
        self.real
            .as_ref()
            .is_some_and(|real| !real.are_files_outdated)
    }

    /// Calls the real store, if that is open.
    fn with_store<T>(
        &mut self,
        clocks: Clocks,
        call: impl FnOnce(&mut Threadless) -> T,
    ) -> Option<T> {
        let real = self.real.as_mut()?;
        let open = real.open.as_ref()?;
        let _loan = real.lend(clocks);
        Some(call(&mut tom_store::lock::lock(open)))
    }

    pub(in crate::sim) fn outdate_files(&mut self) {
        if let Some(real) = &mut self.real {
            real.are_files_outdated = true;
        }
    }

    /// Returns whether the store was a copy or has lost records, or else why it is refused.
    pub(in crate::sim) fn open_real_store(
        &mut self,
        clocks: Clocks,
        seed: &Seed,
        owner: PublicKey,
        is_durable: bool,
    ) -> Result<bool, tom_store::Error> {
        let path = Path::new(FILE);
        let real = self.real.get_or_insert_with(|| Box::new(Real::new(seed)));
        let _loan = real.lend(clocks);
        // No node starts on a disk that fails, or makes a store on a full one. Its user sees to that first.
        let is_new = real.are_files_outdated || real.machine.log_len(path) == 0;
        let is_relieved = is_new || matches!(self.ailment, Ailment::Broken { .. });
        if is_relieved {
            real.machine
                .change_faults(|faults| *faults = Faults::default());
        }
        if std::mem::take(&mut real.are_files_outdated) {
            real.machine.put_back(Image::default(), false);
            real.in_doubt.clear();
            if !self.records.is_empty() {
                let mut new = Threadless::open(path, owner)?;
                for (key, record) in &mut self.records {
                    record.end = None;
                    new.store
                        .write(key.0, record.version, None, record.bytes.clone());
                }
                new.close();
            }
        }
        let open = if is_durable {
            Threadless::open(path, owner)?
        } else {
            Threadless::open_for_decisions(path, owner)?
        };
        real.erased_before = real.erased_before.max(Some(open.erases_before()));
        if is_durable {
            let (in_doubt, found) = (std::mem::take(&mut real.in_doubt), &mut open.found());
            let difference = adopt(
                &mut self.records,
                &in_doubt,
                found,
                real.erased_before,
                clocks.time,
            );
            let may_differ = std::mem::take(&mut real.may_differ) || open.reports_loss();
            match difference {
                Some(_) if may_differ => self.damaged_at = Some(clocks.time),
                Some(what) => real.blame(&format!("{what}, and says nothing")),
                None => {}
            }
        }
        let was_copied = open.store.was_copied();
        real.open = Some(open.into());
        self.note_damage(clocks);
        if is_relieved {
            self.apply_ailment();
        }
        Ok(was_copied)
    }

    /// Only what the store has reported excuses anything.
    fn note_damage(&mut self, clocks: Clocks) {
        let said = self.with_store(clocks, |open| (open.store.damage(), open.reports_loss()));
        let (Some(real), Some((damage, reports_loss))) = (&mut self.real, said) else {
            return;
        };
        if let Some(what) = damage.filter(|it| real.damage.as_ref() != Some(it)) {
            if !real.was_harmed {
                real.blame(&format!("was not harmed, and says that it {what}"));
            }
            real.damage = Some(what);
            real.may_differ |= reports_loss;
            if reports_loss {
                self.damaged_at = Some(clocks.time);
            }
        }
        self.lost_at = self.lost_at.max(self.damaged_at);
        self.replaced_at = self.replaced_at.max(self.damaged_at);
    }

    /// Has the machine follow [`fails`](Self::fails).
    pub(in crate::sim) fn apply_ailment(&self) {
        let Some(Real { machine, .. }) = self.real.as_deref() else {
            return;
        };
        machine.change_faults(|faults| *faults = Faults::default());
        match self.ailment {
            _ if !self.fails => {}
            Ailment::Full(room) => machine.leave_free(room),
            Ailment::Broken { after, reads_fail } => machine.change_faults(|faults| {
                faults.changes_left = Some(after);
                faults.reads_fail = reads_fail;
            }),
        }
    }

    pub(in crate::sim) fn restore_from_real_store(
        &mut self,
        clocks: Clocks,
        engine: &mut Engine<SoftKeys>,
    ) {
        self.with_store(clocks, |open| open.restore(engine, clocks.instant));
        // The store does not give these out, since `tom node` keeps them in a file of their own.
        if let Some((key, it)) = self.records.get_key_value(&StoreKey::CONTACTS) {
            let age = tom_core::time::Span::ZERO;
            let _may_keep_none = engine.restore(clocks.instant, *key, it.version, &it.bytes, age);
        }
    }

    pub(in crate::sim) fn follow_clock(&mut self, clocks: Clocks, engine: &Engine<SoftKeys>) {
        self.with_store(clocks, |open| open.store.follow_clock(engine));
    }

    pub(in crate::sim) fn note_taken(&mut self, clocks: Clocks, ids: &[DeliveryId]) {
        self.with_store(clocks, |open| open.store.note_taken(ids));
    }

    pub(super) fn ask_real_store(&mut self, clocks: Clocks, key: StoreKey, operation: &Operation) {
        self.with_store(clocks, |Threadless { store, .. }| match operation {
            Operation::Store(it) => store.write(key.0, it.version, it.end, it.bytes.clone()),
            Operation::Forget => store.remove(key),
            Operation::Load => store.load(key),
        });
    }

    /// Returns when the real store has to work next, if that is sooner than was planned.
    pub(in crate::sim) fn plan_work(&mut self, clocks: Clocks) -> Option<Time> {
        let wait = self.with_store(clocks, |open| {
            if open.has_work() {
                WRITE_TIME
            } else {
                Span::from_millis(open.rest().as_millis()).max(WRITE_TIME)
            }
        })?;
        let (real, at) = (self.real.as_mut()?, clocks.time.plus(wait));
        (at < real.work_at).then(|| {
            real.work_at = at;
            at
        })
    }

    /// [`Time::NEVER`] asks for what has gathered, and not for what the store plans by itself.
    pub(super) fn next_real_answer(
        &mut self,
        clocks: Clocks,
        by: Time,
    ) -> Option<(StoreKey, Answer)> {
        let real = self.real.as_ref()?;
        if real.answers.is_empty() {
            let is_due = match by {
                Time::NEVER => self.with_store(clocks, |open| open.has_work())?,
                _ => real.work_at <= by,
            };
            if is_due {
                self.work(clocks);
            }
        }
        self.real.as_mut()?.answers.pop_front()
    }

    fn work(&mut self, clocks: Clocks) -> Option<()> {
        use tom_store::store::Answer::{Fails, Persisted, PersistedAbove, Works};
        let mut answers = Vec::new();
        let (loaded, is_settled, erases_before) = self.with_store(clocks, |open| {
            open.work();
            open.store.answers(&mut answers);
            (
                open.store.take_loaded(),
                open.is_settled(),
                open.erases_before(),
            )
        })?;
        self.note_damage(clocks);
        let real = self.real.as_mut()?;
        real.work_at = Time::NEVER;
        real.erased_before = real.erased_before.max(Some(erases_before));
        let mut durable = BTreeSet::new();
        for answer in answers {
            let (key, version) = match answer {
                Persisted { key, version } => (key.into(), version),
                PersistedAbove { key, version } => (key, version),
                Fails | Works => {
                    real.says_it_fails = answer == Fails;
                    real.answers
                        .push_back((StoreKey::BARRIER, Answer::Fails(answer == Fails)));
                    continue;
                }
            };
            durable.insert(key);
            real.answers.push_back((key, Answer::Stored(version)));
        }
        if is_settled || !durable.is_empty() {
            self.settle(|key| is_settled || durable.contains(key));
        }
        for (key, bytes) in loaded {
            self.pass_on_load(StoreKey(key), bytes);
        }
        Some(())
    }

    /// Enters the changes that have become durable into the table.
    fn settle(&mut self, is_durable: impl Fn(&StoreKey) -> bool) {
        for (at, key, operation) in std::mem::take(&mut self.pending) {
            if is_durable(&key) {
                self.carry_out(key, operation);
            } else {
                self.pending.push_back((at, key, operation));
            }
        }
    }

    fn pass_on_load(&mut self, key: StoreKey, bytes: Option<Vec<u8>>) -> Option<()> {
        let real = self.real.as_mut()?;
        let is_right = match (self.records.get(&key), &bytes) {
            // Of one that has come back, the table has only the head.
            (Some(record), Some(bytes)) => bytes.starts_with(&record.bytes),
            (Some(record), None) => real.may_differ || has_ended(record.end, real.erased_before),
            (None, _) => true,
        };
        if !is_right && !self.pending.iter().any(|(_, changed, _)| *changed == key) {
            real.blame("does not give out what it has stored, and says nothing");
        }
        real.answers.push_back((key, Answer::Loaded(bytes)));
        Some(())
    }

    pub(super) fn purge_by_real_clock(&mut self) {
        let erased_before = self.real.as_ref().and_then(|real| real.erased_before);
        self.records
            .retain(|_, record| !has_ended(record.end, erased_before));
    }

    /// With the changes that have no answer yet.
    fn in_doubt(&self) -> Option<InDoubt> {
        let mut in_doubt = self.real.as_ref()?.in_doubt.clone();
        for (_, key, operation) in &self.pending {
            let change = match operation {
                Operation::Store(record) => Some(record.clone()),
                Operation::Forget | Operation::Load => None,
            };
            in_doubt.entry(*key).or_default().push(change);
        }
        Some(in_doubt)
    }

    pub(in crate::sim) fn close_real_store(
        &mut self,
        clocks: Clocks,
        is_clean: bool,
    ) -> Option<()> {
        let in_doubt = self.in_doubt()?;
        let real = self.real.as_mut()?;
        let open = real.open.take()?.into_inner().ok()?;
        let _loan = real.lend(clocks);
        real.erased_before = real.erased_before.max(Some(open.erases_before()));
        if is_clean {
            open.close();
        }
        real.in_doubt = in_doubt;
        real.answers.clear();
        real.work_at = Time::NEVER;
        real.says_it_fails = false;
        real.damage = None;
        Some(())
    }

    /// The store gets so many writes and syncs into its next commit, and its node hears nothing more of it.
    pub(in crate::sim) fn interrupt_commit(&mut self, clocks: Clocks, after: usize) {
        if let Some(real) = &self.real {
            real.machine
                .change_faults(|faults| faults.changes_left = Some(after));
        }
        self.with_store(clocks, Threadless::work);
        self.note_damage(clocks);
    }

    /// Call it while its node is down.
    pub(in crate::sim) fn cut_power(&mut self) {
        if let Some(real) = &self.real {
            real.machine.cut_power();
        }
        self.apply_ailment();
    }

    /// The store has a pause first: until then, its last commit could pass for an interrupted one. Spec DRV-51.
    pub(in crate::sim) fn flip_bit(&mut self, clocks: Clocks, draw: u64) -> Option<()> {
        self.work(clocks);
        self.work(clocks);
        let (real, path) = (self.real.as_mut()?, Path::new(FILE));
        let at = draw.checked_rem(real.machine.log_len(path) as u64)?;
        real.machine.flip(path, at as usize);
        real.was_harmed = true;
        Some(())
    }

    pub(super) fn copy_files(&self) -> Option<Files> {
        let real = self.real.as_ref().filter(|real| !real.are_files_outdated)?;
        Some(Files {
            image: real.machine.image(),
            in_doubt: self.in_doubt()?,
            may_differ: real.may_differ,
        })
    }

    pub(super) fn put_files_back(&mut self, files: Files, as_copies: bool) {
        if let Some(real) = &mut self.real {
            real.machine.put_back(files.image, as_copies);
            real.in_doubt = files.in_doubt;
            real.may_differ = files.may_differ;
            real.are_files_outdated = false;
        }
    }
}
