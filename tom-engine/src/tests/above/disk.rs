//! The files of all nodes, in memory.

use alloc::collections::BTreeSet;

use super::*;
use crate::{FileAnswer, FileError, FileKind, FileStep, Found};

#[derive(Default)]
pub(in crate::tests) struct Files {
    /// `None` is a folder.
    pub(in crate::tests) all: BTreeMap<String, Option<Vec<u8>>>,
    /// The time of every file.
    pub(super) version: u64,
    pub(super) written: usize,
    /// The disk is full once this many bytes have been written.
    pub(super) room: Option<usize>,
    /// No job that reads is answered.
    pub(super) reads_hang: bool,
    /// Jobs that only sync wait until this is false again.
    pub(super) syncs_wait: bool,
    pub(super) syncs_fail: bool,
    /// It makes no name with a `?`, and tells no case apart.
    pub(super) is_fat: bool,
    /// It knows only the basic steps.
    pub(super) is_old: bool,
    /// The mode and the time of a path, where they are not the default.
    pub(super) attributes: BTreeMap<String, (u16, Option<i64>)>,
    pub(super) marked: Vec<String>,
    pub(super) jobs: usize,
    /// A driver waits for its disk about once in each of these.
    pub(super) jobs_with_syncs: usize,
    /// For each file, the first byte that a power cut would take.
    unsynced_bytes: BTreeMap<String, usize>,
    /// For each folder, the paths in it that a power cut would take.
    unsynced_names: BTreeMap<String, BTreeSet<String>>,
}

fn is_sync(step: &FileStep) -> bool {
    matches!(step, FileStep::Sync(_))
}

impl Files {
    pub(in crate::tests) fn serve(&mut self, now: Instant, host: &mut Host) {
        while let Some(at) = host.others.iter().position(|output| self.may_run(output)) {
            let (Output::File(job), mut answer) = (host.others.remove(at), FileAnswer::default())
            else {
                continue;
            };
            if self.reads_hang && matches!(job.steps.first(), Some(FileStep::Read { .. })) {
                continue;
            }
            self.jobs += 1;
            self.jobs_with_syncs += usize::from(job.steps.iter().any(is_sync));
            let done = job
                .steps
                .into_iter()
                .try_for_each(|step| self.take(step, &mut answer));
            host.engine
                .file_job_done(now, job.ticket, done.map(|()| answer));
            host.drain(now);
        }
    }

    fn may_run(&self, output: &Output) -> bool {
        let Output::File(job) = output else {
            return false;
        };
        !(self.syncs_wait && job.steps.iter().all(is_sync))
    }

    /// Loses all that is not synced.
    pub(super) fn cut_power(&mut self) {
        for (path, durable_len) in core::mem::take(&mut self.unsynced_bytes) {
            if let Some(Some(bytes)) = self.all.get_mut(&path) {
                bytes.truncate(durable_len);
            }
        }
        let names = core::mem::take(&mut self.unsynced_names);
        for lost in names.into_values().flatten() {
            if self.all.remove(&lost) == Some(None) {
                let inside = format!("{lost}/");
                self.all.retain(|path, _| !path.starts_with(&inside));
            }
        }
    }

    /// Call it before the path is made.
    fn note_name(&mut self, path: &str) {
        if !self.all.contains_key(path) {
            let (folder, _name) = path.rsplit_once('/').unwrap();
            let names = self.unsynced_names.entry(folder.into()).or_default();
            names.insert(path.into());
        }
    }

    /// What is at a path and below, by the rest of its name.
    pub(super) fn below(&self, root: &str) -> BTreeMap<String, Option<Vec<u8>>> {
        let all = self
            .all
            .iter()
            .filter_map(|(path, bytes)| Some((path.strip_prefix(root)?, bytes)));
        all.filter(|(rest, _)| rest.is_empty() || rest.starts_with('/'))
            .map(|(rest, bytes)| (rest.into(), bytes.clone()))
            .collect()
    }

