//! Files that are never held: their bytes follow from their number, and each write is compared with them.

use tom_engine::api::{TransferState, reply, request};
use tom_engine::{FileAnswer, FileError, FileJob, FileKind, FileStep, Found};

use super::Asked;
use super::samples::Sample;
use super::served::{SMALL_FILE, Subject};
use crate::check::Invariant;
use crate::draw::mix;
use crate::hosts::Hosts;
use crate::time::Time;

/// A file, and its recipient's copy.
struct File {
    sender: u32,
    recipient: u32,
    size: u64,
    /// When the copy grew beyond all that it ever was, and to which length. The first entry is the offer.
    progress: Vec<(Time, u64)>,
    /// The end of the last write, and the length of the copy.
    position: u64,
    written: u64,
    durable: u64,
    has_its_name: bool,
    is_done: bool,
    /// Its time, its speed and its greatest step back.
    samples: [Sample; 3],
}

impl File {
    /// The greatest length that the copy has had by this time.
    fn reached(&self, time: Time) -> u64 {
        let count = self.progress.partition_point(|(at, _)| *at <= time);
        self.progress[..count].last().map_or(0, |(_, len)| *len)
    }

    /// The part of a window in which the file was under way.
    fn under_way(&self, (from, until): (Time, Time)) -> Option<(Time, Time)> {
        let (offered, _) = *self.progress.first()?;
        let (last_write, len) = *self.progress.last()?;
        let from = from.max(offered);
        let until = if len < self.size {
            until
        } else {
            until.min(last_write)
        };
        (from < until).then_some((from, until))
    }
}

#[derive(Default)]
pub(super) struct Files(Vec<File>);

fn contents(number: usize, offset: u64, len: usize) -> Vec<u8> {
    let words = offset / 8..(offset + len as u64).div_ceil(8);
    let words: Vec<_> = words
        .map(|word| mix((number as u64) << 48 | word).to_le_bytes())
        .collect();
    words.as_flattened()[(offset % 8) as usize..][..len].into()
}

impl Files {
    pub(super) fn is_done(&self, number: usize) -> bool {
        self.0[number].is_done
    }

    pub(super) fn has_open_between(&self, one: u32, other: u32) -> bool {
        let mut open = self.0.iter().filter(|file| !file.is_done);
        open.any(|file| [(one, other), (other, one)].contains(&(file.sender, file.recipient)))
    }

    /// Each file is named by its number, in any folder.
    fn named(&mut self, path: &str) -> Option<(usize, &mut File)> {
        let number = path.rsplit('/').next()?.parse().ok()?;
        Some((number, self.0.get_mut(number)?))
    }
}

