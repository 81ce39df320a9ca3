//! The files of all nodes, in memory.

use super::*;
use crate::{FileAnswer, FileError, FileKind, FileStep, Found};

#[derive(Default)]
pub(in crate::tests) struct Files {
    /// `None` is a folder.
    pub(super) all: BTreeMap<String, Option<Vec<u8>>>,
    /// The time of every file.
    pub(super) version: u64,
    pub(super) written: usize,
    /// The disk is full once this many bytes have been written.
    pub(super) room: Option<usize>,
    /// No job that reads is answered.
    pub(super) reads_hang: bool,
}

impl Files {
    pub(in crate::tests) fn serve(&mut self, now: Instant, host: &mut Host) {
        while let Some(at) = host
            .others
            .iter()
            .position(|output| matches!(output, Output::File(_)))
        {
            let (Output::File(job), mut answer) = (host.others.remove(at), FileAnswer::default())
            else {
                continue;
            };
            if self.reads_hang && matches!(job.steps.first(), Some(FileStep::Read { .. })) {
                continue;
            }
            let done = job
                .steps
                .into_iter()
                .try_for_each(|step| self.take(step, &mut answer));
            host.engine
                .file_job_done(now, job.ticket, done.map(|()| answer));
            host.drain(now);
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
            FileStep::Scan(root) => answer.found.extend(self.below(&root).into_iter().map(
                |(path, bytes)| match bytes {
                    Some(bytes) => {
                        Found::new(path, FileKind::File, bytes.len() as u64, self.version)
                    }
                    None => Found::new(path, FileKind::Folder, 0, 0),
                },
            )),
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
            FileStep::MakeFolder(path) => _ = self.all.insert(path, None),
            FileStep::ExpectFree(path) | FileStep::Rename(_, path)
                if self.all.contains_key(&path) =>
            {
                return Err(FileError::Other(format!("{path} exists")));
            }
            FileStep::Rename(from, to) => {
                for (rest, bytes) in self.below(&from) {
                    self.all.remove(&format!("{from}{rest}"));
                    self.all.insert(format!("{to}{rest}"), bytes);
                }
            }
            FileStep::RemoveFolder(path) => _ = self.all.remove(&path),
            FileStep::ExpectFree(_) | FileStep::Sync(_) => {}
        }
        Ok(())
    }
}