    fn take(&mut self, step: FileStep, answer: &mut FileAnswer) -> Result<(), FileError> {
        match step {
            FileStep::Scan(root) => {
                for (path, bytes) in self.below(&root) {
                    let attributes = self.attributes.get(&format!("{root}{path}"));
                    let mut found = match bytes {
                        Some(bytes) => {
                            Found::new(path, FileKind::File, bytes.len() as u64, self.version)
                        }
                        None => Found::new(path, FileKind::Folder, 0, 0),
                    };
                    if let Some(attributes) = attributes {
                        (found.mode, found.modified_ns) = *attributes;
                    }
                    answer.found.push(found);
                }
            }
            FileStep::Write { path, .. }
            | FileStep::MakeFolder(path)
            | FileStep::Rename(_, path)
                if self.is_fat && path.contains('?') =>
            {
                return Err(FileError::Other("invalid argument".into()));
            }
            FileStep::ExpectFree(path)
                if self.is_fat
                    && self
                        .all
                        .keys()
                        .any(|other| other.eq_ignore_ascii_case(&path)) =>
            {
                return Err(FileError::Other(format!("{path} exists")));
            }
            FileStep::MarkReceived(_) | FileStep::SetAttributes { .. } if self.is_old => {
                return Err(FileError::Other("an unknown step".into()));
            }
            FileStep::MarkReceived(path) => self.marked.push(path),
            FileStep::SetAttributes {
                path,
                mode,
                modified_ns,
            } => {
                self.attributes.insert(path, (mode, modified_ns));
            }
            FileStep::Read { file, offset, len } => {
                let bytes = self
                    .all
                    .get(&file.path)
                    .and_then(Option::as_ref)
                    .filter(|_| file.version == self.version);
                answer
                    .bytes
                    .extend(&bytes.ok_or(FileError::Changed)?[offset as usize..][..len]);
            }
            FileStep::Write { .. } if self.room.is_some_and(|room| self.written >= room) => {
                return Err(FileError::Other("the disk is full".into()));
            }
            FileStep::Write {
                path,
                offset,
                bytes,
                ..
            } => {
                self.note_name(&path);
                let unsynced = self.unsynced_bytes.entry(path.clone());
                let unsynced = unsynced.or_insert(usize::MAX);
                *unsynced = (offset as usize).min(*unsynced);
                let file = self.all.entry(path).or_default().get_or_insert_default();
                (offset as usize <= file.len())
                    .then_some(())
                    .ok_or(FileError::Changed)?;
                file.splice(
                    offset as usize..file.len().min(offset as usize + bytes.len()),
                    bytes.iter().copied(),
                );
                self.written += bytes.len();
            }
            FileStep::MakeFolder(path) => {
                self.note_name(&path);
                self.all.insert(path, None);
            }
            FileStep::ExpectFree(path) | FileStep::Rename(_, path)
                if self.all.contains_key(&path) =>
            {
                return Err(FileError::Other(format!("{path} exists")));
            }
            FileStep::Rename(from, to) => {
                let mut unsynced = self.unsynced_bytes.keys().chain(self.unsynced_names.keys());
                assert_eq!(unsynced.find(|path| path.starts_with(&from)), None);
                self.note_name(&to);
                for (rest, bytes) in self.below(&from) {
                    self.all.remove(&format!("{from}{rest}"));
                    self.all.insert(format!("{to}{rest}"), bytes);
                    if let Some(attributes) = self.attributes.remove(&format!("{from}{rest}")) {
                        self.attributes.insert(format!("{to}{rest}"), attributes);
                    }
                }
            }
            FileStep::RemoveFolder(path) => {
                if self.below(&path).len() == 1 {
                    self.all.remove(&path);
                }
            }
            FileStep::Sync(_) if self.syncs_fail => {
                return Err(FileError::Other("the disk is broken".into()));
            }
            FileStep::Sync(path) => {
                self.unsynced_bytes.remove(&path);
                self.unsynced_names.remove(&path);
            }
            FileStep::ExpectFree(_) => {}
        }
        Ok(())
    }
}
