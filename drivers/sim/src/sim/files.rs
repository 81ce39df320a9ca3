//! Files that are never held: their bytes follow from their number, and each write is compared with them.

use std::collections::BTreeMap;

use tom_engine::{FileAnswer, FileError, FileJob, FileKind, FileStep, Found};

use super::{Error, Sim};
use crate::check::Invariant;
use crate::draw::mix;
use crate::time::Time;

/// What one node has of a file.
#[derive(Default)]
pub(crate) struct FileCopy {
    /// When it grew beyond all that it ever was, and to which length.
    pub(crate) progress: Vec<(Time, u64)>,
    /// The most bytes that were written again after one interruption.
    pub(crate) repeated: u64,
    /// The end of the last write.
    position: u64,
    len: u64,
    durable: u64,
    has_its_name: bool,
}

impl FileCopy {
    /// The greatest length that it has had by this time.
    pub(crate) fn reached(&self, time: Time) -> u64 {
        let count = self.progress.partition_point(|(at, _)| *at <= time);
        self.progress[..count].last().map_or(0, |(_, len)| *len)
    }

    fn write(&mut self, now: Time, offset: u64, len: usize) {
        self.repeated = self.repeated.max(self.position.saturating_sub(offset));
        self.position = offset + len as u64;
        self.len = self.len.max(self.position);
        if self.len > self.reached(now) {
            self.progress.push((now, self.len));
        }
    }
}

#[derive(Default)]
pub(crate) struct Files {
    sizes: Vec<u64>,
    /// By node and file.
    pub(crate) copies: BTreeMap<(u32, usize), FileCopy>,
}

/// Each file is named by its number, in any folder.
pub(crate) fn file_number(path: &str) -> Option<usize> {
    path.rsplit('/').next()?.parse().ok()
}

fn contents(number: usize, offset: u64, len: usize) -> Vec<u8> {
    let words = offset / 8..(offset + len as u64).div_ceil(8);
    let words: Vec<_> = words
        .map(|word| mix((number as u64) << 48 | word).to_le_bytes())
        .collect();
    words.as_flattened()[(offset % 8) as usize..][..len].into()
}

impl Files {
    fn at(&mut self, node: u32, path: &str) -> Option<&mut FileCopy> {
        self.copies.get_mut(&(node, file_number(path)?))
    }

    pub(super) fn lose_unsynced_writes(&mut self, node: u32) {
        for (_, copy) in self.copies.range_mut((node, 0)..=(node, usize::MAX)) {
            copy.len = copy.durable;
        }
    }
}

impl Sim {
    /// Puts a file with made-up contents on a node, and returns its path for requests such as `SendFile`. A recipient
    /// may fetch it into any folder.
    ///
    /// # Errors
    /// There is no such node.
    pub fn create_file(&mut self, node: u32, size: u64) -> Result<String, Error> {
        self.ensure_exists(node)?;
        let number = self.files.sizes.len();
        self.files.sizes.push(size);
        let original = FileCopy {
            len: size,
            durable: size,
            has_its_name: true,
            ..FileCopy::default()
        };
        self.files.copies.insert((node, number), original);
        Ok(format!("/out/{number}"))
    }

    /// Whether a node has all of the file that [`create_file`](Self::create_file) has given this path, safely and
    /// under its name.
    #[must_use]
    pub fn has_file(&self, node: u32, path: &str) -> bool {
        let Some(number) = file_number(path) else {
            return false;
        };
        let copy = self.files.copies.get(&(node, number));
        copy.is_some_and(|copy| {
            copy.has_its_name && self.files.sizes.get(number) == Some(&copy.durable)
        })
    }

    pub(super) fn do_file_job(&mut self, node: u32, job: FileJob) {
        let mut answer = FileAnswer::default();
        let done = job.steps.into_iter().try_for_each(|step| {
            if self.host(node).disk.fails && matches!(step, FileStep::Write { .. }) {
                return Err(FileError::Other("the disk is full".into()));
            }
            let done = self.do_file_step(node, step, &mut answer);
            done.ok_or(FileError::Changed)
        });
        let _runs = self.feed(node, |engine, now| {
            engine.file_job_done(now, job.ticket, done.map(|()| answer));
        });
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "folders are not modelled")]
    fn do_file_step(&mut self, node: u32, step: FileStep, answer: &mut FileAnswer) -> Option<()> {
        let files = &mut self.files;
        match step {
            FileStep::Scan(path) => {
                let len = files.at(node, &path)?.len;
                let found = Found::new(String::new(), FileKind::File, len, 0);
                answer.found.push(found);
            }
            FileStep::Read {
                file, offset, len, ..
            } => {
                if files.at(node, &file.path)?.len < offset + len as u64 {
                    return None;
                }
                let bytes = contents(file_number(&file.path)?, offset, len);
                answer.bytes.extend(bytes);
            }
            FileStep::Write {
                path,
                offset,
                bytes,
                ..
            } => {
                let number = file_number(&path)?;
                let copy = files.copies.entry((node, number)).or_default();
                if offset > copy.len {
                    return None;
                }
                copy.write(self.now, offset, bytes.len());
                if bytes != contents(number, offset, bytes.len()) {
                    let what = format!("file {number} gets wrong bytes at {offset}");
                    self.check(node, Err((Invariant::NothingForged, what)));
                }
            }
            FileStep::Sync(path) => {
                if let Some(copy) = files.at(node, &path) {
                    copy.durable = copy.len;
                }
            }
            FileStep::ExpectFree(path) => {
                let is_taken = files.at(node, &path).is_some_and(|copy| copy.has_its_name);
                return (!is_taken).then_some(());
            }
            FileStep::Rename(_, path) => files.at(node, &path)?.has_its_name = true,
            _ => {}
        }
        Some(())
    }
}