impl Hosts<'_> {
    pub(super) fn send_file(&mut self, from: u32, to: u32, size: u32) -> Result<(), String> {
        if size <= SMALL_FILE {
            self.promise(Subject::File(self.apps.files.0.len()), from, to);
        }
        let samples = [
            ("file_time", self.for_ever()),
            ("file_speed", 0.0),
            ("file_repeated", 0.0),
        ];
        let samples =
            samples.map(|(series, value)| self.apps.samples.begin(series, self.now, value));
        let (path, size) = (format!("/out/{}", self.apps.files.0.len()), size.into());
        self.apps.files.0.push(File {
            sender: from,
            recipient: to,
            size,
            progress: vec![(self.now, 0)],
            position: 0,
            written: 0,
            durable: 0,
            has_its_name: false,
            is_done: false,
            samples,
        });
        self.ask(
            from,
            request::SendFile::new(self.address(to), path),
            Asked::Surely,
        )
    }

    /// For each file that was under way on a `[[path]]`: its bytes in a window, divided by those that could have passed.
    pub(super) fn file_shares(&self, (from, until): (Time, Time)) -> Vec<f64> {
        let share = |file: &File| {
            let (from, until) = file.under_way((from, until.min(self.now)))?;
            let capacity = self
                .lanes
                .capacity(file.sender, file.recipient, (from, until))?;
            let bytes = file.reached(until) - file.reached(from);
            (capacity > 0).then(|| bytes as f64 / capacity as f64)
        };
        self.apps.files.0.iter().filter_map(share).collect()
    }

    pub(in crate::hosts) fn lose_unsynced_writes(&mut self, node: u32) {
        let files = self
            .apps
            .files
            .0
            .iter_mut()
            .filter(|file| file.recipient == node);
        files.for_each(|file| file.written = file.durable);
    }

    /// Accepts offers, and checks what is called done. Spec FIL-4.
    pub(super) fn on_transfers(
        &mut self,
        node: u32,
        transfers: Vec<reply::Transfer>,
    ) -> Result<(), String> {
        for transfer in transfers {
            let (number, file) = self
                .apps
                .files
                .named(&transfer.name)
                .ok_or("a file is offered that nobody sent")?;
            match (transfer.state, transfer.outgoing) {
                (TransferState::Offered, false) => self.ask(
                    node,
                    request::GetFile::new(transfer.id, "/in".into()),
                    Asked::Surely,
                )?,
                (TransferState::Done, _) if !file.has_its_name || file.durable < file.size => {
                    let what = format!("file {number} is called done, and its recipient lacks it");
                    self.check(node, Err((Invariant::NoFalseDelivered, what)));
                }
                (TransferState::Done, true) if !std::mem::replace(&mut file.is_done, true) => {
                    let seconds = self.apps.samples.stop(file.samples[0], self.now);
                    *self.apps.samples.value(file.samples[1]) = 8.0 * file.size as f64 / seconds;
                }
                _ => transfer.error.map_or(Ok(()), Err)?,
            }
        }
        Ok(())
    }

    pub(super) fn do_file_job(&mut self, node: u32, job: FileJob) -> Result<(), String> {
        let (now, mut answer) = (self.instant(), FileAnswer::default());
        let done = job
            .steps
            .into_iter()
            .try_for_each(|step| self.do_file_step(node, step, &mut answer));
        self.engine(node)?.file_job_done(
            now,
            job.ticket,
            done.map(|()| answer).ok_or(FileError::Changed),
        );
        self.drain(node);
        Ok(())
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "folders are not modelled")]
    fn do_file_step(&mut self, node: u32, step: FileStep, answer: &mut FileAnswer) -> Option<()> {
        let files = &mut self.apps.files;
        match step {
            FileStep::Scan(path) => {
                let (_, file) = files.named(&path)?;
                let size = if file.recipient == node {
                    file.written
                } else {
                    file.size
                };
                answer
                    .found
                    .push(Found::new(String::new(), FileKind::File, size, 0));
            }
            FileStep::Read {
                file, offset, len, ..
            } => answer
                .bytes
                .extend(contents(files.named(&file.path)?.0, offset, len)),
            FileStep::Write {
                path,
                offset,
                bytes,
                ..
            } => {
                let (number, file) = files
                    .named(&path)
                    .filter(|(_, file)| offset <= file.written)?;
                let repeated = self.apps.samples.value(file.samples[2]);
                *repeated = repeated.max(file.position.saturating_sub(offset) as f64);
                file.position = offset + bytes.len() as u64;
                file.written = file.written.max(file.position);
                if file.written > file.reached(self.now) {
                    file.progress.push((self.now, file.written));
                }
                if bytes != contents(number, offset, bytes.len()) {
                    self.check(
                        node,
                        Err((
                            Invariant::NothingForged,
                            format!("file {number} gets wrong bytes at {offset}"),
                        )),
                    );
                }
            }
            FileStep::Sync(path) => files
                .named(&path)
                .into_iter()
                .for_each(|(_, file)| file.durable = file.written),
            FileStep::ExpectFree(path) => (!files.named(&path)?.1.has_its_name).then_some(())?,
            FileStep::Rename(_, path) => files.named(&path)?.1.has_its_name = true,
            _ => {}
        }
        Some(())
    }
}
